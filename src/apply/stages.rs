//! Orders a change that affects both a cluster and its connectors.
//!
//! A connector needs its topics and users as long as it exists. So connectors are deleted before the cluster is
//! changed, and are created or updated afterwards.

use kt_changes::plan::{Outcome, has_failed};

use crate::connect::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    DeleteConnectors,
    Cluster,
    OtherConnectors,
}

impl Stage {
    /// Whether a connector step belongs to this stage.
    pub fn has(self, step: &Step) -> bool {
        let stage = if step.is_deletion() {
            Self::DeleteConnectors
        } else {
            Self::OtherConnectors
        };
        self == stage
    }
}

/// Calls `make` for each stage in order. Once a change has failed, the later stages are skipped.
///
/// # Errors
/// Returns the first error of `make`.
pub async fn in_order<E>(mut make: impl AsyncFnMut(Stage) -> Result<Vec<Outcome>, E>) -> Result<Vec<Outcome>, E> {
    let mut done = Vec::new();
    for stage in [Stage::DeleteConnectors, Stage::Cluster, Stage::OtherConnectors] {
        if !has_failed(&done) {
            done.extend(make(stage).await?);
        }
    }
    Ok(done)
}
