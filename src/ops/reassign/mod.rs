//! Moves partitions between brokers: `survey` takes a snapshot, the `planner` proposes moves, and the `mover` makes them.

#[doc(hidden)]
pub mod control;
#[doc(hidden)]
pub mod course;
mod memo;
pub mod mover;
mod phases;
pub mod planner;
pub mod snapshot;
pub(crate) mod stall;
mod state;
pub mod summary;
pub mod survey;

use kt_formats::TopicPartition;

use crate::plan::replicas::Reassign;
use crate::plan::{Edit, Resource, State};
use planner::Move;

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

    /// The change that starts it.
    pub fn change(&self) -> Reassign {
        Reassign::to(self.topic_partition(), self.to.clone())
    }
}
