//! One run of a workload: its clients, and how it waits for them.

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
            groups: Groups::new(test, meter.clone(), host.clone()),
            meter,
            generators: Vec::new(),
        }
    }

    pub fn begin_phase(&mut self, phase: &str) {
        phase.clone_into(&mut self.phase);
        self.host.show(self.phase.clone());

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
            measured.result.details.delivery = Some(self.delivery(is_complete));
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

        // A record that fails in the warm-up has failed all the same.
        let outcomes = &self.meter.lock().outcomes;
        if measured.result.details.max_rate.is_none() {
            measured.result.summary.failed = outcomes.failed;
        }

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

    fn has_compacted_topics(&self) -> bool {
        let policy = self.test.workload.layout.topic_configs.get("cleanup.policy");
        policy.is_some_and(|policy| policy.contains("compact"))
    }

    /// Gets all clients ready, so that none of this is measured.
    async fn prepare(&mut self, resources: &Resources) -> Result {
        self.begin_phase("connecting the producers");
        let written = resources.write_first_records(&self.test.props.producer).await;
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
        let first_records = vec![vec![1; self.test.workload.layout.partitions]; resources.topics.len()];

        while self.groups.lag(resources, &first_records) > 0 || !resources.are_groups_stable().await? {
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
        props.set_default("client.id", "perf-producer-client");
        let topic = workload.library.find_topic(&props, name).await?;

        let clients = (0..workload.layout.producers).map(|index| {
            let number = topic_index * workload.layout.producers + index;
            library::of_client(&props, workload.layout.all_producers(), number)
        });

        Ok(Generator::connect_all(&topic, clients, &self.test.shape, self.meter.clone()).await?)
    }

    /// The acknowledged records that groups have not read, each once for each group.
    fn missing(&self) -> u64 {
        self.expected().saturating_sub(self.groups.arrivals().received)
    }

    /// Those of them that the groups can still read. Records that were deleted are not among them.
    fn backlog(&self) -> u64 {
        self.missing()
            .min(self.expected().saturating_sub(self.groups.offsets_passed()))
    }

    fn expected(&self) -> u64 {
        self.meter.lock().outcomes.acknowledged * self.test.workload.layout.groups as u64
    }

    fn delivery(&self, is_complete: bool) -> Delivery {
        let arrivals = self.groups.arrivals();
        let missing = self.missing();

        let may_be_compacted = missing > 0 && self.has_compacted_topics();
        if may_be_compacted {
            self.host.tell(&format!(
                "the groups have missed {}, which compaction may have removed; to count losses, test \
                 without cleanup.policy=compact",
                display::records(missing)
            ));
        }
        let is_certain = missing == 0 || (is_complete && !may_be_compacted);

        Delivery {
            expected: self.expected(),
            lost: is_certain.then_some(missing),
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

        let ends = match self.unless_interrupted(resources.end_offsets()).await {
            Some(Ok(ends)) => ends,
            Some(Err(e)) => {
                self.host
                    .tell(&format!("cannot find the ends of the partitions: {}", e.text()));
                return Ok(false);
            }
            None => return Ok(false),
        };

        let mut lag = self.groups.lag(resources, &ends);
        let mut last_progress = Instant::now();
        let mut explains_at = Some(Instant::now() + EXPLAIN_AFTER);

        while lag > 0 && last_progress.elapsed() < STALL_TIMEOUT {
            self.host
                .show(format!("{}: {} to go", self.phase, display::records(lag)));
            if self.unless_interrupted(tokio::time::sleep(TICK)).await.is_none() {
                break;
            }
            self.groups.check()?;

            if explains_at.take_if(|at| *at <= Instant::now()).is_some() {
                let left = display::records(lag);
                self.host.tell(&format!(
                    "the groups have {left} left to read, until losses are known; Ctrl-C skips that"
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
        let mut is_complete = !self.is_interrupted && self.has_caught_up;

        while is_complete && self.missing() > 0 && since.elapsed() < patience {
            self.unless_interrupted(tokio::time::sleep(10 * TICK)).await;
            is_complete = self.catch_up(resources).await?;
        }
        Ok(is_complete)
    }
}
