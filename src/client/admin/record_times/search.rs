//! Plans the fetches that find the first record at or after each requested offset of one partition, and records what
//! the responses contain. This module does no I/O.
//!
//! A fetch returns at least one whole batch, which may hold a megabyte and cover many of the requested offsets. To
//! avoid downloading the same batch many times, the search runs in rounds:
//!
//! 1. The first round fetches a few sample offsets, to learn how many offsets a batch spans.
//! 2. The second round fetches about one offset per batch.
//! 3. Later rounds fetch every offset that still has no result.
//!
//! If a response has only transaction markers or aborted records, the next round continues after them. For example,
//! offset 10 is requested, and the first response has only a commit marker there. The range 10..11 is then *scanned*,
//! and the next round fetches offset 11. The record at 11 becomes the result for offset 10.
//!
//! The admin client's `look_ahead` calls [`Search::plan`] for each round, sends the fetches, and passes each response
//! to [`Search::add`]. The result for an offset is an [`Ahead`]: the record, or the reason why there is none.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use kt_formats::TopicPartition;
use kt_formats::record::BatchHeader;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::fetch_response::PartitionData;
use rangemap::RangeSet;

use super::Ahead;
use crate::admin::IsolationLevel;
use crate::consumer::fetch::{self, Aborted, Fetched};
use crate::error::ApiError;

/// The usual fetch size, which is enough for a transaction marker and a small batch after it.
const SMALL_FETCH_BYTES: usize = 1 << 10;
/// The fetch size for skipping a long run of markers and aborted records.
const LARGE_FETCH_BYTES: usize = 1 << 20;
/// The large fetches of a round may return the same data, so they share this budget.
const LARGE_BYTES_PER_ROUND: usize = 4 << 20;

/// The first round fetches one in this many offsets. The first and the last offset are not enough, because a fetch that
/// hits a marker does not reveal the size of batches.
const OFFSETS_PER_SAMPLE: usize = 8;
const MAX_SAMPLES: usize = 5;

/// One Fetch request to send.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fetch {
    pub offset: i64,
    pub bytes: usize,
    pub is_read_committed: bool,
}

/// How far the search for one requested offset has come.
pub(super) enum Progress<'a> {
    Finished(&'a Result<Ahead, ApiError>),
    /// There is no record from the requested offset up to `next_offset`, which has not been fetched yet.
    Unfinished {
        next_offset: i64,
    },
}

/// The state of the search in one partition.
pub(super) struct Search {
    partition: TopicPartition,
    requested: BTreeSet<i64>,
    /// The offset ranges that responses have covered.
    scanned: RangeSet<i64>,
    /// The offsets at which a search ends: at a record, at the end of the log, or at an error. The result for a
    /// requested offset is the first entry at or after it, provided that everything in between has been scanned.
    results: BTreeMap<i64, Result<Ahead, ApiError>>,
    log_start: i64,
    /// The first offset that is fetched with `read_uncommitted`. It is `i64::MIN` in a `read_uncommitted` search. In a
    /// `read_committed` search, it is `i64::MAX` until an open transaction is found, and then that transaction's start,
    /// because a `read_committed` fetch would return no records from there on.
    uncommitted_from: i64,
    /// An estimate of how many offsets a batch spans: the most that a small fetch has returned.
    offsets_per_batch: i64,
    /// Whether any response has listed an aborted transaction.
    has_seen_aborted: bool,
    pub fetched_bytes: usize,
}

impl Search {
    pub fn new(partition: TopicPartition, requested: BTreeSet<i64>, isolation: IsolationLevel) -> Self {
        Self {
            partition,
            requested,
            scanned: RangeSet::new(),
            results: BTreeMap::new(),
            log_start: 0,
            uncommitted_from: match isolation {
                IsolationLevel::ReadCommitted => i64::MAX,
                IsolationLevel::ReadUncommitted => i64::MIN,
            },
            offsets_per_batch: 0,
            has_seen_aborted: false,
            fetched_bytes: 0,
        }
    }

    pub fn progress(&self, offset: i64) -> Progress<'_> {
        let first_unscanned = self.scanned.get(&offset).map_or(offset, |scanned| scanned.end);

        match self.results.range(offset..=first_unscanned).next() {
            Some((_, result)) => Progress::Finished(result),
            None => Progress::Unfinished {
                next_offset: first_unscanned,
            },
        }
    }

    /// The fetches of a round, counted from 0. Empty once every offset has its result.
    pub fn plan(&self, round: usize) -> Vec<Fetch> {
        let mut next_offsets = Vec::new();
        let mut needs_large_fetch = BTreeSet::new();

        for &offset in &self.requested {
            let Progress::Unfinished { next_offset } = self.progress(offset) else {
                continue;
            };
            next_offsets.push(next_offset);

            // Skipping one offset is normal, because a consumer's position in a transactional topic is often at a
            // commit marker. Skipping more, or skipping in a log with aborted transactions, suggests a long run of
            // markers and aborted records.
            let skipped = next_offset.saturating_sub(offset.max(self.log_start));
            let may_be_long_run = skipped > 1 || (skipped == 1 && self.has_seen_aborted);
            if may_be_long_run {
                needs_large_fetch.insert(next_offset);
            }
        }
        next_offsets.dedup();

        let chosen = match round {
            0 => sample(&next_offsets),
            // Batches vary in size, so the spacing is only seven eighths of the estimate.
            1 => one_per_batch(&next_offsets, self.offsets_per_batch / 8 * 7),
            _ => next_offsets,
        };

        let budget_per_fetch = LARGE_BYTES_PER_ROUND / needs_large_fetch.len().max(1);
        let fetch = |offset| Fetch {
            offset,
            bytes: if needs_large_fetch.contains(&offset) {
                budget_per_fetch.clamp(SMALL_FETCH_BYTES, LARGE_FETCH_BYTES)
            } else {
                SMALL_FETCH_BYTES
            },
            is_read_committed: offset < self.uncommitted_from,
        };
        chosen.into_iter().map(fetch).collect()
    }

    /// Records the response to a fetch. Only retriable errors are returned. Any other error becomes the result for the
    /// offsets that led to this fetch.
    pub fn add(&mut self, fetch: Fetch, response: Result<PartitionData, ApiError>) -> Result<(), ApiError> {
        if let Err(e) = response.and_then(|data| self.add_response(fetch, data)) {
            if e.is_retriable() {
                return Err(e);
            }
            self.results.insert(fetch.offset, Err(e));
        }
        Ok(())
    }

    fn add_response(&mut self, fetch: Fetch, data: PartitionData) -> Result<(), ApiError> {
        self.fetched_bytes += data.records.as_ref().map_or(0, |records| records.len());
        self.log_start = self.log_start.max(data.log_start_offset);

        // Offsets before the start of the log count as scanned, so the search continues at the start.
        if data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE.code() && fetch.offset < data.log_start_offset {
            self.scanned.insert(i64::MIN..data.log_start_offset);
            return Ok(());
        }
        ApiError::check(data.error_code, None)?;

        self.note_transactions(&data);

        let high_watermark = data.high_watermark;
        let fetched = self.whole_batches(fetch, data);
        if fetch.bytes == SMALL_FETCH_BYTES {
            let offsets = fetched.next_offset.saturating_sub(fetched.from);
            self.offsets_per_batch = self.offsets_per_batch.max(offsets);
        }

        // A response counts as scanned up to its end, or up to the first damage in it.
        let scanned_until = match self.add_records(&fetched) {
            Ok(()) => {
                let end = fetched.next_offset.max(fetch.offset);
                self.note_end_of_response(fetch, end, high_watermark);
                end
            }
            Err(damage) => {
                let damaged_offset = damage.offset.max(fetch.offset);
                let error = fetch::corrupt(&self.partition, damaged_offset, damage.error);
                self.results.insert(damaged_offset, Err(error));
                damaged_offset
            }
        };

        if fetched.from < scanned_until {
            self.scanned.insert(fetched.from..scanned_until);
        }
        Ok(())
    }

    /// Learns from a response whether the log has aborted transactions, and where an open one begins.
    fn note_transactions(&mut self, data: &PartitionData) {
        let lists_aborted = data
            .aborted_transactions
            .as_ref()
            .is_some_and(|aborted| !aborted.is_empty());
        self.has_seen_aborted |= lists_aborted;

        // An open transaction begins at the last stable offset, if that is known and below the high watermark.
        let has_open_transaction = (0..data.high_watermark).contains(&data.last_stable_offset);
        if has_open_transaction {
            self.uncommitted_from = self.uncommitted_from.min(data.last_stable_offset);
        }
    }

    /// Decides what happens to the searches that reach `end`, the offset after a response, without finding a record.
    /// Usually nothing is recorded, and the next round continues there.
    fn note_end_of_response(&mut self, fetch: Fetch, end: i64, high_watermark: i64) {
        let is_end_of_log = end >= high_watermark;
        let made_no_progress = end == fetch.offset;

        if is_end_of_log {
            self.results.entry(end).or_insert(Ok(Ahead::Nothing { until: end }));
        } else if made_no_progress && fetch.is_read_committed {
            // A `read_committed` fetch has returned nothing before the high watermark, so a transaction is open here.
            self.uncommitted_from = self.uncommitted_from.min(end);
        } else if made_no_progress {
            // Even a `read_uncommitted` fetch has returned nothing, so the search gives up.
            self.results.entry(end).or_insert(Ok(Ahead::Unseen { from: end }));
        }
    }

    /// Prepares a response for reading from the start of its first batch. That batch may begin before the fetch offset,
    /// and then also covers earlier requested offsets.
    fn whole_batches(&self, fetch: Fetch, data: PartitionData) -> Fetched {
        let aborted = data.aborted_transactions.iter().flatten().map(|transaction| Aborted {
            producer_id: transaction.producer_id.0,
            first_offset: transaction.first_offset,
        });
        let aborted = fetch.is_read_committed.then(|| aborted.collect());

        let records = data.records.unwrap_or_default();
        let batch_start = records
            .first_chunk()
            .map_or(fetch.offset, |header| BatchHeader::parse(header).base_offset);
        // A batch may still contain deleted records from before the log's start, and those are not read.
        let from = batch_start.max(self.log_start).min(fetch.offset);

        Fetched::from_response(self.partition.clone(), from, records, aborted)
    }

    /// Stores the first record at or after each requested offset that the response covers.
    fn add_records(&mut self, fetched: &Fetched) -> Result<(), fetch::Damage> {
        // The very first record is stored as well, because the search for an earlier offset may continue up to it.
        let requested = self.requested.range(fetched.from..fetched.next_offset);
        let mut unresolved = std::iter::once(&fetched.from).chain(requested).peekable();

        let read = fetched.read(&mut |record| {
            // This record is the result for every remaining offset up to its own, so those offsets are consumed.
            while unresolved.next_if(|offset| **offset <= record.offset).is_some() {
                self.results.insert(record.offset, Ok(Ahead::of(record)));
            }

            match unresolved.peek() {
                Some(_) => ControlFlow::Continue(()),
                None => ControlFlow::Break(()),
            }
        });
        read.map(drop)
    }
}

/// The first offset, the last, and some between them.
fn sample(offsets: &[i64]) -> Vec<i64> {
    let count = (offsets.len() / OFFSETS_PER_SAMPLE).clamp(2, MAX_SAMPLES);
    if offsets.len() <= count {
        return offsets.to_vec();
    }

    let last = offsets.len() - 1;
    (0..count).map(|index| offsets[index * last / (count - 1)]).collect()
}

/// Thins out sorted offsets to about one per batch. An offset is skipped if the last chosen offset and the next
/// offset are at most `width` apart, because the batch of one of those two neighbors probably contains it.
fn one_per_batch(offsets: &[i64], width: i64) -> Vec<i64> {
    let mut chosen = Vec::<i64>::new();

    for (index, offset) in offsets.iter().enumerate() {
        let is_covered_by_neighbor = match (chosen.last(), offsets.get(index + 1)) {
            (Some(before), Some(after)) => after.saturating_sub(*before) <= width,
            _ => false,
        };
        if !is_covered_by_neighbor {
            chosen.push(*offset);
        }
    }
    chosen
}
