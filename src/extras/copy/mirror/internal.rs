//! Creates, reads and writes a flow's internal topics: offsets, offset syncs, checkpoints and heartbeats.
//!
//! A *flow* mirrors one cluster to another, and a [`Side`] has the client settings for one of the two. The offsets
//! topic stores *positions*, which say how far each partition has been copied. An [`Entry`] is a record to write, and
//! an [`Extent`] is a range of offsets to read in one partition.

use std::ops::ControlFlow;

use bytes::Bytes;
use kt_client::admin::Admin;
use kt_client::producer::{Options, Producer};
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_java::lang::now_ms;
use kt_records::Received;
pub(super) use kt_records::storage::settled_extents;
use kt_records::storage::{Extent, Topic};

use super::config::{InternalTopic, Side};
use super::formats::Entry;
use crate::error::Result;

const BATCH_BYTES: usize = 256 << 10;
/// Each start reads all positions and checkpoints. Kafka only compacts closed segments, so small ones keep that quick.
const SMALL_SEGMENTS: (&str, &str) = ("segment.bytes", "16777216");

impl InternalTopic {
    /// The definition from which the topic is created.
    pub fn topic(&self) -> Topic {
        let mut configs = vec![("cleanup.policy", "compact")];
        if !self.keeps_history {
            configs.push(SMALL_SEGMENTS);
        }

        Topic {
            name: self.name.clone(),
            partitions: self.partitions,
            replication_factor: self.replication_factor,
            factor_key: self.factor_key.clone(),
            configs: configs
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
        }
    }

    /// Fails if retention could delete records of the offsets topic, which would lose the positions of idle partitions.
    pub async fn check_compaction(&self, admin: &Admin) -> Result {
        // This completes the error's sentence "so it would lose ...".
        let what_is_lost = "positions, and records would be copied again";
        Ok(self.topic().check_compaction(admin, what_is_lost).await?)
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

/// Calls `each` for the committed records in some partitions of one topic, until it breaks.
pub(super) async fn read(
    side: &Side,
    extents: Vec<Extent>,
    each: impl FnMut(&Received<'_>) -> ControlFlow<()>,
) -> Result {
    Ok(kt_records::storage::read_committed(&side.consumer, extents, each).await?)
}

/// Queues the entries in the producer. Call [`flush`] to wait for them.
pub(super) fn push(producer: &mut Producer, partition: &TopicPartition, entries: &[Entry]) {
    for batch in batches(entries) {
        producer.push(partition, batch);
    }
}

/// Waits until the brokers have acknowledged all entries that were pushed.
pub(super) async fn flush(producer: &mut Producer) -> Result {
    for outcome in producer.flush().await {
        outcome.result?;
    }
    Ok(())
}

/// Encodes the entries as record batches of about [`BATCH_BYTES`].
fn batches(entries: &[Entry]) -> Vec<Bytes> {
    let new_builder = || RecordBatchBuilder::new(BatchOptions::default());
    let mut batches = Vec::new();
    let mut builder = new_builder();
    let timestamp = now_ms();

    for entry in entries {
        if builder.estimated_size() > BATCH_BYTES {
            batches.push(builder.build());
            builder = new_builder();
        }

        let headers: Vec<_> = entry
            .headers
            .iter()
            .map(|(name, text)| (*name, Some(text.as_bytes())))
            .collect();
        builder.append_with_headers(timestamp, Some(&entry.key), Some(&entry.value), &headers[..]);
    }

    if builder.record_count() > 0 {
        batches.push(builder.build());
    }
    batches
}

/// Writes to partition 0 of an internal topic, and creates the topic if it is missing.
pub(super) struct Appender<'a> {
    side: &'a Side,
    topic: &'a InternalTopic,
    producer: Option<Producer>,
}

impl<'a> Appender<'a> {
    pub fn new(side: &'a Side, topic: &'a InternalTopic) -> Self {
        let producer = None;
        Self { side, topic, producer }
    }

    /// After an error, the producer is dropped, and the next call starts a new one.
    #[expect(clippy::disallowed_methods, reason = "it writes the mirror's own topics")]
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
