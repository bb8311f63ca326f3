//! Builds the first layout, in which each partition is spread over the racks while as few replicas as possible
//! move. Balance only decides between brokers that are otherwise equally good. The later stages improve it.
//!
//! An *item* is a partition that the plan may change, and its `slots` are the positions of its replicas in the layout.
//! It is *spread* if each rack has `min_per_rack` of its replicas or one more, as far as the rack has brokers. With
//! four replicas in three racks, `min_per_rack` is 1. A broker is an index here, not a broker id.

use std::cmp::Reverse;

use super::Goal;
use super::layout::Layout;
use super::limits::Limits;
use super::problem::{BYTES, DISK, Item, Load, Problem, REPLICAS, add_load};
use super::racks::Share;

pub fn layout<'a>(problem: &'a Problem<'a>, limits: &Limits) -> Layout<'a> {
    let slot_count = problem.items.last().map_or(0, |item| item.slots.end);
    let mut brokers = vec![0; slot_count];
    let mut loads = problem.initial_loads.clone();

    // The largest partitions are placed first, so that the small ones can fill the gaps.
    let mut items: Vec<&Item<'_>> = problem.items.iter().collect();
    items.sort_by_key(|item| Reverse(item.partition.size_bytes));

    for item in items {
        // An item keeps its brokers if they are as many as it needs, and spread. Balancing leaders moves no replica.
        let can_stay = item.old_brokers.len() == item.slots.len() && problem.racks.is_spread(&item.old_brokers);
        if can_stay || *problem.goal == Goal::BalanceLeaders {
            brokers[item.slots.clone()].copy_from_slice(&item.old_brokers);
            continue;
        }

        // The item's load is taken off its old brokers, so that they compete on equal terms with the others.
        for broker in &item.old_brokers {
            add_load(&mut loads[*broker], &item.load, -1);
        }
        let replicas = place(problem, item, |broker| {
            fullness(problem, limits, broker, &loads[broker], item)
        });
        for broker in &replicas {
            add_load(&mut loads[*broker], &item.load, 1);
        }
        brokers[item.slots.clone()].copy_from_slice(&replicas);
    }
    Layout::new(problem, brokers)
}

/// How full a broker would be with the item, relative to its fair shares. Infinite if the item does not fit on its
/// disks.
fn fullness(problem: &Problem<'_>, limits: &Limits, broker: usize, load: &Load, item: &Item<'_>) -> f64 {
    let capacity = limits.by_broker[broker][DISK].high;
    if load[DISK] + item.load[DISK] > capacity {
        return f64::INFINITY;
    }

    // A fair share is `share.total / share.brokers`, so the ratio is 1 for a broker that has exactly its share.
    let ratio = |part: usize, share: Share| {
        (load[part] + item.load[part]) as f64 * share.brokers as f64 / (share.total as f64).max(1.0)
    };
    ratio(BYTES, problem.byte_shares[broker]) + ratio(REPLICAS, problem.replica_shares[broker])
}

/// Chooses the brokers of an item greedily, one replica at a time. No choice has to be undone: as long as no rack gets
/// too many replicas, the remaining ones can still complete a spread placement.
fn place(problem: &Problem<'_>, item: &Item<'_>, fullness: impl Fn(usize) -> f64) -> Vec<usize> {
    let racks = &problem.racks;
    let factor = item.slots.len();
    let mut replicas = Vec::with_capacity(factor);
    // How many more racks may get one replica above the minimum.
    let mut extras_left = factor - racks.replicas_to_fill(item.min_per_rack);

    while replicas.len() < factor {
        let fits = |broker: &usize| {
            let in_rack = racks.count_in_rack(&replicas, *broker);
            let has_rack_room = in_rack < item.min_per_rack || (in_rack == item.min_per_rack && extras_left > 0);
            has_rack_room && !replicas.contains(broker)
        };
        let emptiest = |brokers: &[usize]| {
            let fitting = brokers.iter().copied().filter(fits);
            let with_fullness = fitting.map(|broker| (broker, fullness(broker)));
            with_fullness
                .min_by(|(_, a), (_, b)| a.total_cmp(b))
                .map(|(broker, _)| broker)
        };

        // The old leader is preferred, then the other old brokers, then the brokers that the goal allows to get new
        // replicas, and then any broker.
        let next = item
            .old_leader
            .filter(fits)
            .or_else(|| emptiest(&item.old_brokers))
            .or_else(|| emptiest(&problem.targets))
            .or_else(|| (0..problem.ids.len()).find(fits));
        let Some(next) = next else {
            unreachable!("there are at least as many brokers as replicas");
        };

        if racks.count_in_rack(&replicas, next) == item.min_per_rack {
            extras_left -= 1;
        }
        replicas.push(next);
    }
    replicas
}
