//! The state of a cluster's replicas.

use super::{Simulation, Violation};

impl Simulation {
    /// Prints what has changed, while a seed is replayed.
    pub(super) fn trace(&mut self) {
        if !self.timeline.is_traced() {
            return;
        }
        let state = self.state();
        if state != self.printed_state {
            println!("{state}");
            self.printed_state = state;
        }
    }

    fn state(&self) -> String {
        let mut state = String::new();
        for tp in self.control.partitions() {
            let p = self.control.partition(&tp);
            state += &format!(
                "\n    {tp}: leader {} epoch {} isr {:?} elr {:?}",
                p.leader, p.leader_epoch, p.isr, p.eligible_leader_replicas
            );
            for (id, broker) in &self.brokers {
                let Some(partition) = broker.partition(&tp) else {
                    continue;
                };
                let (epoch, Ok(log)) = (partition.leader_epoch(), partition.log()) else {
                    continue;
                };
                let (end, committed) = (log.log_end_offset(), log.high_watermark());
                state += &format!(" | {id}: epoch {epoch} end {end} committed {committed}");
            }
        }
        state
    }

    pub(super) fn why_not_in_sync(&self) -> Violation {
        format!("the healed replicas do not get in sync:{}", self.state())
    }

    /// Whether all replicas on good disks are in the ISR and have all records, and the producers have their answers.
    pub(super) fn is_in_sync(&self) -> bool {
        let has_good_disk = |id: &i32| self.brokers.get(id).is_some_and(|b| !self.disks.is_bad(b.dir()));
        self.timeline.now_ms() >= self.final_fault_ends_ms
            && self.producers.iter().all(|producer| producer.is_idle)
            && self.control.partitions().iter().all(|tp| {
                let controlled = self.control.partition(tp);
                let mut end_offset = None;
                self.brokers
                    .iter()
                    .filter(|(id, _)| has_good_disk(id))
                    .all(|(id, broker)| {
                        let Some(partition) = broker.partition(tp) else {
                            return false;
                        };
                        let Ok(log) = partition.log() else { return false };
                        controlled.isr.contains(id)
                            && partition.leader_epoch() == controlled.leader_epoch
                            && log.high_watermark() == log.log_end_offset()
                            && *end_offset.get_or_insert(log.log_end_offset()) == log.log_end_offset()
                    })
            })
    }
}
