//! Brings brokers within their limits with few copies: simulated annealing, with a price on each broken limit.
//!
//! A price rises while its limit is broken, so the cheapest remedies are taken first. In a large cluster, partitions are
//! small against the limits, and one cold round comes close to the optimum. In a small one, warm rounds try which large
//! partitions fit together. The work is counted in steps, not in time, so that the result is always the same.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::layout::Layout;
use super::limits::{Limits, excess};
use super::problem::{BYTES, DISK, Load, REPLICAS, SOLE, add};

/// The most steps of a search. About a second's work.
pub const STEPS: usize = 12_000_000;
/// A sweep has a step for each replica, and at least this many.
const MIN_SWEEP: usize = 60;
const PAIRS_PER_SWEEP: usize = 10_000;
/// In a small cluster a warm round may end far from the best, so there must be many.
const MAX_SWEEPS: usize = 60_000;
const COLD_SWEEPS: usize = 150;
const WARM_SWEEPS: usize = 1_200;
/// A round within the limits ends after so many steps without a gain.
const PATIENCE: usize = 200_000;
/// The search ends this close to the lower bound.
const GOOD_ENOUGH: f64 = 1.005;
/// Above one half, so that a copy pays only if it helps both brokers.
const FIRST_BYTE_PRICE: f64 = 0.55;

/// Less is better: bytes beyond the disks, the distance from the other limits, and the cost.
type Score = (i64, i64, f64);

struct Search<'l, 'a> {
    layout: &'l mut Layout<'a>,
    limits: &'l Limits,
    rng: Xoshiro256PlusPlus,
    /// Of a broken limit, by broker and part of the load.
    prices: Vec<[f64; 4]>,
    first_prices: [f64; 4],
    /// What a copy costs besides its bytes. Fewer moves are better.
    overhead: f64,
    cost: f64,
    /// The brokers that are below a limit.
    needy: Vec<usize>,
    best: (Score, Vec<usize>),
}

/// Replaces the layout by the best that is found in at most so many steps.
pub fn improve(layout: &mut Layout<'_>, limits: &Limits, steps: usize) {
    if limits.hold(layout) || layout.brokers().is_empty() {
        return;
    }
    let sweep = layout.brokers().len().max(MIN_SWEEP);
    let mut sweeps = (steps / sweep).clamp(COLD_SWEEPS / 5, MAX_SWEEPS * steps / STEPS);
    let mut search = Search::new(layout, limits);
    let enough = search.lower_bound() * GOOD_ENOUGH;
    let copies_for_balance = search.layout.problem.copies_for_balance();
    let is_done = |best: &Score| (best.0, best.1) == (0, 0) && (best.2 <= enough || !copies_for_balance);
    let largest = search
        .layout
        .problem
        .items
        .iter()
        .map(|item| item.source.size_bytes)
        .max();
    let hottest = (largest.unwrap_or(0) as f64 + search.overhead) / 4.0;
    let mut warm = 0;
    while sweeps >= warm + COLD_SWEEPS / 5 && !is_done(&search.best.0) {
        // A round that has missed the limits ends with prices at which nothing moves, however warm the next one is.
        search.prices.fill(search.first_prices);
        let cold = COLD_SWEEPS.min(sweeps - warm);
        // Prices rise slowly at first. In the end, a missing byte must be worth a whole partition.
        let rise = |n: usize| 1.0 + 100.0 * (n + 1 - warm) as f64 / (cold * cold) as f64;
        let mut idle = 0;
        for n in 0..warm + cold {
            let before = search.cost;
            match n < warm {
                true => search.sweep(sweep, hottest * 0.000_3_f64.powf(n as f64 / warm as f64), 1.05),
                false => search.sweep(sweep, 0.0, rise(n)),
            }
            let is_settled = n >= warm && search.cost > before / GOOD_ENOUGH && limits.hold(search.layout);
            idle = if is_settled { idle + sweep } else { 0 };
            if idle >= PATIENCE || is_done(&search.best.0) {
                break;
            }
        }
        sweeps -= warm + cold;
        warm = WARM_SWEEPS.min(sweeps / 2);
        if warm < WARM_SWEEPS / 8 {
            break;
        }
    }
    let best = search.best.1;
    *layout = Layout::new(layout.problem, best);
}

impl<'l, 'a> Search<'l, 'a> {
    fn new(layout: &'l mut Layout<'a>, limits: &'l Limits) -> Self {
        let items = &layout.problem.items;
        let mean_size = items.iter().map(|item| item.source.size_bytes as f64).sum::<f64>() / items.len() as f64;
        let overhead = (mean_size / 2000.0).max(1.0);
        let per_replica = overhead.max(mean_size / 50.0);
        let first_prices = [FIRST_BYTE_PRICE, per_replica, per_replica, 100.0];
        let mut search = Self {
            limits,
            rng: Xoshiro256PlusPlus::seed_from_u64(0),
            prices: vec![first_prices; layout.loads.len()],
            first_prices,
            overhead,
            cost: 0.0,
            needy: Vec::new(),
            best: ((i64::MAX, 0, 0.0), Vec::new()),
            layout,
        };
        let copies = (0..search.layout.brokers().len()).filter(|slot| search.layout.is_copy(*slot));
        search.cost = copies.map(|slot| search.price_of_copy(slot)).sum();
        search.keep_if_best();
        search
    }

    fn price_of_copy(&self, slot: usize) -> f64 {
        self.layout.item(slot).load[DISK] as f64 + self.overhead
    }

    /// No layout within the limits costs less: what is missing must be copied, and so must what is too much.
    fn lower_bound(&self) -> f64 {
        let both = || self.layout.problem.before.iter().zip(&self.limits.0);
        let missing: i64 = both()
            .map(|(load, limits)| (limits[BYTES].0 - load[BYTES]).max(0))
            .sum();
        let too_much: i64 = both()
            .map(|(load, limits)| (load[BYTES] - limits[BYTES].1).max(0))
            .sum();

        // Even an empty replica costs the overhead.
        let missing_replicas: i64 = both()
            .map(|(load, limits)| (limits[REPLICAS].0 - load[REPLICAS]).max(0))
            .sum();
        let of_replicas = missing_replicas as f64 * self.overhead;
        let of_bytes = missing.max(too_much) as f64;

        self.cost.max(of_bytes).max(of_replicas)
    }

    fn keep_if_best(&mut self) {
        let (mut on_disks, mut distance) = (0, 0.0);
        for (broker, load) in self.layout.loads.iter().enumerate() {
            let (excess, problem) = (self.limits.excess(broker, load), self.layout.problem);
            let share = |share: super::racks::Share| (share.total as f64 / share.brokers as f64).max(1.0);
            on_disks += excess[DISK];
            distance += excess[BYTES] as f64 / share(problem.byte_shares[broker]);
            distance += (excess[REPLICAS] + excess[SOLE]) as f64 / share(problem.replica_shares[broker]);
        }
        // In whole percent of a share, so that nothing large is copied for a trifle.
        let score = (on_disks, (distance * 100.0).ceil() as i64, self.cost);
        if score < self.best.0 {
            self.best.0 = score;
            self.best.1.clear();
            self.best.1.extend_from_slice(self.layout.brokers());
        }
    }

    fn sweep(&mut self, steps: usize, temperature: f64, rise: f64) {
        let brokers = 0..self.prices.len();
        let is_needy = |b: &usize| (0..4).any(|part| self.layout.loads[*b][part] < self.limits.0[*b][part].0);
        self.needy = brokers.clone().filter(is_needy).collect();
        let slots = self.layout.brokers().len();
        let start = self.rng.random_range(0..slots);
        (start..slots)
            .chain(0..slots)
            .cycle()
            .take(steps)
            .for_each(|slot| self.step(slot, temperature));
        self.keep_if_best();
        for broker in brokers {
            let excess = self.limits.excess(broker, &self.layout.loads[broker]);
            for (part, price) in self.prices[broker].iter_mut().enumerate() {
                let first = self.first_prices[part];
                let factor = match excess[part] {
                    0 if temperature > 0.0 => 0.995,
                    0 => 1.0,
                    _ => rise,
                };
                *price = (*price * factor).clamp(first, first * 1e12);
            }
        }
    }

    /// Tries to move a replica. If that does not pay, tries it together with a replica that makes room for it.
    fn step(&mut self, slot: usize, temperature: f64) {
        let Some(to) = self.propose(slot, None) else { return };
        let allowance = if temperature > 0.0 {
            -temperature * self.rng.random::<f64>().ln()
        } else {
            0.0
        };
        let (from, change) = (self.layout.brokers()[slot], self.change(slot, to));
        if change <= allowance {
            return self.shift(slot, to);
        }
        let there = self.layout.slots_on(to);
        // Among many replicas, pairs are rarely needed, and each costs a miss of the processor's cache.
        if there.is_empty() || self.rng.random_range(0..self.layout.brokers().len()) >= PAIRS_PER_SWEEP {
            return;
        }
        let other = there[self.rng.random_range(0..there.len())];
        let item = self.layout.item(slot);
        // The two are of different partitions, because the first could not move to a broker that has its partition.
        let Some(onwards) = self.propose(other, Some(from)) else {
            return;
        };
        let pretend = |loads: &mut [Load], times: i64| {
            add(&mut loads[from], &item.load, -times);
            add(&mut loads[to], &item.load, times);
        };
        pretend(&mut self.layout.loads, 1);
        let both = change + self.change(other, onwards);
        pretend(&mut self.layout.loads, -1);
        if both <= allowance {
            self.shift(slot, to);
            self.shift(other, onwards);
        }
    }

    /// A broker that a replica may move to: one that it came from, `back`, a needy one, or any.
    fn propose(&mut self, slot: usize, back: Option<usize>) -> Option<usize> {
        let (layout, item) = (&*self.layout, self.layout.item(slot));
        let random: u64 = self.rng.random();
        let pick = |brokers: &[usize]| brokers[((random >> 32) as usize * brokers.len()) >> 32];
        let left = || {
            item.old
                .iter()
                .copied()
                .filter(|old| !layout.replicas(item).contains(old))
        };
        let home = match random & 1 {
            0 => left().nth((random >> 32) as usize % left().count().max(1)),
            _ => None,
        };
        let to = home.unwrap_or_else(|| match (random & 2, back) {
            (0, Some(back)) => back,
            (0, None) if !self.needy.is_empty() => pick(&self.needy),
            _ => pick(&layout.problem.targets),
        });
        let is_free = || item.load[DISK] == 0 || layout.more_copies(slot, to) <= 0;
        (layout.may_move(slot, to) && (layout.problem.copies_for_balance() || is_free())).then_some(to)
    }

    /// What a move adds to the cost and to the prices of broken limits.
    fn change(&self, slot: usize, to: usize) -> f64 {
        let (load, from) = (&self.layout.item(slot).load, self.layout.brokers()[slot]);
        let mut sum = self.layout.more_copies(slot, to) as f64 * self.price_of_copy(slot);
        for (broker, sign) in [(from, -1), (to, 1)] {
            let (now, limits, prices) = (&self.layout.loads[broker], &self.limits.0[broker], &self.prices[broker]);
            for part in 0..4 {
                let more = excess(now[part] + sign * load[part], limits[part]) - excess(now[part], limits[part]);
                sum += more as f64 * prices[part];
            }
        }
        sum
    }

    fn shift(&mut self, slot: usize, to: usize) {
        self.cost += self.layout.more_copies(slot, to) as f64 * self.price_of_copy(slot);
        self.layout.set(slot, to);
    }
}
