//! Assigns the producer ids and sequence numbers of an idempotent producer. Kept for users of earlier releases.
//!
//! The caller must have at most one batch in flight per partition. With these numbers, the broker discards the
//! duplicate if a batch is sent again.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, batch};

/// Beyond this many partitions, [`Lane::tidy`] drops all state, so that the lane gets a new producer id.
const MAX_PARTITIONS: usize = 10_000;

#[derive(Clone, Copy, Debug)]
struct NextBatch {
    producer_id: i64,
    producer_epoch: i16,
    base_sequence: i32,
}

/// The idempotence state of one producer.
#[derive(Debug)]
pub struct Lane {
    pub admin: Admin,
    is_idempotent: bool,
    /// The producer id and epoch for partitions that have none yet.
    id_and_epoch: Option<(i64, i16)>,
    /// The id, the epoch and the sequence number of each partition's next batch.
    next: HashMap<TopicPartition, NextBatch>,
}

impl Lane {
    pub fn new(admin: Admin, is_idempotent: bool) -> Self {
        Self {
            admin,
            is_idempotent,
            id_and_epoch: None,
            next: HashMap::new(),
        }
    }

    /// Limits the lane's memory. Call it only while no request is in flight.
    pub fn tidy(&mut self) {
        if self.next.len() > MAX_PARTITIONS {
            self.id_and_epoch = None;
            self.next = HashMap::new();
        }
    }

    /// Returns the producer id, epoch and sequence number for the next batch of a partition.
    pub async fn number(&mut self, partition: &TopicPartition) -> Result<BatchOptions, ApiError> {
        if !self.is_idempotent {
            return Ok(BatchOptions::default());
        }

        let next = match self.next.get(partition) {
            Some(next) => *next,
            None => {
                let (producer_id, producer_epoch) = match self.id_and_epoch {
                    Some(known) => known,
                    None => *self.id_and_epoch.insert(self.admin.new_producer().await?),
                };
                let first = NextBatch {
                    producer_id,
                    producer_epoch,
                    base_sequence: 0,
                };
                self.next.insert(partition.clone(), first);
                first
            }
        };

        Ok(BatchOptions {
            producer_id: next.producer_id,
            producer_epoch: next.producer_epoch,
            base_sequence: next.base_sequence,
            ..BatchOptions::default()
        })
    }

    /// Advances a partition's sequence number past a batch with this many records.
    pub fn advance(&mut self, partition: &TopicPartition, records: usize) {
        if let Some(next) = self.next.get_mut(partition) {
            let records = i32::try_from(records).unwrap_or(i32::MAX);
            next.base_sequence = batch::increment_sequence(next.base_sequence, records);
        }
    }

    /// Makes a partition use a new producer id. Call it if a batch may or may not have been written. Otherwise the next
    /// batch would have the same sequence number, and the broker could discard it as a duplicate.
    pub fn forget(&mut self, partition: &TopicPartition) {
        self.next.remove(partition);
        self.id_and_epoch = None;
    }
}
