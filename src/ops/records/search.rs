//! Finds records in the order of their times, the newest or the oldest first. A search can end at any moment, and a
//! later one goes on exactly there.
//!
//! Each partition is read in steps that grow. A match is returned once every other partition has one waiting, is
//! exhausted, or has been read past its time. Within a partition, the order is always that of the offsets.

use std::collections::{HashMap, VecDeque};
use std::ops::{ControlFlow, Range};

use kt_client::ApiError;
use kt_formats::TopicPartition;

use super::{Chunk, Event, Gap, Partitions, Reader, Received, Record, Selection, Span, Times, scan};

/// The most offsets in a step, and the most matches that wait, over all partitions.
const MAX_STEP: i64 = 500_000;
const MAX_WAITING: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    NewestFirst,
    OldestFirst,
}

#[derive(Debug)]
pub enum Found<T> {
    Match(T),
    /// More has been read.
    Progress,
    Missing(Gap),
    End,
}

#[derive(Debug)]
struct Hit<T> {
    offset: i64,
    time_ms: i64,
    kept: T,
}

/// The search in one partition.
#[derive(Debug)]
struct Track<T> {
    partition: TopicPartition,
    unread: Range<i64>,
    /// The next one first. They come before everything in `unread`.
    waiting: VecDeque<Hit<T>>,
    /// The time of the record next to `unread`.
    reached_ms: Option<i64>,
}

/// What the present step has found in a partition.
#[derive(Debug)]
struct Step<T> {
    track: usize,
    offsets: Range<i64>,
    /// By their offsets.
    hits: VecDeque<Hit<T>>,
    /// Whether there were more than there is room for.
    is_full: bool,
    edge_ms: Option<i64>,
}

#[derive(Debug)]
pub struct Search<T> {
    partitions: Partitions,
    order: Order,
    times: Times,
    tracks: Vec<Track<T>>,
    /// For each partition.
    room: usize,
    step_size: i64,
    reading: Option<(Reader, HashMap<TopicPartition, Step<T>>)>,
    read_in_step: i64,
    has_aborted: bool,
}

impl<T> Search<T> {
    /// `spans` come from [`scan::extents`] or [`Search::rest`]. `wanted` is about how many matches will be taken.
    pub fn new(partitions: Partitions, spans: Vec<Span>, order: Order, times: Times, wanted: usize) -> Self {
        let room = wanted.min(MAX_WAITING / spans.len().max(1)).max(1);
        let track = |span: Span| Track {
            unread: span.start..span.end.unwrap_or(span.start),
            partition: span.partition,
            waiting: VecDeque::new(),
            reached_ms: None,
        };
        Self {
            partitions,
            order,
            times,
            tracks: spans.into_iter().map(track).collect(),
            room,
            step_size: room as i64,
            reading: None,
            read_in_step: 0,
            has_aborted: false,
        }
    }

    /// Also finds the records of aborted transactions.
    #[doc(hidden)]
    #[must_use]
    pub fn with_aborted(self, has_aborted: bool) -> Self {
        Self { has_aborted, ..self }
    }

    /// The offsets that may hold matches which have not been returned.
    pub fn rest(&self) -> Vec<Span> {
        let span = |track: &Track<T>| {
            let offsets = match (track.waiting.front(), self.order) {
                (None, _) => track.unread.clone(),
                (Some(next), Order::NewestFirst) => track.unread.start..next.offset + 1,
                (Some(next), Order::OldestFirst) => next.offset..track.unread.end,
            };
            (!offsets.is_empty()).then(|| Span {
                partition: track.partition.clone(),
                start: offsets.start,
                end: Some(offsets.end),
            })
        };
        self.tracks.iter().filter_map(span).collect()
    }

    /// How many offsets have not been looked at.
    pub fn unread(&self) -> i64 {
        let all: i64 = self
            .tracks
            .iter()
            .map(|track| (track.unread.end - track.unread.start).max(0))
            .sum();
        (all - self.read_in_step).max(0)
    }

    /// `keep` makes what is returned for a record, which it gets as it is and decoded. Cancel safe.
    ///
    /// # Errors
    /// Those of [`Reader::next`] and [`scan::matches`].
    pub async fn next(
        &mut self,
        selection: &Selection,
        keep: &dyn Fn(&Record<'_>, &Received<'_>) -> T,
    ) -> Result<Found<T>, ApiError> {
        let Some((reader, steps)) = &mut self.reading else {
            return self.choose();
        };
        match reader.next().await? {
            Event::Missing(gap) => return Ok(Found::Missing(gap)),
            Event::Records(mut chunk) => {
                if self.has_aborted {
                    chunk.reveal_aborted();
                }
                self.read_in_step += chunk.offsets().end - chunk.offsets().start;
                if let Some(step) = steps.get_mut(chunk.partition()) {
                    step.add(&chunk, (selection, self.times), (self.order, self.room), keep)?;
                }
            }
            Event::End => {
                for step in std::mem::take(steps).into_values() {
                    self.tracks[step.track].take(step, self.order);
                }
                (self.reading, self.read_in_step) = (None, 0);
            }
        }
        Ok(Found::Progress)
    }

    /// Returns the next match, or starts a step in the partitions that may have one that comes sooner.
    fn choose(&mut self) -> Result<Found<T>, ApiError> {
        let order = self.order;
        let rank = |time_ms: i64| {
            if order == Order::NewestFirst {
                -i128::from(time_ms)
            } else {
                time_ms.into()
            }
        };
        let heads = self.tracks.iter().enumerate();
        let best = heads
            .filter_map(|(n, track)| Some((rank(track.waiting.front()?.time_ms), n)))
            .min();
        let may_precede = |track: &Track<T>| {
            let is_past = best
                .zip(track.reached_ms)
                .is_some_and(|((best, _), reached)| rank(reached) >= best);
            track.waiting.is_empty() && !track.unread.is_empty() && !is_past
        };
        let open = Vec::from_iter((0..self.tracks.len()).filter(|n| may_precede(&self.tracks[*n])));
        if open.is_empty() {
            let hit = best.and_then(|(_, n)| self.tracks[n].waiting.pop_front());
            return Ok(hit.map_or(Found::End, |hit| Found::Match(hit.kept)));
        }
        let size = self.step_size.min(MAX_STEP / open.len() as i64).max(1);
        self.step_size = size * 4;
        let (mut spans, mut steps) = (Vec::new(), HashMap::new());
        for track in open {
            let Track { partition, unread, .. } = &self.tracks[track];
            let offsets = match order {
                Order::NewestFirst => unread.start.max(unread.end - size)..unread.end,
                Order::OldestFirst => unread.start..unread.end.min(unread.start.saturating_add(size)),
            };
            spans.push(Span {
                partition: partition.clone(),
                start: offsets.start,
                end: Some(offsets.end),
            });
            steps.insert(
                partition.clone(),
                Step {
                    track,
                    offsets,
                    hits: VecDeque::new(),
                    is_full: false,
                    edge_ms: None,
                },
            );
        }
        self.reading = Some((Reader::of_spans(self.partitions.clone(), spans, true)?, steps));
        Ok(Found::Progress)
    }
}

impl<T> Step<T> {
    fn add(
        &mut self,
        chunk: &Chunk,
        wanted: (&Selection, Times),
        (order, room): (Order, usize),
        keep: &dyn Fn(&Record<'_>, &Received<'_>) -> T,
    ) -> Result<(), ApiError> {
        // The first record of a chunk is near enough to the edge: an earlier time only makes the search read on.
        if order == Order::OldestFirst || self.edge_ms.is_none() {
            chunk.visit(&mut |record| {
                self.edge_ms = Some(record.received.timestamp.ms().unwrap_or(-1));
                ControlFlow::Break(())
            })?;
        }
        scan::matches(chunk, wanted, &mut |raw, decoded| {
            if self.hits.len() == room {
                self.is_full = true;
                match order {
                    Order::NewestFirst => drop(self.hits.pop_front()),
                    Order::OldestFirst => return ControlFlow::Break(()),
                }
            }
            let (offset, time_ms) = (decoded.offset, decoded.timestamp.ms().unwrap_or(-1));
            self.hits.push_back(Hit {
                offset,
                time_ms,
                kept: keep(raw, decoded),
            });
            ControlFlow::Continue(())
        })
    }
}

impl<T> Track<T> {
    /// The matches for which there was no room stay unread.
    fn take(&mut self, step: Step<T>, order: Order) {
        self.waiting = match order {
            Order::NewestFirst => step.hits.into_iter().rev().collect(),
            Order::OldestFirst => step.hits,
        };
        let last = self.waiting.back().filter(|_| step.is_full);
        self.reached_ms = last.map(|hit| hit.time_ms).or(step.edge_ms).or(self.reached_ms);
        match order {
            Order::NewestFirst => self.unread.end = last.map_or(step.offsets.start, |hit| hit.offset),
            Order::OldestFirst => self.unread.start = last.map_or(step.offsets.end, |hit| hit.offset + 1),
        }
    }
}
