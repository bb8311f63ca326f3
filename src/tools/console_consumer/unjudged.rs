//! Keeps a group from committing records for as long as the key, a filter or `--jq` could judge none of them.

use std::collections::HashMap;

use kt_client::consumer::Consumer;
use kt_formats::TopicPartition;

/// The positions that a member has reached, but may not commit yet.
#[derive(Debug, Default)]
pub(super) struct HeldPositions(HashMap<TopicPartition, i64>);

impl HeldPositions {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn hold(&mut self, partition: &TopicPartition, offset: i64) {
        self.0.insert(partition.clone(), offset);
    }

    /// For a partition whose position has moved on.
    pub fn forget(&mut self, partition: &TopicPartition) {
        self.0.remove(partition);
    }

    /// After a rebalance, the member reads its partitions again from the positions that it has not held.
    pub fn forget_all(&mut self) {
        self.0.clear();
    }

    pub fn release(&mut self, consumer: &Consumer) {
        let Some(turn) = consumer.turn() else { return };

        for (partition, offset) in self.0.drain() {
            turn.set_position(&partition, offset);
        }
    }
}
