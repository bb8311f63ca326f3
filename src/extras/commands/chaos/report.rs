//! Prints the outcomes as text, as rows, and as JUnit XML.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use kt_chaos::{Finding, Outcome, Scenario, Verdict};
use kt_common::words::shell_word;
use kt_formats::check::Truth;
use kt_frame::args::output;
use kt_frame::ui::progress;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};
use serde_json::{Value, json};

pub static SCENARIOS: Shape = Shape {
    action: "",
    columns: &[
        table::text("scenario", "its name, or baseline for the runs without faults"),
        table::text("result", "passed, failed, unknown or skipped"),
        table::text(
            "finding",
            "the first one: lost, duplicated, reordered, unexpected or stuck",
        ),
        table::text("summary", "what was found, or why it is unknown or skipped"),
        table::list("findings", "each with finding, count, the first records, and advice"),
        table::list("timeline", "what happened, in sentences"),
        table::list("output", "the last lines that the application printed"),
        table::text("replay", "the command that runs this scenario again"),
        table::number("seed", "the value for --seed"),
        table::number("duration_ms", "how long it took"),
        table::list("warnings", "in the baseline, the risky settings that its requests show"),
    ],
};

const NAME: &str = "kt chaos";

/// The options that a replay sets itself, or does without.
const NOT_REPLAYED: [&str; 5] = ["--scenario", "--skip", "--seed", "--seeds", "--junit"];

struct Entry {
    name: String,
    outcome: Outcome,
    seed: u32,
    replay: String,
    duration: Duration,
}

pub struct Report<'a> {
    junit: Option<PathBuf>,
    /// The command line after `kt`.
    words: &'a [String],
    seed: u32,
    seeds: u32,
    /// The baseline comes first.
    entries: Vec<Entry>,
}

impl<'a> Report<'a> {
    pub fn begin(junit: Option<PathBuf>, words: &'a [String], seed: u32, seeds: u32) -> CliResult<Self> {
        let report = Self {
            junit,
            words,
            seed,
            seeds,
            entries: Vec::new(),
        };

        // However this ends, the file of an earlier run must not stand.
        if let Some(path) = &report.junit {
            output::invalidate_report(path, &report.junit_xml(&Truth::Unknown("it did not finish"))?)?;
        }
        Ok(report)
    }

    pub fn add(&mut self, ui: &mut Ui, scenario: Option<Scenario>, outcome: Outcome, duration: Duration) -> CliResult {
        let seed = outcome.later_seed.unwrap_or(self.seed);
        let entry = Entry {
            name: scenario.map_or("baseline".to_owned(), |scenario| scenario.to_string()),
            outcome,
            seed,
            replay: self.replay(scenario, seed),
            duration,
        };

        if !ui.wants_data() {
            progress::suspend(|| {
                writeln!(ui.out(), "{}", entry.lines().join("\n"))?;
                ui.out().flush()
            })
            // As a plain I/O error, a closed pipe would end the command with exit code 0.
            .map_err(|e| CliError::failed(e.to_string()))?;
        }
        self.entries.push(entry);
        Ok(())
    }

    fn replay(&self, scenario: Option<Scenario>, seed: u32) -> String {
        let mut line = vec!["kt".to_owned()];
        let mut words = self.words.iter();

        while let Some(word) = words.next().filter(|word| *word != "--") {
            match word.split_once('=') {
                None if NOT_REPLAYED.contains(&word.as_str()) => drop(words.next()),
                Some((option, _)) if NOT_REPLAYED.contains(&option) => {}
                _ => line.push(shell_word(word).to_string()),
            }
        }

        line.extend(scenario.map(|scenario| format!("--scenario {scenario}")));
        line.push(format!("--seed {seed} --"));
        line.extend(words.map(|word| shell_word(word).to_string()));
        line.join(" ")
    }

    fn count(&self, result: &str) -> usize {
        self.entries
            .iter()
            .skip(1)
            .filter(|entry| entry.result() == result)
            .count()
    }

    fn holds(&self) -> Truth<&'static str> {
        if self.count("failed") > 0 {
            Truth::No
        } else if self.count("unknown") > 0 {
            Truth::Unknown("some scenarios could not be evaluated")
        } else if self.count("passed") == 0 {
            Truth::Unknown("no scenario has run")
        } else {
            Truth::Yes
        }
    }

    pub fn finish(self, ui: &mut Ui) -> CliResult {
        let holds = self.holds();
        if let Some(path) = &self.junit {
            output::save_report(ui, path, &self.junit_xml(&holds)?)?;
        }

        let printed = if ui.wants_data() {
            Sheet::of(&SCENARIOS, self.entries.iter().map(Entry::row)).print(ui)
        } else {
            self.print_details(ui)
        };

        match holds {
            Truth::Yes => printed,
            Truth::No => Err(CliError::reported()),
            Truth::Unknown(reason) => Err(CliError::failed(format!("not a pass: {reason}"))),
        }
    }

    fn print_details(&self, ui: &mut Ui) -> CliResult {
        for entry in &self.entries {
            if matches!(
                entry.outcome.verdict,
                Verdict::Failed(_) | Verdict::Unknown(_) | Verdict::Aborted(_)
            ) {
                writeln!(ui.out(), "\n{}", entry.details())?;
            }
        }

        let counts =
            ["passed", "failed", "unknown", "skipped"].map(|result| format!("{} {result}", self.count(result)));
        let seeds = match self.seeds {
            1 => format!("seed {}", self.seed),
            count => format!("{count} seeds from {}", self.seed),
        };
        Ok(writeln!(ui.out(), "\n{} ({seeds})", counts.join(", "))?)
    }

    fn junit_xml(&self, holds: &Truth<&str>) -> CliResult<String> {
        let mut suite = TestSuite::new(NAME);
        suite.add_test_cases(self.entries.iter().map(Entry::test_case));
        if let Truth::Unknown(reason) = holds {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
            status.set_message(*reason);
            suite.add_test_case(TestCase::new(NAME, status));
        }

        let xml = quick_junit::Report::new(NAME)
            .add_test_suite(suite)
            .to_string()
            .context("--junit")?;
        // XML has no way to write these two.
        Ok(xml.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"))
    }
}

impl Entry {
    fn result(&self) -> &'static str {
        match self.outcome.verdict {
            Verdict::Passed(_) => "passed",
            Verdict::Failed(_) => "failed",
            Verdict::Unknown(_) | Verdict::Aborted(_) => "unknown",
            Verdict::Skipped(_) => "skipped",
        }
    }

    fn findings(&self) -> &[Finding] {
        match &self.outcome.verdict {
            Verdict::Failed(findings) => findings,
            _ => &[],
        }
    }

    fn summary(&self) -> Option<String> {
        match &self.outcome.verdict {
            Verdict::Passed(remark) => remark.clone(),
            Verdict::Failed(findings) => Some(findings.iter().map(headline).collect::<Vec<_>>().join("; ")),
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::Aborted(error) => Some(CliError::failed(error.to_string()).plain_text()),
            Verdict::Skipped(reason) => Some((*reason).to_owned()),
        }
    }

    fn lines(&self) -> Vec<String> {
        let line = |result: &str, text: &str| format!("{result:7}  {:27}  {text}", self.name).trim_end().to_owned();

        let mut lines = vec![line(self.result(), &self.summary().unwrap_or_default())];
        lines.extend(self.outcome.warnings.iter().map(|warning| line("warning", warning)));
        lines
    }

    fn details(&self) -> String {
        let mut lines = vec![self.name.clone()];
        let mut section = |title: &str, content: &[String]| {
            lines.push(format!("  {title}"));
            lines.extend(content.iter().map(|line| format!("    {line}")));
        };

        for finding in self.findings() {
            section(&headline(finding), &finding.records);
            section("usual cause:", &[finding.advice.to_owned()]);
        }
        section("timeline:", &self.outcome.timeline);
        if !self.outcome.log.is_empty() {
            section("end of the application's output:", &self.outcome.log);
        }
        section("replay:", std::slice::from_ref(&self.replay));
        lines.join("\n")
    }

    fn row(&self) -> Value {
        let object = |finding: &Finding| {
            json!({
                "finding": finding.kind.name(),
                "count": finding.count,
                "records": finding.records,
                "advice": finding.advice,
            })
        };

        json!({
            "scenario": self.name,
            "result": self.result(),
            "finding": self.findings().first().map(|finding| finding.kind.name()),
            "summary": self.summary(),
            "findings": self.findings().iter().map(object).collect::<Value>(),
            "timeline": self.outcome.timeline,
            "output": self.outcome.log,
            "replay": self.replay,
            "seed": self.seed,
            "duration_ms": self.duration.as_millis(),
            "warnings": self.outcome.warnings,
        })
    }

    fn test_case(&self) -> TestCase {
        let mut status = match self.outcome.verdict {
            Verdict::Passed(_) => TestCaseStatus::success(),
            Verdict::Failed(_) => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Verdict::Unknown(_) | Verdict::Aborted(_) => TestCaseStatus::non_success(NonSuccessKind::Error),
            Verdict::Skipped(_) => TestCaseStatus::skipped(),
        };
        status
            .set_message(self.summary().unwrap_or_default())
            .set_description(self.details());

        let mut case = TestCase::new(self.name.as_str(), status);
        case.set_classname(NAME).set_time(self.duration);
        case
    }
}

fn headline(finding: &Finding) -> String {
    format!("{}: {}", finding.kind.name(), finding.summary)
}
