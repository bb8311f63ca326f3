//! What the producers and the consumers of a workload measure, during one stretch of time.

use std::time::{Duration, Instant};

use crate::meter::{Gauge, Sample};
use crate::recorder::{Recorder, float};
use crate::result::{Consumption, Step, TestResult};
use crate::tally::Tally;

const TOOL: &str = "run";
/// OpenMessaging Benchmark's results have a value for each such interval.
const OMB_INTERVAL: Duration = Duration::from_secs(10);

/// The series of OpenMessaging Benchmark, whose latencies count from when a record was sent.
#[derive(Debug)]
pub(super) struct OmbSeries {
    pub publish: Recorder,
    /// From the due time to the send time.
    pub publish_delay: Recorder,
    pub publish_errors: Recorder,
    pub end_to_end: Recorder,
}

/// Since the start of the current stage.
#[derive(Debug, Default)]
struct StageTallies {
    produced: Tally,
    consumed: Tally,
}

/// Latencies count from when a record was due.
#[derive(Debug)]
pub(super) struct Measurements {
    pub produced: Recorder,
    pub consumed: Recorder,
    pub omb: OmbSeries,
    failed: u64,
    stage: StageTallies,
    stage_start: Instant,
}

impl Measurements {
    pub fn starting_at(start: Instant) -> Self {
        let of_omb = || Recorder::starting_at(TOOL, start).with_detailed_windows(OMB_INTERVAL);

        Self {
            produced: Recorder::starting_at(TOOL, start),
            consumed: Recorder::starting_at(TOOL, start),
            omb: OmbSeries {
                publish: of_omb(),
                publish_delay: of_omb(),
                publish_errors: of_omb(),
                end_to_end: of_omb(),
            },
            failed: 0,
            stage: StageTallies::default(),
            stage_start: start,
        }
    }

    /// `bytes` is the size of all the records.
    pub fn note_consumed(&mut self, now: Instant, records: u64, bytes: u64, since_sent_us: u64, since_due_us: u64) {
        self.consumed.add_at(now, records, bytes, Some(since_due_us));
        self.stage.consumed.add(records, bytes, since_due_us);
        self.omb.end_to_end.add_at(now, records, bytes, Some(since_sent_us));
    }

    /// Ends a stage and begins the next.
    pub fn end_stage(&mut self, now: Instant, target_rate: f64, has_consumers: bool) -> Step {
        let tallies = std::mem::take(&mut self.stage);
        let duration = now - std::mem::replace(&mut self.stage_start, now);
        let latencies = if has_consumers {
            &tallies.consumed
        } else {
            &tallies.produced
        };

        Step {
            target_rate,
            records_per_sec: float(tallies.produced.records) / duration.as_secs_f64(),
            duration_ms: duration.as_millis() as u64,
            p50_ms: latencies.percentile_ms(50.0),
            p99_ms: latencies.percentile_ms(99.0),
            verdict: None,
        }
    }

    pub fn stop_at(&mut self, end: Instant) {
        let omb = &mut self.omb;

        for recorder in [
            &mut self.produced,
            &mut self.consumed,
            &mut omb.publish,
            &mut omb.publish_delay,
            &mut omb.publish_errors,
            &mut omb.end_to_end,
        ] {
            recorder.stop_at(end);
        }
    }

    /// `backlog` is that at the end, or `None` without consumers.
    pub fn into_result(self, producers: usize, backlog: Option<u64>) -> (TestResult, OmbSeries) {
        let mut summary = self.produced.finish(producers as u64, self.failed);
        summary.latency_from = Some("intended".to_owned());

        let consumed = self.consumed.finish(0, 0);
        let mut result = TestResult::new(summary);
        result.details.consumed = backlog.map(|backlog| Consumption {
            records: consumed.records,
            bytes: consumed.bytes,
            records_per_sec: consumed.records_per_sec,
            mb_per_sec: consumed.mb_per_sec,
            backlog,
            latency: consumed.latency,
            windows: consumed.windows,
        });

        (result, self.omb)
    }
}

impl Gauge for Measurements {
    fn acknowledged(&mut self, sample: Sample) {
        let Sample { now, records, .. } = sample;
        let bytes = records * (sample.key_bytes + sample.value_bytes);
        let delay_us = sample.since_due_us - sample.since_sent_us;

        self.produced.add_at(now, records, bytes, Some(sample.since_due_us));
        self.stage.produced.add(records, bytes, sample.since_due_us);
        self.omb.publish.add_at(now, records, bytes, Some(sample.since_sent_us));
        self.omb.publish_delay.add_at(now, records, bytes, Some(delay_us));
    }

    fn failed(&mut self, sample: Sample) {
        self.failed += sample.records;
        self.omb.publish_errors.add_at(sample.now, sample.records, 0, None);
    }

    fn withdrawn(&mut self, sample: Sample) {
        self.produced.add_abandoned(sample.records, sample.since_due_us);
        self.consumed.add_abandoned(sample.records, sample.since_due_us);
    }
}
