//! The result of a performance test: `-o json` prints it, `--report` draws it, and `perf-test compare` reads it. Field
//! names are stable.

use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::report;
use super::setup::Setup;
use crate::ui::Format;
use crate::ui::table::{self, Column, Shape, Sheet};
use crate::{CliError, CliResult, Ui};

/// The result of one run. Times are in ms; `mb` is 2^20 bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// `producer`, `consumer`, `share-consumer` or `e2e-latency`.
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

/// The JSON of a run.
#[derive(Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    summary: &'a Summary,
    #[serde(flatten)]
    setup: &'a Setup,
}

/// What the performance tests print.
pub const SHAPES: &[&Shape] = &[&SUMMARY, &RESULT];

const CLUSTER_ID: Column = table::text("cluster_id", "the cluster that was measured");
const TOPIC: Column = table::text("topic", "the topic, or several with commas between them");

/// One object, not an array.
static SUMMARY: Shape = Shape {
    action: "-o json or jsonl",
    columns: &[
        table::text("tool", "producer, consumer, share-consumer or e2e-latency"),
        table::number("started_ms", "when it started, in ms since 1970"),
        table::number("duration_ms", "how long it took"),
        table::number("clients", "number of parallel clients"),
        table::number("records", "number of records"),
        table::number("bytes", "size of all keys and values"),
        table::number("failed", "records that could not be sent"),
        table::number("records_per_sec", "records per second"),
        table::number("mb_per_sec", "2^20 bytes per second"),
        table::text("latency_from", "send or intended, as in --latency-from"),
        table::number("rebalance_ms", "time until partitions were assigned"),
        table::object(
            "latency",
            "min_ms, mean_ms, p50_ms, p90_ms, p95_ms, p99_ms, p999_ms, p9999_ms, max_ms, and percentiles: a list of \
             percent and ms",
        ),
        table::list(
            "windows",
            "for each second: from_ms, length_ms, records, bytes, p50_ms, p99_ms and max_ms",
        ),
        CLUSTER_ID,
        table::text("bootstrap_servers", "how the cluster was reached"),
        table::number("brokers", "number of brokers"),
        TOPIC,
        table::number("partitions", "number of partitions"),
        table::number("replication_factor", "number of replicas"),
        table::object(
            "settings",
            "the options that shape the load, and the client's properties without secrets",
        ),
    ],
};

pub static RESULT: Shape = Shape {
    action: "-o csv",
    columns: &[
        table::text("tool", "producer, consumer, share-consumer or e2e-latency"),
        table::number("started_ms", "when it started, in ms since 1970"),
        table::number("duration_ms", "how long it took"),
        table::number("clients", "number of parallel clients"),
        table::number("records", "number of records"),
        table::number("bytes", "size of all keys and values"),
        table::number("records_per_sec", "records per second"),
        table::number("mb_per_sec", "2^20 bytes per second"),
        table::number("mean_ms", "mean latency"),
        table::number("p50_ms", "median latency"),
        table::number("p95_ms", "95th percentile of the latency"),
        table::number("p99_ms", "99th percentile"),
        table::number("p999_ms", "99.9th percentile"),
        table::number("max_ms", "highest latency"),
        table::number("failed", "records that could not be sent"),
        CLUSTER_ID,
        TOPIC,
        table::text(
            "settings",
            "options and properties, as NAME=VALUE with spaces between them",
        ),
    ],
};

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

    /// Prints the result if `-o` asks for it, and writes the `--report` page to the file `page`.
    ///
    /// # Errors
    /// The page cannot be written.
    pub fn write_output(&self, ui: &mut Ui, page: Option<&str>) -> CliResult {
        self.write_report(ui, &Setup::default(), page)
    }

    /// Like [`Summary::write_output`], with what was measured.
    pub(super) fn write_report(&self, ui: &mut Ui, setup: &Setup, page: Option<&str>) -> CliResult {
        let whole = Report { summary: self, setup };
        match ui.format() {
            Format::Json => {
                serde_json::to_writer_pretty(&mut *ui.out(), &whole).map_err(|e| CliError::Io(e.into()))?;
                writeln!(ui.out())?;
            }
            Format::Jsonl => {
                serde_json::to_writer(&mut *ui.out(), &whole).map_err(|e| CliError::Io(e.into()))?;
                writeln!(ui.out())?;
            }
            Format::Csv => self.sheet(setup).print(ui)?,
            Format::Kafka | Format::Table => {}
        }
        if let Some(file) = page {
            let html = report::page_of(self, setup);
            std::fs::write(Path::new(file), html).map_err(|e| CliError::failed(format!("{file}: {e}")))?;
            ui.print_err(&format!("wrote {file}"))?;
        }
        Ok(())
    }

    /// The result as one row, without the percentile curve and the windows.
    fn sheet(&self, setup: &Setup) -> Sheet {
        let mut row = vec![
            json!(self.tool),
            json!(self.started_ms),
            json!(self.duration_ms),
            json!(self.clients),
            json!(self.records),
            json!(self.bytes),
        ];
        for (name, _) in FIGURES {
            row.push(self.figure(name).map_or(Value::Null, |x| json!(x)));
        }
        let settings: Vec<_> = setup
            .settings
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        row.extend([json!(setup.cluster_id), json!(setup.topic), json!(settings.join(" "))]);
        let mut sheet = Sheet::new(&RESULT);
        sheet.push(row);
        sheet
    }
}

#[cfg(test)]
mod tests {
    use super::super::recorder::Recorder;
    use super::*;

    #[test]
    fn results_have_only_the_fields_in_their_shape() {
        let mut recorder = Recorder::with_latencies("producer");
        recorder.add_latency(1000, 1);
        let (summary, setup) = (&recorder.finish(1, 0), &Setup::default());
        let result = serde_json::to_value(Report { summary, setup }).unwrap();
        assert_eq!(SUMMARY.check(&result), Ok(()));
    }
}
