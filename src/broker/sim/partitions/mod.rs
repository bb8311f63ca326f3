//! Three brokers with a replica of each partition, under a controller. They crash, lose messages, records and disks, and
//! leave and join the ISR. Producers write with acks=all and `min.insync.replicas` 2.

mod broker;
mod control;
mod events;
mod judge;
mod producer;
mod replica;
mod state;
mod tests;
mod transactions;
mod trouble;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tempfile::TempDir;
use tokio::sync::oneshot;
use uuid::Uuid;

use super::disk::Disks;
use super::network::Network;
use super::timeline::Timeline;
use super::{FinalFault, Run, Violation};
use broker::Broker;
use control::{Control, Request, Response};
use judge::Judge;
use kt_formats::TopicPartition;
use producer::{Attempt, Producer};
use replica::{Fetch, Fetched};

const BROKERS: RangeInclusive<i32> = 1..=3;
const CONTROLLER: i32 = 100;
/// The producers' address in the network.
const CLIENTS: i32 = 200;

const TOPIC: &str = "t";

/// How long things go wrong.
const FAULT_PHASE_MS: i64 = 2500;

/// How long a healed cluster may take until all replicas are in sync.
const MAX_RECOVERY_MS: i64 = 10_000;

/// How long to wait for an answer.
const TIMEOUT_MS: i64 = 150;

/// How long a follower rests if the leader has no records.
const FETCH_WAIT_MS: i64 = 15;

/// How often a broker looks for what is due.
const ROUND_MS: i64 = 20;

/// The id of a topic.
fn topic_id(name: &str) -> Uuid {
    Uuid::from_u128(2 + u128::from(kt_java::hash::java_hash(name).unsigned_abs()))
}

#[derive(Debug)]
enum Event {
    /// The broker learns new metadata, sends a heartbeat, and may propose an ISR.
    Round(Run),
    Request(Run, Request),
    Response(Run, Response),
    /// The controller has not answered the proposal.
    IsrTimeout(Run, u64, TopicPartition),
    Fetch(Fetch),
    Fetched(Fetch, Fetched),
    /// The fetch has taken long enough.
    EndFetch(Run, u64, TopicPartition),
    /// A producer sends its batch.
    Send(usize),
    Append(i32, Attempt, Bytes),
    Acknowledge(Attempt),
    Fence,
    Fault,
    /// The broker is down for some time.
    Crash(i32, i64),
    Restart(i32),
    /// The broker gets a good disk.
    Repair(i32),
    Reconnect(i32, i32),
    Heal,
    /// Wakes a task.
    Alarm(oneshot::Sender<()>),
}

struct Simulation {
    rng: StdRng,
    timeline: Timeline<Event>,
    network: Network,
    disks: Disks,
    control: Control,
    brokers: BTreeMap<i32, Broker>,
    producers: Vec<Producer>,
    judge: Judge,
    /// The mean time between two faults.
    fault_interval_ms: i64,
    is_healed: bool,
    final_fault: FinalFault,
    /// Until then, producers write although the cluster has healed.
    final_fault_ends_ms: i64,
    /// The broker that has forgotten records and may not be back yet.
    lossy_broker: Option<i32>,
    /// The last state that was printed.
    printed_state: String,
    _dir: TempDir,
}

/// Runs one schedule.
fn schedule(seed: u64) -> Result<(), Violation> {
    let mut cluster = Simulation::start(seed, &[(TOPIC, 1)])?;
    cluster.producers = (1..=2).map(Producer::new).collect();
    for producer in 0..cluster.producers.len() {
        cluster.timeline.after(1, Event::Send(producer));
    }
    while let Some(event) = cluster.timeline.next() {
        cluster.handle(event)?;
        cluster.trace();
        if cluster.is_healed && cluster.is_in_sync() && !cluster.advance_final_fault()? {
            return cluster.check();
        }
        if cluster.timeline.now_ms() > FAULT_PHASE_MS + MAX_RECOVERY_MS {
            break;
        }
    }
    Err(cluster.why_not_in_sync())
}

impl Simulation {
    /// Starts a cluster with these topics and their numbers of partitions.
    fn start(seed: u64, topics: &[(&str, i32)]) -> Result<Self, Violation> {
        let mut rng = StdRng::seed_from_u64(seed);
        let dir = super::temporary_dir();
        let timeline = Timeline::new();
        let control = Control::start(&dir.path().join("controller"), timeline.clock())?;
        let log_dirs = if rng.random_bool(0.5) { 1 } else { 2 };
        let broker = |id: i32| {
            let log_dir = |at| dir.path().join(format!("{id}-{at}"));
            (id, Broker::new(id, (0..log_dirs).map(log_dir).collect()))
        };
        let mut cluster = Self {
            network: Network::reliable(),
            disks: Disks::new(),
            brokers: BROKERS.map(broker).collect(),
            producers: Vec::new(),
            judge: Judge::default(),
            fault_interval_ms: rng.random_range(50..400),
            is_healed: false,
            final_fault: FinalFault::draw(&mut rng),
            final_fault_ends_ms: 0,
            lossy_broker: None,
            printed_state: String::new(),
            control,
            timeline,
            rng,
            _dir: dir,
        };
        for id in BROKERS {
            cluster.restart(id)?;
        }
        while !cluster.brokers.values().all(Broker::is_in_service) {
            let event = cluster.timeline.next().ok_or("the brokers do not start")?;
            cluster.handle(event)?;
        }
        let configs = match cluster.rng.random_range(0..4) {
            0 => Vec::new(),
            1 => vec![("flush.messages", "3")],
            _ => vec![("segment.ms", "200")],
        };
        for (name, partitions) in topics {
            cluster.control.create_topic(name, *partitions, &configs)?;
        }
        cluster.network = Network::new(&mut cluster.rng);
        cluster.timeline.after(ROUND_MS, Event::Fence);
        cluster.timeline.after(cluster.fault_interval_ms, Event::Fault);
        cluster.timeline.after(FAULT_PHASE_MS, Event::Heal);
        Ok(cluster)
    }

    /// Checks the logs at the end of a schedule.
    fn check(&self) -> Result<(), Violation> {
        self.judge.check_replicas(self.brokers.values())?;
        let replicas = self.brokers.values().flat_map(Broker::partitions);
        replicas
            .take(1)
            .try_for_each(|replica| self.judge.check_records(&replica))
    }
}
