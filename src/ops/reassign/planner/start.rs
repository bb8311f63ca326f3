//! Builds the first layout, in which each partition is spread over the racks with as few copies as possible. Balance
//! only decides between brokers that are otherwise equally good. The later stages improve it.
//!
//! An *item* is a partition that the plan may change. `old` has the usable brokers that hold it now, and `slots` the
//! positions of its replicas in the layout. It is *spread* if each rack has `level` of its replicas or one more, as far
//! as the rack has brokers. With four replicas in three racks, the level is 1.

use std::cmp::Reverse;

use super::Goal;
use super::layout::Layout;
use super::limits::Limits;
use super::problem::{BYTES, DISK, Item, Load, Problem, REPLICAS, add};
use super::racks::Share;

pub fn layout<'a>(problem: &'a Problem<'a>, limits: &Limits) -> Layout<'a> {
    let mut brokers = vec![0; problem.items.last().map_or(0, |item| item.slots.end)];
    let mut loads = problem.before.clone();

    // The largest partitions are placed first, so that the small ones can fill the gaps.
    let mut items: Vec<&Item<'_>> = problem.items.iter().collect();
    items.sort_by_key(|item| Reverse(item.source.size_bytes));

    for item in items {
        let is_placed = item.old.len() == item.slots.len() && problem.racks.is_spread(&item.old);
        if is_placed || *problem.goal == Goal::BalanceLeaders {
            brokers[item.slots.clone()].copy_from_slice(&item.old);
            continue;
        }

        for broker in &item.old {
            add(&mut loads[*broker], &item.load, -1);
        }
        let replicas = place(problem, item, |broker| {
            fullness(problem, limits, broker, &loads[broker], item)
        });
        for broker in &replicas {
            add(&mut loads[*broker], &item.load, 1);
        }
        brokers[item.slots.clone()].copy_from_slice(&replicas);
    }
    Layout::new(problem, brokers)
}

/// How full a broker would be with the item, relative to its fair shares. Infinite if the item does not fit on its
/// disks.
fn fullness(problem: &Problem<'_>, limits: &Limits, broker: usize, load: &Load, item: &Item<'_>) -> f64 {
    let (_, capacity) = limits.0[broker][DISK];
    if load[DISK] + item.load[DISK] > capacity {
        return f64::INFINITY;
    }

    let ratio = |part: usize, share: Share| {
        (load[part] + item.load[part]) as f64 * share.brokers as f64 / (share.total as f64).max(1.0)
    };
    ratio(BYTES, problem.byte_shares[broker]) + ratio(REPLICAS, problem.replica_shares[broker])
}

/// Chooses the brokers of an item greedily, one replica at a time. Spread placements are the bases of a matroid, so the
/// greedy choice is optimal.
fn place(problem: &Problem<'_>, item: &Item<'_>, fullness: impl Fn(usize) -> f64) -> Vec<usize> {
    let racks = &problem.racks;
    let factor = item.slots.len();
    let mut replicas = Vec::with_capacity(factor);
    // How many racks may have a replica above the level.
    let mut spare = factor - racks.replicas_to_fill(item.level);

    while replicas.len() < factor {
        let fits = |broker: &usize| {
            let in_rack = racks.count_in_rack(&replicas, *broker);
            !replicas.contains(broker) && (in_rack < item.level || (in_rack == item.level && spare > 0))
        };
        let emptiest = |brokers: &[usize]| {
            let fitting = brokers
                .iter()
                .copied()
                .filter(fits)
                .map(|broker| (broker, fullness(broker)));
            fitting.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(broker, _)| broker)
        };

        // The old leader is preferred, then the other old brokers, then the goal's targets, and then any broker.
        let next = item.leader.filter(fits).or_else(|| emptiest(&item.old));
        let next = next.or_else(|| emptiest(&problem.targets));
        let Some(next) = next.or_else(|| (0..problem.ids.len()).find(fits)) else {
            unreachable!("there are at least as many brokers as replicas");
        };

        spare -= usize::from(racks.count_in_rack(&replicas, next) == item.level);
        replicas.push(next);
    }
    replicas
}
