//! `kt expect`: an assertion about the records of topics.

mod args;
mod report;

use std::path::Path;
use std::time::Instant;

use kt_formats::check::Truth;
use kt_frame::args::output;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Choice, Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::system;
use kt_frame::records::reading::{self, Clients};
use kt_frame::ui::count;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::Formats;
use kt_pipeline::expect::{self, Expectation, Finding, Judge, Timing, Watch, Where};
use kt_records::Filter;

use self::args::Args;
use self::report::Report;
use crate::errors::failed;

pub(crate) static COMMAND: Command = Command {
    name: "expect",
    about: "Check that the expected records arrive (exit code 0 or 1)",
    purpose: Purpose::Records,
    shapes: &[&report::FINDINGS],
    examples: &[
        ("kt expect orders --filter key=17 --within 30s", "Wait for a record"),
        (
            "kt expect orders --count 30 --unique-keys",
            "Expect exactly 30 records, each with a unique key",
        ),
        ("kt expect payments --none --for 1s", "Expect that no records arrive"),
        (
            "kt expect invoices --like FILE --ignore value.created_at -- COMMAND",
            "Run a command, and compare only what came after its start with a file",
        ),
    ],
    effect: Effect::Other,
    after_refusal: Some(replace_old_report),
    ..Command::of::<Args>()
};

struct Request {
    task: Task,
    expectation: Expectation,
    formats: Formats,
    filters: Vec<Filter>,
    /// The file with the expected records.
    compared_file: Option<String>,
    /// The file that gets the records if the expectation holds.
    updated_file: Option<String>,
    junit_file: Option<String>,
}

/// What to watch, and for how long.
struct Task {
    place: Where,
    /// The groups that must catch up.
    groups: Vec<String>,
    timing: Timing,
    /// The program to run after the watch has begun, with its arguments.
    command: Vec<String>,
}

impl Verb for Args {
    type Request = Request;

    /// However this command ends, even at a mistake in its files, CI must not find the report of an earlier run.
    fn discard_old_results(&self) -> CliResult {
        invalidate_junit(self.junit.as_deref(), self.topics())
    }

    fn request(self, ui: &Ui) -> CliResult<Request> {
        // clap drops a `--` that nothing follows. With an unset variable there, old records would meet the expectation.
        if self.command.is_empty() && ui.command_line.last().is_some_and(|word| word == "--") {
            return Err(CliError::usage("no command given after --"));
        }

        let request = self.into_request()?;

        // The frame cannot check this, because `--like` names a file to write only beside `--update`.
        let has_other_output = ui.wants_data() || request.junit_file.as_ref().is_some_and(output::is_stdout);
        if has_other_output && request.updated_file.as_ref().is_some_and(output::is_stdout) {
            return Err(CliError::usage(
                "'--like - --update' needs standard output for itself; give --like a file",
            ));
        }
        Ok(request)
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
        // The file is read only now, because an earlier line of a batch may write it.
        request.expectation.like = request.compared_file.as_deref().map(args::read_expected).transpose()?;
        request.expectation.consent = ui.consent();

        let choice = session.choose(ui)?;

        let mut selection = reading::selection(ui, &request.formats, choice.props())?;
        selection.filters = request.filters;
        if request.expectation.are_valid && selection.decoders.is_empty() {
            return Err(CliError::usage(
                "--valid needs schemas: add --schema-registry, --avsc, --proto or --json-schema",
            ));
        }

        let topics = request.task.place.topics.clone();
        let mut judge = Judge::new(selection, request.expectation);
        let start = Instant::now();
        let mut files = request.junit_file.iter().chain(&request.updated_file);
        let is_stdout_taken = ui.wants_data() || files.any(output::is_stdout);
        let findings = check(ui, session, choice, request.task, &mut judge, is_stdout_taken).await;

        let mut report = Report {
            topics,
            findings: findings.map_err(|e| e.plain_text()),
            looked_at: judge.looked_at,
            matched: judge.matched(),
            time: start.elapsed(),
            notes: judge.notes(),
        };
        if let Some(file) = &request.updated_file
            && report.holds() == Truth::Yes
        {
            output::save_report(ui, file, &judge.as_file())?;
            report
                .notes
                .push(format!("wrote {} to {file}", count(judge.matched(), "record")));
        }
        if let Some(file) = &request.junit_file {
            output::save_report(ui, file, &report.junit()?)?;
        }

        // The exit code counts even if nobody reads the text.
        ui.announce(|ui| report.print(ui))?;
        if report.holds() == Truth::Yes {
            Ok(())
        } else {
            Err(CliError::reported())
        }
    }
}

fn replace_old_report(matches: &clap::ArgMatches) -> CliResult {
    let file = matches.get_one::<String>("junit");

    invalidate_junit(file.map(String::as_str), Vec::new())
}

fn invalidate_junit(file: Option<&str>, topics: Vec<String>) -> CliResult {
    match file {
        Some(file) => output::invalidate_report(file, &Report::unfinished(topics).junit()?),
        None => Ok(()),
    }
}

async fn check(
    ui: &mut Ui,
    session: &Session,
    choice: Choice,
    task: Task,
    judge: &mut Judge,
    is_stdout_taken: bool,
) -> CliResult<Vec<Finding>> {
    let Clients { admin, props } = Clients::open(ui, session, choice, Access::Read).await?;
    let admin = admin.with_timeout(connect_deadline::limit(&ui.common, &props)?);
    let mut watch = Watch::begin(admin, &props, task.place).await.map_err(failed)?;

    if let [program, words @ ..] = &task.command[..] {
        let mut command = tokio::process::Command::new(system::find_program(program));
        command.args(words).kill_on_drop(true);
        if is_stdout_taken {
            command.stdout(std::io::stderr());
        }
        let status = command
            .status()
            .await
            .map_err(|e| CliError::failed(format!("{program} cannot be run: {e}")))?;
        if !status.success() {
            return Err(CliError::failed(format!(
                "{program} ended with exit code {}",
                system::exit_code(status)
            )));
        }
    }

    let findings = ui
        .waiting(
            "waiting for records",
            expect::run(&mut watch, judge, &task.groups, task.timing),
        )
        .await;
    if let (Err(_), Some(topic)) = (&findings, watch.missing()) {
        if Path::new(topic).is_file() {
            return Err(CliError::failed(format!(
                "there is no topic '{topic}'; to compare with that file, write --like {topic}"
            )));
        }
        reading::ensure_exists(&props, topic, None).await?;
    }
    findings.map_err(failed)
}
