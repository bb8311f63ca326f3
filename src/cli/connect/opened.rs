//! The clusters that a command has opened, and what their clients have found out for the end of the command.

use std::time::Duration;

use kt_client::reach::Observer;
use parking_lot::Mutex;

use super::patience::{self, Watching};

/// Nobody waits for them any more once this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Opened(Mutex<Vec<(Observer, Option<Watching>)>>);

impl Opened {
    /// Returns the observer for the clients of one more cluster. Without a `limit`, they wait by their own timeouts.
    pub fn add(&self, limit: Option<Duration>) -> Observer {
        let observer = Observer::default();
        let watching = limit.and_then(|limit| patience::start(&observer, limit));
        self.0.lock().push((observer.clone(), watching));
        observer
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
