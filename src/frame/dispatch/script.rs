//! Runs a script with Kafka's parser: under its own name, or under `kt` if no clap command replaces it.

use crate::args::opts::{self, Arity, Opt, OptError, Parsed};
use crate::args::spelling::corrected;
use crate::args::tool::{Grammar, KAFKA_VERSION, Line, Tool};
use crate::args::{common, help};
use crate::process::{runtime, shutdown};
use crate::ui::Format;
use crate::{CliError, CliResult, Invocation, Ui};

pub(super) fn run(ui: &mut Ui, tool: &'static Tool, words: Vec<String>) -> CliResult {
    kt_java::output::Output::check_variable().map_err(CliError::failed)?;
    let mut words = match tool.grammar {
        Grammar::JoptSimpleRewritten(rewrite) => rewrite(ui, words)?,
        _ => words,
    };
    let options = match tool.grammar {
        Grammar::Own => {
            if ui.dialect().has_extensions() {
                let taken = common::take(&mut words).map_err(|e| CliError::usage(plain_error(tool, &e)))?;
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
                plain: Some(plain_error(tool, &e)),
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
                apply_positional(tool, &mut p)?;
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

    let session = ui.session();
    if session.stops_before_running() {
        return Ok(());
    }

    session
        .changes()
        .name_command([tool.names[0]].into_iter().chain(verb).collect::<Vec<_>>().join(" "));
    runtime::block_on(shutdown::interruptible((tool.run)(ui, Line { tool, words, options })))?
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

/// Reads the words without dashes: an action (`kt topics list`) and what it applies to (`kt topics describe orders`).
/// Kafka's scripts ignore them.
pub fn apply_positional(tool: &Tool, p: &mut Parsed) -> CliResult {
    if tool.reads_words {
        return Ok(());
    }
    let mut words = std::mem::take(&mut p.positional).into_iter().peekable();
    if !tool.verbs.iter().any(|verb| p.has(verb))
        && let Some(verb) = words.peek().and_then(|word| verb_of(tool, word))
    {
        words.next();
        let value = match verb.arity {
            Arity::Required => {
                let missing = || CliError::usage(plain_error(tool, &OptError::MissingArgument(verb.name)));
                Some(words.next().ok_or_else(missing)?)
            }
            Arity::Flag | Arity::Optional => None,
        };
        p.set(verb, value);
    }
    for word in words {
        match tool.subject {
            Some(subject) => p.set(subject, Some(word)),
            None => return Err(CliError::usage(format!("unexpected argument '{word}'"))),
        }
    }
    match tool.verbs {
        [only] if !p.has(only) => p.set(only, None),
        [_, _, ..] if tool.verbs.iter().filter(|verb| p.has(verb)).count() != 1 => {
            return Err(CliError::usage(opts::choose_one(tool.verbs)));
        }
        _ => {}
    }
    Ok(())
}

fn verb_of(tool: &Tool, word: &str) -> Option<&'static Opt> {
    tool.verbs.iter().copied().find(|verb| verb.name == word)
}

/// A parse error in plain words, with the option that was probably meant.
pub fn plain_error(tool: &Tool, e: &OptError) -> String {
    match e {
        OptError::Unrecognized(name) if name.chars().count() == 1 => format!("there is no option -{name}"),
        OptError::Unrecognized(name) => {
            let names = tool.opts.iter().chain(opts::COMMON).map(|o| o.name);
            let hint = corrected(name, names).map(|near| format!("; did you mean --{near}?"));
            format!("there is no option --{name}{}", hint.unwrap_or_default())
        }
        OptError::Ambiguous(name, all) => format!("--{name} could be --{}", all.join(" or --")),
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
