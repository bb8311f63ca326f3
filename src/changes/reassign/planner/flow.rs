//! Balances a count (of replicas, or of leaders) exactly and at the least cost. This is a minimum-cost flow, solved by
//! successive shortest paths.
//!
//! A *unit* is what is counted: a replica, or the leadership of a partition. The nodes of the graph are the brokers.
//! The weight of the edge from one broker to another is the cost of the cheapest unit that can move between them. Each
//! iteration moves one unit along every edge of the best path, so only the counts at its two ends change.
//!
//! For example, broker A has one replica too many and C has one too few. Moving A's cheapest replica to C costs 50. But
//! A can give one to B for 5, and B can give another to C for 10. The path A, B, C wins, and B's count stays the same.
//!
//! The caller says what is balanced with a *penalty* for each broker's count, such as its distance from the fair share.
//! A broker is an index here, not a broker id.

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
    fn base_cost(&self, unit: usize) -> i64;
    /// Whether, at the start, every possible move of the unit costs exactly its base cost.
    fn has_uniform_cost(&self, unit: usize) -> bool;
    /// What it costs to move the unit to a broker. `None` if it cannot move there, and negative if that undoes an
    /// earlier move.
    fn cost(&self, unit: usize, to: usize) -> Option<i64>;
    /// Moves the unit. Returns the units whose costs may have changed as a result.
    fn set(&mut self, unit: usize, to: usize) -> Range<usize>;
}

/// The units that could move from one broker to another. They come from two lists, both with the cheapest unit first:
/// the source broker's `Graph::initial_units`, which all its edges share, and this edge's own `offered`.
///
/// A unit that can no longer take the edge stays in these lists until [`Graph::refresh`] finds it at the front.
#[derive(Clone, Default)]
struct Edge {
    /// How many units at the front of the source broker's `initial_units` cannot take this edge.
    skipped: usize,
    /// The units that `initial_units` does not rank correctly for this edge, as pairs of cost and unit. Their cost
    /// differs from their base cost, or an earlier move may have changed it.
    offered: BinaryHeap<Reverse<(i32, u32)>>,
    /// The cheapest unit of both lists, or `usize::MAX` if there is none.
    cheapest_unit: usize,
}

struct Graph<'a, U> {
    units: &'a mut U,
    /// The number of brokers.
    brokers: usize,
    /// The units that each broker started with, the cheapest first.
    initial_units: Vec<Vec<usize>>,
    /// Indexed by `from * brokers + to`.
    edges: Vec<Edge>,
    /// The weight of each edge, or [`NO_EDGE`] if no unit can take it.
    weights: Vec<i64>,
}

/// Moves units until the sum of the brokers' penalties is the least possible. `counts` has the number of units on each
/// broker. `penalty` takes a broker and its count, and must be convex, such as the square of the count.
pub fn balance(units: &mut impl Units, mut counts: Vec<i64>, penalty: impl Fn(usize, i64) -> i64) {
    let mut graph = Graph::new(units, counts.len());

    // Penalties are scaled so that one point of penalty outweighs the cost of any path.
    let highest_cost = (0..graph.units.len()).map(|unit| graph.units.base_cost(unit)).max();
    let scale = (graph.weight(highest_cost.unwrap_or(0)) + 1) * graph.brokers as i64;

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
        let mut start = end;
        while let Some(from) = previous[start] {
            path.push((graph.edges[from * graph.brokers + start].cheapest_unit, start));
            start = from;
        }

        counts[start] -= 1;
        counts[end] += 1;
        for (unit, to) in path {
            graph.move_unit(unit, to);
        }
    }
}

impl<'a, U: Units> Graph<'a, U> {
    fn new(units: &'a mut U, brokers: usize) -> Self {
        let mut graph = Self {
            brokers,
            initial_units: vec![Vec::new(); brokers],
            edges: vec![Edge::default(); brokers * brokers],
            weights: vec![NO_EDGE; brokers * brokers],
            units,
        };

        let mut by_cost: Vec<_> = (0..graph.units.len())
            .map(|unit| (graph.units.base_cost(unit), unit))
            .collect();
        by_cost.sort_unstable();
        for (base_cost, unit) in by_cost {
            let from = graph.units.broker(unit);
            graph.initial_units[from].push(unit);

            // `initial_units` is sorted by base cost, so a move with another cost must be offered to its edge.
            if graph.units.has_uniform_cost(unit) {
                continue;
            }
            for to in 0..brokers {
                if let Some(cost) = graph.units.cost(unit, to).filter(|cost| *cost != base_cost) {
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

    /// The weight of an edge whose cheapest unit has this cost.
    ///
    /// Each edge adds 1, so that among paths of equal cost the one with the fewest edges wins. That path never moves
    /// two units that exclude each other, such as two replicas of a partition into the same rack. A path has fewer
    /// edges than there are brokers, so the factor keeps these additions from outweighing a point of cost.
    fn weight(&self, cost: i64) -> i64 {
        cost * (self.brokers as i64 + 1) + 1
    }

    /// Adds a unit to the candidates of an edge.
    fn offer(&mut self, unit: usize, from: usize, to: usize, cost: i64) {
        let offered = &mut self.edges[from * self.brokers + to].offered;
        offered.push(Reverse((cost as i32, unit as u32)));
    }

    /// Drops the outdated candidates of an edge, and updates its cheapest unit and its weight.
    fn refresh(&mut self, from: usize, to: usize) {
        let units = &*self.units;
        let edge = &mut self.edges[from * self.brokers + to];
        let cost_and_unit = |unit: usize| {
            let cost = units.cost(unit, to)?;
            (units.broker(unit) == from).then_some((cost, unit))
        };
        let is_outdated = |unit: usize| cost_and_unit(unit).is_none();

        let initial_units = &self.initial_units[from];
        while edge.skipped < initial_units.len() && is_outdated(initial_units[edge.skipped]) {
            edge.skipped += 1;
        }
        let first_initial = initial_units.get(edge.skipped).copied();

        while let Some(&Reverse((_, unit))) = edge.offered.peek()
            && is_outdated(unit as usize)
        {
            edge.offered.pop();
        }
        let first_offered = edge.offered.peek().map(|Reverse((_, unit))| *unit as usize);

        let fronts = [first_initial, first_offered].into_iter().flatten();
        let cheapest = fronts.filter_map(cost_and_unit).min();
        edge.cheapest_unit = cheapest.map_or(usize::MAX, |(_, unit)| unit);
        self.weights[from * self.brokers + to] = cheapest.map_or(NO_EDGE, |(cost, _)| self.weight(cost));
    }

    /// Moves a unit, and updates the edges that this affects.
    fn move_unit(&mut self, moved: usize, new_broker: usize) {
        let old_broker = self.units.broker(moved);
        let affected = self.units.set(moved, new_broker);

        // The affected units may have new costs. An edge needs a refresh if one of them is, or was, its cheapest unit.
        for unit in affected.clone() {
            let from = self.units.broker(unit);
            for to in 0..self.brokers {
                let cost = self.units.cost(unit, to);
                if let Some(cost) = cost {
                    self.offer(unit, from, to, cost);
                }

                let edge = from * self.brokers + to;
                let is_cheaper = cost.is_some_and(|cost| self.weight(cost) < self.weights[edge]);
                if is_cheaper || affected.contains(&self.edges[edge].cheapest_unit) {
                    self.refresh(from, to);
                }
            }
        }

        // The edges of the old broker can no longer use the unit that has left it.
        for to in 0..self.brokers {
            if self.edges[old_broker * self.brokers + to].cheapest_unit == moved {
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

/// Replicas as units. A unit is a slot, which is the layout's index for a replica. Its base cost grows with the size of
/// its partition.
struct Replicas<'l, 'a> {
    layout: &'l mut Layout<'a>,
    /// How many bytes make one point of cost. This scales the largest partition to at most [`MAX_COST`].
    bytes_per_cost: i64,
}

impl Units for Replicas<'_, '_> {
    fn len(&self) -> usize {
        self.layout.brokers().len()
    }

    fn broker(&self, slot: usize) -> usize {
        self.layout.brokers()[slot]
    }

    fn base_cost(&self, slot: usize) -> i64 {
        self.layout.item(slot).partition.size_bytes / self.bytes_per_cost + 1
    }

    fn has_uniform_cost(&self, slot: usize) -> bool {
        let item = self.layout.item(slot);
        self.layout.replicas(item) == item.old_brokers
    }

    fn cost(&self, slot: usize, to: usize) -> Option<i64> {
        let may_move = self.layout.may_move(slot, to);
        may_move.then(|| self.layout.change_in_copies(slot, to) * self.base_cost(slot))
    }

    fn set(&mut self, slot: usize, to: usize) -> Range<usize> {
        self.layout.set(slot, to);
        self.layout.item(slot).slots.clone()
    }
}

/// Brings each broker's number of replicas within its limits, and copies as few bytes as possible.
pub fn balance_replicas(layout: &mut Layout<'_>, limits: &Limits) {
    let counts = layout.loads.iter().map(|load| load[REPLICAS]).collect();
    let largest = layout.problem.items.iter().map(|item| item.partition.size_bytes).max();
    let bytes_per_cost = largest.unwrap_or(0) / (MAX_COST - 1) + 1;
    let penalty = |broker: usize, count| excess(count, limits.by_broker[broker][REPLICAS]);
    balance(&mut Replicas { layout, bytes_per_cost }, counts, penalty);
}
