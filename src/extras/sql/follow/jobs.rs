//! The jobs of a session.

use std::collections::HashSet;
use std::sync::{Arc, OnceLock};

use futures_util::future::select_all;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::feeders::Feeder;
use super::job::Job;
use crate::error::{Error, Result, refuse};

/// Steps keep a processor busy, and may wait for the registry.
pub fn on_own_thread<T: Send + 'static>(work: impl AsyncFnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    let runtime = Handle::current();
    tokio::task::spawn_blocking(move || runtime.block_on(work()))
}

pub struct Running {
    pub about: Arc<Feeder>,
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
pub struct Jobs {
    running: Vec<Running>,
    /// Each topic that a job of the session has joined, with the id of that job.
    joined: Vec<(String, String)>,
    /// The targets of all its jobs, including those that have ended.
    written: HashSet<String>,
}

impl Jobs {
    pub fn all(&self) -> &[Running] {
        &self.running
    }

    pub fn check_free(&mut self, id: &str) -> Result {
        self.running.retain(|job| job.about.id != id || job.is_running());
        if self.running.iter().any(|job| job.about.id == id) {
            refuse!("job {id} is already running; TERMINATE it, or give this one another id: WITH (QUERY_ID='...')");
        }
        Ok(())
    }

    /// The jobs that write these topics.
    pub fn writing_to(&self, topics: &[String]) -> Vec<Arc<Feeder>> {
        let running = self.running.iter().filter(|job| job.is_running());
        let writers = running.filter(|job| topics.contains(&job.about.target));

        writers.map(|job| job.about.clone()).collect()
    }

    pub fn has_written(&self, topic: &str) -> bool {
        self.written.contains(topic)
    }

    pub fn start(&mut self, job: Job) {
        self.note_joins(&job);
        self.written.insert(job.sink.topic.to_string());

        let source = job.following.source.layout.topic.clone();
        let about = Arc::new(Feeder {
            id: job.id.clone(),
            group: job.group.clone(),
            upstream: self.writing_to(std::slice::from_ref(&source)),
            source,
            target: job.sink.topic.to_string(),
            has_begun: job.has_begun.subscribe(),
            target_id: OnceLock::new(),
        });

        let (stop, mut stopped) = watch::channel(());
        let end = on_own_thread(async move || {
            let end = job.run(async { drop(stopped.changed().await) }).await;
            let run = &job.following.run;
            run.sum_up();

            // At once, because a query or a prompt may be all that the session is waiting for.
            end.map_err(|e| run.tell(&format!("job {}: {e}", job.id))).is_ok()
        });

        self.running.push(Running {
            about,
            stop: Some(stop),
            end,
        });
    }

    /// At the prompt, a join cannot know the statements that will follow it.
    fn note_joins(&mut self, job: &Job) {
        self.joined.retain(|(_, reader)| *reader != job.id);

        for (table, reader) in self.joined.iter().filter(|(table, _)| **table == *job.sink.topic) {
            job.warn(&format!(
                "job {reader} has joined {table} without waiting for it; put the statement that fills a table before those that join it"
            ));
        }

        let tables = job.following.tables();
        self.joined
            .extend(tables.into_iter().map(|table| (table, job.id.clone())));
    }

    /// Waits for the next job to end.
    async fn next_end(&mut self, is_meant: impl Fn(&Running) -> bool) -> Option<Result> {
        let (places, ends): (Vec<_>, Vec<_>) = self
            .running
            .iter_mut()
            .enumerate()
            .filter(|(_, job)| is_meant(job))
            .map(|(n, job)| (n, &mut job.end))
            .unzip();
        if ends.is_empty() {
            return None;
        }
        let (end, n, _) = select_all(ends).await;
        let job = self.running.remove(places[n]);
        Some(
            end.unwrap_or(false)
                .then_some(())
                .ok_or_else(|| Error::Other(format!("job {} has failed", job.about.id))),
        )
    }

    pub async fn wait(&mut self) -> Result {
        while self.next_end(|_| true).await.transpose()?.is_some() {}
        Ok(())
    }

    /// Stops one job, or all.
    pub async fn terminate(&mut self, id: Option<&str>) -> Result {
        let is_meant = |job: &Running| id.is_none_or(|id| job.about.id.eq_ignore_ascii_case(id));
        if let Some(id) = id
            && !self.running.iter().any(is_meant)
        {
            refuse!("there is no job {id} in this session; SHOW QUERIES lists them");
        }
        self.running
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
