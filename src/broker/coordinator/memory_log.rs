//! A coordinator's topic in memory, for tests.

use std::sync::atomic::{AtomicBool, AtomicI32, AtomicUsize, Ordering};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::topic::{CoordinatorLog, Entry, EntryCallback, KeyValue};
use crate::replica::{TxnMarker, TxnProducer};
use kt_formats::wire::ErrorCode;

pub(crate) const PARTITIONS: i32 = 3;

/// An entry, with its partition. All partitions share one sequence of offsets.
enum LogEntry {
    Record(i32, Option<i64>, KeyValue),
    Marker(i32, TxnMarker),
}

pub(crate) struct MemoryLog {
    entries: Mutex<Vec<LogEntry>>,
    /// The leader epoch of all partitions, -1 if another node leads them.
    pub(crate) epoch: AtomicI32,
    pub(crate) is_broken: AtomicBool,
    pub(crate) is_below_min_isr: AtomicBool,
    /// The largest sum of keys and values in a batch.
    pub(crate) max_batch_bytes: AtomicUsize,
    /// The replicas have everything before this offset.
    pub(crate) high_watermark: watch::Sender<i64>,
    pub(crate) problems: Mutex<Vec<String>>,
}

impl Default for MemoryLog {
    fn default() -> Self {
        Self {
            entries: Mutex::default(),
            epoch: AtomicI32::new(0),
            is_broken: AtomicBool::new(false),
            is_below_min_isr: AtomicBool::new(false),
            max_batch_bytes: AtomicUsize::new(usize::MAX),
            high_watermark: watch::Sender::new(i64::MAX),
            problems: Mutex::default(),
        }
    }
}

impl CoordinatorLog for MemoryLog {
    fn partition_count(&self) -> i32 {
        PARTITIONS
    }

    fn leader_epoch(&self, _: i32) -> Option<i32> {
        Some(self.epoch.load(Ordering::SeqCst)).filter(|epoch| *epoch >= 0)
    }

    fn check_writable(&self, _: i32) -> Result<(), ErrorCode> {
        match self.is_below_min_isr.load(Ordering::SeqCst) {
            true => Err(ErrorCode::NOT_ENOUGH_REPLICAS),
            false => Ok(()),
        }
    }

    fn append(
        &self,
        partition: i32,
        records: &[KeyValue],
        producer: Option<TxnProducer>,
        _: i64,
    ) -> Result<i64, ErrorCode> {
        self.check_writable(partition)?;
        if self.is_broken.load(Ordering::SeqCst) {
            return Err(ErrorCode::KAFKA_STORAGE_ERROR);
        }
        let bytes = |(key, value): &KeyValue| key.len() + value.as_ref().map_or(0, Bytes::len);
        if records.iter().map(bytes).sum::<usize>() > self.max_batch_bytes.load(Ordering::SeqCst) {
            return Err(ErrorCode::MESSAGE_TOO_LARGE);
        }
        let mut entries = self.entries.lock();
        let producer_id = producer.map(|producer| producer.producer_id);
        let entry = |record: &KeyValue| LogEntry::Record(partition, producer_id, record.clone());
        entries.extend(records.iter().map(entry));
        Ok(entries.len() as i64 - 1)
    }

    fn append_marker(&self, partition: i32, marker: &TxnMarker, _: i64) -> Result<i64, ErrorCode> {
        let mut entries = self.entries.lock();
        entries.push(LogEntry::Marker(partition, *marker));
        Ok(entries.len() as i64 - 1)
    }

    fn committed(&self, _: i32, offset: i64) -> BoxFuture<'static, Result<(), ErrorCode>> {
        let mut high_watermark = self.high_watermark.subscribe();
        async move {
            let reached = high_watermark.wait_for(|end| *end > offset).await;
            reached.map(drop).map_err(|_| ErrorCode::NOT_LEADER_OR_FOLLOWER)
        }
        .boxed()
    }

    fn load(&self, partition: i32, each: &mut EntryCallback<'_>) -> Result<i64, ErrorCode> {
        let entries = self.entries.lock();
        for (offset, entry) in (0..).zip(entries.iter()) {
            match entry {
                LogEntry::Record(p, producer_id, (key, value)) if *p == partition => each(Entry::Record {
                    offset,
                    producer_id: *producer_id,
                    key,
                    value: value.as_deref(),
                }),
                LogEntry::Marker(p, marker) if *p == partition => each(Entry::EndOfTransaction {
                    producer_id: marker.producer_id,
                    committed: marker.committed,
                }),
                _ => {}
            }
        }
        Ok(entries.len() as i64)
    }

    fn delete_before(&self, _: i32, _: i64) -> Result<(), ErrorCode> {
        unreachable!("no test deletes records")
    }

    fn report(&self, partition: i32, problem: &str) {
        self.problems.lock().push(format!("{partition}: {problem}"));
    }
}
