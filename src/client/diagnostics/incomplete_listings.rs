//! What a list of groups or transactions lacks without an error: brokers list only those that they coordinate, and
//! nobody coordinates those in an offline partition. Only looked for if the [`Observer`] has a listener.

use std::collections::BTreeSet;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::net::reach::Observer;
use crate::wording;

impl Observer {
    /// Returns a sentence for each incomplete list since the last call.
    pub fn take_gaps(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.0.gaps.lock())
    }

    /// Notes that a list of `what` lacks those in these partitions, if there are any.
    pub(crate) fn note_gap(&self, offline: &[TopicPartition], what: &str) {
        if !offline.is_empty() {
            let partitions = wording::list("partition", offline);
            let gap = format!("skipping {partitions}: the {what} in them are offline");
            self.0.gaps.lock().insert(gap);
        }
    }
}

/// The offline partitions of a coordinators' topic, if this user may describe it.
pub(crate) async fn offline_partitions(admin: &Admin, topic: &str) -> Vec<TopicPartition> {
    if !admin.observer().has_listener() {
        return Vec::new();
    }

    let admin = admin.once();
    let partitions = match admin.cached_topic(topic) {
        Some(cached) => cached.leaders.len(),
        None => {
            let (_, described) = admin.describe_topics(&[topic.to_owned()], false).await.remove(0);
            described.map_or(0, |topic| topic.partitions.len())
        }
    };

    let ends: Vec<_> = (0..)
        .take(partitions)
        .map(|number| (TopicPartition::new(topic, number), OffsetSpec::Latest))
        .collect();
    let is_offline = |code| matches!(code, ErrorCode::LEADER_NOT_AVAILABLE | ErrorCode::KAFKA_STORAGE_ERROR);
    let mut answers = admin.list_offsets(&ends, IsolationLevel::ReadUncommitted).await;
    answers.retain(|(_, end)| end.as_ref().is_err_and(|e| is_offline(e.code)));

    answers.into_iter().map(|(partition, _)| partition).collect()
}
