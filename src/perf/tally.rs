//! Counts of records, and their latencies in a histogram (HdrHistogram) that is accurate to three digits.

use hdrhistogram::Histogram;

use crate::recorder::float;
use crate::summary::{Latency, Percentile};

/// The longest latency that the histogram can tell from a longer one: one hour.
const MAX_LATENCY_US: u64 = 3_600_000_000;

/// The percentiles that a result has.
pub(crate) const CURVE: [f64; 15] = [
    0.0, 10.0, 25.0, 50.0, 75.0, 90.0, 95.0, 97.5, 99.0, 99.5, 99.9, 99.95, 99.99, 99.999, 100.0,
];

#[derive(Clone, Debug, Default)]
pub(crate) struct Tally {
    pub records: u64,
    pub bytes: u64,
    /// Allocated for the first latency.
    latencies: Option<Histogram<u64>>,
    sum_us: u128,
    max_us: u64,
}

impl Tally {
    pub fn count(&mut self, records: u64, bytes: u64) {
        self.records += records;
        self.bytes += bytes;
    }

    /// Notes the latency of records without counting them.
    pub fn observe(&mut self, latency_us: u64, records: u64) {
        let latencies = self.latencies.get_or_insert_with(histogram);
        latencies.saturating_record_n(latency_us, records);

        self.sum_us += u128::from(latency_us) * u128::from(records);
        self.max_us = self.max_us.max(latency_us);
    }

    pub fn add(&mut self, records: u64, bytes: u64, latency_us: u64) {
        self.count(records, bytes);
        self.observe(latency_us, records);
    }

    fn observed(&self) -> u64 {
        self.latencies.as_ref().map_or(0, Histogram::len)
    }

    /// NaN without latencies, as in Kafka's lines.
    pub fn mean_ms(&self) -> f64 {
        self.sum_us as f64 / float(self.observed()) / 1000.0
    }

    pub fn max_ms(&self) -> f64 {
        float(self.max_us) / 1000.0
    }

    pub fn percentile_ms(&self, percent: f64) -> Option<f64> {
        let latencies = self.latencies.as_ref()?;

        // As in Kafka, this is the lowest latency that more than this share of the records stay within. Half a rank
        // less keeps the histogram from rounding up once more.
        let count = float(latencies.len());
        let rank = (count * percent / 100.0).floor() + 0.5;
        let micros = latencies.value_at_quantile((rank / count).min(1.0));

        Some(float(micros.min(self.max_us)) / 1000.0)
    }

    pub fn latency(&self) -> Option<Latency> {
        let percentiles = CURVE.into_iter().map(|percent| {
            let ms = self.percentile_ms(percent)?;
            Some(Percentile { percent, ms })
        });

        Some(Latency {
            min_ms: self.percentile_ms(0.0)?,
            mean_ms: self.mean_ms(),
            p50_ms: self.percentile_ms(50.0)?,
            p90_ms: self.percentile_ms(90.0)?,
            p95_ms: self.percentile_ms(95.0)?,
            p99_ms: self.percentile_ms(99.0)?,
            p999_ms: self.percentile_ms(99.9)?,
            p9999_ms: self.percentile_ms(99.99)?,
            max_ms: self.max_ms(),
            percentiles: percentiles.collect::<Option<_>>()?,
        })
    }
}

fn histogram() -> Histogram<u64> {
    match Histogram::new_with_bounds(1, MAX_LATENCY_US, 3) {
        Ok(histogram) => histogram,
        Err(e) => panic!("the constant bounds are valid: {e}"),
    }
}
