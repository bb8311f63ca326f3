//! Records that a group with a dead-letter topic has given up on. They are stored as `Archiving` first, and as `Archived`
//! once their dead letters are written. So a leader that dies in between leaves them to the next one.

use super::{Delivery, Limits, Plan, RecordState, Run, SharePartition};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Rejected,
    DeliveredTooOften,
}

/// What a dead letter says about its record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Failure {
    pub cause: Cause,
    pub delivery_count: i16,
}

impl Plan {
    pub(crate) fn gives_up(&self) -> bool {
        self.changes.iter().any(|run| run.value.cause.is_some())
    }

    /// Lets the records that it gives up on wait for their dead letters.
    pub(crate) fn hold_for_dead_letters(&mut self) {
        for run in self.changes.iter_mut().filter(|run| run.value.cause.is_some()) {
            run.value.state = RecordState::Archiving;
        }
    }
}

fn is_archiving(run: &Run<Delivery>) -> bool {
    run.value.state == RecordState::Archiving
}

impl SharePartition {
    /// The records whose dead letters are still to be written, in order.
    pub(crate) fn archiving(&self, limits: &Limits) -> Vec<Run<Failure>> {
        let failed = |run: Run<Delivery>| {
            let delivery_count = run.value.count;
            // As Kafka guesses it for a state that was loaded.
            let likely = match delivery_count >= limits.max_delivery_count {
                true => Cause::DeliveredTooOften,
                false => Cause::Rejected,
            };
            let cause = run.value.cause.unwrap_or(likely);
            Run {
                first: run.first,
                last: run.last,
                value: Failure { cause, delivery_count },
            }
        };
        self.deliveries.iter().filter(is_archiving).map(failed).collect()
    }

    /// Plans the end of these records, unless the start of the log has passed them meanwhile.
    pub(crate) fn archive(&self, written: &[Run<Failure>]) -> Plan {
        let mut plan = Plan::default();
        for done in written {
            for run in self.deliveries.within(done.first, done.last).filter(is_archiving) {
                plan.push(
                    run.first,
                    run.last,
                    Delivery::unlocked(RecordState::Archived, run.value.count),
                );
            }
        }
        plan
    }
}
