//! Finds out why a group that advances is too slow: one partition is hot, or the whole group falls behind. These rules
//! need an observation.

use super::progress::median;
use super::{Cause, Evidence, Progress, Traffic};

/// A hot partition has this many times the traffic, and the lag, of its topic's median partition.
const HOT_FACTOR: i64 = 3;

/// A smaller lag says nothing about skew or speed.
const SIGNIFICANT_LAG: i64 = 100;

/// Whether a lag is a real backlog. Between two commits, the lag of a healthy consumer rises to about what it commits
/// at once, so the lag must be at least twice what was consumed.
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

    // Partitions are compared by the records that arrived during the observation, or by their size if too few arrived.
    let is_written = siblings().map(|traffic| traffic.received).sum::<i64>() >= SIGNIFICANT_LAG;
    let amount = |traffic: &Traffic| if is_written { traffic.received } else { traffic.retained };

    let rows = evidence
        .group
        .partitions
        .iter()
        .filter(|row| row.partition.topic == partition.topic);
    let mut lags: Vec<_> = rows.filter_map(|row| row.lag).collect();

    // A partition without a row has no lag.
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
    let consumed = evidence.checked().map(Progress::consumed).sum();
    let traffic = evidence
        .checked()
        .filter_map(|progress| observation.traffic.get(&progress.row.partition));
    let received = traffic.map(|traffic| traffic.received).sum();

    // A partition whose commit is not due yet would count as unread.
    let has_all_commits = evidence
        .checked()
        .all(|progress| !progress.stands_still() || evidence.waits_its_turn(progress));
    let lag = evidence.checked().filter_map(|progress| progress.row.lag).sum();

    (has_all_commits && received > consumed && is_backlog(lag, consumed))
        .then_some(Cause::TooSlow { received, consumed })
}
