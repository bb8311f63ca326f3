//! Finds what an unknown option, verb or command is about, by searching names, descriptions and the manual's headings.
//!
//! There is no table of synonyms. To make a guess findable, put its word into a description or a heading.

use clap::Command;

use super::{MAX_RESULTS, related_options};
use crate::dispatch::arrange::Line;
use crate::dispatch::search::{self, terms};
use crate::dispatch::{registry, tokens, tree};

/// These words are in many descriptions, and say nothing about the subject. They only break ties between names.
const FILLERS: [&str; 12] = [
    "all", "as", "at", "by", "from", "is", "no", "not", "on", "only", "this", "use",
];

/// A word of this length also matches the words that begin with it, as `time` matches `timestamp`.
const MIN_PREFIX: usize = 4;

/// The words of an unknown name.
pub(super) struct Query {
    /// As they were typed.
    pub words: Vec<String>,
    /// The stems of the words that are no fillers.
    pub terms: Vec<String>,
}

impl Query {
    pub(super) fn new(typed: &str) -> Self {
        let words: Vec<_> = words_of(typed).map(str::to_lowercase).collect();
        let meaningful = words.iter().filter(|word| !FILLERS.contains(&word.as_str()));

        Self {
            terms: meaningful.flat_map(|word| terms(word)).collect(),
            words,
        }
    }

    /// Counts the terms that occur in a text.
    pub(super) fn terms_in(&self, text: &str) -> usize {
        let found: Vec<_> = terms(text).collect();
        let occurs = |term: &&String| found.iter().any(|other| are_alike(term, other));

        self.terms.iter().filter(occurs).count()
    }

    /// Counts the words of a name that were typed just so.
    pub(super) fn words_in(&self, name: &str) -> usize {
        let same = words_of(name).filter(|word| self.words.iter().any(|typed| typed == word));
        same.count()
    }

    pub(super) fn is_answered_by(&self, text: &str) -> bool {
        !self.terms.is_empty() && self.terms_in(text) == self.terms.len()
    }

    /// The candidates that have all terms, and most of the typed words in their names. `texts` returns a candidate's
    /// name and description.
    fn best<T>(&self, candidates: impl Iterator<Item = T>, texts: impl Fn(&T) -> (&str, String)) -> Vec<T> {
        let mut ranked = Vec::new();

        for candidate in candidates {
            let (name, description) = texts(&candidate);
            if !self.is_answered_by(&format!("{name} {description}")) {
                continue;
            }

            let rank = (self.terms_in(name), self.words_in(name));
            ranked.push((rank, candidate));
        }

        let top = ranked.iter().map(|(rank, _)| *rank).max();
        ranked.retain(|(rank, _)| Some(*rank) == top);
        if ranked.len() > MAX_RESULTS {
            return Vec::new();
        }
        ranked.into_iter().map(|(_, candidate)| candidate).collect()
    }

    /// Points to the first heading that has all terms. With `page`, only that page is searched.
    fn in_manual(&self, page: Option<&str>) -> Option<String> {
        let mut headings = search::headings().filter(|(name, _)| page.is_none_or(|page| page == *name));
        let (page, heading) = headings.find(|(_, heading)| self.is_answered_by(heading))?;

        Some(format!("See '{heading}' in 'kt help {page}'."))
    }

    pub(super) fn in_page_of(&self, command: &str) -> Option<String> {
        self.in_manual(Some(search::page_of(command)?))
    }
}

pub(super) fn words_of(name: &str) -> impl Iterator<Item = &str> {
    name.split(|letter: char| !letter.is_alphanumeric())
        .filter(|word| !word.is_empty())
}

fn are_alike(typed: &str, found: &str) -> bool {
    typed == found || (found.len() >= MIN_PREFIX && typed.starts_with(found))
}

/// Hints for a verb that `noun` lacks.
pub(super) fn verb_hints(noun: &'static str, typed: &str) -> Vec<String> {
    let query = Query::new(typed);

    let node = tree::node(noun);
    let found = query.best(node.get_subcommands(), |verb| (verb.get_name(), summary(verb)));

    let mut hints = related_options::of_verbs(&node, &query);
    hints.extend(found.iter().map(|verb| describe_verb(noun, verb)));
    if found.is_empty() {
        let elsewhere = || Some(format!("{typed} is an action of 'kt {}'.", with_verb(typed)?.noun()));
        hints.extend(query.in_page_of(noun).or_else(elsewhere));
    }
    hints
}

/// Hints for a command line without a verb: the verbs that take all of its options, or else those that an unknown
/// option is about.
pub(super) fn missing_verb_hints(line: &Line) -> Vec<String> {
    if let Some(unknown) = line.options().find(|option| option.long.is_none()) {
        return verb_hints(line.name, unknown.spelling.trim_start_matches('-'));
    }

    let is_global = |option: &&tokens::Given| line.declaration(option).is_some_and(tree::is_global);
    let options: Vec<_> = line.options().filter(|option| !is_global(option)).collect();
    let takes_all = |verb: &&Command| options.iter().all(|option| super::has_option(verb, &option.spelling));

    let fitting = line.node.get_subcommands().filter(takes_all);
    let hints: Vec<_> = fitting.map(|verb| describe_verb(line.name, verb)).collect();
    if hints.len() > MAX_RESULTS || options.is_empty() {
        Vec::new()
    } else {
        hints
    }
}

fn describe_verb(noun: &str, verb: &Command) -> String {
    format!("kt {noun} {}: {}", verb.get_name(), summary(verb))
}

fn summary(verb: &Command) -> String {
    verb.get_about().map(ToString::to_string).unwrap_or_default()
}

/// The only command that has this verb.
fn with_verb(verb: &str) -> Option<&'static crate::definition::Command> {
    let mut owners = registry::commands().filter(|command| command.name == format!("{} {verb}", command.noun()));
    let owner = owners.next()?;

    owners.next().is_none().then_some(owner)
}

/// A hint for an unknown command.
pub(super) fn command_hint(typed: &str) -> Option<String> {
    Query::new(typed).in_manual(None)
}

/// The one command whose name has all typed words, as `topics create` has those of `create-topic`.
pub(super) fn command_named(typed: &str) -> Option<&'static str> {
    let query = Query::new(typed);
    let only_match = |names: Vec<&'static str>| match query.best(names.into_iter(), |name| (name, String::new()))[..] {
        [only] => Some(only),
        _ => None,
    };

    let listed = registry::listed().into_iter().map(registry::Target::name);
    let with_verbs = registry::commands().filter(|command| !command.is_hidden);

    only_match(listed.collect()).or_else(|| only_match(with_verbs.map(|command| command.name).collect()))
}
