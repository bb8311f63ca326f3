//! Shows the user what a plan destroys as a side effect, before it is sent.
//!
//! A shorter retention is such a side effect, and deleting a topic is not. The plan's `Gate` calls [`Review::check`],
//! and the command line supplies the [`Reviewer`], which prompts the user. An [`Edit`] is the effect of a change on one
//! resource (its `thing`), with the state `before` and `after`.

use std::collections::HashSet;
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::Admin;
use parking_lot::Mutex;

use super::losses::{self, Loss};
use super::{Change, Edit, Plan, Resource, stale};

/// Shows losses to the user, and returns whether to continue.
pub(super) type Reviewer = Arc<dyn Fn(&[Loss]) -> bool + Send + Sync>;

#[derive(Default)]
pub(super) struct Review {
    pub reviewer: Mutex<Option<Reviewer>>,
    /// The resources whose next change needs no review, because the user has seen it as part of a larger plan.
    pub accepted: Mutex<HashSet<Resource>>,
}

impl Review {
    /// Fails if the plan destroys records as a side effect and the reviewer declines, or if the plan has become out of
    /// date during the review.
    pub async fn check<C: Change>(&self, admin: &Admin, plan: &Plan<C>) -> Result<(), ApiError> {
        // Without a reviewer, there is nobody to ask.
        let Some(reviewer) = self.reviewer.lock().clone() else {
            return Ok(());
        };

        // An acceptance covers only one change, so the resource is removed from `accepted` here.
        let mut edits: Vec<Edit> = plan.edits();
        edits.retain(|edit| {
            let was_accepted = self.accepted.lock().remove(&edit.thing);
            !was_accepted && losses::may_destroy_indirectly(edit)
        });

        let losses = losses::of(admin, &edits).await;
        if losses.is_empty() {
            return Ok(());
        }
        if !reviewer(&losses) {
            return Err(ApiError::kafka("nothing was changed"));
        }

        // The user may have taken a long time to reply, so the plan is checked again.
        match &plan.differences(admin).await[..] {
            [] => Ok(()),
            differences => Err(stale::error(differences)),
        }
    }
}
