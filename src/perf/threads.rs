//! The threads on which a test's consumers run.

use tokio::runtime::{Builder, Handle, Runtime};

use crate::Result;

/// A runtime must not wait for its tasks if it is dropped inside another, which this takes care of.
#[derive(Debug)]
pub(crate) struct Threads {
    runtime: Option<Runtime>,
    pub handle: Handle,
}

impl Threads {
    pub fn start(clients: usize) -> Result<Self> {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let runtime = Builder::new_multi_thread()
            .worker_threads(clients.clamp(1, cores))
            .enable_all()
            .build()?;

        Ok(Self {
            handle: runtime.handle().clone(),
            runtime: Some(runtime),
        })
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
