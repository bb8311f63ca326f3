//! Runs async code to its end. Futures are boxed, so that tokio's loop is compiled once for each type of result.

use std::io;
use std::pin::Pin;

use tokio::runtime::Builder;

/// Runs on this thread alone.
///
/// # Errors
/// The system has no resources left.
pub fn block_on<'a, T>(future: impl Future<Output = T> + 'a) -> io::Result<T> {
    run(Builder::new_current_thread(), Box::pin(future))
}

/// Runs on all processors, for brokers and the like.
///
/// # Errors
/// The system has no resources left.
pub fn block_on_all<'a, T>(future: impl Future<Output = T> + 'a) -> io::Result<T> {
    run(Builder::new_multi_thread(), Box::pin(future))
}

fn run<T>(mut runtime: Builder, future: Pin<Box<dyn Future<Output = T> + '_>>) -> io::Result<T> {
    Ok(runtime.enable_all().build()?.block_on(future))
}
