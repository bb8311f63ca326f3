//! Brings brokers within their limits while copying few bytes. Bytes cannot be balanced exactly, so this is a seeded
//! random search: simulated annealing, with a price on each broken limit.
//!
//! Everything is measured in bytes to copy. A move *costs* the size of its replica, and earns the *price* of each byte
//! by which it brings a broker closer to a limit. Say that a move of 100 bytes relieves a broker that is too full, and
//! fills one that is too empty. At a price of 0.55 it earns 2 * 55, which is more than it costs, so it is made. A price
//! rises while its limit is broken, so the cheapest remedies are taken first.
//!
//! - A *slot* is the layout's index for a replica, and its *item* is the replica's partition.
//! - A broker's load has four *parts* (`BYTES`, `REPLICAS`, `SINGLE_REPLICA` and `DISK`), each with limits and a price.
//!   They are the bytes and the replicas that count for the balance, the partitions with a single replica, and all
//!   bytes on the disk.
//! - A broker's *share* is the load that it has if the balance is perfect.
//! - A *step* tries to move one replica, and a *sweep* has a step for each replica.
//! - A *warm* sweep also accepts some moves that make things worse. A *cold* sweep does not.
//! - A *round* is a series of warm sweeps, followed by cold ones.
//!
//! In a large cluster, partitions are small compared to the limits, and one round of cold sweeps comes close to the
//! optimum. In a small cluster, further rounds start warm, to try which large partitions fit together. The work is
//! counted in steps and not in time, so that the result is always the same.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::layout::Layout;
use super::limits::{Limits, excess};
use super::problem::{BYTES, DISK, Load, REPLICAS, SINGLE_REPLICA, add_load};
use super::racks::Share;

/// The most steps of a search. About a second's work.
pub const STEPS: usize = 12_000_000;
/// A sweep has a step for each replica, and at least this many.
const MIN_STEPS_PER_SWEEP: usize = 60;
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
const COST_TOLERANCE: f64 = 1.005;
/// The initial price of a byte outside a limit. It is just above one half, so that a copy pays only if it helps both
/// brokers.
const INITIAL_BYTE_PRICE: f64 = 0.55;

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

/// The schedule of one round. Its sweeps are numbered from 0, the warm ones first.
#[derive(Clone, Copy)]
struct Round {
    warm_sweeps: usize,
    cold_sweeps: usize,
    steps_per_sweep: usize,
    initial_temperature: f64,
}

impl Round {
    /// The temperature of a warm sweep: the typical number of bytes by which a move may make things worse.
    fn temperature(self, sweep: usize) -> f64 {
        self.initial_temperature * COOLING.powf(sweep as f64 / self.warm_sweeps as f64)
    }

    /// The factor by which a cold sweep raises the price of a broken limit. Prices rise slowly at first, and then ever
    /// faster. In the end, one byte outside a limit must outweigh the copy of a whole partition.
    fn cold_price_rise(self, sweep: usize) -> f64 {
        let cold_sweeps_done = sweep + 1 - self.warm_sweeps;
        1.0 + 100.0 * cold_sweeps_done as f64 / (self.cold_sweeps * self.cold_sweeps) as f64
    }
}

struct Search<'l, 'a> {
    layout: &'l mut Layout<'a>,
    limits: &'l Limits,
    rng: Xoshiro256PlusPlus,
    /// The price of exceeding a limit by one, for each broker and each part of the load.
    prices: Vec<[f64; 4]>,
    initial_prices: [f64; 4],
    /// What a copy costs besides its bytes. This makes the search prefer fewer moves.
    copy_overhead: f64,
    /// The cost of all copies in the current layout.
    cost: f64,
    /// The brokers that are below a lower limit.
    brokers_below_limit: Vec<usize>,
    /// A layout within the limits that costs at most this much ends the search.
    acceptable_cost: f64,
    best_score: Score,
    /// The broker of each slot in the best layout so far.
    best_brokers: Vec<usize>,
}

/// Replaces the layout with the best one that is found in about `steps` steps.
pub fn improve(layout: &mut Layout<'_>, limits: &Limits, steps: usize) {
    // `layout.brokers()` has the broker of each slot, so its length is the number of replicas.
    let replica_count = layout.brokers().len();
    if limits.are_met_by(layout) || replica_count == 0 {
        return;
    }

    let problem = layout.problem;
    let steps_per_sweep = replica_count.max(MIN_STEPS_PER_SWEEP);
    let mut sweeps_left = (steps / steps_per_sweep).clamp(MIN_COLD_SWEEPS, MAX_SWEEPS * steps / STEPS);
    let mut search = Search::new(layout, limits);

    let largest_bytes = problem.items.iter().map(|item| item.partition.size_bytes).max();
    let initial_temperature = (largest_bytes.unwrap_or(0) as f64 + search.copy_overhead) / 4.0;

    // The first round has no warm sweeps.
    let mut warm_sweeps = 0;
    while sweeps_left >= warm_sweeps + MIN_COLD_SWEEPS && !search.is_done() {
        let cold_sweeps = COLD_SWEEPS.min(sweeps_left - warm_sweeps);
        search.run_round(Round {
            warm_sweeps,
            cold_sweeps,
            steps_per_sweep,
            initial_temperature,
        });
        sweeps_left -= warm_sweeps + cold_sweeps;

        // The next round may spend half of what is left on warm sweeps. If those are too few, the search ends.
        warm_sweeps = WARM_SWEEPS.min(sweeps_left / 2);
        if warm_sweeps < WARM_SWEEPS / 8 {
            break;
        }
    }

    let best_brokers = search.best_brokers;
    *layout = Layout::new(problem, best_brokers);
}

impl<'l, 'a> Search<'l, 'a> {
    fn new(layout: &'l mut Layout<'a>, limits: &'l Limits) -> Self {
        let items = &layout.problem.items;
        let mean_size = items.iter().map(|item| item.partition.size_bytes as f64).sum::<f64>() / items.len() as f64;
        let copy_overhead = (mean_size / 2000.0).max(1.0);
        let per_replica = copy_overhead.max(mean_size / 50.0);
        // Prices and costs are in bytes to copy. The order is `BYTES`, `REPLICAS`, `SINGLE_REPLICA`, `DISK`.
        let initial_prices = [INITIAL_BYTE_PRICE, per_replica, per_replica, 100.0];

        let mut search = Self {
            limits,
            rng: Xoshiro256PlusPlus::seed_from_u64(0),
            prices: vec![initial_prices; layout.loads.len()],
            initial_prices,
            copy_overhead,
            cost: 0.0,
            brokers_below_limit: Vec::new(),
            acceptable_cost: 0.0,
            best_score: Score {
                disk_excess: i64::MAX,
                imbalance: 0,
                cost: 0.0,
            },
            best_brokers: Vec::new(),
            layout,
        };

        let copies = (0..search.slot_count()).filter(|slot| search.layout.needs_copy(*slot));
        search.cost = copies.map(|slot| search.cost_of_copy(slot)).sum();
        search.acceptable_cost = search.lower_bound() * COST_TOLERANCE;
        search.keep_if_best();
        search
    }

    fn slot_count(&self) -> usize {
        self.layout.brokers().len()
    }

    /// Whether the best layout so far is within the limits, and cheap enough to stop searching.
    fn is_done(&self) -> bool {
        let best = self.best_score;
        let is_within_limits = best.disk_excess == 0 && best.imbalance == 0;

        // A goal that copies only what it must has no cheaper layout to find.
        is_within_limits && (best.cost <= self.acceptable_cost || !self.layout.problem.may_copy_for_balance())
    }

    /// Runs one round. It ends early if the search is done, or has stopped gaining within the limits.
    fn run_round(&mut self, round: Round) {
        // The prices are reset, because a round that has missed the limits leaves them so high that nothing would move,
        // however warm the next round is.
        self.prices.fill(self.initial_prices);

        let mut idle_steps = 0;
        for sweep in 0..round.warm_sweeps + round.cold_sweeps {
            let cost_before = self.cost;
            let is_warm = sweep < round.warm_sweeps;
            if is_warm {
                self.sweep(round.steps_per_sweep, round.temperature(sweep), WARM_RISE);
            } else {
                let temperature = 0.0;
                self.sweep(round.steps_per_sweep, temperature, round.cold_price_rise(sweep));
            }

            let has_gained_little = self.cost > cost_before / COST_TOLERANCE;
            if !is_warm && has_gained_little && self.limits.are_met_by(self.layout) {
                idle_steps += round.steps_per_sweep;
            } else {
                idle_steps = 0;
            }
            if idle_steps >= MAX_IDLE_STEPS || self.is_done() {
                break;
            }
        }
    }

    fn cost_of_copy(&self, slot: usize) -> f64 {
        self.layout.item(slot).load[DISK] as f64 + self.copy_overhead
    }

    /// A lower bound for the cost of any layout within the limits. Whatever a broker lacks must be copied to it, and
    /// whatever it has in excess must be copied away.
    fn lower_bound(&self) -> f64 {
        let mut missing_bytes: i64 = 0;
        let mut surplus_bytes: i64 = 0;
        let mut missing_replicas: i64 = 0;
        for (load, limits) in self.layout.problem.initial_loads.iter().zip(&self.limits.by_broker) {
            missing_bytes += (limits[BYTES].low - load[BYTES]).max(0);
            surplus_bytes += (load[BYTES] - limits[BYTES].high).max(0);
            missing_replicas += (limits[REPLICAS].low - load[REPLICAS]).max(0);
        }

        let cost_of_bytes = missing_bytes.max(surplus_bytes) as f64;
        // Even an empty replica costs the overhead.
        let cost_of_replicas = missing_replicas as f64 * self.copy_overhead;

        // This runs before the first step, so `self.cost` is that of the copies in the initial layout.
        self.cost.max(cost_of_bytes).max(cost_of_replicas)
    }

    /// Scores the current layout, and remembers it if it is the best so far.
    fn keep_if_best(&mut self) {
        let problem = self.layout.problem;
        let size_of_share = |share: Share| (share.total as f64 / share.brokers as f64).max(1.0);

        let mut disk_excess = 0;
        let mut distance = 0.0;
        for (broker, load) in self.layout.loads.iter().enumerate() {
            let excess = self.limits.excess(broker, load);
            disk_excess += excess[DISK];
            distance += excess[BYTES] as f64 / size_of_share(problem.byte_shares[broker]);
            distance +=
                (excess[REPLICAS] + excess[SINGLE_REPLICA]) as f64 / size_of_share(problem.replica_shares[broker]);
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

    /// Takes `steps` steps, starting at a random slot. Then it multiplies the price of each broken limit by `rise`. A
    /// warm sweep also lowers the price of each limit that holds.
    fn sweep(&mut self, steps: usize, temperature: f64, rise: f64) {
        let brokers = 0..self.prices.len();
        self.brokers_below_limit = brokers.clone().filter(|broker| self.is_below_limit(*broker)).collect();

        let slots = self.slot_count();
        let start = self.rng.random_range(0..slots);
        for slot in (start..slots).chain(0..slots).cycle().take(steps) {
            self.step(slot, temperature);
        }
        self.keep_if_best();

        let is_warm = temperature > 0.0;
        for broker in brokers {
            let excess = self.limits.excess(broker, &self.layout.loads[broker]);
            for (part, price) in self.prices[broker].iter_mut().enumerate() {
                let initial = self.initial_prices[part];
                let is_broken = excess[part] != 0;
                let factor = if is_broken {
                    rise
                } else if is_warm {
                    WARM_DECAY
                } else {
                    1.0
                };
                *price = (*price * factor).clamp(initial, initial * 1e12);
            }
        }
    }

    fn is_below_limit(&self, broker: usize) -> bool {
        let load = &self.layout.loads[broker];
        let limits = &self.limits.by_broker[broker];
        (0..4).any(|part| load[part] < limits[part].low)
    }

    /// Tries to move a replica. If that does not pay, tries it together with a replica that makes room for it.
    fn step(&mut self, slot: usize, temperature: f64) {
        let Some(to) = self.pick_destination(slot, None) else {
            return;
        };

        // This is how much worse a move may make things. It is random, and grows with the temperature.
        let allowed_loss = if temperature > 0.0 {
            -temperature * self.rng.random::<f64>().ln()
        } else {
            0.0
        };
        let change = self.cost_change(slot, to);
        if change <= allowed_loss {
            self.move_replica(slot, to);
        } else {
            self.try_pair(slot, to, change, allowed_loss);
        }
    }

    /// Tries the move of `slot` to `to` together with the move of a random replica away from `to`. `change` is the
    /// cost change of the first move alone.
    fn try_pair(&mut self, slot: usize, to: usize, change: f64, allowed_loss: f64) {
        let from = self.layout.brokers()[slot];

        // Among many replicas, pairs are rarely needed, and each costs a CPU cache miss. So only a sample is tried.
        let slots_there = self.layout.slots_on(to);
        if slots_there.is_empty() || self.rng.random_range(0..self.slot_count()) >= PAIRS_PER_SWEEP {
            return;
        }

        // The two replicas are of different partitions, because the first cannot move to a broker that has its
        // partition.
        let other = slots_there[self.rng.random_range(0..slots_there.len())];
        let Some(other_to) = self.pick_destination(other, Some(from)) else {
            return;
        };

        // The second move is priced with the loads as they would be after the first.
        let item = self.layout.item(slot);
        let transfer_load = |loads: &mut [Load], times: i64| {
            add_load(&mut loads[from], &item.load, -times);
            add_load(&mut loads[to], &item.load, times);
        };
        transfer_load(&mut self.layout.loads, 1);
        let total_change = change + self.cost_change(other, other_to);
        transfer_load(&mut self.layout.loads, -1);

        if total_change <= allowed_loss {
            self.move_replica(slot, to);
            self.move_replica(other, other_to);
        }
    }

    /// Picks a random destination for a replica. Returns `None` if the replica may not move there.
    ///
    /// Half of the picks try a broker that the partition has left, where the data still is. Half of the remaining picks
    /// take `swap_broker` (the broker that the first move of a pair leaves), or else a broker below a limit. All others
    /// take any broker that may get new replicas.
    fn pick_destination(&mut self, slot: usize, swap_broker: Option<usize>) -> Option<usize> {
        let layout = &*self.layout;
        let item = layout.item(slot);

        // One random number serves all choices, because this is the innermost loop.
        let random: u64 = self.rng.random();
        let tries_former_broker = random & 1 == 0;
        let tries_likely_broker = random & 2 == 0;
        let random_index = (random >> 32) as usize;

        // Multiplying and shifting maps the 32 bits onto the indexes of `brokers`, without a division.
        let pick = |brokers: &[usize]| brokers[(random_index * brokers.len()) >> 32];
        let vacated = || {
            item.old_brokers
                .iter()
                .copied()
                .filter(|old| !layout.replicas(item).contains(old))
        };

        let former_broker = if tries_former_broker {
            vacated().nth(random_index % vacated().count().max(1))
        } else {
            None
        };
        let to = match (former_broker, swap_broker) {
            (Some(broker), _) => broker,
            (None, Some(broker)) if tries_likely_broker => broker,
            _ if tries_likely_broker && !self.brokers_below_limit.is_empty() => pick(&self.brokers_below_limit),
            _ => pick(&layout.problem.targets),
        };
        if !layout.may_move(slot, to) {
            return None;
        }

        // A drain or a new replication factor copies only what it must, so it allows only moves that add no bytes.
        let is_free = || item.load[DISK] == 0 || layout.change_in_copies(slot, to) <= 0;
        (layout.problem.may_copy_for_balance() || is_free()).then_some(to)
    }

    /// What a move adds to the cost and to the prices of broken limits.
    fn cost_change(&self, slot: usize, to: usize) -> f64 {
        let load = &self.layout.item(slot).load;
        let from = self.layout.brokers()[slot];

        let mut sum = self.layout.change_in_copies(slot, to) as f64 * self.cost_of_copy(slot);
        for (broker, sign) in [(from, -1), (to, 1)] {
            let now = &self.layout.loads[broker];
            let limits = &self.limits.by_broker[broker];
            let prices = &self.prices[broker];
            for part in 0..4 {
                let more = excess(now[part] + sign * load[part], limits[part]) - excess(now[part], limits[part]);
                sum += more as f64 * prices[part];
            }
        }
        sum
    }

    fn move_replica(&mut self, slot: usize, to: usize) {
        self.cost += self.layout.change_in_copies(slot, to) as f64 * self.cost_of_copy(slot);
        self.layout.set(slot, to);
    }
}
