//! Loads a backup into a new cluster, with the original offsets of its records.
//!
//! A producer cannot choose offsets, so the batches bypass the produce API: the caller appends them to the brokers'
//! logs, through [`Logs`]. Because the offsets stay the same, those of groups need no translation.

use std::collections::{BTreeSet, HashMap};

use bytes::Bytes;
use kt_changes::groups::Kind;
use kt_client::admin::{Admin, NewTopic};
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_formats::{TopicPartition, boxed};

use crate::Watcher;
use crate::accounting::shortfall::Shortfall;
use crate::backup::Backup;
use crate::cluster::configs::{is_never_copied, restricts_writes};
use crate::cluster::groups::{self, Offsets};
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Source, Step};

/// Restored topics get these configs, because retention would delete the old records that the user wants to look at.
const UNLIMITED_RETENTION: [(&str, &str); 2] = [("retention.ms", "-1"), ("retention.bytes", "-1")];

/// The logs of the new cluster.
pub trait Logs {
    /// Lets an empty log start at an offset.
    ///
    /// # Errors
    /// The log cannot be written.
    fn begin(&self, partition: &TopicPartition, offset: i64) -> Result<(), String>;

    /// Appends a batch with the offsets that it has.
    ///
    /// # Errors
    /// The log cannot be written.
    fn append(&self, partition: &TopicPartition, batch: Bytes) -> Result<(), String>;
}

/// A backup that is about to be loaded, with all its topics.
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
        let mut shortfalls = self.write_logs(logs, watcher).await?;

        for kind in [Kind::Consumer, Kind::Share] {
            let is_dry_run = false;
            let problems = groups::set(admin, kind, self.group_offsets(kind), is_dry_run).await?;
            shortfalls.extend(problems.into_iter().map(Shortfall::Groups));
        }
        Ok(shortfalls)
    }

    async fn create_topics(&self, admin: &Admin) -> Result {
        let Some(first) = self.topics.first() else {
            return Ok(());
        };
        let known_configs = survey::config_names(admin, &first.name).await.unwrap_or_default();

        for topic in &self.topics {
            let new_topic = self.new_topic(topic, &known_configs);
            let (name, created) = admin.create_topics(&[new_topic], false).await.remove(0);
            created.map_err(|e| e.about(format_args!("topic {name}")))?;
        }

        // Wait until every partition reports its offsets, which shows that its log exists.
        let names = self.backup.topics();
        let described: Vec<_> = survey::describe_new(admin, &names)
            .await?
            .into_iter()
            .map(Some)
            .collect();
        survey::copies(admin, &names, &described).await?;
        Ok(())
    }

    fn new_topic(&self, topic: &Topic, known_configs: &BTreeSet<String>) -> NewTopic {
        let mut configs = topic.configs.clone().unwrap_or_default();
        configs.retain(|key, _| known_configs.contains(key) && !is_never_copied(key) && !restricts_writes(key));
        configs.extend(UNLIMITED_RETENTION.map(|(key, value)| (key.to_owned(), value.to_owned())));

        // Only a compacted topic has a retention time for tombstones.
        let was_compacted = self.backup.facts(&topic.name).tombstone_ms().is_some();
        if was_compacted || topic.name == crate::SCHEMAS_TOPIC {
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
    }

    /// Appends all batches of the backup to the logs. Returns what the backup lacks.
    async fn write_logs(&self, logs: &dyn Logs, watcher: &dyn Watcher) -> Result<Vec<Shortfall>> {
        let mut ranges = Vec::new();
        let mut shortfalls = Vec::new();
        let mut log_ends = HashMap::new();

        for partition in SourcePartition::all(&self.topics) {
            let name = partition.named(&self.topics);
            let offsets = partition.offsets(&self.topics);

            logs.begin(&name, offsets.start).map_err(refused)?;
            shortfalls.extend(self.backup.gaps(&name, 0));
            log_ends.insert(partition, offsets.start);
            ranges.push(OffsetRange { partition, offsets });
        }

        let mut scan = Source::from(self.backup.clone()).scan(&ranges, &self.topics)?;
        loop {
            match scan.next().await? {
                Step::FetchedBatches(fetched) => {
                    if let Some(last) = fetched.parsed().last() {
                        log_ends.insert(scan.source_partition(&fetched.partition), last.header.next_offset());
                    }
                    for batch in fetched.batches {
                        logs.append(&fetched.partition, batch).map_err(refused)?;
                    }
                    watcher.advance(fetched.offsets.end.abs_diff(fetched.offsets.start));
                }
                Step::Damaged(damage) => shortfalls.push(Shortfall::DamagedSource(damage)),
                Step::Missing(_) | Step::Changed(_) => {}
                Step::End => break,
            }
        }

        // A backup has no transaction markers, so a log may end before the offset that groups have committed.
        for OffsetRange { partition, offsets } in &ranges {
            if log_ends[partition] < offsets.end {
                let batch = empty_batch_before(offsets.end);
                logs.append(&partition.named(&self.topics), batch).map_err(refused)?;
            }
        }
        Ok(shortfalls)
    }

    /// Returns the committed offsets of all groups of one kind, capped at the end of each partition.
    fn group_offsets(&self, kind: Kind) -> Offsets {
        let mut by_group = Offsets::new();
        for topic in &self.topics {
            let facts = self.backup.facts(&topic.name);

            for (number, offsets) in (0..).zip(&topic.partitions) {
                let commits = groups::commits(topic, &facts, number);
                for commit in commits.iter().filter(|commit| commit.kind == kind) {
                    let partition = TopicPartition::new(topic.name.as_str(), number);
                    let offset = commit.offset.min(offsets.end);
                    by_group
                        .entry(commit.group.to_owned())
                        .or_default()
                        .push((partition, offset));
                }
            }
        }
        by_group
    }
}

/// Builds a batch without records, like those that compaction leaves. Appending it makes a log end at `end_offset`.
fn empty_batch_before(end_offset: i64) -> Bytes {
    let empty = RecordBatchBuilder::new(BatchOptions {
        base_offset: end_offset - 1,
        ..BatchOptions::default()
    });
    let last_offset_delta = 0;
    empty.build_ending_at(last_offset_delta)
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
    /// The registry rejects a schema, or a change of its mode.
    pub fn import_schemas(&self, registry: &kt_schemas::client::Client) -> Result {
        use crate::registry::{Mode, Registrar};

        registry.force_mode("IMPORT")?;

        let source = Source::from(self.backup.clone());
        let mut registrar = Registrar::new(registry, None, Mode::Import);
        for topic in &self.topics {
            let (name, catalog) = source.catalog(topic);
            registrar.register_missing(&catalog, &name, &topic.name, &mut Vec::new())?;
        }

        Ok(registry.force_mode("READWRITE")?)
    }
}
