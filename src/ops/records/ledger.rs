//! Accounts for every offset that a reader was asked for.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use kt_client::{ApiError, waits};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use uuid::Uuid;

use super::gap::{Cause, Gap};

/// The end of a partition that is read for ever.
pub(super) const NO_END: i64 = i64::MAX;

/// How far a partition has been read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Progress {
    /// `None` until the start has been looked up.
    pub next: Option<i64>,
    pub end: i64,
    pub topic_id: Uuid,
}

/// The offsets that are still to come, and those that never will.
#[derive(Debug)]
pub(super) struct Ledger {
    pub unfinished: BTreeMap<TopicPartition, Progress>,
    pub gaps: VecDeque<Gap>,
}

impl Ledger {
    /// Notes that these offsets have arrived. Returns the end of the partition's range, or `None` if they are not in it.
    pub fn enter(&mut self, partition: &TopicPartition, offsets: Range<i64>, topic_id: Uuid) -> Option<i64> {
        let progress = self.unfinished.get_mut(partition)?;
        let (next, end) = (progress.next.unwrap_or(offsets.start), progress.end);
        let is_recreated = !topic_id.is_nil() && !progress.topic_id.is_nil() && topic_id != progress.topic_id;
        if end != NO_END && (is_recreated || offsets.start < next) {
            let cause = if is_recreated {
                Cause::Recreated
            } else {
                Cause::Truncated
            };
            self.cut(partition, next, cause);
            return None;
        }
        (progress.next, progress.topic_id) = (Some(offsets.end), topic_id);
        let (from, to) = (next, offsets.start);
        if is_recreated || from != to {
            let partition = partition.clone();
            self.gaps.push_back(match from < to {
                _ if is_recreated => Gap::Recreated { partition, offset: to },
                true => Gap::Offsets {
                    partition,
                    offsets: from..to.min(end),
                    cause: Cause::Deleted,
                },
                false => Gap::Rewound { partition, from, to },
            });
        }
        if offsets.end >= end {
            self.unfinished.remove(partition);
        }
        Some(end)
    }

    /// Compares what is still to come with the end offset that a partition has now.
    pub fn check(&mut self, partition: &TopicPartition, end: Result<i64, ApiError>) {
        match end {
            Ok(end) => self.cut(partition, end, Cause::Truncated),
            Err(e) => {
                let why = match e.code {
                    ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => "the topic was deleted".to_owned(),
                    _ => waits::obstacle(&e),
                };
                self.cut(partition, i64::MIN, Cause::Unavailable(why));
            }
        }
    }

    /// Leaves out the unread offsets of a partition from `offset` on.
    pub fn cut(&mut self, partition: &TopicPartition, offset: i64, cause: Cause) {
        let Some(progress) = self.unfinished.get_mut(partition) else {
            return;
        };
        let next = progress.next.unwrap_or(0);
        let offsets = offset.max(next)..progress.end;
        if offsets.is_empty() {
            return;
        }
        progress.end = offsets.start;
        if offsets.start == next {
            self.unfinished.remove(partition);
        }
        let partition = partition.clone();
        self.gaps.push_back(Gap::Offsets {
            partition,
            offsets,
            cause,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: Uuid = Uuid::from_u128(1);

    /// A ledger for t-0 from offset 10 on.
    fn ledger(end: i64) -> (Ledger, TopicPartition) {
        let partition = TopicPartition::new("t", 0);
        let progress = Progress {
            next: Some(10),
            end,
            topic_id: ID,
        };
        let unfinished = [(partition.clone(), progress)].into();
        (
            Ledger {
                unfinished,
                gaps: VecDeque::new(),
            },
            partition,
        )
    }

    fn gaps(ledger: &Ledger) -> Vec<String> {
        ledger.gaps.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_range_ends_with_its_last_offset() {
        let (mut ledger, t) = ledger(20);
        assert_eq!(ledger.enter(&t, 10..15, ID), Some(20));
        ledger.check(&t, Ok(20));
        assert_eq!(ledger.enter(&t, 15..25, ID), Some(20));
        assert!(ledger.unfinished.is_empty() && ledger.gaps.is_empty());
        assert_eq!(ledger.enter(&t, 25..30, ID), None);
    }

    #[test]
    fn deleted_offsets_are_named_and_the_rest_is_read() {
        let (mut ledger, t) = ledger(20);
        assert_eq!(ledger.enter(&t, 14..14, ID), Some(20));
        assert_eq!(ledger.enter(&t, 14..19, ID), Some(20));
        ledger.enter(&t, 50..50, ID);
        let expected = [
            "leaving out offsets 10 to 13 of partition t-0: offset 10 has been deleted, for example by retention",
            "leaving out offset 19 of partition t-0: offset 19 has been deleted, for example by retention",
        ];
        assert_eq!(gaps(&ledger), expected);
        assert!(ledger.unfinished.is_empty());
    }

    #[test]
    fn a_range_never_returns_an_offset_twice_or_from_another_topic() {
        for (offsets, id, why) in [
            (0..0, ID, "its log was truncated"),
            (10..12, Uuid::from_u128(2), "the topic was deleted and created again"),
        ] {
            let (mut ledger, t) = ledger(20);
            assert_eq!(ledger.enter(&t, offsets, id), None);
            assert_eq!(
                gaps(&ledger),
                [format!("leaving out offsets 10 to 19 of partition t-0: {why}")]
            );
            assert!(ledger.unfinished.is_empty());
        }
    }

    #[test]
    fn a_log_that_shrinks_is_read_to_its_new_end() {
        let (mut ledger, t) = ledger(20);
        ledger.check(&t, Ok(12));
        assert_eq!(
            gaps(&ledger),
            ["leaving out offsets 12 to 19 of partition t-0: its log was truncated"]
        );
        assert_eq!(ledger.enter(&t, 10..14, ID), Some(12));
        assert!(ledger.unfinished.is_empty());
    }

    #[test]
    fn a_reader_without_an_end_goes_on() {
        let (mut ledger, t) = ledger(NO_END);
        assert_eq!(ledger.enter(&t, 3..5, ID), Some(NO_END));
        assert_eq!(
            gaps(&ledger),
            ["going on at offset 3 of partition t-0: its log does not reach offset 10"]
        );
    }
}
