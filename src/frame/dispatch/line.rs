//! Runs the words after `kt`, and reports how that ended.

use clap::ArgMatches;

use super::arrange::{self, Line, Notes};
use super::hints::{self, guesses};
use super::mistake::Mistake;
use super::registry::Target;
use super::tokens::{self, Given, Token};
use super::tree::{JSON, LOG_REQUESTS};
use super::{checks, help, overview, parser, script, search};
use crate::args::kind::OptionKind;
use crate::args::opts::{self, ACCEPT, OUTPUT};
use crate::args::output;
use crate::args::tool::KAFKA_VERSION;
use crate::cluster::Session;
use crate::definition::{Command, Effect};
use crate::process::shutdown;
use crate::ui::{Format, progress};
use crate::{CliError, CliResult, Invocation, Ui};

/// How a command has ended.
#[derive(Debug)]
pub struct End {
    /// The command whose help a mistake in the command line points to.
    target: Option<Target>,
    pub result: CliResult,
}

impl From<CliResult> for End {
    fn from(result: CliResult) -> Self {
        Self { target: None, result }
    }
}

/// Runs the command that the words after `kt` name, and prints its error.
pub(crate) fn run(ui: &mut Ui, session: &Session, words: &[String]) -> CliResult {
    let End { target, result } = run_silently(ui, session, words);
    let is_preview = session.is_dry_run() || words.iter().any(|word| word == "--dry-run");
    let result = session.end_dry_run(ui, result);

    // A mistake in the command line ends a change before it has opened its cluster.
    if result.is_err() && !is_preview && may_be_change(words) {
        session.changes().begin_attempt(None);
    }

    let is_usage_error = matches!(result, Err(CliError::Usage { .. }));
    let guess = match &result {
        Err(e) if ui.exit_code(e) == 1 => guesses::suggest(words, is_usage_error),
        _ => None,
    };

    // A whole command line says more than the hints about a single word.
    if is_usage_error && guess.is_some() {
        ui.take_hints();
    }

    let end = if is_usage_error && guesses::is_foreign(words) {
        conclude(
            ui,
            session,
            None,
            Err(CliError::usage("kt has another name for this command")),
        )
    } else {
        conclude(ui, session, target, result)
    };

    if let Some(line) = guess {
        // The command's error decides the exit code.
        let _ = ui.print_hint(&format!("Did you mean: {line}"));
    }
    end
}

/// Whether a command line may have been meant to change something. A mistyped command may have been meant as anything.
fn may_be_change(words: &[String]) -> bool {
    let line = match meaning(words) {
        Ok(Meaning::Command(line)) | Err(Refusal::Arguments(line, _)) => line,
        Ok(Meaning::Overview | Meaning::OverviewAsJson | Meaning::Version) => return false,
        Err(Refusal::Command(_)) => return true,
    };

    // Every command that is journaled has a dry run. An undo is exclusive, and may be repeated after a failure.
    let dry_run = tokens::find(&line.levels(), "--dry-run");
    match line.target() {
        Target::Noun(_) => true,
        target if target.effect() == Effect::Exclusive => false,
        _ => dry_run.is_some_and(|option| option.get() != Some(&OptionKind::Ignored)),
    }
}

/// Like `run`, but leaves the error to the caller.
pub fn run_silently(ui: &mut Ui, session: &Session, words: &[String]) -> End {
    if let Some(printed) = print_manual(ui, words) {
        return printed.into();
    }

    ui.typed_line = words.to_vec();
    match meaning(words) {
        Ok(Meaning::Command(line)) => run_line(ui, session, *line),
        Ok(Meaning::Overview) => overview::print(ui).into(),
        Ok(Meaning::OverviewAsJson) => overview::print_json(ui).into(),
        Ok(Meaning::Version) => print_version(ui).into(),
        Err(Refusal::Command(word)) => Err(hints::unknown_command(&word).into_error(ui)).into(),
        Err(Refusal::Arguments(line, mistake)) => End {
            target: Some(line.target()),
            result: Err(hints::mistake(&line, words, &mistake).into_error(ui)),
        },
    }
}

/// What the words after `kt` ask for.
#[derive(Debug)]
pub enum Meaning {
    Overview,
    OverviewAsJson,
    Version,
    Command(Box<Line>),
}

/// Why the words after `kt` mean nothing.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// With the word that stands where the command should.
    #[error("{}", hints::unknown_command(.0).message)]
    Command(String),
    #[error("{}\nTry 'kt {} --help'.", .1, .0.target().name())]
    Arguments(Box<Line>, Mistake),
}

/// Arranges and checks the words after `kt`. It has no side effects.
pub fn meaning(words: &[String]) -> Result<Meaning, Refusal> {
    let arranged = arrange::command_first(words);
    let Some((first, rest)) = arranged.split_first() else {
        return Ok(Meaning::Overview);
    };

    match (first.as_str(), rest) {
        ("--help" | "-h", _) | ("help", []) => return Ok(Meaning::Overview),
        ("help", [json]) if json == "--json" => return Ok(Meaning::OverviewAsJson),
        ("help", _) => return meaning(&[rest, &["--help".to_owned()]].concat()),
        ("--version" | "-V" | "version", _) => return Ok(Meaning::Version),
        _ => {}
    }

    let mut line = Box::new(Line::read(words).ok_or_else(|| Refusal::Command(first.clone()))?);
    match checks::run(&mut line) {
        Ok(()) => Ok(Meaning::Command(line)),
        Err(mistake) => Err(Refusal::Arguments(line, mistake)),
    }
}

/// The forms of `kt help` that name no command.
fn print_manual(ui: &mut Ui, words: &[String]) -> Option<CliResult> {
    match &words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["help", "--json", "--jq", expression] => {
            let filtered = ui.set_jq(expression, Format::Json);
            Some(filtered.and_then(|()| overview::print_json(ui)))
        }
        ["help" | "--help" | "-h", "--all"] => Some(ui.paged(overview::print_all)),
        ["help", ..] if search::is_query(&words[1..]) => Some(search::run(ui, &words[1..])),
        _ => None,
    }
}

fn print_version(ui: &mut Ui) -> CliResult {
    let version = env!("CARGO_PKG_VERSION");
    let commit = crate::COMMIT
        .get()
        .map(|commit| format!(" commit {commit}"))
        .unwrap_or_default();
    let build = crate::parts::build().map(|name| format!(" build {name}"));
    let build = build.unwrap_or_default();

    Ok(writeln!(
        ui.out(),
        "kt {version} (Apache Kafka {KAFKA_VERSION}){commit}{build}"
    )?)
}

fn run_line(ui: &mut Ui, session: &Session, mut line: Line) -> End {
    let target = line.target();
    if let Err(e) = apply_notes(ui, &line.notes).and_then(|()| take_options_of_frame(ui, &mut line)) {
        return End {
            target: Some(target),
            result: Err(e),
        };
    }

    session.set_only_plans(target.effect() == Effect::Plans);
    if target.effect() != Effect::Plans {
        session.stop_trial_before_running();
    }

    let result = match target {
        _ if line.asks_for_help() && help::covers(&line) => help::print(ui, &line),
        Target::Script(tool) => script::run_under_kt(ui, session, tool, line),
        Target::Command(command) if !line.asks_for_version() => {
            let has_file_on_stdout = line.files_on_stdout().next().is_some();
            let run = |ui: &mut Ui| {
                let matches = parse(ui, session, command, &line)?;
                run_command(ui, session, command, &matches)
            };

            if has_file_on_stdout {
                output::reserving_stdout(ui, run)
            } else {
                run(ui)
            }
        }
        // Without a verb, a noun can only have been asked for the version.
        Target::Command(_) | Target::Noun(_) => writeln!(ui.out(), "{KAFKA_VERSION}").map_err(CliError::from),
    };
    End {
        target: Some(target),
        result,
    }
}

pub(super) fn apply_notes(ui: &mut Ui, notes: &Notes) -> CliResult {
    ui.removed_options.clone_from(&notes.removed_options);

    notes.warnings.iter().try_for_each(|warning| ui.print_err(warning))
}

pub(super) fn print_readings(ui: &mut Ui, notes: &Notes) -> CliResult {
    notes.readings.iter().try_for_each(|reading| ui.print_err(reading))
}

/// Obeys the global options that no command reads itself, and takes them out of the line.
pub fn take_options_of_frame(ui: &mut Ui, line: &mut Line) -> CliResult {
    let for_any_command = |option: &Given| {
        let long = opts::as_connection_option(option.long.as_deref()?)?;
        Some(Token::option(long, option.value.clone()))
    };
    let connection: Vec<_> = line.options().filter_map(for_any_command).collect();
    ui.connection_options = tokens::join(&connection);
    ui.resolved_connection.take();

    line.replace_options(|line, option| {
        match (option.long.as_deref(), &option.value) {
            (Some(long), None) if long == JSON.name => {
                let has_json = line.options().any(|other| {
                    other.long.as_deref() == Some(OUTPUT.name) && other.value.as_deref() == Some(JSON.name)
                });
                let output = Token::option(OUTPUT.name, Some(JSON.name.to_owned()));
                return Ok(Some(Vec::from_iter((!has_json).then_some(output))));
            }
            (Some(long), _) if long == LOG_REQUESTS.name => kt_client::request_log::show_with(|line| {
                let now = chrono::Local::now().format("%H:%M:%S%.3f");
                progress::tell(&format!("{now} {line}"));
            }),
            (Some(long), Some(ids)) if long == ACCEPT.name => ui.accept(ids)?,
            (Some(long), None) if long == ACCEPT.name => {
                return Err(CliError::usage(Mistake::MissingValue(long.to_owned()).to_string()));
            }
            _ => return Ok(None),
        }
        Ok(Some(Vec::new()))
    })
}

fn parse(ui: &mut Ui, session: &Session, command: &Command, line: &Line) -> CliResult<ArgMatches> {
    let (node, arguments) = parser::input(command, line);
    ui.command_line = [&[command.name.to_owned()], &arguments[..]].concat();

    let error = match parser::parse(node.clone(), command.name, &arguments) {
        Ok(matches) => return print_readings(ui, &line.notes).map(|()| matches),
        Err(e) => e,
    };

    if let Some(after_refusal) = command.after_refusal
        && !session.stops_before_running()
        && let Ok(readable) = parser::parse(node.ignore_errors(true), command.name, &arguments)
    {
        after_refusal(&readable)?;
    }

    let explanation = hints::refused_by_clap(line, &ui.typed_line, &error);
    Err(match parser::missing_words(&error, command) {
        Some(missing) => ui.incomplete(&explanation.message, &missing),
        None => explanation.into_error(ui),
    })
}

fn run_command(ui: &mut Ui, session: &Session, command: &Command, matches: &ArgMatches) -> CliResult {
    let name: Vec<_> = [command.name].into_iter().chain(matches.subcommand_name()).collect();
    session.changes().name_command(name.join(" "));

    (command.run)(ui, session, matches)
}

/// Prints the error of a failed command and flushes its output.
pub(super) fn conclude(ui: &mut Ui, session: &Session, target: Option<Target>, end: CliResult) -> CliResult {
    shutdown::end_if_dropped(ui);

    let mut end = report_gaps(ui, session, end);
    // A service takes the request to end for a regular one.
    if shutdown::has_given_up() {
        end = end.and(Err(CliError::Exit(1)));
    }
    for warning in session.changes().take_warnings() {
        end = end.and(ui.print_err(&format!("warning: {warning}")));
    }

    // A full disk often shows only now.
    if let Err(unwritten) = ui.flush() {
        end = end.and(Err(unwritten));
    }

    match (&end, target) {
        (Err(CliError::Usage { .. }), Some(target)) => ui.add_hints([format!("Try 'kt {} --help'.", target.name())]),
        (Err(CliError::Request(cause) | CliError::Exception(cause)), _) => ui.advise(cause),
        _ => {}
    }

    let mut hints = ui.take_hints();
    let printed = match &end {
        Ok(()) => Ok(()),
        Err(error) => {
            hints.extend(session.clusters().advice());
            print_failure(ui, target, error).and_then(|()| hints.iter().try_for_each(|hint| ui.print_hint(hint)))
        }
    };
    end.and(printed).and(ui.flush())
}

fn print_failure(ui: &mut Ui, target: Option<Target>, error: &CliError) -> CliResult {
    match (error, ui.invocation, target) {
        (CliError::Reported { .. } | CliError::Exit(_), ..) => Ok(()),
        (CliError::Io(e), ..) if e.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        (
            CliError::Usage {
                message, help: true, ..
            },
            Invocation::Script,
            Some(Target::Script(tool)),
        ) => {
            ui.print_error(message)?;
            Ok(crate::args::help::options(ui.err(), tool, Invocation::Script)?)
        }
        (CliError::Usage { message, plain, .. }, ..) => {
            ui.print_error(ui.worded(message, plain.as_ref().unwrap_or(message)))
        }
        _ => ui.print_error(&ui.worded(error.to_string(), error.plain_text())),
    }
}

/// Fails a command whose list of groups or transactions was incomplete.
fn report_gaps(ui: &mut Ui, session: &Session, mut end: CliResult) -> CliResult {
    for gap in session.clusters().take_gaps() {
        end = end.and(ui.print_error(&gap)).and(Err(CliError::reported()));
    }
    end
}
