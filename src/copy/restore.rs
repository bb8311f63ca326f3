//! Puts a backup into a new cluster with its original offsets. No producer can choose those, so the caller writes the logs.

use std::collections::HashMap;

use bytes::Bytes;
use kt_client::admin::{Admin, NewTopic};
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_formats::{TopicPartition, boxed};
use kt_ops::groups::Kind;

use crate::accounting::shortfall::Shortfall;
use crate::backup::Backup;
use crate::cluster::groups::{self, Offsets};
use crate::cluster::prepare::stays_behind;
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::transfer::read_loop::Watcher;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Source, Step};

/// Retention would delete the very records that somebody wants to look at.
const KEEPING: [(&str, &str); 2] = [("retention.ms", "-1"), ("retention.bytes", "-1")];

/// The logs of the new cluster.
pub trait Logs {
    /// Lets an empty log start at an offset.
    ///
    /// # Errors
    /// The log cannot be written.
    fn begin(&self, partition: &TopicPartition, offset: i64) -> Result<(), String>;

    /// # Errors
    /// The same.
    fn append(&self, partition: &TopicPartition, batch: Bytes) -> Result<(), String>;
}

#[derive(Debug)]
pub struct Restore {
    backup: Backup,
    topics: Vec<Topic>,
}

impl Restore {
    pub fn new(backup: Backup) -> Self {
        let topics = backup
            .topics()
            .iter()
            .filter_map(|name| backup.topic(name).ok())
            .collect();
        Self { backup, topics }
    }

    /// The number of offsets to read.
    pub fn offsets(&self) -> u64 {
        self.topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|offsets| offsets.end.abs_diff(offsets.start))
            .sum()
    }

    /// Creates the topics with their records and groups. Returns what is missing.
    ///
    /// # Errors
    /// The backup cannot be read, or the cluster cannot take it.
    #[boxed(?Send)]
    pub async fn fill(&self, admin: &Admin, logs: &dyn Logs, watcher: &dyn Watcher) -> Result<Vec<Shortfall>> {
        self.create_topics(admin).await?;
        let mut gaps = self.write_logs(logs, watcher).await?;
        for kind in [Kind::Consumer, Kind::Share] {
            gaps.extend(
                groups::set(admin, kind, self.groups(kind), false)
                    .await?
                    .into_iter()
                    .map(Shortfall::Groups),
            );
        }
        Ok(gaps)
    }

    async fn create_topics(&self, admin: &Admin) -> Result {
        let Some(any) = self.topics.first() else { return Ok(()) };
        let known = survey::config_names(admin, &any.name).await.unwrap_or_default();
        let new_topic = |topic: &Topic| {
            let mut configs = topic.configs.clone().unwrap_or_default();
            configs.retain(|key, _| known.contains(key) && !stays_behind(key));
            configs.extend(KEEPING.map(|(key, value)| (key.to_owned(), value.to_owned())));
            if self.backup.facts(&topic.name).tombstone_ms().is_some() || topic.name == crate::SCHEMAS_TOPIC {
                configs
                    .entry("cleanup.policy".to_owned())
                    .or_insert("compact".to_owned());
            }
            NewTopic {
                name: topic.name.clone(),
                partitions: topic.partitions.len().try_into().ok(),
                configs: configs.into_iter().collect(),
                ..NewTopic::default()
            }
        };
        for topic in &self.topics {
            let (name, created) = admin.create_topics(&[new_topic(topic)], false).await.remove(0);
            created.map_err(|e| e.about(format_args!("topic {name}")))?;
        }
        // A partition that tells its offsets has its log.
        let names = self.backup.topics();
        let described = Vec::from_iter(survey::describe_new(admin, &names).await?.into_iter().map(Some));
        survey::copies(admin, &names, &described).await.map(drop)
    }

    async fn write_logs(&self, logs: &dyn Logs, watcher: &dyn Watcher) -> Result<Vec<Shortfall>> {
        let mut ranges = Vec::new();
        let mut gaps = Vec::new();
        let mut ends = HashMap::new();

        for own in SourcePartition::all(&self.topics) {
            let (partition, offsets) = (own.named(&self.topics), own.offsets(&self.topics));
            logs.begin(&partition, offsets.start).map_err(refused)?;
            gaps.extend(self.backup.gaps(&partition, 0));
            ends.insert(own, offsets.start);
            ranges.push(OffsetRange {
                partition: own,
                offsets,
            });
        }
        let mut scan = Source::from(self.backup.clone()).scan(&ranges, &self.topics)?;
        loop {
            match scan.next().await? {
                Step::Load(load) => {
                    ends.extend(
                        load.parsed()
                            .last()
                            .map(|last| (scan.own(&load.partition), last.header.next_offset())),
                    );
                    load.batches
                        .into_iter()
                        .try_for_each(|batch| logs.append(&load.partition, batch))
                        .map_err(refused)?;
                    watcher.advance(load.offsets.end.abs_diff(load.offsets.start));
                }
                Step::Damaged(damage) => gaps.push(Shortfall::DamagedSource(damage)),
                Step::Missing(_) | Step::Changed(_) => {}
                Step::End => break,
            }
        }
        // Groups stand after the last marker of a transaction. An empty batch keeps that end, as after compaction.
        for OffsetRange { partition, offsets } in
            ranges.iter().filter(|range| ends[&range.partition] < range.offsets.end)
        {
            let empty = RecordBatchBuilder::new(BatchOptions {
                base_offset: offsets.end - 1,
                ..BatchOptions::default()
            });
            logs.append(&partition.named(&self.topics), empty.build_ending_at(0))
                .map_err(refused)?;
        }
        Ok(gaps)
    }

    fn groups(&self, kind: Kind) -> Offsets {
        let mut all = Offsets::new();
        for topic in &self.topics {
            let facts = self.backup.facts(&topic.name);
            for (n, offsets) in (0..).zip(&topic.partitions) {
                for commit in groups::commits(topic, &facts, n)
                    .into_iter()
                    .filter(|commit| commit.kind == kind)
                {
                    let place = (
                        TopicPartition::new(topic.name.as_str(), n),
                        commit.offset.min(offsets.end),
                    );
                    all.entry(commit.group.to_owned()).or_default().push(place);
                }
            }
        }
        all
    }
}

#[cfg(feature = "schemas")]
impl Restore {
    pub fn has_schemas(&self) -> bool {
        self.topics
            .iter()
            .any(|topic| topic.name == crate::SCHEMAS_TOPIC || topic.schemas.iter().flatten().next().is_some())
    }

    /// Gives the new cluster's registry the schemas under their original ids.
    ///
    /// # Errors
    /// It refuses one.
    pub fn import_schemas(&self, registry: &kt_schemas::client::Client) -> Result {
        use crate::registry::{Mode, Registrar};

        registry.force_mode("IMPORT")?;
        let (source, mut registrar) = (
            Source::from(self.backup.clone()),
            Registrar::new(registry, None, Mode::Import),
        );
        for topic in &self.topics {
            let (name, catalog) = source.catalog(topic);
            registrar.place_all(&catalog, [&name, &topic.name], &mut Vec::new())?;
        }
        Ok(registry.force_mode("READWRITE")?)
    }
}
