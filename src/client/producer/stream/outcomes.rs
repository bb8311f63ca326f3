//! Passes a stream's batches to the producer, and turns the outcomes of batches into a result for each record.
//!
//! The stream keeps no copy of a record, only its line number in its partition's queue of lines. When a batch fails,
//! the stream decodes the batch to report the failed records, and builds a new batch from the others.
//!
//! If the caller has asked for it, `holds` has the keys and partitions that a failure has stopped. Their later records
//! are *held back*: they fail without being sent, so that they do not overtake the failed record.

use std::collections::HashMap;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};

use super::Stream;
use crate::error::ApiError;
use crate::producer::record::{Failure, Receipt};
use crate::producer::{Error, Outcome, batch};

/// What is left of a batch after some of its records have failed.
struct Filtered {
    rest: Option<Bytes>,
    failed_records: usize,
}

impl Stream {
    /// Processes the producer's outcomes, and stops as soon as there is a result for the caller to take.
    pub(super) fn process_outcomes(&mut self) {
        while let Some(outcome) = self.outcomes.pop_front() {
            self.process_outcome(outcome);
            if self.has_results() {
                return;
            }
        }
    }

    fn process_outcome(&mut self, outcome: Outcome) {
        let partition = outcome.part.partition.partition;
        let count = outcome.part.records.len();
        let first_line = self.batches.lines(partition).front().copied();
        let is_stopped = self.holds.as_ref().is_some_and(|holds| holds.has_stopped(partition));

        let finished_records = match (&outcome.result, &mut self.connected) {
            (Ok(written), _) => {
                self.shared.acknowledged.fetch_add(count as u64, Relaxed);

                let lines = self.batches.lines(partition).drain(..count);
                if let Some(receipts) = &mut self.receipts {
                    receipts.extend(lines.zip(0..).map(|(line, index)| Receipt {
                        line,
                        partition,
                        offset: written.known_offset().map(|first| first + index),
                    }));
                }
                count
            }
            // The topic was created again, and these records still belong in this partition, so they are sent again.
            // All batches of the partition fail together, so they keep their order.
            //
            // `misplaced_until` is the last line that was partitioned for an outdated number of partitions. If there is
            // none, the comparison holds for every line, because `None` is less than any `Some`.
            (Err(Error::TopicRecreated(_)), Some(connected))
                if first_line > connected.misplaced_until
                    && connected.producer.may_resend_to_new_topic(&outcome)
                    && !is_stopped =>
            {
                connected.producer.push(&outcome.part.partition, outcome.part.bytes);
                return;
            }
            (Err(e), _) => self.fail_part(&outcome, e),
        };

        *self.batches.pushed_records(partition) -= finished_records;
        self.release(partition, finished_records);
    }

    /// Frees the buffer space of records that have their outcome.
    fn release(&mut self, partition: i32, records: usize) {
        self.batches.release(partition, records);
        self.shared.pending.fetch_sub(records as u64, Relaxed);
    }

    /// Fails the records of a failed part, and returns their number. If the broker has named the invalid records, only
    /// those fail, and the others are sent again.
    fn fail_part(&mut self, outcome: &Outcome, cause: &Error) -> usize {
        let part = &outcome.part;
        let partition = part.partition.partition;
        let error = cause.as_in_java();
        let invalid_records: HashMap<_, _> = outcome.record_errors.iter().map(|e| (e.index, &e.message)).collect();

        // The closure cannot borrow `self.holds` while `filter_batch` borrows `self`, so they are taken out meanwhile.
        let mut holds = self.holds.take();
        let mut has_new_hold = false;
        let filtered = self.filter_batch(partition, &part.bytes, 0, outcome.may_be_written, |index, key, line| {
            let error = match invalid_records.get(&index) {
                Some(Some(message)) => ApiError::with_text(error.code, message),
                // The broker has named other records, so this record is valid.
                None if !invalid_records.is_empty() => return None,
                Some(None) | None => error.clone(),
            };

            match &mut holds {
                Some(holds) if cause.is_about_the_record() => has_new_hold |= holds.stop_key(key, line),
                Some(holds) => holds.stop_partition(partition, line),
                None => {}
            }
            Some(error)
        });
        self.holds = holds;

        let Some(connected) = &mut self.connected else {
            return filtered.failed_records;
        };
        if let Some(valid) = filtered.rest {
            connected.producer.push_front(&part.partition, part.batch, valid);
        }

        // The batches that the producer already has may contain later records with a key that is now held back. They
        // are taken back and checked again.
        if has_new_hold {
            for withdrawn in connected.producer.withdraw(&part.partition).into_iter().rev() {
                *self.batches.pushed_records(partition) -= withdrawn.records.len();
                self.unchecked.push_front((partition, withdrawn.bytes));
            }
        }
        filtered.failed_records
    }

    /// Passes the unchecked batches to the producer, without the records that are held back. Stops after a batch in
    /// which records have failed.
    pub(super) fn push_unchecked(&mut self) {
        while let Some((partition, bytes)) = self.unchecked.pop_front() {
            let filtered = self.remove_held(partition, bytes);

            if let (Some(bytes), Some(connected)) = (filtered.rest, &mut self.connected) {
                let records = batch::parse(&bytes).map_or(0, |batch| batch.header.record_count);
                *self.batches.pushed_records(partition) += records as usize;
                connected
                    .producer
                    .push(&TopicPartition::new(self.topic.clone(), partition), bytes);
            }

            if filtered.failed_records > 0 {
                return self.release(partition, filtered.failed_records);
            }
        }
    }

    fn remove_held(&mut self, partition: i32, bytes: Bytes) -> Filtered {
        let Some(mut holds) = self.holds.take_if(|holds| !holds.is_empty()) else {
            return Filtered {
                rest: Some(bytes),
                failed_records: 0,
            };
        };

        if let Some(connected) = &self.connected {
            holds.have_keys_moved |= connected.destination.partitions() != connected.first_partition_count;
        }

        let position = *self.batches.pushed_records(partition);
        let filtered = self.filter_batch(partition, &bytes, position, false, |_, key, line| {
            holds.reason(partition, key, line)
        });

        self.holds = Some(holds);
        filtered
    }

    /// Fails the records of a batch for which `error_for(index, key, line)` returns an error, and removes their lines.
    /// `position` is the index of the batch's first record in its partition's queue of lines.
    fn filter_batch(
        &mut self,
        partition: i32,
        bytes: &Bytes,
        position: usize,
        may_be_written: bool,
        mut error_for: impl FnMut(usize, Option<&[u8]>, u64) -> Option<ApiError>,
    ) -> Filtered {
        let mut rest = RecordBatchBuilder::new(BatchOptions {
            compression: self.settings.compression,
            ..BatchOptions::default()
        });
        let mut records = batch::parse(bytes)
            .and_then(|batch| batch.records())
            .expect("the batch was built here");

        let lines = self.batches.lines(partition);
        let mut count = 0;
        let mut kept = 0;
        while let Some(record) = records.next() {
            let record = record.expect("the batch was built here");
            let line = lines[position + count];

            match error_for(count, record.key, line) {
                Some(error) => self.failed.push(Failure {
                    may_be_written,
                    ..Failure::not_written(&self.topic, (record.key, record.value), line, error)
                }),
                None => {
                    rest.append_record(&record);
                    lines[position + kept] = line;
                    kept += 1;
                }
            }
            count += 1;
        }

        // The loop has moved the lines of the kept records to the front of the batch's range.
        lines.drain(position + kept..position + count);

        if kept < count {
            self.failed_partitions
                .insert(TopicPartition::new(self.topic.clone(), partition));
        }

        Filtered {
            rest: match kept {
                0 => None,
                _ if kept == count => Some(bytes.clone()),
                _ => Some(rest.build()),
            },
            failed_records: count - kept,
        }
    }
}
