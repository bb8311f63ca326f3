//! The process itself: its runtime, its signals, and what differs between operating systems.

pub use kt_frame::process::{files, shutdown, system};

/// The one place where the process ends: on its main thread.
pub mod ending {
    pub use kt_frame::process::ending::{End, end};

    /// Runs a command, and returns the exit code of the process.
    ///
    /// # Errors
    /// There can be no more threads.
    pub fn supervise(command: impl FnOnce() -> u8 + Send + 'static) -> std::io::Result<u8> {
        crate::install_parts();
        kt_frame::process::ending::supervise(command)
    }
}

/// Runs async code to its end.
pub mod runtime {
    pub use kt_frame::process::runtime::{block_on, sharing};

    /// Runs on all processors, for brokers and the like.
    ///
    /// # Errors
    /// The system has no resources left.
    pub fn block_on_all<T>(future: impl Future<Output = T>) -> std::io::Result<T> {
        crate::install_parts();
        kt_frame::process::runtime::block_on_all(future)
    }
}
