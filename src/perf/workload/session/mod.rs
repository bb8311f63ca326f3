//! One run of a workload: its clients, and how it waits for them.

mod losses;
mod phases;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::try_join_all;

use super::groups::Groups;
use super::measurements::Measurements;
use super::resources::Resources;
use super::{Outcome, Pace, WorkloadTest};
use crate::limits::Limit;
use crate::load::{self, Generator, Running, TICK};
use crate::meter::Meter;
use crate::result::{Delivery, EarlyEnd};
use crate::{Error, Host, Result, Stop, display, library};

/// How long the groups may take to get their partitions and read the first records.
const JOIN_TIMEOUT: Duration = Duration::from_secs(120);
/// How long groups may read nothing although records are left. It is longer than a member's session lasts.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// The same after a signal, when the process ends if it makes no progress for a little longer.
const INTERRUPTED_TIMEOUT: Duration = Duration::from_secs(3);
const EXPLAIN_AFTER: Duration = Duration::from_secs(5);
/// With `acks=1`, consumers cannot see acknowledged records until a dead follower has left the in-sync replicas. This is
/// longer than the default of `replica.lag.time.max.ms`.
const REPLICATION_TIMEOUT: Duration = Duration::from_secs(35);
/// How long clients may take to close, before their topics are deleted anyway. After a signal, the process has little more.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Session<'a> {
    test: &'a WorkloadTest,
    host: &'a Arc<dyn Host>,
    stop: Stop,
    is_interrupted: bool,
    /// Whether the groups have read to the ends after the last load.
    has_caught_up: bool,
    /// What the names of the topics and groups begin with.
    stem: String,
    phase: String,
    /// By topic and partition, the offsets after the first records.
    starts: Vec<Vec<i64>>,
    meter: Arc<Meter<Measurements>>,
    groups: Groups,
    /// Empty while a load has them.
    generators: Vec<Generator>,
}

impl<'a> Session<'a> {
    pub fn new(test: &'a WorkloadTest, resources: &Resources, stop: Stop, host: &'a Arc<dyn Host>) -> Self {
        let meter = Arc::new(Meter::new(Measurements::starting_at(Instant::now())));

        Self {
            test,
            host,
            // From this first poll on, a signal no longer ends the process before it has cleaned up.
            is_interrupted: stop.clone().now_or_never().is_some(),
            has_caught_up: false,
            stop,
            stem: resources.stem.clone(),
            phase: String::new(),
            starts: Vec::new(),
            groups: Groups::new(test, meter.clone(), host.clone()),
            meter,
            generators: Vec::new(),
        }
    }

    pub fn begin_phase(&mut self, phase: &str) {
        phase.clone_into(&mut self.phase);
        self.show(phase);
    }

    /// After a signal, a changing text also tells the process that the test is not stuck.
    fn show_progress(&self, progress: &str) {
        self.show(&format!("{}: {progress}", self.phase));
    }

    fn show(&self, phase: &str) {
        self.host.show(phase.to_owned());

        let text = format!(
            "the test was {phase}; its topics and groups {}-* may be left",
            self.stem
        );
        self.host.report_progress(Box::new(move || text.clone()));
    }

    pub async fn run(&mut self, resources: &Resources) -> Result<Outcome> {
        let stop = self.stop.clone();
        let setup = tokio::select! {
            biased;
            () = stop => return Err(Error::Interrupted),
            prepared = async {
                self.prepare(resources).await?;
                Ok::<_, Error>(self.test.describe(resources).await)
            } => prepared?,
        };
        let is_replicated = setup.replication_factor != Some(1);

        let mut measured = match self.test.workload.pace {
            Pace::Search { first_rate, duration } => self.search(resources, first_rate, duration).await?,
            Pace::Unlimited(_) | Pace::Stages(_) => self.measure_workload(resources).await?,
        };
        measured.result.setup = setup;

        if self.has_consumers() {
            let is_complete = self.await_last_records(resources, is_replicated).await?;
            let lost = if is_complete {
                self.count_lost(resources).await
            } else {
                None
            };
            measured.result.details.delivery = Some(self.delivery(lost));
        }

        let throttle_ms = self.close().await as u64;
        if throttle_ms > 0 {
            measured
                .result
                .details
                .limits
                .push(Limit::ConsumersThrottled { throttle_ms });
        }
        if self.is_interrupted {
            measured.result.details.early_end = Some(EarlyEnd::Interrupted);
        }

        // A record that fails in the warm-up, or in any step of a search, has failed all the same.
        let outcomes = &self.meter.lock().outcomes;
        measured.result.summary.failed = outcomes.failed;
        measured.result.details.attempted = Some(outcomes.acknowledged + outcomes.failed);

        Ok(Outcome {
            result: measured.result,
            omb: measured.omb,
            first_error: outcomes.first_errors.first().cloned(),
            is_cleaned_up: false,
        })
    }

    /// Returns the sum of the consumers' throttle times.
    pub async fn close(&mut self) -> f64 {
        self.begin_phase("closing its clients");

        let closing = async { tokio::join!(self.groups.close(), load::close(std::mem::take(&mut self.generators))) };

        let closed = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
        closed.map_or(0.0, |(throttle_ms, ())| throttle_ms)
    }

    fn has_consumers(&self) -> bool {
        self.test.workload.layout.groups > 0
    }

    /// Gets all clients ready, so that none of this is measured.
    async fn prepare(&mut self, resources: &Resources) -> Result {
        self.begin_phase("connecting the producers");
        self.starts = resources.skip_existing_records().await.map_err(Error::Client)?;
        self.starts.iter_mut().flatten().for_each(|start| *start += 1);

        let written = resources
            .write_first_records(&self.test.admission, &self.test.props.producer)
            .await;
        written.map_err(Error::Client)?;

        self.groups.join(self.test, resources)?;
        let connecting = resources
            .topics
            .iter()
            .enumerate()
            .map(|(index, name)| self.connect_producers(index, name));
        self.generators = try_join_all(connecting).await?.into_iter().flatten().collect();
        self.generators
            .iter()
            .for_each(|generator| self.host.watch_backlog(generator.producer.backlog()));

        self.begin_phase("waiting for the groups");
        let since = Instant::now();

        while self.groups.lag(resources, &self.starts) > 0 || !resources.are_groups_stable().await? {
            self.groups.check()?;
            if since.elapsed() > JOIN_TIMEOUT {
                let seconds = JOIN_TIMEOUT.as_secs();
                return Err(Error::failed(format!(
                    "the consumer groups were not ready within {seconds} s"
                )));
            }
            tokio::time::sleep(TICK).await;
        }
        Ok(())
    }

    async fn connect_producers(&self, topic_index: usize, name: &str) -> Result<Vec<Generator>> {
        let workload = &self.test.workload;
        let mut props = self.test.props.producer.clone();
        props.set_default("client.id", kt_java::perf_clients::PRODUCER);
        let topic = workload.library.find_topic(&props, name).await?;

        let clients = (0..workload.layout.producers).map(|index| {
            let number = topic_index * workload.layout.producers + index;
            library::of_client(&props, workload.layout.all_producers(), number)
        });

        Ok(Generator::connect_all(
            &self.test.admission,
            &topic,
            clients,
            &self.test.shape,
            self.meter.clone(),
        )
        .await?)
    }

    /// The acknowledged records that groups have not read, each once for each group.
    fn missing(&self) -> u64 {
        self.expected().saturating_sub(self.groups.arrivals().received)
    }

    /// Those of them that the groups can still read. Records that were deleted are not among them.
    fn backlog(&self) -> u64 {
        if self.test.workload.layout.existing_topic.is_some() {
            return self.missing();
        }

        let first_records = self.starts.iter().flatten().count() * self.test.workload.layout.groups;
        let passed = self.groups.offsets_passed().saturating_sub(first_records as u64);
        self.missing().min(self.expected().saturating_sub(passed))
    }

    fn expected(&self) -> u64 {
        self.meter.lock().outcomes.acknowledged * self.test.workload.layout.groups as u64
    }

    fn delivery(&self, lost: Option<u64>) -> Delivery {
        let arrivals = self.groups.arrivals();

        Delivery {
            expected: self.expected(),
            lost: lost.map(|lost| lost * self.test.workload.layout.groups as u64),
            duplicated: arrivals.duplicated,
            reordered: arrivals.reordered,
            redelivered: arrivals.redelivered,
        }
    }

    /// Waits for `work`, or returns `None` after a signal.
    async fn unless_interrupted<T>(&mut self, work: impl Future<Output = T>) -> Option<T> {
        if !self.is_interrupted {
            tokio::select! {
                biased;
                () = &mut self.stop => self.is_interrupted = true,
                done = work => return Some(done),
            }
        }
        None
    }

    fn stall_timeout(&self) -> Duration {
        if self.is_interrupted {
            INTERRUPTED_TIMEOUT
        } else {
            STALL_TIMEOUT
        }
    }

    /// A signal only shortens the time that `work` may take.
    async fn unless_stalled<T>(&mut self, work: impl Future<Output = T>) -> Option<T> {
        tokio::pin!(work);

        match self
            .unless_interrupted(tokio::time::timeout(STALL_TIMEOUT, &mut work))
            .await
        {
            Some(done) => done.ok(),
            None => tokio::time::timeout(INTERRUPTED_TIMEOUT, work).await.ok(),
        }
    }

    async fn end_offsets(&mut self, resources: &Resources) -> Option<Vec<Vec<i64>>> {
        let ends = self.unless_stalled(resources.end_offsets()).await?;

        ends.inspect_err(|e| {
            self.host
                .tell(&format!("cannot find the ends of the partitions: {}", e.text()))
        })
        .ok()
    }

    /// Lets the load run for at most this long, and shows how it is doing. Returns false after a signal.
    async fn tick(&mut self, running: &mut Running, longest: Duration) -> Result<bool> {
        let acknowledged = self.meter.lock().outcomes.acknowledged;
        let is_running = self
            .unless_interrupted(running.tick(longest.min(TICK), acknowledged))
            .await;
        self.groups.check()?;

        let mut readings = self.meter.lock();
        if let Some(e) = readings.outcomes.first_errors.first()
            && readings.outcomes.acknowledged == 0
        {
            return Err(Error::failed(format!("no record can be written: {}", e.text())));
        }

        let now = Instant::now();
        let produced = readings.gauge.produced.last_window(now).cloned();
        let consumed = readings
            .gauge
            .consumed
            .last_window(now)
            .and_then(|window| window.p99_ms);
        drop(readings);

        let mut status = self.phase.clone();
        if let Some(window) = produced {
            status += &format!(": {}", display::live(&window));
        }
        if let Some(p99_ms) = consumed {
            status += &format!("; end-to-end p99 {}", display::millis(p99_ms));
        }
        if self.has_consumers() {
            status += &format!("; backlog {}", display::count(self.backlog()));
        }
        self.host.show(status);

        Ok(is_running == Some(true))
    }

    async fn run_until(&mut self, running: &mut Running, end: Instant) -> Result {
        while Instant::now() < end && self.tick(running, end - Instant::now()).await? {}
        Ok(())
    }

    /// Waits until the groups have read all that the partitions have now. Returns false if they do not get there.
    async fn catch_up(&mut self, resources: &Resources) -> Result<bool> {
        if !self.has_consumers() {
            return Ok(true);
        }

        let Some(ends) = self.end_offsets(resources).await else {
            return Ok(false);
        };

        let mut lag = self.groups.lag(resources, &ends);
        let mut last_progress = Instant::now();
        let mut explains_at = Some(Instant::now() + EXPLAIN_AFTER);

        while lag > 0 && last_progress.elapsed() < self.stall_timeout() {
            self.show_progress(&format!("{} to go", display::records(lag)));
            self.unless_stalled(tokio::time::sleep(TICK)).await;
            self.groups.check()?;

            if explains_at.take_if(|at| *at <= Instant::now()).is_some() {
                let left = display::records(lag);
                self.host.tell(&format!(
                    "the groups have {left} left to read, until losses are known; a second Ctrl-C ends at once"
                ));
            }

            let before = std::mem::replace(&mut lag, self.groups.lag(resources, &ends));
            if lag < before {
                last_progress = Instant::now();
            }
        }
        Ok(lag == 0)
    }

    /// Returns whether it is certain that the records which are missing will never come.
    async fn await_last_records(&mut self, resources: &Resources, is_replicated: bool) -> Result<bool> {
        let is_acknowledged_early = matches!(self.test.props.producer.get("acks"), Some("0" | "1"));
        let patience = match (is_acknowledged_early, is_replicated) {
            (false, _) => Duration::ZERO,
            (true, false) => Duration::from_secs(2),
            (true, true) => REPLICATION_TIMEOUT,
        };

        self.begin_phase("looking for missing records");
        let since = Instant::now();
        let mut is_complete = self.has_caught_up;

        while is_complete && self.missing() > 0 && since.elapsed() < patience {
            self.show_progress(&format!("for {} s", since.elapsed().as_secs()));
            self.unless_stalled(tokio::time::sleep(10 * TICK)).await;
            is_complete = self.catch_up(resources).await?;
        }
        Ok(is_complete)
    }
}
