//! Runs the words after `kt`, and reports how that ended.

use clap::ArgMatches;

use super::compat::syntax::Syntax;
use super::compat::{self, Canonical, Meaning, Mistake, Notes, Refusal, guesses};
use super::registry::{self, Target};
use super::{help, overview, parser, related, script, search, tree};
use crate::args::tool::{KAFKA_VERSION, Tool};
use crate::args::{opts, time};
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
pub(crate) fn run(ui: &mut Ui, words: &[String]) -> CliResult {
    let End { target, result } = run_silently(ui, words);
    let is_preview = ui.session().is_dry_run() || words.iter().any(|word| word == "--dry-run");
    let result = ui.session().end_dry_run(ui, result);

    // A mistake in the command line ends a change before it has opened its cluster.
    if result.is_err() && !is_preview && may_be_change(words) {
        ui.session().changes().begin_attempt(None);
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
        conclude(ui, None, Err(CliError::usage("kt has another name for this command")))
    } else {
        conclude(ui, target, result)
    };

    if let Some(line) = guess {
        // The command's error decides the exit code.
        let _ = ui.print_hint(&format!("Did you mean: {line}"));
    }
    end
}

/// Whether a command line may have been meant to change something. A mistyped command may have been meant as anything.
pub(super) fn may_be_change(words: &[String]) -> bool {
    let target = match meaning(words) {
        Ok(Meaning::Command(line)) => line.target,
        Ok(Meaning::Overview | Meaning::OverviewAsJson | Meaning::Version) => return false,
        Err(Refusal::Arguments { command, .. }) => registry::target(command, None),
        Err(_) => return true,
    };

    // Every command that is journaled has a dry run. An undo is exclusive, and may be repeated after a failure.
    let syntax = match target {
        Target::Noun(_) => return true,
        _ if target.effect() == Effect::Exclusive => return false,
        Target::Command(command) => Syntax::of_clap(&parser::of(command)),
        Target::Script(_) => Syntax::of(target.name()),
    };
    syntax.has_anywhere("dry-run")
}

/// Like `run`, but leaves the error to the caller.
pub fn run_silently(ui: &mut Ui, words: &[String]) -> End {
    if let Some(printed) = print_manual(ui, words) {
        return printed.into();
    }

    ui.typed_line = words.to_vec();
    match meaning(words) {
        Ok(Meaning::Command(line)) => run_canonical(ui, *line),
        Ok(Meaning::Overview) => overview::print(ui).into(),
        Ok(Meaning::OverviewAsJson) => overview::print_json(ui).into(),
        Ok(Meaning::Version) => print_version(ui).into(),
        Err(refusal) => explain(ui, words, refusal),
    }
}

/// Turns a refusal into an error, and adds the hints about its unknown word.
fn explain(ui: &Ui, words: &[String], refusal: Refusal) -> End {
    let Refusal::Arguments { command, mistake } = refusal else {
        if let Refusal::UnknownCommand(word) = &refusal {
            ui.add_hints(related::command_hint(word));
        }
        return Err(CliError::usage(refusal.to_string())).into();
    };

    if let Mistake::NoVerb(_) = &mistake {
        ui.add_hints(related::missing_verb_hints(command, words));
    }
    if let Mistake::UnknownVerb { word, .. } = &mistake {
        let hints = related::verb_hints(command, word);
        let as_name = guesses::with_verb_as_name(words).filter(|_| hints.is_empty());

        ui.add_hints(hints);
        ui.add_hints(as_name.map(|line| format!("If '{word}' is a name: {line}")));
    }

    End {
        target: Some(registry::target(command, None)),
        result: Err(CliError::usage(mistake.to_string())),
    }
}

/// Gives [`compat::canonical`] the one fact about the file system that it needs.
pub(super) fn meaning(words: &[String]) -> Result<Meaning, compat::Refusal> {
    let after_json = words.windows(2).filter(|pair| pair[0] == "--json");
    let files = after_json
        .map(|pair| pair[1].clone())
        .filter(|path| std::fs::metadata(path).is_ok_and(|found| !found.is_dir()));

    compat::canonical(words, &Vec::from_iter(files))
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

fn run_canonical(ui: &mut Ui, line: Canonical) -> End {
    if let Err(e) = apply_notes(ui, &line.notes) {
        return End {
            target: Some(line.target),
            result: Err(e),
        };
    }
    ui.connection_options.clone_from(&line.connection);

    let session = &ui.session();
    session.set_only_plans(line.target.effect() == Effect::Plans);
    if line.target.effect() != Effect::Plans {
        session.stop_trial_before_running();
    }

    let target = Some(line.target);
    let result = match line.target {
        _ if line.asks_for_help && help::covers(&line) => help::print(ui, &line),
        Target::Script(tool) => run_script(ui, tool, line),
        Target::Command(command) if !line.asks_for_version => match parse(ui, session, command, &line) {
            Err(e) => Err(e),
            // The errors of these commands show the right form themselves.
            Ok(matches) if command.is_standalone => return run_command(ui, session, command, &matches).into(),
            Ok(matches) => run_command(ui, session, command, &matches),
        },
        // Without a verb, a noun can only have been asked for the version.
        Target::Command(_) | Target::Noun(_) => writeln!(ui.out(), "{KAFKA_VERSION}").map_err(CliError::from),
    };
    End { target, result }
}

fn run_script(ui: &mut Ui, tool: &'static Tool, line: Canonical) -> CliResult {
    print_readings(ui, &line.notes)?;
    script::run(ui, tool, line.arguments)?;

    let warnings = line.notes.warnings_after_success;
    warnings.iter().try_for_each(|warning| ui.print_err(warning))
}

fn print_readings(ui: &mut Ui, notes: &Notes) -> CliResult {
    notes.readings.iter().try_for_each(|reading| ui.print_err(reading))?;

    for text in &notes.times {
        if let Some(note) = time::note_of_zone(text) {
            ui.print_err(&note)?;
        }
    }
    Ok(())
}

pub(super) fn apply_notes(ui: &mut Ui, notes: &Notes) -> CliResult {
    ui.removed_options.clone_from(&notes.removed_options);

    for pair in &notes.properties {
        ui.common.set(opts::PROPERTY, Some(pair.clone()));
    }

    for ids in &notes.accepted_harms {
        ui.accept(ids)?;
    }

    if notes.logs_requests {
        kt_client::request_log::show_with(|line| {
            let now = chrono::Local::now().format("%H:%M:%S%.3f");
            progress::tell(&format!("{now} {line}"));
        });
    }

    notes.warnings.iter().try_for_each(|warning| ui.print_err(warning))
}

fn parse(ui: &mut Ui, session: &Session, command: &Command, line: &Canonical) -> CliResult<ArgMatches> {
    let arguments = &line.arguments[..];
    ui.command_line = [&[command.name.to_owned()], arguments].concat();

    let first_error = match parser::parse(parser::of(command), command.name, arguments) {
        Ok(matches) => {
            print_readings(ui, &line.notes)?;
            return Ok(matches);
        }
        Err(e) => e,
    };

    if let Some(after_refusal) = command.after_refusal
        && !session.stops_before_running()
        && let Ok(readable) = parser::parse(parser::of(command).ignore_errors(true), command.name, arguments)
    {
        after_refusal(&readable)?;
    }

    // The documented parser also knows the subcommands that `compat` translates, such as `backup create`.
    let documented = tree::find(command.name).unwrap_or_else(|| parser::of(command));
    let error = match parser::parse(documented.clone(), command.name, arguments) {
        Err(e) if documented.has_subcommands() => e,
        _ => first_error,
    };

    if let Some(option) = parser::unknown_option(&error, &documented) {
        ui.add_hints(related::option_hints(command.name, &documented, &option));
    }

    // `kt groups` implies its verb, so the word may be meant as another.
    let is_verb_implied = !ui.typed_line.iter().any(|word| word.ends_with(command.last_word()));
    if is_verb_implied && let Some(word) = parser::unexpected_word(&error) {
        ui.add_hints(related::verb_hints(command.noun(), &word));
    }

    let message = parser::explain(&error, &documented);
    Err(match parser::missing_words(&error, command) {
        Some(missing) => ui.incomplete(&message, &missing),
        None => CliError::usage(message),
    })
}

fn run_command(ui: &mut Ui, session: &Session, command: &Command, matches: &ArgMatches) -> CliResult {
    let name: Vec<_> = [command.name].into_iter().chain(matches.subcommand_name()).collect();
    session.changes().name_command(name.join(" "));

    (command.run)(ui, session, matches)
}

/// Prints the error of a failed command and flushes its output.
pub(super) fn conclude(ui: &mut Ui, target: Option<Target>, end: CliResult) -> CliResult {
    shutdown::end_if_dropped(ui);

    let session = &ui.session();
    let mut end = report_gaps(ui, session, end);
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
