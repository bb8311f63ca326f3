//! The loads of a session: the warm-up, a backlog and the stages of a workload, or the steps of a search.

use std::time::{Duration, Instant};

use kt_formats::check::Truth;

use super::Session;
use crate::limits::Limit;
use crate::load::{Load, Running, TICK};
use crate::recorder::float;
use crate::result::{Drain, EarlyEnd, Step, TestResult};
use crate::schedule::{Schedule, Stage};
use crate::workload::measurements::Measurements;
use crate::workload::omb_result::OmbResult;
use crate::workload::resources::Resources;
use crate::workload::search::{Search, Trial, Verdict};
use crate::workload::{Backlog, Pace};
use crate::{Result, display};

/// The most that a quick step of a search takes for its warm-up, and for its measurement.
const QUICK_WARMUP: Duration = Duration::from_secs(1);
const QUICK_DURATION: Duration = Duration::from_secs(2);
/// In a search, a rate is sustained if the producers and the consumers manage this share of it.
const SUSTAINED_SHARE: f64 = 0.97;
/// At a low rate, a few records that arrive just after the end would decide otherwise.
const SPARE_RECORDS: f64 = 10.0;
/// How long a backlog may fail to grow or to shrink.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(30);
/// The consumers have fallen behind if they read less than this share, and their backlog is more than a second's worth.
const KEEPING_UP_SHARE: f64 = 0.95;

pub(super) struct Measured {
    pub result: TestResult,
    pub omb: OmbResult,
}

/// A load whose warm-up is over.
struct Measuring {
    running: Running,
    start: Instant,
    backlog_at_start: u64,
    withdrawn_before: u64,
    /// Whether the groups get the time to read the last records. Those that cannot drain a backlog would take too long.
    awaits_consumers: bool,
}

impl Session<'_> {
    pub(super) async fn measure_workload(&mut self, resources: &Resources) -> Result<Measured> {
        let workload = &self.test.workload;
        let (schedule, stages) = match &workload.pace {
            Pace::Stages(stages) => (Schedule::with_warmup(workload.warmup, stages), stages.clone()),
            Pace::Unlimited(duration) | Pace::Search { duration, .. } => {
                (Schedule::Unlimited, vec![Stage::steady(0.0, *duration)])
            }
        };

        self.begin_phase("warming up");
        let mut measuring = self.warm_up(schedule, workload.warmup).await?;

        let mut drain = None;
        let mut end = measuring.start;
        if let Some(backlog) = workload.backlog {
            drain = self.drain_backlog(&mut measuring, backlog).await?;
            end = Instant::now();

            if drain.is_none() {
                measuring.awaits_consumers = self.is_interrupted;
                let mut measured = self.conclude(resources, measuring, Running::stop).await?;
                measured.result.details.early_end = Some(EarlyEnd::BacklogNotDrained);
                return Ok(measured);
            }
        }

        let mut steps = Vec::new();
        for (number, stage) in (1..).zip(&stages) {
            match stages.len() {
                1 => self.begin_phase("measuring"),
                count => self.begin_phase(&format!("in stage {number} of {count}")),
            }

            end += stage.duration;
            self.run_until(&mut measuring.running, end).await?;
            if !self.is_interrupted {
                steps.push(self.end_stage(f64::midpoint(stage.from, stage.to)));
            }
            if measuring.running.has_ended() {
                break;
            }
        }

        let mut measured = self.conclude(resources, measuring, Running::stop).await?;
        measured.result.details.drain = drain;
        if stages.len() > 1 {
            measured.result.details.steps = steps;
        }
        Ok(measured)
    }

    async fn warm_up(&mut self, schedule: Schedule, warmup: Duration) -> Result<Measuring> {
        let load = Load {
            schedule,
            warmup,
            records: self.test.workload.records.unwrap_or(u64::MAX),
            duration: None,
            transaction: None,
            stall_limit: Load::stall_limit(&self.test.props.producer, None),
            observer: self.test.props.producer.observer(),
        };

        let mut start = self.restart_measurements();
        let withdrawn_before = self.meter.lock().outcomes.withdrawn;
        let mut running = load.start(std::mem::take(&mut self.generators), self.meter.clock, start, self.host)?;

        if !warmup.is_zero() {
            self.run_until(&mut running, start + warmup).await?;
            start = self.restart_measurements();
        }

        Ok(Measuring {
            running,
            start,
            backlog_at_start: self.backlog(),
            withdrawn_before,
            awaits_consumers: true,
        })
    }

    fn restart_measurements(&mut self) -> Instant {
        let mut readings = self.meter.lock();
        let now = Instant::now();

        readings.gauge = Measurements::starting_at(now);
        now
    }

    fn end_stage(&mut self, target_rate: f64) -> Step {
        let has_consumers = self.has_consumers();
        self.meter
            .lock()
            .gauge
            .end_stage(Instant::now(), target_rate, has_consumers)
    }

    /// Returns `None` if the backlog does not grow, or does not shrink.
    async fn drain_backlog(&mut self, measuring: &mut Measuring, backlog: Backlog) -> Result<Option<Drain>> {
        let running = &mut measuring.running;
        let wanted = (float(backlog.bytes) / self.test.record_bytes.max(1.0)).ceil() as u64;

        self.begin_phase(&format!("building a backlog of {}", display::records(wanted)));
        self.groups.pause();
        let is_built = self.approach(running, |backlog| wanted.saturating_sub(backlog)).await?;

        let built = self.backlog();
        let received_before = self.groups.arrivals().received;
        let since = Instant::now();
        self.begin_phase("draining the backlog");
        self.groups.resume();

        // The producers continue, so some records are always on their way. OpenMessaging Benchmark allows for 1,000.
        let usual = (2 * measuring.backlog_at_start).min(built / 2);
        let on_their_way = usual.max(built / 100).max((built / 10).min(1000));
        let left = on_their_way.max((float(built) * (1.0 - backlog.drain_ratio)) as u64);
        let is_drained = is_built && self.approach(running, |backlog| backlog.saturating_sub(left)).await?;

        Ok(is_drained.then(|| Drain {
            backlog: built,
            duration_ms: since.elapsed().as_millis() as u64,
            records_per_sec: float(self.groups.arrivals().received - received_before) / since.elapsed().as_secs_f64(),
        }))
    }

    /// Runs until the backlog's distance from a goal is 0. Returns false if it stops getting closer.
    async fn approach(&mut self, running: &mut Running, distance: impl Fn(u64) -> u64) -> Result<bool> {
        let mut closest = u64::MAX;
        let mut last_progress = Instant::now();

        loop {
            let current = distance(self.backlog());
            if current < closest {
                closest = current;
                last_progress = Instant::now();
            }

            if current == 0 || last_progress.elapsed() >= BACKLOG_TIMEOUT || !self.tick(running, TICK / 10).await? {
                return Ok(current == 0);
            }
        }
    }

    /// Stops the clock and the load. The records that are still on their way then add their latencies.
    async fn conclude(
        &mut self,
        resources: &Resources,
        measuring: Measuring,
        stop: fn(&mut Running),
    ) -> Result<Measured> {
        let Measuring { mut running, start, .. } = measuring;
        let end = Instant::now();
        self.meter.lock().gauge.stop_at(end);
        let backlog = self.has_consumers().then(|| self.backlog());
        let target_rate = running
            .schedule()
            .rate_between(start - running.started(), end - running.started());

        stop(&mut running);
        self.begin_phase("waiting for the last acknowledgements");
        while self.tick(&mut running, TICK).await? {}

        // After a signal, this is the wait, and it must not be cut short.
        running.cut_short();
        loop {
            let acknowledged = self.meter.lock().outcomes.acknowledged;
            if !running.tick(TICK, acknowledged).await {
                break;
            }
        }

        let finished = running.finish(false).await?;
        self.generators = finished.generators;

        self.begin_phase("reading the last records");
        self.has_caught_up = measuring.awaits_consumers && !finished.has_given_up && self.catch_up(resources).await?;

        let mut readings = self.meter.lock();
        let measurements = std::mem::replace(&mut readings.gauge, Measurements::starting_at(end));
        let withdrawn = readings.outcomes.withdrawn - measuring.withdrawn_before;
        drop(readings);

        let (mut result, series) = measurements.into_result(self.generators.len(), backlog);
        result.details.target_rate = target_rate;
        result.details.cpu_ms = finished.strain.cpu_time.map(|time| time.as_millis() as u64);

        let mut limits = Vec::from_iter(Limit::missed_rate(target_rate, &result.summary));
        limits.extend(finished.strain.limits());
        limits.extend((withdrawn > 0).then_some(Limit::Unsent { records: withdrawn }));
        limits.extend(self.consumers_behind(&result));
        result.details.limits = limits;

        let omb = OmbResult::new(
            &self.test.workload,
            self.test.record_bytes,
            &series,
            measuring.backlog_at_start,
        );
        Ok(Measured { result, omb })
    }

    fn consumers_behind(&self, result: &TestResult) -> Option<Limit> {
        let consumed = result.details.consumed.as_ref()?;
        let due_per_second = result.summary.records_per_sec * self.test.workload.layout.groups as f64;

        let is_slower = consumed.records_per_sec < due_per_second * KEEPING_UP_SHARE;
        let records = consumed.backlog;
        (is_slower && float(records) > due_per_second).then_some(Limit::ConsumersBehind { records })
    }

    /// Returns the measurements of the highest rate that has passed, or else those of the last step.
    pub(super) async fn search(
        &mut self,
        resources: &Resources,
        first_rate: f64,
        duration: Duration,
    ) -> Result<Measured> {
        let (mut search, mut trial) = Search::start(first_rate);
        let mut steps = Vec::new();
        let mut best: Option<Measured> = None;
        let mut limits = Vec::new();

        let last = loop {
            let (measured, mut step) = self.try_rate(resources, trial, duration).await?;
            if self.is_interrupted {
                break Some(measured);
            }

            let (verdict, words) = self.judge(trial, &measured.result);
            step.verdict = Some(if trial.is_quick {
                format!("{words} (quick)")
            } else {
                words
            });
            steps.push(step);

            let next = search.after(trial, verdict);
            let mut rejected = None;
            match verdict {
                Verdict::Passed if !trial.is_quick => best = Some(measured),
                Verdict::Passed => {}
                Verdict::Overloaded(_) | Verdict::MissedThreshold => {
                    limits.clone_from(&measured.result.details.limits);
                    rejected = Some(measured);
                }
            }

            match next {
                Some(next) => trial = next,
                None => break rejected,
            }
        };

        let has_passed = best.is_some();
        let Some(mut measured) = best.or(last) else {
            unreachable!("the last step has passed or failed");
        };

        let result = &mut measured.result;
        result.details.steps = steps;
        if has_passed {
            let achieved = result.summary.records_per_sec;
            result.details.max_rate = result.details.target_rate.map(|target| target.min(achieved));
        } else {
            result.details.early_end = Some(EarlyEnd::NoRateFound);
        }

        // What limits the search shows in the step that has failed last. That it has missed its rate goes without saying.
        limits.retain(|limit| !matches!(limit, Limit::MissedRate { .. } | Limit::Unsent { .. }));
        result.details.limits = limits;
        Ok(measured)
    }

    async fn try_rate(
        &mut self,
        resources: &Resources,
        trial: Trial,
        mut duration: Duration,
    ) -> Result<(Measured, Step)> {
        let mut warmup = self.test.workload.warmup;
        if trial.is_quick {
            warmup = warmup.min(QUICK_WARMUP);
            duration = duration.min(QUICK_DURATION);
        }

        let rate = trial.rate.round().max(1.0);
        self.begin_phase(&format!("trying {} records/s", display::rate(rate)));
        let mut measuring = self.warm_up(Schedule::steady(rate), warmup).await?;
        self.run_until(&mut measuring.running, measuring.start + duration)
            .await?;

        let measured = self.conclude(resources, measuring, Running::cut_short).await?;
        let latency = measured.result.main_latency();
        let step = Step {
            target_rate: rate,
            records_per_sec: measured.result.summary.records_per_sec,
            duration_ms: measured.result.summary.duration_ms,
            p50_ms: latency.map(|latency| latency.p50_ms),
            p99_ms: latency.map(|latency| latency.p99_ms),
            verdict: None,
        };
        Ok((measured, step))
    }

    /// Returns the verdict, and a few words for it.
    fn judge(&self, trial: Trial, result: &TestResult) -> (Verdict, String) {
        let seconds = float(result.summary.duration_ms) / 1000.0;
        let needed = (trial.rate * SUSTAINED_SHARE - SPARE_RECORDS / seconds).max(trial.rate / 2.0);

        let produced = result.summary.records_per_sec;
        if produced < needed {
            return (Verdict::Overloaded(produced), "producers behind".to_owned());
        }

        if let Some(consumed) = &result.details.consumed {
            let per_group = consumed.records_per_sec / self.test.workload.layout.groups as f64;
            if per_group < needed {
                return (Verdict::Overloaded(per_group), "consumers behind".to_owned());
            }
        }

        if result.summary.failed > 0 {
            return (Verdict::MissedThreshold, "records failed".to_owned());
        }

        let runs = std::slice::from_ref(result);
        match self
            .test
            .thresholds
            .iter()
            .find(|threshold| threshold.check(runs).holds != Truth::Yes)
        {
            Some(missed) => (Verdict::MissedThreshold, format!("missed {}", missed.text)),
            None => (Verdict::Passed, "passed".to_owned()),
        }
    }
}
