//! Validates a snapshot against a goal, and converts both into the form that the planner's stages work on.
//!
//! Inside the planner, a broker is an index into [`Problem::ids`], not a broker id. Only *usable* brokers have an
//! index: those that are running and are not being drained. An *excluded* broker gets no new replicas, so it is usable
//! only if it has some already.
//!
//! A partition that may change becomes an [`Item`]. All other partitions are summed up as a fixed load on their
//! brokers.
//!
//! A broker's *fair share* is what it would hold if the load were as even as the racks allow.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;

use kt_client::wording::brief;

use super::super::snapshot::{Broker, Partition, Snapshot};
use super::racks::{Racks, Share};
use super::{Goal, Refusal};

/// What a broker holds, indexed by [`BYTES`], [`REPLICAS`], [`SINGLE_REPLICA`] and [`DISK`].
///
/// For a drain or a new replication factor, all topics *count for the balance*. For the other goals, only the topics
/// that the user has chosen do. For example, a drain of one topic looks for the brokers that hold least of all topics,
/// but a balance of one topic evens out that topic alone.
pub type Load = [i64; 4];
/// The bytes of the replicas that count for the balance.
pub const BYTES: usize = 0;
/// The number of replicas that count for the balance.
pub const REPLICAS: usize = 1;
/// Partitions with a single replica, which their broker has to lead.
pub const SINGLE_REPLICA: usize = 2;
/// Bytes, including those of topics that the balance leaves out.
pub const DISK: usize = 3;

/// A partition that may change.
#[derive(Debug)]
pub struct Item<'a> {
    pub partition: &'a Partition,
    /// The index of the partition's topic.
    pub topic: usize,
    /// The usable brokers that have a replica now.
    pub old_brokers: Vec<usize>,
    /// The preferred leader before the moves, if that broker is usable.
    pub old_leader: Option<usize>,
    /// The positions of its replicas in the planner's list of all replicas, one for each that it has after the moves.
    pub slots: Range<usize>,
    /// How many of its replicas each rack must have at least, such as 1 for four replicas in three racks.
    pub min_per_rack: usize,
    /// The load that one replica adds to its broker.
    pub load: Load,
}

#[derive(Debug)]
pub struct Problem<'a> {
    pub goal: &'a Goal,
    /// The ids of the usable brokers, sorted.
    pub ids: Vec<i32>,
    /// The disk space of each broker in bytes, if it is known.
    pub capacities: Vec<Option<i64>>,
    pub racks: Racks,
    /// The brokers that may get new replicas.
    pub targets: Vec<usize>,
    pub items: Vec<Item<'a>>,
    /// What each broker holds now.
    pub initial_loads: Vec<Load>,
    /// What each broker holds of the partitions that do not change.
    pub fixed_loads: Vec<Load>,
    /// How many of the partitions that stay each broker leads.
    pub fixed_leaders: Vec<i64>,
    /// How many replicas that stay a broker has, by topic and broker.
    pub fixed_replicas_by_topic: HashMap<(usize, usize), i64>,
    /// Each broker's fair share of the bytes. `replica_shares` and `leader_share` are the same for the counts.
    pub byte_shares: Vec<Share>,
    pub replica_shares: Vec<Share>,
    pub leader_share: Share,
}

/// Adds a load to a sum, or subtracts it if `times` is -1.
pub fn add_load(to: &mut Load, load: &Load, times: i64) {
    for (sum, part) in to.iter_mut().zip(load) {
        *sum += part * times;
    }
}

/// Returns the load that one replica of a partition adds to its broker.
fn replica_load(partition: &Partition, counts_for_balance: bool) -> Load {
    let mut load = Load::default();
    load[DISK] = partition.size_bytes;
    if counts_for_balance {
        load[BYTES] = partition.size_bytes;
        load[REPLICAS] = 1;
        load[SINGLE_REPLICA] = i64::from(partition.replicas.len() == 1);
    }
    load
}

/// The partitions of one topic.
struct Topic<'p, 'a> {
    partitions: &'p [&'a Partition],
    /// Whether the user has chosen the topic for this plan.
    is_chosen: bool,
}

/// The usable brokers that the goal does not add.
struct ExistingBrokers {
    indexes: Vec<usize>,
    /// Their racks. A broker is numbered here by its position in `indexes`.
    racks: Racks,
}

impl<'a> Problem<'a> {
    /// `is_chosen` selects the topics that may change. The `excluded` brokers, given by id, get no new replicas. The
    /// `vacated` ones are not usable, so a partition that changes leaves them.
    pub fn new(
        snapshot: &'a Snapshot,
        goal: &'a Goal,
        is_chosen: &dyn Fn(&str) -> bool,
        excluded: &BTreeSet<i32>,
        vacated: &BTreeSet<i32>,
    ) -> Result<Self, Refusal> {
        let mut partitions: Vec<&Partition> = snapshot.partitions.iter().collect();
        partitions.sort_by_key(|partition| (&partition.topic, partition.partition));

        let mut topics = Vec::new();
        let mut chosen: Vec<&Partition> = Vec::new();
        for of_topic in partitions.chunk_by(|a, b| a.topic == b.topic) {
            let topic = Topic {
                partitions: of_topic,
                is_chosen: is_chosen(&of_topic[0].topic),
            };
            if topic.is_chosen {
                chosen.extend_from_slice(of_topic);
            }
            topics.push(topic);
        }

        let brokers = usable_brokers(snapshot, goal, &chosen, excluded, vacated)?;
        let is_added = |broker: &usize| matches!(goal, Goal::Add(ids) if ids.contains(&brokers[*broker].id));
        let (added, others): (Vec<usize>, Vec<usize>) = (0..brokers.len()).partition(is_added);

        // A goal that adds brokers copies only to those. The other goals may copy to any usable broker.
        let targets = if added.is_empty() { others.clone() } else { added };
        let existing = ExistingBrokers {
            racks: Racks::new(others.iter().map(|broker| brokers[*broker].rack.as_deref())),
            indexes: others,
        };

        let mut problem = Self::without_partitions(goal, &brokers, targets);
        problem.add_topics(&topics, &existing);
        problem.exclude(excluded);
        Ok(problem)
    }

    fn without_partitions(goal: &'a Goal, brokers: &[&Broker], targets: Vec<usize>) -> Self {
        Self {
            goal,
            ids: brokers.iter().map(|broker| broker.id).collect(),
            capacities: brokers.iter().map(|broker| broker.capacity_bytes).collect(),
            racks: Racks::new(brokers.iter().map(|broker| broker.rack.as_deref())),
            targets,
            items: Vec::new(),
            initial_loads: vec![Load::default(); brokers.len()],
            fixed_loads: vec![Load::default(); brokers.len()],
            fixed_leaders: vec![0; brokers.len()],
            fixed_replicas_by_topic: HashMap::new(),
            byte_shares: Vec::new(),
            replica_shares: Vec::new(),
            leader_share: Share {
                total: 0,
                brokers: brokers.len() as i128,
            },
        }
    }

    /// Adds all partitions of the cluster, and computes the fair shares.
    fn add_topics(&mut self, topics: &[Topic<'_, 'a>], existing: &ExistingBrokers) {
        // The total size and the number of the partitions that count for the balance, by replication factor.
        let mut bytes: BTreeMap<usize, i128> = BTreeMap::new();
        let mut counts: BTreeMap<usize, i128> = BTreeMap::new();

        for (topic_index, topic) in topics.iter().enumerate() {
            let counts_for_balance = topic.is_chosen || !self.may_copy_for_balance();

            for &partition in topic.partitions {
                let old_brokers: Vec<usize> = partition
                    .replicas
                    .iter()
                    .filter_map(|id| self.ids.binary_search(id).ok())
                    .collect();
                let may_change = topic.is_chosen && self.goal_may_change(partition, &old_brokers, existing);
                let factor = match self.goal {
                    Goal::ReplicationFactor(factor) if may_change => *factor,
                    _ => partition.replicas.len(),
                };

                if counts_for_balance {
                    let factor = factor.min(self.ids.len());
                    *bytes.entry(factor).or_default() += i128::from(partition.size_bytes);
                    *counts.entry(factor).or_default() += 1;
                    self.leader_share.total += 1;
                }

                let load = replica_load(partition, counts_for_balance);
                for broker in &old_brokers {
                    add_load(&mut self.initial_loads[*broker], &load, 1);
                }

                if may_change {
                    self.add_item(partition, topic_index, old_brokers, load, factor);
                } else {
                    self.add_fixed(partition, topic_index, &old_brokers, &load, counts_for_balance);
                }
            }
        }

        self.byte_shares = self.racks.shares(&bytes);
        self.replica_shares = self.racks.shares(&counts);
    }

    /// Whether the goal may change a partition of a chosen topic. `old_brokers` are its replicas on usable brokers.
    fn goal_may_change(&self, partition: &Partition, old_brokers: &[usize], existing: &ExistingBrokers) -> bool {
        match self.goal {
            // `old_brokers` lacks the replicas on drained brokers, because those brokers are not usable.
            Goal::Drain(_) => old_brokers.len() < partition.replicas.len(),
            Goal::ReplicationFactor(factor) => partition.replicas.len() != *factor,
            // A partition that already violates rack awareness is left alone: the repair may need a copy to an existing
            // broker, and this goal copies only to the added ones.
            Goal::Add(_) => {
                let among_existing: Option<Vec<usize>> = old_brokers
                    .iter()
                    .map(|broker| existing.indexes.binary_search(broker).ok())
                    .collect();

                match among_existing {
                    // No replica is on an added broker, so the racks that the cluster had before decide.
                    Some(replicas) => existing.racks.is_spread(&replicas),
                    None => self.racks.is_spread(old_brokers),
                }
            }
            Goal::BalanceCount | Goal::BalanceSize | Goal::BalanceLeaders => true,
        }
    }

    /// Removes the excluded brokers from the targets, and adjusts the fair shares. An excluded broker cannot grow to
    /// its share, so the others divide what it lacks.
    ///
    /// For example, three brokers have shares of 7 replicas, and the excluded one has 1. The shares become 10, 10
    /// and 1.
    fn exclude(&mut self, excluded: &BTreeSet<i32>) {
        let (excluded_brokers, other_brokers): (Vec<usize>, Vec<usize>) =
            (0..self.ids.len()).partition(|broker| excluded.contains(&self.ids[*broker]));
        if excluded_brokers.is_empty() || other_brokers.is_empty() {
            return;
        }
        self.targets.retain(|broker| other_brokers.contains(broker));

        for (part, shares) in [(BYTES, &mut self.byte_shares), (REPLICAS, &mut self.replica_shares)] {
            // A share is the fraction `total / brokers`, so shortfalls are counted in thousandths for precision.
            let mut total_shortfall = 0;
            for &broker in &excluded_brokers {
                let current = i128::from(self.initial_loads[broker][part]);
                let shortfall = shares[broker].total * 1000 / shares[broker].brokers - current * 1000;
                if shortfall > 0 {
                    total_shortfall += shortfall;
                    shares[broker] = Share {
                        total: current,
                        brokers: 1,
                    };
                }
            }

            // Each other share grows by `total_shortfall / divisor`. The two fractions are added over their common
            // denominator.
            let divisor = other_brokers.len() as i128 * 1000;
            for &broker in &other_brokers {
                let Share { total, brokers } = shares[broker];
                shares[broker] = Share {
                    total: total * divisor + total_shortfall * brokers,
                    brokers: brokers * divisor,
                };
            }
        }
    }

    /// Returns the partition's preferred leader, if that broker is usable.
    fn usable_leader(&self, partition: &Partition, old_brokers: &[usize]) -> Option<usize> {
        let first = old_brokers.first().copied();
        first.filter(|first| self.ids[*first] == partition.replicas[0])
    }

    /// Adds a partition that does not change to the fixed load of its brokers. `load` is that of one replica.
    fn add_fixed(
        &mut self,
        partition: &Partition,
        topic: usize,
        old_brokers: &[usize],
        load: &Load,
        counts_for_balance: bool,
    ) {
        for &broker in old_brokers {
            add_load(&mut self.fixed_loads[broker], load, 1);
            *self.fixed_replicas_by_topic.entry((topic, broker)).or_default() += 1;
        }

        if counts_for_balance && let Some(leader) = self.usable_leader(partition, old_brokers) {
            self.fixed_leaders[leader] += 1;
        }
    }

    /// Adds a partition that may change, and that will have `factor` replicas. `load` is that of one replica.
    fn add_item(&mut self, partition: &'a Partition, topic: usize, old_brokers: Vec<usize>, load: Load, factor: usize) {
        let old_leader = self.usable_leader(partition, &old_brokers);
        let first_slot = self.items.last().map_or(0, |item| item.slots.end);
        let min_per_rack = self.racks.min_per_rack(factor);
        self.items.push(Item {
            partition,
            topic,
            old_brokers,
            old_leader,
            slots: first_slot..first_slot + factor,
            min_per_rack,
            load,
        });
    }

    /// Whether balance is a reason to copy. A drain and a new factor copy only what they must.
    pub fn may_copy_for_balance(&self) -> bool {
        !matches!(self.goal, Goal::Drain(_) | Goal::ReplicationFactor(_))
    }

    /// Whether the item's replica on this broker has to stay. A new replication factor keeps the preferred leader.
    pub fn is_pinned(&self, item: &Item<'_>, broker: usize) -> bool {
        matches!(self.goal, Goal::ReplicationFactor(_)) && item.old_leader == Some(broker)
    }

    pub fn is_added(&self, broker: usize) -> bool {
        matches!(self.goal, Goal::Add(_)) && self.is_target(broker)
    }

    /// Whether a broker may get new replicas.
    pub fn is_target(&self, broker: usize) -> bool {
        let all_are_targets = self.targets.len() == self.ids.len();
        all_are_targets || self.targets.binary_search(&broker).is_ok()
    }
}

/// Checks that the goal can be reached, and returns the usable brokers, sorted by id.
fn usable_brokers<'a>(
    snapshot: &'a Snapshot,
    goal: &Goal,
    chosen: &[&Partition],
    excluded: &BTreeSet<i32>,
    vacated: &BTreeSet<i32>,
) -> Result<Vec<&'a Broker>, Refusal> {
    let running: BTreeMap<i32, &Broker> = snapshot.brokers.iter().map(|broker| (broker.id, broker)).collect();
    let none = BTreeSet::new();
    let drained = if let Goal::Drain(ids) = goal { ids } else { &none };
    let added = if let Goal::Add(ids) = goal { ids } else { &none };
    let has_replicas = |id: &i32| {
        snapshot
            .partitions
            .iter()
            .any(|partition| partition.replicas.contains(id))
    };

    // A drained broker may be down, as long as its replicas show that it exists.
    let mut must_run = added.iter().chain(drained.iter().filter(|id| !has_replicas(id)));
    if let Some(id) = must_run.find(|id| !running.contains_key(id)) {
        let known = brief(&running.keys().collect::<Vec<_>>());
        return Err(Refusal(format!(
            "broker {id} is not running in this cluster, whose brokers are {known}"
        )));
    }

    check_down_brokers_are_drained(&running, chosen, drained)?;
    if *goal != Goal::BalanceLeaders {
        check_racks(&running)?;
    }

    let usable: Vec<&Broker> = running
        .values()
        .copied()
        .filter(|broker| !drained.contains(&broker.id) && !vacated.contains(&broker.id))
        .filter(|broker| !excluded.contains(&broker.id) || has_replicas(&broker.id))
        .collect();

    // If partitions are chosen, `check_enough_brokers` reports the lack of brokers instead.
    if usable.is_empty() && chosen.is_empty() && !excluded.is_empty() {
        return Err(Refusal("all brokers are drained, cordoned or excluded".to_owned()));
    }

    check_enough_brokers(goal, chosen, usable.len())?;
    Ok(usable)
}

fn check_down_brokers_are_drained(
    running: &BTreeMap<i32, &Broker>,
    chosen: &[&Partition],
    drained: &BTreeSet<i32>,
) -> Result<(), Refusal> {
    let down: BTreeSet<i32> = chosen
        .iter()
        .flat_map(|partition| partition.replicas.iter().copied())
        .filter(|id| !running.contains_key(id))
        .collect();
    let Some(id) = down.difference(drained).next() else {
        return Ok(());
    };

    let to_drain: Vec<String> = drained.union(&down).map(ToString::to_string).collect();
    Err(Refusal(format!(
        "broker {id} has replicas, but is down; start it, or move them away with --drain {}",
        to_drain.join(",")
    )))
}

/// Either all brokers must have a rack, or none.
fn check_racks(running: &BTreeMap<i32, &Broker>) -> Result<(), Refusal> {
    let without_rack: Vec<i32> = running
        .values()
        .filter(|broker| broker.rack.is_none())
        .map(|broker| broker.id)
        .collect();
    if without_rack.is_empty() || without_rack.len() == running.len() {
        return Ok(());
    }

    let ids = brief(&without_rack);
    Err(Refusal(format!(
        "only some brokers have a rack; set broker.rack on {ids}, or add --disable-rack-aware"
    )))
}

/// Checks that `count` usable brokers are enough to give each replica of a partition its own broker.
fn check_enough_brokers(goal: &Goal, chosen: &[&Partition], count: usize) -> Result<(), Refusal> {
    if let Goal::ReplicationFactor(factor) = goal {
        if (1..=count).contains(factor) {
            return Ok(());
        }
        return Err(Refusal(format!(
            "a replication factor of {factor} is not between 1 and the number of brokers, {count}"
        )));
    }

    let too_wide: BTreeSet<&str> = chosen
        .iter()
        .filter(|partition| partition.replicas.len() > count)
        .map(|partition| &*partition.topic)
        .collect();
    if too_wide.is_empty() {
        return Ok(());
    }

    Err(Refusal(format!(
        "the drain leaves {count} of the brokers, too few for the replicas of {}; add a broker, or lower the \
         replication factor first. While a broker is down, that takes {}",
        brief(&too_wide.into_iter().collect::<Vec<_>>()),
        crate::reassign::control::MOVE_COMMAND
    )))
}
