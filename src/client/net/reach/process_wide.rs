//! One [`Observer`] for all clients that nobody else listens to, for programs that were written before there were
//! others. It exists only once such a program asks for it.

use std::sync::OnceLock;

use tokio::sync::mpsc::UnboundedReceiver;

use super::{Observer, Report};

static OBSERVER: OnceLock<Observer> = OnceLock::new();

pub fn process_wide() -> &'static Observer {
    OBSERVER.get_or_init(Observer::default)
}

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
