//! Applies a Kafka Connect worker's converters and transforms to the records that a mirror connector has fetched.
//!
//! A transform may change a record, drop it, or choose its topic. [`Rewritten`] collects the results in their original
//! order, and starts a new *part* whenever the topic changes. For example, if the offsets 10 to 19 are fetched, and
//! only record 14 is sent to topic `b`, the parts are `10..14` for `a`, `14..15` for `b`, and `15..20` for `a`. The
//! parts cover all fetched offsets, so the mirror also moves past the records that were dropped.
//!
//! [`TransformTargets`] creates the topics that transforms choose.

use std::collections::HashMap;
use std::sync::Arc;

use kt_client::admin::{Admin, ResourceType};
use kt_formats::TopicPartition;
use kt_formats::record::{Batch, BatchOptions, RecordBatchBuilder};
use kt_records::storage::Topic;

use super::survey::MirroredTopic;
use super::{Flow, Hooks};
use crate::accounting::ranges::Ranges;
use crate::cluster::configs::{DEFAULT_MAX_BYTES, MAX_BYTES};
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::transfer::source::FetchedBatches;

/// The cache of topics is cleared at this size, because a transform may choose new topics forever, such as one per day.
const MAX_CACHED_TOPICS: usize = 10_000;

/// Collects the transformed records of one fetch of one partition. The records keep their source offsets.
#[derive(Debug)]
pub struct Rewritten {
    /// Consecutive ranges of source offsets, each with the topic that its records go to. This is never empty.
    parts: Vec<BatchesForTopic>,
    /// The batch that is being built for the last part.
    open_batch: Option<OpenBatch>,
    /// The source offset of the record that is being transformed.
    current_offset: i64,
}

/// The batches that a range of source offsets has become, and the topic that they go to.
#[derive(Debug)]
pub(super) struct BatchesForTopic {
    pub target_topic: Arc<str>,
    pub fetched: FetchedBatches,
}

#[derive(Debug)]
struct OpenBatch {
    builder: RecordBatchBuilder,
    /// The offset that the builder gives to the next record.
    next_offset: i64,
}

impl Rewritten {
    /// Transforms the fetched records. They go to `remote`, the partition's counterpart in the target cluster, unless a
    /// transform chooses another topic. Returns at least one part, even if all records are dropped.
    pub(super) fn of(
        hooks: &dyn Hooks,
        remote: &TopicPartition,
        fetched: &FetchedBatches,
    ) -> Result<Vec<BatchesForTopic>> {
        let first_part = FetchedBatches {
            partition: fetched.partition.clone(),
            topic_id: fetched.topic_id,
            offsets: fetched.offsets.clone(),
            batches: Vec::new(),
            in_transactions: Ranges::default(),
        };
        let mut rewritten = Self {
            parts: vec![BatchesForTopic {
                target_topic: remote.topic.clone(),
                fetched: first_part,
            }],
            open_batch: None,
            current_offset: 0,
        };

        for bytes in &fetched.batches {
            let batch = Batch::parse(bytes)?.ok_or_else(|| refused("a batch is truncated"))?;
            let mut records = batch.records()?;
            while let Some(record) = records.next() {
                let record = record?;
                if fetched.offsets.contains(&record.offset) {
                    rewritten.current_offset = record.offset;
                    hooks.rewrite(remote, &record, &mut rewritten)?;
                }
            }
        }

        rewritten.close_batch();
        Ok(rewritten.parts)
    }

    /// Returns the batch that takes the current record to `topic`. The caller must append exactly one record to it.
    pub fn batch_for(&mut self, topic: &Arc<str>) -> &mut RecordBatchBuilder {
        let offset = self.current_offset;
        let last = self.parts.len() - 1;

        // A batch has a single topic and consecutive offsets.
        let changes_topic = self.parts[last].target_topic != *topic;
        let skips_offsets = self
            .open_batch
            .as_ref()
            .is_some_and(|batch| batch.next_offset != offset);
        if changes_topic || skips_offsets {
            self.close_batch();
        }

        if changes_topic {
            self.switch_topic(topic);
        }

        let options = BatchOptions {
            base_offset: offset,
            ..BatchOptions::default()
        };
        let batch = self.open_batch.get_or_insert_with(|| OpenBatch {
            builder: RecordBatchBuilder::new(options),
            next_offset: offset,
        });
        batch.next_offset = offset + 1;
        &mut batch.builder
    }

    /// Sends the records from the current offset on to `topic`.
    fn switch_topic(&mut self, topic: &Arc<str>) {
        let offset = self.current_offset;
        let Some(last) = self.parts.last_mut() else { return };

        if last.fetched.batches.is_empty() {
            // The last part has no records yet, so it can change its topic.
            last.target_topic = topic.clone();
            return;
        }

        // The last part ends at this record, and a new part takes over the rest of its offsets.
        let rest = FetchedBatches {
            partition: last.fetched.partition.clone(),
            topic_id: last.fetched.topic_id,
            offsets: offset..last.fetched.offsets.end,
            batches: Vec::new(),
            in_transactions: Ranges::default(),
        };
        last.fetched.offsets.end = offset;
        self.parts.push(BatchesForTopic {
            target_topic: topic.clone(),
            fetched: rest,
        });
    }

    fn close_batch(&mut self) {
        if let Some(batch) = self.open_batch.take()
            && let Some(last) = self.parts.last_mut()
        {
            last.fetched.batches.push(batch.builder.build());
        }
    }
}

/// A cache of the target's topics that transforms have chosen.
#[derive(Default)]
pub(super) struct TransformTargets {
    limits_by_topic: HashMap<Arc<str>, TopicLimits>,
}

struct TopicLimits {
    partition_count: usize,
    max_batch_bytes: usize,
}

impl TransformTargets {
    /// Creates the topic of `destination` if it is missing. Returns the size of the largest batch that it accepts.
    pub async fn prepare(
        &mut self,
        flow: &Flow,
        hooks: &dyn Hooks,
        target: &Admin,
        source_topic: &MirroredTopic,
        destination: &TopicPartition,
    ) -> Result<usize> {
        let has_destination = |count: usize| usize::try_from(destination.partition).is_ok_and(|number| number < count);
        if let Some(cached) = self.limits_by_topic.get(&destination.topic)
            && has_destination(cached.partition_count)
        {
            return Ok(cached.max_batch_bytes);
        }

        let topic = match hooks.new_topic(&destination.topic)? {
            Some(configured) => configured,
            None => default_topic(flow, source_topic, &destination.topic),
        };
        topic.ensure(target).await?;

        let partition_count = topic.count_partitions(target).await?;
        if !has_destination(partition_count) {
            return Err(refused(format!(
                "a transform sends records of {} to partition {destination}, which does not exist; give that topic {} \
                 partitions",
                source_topic.name, source_topic.partitions
            )));
        }

        // Errors are ignored, because a user who may write to a topic may lack the permission to read its configs.
        let results = survey::configs(target, ResourceType::Topic, &[topic.name]).await;
        let configs = results.into_iter().flatten().next().unwrap_or_default();
        let max_batch_bytes = survey::setting(&configs, MAX_BYTES)
            .and_then(|bytes| bytes.parse().ok())
            .unwrap_or(source_topic.max_batch_bytes);

        if self.limits_by_topic.len() >= MAX_CACHED_TOPICS {
            self.limits_by_topic.clear();
        }
        let limits = TopicLimits {
            partition_count,
            max_batch_bytes,
        };
        self.limits_by_topic.insert(destination.topic.clone(), limits);
        Ok(max_batch_bytes)
    }
}

/// Describes a topic that can take the partitions and the batches of `source_topic`.
fn default_topic(flow: &Flow, source_topic: &MirroredTopic, name: &str) -> Topic {
    let mut configs = Vec::new();
    if source_topic.max_batch_bytes > DEFAULT_MAX_BYTES {
        configs.push((MAX_BYTES.to_owned(), source_topic.max_batch_bytes.to_string()));
    }

    Topic {
        name: name.to_owned(),
        partitions: source_topic.partitions,
        replication_factor: flow.replication_factor,
        factor_key: "replication.factor".into(),
        configs,
    }
}
