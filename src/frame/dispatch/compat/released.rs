//! Reads `released.txt`, the frozen names of commands and options.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::syntax::{KnownOption, Syntax, Takes};

const TABLE: &str = include_str!("released.txt");

/// The indented lines of an entry, as keys with their words.
type Entry = Vec<(&'static str, &'static str)>;

/// The entries by their names. The registry asks for one of them for each of its commands.
static ENTRIES: LazyLock<HashMap<&'static str, Entry>> = LazyLock::new(|| {
    let mut entries: HashMap<_, Entry> = HashMap::new();
    let mut name = "";

    for line in TABLE.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.strip_prefix("    ") {
            Some(indented) => entries.entry(name).or_default().extend(indented.split_once(':')),
            None => {
                name = line;
                entries.entry(name).or_default();
            }
        }
    }
    entries
});

fn entry(name: &str) -> Option<impl Iterator<Item = (&'static str, &'static str)>> {
    Some(ENTRIES.get(name)?.iter().copied())
}

/// Whether a release had a table of options for this command.
pub(in crate::dispatch) fn has_entry(name: &str) -> bool {
    entry(name).is_some()
}

/// The commands that can be abbreviated. `consume` is not among them, so that `kt consum` stays `kt consumer-groups`.
pub(super) fn abbreviable_commands() -> Vec<String> {
    let lines = entry("kt").into_iter().flatten();

    lines
        .flat_map(|(_, names)| names.split_whitespace())
        .map(|name| name.replace('/', " "))
        .collect()
}

pub fn syntax(name: &str) -> Option<Syntax> {
    let mut syntax = Syntax::named(name);
    syntax.is_released_table = true;

    for (key, words) in entry(name)? {
        let words = words.split_whitespace();

        match key {
            "actions" => syntax.actions.extend(words),
            "options" => syntax.options.extend(words.map(option)),
            verb => syntax.verb_mut(verb).options.extend(words.map(option)),
        }
    }

    for action in syntax.actions.clone() {
        syntax.verb_mut(action);
    }
    Some(syntax)
}

fn option(word: &str) -> KnownOption {
    let (word, letter) = word.split_once('/').unwrap_or((word, ""));
    let (long, takes) = match word.split_once('=') {
        None => (word, Takes::Nothing),
        Some((long, "?")) => (long, Takes::OptionalValue),
        Some((long, "#")) => (long, Takes::OptionalNumber),
        Some((long, "+")) => (long, Takes::SeveralValues),
        Some((long, _)) => (long, Takes::Value),
    };

    KnownOption {
        long: long.to_owned(),
        short: letter.chars().next(),
        takes,
    }
}
