//! The options with which every test gets a verdict and saves its result.
//!
//! What all tests do around their runs: they check the output files first, repeat, and end with a verdict.

use std::fmt::Write as _;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

use kt_formats::check::Truth;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::{names, output};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::display::{self, Table};
use kt_perf::limits::Limit;
use kt_perf::report;
use kt_perf::result::TestResult;
use kt_perf::threshold::{self, Scope, Threshold};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use super::{kafka_text, summary};

#[derive(Debug, clap::Args)]
pub(crate) struct VerdictArgs {
    /// Fail unless this holds, as in 'p99<50ms', 'rate>=20k' or 'failed<1%'. Repeatable.
    #[arg(long, value_name = "THRESHOLD", help_heading = "Verdict")]
    require: Vec<Threshold>,
    /// Run the test this many times, to learn its spread.
    #[arg(long, value_name = "N", value_parser = super::values::runs, help_heading = "Verdict")]
    repeat: Option<u16>,
    /// Write an HTML page with charts.
    #[arg(long, value_name = "FILE", help_heading = "Verdict", add = OptionKind::Output)]
    pub report: Option<String>,
    /// Write the verdict as JUnit's XML.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict", add = OptionKind::Output)]
    junit: Option<String>,
    /// Append a summary in Markdown.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict", add = OptionKind::Output)]
    markdown: Option<String>,
}

impl VerdictArgs {
    pub fn judging(&self, scope: Scope) -> CliResult<Judging> {
        if let Some(threshold) = self.require.iter().find(|threshold| !threshold.is_measured_in(scope)) {
            let measured = match scope {
                Scope::Producers => "rate, records, failed, and latencies such as p99 or produce.mean",
                Scope::Consumers => "rate and records",
                Scope::RoundTrips => "rate, records, and latencies such as p99 or e2e.mean",
                Scope::Both => "rate, consume.rate, and latencies such as produce.p99 or e2e.p99",
            };
            return Err(CliError::usage(format!(
                "--require '{}': this test does not measure that; it has {measured}",
                threshold.text
            )));
        }

        Ok(Judging {
            scope,
            thresholds: self.require.clone(),
            repeat: self.repeat.unwrap_or(1),
            report: self.report.clone(),
            junit: self.junit.clone(),
            markdown: self.markdown.clone(),
        })
    }
}

/// A script says that it has missed its rate only after so long. Kafka's has nothing on stderr, and a short test on a
/// busy machine misses its rate easily.
const SCRIPT_WARNING_MS: u64 = 5000;
const COMPLETES: &str = "the test runs to its end";

#[derive(Debug)]
pub(crate) struct Judging {
    pub scope: Scope,
    pub thresholds: Vec<Threshold>,
    pub repeat: u16,
    /// The files for the HTML report, for JUnit's XML and for a Markdown summary.
    pub report: Option<String>,
    pub junit: Option<String>,
    pub markdown: Option<String>,
}

impl Judging {
    /// One run without thresholds or files, as Kafka's scripts have it.
    pub fn plain(scope: Scope) -> Self {
        Self {
            scope,
            thresholds: Vec::new(),
            repeat: 1,
            report: None,
            junit: None,
            markdown: None,
        }
    }

    /// Whether anything shows the cluster and the topic that were measured.
    pub fn needs_setup(&self, ui: &Ui) -> bool {
        self.report.is_some() || !kafka_text(ui)
    }

    /// Fails now if a file cannot be written, and not after a long test.
    pub fn prepare(&self) -> CliResult {
        for file in self.report.iter().chain(&self.markdown) {
            check_writable(file)?;
        }

        // If the test ends with an error, CI must not find the report of an earlier one.
        if let Some(file) = self.junit.as_ref().filter(|file| !output::is_stdout(file)) {
            let unfinished = failure(NonSuccessKind::Error, "kt perf-test did not finish; see its output");
            write_file(
                file,
                &junit(
                    "kt perf-test",
                    vec![TestCase::new(COMPLETES, unfinished)],
                    Duration::ZERO,
                )?,
            )?;
        }
        Ok(())
    }

    /// Runs the test as often as asked, prints and saves the result, and fails unless that passes.
    pub async fn run(&self, ui: &mut Ui, mut test: impl AsyncFnMut(&mut Ui) -> CliResult<TestResult>) -> CliResult {
        let mut runs = Vec::new();

        for number in 1..=self.repeat {
            let run = test(ui).await?;
            if self.repeat > 1 {
                ui.print_err(&format!("run {number} of {}: {}", self.repeat, in_brief(&run)))?;
            }

            let is_complete = run.early_end().is_none();
            runs.push(run);
            if !is_complete {
                break;
            }
        }

        let Some(mut result) = TestResult::of_runs(&runs) else {
            return Ok(());
        };
        result.details.thresholds = threshold::check_all(&self.thresholds, self.scope, &runs);
        result.details.limits.extend(Limit::librdkafka_defaults(&result));

        summary::print(ui, &result)?;
        print_limits(ui, &result)?;
        let has_passed = print_verdict(ui, &result)?;
        self.save(ui, &result)?;

        if has_passed {
            Ok(())
        } else {
            Err(CliError::reported_with_exit_zero())
        }
    }

    fn save(&self, ui: &mut Ui, result: &TestResult) -> CliResult {
        if let Some(file) = &self.junit {
            let name = format!("kt perf-test {}", result.summary.tool);
            save(
                ui,
                file,
                &junit(
                    &name,
                    test_cases(result),
                    Duration::from_millis(result.summary.duration_ms),
                )?,
            )?;
        }
        match &self.markdown {
            Some(file) if output::is_stdout(file) => output::print(ui, &markdown(result))?,
            Some(file) => append_section(file, &markdown(result)).map_err(|e| cannot_write(file, &e))?,
            None => {}
        }
        if let Some(file) = &self.report {
            write_report(ui, file, &report::page(result))?;
        }
        Ok(())
    }
}

/// Leaves the file as it is.
pub(crate) fn check_writable(file: &str) -> CliResult {
    if output::is_stdout(file) {
        return Ok(());
    }

    let path = Path::new(file);
    create_dir_of(file)?;

    let checked = match path.metadata() {
        // Opening a pipe would end its reader.
        Ok(found) if !found.is_file() && !found.is_dir() => Ok(()),
        Ok(_) => OpenOptions::new().append(true).open(path).map(drop),
        // Writing follows a link whose target does not exist yet.
        Err(_) if path.is_symlink() => Ok(()),
        Err(_) => std::fs::File::create_new(path).and_then(|_| std::fs::remove_file(path)),
    };
    checked.map_err(|e| cannot_write(file, &e))
}

fn create_dir_of(file: &str) -> CliResult {
    let created = Path::new(file).parent().map_or(Ok(()), std::fs::create_dir_all);

    created.map_err(|e| cannot_write(file, &e))
}

pub(crate) fn save(ui: &mut Ui, file: &str, text: &str) -> CliResult {
    if output::is_stdout(file) {
        return output::print(ui, text);
    }
    write_file(file, text)
}

fn write_file(file: &str, text: &str) -> CliResult {
    create_dir_of(file)?;
    std::fs::write(file, text).map_err(|e| cannot_write(file, &e))
}

/// A job summary has the text of earlier commands, too.
fn append_section(file: &str, text: &str) -> std::io::Result<()> {
    let mut file = OpenOptions::new().append(true).create(true).open(file)?;
    let separator = if file.metadata()?.len() > 0 { "\n" } else { "" };

    write!(file, "{separator}{text}")
}

pub(crate) fn write_report(ui: &mut Ui, file: &str, html: &str) -> CliResult {
    if output::is_stdout(file) {
        return output::print(ui, html);
    }

    write_file(file, html)?;
    ui.print_err(&format!("wrote {file}"))
}

fn cannot_write(file: &str, e: &std::io::Error) -> CliError {
    CliError::failed(format!("cannot write {file}: {e}"))
}

fn in_brief(run: &TestResult) -> String {
    let rate = display::rate(run.summary.records_per_sec);

    match run.main_latency() {
        Some(latency) => format!("{rate} records/s, p99 {}", display::millis(latency.p99_ms)),
        None => format!("{rate} records/s"),
    }
}

fn print_limits(ui: &mut Ui, result: &TestResult) -> CliResult {
    for limit in &result.details.limits {
        let is_for_scripts = match limit {
            Limit::Throttled { .. } => true,
            Limit::MissedRate { .. } => result.summary.duration_ms >= SCRIPT_WARNING_MS,
            _ => false,
        };

        if ui.takes_notes() || is_for_scripts {
            let level = if limit.is_expected_at_full_speed() {
                "note"
            } else {
                "warning"
            };
            ui.print_err(&format!("{level}: {limit}"))?;
        }
    }
    Ok(())
}

/// Returns whether the test has passed.
fn print_verdict(ui: &mut Ui, result: &TestResult) -> CliResult<bool> {
    let mut lines = Vec::new();
    let mut has_passed = result.details.early_end.is_none();

    for check in &result.details.thresholds {
        let word = match check.holds {
            Truth::Yes if check.is_default => continue,
            Truth::Yes => "ok",
            Truth::No => "FAILED",
            Truth::Unknown(_) => "UNKNOWN",
        };

        has_passed &= check.holds == Truth::Yes;
        lines.push(format!("{word:7} {} ({})", check.threshold, check.found));
    }
    lines.extend(result.details.early_end.map(|end| end.to_string()));

    if ui.takes_notes() {
        lines.iter().try_for_each(|line| ui.print_err(line))?;
    }
    Ok(has_passed)
}

fn failure(kind: NonSuccessKind, message: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_message(message);
    status
}

fn test_cases(result: &TestResult) -> Vec<TestCase> {
    let completion = match result.details.early_end {
        Some(end) => failure(NonSuccessKind::Failure, &end.to_string()),
        None => TestCaseStatus::success(),
    };
    let mut cases = vec![TestCase::new(COMPLETES, completion)];

    let limits = result.details.limits.iter().map(|limit| format!("{limit}\n"));
    cases[0].set_system_out(summary::text(result, None, false) + &String::from_iter(limits));

    for check in &result.details.thresholds {
        let status = match check.holds {
            Truth::Yes => TestCaseStatus::success(),
            Truth::No => failure(NonSuccessKind::Failure, &format!("found {}", check.found)),
            Truth::Unknown(_) => failure(NonSuccessKind::Error, &check.found),
        };
        cases.push(TestCase::new(&check.threshold, status));
    }
    cases
}

fn junit(name: &str, mut cases: Vec<TestCase>, time: Duration) -> CliResult<String> {
    for case in &mut cases {
        case.set_classname(name);
    }

    let mut suite = TestSuite::new(name);
    suite.add_test_cases(cases).set_time(time);

    let xml = quick_junit::Report::new("kt perf-test")
        .add_test_suite(suite)
        .to_string();
    xml.map_err(|e| CliError::failed(format!("cannot make the JUnit report: {e}")))
}

/// It has no text of the user's but thresholds, whose syntax has neither backticks nor bars. Writing to a `String`
/// cannot fail.
fn markdown(result: &TestResult) -> String {
    let checks = &result.details.thresholds;
    let has_passed = result.details.early_end.is_none() && checks.iter().all(|check| check.holds == Truth::Yes);
    let verdict = if has_passed { "passed" } else { "failed" };

    let mut text = format!(
        "### kt perf-test {}: {verdict}\n\n{}.\n",
        result.summary.tool,
        display::headline(result)
    );
    for table in display::tables(result) {
        text += &markdown_table(&table);
    }
    text.push('\n');

    if let Some(end) = result.details.early_end {
        let _ = writeln!(text, "- **Failed:** {end}");
    }
    for check in checks {
        let word = if check.holds == Truth::Yes {
            "Passed:"
        } else {
            "**Failed:**"
        };
        let _ = writeln!(text, "- {word} `{}` ({})", check.threshold, check.found);
    }
    for limit in &result.details.limits {
        let _ = writeln!(text, "- Limit: {limit}");
    }
    for finding in display::findings(result) {
        let _ = writeln!(text, "- {finding}");
    }
    text
}

fn markdown_table(table: &Table) -> String {
    let alignments = " ---: |".repeat(table.headings.len() - 1);
    let mut text = format!("\n| {} |\n| --- |{alignments}\n", table.headings.join(" | "));

    for row in &table.rows {
        let _ = writeln!(text, "| {} |", row.join(" | ").replace('<', "&lt;"));
    }
    text
}
