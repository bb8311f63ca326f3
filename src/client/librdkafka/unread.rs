//! Positions in unread partitions. Java commits a position for every assigned partition, librdkafka only for those
//! it has read.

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
    /// Found at the last call. If the partition is still unread at the next one, no record before this offset is on its
    /// way, so the offset can be stored.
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

    /// Stores the positions found by the last call, so that librdkafka commits them, and finds those of partitions that
    /// are new.
    pub fn store(&self, consumer: &StreamConsumer<DataContext>) -> Result<(), KafkaError> {
        let mut positions = self.positions.lock();
        let assigned = consumer.position()?;
        let unread = assigned
            .elements()
            .into_iter()
            .filter(|p| p.offset() == Offset::Invalid);
        let unread: Vec<(String, i32)> = unread.map(|p| (p.topic().to_owned(), p.partition())).collect();
        positions.retain(|partition, _| unread.contains(partition));
        let mut new = TopicPartitionList::new();
        for partition in unread {
            match positions.get_mut(&partition) {
                Some(position @ Position::Found(_)) => {
                    if let Position::Found(next) = *position {
                        // librdkafka expects the last offset read, one below the next one.
                        consumer.store_offset(&partition.0, partition.1, next - 1)?;
                    }
                    *position = Position::Stored;
                }
                Some(Position::Stored) => {}
                None => {
                    new.add_partition(&partition.0, partition.1);
                }
            }
        }
        if new.count() == 0 {
            return Ok(());
        }
        for p in consumer.committed_offsets(new, REQUEST_TIMEOUT)?.elements() {
            let position = match p.offset() {
                Offset::Invalid => {
                    let (low, high) = consumer.fetch_watermarks(p.topic(), p.partition(), REQUEST_TIMEOUT)?;
                    Position::Found(if self.reset == Reset::Earliest { low } else { high })
                }
                _ => Position::Stored,
            };
            positions.insert((p.topic().to_owned(), p.partition()), position);
        }
        Ok(())
    }
}
