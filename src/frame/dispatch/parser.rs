//! Runs clap on the arguments of a command, and words its errors.

use std::error::Error as _;

use clap::ArgMatches;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::arrange::Line;
use crate::args::argv;
use crate::args::values::InvalidValue;
use crate::definition::Command;

/// The command's node, and the words that it gets.
pub fn input(command: &Command, line: &Line) -> (clap::Command, Vec<String>) {
    if command.name == line.name {
        return (line.node.clone(), [&line.path()[1..], &line.arguments()].concat());
    }

    let is_kafka_form = line.verb.as_ref().is_some_and(|verb| verb.as_option.is_some());
    let flags = command.flags_of_kafka_form.iter().filter(|_| is_kafka_form);
    let arguments = flags.map(|flag| (*flag).to_owned()).chain(line.arguments());

    (line.levels()[0].clone(), arguments.collect())
}

/// Also hides the secrets among the arguments from the list of processes.
pub fn parse(parser: clap::Command, name: &str, arguments: &[String]) -> Result<ArgMatches, clap::Error> {
    let mut parser = parser.bin_name(format!("kt {name}")).no_binary_name(true);
    let matches = parser.try_get_matches_from_mut(arguments)?;

    argv::hide_declared(&parser, &matches);
    Ok(matches)
}

/// What is wrong, in the words that the scripts' parsers use under `kt`.
pub(super) fn explain(error: &clap::Error) -> String {
    let argument = context(error, ContextKind::InvalidArg).unwrap_or_default();
    let name = short_name(&argument);
    let value = context(error, ContextKind::InvalidValue);

    match error.source().and_then(|cause| cause.downcast_ref()) {
        Some(InvalidValue::Expected(what)) => {
            return format!("{name} takes {what}, not '{}'", value.unwrap_or_default());
        }
        Some(why @ (InvalidValue::Time(_) | InvalidValue::NoUnit(_) | InvalidValue::Stdout)) => {
            return format!("{name}: {why}");
        }
        Some(InvalidValue::OutOfRange) | None => {}
    }

    match error.kind() {
        ErrorKind::UnknownArgument => format!("unexpected argument '{argument}'"),
        ErrorKind::InvalidValue if value.as_deref() == Some("") => format!("{name} needs a value"),
        ErrorKind::ArgumentConflict => match &strings(error, ContextKind::PriorArg)[..] {
            [other, ..] if *other == argument => format!("{name} can be given only once"),
            [other, ..] => format!("{name} cannot be used with {}", short_name(other)),
            [] => without_usage(error),
        },
        ErrorKind::MissingRequiredArgument => {
            let lines = strings(error, ContextKind::InvalidArg);
            lines
                .iter()
                .map(|missing| say_missing(missing))
                .collect::<Vec<_>>()
                .join("\n")
        }
        _ => without_usage(error),
    }
}

/// A word that the parser has no place for.
pub(super) fn unexpected_word(error: &clap::Error) -> Option<String> {
    let argument = context(error, ContextKind::InvalidArg)?;

    (error.kind() == ErrorKind::UnknownArgument && !argument.starts_with('-')).then_some(argument)
}

/// The words that would complete the command line. `None` if something else is wrong with it.
pub(super) fn missing_words(error: &clap::Error, command: &Command) -> Option<String> {
    if error.kind() != ErrorKind::MissingRequiredArgument {
        return None;
    }

    let missing = strings(error, ContextKind::InvalidArg);
    let words = missing
        .iter()
        .map(|usage| as_in_examples(command, &alternatives(usage)));
    Some(words.collect::<Vec<_>>().join(" "))
}

/// The first alternative that one of the command's examples has, with the value from there.
fn as_in_examples(command: &Command, alternatives: &[String]) -> String {
    // A name from an example could exist in the user's cluster, so a word stays a placeholder.
    if let Some(word) = alternatives.iter().find(|usage| !usage.starts_with('-')) {
        return word.clone();
    }

    for (example, _) in command.examples {
        let words: Vec<_> = example.split(' ').collect();
        for usage in alternatives {
            let Some(at) = words.iter().position(|word| *word == short_name(usage)) else {
                continue;
            };

            // So does a value that decides what is deleted or granted.
            let is_name = ["TOPIC", "GROUP", "USER", "PRINCIPAL", "OFFSET", "TIME"]
                .iter()
                .any(|name| usage.contains(name));
            let value = words.get(at + 1).filter(|value| !value.starts_with(['\'', '"']));
            return match value {
                Some(value) if usage.contains(' ') && !is_name => format!("{} {value}", words[at]),
                _ => usage.clone(),
            };
        }
    }
    alternatives.first().cloned().unwrap_or_default()
}

/// `TOPIC` and `--topic TOPIC` from clap's `<TOPIC|--topic <TOPIC>>`.
fn alternatives(usage: &str) -> Vec<String> {
    let bare = usage.replace(['<', '>'], "").replace("...", "");

    bare.split('|').map(str::to_owned).collect()
}

fn say_missing(usage: &str) -> String {
    let alternatives = alternatives(usage);
    let names: Vec<_> = alternatives.iter().map(|usage| short_name(usage)).collect();

    match &names[..] {
        [word, option] if !word.starts_with('-') => {
            format!("{word} is missing; give it as an argument, or with {option}")
        }
        [others @ .., last] if !others.is_empty() => format!("specify {} or {last}", others.join(", ")),
        _ => format!("{} is missing", names.concat()),
    }
}

/// `--partitions` from `--partitions <N>`.
fn short_name(usage: &str) -> &str {
    usage.split(' ').next().unwrap_or_default()
}

fn context(error: &clap::Error, kind: ContextKind) -> Option<String> {
    error.get(kind).map(ToString::to_string)
}

fn strings(error: &clap::Error, kind: ContextKind) -> Vec<String> {
    match error.get(kind) {
        Some(ContextValue::Strings(all)) => all.clone(),
        Some(ContextValue::String(one)) => vec![one.clone()],
        _ => Vec::new(),
    }
}

/// clap's own text: what is wrong, and a tip if there is one.
fn without_usage(error: &clap::Error) -> String {
    let text = error.render().to_string();
    let lines = text
        .lines()
        .take_while(|line| !line.starts_with("Usage:"))
        .map(str::trim);
    let lines: Vec<_> = lines
        .filter(|line| !line.is_empty() && !line.starts_with("For more"))
        .collect();

    lines.join("\n").trim_start_matches("error: ").to_owned()
}
