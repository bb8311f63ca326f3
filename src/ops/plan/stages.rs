//! The order of a change to both a cluster and its connectors, which need their topics and users as long as they exist.

use super::Outcome;
use crate::connect::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    DeleteConnectors,
    Cluster,
    OtherConnectors,
}

impl Stage {
    pub fn has(self, step: &Step) -> bool {
        self == if step.is_deletion() {
            Self::DeleteConnectors
        } else {
            Self::OtherConnectors
        }
    }
}

pub fn has_failed(outcomes: &[Outcome]) -> bool {
    outcomes.iter().any(|outcome| outcome.error.is_some())
}

/// Has `make` make the changes of each stage, until one of them has failed.
///
/// # Errors
/// Those of `make`.
pub async fn in_order<E>(mut make: impl AsyncFnMut(Stage) -> Result<Vec<Outcome>, E>) -> Result<Vec<Outcome>, E> {
    let mut done = Vec::new();
    for stage in [Stage::DeleteConnectors, Stage::Cluster, Stage::OtherConnectors] {
        if !has_failed(&done) {
            done.extend(make(stage).await?);
        }
    }
    Ok(done)
}
