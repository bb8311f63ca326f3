//! Evens out the replicas of each topic over the brokers. This stage tries seeded random changes to the layout, and
//! keeps a change only if it copies no more data and takes no broker further outside its limits.
//!
//! The earlier stages balance only each broker's totals, so an added broker might get all its replicas from one topic.
//! A *slot* is the layout's index for a replica, and its *item* is the replica's partition. A broker is an index too.

use std::collections::HashMap;

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::layout::Layout;
use super::limits::Limits;
use super::problem::{DISK, Load, add_load};

const TRIES_PER_CANDIDATE: usize = 400;
const MAX_TRIES: usize = 500_000;

/// The move of one replica: its slot, and the broker that it moves to.
type Shift = (usize, usize);

/// One half of a shift: a broker loses the replica in `slot` (`by` is -1), or gains it (`by` is 1).
struct Delta {
    slot: usize,
    broker: usize,
    by: i64,
}

struct Spreading<'l, 'a> {
    layout: &'l mut Layout<'a>,
    limits: &'l Limits,
    /// The number of replicas, by topic and broker.
    counts: HashMap<(usize, usize), i64>,
}

/// Changes the layout so that each topic is spread more evenly.
pub fn topics(layout: &mut Layout<'_>, limits: &Limits) {
    // `layout.brokers()` has the broker of each slot, and `layout.loads` has the load of each broker.
    let slot_count = layout.brokers().len();
    let broker_count = layout.loads.len();

    // The candidates are the replicas that are copied anyway. With a lower replication factor, there is also the
    // choice of which replicas to drop.
    let mut candidates: Vec<usize> = (0..slot_count).filter(|slot| layout.needs_copy(*slot)).collect();
    let shrinks = |slot: &usize| layout.item(*slot).old_brokers.len() > layout.item(*slot).slots.len();
    candidates.extend((0..slot_count).filter(shrinks));
    if candidates.is_empty() {
        return;
    }

    let mut counts = layout.problem.fixed_replicas_by_topic.clone();
    for (slot, broker) in layout.brokers().iter().enumerate() {
        *counts.entry((layout.item(slot).topic, *broker)).or_default() += 1;
    }

    let mut spreading = Spreading { layout, limits, counts };
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(0);
    let tries = (candidates.len() * TRIES_PER_CANDIDATE).min(MAX_TRIES);
    for index in (0..candidates.len()).cycle().take(tries) {
        let layout = &*spreading.layout;
        let slot = candidates[index];
        let from = layout.brokers()[slot];
        let old_brokers = &layout.item(slot).old_brokers;
        let other_candidate = candidates[rng.random_range(0..candidates.len())];
        let replacement = rng.random_range(0..slot_count);

        // Each try makes one of four kinds of change.
        match rng.random_range(0..4) {
            // The replica goes to a random broker.
            0 => {
                let to = rng.random_range(0..broker_count);
                spreading.apply_if_better(&[(slot, to)]);
            }
            // The replica swaps brokers with another candidate.
            1 => {
                let to = layout.brokers()[other_candidate];
                spreading.apply_if_better(&[(slot, to), (other_candidate, from)]);
            }
            // The partition keeps a different one of its old brokers.
            2 if !old_brokers.is_empty() => {
                let sibling = rng.random_range(layout.item(slot).slots.clone());
                let old_broker = old_brokers[rng.random_range(0..old_brokers.len())];
                spreading.apply_if_better(&[(sibling, old_broker)]);
            }
            // The replica returns to an old broker, and another partition is copied in its place.
            3 if !old_brokers.is_empty() => {
                let old_broker = old_brokers[rng.random_range(0..old_brokers.len())];
                if spreading.apply_if_better(&[(slot, old_broker), (replacement, from)]) {
                    candidates[index] = replacement;
                }
            }
            // The last two kinds need an old broker.
            _ => {}
        }
    }
}

impl Spreading<'_, '_> {
    /// Makes the shifts if they are allowed, cost nothing, and leave the topics more even. Returns whether it did.
    fn apply_if_better(&mut self, shifts: &[Shift]) -> bool {
        if !self.are_allowed(shifts) || self.need_more_copies(shifts) {
            return false;
        }

        let mut deltas = Vec::with_capacity(2 * shifts.len());
        for &(slot, to) in shifts {
            let from = self.layout.brokers()[slot];
            deltas.push(Delta {
                slot,
                broker: from,
                by: -1,
            });
            deltas.push(Delta {
                slot,
                broker: to,
                by: 1,
            });
        }
        let keeps_limits = deltas.iter().all(|delta| self.is_no_worse(delta.broker, &deltas));
        if !keeps_limits || self.change_in_unevenness(&deltas) >= 0 {
            return false;
        }

        for delta in &deltas {
            *self.counts.entry(self.count_key(delta)).or_default() += delta.by;
        }
        for &(slot, to) in shifts {
            self.layout.set(slot, to);
        }
        true
    }

    /// Each shift is checked on its own, so two shifts must not concern the same partition.
    fn are_allowed(&self, shifts: &[Shift]) -> bool {
        let is_same_partition = matches!(shifts, [(a, _), (b, _)] if self.layout.item(*a).slots.contains(b));
        !is_same_partition && shifts.iter().all(|(slot, to)| self.layout.may_move(*slot, *to))
    }

    /// Whether the shifts increase the number of replicas to copy, or the number of bytes.
    fn need_more_copies(&self, shifts: &[Shift]) -> bool {
        let mut replicas = 0;
        let mut bytes = 0;
        for &(slot, to) in shifts {
            let more = self.layout.change_in_copies(slot, to);
            replicas += more;
            bytes += more * self.layout.item(slot).load[DISK];
        }
        replicas > 0 || bytes > 0
    }

    fn count_key(&self, delta: &Delta) -> (usize, usize) {
        (self.layout.item(delta.slot).topic, delta.broker)
    }

    /// The change in the sum of the squares of `counts`. That sum is lowest when every topic is spread evenly.
    fn change_in_unevenness(&self, deltas: &[Delta]) -> i64 {
        let mut change = 0;
        for (index, delta) in deltas.iter().enumerate() {
            let key = self.count_key(delta);

            // The count already includes the earlier deltas for the same topic and broker.
            let mut count = self.counts.get(&key).copied().unwrap_or(0);
            for earlier in &deltas[..index] {
                if self.count_key(earlier) == key {
                    count += earlier.by;
                }
            }

            // This is (count + by)² - count², where `by` is 1 or -1.
            change += 2 * count * delta.by + 1;
        }
        change
    }

    /// Whether the deltas take a broker no further outside any of its limits.
    fn is_no_worse(&self, broker: usize, deltas: &[Delta]) -> bool {
        let before = self.layout.loads[broker];
        let mut after: Load = before;
        for delta in deltas.iter().filter(|delta| delta.broker == broker) {
            add_load(&mut after, &self.layout.item(delta.slot).load, delta.by);
        }

        let excess_before = self.limits.excess(broker, &before);
        let excess_after = self.limits.excess(broker, &after);
        excess_before
            .iter()
            .zip(excess_after)
            .all(|(before, after)| after <= *before)
    }
}
