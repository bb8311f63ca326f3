//! A result in the format of OpenMessaging Benchmark, for its charts.

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::Workload;
use super::measurements::OmbSeries;
use crate::display::window_rate;
use crate::recorder::Recorder;
use crate::summary::Latency;

/// The endings of the fields of a latency, and their percentiles. `Avg` is the mean.
const STATISTICS: [(&str, Option<f64>); 8] = [
    ("Avg", None),
    ("50pct", Some(50.0)),
    ("75pct", Some(75.0)),
    ("95pct", Some(95.0)),
    ("99pct", Some(99.0)),
    ("999pct", Some(99.9)),
    ("9999pct", Some(99.99)),
    ("Max", Some(100.0)),
];

#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct OmbResult(Map<String, Value>);

#[derive(Clone, Copy)]
enum Unit {
    Milliseconds,
    /// Percentiles in this unit are whole numbers.
    Microseconds,
}

impl OmbResult {
    pub(super) fn new(workload: &Workload, record_bytes: f64, series: &OmbSeries, backlog_at_start: u64) -> Self {
        let layout = &workload.layout;
        let mut result = Self(Map::new());

        result.set("workload", workload.name.as_deref().unwrap_or("kt perf-test run"));
        result.set(
            "driver",
            workload
                .driver
                .clone()
                .unwrap_or_else(|| format!("kt {}", workload.library)),
        );
        result.set("messageSize", record_bytes.round() as u64);
        result.set("topics", layout.topics);
        result.set("partitions", layout.partitions);
        result.set("producersPerTopic", layout.producers);
        // Despite its name, this field has the consumers of one group.
        result.set("consumersPerTopic", layout.consumers);

        result.set("publishRate", rates(&series.publish));
        result.set("publishErrorRate", rates(&series.publish_errors));
        result.set("consumeRate", rates(&series.end_to_end));
        result.set("backlog", backlogs(series, layout.groups as u64, backlog_at_start));

        result.add_latency("publishLatency", "PublishLatency", &series.publish, Unit::Milliseconds);
        result.add_latency(
            "publishDelayLatency",
            "PublishDelayLatency",
            &series.publish_delay,
            Unit::Microseconds,
        );
        result.add_latency(
            "endToEndLatency",
            "EndToEndLatency",
            &series.end_to_end,
            Unit::Milliseconds,
        );
        result
    }

    fn set(&mut self, name: &str, value: impl Into<Value>) {
        self.0.insert(name.to_owned(), value.into());
    }

    fn add_latency(&mut self, stem: &str, total_stem: &str, recorder: &Recorder, unit: Unit) {
        let total = recorder.total().latency();

        for (ending, percent) in STATISTICS {
            let intervals = recorder.intervals().iter();
            let values = intervals.map(|interval| statistic(interval.latency.as_deref(), percent, unit));

            self.set(&format!("{stem}{ending}"), Vec::from_iter(values));
            self.set(
                &format!("aggregated{total_stem}{ending}"),
                statistic(total.as_ref(), percent, unit),
            );
        }

        let curve = total.iter().flat_map(|latency| &latency.percentiles);
        let quantiles = curve.map(|point| {
            (
                format!("{:?}", point.percent),
                statistic(total.as_ref(), Some(point.percent), unit),
            )
        });
        self.set(&format!("aggregated{total_stem}Quantiles"), Map::from_iter(quantiles));
    }
}

/// As in the benchmark's own results, an interval without records has 0.
fn statistic(latency: Option<&Latency>, percent: Option<f64>, unit: Unit) -> Value {
    let ms = latency.and_then(|latency| match percent {
        Some(percent) => latency.at(percent),
        None => Some(latency.mean_ms),
    });
    let ms = ms.unwrap_or(0.0);

    match (unit, percent) {
        (Unit::Milliseconds, _) => json!(ms),
        (Unit::Microseconds, None) => json!(ms * 1000.0),
        (Unit::Microseconds, Some(_)) => json!((ms * 1000.0).round() as u64),
    }
}

fn rates(recorder: &Recorder) -> Vec<f64> {
    recorder
        .intervals()
        .iter()
        .map(|interval| window_rate(&interval.window))
        .collect()
}

fn backlogs(series: &OmbSeries, groups: u64, at_start: u64) -> Vec<u64> {
    let mut due = at_start;
    let mut received = 0;
    let mut backlogs = Vec::new();

    for (published, consumed) in series.publish.intervals().iter().zip(series.end_to_end.intervals()) {
        due += published.window.records * groups;
        received += consumed.window.records;
        backlogs.push(due.saturating_sub(received));
    }
    backlogs
}
