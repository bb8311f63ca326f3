//! Lets a worker change the records of a connector, and the topics that they go to.

use std::collections::HashMap;
use std::sync::Arc;

use kt_client::admin::{Admin, ResourceType};
use kt_formats::TopicPartition;
use kt_formats::record::{Batch, BatchOptions, RecordBatchBuilder};
use kt_ops::storage::Topic;

use super::survey::Mirrored;
use super::{Flow, Hooks};
use crate::cluster::prepare::{DEFAULT_MAX_BYTES, MAX_BYTES};
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::transfer::source::Load;

/// Looking up so many topics again is better than keeping those of every day.
const MAX_ROUTES: usize = 10_000;

/// What has become of a load: parts that follow each other, each for one topic. Records keep their offsets.
#[derive(Debug)]
pub struct Rewritten {
    parts: Vec<(Arc<str>, Load)>,
    /// The batch that is being built for the last part, and the offset that would follow in it.
    open: Option<(RecordBatchBuilder, i64)>,
    /// That of the record at hand.
    offset: i64,
}

impl Rewritten {
    /// Returns at least one part.
    pub(super) fn of(hooks: &dyn Hooks, to: &TopicPartition, load: &Load) -> Result<Vec<(Arc<str>, Load)>> {
        let empty = Load {
            partition: load.partition.clone(),
            topic_id: load.topic_id,
            offsets: load.offsets.clone(),
            batches: Vec::new(),
        };
        let mut all = Self {
            parts: vec![(to.topic.clone(), empty)],
            open: None,
            offset: 0,
        };
        for bytes in &load.batches {
            let batch = Batch::parse(bytes)?.ok_or_else(|| refused("a batch is truncated"))?;
            let mut records = batch.records()?;
            while let Some(record) = records.next() {
                let record = record?;
                if load.offsets.contains(&record.offset) {
                    all.offset = record.offset;
                    hooks.rewrite(to, &record, &mut all)?;
                }
            }
        }
        all.close();
        Ok(all.parts)
    }

    fn close(&mut self) {
        if let Some(((builder, _), (_, load))) = self.open.take().zip(self.parts.last_mut()) {
            load.batches.push(builder.build());
        }
    }

    /// The batch to which the record at hand must be appended, once, to go to a topic.
    pub fn batch_for(&mut self, topic: &Arc<str>) -> &mut RecordBatchBuilder {
        let (base_offset, last) = (self.offset, self.parts.len() - 1);
        let turns = self.parts[last].0 != *topic;
        if turns || self.open.as_ref().is_some_and(|(_, next)| *next != base_offset) {
            self.close();
        }
        let (name, load) = &mut self.parts[last];
        if turns && load.batches.is_empty() {
            *name = topic.clone();
        } else if turns {
            let rest = Load {
                partition: load.partition.clone(),
                topic_id: load.topic_id,
                offsets: base_offset..std::mem::replace(&mut load.offsets.end, base_offset),
                batches: Vec::new(),
            };
            self.parts.push((topic.clone(), rest));
        }
        let options = BatchOptions {
            base_offset,
            ..BatchOptions::default()
        };
        let (builder, next) = self.open.get_or_insert_with(|| (RecordBatchBuilder::new(options), 0));
        *next = base_offset + 1;
        builder
    }
}

/// The topics that transforms have chosen, each with the number of its partitions and the largest batch that it takes.
#[derive(Default)]
pub(super) struct Detours(HashMap<Arc<str>, (usize, usize)>);

impl Detours {
    /// Creates the topic if it is missing. Returns the size of the largest batch that it takes.
    pub async fn prepare(
        &mut self,
        (flow, hooks, target): (&Flow, &dyn Hooks, &Admin),
        from: &Mirrored,
        to: &TopicPartition,
    ) -> Result<usize> {
        let has_it = |count: usize| usize::try_from(to.partition).is_ok_and(|number| number < count);
        if let Some((_, limit)) = self.0.get(&to.topic).filter(|(count, _)| has_it(*count)) {
            return Ok(*limit);
        }
        let larger = (from.limit > DEFAULT_MAX_BYTES).then(|| (MAX_BYTES.to_owned(), from.limit.to_string()));
        let topic = hooks.new_topic(&to.topic)?.unwrap_or_else(|| Topic {
            name: to.topic.to_string(),
            partitions: from.partitions,
            replication_factor: flow.replication_factor,
            factor_key: "replication.factor".into(),
            configs: Vec::from_iter(larger),
        });
        topic.ensure(target).await?;
        let count = topic.count_partitions(target).await?;
        if !has_it(count) {
            return Err(refused(format!(
                "a transform sends records of {} to partition {to}, which does not exist; give that topic {} partitions",
                from.name, from.partitions
            )));
        }
        // Whoever may write to a topic may not see its configs.
        let configs = survey::configs(target, ResourceType::Topic, &[topic.name]).await;
        let configs = configs.into_iter().flatten().next().unwrap_or_default();
        let limit = survey::setting(&configs, MAX_BYTES).and_then(|bytes| bytes.parse().ok());
        if self.0.len() >= MAX_ROUTES {
            self.0.clear();
        }
        let limit = limit.unwrap_or(from.limit);
        self.0.insert(to.topic.clone(), (count, limit));
        Ok(limit)
    }
}
