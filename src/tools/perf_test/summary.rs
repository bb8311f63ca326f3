//! Prints the result of a performance test. Field names are stable.

use kt_frame::ui::Format;
use kt_frame::ui::layout::{Field, Table};
use kt_frame::ui::table::{self, Column, Place, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::display;
use kt_perf::result::TestResult;
use kt_perf::summary::FIGURES;
use serde_json::{Value, json};

use super::prints_kafkas_lines;

/// What the performance tests print.
pub const SHAPES: &[&Shape] = &[&SUMMARY, &RESULT];
pub(crate) const WORKLOAD_SHAPES: &[&Shape] = &[&SUMMARY, &WORKLOAD_RESULT];

const TOOL: Column = table::text("tool", "producer, consumer, share-consumer, e2e-latency or run");
const LIBRARY: Column = table::text("library", "native or librdkafka");
const CLUSTER_ID: Column = table::text("cluster_id", "the cluster that was measured");
const TOPIC: Column = table::text("topic", "the topic, or several with commas between them");

/// One object, not an array.
static SUMMARY: Shape = Shape {
    action: "-o json or jsonl",
    columns: &[
        TOOL,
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
        LIBRARY,
        table::text("library_version", "that of kt or of librdkafka"),
        table::object(
            "settings",
            "the options that shape the load, and the client's properties without secrets",
        ),
        table::number("target_rate", "the records per second that were asked for"),
        table::number("cpu_ms", "the CPU time of kt itself during the test"),
        table::list(
            "limits",
            "what has limited the test, each with a kind and its figures: missed_rate, paused, librdkafka_defaults, \
             throttled, consumers_throttled, \
             retries, full_buffer, cpu, unsent or consumers_behind",
        ),
        table::text(
            "early_end",
            "interrupted, no_more_records, nothing_measured, no_rate_found, backlog_not_drained or records_missing",
        ),
        table::object(
            "consumed",
            "run: what all groups have read: records, bytes, records_per_sec, mb_per_sec, backlog, windows, and the \
             end-to-end latency",
        ),
        table::object(
            "delivery",
            "run: the records that were expected, lost, duplicated, reordered and redelivered",
        ),
        table::object("drain", "run with a backlog: backlog, duration_ms and records_per_sec"),
        table::list(
            "steps",
            "with stages or --find-max: target_rate, records_per_sec, duration_ms, p50_ms, p99_ms and verdict",
        ),
        table::number("max_rate", "run with --find-max: the highest rate that has passed"),
        table::list(
            "runs",
            "with --repeat: the figures of each run. The other fields are those of the median run",
        ),
        table::list(
            "thresholds",
            "each with threshold, outcome (yes, no or unknown), value and found",
        ),
    ],
};

pub static RESULT: Shape = Shape {
    action: "-o csv",
    columns: &[
        TOOL,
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
        LIBRARY,
    ],
};

static WORKLOAD_RESULT: Shape = Shape {
    action: "run -o csv",
    columns: &[
        table::text("figure", "what was measured, as in perf-test compare"),
        table::number("value", "its value"),
    ],
};

/// Prints the result in the format of `-o`. Kafka's own lines have been printed by then.
pub(crate) fn print(ui: &mut Ui, result: &TestResult) -> CliResult {
    let is_workload = result.summary.tool == "run";

    match ui.format() {
        Format::Json => {
            serde_json::to_writer_pretty(&mut *ui.out(), result).map_err(|e| CliError::Io(e.into()))?;
            writeln!(ui.out())?;
        }
        Format::Jsonl => {
            serde_json::to_writer(&mut *ui.out(), result).map_err(|e| CliError::Io(e.into()))?;
            writeln!(ui.out())?;
        }
        Format::Csv if is_workload => {
            let figures = result.figures().into_iter();
            let rows = figures.map(|figure| json!({"figure": figure.name, "value": figure.value}));
            Sheet::of(&WORKLOAD_RESULT, rows).print(ui)?;
        }
        Format::Csv => sheet(result).print(ui)?,
        Format::Kafka | Format::Table if is_workload || !prints_kafkas_lines(ui) => {
            ui.write_styled(&text(result, ui.screen_width(), ui.out_has_colour()))?;
        }
        Format::Kafka | Format::Table => {}
    }
    Ok(())
}

/// The result for people.
pub(super) fn text(result: &TestResult, width: Option<usize>, is_bold: bool) -> String {
    let mut text = format!("{}.\n", display::headline(result));

    for table in display::tables(result) {
        text += "\n";
        text += &layout(table).text(width, is_bold);
    }

    let findings = display::findings(result);
    if !findings.is_empty() {
        text += &format!("\n{}\n", findings.join("\n"));
    }
    text
}

fn layout(table: display::Table) -> Table {
    let fields = table.headings.iter().enumerate().map(|(index, heading)| Field {
        heading: heading.to_uppercase(),
        place: Place::Row,
        is_number: index > 0,
    });

    Table {
        fields: fields.collect(),
        rows: table
            .rows
            .into_iter()
            .map(|row| row.into_iter().map(Some).collect())
            .collect(),
    }
}

/// The result as one row, without the percentile curve and the windows.
fn sheet(result: &TestResult) -> Sheet {
    let TestResult { summary, setup, .. } = result;
    let mut row = vec![
        json!(summary.tool),
        json!(summary.started_ms),
        json!(summary.duration_ms),
        json!(summary.clients),
        json!(summary.records),
        json!(summary.bytes),
    ];
    for (name, _) in FIGURES {
        row.push(summary.figure(name).map_or(Value::Null, |x| json!(x)));
    }

    let settings: Vec<_> = setup
        .settings
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    row.extend([
        json!(setup.cluster_id),
        json!(setup.topic),
        json!(settings.join(" ")),
        json!(setup.library),
    ]);

    let mut sheet = Sheet::new(&RESULT);
    sheet.push(row);
    sheet
}

#[cfg(test)]
mod tests {
    use kt_perf::recorder::Recorder;

    use super::*;

    #[test]
    fn results_have_only_the_fields_in_their_shape() {
        let mut recorder = Recorder::new("producer");
        recorder.add_latency(1000, 1);
        let run = TestResult::new(recorder.finish(1, 0));

        let result = serde_json::to_value(TestResult::of_runs(&[run.clone(), run])).unwrap();
        assert_eq!(SUMMARY.check(&result), Ok(()));
    }
}
