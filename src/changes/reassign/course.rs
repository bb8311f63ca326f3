//! Holds planned moves while they wait for the user's confirmation.
//!
//! A [`Course`] records the cluster id and the topic ids that the moves were planned for. It can therefore report a
//! topic that was recreated or reassigned in the meantime.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_common::identity::Identity;
use kt_formats::{TopicPartition, boxed};

use super::cordons::Cordons;
use super::objective::Election;
use super::planner::Move;
use super::replicas::Placement;
use super::state::have_same_brokers;
use crate::plan::{Edit, Plan, stale};

/// Planned moves, with the ids of the cluster and the topics that they were planned for.
#[derive(Debug, Default)]
pub struct Course {
    moves: Vec<Move>,
    elections: Vec<Election>,
    identity: Identity,
    /// The partitions that return to their brokers by a cancellation, but in another order.
    reordered: Vec<TopicPartition>,
}

impl Course {
    /// Records the current ids of the moves' topics. Call this right after planning.
    ///
    /// # Errors
    /// No broker responds, or a cordon forbids a move.
    #[boxed]
    pub async fn of(admin: &Admin, moves: Vec<Move>) -> Result<Self, ApiError> {
        let mut course = Self {
            moves,
            ..Self::default()
        };
        if course.is_empty() {
            return Ok(course);
        }

        let (identity, cordons) = tokio::try_join!(Identity::read(admin, course.topics()), Cordons::read(admin))?;
        course.identity = identity;
        if !cordons.brokers.is_empty() {
            course.check_cordons(admin, &cordons).await?;
        }
        Ok(course)
    }

    /// A move back to a moving partition's original brokers is a cancellation, which no cordon forbids.
    async fn check_cordons(&mut self, admin: &Admin, cordons: &Cordons) -> Result<(), ApiError> {
        let running: HashMap<_, _> = admin.list_partition_reassignments(None).await?.into_iter().collect();

        let mut sent = Vec::new();
        for planned in &self.moves {
            let partition = planned.topic_partition();
            let source = running.get(&partition).map(|running| Placement::during(running).source);

            match source.filter(|source| have_same_brokers(source, &planned.to)) {
                None => sent.push(planned),
                Some(source) if source != planned.to && cordons.obstacle(&source, &planned.to).is_some() => {
                    self.reordered.push(partition);
                }
                Some(_) => {}
            }
        }
        Ok(cordons.check(sent)?)
    }

    /// The mover holds them after the moves, if its options demand preferred leaders.
    #[must_use]
    pub fn with_elections(self, elections: Vec<Election>) -> Self {
        Self { elections, ..self }
    }

    /// What an undo cannot restore with these moves.
    pub fn loss(&self) -> Option<String> {
        (!self.reordered.is_empty()).then(|| {
            format!(
                "the order of the replicas of {}, because of a cordon",
                brief(&self.reordered)
            )
        })
    }

    fn topics(&self) -> BTreeSet<String> {
        self.moves.iter().map(|planned| planned.topic.clone()).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.moves.is_empty() && self.elections.is_empty()
    }

    pub fn edits(&self) -> Vec<Edit> {
        let elections = self.elections.iter().map(Election::edit);

        self.moves.iter().map(Move::edit).chain(elections).collect()
    }

    pub fn moves(&self) -> &[Move] {
        &self.moves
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

    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// What has changed since the moves were planned, in a sentence each.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Result<Vec<String>, ApiError> {
        if self.moves.is_empty() {
            return Ok(Vec::new());
        }

        // If the cluster or a topic was replaced, its replicas cannot be compared with the planned ones.
        let current_identity = self.identity.read_again(admin).await?;
        let replaced = self.identity.differences(&current_identity, &self.topics());
        if !replaced.is_empty() {
            return Ok(replaced);
        }

        let current_plan = Plan::of(self.moves.iter().map(Move::change)).with_present(admin).await;
        let planned: Vec<_> = self.moves.iter().map(Move::edit).collect();

        Ok(stale::differences(&planned, &current_plan.edits()))
    }
}
