//! Whether retention deletes records right after they were written.
//!
//! Kafka deletes whole segments, the oldest first, in each partition by itself. A segment goes when its newest record
//! has expired, or when the later segments alone exceed `retention.bytes`, by their compressed size. So a record that
//! has not expired keeps those of its segment, and all later ones.

use kt_client::admin::{ConfigResource, IsolationLevel, OffsetSpec, ResourceType};
use kt_client::producer::KeyPlacement;
use kt_common::command::Command;
use kt_common::harm::{Harm, HarmId};
use kt_common::time::short_duration;
use kt_formats::TopicPartition;
use kt_formats::record::Compression;
use kt_java::lang::now_ms;

use super::topic::{Facts, Lookup, TargetTopic};
use super::{Limits, Note, Outline};
use crate::configs::changes::AlterConfigs;
use crate::plan;
use crate::topics::description::partition_sizes;

/// So much of the records shows how well they compress. It is about one batch.
const SAMPLE_BYTES: usize = 64 * 1024;

/// The default of `log.retention.check.interval.ms`.
const CHECK_INTERVAL_MS: i64 = 5 * 60 * 1000;

pub(super) const RETENTION_MS: &str = "retention.ms";
const RETENTION_BYTES: &str = "retention.bytes";

/// What becomes of the expired records of a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Fate {
    #[default]
    NoRecords,
    /// All records have expired, but a newer one can still join their segment.
    Expired {
        first_ms: i64,
    },
    /// A segment with only expired records is closed.
    Deleted,
    Kept,
}

#[derive(Clone, Copy, Debug, Default)]
struct Log {
    bytes: u64,
    /// The size that the partition had before the write. It is 0 unless it has been looked up.
    earlier_bytes: u64,
    fate: Fate,
    /// Whether the cluster has been asked for a record that has not expired.
    is_looked_up: bool,
}

/// A model of the partitions' logs, to which a writer adds its records before it sends them.
#[derive(Debug)]
pub(super) struct Retention {
    limits: Limits,
    compression: Compression,
    key_placement: KeyPlacement,
    logs: Vec<Log>,
    /// The size of the records that the producer may put into any partition.
    unplaced_bytes: u64,
    sample: Vec<u8>,
    /// The size of the records in the log, as a share of their own. It is measured once they could exceed the limit.
    stored_share: Option<f64>,
}

impl Retention {
    pub fn add<'a>(&mut self, records: impl IntoIterator<Item = Outline<'a>>) {
        let now_ms = now_ms();

        for record in records {
            self.add_record(record, now_ms);
        }
    }

    fn add_record(&mut self, record: Outline<'_>, now_ms: i64) {
        let key = record.key.unwrap_or_default();
        let bytes = record.bytes();
        let timestamp = record.timestamp.unwrap_or(now_ms);
        let has_expired = self.limits.has_expired(timestamp, now_ms);
        let next_check_ms = now_ms + self.limits.retention_ms.map_or(0, time_to_next_check_ms);
        let outlives_next_check = !self.limits.has_expired(timestamp, next_check_ms);

        if self.sample.len() < SAMPLE_BYTES {
            self.sample.extend(key.iter().chain(record.value).take(SAMPLE_BYTES));
        }

        // Without the topic's configs, nothing says that a newer record shares the segment.
        if has_expired && self.limits.is_assumed {
            self.logs[0].fate = Fate::Deleted;
        }

        let by_key = self.key_placement.partition(record.key, self.logs.len());
        let number = match (record.partition, by_key) {
            (Some(number), _) => usize::try_from(number).unwrap_or(usize::MAX),
            (None, _) if self.logs.len() == 1 => 0,
            (None, Some(number)) => number,
            (None, None) => return self.add_unplaced(bytes, has_expired),
        };
        let Some(log) = self.logs.get_mut(number) else { return };

        log.fate = match log.fate {
            Fate::NoRecords if has_expired => Fate::Expired { first_ms: timestamp },
            Fate::Expired { first_ms } if timestamp - first_ms > self.limits.segment_ms => Fate::Deleted,
            Fate::Expired { .. } if log.bytes + bytes > self.limits.segment_bytes => Fate::Deleted,
            Fate::NoRecords | Fate::Expired { .. } if outlives_next_check => Fate::Kept,
            fate => fate,
        };
        log.bytes += bytes;
    }

    /// Any partition may get such a record, and no newer one.
    fn add_unplaced(&mut self, bytes: u64, has_expired: bool) {
        self.unplaced_bytes += bytes;

        if has_expired {
            for log in self.logs.iter_mut().filter(|log| log.fate != Fate::Kept) {
                log.fate = Fate::Deleted;
            }
        }
    }

    /// Whether later records could still keep all expired ones.
    pub fn can_be_kept(&self) -> bool {
        self.logs.iter().all(|log| log.fate != Fate::Deleted)
    }

    /// Whether the records of one partition exceed `retention.bytes` by all that fits into their first segment.
    pub fn is_too_large(&mut self) -> bool {
        // A segment is closed when the next batch does not fit, so it may lack that much.
        let batch_bytes = self.limits.max_message_bytes.unwrap_or(0) as u64;
        let segment_bytes = self.limits.segment_bytes - batch_bytes.min(self.limits.segment_bytes / 2);
        let whole_segment_bytes = self.limits.segment_bytes.max(1);

        // Earlier records that go are no harm, but the new ones in their segment go with them.
        self.exceeds_limit_by(|log| segment_bytes.saturating_sub(log.earlier_bytes % whole_segment_bytes))
    }

    fn exceeds_limit_by(&mut self, margin_bytes: impl Fn(&Log) -> u64) -> bool {
        let Some(limit) = self.limits.retention_bytes.map(i64::unsigned_abs) else {
            return false;
        };
        let unplaced_bytes = self.unplaced_bytes / self.logs.len() as u64;

        for log in &self.logs {
            let bytes = log.bytes + unplaced_bytes;
            let kept_bytes = limit.saturating_add(margin_bytes(log));
            if bytes <= kept_bytes {
                continue;
            }

            let share = self
                .stored_share
                .get_or_insert_with(|| stored_share(&self.sample, self.compression).unwrap_or(1.0));
            if bytes as f64 * *share > kept_bytes as f64 {
                return true;
            }
        }
        false
    }
}

impl Log {
    fn is_at_risk(&self) -> bool {
        matches!(self.fate, Fate::Expired { .. } | Fate::Deleted)
    }
}

impl TargetTopic {
    /// Returns a model without any records.
    pub fn retention(&self, facts: Facts) -> Retention {
        Retention {
            limits: facts.limits,
            compression: facts.limits.compression.unwrap_or(self.compression()),
            key_placement: self.key_placement(),
            logs: vec![Log::default(); facts.partitions.max(1)],
            unplaced_bytes: 0,
            sample: Vec::new(),
            stored_share: None,
        }
    }

    /// Checks the records against `retention.ms`. A topic that the writer has created is made to keep them.
    pub async fn check_age(&mut self, retention: &mut Retention) -> Option<Harm> {
        let retention_ms = retention.limits.retention_ms?;

        if !self.is_created && !retention.limits.is_assumed {
            self.find_unexpired(retention, retention_ms).await;
        }
        if !retention.logs.iter().any(Log::is_at_risk) {
            return None;
        }

        let harm = self.expire(retention_ms, retention.limits.is_assumed).await;
        if harm.is_none() {
            retention.limits.retention_ms = None;
        }
        harm
    }

    /// Adds the sizes that the partitions have, if they matter for [`Self::check_size`]. Call it only before the first
    /// record is sent, because the sizes would include that.
    pub async fn add_earlier_records(&mut self, retention: &mut Retention) {
        if self.is_created || !retention.exceeds_limit_by(|_| 0) || retention.is_too_large() {
            return;
        }
        let Ok(admin) = self.admin().await else { return };

        let sizes = partition_sizes(&admin).await;
        for (number, log) in (0..).zip(&mut retention.logs) {
            let size = sizes.get(&TopicPartition::new(self.topic.as_str(), number));
            log.earlier_bytes = size.map_or(0, |size| size.unsigned_abs());
        }
    }

    /// Checks the records against `retention.bytes`. A topic that the writer has created is made to keep them.
    pub async fn check_size(&mut self, retention: &mut Retention) -> Option<Harm> {
        if !retention.is_too_large() {
            return None;
        }

        if self.lift(RETENTION_BYTES).await {
            retention.limits.retention_bytes = None;
            return None;
        }

        let effect = format!(
            "the records exceed the retention.bytes of topic {} ({} for each partition), so Kafka would delete the \
             first of them",
            self.topic, retention.limits.retention_bytes?
        );
        Some(self.harm_of_limit(HarmId::OVER_RETENTION, effect, RETENTION_BYTES))
    }

    fn harm_of_limit(&self, id: HarmId, effect: String, config: &str) -> Harm {
        let command = Command::new("configs set")
            .word(&self.topic)
            .word(format!("{config}=-1"));

        Harm::new(id, effect, "let the topic keep them").with_command(command)
    }

    async fn expire(&mut self, retention_ms: i64, is_assumed: bool) -> Option<Harm> {
        if is_assumed {
            return Some(Harm::new(
                HarmId::EXPIRED_RECORDS,
                format!(
                    "the retention.ms of topic {} cannot be read, and records are older than Kafka's default ({}), so \
                     Kafka may delete them at its next check",
                    self.topic,
                    short_duration(retention_ms)
                ),
                "ask for DescribeConfigs on the topic, or have its owner confirm that it keeps such records",
            ));
        }
        if self.lift(RETENTION_MS).await {
            return None;
        }

        let effect = format!(
            "records are older than the retention.ms of topic {} ({}), so Kafka would delete them at its next check",
            self.topic,
            short_duration(retention_ms)
        );
        Some(self.harm_of_limit(HarmId::EXPIRED_RECORDS, effect, RETENTION_MS))
    }

    /// Finds the partitions in which an earlier record keeps the new ones, because it outlives Kafka's next check.
    async fn find_unexpired(&mut self, retention: &mut Retention, retention_ms: i64) {
        let margin_ms = time_to_next_check_ms(retention_ms);
        let unexpired = OffsetSpec::Timestamp((now_ms() - retention_ms + margin_ms).max(0));

        let mut lookups = Vec::new();
        for (number, log) in (0..).zip(&mut retention.logs) {
            if log.is_at_risk() && !log.is_looked_up {
                log.is_looked_up = true;
                lookups.push((TopicPartition::new(self.topic.as_str(), number), unexpired));
            }
        }
        if lookups.is_empty() {
            return;
        }
        let Ok(admin) = self.admin().await else { return };

        for (partition, found) in admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
            if found.is_ok_and(|found| found.offset >= 0) {
                retention.logs[partition.partition.unsigned_abs() as usize].fate = Fate::Kept;
            }
        }
    }

    /// Removes a limit from a topic that the writer has created, and returns whether that holds.
    async fn lift(&mut self, config: &'static str) -> bool {
        if !self.is_created {
            return false;
        }
        let Ok(admin) = self.admin_for_plans().await else {
            return false;
        };

        let resource = ConfigResource::new(ResourceType::Topic, &self.topic);
        if plan::apply(&admin, AlterConfigs::new(resource).set(config, "-1"))
            .await
            .is_err()
        {
            return false;
        }

        if let Lookup::Done(Some(facts)) = &mut self.lookup {
            match config {
                RETENTION_MS => facts.limits.retention_ms = None,
                _ => facts.limits.retention_bytes = None,
            }
        }

        let topic = self.topic.clone();
        self.report(Note::KeepsRecords { topic, config });
        true
    }
}

/// With a very short retention, even a new record expires before the next check, as the topic's owner intends.
fn time_to_next_check_ms(retention_ms: i64) -> i64 {
    CHECK_INTERVAL_MS.min(retention_ms / 2)
}

fn stored_share(sample: &[u8], compression: Compression) -> Option<f64> {
    let mut compressed = Vec::new();
    compression.compress(sample, None, &mut compressed).ok()?;

    (!sample.is_empty()).then(|| compressed.len() as f64 / sample.len() as f64)
}
