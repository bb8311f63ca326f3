//! Shows the user what a plan destroys as a side effect, before it is sent.

use std::collections::HashSet;
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::Admin;
use parking_lot::Mutex;

use super::losses::{self, Loss};
use super::{Change, Edit, Plan, Resource, stale};

/// Returns whether to continue.
pub(super) type Reviewer = Arc<dyn Fn(&[Loss]) -> bool + Send + Sync>;

#[derive(Default)]
pub(super) struct Review {
    pub reviewer: Mutex<Option<Reviewer>>,
    /// The things whose next change the user has seen in a larger plan.
    pub accepted: Mutex<HashSet<Resource>>,
}

impl Review {
    pub async fn check<C: Change>(&self, admin: &Admin, plan: &Plan<C>) -> Result<(), ApiError> {
        let Some(reviewer) = self.reviewer.lock().clone() else {
            return Ok(());
        };

        let mut edits: Vec<Edit> = plan.edits();
        edits.retain(|edit| !self.accepted.lock().remove(&edit.thing) && losses::may_destroy_indirectly(edit));

        let losses = losses::of(admin, &edits).await;
        if losses.is_empty() {
            return Ok(());
        }
        if !reviewer(&losses) {
            return Err(ApiError::kafka("nothing was changed"));
        }

        // The question may have been open for long.
        match &plan.differences(admin).await[..] {
            [] => Ok(()),
            differences => Err(stale::error(differences)),
        }
    }
}
