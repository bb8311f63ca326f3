//! Whether a job's offsets still hold. A group stores them by the name of the topic, so their metadata has the ids.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use kt_client::admin::{IsolationLevel, OffsetAndMetadata, OffsetSpec};
use kt_client::net::metadata::is_other_topic;
use kt_formats::TopicPartition;
use kt_records::storage::{describe_new, offsets};
use uuid::Uuid;

use super::job::Job;
use crate::error::{Error, Result};

const VERSION: &str = "kt-sql/1";

/// The ids are nil before Kafka 2.8.
#[derive(Clone, Copy, Debug)]
pub struct Topics {
    pub source: Uuid,
    pub target: Target,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Target {
    pub id: Uuid,
    /// Stands in for a nil id: the end offsets add up to at least this. A new topic has fewer.
    pub length: Option<u64>,
}

impl Target {
    fn is_replaced_by(self, now: Self) -> bool {
        let has_shrunk = self.length.zip(now.length).is_some_and(|(then, now)| now < then);
        has_shrunk || is_other_topic(self.id, now.id)
    }
}

impl Topics {
    /// With so many more records in the target.
    pub fn after(mut self, records: usize) -> Self {
        self.target.length = self.target.length.map(|length| length + records as u64);
        self
    }

    pub fn metadata(self) -> String {
        let ids = format!("{VERSION} {} {}", self.source, self.target.id);
        match self.target.length {
            Some(length) => format!("{ids} {length}"),
            None => ids,
        }
    }

    /// `None` for offsets that were reset, or that an earlier kt has committed.
    fn parse(metadata: &str) -> Option<Self> {
        let mut words = metadata.strip_prefix(VERSION)?.strip_prefix(' ')?.split(' ');
        Some(Self {
            source: words.next()?.parse().ok()?,
            target: Target {
                id: words.next()?.parse().ok()?,
                length: words.next().and_then(|length| length.parse().ok()),
            },
        })
    }
}

impl Job {
    pub(super) async fn describe_target(&self) -> Result<Target> {
        let (admin, name) = (self.admin().await?, &self.sink.topic);
        let found = describe_new(admin, &[name.to_string()]).await?.remove(0);
        let mut length = None;
        if found.topic_id.is_nil() {
            let partitions = (0..)
                .take(found.partitions.len())
                .map(|n| TopicPartition::new(name.clone(), n));
            let ends = offsets(admin, partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
            length = Some(ends.values().map(|end| end.unsigned_abs()).sum());
        }
        Ok(Target {
            id: found.topic_id,
            length,
        })
    }

    /// A producer may not notice a new topic, because most brokers take records by its name.
    pub(super) async fn check_target(&self, written: Target) -> Result {
        if written.is_replaced_by(self.describe_target().await?) {
            return Err(Error::Passing(format!(
                "topic {} was deleted and created again",
                self.sink.topic
            )));
        }
        Ok(())
    }

    /// `written` is the topic that has the job's earlier rows.
    pub(super) fn has_lost_target(&self, written: Target, now: Topics) -> bool {
        written.is_replaced_by(now.target) || (written.id.is_nil() && self.is_target_new.load(Ordering::Relaxed))
    }

    pub(super) fn tell_of_new_target(&self) {
        self.warn(&format!(
            "topic {} is not the one that it has written to; writing all rows again",
            self.sink.topic
        ));
    }

    pub(super) fn warn(&self, text: &str) {
        self.following.run.warn(text, || format!("job {}: {text}", self.id));
    }

    /// Where a job without aggregates goes on. It reads the other partitions from their start.
    pub(super) fn valid_offsets(&self, committed: BTreeMap<i32, OffsetAndMetadata>, now: Topics) -> BTreeMap<i32, i64> {
        let (mut valid, skips_the_past) = (BTreeMap::new(), self.following.starts_at_end);
        for (partition, own) in committed {
            let then = Topics::parse(&own.metadata);
            let has_lost_target = self.has_lost_target(then.map(|then| then.target).unwrap_or_default(), now);
            if then.is_some_and(|then| is_other_topic(then.source, now.source)) {
                self.warn(&format!(
                    "topic {} was deleted and created again; reading from the start",
                    self.following.source.layout.topic
                ));
                continue;
            }
            match (has_lost_target, then.is_some(), skips_the_past) {
                // The second is a new job, which has just marked its start.
                (false, ..) | (true, false, true) => {}
                (true, true, false) => {
                    self.tell_of_new_target();
                    continue;
                }
                (true, ..) => self.warn(&format!(
                    "topic {} is new, but the job resumes from its offsets; to start over, \
                     delete group {} and topic {}",
                    self.sink.topic,
                    self.group,
                    super::state::topic(&self.group)
                )),
            }
            valid.insert(partition, own.offset);
        }
        valid
    }
}
