//! The rules that every command under `kt` follows, tried on all commands and all of their options.

use clap::{Arg, ArgAction};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::opts::{Arity, with_common};
use kt_frame::dispatch::line::Refusal;
use kt_frame::dispatch::mistake::Mistake;
use kt_frame::dispatch::registry::{self, Target};
use kt_frame::dispatch::{parser, tokens, tree};

use super::read_words;

/// What becomes of a command line before anything runs.
#[derive(Debug, PartialEq, Eq)]
enum Fate {
    Accepted,
    Warned,
    Refused,
}

/// Missing arguments do not count, because clap reports them only after it has read all words.
fn fate(name: &str, arguments: &[&str]) -> Fate {
    let words: Vec<_> = name
        .split(' ')
        .chain(arguments.iter().copied())
        .map(str::to_owned)
        .collect();
    let Ok(line) = read_words(&words) else {
        return Fate::Refused;
    };

    if let Target::Command(command) = line.target()
        && !line.asks_for_help()
        && !line.asks_for_version()
        && let (node, arguments) = parser::input(command, &line)
        && let Err(e) = parser::parse(node, command.name, &arguments)
        && !matches!(
            e.kind(),
            clap::error::ErrorKind::MissingRequiredArgument | clap::error::ErrorKind::MissingSubcommand
        )
    {
        return Fate::Refused;
    }

    if line.notes.warnings.is_empty() && line.notes.readings.is_empty() {
        Fate::Accepted
    } else {
        Fate::Warned
    }
}

/// Calls `check` with the name of each clap command or subcommand, and with each of its own arguments.
fn for_each_argument(mut check: impl FnMut(&str, &Arg)) {
    for command in registry::commands() {
        let parser = (command.add_options)(clap::Command::new("kt"));
        parser.get_arguments().for_each(|arg| check(command.name, arg));

        for below in parser.get_subcommands() {
            let name = format!("{} {}", command.name, below.get_name());
            below.get_arguments().for_each(|arg| check(&name, arg));
        }
    }
}

fn dashed(arg: &Arg) -> Option<String> {
    arg.get_long().map(|long| format!("--{long}"))
}

#[test]
fn all_definitions_are_consistent() {
    crate::support::install_parts();

    registry::nouns().for_each(|noun| tree::for_parsing(noun.name).debug_assert());
    tree::all().debug_assert();
    tree::flattened(tree::Deprecated::Shown).debug_assert();
}

#[test]
fn no_flag_takes_a_value() {
    crate::support::install_parts();

    for_each_argument(|name, arg| {
        if let Some(flag) = dashed(arg).filter(|_| !arg.get_action().takes_values()) {
            for value in ["false", "no", "0", ""] {
                assert_eq!(
                    fate(name, &[&format!("{flag}={value}")]),
                    Fate::Refused,
                    "{name} {flag}"
                );
            }
        }
    });

    for tool in registry::rarer_scripts() {
        let flags = tool.opts.iter().filter(|option| option.arity == Arity::Flag);

        for flag in flags.filter(|flag| !["help", "version"].contains(&flag.name)) {
            let word = format!("--{}=false", flag.name);
            assert_eq!(fate(tool.names[0], &[&word]), Fate::Refused, "{} {word}", tool.names[0]);
        }
    }
}

#[test]
fn no_repeated_option_is_dropped_in_silence() {
    crate::support::install_parts();

    let mut dropping = Vec::new();

    for_each_argument(|name, arg| {
        let Some(option) = dashed(arg) else { return };

        let words = match arg.get_action() {
            ArgAction::Set => [format!("{option}=1"), format!("{option}=2")],
            ArgAction::SetTrue if arg.get_long() != Some("yes") => [option.clone(), option],
            _ => return,
        };
        if fate(name, &[&words[0], &words[1]]) == Fate::Accepted {
            dropping.push(format!("{name} {}", words[0]));
        }
    });

    assert_eq!(dropping, [""; 0]);
}

#[test]
fn no_name_is_empty() {
    crate::support::install_parts();

    let mut accepting = Vec::new();

    for_each_argument(|name, arg| {
        let value_name = arg.get_value_names().and_then(|names| names.first());
        if !value_name.is_some_and(|value| ["TOPIC", "GROUP", "USER"].contains(&value.as_str())) {
            return;
        }

        let word = dashed(arg).map(|option| format!("{option}=")).unwrap_or_default();
        if fate(name, &[&word]) == Fate::Accepted {
            accepting.push(format!("{name} {}", arg.get_id()));
        }
    });

    assert_eq!(accepting, [""; 0]);
}

#[test]
fn no_second_verb_is_taken_for_something_else() {
    crate::support::install_parts();

    for target in registry::listed() {
        let name = target.name();
        let actions = actions_of(name);

        for first in &actions {
            for second in actions.iter().filter(|second| *second != first) {
                let second = format!("--{second}");

                assert_eq!(fate(name, &[first, &second]), Fate::Refused, "{name} {first} {second}");
                assert_ne!(
                    fate(name, &[&second, "x", &format!("--{first}")]),
                    Fate::Accepted,
                    "{name} {second} --{first}"
                );
            }
        }
    }
}

/// The verbs that can be written with dashes.
fn actions_of(name: &str) -> Vec<String> {
    let line = super::read(&format!("{name} --help"));
    let actions = line.node.get_subcommands().filter_map(|verb| verb.get_long_flag());

    actions.filter(|_| line.verb.is_none()).map(str::to_owned).collect()
}

#[test]
fn each_option_of_kafkas_scripts_is_known_and_means_the_same_before_and_after_the_action() {
    for tool in crate::support::scripts() {
        let name = tool.names[0];
        if matches!(super::read(&format!("{name} --help")).target(), Target::Script(_)) {
            continue;
        }

        let options = tool.opts.iter().filter(|option| !tool.verbs.contains(option));
        for option in options.filter(|option| !["help", "version"].contains(&option.name)) {
            let word = match option.arity {
                Arity::Flag => format!("--{}", option.name),
                Arity::Required | Arity::Optional => format!("--{}=1h", option.name),
            };

            let actions: Vec<_> = tool.verbs.iter().map(|verb| format!("--{}", verb.name)).collect();
            for action in &actions {
                assert_eq!(
                    fate(name, &[action, &word]),
                    fate(name, &[&word, action]),
                    "{name} {action} {word}"
                );
            }

            let line = super::read(&format!("{name} --help"));
            assert!(
                tokens::find(&line.levels(), &format!("--{}", option.name)).is_some(),
                "kt {name} lacks {word}"
            );
        }
    }
}

fn mistake(line: &str) -> Option<Mistake> {
    match read_words(&Vec::from_iter(line.split(' ').map(str::to_owned))) {
        Err(Refusal::Arguments(_, mistake)) => Some(mistake),
        _ => None,
    }
}

/// Each command and rarer script with an option that requires a value, and another of its options.
fn options_with_values() -> Vec<(String, String)> {
    let mut lines = Vec::new();
    let mut previous = (String::new(), String::new());

    for_each_argument(|name, arg| {
        let Some(option) = dashed(arg) else { return };
        let is_optional = arg.get_num_args().is_some_and(|range| range.min_values() == 0);

        if arg.get_action().takes_values() && !is_optional {
            let other = if previous.0 == name { &previous.1 } else { &option };
            lines.push((format!("{name} {option}"), other.clone()));
        }
        previous = (name.to_owned(), option);
    });

    for tool in registry::rarer_scripts().filter(|tool| !registry::passes_arguments_on(tool.names[0])) {
        for option in with_common(tool.opts)
            .iter()
            .filter(|option| option.arity == Arity::Required)
        {
            lines.push((format!("{} --{}", tool.names[0], option.name), "--yes".to_owned()));
        }
    }
    lines
}

#[test]
fn no_option_is_taken_for_a_value() {
    crate::support::install_parts();

    let mut accepting = Vec::new();

    for (line, other) in options_with_values() {
        if fate(&line, &[&other]) != Fate::Refused {
            accepting.push(format!("{line} {other}"));
        }

        let attached = mistake(&format!("{line}={other}"));
        assert!(!matches!(attached, Some(Mistake::OptionAsValue { .. })), "{line}");

        let pasted = mistake(&format!("{line} \u{2014}yes"));
        assert!(matches!(pasted, Some(Mistake::TypographicDash(_))), "{line}");
    }

    assert_eq!(accepting, [""; 0]);

    for other in ["-dry-run", "-y", "--json", "--context=prod", "--zookeeper"] {
        assert_eq!(
            fate("configs alter t --delete-config", &[other]),
            Fate::Refused,
            "{other}"
        );
    }
    for value in ["-", "--", "-1", "->", "--other", "\u{2014}"] {
        assert_eq!(fate("produce t --key", &[value]), Fate::Accepted, "{value}");
    }
}

#[test]
fn no_word_starts_with_a_typographic_dash() {
    crate::support::install_parts();

    for command in registry::commands() {
        let found = mistake(&format!("{} \u{2013}dry-run", command.name));

        assert!(matches!(found, Some(Mistake::TypographicDash(_))), "{}", command.name);
    }
}

#[test]
fn no_stray_word_becomes_a_resource_in_silence() {
    crate::support::install_parts();

    let mut lines = vec![
        "acls add --group".to_owned(),
        "acls remove --transactional-id".to_owned(),
        "client-metrics delete --name".to_owned(),
        "log-dirs describe --topic-list".to_owned(),
        "share-groups delete -g".to_owned(),
    ];
    for_each_argument(|name, arg| {
        let value_name = arg.get_value_names().and_then(|names| names.first());
        let resource = value_name.filter(|value| ["TOPIC", "GROUP", "USER", "BROKER"].contains(&value.as_str()));

        // The first word of `delete-offsets` is its group, and that of a backup its place, and not a topic.
        let is_second = arg.get_index() == Some(2);
        let has_other_words = is_second || (name.ends_with("delete-offsets") && arg.get_id() == "topics");
        if let Some(resource) = resource.filter(|_| arg.is_positional() && !has_other_words) {
            lines.push(format!("{name} --{}", resource.to_lowercase()));
        }
    });
    assert!(lines.len() > 40);

    for line in lines {
        assert_ne!(fate(&line, &["1", "22"]), Fate::Accepted, "{line}");

        let [noun, verb, option] = line.split(' ').collect::<Vec<_>>()[..] else {
            continue;
        };
        if actions_of(noun).iter().any(|action| action == verb)
            && let Ok(kafkas) = read_words(&super::split(&format!("{noun} --{verb} {option} 1 22")))
        {
            assert!(!kafkas.arguments().concat().contains("22"), "{line}");
            assert!(kafkas.notes.warnings.concat().contains("22"), "{line}");
        }
    }
}

/// Finds the options for durations by what they accept, so that it fails for one that lacks its `OptionKind`.
#[test]
fn no_duration_lacks_a_unit() {
    crate::support::install_parts();

    const DEFINED_BY_KAFKA: [&str; 2] = ["--timeout", "--reporting-interval"];
    let mut lines = Vec::from(
        [
            "ready --timeout",
            "chaos --timeout",
            "lag --max-lag-time",
            "topics list --wait",
            "features describe --wait",
            "jmx --watch",
            "streams-groups reset-offsets --by-duration",
            "share-groups delete --wait-inactive",
        ]
        .map(str::to_owned),
    );

    for_each_argument(|name, arg| {
        let Some(option) = dashed(arg).filter(|_| arg.get_action().takes_values()) else {
            return;
        };
        let alone = Arg::new("value").value_parser(arg.get_value_parser().clone());
        let accepts = |value| {
            clap::Command::new("kt")
                .arg(alone.clone())
                .try_get_matches_from(["kt", value])
                .is_ok()
        };

        let has_unit = option.ends_with("-ms") || DEFINED_BY_KAFKA.contains(&option.as_str());
        let number_is_count = option.ends_with("-records") || option == "--last" && accepts("5");
        if accepts("90min") && !accepts("90xyz") && !accepts("now") && !has_unit && !number_is_count {
            lines.push(format!("{name} {option}"));
        }
    });
    assert!(lines.len() > 30);

    for line in lines {
        assert!(
            matches!(mistake(&format!("{line}=999")), Some(Mistake::NoUnit { .. })),
            "{line}"
        );
        assert_ne!(fate(&format!("{line}=1000"), &[]), Fate::Accepted, "{line}");
        assert_eq!(fate(&format!("{line}=30s"), &[]), Fate::Accepted, "{line}");
    }

    assert_eq!(fate("groups reset g --by-duration 60000", &[]), Fate::Warned);
    assert_eq!(fate("consumer-groups list --timeout 500", &[]), Fate::Accepted);
    assert_eq!(fate("consume t --last 5", &[]), Fate::Accepted);
    assert_eq!(fate("perf-test producer t --warmup-records 5", &[]), Fate::Accepted);
}

#[test]
fn twin_commands_take_the_same_options() {
    crate::support::install_parts();

    const CONSUMERS: [&str; 2] = ["consume t", "console-consumer t"];
    const PRODUCERS: [&str; 2] = ["produce t", "console-producer t"];

    for (twins, options) in [
        (
            ["groups reset g", "consumer-groups reset-offsets g"],
            "--to-earliest --timeout 5s",
        ),
        (CONSUMERS, "-K : -H --formatter-property print.offset=true"),
        (CONSUMERS, "-F -l 3 -n 5"),
        (CONSUMERS, "-p 0,1 -O 2 --until-offset 4 --max-messages 5"),
        (
            PRODUCERS,
            "-K : -H a=b -p 0 --null x --reader-property ignore.error=true",
        ),
        (PRODUCERS, "--key k -z lz4 --failed-lines rest.txt"),
        (
            PRODUCERS,
            "--sync --request-required-acks 1 --linger-ms 5 --batch-size 64KiB",
        ),
    ] {
        for command in twins {
            let line = format!("{command} {options}");

            assert_eq!(fate(&line, &[]), Fate::Accepted, "{line}");
        }
    }
}

/// The options and words whose files are only read.
#[rustfmt::skip] // many short names
const READ_FILES: &[&str] = &[
    "add-config-file", "against", "avsc", "command-config", "config", "config-a", "config-b", "consumer.config", "driver",
    "file", "files", "formatter-config", "from-backup", "from-config", "from-file", "from-plan", "http-config", "identity",
    "json-schema", "key-schema", "mounted", "offset-json-file", "payload-file", "producer.config", "proto", "proto-path",
    "reader-config", "reassignment-json-file", "secrets", "set", "snapshot", "to-config", "topics-to-move-json-file",
];
/// Their commands deal with `-` themselves. `a_dash_is_never_the_name_of_a_written_file` runs them.
const CHECKED_BY_COMMAND: &[&str] = &["like", "undo-file"];

#[test]
fn every_option_that_writes_a_file_knows_what_a_dash_means() {
    crate::support::install_parts();

    fn walk(node: &clap::Command, path: &str, undecided: &mut Vec<String>) {
        for arg in node.get_arguments() {
            let value_name = arg.get_value_names().and_then(|names| names.first());
            let is_file = value_name.is_some_and(|name| ["FILE", "DIR", "DIRECTORY"].contains(&name.as_str()));
            let Some(long) = arg.get_long().filter(|_| is_file) else {
                continue;
            };

            let alone = Arg::new("path").value_parser(arg.get_value_parser().clone());
            let parsed = clap::Command::new("kt").arg(alone).try_get_matches_from(["kt", "-"]);
            let is_decided = parsed.is_err() || arg.get() == Some(&OptionKind::Output);

            if !is_decided && !READ_FILES.contains(&long) && !CHECKED_BY_COMMAND.contains(&long) {
                undecided.push(format!("{path} --{long}"));
            }
        }

        for below in node.get_subcommands() {
            walk(below, &format!("{path} {}", below.get_name()), undecided);
        }
    }

    let mut undecided = Vec::new();
    for command in registry::commands() {
        walk(&tree::of_command(command), command.name, &mut undecided);
    }
    assert!(undecided.is_empty(), "see kt_frame::args::output: {undecided:#?}");
}
