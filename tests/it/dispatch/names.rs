//! Which command the first words of a line name.

use kt_frame::dispatch::line::meaning;

use super::{arranged, refusal, split};

#[test]
fn commands_are_found_by_any_of_their_names() {
    for line in [
        "topics --list",
        "topic --list",
        "kafka-topics.sh --list",
        "kafka-topics --list",
    ] {
        assert_eq!(arranged(line), "topics list", "{line}");
    }

    assert_eq!(arranged("producer-perf-test x"), "perf-test producer x");
    assert_eq!(arranged("broker --port 1"), "broker --port 1");
    assert_eq!(arranged("broker ls"), "brokers list");
    assert_eq!(arranged("ctx use a"), "context use a");
}

#[test]
fn options_before_the_command_belong_to_it() {
    assert_eq!(arranged("--context prod topics --list"), "topics list --context prod");
    assert_eq!(arranged("-o json --yes topics list"), "topics list --output json --yes");
    assert_eq!(arranged("--context=prod ready"), "ready --context prod");
    assert_eq!(arranged("-y broker list"), "brokers list --yes");
}

#[test]
fn help_and_version_are_commands() {
    assert_eq!(arranged("help topics"), "topics --help");
    assert_eq!(arranged("help broker"), "broker --help");

    for (line, meant) in [
        ("help", "Overview"),
        ("", "Overview"),
        ("help --json", "OverviewAsJson"),
        ("version", "Version"),
    ] {
        assert_eq!(format!("{:?}", meaning(&split(line)).unwrap()), meant);
    }
}

#[test]
fn unclear_names_get_a_hint() {
    assert_eq!(
        refusal("tpoics"),
        "there is no command 'tpoics'; did you mean 'kt topics'?"
    );
    assert_eq!(
        refusal("top list"),
        "there is no command 'top'; did you mean 'kt topics'?"
    );
    assert_eq!(
        refusal("frobnicate"),
        "there is no command 'frobnicate'; see 'kt --help'"
    );
    assert!(refusal("con").contains("write it in full: configs or connect or "));
}
