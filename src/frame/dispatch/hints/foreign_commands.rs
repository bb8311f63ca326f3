//! Translates the words with which other tools name a command.

use super::guesses::with_command;
use crate::dispatch::{aliases, arrange, registry};

/// How other tools begin a command, and how `kt` does. The longest match applies.
const PHRASES: &[(&str, &str)] = &[
    ("acls user", "users"),
    ("cat", "consume"),
    ("cluster config", "configs --broker-defaults"),
    ("cluster health", "status"),
    ("cluster logdirs", "log-dirs"),
    ("cluster metadata", "cluster describe"),
    ("cluster quotas", "quotas"),
    ("cluster status", "status"),
    ("cluster txn", "transactions"),
    ("cluster-info", "cluster describe"),
    ("configs current-context", "context show"),
    ("configs get-clusters", "context list"),
    ("configs get-contexts", "context list"),
    ("configs use-cluster", "context use"),
    ("configs use-context", "context use"),
    ("configs view", "context show"),
    ("consume --describe", "consumer-groups --describe"),
    ("consume --list", "consumer-groups --list"),
    ("consume --reset-offsets", "consumer-groups --reset-offsets"),
    ("consumer group", "groups"),
    ("consumer group lag list", "lag --partitions"),
    ("consumer group lag summarize", "lag"),
    ("consumer-groups lag", "lag"),
    ("consumer-groups seek", "groups reset"),
    ("context current", "context show"),
    ("delete consumer-group-offset", "groups delete-offsets"),
    ("delete offset", "groups delete-offsets"),
    ("delete offsets", "groups delete-offsets"),
    ("groups --delete", "consumer-groups --delete"),
    ("groups --describe", "consumer-groups --describe"),
    ("groups --reset-offsets", "consumer-groups --reset-offsets"),
    ("groups commit", "groups reset"),
    ("groups lag", "lag"),
    ("groups offset-delete", "groups delete-offsets"),
    ("groups seek", "groups reset"),
    ("health", "status"),
    ("log --describe", "log-dirs"),
    ("log describe", "log-dirs"),
    ("logs", "consume"),
    ("profile", "context"),
    ("purge", "topics purge"),
    ("registry schema", "schema"),
    ("registry subject", "schema"),
    ("reset consumer-group-offset", "groups reset"),
    ("reset offset", "groups reset"),
    ("reset offsets", "groups reset"),
    ("restore", "backup restore"),
    ("schema-registry schema", "schema"),
    ("schema-registry subject", "schema"),
    ("security acl", "acls"),
    ("security user", "users"),
    ("tail", "consume --last 10"),
    ("topics add-partitions", "topics alter"),
    ("topics analyze", "analyze"),
    ("topics configuration list", "configs describe"),
    ("topics consume", "consume"),
    ("topics offsets", "get-offsets"),
    ("topics produce", "produce"),
    ("topics tail", "consume --last 10"),
    ("topics trim", "delete-records"),
    ("topics trim-prefix", "delete-records"),
    ("topics truncate", "topics purge"),
];

const KCAT_MODES: &[(&str, &str)] = &[
    ("-C", "consume"),
    ("-L", "topics describe"),
    ("-P", "produce"),
    ("-Q", "get-offsets"),
];

/// Corrects the words that name the command.
pub(super) fn rephrase(words: &[String]) -> Option<Vec<String>> {
    // kcat has only options, and a line that starts with a command is not one of kcat's.
    let (options, rest) = words.split_at(arrange::position_of_command(words));

    from_kcat(options, words).or_else(|| Some([options.to_vec(), from_subcommands(rest)?].concat()))
}

fn from_kcat(leading_options: &[String], words: &[String]) -> Option<Vec<String>> {
    let has = |mode: &str| leading_options.iter().any(|word| word == mode);

    // `-G` stays, because it has a value.
    let (mode, command) = if has("-G") {
        ("-C", "consume")
    } else {
        *KCAT_MODES.iter().find(|(mode, _)| has(mode))?
    };

    let arguments = words.iter().filter(|word| *word != mode).cloned().collect();
    Some(with_command(command, arguments))
}

fn from_subcommands(words: &[String]) -> Option<Vec<String>> {
    // Confluent's CLI puts this word before every noun.
    if let [first, rest @ ..] = words
        && first == "kafka"
    {
        return from_subcommands(rest).or_else(|| registry::canonical_name(rest.first()?).map(|_| rest.to_vec()));
    }

    let (first, rest) = words.split_first()?;
    let noun = registry::canonical_name(first);

    for used in (1..=rest.len().min(3)).rev() {
        let after = |start: &str| phrase(&format!("{start} {}", rest[..used].join(" ")));
        if let Some(command) = after(first).or_else(|| after(noun?)) {
            return Some(with_command(command, rest[used..].to_vec()));
        }
    }

    if let Some(reordered) = from_verb_first(first, rest) {
        return Some(reordered);
    }
    if noun.is_some() {
        return None;
    }
    Some(with_command(phrase(first)?, rest.to_vec()))
}

fn phrase(typed: &str) -> Option<&'static str> {
    let (_, command) = PHRASES.iter().find(|(other, _)| *other == typed)?;
    Some(command)
}

/// kubectl's order: `describe topic orders`, or `describe topic/orders`.
fn from_verb_first(verb: &str, rest: &[String]) -> Option<Vec<String>> {
    if verb != "purge" && aliases::verbs(verb).is_empty() {
        return None;
    }

    let mut resource = rest.first()?.splitn(2, '/');
    let typed = resource.next()?;
    let noun = registry::name_before(typed, Some(&"list".to_owned()))?;
    let arguments: Vec<String> = resource.map(str::to_owned).chain(rest[1..].iter().cloned()).collect();

    let names_something = arguments.first().is_some_and(|word| !word.starts_with('-'));
    let verb = match verb {
        "get" | "show" if names_something => "describe",
        "get" | "show" => "list",
        verb => verb,
    };
    Some(with_command(&format!("{noun} {verb}"), arguments))
}
