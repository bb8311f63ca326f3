//! Lag in time: the age of the oldest record that a group has not read yet.

use std::collections::{HashMap, HashSet};

use kt_client::admin::Admin;
use kt_formats::TopicPartition;

/// Returns the age in milliseconds of the record at each offset, or of the next one if it is gone. Omits partitions
/// whose lookup fails or that have no such record.
pub async fn record_ages(
    admin: &Admin,
    unread: impl IntoIterator<Item = (TopicPartition, i64)>,
) -> HashMap<(TopicPartition, i64), i64> {
    // A request can look up only one offset per partition, but groups may have committed different ones.
    let mut rounds: Vec<HashMap<TopicPartition, i64>> = Vec::new();
    let mut offsets: HashMap<TopicPartition, HashSet<i64>> = HashMap::new();
    for (tp, offset) in unread {
        let known = offsets.entry(tp.clone()).or_default();
        if known.insert(offset) {
            rounds.resize_with(rounds.len().max(known.len()), HashMap::new);
            rounds[known.len() - 1].insert(tp, offset);
        }
    }
    let now_ms = chrono::Utc::now().timestamp_millis();
    let mut ages = HashMap::new();
    for round in rounds {
        let lookups: Vec<_> = round.iter().map(|(tp, offset)| (tp.clone(), *offset)).collect();
        for (tp, time_ms) in admin.record_times(&lookups).await {
            if let (Ok(Some(time_ms)), Some(offset)) = (time_ms, round.get(&tp)) {
                ages.insert((tp, *offset), (now_ms - time_ms).max(0));
            }
        }
    }
    ages
}
