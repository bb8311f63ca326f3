//! Moves partitions between brokers: `survey` takes a snapshot, the `planner` proposes moves, and the `mover` makes
//! them.
//!
//! No step may cost a partition its last live in-sync replica. So all code that cancels or redirects a move must first
//! check `ClusterState::may_redirect`.
//!
//! Read the files in this order:
//!
//! - `snapshot` is the planner's input, and `survey` reads it from a cluster.
//! - `planner` computes the moves, `summary` describes their effect, and `course` holds them until the user confirms.
//!   `objective` joins these steps for every front, and `cordons` and `harms` have the rules that limit them.
//! - `mover` executes the moves, in the batches that `phases` forms. It decides from a `state` of the cluster, and
//!   saves what it has to clean up in a `memo` file.
//! - `control` cancels and throttles moves that are already running, and `stall` finds moves that cannot finish.

pub mod control;
pub mod cordons;
pub mod course;
pub mod harms;
mod memo;
pub mod mover;
pub mod objective;
mod phases;
pub mod planner;
pub mod replicas;
pub mod snapshot;
pub mod stall;
mod state;
pub mod summary;
pub mod survey;
pub mod throttles;

use kt_formats::TopicPartition;
use planner::Move;

use self::replicas::Reassign;
use crate::plan::{Edit, Resource, State};

impl Move {
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), self.partition)
    }

    pub fn edit(&self) -> Edit {
        let thing = Resource::Replicas {
            topic: self.topic.clone(),
            partition: self.partition,
        };
        let [before, after] = [&self.from, &self.to].map(|replicas| State::Is(replicas.as_slice().into()));
        Edit { thing, before, after }
    }

    /// The reassignment that starts this move.
    pub fn change(&self) -> Reassign {
        Reassign::to(self.topic_partition(), self.to.clone())
    }
}
