//! The jobs of a session.

use futures_util::future::select_all;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::job::Job;
use crate::error::{Error, Result, refuse};

/// Steps keep a processor busy, and may wait for the registry.
pub fn on_own_thread<T: Send + 'static>(work: impl AsyncFnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    let runtime = Handle::current();
    tokio::task::spawn_blocking(move || runtime.block_on(work()))
}

pub struct Running {
    pub id: String,
    pub source: String,
    pub target: String,
    pub group: String,
    /// The job stops when this is dropped.
    stop: Option<watch::Sender<()>>,
    /// Whether it has ended well.
    end: JoinHandle<bool>,
}

impl Running {
    pub fn is_running(&self) -> bool {
        !self.end.is_finished()
    }
}

#[derive(Default)]
pub struct Jobs(Vec<Running>);

impl Jobs {
    pub fn all(&self) -> &[Running] {
        &self.0
    }

    pub fn check_free(&mut self, id: &str) -> Result {
        self.0.retain(|job| job.id != id || job.is_running());
        if self.0.iter().any(|job| job.id == id) {
            refuse!("job {id} is already running; TERMINATE it, or give this one another id: WITH (QUERY_ID='...')");
        }
        Ok(())
    }

    pub fn start(&mut self, job: Job) {
        let (stop, mut stopped) = watch::channel(());
        self.0.push(Running {
            id: job.id.clone(),
            source: job.following.source.layout.topic.clone(),
            target: job.sink.topic.to_string(),
            group: job.group.clone(),
            stop: Some(stop),
            end: on_own_thread(async move || {
                let (end, run) = (
                    job.run(async { drop(stopped.changed().await) }).await,
                    &job.following.run,
                );
                run.sum_up();
                // At once, because a query or a prompt may be all that the session is waiting for.
                end.map_err(|e| run.tell(&format!("job {}: {e}", job.id))).is_ok()
            }),
        });
    }

    /// Waits for the next job to end.
    async fn next_end(&mut self, is_meant: impl Fn(&Running) -> bool) -> Option<Result> {
        let (places, ends): (Vec<_>, Vec<_>) = self
            .0
            .iter_mut()
            .enumerate()
            .filter(|(_, job)| is_meant(job))
            .map(|(n, job)| (n, &mut job.end))
            .unzip();
        if ends.is_empty() {
            return None;
        }
        let (end, n, _) = select_all(ends).await;
        let job = self.0.remove(places[n]);
        Some(
            end.unwrap_or(false)
                .then_some(())
                .ok_or_else(|| Error::Other(format!("job {} has failed", job.id))),
        )
    }

    pub async fn wait(&mut self) -> Result {
        while self.next_end(|_| true).await.transpose()?.is_some() {}
        Ok(())
    }

    /// Stops one job, or all.
    pub async fn terminate(&mut self, id: Option<&str>) -> Result {
        let is_meant = |job: &Running| id.is_none_or(|id| job.id.eq_ignore_ascii_case(id));
        if let Some(id) = id.filter(|_| !self.0.iter().any(is_meant)) {
            refuse!("there is no job {id} in this session; SHOW QUERIES lists them");
        }
        self.0
            .iter_mut()
            .filter(|job| is_meant(job))
            .for_each(|job| job.stop = None);
        let mut all = Ok(());
        while let Some(end) = self.next_end(is_meant).await {
            all = all.and(end);
        }
        all
    }
}
