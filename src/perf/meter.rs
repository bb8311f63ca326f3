//! Receives the outcomes of records from the producers' threads.

use std::time::Instant;

use kt_client::ApiError;
use kt_client::producer::burst::{Reports, Run};
use parking_lot::{Mutex, MutexGuard};

use crate::stamp::{Clock, Timing};

/// Further errors are only counted.
pub const MAX_ERRORS_KEPT: usize = 10;

/// Records that were sent at the same moment, and have the same outcome and size.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample {
    pub now: Instant,
    pub records: u64,
    /// Of one record.
    pub key_bytes: u64,
    pub value_bytes: u64,
    /// By the meter's clock.
    pub sent_us: u64,
    pub since_sent_us: u64,
    pub since_due_us: u64,
}

/// What a kind of test measures.
pub(crate) trait Gauge: Send {
    fn acknowledged(&mut self, sample: Sample);

    fn failed(&mut self, _sample: Sample) {}

    /// The records were never sent, because the test was over.
    fn withdrawn(&mut self, sample: Sample);
}

/// Of all records since the producers were created.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    pub acknowledged: u64,
    pub failed: u64,
    pub withdrawn: u64,
    pub first_errors: Vec<ApiError>,
}

#[derive(Debug)]
pub(crate) struct Readings<G> {
    pub outcomes: Outcomes,
    pub gauge: G,
}

#[derive(Debug)]
pub(crate) struct Meter<G> {
    pub clock: Clock,
    readings: Mutex<Readings<G>>,
}

impl<G> Meter<G> {
    pub fn new(gauge: G) -> Self {
        Self {
            clock: Clock::start(),
            readings: Mutex::new(Readings {
                outcomes: Outcomes::default(),
                gauge,
            }),
        }
    }

    pub fn lock(&self) -> MutexGuard<'_, Readings<G>> {
        self.readings.lock()
    }

    fn report(&self, runs: &[Run], each: impl Fn(&mut Readings<G>, Sample)) {
        // Waiting for the lock is not a part of the latency.
        let now = Instant::now();
        let now_us = self.clock.micros_at(now);
        let mut readings = self.lock();

        for run in runs {
            let timing = Timing::of_tag(run.label.tag, now_us);
            let sample = Sample {
                now,
                records: run.records as u64,
                key_bytes: run.label.key_bytes as u64,
                value_bytes: run.label.value_bytes as u64,
                sent_us: timing.sent_us,
                since_sent_us: timing.since_sent(now_us),
                since_due_us: timing.since_due(now_us),
            };
            each(&mut readings, sample);
        }
    }
}

impl<G: Gauge> Reports for Meter<G> {
    fn acknowledged(&self, runs: &[Run]) {
        self.report(runs, |readings, sample| {
            readings.outcomes.acknowledged += sample.records;
            readings.gauge.acknowledged(sample);
        });
    }

    fn failed(&self, runs: &[Run], error: &ApiError) {
        self.report(runs, |readings, sample| {
            let errors = &mut readings.outcomes.first_errors;
            let room = MAX_ERRORS_KEPT - errors.len();
            errors.extend(std::iter::repeat_n(error, room.min(sample.records as usize)).cloned());

            readings.outcomes.failed += sample.records;
            readings.gauge.failed(sample);
        });
    }

    fn withdrawn(&self, runs: &[Run]) {
        self.report(runs, |readings, sample| {
            readings.outcomes.withdrawn += sample.records;
            readings.gauge.withdrawn(sample);
        });
    }
}
