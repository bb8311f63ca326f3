//! Finds matching records in timestamp order, the newest or the oldest first. A search can stop at any moment, and a
//! later search resumes exactly there (see [`Search::rest`]).
//!
//! The search merges the partitions. In one *step*, it reads a range of offsets from each partition that needs it, and
//! buffers the matches. Each step is four times as large as the one before, up to a limit. A buffered match is returned
//! once no other partition can have a match that comes first: each of them has a buffered match too, is exhausted, or
//! has been read past the match's timestamp. Within a partition, matches always come in offset order.
//!
//! For example, with the newest first, partition 0 has a match at 10:05 and partition 1 has been read back to 10:07
//! without one. Partition 1 may still have a match at 10:06, so it is read further before anything is returned.

use std::collections::{HashMap, VecDeque};
use std::ops::{ControlFlow, Range};

use kt_client::ApiError;
use kt_formats::TopicPartition;

use super::{Chunk, Event, Gap, Partitions, Reader, Received, Record, Selection, Span, Times, scan};

/// The most offsets that one step reads, over all partitions.
const MAX_STEP_OFFSETS: i64 = 500_000;
/// The most matches that are buffered, over all partitions.
const MAX_BUFFERED_MATCHES: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    NewestFirst,
    OldestFirst,
}

#[derive(Debug)]
pub enum Found<T> {
    Match(T),
    /// More has been read, but no match can be returned yet.
    Progress,
    Missing(Gap),
    End,
}

/// A match that has not been returned yet.
#[derive(Debug)]
struct BufferedMatch<T> {
    offset: i64,
    time_ms: i64,
    value: T,
}

/// The state of the search in one partition.
#[derive(Debug)]
struct Cursor<T> {
    partition: TopicPartition,
    unread: Range<i64>,
    /// The matches to return, the next one first. They all come before the matches in `unread`.
    buffered: VecDeque<BufferedMatch<T>>,
    /// The timestamp that the search has reached: that of a record near the boundary of `unread`.
    reached_ms: Option<i64>,
}

/// What the current step has found in one partition.
#[derive(Debug)]
struct PartitionStep<T> {
    /// The partition's index in `Search::cursors`.
    cursor_index: usize,
    offsets: Range<i64>,
    /// The matches in ascending offset order.
    matches: VecDeque<BufferedMatch<T>>,
    /// Whether the step has found more matches than `matches` may hold.
    has_overflowed: bool,
    /// How far in time this step gets: the timestamp of a record near the step's border with the unread offsets.
    reached_ms: Option<i64>,
}

/// The step in progress: its reader, and what it has found in each partition.
#[derive(Debug)]
struct RunningStep<T> {
    reader: Reader,
    by_partition: HashMap<TopicPartition, PartitionStep<T>>,
}

#[derive(Debug)]
pub struct Search<T> {
    partitions: Partitions,
    order: Order,
    times: Times,
    cursors: Vec<Cursor<T>>,
    /// The most matches that are buffered for each partition.
    max_matches: usize,
    /// How many offsets the next step reads of each partition.
    step_size: i64,
    current_step: Option<RunningStep<T>>,
    /// How many offsets the current step has read.
    read_in_step: i64,
    includes_aborted: bool,
}

impl<T> Search<T> {
    /// `spans` come from [`scan::extents`] or [`Search::rest`]. `wanted` is about how many matches will be taken.
    pub fn new(partitions: Partitions, spans: Vec<Span>, order: Order, times: Times, wanted: usize) -> Self {
        let max_matches = wanted.min(MAX_BUFFERED_MATCHES / spans.len().max(1)).max(1);
        let cursor = |span: Span| Cursor {
            unread: span.start..span.end.unwrap_or(span.start),
            partition: span.partition,
            buffered: VecDeque::new(),
            reached_ms: None,
        };
        Self {
            partitions,
            order,
            times,
            cursors: spans.into_iter().map(cursor).collect(),
            max_matches,
            step_size: max_matches as i64,
            current_step: None,
            read_in_step: 0,
            includes_aborted: false,
        }
    }

    /// Also finds the records of aborted transactions.
    #[must_use]
    pub fn with_aborted(self, includes_aborted: bool) -> Self {
        Self {
            includes_aborted,
            ..self
        }
    }

    /// Returns the offsets that may still hold unreturned matches. A new search over them resumes this search.
    pub fn rest(&self) -> Vec<Span> {
        let span = |cursor: &Cursor<T>| {
            let offsets = match (cursor.buffered.front(), self.order) {
                (None, _) => cursor.unread.clone(),
                (Some(next), Order::NewestFirst) => cursor.unread.start..next.offset + 1,
                (Some(next), Order::OldestFirst) => next.offset..cursor.unread.end,
            };
            (!offsets.is_empty()).then(|| Span {
                partition: cursor.partition.clone(),
                start: offsets.start,
                end: Some(offsets.end),
            })
        };
        self.cursors.iter().filter_map(span).collect()
    }

    /// How many offsets have not been read yet.
    pub fn unread(&self) -> i64 {
        let total: i64 = self
            .cursors
            .iter()
            .map(|cursor| (cursor.unread.end - cursor.unread.start).max(0))
            .sum();
        (total - self.read_in_step).max(0)
    }

    /// Returns the next match, or reads on and reports progress. `keep` builds the value that is returned for a match
    /// from the raw and the decoded record. Cancel safe.
    ///
    /// # Errors
    /// Those of [`Reader::next`] and [`scan::matches`].
    pub async fn next(
        &mut self,
        selection: &Selection,
        keep: &dyn Fn(&Record<'_>, &Received<'_>) -> T,
    ) -> Result<Found<T>, ApiError> {
        let Some(RunningStep { reader, by_partition }) = &mut self.current_step else {
            return self.next_match_or_start_step();
        };

        match reader.next().await? {
            Event::Missing(gap) => return Ok(Found::Missing(gap)),
            Event::Records(mut chunk) => {
                if self.includes_aborted {
                    chunk.reveal_aborted();
                }
                self.read_in_step += chunk.offsets().end - chunk.offsets().start;
                if let Some(step) = by_partition.get_mut(chunk.partition()) {
                    step.add(&chunk, (selection, self.times), self.order, self.max_matches, keep)?;
                }
            }
            Event::End => {
                for step in std::mem::take(by_partition).into_values() {
                    self.cursors[step.cursor_index].finish_step(step, self.order);
                }
                self.current_step = None;
                self.read_in_step = 0;
            }
        }
        Ok(Found::Progress)
    }

    /// Returns the next match if no partition can have one that comes first. Otherwise starts a step in the partitions
    /// that can.
    fn next_match_or_start_step(&mut self) -> Result<Found<T>, ApiError> {
        let best = self.best_buffered_match();
        let best_rank = best.map(|(rank, _)| rank);

        let to_read: Vec<usize> = (0..self.cursors.len())
            .filter(|index| self.cursors[*index].may_precede(best_rank, self.order))
            .collect();
        if !to_read.is_empty() {
            self.start_step(to_read)?;
            return Ok(Found::Progress);
        }

        let hit = best.and_then(|(_, index)| self.cursors[index].buffered.pop_front());
        Ok(hit.map_or(Found::End, |hit| Found::Match(hit.value)))
    }

    /// Returns the rank of the buffered match that comes first, and the index of its cursor.
    fn best_buffered_match(&self) -> Option<(i128, usize)> {
        self.cursors
            .iter()
            .enumerate()
            .filter_map(|(index, cursor)| Some((self.order.rank(cursor.buffered.front()?.time_ms), index)))
            .min()
    }

    /// Starts reading the next offsets of the cursors with these indexes.
    fn start_step(&mut self, indexes: Vec<usize>) -> Result<(), ApiError> {
        let size = self.step_size.min(MAX_STEP_OFFSETS / indexes.len() as i64).max(1);
        self.step_size = size * 4;

        let mut spans = Vec::new();
        let mut by_partition = HashMap::new();
        for index in indexes {
            let Cursor { partition, unread, .. } = &self.cursors[index];
            let offsets = match self.order {
                Order::NewestFirst => unread.start.max(unread.end - size)..unread.end,
                Order::OldestFirst => unread.start..unread.end.min(unread.start.saturating_add(size)),
            };

            spans.push(Span {
                partition: partition.clone(),
                start: offsets.start,
                end: Some(offsets.end),
            });
            let step = PartitionStep {
                cursor_index: index,
                offsets,
                matches: VecDeque::new(),
                has_overflowed: false,
                reached_ms: None,
            };
            by_partition.insert(partition.clone(), step);
        }

        let has_end = true;
        let reader = Reader::of_spans(self.partitions.clone(), spans, has_end)?;
        self.current_step = Some(RunningStep { reader, by_partition });
        Ok(())
    }
}

impl Order {
    /// Maps a timestamp to a number that is lower for the matches that come first.
    fn rank(self, time_ms: i64) -> i128 {
        match self {
            Self::NewestFirst => -i128::from(time_ms),
            Self::OldestFirst => time_ms.into(),
        }
    }
}

impl<T> PartitionStep<T> {
    /// Collects the matches of a chunk. If there are more than `max_matches`, it keeps those that come first in
    /// `order`.
    fn add(
        &mut self,
        chunk: &Chunk,
        wanted: (&Selection, Times),
        order: Order,
        max_matches: usize,
        keep: &dyn Fn(&Record<'_>, &Received<'_>) -> T,
    ) -> Result<(), ApiError> {
        self.update_reached_ms(chunk, order)?;

        scan::matches(chunk, wanted, &mut |raw, decoded| {
            if self.matches.len() == max_matches {
                self.has_overflowed = true;
                // A step is read forwards. So this match displaces the oldest one, or it and all later ones must wait.
                match order {
                    Order::NewestFirst => drop(self.matches.pop_front()),
                    Order::OldestFirst => return ControlFlow::Break(()),
                }
            }

            self.matches.push_back(BufferedMatch {
                offset: decoded.offset,
                time_ms: decoded.timestamp.ms().unwrap_or(-1),
                value: keep(raw, decoded),
            });
            ControlFlow::Continue(())
        })
    }

    /// Notes how far in time the step gets with this chunk.
    ///
    /// A step is always read forwards. With the newest first, the search has reached the step's oldest record, which is
    /// in the first chunk. With the oldest first, it reaches a newer time with each chunk. The chunk's first record is
    /// close enough for that, because an earlier timestamp only makes the search read further.
    fn update_reached_ms(&mut self, chunk: &Chunk, order: Order) -> Result<(), ApiError> {
        if order == Order::OldestFirst || self.reached_ms.is_none() {
            chunk.visit(&mut |record| {
                self.reached_ms = Some(record.received.timestamp.ms().unwrap_or(-1));
                ControlFlow::Break(())
            })?;
        }
        Ok(())
    }
}

impl<T> Cursor<T> {
    /// Whether this partition has to be read further, because it may have a match that comes before `best_rank`.
    fn may_precede(&self, best_rank: Option<i128>, order: Order) -> bool {
        let is_past_best = match (best_rank, self.reached_ms) {
            (Some(best_rank), Some(reached_ms)) => order.rank(reached_ms) >= best_rank,
            _ => false,
        };
        self.buffered.is_empty() && !self.unread.is_empty() && !is_past_best
    }

    /// Buffers the matches of a finished step, and marks its offsets as read. If the step had to drop matches, the
    /// offsets beyond its last kept match stay unread.
    ///
    /// For example, a step from the oldest record reads the offsets 0 to 99, and has room only for the matches at 5 and
    /// 40. The next step then starts at 41, not at 100.
    fn finish_step(&mut self, step: PartitionStep<T>, order: Order) {
        self.buffered = match order {
            Order::NewestFirst => step.matches.into_iter().rev().collect(),
            Order::OldestFirst => step.matches,
        };

        let last_kept = if step.has_overflowed {
            self.buffered.back()
        } else {
            None
        };
        self.reached_ms = last_kept.map(|hit| hit.time_ms).or(step.reached_ms).or(self.reached_ms);

        match order {
            Order::NewestFirst => self.unread.end = last_kept.map_or(step.offsets.start, |hit| hit.offset),
            Order::OldestFirst => self.unread.start = last_kept.map_or(step.offsets.end, |hit| hit.offset + 1),
        }
    }
}
