//! Where the replicas of the partitions that may change are.

use super::Move;
use super::problem::{Item, Load, Problem, add};

/// Each replica has a slot. The order of an item's slots means nothing.
#[derive(Clone, Debug)]
pub struct Layout<'a> {
    pub problem: &'a Problem<'a>,
    /// By slot.
    brokers: Vec<usize>,
    items: Vec<usize>,
    /// The slots on each broker, and the place of each slot in that list.
    on_broker: Vec<Vec<usize>>,
    places: Vec<usize>,
    pub loads: Vec<Load>,
}

impl<'a> Layout<'a> {
    /// `brokers` has the broker of each slot.
    pub fn new(problem: &'a Problem<'a>, brokers: Vec<usize>) -> Self {
        let items = problem
            .items
            .iter()
            .enumerate()
            .flat_map(|(n, item)| item.slots.clone().map(move |_| n));
        let mut layout = Self {
            problem,
            items: items.collect(),
            on_broker: vec![Vec::new(); problem.ids.len()],
            places: vec![0; brokers.len()],
            loads: problem.fixed.clone(),
            brokers,
        };
        (0..layout.brokers.len()).for_each(|slot| layout.enter(slot));
        layout
    }

    /// The broker of each slot.
    pub fn brokers(&self) -> &[usize] {
        &self.brokers
    }

    pub fn slots_on(&self, broker: usize) -> &[usize] {
        &self.on_broker[broker]
    }

    pub fn item(&self, slot: usize) -> &'a Item<'a> {
        &self.problem.items[self.items[slot]]
    }

    pub fn replicas(&self, item: &Item<'_>) -> &[usize] {
        &self.brokers[item.slots.clone()]
    }

    /// Whether the goal and the racks allow a replica to move to a broker.
    pub fn may_move(&self, slot: usize, to: usize) -> bool {
        let (problem, item, from) = (self.problem, self.item(slot), self.brokers[slot]);
        let replicas = self.replicas(item);
        !replicas.contains(&to)
            && problem.racks.may_move(replicas, item.level, from, to)
            && (problem.is_target(to) || item.old.contains(&to))
            && !problem.is_pinned(item, from)
    }

    /// How many more copies it takes if a replica moves: -1, 0 or 1.
    pub fn more_copies(&self, slot: usize, to: usize) -> i64 {
        let old = &self.item(slot).old;
        i64::from(old.contains(&self.brokers[slot])) - i64::from(old.contains(&to))
    }

    pub fn is_copy(&self, slot: usize) -> bool {
        !self.item(slot).old.contains(&self.brokers[slot])
    }

    pub fn set(&mut self, slot: usize, to: usize) {
        let (from, place, load) = (self.brokers[slot], self.places[slot], &self.item(slot).load);
        add(&mut self.loads[from], load, -1);
        self.on_broker[from].swap_remove(place);
        if let Some(other) = self.on_broker[from].get(place) {
            self.places[*other] = place;
        }
        self.brokers[slot] = to;
        self.enter(slot);
    }

    fn enter(&mut self, slot: usize) {
        let (broker, load) = (self.brokers[slot], &self.item(slot).load);
        add(&mut self.loads[broker], load, 1);
        self.places[slot] = self.on_broker[broker].len();
        self.on_broker[broker].push(slot);
    }

    /// The partitions that change, given the first replica of each item. Replicas that stay keep their order.
    pub fn moves(&self, first: &[usize]) -> Vec<Move> {
        let one = |(item, first): (&Item<'_>, &usize)| {
            let mut replicas = self.replicas(item).to_vec();
            let old_place = |broker: &usize| item.old.iter().position(|old| old == broker).unwrap_or(usize::MAX);
            replicas.sort_by_key(|broker| (broker != first, old_place(broker), *broker));
            let (source, to) = (
                item.source,
                Vec::from_iter(replicas.iter().map(|n| self.problem.ids[*n])),
            );
            (to != source.replicas).then(|| Move {
                topic: source.topic.clone(),
                partition: source.partition,
                from: source.replicas.clone(),
                to,
                size_bytes: source.size_bytes,
            })
        };
        self.problem.items.iter().zip(first).filter_map(one).collect()
    }
}
