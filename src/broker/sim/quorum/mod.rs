//! A quorum of controllers that crash, lose messages, and elect each other. Clients change the metadata meanwhile.

mod events;
mod judge;
mod member;
mod message;
mod tests;
mod trouble;

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tempfile::TempDir;

use super::disk::Disks;
use super::network::Network;
use super::timeline::Timeline;
use super::{FinalFault, Run, Violation};
use crate::metadata::log::MetadataLogConfig;
use judge::Judge;
use member::{Call, Channel, Member};
use message::Answer;

/// How long things go wrong.
const FAULT_PHASE_MS: i64 = 2500;

/// How long a healed quorum may take to agree.
const MAX_RECOVERY_MS: i64 = 10_000;

/// How long a fetch waits for records.
const FETCH_WAIT_MS: i64 = 150;

#[derive(Debug)]
enum Event {
    /// A deadline of the node may have passed.
    Wake(Run),
    Request(Call),
    Answer(Call, Answer),
    /// The node that was called is down.
    ConnectionRefused(Call),
    /// The caller stops waiting.
    GiveUp(Run, Channel, u64),
    /// A fetch has waited long enough.
    FetchDue(Call),
    Change,
    Fault,
    Restart(i32),
    /// The node gets a good disk.
    Repair(i32),
    Reconnect(i32, i32),
    Heal,
}

struct Quorum {
    rng: StdRng,
    timeline: Timeline<Event>,
    network: Network,
    disks: Disks,
    members: BTreeMap<i32, Member>,
    judge: Judge,
    log: MetadataLogConfig,
    /// How much of the log followers fetch at a time: all of it, or only a batch.
    fetch_bytes: usize,
    /// The mean time between two faults.
    fault_interval_ms: i64,
    calls: u64,
    changes: u64,
    is_healed: bool,
    final_fault: FinalFault,
    /// How many acknowledged changes end the final fault.
    required_changes: usize,
    _dir: TempDir,
}

/// The name of the topic that a change creates.
fn topic(change: u64) -> String {
    format!("t{change}")
}

/// Runs one schedule.
fn schedule(seed: u64) -> Result<(), Violation> {
    let mut quorum = Quorum::start(seed)?;
    while let Some(event) = quorum.timeline.next() {
        quorum.handle(event)?;
        if quorum.is_healed && quorum.agrees() && !quorum.advance_final_fault()? {
            return quorum.check_images();
        }
        if quorum.timeline.now_ms() > FAULT_PHASE_MS + MAX_RECOVERY_MS {
            break;
        }
    }
    let nodes = quorum.members.values().map(|m| m.node.as_ref().map(|n| n.status()));
    Err(format!(
        "the healed quorum does not agree: {:?}",
        nodes.collect::<Vec<_>>()
    ))
}

impl Quorum {
    fn start(seed: u64) -> Result<Self, Violation> {
        let mut rng = StdRng::seed_from_u64(seed);
        let dir = super::temporary_dir();
        let size = [3, 3, 3, 4, 5][rng.random_range(0..5)];
        let network = Network::new(&mut rng);
        let has_snapshots = rng.random_bool(0.3);
        let mut quorum = Self {
            network,
            disks: Disks::new(),
            timeline: Timeline::new(),
            members: (1..=size)
                .map(|id| (id, Member::new(id, dir.path().join(id.to_string()))))
                .collect(),
            judge: Judge::default(),
            log: MetadataLogConfig {
                segment_bytes: if has_snapshots { 1000 } else { 1 << 20 },
                segment_ms: i64::MAX,
                bytes_between_snapshots: if has_snapshots { 1500 } else { u64::MAX },
                retention_bytes: if has_snapshots { 3000 } else { -1 },
            },
            fetch_bytes: if rng.random_bool(0.5) { 1 } else { 1 << 20 },
            fault_interval_ms: rng.random_range(30..300),
            calls: 0,
            changes: 0,
            is_healed: false,
            final_fault: FinalFault::draw(&mut rng),
            required_changes: 0,
            rng,
            _dir: dir,
        };
        for id in 1..=size {
            quorum.restart(id)?;
        }
        quorum.timeline.after(0, Event::Change);
        quorum.timeline.after(quorum.fault_interval_ms, Event::Fault);
        quorum.timeline.after(FAULT_PHASE_MS, Event::Heal);
        Ok(quorum)
    }

    fn size(&self) -> i32 {
        i32::try_from(self.members.len()).unwrap_or(0)
    }

    /// Whether all nodes with good disks follow one leader and have applied all of its log.
    fn agrees(&self) -> bool {
        let good = self.members.values().filter(|m| !self.disks.is_bad(&m.dir));
        let nodes = good.map(|m| m.node.as_ref().map(|node| node.status()));
        let Some(statuses) = nodes.collect::<Option<Vec<_>>>() else {
            return false;
        };
        let Some(leader) = statuses.iter().find(|s| s.leader_id.is_some()) else {
            return false;
        };
        let is_ready = self
            .members
            .values()
            .any(|m| m.node.as_ref().is_some_and(|node| node.is_ready()));
        is_ready
            && statuses.iter().all(|s| {
                (s.epoch, s.leader_id, s.end_offset) == (leader.epoch, leader.leader_id, leader.end_offset)
                    && s.applied == s.end_offset
            })
    }

    fn check_images(&self) -> Result<(), Violation> {
        let images = self.members.values().filter_map(|m| {
            let node = m.node.as_ref()?;
            Some((m.run, (*node.image()).clone()))
        });
        self.judge.check_images(&images.collect::<Vec<_>>())
    }
}
