//! Commits a position for partitions from which nothing has been read. Java's consumer commits a position for every
//! assigned partition, but librdkafka only for partitions that have returned a record.
//!
//! Each position takes two calls of [`Unread::store`]. The first looks up the start offset. The second stores it if the
//! partition is still unread, which shows that no earlier record was in flight.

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

#[derive(Clone, Copy, Debug)]
enum Position {
    /// The start offset that the previous call found. It has not been stored yet.
    Found(i64),
    /// Stored, or committed earlier.
    Stored,
}

/// The partitions that a member of a group has not read.
#[derive(Debug)]
pub struct Unread {
    reset: Reset,
    positions: Mutex<HashMap<(String, i32), Position>>,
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
        (commits && is_member).then(|| Self {
            reset,
            positions: Mutex::default(),
        })
    }

    /// Stores the offsets that the previous call found, so that librdkafka commits them. Then looks up the offsets of
    /// the other unread partitions.
    pub fn store(&self, consumer: &StreamConsumer<DataContext>) -> Result<(), KafkaError> {
        let mut positions = self.positions.lock();
        let assigned = consumer.position()?;
        let unread = assigned
            .elements()
            .into_iter()
            .filter(|element| element.offset() == Offset::Invalid);
        let unread: Vec<(String, i32)> = unread
            .map(|element| (element.topic().to_owned(), element.partition()))
            .collect();
        positions.retain(|partition, _| unread.contains(partition));

        let mut newly_unread = TopicPartitionList::new();
        for key in unread {
            let (topic, partition) = &key;
            let Some(position) = positions.get_mut(&key) else {
                newly_unread.add_partition(topic, *partition);
                continue;
            };

            if let Position::Found(next) = *position {
                // librdkafka expects the last offset read, one below the next one.
                consumer.store_offset(topic, *partition, next - 1)?;
                *position = Position::Stored;
            }
        }
        if newly_unread.count() == 0 {
            return Ok(());
        }

        // A partition that already has a committed offset needs nothing. For the others, find where reading starts.
        for element in consumer.committed_offsets(newly_unread, REQUEST_TIMEOUT)?.elements() {
            let position = match element.offset() {
                Offset::Invalid => {
                    let (low, high) =
                        consumer.fetch_watermarks(element.topic(), element.partition(), REQUEST_TIMEOUT)?;
                    Position::Found(if self.reset == Reset::Earliest { low } else { high })
                }
                _ => Position::Stored,
            };
            positions.insert((element.topic().to_owned(), element.partition()), position);
        }
        Ok(())
    }
}
