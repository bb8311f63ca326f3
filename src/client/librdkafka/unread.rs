//! Commits a position for partitions from which nothing has been read. Java's consumer commits a position for every
//! assigned partition, but librdkafka only for partitions that have returned a record.
//!
//! librdkafka's next commit includes any offset that has been *stored* in it. So the consumer in `consume` calls
//! [`Unread::store`] while no records arrive, and each partition takes two calls:
//!
//! 1. The first call looks up where reading starts, for example at the end offset 100.
//! 2. The second call stores 100, if the partition is still unread. If the consumer has really started at 99, and that
//!    record has arrived in the meantime, nothing is stored.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::KafkaError;
use rdkafka::{Offset, TopicPartitionList};

use super::DataContext;
use crate::offset_reset::OffsetReset;
use crate::props::Properties;

/// How long a consumer waits for records before it looks for unread partitions.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(1);

/// Timeout of each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Where reading starts without a committed offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reset {
    Earliest,
    Latest,
}

/// How far the commit for an unread partition has got.
#[derive(Clone, Copy, Debug)]
enum CommitStep {
    /// The start offset that the previous call found. It has not been stored yet.
    Found(i64),
    /// Stored, or committed earlier.
    Stored,
}

/// The partitions that a member of a group has not read.
#[derive(Debug)]
pub struct Unread {
    reset: Reset,
    steps: Mutex<HashMap<(String, i32), CommitStep>>,
}

impl Unread {
    /// Returns `None` if the consumer has no group, does not commit automatically, or starts at neither end.
    pub fn new(props: &Properties) -> Option<Self> {
        let commits = props
            .get("enable.auto.commit")
            .is_none_or(|v| v.eq_ignore_ascii_case("true"));
        let is_member = props.get("group.id").is_some_and(|id| !id.is_empty());
        let reset = match OffsetReset::of(props) {
            OffsetReset::Earliest => Reset::Earliest,
            OffsetReset::Latest => Reset::Latest,
            OffsetReset::None | OffsetReset::ByDuration { .. } => return None,
        };
        if !commits || !is_member {
            return None;
        }

        Some(Self {
            reset,
            steps: Mutex::default(),
        })
    }

    /// Stores the offsets that the previous call found, so that librdkafka commits them. Then looks up the offsets of
    /// the other unread partitions.
    pub fn store(&self, consumer: &StreamConsumer<DataContext>) -> Result<(), KafkaError> {
        let mut steps = self.steps.lock();
        let unread = unread_partitions(consumer)?;
        steps.retain(|partition, _| unread.contains(partition));

        // Store the offsets that the previous call has found.
        let mut newly_unread = TopicPartitionList::new();
        for key in unread {
            let (topic, partition) = &key;
            let Some(step) = steps.get_mut(&key) else {
                newly_unread.add_partition(topic, *partition);
                continue;
            };

            if let CommitStep::Found(next) = *step {
                // librdkafka expects the last offset read, one below the next one.
                consumer.store_offset(topic, *partition, next - 1)?;
                *step = CommitStep::Stored;
            }
        }
        if newly_unread.count() == 0 {
            return Ok(());
        }

        // Find the offsets that the next call will store.
        for committed in consumer.committed_offsets(newly_unread, REQUEST_TIMEOUT)?.elements() {
            let topic = committed.topic();
            let partition = committed.partition();

            let has_commit = committed.offset() != Offset::Invalid;
            let step = if has_commit {
                CommitStep::Stored
            } else {
                let (log_start, end) = consumer.fetch_watermarks(topic, partition, REQUEST_TIMEOUT)?;
                match self.reset {
                    Reset::Earliest => CommitStep::Found(log_start),
                    Reset::Latest => CommitStep::Found(end),
                }
            };
            steps.insert((topic.to_owned(), partition), step);
        }
        Ok(())
    }
}

/// The topic and number of each assigned partition that has not returned a record yet.
fn unread_partitions(consumer: &StreamConsumer<DataContext>) -> Result<Vec<(String, i32)>, KafkaError> {
    let assigned = consumer.position()?;

    let mut unread = Vec::new();
    for element in assigned.elements() {
        // `Offset::Invalid` is librdkafka's value for "no offset".
        if element.offset() == Offset::Invalid {
            unread.push((element.topic().to_owned(), element.partition()));
        }
    }
    Ok(unread)
}
