//! Work on threads of its own. Registries and Connect workers have blocking clients, and a search keeps a processor busy.
//! Neither may hold up the server, or a broker in the same process.

use tokio::runtime::Handle;
use tokio::sync::watch;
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
