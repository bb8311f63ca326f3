//! Finds the options, client properties and topic configs that an unknown option may stand for.

use clap::{Arg, Command};
use itertools::Itertools;
use kt_client::config_def::{self, Client};

use super::MAX_RESULTS;
use super::related::{Query, words_of};
use crate::args::configs::{EntityType, names_for};
use crate::dispatch::{aliases, tokens, tree};

const MAX_SETTINGS: usize = 2;

/// Hints for an option that the command `name` lacks. `typed` has its dashes.
pub(super) fn option_hints(name: &str, levels: &[&Command], typed: &str) -> Vec<String> {
    let Some(long) = typed.strip_prefix("--") else {
        let mut spellings = aliases::spellings_of(typed).iter();
        let section = spellings.find_map(|spelling| Query::new(spelling).in_page_of(name));
        return section.into_iter().collect();
    };
    let query = Query::new(long);

    // Every command has the global options, so a word in their descriptions is a coincidence.
    let is_relevant = |arg: &&Arg| !tree::is_global(arg) || query.terms_in(long_of(arg)) > 0;
    let options = levels.iter().flat_map(|level| visible_options(level));
    let options: Vec<_> = options.filter(is_relevant).unique_by(|arg| arg.get_id()).collect();

    let mut found = with_all_terms(&options, &query);
    let settings = settings(name, levels, &query);
    if found.is_empty() {
        found = with_initials(&options, long);
    }
    if found.is_empty() && settings.is_empty() {
        return uncertain_hints(name, levels, &options, &query);
    }
    if found.is_empty() {
        found = without_last_word(&options, long);
    }

    // A word in a name counts for more than one in a description.
    let is_named = found.iter().any(|arg| query.terms_in(long_of(arg)) > 0);
    let described: Vec<_> = found.into_iter().take(MAX_RESULTS).map(describe).collect();
    match is_named {
        true => [described, settings].concat(),
        false => [settings, described].concat(),
    }
}

/// For when nothing in this command has all the typed words.
fn uncertain_hints(name: &str, levels: &[&Command], options: &[&Arg], query: &Query) -> Vec<String> {
    let mut hints: Vec<_> = levels
        .last()
        .and_then(|noun| in_other_verb(noun, query))
        .into_iter()
        .collect();
    if hints.is_empty() {
        let similar = with_some_terms(options, query).into_iter().take(MAX_RESULTS);
        hints.extend(similar.map(|arg| format!("Similar: {}", describe(arg))));
    }

    hints.extend(query.in_page_of(name));
    hints
}

/// The options of a noun's verbs that are named like an unknown verb: `describe --members` for `members`.
pub(super) fn of_verbs(noun: &Command, query: &Query) -> Vec<String> {
    let mut hints = Vec::new();

    for verb in noun.get_subcommands() {
        let named = visible_options(verb).filter(|arg| words_of(long_of(arg)).eq(&query.words));
        hints.extend(named.map(|arg| format!("kt {} {} {}", noun.get_name(), verb.get_name(), describe(arg))));
    }

    hints.truncate(MAX_RESULTS);
    hints
}

fn visible_options(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|arg| !arg.is_hide_set())
}

/// Empty for an argument that is no option.
fn long_of(arg: &Arg) -> &str {
    arg.get_long().unwrap_or_default()
}

/// `--config KEY=VALUE: A config, such as retention.ms=7d`
fn describe(arg: &Arg) -> String {
    let value_name = arg.get_value_names().and_then(<[_]>::first);
    let value = match value_name {
        Some(name) if arg.get_action().takes_values() => format!(" {name}"),
        _ => String::new(),
    };
    let description = arg.get_help().map(ToString::to_string).unwrap_or_default();

    match arg.get_long() {
        Some(long) => format!("--{long}{value}: {description}"),
        None => format!("The argument{value}: {description}"),
    }
}

fn with_all_terms<'a>(options: &[&'a Arg], query: &Query) -> Vec<&'a Arg> {
    let typed = query.words.join(" ");
    let answering = options
        .iter()
        .copied()
        .filter(|arg| query.is_answered_by(&describe(arg)));

    answering.max_set_by_key(|arg| {
        let name = long_of(arg);
        let has_phrase = words_of(&describe(arg)).join(" ").to_lowercase().contains(&typed);

        (query.terms_in(name), query.words_in(name), has_phrase)
    })
}

/// `--rf` for `--replication-factor`.
fn with_initials<'a>(options: &[&'a Arg], typed: &str) -> Vec<&'a Arg> {
    let has_initials = |arg: &&Arg| {
        let initials = words_of(long_of(arg)).filter_map(|word| word.chars().next());
        typed.len() > 1 && initials.eq(typed.chars())
    };

    options.iter().copied().filter(has_initials).collect()
}

/// `--group` for `--group-id`.
fn without_last_word<'a>(options: &[&'a Arg], typed: &str) -> Vec<&'a Arg> {
    let is_start = |arg: &&Arg| typed.rsplit_once('-').is_some_and(|(start, _)| start == long_of(arg));

    options.iter().copied().filter(is_start).collect()
}

/// The options that have a term in their name, and lack at most one other. The last typed word is usually the subject,
/// as in `--show-keys` and `--message-size`.
fn with_some_terms<'a>(options: &[&'a Arg], query: &Query) -> Vec<&'a Arg> {
    let subject = Query::new(query.words.last().map_or("", String::as_str));
    let is_close =
        |arg: &&Arg| query.terms_in(long_of(arg)) > 0 && query.terms_in(&describe(arg)) + 1 >= query.terms.len();

    options.iter().copied().filter(is_close).max_set_by_key(|arg| {
        let name = long_of(arg);
        (
            subject.terms_in(name),
            query.words_in(name),
            query.terms_in(&describe(arg)),
        )
    })
}

/// The client properties or topic configs that have all terms in their names, and how to set them.
fn settings(name: &str, levels: &[&Command], query: &Query) -> Vec<String> {
    let client = match name.rsplit([' ', '-']).next() {
        Some("produce" | "producer") => Some(Client::PRODUCER),
        Some("consume" | "consumer") => Some(Client::CONSUMER),
        _ => None,
    };
    let config_option = ["add-config", "config"].into_iter().find(|long| {
        tokens::find(levels, &format!("--{long}")).is_some_and(|arg| arg.get_long() == Some(long) && !arg.is_hide_set())
    });

    let (option, kind, mut keys) = match (client, config_option, name.split(' ').next()) {
        (Some(client), ..) => ("-X".to_owned(), "client property", config_def::names_of(client)),
        (_, Some(long), Some("topics" | "configs")) => {
            let keys = names_for(EntityType::Topics).collect();
            (format!("--{long}"), "topic config", keys)
        }
        _ => return Vec::new(),
    };

    // One word of a long name says too little, as `token` does of `sasl.oauthbearer.token.endpoint.url`.
    keys.retain(|key| query.is_answered_by(key) && words_of(key).count() <= query.terms.len() + 2);
    let shortest = keys.into_iter().min_set_by_key(|key| words_of(key).count());

    let hints = shortest
        .iter()
        .map(|key| format!("{option} {key}=VALUE: Set this {kind}"));
    hints.take(MAX_SETTINGS).collect()
}

fn in_other_verb(noun: &Command, query: &Query) -> Option<String> {
    noun.get_subcommands().find_map(|verb| {
        let mut longs = visible_options(verb).map(long_of);
        let long = longs.find(|long| Query::new(long).terms == query.terms && !query.terms.is_empty())?;

        Some(format!(
            "--{long} is an option of 'kt {} {}'.",
            noun.get_name(),
            verb.get_name()
        ))
    })
}
