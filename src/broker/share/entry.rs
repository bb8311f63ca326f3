//! A share partition in the memory of its leader.

use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::{MutexGuard, OnceCell};

use super::coordinator::ShareKey;
use super::partition::SharePartition;
use crate::replica::waiters::Waiters;

/// A share partition, and the fetches that wait for its records.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) key: ShareKey,
    /// The leader epoch in which it is loaded.
    pub(super) leader_epoch: i32,
    /// Empty until it is loaded. Locked while a change is on its way to the coordinator, so that changes are stored one
    /// after the other.
    pub(super) state: OnceCell<tokio::sync::Mutex<SharePartition>>,
    /// Whether the state has another owner now, or must be loaded again.
    is_fenced: AtomicBool,
    /// Whether its dead letters are being written. It stays loaded meanwhile.
    pub(super) is_archiving: AtomicBool,
    pub(super) waiters: Waiters,
}

impl Entry {
    pub(super) fn new(key: ShareKey, leader_epoch: i32) -> Self {
        Self {
            key,
            leader_epoch,
            state: OnceCell::new(),
            is_fenced: AtomicBool::new(false),
            is_archiving: AtomicBool::new(false),
            waiters: Waiters::default(),
        }
    }

    pub(super) fn is_fenced(&self) -> bool {
        self.is_fenced.load(Ordering::SeqCst)
    }

    pub(super) fn fence(&self) {
        self.is_fenced.store(true, Ordering::SeqCst);
        self.waiters.wake_all();
    }

    /// Locks the state. Returns `None` if it is not loaded, or is fenced.
    pub(super) async fn lock(&self) -> Option<MutexGuard<'_, SharePartition>> {
        let state = self.state.get()?.lock().await;
        (!self.is_fenced()).then_some(state)
    }
}
