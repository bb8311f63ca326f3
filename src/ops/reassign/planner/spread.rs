//! Spreads each topic over the brokers, as far as that copies no more and breaks no limit.

use std::collections::HashMap;

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::layout::Layout;
use super::limits::Limits;
use super::problem::{DISK, Load, add};

/// How often a replica that is copied tries something else, and how often all of them together do.
const TRIES: usize = 400;
const MAX_TRIES: usize = 500_000;

/// A slot, and the broker that it moves to.
type Shift = (usize, usize);

struct Spreading<'l, 'a> {
    layout: &'l mut Layout<'a>,
    limits: &'l Limits,
    /// The replicas by topic and broker.
    counts: HashMap<(usize, usize), i64>,
}

pub fn topics(layout: &mut Layout<'_>, limits: &Limits) {
    let (slots, brokers) = (layout.brokers().len(), layout.loads.len());
    let mut copies = Vec::from_iter((0..slots).filter(|slot| layout.is_copy(*slot)));
    // With a lower replication factor, the choice is which replicas go.
    let shrinks = |slot: &usize| layout.item(*slot).old.len() > layout.item(*slot).slots.len();
    copies.extend((0..slots).filter(shrinks));
    if copies.is_empty() {
        return;
    }
    let mut counts = layout.problem.fixed_by_topic.clone();
    (0..slots).for_each(|slot| {
        *counts
            .entry((layout.item(slot).topic, layout.brokers()[slot]))
            .or_default() += 1
    });
    let mut spreading = Spreading { layout, limits, counts };
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(0);
    for n in (0..copies.len()).cycle().take((copies.len() * TRIES).min(MAX_TRIES)) {
        let (slot, layout) = (copies[n], &*spreading.layout);
        let (from, old) = (layout.brokers()[slot], &layout.item(slot).old);
        let other = copies[rng.random_range(0..copies.len())];
        let stand_in = rng.random_range(0..slots);
        match rng.random_range(0..4) {
            0 => drop(spreading.try_all(&[(slot, rng.random_range(0..brokers))])),
            1 => drop(spreading.try_all(&[(slot, layout.brokers()[other]), (other, from)])),
            // Another replica of the partition is the one that goes.
            2 if !old.is_empty() => {
                let sibling = rng.random_range(layout.item(slot).slots.clone());
                spreading.try_all(&[(sibling, old[rng.random_range(0..old.len())])]);
            }
            // Another partition is copied instead.
            _ if !old.is_empty() => {
                let home = old[rng.random_range(0..old.len())];
                if spreading.try_all(&[(slot, home), (stand_in, from)]) {
                    copies[n] = stand_in;
                }
            }
            _ => {}
        }
    }
}

impl Spreading<'_, '_> {
    /// Makes the shifts if they are allowed, cost nothing, and leave the topics more even.
    fn try_all(&mut self, shifts: &[Shift]) -> bool {
        let layout = &*self.layout;
        if matches!(shifts, [(a, _), (b, _)] if layout.item(*a).slots.contains(b))
            || !shifts.iter().all(|(slot, to)| layout.may_move(*slot, *to))
        {
            return false;
        }
        let copies = || {
            shifts
                .iter()
                .map(|(slot, to)| (layout.more_copies(*slot, *to), layout.item(*slot).load[DISK]))
        };
        if copies().map(|(more, _)| more).sum::<i64>() > 0 || copies().map(|(more, size)| more * size).sum::<i64>() > 0
        {
            return false;
        }
        let parts = shifts
            .iter()
            .flat_map(|(slot, to)| [(*slot, layout.brokers()[*slot], -1), (*slot, *to, 1)]);
        let parts: Vec<(usize, usize, i64)> = parts.collect();
        if !parts.iter().all(|(_, broker, _)| self.is_no_worse(*broker, &parts)) {
            return false;
        }
        // The change in the sum of the squares of the counts.
        let mut unevenness = 0;
        for (n, (slot, broker, by)) in parts.iter().enumerate() {
            let key = (layout.item(*slot).topic, *broker);
            let earlier = parts[..n]
                .iter()
                .filter(|(slot, broker, _)| (layout.item(*slot).topic, *broker) == key);
            let count = self.counts.get(&key).unwrap_or(&0) + earlier.map(|(.., by)| by).sum::<i64>();
            unevenness += 2 * count * by + 1;
        }
        if unevenness >= 0 {
            return false;
        }
        for (slot, broker, by) in parts {
            *self.counts.entry((layout.item(slot).topic, broker)).or_default() += by;
        }
        shifts.iter().for_each(|(slot, to)| self.layout.set(*slot, *to));
        true
    }

    fn is_no_worse(&self, broker: usize, parts: &[(usize, usize, i64)]) -> bool {
        let now = self.layout.loads[broker];
        let mut then: Load = now;
        for (slot, _, by) in parts.iter().filter(|(_, other, _)| *other == broker) {
            add(&mut then, &self.layout.item(*slot).load, *by);
        }
        let (now, then) = (self.limits.excess(broker, &now), self.limits.excess(broker, &then));
        now.iter().zip(then).all(|(now, then)| then <= *now)
    }
}
