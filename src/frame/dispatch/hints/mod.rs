//! Says what is wrong with a command line that has been refused, and what was probably meant. Nothing here runs otherwise.
//!
//! `guesses` suggests a whole command line, also for one of another tool. `related` searches the descriptions of all
//! options and commands, and the manual, for the words of an unknown one.

mod foreign_commands;
mod foreign_options;
pub mod guesses;
mod related;
mod related_options;

use clap::error::ErrorKind;
use clap::{Arg, Command};
use itertools::Itertools as _;

use super::arrange::Line;
use super::mistake::Mistake;
use super::registry::{self, Target};
use super::tokens::{self, Given};
use super::{parser, tree};
use crate::args::kind::OptionKind;
use crate::args::spelling::{corrected, corrected_option};
use crate::{CliError, Ui};

/// With more verbs or commands than this, the typed word is too general to tell what was meant.
const MAX_RESULTS: usize = 3;

#[derive(Debug)]
pub struct Explanation {
    pub message: String,
    pub hints: Vec<String>,
}

impl Explanation {
    fn new(message: impl Into<String>, hints: impl IntoIterator<Item = String>) -> Self {
        Self {
            message: message.into(),
            hints: hints.into_iter().collect(),
        }
    }

    pub(super) fn into_error(self, ui: &Ui) -> CliError {
        ui.add_hints(self.hints);

        CliError::usage(self.message)
    }
}

pub(super) fn unknown_command(word: &str) -> Explanation {
    if word.starts_with('-') {
        return Explanation::new(format!("{word} must come after a command; try 'kt topics {word}'"), []);
    }

    let longer = commands_starting_with(word);
    match closest_command(word) {
        Some(closest) => Explanation::new(
            format!("there is no command '{word}'; did you mean 'kt {closest}'?"),
            [],
        ),
        None if longer.is_empty() => Explanation::new(
            format!("there is no command '{word}'; see 'kt --help'"),
            related::command_hint(word),
        ),
        None => Explanation::new(
            format!(
                "there is no command '{word}'; write it in full: {}",
                longer.join(" or ")
            ),
            [],
        ),
    }
}

fn commands_starting_with(word: &str) -> Vec<&'static str> {
    let names = registry::listed().into_iter().map(Target::name);

    names
        .filter(|name| name.starts_with(word) && !name.contains(' '))
        .sorted()
        .collect()
}

/// `None` also for the start of several names, which is no typo.
fn closest_command(word: &str) -> Option<&'static str> {
    match commands_starting_with(word)[..] {
        [] => {
            corrected(word, registry::listed().into_iter().map(Target::name)).or_else(|| related::command_named(word))
        }
        [only] => Some(only),
        _ => None,
    }
}

pub(super) fn mistake(line: &Line, words: &[String], mistake: &Mistake) -> Explanation {
    let mut hints = match mistake {
        Mistake::NoVerb(_) => related::missing_verb_hints(line),
        Mistake::UnknownVerb { word, .. } => related::verb_hints(line.name, word),
        _ => Vec::new(),
    };

    if let Mistake::UnknownVerb { word, .. } = mistake
        && hints.is_empty()
    {
        hints.extend(guesses::with_verb_as_name(words).map(|line| format!("If '{word}' is a name: {line}")));
    }
    Explanation::new(mistake.to_string(), hints)
}

pub(super) fn refused_by_clap(line: &Line, typed: &[String], error: &clap::Error) -> Explanation {
    if let Some(unknown) = line.options().find(|option| option.long.is_none())
        && error.kind() == ErrorKind::UnknownArgument
    {
        return unknown_option(line, unknown);
    }

    // `kt groups` implies its verb, so the word may be meant as another.
    let is_implied = line
        .verb
        .as_ref()
        .is_some_and(|verb| !typed.iter().any(|word| word.ends_with(&verb.name)));
    let word = parser::unexpected_word(error).filter(|_| is_implied);

    let hints = word.into_iter().flat_map(|word| related::verb_hints(line.name, &word));
    Explanation::new(parser::explain(error), hints)
}

pub(super) fn unknown_option(line: &Line, option: &Given) -> Explanation {
    let spelling = option.spelling.as_str();
    let name = line.path().join(" ");

    if let Some(message) = foreign_options::explain(line, spelling) {
        return Explanation::new(message, []);
    }

    let owners = line.node.get_subcommands().filter(|verb| has_option(verb, spelling));
    let belongs_to: Vec<_> = owners.map(|verb| verb.get_name().to_owned()).collect();
    if let Some(verb) = line.verb.as_ref().filter(|_| !belongs_to.is_empty()) {
        let mistake = Mistake::OptionOfOtherVerb {
            option: spelling.to_owned(),
            verb: verb.name.clone(),
            belongs_to,
        };
        return Explanation::new(mistake.to_string(), []);
    }

    let message = format!("there is no option {spelling}");
    let mut explanation = match &nearest_options(line, spelling)[..] {
        [] => Explanation::new(message, related_options::option_hints(&name, &line.levels(), spelling)),
        nearest => Explanation::new(format!("{message}; did you mean --{}?", nearest.join(" or --")), []),
    };
    explanation.hints.extend(in_other_commands(spelling));
    explanation
}

/// Aliases do not count, because the same word means different things in different commands.
fn has_option(command: &Command, spelling: &str) -> bool {
    let is_named = |arg: &Arg| spelling.len() == 2 || arg.get_long() == spelling.strip_prefix("--");

    tokens::find(&[command], spelling).is_some_and(|arg| is_named(arg) && arg.get() != Some(&OptionKind::Ignored))
}

/// The options that begin with an unknown one, or else the one that it is a typo of. Without a verb, actions count, too.
fn nearest_options(line: &Line, spelling: &str) -> Vec<String> {
    let Some(typed) = spelling.strip_prefix("--").filter(|typed| !typed.is_empty()) else {
        return Vec::new();
    };

    let actions = line.node.get_subcommands().filter_map(Command::get_long_flag);
    let options = line.levels().into_iter().flat_map(Command::get_arguments);
    let names = options.filter(|arg| !arg.is_hide_set()).filter_map(Arg::get_long);
    let names: Vec<_> = actions.filter(|_| line.verb.is_none()).chain(names).unique().collect();

    let mut nearest: Vec<_> = names.iter().copied().filter(|name| name.starts_with(typed)).collect();
    if nearest.is_empty() {
        nearest.extend(corrected_option(typed, names.into_iter()));
    }
    nearest.into_iter().map(str::to_owned).collect()
}

fn in_other_commands(spelling: &str) -> Option<String> {
    // A letter stands for too many things.
    if spelling.len() <= 2 {
        return None;
    }

    let root = tree::sorted(tree::all());
    let mut owners = Vec::new();

    for node in root.get_subcommands().sorted_by_key(|node| node.get_display_order()) {
        let verb = node.get_subcommands().find(|verb| has_option(verb, spelling));

        if has_option(node, spelling) {
            owners.push(node.get_name().to_owned());
        } else if let Some(verb) = verb {
            owners.push(format!("{} {}", node.get_name(), verb.get_name()));
        }
    }

    owners.truncate(MAX_RESULTS);
    (!owners.is_empty()).then(|| format!("{spelling} is an option of 'kt {}'.", owners.join("' and 'kt ")))
}
