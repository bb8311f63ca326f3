//! Creates, reads and writes the compacted topics of a flow.

use std::ops::ControlFlow;

use bytes::Bytes;
use kt_client::admin::Admin;
use kt_client::producer::{Options, Producer};
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_java::lang::now_ms;
use kt_ops::records::Received;
pub(super) use kt_ops::storage::settled_extents;
use kt_ops::storage::{Extent, Topic};

use super::config::{Internal, Side};
use super::formats::{Entry, TRAIL_HEADER};
use crate::error::Result;

const BATCH_BYTES: usize = 256 << 10;
/// Only closed segments are compacted, and each start reads the positions and the checkpoints.
const SMALL_SEGMENTS: (&str, &str) = ("segment.bytes", "16777216");

impl Internal {
    pub fn topic(&self) -> Topic {
        let configs =
            std::iter::once(("cleanup.policy", "compact")).chain((!self.keeps_history).then_some(SMALL_SEGMENTS));
        Topic {
            name: self.name.clone(),
            partitions: self.partitions,
            replication_factor: self.replication_factor,
            factor_key: self.factor_key.clone(),
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        }
    }

    /// Refuses a topic for positions from which retention would delete those of quiet partitions.
    pub async fn check_compaction(&self, admin: &Admin) -> Result {
        Ok(self
            .topic()
            .check_compaction(admin, "positions, and records would be copied again")
            .await?)
    }

    /// Creates the topic if it is missing. Returns the number of its partitions.
    pub async fn ensure(&self, admin: &Admin) -> Result<usize> {
        let topic = self.topic();
        topic.ensure(admin).await?;
        Ok(topic.count_partitions(admin).await?)
    }

    pub fn partition(&self, number: i32) -> TopicPartition {
        TopicPartition::new(self.name.as_str(), number)
    }
}

/// Visits the committed records in partitions of one topic, until `each` breaks.
pub(super) async fn read(
    side: &Side,
    extents: Vec<Extent>,
    each: impl FnMut(&Received<'_>) -> ControlFlow<()>,
) -> Result {
    Ok(kt_ops::storage::read_committed(&side.consumer, extents, each).await?)
}

pub(super) fn push(producer: &mut Producer, partition: &TopicPartition, entries: &[Entry]) {
    for batch in batches(entries) {
        producer.push(partition, batch);
    }
}

/// Returns once the brokers have all entries that were pushed.
pub(super) async fn flush(producer: &mut Producer) -> Result {
    for outcome in producer.flush().await {
        outcome.result?;
    }
    Ok(())
}

fn batches(entries: &[Entry]) -> Vec<Bytes> {
    let new = || RecordBatchBuilder::new(BatchOptions::default());
    let (mut full, mut open, time) = (Vec::new(), new(), now_ms());
    for entry in entries {
        if open.estimated_size() > BATCH_BYTES {
            full.push(std::mem::replace(&mut open, new()).build());
        }
        let header = entry.trail.as_ref().map(|trail| (TRAIL_HEADER, Some(trail.as_bytes())));
        open.append_with_headers(time, Some(&entry.key), Some(&entry.value), header.as_slice());
    }
    full.extend((open.record_count() > 0).then(|| open.build()));
    full
}

/// Writes to the first partition of a topic, which it creates if need be.
pub(super) struct Appender<'a> {
    side: &'a Side,
    topic: &'a Internal,
    producer: Option<Producer>,
}

impl<'a> Appender<'a> {
    pub fn new(side: &'a Side, topic: &'a Internal) -> Self {
        let producer = None;
        Self { side, topic, producer }
    }

    /// May be called again after an error.
    pub async fn append(&mut self, entries: &[Entry]) -> Result {
        let mut producer = match self.producer.take() {
            Some(producer) => producer,
            None => {
                self.topic.ensure(&self.side.admin().await?).await?;
                Producer::start(self.side.producer().await?, Options::default()).await?
            }
        };
        push(&mut producer, &self.topic.partition(0), entries);
        flush(&mut producer).await?;
        self.producer = Some(producer);
        Ok(())
    }
}
