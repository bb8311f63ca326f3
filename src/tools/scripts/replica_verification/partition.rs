//! Compares the replicas of partitions batch by batch, up to the high watermark (Kafka: `ReplicaBuffer`).

use std::fmt;

use kt_client::ApiError;
use kt_client::fetch::replica::{BatchSummary, ReplicaBatches, ReplicaPosition};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// A partition, and how far its replicas have been compared.
#[derive(Debug)]
#[non_exhaustive]
pub struct Partition {
    pub position: ReplicaPosition,
    /// The brokers with a replica.
    pub replicas: Vec<i32>,
    pub high_watermark: i64,
    /// Where to stop, if the tool does not go on forever.
    pub end: i64,
    /// The first difference between the replicas, or why one cannot be read.
    pub error: Option<String>,
    /// Whether there is no point in comparing it further.
    pub is_broken: bool,
}

/// A difference between replicas.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Difference {
    /// The batches end at different offsets.
    Offset {
        partition: TopicPartition,
        batches: [(i32, i64); 2],
    },
    /// The contents differ.
    Checksum {
        partition: TopicPartition,
        offset: i64,
        batches: [(i32, u32); 2],
    },
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Offset {
                partition,
                batches: [(first, at), (other, other_at)],
            } => write!(
                f,
                "partition {partition}: replica {first}'s offset {at} doesn't match replica {other}'s offset {other_at}"
            ),
            Self::Checksum {
                partition,
                offset,
                batches: [(first, checksum), (other, other_checksum)],
            } => write!(
                f,
                "partition {partition} has unmatched checksum at offset {offset}; replica {first}'s checksum {checksum}; \
                 replica {other}'s checksum {other_checksum}"
            ),
        }
    }
}

/// What a broker returned for its replica.
pub type Fetched = (i32, Result<ReplicaBatches, ApiError>);

impl Partition {
    /// Records that the replicas may not all have yet.
    pub fn lag(&self) -> i64 {
        self.high_watermark - self.position.offset
    }

    /// Whether all records up to [`Partition::end`] have been compared, or the rest cannot be.
    pub fn is_done(&self) -> bool {
        self.is_broken || self.position.offset >= self.end
    }

    /// Compares what the replicas returned, and moves on to the first batch that some of them do not have yet. A broker
    /// that did not answer counts as a replica without records.
    pub(crate) fn compare(&mut self, fetched: &[Fetched]) -> Vec<Difference> {
        let mut differences = Vec::new();
        let nothing = ReplicaBatches::default();
        let mut replicas = Vec::new();
        for (broker, result) in fetched {
            if let Err(e) = result {
                self.note_error(*broker, e);
            }
            let found = result.as_ref().unwrap_or(&nothing);
            replicas.push((*broker, found.high_watermark, found.batches.iter()));
        }
        let known = replicas.iter().map(|(_, high_watermark, _)| *high_watermark);
        self.high_watermark = known.max().unwrap_or(self.high_watermark).max(self.position.offset);
        loop {
            let mut first: Option<(i32, BatchSummary)> = None;
            let mut in_all = replicas.len() == self.replicas.len();
            for (broker, high_watermark, batches) in &mut replicas {
                let batch = batches.next().filter(|batch| batch.last_offset < *high_watermark);
                let Some(batch) = batch.copied() else {
                    in_all = false;
                    continue;
                };
                let Some((first_broker, first)) = first else {
                    first = Some((*broker, batch));
                    continue;
                };
                if first.last_offset != batch.last_offset {
                    self.is_broken = true;
                    differences.push(Difference::Offset {
                        partition: self.position.partition.clone(),
                        batches: [(first_broker, first.last_offset), (*broker, batch.last_offset)],
                    });
                } else if first.checksum != batch.checksum {
                    differences.push(Difference::Checksum {
                        partition: self.position.partition.clone(),
                        offset: batch.last_offset,
                        batches: [(first_broker, first.checksum), (*broker, batch.checksum)],
                    });
                }
            }
            match first {
                Some((_, batch)) if in_all && !self.is_broken => self.position.offset = batch.last_offset + 1,
                _ => break,
            }
        }
        if let Some(difference) = differences.first() {
            self.error.get_or_insert_with(|| difference.to_string());
        }
        differences
    }

    fn note_error(&mut self, broker: i32, e: &ApiError) {
        let is_final = e.code == ErrorCode::OFFSET_OUT_OF_RANGE || !e.is_retriable();
        if is_final {
            self.is_broken = true;
            self.error
                .get_or_insert_with(|| format!("replica {broker}: {}", e.text()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition() -> Partition {
        Partition {
            position: ReplicaPosition {
                partition: TopicPartition::new("t", 0),
                topic_id: uuid::Uuid::nil(),
                offset: 0,
            },
            replicas: vec![1, 2],
            high_watermark: 0,
            end: 10,
            error: None,
            is_broken: false,
        }
    }

    fn replica(broker: i32, high_watermark: i64, batches: &[(i64, u32)]) -> Fetched {
        let summary = |(last_offset, checksum): &(i64, u32)| BatchSummary {
            last_offset: *last_offset,
            checksum: *checksum,
        };
        let batches = batches.iter().map(summary).collect();
        (
            broker,
            Ok(ReplicaBatches {
                high_watermark,
                batches,
            }),
        )
    }

    #[test]
    fn equal_batches_advance_up_to_the_high_watermark() {
        let mut p = partition();
        let all = [(4, 7), (9, 8), (12, 9)];
        assert_eq!(p.compare(&[replica(1, 10, &all), replica(2, 10, &all[..2])]), []);
        assert_eq!((p.position.offset, p.lag(), p.is_done()), (10, 0, true));
    }

    #[test]
    fn a_follower_that_is_behind_or_down_delays_the_comparison() {
        let mut p = partition();
        let all = [(4, 7), (9, 8)];
        assert_eq!(p.compare(&[replica(1, 10, &all), replica(2, 5, &all[..1])]), []);
        assert_eq!((p.position.offset, p.lag(), p.is_done()), (5, 5, false));
        let down = (2, Err(ApiError::disconnected("down")));
        assert_eq!(p.compare(&[replica(1, 10, &all[1..]), down]), []);
        assert_eq!((p.position.offset, p.error.as_deref()), (5, None));
    }

    #[test]
    fn different_contents_are_reported() {
        let mut p = partition();
        let found = p.compare(&[replica(1, 10, &[(4, 7), (9, 8)]), replica(2, 10, &[(4, 6), (9, 8)])]);
        let text = "partition t-0 has unmatched checksum at offset 4; replica 1's checksum 7; replica 2's checksum 6";
        assert_eq!(found.iter().map(ToString::to_string).collect::<Vec<_>>(), [text]);
        assert_eq!((p.position.offset, p.error.as_deref()), (10, Some(text)));
        assert_eq!((p.is_broken, p.is_done()), (false, true));
    }

    #[test]
    fn different_offsets_end_the_comparison() {
        let mut p = partition();
        let found = p.compare(&[replica(1, 10, &[(4, 7), (9, 8)]), replica(2, 10, &[(5, 7), (9, 8)])]);
        let text = "partition t-0: replica 1's offset 4 doesn't match replica 2's offset 5";
        assert_eq!(found.iter().map(ToString::to_string).collect::<Vec<_>>(), [text]);
        assert_eq!((p.position.offset, p.is_broken), (0, true));
    }
}
