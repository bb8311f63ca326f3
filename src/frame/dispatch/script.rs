//! Runs a script with Kafka's parser: under its own name, or under `kt` if no clap command replaces it.

use super::mistake::Mistake;
use super::tokens::Token;
use super::{arrange, hints, line};
use crate::args::kind::OptionKind;
use crate::args::opts::{self, Opt, OptError, PROPERTY, Parsed};
use crate::args::tool::{Grammar, KAFKA_VERSION, Line, Tool};
use crate::args::{common, help};
use crate::cluster::Session;
use crate::process::{runtime, shutdown};
use crate::ui::Format;
use crate::{CliError, CliResult, Invocation, Ui};

/// The options in which an empty value would select nothing, or everything.
const NAMES: [&str; 6] = [
    "application-id",
    "context",
    "group",
    "topic",
    "topic-list",
    "transactional-id",
];

/// These name a part of what `delete` deletes. If it ignored them, it would delete more than its user means.
const NARROWING: [&str; 6] = [
    "delete-internal-topic",
    "input-topic",
    "interval",
    "match",
    "metrics",
    "topic",
];

pub(super) fn run_under_kt(ui: &mut Ui, session: &Session, tool: &'static Tool, mut line: arrange::Line) -> CliResult {
    // Kafka's parser might take it for an abbreviation.
    if let Some(unknown) = line.options().find(|option| option.long.is_none())
        && super::help::covers(&line)
    {
        return Err(hints::unknown_option(&line, unknown).into_error(ui));
    }

    let ignored = check_options(tool, &line).map_err(|mistake| CliError::usage(mistake.to_string()))?;
    let words = words_for_kafka(ui, tool, &mut line);
    line::print_readings(ui, &line.notes)?;
    run(ui, session, tool, words)?;

    // The script's own checks may have refused them.
    for long in ignored {
        ui.print_err(&format!(
            "warning: --{long} has no effect on 'kt {}'",
            line.path().join(" ")
        ))?;
    }
    Ok(())
}

/// Kafka's parsers take any option with any action. Returns those that this action ignores.
fn check_options(tool: &Tool, line: &arrange::Line) -> Result<Vec<String>, Mistake> {
    let verb = line.verb.as_ref().map(|verb| verb.name.as_str());
    let mut ignored = Vec::new();

    for option in line.options() {
        let long = option.long.as_deref().unwrap_or_default();
        if NAMES.contains(&long) && option.value.as_ref().is_some_and(|value| value.trim().is_empty()) {
            return Err(Mistake::EmptyName(long.to_owned()));
        }

        let scope = tool.scopes.iter().find(|(options, _)| options.contains(&long));
        match (scope, verb) {
            (Some((_, verbs)), Some(verb)) if verbs.contains(&verb) => {}
            (Some((_, verbs)), Some(verb @ "delete")) if NARROWING.contains(&long) => {
                return Err(Mistake::OptionOfOtherVerb {
                    option: format!("--{long}"),
                    verb: verb.to_owned(),
                    belongs_to: verbs.iter().map(|verb| (*verb).to_owned()).collect(),
                });
            }
            (Some(_), Some(_)) => ignored.push(long.to_owned()),
            (None, _) | (_, None) => {}
        }
    }
    Ok(ignored)
}

/// Spells the line as Kafka's parser expects it, which takes no words without dashes, and may lack `-X`.
pub fn words_for_kafka(ui: &mut Ui, tool: &Tool, line: &mut arrange::Line) -> Vec<String> {
    let has_own_parser = matches!(tool.grammar, Grammar::Own);
    let lacks_property = has_own_parser || !tool.opts.contains(PROPERTY);
    let subject = line.subject();

    for token in std::mem::take(&mut line.tokens) {
        let token = match (token, &subject) {
            // `@FILE` stands for more arguments.
            (Token::Word(word), Some(subject)) if !word.starts_with('@') => Token::option(subject, Some(word)),
            (token, _) => token,
        };
        let Some(option) = token.as_option() else {
            line.tokens.push(token);
            continue;
        };

        let kind = line.kind(option);
        let earlier = line.tokens.iter_mut().find(|earlier| earlier.long() == token.long());
        match (kind, earlier, &option.value) {
            (_, _, Some(pair)) if lacks_property && token.long() == Some(PROPERTY.name) => {
                ui.common.set(PROPERTY, Some(pair.clone()));
            }
            (Some(OptionKind::List(separator)), Some(Token::Option(earlier)), Some(value)) => {
                earlier.value.get_or_insert_default().extend([separator, value]);
            }
            _ => line.tokens.push(token),
        }
    }

    let dashes = if has_own_parser { "" } else { "--" };
    let verb = line.verb.iter().map(|verb| format!("{dashes}{}", verb.name));
    verb.chain(line.arguments()).collect()
}

pub(super) fn run(ui: &mut Ui, session: &Session, tool: &'static Tool, words: Vec<String>) -> CliResult {
    kt_java::output::Output::check_variable().map_err(CliError::failed)?;
    let mut words = match tool.grammar {
        Grammar::JoptSimpleRewritten(rewrite) => rewrite(ui, words)?,
        _ => words,
    };
    let options = match tool.grammar {
        Grammar::Own => {
            if ui.dialect().has_extensions() {
                let taken = common::take(&mut words).map_err(|e| CliError::usage(plain_error(&e)))?;
                common::add(&mut ui.common, &taken);
            }
            Parsed::default()
        }
        Grammar::JoptSimple | Grammar::JoptSimpleWithPrefix(_) | Grammar::JoptSimpleRewritten(_) => {
            let read = opts::parse(tool.opts, ui.invocation, &words);
            let mut p = read.map_err(|e| CliError::Usage {
                message: match tool.grammar {
                    Grammar::JoptSimpleWithPrefix(prefix) => format!("{prefix}{e}"),
                    _ => e.to_string(),
                },
                plain: Some(plain_error(&e)),
                help: tool.help_after_error,
            })?;
            if words.is_empty() && !ui.dialect().has_extensions() {
                let message = tool.about_without_args.unwrap_or(tool.about).to_owned();
                return Err(CliError::usage_with_help(message));
            }
            if p.has(opts::NO_PAGER) {
                ui.disable_pager();
            }
            if p.has(opts::HELP) {
                return print_help(ui, tool);
            }
            if p.has(opts::VERSION) {
                match kt_java::output::chosen().filter(|release| release.line() < (4, 3)) {
                    Some(older) => writeln!(ui.out(), "{older}")?,
                    None => writeln!(ui.out(), "{KAFKA_VERSION}")?,
                }
                return Ok(());
            }
            if ui.dialect().has_extensions() {
                if let Some(word) = p.positional.first().filter(|_| !tool.reads_words) {
                    return Err(CliError::usage(format!("unexpected argument '{word}'")));
                }
                common::add(&mut ui.common, &p);
            } else {
                // Kafka's scripts ignore words without dashes.
                p.positional.clear();
            }
            if let Some(format) = p
                .value(opts::OUTPUT)
                .map_err(CliError::from)?
                .filter(|_| ui.dialect().has_extensions())
            {
                ui.set_format(format)?;
            }
            p
        }
    };
    apply_jq(ui, tool, &options, &mut words)?;
    let verb = tool.verbs.iter().find(|verb| options.has(verb)).map(|verb| verb.name);
    let verb = verb.or_else(|| {
        tool.commands
            .iter()
            .map(|c| c.name)
            .find(|name| words.iter().any(|word| word == name))
    });

    if session.stops_before_running() {
        return Ok(());
    }

    session
        .changes()
        .name_command([tool.names[0]].into_iter().chain(verb).collect::<Vec<_>>().join(" "));
    runtime::block_on(shutdown::interruptible((tool.run)(
        ui,
        session,
        Line { tool, words, options },
    )))?
}

/// With `--jq`, a tool prints JSON as if `-o` had asked for it: a line for each record, or else one array.
fn apply_jq(ui: &mut Ui, tool: &Tool, options: &Parsed, words: &mut Vec<String>) -> CliResult {
    let Some(expression) = ui.common.value(opts::JQ)?.map(str::to_owned) else {
        return Ok(());
    };
    let prints_events = tool.script.starts_with("kafka-verifiable-");
    if tool.shapes.is_empty() && !prints_events {
        return Err(CliError::usage(format!(
            "--jq reads JSON, which 'kt {}' does not print",
            tool.names[0]
        )));
    }
    options.forbid(opts::JQ, &[&Opt::value("format", "")])?;

    let prints_records = tool.names[0].starts_with("console-");
    let (format, name) = if prints_records {
        (Format::Jsonl, "jsonl")
    } else {
        (Format::Json, "json")
    };
    let has_format = words.iter().any(|word| word == "-o" || word.starts_with("--output"));
    if matches!(tool.grammar, Grammar::Own) && !has_format && !prints_events {
        words.extend(["--output", name].map(str::to_owned));
    }
    ui.set_jq(&expression, format)
}

/// A parse error in plain words.
fn plain_error(e: &OptError) -> String {
    match e {
        OptError::MissingArgument(name) => format!("--{name} needs a value"),
        OptError::Multiple(name) => format!("--{name} can be given only once"),
        other => other.to_string(),
    }
}

/// Prints the help. As a script, prints it to stderr and exits 1, like Kafka's.
pub fn print_help(ui: &mut Ui, tool: &Tool) -> CliResult {
    match ui.invocation {
        Invocation::Script => {
            help::write(ui.err(), tool, Invocation::Script)?;
            Err(CliError::Exit(1))
        }
        Invocation::Kt => ui.paged(|ui| Ok(help::write(ui.out(), tool, Invocation::Kt)?)),
    }
}
