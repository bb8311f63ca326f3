//! The result of `kt expect` as text, as rows and as JUnit's XML.

use std::time::Duration;

use kt_formats::check::Truth;
use kt_formats::printable;
use kt_frame::args::time::short_duration;
use kt_frame::ui::count;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_pipeline::expect::{Evidence, Finding};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};
use serde_json::json;

pub static FINDINGS: Shape = Shape {
    action: "",
    columns: &[
        table::list("topics", "the topics that were checked"),
        table::text(
            "expected",
            "one thing that was expected, null if nothing could be evaluated",
        ),
        table::boolean("holds", "whether it is so"),
        table::text("found", "what is the case, or why that is not known"),
        table::number("looked_at", "how many records were read"),
        table::number("matched", "how many of them passed the filters"),
        table::duration("time_ms", "how long it took"),
        table::list(
            "evidence",
            "objects with title, the start of a record's JSON as record, and fields: field, expected, found, is_met",
        ),
        table::text("outcome", "yes, no, or unknown if it could not be evaluated"),
    ],
};

const RED: &str = "31";
const GREEN: &str = "32";
const DIM: &str = "2";
/// Of a record with more fields, only those that differ are shown.
const MAX_FIELDS: usize = 20;

pub struct Report {
    pub topics: Vec<String>,
    pub findings: Result<Vec<Finding>, String>,
    pub looked_at: usize,
    pub matched: usize,
    pub time: Duration,
    pub notes: Vec<String>,
}

/// Lines, in which users' text is escaped.
struct Page {
    text: String,
    has_colour: bool,
}

impl Page {
    fn line(&mut self, style: &str, line: &str) {
        let line = printable::line(line);
        self.text += &if self.has_colour && !style.is_empty() {
            format!("\x1b[{style}m{line}\x1b[0m\n")
        } else {
            format!("{line}\n")
        };
    }

    fn evidence(&mut self, evidence: &Evidence) {
        self.line("", &format!("  {}:", evidence.title));
        if let Some(record) = &evidence.record {
            self.line(DIM, &format!("    {record}"));
        }
        let fields = Vec::from_iter(
            evidence
                .fields
                .iter()
                .filter(|field| !field.is_met || evidence.fields.len() <= MAX_FIELDS),
        );
        let width = fields
            .iter()
            .take(MAX_FIELDS)
            .map(|field| field.field.chars().count())
            .max()
            .unwrap_or(0);
        for field in fields.iter().take(MAX_FIELDS) {
            if field.is_met {
                self.line("", &format!("      {:width$}  is        {}", field.field, field.found));
            } else {
                self.line(
                    GREEN,
                    &format!("    - {:width$}  expected  {}", field.field, field.expected),
                );
                self.line(RED, &format!("    + {:width$}  found     {}", "", field.found));
            }
        }
        if fields.len() > MAX_FIELDS {
            self.line(DIM, &format!("      and {} more", fields.len() - MAX_FIELDS));
        }
        self.line("", "");
    }
}

impl Report {
    /// The report of a run that has not come to a verdict.
    pub fn unfinished(topics: Vec<String>) -> Self {
        Self {
            topics,
            findings: Err("kt expect did not finish; see its output".to_owned()),
            looked_at: 0,
            matched: 0,
            time: Duration::ZERO,
            notes: Vec::new(),
        }
    }

    pub fn holds(&self) -> Truth {
        match &self.findings {
            Ok(findings) => Truth::all(findings.iter().map(|finding| finding.holds.clone())),
            Err(reason) => Truth::Unknown(reason.clone()),
        }
    }

    fn text(&self, findings: &[Finding], has_colour: bool) -> String {
        let mut page = Page {
            text: String::new(),
            has_colour,
        };
        for finding in findings {
            let Finding { expected, evidence, .. } = finding;
            match &finding.holds {
                Truth::Yes => page.line(GREEN, &format!("ok      {expected}")),
                Truth::No => page.line(RED, &format!("FAILED  expected {expected}, but {}", finding.found())),
                Truth::Unknown(reason) => page.line(RED, &format!("UNKNOWN expected {expected}, but {reason}")),
            }

            if !evidence.is_empty() {
                page.line("", "");
            }
            evidence.iter().for_each(|one| page.evidence(one));
        }
        if !self.topics.is_empty() {
            let (records, time) = (
                count(self.looked_at, "record"),
                short_duration(self.time.as_millis() as i64),
            );
            page.line(
                DIM,
                &format!("checked {records} of {} in {time}", self.topics.join(", ")),
            );
        }
        page.text
    }

    pub fn print(&self, ui: &mut Ui) -> CliResult {
        let row = |expected: Option<&str>, holds: &Truth, found: &str, evidence: &[Evidence]| {
            let outcome = match holds {
                Truth::Yes => "yes",
                Truth::No => "no",
                Truth::Unknown(_) => "unknown",
            };

            json!({
                "topics": self.topics,
                "expected": expected,
                "holds": *holds == Truth::Yes,
                "found": found,
                "looked_at": self.looked_at,
                "matched": self.matched,
                "time_ms": self.time.as_millis() as u64,
                "evidence": evidence,
                "outcome": outcome,
            })
        };
        match (&self.findings, ui.wants_data()) {
            (Ok(all), true) => Sheet::of(
                &FINDINGS,
                all.iter()
                    .map(|one| row(Some(&one.expected), &one.holds, one.found(), &one.evidence)),
            )
            .print(ui)?,
            (Ok(all), false) => ui.write_styled(&self.text(all, ui.out_has_colour()))?,
            (Err(why), true) => Sheet::of(&FINDINGS, [row(None, &self.holds(), why, &[])]).print(ui)?,
            (Err(_), false) => {}
        }
        self.notes.iter().try_for_each(|note| ui.print_err(note))?;
        self.findings.as_ref().err().map_or(Ok(()), |why| {
            ui.print_err(&format!("cannot determine whether the expectation is met: {why}"))
        })
    }

    pub fn junit(&self) -> CliResult<String> {
        let name = format!("kt expect {}", self.topics.join(" "));
        let case = |expected: &str, status| {
            let mut case = TestCase::new(expected, status);
            case.set_classname(name.trim()).set_time(self.time);
            case
        };
        let failure = |kind, message: &str, text: String| {
            let mut status = TestCaseStatus::non_success(kind);
            // XML has no way to write these two.
            status
                .set_message(message)
                .set_description((text + &self.notes.join("\n")).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"));
            status
        };
        let mut suite = TestSuite::new(name.trim());
        match &self.findings {
            Ok(all) => suite.add_test_cases(all.iter().map(|finding| {
                let details = self.text(std::slice::from_ref(finding), false);
                let status = match &finding.holds {
                    Truth::Yes => TestCaseStatus::success(),
                    Truth::No => failure(NonSuccessKind::Failure, finding.found(), details),
                    Truth::Unknown(reason) => failure(NonSuccessKind::Error, reason, details),
                };
                case(&finding.expected, status)
            })),
            Err(why) => suite.add_test_case(case(
                "the records can be evaluated",
                failure(NonSuccessKind::Error, why, format!("{why}\n")),
            )),
        };
        suite.set_time(self.time);
        quick_junit::Report::new("kt expect")
            .add_test_suite(suite)
            .to_string()
            .map_err(|e| CliError::failed(format!("--junit: {e}")))
    }
}
