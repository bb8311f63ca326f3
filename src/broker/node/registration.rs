//! This run of the broker, as the controller knows it.

use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use uuid::Uuid;

/// What identifies this run of the broker.
#[derive(Debug)]
pub(crate) struct Registration {
    pub(super) incarnation_id: Uuid,
    /// The offset of the registration in the metadata log, or -1 until there is one.
    pub(super) epoch: AtomicI64,
    /// The epoch of the last run, if it ended cleanly.
    pub(super) previous_epoch: i64,
    /// Set when a controlled shutdown begins. Every later heartbeat says so, to avoid being unfenced again.
    pub(super) wants_shutdown: AtomicBool,
}

impl Registration {
    pub(crate) fn new(previous_epoch: i64) -> Self {
        Self {
            incarnation_id: Uuid::new_v4(),
            epoch: AtomicI64::new(-1),
            previous_epoch,
            wants_shutdown: AtomicBool::new(false),
        }
    }

    pub(crate) fn epoch(&self) -> i64 {
        self.epoch.load(Ordering::Relaxed)
    }
}
