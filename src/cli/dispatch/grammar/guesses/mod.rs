//! Turns a command line that has failed into the one that was probably meant: after a typo, or in the word order of rpk,
//! kafkactl, kaf, kubectl, kcat or Confluent's CLI.

mod options;
mod phrases;

use kt_ops::words::shell_word;

use self::phrases::{command_name, rephrase};
use super::tokens::{self, Token};
use super::{Line, vocabulary, with_command};
use crate::args::argv::client_secret_at;
use crate::args::spelling::closest;
use crate::dispatch::lookup;

/// A command line that is ready to paste, unless it has passwords: those are hidden.
pub(in crate::dispatch) fn suggest(words: &[String], is_usage_error: bool) -> Option<String> {
    if is_usage_error && let Some(pipeline) = pipe_value(words) {
        return Some(pipeline);
    }

    let meant = match rephrase(words).or_else(|| correct_command(words)) {
        Some(rephrased) => correct_arguments(&rephrased).unwrap_or(rephrased),
        None if is_usage_error => correct_arguments(words)?,
        None => return None,
    };

    let mut text = for_shell(&meant);
    if let Some(warning) = warn_of_unknown_option(&meant) {
        text = format!("{text}\n{warning}");
    }
    Some(text)
}

/// An option without a translation stays in the suggestion, because without it the command might change more.
fn warn_of_unknown_option(words: &[String]) -> Option<String> {
    let (command, _) = super::resolve(words).ok()?;
    let mut line = Line::of(&command)?;
    line.translate_verb();

    let name = &line.syntax.name;
    line.tokens.iter().find_map(|token| match token {
        Token::Option(option) if option.long.is_none() => Some(format!(
            "But it has no option {}; see 'kt {name} --help'.",
            option.spelling
        )),
        _ => None,
    })
}

fn for_shell(words: &[String]) -> String {
    let mut line = "kt".to_owned();
    let mut previous = "";
    for word in words {
        line.push(' ');
        if may_be_secret(previous, word) {
            line += "HIDDEN";
        } else {
            line += &shell_word(word);
        }
        previous = word;
    }
    line
}

/// kafkactl takes a record's value as an option, whereas `kt produce` reads it from stdin.
fn pipe_value(words: &[String]) -> Option<String> {
    let line = Line::of(&lookup::find(words).ok()?)?;
    if line.syntax.name != "produce" {
        return None;
    }

    let (index, value) = line.tokens.iter().enumerate().find_map(|(index, token)| match token {
        Token::Option(option) if option.spelling == "--value" => Some((index, option.value.as_deref()?)),
        _ => None,
    })?;

    let command = for_shell(&with_command("produce", line.without(index)));
    Some(format!(r"printf '%s\n' {} | {command}", shell_word(value)))
}

/// `topics purge` takes whole topics. With partitions, the command is `delete-records`.
fn purge_partitions(line: &Line) -> Option<Vec<String>> {
    let (verb_index, verb) = line.verb()?;
    if line.syntax.name != "topics" || verb != "purge" {
        return None;
    }

    let mut tokens = line.tokens.clone();
    tokens.remove(verb_index);
    let (index, partitions) = tokens.iter().enumerate().find_map(|(index, token)| match token {
        Token::Option(option) if ["-p", "--partition"].contains(&option.spelling.as_str()) => {
            Some((index, option.value.clone()?))
        }
        _ => None,
    })?;

    tokens[index] = Token::option("partition", Some(partitions));
    tokens.push(Token::option("before-offset", Some("-1".to_owned())));
    Some(with_command("delete-records", tokens::join(tokens)))
}

fn may_be_secret(previous: &str, word: &str) -> bool {
    const MARKS: [&str; 8] = [
        "pass",
        "secret",
        "token",
        "jaas",
        "hmac",
        "scram",
        "user.info",
        "--sasl",
    ];

    let is_marked = |name: &str| MARKS.iter().any(|mark| name.to_lowercase().contains(mark));
    let (names, _) = word.rsplit_once('=').unwrap_or_default();
    let has_login = word.contains("://") && word.contains('@');

    (previous.starts_with('-') && is_marked(previous))
        || is_marked(names)
        || has_login
        || client_secret_at("X", word.trim_start_matches("-X")).is_some()
}

/// Whether the command is named as in another tool. The parser's error would only mislead then.
pub(in crate::dispatch) fn is_foreign(words: &[String]) -> bool {
    rephrase(words).is_some()
}

fn correct_command(words: &[String]) -> Option<Vec<String>> {
    let at = lookup::leading_options(words);
    let typed = words.get(at)?;

    // Without arguments, the error already names the command.
    if words.len() == 1 || command_name(typed).is_some() || typed == "help" {
        return None;
    }
    Some(
        [
            words[..at].to_vec(),
            with_command(&lookup::closest_command(typed)?, words[at + 1..].to_vec()),
        ]
        .concat(),
    )
}

/// Corrects a mistyped verb and unknown options. `None` if there is nothing to correct.
fn correct_arguments(words: &[String]) -> Option<Vec<String>> {
    let mut line = Line::of(&lookup::find(words).ok()?)?;
    if let Some(other_command) = line.redirect() {
        return correct_arguments(&other_command);
    }
    if let Some(other_command) = purge_partitions(&line) {
        return Some(other_command);
    }

    // The parser's list of actions has only those of Kafka's script.
    if line.syntax.name == "cluster" && tokens::first_word(&line.tokens).is_none() {
        return Some(with_command("cluster describe", tokens::join(line.tokens)));
    }

    let mut is_corrected = false;
    if line.verb().is_none()
        && !line.has_verb_with_dashes()
        && let Some((index, word)) = tokens::first_word(&line.tokens)
    {
        if let Some(verb) = closest(&word, line.syntax.verbs.iter().map(|verb| verb.name.as_str())) {
            line.tokens[index] = Token::Word(verb.to_owned());
            is_corrected = true;
        } else if let Some(verb) = ["describe", "list"].into_iter().find(|verb| line.syntax.has_verb(verb))
            && (line.syntax.name == "groups" || line.tool.is_some_and(|tool| tool.subject.is_some()))
            && vocabulary::verbs(&word).is_empty()
            && tokens::first_word(&line.tokens[index + 1..]).is_none()
        {
            line.tokens.insert(index, Token::Word(verb.to_owned()));
            is_corrected = true;
        }
    }
    line.translate_verb();

    let mut corrected = Vec::new();
    for token in &line.tokens {
        let replacement = options::correct(&line, token);
        is_corrected |= replacement.is_some();
        corrected.extend(replacement.unwrap_or_else(|| vec![token.clone()]));
    }
    is_corrected.then(|| with_command(&line.syntax.name, tokens::join(corrected)))
}
