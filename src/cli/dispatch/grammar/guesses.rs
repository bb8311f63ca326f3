//! Turns a command line that has failed into the one that was probably meant: after a typo, or in the word order of rpk,
//! kafkactl, kubectl or kcat.

use kt_ops::words::shell_word;

use super::tokens::{self, Token};
use super::{Line, vocabulary, with_command};
use crate::args::argv::client_secret_at;
use crate::args::spelling::closest;
use crate::dispatch::lookup::{self, Command};

/// How other tools begin a command, and how `kt` does.
const PHRASES: &[(&str, &str)] = &[
    ("acls user", "users"),
    ("cat", "consume"),
    ("cluster config", "configs --broker-defaults"),
    ("cluster health", "status"),
    ("cluster metadata", "cluster describe"),
    ("cluster quotas", "quotas"),
    ("cluster status", "status"),
    ("configs current-context", "context show"),
    ("configs get-contexts", "context list"),
    ("configs use-context", "context use"),
    ("consumer-groups lag", "lag"),
    ("consumer-groups seek", "groups reset"),
    ("context current", "context show"),
    ("groups commit", "groups reset"),
    ("groups lag", "lag"),
    ("groups offset-delete", "groups delete-offsets"),
    ("groups seek", "groups reset"),
    ("health", "status"),
    ("profile", "context"),
    ("purge", "topics purge"),
    ("registry schema", "schema"),
    ("registry subject", "schema"),
    ("reset consumer-group-offset", "groups reset"),
    ("reset offset", "groups reset"),
    ("reset offsets", "groups reset"),
    ("restore", "backup restore"),
    ("security acl", "acls"),
    ("security user", "users"),
    ("tail", "consume --last 10"),
    ("topics add-partitions", "topics alter"),
    ("topics analyze", "analyze"),
    ("topics consume", "consume"),
    ("topics offsets", "get-offsets"),
    ("topics produce", "produce"),
    ("topics trim", "delete-records"),
    ("topics trim-prefix", "delete-records"),
    ("topics truncate", "topics purge"),
];

const KCAT_MODES: [(&str, &str); 3] = [("-C", "consume"), ("-P", "produce"), ("-L", "topics describe")];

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
    Some(for_shell(&meant))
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

/// The full name of the command that a word stands for.
fn command_name(word: &str) -> Option<String> {
    match lookup::find(&[word.to_owned()]).ok()? {
        Command::Tool(tool, _) => Some(tool.names[0].to_owned()),
        Command::Native(mut words) => words.pop(),
        _ => None,
    }
}

/// Corrects the words that name the command.
fn rephrase(words: &[String]) -> Option<Vec<String>> {
    let (options, rest) = words.split_at(lookup::leading_options(words).min(words.len()));

    for (mode, command) in KCAT_MODES {
        if options.iter().any(|word| word == mode) {
            return Some(with_command(
                command,
                words.iter().filter(|word| *word != mode).cloned().collect(),
            ));
        }
    }

    let replace =
        |used: usize, command: &str| Some([options.to_vec(), with_command(command, rest[used..].to_vec())].concat());
    let phrase = |start: &str| {
        PHRASES
            .iter()
            .find(|(other, _)| *other == start)
            .map(|(_, command)| *command)
    };
    let first = rest.first()?;
    let noun = command_name(first);

    if let Some(second) = rest.get(1) {
        if let Some(command) = phrase(&format!("{} {second}", noun.as_ref().unwrap_or(first))) {
            return replace(2, command);
        }

        if (first == "purge" || !vocabulary::verbs(first).is_empty())
            && let Some(noun) = command_name(second).filter(|noun| second.len() + 1 >= noun.len() || second == "dlq")
        {
            let names_something = rest.get(2).is_some_and(|word| !word.starts_with('-'));
            let verb = match first.as_str() {
                "get" | "show" if names_something => "describe",
                "get" | "show" => "list",
                verb => verb,
            };
            return replace(2, &format!("{noun} {verb}"));
        }
    }

    if noun.is_some() {
        return None;
    }
    replace(1, phrase(first)?)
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
        let replacement = correct_option(&line, token);
        is_corrected |= replacement.is_some();
        corrected.extend(replacement.unwrap_or_else(|| vec![token.clone()]));
    }
    is_corrected.then(|| with_command(&line.syntax.name, tokens::join(corrected)))
}

fn correct_option(line: &Line, token: &Token) -> Option<Vec<Token>> {
    let Token::Option(option) = token else { return None };
    let syntax = &line.syntax;
    let flag = |long| Some(vec![Token::option(long, None)]);
    let renamed = |long| Some(vec![Token::option(long, option.value.clone())]);

    let resets = syntax.has("to-earliest");
    let consumes = syntax.name == "consume";

    match (option.spelling.as_str(), option.value.as_deref()) {
        ("--to", Some("start" | "beginning" | "earliest" | "oldest")) if resets => flag("to-earliest"),
        ("--to", Some("end" | "latest" | "newest")) if resets => flag("to-latest"),
        // rpk takes a time since 1970, which has at least ten digits.
        ("--to", Some(number)) if resets && number.len() < 10 && number.parse::<u32>().is_ok() => renamed("to-offset"),
        ("--last" | "--since", _) if resets => renamed("by-duration"),
        ("--all-partitions", None) if resets => Some(Vec::new()),
        ("--to", Some(_)) if resets => renamed("to-datetime"),
        ("--oldest" | "--earliest" | "--from-beginning", _) if resets => renamed("to-earliest"),
        ("--newest" | "--latest", _) if resets => renamed("to-latest"),
        ("--offset", _) if resets && option.long.is_none() => renamed("to-offset"),
        ("--topics", Some(list)) if resets => Some(
            list.split(',')
                .map(|topic| Token::option("topic", Some(topic.to_owned())))
                .collect(),
        ),
        (spelling, _) if syntax.name == "users" && vocabulary::is_password(spelling) => Some(Vec::new()),
        ("-o" | "--output", Some("yaml")) => flag("json"),
        ("-o" | "--output", Some("wide")) => Some(vec![Token::option("output", Some("table".to_owned()))]),
        ("-p" | "-a" | "-c", None) if syntax.name == "topics" => Some(Vec::new()),
        ("-H", Some(header)) if header.contains(':') && !header.contains('=') => {
            Some(vec![Token::option("header", Some(header.replacen(':', "=", 1)))])
        }
        ("--offset", _) if syntax.has("before-offset") => renamed("before-offset"),

        // rpk takes the number of partitions to add.
        ("-n" | "--num", _) if syntax.name == "topics" => {
            Some(vec![Token::option("partitions", Some("NEW_TOTAL".to_owned()))])
        }

        ("-o", Some("beginning" | "start" | "end")) if consumes => renamed("offset"),
        ("-o", Some(offset)) if consumes && offset.parse::<i64>().is_ok() => renamed("offset"),
        ("-c", _) if consumes => renamed("count"),
        ("-f", None) if consumes => flag("follow"),
        ("-e" | "-q" | "--exit", None) if consumes => Some(Vec::new()),

        (spelling, _) if option.long.is_none() && vocabulary::arity(spelling).is_none() => {
            let names = syntax.options.iter().map(|option| option.long.as_str());
            let typed = spelling.strip_prefix("--")?;
            renamed(closest(typed, names).filter(|name| strsim::damerau_levenshtein(typed, name) <= 2)?)
        }
        _ => None,
    }
}
