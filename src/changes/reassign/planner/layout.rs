//! A candidate placement of the replicas, which the planner's stages improve step by step. It keeps each broker's load
//! up to date.
//!
//! A layout covers only the *items*, which are the partitions that the plan may change. Each of their replicas has a
//! *slot*, an index that stays the same when the replica moves. With two items of three replicas, the first has the
//! slots 0 to 2 and the second 3 to 5. A broker is an index into `Problem::ids`, not a broker id.

use super::Move;
use super::problem::{Item, Load, Problem, add_load};

/// The order of an item's slots means nothing: the preferred leader is chosen separately.
#[derive(Clone, Debug)]
pub struct Layout<'a> {
    pub problem: &'a Problem<'a>,
    /// The broker of each slot.
    brokers: Vec<usize>,
    /// The item of each slot.
    items: Vec<usize>,
    /// The slots on each broker.
    slots_by_broker: Vec<Vec<usize>>,
    /// The position of each slot in its broker's list in `slots_by_broker`.
    positions: Vec<usize>,
    /// The load of each broker, including the partitions that do not change.
    pub loads: Vec<Load>,
}

impl<'a> Layout<'a> {
    /// `brokers` has the broker of each slot.
    pub fn new(problem: &'a Problem<'a>, brokers: Vec<usize>) -> Self {
        let mut items = Vec::with_capacity(brokers.len());
        for (index, item) in problem.items.iter().enumerate() {
            items.extend(std::iter::repeat_n(index, item.slots.len()));
        }

        let mut layout = Self {
            problem,
            items,
            slots_by_broker: vec![Vec::new(); problem.ids.len()],
            positions: vec![0; brokers.len()],
            loads: problem.fixed_loads.clone(),
            brokers,
        };

        for slot in 0..layout.brokers.len() {
            layout.add_to_broker(slot);
        }
        layout
    }

    /// The broker of each slot.
    pub fn brokers(&self) -> &[usize] {
        &self.brokers
    }

    pub fn slots_on(&self, broker: usize) -> &[usize] {
        &self.slots_by_broker[broker]
    }

    pub fn item(&self, slot: usize) -> &'a Item<'a> {
        &self.problem.items[self.items[slot]]
    }

    /// The brokers that have the item's replicas in this layout.
    pub fn replicas(&self, item: &Item<'_>) -> &[usize] {
        &self.brokers[item.slots.clone()]
    }

    /// Whether the goal and the racks allow a replica to move to a broker.
    pub fn may_move(&self, slot: usize, to: usize) -> bool {
        let problem = self.problem;
        let item = self.item(slot);
        let from = self.brokers[slot];
        let replicas = self.replicas(item);

        if replicas.contains(&to) || !problem.racks.may_move(replicas, item.min_per_rack, from, to) {
            return false;
        }

        // The goal names the brokers that may get copies. A broker that already has the data needs no copy.
        let may_receive = problem.is_target(to) || item.old_brokers.contains(&to);
        may_receive && !problem.is_pinned(item, from)
    }

    /// How the number of replicas to copy changes if this replica moves: -1 if it returns to a broker that already has
    /// the data, 1 if it leaves such a broker, and 0 if both or neither apply.
    pub fn change_in_copies(&self, slot: usize, to: usize) -> i64 {
        let old = &self.item(slot).old_brokers;
        i64::from(old.contains(&self.brokers[slot])) - i64::from(old.contains(&to))
    }

    /// Whether the replica is on a broker that does not have the partition's data yet.
    pub fn needs_copy(&self, slot: usize) -> bool {
        !self.item(slot).old_brokers.contains(&self.brokers[slot])
    }

    /// Moves a replica to another broker.
    pub fn set(&mut self, slot: usize, to: usize) {
        let from = self.brokers[slot];
        let position = self.positions[slot];
        let load = &self.item(slot).load;

        add_load(&mut self.loads[from], load, -1);
        self.slots_by_broker[from].swap_remove(position);
        // `swap_remove` has moved the last slot of the list into the gap.
        if let Some(other) = self.slots_by_broker[from].get(position) {
            self.positions[*other] = position;
        }

        self.brokers[slot] = to;
        self.add_to_broker(slot);
    }

    /// Adds a slot to the load and the slot list of its broker.
    fn add_to_broker(&mut self, slot: usize) {
        let broker = self.brokers[slot];
        let load = &self.item(slot).load;

        add_load(&mut self.loads[broker], load, 1);
        self.positions[slot] = self.slots_by_broker[broker].len();
        self.slots_by_broker[broker].push(slot);
    }

    /// The moves that lead to this layout, given the preferred leader of each item.
    pub fn moves(&self, leaders: &[usize]) -> Vec<Move> {
        let items = self.problem.items.iter().zip(leaders);
        items.filter_map(|(item, leader)| self.move_of(item, *leader)).collect()
    }

    /// The move of one item, or `None` if its replica list stays the same.
    fn move_of(&self, item: &Item<'_>, leader: usize) -> Option<Move> {
        // The leader comes first, then the replicas that stay in their old order, and then the new ones.
        let old_position = |broker: &usize| {
            item.old_brokers
                .iter()
                .position(|old| old == broker)
                .unwrap_or(usize::MAX)
        };
        let mut replicas = self.replicas(item).to_vec();
        replicas.sort_by_key(|broker| (*broker != leader, old_position(broker), *broker));

        let current = item.partition;
        let to: Vec<i32> = replicas.iter().map(|broker| self.problem.ids[*broker]).collect();
        if to == current.replicas {
            return None;
        }

        Some(Move {
            topic: current.topic.clone(),
            partition: current.partition,
            from: current.replicas.clone(),
            to,
            size_bytes: current.size_bytes,
        })
    }
}
