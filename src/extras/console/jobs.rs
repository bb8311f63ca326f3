//! Work on threads of its own. Registries and Connect workers have blocking clients, and a search keeps a processor busy.
//! Neither may hold up the server, or a broker in the same process.

use futures_util::future::LocalBoxFuture;
use futures_util::{StreamExt, stream};
use tokio::runtime::Handle;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::JoinHandle;

#[derive(Clone, Debug, Default)]
pub struct Jobs(watch::Sender<bool>);

impl Jobs {
    /// Runs to its end, even if the browser leaves. The result is `None` if the console stops first.
    pub fn spawn<T: Send + 'static>(&self, work: impl AsyncFnOnce() -> T + Send + 'static) -> JoinHandle<Option<T>> {
        let stopping = self.stopping();
        self.spawn_to_the_end(async move || {
            tokio::select! {
                biased;
                () = stopping => None,
                done = work() => Some(done),
            }
        })
    }

    /// For work that watches [`Jobs::stopping`] itself.
    pub fn spawn_to_the_end<T: Send + 'static>(&self, work: impl AsyncFnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        let (runtime, running) = (Handle::current(), self.0.subscribe());
        tokio::task::spawn_blocking(move || {
            let _running = running;
            runtime.block_on(work())
        })
    }

    pub fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut is_stopping = self.0.subscribe();
        async move { drop(is_stopping.wait_for(|is_stopping| *is_stopping).await) }
    }

    pub fn stop(&self) {
        self.0.send_replace(true);
    }

    pub async fn ended(&self) {
        self.0.closed().await;
    }
}

type Job = Box<dyn FnOnce() -> LocalBoxFuture<'static, ()> + Send>;

/// Jobs that share one thread, and so must not block.
#[derive(Debug)]
pub struct Queue {
    sender: mpsc::UnboundedSender<Job>,
    receiver: Mutex<mpsc::UnboundedReceiver<Job>>,
}

impl Default for Queue {
    fn default() -> Self {
        let (sender, receiver) = mpsc::unbounded_channel();
        Self {
            sender,
            receiver: receiver.into(),
        }
    }
}

impl Queue {
    pub fn push(&self, work: impl AsyncFnOnce() + Send + 'static) {
        // The receiver lives as long as the sender.
        let _ = self.sender.send(Box::new(move || Box::pin(work())));
    }

    /// Runs the jobs concurrently, and never returns.
    pub async fn run(&self) {
        let mut receiver = self.receiver.lock().await;
        stream::poll_fn(|cx| receiver.poll_recv(cx))
            .for_each_concurrent(None, |job| job())
            .await;
    }
}
