//! Chooses the first replica of each partition, which is its preferred leader. This is the planner's last stage, so the
//! `Layout` already says which brokers have the replicas.
//!
//! An *item* is a partition that the plan may change, and a broker is an index, not a broker id. `flow::balance` evens
//! out a count over the brokers at the least cost, and calls what it counts *units*. Here it counts leaderships.

use std::ops::Range;

use super::Goal;
use super::flow::{self, Units};
use super::layout::Layout;
use super::limits::{BAND_PERCENT, excess};
use super::problem::Item;

/// Leaderships as the units of a flow. A unit is an item, and changing its current preferred leader costs 1.
struct Leaders<'l, 'a> {
    layout: &'l Layout<'a>,
    /// The preferred leader of each item.
    preferred: Vec<usize>,
}

impl Units for Leaders<'_, '_> {
    fn len(&self) -> usize {
        self.preferred.len()
    }

    fn broker(&self, item: usize) -> usize {
        self.preferred[item]
    }

    fn base_cost(&self, _: usize) -> i64 {
        1
    }

    /// Every move of a leadership costs 1 as long as it is still with the old leader.
    fn has_uniform_cost(&self, item: usize) -> bool {
        self.layout.problem.items[item].old_leader == Some(self.preferred[item])
    }

    /// The cost of making broker `to` the preferred leader of an item. `None` if that is not allowed.
    fn cost(&self, index: usize, to: usize) -> Option<i64> {
        let problem = self.layout.problem;
        let from = self.preferred[index];
        let item = &problem.items[index];
        let replicas = self.layout.replicas(item);
        if to == from || !replicas.contains(&to) {
            return None;
        }

        // If the old leader is no longer a replica, the leader changes anyway, and any choice is free.
        let Some(old_leader) = item.old_leader.filter(|leader| replicas.contains(leader)) else {
            return Some(0);
        };

        // Only the goal of balancing the leaders may choose any replica. Other goals may choose only the old leader
        // or an added broker.
        let may_lead = to == old_leader || *problem.goal == Goal::BalanceLeaders || problem.is_added(to);
        if !may_lead {
            return None;
        }

        // The cost is 1 for leaving the old leader, -1 for returning to it, and otherwise 0.
        Some(i64::from(from == old_leader) - i64::from(to == old_leader))
    }

    /// Returns the items whose costs have changed, which is only this one.
    fn set(&mut self, item: usize, to: usize) -> Range<usize> {
        self.preferred[item] = to;
        item..item + 1
    }
}

/// Returns the preferred leader of each item. A leader stays unless its replica is moved away, an added broker takes
/// over, or the goal is to balance the leaders.
pub fn choose(layout: &Layout<'_>) -> Vec<usize> {
    let problem = layout.problem;
    let kept_leader = |item: &Item<'_>| item.old_leader.filter(|leader| layout.replicas(item).contains(leader));

    // The number of partitions that each broker leads, beginning with those that the plan may not change.
    let mut counts = problem.fixed_leaders.clone();
    for leader in problem.items.iter().filter_map(kept_leader) {
        counts[leader] += 1;
    }

    // A partition that has lost its leader gets the replica whose broker leads the fewest partitions.
    let mut preferred = Vec::with_capacity(problem.items.len());
    for item in &problem.items {
        if let Some(leader) = kept_leader(item) {
            preferred.push(leader);
            continue;
        }

        let least_busy = layout
            .replicas(item)
            .iter()
            .copied()
            .min_by_key(|broker| counts[*broker]);
        if let Some(broker) = least_busy {
            counts[broker] += 1;
        }
        preferred.push(least_busy.unwrap_or_default());
    }

    let mut leaders = Leaders { layout, preferred };
    let band = problem.leader_share.band(BAND_PERCENT);
    match problem.goal {
        // The sum of the squares is lowest when all brokers lead equally many partitions.
        Goal::BalanceLeaders => flow::balance(&mut leaders, counts, |_, count| count * count),
        // Only an added broker is penalized, by how far its count is outside the band around the fair share.
        Goal::Add(_) => {
            let penalty = |broker, count| {
                if problem.is_added(broker) {
                    excess(count, band)
                } else {
                    0
                }
            };
            flow::balance(&mut leaders, counts, penalty);
        }
        _ => {}
    }
    leaders.preferred
}

/// The added brokers that lead too few partitions, each with the number that it lacks. `leaders` has the preferred
/// leader of each item.
pub fn lacking(layout: &Layout<'_>, leaders: &[usize]) -> Vec<(usize, i64)> {
    let problem = layout.problem;
    let minimum = problem.leader_share.band(BAND_PERCENT).low;

    let mut counts = problem.fixed_leaders.clone();
    for broker in leaders {
        counts[*broker] += 1;
    }

    let mut lacking = Vec::new();
    for (broker, count) in counts.into_iter().enumerate() {
        if count < minimum && problem.is_added(broker) {
            lacking.push((broker, minimum - count));
        }
    }
    lacking
}
