//! A console that people share: its `config`, who is asking (`oidc`, `sessions`, `proxy`), what they may do (`rights`,
//! `mask`), and the `audit` log.

pub mod audit;
pub mod config;
mod file;
pub mod mask;
pub mod oidc;
pub mod proxy;
pub mod rights;
pub mod sessions;

use serde::{Deserialize, Serialize};

/// Somebody who has logged in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    pub name: String,
    pub groups: Vec<String>,
}
