//! A process-wide [`Observer`], kept for programs that were written before each cluster had its own observer.
//!
//! It is created on first use. While it has a listener, it receives the reports of all clients whose own observer has
//! no listener.

use std::sync::OnceLock;

use tokio::sync::mpsc::UnboundedReceiver;

use super::{Observer, Report};

static OBSERVER: OnceLock<Observer> = OnceLock::new();

pub fn process_wide() -> &'static Observer {
    OBSERVER.get_or_init(Observer::default)
}

/// Returns the process-wide observer if it has a listener. Unlike [`process_wide()`], this never creates it.
pub(super) fn if_listened_to() -> Option<Observer> {
    OBSERVER.get().filter(|observer| observer.has_listener()).cloned()
}

/// See [`Observer::listen`].
pub fn listen() -> Option<UnboundedReceiver<Report>> {
    process_wide().listen()
}

/// See [`Observer::is_awaited`].
pub fn is_awaited() -> bool {
    process_wide().is_awaited()
}

/// See [`Observer::reached`].
pub fn reached() {
    process_wide().reached();
}
