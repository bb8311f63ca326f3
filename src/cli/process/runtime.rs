//! Runs async code to its end.

use std::io;

use tokio::runtime::Builder;

/// Runs on this thread alone.
///
/// # Errors
/// The system has no resources left.
pub fn block_on<T>(future: impl Future<Output = T>) -> io::Result<T> {
    Ok(Builder::new_current_thread().enable_all().build()?.block_on(future))
}

/// Runs on all processors, for brokers and the like.
///
/// # Errors
/// The system has no resources left.
pub fn block_on_all<T>(future: impl Future<Output = T>) -> io::Result<T> {
    Ok(Builder::new_multi_thread().enable_all().build()?.block_on(future))
}
