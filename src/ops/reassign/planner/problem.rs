//! A snapshot and a goal, checked, with the usable brokers numbered from 0.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;

use kt_client::wording::brief;

use super::super::snapshot::{Broker, Partition, Snapshot};
use super::racks::{Racks, Share};
use super::{Goal, Refusal};

/// What a broker holds, by [`BYTES`], [`REPLICAS`], [`SOLE`] and [`DISK`].
pub type Load = [i64; 4];
pub const BYTES: usize = 0;
pub const REPLICAS: usize = 1;
/// Partitions with a single replica, which their broker has to lead.
pub const SOLE: usize = 2;
/// Bytes, including those of topics that the balance leaves out.
pub const DISK: usize = 3;

/// A partition that may change.
#[derive(Debug)]
pub struct Item<'a> {
    pub source: &'a Partition,
    /// The same for all partitions of a topic.
    pub topic: usize,
    /// Its replicas on usable brokers.
    pub old: Vec<usize>,
    /// The first replica, if its broker is usable.
    pub leader: Option<usize>,
    /// The places of its new replicas in a layout.
    pub slots: Range<usize>,
    /// See [`Racks::level`].
    pub level: usize,
    /// What one replica weighs.
    pub load: Load,
}

#[derive(Debug)]
pub struct Problem<'a> {
    pub goal: &'a Goal,
    pub ids: Vec<i32>,
    pub capacities: Vec<Option<i64>>,
    pub racks: Racks,
    /// The brokers that may get copies.
    pub targets: Vec<usize>,
    pub items: Vec<Item<'a>>,
    /// What each broker holds now, and what of that stays as it is.
    pub before: Vec<Load>,
    pub fixed: Vec<Load>,
    /// How many of the partitions that stay each broker leads.
    pub fixed_leaders: Vec<i64>,
    /// How many replicas that stay a broker has, by topic and broker.
    pub fixed_by_topic: HashMap<(usize, usize), i64>,
    pub byte_shares: Vec<Share>,
    pub replica_shares: Vec<Share>,
    pub leader_share: Share,
}

pub fn add(to: &mut Load, load: &Load, times: i64) {
    to.iter_mut().zip(load).for_each(|(sum, part)| *sum += part * times);
}

impl<'a> Problem<'a> {
    pub fn new(
        snapshot: &'a Snapshot,
        goal: &'a Goal,
        is_chosen: &dyn Fn(&str) -> bool,
        excluded: &BTreeSet<i32>,
    ) -> Result<Self, Refusal> {
        let mut partitions: Vec<&Partition> = snapshot.partitions.iter().collect();
        partitions.sort_by_key(|p| (&p.topic, p.partition));
        let topics = Vec::from_iter(
            partitions
                .chunk_by(|a, b| a.topic == b.topic)
                .map(|t| (t, is_chosen(&t[0].topic))),
        );
        let chosen = topics
            .iter()
            .filter(|(_, is_chosen)| *is_chosen)
            .flat_map(|(topic, _)| *topic);
        let brokers = check(snapshot, goal, &Vec::from_iter(chosen.copied()), excluded)?;
        let ids: Vec<i32> = brokers.iter().map(|broker| broker.id).collect();
        let is_added = |n: &usize| matches!(goal, Goal::Add(added) if added.contains(&ids[*n]));
        let (added, others): (Vec<usize>, Vec<usize>) = (0..ids.len()).partition(is_added);
        let old_racks = Racks::new(others.iter().map(|n| brokers[*n].rack.as_deref()));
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
        let (mut bytes, mut replicas) = (BTreeMap::new(), BTreeMap::new());
        for (topic, (partitions, is_chosen)) in topics.into_iter().enumerate() {
            for source in partitions {
                let old: Vec<usize> = source
                    .replicas
                    .iter()
                    .filter_map(|id| problem.ids.binary_search(id).ok())
                    .collect();
                let may_change = is_chosen
                    && match goal {
                        Goal::Drain(_) => old.len() < source.replicas.len(),
                        Goal::ReplicationFactor(factor) => old.len() != *factor,
                        // Where racks were ignored, only a copy to an old broker may help.
                        Goal::Add(_) => {
                            let among_others: Option<Vec<_>> =
                                old.iter().map(|n| others.binary_search(n).ok()).collect();
                            among_others.map_or_else(|| problem.racks.is_spread(&old), |old| old_racks.is_spread(&old))
                        }
                        _ => true,
                    };
                let factor = match goal {
                    Goal::ReplicationFactor(factor) if may_change => *factor,
                    _ => source.replicas.len(),
                };
                let counts = is_chosen || !problem.copies_for_balance();
                if counts {
                    let factor = factor.min(problem.ids.len());
                    *bytes.entry(factor).or_default() += i128::from(source.size_bytes);
                    *replicas.entry(factor).or_default() += 1;
                    problem.leader_share.total += 1;
                }
                problem.push(source, topic, old, may_change.then_some(factor), counts);
            }
        }
        problem.byte_shares = problem.racks.shares(&bytes);
        problem.replica_shares = problem.racks.shares(&replicas);
        problem.exclude(excluded);
        Ok(problem)
    }

    /// An excluded broker cannot grow to its share, so the others divide what it lacks.
    fn exclude(&mut self, excluded: &BTreeSet<i32>) {
        let (closed, open): (Vec<usize>, Vec<usize>) =
            (0..self.ids.len()).partition(|n| excluded.contains(&self.ids[*n]));
        if closed.is_empty() || open.is_empty() {
            return;
        }
        self.targets.retain(|broker| open.contains(broker));

        for (part, shares) in [(BYTES, &mut self.byte_shares), (REPLICAS, &mut self.replica_shares)] {
            // In thousandths, because shares are fractions.
            let mut lacking = 0;
            for &broker in &closed {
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

            let parts = open.len() as i128 * 1000;
            for &broker in &open {
                let Share { total, brokers } = shares[broker];
                shares[broker] = Share {
                    total: total * parts + lacking * brokers,
                    brokers: brokers * parts,
                };
            }
        }
    }

    /// `factor` is `None` for a partition that stays. `counts` says whether it counts for the balance.
    fn push(&mut self, source: &'a Partition, topic: usize, old: Vec<usize>, factor: Option<usize>, counts: bool) {
        let (size, one) = (source.size_bytes, i64::from(counts));
        let load = [size * one, one, one * i64::from(source.replicas.len() == 1), size];
        old.iter().for_each(|broker| add(&mut self.before[*broker], &load, 1));
        let leader = old
            .first()
            .copied()
            .filter(|first| self.ids[*first] == source.replicas[0]);
        let Some(factor) = factor else {
            for broker in old {
                add(&mut self.fixed[broker], &load, 1);
                *self.fixed_by_topic.entry((topic, broker)).or_default() += 1;
            }
            return leader.into_iter().for_each(|leader| self.fixed_leaders[leader] += one);
        };
        let start = self.items.last().map_or(0, |item| item.slots.end);
        let (slots, level) = (start..start + factor, self.racks.level(factor));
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

/// Returns the usable brokers, sorted by id.
fn check<'a>(
    snapshot: &'a Snapshot,
    goal: &Goal,
    chosen: &[&Partition],
    excluded: &BTreeSet<i32>,
) -> Result<Vec<&'a Broker>, Refusal> {
    let refuse = |text: String| Err(Refusal(text));
    let listed: BTreeMap<i32, &Broker> = snapshot.brokers.iter().map(|broker| (broker.id, broker)).collect();
    let is_down = |id: &&i32| !listed.contains_key(id);
    let none = BTreeSet::new();
    let (drained, added) = match goal {
        Goal::Drain(ids) => (ids, &none),
        Goal::Add(ids) => (&none, ids),
        _ => (&none, &none),
    };
    let has_replicas = |id: &i32| snapshot.partitions.iter().any(|p| p.replicas.contains(id));
    if let Some(id) = added
        .iter()
        .chain(drained.iter().filter(|id| !has_replicas(id)))
        .find(is_down)
    {
        let known = brief(&Vec::from_iter(listed.keys()));
        return refuse(format!(
            "broker {id} is not running in this cluster, whose brokers are {known}"
        ));
    }
    let down: BTreeSet<&i32> = chosen.iter().flat_map(|p| &p.replicas).filter(is_down).collect();
    if let Some(id) = down.iter().find(|id| !drained.contains(id)) {
        let all = Vec::from_iter(drained.iter().chain(down.iter().copied()).collect::<BTreeSet<_>>());
        let all = all.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        return refuse(format!(
            "broker {id} has replicas, but is down; start it, or move them away with --drain {all}"
        ));
    }
    let without_rack = Vec::from_iter(
        listed
            .values()
            .filter(|broker| broker.rack.is_none())
            .map(|broker| broker.id),
    );
    if !without_rack.is_empty() && without_rack.len() < listed.len() && *goal != Goal::BalanceLeaders {
        let ids = brief(&without_rack);
        return refuse(format!(
            "only some brokers have a rack; set broker.rack on {ids}, or add --disable-rack-aware"
        ));
    }
    let mut usable = Vec::from_iter(listed.values().copied().filter(|broker| !drained.contains(&broker.id)));
    usable.retain(|broker| !excluded.contains(&broker.id) || has_replicas(&broker.id));
    let count = usable.len();
    if count == 0 && chosen.is_empty() && !excluded.is_empty() {
        return refuse("all brokers are drained, cordoned or excluded".to_owned());
    }
    if let Goal::ReplicationFactor(factor) = goal {
        return match (1..=count).contains(factor) {
            true => Ok(usable),
            false => refuse(format!(
                "a replication factor of {factor} is not between 1 and the number of brokers, {count}"
            )),
        };
    }
    let too_wide: BTreeSet<&str> = chosen
        .iter()
        .filter(|p| p.replicas.len() > count)
        .map(|p| &*p.topic)
        .collect();
    match too_wide.is_empty() {
        true => Ok(usable),
        false => refuse(format!(
            "the drain leaves {count} of the brokers, too few for the replicas of {}; add a broker, or lower the \
             replication factor first. While a broker is down, that takes {}",
            brief(&Vec::from_iter(too_wide)),
            crate::reassign::control::MOVE_COMMAND
        )),
    }
}
