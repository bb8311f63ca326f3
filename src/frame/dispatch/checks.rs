//! Every word counts: it is used, or refused. Kafka's parsers skip many words, so the harmless ones only get a warning.
//!
//! docs/start/commands.md has the rules as users see them.

use clap::{Arg, ArgAction};

use super::arrange::{Line, Verb};
use super::mistake::Mistake;
use super::tokens::{self, Given, Token};
use super::{removed, tree};
use crate::args::kind::{LastWins, OptionKind};
use crate::args::{opts, time};

/// What word processors and web pages make of `-` and `--`.
const TYPOGRAPHIC_DASHES: [char; 10] = [
    '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}', '\u{2014}', '\u{2015}', '\u{2212}', '\u{fe58}', '\u{fe63}',
    '\u{ff0d}',
];

/// `None` keeps an option.
type Replacement = Result<Option<Vec<Token>>, Mistake>;

/// Refuses a line, or removes its harmless words with a warning.
pub fn run(line: &mut Line) -> Result<(), Mistake> {
    line.tokens
        .iter()
        .try_for_each(|token| refuse_option_as_value(line, token))?;
    line.replace_options(removed::replace)?;
    if line.asks_for_help() || line.asks_for_version() {
        return Ok(());
    }

    require_verb(line)?;
    read_value_of_verb(line)?;
    line.replace_options(drop_second_verb)?;
    attach_values_of_flags(line);
    line.replace_options(drop_value_of_flag)?;
    check_stray_words(line)?;
    line.replace_options(check_kind)?;
    drop_repeated(line);
    refuse_shared_stdout(line)
}

/// Two documents in one stream would be readable as neither.
fn refuse_shared_stdout(line: &Line) -> Result<(), Mistake> {
    let mut files = line.files_on_stdout();
    let Some(first) = files.next() else { return Ok(()) };

    let formats = [opts::OUTPUT.name, opts::JQ.name, tree::JSON.name];
    let chooses_format = |option: &&Given| option.long.as_deref().is_some_and(|long| formats.contains(&long));

    match files.next().or_else(|| line.options().find(chooses_format)) {
        Some(second) => Err(Mistake::SharedStdout {
            first: first.spelling.clone(),
            second: second.spelling.clone(),
        }),
        None => Ok(()),
    }
}

/// An empty variable lets an option take the next one for its value, as in `--delete-config $KEY --dry-run`.
fn refuse_option_as_value(line: &Line, token: &Token) -> Result<(), Mistake> {
    let (option, value) = match token {
        Token::Word(word) if word.starts_with(TYPOGRAPHIC_DASHES) => {
            return Err(Mistake::TypographicDash(word.clone()));
        }
        Token::Option(option @ Given { value: Some(value), .. }) if option.as_typed.last() == Some(value) => {
            (option, value)
        }
        _ => return Ok(()),
    };

    // A dash by itself is a good separator or placeholder.
    let after_dashes = value.trim_start_matches(TYPOGRAPHIC_DASHES).trim_start_matches('-');
    if value.starts_with(TYPOGRAPHIC_DASHES) && after_dashes.starts_with(|letter: char| letter.is_ascii_alphabetic()) {
        return Err(Mistake::TypographicDash(value.clone()));
    }

    // An attached value may be a password, so the error omits it.
    let next = value.split('=').next().unwrap_or_default();
    let of_noun: Vec<_> = [&line.node].into_iter().chain(line.node.get_subcommands()).collect();
    let is_known = || tokens::find(&of_noun, next).is_some() || line.action(next).is_some() || removed::had(line, next);

    if next.starts_with('-') && is_known() {
        return Err(Mistake::OptionAsValue {
            option: option
                .long
                .as_ref()
                .map_or(option.spelling.clone(), |long| format!("--{long}")),
            next: next.to_owned(),
        });
    }
    Ok(())
}

/// A noun lists if it has only global options. Kafka's scripts with a single action need not be told that one.
fn require_verb(line: &mut Line) -> Result<(), Mistake> {
    // `@FILE` stands for more arguments, which only Kafka's parser reads.
    let word = line.tokens.iter().find(|token| matches!(token, Token::Word(_)));
    let word = word.map(|word| word.as_typed().concat());
    if line.verb.is_some() || !line.node.has_subcommands() || word.as_ref().is_some_and(|word| word.starts_with('@')) {
        return Ok(());
    }

    let is_global = |option: &Given| line.declaration(option).is_some_and(tree::is_global);
    let only_connects = line.tokens.iter().all(|token| token.as_option().is_some_and(is_global));
    let list = line.node.get_subcommands().find(|verb| verb.get_name() == "list");
    let needs_nothing = |list: &clap::Command| !list.get_arguments().any(Arg::is_required_set);

    let actions: Vec<_> = line
        .node
        .get_subcommands()
        .filter_map(|verb| verb.get_long_flag())
        .collect();
    let name = match actions[..] {
        [only] => only.to_owned(),
        _ if only_connects && list.is_some_and(needs_nothing) => "list".to_owned(),
        _ => {
            let verbs = line
                .node
                .get_subcommands()
                .map(|verb| verb.get_name().to_owned())
                .collect();
            let starts_action = |typed: &String| actions.iter().any(|long| format!("--{long}").starts_with(typed));
            let unknown = line.options().filter(|option| option.long.is_none());
            let abbreviated = unknown.map(|option| option.spelling.clone()).find(starts_action);

            return Err(match abbreviated.or(word) {
                Some(word) => Mistake::UnknownVerb { word, verbs },
                None => Mistake::NoVerb(verbs),
            });
        }
    };

    line.verb = Some(Verb { name, as_option: None });
    line.tokens = tokens::split(&line.levels(), &tokens::join(&line.tokens), |_| false);
    Ok(())
}

/// Only an action that requires a word can have it attached: `--validate-regex=PATTERN`.
fn read_value_of_verb(line: &mut Line) -> Result<(), Mistake> {
    let typed = line.verb.as_ref().and_then(|verb| verb.as_option.clone());
    let Some((action, value)) = typed
        .as_ref()
        .and_then(|typed| typed.trim_start_matches('-').split_once('='))
    else {
        return Ok(());
    };

    if !line.levels()[0].get_positionals().any(Arg::is_required_set) {
        return Err(Mistake::ValueOfFlag(action.to_owned()));
    }
    line.tokens.push(Token::Rest(vec!["--".to_owned(), value.to_owned()]));
    Ok(())
}

fn drop_second_verb(line: &mut Line, option: &Given) -> Replacement {
    let (Some(first), Some(second)) = (line.verb.clone(), line.action(&option.spelling)) else {
        return Ok(None);
    };
    let second = second.get_name().to_owned();

    // After the word `alter`, `--delete` is an option of that verb.
    if first.as_option.is_none() && tokens::find(&line.levels()[..1], &option.spelling).is_some() {
        return Ok(None);
    }
    if second != first.name {
        let first = first.name;
        return Err(Mistake::SecondVerb { first, second });
    }

    line.warn(format!("warning: --{second} repeats the action, and has no effect"));
    Ok(Some(Vec::from_iter(option.value.clone().map(Token::Word))))
}

/// In `--execute false`, the parser would take `false` for the name of another group.
fn attach_values_of_flags(line: &mut Line) {
    for token in std::mem::take(&mut line.tokens) {
        let last = line.tokens.last().and_then(Token::as_option);
        let is_after_flag =
            last.is_some_and(|last| last.value.is_none() && line.declaration(last).is_some_and(tokens::is_flag));
        let is_boolean = |word: &str| ["true", "false", "yes", "no"].contains(&word.to_lowercase().as_str());

        match (token, line.tokens.last_mut()) {
            (Token::Word(word), Some(Token::Option(flag))) if is_after_flag && is_boolean(&word) => {
                flag.value = Some(word)
            }
            (token, _) => line.tokens.push(token),
        }
    }
}

/// jopt-simple takes `--execute=false` for `--execute`.
fn drop_value_of_flag(line: &mut Line, option: &Given) -> Replacement {
    let is_flag = line.declaration(option).is_some_and(tokens::is_flag);
    let (Some(long), Some(value), true) = (&option.long, &option.value, is_flag) else {
        return Ok(None);
    };

    if !["true", "yes", "y", "on", "1"].contains(&value.to_lowercase().as_str()) {
        return Err(Mistake::ValueOfFlag(long.clone()));
    }

    line.warn(format!("warning: --{long} takes no value"));
    Ok(Some(vec![Token::option(long, None)]))
}

/// A word may have been meant as the second value of an option, as in `--group billing payments`. Kafka's tools ignore
/// it, so a line in Kafka's spelling must not act on it. In `kt`'s spelling it names a resource, and stderr says so.
fn check_stray_words(line: &mut Line) -> Result<(), Mistake> {
    let Some(subject) = line.subject() else {
        return Ok(());
    };

    let names_resource = |option: &Given| line.kind(option) == Some(OptionKind::Resource);
    let is_beside_option = line.has(&subject) || line.options().any(names_resource);
    let kafkas_verb = line
        .verb
        .clone()
        .filter(|verb| verb.as_option.is_some() && is_beside_option);
    let is_reset = tokens::find(&line.levels(), "--to-earliest").is_some();

    let mut has_name = false;
    let mut is_stray = is_beside_option;
    for token in std::mem::take(&mut line.tokens) {
        let is_after_topic = matches!(line.tokens.last().and_then(Token::long), Some("topic" | "input-topic"));

        if let (Token::Word(word), Some(last), true) = (&token, line.tokens.last(), is_stray) {
            refuse_value_for_other_verb(line, last, word)?;
        }

        match &token {
            // No topic has an equals sign in its name, so this word is a config.
            Token::Word(word) if subject == "topic" && word.contains('=') => {}
            Token::Word(word) if is_stray => match kafkas_verb.as_ref().map(|verb| verb.name.as_str()) {
                Some("list" | "describe") => {
                    line.warn(format!(
                        "warning: '{word}' is ignored, as in Kafka; to include it, put --{subject} before it"
                    ));
                    continue;
                }
                Some(_) => return Err(Mistake::StrayWord(word.clone())),
                // In `groups reset billing --topic a b`, the `b` is meant as a topic, and would create a group.
                None if is_reset && is_after_topic => return Err(Mistake::WordAfterTopic(word.clone())),
                None => line
                    .notes
                    .readings
                    .push(format!("note: '{word}' is read as --{subject} {word}")),
            },
            Token::Word(_) => has_name = true,
            // In `create orders --partitions 3 1`, the option has ended the list of names.
            Token::Option(_) => is_stray |= has_name,
            Token::Rest(_) => {}
        }
        line.tokens.push(token);
    }
    Ok(())
}

/// `describe --state` is a flag, and `list --state` takes a value.
fn refuse_value_for_other_verb(line: &Line, last: &Token, word: &str) -> Result<(), Mistake> {
    let (Some(verb), Some(flag)) = (&line.verb, last.as_option().filter(|option| option.value.is_none())) else {
        return Ok(());
    };

    let takes_value =
        |other: &&clap::Command| tokens::find(&[other], &flag.spelling).is_some_and(tokens::may_omit_value);
    let owners = line.node.get_subcommands().filter(takes_value);
    let belongs_to: Vec<_> = owners.map(|other| other.get_name().to_owned()).collect();

    if belongs_to.is_empty() {
        return Ok(());
    }
    Err(Mistake::OptionOfOtherVerb {
        option: format!("{} {word}", flag.spelling),
        verb: verb.name.clone(),
        belongs_to,
    })
}

fn check_kind(line: &mut Line, option: &Given) -> Replacement {
    let long = option.long.clone().unwrap_or_default();
    let value = option.value.as_deref().unwrap_or_default();

    match line.kind(option) {
        Some(OptionKind::Ignored) => {
            line.warn(format!(
                "warning: --{long} has no effect on 'kt {}'",
                line.path().join(" ")
            ));
            return Ok(Some(Vec::new()));
        }
        Some(OptionKind::Time) => line.notes.readings.extend(time::note_of_zone(value)),
        // A bare number means milliseconds, but people who write a small one mean seconds, minutes or days.
        // `--max-lag-time` takes `GROUPS=DURATION`.
        Some(OptionKind::Duration) => match value.rsplit('=').next().unwrap_or_default().trim().parse::<u64>() {
            Ok(number @ 1..1000) => return Err(Mistake::NoUnit { option: long, number }),
            Ok(number @ 1000..) => line.notes.readings.push(format!(
                "warning: --{long} {number} is read as milliseconds; add a unit, as in {number}ms or {number}s"
            )),
            Ok(0) | Err(_) => {}
        },
        Some(OptionKind::Resource | OptionKind::List(_) | OptionKind::Output) | None => {}
    }
    Ok(None)
}

/// clap refuses a second, different value.
fn drop_repeated(line: &mut Line) {
    let tokens = std::mem::take(&mut line.tokens);

    for (index, token) in tokens.iter().enumerate() {
        let declared = token
            .as_option()
            .and_then(|option| Some((option, line.declaration(option)?)));
        let Some((option, arg)) = declared else {
            line.tokens.push(token.clone());
            continue;
        };

        let is_single = matches!(arg.get_action(), ArgAction::Set | ArgAction::SetTrue);
        let later = tokens[index + 1..]
            .iter()
            .filter_map(Token::as_option)
            .find(|later| later.long == option.long);
        let long = token.long().unwrap_or_default();

        match later {
            Some(_) if arg.get::<LastWins>().is_some() => {
                line.warn(format!("warning: --{long} was given twice; the last value applies"))
            }
            Some(later) if is_single && later.value == option.value => {
                line.warn(format!("warning: --{long} was given twice"))
            }
            _ => line.tokens.push(token.clone()),
        }
    }
}
