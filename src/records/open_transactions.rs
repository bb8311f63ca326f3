//! Waits for the open transactions that keep a `read_committed` reader from the end of its range.
//!
//! Such a reader stops at the last stable offset, where the oldest open transaction begins. That is harmless if only
//! uncommitted records follow, however long it lasts, as with Flink between two checkpoints. But other producers may have
//! written there too, and their records have been acknowledged.

use std::collections::{BTreeMap, HashMap};
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::admin::IsolationLevel;
use kt_client::{ApiError, wording};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use tokio::time::{Instant, sleep};

use super::{Cause, Chunk, Event, Gap, Partitions, Reader, Span, Times};

/// A commit is acknowledged before its markers are written. They may take this long.
const MARKER_TIMEOUT: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The offsets from the last stable offset to the high watermark, in the partitions where these differ.
pub(super) type HiddenOffsets = BTreeMap<TopicPartition, Range<i64>>;

/// The part of a range that lies behind open transactions.
#[derive(Debug)]
pub struct Hidden {
    partitions: Partitions,
    offsets: HiddenOffsets,
    times: Times,
}

/// What is left of a [`Hidden`] after the wait.
#[derive(Debug)]
pub struct Released {
    /// The offsets that can be read now.
    pub spans: Vec<Span>,
    /// Names the transactions that are still open, if they hide only uncommitted records.
    pub note: Option<String>,
    pub held_back: Option<HeldBack>,
}

/// The range cannot be read completely.
#[derive(Debug, thiserror::Error)]
#[error("an open transaction holds back committed records of {partition}, from offset {offset} on")]
pub struct HeldBack {
    partition: TopicPartition,
    offset: i64,
}

impl Hidden {
    /// `None` if nothing is hidden. The end offsets must have been looked up first. Only the records within `times` and
    /// before `until_offset` count.
    pub fn of(partitions: &Partitions, times: Times, until_offset: Option<i64>) -> Option<Self> {
        let mut offsets = partitions.open_transactions.clone();

        offsets.retain(|partition, offsets| {
            offsets.end = offsets.end.min(until_offset.unwrap_or(i64::MAX));
            !offsets.is_empty() && partitions.included.contains(partition)
        });

        (!offsets.is_empty()).then(|| Self {
            partitions: partitions.clone(),
            offsets,
            times,
        })
    }

    pub fn retain(&mut self, is_wanted: impl Fn(&TopicPartition) -> bool) {
        self.offsets.retain(|partition, _| is_wanted(partition));
    }

    /// Waits until no committed record is hidden, for at most `limit`.
    ///
    /// # Errors
    /// A leader refuses, or does not respond.
    #[boxed]
    pub async fn wait(mut self, limit: Duration) -> Result<Released, ApiError> {
        let at_first = self.offsets.clone();
        let started = Instant::now();

        self.poll(started + MARKER_TIMEOUT.min(limit), BTreeMap::is_empty)
            .await?;

        let mut held_back = None;
        while held_back.is_none()
            && let Some((partition, committed)) = self.find_committed().await?
        {
            let blocked_at = |hidden: &HiddenOffsets| {
                let start = hidden.get(&partition)?.start;
                (start <= committed).then_some(start)
            };

            self.poll(started + limit, |hidden| blocked_at(hidden).is_none())
                .await?;
            held_back = blocked_at(&self.offsets).map(|offset| HeldBack { partition, offset });
        }

        let mut spans = Vec::new();
        for (partition, Range { start, end }) in at_first {
            let stable = self.offsets.get(&partition).map_or(end, |hidden| hidden.start);

            if stable > start {
                spans.push(Span {
                    partition,
                    start,
                    end: Some(stable),
                });
            }
        }

        Ok(Released {
            spans,
            note: describe(&self.offsets).filter(|_| held_back.is_none()),
            held_back,
        })
    }

    /// Follows the last stable offsets, until `is_done` or the deadline.
    async fn poll(&mut self, deadline: Instant, is_done: impl Fn(&HiddenOffsets) -> bool) -> Result<(), ApiError> {
        loop {
            let stable = self.ends(IsolationLevel::ReadCommitted).await?;
            self.offsets.retain(|partition, offsets| {
                offsets.start = offsets.start.max(stable[partition]);
                !offsets.is_empty()
            });

            if is_done(&self.offsets) || Instant::now() >= deadline {
                return Ok(());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn ends(&self, isolation: IsolationLevel) -> Result<HashMap<TopicPartition, i64>, ApiError> {
        let partitions = Vec::from_iter(self.offsets.keys().cloned());

        self.partitions.current_ends(partitions, isolation).await
    }

    /// Returns the place of a hidden record that is committed.
    async fn find_committed(&self) -> Result<Option<(TopicPartition, i64)>, ApiError> {
        if self.offsets.is_empty() {
            return Ok(None);
        }

        // The marker of a record may lie beyond the end of the range.
        let mut spans = Vec::new();
        for (partition, log_end) in self.ends(IsolationLevel::ReadUncommitted).await? {
            spans.push(Span {
                start: self.offsets[&partition].start,
                end: Some(log_end),
                partition,
            });
        }

        let mut partitions = self.partitions.clone();
        partitions.set("isolation.level", "read_uncommitted");
        let has_end = true;
        let mut reader = Reader::of_spans(partitions, spans, has_end)?;

        let mut finder = CommitFinder::default();
        loop {
            match reader.next().await? {
                Event::Records(mut chunk) => {
                    chunk.keep_times(self.times);

                    if let Some(offset) = finder.find(&chunk, self.offsets[chunk.partition()].end)? {
                        return Ok(Some((chunk.partition().clone(), offset)));
                    }
                }
                Event::Missing(Gap::Offsets {
                    cause: Cause::Deleted, ..
                }) => {}
                Event::Missing(gap) => return Err(ApiError::kafka(gap.to_string())),
                Event::End => return Ok(None),
            }
        }
    }
}

impl Released {
    /// Moves the ends of spans that stopped at an open transaction.
    pub fn extend(&self, spans: &mut [Span]) {
        let ends: HashMap<_, _> = self.spans.iter().map(|span| (&span.partition, span.end)).collect();

        for span in spans {
            if let Some(end) = ends.get(&span.partition) {
                span.end = *end;
            }
        }
    }
}

/// Finds committed records in the chunks of a `read_uncommitted` reader. A record outside a transaction counts as one.
#[derive(Debug, Default)]
pub struct CommitFinder {
    /// The first record of each transaction whose marker has not been read, by partition and producer id.
    open: HashMap<(TopicPartition, i64), i64>,
}

impl CommitFinder {
    /// Returns the offset of a record before `end` that this chunk shows to be committed.
    ///
    /// # Errors
    /// A batch is corrupt.
    pub fn find(&mut self, chunk: &Chunk, end: i64) -> Result<Option<i64>, ApiError> {
        let parts = chunk.transaction_parts();
        let mut first_offsets = vec![None; parts.len()];
        let mut plain = None;

        chunk.visit_raw(&mut |record| {
            if record.offset >= end {
                return ControlFlow::Break(());
            }

            let index = parts.partition_point(|part| part.offsets.end <= record.offset);
            if parts.get(index).is_none_or(|part| part.offsets.start > record.offset) {
                plain = Some(record.offset);
                return ControlFlow::Break(());
            }

            first_offsets[index].get_or_insert(record.offset);
            ControlFlow::Continue(())
        })?;

        let mut committed = plain;
        for (part, first_offset) in parts.iter().zip(first_offsets) {
            let producer = (chunk.partition().clone(), part.producer_id);

            if let Some(commits) = part.commits {
                let ended = self.open.remove(&producer);
                committed = committed.or(ended.filter(|_| commits));
            } else if let Some(offset) = first_offset {
                self.open.entry(producer).or_insert(offset);
            }
        }
        Ok(committed)
    }
}

pub(super) fn describe(hidden: &HiddenOffsets) -> Option<String> {
    if hidden.is_empty() {
        return None;
    }

    let places: Vec<_> = hidden
        .iter()
        .map(|(partition, offsets)| format!("{partition} from offset {}", offsets.start))
        .collect();
    Some(format!(
        "an open transaction hides the records of {} until it ends",
        wording::brief(&places)
    ))
}
