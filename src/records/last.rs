//! Finds the newest records of all partitions together, for `--last N`.
//!
//! Offsets do not tell how many records a range has, because records may be compacted, aborted or filtered out. So
//! [`find`] reads each partition backwards from its end, in steps that grow fourfold. After each step it drops the
//! records that can no longer be among the newest, and stops reading the partitions that cannot contribute more.
//!
//! For example, `--last 10` with a filter first reads the offsets 990 to 999 of a partition that ends at 1000. If too
//! few records pass, it reads 950 to 989, and then 790 to 949.
//!
//! During a step, each partition has up to N candidates. If they take much memory, those that are not among the newest so
//! far keep only their offset and timestamp. Only timestamps that are out of order can make such a record one of the last
//! after all, and it is then fetched again.

use std::collections::{BinaryHeap, HashMap, VecDeque};
use std::ops::ControlFlow;

use kt_client::ApiError;
use kt_client::consumer::Consumer;
use kt_formats::TopicPartition;
use kt_formats::boxed;

use super::key::RawKey;
use super::partitions::Partitions;
use super::reader::{Event, Range, Reader, Span};
use super::selection::{Selection, SelectionError};
use super::{Cause, Filter, Gap};
use super::{OwnedRecord, Record, Times};

/// How many offsets the first step may read of all partitions together. It saves small searches a second step.
const FIRST_STEP_OFFSETS: usize = 10_000;
/// How many bytes of candidates are kept without asking whether they are needed.
const UNCHECKED_BYTES: usize = 16 << 20;

type Tails = HashMap<TopicPartition, Tail>;

/// What [`find`] found.
#[derive(Debug)]
pub struct Last {
    /// The records, the oldest first. They are not decoded, and include the records that cannot be decoded.
    pub records: Vec<OwnedRecord>,
    pub gaps: Vec<Gap>,
    partitions: Partitions,
    ends: HashMap<TopicPartition, i64>,
}

impl Last {
    /// Returns a reader of the records that come after these. It never ends.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn follow(self) -> Result<Reader, ApiError> {
        let has_end = false;
        Reader::of_spans(self.partitions.clone(), self.spans_from_end(), has_end)
    }

    /// Like [`Self::follow`], but returns the consumer itself instead of a reader.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn consumer(&self) -> Result<Consumer, ApiError> {
        let has_end = false;
        self.partitions.follow(self.spans_from_end(), has_end)
    }

    fn spans_from_end(&self) -> Vec<Span> {
        let span = |partition: &TopicPartition| Span {
            partition: partition.clone(),
            start: self.ends[partition],
            end: None,
        };
        self.partitions.included.iter().map(span).collect()
    }
}

/// The newest records of a partition, as far as they have been read.
#[derive(Debug)]
struct Tail {
    /// Reading stops at this offset. It is the start of the log, until it turns out that no earlier record is needed.
    lowest_offset: i64,
    /// Everything from this offset on has been read.
    read_from: i64,
    records: VecDeque<Candidate>,
    /// The records that the current step has found. They come before `records`.
    found_in_step: VecDeque<Candidate>,
}

/// A record that may be among the last.
#[derive(Debug)]
struct Candidate {
    offset: i64,
    timestamp_ms: Option<i64>,
    /// `None` if it was dropped to save memory.
    record: Option<OwnedRecord>,
}

/// How many records to find.
#[derive(Clone, Copy, Debug)]
pub enum Wanted {
    InTotal(usize),
    PerPartition(usize),
}

impl Wanted {
    fn per_partition(self) -> usize {
        match self {
            Self::InTotal(count) | Self::PerPartition(count) => count,
        }
    }

    fn total(self) -> usize {
        match self {
            Self::InTotal(count) => count,
            Self::PerPartition(_) => usize::MAX,
        }
    }
}

/// Finds the last `count` records that pass the selection.
///
/// # Errors
/// Those of [`Reader::next`], or a filter gives up or can judge no record.
#[boxed]
pub async fn find(mut partitions: Partitions, count: usize, selection: &Selection) -> Result<Last, ApiError> {
    let (spans, gaps) = Range::ALL.spans(&mut partitions).await?;

    let mut last = find_in(partitions, spans, Wanted::InTotal(count), Times::ALL, selection).await?;
    last.gaps.splice(..0, gaps);

    if let Err(e) = Filter::ensure_judged(&selection.filters) {
        let lines = Vec::from_iter(Filter::notes(&selection.filters).chain([e.to_string()]));
        return Err(ApiError::kafka(lines.join("\n")));
    }
    Ok(last)
}

/// Like [`find`], within `times` and the spans that [`Range::spans`] has returned for these partitions. It is left to
/// the caller to [`Filter::ensure_judged`], after it has applied the selection to the records.
#[boxed]
pub async fn find_in(
    partitions: Partitions,
    spans: Vec<Span>,
    wanted: Wanted,
    times: Times,
    selection: &Selection,
) -> Result<Last, ApiError> {
    find_by_key(partitions, spans, wanted, times, None, selection).await
}

/// Like [`find_in`]. With a `key`, the records of other keys are ignored.
#[boxed]
pub async fn find_by_key(
    partitions: Partitions,
    spans: Vec<Span>,
    wanted: Wanted,
    times: Times,
    key: Option<&RawKey>,
    selection: &Selection,
) -> Result<Last, ApiError> {
    let count = wanted.per_partition();
    let mut gaps = Vec::new();

    let mut ends = HashMap::new();
    let mut tails = Tails::new();
    for span in spans {
        let end = span.end.unwrap_or(span.start);

        ends.insert(span.partition.clone(), end);
        tails.insert(span.partition, Tail::new(span.start, end));
    }

    // The first step gives each partition an equal share of twice `count`, or of `FIRST_STEP_OFFSETS` if that is more.
    // It reads at most `count` offsets of one partition.
    let share = count
        .saturating_mul(2)
        .max(FIRST_STEP_OFFSETS)
        .div_ceil(tails.len().max(1));
    let mut step = i64::try_from(share.min(count)).unwrap_or(i64::MAX);

    loop {
        let spans = next_spans(&mut tails, count, step);
        if spans.is_empty() {
            break;
        }

        let has_end = true;
        let reader = Reader::of_spans(partitions.clone(), spans, has_end)?;
        gaps.extend(read_step(reader, &partitions.included, &mut tails, wanted, times, key, selection).await?);
        keep_newest(&partitions.included, &mut tails, wanted.total());
        step = step.saturating_mul(4);
    }
    gaps.extend(fetch_dropped(&partitions, &mut tails).await?);

    let in_order = partitions
        .included
        .iter()
        .filter_map(|partition| tails.remove(partition));
    let records = merge_newest(in_order.collect(), wanted.total());
    Ok(Last {
        records,
        gaps,
        partitions,
        ends,
    })
}

/// Returns the next `step` offsets, going backwards, of each partition that needs more records, and marks them as read.
fn next_spans(tails: &mut Tails, count: usize, step: i64) -> Vec<Span> {
    let mut spans = Vec::new();
    for (partition, tail) in tails {
        if tail.read_from > tail.lowest_offset && tail.records.len() < count {
            let end = tail.read_from;
            let start = end.saturating_sub(step).max(tail.lowest_offset);
            tail.read_from = start;

            spans.push(Span {
                partition: partition.clone(),
                start,
                end: Some(end),
            });
        }
    }
    spans
}

/// For each partition, returns how many of its candidates are not among the newest `count`. Those are its first ones.
fn count_older(order: &[TopicPartition], tails: &Tails, count: usize) -> Vec<usize> {
    let tails: Vec<_> = order.iter().map(|partition| &tails[partition]).collect();
    let mut older: Vec<_> = tails.iter().map(|tail| tail.candidate_count()).collect();

    for index in newest_first(&tails, count) {
        older[index] -= 1;
    }
    older
}

/// Drops the bytes of the candidates that are not among the newest `count` so far. Returns how many bytes are left.
fn drop_older_bytes(order: &[TopicPartition], tails: &mut Tails, count: usize) -> usize {
    let mut kept_bytes = 0;

    for (partition, older) in order.iter().zip(count_older(order, tails, count)) {
        let Some(tail) = tails.get_mut(partition) else { continue };

        for (position, candidate) in tail.found_in_step.iter_mut().chain(&mut tail.records).enumerate() {
            if position < older {
                candidate.record = None;
            }
            kept_bytes += candidate.record.as_ref().map_or(0, OwnedRecord::size_in_bytes);
        }
    }
    kept_bytes
}

/// Reads the records again whose bytes were dropped, and which are among the last after all.
async fn fetch_dropped(partitions: &Partitions, tails: &mut Tails) -> Result<Vec<Gap>, ApiError> {
    let spans: Vec<_> = tails
        .iter()
        .filter_map(|(partition, tail)| tail.dropped_span(partition))
        .collect();

    let mut gaps = Vec::new();
    if spans.is_empty() {
        return Ok(gaps);
    }

    let has_end = true;
    let mut reader = Reader::of_spans(partitions.clone(), spans, has_end)?;
    loop {
        match reader.next().await? {
            Event::Records(chunk) => {
                let Some(tail) = tails.get_mut(chunk.partition()) else {
                    continue;
                };

                chunk.visit(&mut |record| {
                    tail.restore(record);
                    ControlFlow::Continue(())
                })?;
            }
            Event::Missing(gap) => gaps.push(gap),
            Event::End => return Ok(gaps),
        }
    }
}

/// Drops the records that cannot be among the last `count`. A partition that loses a record needs no earlier records.
fn keep_newest(order: &[TopicPartition], tails: &mut Tails, count: usize) {
    for (partition, to_drop) in order.iter().zip(count_older(order, tails, count)) {
        if to_drop > 0
            && let Some(tail) = tails.get_mut(partition)
        {
            tail.records = tail.records.split_off(to_drop);
            tail.stop_reading();
        }
    }
}

/// Reads one step to its end, and puts its records in front of those that the tails already have.
async fn read_step(
    mut reader: Reader,
    order: &[TopicPartition],
    tails: &mut Tails,
    wanted: Wanted,
    times: Times,
    key: Option<&RawKey>,
    selection: &Selection,
) -> Result<Vec<Gap>, ApiError> {
    let mut gaps = Vec::new();
    let mut added_bytes = 0;
    let mut allowed_bytes = UNCHECKED_BYTES;

    loop {
        match reader.next().await? {
            Event::Records(mut chunk) => {
                let Some(tail) = tails.get_mut(chunk.partition()) else {
                    continue;
                };
                chunk.keep_times(times);

                let mut failure = None;
                chunk.visit(&mut |record| {
                    if key.is_some_and(|key| !key.matches(&record.received)) {
                        return ControlFlow::Continue(());
                    }

                    match tail.add_if_selected(record, wanted.per_partition(), selection) {
                        Ok(bytes) => {
                            added_bytes += bytes;
                            ControlFlow::Continue(())
                        }
                        Err(why) => {
                            failure = Some(why);
                            ControlFlow::Break(())
                        }
                    }
                })?;
                if let Some(why) = failure {
                    return Err(ApiError::kafka(why));
                }

                // The allowance grows with the result, so that a large one is not merged again after each chunk.
                if added_bytes > allowed_bytes {
                    allowed_bytes = drop_older_bytes(order, tails, wanted.total()).max(UNCHECKED_BYTES);
                    added_bytes = 0;
                }
            }
            Event::Missing(gap) => {
                if let Gap::Offsets { partition, .. } = &gap
                    && let Some(tail) = tails.get_mut(partition)
                {
                    // The partition is not read further back. Either the earlier records are gone as well, or they
                    // would be shown in place of the newer ones that are missing.
                    tail.stop_reading();
                }

                // Records that retention has deleted are no longer among the last, so they are not reported.
                let is_deleted = matches!(
                    gap,
                    Gap::Offsets {
                        cause: Cause::Deleted,
                        ..
                    }
                );
                if !is_deleted {
                    gaps.push(gap);
                }
            }
            Event::End => break,
        }
    }

    for tail in tails.values_mut().filter(|tail| !tail.found_in_step.is_empty()) {
        tail.finish_step();
    }
    Ok(gaps)
}

impl Candidate {
    fn new(record: &Record<'_>) -> Self {
        Self {
            offset: record.received.offset,
            timestamp_ms: record.received.timestamp.ms(),
            record: Some(OwnedRecord::new(record)),
        }
    }
}

impl Tail {
    fn new(start: i64, end: i64) -> Self {
        Self {
            lowest_offset: start,
            read_from: end,
            records: VecDeque::new(),
            found_in_step: VecDeque::new(),
        }
    }

    fn candidate_count(&self) -> usize {
        self.found_in_step.len() + self.records.len()
    }

    /// The oldest is at position 0.
    fn candidate(&self, position: usize) -> &Candidate {
        match position.checked_sub(self.found_in_step.len()) {
            Some(position) => &self.records[position],
            None => &self.found_in_step[position],
        }
    }

    /// The offsets that cover the candidates without bytes, if there are any.
    fn dropped_span(&self, partition: &TopicPartition) -> Option<Span> {
        let mut dropped = self.records.iter().filter(|candidate| candidate.record.is_none());
        let first = dropped.next()?;
        let last = dropped.next_back().unwrap_or(first);

        Some(Span {
            partition: partition.clone(),
            start: first.offset,
            end: Some(last.offset + 1),
        })
    }

    fn restore(&mut self, record: &Record<'_>) {
        let offset = record.received.offset;

        if let Ok(position) = self.records.binary_search_by_key(&offset, |candidate| candidate.offset) {
            self.records[position] = Candidate::new(record);
        }
    }

    /// Keeps the search from going further back in this partition.
    fn stop_reading(&mut self) {
        self.lowest_offset = self.read_from;
    }

    /// Moves the records of the current step in front of `records`, which are newer.
    fn finish_step(&mut self) {
        self.found_in_step.append(&mut self.records);
        std::mem::swap(&mut self.found_in_step, &mut self.records);
    }

    /// Keeps a record that passes the selection. If the tail then has more than `count`, its oldest record is dropped.
    /// Returns the size of the record if it is kept, and otherwise 0.
    fn add_if_selected(&mut self, record: &Record<'_>, count: usize, selection: &Selection) -> Result<usize, String> {
        let is_wanted = match selection.preselects(&record.received) {
            Ok(is_wanted) => is_wanted,
            // The record is kept, so that the caller reports the error when it decodes the record for display.
            Err(SelectionError::Undecodable(_)) => true,
            Err(SelectionError::Undecided(why)) => return Err(why),
        };

        if !is_wanted {
            return Ok(0);
        }

        let candidate = Candidate::new(record);
        let bytes = candidate.record.as_ref().map_or(0, OwnedRecord::size_in_bytes);

        self.found_in_step.push_back(candidate);
        if self.candidate_count() > count {
            self.found_in_step.pop_front();
        }
        Ok(bytes)
    }
}

/// Merges the ends of partitions by time, without changing the order within a partition. Returns the oldest first.
fn merge_newest(mut tails: Vec<Tail>, count: usize) -> Vec<OwnedRecord> {
    let order = newest_first(&Vec::from_iter(&tails), count);

    let mut found: Vec<_> = order
        .into_iter()
        .filter_map(|index| tails[index].records.pop_back()?.record)
        .collect();
    found.reverse();
    found
}

/// Merges the partitions backwards from their ends. For each of the newest `count` records, the newest first, returns
/// the index of its partition.
fn newest_first(tails: &[&Tail], count: usize) -> Vec<usize> {
    // The heap has the newest record that each partition has left, as (timestamp, partition index, position).
    let entry_before = |index: usize, end: usize| {
        let position = end.checked_sub(1)?;
        Some((tails[index].candidate(position).timestamp_ms, index, position))
    };
    let mut latest: BinaryHeap<_> = (0..tails.len())
        .filter_map(|index| entry_before(index, tails[index].candidate_count()))
        .collect();

    let mut order = Vec::new();
    while order.len() < count
        && let Some((_, index, position)) = latest.pop()
    {
        order.push(index);
        latest.extend(entry_before(index, position));
    }
    order
}

#[cfg(test)]
mod tests {
    use super::super::{Received, Timestamp};
    use super::*;

    #[test]
    fn partitions_are_merged_by_time() {
        let partition = |partition, times: &[i64]| -> Tail {
            let record = |(offset, ms): (i64, &i64)| Received {
                partition,
                offset,
                timestamp: Timestamp::Create(*ms),
                ..Received::default()
            };
            Tail {
                records: (0..).zip(times).map(|r| Candidate::new(&record(r).into())).collect(),
                ..Tail::new(0, 0)
            }
        };
        let places = |count| -> Vec<(i32, i64)> {
            let all = vec![partition(0, &[10, 40]), partition(1, &[20, 50, 30]), partition(2, &[])];
            let found = merge_newest(all, count);
            found.iter().map(|r| (r.partition, r.offset)).collect()
        };
        assert_eq!(places(3), [(1, 1), (1, 2), (0, 1)]);
        assert_eq!(places(9), [(0, 0), (1, 0), (1, 1), (1, 2), (0, 1)]);
        assert_eq!(places(0), []);
    }
}
