//! Why a group that advances is too slow. These rules need an observation.

use std::collections::BTreeMap;

use super::progress::median;
use super::{Cause, Evidence, Progress, Quota, Traffic};

/// A hot partition has this many times the traffic, and the lag, of its topic's median partition.
const HOT_FACTOR: i64 = 3;

/// A smaller lag says nothing about skew or speed.
const SIGNIFICANT_LAG: i64 = 100;

/// Brokers measure a quota over this time by default. They never deliver a batch that exceeds the quota for it.
const QUOTA_WINDOW_MS: i64 = 10_000;

/// Finds the quota that explains the group's pace.
pub(super) fn throttled(evidence: &Evidence<'_>) -> Option<Cause> {
    /// The default of `max.partition.fetch.bytes`. After a fetch, a broker delays the next until the rate is met.
    const FETCH_BYTES: f64 = 1_048_576.0;

    let observation = &evidence.observation;
    let mut consumed_by_broker = BTreeMap::<Option<&i32>, f64>::new();
    let mut unread_bytes = 0.0;
    for progress in &evidence.partitions {
        let partition = &progress.row.partition;
        let record_bytes = observation.record_bytes.get(partition).copied().unwrap_or(0.0);

        *consumed_by_broker
            .entry(observation.leaders.get(partition))
            .or_default() += progress.consumed() as f64 * record_bytes;

        // Before its first commit, a group may have the whole partition ahead of it.
        let retained = observation.traffic.get(partition).map_or(0, |traffic| traffic.retained);
        unread_bytes += progress.row.lag.unwrap_or(retained) as f64 * record_bytes;
    }

    let consumed_bytes = consumed_by_broker.into_values().fold(0.0, f64::max);
    let explains = |quota: &&Quota| {
        let allowed_bytes = quota.bytes_per_sec as f64 * observation.duration_ms as f64 / 1000.0;
        let names_a_member = quota.user.is_none() || matches!(quota.client_id, Some(Some(_)));

        // Commits come in steps, so the rate is rough. A quota of some user must fit better than one of this client.
        let is_at_limit =
            consumed_bytes >= allowed_bytes / 2.0 && (names_a_member || consumed_bytes <= allowed_bytes * 3.0);
        let window_bytes = quota.bytes_per_sec as f64 * observation.duration_ms.min(QUOTA_WINDOW_MS) as f64 / 1000.0;
        let may_be_delayed = names_a_member && window_bytes < FETCH_BYTES.min(unread_bytes);
        is_at_limit || may_be_delayed
    };

    // Kafka applies the most specific quota, and those with names are sorted last.
    let quota = observation.quotas.iter().filter(explains).max()?;
    Some(Cause::Throttled { quota: quota.clone() })
}

/// Between two commits, the lag of a healthy consumer rises to about what it commits at once.
fn is_backlog(lag: i64, consumed: i64) -> bool {
    consumed > 0 && lag >= SIGNIFICANT_LAG.max(2 * consumed)
}

pub(super) fn hot_partition(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<Cause> {
    let observation = &evidence.observation;
    let partition = &progress.row.partition;
    let lag = progress.row.lag?;
    if !is_backlog(lag, progress.consumed()) {
        return None;
    }

    let siblings = || {
        observation
            .traffic
            .iter()
            .filter(|(other, _)| other.topic == partition.topic)
            .map(|(_, traffic)| traffic)
    };
    let is_written = siblings().map(|traffic| traffic.received).sum::<i64>() >= SIGNIFICANT_LAG;
    let amount = |traffic: &Traffic| if is_written { traffic.received } else { traffic.retained };

    let rows = evidence
        .group
        .partitions
        .iter()
        .filter(|row| row.partition.topic == partition.topic);
    let mut lags: Vec<_> = rows.filter_map(|row| row.lag).collect();
    lags.resize(siblings().count(), 0);

    let records = amount(observation.traffic.get(partition)?);
    let is_hot = records > HOT_FACTOR * median(siblings().map(amount).collect())? && lag > HOT_FACTOR * median(lags)?;
    is_hot.then(|| Cause::HotPartition {
        partition: partition.clone(),
        percent: 100 * records / siblings().map(amount).sum::<i64>().max(1),
        lag,
    })
}

pub(super) fn too_slow(evidence: &Evidence<'_>) -> Option<Cause> {
    let observation = &evidence.observation;
    let consumed = evidence.wanted().map(Progress::consumed).sum();
    let traffic = evidence
        .wanted()
        .filter_map(|progress| observation.traffic.get(&progress.row.partition));
    let received = traffic.map(|traffic| traffic.received).sum();

    // A partition whose commit is not due yet would count as unread.
    let has_all_commits = evidence
        .wanted()
        .all(|progress| !progress.stands_still() || evidence.waits_its_turn(progress));
    let lag = evidence.wanted().filter_map(|progress| progress.row.lag).sum();

    (has_all_commits && received > consumed && is_backlog(lag, consumed))
        .then_some(Cause::TooSlow { received, consumed })
}
