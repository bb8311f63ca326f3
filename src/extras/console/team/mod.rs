//! A console that people share: its `config`, who is asking (`oidc`, `sessions`, `proxy`), what they may do (`rights`,
//! `mask`, `quotes`), the `audit` log, and a `check` of the configuration.

pub mod audit;
pub mod check;
pub mod config;
mod file;
mod id_token;
pub mod mask;
pub mod oidc;
pub mod proxy;
pub mod quotes;
pub mod rights;
pub mod sessions;

use serde::{Deserialize, Serialize};

/// Somebody who has logged in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    pub name: String,
    pub groups: Vec<String>,
    /// Whether the provider omitted the groups because there are too many, as Entra ID does.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_group_overage: bool,
}

pub const GROUP_OVERAGE: &str = "The identity provider sent no groups, because the user is in too many (group overage). \
    Have it send only the groups that are assigned to this application, or use app roles as the groups_claim.";
