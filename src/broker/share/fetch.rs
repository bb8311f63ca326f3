//! Reads for share groups, and waits until there are records to deliver (Kafka: `DelayedShareFetch`).

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tokio::time::Instant;

use super::entry::Entry;
use super::manager::SharePartitionManager;
use super::partition::{AcquireRequest, Acquired, FetchedBatch, Limits};
use super::session::{IdPartition, SessionKey};
use super::settings::GroupSettings;
use crate::replica::fetch::Isolation;
use crate::replica::{Partition, Waiter};
use kt_formats::log::AbortedTxn;
use kt_formats::record::Batches;
use kt_formats::record::control::ControlRecordType;
use kt_formats::wire::ErrorCode;

/// How many reads in one attempt may make progress without acquiring records, for example past transaction markers.
const MAX_EMPTY_READS: usize = 64;

/// The parameters of a member's fetch.
#[derive(Debug, Clone)]
pub struct ShareFetch {
    pub session: SessionKey,
    pub settings: GroupSettings,
    pub max_wait: Duration,
    pub min_bytes: usize,
    pub max_bytes: usize,
    pub max_records: i32,
    pub batch_size: i32,
    /// Never exceed `max_records`.
    pub is_strict: bool,
}

/// The records fetched from one partition.
#[derive(Debug, Clone)]
pub struct ShareFetched {
    pub error: ErrorCode,
    /// Whole batches that contain at least the acquired records.
    pub records: Bytes,
    pub acquired: Vec<Acquired>,
}

impl ShareFetched {
    fn without_records(error: ErrorCode) -> Self {
        Self {
            error,
            records: Bytes::new(),
            acquired: Vec::new(),
        }
    }
}

/// A share partition and its log.
struct Source {
    partition: Arc<Partition>,
    entry: Arc<Entry>,
    /// Whether it was loaded for this fetch.
    is_new: bool,
}

impl SharePartitionManager {
    /// Acquires records for a member and returns one result per partition. Waits until there are some, none of the
    /// partitions can deliver any, or time runs out.
    pub async fn fetch(&self, fetch: &ShareFetch, wanted: &[IdPartition]) -> Vec<ShareFetched> {
        let Ok(mut shutdown) = self.node().map(|node| node.shutdown_signal()) else {
            return vec![ShareFetched::without_records(ErrorCode::NOT_LEADER_OR_FOLLOWER); wanted.len()];
        };
        let deadline = Instant::now() + fetch.max_wait;
        let waiter = Waiter::new();
        loop {
            let sources = self.sources(fetch, wanted).await;
            let may_wait = Instant::now() < deadline && sources.iter().any(Result::is_ok);
            if may_wait {
                for source in sources.iter().flatten() {
                    source.partition.watch(&waiter);
                    source.entry.waiters.add(&waiter);
                }
                if sources.iter().flatten().any(|source| source.entry.is_fenced()) {
                    // A share partition was unloaded before this fetch began to wait for it.
                    continue;
                }
            }
            if !may_wait || fetch.min_bytes <= 1 || available_bytes(&sources, fetch).await >= fetch.min_bytes {
                let results = self.acquire_all(&sources, fetch).await;
                let has_records = |fetched: &ShareFetched| !fetched.acquired.is_empty();
                if !may_wait || results.iter().any(has_records) {
                    return results;
                }
            }
            tokio::select! {
                () = waiter.changed() => {}
                () = tokio::time::sleep_until(deadline) => {}
                () = shutdown.begun() => {
                    return vec![ShareFetched::without_records(ErrorCode::NONE); wanted.len()];
                }
            }
        }
    }

    async fn sources(&self, fetch: &ShareFetch, wanted: &[IdPartition]) -> Vec<Result<Source, ErrorCode>> {
        let mut sources = Vec::with_capacity(wanted.len());
        for partition in wanted {
            sources.push(self.source(fetch, *partition));
        }
        join_all(sources).await
    }

    async fn source(&self, fetch: &ShareFetch, wanted: IdPartition) -> Result<Source, ErrorCode> {
        let partition = self.partition(wanted)?;
        let (entry, is_new) = self.entry(&fetch.session.group_id, &partition).await?;
        Ok(Source {
            partition,
            entry,
            is_new,
        })
    }

    async fn acquire_all(&self, sources: &[Result<Source, ErrorCode>], fetch: &ShareFetch) -> Vec<ShareFetched> {
        let (mut bytes_left, mut records_left) = (fetch.max_bytes, fetch.max_records);
        // Kafka loads share partitions one by one and responds as soon as one has records. A client's first records
        // therefore come from a single partition.
        let first_alone = sources.iter().flatten().any(|source| source.is_new);
        let mut results = Vec::with_capacity(sources.len());
        for source in sources {
            let fetched = match source {
                Err(error) => ShareFetched::without_records(*error),
                Ok(_) if bytes_left == 0 || records_left <= 0 => ShareFetched::without_records(ErrorCode::NONE),
                Ok(source) => self
                    .acquire_one(source, fetch, bytes_left, records_left)
                    .await
                    .unwrap_or_else(ShareFetched::without_records),
            };
            bytes_left = bytes_left.saturating_sub(fetched.records.len());
            let taken: i64 = fetched.acquired.iter().map(|a| a.last - a.first + 1).sum();
            records_left = records_left.saturating_sub(i32::try_from(taken).unwrap_or(i32::MAX));
            if first_alone && taken > 0 {
                records_left = 0;
            }
            results.push(fetched);
        }
        results
    }

    async fn acquire_one(
        &self,
        source: &Source,
        fetch: &ShareFetch,
        max_bytes: usize,
        max_records: i32,
    ) -> Result<ShareFetched, ErrorCode> {
        let limits: Limits = fetch.settings.limits;
        let Some(mut state) = source.entry.lock().await else {
            return Ok(ShareFetched::without_records(ErrorCode::NONE));
        };
        for _ in 0..MAX_EMPTY_READS {
            let (data, aborted, from, upper) = {
                let log = source.partition.log()?;
                state.move_start_to(log.log_start_offset());
                let from = state.next_fetch_offset();
                let upper = upper_bound(&log, fetch.settings.isolation);
                if !state.can_acquire(&limits) || from >= upper {
                    break;
                }
                let data = log.read(from, max_bytes, upper, true);
                let data = data.map_err(|error| ErrorCode::from(error.code()))?;
                let aborted = match fetch.settings.isolation {
                    Isolation::Committed => log.aborted_transactions(from, upper),
                    _ => Vec::new(),
                };
                (data, aborted, from, upper)
            };
            let bytes = data.records().map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
            let mut batches = scan(&bytes, aborted)?;
            if batches.is_empty() {
                // Compaction has removed everything up to the upper bound.
                batches.push((0, undeliverable(from, upper - 1)));
            }
            let spans: Vec<FetchedBatch> = batches.iter().map(|(_, batch)| *batch).collect();
            let request = AcquireRequest {
                member_id: fetch.session.member_id.as_str().into(),
                max_records,
                batch_size: fetch.batch_size,
                is_strict: fetch.is_strict,
                now_ms: self.node()?.now_ms(),
                limits,
            };
            let acquired = state.acquire(&request, from, &spans);
            if !acquired.is_empty() {
                self.schedule(request.now_ms.saturating_add(limits.lock_duration_ms.into()));
                let records = trim_to_acquired(&bytes, &batches, &acquired);
                return Ok(ShareFetched {
                    error: ErrorCode::NONE,
                    records,
                    acquired,
                });
            }
            if state.next_fetch_offset() == from {
                break;
            }
        }
        Ok(ShareFetched::without_records(ErrorCode::NONE))
    }
}

fn upper_bound(log: &kt_formats::log::PartitionLog, isolation: Isolation) -> i64 {
    match isolation {
        Isolation::LogEnd => log.log_end_offset(),
        Isolation::HighWatermark => log.high_watermark(),
        Isolation::Committed => log.last_stable_offset(),
    }
}

/// Returns the number of bytes that could be delivered now.
async fn available_bytes(sources: &[Result<Source, ErrorCode>], fetch: &ShareFetch) -> usize {
    let mut total = 0;
    for source in sources.iter().flatten() {
        let Some(state) = source.entry.lock().await else {
            continue;
        };
        if !state.can_acquire(&fetch.settings.limits) {
            continue;
        }
        if let Ok(log) = source.partition.log() {
            let from = state.next_fetch_offset().max(log.log_start_offset());
            let upper = upper_bound(&log, fetch.settings.isolation);
            total += log
                .read(from, fetch.max_bytes, upper, true)
                .map_or(0, |data| data.len());
        }
    }
    total
}

fn undeliverable(first: i64, last: i64) -> FetchedBatch {
    FetchedBatch {
        first,
        last,
        is_undeliverable: true,
    }
}

/// Returns the whole batches in `bytes`, each with its end position. Markers and batches of aborted transactions have
/// nothing to deliver.
fn scan(bytes: &[u8], mut aborted: Vec<AbortedTxn>) -> Result<Vec<(usize, FetchedBatch)>, ErrorCode> {
    aborted.sort_by_key(|txn| std::cmp::Reverse(txn.first_offset));
    let mut open = HashSet::new();
    let mut scanned = Vec::new();
    let mut end = 0;
    for batch in Batches::new(bytes) {
        let batch = batch.map_err(|_| ErrorCode::CORRUPT_MESSAGE)?;
        let header = &batch.header;
        end += batch.bytes().len();
        let last = header.last_offset();
        while let Some(txn) = aborted.pop_if(|txn| txn.first_offset <= last) {
            open.insert(txn.producer_id);
        }
        let is_undeliverable = if header.is_control() {
            if is_abort_marker(&batch)? {
                open.remove(&header.producer_id);
            }
            true
        } else {
            header.is_transactional() && open.contains(&header.producer_id)
        };
        let span = FetchedBatch {
            first: header.base_offset,
            last,
            is_undeliverable,
        };
        scanned.push((end, span));
    }
    Ok(scanned)
}

fn is_abort_marker(batch: &kt_formats::record::Batch<'_>) -> Result<bool, ErrorCode> {
    let corrupt = |_| ErrorCode::CORRUPT_MESSAGE;
    let mut records = batch.records().map_err(corrupt)?;
    let Some(record) = records.next() else { return Ok(false) };
    let key = record.map_err(corrupt)?.key.unwrap_or_default();
    Ok(ControlRecordType::parse(key).map_err(corrupt)? == ControlRecordType::Abort)
}

/// Returns the bytes from the first to the last batch with acquired records.
fn trim_to_acquired(bytes: &Bytes, batches: &[(usize, FetchedBatch)], acquired: &[Acquired]) -> Bytes {
    let first = acquired.first().map_or(0, |a| a.first);
    let last = acquired.last().map_or(0, |a| a.last);
    let start = batches.iter().take_while(|(_, batch)| batch.last < first).last();
    let end = batches.iter().find(|(_, batch)| batch.last >= last);
    let (start, end) = (
        start.map_or(0, |(end, _)| *end),
        end.map_or(bytes.len(), |(end, _)| *end),
    );
    bytes.slice(start.min(end)..end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_formats::record::{BatchOptions, RecordBatchBuilder};

    fn batch(base_offset: i64, producer_id: i64, records: usize) -> Bytes {
        let mut builder = RecordBatchBuilder::new(BatchOptions {
            base_offset,
            producer_id,
            producer_epoch: 0,
            base_sequence: 0,
            transactional: producer_id >= 0,
            ..BatchOptions::default()
        });
        for _ in 0..records {
            builder.append(1, None, Some(b"v"));
        }
        builder.build()
    }

    fn aborted(producer_id: i64, first_offset: i64, last_offset: i64) -> AbortedTxn {
        AbortedTxn {
            producer_id,
            first_offset,
            last_offset,
            last_stable_offset: last_offset + 1,
        }
    }

    #[test]
    fn batches_of_aborted_transactions_are_undeliverable() {
        let log = [batch(0, 1, 2), batch(2, 2, 2), batch(4, 1, 1), batch(5, -1, 1)].concat();
        let undeliverable = |aborted| -> Vec<bool> {
            let scanned = scan(&log, aborted).unwrap();
            scanned.iter().map(|(_, batch)| batch.is_undeliverable).collect()
        };
        assert_eq!(undeliverable(vec![]), [false; 4]);
        assert_eq!(undeliverable(vec![aborted(1, 0, 9)]), [true, false, true, false]);
        // The producer's first transaction was committed.
        assert_eq!(undeliverable(vec![aborted(1, 4, 9)]), [false, false, true, false]);
    }

    #[test]
    fn only_batches_with_acquired_records_are_sent() {
        let log: Bytes = [batch(0, -1, 2), batch(2, -1, 2), batch(4, -1, 2)].concat().into();
        let scanned = scan(&log, Vec::new()).unwrap();
        let acquired = |first, last| Acquired {
            first,
            last,
            delivery_count: 1,
        };
        let third = log.len() / 3;
        assert_eq!(
            trim_to_acquired(&log, &scanned, &[acquired(2, 2)]),
            log.slice(third..2 * third)
        );
        assert_eq!(
            trim_to_acquired(&log, &scanned, &[acquired(0, 0), acquired(3, 3)]),
            log.slice(..2 * third)
        );
        assert_eq!(trim_to_acquired(&log, &scanned, &[acquired(0, 5)]), log);
    }
}
