//! Tells a node's tasks that it stops.

use tokio::sync::watch;

/// Begins a shutdown.
#[derive(Debug, Clone, Default)]
pub struct Shutdown(watch::Sender<bool>);

impl Shutdown {
    pub fn begin(&self) {
        self.0.send_replace(true);
    }

    pub fn signal(&self) -> ShutdownSignal {
        ShutdownSignal(self.0.subscribe())
    }
}

/// What a task watches to learn of a shutdown.
#[derive(Debug, Clone)]
pub struct ShutdownSignal(watch::Receiver<bool>);

impl ShutdownSignal {
    pub fn has_begun(&self) -> bool {
        *self.0.borrow()
    }

    /// Waits until the shutdown has begun, or its [`Shutdown`] is dropped. Safe to cancel.
    pub async fn begun(&mut self) {
        let _ = self.0.wait_for(|has_begun| *has_begun).await;
    }
}
