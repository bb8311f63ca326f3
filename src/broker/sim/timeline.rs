//! Events in the order of their times. The clock jumps from one to the next.

use std::collections::BTreeMap;

use crate::tasks::clock::Clock;

#[derive(Debug)]
pub(super) struct Timeline<E> {
    clock: Clock,
    /// By time. Events of the same time keep their order.
    events: BTreeMap<(i64, u64), E>,
    scheduled: u64,
    /// Whether to print every event, as the replay of a seed does.
    is_traced: bool,
}

impl<E: std::fmt::Debug> Timeline<E> {
    pub(super) fn new() -> Self {
        Self {
            clock: Clock::simulated(),
            events: BTreeMap::new(),
            scheduled: 0,
            is_traced: std::env::var_os("KT_SIM_SEED").is_some(),
        }
    }

    pub(super) fn clock(&self) -> &Clock {
        &self.clock
    }

    pub(super) fn now_ms(&self) -> i64 {
        self.clock.steady_ms()
    }

    pub(super) fn is_traced(&self) -> bool {
        self.is_traced
    }

    pub(super) fn after(&mut self, wait_ms: i64, event: E) {
        self.scheduled += 1;
        let at_ms = self.now_ms() + wait_ms.max(0);
        self.events.insert((at_ms, self.scheduled), event);
    }

    /// Moves the clock to the next event.
    pub(super) fn next(&mut self) -> Option<E> {
        let ((at_ms, _), event) = self.events.pop_first()?;
        self.clock.set(at_ms);
        if self.is_traced {
            println!("{at_ms} ms: {event:?}");
        }
        Some(event)
    }
}
