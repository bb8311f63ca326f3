//! Runs a Tokio runtime on a separate thread, for work that must continue while the caller's thread is blocked.

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::error::ApiError;

/// A thread with its own runtime. The thread ends when this value is dropped.
#[derive(Debug)]
pub(crate) struct RuntimeThread {
    pub handle: Handle,
    /// Nothing is ever sent. Dropping the sender wakes the thread, which then shuts its runtime down.
    _alive: oneshot::Sender<()>,
}

impl RuntimeThread {
    pub fn start(name: &str) -> Result<Self, ApiError> {
        let no_thread = |e: std::io::Error| ApiError::kafka(format!("Cannot start the thread {name}: {e}"));
        let runtime = Builder::new_current_thread().enable_all().build().map_err(no_thread)?;
        let handle = runtime.handle().clone();

        let (alive, dropped) = oneshot::channel();
        let run = move || {
            let _ = runtime.block_on(dropped);
            runtime.shutdown_background();
        };
        let thread = std::thread::Builder::new().name(name.to_owned());
        thread.spawn(run).map_err(no_thread)?;

        Ok(Self { handle, _alive: alive })
    }
}

/// A task that is aborted when this is dropped.
#[derive(Debug)]
pub(crate) struct Task<T>(pub JoinHandle<T>);

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}
