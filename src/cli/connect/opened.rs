//! The clusters that a command has opened, and what their clients have found out for the end of the command.

use std::time::Duration;

use kt_client::reach::Observer;
use parking_lot::Mutex;

use super::patience::{self, Watching};

/// Nobody waits for them any more once this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Opened(Mutex<Vec<(Observer, Option<Watching>)>>);

impl Opened {
    /// Without a `limit`, the clients of the cluster wait by their own timeouts.
    pub fn add(&self, observer: Observer, limit: Option<Duration>) {
        let watching = limit.and_then(|limit| patience::start(&observer, limit));
        self.0.lock().push((observer, watching));
    }

    /// A sentence for each incomplete list of groups or transactions.
    pub fn take_gaps(&self) -> Vec<String> {
        let all = self.0.lock();
        all.iter().flat_map(|(observer, _)| observer.take_gaps()).collect()
    }

    /// Names the release that the command needs, if a cluster was too old for it.
    pub fn advice(&self) -> Option<String> {
        self.0.lock().iter().find_map(|(observer, _)| observer.advice())
    }
}
