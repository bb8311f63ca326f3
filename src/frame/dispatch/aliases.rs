//! The same idea has the same word in every command. These tables become aliases in the tree, where a command has no
//! other meaning for them. An alias of a single option is declared on that option instead.

use clap::{Arg, ArgAction, Command};

use super::tokens;

type Names = &'static [&'static str];

/// What people type, and the verbs that it can stand for. The first that a command has applies.
const VERBS: &[(Names, Names)] = &[
    (&["list", "ls"], &["list", "list-endpoints", "describe"]),
    (
        &["describe", "desc", "show", "get", "info"],
        &["describe", "show", "get", "info", "list"],
    ),
    (&["create", "add"], &["create", "add", "register"]),
    (
        &["alter", "edit", "update", "set", "alter-config", "set-config"],
        &["alter", "edit"],
    ),
    (&["delete", "rm", "remove"], &["delete", "remove"]),
    (&["reset", "reset-offset", "reset-offsets"], &["reset", "reset-offsets"]),
    (&["remove-member"], &["remove-members"]),
    (&["replay"], &["resend"]),
];

/// Likewise for options.
#[rustfmt::skip] // one per line
const OPTIONS: &[(Names, Names)] = &[
    (&["-b", "--brokers", "--bootstrap"], &["bootstrap-server"]),
    (&["-X"], &["command-property"]),
    (&["-y"], &["yes"]),
    (&["-h"], &["help"]),
    (&["-o", "--format"], &["output"]),
    (&["-t", "--topic"], &["topic", "topic-list"]),
    (&["-g", "--group"], &["group", "group-id"]),
    (&["-p"], &["partition"]),
    (&["--replicas"], &["replication-factor"]),
    (&["-c", "--config", "--set", "--add", "--add-config", "--topic-config"], &["add-config", "config"]),
    (&["--include", "--pattern"], &["include", "topics", "topics-include"]),
    (&["--topics"], &["include", "topics-include"]),
    (&["-n", "--max-messages", "--count", "--num", "--limit", "--max"], &["max-messages", "count", "num-records"]),
    (&["--last", "--tail"], &["last", "by-duration"]),
    (&["--from-time", "--since", "--start-time"], &["from-time", "to-datetime"]),
    (&["--until-time", "--until", "--end-time", "--to-time"], &["until-time", "to-time", "before-time"]),
    (&["--from-beginning"], &["to-earliest"]),
];

/// Adds the aliases to the options of a command, and to those of its subcommands.
pub(super) fn add_to_options(mut command: Command) -> Command {
    let named = |long: &str| command.get_arguments().find(|arg| arg.get_long() == Some(long));
    let is_free = |spelling: &&&str| tokens::find(&[&command], spelling).is_none();

    let mut aliases = Vec::new();
    for (spellings, longs) in OPTIONS {
        if let Some(arg) = longs.iter().find_map(|long| named(long)) {
            aliases.extend(
                spellings
                    .iter()
                    .filter(is_free)
                    .map(|spelling| (arg.get_id().clone(), *spelling)),
            );
        }
    }

    // A command that can start later starts at the beginning anyway.
    let later_start = named("from-time")
        .or(named("from-latest"))
        .map(|arg| arg.get_id().clone());
    if let Some(later_start) = later_start.filter(|_| is_free(&&"--from-beginning")) {
        let flag = Arg::new("from-beginning")
            .long("from-beginning")
            .action(ArgAction::SetTrue);
        command = command.arg(flag.hide(true).conflicts_with(later_start));
    }

    let add = |mut arg: Arg| {
        let id = arg.get_id().clone();

        for (_, spelling) in aliases.iter().filter(|(owner, _)| *owner == id) {
            arg = match spelling.strip_prefix("--") {
                Some(long) => arg.alias(long),
                None if arg.get_short().is_none() => arg.short(spelling.chars().last()),
                None => arg,
            };
        }
        arg
    };
    command.mut_args(add).mut_subcommands(add_to_options)
}

pub(super) fn add_to_verbs(noun: Command) -> Command {
    let has = |name: &str| noun.get_subcommands().any(|verb| verb.get_name() == name);

    let mut aliases = Vec::new();
    for (spellings, verbs) in VERBS {
        if let Some(verb) = verbs.iter().find(|verb| has(verb)) {
            let free = spellings
                .iter()
                .filter(|spelling| noun.find_subcommand(spelling).is_none());
            aliases.extend(free.map(|spelling| (*verb, *spelling)));
        }
    }

    noun.mut_subcommands(|verb| {
        let of_verb = aliases.iter().filter(|(owner, _)| *owner == verb.get_name());
        let spellings: Vec<_> = of_verb.map(|(_, spelling)| *spelling).collect();

        verb.aliases(spellings)
    })
}

/// The verbs that a word can stand for.
pub(super) fn verbs(typed: &str) -> Names {
    let row = VERBS.iter().find(|(spellings, _)| spellings.contains(&typed));

    row.map_or(&[], |(_, verbs)| verbs)
}

/// All spellings of an idea, such as `--count` for `-n`.
pub(super) fn spellings_of(typed: &str) -> Names {
    let row = OPTIONS.iter().find(|(spellings, _)| spellings.contains(&typed));

    row.map_or(&[], |(spellings, _)| spellings)
}
