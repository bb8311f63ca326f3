//! What goes wrong in a cluster: brokers crash and forget, disks fail, and messages do not get through.

use rand::RngExt;

use super::broker::Broker;
use super::{BROKERS, CLIENTS, CONTROLLER, Event, Simulation};
use crate::sim::disk::Failure;
use crate::sim::{FinalFault, Violation};

/// How long producers write during the final fault.
const FINAL_FAULT_MS: i64 = 600;

impl Simulation {
    pub(super) fn any_broker(&mut self) -> i32 {
        self.rng.random_range(BROKERS)
    }

    /// Picks a broker, often a leader, because leaders have more to lose.
    fn victim(&mut self) -> i32 {
        let partitions = self.control.partitions();
        let leader = match partitions.len() {
            0 => -1,
            count => {
                self.control
                    .partition(&partitions[self.rng.random_range(0..count)])
                    .leader
            }
        };
        match self.rng.random_bool(0.4) && BROKERS.contains(&leader) {
            true => leader,
            false => self.any_broker(),
        }
    }

    pub(super) fn inject_fault(&mut self) -> Result<(), Violation> {
        if self.is_healed {
            return Ok(());
        }
        let wait_ms = self.rng.random_range(1..self.fault_interval_ms * 2);
        self.timeline.after(wait_ms, Event::Fault);
        let one = self.victim();
        let until_ms = self.rng.random_range(10..600);
        match self.rng.random_range(0..11) {
            0..5 => self.timeline.after(0, Event::Crash(one, until_ms)),
            5..8 => {
                let other = [1, 2, 3, CONTROLLER, CONTROLLER, CLIENTS][self.rng.random_range(0..6)];
                let (from, to) = if self.rng.random_bool(0.5) {
                    (one, other)
                } else {
                    (other, one)
                };
                self.cut(from, to, until_ms);
            }
            8 => {
                // Nobody can copy what clients still write, and then the broker crashes.
                for other in BROKERS.filter(|id| *id != one) {
                    self.cut(other, one, until_ms);
                }
                self.timeline.after(until_ms, Event::Crash(one, until_ms));
            }
            9 => {
                for other in BROKERS.chain([CONTROLLER, CLIENTS]).filter(|id| *id != one) {
                    self.cut(one, other, until_ms);
                    self.cut(other, one, until_ms);
                }
            }
            _ => {
                self.fail_disk(one);
                self.timeline.after(until_ms, Event::Repair(one));
            }
        }
        Ok(())
    }

    /// The worst moment for a leader: the controller has accepted its proposal, but the answer gets lost, the newest member
    /// of the ISR falls silent, and then the leader crashes.
    pub(super) fn isolate_and_crash(&mut self, leader: i32, newest: i32) {
        let until_ms = self.rng.random_range(300..600);
        self.cut(CONTROLLER, leader, until_ms);
        self.cut(newest, leader, until_ms);
        let wait_ms = self.rng.random_range(until_ms / 2..until_ms);
        self.timeline.after(wait_ms, Event::Crash(leader, until_ms));
    }

    /// Crashes a broker, which sometimes loses some of its records.
    pub(super) fn crash(&mut self, id: i32) -> Result<(), Violation> {
        let is_whole = self.disks.are_good() && self.is_back(id) && self.others_are_back(id);
        if self.lossy_broker.is_some_and(|lossy_broker| self.is_back(lossy_broker)) {
            self.lossy_broker = None;
        }
        if self.lossy_broker.is_some_and(|lossy_broker| lossy_broker != id) {
            return Ok(());
        }
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.crash();
        }
        match is_whole && self.rng.random_bool(0.5) {
            true => self.lose_unflushed(id),
            false => Ok(()),
        }
    }

    /// Removes what a broker has not flushed. The controller cannot know which brokers forget. So this happens only while
    /// all others are in sync, and until the broker is back in the ISRs, no other one crashes.
    fn lose_unflushed(&mut self, id: i32) -> Result<(), Violation> {
        self.lossy_broker = Some(id);
        let part = self.rng.random_range(0.0..=1.0);
        let lost = match self.brokers.get(&id) {
            Some(broker) => self.disks.lose_power(broker.dir(), part, &mut self.rng),
            None => Ok(()),
        };
        lost.map_err(|e| format!("broker {id} cannot forget: {e}"))
    }

    fn others_are_back(&self, id: i32) -> bool {
        BROKERS.into_iter().all(|other| other == id || self.is_back(other))
    }

    /// Whether a broker is in service, and in all ISRs.
    fn is_back(&self, id: i32) -> bool {
        self.brokers.get(&id).is_some_and(Broker::is_in_service)
            && self
                .control
                .partitions()
                .iter()
                .all(|tp| self.control.partition(tp).isr.contains(&id))
    }

    /// Makes a disk fail soon.
    fn fail_disk(&mut self, id: i32) {
        let failure = [Failure::Once, Failure::Forever, Failure::RecordFlush][self.rng.random_range(0..3)];
        let left = match failure {
            Failure::RecordFlush => 0,
            _ => self.rng.random_range(0..30),
        };
        if self.lossy_broker.is_none()
            && let Some(broker) = self.brokers.get(&id)
        {
            self.disks.fail(broker.dir(), failure, left);
        }
    }

    /// Replaces a bad disk, and starts the broker again.
    pub(super) fn repair(&mut self, id: i32) -> Result<(), Violation> {
        let may_lose_records = self.lossy_broker.is_none() && self.others_are_back(id);
        let Some(broker) = self.brokers.get_mut(&id) else {
            return Ok(());
        };
        let Some(failure) = self.disks.repair(broker.dir()) else {
            return Ok(());
        };
        broker.crash();
        if failure == Failure::RecordFlush && may_lose_records && self.disks.are_good() {
            self.lose_unflushed(id)?;
        }
        self.restart(id)
    }

    /// Once everything has healed, makes the disk of one broker fail for good while producers write. When the others
    /// have managed without it, repairs it. Returns whether there was something left to do.
    pub(super) fn advance_final_fault(&mut self) -> Result<bool, Violation> {
        match self.final_fault {
            FinalFault::Planned => {
                self.final_fault = FinalFault::Running;
                let id = self.victim();
                let failure = match self.rng.random_bool(0.5) {
                    true => Failure::Forever,
                    false => Failure::RecordFlush,
                };
                if let Some(broker) = self.brokers.get(&id) {
                    self.disks.fail(broker.dir(), failure, 0);
                }
                self.final_fault_ends_ms = self.timeline.now_ms() + FINAL_FAULT_MS;
                Ok(true)
            }
            FinalFault::Running => {
                self.final_fault = FinalFault::Over;
                BROKERS.into_iter().try_for_each(|id| self.repair(id)).map(|()| true)
            }
            FinalFault::Over => Ok(false),
        }
    }

    fn cut(&mut self, from: i32, to: i32, until_ms: i64) {
        self.network.cut(from, to);
        self.timeline.after(until_ms, Event::Reconnect(from, to));
    }

    /// Starts a broker that is down.
    pub(super) fn restart(&mut self, id: i32) -> Result<(), Violation> {
        if let Some(broker) = self.brokers.get_mut(&id).filter(|b| !b.is_up()) {
            broker.start(&self.control.config, self.timeline.clock())?;
            self.timeline.after(1, Event::Round(broker.run));
        }
        Ok(())
    }
}
