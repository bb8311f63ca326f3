//! The topic in which a coordinator keeps its state, on the replicas of this node (Kafka: `PartitionWriter`,
//! `CoordinatorLoaderImpl`).

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use crate::config::{Key, key};
use crate::metadata::names;
use crate::node::Node;
use crate::replica::{Partition, TxnMarker, TxnProducer};
use kt_formats::TopicPartition;
use kt_formats::log::{AppendOptions, AppendOrigin};
use kt_formats::record::control::EndTxnMarker;
use kt_formats::record::{BatchOptions, Batches, RecordBatchBuilder};
use kt_formats::wire::ErrorCode;

pub use super::log::{CoordinatorLog, Entry, EntryCallback, KeyValue, partition_for};

/// A coordinator's topic. The reference to the node is weak because the node owns the coordinator.
#[derive(Debug)]
pub struct CoordinatorTopic {
    node: Weak<Node>,
    name: &'static str,
    /// The number of partitions that the topic is created with.
    partitions: Key,
    /// The maximum number of bytes per read while loading.
    load_buffer: Key,
    /// How long a write may wait for the replicas.
    write_timeout_ms: Option<Key>,
}

impl CoordinatorTopic {
    /// `__consumer_offsets`
    pub fn groups(node: Weak<Node>) -> Self {
        Self {
            node,
            name: names::GROUP_METADATA,
            partitions: key!("offsets.topic.num.partitions"),
            load_buffer: key!("offsets.load.buffer.size"),
            write_timeout_ms: Some(key!("offsets.commit.timeout.ms")),
        }
    }

    /// `__transaction_state`. Its writes have no timeout, because a decided transaction cannot be undone.
    pub fn transactions(node: Weak<Node>) -> Self {
        Self {
            node,
            name: names::TRANSACTION_STATE,
            partitions: key!("transaction.state.log.num.partitions"),
            load_buffer: key!("transaction.state.log.load.buffer.size"),
            write_timeout_ms: None,
        }
    }

    /// `__share_group_state`
    pub fn share_states(node: Weak<Node>) -> Self {
        Self {
            node,
            name: names::SHARE_GROUP_STATE,
            partitions: key!("share.coordinator.state.topic.num.partitions"),
            load_buffer: key!("share.coordinator.load.buffer.size"),
            write_timeout_ms: Some(key!("share.coordinator.write.timeout.ms")),
        }
    }

    fn node(&self) -> Result<Arc<Node>, ErrorCode> {
        self.node.upgrade().ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)
    }

    /// Returns the partition if this node leads it.
    fn leader(&self, partition: i32) -> Result<Arc<Partition>, ErrorCode> {
        let tp = TopicPartition::new(self.name, partition);
        self.node()?.replicas().leader(&tp)
    }
}

impl CoordinatorLog for CoordinatorTopic {
    fn partition_count(&self) -> i32 {
        let Ok(node) = self.node() else { return 1 };
        match node.image().topic(self.name) {
            Some(topic) => i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
            None => node.config().i32(self.partitions),
        }
    }

    fn leader_epoch(&self, partition: i32) -> Option<i32> {
        self.leader(partition).ok().map(|partition| partition.leader_epoch())
    }

    fn check_writable(&self, partition: i32) -> Result<(), ErrorCode> {
        self.leader(partition)?.check_isr()
    }

    fn append(
        &self,
        partition: i32,
        records: &[KeyValue],
        producer: Option<TxnProducer>,
        now_ms: i64,
    ) -> Result<i64, ErrorCode> {
        append(&*self.leader(partition)?, records, producer, now_ms)
    }

    fn append_marker(&self, partition: i32, marker: &TxnMarker, now_ms: i64) -> Result<i64, ErrorCode> {
        let appended = self.leader(partition)?.append_marker(marker, now_ms);
        appended.map(|info| info.last_offset).map_err(|error| error.code)
    }

    fn committed(&self, partition: i32, offset: i64) -> BoxFuture<'static, Result<(), ErrorCode>> {
        let (node, leader) = match self.node().and_then(|node| Ok((node, self.leader(partition)?))) {
            Ok(found) => found,
            Err(error) => return std::future::ready(Err(error)).boxed(),
        };
        let timeout_ms = self.write_timeout_ms.map(|key| node.config().i64(key));
        let mut shutdown = node.shutdown_signal();
        async move {
            let timeout = async {
                match timeout_ms.map(u64::try_from) {
                    Some(Ok(timeout_ms)) => tokio::time::sleep(Duration::from_millis(timeout_ms)).await,
                    _ => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                committed = leader.committed(offset) => committed,
                () = shutdown.begun() => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
                () = timeout => Err(ErrorCode::REQUEST_TIMED_OUT),
            }
        }
        .boxed()
    }

    fn load(&self, partition: i32, each: &mut EntryCallback<'_>) -> Result<i64, ErrorCode> {
        let buffer = usize::try_from(self.node()?.config().i64(self.load_buffer)).unwrap_or(usize::MAX);
        load(&*self.leader(partition)?, buffer, each)
    }

    fn delete_before(&self, partition: i32, offset: i64) -> Result<(), ErrorCode> {
        let partition = self.leader(partition)?;
        let moved = partition.log()?.advance_log_start(offset);
        moved.map_err(|error| ErrorCode::from(error.code()))?;
        partition.wake();
        Ok(())
    }

    fn report(&self, partition: i32, problem: &str) {
        if let Ok(node) = self.node() {
            node.log(&format!("{}-{partition}: {problem}", self.name));
        }
    }
}

/// See [`CoordinatorLog::append`].
pub(crate) fn append(
    partition: &Partition,
    records: &[KeyValue],
    producer: Option<TxnProducer>,
    now_ms: i64,
) -> Result<i64, ErrorCode> {
    let options = producer.map_or_else(BatchOptions::default, |producer| BatchOptions {
        producer_id: producer.producer_id,
        producer_epoch: producer.producer_epoch,
        transactional: true,
        ..BatchOptions::default()
    });
    let mut batch = RecordBatchBuilder::new(options);
    for (key, value) in records {
        batch.append(now_ms, Some(key), value.as_deref());
    }
    let options = AppendOptions {
        guard: producer.and_then(|producer| producer.guard),
        ..AppendOrigin::Coordinator.into()
    };
    partition.check_isr()?;
    let appended = partition.append(batch.build(), options, now_ms);
    appended.map(|info| info.last_offset).map_err(|error| error.code)
}

/// See [`CoordinatorLog::load`]. Reads `buffer` bytes at a time.
pub(crate) fn load(partition: &Partition, buffer: usize, each: &mut EntryCallback<'_>) -> Result<i64, ErrorCode> {
    let mut offset = partition.log()?.log_start_offset();
    loop {
        let bytes = {
            let log = partition.log()?;
            let data = log.read(offset, buffer, log.log_end_offset(), true);
            data.map_err(|error| ErrorCode::from(error.code()))?.records()
        };
        let bytes = bytes.map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
        match read(&bytes, offset, each)? {
            Some(next) => offset = next,
            None => return Ok(offset),
        }
    }
}

/// Passes the entries of the batches from `offset` on to `each`. Returns the offset after the last batch, or `None` if
/// there was none.
fn read(bytes: &[u8], offset: i64, each: &mut EntryCallback<'_>) -> Result<Option<i64>, ErrorCode> {
    let corrupt = |_| ErrorCode::CORRUPT_MESSAGE;
    let mut next = None;
    for batch in Batches::new(bytes) {
        let batch = batch.map_err(corrupt)?;
        let header = &batch.header;
        next = Some(header.next_offset());
        let mut records = batch.records().map_err(corrupt)?;
        while let Some(record) = records.next() {
            let record = record.map_err(corrupt)?;
            if record.offset < offset {
                continue;
            }
            if header.is_control() {
                if let Some(marker) = EndTxnMarker::parse(&record).map_err(corrupt)? {
                    each(Entry::EndOfTransaction {
                        producer_id: header.producer_id,
                        committed: marker.committed,
                    });
                }
                continue;
            }
            let Some(key) = record.key else { continue };
            each(Entry::Record {
                offset: record.offset,
                producer_id: header.is_transactional().then_some(header.producer_id),
                key,
                value: record.value,
            });
        }
    }
    Ok(next)
}
