//! The result of a performance test: `-o json` prints it, `--report` draws it, and `perf-test compare` reads it. Field
//! names are stable.

use serde::{Deserialize, Serialize};

/// The result of one run. Times are in ms; `mb` is 2^20 bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// `producer`, `consumer`, `share-consumer`, `e2e-latency` or `run`.
    pub tool: String,
    /// Since 1970.
    pub started_ms: i64,
    pub duration_ms: u64,
    /// How many clients ran in parallel. The counts cover all of them.
    pub clients: u64,
    pub records: u64,
    /// Size of all keys and values.
    pub bytes: u64,
    pub failed: u64,
    pub records_per_sec: f64,
    pub mb_per_sec: f64,
    /// `send` or `intended` (`--latency-from`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency_from: Option<String>,
    /// From the start to the first assignment of partitions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebalance_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<Latency>,
    /// One per second.
    pub windows: Vec<Window>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Latency {
    pub min_ms: f64,
    pub mean_ms: f64,
    pub p50_ms: f64,
    pub p90_ms: f64,
    pub p95_ms: f64,
    pub p99_ms: f64,
    pub p999_ms: f64,
    pub p9999_ms: f64,
    pub max_ms: f64,
    /// The percentile curve.
    pub percentiles: Vec<Percentile>,
}

impl Latency {
    /// A point of the percentile curve, in milliseconds.
    pub(crate) fn at(&self, percent: f64) -> Option<f64> {
        let point = self.percentiles.iter().find(|point| point.percent == percent);
        point.map(|point| point.ms)
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Percentile {
    pub percent: f64,
    pub ms: f64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Window {
    /// Since the start.
    pub from_ms: u64,
    pub length_ms: u64,
    pub records: u64,
    pub bytes: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p50_ms: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99_ms: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_ms: Option<f64>,
}

/// The figures to compare: their names, and whether higher is better.
pub const FIGURES: [(&str, bool); 9] = [
    ("records_per_sec", true),
    ("mb_per_sec", true),
    ("mean_ms", false),
    ("p50_ms", false),
    ("p95_ms", false),
    ("p99_ms", false),
    ("p999_ms", false),
    ("max_ms", false),
    ("failed", false),
];

impl Summary {
    /// Returns one of [`FIGURES`], or `None` if it was not measured.
    pub fn figure(&self, name: &str) -> Option<f64> {
        let latency = self.latency.as_ref();
        match name {
            "records_per_sec" => Some(self.records_per_sec),
            "mb_per_sec" => Some(self.mb_per_sec),
            "failed" => Some(super::recorder::float(self.failed)),
            "mean_ms" => latency.map(|l| l.mean_ms),
            "p50_ms" => latency.map(|l| l.p50_ms),
            "p95_ms" => latency.map(|l| l.p95_ms),
            "p99_ms" => latency.map(|l| l.p99_ms),
            "p999_ms" => latency.map(|l| l.p999_ms),
            "max_ms" => latency.map(|l| l.max_ms),
            _ => None,
        }
    }
}
