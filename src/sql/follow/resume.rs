//! Whether a job's offsets still hold. A group stores them by the name of the topic, so their metadata has the ids.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use kt_client::admin::OffsetAndMetadata;
use kt_client::net::metadata::is_other_topic;
use uuid::Uuid;

use super::job::Job;

const VERSION: &str = "kt-sql/1";

/// The ids are nil before Kafka 2.8.
#[derive(Clone, Copy, Debug)]
pub struct Topics {
    pub source: Uuid,
    pub target: Uuid,
}

impl Topics {
    pub fn metadata(self) -> String {
        format!("{VERSION} {} {}", self.source, self.target)
    }

    /// `None` for offsets that were reset, or that an earlier kt has committed.
    fn parse(metadata: &str) -> Option<Self> {
        let (source, target) = metadata.strip_prefix(VERSION)?.strip_prefix(' ')?.split_once(' ')?;
        Some(Self {
            source: source.parse().ok()?,
            target: target.parse().ok()?,
        })
    }
}

impl Job {
    /// `written` is the id of the topic that has the job's earlier rows.
    pub(super) fn has_lost_target(&self, written: Uuid, now: Topics) -> bool {
        is_other_topic(written, now.target) || (written.is_nil() && self.is_target_new.load(Ordering::Relaxed))
    }

    pub(super) fn tell_of_new_target(&self) {
        self.warn(&format!(
            "topic {} is not the one that it has written to; writing all rows again",
            self.sink.topic
        ));
    }

    fn warn(&self, text: &str) {
        self.following.run.warn(text, || format!("job {}: {text}", self.id));
    }

    /// Where a job without state goes on. It reads the other partitions from their start.
    pub(super) fn valid_offsets(&self, committed: BTreeMap<i32, OffsetAndMetadata>, now: Topics) -> BTreeMap<i32, i64> {
        let (mut valid, skips_the_past) = (BTreeMap::new(), self.following.starts_at_end);
        for (partition, own) in committed {
            let then = Topics::parse(&own.metadata);
            let has_lost_target = self.has_lost_target(then.map_or(Uuid::nil(), |then| then.target), now);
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
                    "topic {} is new, but it goes on from its offsets; to start over, delete group {}",
                    self.sink.topic, self.group
                )),
            }
            valid.insert(partition, own.offset);
        }
        valid
    }
}
