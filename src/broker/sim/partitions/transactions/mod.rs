//! Transactions over several partitions. The coordinators are real, and so are their logs, which the brokers of the
//! cluster replicate. Producers commit, abort, forget their transactions, and fence each other.

mod coordinator;
mod judge;
mod producer;
mod tests;
mod world;

use std::sync::Arc;

use super::broker::Broker;
use super::{Event, FAULT_PHASE_MS, MAX_RECOVERY_MS, Simulation, TOPIC};
use crate::metadata::names::TRANSACTION_STATE;
use crate::sim::Violation;
use crate::sim::tasks::Tasks;
use judge::Judge;
use world::World;

/// The partitions that transactions write to.
const PARTITIONS: i32 = 2;

/// The partitions of `__transaction_state`.
const STATE_PARTITIONS: i32 = 1;

/// The number of transactional ids.
const IDS: usize = 3;

/// Runs one schedule.
fn schedule(seed: u64) -> Result<(), Violation> {
    let mut cluster = Simulation::start(seed, &[(TOPIC, PARTITIONS), (TRANSACTION_STATE, STATE_PARTITIONS)])?;
    let (world, judge, mut tasks) = (World::new(&cluster, seed), Arc::new(Judge::default()), Tasks::default());
    for id in 0..IDS {
        world.spawn(producer::run(world.clone(), judge.clone(), id));
    }
    while let Some(event) = cluster.timeline.next() {
        cluster.handle(event)?;
        cluster.trace();
        world.observe(&cluster);
        loop {
            tasks.run();
            let spawned = world.spawned();
            if spawned.is_empty() {
                break;
            }
            tasks.add(spawned);
        }
        for (wait_ms, alarm) in world.alarms() {
            cluster.timeline.after(wait_ms, Event::Alarm(alarm));
        }
        if cluster.is_healed && judge.is_idle() && cluster.is_in_sync() && is_stable(&cluster) {
            if !cluster.advance_final_fault()? {
                cluster.judge.check_replicas(cluster.brokers.values())?;
                return judge.check(cluster.brokers.values());
            }
            for id in 0..IDS {
                world.spawn(producer::run_once(world.clone(), judge.clone(), id));
            }
        }
        if cluster.timeline.now_ms() > FAULT_PHASE_MS + MAX_RECOVERY_MS {
            break;
        }
    }
    let producers = if judge.is_idle() {
        ""
    } else {
        "producers have no answers, or "
    };
    Err(format!(
        "{producers}transactions do not end: {}",
        cluster.why_not_in_sync()
    ))
}

/// Whether readers with read_committed get past all transactions.
fn is_stable(cluster: &Simulation) -> bool {
    let mut partitions = cluster.brokers.values().flat_map(Broker::partitions);
    partitions.all(|partition| {
        let log = partition.log();
        log.is_ok_and(|log| log.last_stable_offset() == log.log_end_offset())
    })
}
