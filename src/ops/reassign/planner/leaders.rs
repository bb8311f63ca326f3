//! Chooses the first replica of each partition, which is its preferred leader.

use std::ops::Range;

use super::Goal;
use super::flow::{self, Units};
use super::layout::Layout;
use super::limits::{BAND_PERCENT, excess};

struct Leaders<'l, 'a> {
    layout: &'l Layout<'a>,
    /// By item.
    first: Vec<usize>,
}

impl Units for Leaders<'_, '_> {
    fn len(&self) -> usize {
        self.first.len()
    }

    fn broker(&self, item: usize) -> usize {
        self.first[item]
    }

    fn price(&self, _: usize) -> i64 {
        1
    }

    fn is_plain(&self, item: usize) -> bool {
        self.layout.problem.items[item].leader == Some(self.first[item])
    }

    fn cost(&self, n: usize, to: usize) -> Option<i64> {
        let (problem, from) = (self.layout.problem, self.first[n]);
        let item = &problem.items[n];
        let replicas = self.layout.replicas(item);
        if to == from || !replicas.contains(&to) {
            return None;
        }
        let Some(leader) = item.leader.filter(|leader| replicas.contains(leader)) else {
            return Some(0);
        };
        let may_lead = to == leader || *problem.goal == Goal::BalanceLeaders || problem.is_added(to);
        may_lead.then(|| i64::from(from == leader) - i64::from(to == leader))
    }

    fn set(&mut self, item: usize, to: usize) -> Range<usize> {
        self.first[item] = to;
        item..item + 1
    }
}

/// A leader stays unless it is moved away, an added broker takes over, or leaders are what is balanced.
pub fn choose(layout: &Layout<'_>) -> Vec<usize> {
    let problem = layout.problem;
    let stays = |item: &super::problem::Item<'_>| item.leader.filter(|leader| layout.replicas(item).contains(leader));
    let mut counts = problem.fixed_leaders.clone();
    problem
        .items
        .iter()
        .filter_map(stays)
        .for_each(|leader| counts[leader] += 1);
    let first = problem.items.iter().map(|item| {
        stays(item).unwrap_or_else(|| {
            let idlest = layout
                .replicas(item)
                .iter()
                .copied()
                .min_by_key(|broker| counts[*broker]);
            idlest.inspect(|broker| counts[*broker] += 1).unwrap_or_default()
        })
    });
    let mut leaders = Leaders {
        layout,
        first: first.collect(),
    };
    let band = problem.leader_share.band(BAND_PERCENT);
    match problem.goal {
        Goal::BalanceLeaders => flow::balance(&mut leaders, counts, |_, count| count * count),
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
    leaders.first
}

/// The added brokers that lead too few partitions, and how many too few.
pub fn lacking(layout: &Layout<'_>, first: &[usize]) -> Vec<(usize, i64)> {
    let problem = layout.problem;
    let mut lacking = Vec::from_iter(
        problem
            .fixed_leaders
            .iter()
            .map(|n| problem.leader_share.band(BAND_PERCENT).0 - n),
    );
    first.iter().for_each(|broker| lacking[*broker] -= 1);
    let all = lacking.into_iter().enumerate();
    all.filter(|(broker, count)| *count > 0 && problem.is_added(*broker))
        .collect()
}
