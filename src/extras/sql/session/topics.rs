//! The topics that statements create.

use kt_changes::writes::{Limits, WriteGate, Writer};
use kt_client::admin::{ConfigEntry, ConfigResource, ConfigSource, DescribeConfigsOptions, ResourceType};
use kt_common::command::Command;
use kt_common::harm::{Harm, HarmId};
use kt_records::storage::{Topic, describe_new};

use super::{Session, Writing};
use crate::error::{Error, Result, refuse};
use crate::follow::state;
use crate::syntax::create::With;

const CLEANUP_POLICY: &str = "cleanup.policy";
const RETENTION_MS: &str = "retention.ms";
const RETENTION_BYTES: &str = "retention.bytes";
const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
const UNLIMITED: i64 = -1;

/// The configs of a topic that exists.
struct Configs(Vec<ConfigEntry>);

impl Configs {
    fn entry(&self, name: &str) -> Option<&ConfigEntry> {
        self.0.iter().find(|entry| entry.name == name)
    }

    fn number(&self, name: &str) -> Option<i64> {
        self.entry(name)?.value.as_deref()?.parse().ok()
    }

    /// `None` for a default of the cluster, which a new topic gets anyway.
    fn overridden(&self, name: &str) -> Option<i64> {
        match self.entry(name)?.source {
            ConfigSource::DynamicTopicConfig => self.number(name),
            _ => None,
        }
    }

    /// A topic that is only compacted keeps its records whatever the limit says.
    fn retention(&self, name: &str) -> Option<i64> {
        match self.entry(CLEANUP_POLICY)?.value.as_deref()?.contains("delete") {
            true => self.overridden(name),
            false => Some(UNLIMITED),
        }
    }
}

pub fn new_topic(name: &str, partitions: i32, replication_factor: i16, is_table: bool) -> Topic {
    let mut topic = Topic {
        name: name.to_owned(),
        partitions,
        replication_factor,
        factor_key: "REPLICAS".to_owned(),
        configs: Vec::new(),
    };

    if is_table {
        set_config(&mut topic, CLEANUP_POLICY, "compact");
    }
    topic
}

fn set_config(topic: &mut Topic, name: &str, value: impl ToString) {
    topic.configs.retain(|(other, _)| other != name);
    topic.configs.push((name.to_owned(), value.to_string()));
}

/// Applies `RETENTION_MS`.
pub fn set_retention(topic: &mut Topic, with: &With, is_table: bool, is_windowed: bool) -> Result {
    let Some(retention_ms) = with.retention_ms else {
        return Ok(());
    };

    if is_table && retention_ms != UNLIMITED {
        if !is_windowed {
            refuse!("RETENTION_MS needs a stream or a windowed table; other tables keep the last row of each key");
        }
        set_config(topic, CLEANUP_POLICY, "compact,delete");
    }
    set_config(topic, RETENTION_MS, retention_ms);
    Ok(())
}

/// Whether the rows have the times in a field of the source, and not its timestamps.
fn has_event_times(writing: &Writing, source: &str) -> bool {
    let mut tables = writing.planned.topics.values();

    tables.any(|table| table.layout.topic == source && table.layout.time_field.is_some())
}

impl Session {
    async fn configs(&self, topic: &str) -> Result<Configs> {
        let resources = [ConfigResource::new(ResourceType::Topic, topic)];
        let admin = self.cluster.admin().await?;

        let mut described = admin
            .describe_configs(&resources, DescribeConfigsOptions::default())
            .await;
        Ok(Configs(described.remove(0).1?))
    }

    /// Returns whether it was missing.
    pub(super) async fn ensure(&self, topic: &Topic, with: &With) -> Result<bool> {
        let admin = self.cluster.admin().await?;
        let was_missing = topic.ensure(admin).await?;

        let partitions = topic.count_partitions(admin).await?;
        if with
            .partitions
            .is_some_and(|asked| usize::try_from(asked) != Ok(partitions))
        {
            self.warn(&format!(
                "PARTITIONS has no effect: topic {} exists, and has {partitions}",
                topic.name
            ));
        }
        if !was_missing {
            self.check_retention(&topic.name, with).await?;
        }
        Ok(was_missing)
    }

    /// A statement does not change the retention of a topic that exists.
    pub(super) async fn check_retention(&self, topic: &str, with: &With) -> Result {
        let Some(asked) = with.retention_ms else {
            return Ok(());
        };
        let Ok(configs) = self.configs(topic).await else {
            return Ok(());
        };
        let Some(actual) = configs.number(RETENTION_MS).filter(|actual| *actual != asked) else {
            return Ok(());
        };

        let effect = format!("RETENTION_MS has no effect: topic {topic} exists, and has {RETENTION_MS}={actual}");
        let limit = Limits::of_entries(&configs.0).retention_ms;
        if !limit.is_some_and(|limit| asked < 0 || limit < asked) {
            self.warn(&effect);
            return Ok(());
        }

        let command = Command::new("configs set")
            .word(topic)
            .word(format!("{RETENTION_MS}={asked}"));
        let harm = Harm::new(
            HarmId::DIFFERENT_TOPIC,
            format!("{effect}, which deletes rows sooner"),
            "let the topic keep them",
        );
        Ok(self.options.consent.permit(harm.with_command(command))?)
    }

    /// The gate for the rows that go to a topic, which exists.
    pub(super) async fn gate(&self, topic: &str, writer: Writer) -> Result<WriteGate> {
        let writer = Writer {
            has_found_topic: true,
            ..writer
        };
        let admin = self.cluster.admin().await?;

        Ok(WriteGate::new(admin, topic, writer, self.options.consent.clone()))
    }

    /// Whether the retention of a job's target can delete only what is meant to go.
    pub(super) async fn expects_expiry(&self, writing: &Writing, source: &str) -> Result<bool> {
        if writing.with.retention_ms.is_some_and(|asked| asked >= 0) {
            return Ok(true);
        }
        if has_event_times(writing, source) {
            return Ok(false);
        }

        let admin = self.cluster.admin().await?;
        let (of_source, of_target) = tokio::join!(
            Limits::of_topic(admin, source),
            Limits::of_topic(admin, &writing.target.topic)
        );

        // Kafka deletes whole segments, so a source also has records that are somewhat older than its retention.
        let source_ms = of_source
            .filter(|limits| !limits.is_assumed)
            .and_then(|limits| limits.retention_ms);
        let target_ms = of_target.and_then(|limits| limits.retention_ms);

        Ok(source_ms
            .zip(target_ms)
            .is_some_and(|(source_ms, target_ms)| source_ms <= target_ms))
    }

    /// Creates a job's target if it is missing, and returns whether it was, and its replication factor.
    ///
    /// Rows keep the timestamps of their records, so a target with a shorter retention than its source would delete the
    /// old ones at once.
    pub(super) async fn ensure_target(&self, writing: &Writing, source: &str) -> Result<(bool, i16)> {
        let Writing { target, with, .. } = writing;
        let admin = self.cluster.admin().await?;
        let source_partitions = describe_new(admin, &[source.to_owned()]).await?.remove(0).partitions;

        let source_count = i32::try_from(source_partitions.len()).unwrap_or(1);
        let source_replicas = source_partitions.first().map(|partition| partition.replicas.len());
        let replicas = with.replicas.or_else(|| source_replicas?.try_into().ok()).unwrap_or(-1);
        let partitions = with.partitions.unwrap_or(source_count);
        let mut topic = new_topic(&target.topic, partitions, replicas, target.is_table);

        let inherited = self.inherit_limits(&mut topic, writing, source, source_count).await;
        if let Err(e @ Error::Passing(_)) = &inherited {
            return Err(e.clone());
        }

        // The source's retention says nothing about the times in its fields.
        let has_event_times = has_event_times(writing, source);
        if has_event_times && !target.is_table {
            set_config(&mut topic, RETENTION_MS, UNLIMITED);
        }
        set_retention(&mut topic, with, target.is_table, target.window_ms.is_some())?;

        let is_new = self.ensure(&topic, with).await?;
        let has_chosen = is_new && !target.is_table && with.retention_ms.is_none();
        if has_chosen && has_event_times {
            self.warn(&format!(
                "topic {} keeps its rows for ever, because their times may be old; set a limit with RETENTION_MS",
                target.topic
            ));
        } else if has_chosen && let Err(e) = inherited {
            self.warn(&format!(
                "topic {} has the cluster's default retention, because the configs of its sources cannot be read: {e}",
                target.topic
            ));
        }
        Ok((is_new, replicas))
    }

    async fn inherit_limits(&self, topic: &mut Topic, writing: &Writing, source: &str, source_count: i32) -> Result {
        let configs = self.configs(source).await?;
        if !writing.target.is_table {
            if let Some(ms) = configs.retention(RETENTION_MS) {
                set_config(topic, RETENTION_MS, ms);
            }

            // The limit is that of each partition.
            let share = |bytes: i64| bytes.saturating_mul(source_count.into()) / i64::from(topic.partitions);
            if let Some(bytes) = configs.retention(RETENTION_BYTES) {
                let bytes = if bytes > 0 { share(bytes) } else { bytes };
                set_config(topic, RETENTION_BYTES, bytes);
            }
        }

        // A row can have the fields of a joined table, too.
        let mut all = vec![configs];
        for table in writing
            .planned
            .topics
            .values()
            .filter(|table| table.layout.topic != source)
        {
            all.push(self.configs(&table.layout.topic).await?);
        }

        let is_overridden = all
            .iter()
            .any(|configs| configs.overridden(MAX_MESSAGE_BYTES).is_some());
        let max_message_bytes = all.iter().filter_map(|configs| configs.number(MAX_MESSAGE_BYTES)).max();
        if is_overridden && let Some(bytes) = max_message_bytes {
            set_config(topic, MAX_MESSAGE_BYTES, bytes);
        }
        Ok(())
    }

    /// Returns whether the job has one. A job without aggregates can run on its group's offsets alone.
    pub(super) async fn ensure_state_topic(&self, group: &str, replicas: i16, has_aggregates: bool) -> Result<bool> {
        let mut topic = new_topic(&state::topic(group), 1, replicas, true);
        // Each start reads the topic, and compaction skips its newest segment.
        set_config(&mut topic, "segment.bytes", 100 << 20);

        match self.ensure(&topic, &With::default()).await {
            Ok(_) => Ok(true),
            Err(e) if has_aggregates || matches!(e, Error::Passing(_)) => Err(e),
            Err(e) => {
                self.warn(&format!(
                    "without its state topic, the job writes all rows again if the offsets of group {group} expire: {e}"
                ));
                Ok(false)
            }
        }
    }
}
