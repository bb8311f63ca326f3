//! Runs async code to its end.

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;

use tokio::runtime::{Builder, Runtime};

thread_local! {
    static SHARED: RefCell<Option<Rc<Runtime>>> = const { RefCell::new(None) };
}

/// Runs on this thread alone.
///
/// # Errors
/// The system has no resources left.
pub fn block_on<T>(future: impl Future<Output = T>) -> io::Result<T> {
    let runtime = match SHARED.with_borrow(Clone::clone) {
        Some(shared) => shared,
        None => Rc::new(Builder::new_current_thread().enable_all().build()?),
    };

    Ok(runtime.block_on(erased(future)))
}

/// Tokio's `block_on` is large, and is compiled once for each type of future. This leaves one type for each output.
fn erased<'a, T>(future: impl Future<Output = T> + 'a) -> Pin<Box<dyn Future<Output = T> + 'a>> {
    Box::pin(future)
}

/// Lets all calls of [`block_on`] in `work` use one runtime, so that connections outlast them.
///
/// # Errors
/// The system has no resources left.
pub fn sharing<T>(work: impl FnOnce() -> T) -> io::Result<T> {
    SHARED.set(Some(Rc::new(Builder::new_current_thread().enable_all().build()?)));
    let done = work();
    SHARED.set(None);
    Ok(done)
}

/// Runs on all processors, for brokers and the like.
///
/// # Errors
/// The system has no resources left.
pub fn block_on_all<T>(future: impl Future<Output = T>) -> io::Result<T> {
    let mut builder = Builder::new_multi_thread();
    if let Some(stack_bytes) = crate::parts::stack_bytes() {
        // Only what a thread uses of it takes memory.
        builder.thread_stack_size(stack_bytes);
    }

    Ok(builder.enable_all().build()?.block_on(erased(future)))
}
