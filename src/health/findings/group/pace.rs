//! Finds out why a group that advances is too slow: one partition is hot, or the whole group falls behind.
//!
//! These rules compare the records that arrived with those that were consumed during the observation, which is the time
//! for which `kt groups explain` watches the group. Without an observation, they find nothing.

use super::progress::median;
use super::{Cause, Evidence, Progress, Traffic};

/// A hot partition has this many times the traffic, and the lag, of its topic's median partition.
const HOT_FACTOR: i64 = 3;

/// A smaller lag says nothing about skew or speed.
const SIGNIFICANT_LAG: i64 = 100;

/// Fewer new records in a topic say nothing about how its traffic is spread over the partitions.
const SIGNIFICANT_TRAFFIC: i64 = 100;

/// Whether a lag is a real backlog. Between two commits, the lag of a healthy consumer rises to about what it commits
/// at once, so the lag must be at least twice what was consumed. A group that has consumed nothing is not slow but
/// stands still, which other rules explain.
fn is_backlog(lag: i64, consumed: i64) -> bool {
    consumed > 0 && lag >= SIGNIFICANT_LAG.max(2 * consumed)
}

/// Returns `Cause::HotPartition` if a partition has far more records, and far more lag, than most others of its topic.
pub(super) fn hot_partition(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<Cause> {
    let partition = &progress.row.partition;
    let lag = progress.row.lag?;
    if !is_backlog(lag, progress.consumed()) {
        return None;
    }

    let traffic = &evidence.observation.traffic;
    let topic_traffic: Vec<&Traffic> = traffic
        .iter()
        .filter(|(other, _)| other.topic == partition.topic)
        .map(|(_, traffic)| traffic)
        .collect();

    // Partitions are compared by the records that arrived during the observation, or by their size if too few arrived.
    let received_by_topic: i64 = topic_traffic.iter().map(|traffic| traffic.received).sum();
    let count_records = |traffic: &Traffic| {
        if received_by_topic >= SIGNIFICANT_TRAFFIC {
            traffic.received
        } else {
            traffic.retained
        }
    };

    let records = count_records(traffic.get(partition)?);
    let records_by_partition: Vec<i64> = topic_traffic.iter().copied().map(count_records).collect();
    let records_of_topic: i64 = records_by_partition.iter().sum();

    let has_far_more_records = records > HOT_FACTOR * median(records_by_partition)?;
    let has_far_more_lag = lag > HOT_FACTOR * median_lag(evidence, &partition.topic, topic_traffic.len())?;
    if !has_far_more_records || !has_far_more_lag {
        return None;
    }

    Some(Cause::HotPartition {
        partition: partition.clone(),
        percent: 100 * records / records_of_topic.max(1),
        lag,
    })
}

/// The group's median lag in a topic. A partition for which the group has no known lag counts as 0.
fn median_lag(evidence: &Evidence<'_>, topic: &str, partition_count: usize) -> Option<i64> {
    let rows = evidence.group.partitions.iter();
    let mut lags: Vec<i64> = rows
        .filter(|row| &*row.partition.topic == topic)
        .filter_map(|row| row.lag)
        .collect();

    lags.resize(partition_count, 0);
    median(lags)
}

/// Returns `Cause::TooSlow` if the group has a backlog, and more records have arrived than it has consumed.
pub(super) fn too_slow(evidence: &Evidence<'_>) -> Option<Cause> {
    let mut consumed = 0;
    let mut received = 0;
    let mut lag = 0;

    for progress in evidence.unignored_partitions() {
        // An offset that has not moved may only be waiting for its next commit. The records that were consumed there
        // would count as unread, so the pace cannot be judged.
        if progress.stands_still() && !evidence.is_queued_behind_backlog(progress) {
            return None;
        }

        consumed += progress.consumed();
        lag += progress.row.lag.unwrap_or(0);
        if let Some(traffic) = evidence.observation.traffic.get(&progress.row.partition) {
            received += traffic.received;
        }
    }

    let is_falling_behind = received > consumed && is_backlog(lag, consumed);
    is_falling_behind.then_some(Cause::TooSlow { received, consumed })
}
