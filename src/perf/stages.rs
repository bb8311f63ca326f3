//! Measures each stage of a producer test by itself.

use std::time::{Duration, Instant};

use crate::meter::Sample;
use crate::recorder::float;
use crate::result::Step;
use crate::schedule::Stage;
use crate::stamp::Clock;
use crate::tally::Tally;

#[derive(Debug)]
struct Measured {
    stage: Stage,
    /// By the meter's clock.
    start_us: u64,
    end_us: u64,
    /// The records that were acknowledged during the stage.
    tally: Tally,
}

#[derive(Debug)]
pub(crate) struct StageTallies(Vec<Measured>);

impl StageTallies {
    /// A single stage is not measured, because its row would repeat the total.
    pub fn new(stages: &[Stage], clock: Clock, mut start: Instant) -> Self {
        let mut all = Vec::new();
        if stages.len() < 2 {
            return Self(all);
        }

        for &stage in stages {
            let end = start + stage.duration;
            all.push(Measured {
                stage,
                start_us: clock.micros_at(start),
                end_us: clock.micros_at(end),
                tally: Tally::default(),
            });
            start = end;
        }
        Self(all)
    }

    /// As in a workload, a record counts for the stage in which it is acknowledged. So a stage that overloads the
    /// cluster shows the rate that the cluster has reached.
    pub fn add(&mut self, sample: &Sample, latency_us: u64) {
        let now_us = sample.sent_us + sample.since_sent_us;
        let mut stages = self.0.iter_mut();

        if let Some(measured) = stages.find(|measured| (measured.start_us..measured.end_us).contains(&now_us)) {
            measured.tally.add(sample.records, 0, latency_us);
        }
    }

    /// The stages that had begun when the test ended.
    pub fn into_steps(self, ended_us: u64) -> Vec<Step> {
        let begun = self.0.into_iter().filter(|measured| measured.start_us < ended_us);

        let steps = begun.map(|measured| {
            let duration = Duration::from_micros(measured.end_us.min(ended_us) - measured.start_us);

            Step {
                target_rate: f64::midpoint(measured.stage.from, measured.stage.to),
                records_per_sec: float(measured.tally.records) / duration.as_secs_f64(),
                duration_ms: duration.as_millis() as u64,
                p50_ms: measured.tally.percentile_ms(50.0),
                p99_ms: measured.tally.percentile_ms(99.0),
                verdict: None,
            }
        });
        steps.collect()
    }
}
