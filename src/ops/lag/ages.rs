//! The oldest record that a group has not read yet: whether there is one, and how old it is.

use std::collections::{HashMap, HashSet};

use kt_client::admin::{Admin, Ahead, IsolationLevel};
use kt_formats::TopicPartition;

use super::history::Unread;

/// How far the clock of a producer may be ahead of this machine's before its timestamps count as wrong.
const CLOCK_SKEW_MS: i64 = 5_000;

/// Whether a record can have been written at this time.
pub fn is_plausible(time_ms: i64, now_ms: i64) -> bool {
    (0..=now_ms + CLOCK_SKEW_MS).contains(&time_ms)
}

/// Returns the age in milliseconds of the record at each offset, or of the next one if it is gone. Omits partitions
/// whose lookup fails, that have no such record, or whose record has no time or one in the future.
pub async fn record_ages(
    admin: &Admin,
    unread: impl IntoIterator<Item = (TopicPartition, i64)>,
) -> HashMap<(TopicPartition, i64), i64> {
    let found = look_ahead(admin, unread, IsolationLevel::ReadUncommitted).await;
    let now_ms = chrono::Utc::now().timestamp_millis();
    let age = |(place, unread): (_, Unread)| Some((place, (now_ms - unread.time_ms?).max(0)));
    found.into_iter().filter_map(age).collect()
}

/// What lies ahead of each offset. Omits those whose lookup fails.
pub async fn look_ahead(
    admin: &Admin,
    unread: impl IntoIterator<Item = (TopicPartition, i64)>,
    isolation: IsolationLevel,
) -> HashMap<(TopicPartition, i64), Unread> {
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
    let mut all = HashMap::new();
    for round in rounds {
        let lookups: Vec<_> = round.iter().map(|(tp, offset)| (tp.clone(), *offset)).collect();
        let found = admin.look_ahead(&lookups, isolation).await;
        let now_ms = chrono::Utc::now().timestamp_millis();
        for (tp, ahead) in found {
            let (next, time_ms) = match ahead {
                Ok(Ahead::Record { offset, time_ms, .. }) => (offset, Some(time_ms)),
                Ok(Ahead::Nothing { until: next } | Ahead::Unseen { from: next }) => (next, None),
                Err(_) => continue,
            };
            let unread = Unread {
                from: round[&tp],
                next,
                is_record: time_ms.is_some(),
                time_ms: time_ms.filter(|time_ms| is_plausible(*time_ms, now_ms)),
            };
            all.insert((tp, unread.from), unread);
        }
    }
    all
}
