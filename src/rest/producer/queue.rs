//! The records of a request for one partition, cut into batches.

use axum::body::Bytes;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};

use super::Outgoing;

/// The header of a batch.
pub const BATCH_BYTES: usize = 61;
/// The most that a record needs for its numbers and the lengths of its fields, and a header for its lengths.
const RECORD_BYTES: usize = 36;
const HEADER_BYTES: usize = 10;

/// The most that a record adds to a batch.
pub fn size(record: &Outgoing<'_>) -> usize {
    let data = [&record.key, &record.value]
        .into_iter()
        .flatten()
        .map(|data| data.len());
    let headers = record.headers.iter();
    let headers = headers.map(|(name, value)| HEADER_BYTES + name.len() + value.as_ref().map_or(0, Vec::len));
    RECORD_BYTES + data.chain(headers).sum::<usize>()
}

#[derive(Debug)]
pub struct Queue {
    /// Where the records are in the request.
    indexes: Vec<usize>,
    /// How many have an outcome.
    done: usize,
    /// How many of the next were in the last batch.
    sent: usize,
    /// The size of the next batch, and of any batch.
    max_bytes: usize,
    limit: usize,
    /// Whether that batch may have been written. It must then be sent again as it was.
    pub is_in_doubt: bool,
}

impl Queue {
    pub fn new(max_bytes: usize) -> Self {
        Self {
            indexes: Vec::new(),
            done: 0,
            sent: 0,
            max_bytes,
            limit: max_bytes,
            is_in_doubt: false,
        }
    }

    pub fn push(&mut self, index: usize) {
        self.indexes.push(index);
    }

    pub fn is_empty(&self) -> bool {
        self.done == self.indexes.len()
    }

    /// The next batch, which has at least one record.
    pub fn batch(&mut self, records: &[Outgoing<'_>], options: BatchOptions) -> Bytes {
        let (mut batch, mut bytes) = (RecordBatchBuilder::new(options), BATCH_BYTES);
        self.sent = 0;
        for record in self.indexes[self.done..].iter().map(|index| &records[*index]) {
            bytes += size(record);
            if bytes > self.max_bytes && self.sent > 0 {
                break;
            }
            let headers = record.headers.iter();
            let headers: Vec<_> = headers.map(|(name, value)| (name.as_str(), value.as_deref())).collect();
            batch.append_with_headers(
                record.timestamp,
                record.key.as_deref(),
                record.value.as_deref(),
                &headers,
            );
            self.sent += 1;
        }
        batch.build()
    }

    /// The records of the last batch.
    pub fn sent(&self) -> &[usize] {
        &self.indexes[self.done..self.done + self.sent]
    }

    /// Leaves the records of the last batch behind.
    pub fn advance(&mut self) {
        self.done += std::mem::take(&mut self.sent);
        self.is_in_doubt = false;
    }

    /// Lets batches recover from a split, so that one bad record does not slow down all after it.
    pub fn grow(&mut self) {
        self.max_bytes = self.limit.min(self.max_bytes + self.max_bytes / 4);
    }

    /// Makes batches half as large as the last one, if that is possible.
    pub fn split(&mut self, records: &[Outgoing<'_>]) -> bool {
        let can_split = self.sent > 1 && !self.is_in_doubt;
        if can_split {
            let bytes: usize = self.sent().iter().map(|index| size(&records[*index])).sum();
            self.max_bytes = BATCH_BYTES + bytes / 2;
        }
        can_split
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_keep_the_order_and_the_limit() {
        let record = |bytes| Outgoing {
            value: Some(vec![0; bytes].into()),
            ..Outgoing::default()
        };
        let records = [400, 400, 400, 2000, 10].map(record);
        let mut queue = Queue::new(1000);
        (0..records.len()).for_each(|index| queue.push(index));
        assert!(queue.batch(&records, BatchOptions::default()).len() <= 1000);
        assert_eq!(queue.sent(), [0, 1]);
        assert!(queue.split(&records));
        for index in 0..records.len() {
            queue.batch(&records, BatchOptions::default());
            assert_eq!(queue.sent(), [index]);
            assert!(!queue.split(&records));
            queue.advance();
        }
        assert!(queue.is_empty());
    }
}
