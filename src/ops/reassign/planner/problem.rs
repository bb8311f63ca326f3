//! Validates a snapshot against a goal, and converts both into the form that the planner's stages work on.
//!
//! Inside the planner, a broker is an index into [`Problem::ids`], not a broker id. Only *usable* brokers have an
//! index: those that are running and are not being drained. A partition that may change becomes an [`Item`]. All other
//! partitions are summed up as a fixed load on their brokers.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;

use kt_client::wording::brief;

use super::super::snapshot::{Broker, Partition, Snapshot};
use super::racks::{Racks, Share};
use super::{Goal, Refusal};

/// What a broker holds, indexed by [`BYTES`], [`REPLICAS`], [`SOLE`] and [`DISK`].
///
/// For a drain or a new replication factor, all topics *count for the balance*. For the other goals, only the topics
/// that the user has chosen do.
pub type Load = [i64; 4];
/// The bytes of the replicas that count for the balance.
pub const BYTES: usize = 0;
/// The number of replicas that count for the balance.
pub const REPLICAS: usize = 1;
/// Partitions with a single replica, which their broker has to lead.
pub const SOLE: usize = 2;
/// Bytes, including those of topics that the balance leaves out.
pub const DISK: usize = 3;

/// A partition that may change.
#[derive(Debug)]
pub struct Item<'a> {
    pub source: &'a Partition,
    /// The index of the partition's topic.
    pub topic: usize,
    /// The usable brokers that have a replica now.
    pub old: Vec<usize>,
    /// The first replica, if its broker is usable.
    pub leader: Option<usize>,
    /// The slots of its replicas in a layout, one for each replica that it has after the moves.
    pub slots: Range<usize>,
    /// How many of its replicas each rack must have at least, such as 1 for four replicas in three racks.
    pub level: usize,
    /// The load that one replica adds to its broker.
    pub load: Load,
}

#[derive(Debug)]
pub struct Problem<'a> {
    pub goal: &'a Goal,
    /// The ids of the usable brokers, sorted.
    pub ids: Vec<i32>,
    pub capacities: Vec<Option<i64>>,
    pub racks: Racks,
    /// The brokers that may get copies.
    pub targets: Vec<usize>,
    pub items: Vec<Item<'a>>,
    /// What each broker holds now.
    pub before: Vec<Load>,
    /// What each broker holds of the partitions that do not change.
    pub fixed: Vec<Load>,
    /// How many of the partitions that stay each broker leads.
    pub fixed_leaders: Vec<i64>,
    /// How many replicas that stay a broker has, by topic and broker.
    pub fixed_by_topic: HashMap<(usize, usize), i64>,
    /// Each broker's fair share of the bytes. `replica_shares` and `leader_share` are the same for the counts.
    pub byte_shares: Vec<Share>,
    pub replica_shares: Vec<Share>,
    pub leader_share: Share,
}

/// Adds a load to a sum, or subtracts it if `times` is -1.
pub fn add(to: &mut Load, load: &Load, times: i64) {
    for (sum, part) in to.iter_mut().zip(load) {
        *sum += part * times;
    }
}

impl<'a> Problem<'a> {
    pub fn new(
        snapshot: &'a Snapshot,
        goal: &'a Goal,
        is_chosen: &dyn Fn(&str) -> bool,
        excluded: &BTreeSet<i32>,
    ) -> Result<Self, Refusal> {
        let mut partitions: Vec<&Partition> = snapshot.partitions.iter().collect();
        partitions.sort_by_key(|partition| (&partition.topic, partition.partition));
        let topics: Vec<(&[&Partition], bool)> = partitions
            .chunk_by(|a, b| a.topic == b.topic)
            .map(|of_topic| (of_topic, is_chosen(&of_topic[0].topic)))
            .collect();
        let chosen: Vec<&Partition> = topics
            .iter()
            .filter(|(_, is_chosen)| *is_chosen)
            .flat_map(|(of_topic, _)| of_topic.iter().copied())
            .collect();

        let brokers = usable_brokers(snapshot, goal, &chosen, excluded)?;
        let ids: Vec<i32> = brokers.iter().map(|broker| broker.id).collect();
        let is_added = |broker: &usize| matches!(goal, Goal::Add(added) if added.contains(&ids[*broker]));
        let (added, others): (Vec<usize>, Vec<usize>) = (0..ids.len()).partition(is_added);
        let old_racks = Racks::new(others.iter().map(|broker| brokers[*broker].rack.as_deref()));

        let mut problem = Self {
            goal,
            capacities: brokers.iter().map(|broker| broker.capacity_bytes).collect(),
            racks: Racks::new(brokers.iter().map(|broker| broker.rack.as_deref())),
            targets: if added.is_empty() { others.clone() } else { added },
            items: Vec::new(),
            before: vec![Load::default(); ids.len()],
            fixed: vec![Load::default(); ids.len()],
            fixed_leaders: vec![0; ids.len()],
            fixed_by_topic: HashMap::new(),
            byte_shares: Vec::new(),
            replica_shares: Vec::new(),
            leader_share: Share {
                total: 0,
                brokers: ids.len() as i128,
            },
            ids,
        };

        // The total size and the number of the partitions that count for the balance, by replication factor.
        let mut bytes = BTreeMap::new();
        let mut replicas = BTreeMap::new();
        for (topic, (partitions, is_chosen)) in topics.into_iter().enumerate() {
            for source in partitions {
                let old: Vec<usize> = source
                    .replicas
                    .iter()
                    .filter_map(|id| problem.ids.binary_search(id).ok())
                    .collect();

                let may_change = is_chosen
                    && match goal {
                        // `old` lacks the replicas on drained brokers, because those brokers are not usable.
                        Goal::Drain(_) => old.len() < source.replicas.len(),
                        Goal::ReplicationFactor(factor) => old.len() != *factor,
                        // A partition that already violates rack awareness is left alone: the repair may need a copy to
                        // an old broker, and this goal copies only to the added ones. A partition without a replica on
                        // an added broker is judged by the racks that the cluster had before.
                        Goal::Add(_) => {
                            // `old_racks` numbers the brokers by their position in `others`.
                            let renumbered: Option<Vec<_>> =
                                old.iter().map(|broker| others.binary_search(broker).ok()).collect();
                            renumbered.map_or_else(|| problem.racks.is_spread(&old), |old| old_racks.is_spread(&old))
                        }
                        _ => true,
                    };

                let factor = match goal {
                    Goal::ReplicationFactor(factor) if may_change => *factor,
                    _ => source.replicas.len(),
                };

                let counts_for_balance = is_chosen || !problem.copies_for_balance();
                if counts_for_balance {
                    let factor = factor.min(problem.ids.len());
                    *bytes.entry(factor).or_default() += i128::from(source.size_bytes);
                    *replicas.entry(factor).or_default() += 1;
                    problem.leader_share.total += 1;
                }
                problem.push(source, topic, old, may_change.then_some(factor), counts_for_balance);
            }
        }

        problem.byte_shares = problem.racks.shares(&bytes);
        problem.replica_shares = problem.racks.shares(&replicas);
        problem.exclude(excluded);
        Ok(problem)
    }

    /// Adjusts the fair shares for the excluded brokers, which get no new replicas. Such a broker cannot grow to its
    /// share, so the others divide what it lacks.
    fn exclude(&mut self, excluded: &BTreeSet<i32>) {
        let (excluded_brokers, other_brokers): (Vec<usize>, Vec<usize>) =
            (0..self.ids.len()).partition(|broker| excluded.contains(&self.ids[*broker]));
        if excluded_brokers.is_empty() || other_brokers.is_empty() {
            return;
        }
        self.targets.retain(|broker| other_brokers.contains(broker));

        for (part, shares) in [(BYTES, &mut self.byte_shares), (REPLICAS, &mut self.replica_shares)] {
            // A share is the fraction `total / brokers`, so `lacking` is counted in thousandths to keep it precise.
            let mut lacking = 0;
            for &broker in &excluded_brokers {
                let held = i128::from(self.before[broker][part]);
                let missing = shares[broker].total * 1000 / shares[broker].brokers - held * 1000;
                if missing > 0 {
                    lacking += missing;
                    shares[broker] = Share {
                        total: held,
                        brokers: 1,
                    };
                }
            }

            // Each other share grows by `lacking / parts`. The two fractions are added over their common denominator.
            let parts = other_brokers.len() as i128 * 1000;
            for &broker in &other_brokers {
                let Share { total, brokers } = shares[broker];
                shares[broker] = Share {
                    total: total * parts + lacking * brokers,
                    brokers: brokers * parts,
                };
            }
        }
    }

    /// Adds a partition: as an item with `factor` replicas, or as a fixed load if `factor` is `None`.
    fn push(
        &mut self,
        source: &'a Partition,
        topic: usize,
        old: Vec<usize>,
        factor: Option<usize>,
        counts_for_balance: bool,
    ) {
        let size = source.size_bytes;
        let weight = i64::from(counts_for_balance);
        let mut load = Load::default();
        load[BYTES] = weight * size;
        load[REPLICAS] = weight;
        load[SOLE] = weight * i64::from(source.replicas.len() == 1);
        load[DISK] = size;

        for broker in &old {
            add(&mut self.before[*broker], &load, 1);
        }
        let leader = old
            .first()
            .copied()
            .filter(|first| self.ids[*first] == source.replicas[0]);

        let Some(factor) = factor else {
            for broker in old {
                add(&mut self.fixed[broker], &load, 1);
                *self.fixed_by_topic.entry((topic, broker)).or_default() += 1;
            }
            if let Some(leader) = leader {
                self.fixed_leaders[leader] += weight;
            }
            return;
        };

        let start = self.items.last().map_or(0, |item| item.slots.end);
        let slots = start..start + factor;
        let level = self.racks.level(factor);
        self.items.push(Item {
            source,
            topic,
            old,
            leader,
            slots,
            level,
            load,
        });
    }

    /// Whether balance is a reason to copy. A drain and a new factor copy only what they must.
    pub fn copies_for_balance(&self) -> bool {
        !matches!(self.goal, Goal::Drain(_) | Goal::ReplicationFactor(_))
    }

    /// Whether the item's replica on this broker has to stay.
    pub fn is_pinned(&self, item: &Item<'_>, broker: usize) -> bool {
        matches!(self.goal, Goal::ReplicationFactor(_)) && item.leader == Some(broker)
    }

    pub fn is_added(&self, broker: usize) -> bool {
        matches!(self.goal, Goal::Add(_)) && self.is_target(broker)
    }

    pub fn is_target(&self, broker: usize) -> bool {
        self.targets.len() == self.ids.len() || self.targets.binary_search(&broker).is_ok()
    }
}

/// Checks that the goal can be reached, and returns the usable brokers, sorted by id.
fn usable_brokers<'a>(
    snapshot: &'a Snapshot,
    goal: &Goal,
    chosen: &[&Partition],
    excluded: &BTreeSet<i32>,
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
        .filter(|broker| !drained.contains(&broker.id))
        .filter(|broker| !excluded.contains(&broker.id) || has_replicas(&broker.id))
        .collect();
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
