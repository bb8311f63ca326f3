//! `kt perf-test compare A.json B.json`: compares two results.

use std::path::{Path, PathBuf};

use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::comparison::{self, Row, Verdict};
use kt_perf::report;
use kt_perf::result::TestResult;
use serde_json::{Value, json};

use super::verdict::{check_writable, write_report};

pub(crate) static COMMAND: Command = Command {
    name: "perf-test compare",
    is_listed_alone: true,
    about: "Compare two results of `kt perf-test ... -o json`.\n\n\
        Prints each figure of both results and the ratio B/A. For latencies and failures, lower is better; for \
        rates, higher. Of results with --repeat, it compares the medians, and a difference within their spread does \
        not fail. Warns if the runs differ in cluster, topic or settings.",
    purpose: Purpose::Performance,
    examples: &[(
        "kt perf-test compare BEFORE AFTER --fail-above 1.2",
        "Fail if a saved result is 20 % worse than another",
    )],
    shapes: &[&COMPARISON],
    exit_codes: [
        "The results were compared.",
        "One is worse than --fail-above allows, or cannot be read.",
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// The baseline result.
    a: PathBuf,
    /// The result to compare with the baseline.
    b: PathBuf,
    /// Further results, each of which is compared with the baseline.
    more: Vec<PathBuf>,
    /// Fail if any figure of B is worse than that of A by more than this factor (1.1 or 10%).
    #[arg(long, value_name = "FACTOR", value_parser = super::values::factor)]
    fail_above: Option<f64>,
    /// Write an HTML page that overlays all results.
    #[arg(long, value_name = "FILE", value_parser = names::parse, add = OptionKind::Output)]
    report: Option<String>,
}

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        compare(ui, &args)
    }
}

pub static COMPARISON: Shape = Shape {
    action: "",
    columns: &[
        table::text("figure", "what was measured"),
        table::number("a", "the first result"),
        table::number("b", "the second result"),
        table::number("ratio", "b divided by a"),
        table::text("better", "a or b, null if they are equal"),
        table::number(
            "spread",
            "the standard deviation between repeated runs, as a share; null without --repeat",
        ),
        table::text("b_file", "the file of the second result"),
    ],
};

/// A result, and the name of its file.
struct Saved {
    name: String,
    result: TestResult,
}

fn compare(ui: &mut Ui, args: &Args) -> CliResult {
    let page = args.report.as_deref();
    page.map(check_writable).transpose()?;

    if let Some(factor) = args.fail_above.filter(|factor| *factor < 1.0) {
        ui.print_err(&format!(
            "warning: --fail-above {factor} fails equal results; ten percent worse is 1.1 or 10%"
        ))?;
    }

    let baseline = read(&args.a)?;
    let others = std::iter::once(&args.b).chain(&args.more).map(|path| read(path));
    let others = others.collect::<CliResult<Vec<_>>>()?;

    let mut sheet = Sheet::new(&COMPARISON);
    let mut failures = Vec::new();
    for other in &others {
        // With several, a message has to say which it is about.
        let prefix = if args.more.is_empty() {
            String::new()
        } else {
            format!("{}: ", other.name)
        };
        check_alike(ui, &baseline, other, &prefix)?;

        let rows = comparison::compare(&baseline.result, &other.result);
        rows.iter().for_each(|row| sheet.push(cells(row, &other.name)));

        if let Some(factor) = args.fail_above {
            failures.extend(judge(ui, &rows, factor, other, &prefix)?);
        }
    }

    if matches!(ui.format(), Format::Kafka | Format::Table) {
        if others
            .iter()
            .chain([&baseline])
            .all(|saved| saved.result.details.runs.is_empty())
        {
            sheet.remove_column("spread");
        }
        if args.more.is_empty() {
            sheet.remove_column("b_file");
        }
    }
    sheet.print(ui)?;

    if let Some(file) = page {
        let all = std::iter::once(&baseline).chain(&others);
        let named: Vec<_> = all.map(|saved| (saved.name.as_str(), &saved.result)).collect();
        write_report(
            ui,
            file,
            &report::overlay(&named, args.fail_above.map(|_| &failures[..])),
        )?;
    }

    if failures.is_empty() {
        Ok(())
    } else {
        Err(CliError::failed(failures.join("\n")))
    }
}

fn read(path: &Path) -> CliResult<Saved> {
    let name = path.display().to_string();
    let text = kt_formats::text::read_file(path)?;

    match TestResult::parse(&text) {
        Ok(result) => Ok(Saved { name, result }),
        Err(e) => Err(CliError::failed(format!(
            "{name}: not a result of perf-test -o json: {e}"
        ))),
    }
}

/// Refuses the results of different tools, and warns of every other difference.
fn check_alike(ui: &mut Ui, a: &Saved, b: &Saved, prefix: &str) -> CliResult {
    let [tool_a, tool_b] = [a, b].map(|saved| &saved.result.summary.tool);
    if tool_a != tool_b {
        return Err(CliError::failed(format!(
            "cannot compare results of different tools: {} is from perf-test {tool_a}, {} from perf-test {tool_b}",
            a.name, b.name
        )));
    }

    for (one, other) in [(a, b), (b, a)] {
        let name = &one.name;
        let [setup, other_setup] = [one, other].map(|saved| &saved.result.setup);

        if setup.topic.is_none() && other_setup.topic.is_some() {
            ui.print_err(&format!(
                "warning: {name} does not name its cluster, topic and settings, so they may differ"
            ))?;
        }
        if setup.library.is_none() && other_setup.library.is_some() {
            ui.print_err(&format!(
                "warning: {name} is from an earlier release of kt, whose client settings differ: it ran librdkafka with \
                 Java's defaults, and its clock included the set-up"
            ))?;
        }
        if let Some(end) = one.result.details.early_end {
            ui.print_err(&format!("warning: {name}: {end}"))?;
        }
    }

    for (name, a, b) in differences(&a.result, &b.result) {
        ui.print_err(&format!(
            "warning: {prefix}the runs differ in {name}: a has {a}, b has {b}"
        ))?;
    }
    Ok(())
}

fn differences(a: &TestResult, b: &TestResult) -> Vec<(String, String, String)> {
    let mut all = Vec::new();
    if a.setup.topic.is_some() && b.setup.topic.is_some() {
        all = a.setup.differences(&b.setup);
    }

    let [from_a, from_b] = [a, b].map(|result| result.summary.latency_from.as_deref().unwrap_or("send").to_owned());
    all.push((
        "clients".to_owned(),
        a.summary.clients.to_string(),
        b.summary.clients.to_string(),
    ));
    all.push(("latency-from".to_owned(), from_a, from_b));

    all.retain(|(_, a, b)| a != b);
    all
}

fn cells(row: &Row, file: &str) -> Vec<Value> {
    let better = match row.worse {
        Some(factor) if factor > 1.0 => json!("a"),
        Some(factor) if factor < 1.0 => json!("b"),
        _ => json!(null),
    };

    vec![
        json!(row.figure),
        json!(round(row.a)),
        json!(round(row.b)),
        json!(row.ratio.map(round)),
        better,
        json!(row.spread.map(round)),
        json!(file),
    ]
}

/// Returns why `b` fails, if it does.
fn judge(ui: &mut Ui, rows: &[Row], factor: f64, b: &Saved, prefix: &str) -> CliResult<Option<String>> {
    let [doubtful, worse] = [Verdict::WithinSpread, Verdict::Regression].map(|verdict| {
        let rows = rows.iter().filter(|row| row.verdict(factor) == verdict);
        Vec::from_iter(rows.map(|row| row.figure.as_str())).join(", ")
    });

    if !doubtful.is_empty() {
        ui.print_err(&format!(
            "note: {prefix}worse, but within the spread of the runs: {doubtful}"
        ))?;
    }
    if worse.is_empty() {
        // A result that has measured nothing has no latencies that could be worse.
        return Ok(b
            .result
            .details
            .early_end
            .map(|_| format!("{} is not a complete result", b.name)));
    }

    let mut failure = format!("{prefix}worse than --fail-above allows: {worse}");
    if rows.iter().all(|row| row.spread.is_none()) {
        failure += "\nSingle runs often differ by chance. With results of --repeat 5, the comparison allows for that.";
    }
    Ok(Some(failure))
}

/// Rounds to four decimal places.
fn round(x: f64) -> f64 {
    (x * 10_000.0).round() / 10_000.0
}
