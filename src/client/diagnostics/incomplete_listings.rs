//! Detects when a list of groups or transactions is silently incomplete.
//!
//! Each broker lists only the groups and transactions that it coordinates. If a partition of `__consumer_offsets` or
//! `__transaction_state` is offline, its entries have no coordinator, and are missing without any error. The warning
//! about that is stored in the [`Observer`], to which all clients of a cluster report. The check runs only if a command
//! listens to the observer, and can show the warning to the user.

use std::collections::BTreeSet;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::net::reach::Observer;
use crate::wording;

impl Observer {
    /// Returns a sentence for each incomplete list since the last call.
    pub fn take_gaps(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.0.listing_warnings.lock())
    }

    /// Records a warning if any partitions are offline. `what` is "groups" or "transactions".
    pub(crate) fn note_gap(&self, offline: &[TopicPartition], what: &str) {
        if !offline.is_empty() {
            let partitions = wording::list("partition", offline);
            let warning = format!("skipping {partitions}: the {what} in them are offline");
            self.0.listing_warnings.lock().insert(warning);
        }
    }
}

/// Returns the offline partitions of a coordinator's internal topic. The result is empty if no command listens for
/// the warning, or if the user lacks the permission to describe the topic.
pub(crate) async fn offline_partitions(admin: &Admin, topic: &str) -> Vec<TopicPartition> {
    if !admin.observer().has_listener() {
        return Vec::new();
    }

    // A retry would wait for an offline partition to come back, so each call gets only one attempt.
    let admin = admin.once();
    let partition_count = match admin.cached_topic(topic) {
        Some(cached) => cached.leaders.len(),
        None => {
            let (_, described) = admin.describe_topics(&[topic.to_owned()], false).await.remove(0);
            described.map_or(0, |topic| topic.partitions.len())
        }
    };

    // A partition is offline if a request for its end offset finds no leader or no log.
    let ends: Vec<_> = (0..)
        .take(partition_count)
        .map(|number| (TopicPartition::new(topic, number), OffsetSpec::Latest))
        .collect();
    let is_offline = |code| matches!(code, ErrorCode::LEADER_NOT_AVAILABLE | ErrorCode::KAFKA_STORAGE_ERROR);
    let mut results = admin.list_offsets(&ends, IsolationLevel::ReadUncommitted).await;
    results.retain(|(_, end)| end.as_ref().is_err_and(|e| is_offline(e.code)));

    results.into_iter().map(|(partition, _)| partition).collect()
}
