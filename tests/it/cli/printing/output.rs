//! `-o json`: every action prints one document, with the names that docs/output.md lists.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::Outcome;
use crate::support::broker::Broker;
use crate::support::process::kt_with;

struct Setup {
    broker: Broker,
    home: tempfile::TempDir,
}

impl Setup {
    fn new() -> Self {
        Self {
            broker: Broker::start(),
            home: tempfile::tempdir().expect("a temp dir"),
        }
    }

    /// Runs a command line with `-o json`. `DIR` stands for a temporary directory.
    fn run(&self, line: &str) -> Outcome {
        let dir = self.home.path().to_str().expect("UTF-8");
        let line = line.replace("DIR", dir);
        let words: Vec<&str> = line.split(' ').chain(["-o", "json"]).collect();
        kt_with(self.home.path(), Some(self.broker.bootstrap()), &words, b"a\nb\nc\n")
    }

    /// The rows that a command prints if it succeeds.
    fn rows(&self, line: &str) -> Vec<Value> {
        let done = self.run(line);
        assert_eq!(done.exit, 0, "{line}: {}{}", done.out(), done.err());
        rows(line, &done)
    }
}

fn rows(line: &str, done: &Outcome) -> Vec<Value> {
    let rows: Vec<Value> =
        serde_json::from_slice(&done.stdout).unwrap_or_else(|e| panic!("{line}: {e}: {}", done.out()));
    for name in rows.iter().flat_map(|row| row.as_object().expect("an object").keys()) {
        let legal = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
        assert!(name.chars().all(legal), "{line}: {name}");
    }
    rows
}

fn write(dir: &Path, name: &str, value: &Value) {
    fs::write(dir.join(name), value.to_string()).expect("a file");
}

#[test]
fn every_action_prints_one_document_of_json() {
    let b = Setup::new();
    let created = b.rows("topics --create --topic my.orders --partitions 3");
    assert_eq!(
        (
            &created[0]["topic"],
            &created[0]["partition_count"],
            &created[0]["error"]
        ),
        (&json!("my.orders"), &json!(3), &json!(null))
    );
    b.run("console-producer --topic my.orders");
    let described = b.rows("topics --describe --topic my.orders");
    let broker = described[0]["replicas"][0].as_i64().expect("an id");
    let move_to = |replicas: Value| json!({"topic": "my.orders", "partition": 0, "replicas": replicas});
    write(
        b.home.path(),
        "topics.json",
        &json!({"version": 1, "topics": [{"topic": "my.orders"}]}),
    );
    write(
        b.home.path(),
        "plan.json",
        &json!({"version": 1, "partitions": [move_to(json!([broker]))]}),
    );
    write(
        b.home.path(),
        "offsets.json",
        &json!({"version": 1, "partitions": [{"topic": "my.orders", "partition": 0, "offset": 0}]}),
    );
    fs::write(
        b.home.path().join("config.toml"),
        "[contexts.here]\nprotected = false\n",
    )
    .expect("a file");
    // Each with the number of rows, if it is known.
    let generate =
        format!("reassign-partitions --generate --topics-to-move-json-file DIR/topics.json --broker-list {broker}");
    let lines = [
        ("topics --alter --topic my.orders --partitions 4", 1),
        ("topics --list", 1),
        ("topics --describe --topics-with-overrides", 1),
        (
            "configs --alter --topic my.orders --add-config retention.ms=9000000,cleanup.policy=[compact,delete]",
            2,
        ),
        ("configs --describe --topic my.orders", 2),
        ("configs --alter --user alice --add-config producer_byte_rate=1024", 1),
        (
            "configs --alter --user alice --add-config SCRAM-SHA-256=[password=hunter2]",
            1,
        ),
        ("configs --describe --user alice", 2),
        ("get-offsets --topic my.orders", 4),
        ("log-dirs --describe --topic-list my.orders", 4),
        (
            "consumer-groups --reset-offsets --group g --topic my.orders --to-latest --execute",
            4,
        ),
        (
            "consumer-groups --reset-offsets --group g --topic my.orders --to-latest --dry-run --export",
            4,
        ),
        ("consumer-groups --list", 1),
        ("groups --list", 1),
        ("consumer-groups --describe --group g", 4),
        ("consumer-groups --describe --group g --state", 1),
        ("consumer-groups --describe --group g --members", 0),
        ("consumer-groups --validate-regex a.*", 1),
        ("consumer-groups --delete-offsets --group g --topic my.orders", 4),
        ("consumer-groups --delete --group g", 1),
        (generate.as_str(), 4),
        (
            "reassign-partitions --execute --reassignment-json-file DIR/plan.json",
            1,
        ),
        ("reassign-partitions --verify --reassignment-json-file DIR/plan.json", 1),
        ("reassign-partitions --cancel --reassignment-json-file DIR/plan.json", 0),
        ("reassign-partitions --list", 0),
        ("delete-records --offset-json-file DIR/offsets.json", 1),
        (
            "console-consumer --topic my.orders --stop-at-end --property print.key=true",
            3,
        ),
        ("broker-ctl compact my.orders", 4),
        ("context use here", 1),
        ("context list", 1),
        ("context show", 1),
        ("ready", 1),
        ("topics --delete --topic my.orders", 1),
    ];
    for (line, count) in lines {
        let rows = b.rows(line);
        assert_eq!(rows.len(), count, "{line}: {rows:?}");
        assert!(!format!("{rows:?}").contains("hunter2"), "{line}: {rows:?}");
        let failed = rows.iter().find(|row| !row["error"].is_null());
        assert_eq!(failed, None, "{line}");
    }
    assert!(b.rows("broker-api-versions").len() > 50);
    assert!(b.rows("install-links DIR/bin").len() > 20);
}

#[test]
fn a_failure_exits_1_with_its_message_on_stderr() {
    let b = Setup::new();
    b.rows("topics --create --topic t");
    write(
        b.home.path(),
        "plan.json",
        &json!({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [99]}]}),
    );
    // Each with its message, and whether it also prints rows.
    for (line, message, has_rows) in [
        ("topics --create --topic t", "Topic 't' already exists.", true),
        ("topics --delete --topic nobody", "Topic 'nobody' does not exist", false),
        (
            "configs --alter --topic t --add-config retention.ms=x",
            "retention.ms",
            true,
        ),
        ("consumer-groups --delete --group nobody", "nobody: ", true),
        ("consumer-groups --validate-regex a(", "is invalid", true),
        ("broker-ctl compact t", "cleanup.policy", true),
        (
            "reassign-partitions --execute --reassignment-json-file DIR/plan.json",
            "Unknown broker id 99",
            false,
        ),
        ("delete-records --topic t --before-offset 7", "t 0: ", true),
    ] {
        let done = b.run(line);
        assert_eq!(done.exit, 1, "{line}: {}", done.out());
        assert!(done.err().contains(message), "{line}: {}", done.err());
        assert_eq!(!done.stdout.is_empty(), has_rows, "{line}: {}", done.out());
        if has_rows {
            let rows = rows(line, &done);
            let reason = if line.contains("regex") { "reason" } else { "error" };
            assert!(rows[0][reason].is_string(), "{line}: {rows:?}");
        }
    }
}
