//! The first layout: each partition is spread over the racks with as few copies as it takes.

use std::cmp::Reverse;

use super::Goal;
use super::layout::Layout;
use super::limits::Limits;
use super::problem::{BYTES, DISK, Item, Load, Problem, REPLICAS, add};

pub fn layout<'a>(problem: &'a Problem<'a>, limits: &Limits) -> Layout<'a> {
    let mut brokers = vec![0; problem.items.last().map_or(0, |item| item.slots.end)];
    let mut loads = problem.before.clone();
    // The small ones then fill the gaps.
    let mut items: Vec<&Item<'_>> = problem.items.iter().collect();
    items.sort_by_key(|item| Reverse(item.source.size_bytes));
    for item in items {
        let is_placed = item.old.len() == item.slots.len() && problem.racks.is_spread(&item.old);
        if is_placed || *problem.goal == Goal::BalanceLeaders {
            brokers[item.slots.clone()].copy_from_slice(&item.old);
            continue;
        }
        item.old
            .iter()
            .for_each(|broker| add(&mut loads[*broker], &item.load, -1));
        let replicas = place(problem, item, |broker| {
            fullness(problem, limits, broker, &loads[broker], item)
        });
        replicas
            .iter()
            .for_each(|broker| add(&mut loads[*broker], &item.load, 1));
        brokers[item.slots.clone()].copy_from_slice(&replicas);
    }
    Layout::new(problem, brokers)
}

/// How full a broker would be with the item, against its shares.
fn fullness(problem: &Problem<'_>, limits: &Limits, broker: usize, load: &Load, item: &Item<'_>) -> f64 {
    let part = |part: usize, share: super::racks::Share| {
        (load[part] + item.load[part]) as f64 * share.brokers as f64 / (share.total as f64).max(1.0)
    };
    match load[DISK] + item.load[DISK] > limits.0[broker][DISK].1 {
        true => f64::INFINITY,
        false => part(BYTES, problem.byte_shares[broker]) + part(REPLICAS, problem.replica_shares[broker]),
    }
}

/// Takes the best broker that fits, again and again. Spread placements are the bases of a matroid, so that is optimal.
fn place(problem: &Problem<'_>, item: &Item<'_>, fullness: impl Fn(usize) -> f64) -> Vec<usize> {
    let (racks, factor) = (&problem.racks, item.slots.len());
    let mut replicas = Vec::with_capacity(factor);
    // How many racks may have a replica above the level.
    let mut spare = factor - racks.fewest(item.level);
    while replicas.len() < factor {
        let fits = |broker: &usize| {
            let beside = racks.beside(&replicas, *broker);
            !replicas.contains(broker) && (beside < item.level || (beside == item.level && spare > 0))
        };
        let emptiest = |brokers: &[usize]| {
            let fitting = brokers
                .iter()
                .copied()
                .filter(fits)
                .map(|broker| (broker, fullness(broker)));
            fitting.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(broker, _)| broker)
        };
        let next = item.leader.filter(fits).or_else(|| emptiest(&item.old));
        let next = next.or_else(|| emptiest(&problem.targets));
        let Some(next) = next.or_else(|| (0..problem.ids.len()).find(fits)) else {
            unreachable!("there are at least as many brokers as replicas");
        };
        spare -= usize::from(racks.beside(&replicas, next) == item.level);
        replicas.push(next);
    }
    replicas
}
