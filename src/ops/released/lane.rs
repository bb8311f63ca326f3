//! The numbers of an idempotent producer that has at most one batch under way for each partition. With them, a batch
//! that is sent again is written once.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, batch};

/// A lane that has written to more partitions starts afresh.
const MAX_PARTITIONS: usize = 10_000;

#[derive(Debug)]
pub struct Lane {
    pub admin: Admin,
    is_idempotent: bool,
    /// The producer id and epoch for partitions that have none yet.
    id: Option<(i64, i16)>,
    /// The id, the epoch and the sequence number of each partition's next batch.
    next: HashMap<TopicPartition, ((i64, i16), i32)>,
}

impl Lane {
    pub fn new(admin: Admin, is_idempotent: bool) -> Self {
        Self {
            admin,
            is_idempotent,
            id: None,
            next: HashMap::new(),
        }
    }

    /// To be called between requests.
    pub fn tidy(&mut self) {
        if self.next.len() > MAX_PARTITIONS {
            (self.id, self.next) = (None, HashMap::new());
        }
    }

    /// Numbers the next batch of a partition.
    pub async fn number(&mut self, partition: &TopicPartition) -> Result<BatchOptions, ApiError> {
        if !self.is_idempotent {
            return Ok(BatchOptions::default());
        }
        let ((producer_id, producer_epoch), base_sequence) = match self.next.get(partition) {
            Some(next) => *next,
            None => {
                let id = match self.id {
                    Some(id) => id,
                    None => *self.id.insert(self.admin.new_producer().await?),
                };
                *self.next.entry(partition.clone()).or_insert((id, 0))
            }
        };
        Ok(BatchOptions {
            producer_id,
            producer_epoch,
            base_sequence,
            ..BatchOptions::default()
        })
    }

    /// Uses up the numbers of a batch.
    pub fn advance(&mut self, partition: &TopicPartition, records: usize) {
        if let Some((_, sequence)) = self.next.get_mut(partition) {
            *sequence = batch::increment_sequence(*sequence, i32::try_from(records).unwrap_or(i32::MAX));
        }
    }

    /// Gives a partition a new producer id. Needed if a batch may or may not have been written: the broker could take
    /// the next one, with the same numbers, for a duplicate.
    pub fn forget(&mut self, partition: &TopicPartition) {
        self.next.remove(partition);
        self.id = None;
    }
}
