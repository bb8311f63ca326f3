//! [`TopicPartition`], shared by all layers.

use std::fmt;
use std::sync::Arc;

use kt_java::hash::JavaHash;

/// A topic name and partition number, ordered by name, then number (Kafka: `TopicPartition`).
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct TopicPartition {
    pub topic: Arc<str>,
    pub partition: i32,
}

impl TopicPartition {
    pub fn new(topic: impl Into<Arc<str>>, partition: i32) -> Self {
        Self {
            topic: topic.into(),
            partition,
        }
    }
}

/// Formats as `topic-partition`, as in Kafka's messages and directory names.
impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

impl JavaHash for TopicPartition {
    fn java_hash(&self) -> i32 {
        let partition = 31i32.wrapping_add(self.partition);
        partition.wrapping_mul(31).wrapping_add(self.topic.java_hash())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_java::hash::hash_map_order;

    #[test]
    fn partitions_are_in_kafkas_order() {
        // From a recording of --reset-offsets.
        let partitions: Vec<_> = (0..3).map(|p| TopicPartition::new("grp", p)).collect();
        let order: Vec<i32> = hash_map_order(partitions, |tp| tp)
            .iter()
            .map(|tp| tp.partition)
            .collect();
        assert_eq!(order, [1, 2, 0]);
    }
}
