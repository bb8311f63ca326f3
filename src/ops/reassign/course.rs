//! Holds planned moves while they wait for the user's confirmation.
//!
//! A [`Course`] records the cluster id and the topic ids that the moves were planned for. It can therefore report a
//! topic that was recreated or reassigned in the meantime.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::planner::Move;
use crate::identity::Identity;
use crate::plan::{Edit, Plan, stale};

/// Planned moves, with the ids of the cluster and the topics that they were planned for.
#[derive(Debug, Default)]
pub struct Course {
    moves: Vec<Move>,
    identity: Identity,
}

impl Course {
    /// Records the current ids of the moves' topics. Call this right after planning.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn of(admin: &Admin, moves: Vec<Move>) -> Result<Self, ApiError> {
        let mut course = Self {
            moves,
            identity: Identity::default(),
        };
        if !course.is_empty() {
            course.identity = Identity::read(admin, course.topics()).await?;
        }
        Ok(course)
    }

    fn topics(&self) -> BTreeSet<String> {
        self.moves.iter().map(|planned| planned.topic.clone()).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.moves.is_empty()
    }

    pub fn edits(&self) -> Vec<Edit> {
        self.moves.iter().map(Move::edit).collect()
    }

    pub fn into_moves(self) -> Vec<Move> {
        self.moves
    }

    /// Performs the moves that only require cancelling a running move, and returns their number. An undo does this
    /// before it removes the throttles of those moves.
    ///
    /// # Errors
    /// A cancellation could delete the last live in-sync replica, or fails.
    #[boxed]
    pub async fn cancel_running(&mut self, admin: &Admin) -> Result<usize, ApiError> {
        super::control::perform_by_cancelling(admin, &mut self.moves).await
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.identity
    }

    /// What has changed since the moves were planned, in a sentence each.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Result<Vec<String>, ApiError> {
        if self.is_empty() {
            return Ok(Vec::new());
        }

        // If the cluster or a topic was replaced, its replicas cannot be compared with the planned ones.
        let current_identity = self.identity.read_again(admin).await?;
        let replaced = self.identity.differences(&current_identity, &self.topics());
        if !replaced.is_empty() {
            return Ok(replaced);
        }

        let current_plan = Plan::of(self.moves.iter().map(Move::change)).with_present(admin).await;
        Ok(stale::differences(&self.edits(), &current_plan.edits()))
    }
}
