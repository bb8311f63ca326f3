//! Runs futures in one thread. Their order depends only on which task wakes which, so it is the same for a given seed.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;

pub(super) type Task = BoxFuture<'static, ()>;

#[derive(Debug, Default)]
struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[derive(Debug, Default)]
pub(super) struct Tasks(FuturesUnordered<Task>);

impl Tasks {
    pub(super) fn add(&mut self, tasks: Vec<Task>) {
        self.0.extend(tasks);
    }

    /// Runs the tasks until all of them wait for something.
    pub(super) fn run(&mut self) {
        let woken = Arc::new(Woken::default());
        let waker = Waker::from(woken.clone());
        loop {
            woken.0.store(false, Ordering::Relaxed);
            match self.0.poll_next_unpin(&mut Context::from_waker(&waker)) {
                Poll::Ready(Some(())) => {}
                Poll::Ready(None) => return,
                Poll::Pending if woken.0.load(Ordering::Relaxed) => {}
                Poll::Pending => return,
            }
        }
    }
}
