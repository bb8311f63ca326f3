//! Which command the first words of a line name.

use kt_frame::dispatch::compat::{Named, find};

fn read(line: &str) -> String {
    let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    match find(&words) {
        Ok(Named::Command { name, arguments }) => format!("{name}: {}", arguments.join(" ")),
        Ok(other) => format!("{other:?}"),
        Err(e) => e.to_string(),
    }
}

#[test]
fn commands_are_found_by_any_of_their_names() {
    crate::support::install_parts();

    for line in [
        "topics --list",
        "topic --list",
        "kafka-topics.sh --list",
        "kafka-topics --list",
    ] {
        assert_eq!(read(line), "topics: --list", "{line}");
    }
    assert_eq!(read("perf-test producer x"), "perf-test producer: x");
    assert_eq!(read("broker --port 1"), "broker: --port 1");
}

#[test]
fn options_before_the_command_belong_to_it() {
    crate::support::install_parts();

    assert_eq!(read("--context prod topics --list"), "topics: --context prod --list");
    assert_eq!(read("-o json --yes topics list"), "topics: -o json --yes list");
    assert_eq!(read("--context=prod ready"), "ready: --context=prod");
}

#[test]
fn help_and_version_are_commands() {
    crate::support::install_parts();

    assert_eq!(read("help topics"), "topics: --help");
    assert_eq!(read("help broker"), "broker: --help");
    assert_eq!(read("help"), "Overview");
    assert_eq!(read(""), "Overview");
    assert_eq!(read("help --json"), "OverviewAsJson");
    assert_eq!(read("version"), "Version");
}

#[test]
fn unclear_names_get_a_hint() {
    crate::support::install_parts();

    assert_eq!(
        read("tpoics"),
        "there is no command 'tpoics'; did you mean 'kt topics'?"
    );
    assert_eq!(read("frobnicate"), "there is no command 'frobnicate'; see 'kt --help'");
    assert!(read("con").starts_with("'con' could be "));
}
