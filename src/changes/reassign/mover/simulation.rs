//! Tests `next_step`, which decides what a partition reassignment does next, against random faults on a simulated
//! cluster.
//!
//! Each seed decommissions broker 1 while brokers crash, topics appear and other clients reassign partitions. No step
//! may remove the last live in-sync replica of a partition, and the run may succeed only if broker 1 is empty.
//!
//! The simulated controller is the least careful one: like ZooKeeper's, it drops the new replicas of a cancelled or
//! redirected move even if they are the only live ones. Like Kafka 4.4, it refuses every list of replicas with a cordoned
//! broker. `tests/it/changes/move_schedules.rs` plays such schedules against real controllers.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::PartitionReassignment;
use kt_formats::TopicPartition;
use rand::rngs::StdRng;
use rand::seq::{IteratorRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use super::Options;
use super::step::{Step, Task, next_step};
use crate::reassign::cordons::Cordons;
use crate::reassign::planner::Move;
use crate::reassign::state::{ClusterState, PartitionState};

const BROKERS: [i32; 5] = [1, 2, 3, 4, 5];
const DRAINED: i32 = 1;

struct Partition {
    /// The replicas before the running move. Without a move, they equal `target`.
    source: Vec<i32>,
    /// The replicas after the running move.
    target: Vec<i32>,
    isr: BTreeSet<i32>,
    /// Whether ACLs hide the topic from the metadata.
    is_hidden: bool,
}

impl Partition {
    fn replicas(&self) -> Vec<i32> {
        [self.target.clone(), without(&self.source, &self.target)].concat()
    }

    /// Gives the partition a new target. The replicas that are in neither `source` nor the new target leave the ISR.
    fn redirect(&mut self, target: Vec<i32>) {
        self.target = target;

        let replicas = self.replicas();
        self.isr.retain(|id| replicas.contains(id));
    }
}

fn without(all: &[i32], others: &[i32]) -> Vec<i32> {
    all.iter().copied().filter(|id| !others.contains(id)).collect()
}

struct Cluster {
    rng: StdRng,
    running: BTreeSet<i32>,
    /// The brokers that the controller considers alive. It notices only later that a broker has stopped running.
    unfenced: BTreeSet<i32>,
    cordoned: BTreeSet<i32>,
    partitions: BTreeMap<TopicPartition, Partition>,
}

impl Cluster {
    fn new(seed: u64) -> Self {
        let mut cluster = Self {
            rng: StdRng::seed_from_u64(seed),
            running: BROKERS.into(),
            unfenced: BROKERS.into(),
            cordoned: BTreeSet::new(),
            partitions: BTreeMap::new(),
        };

        (0..6).for_each(|_| cluster.create_topic());
        cluster
    }

    fn random_replicas(&mut self, brokers: &[i32]) -> Vec<i32> {
        let mut chosen = brokers.to_vec();

        chosen.shuffle(&mut self.rng);
        chosen.truncate(self.rng.random_range(1..=3));
        chosen
    }

    fn create_topic(&mut self) {
        let replicas = self.random_replicas(&BROKERS);
        let partition = Partition {
            isr: replicas.iter().copied().collect(),
            source: replicas.clone(),
            target: replicas,
            is_hidden: self.rng.random_ratio(1, 20),
        };

        self.partitions
            .insert(TopicPartition::new(format!("t{}", self.partitions.len()), 0), partition);
    }

    /// Lets at most one random event happen, and then lets the replicas catch up.
    fn tick(&mut self) {
        let broker = self.rng.random_range(1..=5);
        match self.rng.random_range(0..40) {
            // The ranges only set each event's probability. A broker crashes in 4 of 40 ticks, and starts in 8.
            0 | 1 | 19 | 20 => {
                self.running.remove(&broker);
            }
            2..=5 | 21..=24 => {
                self.running.insert(broker);
            }
            // The controller notices the crashes.
            6..=15 => self.unfenced.clone_from(&self.running),
            16 => self.create_topic(),
            17 => self.cordoned = [broker].into(),
            // Another client reassigns a partition.
            18 => {
                let target = self.random_replicas(&BROKERS);
                self.partitions
                    .values_mut()
                    .choose(&mut self.rng)
                    .unwrap()
                    .redirect(target);
            }
            _ => {}
        }

        // The controller notices at once that a broker has started.
        self.unfenced.extend(&self.running);

        // In each available partition, a random replica catches up. A move ends once its whole target is in sync.
        for partition in self
            .partitions
            .values_mut()
            .filter(|partition| !partition.isr.is_disjoint(&self.running))
        {
            partition.isr.retain(|id| self.unfenced.contains(id));

            let follower = partition.replicas().into_iter().choose(&mut self.rng);
            partition.isr.extend(follower.filter(|id| self.running.contains(id)));
            if partition.target.iter().all(|id| partition.isr.contains(id)) {
                partition.source.clone_from(&partition.target);
                partition.redirect(partition.source.clone());
            }
        }
    }

    fn observe(&self) -> ClusterState {
        let mut state = ClusterState {
            live: self.unfenced.clone(),
            silent: &self.unfenced - &self.running,
            cordons: Cordons {
                brokers: self.cordoned.clone(),
                refuses_existing: true,
            },
            disks: self.running.iter().map(|id| (*id, Default::default())).collect(),
            ..ClusterState::default()
        };

        for (name, partition) in &self.partitions {
            let replicas = partition.replicas();
            for (_, disks) in state.disks.iter_mut().filter(|(id, _)| replicas.contains(id)) {
                disks.sizes.insert(name.clone(), 1);
            }

            if partition.source != partition.target {
                let running = PartitionReassignment {
                    replicas: replicas.clone(),
                    adding_replicas: without(&partition.target, &partition.source),
                    removing_replicas: without(&partition.source, &partition.target),
                };
                state.moving.insert(name.clone(), running);
            }

            if partition.is_hidden {
                state.blind_spot = Some("a topic is hidden".to_owned());
            } else {
                let leader = partition.isr.intersection(&self.unfenced).next().copied();
                let isr = partition.isr.iter().copied().collect();
                state
                    .partitions
                    .insert(name.clone(), PartitionState { replicas, isr, leader });
            }
        }
        state
    }

    /// Plans moves to random brokers for the partitions on the drained broker or on a dead one, two in each phase.
    fn plan(&mut self) -> Task {
        let state = self.observe();
        let usable: Vec<i32> = self.unfenced.iter().copied().filter(|id| *id != DRAINED).collect();

        let mut moves = Vec::new();
        for name in state.partitions.keys() {
            let from = state.placement(name).unwrap().target;
            let must_move = from.iter().any(|id| !usable.contains(id));
            if must_move && !usable.is_empty() {
                moves.push(Move {
                    topic: name.topic.to_string(),
                    partition: 0,
                    from,
                    to: self.random_replicas(&usable),
                    size_bytes: 1,
                });
            }
        }

        Task {
            pending: moves.chunks(2).map(<[Move]>::to_vec).collect(),
            ..Task::default()
        }
    }

    fn available_partitions(&self) -> usize {
        self.partitions
            .values()
            .filter(|partition| !partition.isr.is_disjoint(&self.running))
            .count()
    }

    /// Performs a step of the mover, and asserts that it was safe.
    fn perform(&mut self, step: &Step, seed: u64) {
        let available = self.available_partitions();

        match step {
            Step::Start(moves) => {
                for m in moves {
                    let partition = self.partitions.get_mut(&m.topic_partition()).unwrap();
                    assert!(
                        m.to.iter().all(|id| !self.cordoned.contains(id)),
                        "seed {seed}: {m:?} ignores a cordon"
                    );
                    partition.redirect(m.to.clone());
                }
            }
            Step::Cancel(origins) => {
                for name in origins.keys() {
                    let partition = self.partitions.get_mut(name).unwrap();
                    partition.redirect(partition.source.clone());
                }
            }
            Step::Done => {
                let is_empty = self
                    .partitions
                    .values()
                    .all(|partition| !partition.replicas().contains(&DRAINED));
                assert!(is_empty, "seed {seed}: the drained broker has replicas");
            }
            _ => {}
        }

        assert_eq!(
            self.available_partitions(),
            available,
            "seed {seed}: {step:?} removes a last live in-sync replica"
        );
    }
}

#[test]
fn no_step_removes_a_last_copy_and_no_drain_succeeds_too_early() {
    let seeds = if std::env::var_os("KT_NIGHTLY").is_some() {
        50_000
    } else {
        400
    };
    let options = Options {
        drained: [DRAINED].into(),
        ..Options::default()
    };

    // These counts show that the seeds reach each of the three outcomes often enough to test it.
    let mut seen = BTreeMap::<&str, u64>::new();

    for seed in 0..seeds {
        let mut cluster = Cluster::new(seed);
        let mut task = cluster.plan();

        for _ in 0..60 {
            cluster.tick();
            task.is_stopping |= cluster.rng.random_ratio(1, 8);

            let step = next_step(&task, &options, &cluster.observe());
            cluster.perform(&step, seed);
            task.advance(&step);

            match step {
                Step::Done => {
                    *seen.entry("drained").or_default() += 1;
                    break;
                }
                Step::Cancel(_) => *seen.entry("cancelled").or_default() += 1,
                Step::Abort(_) | Step::Recheck(_) => task.is_stopping = true,
                // The user runs the command again.
                Step::Leave(left) => {
                    *seen.entry("left running").or_default() += left.len() as u64;
                    task = cluster.plan();
                }
                _ => {}
            }
        }
    }

    assert!(
        seen.len() == 3 && seen.values().all(|count| *count > seeds / 20),
        "{seen:?}"
    );
}
