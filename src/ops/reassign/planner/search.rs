//! Brings brokers within their limits with few copies: simulated annealing, with a price on each broken limit.
//!
//! A *step* tries to move one replica, a *sweep* has a step for each replica, and a *round* is a series of sweeps. A
//! warm sweep also accepts some moves that make things worse. A cold sweep does not. A *slot* is the layout's index for
//! a replica. A broker's load has four *parts* (`BYTES`, `REPLICAS`, `SOLE` and `DISK`), each with its own limits.
//!
//! A price rises while its limit is broken, so the cheapest remedies are taken first. In a large cluster, partitions
//! are small compared to the limits, and one cold round comes close to the optimum. In a small cluster, further rounds
//! start warm, to try which large partitions fit together. The work is counted in steps and not in time, so that the
//! result is always the same.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::layout::Layout;
use super::limits::{Limits, excess};
use super::problem::{BYTES, DISK, Load, REPLICAS, SOLE, add};
use super::racks::Share;

/// The most steps of a search. About a second's work.
pub const STEPS: usize = 12_000_000;
/// A sweep has a step for each replica, and at least this many.
const MIN_SWEEP: usize = 60;
/// About how many steps of a sweep may also try to move a pair of replicas.
const PAIRS_PER_SWEEP: usize = 10_000;
/// In a small cluster a warm round may end far from the best, so there must be many.
const MAX_SWEEPS: usize = 60_000;
/// The most cold and warm sweeps of a round.
const COLD_SWEEPS: usize = 150;
const WARM_SWEEPS: usize = 1_200;
/// A round is started only if at least this many cold sweeps are left for it.
const MIN_COLD_SWEEPS: usize = COLD_SWEEPS / 5;
/// Over the warm sweeps of a round, the temperature falls geometrically to this fraction of its first value.
const COOLING: f64 = 0.000_3;
/// The factor by which a warm sweep raises the price of a broken limit.
const WARM_RISE: f64 = 1.05;
/// The factor by which a warm sweep lowers the price of a limit that holds.
const WARM_DECAY: f64 = 0.995;
/// A round within the limits ends after so many steps without a gain.
const MAX_IDLE_STEPS: usize = 200_000;
/// The search ends once the cost is within this factor of the lower bound.
const GOOD_ENOUGH: f64 = 1.005;
/// The initial price of a byte outside a limit. It is just above one half, so that a copy pays only if it helps both
/// brokers.
const FIRST_BYTE_PRICE: f64 = 0.55;

/// How good a layout is. Lower is better, and the fields are compared in this order.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
struct Score {
    /// The bytes that do not fit on the disks.
    disk_excess: i64,
    /// The distance from the other limits, in percent of a share.
    imbalance: i64,
    /// The cost of the copies.
    cost: f64,
}

struct Search<'l, 'a> {
    layout: &'l mut Layout<'a>,
    limits: &'l Limits,
    rng: Xoshiro256PlusPlus,
    /// The price of exceeding a limit by one, for each broker and each part of the load.
    prices: Vec<[f64; 4]>,
    first_prices: [f64; 4],
    /// What a copy costs besides its bytes. This makes the search prefer fewer moves.
    overhead: f64,
    /// The cost of all copies in the current layout.
    cost: f64,
    /// The brokers that are below a lower limit.
    needy: Vec<usize>,
    best_score: Score,
    /// The broker of each slot in the best layout so far.
    best_brokers: Vec<usize>,
}

/// Replaces the layout with the best one that is found in about `steps` steps.
pub fn improve(layout: &mut Layout<'_>, limits: &Limits, steps: usize) {
    if limits.hold(layout) || layout.brokers().is_empty() {
        return;
    }

    let problem = layout.problem;
    let steps_per_sweep = layout.brokers().len().max(MIN_SWEEP);
    let mut sweeps_left = (steps / steps_per_sweep).clamp(MIN_COLD_SWEEPS, MAX_SWEEPS * steps / STEPS);
    let mut search = Search::new(layout, limits);

    let acceptable_cost = search.lower_bound() * GOOD_ENOUGH;
    let is_done = |best: Score| {
        let is_within_limits = best.disk_excess == 0 && best.imbalance == 0;
        is_within_limits && (best.cost <= acceptable_cost || !problem.copies_for_balance())
    };
    let largest_bytes = problem.items.iter().map(|item| item.source.size_bytes).max();
    let hottest = (largest_bytes.unwrap_or(0) as f64 + search.overhead) / 4.0;

    // Each iteration is a round: `warm` sweeps, and then `cold` ones. The first round has no warm sweeps.
    let mut warm = 0;
    while sweeps_left >= warm + MIN_COLD_SWEEPS && !is_done(search.best_score) {
        // The prices are reset, because a round that has missed the limits leaves them so high that nothing would move,
        // however warm the next round is.
        search.prices.fill(search.first_prices);
        let cold = COLD_SWEEPS.min(sweeps_left - warm);

        let mut idle_steps = 0;
        for sweep in 0..warm + cold {
            let cost_before = search.cost;
            if sweep < warm {
                let temperature = hottest * COOLING.powf(sweep as f64 / warm as f64);
                search.sweep(steps_per_sweep, temperature, WARM_RISE);
            } else {
                // Prices rise slowly at first, and then ever faster. In the end, one byte outside a limit must outweigh
                // the copy of a whole partition.
                let rise = 1.0 + 100.0 * (sweep + 1 - warm) as f64 / (cold * cold) as f64;
                search.sweep(steps_per_sweep, 0.0, rise);
            }

            let is_settled = sweep >= warm && search.cost > cost_before / GOOD_ENOUGH && limits.hold(search.layout);
            idle_steps = if is_settled { idle_steps + steps_per_sweep } else { 0 };
            if idle_steps >= MAX_IDLE_STEPS || is_done(search.best_score) {
                break;
            }
        }

        sweeps_left -= warm + cold;
        warm = WARM_SWEEPS.min(sweeps_left / 2);
        if warm < WARM_SWEEPS / 8 {
            break;
        }
    }

    let best_brokers = search.best_brokers;
    *layout = Layout::new(problem, best_brokers);
}

impl<'l, 'a> Search<'l, 'a> {
    fn new(layout: &'l mut Layout<'a>, limits: &'l Limits) -> Self {
        let items = &layout.problem.items;
        let mean_size = items.iter().map(|item| item.source.size_bytes as f64).sum::<f64>() / items.len() as f64;
        let overhead = (mean_size / 2000.0).max(1.0);
        let per_replica = overhead.max(mean_size / 50.0);
        // Prices and costs are in bytes to copy. The order is `BYTES`, `REPLICAS`, `SOLE`, `DISK`.
        let first_prices = [FIRST_BYTE_PRICE, per_replica, per_replica, 100.0];

        let mut search = Self {
            limits,
            rng: Xoshiro256PlusPlus::seed_from_u64(0),
            prices: vec![first_prices; layout.loads.len()],
            first_prices,
            overhead,
            cost: 0.0,
            needy: Vec::new(),
            best_score: Score {
                disk_excess: i64::MAX,
                imbalance: 0,
                cost: 0.0,
            },
            best_brokers: Vec::new(),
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

    /// A lower bound for the cost of any layout within the limits. Whatever a broker lacks must be copied to it, and
    /// whatever it has in excess must be copied away.
    fn lower_bound(&self) -> f64 {
        let loads_and_limits = || self.layout.problem.before.iter().zip(&self.limits.0);
        let missing: i64 = loads_and_limits()
            .map(|(load, limits)| (limits[BYTES].0 - load[BYTES]).max(0))
            .sum();
        let too_much: i64 = loads_and_limits()
            .map(|(load, limits)| (load[BYTES] - limits[BYTES].1).max(0))
            .sum();

        // Even an empty replica costs the overhead.
        let missing_replicas: i64 = loads_and_limits()
            .map(|(load, limits)| (limits[REPLICAS].0 - load[REPLICAS]).max(0))
            .sum();
        let of_replicas = missing_replicas as f64 * self.overhead;
        let of_bytes = missing.max(too_much) as f64;

        self.cost.max(of_bytes).max(of_replicas)
    }

    fn keep_if_best(&mut self) {
        let problem = self.layout.problem;
        let amount = |share: Share| (share.total as f64 / share.brokers as f64).max(1.0);

        let mut disk_excess = 0;
        let mut distance = 0.0;
        for (broker, load) in self.layout.loads.iter().enumerate() {
            let excess = self.limits.excess(broker, load);
            disk_excess += excess[DISK];
            distance += excess[BYTES] as f64 / amount(problem.byte_shares[broker]);
            distance += (excess[REPLICAS] + excess[SOLE]) as f64 / amount(problem.replica_shares[broker]);
        }

        let score = Score {
            disk_excess,
            // Rounding to whole percent keeps the search from copying a large partition for a tiny gain.
            imbalance: (distance * 100.0).ceil() as i64,
            cost: self.cost,
        };
        if score < self.best_score {
            self.best_score = score;
            self.best_brokers.clear();
            self.best_brokers.extend_from_slice(self.layout.brokers());
        }
    }

    /// Takes `steps` steps, starting at a random slot. Then it multiplies the price of each broken limit by `rise`.
    fn sweep(&mut self, steps: usize, temperature: f64, rise: f64) {
        let brokers = 0..self.prices.len();
        let is_needy =
            |broker: &usize| (0..4).any(|part| self.layout.loads[*broker][part] < self.limits.0[*broker][part].0);
        self.needy = brokers.clone().filter(is_needy).collect();

        let slots = self.layout.brokers().len();
        let start = self.rng.random_range(0..slots);
        for slot in (start..slots).chain(0..slots).cycle().take(steps) {
            self.step(slot, temperature);
        }
        self.keep_if_best();

        for broker in brokers {
            let excess = self.limits.excess(broker, &self.layout.loads[broker]);
            for (part, price) in self.prices[broker].iter_mut().enumerate() {
                let first = self.first_prices[part];
                let factor = match excess[part] {
                    0 if temperature > 0.0 => WARM_DECAY,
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
        let from = self.layout.brokers()[slot];

        // This is how much worse a move may make things. It is random, and grows with the temperature.
        let allowance = if temperature > 0.0 {
            -temperature * self.rng.random::<f64>().ln()
        } else {
            0.0
        };
        let change = self.cost_change(slot, to);
        if change <= allowance {
            self.shift(slot, to);
            return;
        }

        // Among many replicas, pairs are rarely needed, and each costs a CPU cache miss. So only a sample is tried.
        let slots_there = self.layout.slots_on(to);
        if slots_there.is_empty() || self.rng.random_range(0..self.layout.brokers().len()) >= PAIRS_PER_SWEEP {
            return;
        }

        // The two replicas are of different partitions, because the first cannot move to a broker that has its
        // partition.
        let other = slots_there[self.rng.random_range(0..slots_there.len())];
        let Some(other_to) = self.propose(other, Some(from)) else {
            return;
        };

        // The second move is priced with the loads as they would be after the first.
        let item = self.layout.item(slot);
        let transfer_load = |loads: &mut [Load], times: i64| {
            add(&mut loads[from], &item.load, -times);
            add(&mut loads[to], &item.load, times);
        };
        transfer_load(&mut self.layout.loads, 1);
        let total_change = change + self.cost_change(other, other_to);
        transfer_load(&mut self.layout.loads, -1);

        if total_change <= allowance {
            self.shift(slot, to);
            self.shift(other, other_to);
        }
    }

    /// Picks a random destination for a replica: a broker that its partition has left, the broker `back` (which makes a
    /// swap), a broker below a limit, or any target. `None` if the replica may not move there.
    fn propose(&mut self, slot: usize, back: Option<usize>) -> Option<usize> {
        let layout = &*self.layout;
        let item = layout.item(slot);

        // One random number serves all choices: its two low bits select the kind of broker, and its high half the
        // broker.
        let random: u64 = self.rng.random();
        // Multiplying and shifting maps the high half onto the indexes of `brokers`, without a division.
        let pick = |brokers: &[usize]| brokers[((random >> 32) as usize * brokers.len()) >> 32];
        let vacated = || {
            item.old
                .iter()
                .copied()
                .filter(|old| !layout.replicas(item).contains(old))
        };

        let former_broker = match random & 1 {
            0 => vacated().nth((random >> 32) as usize % vacated().count().max(1)),
            _ => None,
        };
        let to = former_broker.unwrap_or_else(|| match (random & 2, back) {
            (0, Some(back)) => back,
            (0, None) if !self.needy.is_empty() => pick(&self.needy),
            _ => pick(&layout.problem.targets),
        });

        // A drain or a new replication factor copies only what it must, so it allows only moves that add no bytes.
        let is_free = || item.load[DISK] == 0 || layout.more_copies(slot, to) <= 0;
        (layout.may_move(slot, to) && (layout.problem.copies_for_balance() || is_free())).then_some(to)
    }

    /// What a move adds to the cost and to the prices of broken limits.
    fn cost_change(&self, slot: usize, to: usize) -> f64 {
        let load = &self.layout.item(slot).load;
        let from = self.layout.brokers()[slot];

        let mut sum = self.layout.more_copies(slot, to) as f64 * self.price_of_copy(slot);
        for (broker, sign) in [(from, -1), (to, 1)] {
            let now = &self.layout.loads[broker];
            let limits = &self.limits.0[broker];
            let prices = &self.prices[broker];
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
