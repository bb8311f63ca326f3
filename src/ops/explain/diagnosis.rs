//! Decides which causes the evidence supports.

use std::collections::BTreeMap;

use kt_client::waits::brief;
use kt_formats::TopicPartition;

use super::evidence::{Evidence, Next, Progress, Traffic};
use super::{Cause, Explanation};
use crate::lag;
use crate::time::short_duration;

/// Replacing one consumer takes two rebalances.
const REPEATED_REBALANCES: usize = 3;

/// A group stands still once it has missed this many of its usual commits.
const MISSED_COMMITS: i64 = 3;

/// Kafka's default `max.poll.interval.ms`. No history of commits excuses a longer pause.
const LONGEST_PAUSE_MS: i64 = 300_000;

/// A hot partition has this many times the traffic, and the lag, of its topic's median partition.
const HOT_FACTOR: i64 = 3;

/// A smaller lag says nothing about skew or speed.
const SIGNIFICANT_LAG: i64 = 100;

pub fn diagnose(evidence: &Evidence) -> Explanation {
    let mut causes: Vec<_> = evidence
        .partitions
        .iter()
        .filter_map(|progress| of_partition(evidence, progress))
        .collect();
    causes.extend(of_members(evidence));
    if causes.is_empty() {
        causes.extend(too_slow(evidence));
    }
    causes.sort();

    Explanation {
        summary: summary(evidence),
        causes,
        unknown: unknown(evidence),
    }
}

fn summary(evidence: &Evidence) -> String {
    let consumed: i64 = evidence.partitions.iter().map(Progress::consumed).sum();

    match evidence.group.lag() {
        None => "its lag is not known".to_owned(),
        Some(0) => "it has caught up".to_owned(),
        Some(lag) => format!(
            "its lag is {lag}, and its offsets advanced by {consumed} in {}",
            short_duration(evidence.observed_ms)
        ),
    }
}

fn unknown(evidence: &Evidence) -> Vec<String> {
    let findings = &evidence.group.findings;
    let mut unknown = evidence.gaps.clone();
    unknown.extend(findings.of_group.iter().map(ToString::to_string));

    let mut by_reason = BTreeMap::<String, Vec<&TopicPartition>>::new();
    for progress in evidence
        .partitions
        .iter()
        .filter(|progress| progress.after.lag.is_none() || progress.before.lag.is_none())
    {
        let reason = match findings.causes.get(&progress.after.partition) {
            // These are among the gaps or the causes.
            Some(lag::Cause::NoEnd | lag::Cause::BeyondEnd { .. }) => continue,
            Some(cause) if cause.hides_lag() => cause.to_string(),
            _ if progress.after.lag == Some(0) || progress.before.offset != progress.after.offset => continue,
            _ => "the progress could not be measured".to_owned(),
        };
        by_reason.entry(reason).or_default().push(&progress.after.partition);
    }
    unknown.extend(
        by_reason
            .iter()
            .map(|(reason, partitions)| format!("{reason} in {}", brief(partitions))),
    );

    if unknown.is_empty() && evidence.group.lag().is_none() {
        unknown.extend(evidence.group.reason());
    }
    unknown
}

fn of_members(evidence: &Evidence) -> Option<Cause> {
    let membership = &evidence.membership;
    let group = &evidence.group;

    if membership.never_settled && !has_moved(evidence) {
        return Some(Cause::UnfinishedRebalance {
            observed_ms: evidence.observed_ms,
        });
    }
    if membership.rebalances >= REPEATED_REBALANCES {
        return Some(Cause::RepeatedRebalances {
            times: membership.rebalances,
            observed_ms: evidence.observed_ms,
        });
    }

    let has_work = |progress: &Progress| {
        let is_unread = group.findings.causes.get(&progress.after.partition) == Some(&lag::Cause::NeverCommitted);
        is_unread || progress.after.lag > Some(0)
    };
    let is_deserted = group.members.is_empty() && !has_standalone_consumers(evidence);
    (is_deserted && evidence.partitions.iter().any(has_work)).then_some(Cause::NoMembers)
}

fn has_moved(evidence: &Evidence) -> bool {
    evidence.partitions.iter().any(|progress| progress.consumed() > 0)
}

/// Consumers that assign their own partitions, as Flink's do, commit without being members.
fn has_standalone_consumers(evidence: &Evidence) -> bool {
    let commits_regularly = |progress: &Progress| {
        let silence_ms = progress.after.commits.last().map(|last| evidence.now_ms - last.time_ms);
        silence_ms
            .zip(allowed_pause_ms(progress))
            .is_some_and(|(silence_ms, allowed_ms)| silence_ms < allowed_ms)
    };

    let is_simple = evidence.group.protocol_type.is_empty();
    !evidence.membership.has_had_members
        && (has_moved(evidence) || is_simple && evidence.partitions.iter().any(commits_regularly))
}

fn of_partition(evidence: &Evidence, progress: &Progress) -> Option<Cause> {
    let group = &evidence.group;
    let partition = progress.after.partition.clone();
    if progress.is_offline {
        return Some(Cause::OfflinePartition { partition });
    }

    match group.findings.causes.get(&partition) {
        Some(&lag::Cause::BeyondEnd { offset, end }) => return Some(Cause::OffsetBeyondEnd { partition, offset, end }),
        Some(&lag::Cause::Lost(offsets)) if group.certainly_lost() > 0 => {
            return Some(Cause::OffsetDeleted { partition, offsets });
        }
        _ => {}
    }
    if !progress.stands_still() {
        return hot_partition(evidence, progress);
    }

    let standing_ms = standing_ms(evidence, progress);
    let allowed_ms = allowed_pause_ms(progress);
    if allowed_ms.is_some_and(|allowed_ms| standing_ms < allowed_ms) {
        return None;
    }

    let membership = &evidence.membership;
    let is_consumed = membership.has_had_members && !membership.never_settled || has_standalone_consumers(evidence);
    let member = progress.after.member.map(|index| &group.members[index]);

    match progress.next.clone()? {
        Next::OpenTransaction {
            offset,
            transactional_id,
        } => Some(Cause::OpenTransaction {
            partition,
            offset,
            transactional_id,
        }),
        Next::Record(_) if member.is_none() && group.state == Some("Stable") && membership.rebalances == 0 => {
            Some(Cause::Unassigned { partition })
        }
        Next::Record(offset) => is_consumed.then(|| Cause::StuckRecord {
            partition,
            offset,
            standing_ms,
            consumer: member.map(|member| format!("{} on {}", member.client_id, member.host.trim_start_matches('/'))),
            knows_commit_interval: allowed_ms.is_some(),
            can_skip: group.kind() != Some("share"),
        }),
    }
}

/// How long the next record has been waiting with the group right before it.
fn standing_ms(evidence: &Evidence, progress: &Progress) -> i64 {
    let row = &progress.after;
    let arrival = row
        .commits
        .iter()
        .rev()
        .take_while(|commit| commit.offset == row.offset)
        .last();

    let since_arrival_ms = arrival.map_or(0, |commit| evidence.now_ms - commit.time_ms);
    since_arrival_ms
        .min(row.lag_ms.unwrap_or(i64::MAX))
        .max(evidence.observed_ms)
}

/// `None` if too few commits are known to tell how often the group commits.
fn allowed_pause_ms(progress: &Progress) -> Option<i64> {
    let pauses: Vec<_> = progress
        .after
        .commits
        .windows(2)
        .map(|pair| pair[1].time_ms - pair[0].time_ms)
        .collect();
    if pauses.len() < 2 {
        return None;
    }
    Some((MISSED_COMMITS * median(pauses)?).min(LONGEST_PAUSE_MS))
}

/// Of an even number of values, the lower one.
fn median(mut values: Vec<i64>) -> Option<i64> {
    values.sort_unstable();
    values.get(values.len().checked_sub(1)? / 2).copied()
}

/// Between two commits, the lag of a healthy consumer rises to about what it commits at once.
fn is_backlog(lag: i64, consumed: i64) -> bool {
    consumed > 0 && lag >= SIGNIFICANT_LAG.max(2 * consumed)
}

fn hot_partition(evidence: &Evidence, progress: &Progress) -> Option<Cause> {
    let partition = &progress.after.partition;
    let lag = progress.after.lag?;
    if !is_backlog(lag, progress.consumed()) {
        return None;
    }

    let siblings = || {
        evidence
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

    let records = amount(evidence.traffic.get(partition)?);
    let is_hot = records > HOT_FACTOR * median(siblings().map(amount).collect())? && lag > HOT_FACTOR * median(lags)?;
    is_hot.then(|| Cause::HotPartition {
        partition: partition.clone(),
        percent: 100 * records / siblings().map(amount).sum::<i64>().max(1),
        lag,
    })
}

fn too_slow(evidence: &Evidence) -> Option<Cause> {
    let consumed = evidence.partitions.iter().map(Progress::consumed).sum();
    let traffic = evidence
        .partitions
        .iter()
        .filter_map(|progress| evidence.traffic.get(&progress.after.partition));
    let received = traffic.map(|traffic| traffic.received).sum();

    // A partition whose commit is not due yet would count as unread.
    let has_all_commits = !evidence.partitions.iter().any(Progress::stands_still);
    (has_all_commits && received > consumed && is_backlog(evidence.group.lag()?, consumed))
        .then_some(Cause::TooSlow { received, consumed })
}
