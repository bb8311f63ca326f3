//! Finds out whether a client quota holds a group back.
//!
//! The rules compare each quota with the bytes that the group has consumed during the observation, which is the time
//! for which `kt groups explain` watches it. Kafka does not report which user a member is. So [`throttled`] blames a
//! quota only if it fits the measured rate, and [`possible_quotas`] lists the other low quotas as suspects.

use std::collections::BTreeMap;

use super::acls::is_user_of_group;
use super::{Cause, Evidence, OtherCause, Progress, Quota};

pub const CONSUMER_RATE: &str = "consumer_byte_rate";
pub const PRODUCER_RATE: &str = "producer_byte_rate";

/// Brokers measure a quota over this time by default. They never deliver a batch that is larger than what the quota
/// allows in this time.
const QUOTA_WINDOW_MS: i64 = 10_000;

/// The default of `max.partition.fetch.bytes`. After a fetch, a broker delays the next until the rate is met.
const FETCH_BYTES: f64 = 1_048_576.0;

/// Finds the quota that explains the group's pace.
pub(super) fn throttled(evidence: &Evidence<'_>) -> Option<Cause> {
    let consumed_bytes = most_bytes_from_one_broker(evidence);
    let quotas = evidence.observation.quotas.iter();

    // Kafka applies the most specific quota. That is the greatest, because `Quota` is ordered by its user and then its
    // client id, and in each a name comes after the default, and the default after none.
    let quota = quotas
        .filter(|quota| explains_pace(evidence, quota, consumed_bytes))
        .max()?;
    Some(Cause::Throttled { quota: quota.clone() })
}

/// Whether a quota may apply to the group, and fits the bytes that it has consumed from its busiest broker.
fn explains_pace(evidence: &Evidence<'_>, quota: &Quota, consumed_bytes: f64) -> bool {
    // Only members show their client ids, so without members a quota for a named client cannot be matched.
    // `Some(None)` would be the default client.
    let names_a_client = matches!(quota.client_id, Some(Some(_)));
    if names_a_client && evidence.group.members.is_empty() {
        return false;
    }

    // A group that consumes far less than the quota allows is slow for another reason, unless the quota stops its
    // fetches altogether. The margin is wide, because commits come in steps, so the measured rate is rough.
    let allowed_bytes = bytes_in(quota, evidence.observation.duration_ms);
    if consumed_bytes < allowed_bytes / 2.0 && !can_block_next_fetch(evidence, quota) {
        return false;
    }

    // The rate fits. What remains is whether the quota is this group's, which the ACLs may show.
    if let Some(applies) = is_of_groups_user(evidence, quota) {
        return applies;
    }

    // The observation omits the consumer quotas of other client ids, so a named client is one of the members. A quota
    // without a user does not depend on who they are.
    if names_a_client || quota.user.is_none() {
        return true;
    }

    // The quota may belong to another user, so the rate must match it more closely.
    (allowed_bytes / 2.0..=allowed_bytes * 3.0).contains(&consumed_bytes)
}

/// The quotas that are low enough to stop the application, but may belong to somebody else.
///
/// The size of the application's output is unknown, so the size of its input is used for producer quotas too.
pub fn possible_quotas(evidence: &Evidence<'_>) -> Vec<OtherCause> {
    let observation = &evidence.observation;

    // Suspects are of no interest once a quota is known to be the cause.
    if throttled(evidence).is_some() {
        return Vec::new();
    }

    let mut causes = Vec::new();
    for (key, quotas) in [
        (CONSUMER_RATE, &observation.quotas),
        (PRODUCER_RATE, &observation.producer_quotas),
    ] {
        let low = quotas
            .iter()
            .filter(|quota| can_block_next_fetch(evidence, quota) && is_of_groups_user(evidence, quota) != Some(false));
        let owners: Vec<String> = low.map(owner).collect();

        if !owners.is_empty() {
            causes.push(OtherCause::LowQuotas { key, owners });
        }
    }
    causes
}

/// Whether the quota names the group's user. `None` if it names no user, or the ACLs leave that open.
fn is_of_groups_user(evidence: &Evidence<'_>, quota: &Quota) -> Option<bool> {
    let Some(Some(user)) = &quota.user else {
        return None;
    };

    is_user_of_group(evidence, user)
}

/// Names the quota's entity in words, as in `user alice with the default client`.
fn owner(quota: &Quota) -> String {
    let names = quota.entity().map(|(kind, name)| match name {
        Some(name) => format!("{kind} {name}"),
        None => format!("the default {kind}"),
    });

    names.collect::<Vec<_>>().join(" with ")
}

/// Whether one full fetch exceeds the quota, so that it could stop any client with a backlog.
pub fn is_low(quota: &Quota, observed_ms: i64) -> bool {
    bytes_in_window(quota, observed_ms) < FETCH_BYTES
}

/// Like [`is_low`], but for this group: its next fetch is no larger than what it has left to read.
fn can_block_next_fetch(evidence: &Evidence<'_>, quota: &Quota) -> bool {
    bytes_in_window(quota, evidence.observation.duration_ms) < FETCH_BYTES.min(unread_bytes(evidence))
}

/// The bytes that a quota allows in its window, or in the whole observation if that is shorter.
fn bytes_in_window(quota: &Quota, observed_ms: i64) -> f64 {
    bytes_in(quota, observed_ms.min(QUOTA_WINDOW_MS))
}

fn bytes_in(quota: &Quota, duration_ms: i64) -> f64 {
    quota.bytes_per_sec as f64 * duration_ms as f64 / 1000.0
}

fn most_bytes_from_one_broker(evidence: &Evidence<'_>) -> f64 {
    let mut by_broker = BTreeMap::<Option<&i32>, f64>::new();

    for progress in &evidence.partitions {
        let leader = evidence.observation.leaders.get(&progress.row.partition);
        *by_broker.entry(leader).or_default() += progress.consumed() as f64 * record_bytes(evidence, progress);
    }
    by_broker.into_values().fold(0.0, f64::max)
}

fn unread_bytes(evidence: &Evidence<'_>) -> f64 {
    let sizes = evidence.partitions.iter().map(|progress| {
        // Before its first commit, a group may have the whole partition ahead of it.
        let traffic = evidence.observation.traffic.get(&progress.row.partition);
        let retained = traffic.map_or(0, |traffic| traffic.retained);

        progress.row.lag.unwrap_or(retained) as f64 * record_bytes(evidence, progress)
    });
    sizes.sum()
}

fn record_bytes(evidence: &Evidence<'_>, progress: &Progress<'_>) -> f64 {
    let average = evidence.observation.record_bytes.get(&progress.row.partition);

    average.copied().unwrap_or(0.0)
}
