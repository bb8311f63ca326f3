//! Turns a command line that has failed into the one that was probably meant: after a typo, or in the word order of rpk,
//! kafkactl, kaf, kubectl, kcat or Confluent's CLI.

use clap::error::ErrorKind;
use kt_common::words::shell_word;

use super::foreign_commands::rephrase;
use super::foreign_options;
use crate::args::argv::for_shell;
use crate::args::configs::EntityType;
use crate::args::spelling::corrected;
use crate::dispatch::arrange::{self, Line};
use crate::dispatch::line::{Meaning, meaning};
use crate::dispatch::registry::{self, Target};
use crate::dispatch::tokens::{self, Token};
use crate::dispatch::{aliases, parser};

/// After these, a word that is no verb is probably the name of a thing to describe.
const NOUNS_WITH_NAMES: [&str; 11] = [
    "acls",
    "brokers",
    "client-metrics",
    "consumer-groups",
    "dead-letters",
    "groups",
    "quotas",
    "share-groups",
    "streams-groups",
    "topics",
    "users",
];

/// A command line that is ready to paste, unless it has passwords: those are hidden.
pub fn suggest(words: &[String], is_usage_error: bool) -> Option<String> {
    if is_usage_error && let Some(pipeline) = pipe_value(words) {
        return Some(pipeline);
    }

    if let Some(meant) = name_entity_type(words) {
        return Some(for_shell(&meant));
    }

    let meant = match rephrase(words).or_else(|| correct_command(words)) {
        Some(rephrased) => correct_arguments(&rephrased).unwrap_or(rephrased),
        None if is_usage_error => correct_arguments(words).filter(|meant| is_accepted(meant))?,
        None => return None,
    };

    let mut text = for_shell(&meant);
    if let Some(warning) = warn_of_unknown_option(&meant) {
        text = format!("{text}\n{warning}");
    }
    Some(text)
}

pub(super) fn with_command(name: &str, arguments: Vec<String>) -> Vec<String> {
    name.split(' ').map(str::to_owned).chain(arguments).collect()
}

/// The line with its verb first, and with these tokens.
fn with_tokens(line: &Line, tokens: &[Token]) -> Vec<String> {
    let mut words = line.path();
    if let Some(action) = line.verb.as_ref().and_then(|verb| verb.as_option.clone()) {
        words[1] = action;
    }

    [words, tokens::join(tokens)].concat()
}

/// Whether the parser takes a corrected line. It may still lack a word, or have a placeholder for a value.
fn is_accepted(words: &[String]) -> bool {
    let Ok(Meaning::Command(mut line)) = meaning(words) else {
        return false;
    };
    let Target::Command(command) = line.target() else {
        return true;
    };

    // The suggestion names an unknown option.
    line.tokens
        .retain(|token| token.as_option().is_none_or(|option| option.long.is_some()));
    let (node, arguments) = parser::input(command, &line);
    let parsed = node.no_binary_name(true).try_get_matches_from(arguments);

    !parsed.is_err_and(|e| matches!(e.kind(), ErrorKind::UnknownArgument | ErrorKind::ArgumentConflict))
}

/// An option without a translation stays in the suggestion, because without it the command might change more.
fn warn_of_unknown_option(words: &[String]) -> Option<String> {
    let Ok(Meaning::Command(line)) = meaning(words) else {
        return None;
    };
    let unknown = line.options().find(|option| option.long.is_none())?;

    Some(format!(
        "But it has no option {}; see 'kt {} --help'.",
        unknown.spelling,
        line.path().join(" ")
    ))
}

fn position_of(line: &Line, spellings: &[&str]) -> Option<(usize, String)> {
    line.tokens.iter().enumerate().find_map(|(index, token)| {
        let option = token
            .as_option()
            .filter(|option| spellings.contains(&option.spelling.as_str()))?;
        Some((index, option.value.clone()?))
    })
}

fn words_of(line: &Line) -> Vec<(usize, &str)> {
    let words = line.tokens.iter().enumerate().filter_map(|(index, token)| match token {
        Token::Word(word) => Some((index, word.as_str())),
        Token::Option(_) | Token::Rest(_) => None,
    });

    words.collect()
}

/// kafkactl takes a record's value as an option, whereas `kt produce` reads it from stdin.
fn pipe_value(words: &[String]) -> Option<String> {
    let mut line = Line::read(words).filter(|line| line.name == "produce")?;
    let (index, value) = position_of(&line, &["--value"])?;
    line.tokens.remove(index);

    let command = for_shell(&with_tokens(&line, &line.tokens));
    Some(format!(r"printf '%s\n' {} | {command}", shell_word(&value)))
}

/// `topics purge` takes whole topics. With partitions, the command is `delete-records`.
fn purge_partitions(line: &Line) -> Option<Vec<String>> {
    if line.target().name() != "topics purge" {
        return None;
    }

    let (index, partitions) = position_of(line, &["-p", "--partition"])?;
    let mut tokens = line.tokens.clone();
    tokens[index] = Token::option("partition", Some(partitions));
    tokens.push(Token::option("before-offset", Some("-1".to_owned())));

    Some(with_command("delete-records", tokens::join(&tokens)))
}

/// In `topics alter orders 3`, the number is the new partition count, and not a second topic.
fn name_partition_count(line: &Line) -> Option<Vec<String>> {
    let ("topics alter", [_topic, (index, last)]) = (line.target().name(), &words_of(line)[..]) else {
        return None;
    };
    let count: u32 = last.parse().ok()?;

    let mut tokens = line.tokens.clone();
    tokens[*index] = Token::option("partitions", Some(count.to_string()));
    Some(with_tokens(line, &tokens))
}

/// In `configs describe topic orders`, the first name is the type of the second.
fn name_entity_type(words: &[String]) -> Option<Vec<String>> {
    let line = Line::read(words).filter(|line| line.name == "configs" && line.verb.is_some())?;

    let [(index, kind), (next, name), ..] = words_of(&line)[..] else {
        return None;
    };
    let mut types = EntityType::ALL.into_iter();
    let entity_type = types.find(|known| known.option() == kind || known.name() == kind)?;

    // Without a name, as in `configs set users retention.ms=1d`, the word is a topic.
    if name.contains('=') || next != index + 1 {
        return None;
    }

    let mut tokens = line.tokens.clone();
    tokens.splice(
        index..=next,
        [Token::option(entity_type.option(), Some(name.to_owned()))],
    );
    Some(with_tokens(&line, &tokens))
}

/// Whether the command is named as in another tool. The parser's error would only mislead then.
pub(in crate::dispatch) fn is_foreign(words: &[String]) -> bool {
    rephrase(words).is_some()
}

fn correct_command(words: &[String]) -> Option<Vec<String>> {
    let at = arrange::position_of_command(words);
    let typed = words.get(at)?;

    // Without arguments, the error already names the command.
    if words.len() == 1 || registry::canonical_name(typed).is_some() || typed == "help" {
        return None;
    }

    let corrected = with_command(super::closest_command(typed)?, words[at + 1..].to_vec());
    Some([words[..at].to_vec(), corrected].concat())
}

/// The command line that describes what an unknown verb names: `kt topics describe orders` for `kt topics orders`.
pub(super) fn with_verb_as_name(words: &[String]) -> Option<String> {
    let mut line = Line::read(words).filter(|line| line.verb.is_none() && NOUNS_WITH_NAMES.contains(&line.name))?;
    let [(index, word)] = words_of(&line)[..] else {
        return None;
    };
    if !aliases::verbs(word).is_empty() {
        return None;
    }

    let verb = line.node.find_subcommand("describe")?.get_name().to_owned();
    line.tokens.insert(index, Token::Word(verb));

    let meant = with_tokens(&line, &line.tokens);
    is_accepted(&meant).then(|| for_shell(&meant))
}

/// The line with the verb that its first word is the start or a typo of.
fn correct_verb(line: &Line) -> Option<Line> {
    let (index, word) = *words_of(line).first().filter(|_| line.verb.is_none())?;
    let verbs = || line.node.get_subcommands().map(clap::Command::get_name);

    let verb = match verbs().filter(|verb| verb.starts_with(word)).collect::<Vec<_>>()[..] {
        [only] => only,
        _ => corrected(word, verbs())?,
    };

    let mut tokens = line.tokens.clone();
    tokens[index] = Token::Word(verb.to_owned());
    Line::read(&with_tokens(line, &tokens))
}

/// Corrects a mistyped verb and unknown options. `None` if there is nothing to correct.
fn correct_arguments(words: &[String]) -> Option<Vec<String>> {
    let line = Line::read(words)?;
    if let Some(other_command) = purge_partitions(&line).or_else(|| name_partition_count(&line)) {
        return Some(other_command);
    }

    if line.name == "cluster" && line.verb.is_none() && words_of(&line).is_empty() {
        return Some(with_command("cluster describe", tokens::join(&line.tokens)));
    }

    let with_other_verb = correct_verb(&line);
    let mut is_corrected = with_other_verb.is_some();
    let line = with_other_verb.unwrap_or(line);

    let mut tokens = Vec::new();
    for token in &line.tokens {
        let replacement = foreign_options::correct(&line, token);
        is_corrected |= replacement.is_some();
        tokens.extend(replacement.unwrap_or_else(|| vec![token.clone()]));
    }
    is_corrected.then(|| with_tokens(&line, &tokens))
}
