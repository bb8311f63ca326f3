//! Distinct keys, the hottest ones, and what compaction would leave. Keys are told apart by a hash of 64 bits.

use std::hash::BuildHasher;

use foldhash::quality::FixedState;
use foldhash::{HashMap, HashSet};
use kt_records::{Received, Selection};

use super::report::{Analysis, HotKey};
use crate::excerpt;

/// Beyond this, only the keys with a part of the hashes are followed. The error is then about 0.5 %.
const MAX_SAMPLED: usize = 100_000;
/// The counters of Misra and Gries. A count is too low by at most the records divided by this.
const COUNTERS: usize = 3000;
const MAX_KEY_BYTES: usize = 1024;

#[derive(Debug, Default)]
struct Counter {
    count: u64,
    /// From the second record on.
    key: Vec<u8>,
}

/// The bytes of a key in one partition.
#[derive(Debug, Default)]
struct History {
    all: u64,
    last: u64,
}

#[derive(Debug, Default)]
pub struct Keys {
    sampled: HashMap<(u64, i32), History>,
    /// The sample has the hashes that begin with so many zeros.
    halvings: u32,
    counters: HashMap<u64, Counter>,
    /// By how much the counts may be too low.
    error: u64,
    records: u64,
    bytes: u64,
}

impl Keys {
    pub fn add(&mut self, key: &[u8], partition: i32, bytes: u64, is_tombstone: bool) {
        let hash = FixedState::default().hash_one(key);
        (self.records, self.bytes) = (self.records + 1, self.bytes + bytes);
        if hash.leading_zeros() >= self.halvings {
            let history = self.sampled.entry((hash, partition)).or_default();
            (history.all, history.last) = (history.all + bytes, if is_tombstone { 0 } else { bytes });
            if self.sampled.len() > MAX_SAMPLED {
                self.halvings += 1;
                self.sampled
                    .retain(|(hash, _), _| hash.leading_zeros() >= self.halvings);
            }
        }
        let counter = self.counters.entry(hash).or_default();
        counter.count += 1;
        if counter.count == 2 && counter.key.is_empty() {
            counter.key.extend(key.iter().take(MAX_KEY_BYTES));
        }
        if self.counters.len() > COUNTERS {
            self.error += 1;
            self.counters.retain(|_, counter| {
                counter.count -= 1;
                counter.count > 0
            });
        }
    }

    /// Estimated, if the keys are sampled.
    pub fn in_several_partitions(&self) -> usize {
        let mut hashes: Vec<u64> = self.sampled.keys().map(|(hash, _)| *hash).collect();
        hashes.sort_unstable();

        hashes
            .chunk_by(|a, b| a == b)
            .filter(|partitions| partitions.len() > 1)
            .count()
            << self.halvings
    }

    pub fn report(&self, all: &mut Analysis, selection: &Selection) {
        let distinct = HashSet::from_iter(self.sampled.keys().map(|(hash, _)| hash)).len() as u64;
        all.distinct_keys = (distinct << self.halvings).min(self.records);
        let left = self.sampled.values().map(|history| history.last).sum::<u64>() << self.halvings;
        let mut hot = Vec::from_iter(
            self.counters
                .values()
                .filter(|counter| counter.count > self.error.max(1)),
        );
        // The error of a sample must not pass for a saving.
        let has_repeats = !hot.is_empty() || self.sampled.values().any(|history| history.all > history.last);
        all.compaction_saves_bytes = if has_repeats {
            self.bytes.saturating_sub(left)
        } else {
            0
        };
        hot.sort_by_key(|counter| (std::cmp::Reverse(counter.count), &counter.key));
        all.hottest_keys = hot
            .iter()
            .take(10)
            .map(|counter| HotKey {
                key: shown(&all.topic, &counter.key, selection),
                records: counter.count,
            })
            .collect();
        if self.halvings > 0 {
            all.estimated.extend(["distinct_keys", "compaction_saves_bytes"]);
        }
        if self.error > 0 {
            all.estimated.push("hottest_keys");
        }
    }
}

fn shown(topic: &str, key: &[u8], selection: &Selection) -> String {
    let text = |key: &[u8]| std::str::from_utf8(key).map_or_else(|_| key.escape_ascii().to_string(), str::to_owned);
    let mut shown = text(key);
    // One that does not decode stays as it is.
    let _ = selection.apply(
        &Received {
            topic,
            key: Some(key),
            ..Received::default()
        },
        &mut |r| shown = text(r.key.unwrap_or_default()),
    );
    excerpt(&shown, 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_keys_are_estimated_in_bounded_memory() {
        let (mut keys, mut all) = (Keys::default(), Analysis::default());
        for n in 0..500_000 {
            keys.add(
                if n % 5 == 0 { "hot".to_owned() } else { n.to_string() }.as_bytes(),
                0,
                10,
                false,
            );
        }
        keys.report(&mut all, &Selection::default());
        assert!(keys.sampled.len() <= MAX_SAMPLED && keys.counters.len() <= COUNTERS);
        assert!(
            all.distinct_keys.abs_diff(400_001) < 8000 && all.compaction_saves_bytes.abs_diff(1_000_000) < 80_000,
            "{all:?}"
        );
        assert!(
            matches!(&all.hottest_keys[..], [hot] if hot.key == "hot" && (99_800..=100_000).contains(&hot.records))
        );
        assert_eq!(
            all.estimated,
            ["distinct_keys", "compaction_saves_bytes", "hottest_keys"]
        );
    }
}
