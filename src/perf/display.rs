//! A result for people: numbers with units, in tables that a terminal, Markdown and HTML show alike.

use crate::recorder::float;
use crate::result::{Step, TestResult, median};
use crate::summary::{Latency, Window};

/// `1,234,567`
pub fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();

    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

pub fn records(number: u64) -> String {
    plural(number, "record")
}

pub fn plural(number: u64, noun: &str) -> String {
    format!("{} {noun}{}", count(number), if number == 1 { "" } else { "s" })
}

/// With three significant digits, or more if they are before the point.
fn significant(value: f64) -> String {
    match value {
        99.95.. => count(value.round() as u64),
        9.995.. => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}

/// Records per second, without the unit.
pub fn rate(per_second: f64) -> String {
    if per_second.fract() == 0.0 {
        count(per_second as u64)
    } else {
        significant(per_second)
    }
}

/// Kafka's megabytes are 2^20 bytes.
pub(crate) fn bytes_per_sec(mb_per_sec: f64) -> f64 {
    mb_per_sec * 1024.0 * 1024.0
}

/// In the decimal units that `--rate` takes.
pub fn throughput(bytes_per_sec: f64) -> String {
    match bytes_per_sec {
        999.5e6.. => format!("{} GB/s", significant(bytes_per_sec / 1e9)),
        999.5e3.. => format!("{} MB/s", significant(bytes_per_sec / 1e6)),
        _ => format!("{} kB/s", significant(bytes_per_sec / 1e3)),
    }
}

pub fn millis(ms: f64) -> String {
    match ms {
        999.5.. => format!("{} s", significant(ms / 1000.0)),
        _ => format!("{} ms", significant(ms)),
    }
}

pub(crate) fn window_rate(window: &Window) -> f64 {
    float(window.records) * 1000.0 / float(window.length_ms.max(1))
}

/// The last second, for the line that a terminal shows during a test.
pub fn live(window: &Window) -> String {
    let rate = format!("{} records/s", rate(window_rate(window)));

    match window.p50_ms.zip(window.p99_ms) {
        Some((p50, p99)) => format!("{rate}, p50 {}, p99 {}", millis(p50), millis(p99)),
        None => rate,
    }
}

/// The first column has names, and the others have numbers.
#[derive(Debug)]
pub struct Table {
    pub headings: Vec<&'static str>,
    pub rows: Vec<Vec<String>>,
}

/// A sentence about what has run.
pub fn headline(result: &TestResult) -> String {
    let summary = &result.summary;
    let noun = if summary.tool == "run" { "producer" } else { "client" };
    let mut parts = vec![plural(summary.clients, noun)];

    match result.setup.library.as_deref() {
        Some("native") => parts[0] += " on kt's native library",
        Some(library) => {
            parts[0] += &format!(
                " on {library} {}",
                result.setup.library_version.as_deref().unwrap_or_default()
            )
        }
        None => {}
    }
    parts.push(format!("measured for {}", millis(float(summary.duration_ms))));

    if let Some(ms) = summary.rebalance_ms {
        parts.push(format!("after {} for joining the group", millis(float(ms))));
    }
    if result.details.runs.len() > 1 {
        parts.push(format!("the median of {} runs", result.details.runs.len()));
    }
    parts.join(", ")
}

pub fn tables(result: &TestResult) -> Vec<Table> {
    let mut tables = Vec::new();

    if !result.details.steps.is_empty() {
        tables.push(steps(&result.details.steps));
    }
    tables.push(overview(&[("", result)]));
    if !result.details.runs.is_empty() {
        tables.push(spread(result));
    }
    tables
}

/// The main figures of one result, or of several with their names.
pub(crate) fn overview(results: &[(&str, &TestResult)]) -> Table {
    let mut table = Table {
        headings: vec!["", "records", "records/s", "throughput", "p50", "p99", "p99.9", "max"],
        rows: Vec::new(),
    };

    for (name, result) in results {
        let summary = &result.summary;
        let side = match summary.tool.as_str() {
            "producer" | "run" => "produce",
            "e2e-latency" => "end-to-end",
            _ => "consume",
        };

        let label = format!("{name} {side}");
        table.rows.push(row(
            &label,
            summary.records,
            summary.records_per_sec,
            summary.mb_per_sec,
            summary.latency.as_ref(),
        ));

        if let Some(read) = &result.details.consumed {
            let label = format!("{name} end-to-end");
            table.rows.push(row(
                &label,
                read.records,
                read.records_per_sec,
                read.mb_per_sec,
                read.latency.as_ref(),
            ));
        }
    }

    // A test of consumers has no latencies.
    let columns = table.rows.iter().map(Vec::len).max().unwrap_or(0);
    table.headings.truncate(columns);
    table
        .rows
        .iter_mut()
        .for_each(|row| row.resize(columns, "-".to_owned()));
    table
}

fn row(label: &str, records: u64, records_per_sec: f64, mb_per_sec: f64, latency: Option<&Latency>) -> Vec<String> {
    let mut row = vec![
        label.trim().to_owned(),
        count(records),
        rate(records_per_sec),
        throughput(bytes_per_sec(mb_per_sec)),
    ];

    if let Some(latency) = latency {
        row.extend([latency.p50_ms, latency.p99_ms, latency.p999_ms, latency.max_ms].map(millis));
    }
    row
}

fn steps(steps: &[Step]) -> Table {
    let is_search = steps.iter().any(|step| step.verdict.is_some());
    let rows = (1..).zip(steps).map(|(number, step)| {
        let [p50, p99] = [step.p50_ms, step.p99_ms].map(|ms| ms.map_or_else(|| "-".to_owned(), millis));

        vec![
            step.verdict.clone().unwrap_or_else(|| format!("stage {number}")),
            rate(step.target_rate),
            rate(step.records_per_sec),
            millis(float(step.duration_ms)),
            p50,
            p99,
        ]
    });

    Table {
        headings: vec![
            if is_search { "step" } else { "" },
            "target",
            "records/s",
            "time",
            "p50",
            "p99",
        ],
        rows: rows.collect(),
    }
}

fn spread(result: &TestResult) -> Table {
    const SHOWN: [(&str, &str); 6] = [
        ("records_per_sec", "records/s"),
        ("max_rate", "highest rate"),
        ("p50_ms", "p50"),
        ("p99_ms", "p99"),
        ("e2e_p50_ms", "end-to-end p50"),
        ("e2e_p99_ms", "end-to-end p99"),
    ];
    let mut rows = Vec::new();

    for figure in result.figures() {
        let Some((_, label)) = SHOWN.iter().find(|(name, _)| *name == figure.name) else {
            continue;
        };
        let show = if figure.is_higher_better { rate } else { millis };

        let samples = result.samples(&figure);
        let lowest = samples.iter().copied().fold(f64::INFINITY, f64::min);
        let highest = samples.iter().copied().fold(0.0, f64::max);
        rows.push(vec![
            (*label).to_owned(),
            show(lowest),
            show(median(&samples)),
            show(highest),
        ]);
    }

    Table {
        headings: vec!["all runs", "lowest", "median", "highest"],
        rows,
    }
}

/// Sentences about what only a workload finds.
pub fn findings(result: &TestResult) -> Vec<String> {
    let details = &result.details;
    let mut lines = Vec::new();

    if let Some(max_rate) = details.max_rate {
        let record_bytes = float(result.summary.bytes) / float(result.summary.records.max(1));
        let bytes = throughput(max_rate * record_bytes);
        lines.push(format!(
            "The highest rate is {} records/s ({bytes}).",
            rate(max_rate.round())
        ));
    }

    if let Some(drain) = details.drain {
        lines.push(format!(
            "The consumers drained a backlog of {} in {}, at {} records/s.",
            records(drain.backlog),
            millis(float(drain.duration_ms)),
            rate(drain.records_per_sec)
        ));
    }

    if let Some(delivery) = details.delivery {
        let lost = delivery.lost.map_or_else(|| "an unknown number".to_owned(), count);
        let mut line = format!(
            "Of {} to consume: {lost} lost, {} duplicated, {} reordered",
            records(delivery.expected),
            count(delivery.duplicated),
            count(delivery.reordered)
        );

        if delivery.redelivered > 0 {
            line += &format!(", {} read again after a rebalance", count(delivery.redelivered));
        }
        lines.push(line + ".");
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_digits_and_a_unit() {
        assert_eq!([0, 999, 1000, 1_234_567].map(count), ["0", "999", "1,000", "1,234,567"]);
        assert_eq!([0.5, 50.0, 99.97, 1945.684].map(rate), ["0.50", "50", "100", "1,946"]);
        assert_eq!(
            [0.214, 9.999, 817.3, 12_345.0].map(millis),
            ["0.21 ms", "10.0 ms", "817 ms", "12.3 s"]
        );
        assert_eq!(
            [950.0, 50e6, 1.2e9].map(throughput),
            ["0.95 kB/s", "50.0 MB/s", "1.20 GB/s"]
        );
    }
}
