//! Balances a count exactly, at the least cost: successive shortest paths between brokers.
//!
//! A unit is a replica or a leadership. An edge from one broker to another is the cheapest unit that can move along it.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::ops::Range;

use super::layout::Layout;
use super::limits::{Limits, excess};
use super::problem::REPLICAS;

/// The most that a move may cost. Sums of costs and penalties must not overflow.
const MAX_COST: i64 = 1 << 30;
const NO_EDGE: i64 = i64::MAX / 4;

/// Each unit must start where it costs least.
pub trait Units {
    fn len(&self) -> usize;
    fn broker(&self, unit: usize) -> usize;
    /// What it costs to move a unit that has never moved.
    fn price(&self, unit: usize) -> i64;
    /// Whether every move of a unit costs its price, at the start.
    fn is_plain(&self, unit: usize) -> bool;
    /// `None` if it cannot move there. Negative if that takes an earlier move back.
    fn cost(&self, unit: usize, to: usize) -> Option<i64>;
    /// Returns the units whose moves may be different now.
    fn set(&mut self, unit: usize, to: usize) -> Range<usize>;
}

/// The candidates for the edge between two brokers. They are checked when they come up.
#[derive(Clone, Default)]
struct Edge {
    /// How many of the first broker's original units were of no use.
    passed: usize,
    /// Units that cost less than their price, or have become movable later.
    others: BinaryHeap<Reverse<(i32, u32)>>,
    unit: usize,
}

struct Graph<'a, U> {
    units: &'a mut U,
    brokers: usize,
    /// The units that each broker started with, the cheapest first.
    original: Vec<Vec<usize>>,
    /// By `from * brokers + to`.
    edges: Vec<Edge>,
    weights: Vec<i64>,
}

/// Moves units until the sum of the brokers' penalties is the least possible. `penalty` takes a broker and its count, and
/// must be convex.
pub fn balance(units: &mut impl Units, mut counts: Vec<i64>, penalty: impl Fn(usize, i64) -> i64) {
    let mut graph = Graph::new(units, counts.len());
    let dearest = (0..graph.units.len()).map(|unit| graph.units.price(unit)).max();
    // A penalty outweighs any path.
    let scale = (graph.weight(dearest.unwrap_or(0)) + 1) * graph.brokers as i64;
    loop {
        let step =
            |broker: usize, by: i64| (penalty(broker, counts[broker] + by) - penalty(broker, counts[broker])) * scale;
        let (distances, previous) = graph.shortest_paths((0..graph.brokers).map(|broker| step(broker, -1)).collect());
        let ends = (0..graph.brokers).map(|broker| (distances[broker] + step(broker, 1), broker));
        let Some((..0, end)) = ends.min() else { return };
        let (mut path, mut to) = (Vec::new(), end);
        while let Some(from) = previous[to] {
            path.push((graph.edges[from * graph.brokers + to].unit, to));
            to = from;
        }
        counts[to] -= 1;
        counts[end] += 1;
        path.into_iter().for_each(|(unit, to)| graph.shift(unit, to));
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
        let mut by_price = Vec::from_iter((0..graph.units.len()).map(|unit| (graph.units.price(unit), unit)));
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
        (0..brokers * brokers).for_each(|edge| graph.refresh(edge / brokers, edge % brokers));
        graph
    }

    /// Of paths that cost the same, the shortest wins. That one never moves two units that exclude each other.
    fn weight(&self, cost: i64) -> i64 {
        cost * (self.brokers as i64 + 1) + 1
    }

    fn offer(&mut self, unit: usize, from: usize, to: usize, cost: i64) {
        let others = &mut self.edges[from * self.brokers + to].others;
        others.push(Reverse((cost as i32, unit as u32)));
    }

    /// Finds the cheapest unit of an edge.
    fn refresh(&mut self, from: usize, to: usize) {
        let (units, edge) = (&*self.units, &mut self.edges[from * self.brokers + to]);
        let candidate = |unit: usize| Some((units.cost(unit, to).filter(|_| units.broker(unit) == from)?, unit));
        let original = &self.original[from];
        while original.get(edge.passed).is_some_and(|unit| candidate(*unit).is_none()) {
            edge.passed += 1;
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
            .get(edge.passed)
            .copied()
            .into_iter()
            .chain(other)
            .filter_map(candidate)
            .min();
        edge.unit = best.map_or(usize::MAX, |(_, unit)| unit);
        self.weights[from * self.brokers + to] = best.map_or(NO_EDGE, |(cost, _)| self.weight(cost));
    }

    fn shift(&mut self, moved: usize, to: usize) {
        let left = self.units.broker(moved);
        let touched = self.units.set(moved, to);
        for unit in touched.clone() {
            let from = self.units.broker(unit);
            for to in 0..self.brokers {
                let cost = self.units.cost(unit, to);
                cost.inspect(|cost| self.offer(unit, from, to, *cost));
                let edge = from * self.brokers + to;
                let is_cheaper = cost.is_some_and(|cost| self.weight(cost) < self.weights[edge]);
                if is_cheaper || touched.contains(&self.edges[edge].unit) {
                    self.refresh(from, to);
                }
            }
        }
        for to in 0..self.brokers {
            if self.edges[left * self.brokers + to].unit == moved {
                self.refresh(left, to);
            }
        }
    }

    /// Bellman-Ford, from all brokers at once. Returns the distances, and the broker before each.
    fn shortest_paths(&self, mut distances: Vec<i64>) -> (Vec<i64>, Vec<Option<usize>>) {
        let mut previous = vec![None; self.brokers];
        let mut order = Vec::from_iter(0..self.brokers);
        order.sort_by_key(|broker| distances[*broker]);
        let (mut queue, mut is_queued) = (VecDeque::from(order), vec![true; self.brokers]);
        while let Some(from) = queue.pop_front() {
            is_queued[from] = false;
            let (start, weights) = (distances[from], &self.weights[from * self.brokers..][..self.brokers]);
            for (to, (distance, weight)) in distances.iter_mut().zip(weights).enumerate() {
                if start + weight < *distance {
                    (*distance, previous[to]) = (start + weight, Some(from));
                    if !std::mem::replace(&mut is_queued[to], true) {
                        queue.push_back(to);
                    }
                }
            }
        }
        (distances, previous)
    }
}

struct Replicas<'l, 'a> {
    layout: &'l mut Layout<'a>,
    /// The bytes that cost 1.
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

pub fn balance_replicas(layout: &mut Layout<'_>, limits: &Limits) {
    let counts = layout.loads.iter().map(|load| load[REPLICAS]).collect();
    let largest = layout.problem.items.iter().map(|item| item.source.size_bytes).max();
    let unit_bytes = largest.unwrap_or(0) / (MAX_COST - 1) + 1;
    let penalty = |broker: usize, count| excess(count, limits.0[broker][REPLICAS]);
    balance(&mut Replicas { layout, unit_bytes }, counts, penalty);
}
