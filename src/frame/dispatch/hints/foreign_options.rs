//! Translates the options of other tools, and corrects mistyped ones.

use crate::dispatch::aliases;
use crate::dispatch::arrange::Line;
use crate::dispatch::tokens::{self, Given, Token};

/// `None` if the option stays as it is.
type Replacement = Option<Vec<Token>>;

const REMOVED: Replacement = Some(Vec::new());

pub(super) fn correct(line: &Line, token: &Token) -> Replacement {
    let Token::Option(option) = token else { return None };

    let for_command = match line.name {
        "acls" => for_acls(option),
        "consume" => for_consume(line, option),
        "delete-records" => for_delete_records(option),
        "get-offsets" => for_get_offsets(option),
        "produce" => for_produce(line, option),
        "topics" => for_topics(line, option),
        "users" if is_password(&option.spelling) => REMOVED,
        _ if tokens::find(&line.levels(), "--to-earliest").is_some() => {
            for_reset(option).or_else(|| for_group_scope(line, option))
        }
        _ if line.target().name().ends_with("groups delete-offsets") => for_group_scope(line, option),
        _ => None,
    };
    for_command
        .or_else(|| for_output(option))
        .or_else(|| for_typo(line, option))
}

fn parts(option: &Given) -> (&str, Option<&str>) {
    (&option.spelling, option.value.as_deref())
}

fn flag(long: &str) -> Replacement {
    Some(vec![Token::option(long, None)])
}

fn with_value(long: &str, value: &str) -> Replacement {
    Some(vec![Token::option(long, Some(value.to_owned()))])
}

/// An unknown flag seems to take the next word as its value. That word must stay.
fn replace_flag(option: &Given, replacement: Replacement) -> Replacement {
    let mut tokens = replacement?;
    tokens.extend(option.as_typed.get(1).cloned().map(Token::Word));
    Some(tokens)
}

fn values<'a>(line: &'a Line, spellings: &[&str]) -> Vec<&'a str> {
    let value = |token: &'a Token| match token {
        Token::Option(option) if spellings.contains(&option.spelling.as_str()) => option.value.as_deref(),
        _ => None,
    };
    line.tokens.iter().filter_map(value).collect()
}

fn for_reset(option: &Given) -> Replacement {
    match parts(option) {
        ("--to" | "--offset" | "-o", Some("start" | "beginning" | "earliest" | "oldest")) => flag("to-earliest"),
        ("--to" | "--offset" | "-o", Some("end" | "latest" | "newest")) => flag("to-latest"),
        // rpk takes a time since 1970, which has at least ten digits.
        ("--to", Some(number)) if number.len() < 10 && number.parse::<u32>().is_ok() => with_value("to-offset", number),
        ("--to", Some(time)) => with_value("to-datetime", time),
        ("--offset", Some(offset)) if option.long.is_none() => with_value("to-offset", offset),
        ("--all-partitions", _) => replace_flag(option, REMOVED),
        ("--oldest" | "--earliest", _) => replace_flag(option, flag("to-earliest")),
        ("--newest" | "--latest", _) => replace_flag(option, flag("to-latest")),
        _ => None,
    }
}

/// The group commands take partitions as a part of the topic: `--topic orders:0,1`.
fn for_group_scope(line: &Line, option: &Given) -> Replacement {
    let topics = values(line, &["-t", "--topic"]);
    let partitions = values(line, &["-p", "--partition"]);
    let can_merge = matches!(topics[..], [topic] if !topic.contains(':')) && !partitions.is_empty();

    match parts(option) {
        ("-t" | "--topic", Some(topic)) if can_merge => {
            with_value("topic", &format!("{topic}:{}", partitions.join(",")))
        }
        ("-p" | "--partition", Some(_)) if can_merge => REMOVED,
        ("--topics", Some(list)) => {
            let to_option = |topic: &str| Token::option("topic", Some(topic.to_owned()));
            Some(list.split(',').map(to_option).collect())
        }
        _ => None,
    }
}

fn for_consume(line: &Line, option: &Given) -> Replacement {
    match parts(option) {
        ("-o" | "--offset", Some(":end")) => REMOVED,
        ("-o", Some(offset @ ("beginning" | "start" | "end" | "oldest" | "newest"))) => with_value("offset", offset),
        ("-o", Some(offset)) if offset.parse::<i64>().is_ok() => with_value("offset", offset),
        ("-o" | "--offset", Some(position)) => match position.split_once('@')? {
            ("s" | "", time) if time.parse::<u64>().is_ok() => with_value("from-time", time),
            ("e", time) => with_value("until-time", time),
            _ => None,
        },
        ("--from-timestamp" | "--timestamp", Some(time)) => with_value("from-time", time),
        ("--to-timestamp", Some(time)) => with_value("until-time", time),
        ("-c" | "--limit-messages", Some(count)) => with_value("count", count),
        ("-G", Some(group)) => with_value("group", group),
        ("-f", None) => flag("follow"),
        ("-J", _) => replace_flag(option, with_value("output", "jsonl")),
        ("--print-headers", _) => replace_flag(option, flag("headers")),
        ("-e" | "--exit", _) if line.has("group") => replace_flag(option, flag("stop-at-end")),
        ("-e" | "-q" | "-u" | "--exit", _) => replace_flag(option, REMOVED),
        _ => for_keys(line, option),
    }
}

fn for_produce(line: &Line, option: &Given) -> Replacement {
    match parts(option) {
        ("-H", Some(header)) if header.contains(':') && !header.contains('=') => {
            with_value("header", &header.replacen(':', "=", 1))
        }
        ("-l", Some(file)) => with_value("file", file),
        _ => for_keys(line, option),
    }
}

/// Other tools have one option that turns keys on, and another for the separator.
fn for_keys(line: &Line, option: &Given) -> Replacement {
    const SEPARATORS: [&str; 2] = ["--delimiter", "--separator"];
    let has_separator = line.has("key-separator") || !values(line, &SEPARATORS).is_empty();

    match parts(option) {
        (spelling, Some(separator)) if SEPARATORS.contains(&spelling) => with_value("key-separator", separator),
        ("--print-key" | "--print-keys" | "--parse-key", _) if has_separator => replace_flag(option, REMOVED),
        ("--print-key" | "--print-keys" | "--parse-key", _) => replace_flag(option, with_value("key-separator", ":")),
        _ => None,
    }
}

/// `--user-principal` is the nearest name, but it means a resource, and so everybody's ACLs.
fn for_acls(option: &Given) -> Replacement {
    match parts(option) {
        ("--user", Some(user)) if option.long.is_none() => {
            with_value("principal", &format!("User:{}", user.trim_start_matches("User:")))
        }
        _ => None,
    }
}

fn for_topics(line: &Line, option: &Given) -> Replacement {
    match parts(option) {
        ("-p" | "-a" | "-c", None) => REMOVED,
        // rpk takes the number of partitions to add.
        ("-n" | "--num", _) if line.target().name() == "topics alter" => with_value("partitions", "NEW_TOTAL"),
        _ => None,
    }
}

fn for_delete_records(option: &Given) -> Replacement {
    match parts(option) {
        ("-o" | "--offset", Some("end")) => with_value("before-offset", "-1"),
        ("-o" | "--offset", Some(offset)) if offset.parse::<i64>().is_ok() => with_value("before-offset", offset),
        _ => None,
    }
}

/// kcat's `-Q` takes `-t TOPIC:PARTITION:TIMESTAMP`.
fn for_get_offsets(option: &Given) -> Replacement {
    let ("-t", Some(query)) = parts(option) else {
        return None;
    };
    let (partition, time) = query.rsplit_once(':').filter(|(start, _)| start.contains(':'))?;

    Some([with_value("topic-partitions", partition)?, with_value("time", time)?].concat())
}

fn for_output(option: &Given) -> Replacement {
    match parts(option) {
        ("-J", _) => replace_flag(option, flag("json")),
        ("-o" | "--output", Some("yaml")) => flag("json"),
        ("-o" | "--output", Some("wide")) => with_value("output", "table"),
        _ => None,
    }
}

fn for_typo(line: &Line, option: &Given) -> Replacement {
    if option.long.is_some() || !aliases::spellings_of(&option.spelling).is_empty() {
        return None;
    }

    match &super::nearest_options(line, &option.spelling)[..] {
        [only] => Some(vec![Token::option(only, option.value.clone())]),
        _ => None,
    }
}

/// How other tools take a password.
fn is_password(spelling: &str) -> bool {
    spelling.starts_with("-p") || spelling == "--password"
}

/// Says why a command lacks an option that people expect.
pub(super) fn explain(line: &Line, spelling: &str) -> Option<String> {
    let instead = match (line.name, spelling) {
        ("users", _) if is_password(spelling) => {
            let why =
                "other users can read a command line; type the password at the prompt, or pipe it to standard input";
            return Some(why.to_owned());
        }
        (name, "--json") => return Some(format!("'kt {name}' has no JSON output")),
        ("perf-test", "--messages") => "--num-records N says how many records to send",

        // These are kcat's.
        ("consume", "-e") => {
            "omit it, because without -F and -g, kt ends after the last record; with -g, write --stop-at-end"
        }
        ("consume", "-c") => "-n N ends after N records",
        ("consume", "-G") => "-g GROUP reads in a group",
        ("consume", "-J") => "-o jsonl prints JSON",
        ("consume", "-C" | "-q" | "-u") | ("produce", "-P" | "-q") => "omit it",
        ("produce", "-l") => "--file FILE reads a file",
        ("produce", "-Z") => "--null '' makes empty values null",
        ("produce", "-F") => "--command-config FILE reads settings",
        _ => return None,
    };

    Some(format!("there is no option {spelling}; {instead}"))
}
