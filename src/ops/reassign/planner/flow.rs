//! Balances a count (of replicas, or of leaders) exactly and at the least cost. This is a minimum-cost flow, solved by
//! successive shortest paths.
//!
//! A *unit* is what is counted: a replica, or the leadership of a partition. The nodes of the graph are the brokers.
//! The weight of the edge from one broker to another is the cost of the cheapest unit that can move between them. Each
//! iteration moves one unit along every edge of the best path, so only the counts at its two ends change.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::ops::Range;

use super::layout::Layout;
use super::limits::{Limits, excess};
use super::problem::REPLICAS;

/// The most that a move may cost. Sums of costs and penalties must not overflow.
const MAX_COST: i64 = 1 << 30;
const NO_EDGE: i64 = i64::MAX / 4;

/// The units to balance, numbered from 0. Each unit must start on the broker where it costs least.
pub trait Units {
    fn len(&self) -> usize;
    fn broker(&self, unit: usize) -> usize;
    /// What it costs to move a unit that has never moved.
    fn price(&self, unit: usize) -> i64;
    /// Whether, at the start, every possible move of the unit costs exactly its price.
    fn is_plain(&self, unit: usize) -> bool;
    /// What it costs to move the unit to a broker. `None` if it cannot move there, and negative if that undoes an
    /// earlier move.
    fn cost(&self, unit: usize, to: usize) -> Option<i64>;
    /// Moves the unit. Returns the units whose costs may have changed as a result.
    fn set(&mut self, unit: usize, to: usize) -> Range<usize>;
}

/// The units that could move from one broker to another. Outdated candidates are dropped lazily, in [`Graph::refresh`].
#[derive(Clone, Default)]
struct Edge {
    /// How many of the source broker's units in `Graph::original` have been skipped because they cannot take this edge.
    /// The next one there is the cheapest candidate among them.
    skipped: usize,
    /// Units that cost less than their price, or have become movable later, as pairs of cost and unit.
    others: BinaryHeap<Reverse<(i32, u32)>>,
    /// The cheapest candidate, or `usize::MAX` if there is none.
    unit: usize,
}

struct Graph<'a, U> {
    units: &'a mut U,
    brokers: usize,
    /// The units that each broker started with, the cheapest first.
    original: Vec<Vec<usize>>,
    /// Indexed by `from * brokers + to`, as is `weights`.
    edges: Vec<Edge>,
    weights: Vec<i64>,
}

/// Moves units until the sum of the brokers' penalties is the least possible. `counts` has the number of units on each
/// broker. `penalty` takes a broker and its count, and must be convex, such as the square of the count.
pub fn balance(units: &mut impl Units, mut counts: Vec<i64>, penalty: impl Fn(usize, i64) -> i64) {
    let mut graph = Graph::new(units, counts.len());

    // Penalties are scaled so that one point of penalty outweighs the cost of any path.
    let highest_price = (0..graph.units.len()).map(|unit| graph.units.price(unit)).max();
    let scale = (graph.weight(highest_price.unwrap_or(0)) + 1) * graph.brokers as i64;

    loop {
        let penalty_change =
            |broker: usize, by: i64| (penalty(broker, counts[broker] + by) - penalty(broker, counts[broker])) * scale;

        // A path starts at a broker that gives up a unit, and ends at a broker that gains one.
        let start_costs = (0..graph.brokers).map(|broker| penalty_change(broker, -1)).collect();
        let (distances, previous) = graph.shortest_paths(start_costs);
        let totals = (0..graph.brokers).map(|broker| (distances[broker] + penalty_change(broker, 1), broker));
        let end = match totals.min() {
            Some((total, end)) if total < 0 => end,
            // No path is an improvement.
            _ => return,
        };

        // Walk back from the end to the start, and collect the unit of each edge.
        let mut path = Vec::new();
        let mut broker = end;
        while let Some(from) = previous[broker] {
            path.push((graph.edges[from * graph.brokers + broker].unit, broker));
            broker = from;
        }

        counts[broker] -= 1;
        counts[end] += 1;
        for (unit, to) in path {
            graph.shift(unit, to);
        }
    }
}

impl<'a, U: Units> Graph<'a, U> {
    fn new(units: &'a mut U, brokers: usize) -> Self {
        let mut graph = Self {
            brokers,
            original: vec![Vec::new(); brokers],
            edges: vec![Edge::default(); brokers * brokers],
            weights: vec![NO_EDGE; brokers * brokers],
            units,
        };

        let mut by_price: Vec<_> = (0..graph.units.len())
            .map(|unit| (graph.units.price(unit), unit))
            .collect();
        by_price.sort_unstable();
        for (price, unit) in by_price {
            let from = graph.units.broker(unit);
            graph.original[from].push(unit);
            if graph.units.is_plain(unit) {
                continue;
            }
            for to in 0..brokers {
                if let Some(cost) = graph.units.cost(unit, to).filter(|cost| *cost != price) {
                    graph.offer(unit, from, to, cost);
                }
            }
        }

        for from in 0..brokers {
            for to in 0..brokers {
                graph.refresh(from, to);
            }
        }
        graph
    }

    /// The weight of an edge. The added 1 makes the path with the fewest edges win among paths of equal cost, and the
    /// factor keeps those additions from outweighing a point of cost. The path with the fewest edges never moves two
    /// units that exclude each other, such as two replicas of a partition into the same rack.
    fn weight(&self, cost: i64) -> i64 {
        cost * (self.brokers as i64 + 1) + 1
    }

    /// Adds a unit to the candidates of an edge.
    fn offer(&mut self, unit: usize, from: usize, to: usize, cost: i64) {
        let others = &mut self.edges[from * self.brokers + to].others;
        others.push(Reverse((cost as i32, unit as u32)));
    }

    /// Drops the outdated candidates of an edge, and updates its cheapest unit and its weight.
    fn refresh(&mut self, from: usize, to: usize) {
        let units = &*self.units;
        let edge = &mut self.edges[from * self.brokers + to];
        let candidate = |unit: usize| {
            let cost = units.cost(unit, to)?;
            (units.broker(unit) == from).then_some((cost, unit))
        };

        let original = &self.original[from];
        while original
            .get(edge.skipped)
            .is_some_and(|unit| candidate(*unit).is_none())
        {
            edge.skipped += 1;
        }
        while edge
            .others
            .peek()
            .is_some_and(|Reverse((_, unit))| candidate(*unit as usize).is_none())
        {
            edge.others.pop();
        }

        let other = edge.others.peek().map(|Reverse((_, unit))| *unit as usize);
        let best = original
            .get(edge.skipped)
            .copied()
            .into_iter()
            .chain(other)
            .filter_map(candidate)
            .min();
        edge.unit = best.map_or(usize::MAX, |(_, unit)| unit);
        self.weights[from * self.brokers + to] = best.map_or(NO_EDGE, |(cost, _)| self.weight(cost));
    }

    /// Moves a unit, and updates the edges that this affects.
    fn shift(&mut self, moved: usize, to: usize) {
        let old_broker = self.units.broker(moved);
        let touched = self.units.set(moved, to);

        for unit in touched.clone() {
            let from = self.units.broker(unit);
            for to in 0..self.brokers {
                let cost = self.units.cost(unit, to);
                if let Some(cost) = cost {
                    self.offer(unit, from, to, cost);
                }

                let edge = from * self.brokers + to;
                let is_cheaper = cost.is_some_and(|cost| self.weight(cost) < self.weights[edge]);
                if is_cheaper || touched.contains(&self.edges[edge].unit) {
                    self.refresh(from, to);
                }
            }
        }
        for to in 0..self.brokers {
            if self.edges[old_broker * self.brokers + to].unit == moved {
                self.refresh(old_broker, to);
            }
        }
    }

    /// Runs Bellman-Ford from all brokers at once, with `distances` as the cost of starting at each. Returns the final
    /// distances, and each broker's predecessor on its path.
    fn shortest_paths(&self, mut distances: Vec<i64>) -> (Vec<i64>, Vec<Option<usize>>) {
        let mut previous = vec![None; self.brokers];
        let mut order: Vec<usize> = (0..self.brokers).collect();
        order.sort_by_key(|broker| distances[*broker]);
        let mut queue = VecDeque::from(order);
        let mut is_queued = vec![true; self.brokers];

        while let Some(from) = queue.pop_front() {
            is_queued[from] = false;
            let start = distances[from];
            let weights = &self.weights[from * self.brokers..][..self.brokers];

            for (to, (distance, weight)) in distances.iter_mut().zip(weights).enumerate() {
                if start + weight < *distance {
                    *distance = start + weight;
                    previous[to] = Some(from);
                    if !is_queued[to] {
                        is_queued[to] = true;
                        queue.push_back(to);
                    }
                }
            }
        }
        (distances, previous)
    }
}

/// Replicas as units. A unit is a slot, which is the layout's index for a replica. Its price grows with the size of its
/// partition.
struct Replicas<'l, 'a> {
    layout: &'l mut Layout<'a>,
    /// How many bytes make one point of cost. This scales the largest partition to at most [`MAX_COST`].
    unit_bytes: i64,
}

impl Units for Replicas<'_, '_> {
    fn len(&self) -> usize {
        self.layout.brokers().len()
    }

    fn broker(&self, slot: usize) -> usize {
        self.layout.brokers()[slot]
    }

    fn price(&self, slot: usize) -> i64 {
        self.layout.item(slot).source.size_bytes / self.unit_bytes + 1
    }

    fn is_plain(&self, slot: usize) -> bool {
        let item = self.layout.item(slot);
        self.layout.replicas(item) == item.old
    }

    fn cost(&self, slot: usize, to: usize) -> Option<i64> {
        let may_move = self.layout.may_move(slot, to);
        may_move.then(|| self.layout.more_copies(slot, to) * self.price(slot))
    }

    fn set(&mut self, slot: usize, to: usize) -> Range<usize> {
        self.layout.set(slot, to);
        self.layout.item(slot).slots.clone()
    }
}

/// Brings each broker's number of replicas within its limits, and copies as few bytes as possible.
pub fn balance_replicas(layout: &mut Layout<'_>, limits: &Limits) {
    let counts = layout.loads.iter().map(|load| load[REPLICAS]).collect();
    let largest = layout.problem.items.iter().map(|item| item.source.size_bytes).max();
    let unit_bytes = largest.unwrap_or(0) / (MAX_COST - 1) + 1;
    let penalty = |broker: usize, count| excess(count, limits.0[broker][REPLICAS]);
    balance(&mut Replicas { layout, unit_bytes }, counts, penalty);
}
