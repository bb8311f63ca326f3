//! A candidate placement of the replicas, which the planner's stages improve step by step. It covers only the
//! partitions that may change (the items), and keeps each broker's load up to date.

use super::Move;
use super::problem::{Item, Load, Problem, add};

/// Each replica has a *slot*, an index that stays the same when the replica moves. An item's slots are consecutive, and
/// their order means nothing: the preferred leader is chosen separately.
#[derive(Clone, Debug)]
pub struct Layout<'a> {
    pub problem: &'a Problem<'a>,
    /// The broker of each slot.
    brokers: Vec<usize>,
    /// The item of each slot.
    items: Vec<usize>,
    /// The slots on each broker.
    on_broker: Vec<Vec<usize>>,
    /// The position of each slot in its broker's list in `on_broker`.
    places: Vec<usize>,
    /// The load of each broker, including the partitions that do not change.
    pub loads: Vec<Load>,
}

impl<'a> Layout<'a> {
    /// `brokers` has the broker of each slot.
    pub fn new(problem: &'a Problem<'a>, brokers: Vec<usize>) -> Self {
        let items = problem
            .items
            .iter()
            .enumerate()
            .flat_map(|(index, item)| item.slots.clone().map(move |_| index));
        let mut layout = Self {
            problem,
            items: items.collect(),
            on_broker: vec![Vec::new(); problem.ids.len()],
            places: vec![0; brokers.len()],
            loads: problem.fixed.clone(),
            brokers,
        };

        for slot in 0..layout.brokers.len() {
            layout.enter(slot);
        }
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
        let problem = self.problem;
        let item = self.item(slot);
        let from = self.brokers[slot];
        let replicas = self.replicas(item);

        !replicas.contains(&to)
            && problem.racks.may_move(replicas, item.level, from, to)
            && (problem.is_target(to) || item.old.contains(&to))
            && !problem.is_pinned(item, from)
    }

    /// How the number of replicas to copy changes if this replica moves: -1 if it returns to a broker that already has
    /// the data, 1 if it leaves such a broker, and 0 if both or neither apply.
    pub fn more_copies(&self, slot: usize, to: usize) -> i64 {
        let old = &self.item(slot).old;
        i64::from(old.contains(&self.brokers[slot])) - i64::from(old.contains(&to))
    }

    /// Whether the replica is on a broker that does not have the partition's data yet.
    pub fn is_copy(&self, slot: usize) -> bool {
        !self.item(slot).old.contains(&self.brokers[slot])
    }

    /// Moves a replica to another broker.
    pub fn set(&mut self, slot: usize, to: usize) {
        let from = self.brokers[slot];
        let place = self.places[slot];
        let load = &self.item(slot).load;

        add(&mut self.loads[from], load, -1);
        self.on_broker[from].swap_remove(place);
        if let Some(other) = self.on_broker[from].get(place) {
            self.places[*other] = place;
        }

        self.brokers[slot] = to;
        self.enter(slot);
    }

    /// Adds a slot to the load and the slot list of its broker.
    fn enter(&mut self, slot: usize) {
        let broker = self.brokers[slot];
        let load = &self.item(slot).load;

        add(&mut self.loads[broker], load, 1);
        self.places[slot] = self.on_broker[broker].len();
        self.on_broker[broker].push(slot);
    }

    /// The moves that lead to this layout, given the preferred leader of each item.
    pub fn moves(&self, leaders: &[usize]) -> Vec<Move> {
        let items = self.problem.items.iter().zip(leaders);
        items.filter_map(|(item, leader)| self.move_of(item, *leader)).collect()
    }

    /// The move of one item, or `None` if its replica list stays the same.
    fn move_of(&self, item: &Item<'_>, leader: usize) -> Option<Move> {
        // The leader comes first, then the replicas that stay in their old order, and then the new ones.
        let old_position = |broker: &usize| item.old.iter().position(|old| old == broker).unwrap_or(usize::MAX);
        let mut replicas = self.replicas(item).to_vec();
        replicas.sort_by_key(|broker| (*broker != leader, old_position(broker), *broker));

        let source = item.source;
        let to: Vec<i32> = replicas.iter().map(|broker| self.problem.ids[*broker]).collect();
        if to == source.replicas {
            return None;
        }

        Some(Move {
            topic: source.topic.clone(),
            partition: source.partition,
            from: source.replicas.clone(),
            to,
            size_bytes: source.size_bytes,
        })
    }
}
