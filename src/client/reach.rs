//! Whether the cluster answers. All clients of the process report here, and `kt TOOL` listens: it decides how long a
//! command waits for the first answer, and says what is wrong.
//!
//! Until that answer, clients with a listener keep trying and return no connection errors. Without a listener, as when
//! `kt` is called by a script's name, they fail after Kafka's timeouts.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::config::Address;
use super::probe::Servers;

#[derive(Debug)]
pub enum Report {
    /// A client is about to connect to these servers.
    Started(Box<Servers>),
    /// A node answered.
    Reached,
    /// A connection failed.
    Failed,
}

static LISTENER: OnceLock<mpsc::UnboundedSender<Report>> = OnceLock::new();
static REACHED: AtomicBool = AtomicBool::new(false);
static BROKERS: Mutex<Vec<Address>> = Mutex::new(Vec::new());

/// Receives the reports from now on. Returns `None` if there is a listener already.
pub fn listen() -> Option<mpsc::UnboundedReceiver<Report>> {
    let (sender, reports) = mpsc::unbounded_channel();
    LISTENER.set(sender).ok().map(|()| reports)
}

/// Whether a listener still waits for the first answer.
pub fn is_awaited() -> bool {
    has_listener() && !REACHED.load(Ordering::Acquire)
}

/// Ends the wait for the first answer.
pub fn reached() {
    REACHED.store(true, Ordering::Release);
    report(|| Report::Reached);
}

/// The brokers that a client learned of last. They may outlive the bootstrap servers.
pub fn known_brokers() -> Vec<Address> {
    BROKERS.lock().clone()
}

pub(crate) fn has_listener() -> bool {
    LISTENER.get().is_some()
}

pub(crate) fn learned(brokers: &[Address]) {
    if has_listener() {
        *BROKERS.lock() = brokers.to_vec();
    }
}

pub(crate) fn started(servers: &Servers) {
    report(|| Report::Started(Box::new(servers.clone())));
}

pub(crate) fn failed() {
    report(|| Report::Failed);
}

fn report(make: impl FnOnce() -> Report) {
    if let Some(listener) = LISTENER.get() {
        // Fails only if the listener has stopped.
        let _ = listener.send(make());
    }
}
