//! Runs the search against a simulated partition, a [`Log`], which answers each planned fetch as a broker would. The
//! tests check the record that each offset gets, and how many rounds and bytes the search needs.

use std::ops::Range;

use kt_formats::record::control::EndTxnMarker;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_formats::wire::messages::fetch_response::AbortedTransaction;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

const PRODUCER_ID: i64 = 7;

#[derive(Clone, Copy, PartialEq)]
enum Transaction {
    Committed,
    Aborted,
    Open,
}

/// A partition that one transactional producer writes.
#[derive(Default)]
struct Log {
    /// The last offset of each batch, and its bytes.
    batches: Vec<(i64, Vec<u8>)>,
    /// The offsets of the records that a search may find: those that are neither aborted nor markers.
    readable: BTreeSet<i64>,
    /// The offsets of each aborted transaction, including its marker.
    aborted: Vec<Range<i64>>,
    start: i64,
    last_stable_offset: i64,
    end: i64,
}

impl Log {
    /// Appends one transaction of `batches` batches with `records` records each. A record's timestamp is its offset.
    fn write(&mut self, transaction: Transaction, batches: usize, records: i64) {
        let first = self.end;
        for _ in 0..batches {
            let mut batch = RecordBatchBuilder::new(BatchOptions {
                producer_id: PRODUCER_ID,
                transactional: true,
                ..BatchOptions::default()
            });
            for n in 0..records {
                batch.append(self.end + n, None, Some(&[0; 100]));
            }
            self.append(batch.build().to_vec(), records);
        }

        match transaction {
            Transaction::Aborted => self.aborted.push(first..self.end + 1),
            Transaction::Committed | Transaction::Open => self.readable.extend(first..self.end),
        }

        if transaction != Transaction::Open {
            let marker = EndTxnMarker {
                committed: transaction == Transaction::Committed,
                coordinator_epoch: 0,
            };
            self.append(marker.to_batch(PRODUCER_ID, 0, 0).to_vec(), 1);
            self.last_stable_offset = self.end;
        }
    }

    fn append(&mut self, mut batch: Vec<u8>, records: i64) {
        // A batch begins with its base offset.
        batch[..8].copy_from_slice(&self.end.to_be_bytes());
        self.end += records;
        self.batches.push((self.end - 1, batch));
    }

    /// Like Kafka, it returns the first batch whole, and cuts off the last.
    fn respond(&self, fetch: Fetch) -> PartitionData {
        let data = PartitionData::default()
            .with_log_start_offset(self.start)
            .with_last_stable_offset(self.last_stable_offset)
            .with_high_watermark(self.end);
        if !(self.start..=self.end).contains(&fetch.offset) {
            return data.with_error_code(ErrorCode::OFFSET_OUT_OF_RANGE.code());
        }

        let limit = if fetch.is_read_committed {
            self.last_stable_offset
        } else {
            self.end
        };
        let mut records = Vec::new();
        let mut last_returned = fetch.offset;
        for (last, batch) in &self.batches {
            if (fetch.offset..limit).contains(last) && records.len() < fetch.bytes {
                let size = if records.is_empty() { batch.len() } else { fetch.bytes };
                records.extend_from_slice(batch);
                records.truncate(size);
                last_returned = *last;
            }
        }

        let overlapping = self
            .aborted
            .iter()
            .filter(|offsets| offsets.start <= last_returned && fetch.offset < offsets.end);
        let aborted = overlapping.map(|offsets| {
            AbortedTransaction::default()
                .with_producer_id(PRODUCER_ID.into())
                .with_first_offset(offsets.start)
        });

        data.with_records(Some(records.into()))
            .with_aborted_transactions(Some(aborted.collect()))
    }

    fn search(&self, requested: impl IntoIterator<Item = i64>) -> Searched {
        let partition = TopicPartition::new("t", 0);
        let mut searched = Searched {
            search: Search::new(
                partition,
                requested.into_iter().collect(),
                IsolationLevel::ReadCommitted,
            ),
            rounds: 0,
            bytes: 0,
        };

        for round in 0..MAX_ROUNDS {
            for fetch in searched.search.plan(round) {
                let data = self.respond(fetch);

                searched.rounds = round + 1;
                searched.bytes += data.records.as_ref().map_or(0, bytes::Bytes::len);
                searched.search.add(fetch, Ok(data)).unwrap();
            }
        }
        searched
    }

    fn expected(&self, from: i64) -> Ahead {
        match self.readable.range(from.max(self.start)..).next() {
            Some(&offset) => Ahead::Record {
                offset,
                time_ms: offset,
                key: None,
            },
            None => Ahead::Nothing { until: self.end },
        }
    }

    fn bytes(&self) -> usize {
        self.batches.iter().map(|(_, batch)| batch.len()).sum()
    }
}

struct Searched {
    search: Search,
    rounds: usize,
    bytes: usize,
}

impl Searched {
    fn result(&self, offset: i64) -> Result<Ahead, ApiError> {
        match self.search.progress(offset) {
            Progress::Finished(result) => result.clone(),
            Progress::Unfinished { next_offset } => panic!("the search for {offset} has stopped at {next_offset}"),
        }
    }
}

#[test]
fn each_offset_gets_its_next_record_within_four_rounds() {
    for seed in 0..200 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut log = Log::default();

        for _ in 0..rng.random_range(1..12) {
            let transaction = [Transaction::Committed, Transaction::Aborted][rng.random_range(0..2)];
            let records = [1, 3, 30][rng.random_range(0..3)];
            log.write(transaction, rng.random_range(1..4), records);
        }
        if rng.random_bool(0.5) {
            log.write(Transaction::Open, 2, 20);
        }
        log.start = rng.random_range(0..=log.last_stable_offset / 4);

        let count = [1, 5, 200][rng.random_range(0..3)];
        let requested: Vec<i64> = (0..count).map(|_| rng.random_range(0..=log.end)).collect();
        let searched = log.search(requested.clone());

        for offset in requested {
            assert_eq!(searched.result(offset).unwrap(), log.expected(offset), "seed {seed}");
        }
        assert!(searched.rounds <= 4, "seed {seed}: {}", searched.rounds);
    }
}

#[test]
fn a_large_batch_is_not_fetched_for_each_of_its_offsets() {
    for transaction in [Transaction::Committed, Transaction::Aborted] {
        let mut log = Log::default();
        log.write(Transaction::Committed, 1, 1);
        log.write(transaction, 4, 500);

        // The first and the last of these offsets are markers.
        let searched = log.search(1..log.end);

        assert_eq!(searched.result(700).unwrap(), log.expected(700));
        assert!(searched.bytes <= 3 * log.bytes(), "{}", searched.bytes);
    }
}

#[test]
fn a_single_marker_causes_no_large_fetch() {
    let mut log = Log::default();
    log.write(Transaction::Committed, 1, 1);
    log.write(Transaction::Committed, 20, 50);

    let searched = log.search([1]);

    assert_eq!(searched.result(1).unwrap(), log.expected(1));
    assert!(searched.bytes < log.bytes() / 10, "{}", searched.bytes);
}

#[test]
fn an_error_affects_only_the_offsets_that_lead_to_it() {
    let mut log = Log::default();
    log.write(Transaction::Committed, 3, 2);

    // Corrupt the batch with offsets 2 and 3. The log ends at offset 7, so later offsets are out of range.
    let (_, second_batch) = &mut log.batches[1];
    *second_batch.last_mut().unwrap() ^= 1;

    let searched = log.search((0..=8).chain([i64::MAX]));

    for offset in [0, 1, 4, 5, 6, 7] {
        assert_eq!(searched.result(offset).unwrap(), log.expected(offset));
    }
    for offset in [2, 3, 8, i64::MAX] {
        assert!(searched.result(offset).is_err(), "{offset}");
    }
}
