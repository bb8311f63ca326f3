//! Keeps the clients of a command on the cluster that they have reached first.
//!
//! A port forward can put another cluster behind an address at any time. A client that reconnects would then repeat a
//! lost deletion there, or commit offsets that belong to the first cluster.

use std::collections::HashMap;

use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;

use crate::config::Address;
use crate::diagnostics::notices::{self, Notice};
use crate::error::ApiError;

/// What clients do once their bootstrap servers lead to another cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnOtherCluster {
    /// They use the new cluster without a word, as Java's clients do.
    #[default]
    Switch,
    /// They use the new cluster, and the user is told. This suits a service that watches an address.
    Follow,
    /// Their requests fail, and none reaches the new cluster.
    Fail,
}

/// The cluster id that each bootstrap server has had first.
#[derive(Debug, Default)]
pub(crate) struct ClusterIds {
    pub policy: Mutex<OnOtherCluster>,
    by_server: Mutex<HashMap<Address, String>>,
}

impl ClusterIds {
    /// Checks the id that a client of these `bootstrap` servers has found at `address`. The first id is remembered.
    pub fn admit(&self, bootstrap: &[Address], address: &Address, found: &str) -> Result<(), ApiError> {
        let policy = *self.policy.lock();
        let mut by_server = self.by_server.lock();

        let known = bootstrap.iter().find_map(|server| by_server.get(server));
        if let Some(first) = known.filter(|first| *first != found) {
            let error = other_cluster(address, found, first);

            match policy {
                OnOtherCluster::Fail => return Err(error),
                OnOtherCluster::Follow => notices::tell(&Notice::OtherCluster {
                    change: error.text().to_owned(),
                }),
                OnOtherCluster::Switch => {}
            }
        }

        by_server.extend(bootstrap.iter().map(|server| (server.clone(), found.to_owned())));
        Ok(())
    }
}

pub(crate) fn other_cluster(place: impl std::fmt::Display, found: &str, first: &str) -> ApiError {
    let text = format!("{place} now leads to another cluster ({found}, not {first})");

    ApiError::with_text(ErrorCode::INCONSISTENT_CLUSTER_ID, text)
}

/// Whether cluster ids are checked. They are, unless `metadata.cluster.check.enable` is false.
pub(crate) fn is_checked(props: &crate::props::Properties) -> bool {
    let setting = props.get("metadata.cluster.check.enable");

    !setting.is_some_and(|value| value.eq_ignore_ascii_case("false"))
}
