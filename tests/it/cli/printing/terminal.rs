//! What people see in a terminal: tables that fit, and a pager for long output.

use std::process::Command;

use crate::support::broker::Broker;
use crate::support::kt;
use crate::support::process::kt_with;
use crate::support::terminal::{StartedBy, screen};

fn command(words: &[&str], pager: &str) -> Command {
    let mut command = Command::new(kt());
    command
        .args(words)
        .env("KT_CONFIG", "/no/such/file")
        .env("NO_COLOR", "1")
        .env("KT_PAGER", pager);
    command
}

#[test]
fn tables_fit_the_terminal_and_show_everything() {
    let broker = Broker::start();
    let home = tempfile::tempdir().expect("a temp dir");
    let create =
        "topics --create --topic orders --partitions 2 --config retention.ms=86400000 --config cleanup.policy=compact";
    let words: Vec<&str> = create.split(' ').collect();
    assert_eq!(kt_with(home.path(), Some(broker.bootstrap()), &words, b"").exit, 0);
    for width in [30, 60, 200] {
        let mut describe = command(&["topics", "--describe", "--topic", "orders"], "");
        describe.env("KT_BOOTSTRAP_SERVER", broker.bootstrap());
        let seen = screen(describe, (width, 24), StartedBy::Person);
        assert!(
            seen.lines().all(|line| line.chars().count() <= usize::from(width)),
            "{width}:\n{seen}"
        );
        let words = seen.split_whitespace().collect::<Vec<_>>().join(" ");
        for value in [
            "topic: orders",
            "partitions: 2",
            "replication: 1",
            "retention.ms=1d",
            "cleanup.policy=compact",
        ] {
            assert!(words.contains(value), "{width}: {value}:\n{seen}");
        }
    }
}

#[test]
fn long_output_goes_to_the_pager_of_a_person() {
    const PAGER: &str = "sed s/^/page:/";
    let help = ["topics", "--help"];
    let is_paged = |words: &[&str], pager: &str, height: u16, by: StartedBy| {
        let seen = screen(command(words, pager), (80, height), by);
        assert!(seen.contains("--partitions"), "{seen}");
        seen.lines().all(|line| line.starts_with("page:"))
    };
    assert!(is_paged(&help, PAGER, 24, StartedBy::Person));
    assert!(!is_paged(&help, PAGER, 1000, StartedBy::Person), "it fits the screen");
    assert!(!is_paged(&help, PAGER, 24, StartedBy::Script));
    assert!(!is_paged(&help, "", 24, StartedBy::Person));
    assert!(!is_paged(
        &["topics", "--help", "--no-pager"],
        PAGER,
        24,
        StartedBy::Person
    ));
}

#[test]
fn a_script_names_the_replacement_of_an_old_option_only_on_a_terminal() {
    let user = crate::support::user::User::of("");
    user.succeed("kt install-links bin");
    let line = "bin/kafka-console-consumer.sh --bootstrap-server 127.0.0.1:1 --blacklist a";
    let piped = user.fail(line, "blacklist is not a recognized option\n");
    assert!(!piped.contains("no longer has"), "{piped}");

    let seen = screen(user.command(&format!("{line} 2>&1")), (200, 24), StartedBy::Person);
    assert!(
        seen.contains("kt: Kafka no longer has --blacklist") && seen.contains("--include"),
        "{seen}"
    );
}
