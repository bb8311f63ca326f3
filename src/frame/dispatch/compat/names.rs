//! Finds the command that a line names: `kt topic list`, `kt --context prod topics list` and `kt kafka-topics.sh --list`
//! all name `topics`.

use super::{Refusal, released, vocabulary, with_command};
use crate::args::opts::Arity;
use crate::args::spelling::corrected;
use crate::dispatch::run_class;
use crate::dispatch::{registry, related};

/// What the first words of a command line name.
#[derive(Debug)]
pub enum Named {
    /// `kt help`, or no arguments at all.
    Overview,
    OverviewAsJson,
    Version,
    /// A command, a noun or a script, with its arguments as they were typed.
    Command {
        name: &'static str,
        arguments: Vec<String>,
    },
}

pub fn find(words: &[String]) -> Result<Named, Refusal> {
    let words = options_last(words);
    let Some((first, rest)) = words.split_first() else {
        return Ok(Named::Overview);
    };

    match (first.as_str(), rest) {
        ("--help" | "-h", _) | ("help", []) => return Ok(Named::Overview),
        ("help", [json]) if json == "--json" => return Ok(Named::OverviewAsJson),
        ("help", _) => return find(&[rest, &["--help".to_owned()]].concat()),
        ("--version" | "-V" | "version", _) => return Ok(Named::Version),
        // This was short for `log-dirs` before there was a journal.
        ("log", _) if rest.iter().any(|word| word.trim_start_matches('-') == "describe") => {
            return find(&with_command("log-dirs", rest.to_vec()));
        }
        (option, _) if option.starts_with('-') => return Err(Refusal::OptionWithoutCommand(first.clone())),
        _ => {}
    }

    let Some((name, used)) = longest_name(&words) else {
        return find(&with_command(&expand_abbreviation(first)?, rest.to_vec()));
    };
    let arguments = words[used..].to_vec();

    Ok(
        match registry::script(name).map(|tool| run_class::resolve(tool, arguments.clone())) {
            Some((tool, arguments)) => Named::Command {
                name: tool.names[0],
                arguments,
            },
            None => Named::Command { name, arguments },
        },
    )
}

/// Puts the command before the options, and spells it out if it is abbreviated.
pub(in crate::dispatch) fn spell_out(words: &mut [String]) {
    words.clone_from_slice(&options_last(words));

    if !words.is_empty()
        && longest_name(words).is_none()
        && let Ok(name) = expand_abbreviation(&words[0])
    {
        words[0] = name;
    }
}

/// The number of words before the command.
pub(super) fn leading_options(words: &[String]) -> usize {
    let mut count = 0;

    while let Some(option) = words.get(count).filter(|word| word.starts_with('-')) {
        let has_value = vocabulary::arity(option) == Some(Arity::Required);
        count += 1 + usize::from(has_value);
    }
    count
}

/// Moves the options before the command behind it: `--context prod topics` becomes `topics --context prod`.
fn options_last(words: &[String]) -> Vec<String> {
    let command = leading_options(words);
    if command >= words.len() {
        return words.to_vec();
    }

    let (options, rest) = words.split_at(command);
    let name = longest_name(rest).map_or(1, |(_, used)| used);
    [&rest[..name], options, &rest[name..]].concat()
}

/// The name that the first words spell, and the number of those words.
///
/// A verb is a part of the name only if it was released with options of its own, like `groups reset`.
fn longest_name(words: &[String]) -> Option<(&'static str, usize)> {
    if let [noun, verb, ..] = words
        && let Some(name) = registry::canonical_name(&format!("{noun} {verb}"))
        && released::has_entry(name)
    {
        return Some((name, 2));
    }

    registry::canonical_name(words.first()?).map(|name| (name, 1))
}

/// `None` also for the start of several names, which is no typo.
pub(super) fn closest_command(word: &str) -> Option<String> {
    if released::abbreviable_commands()
        .iter()
        .any(|name| name.starts_with(word))
    {
        return None;
    }

    let names = registry::listed().into_iter().map(registry::Target::name);
    let meant = corrected(word, names).or_else(|| related::command_named(word));
    meant.map(str::to_owned)
}

/// The command that an unknown name stands for: the only released one that begins with it.
fn expand_abbreviation(word: &str) -> Result<String, Refusal> {
    let typed = word.to_owned();

    // `kt lo` stays `kt log-dirs`.
    let mut meanings = match vocabulary::noun(word) {
        Some(name) => vec![name.to_owned()],
        None => released::abbreviable_commands()
            .into_iter()
            .filter(|name| name.starts_with(word) && name != "log")
            .collect(),
    };

    // A build without the feature `schemas` lacks some.
    meanings.retain(|name| registry::canonical_name(name).is_some());

    match meanings.len() {
        1 => Ok(meanings.remove(0)),
        0 => Err(match closest_command(word) {
            Some(closest) => Refusal::MistypedCommand { typed, closest },
            None => Refusal::UnknownCommand(typed),
        }),
        _ => Err(Refusal::AmbiguousCommand { typed, meanings }),
    }
}
