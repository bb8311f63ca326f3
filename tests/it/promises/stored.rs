//! What a release stored opens whole. tests/releases/record has written the contents that these tests expect.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::broker::Broker;
use crate::support::process::{kt_with, run_kt};
use crate::support::tests_dir;

/// Those of the recording. Nothing may expire, however old it is.
const SETTINGS: [(&str, &str); 6] = [
    ("log.retention.ms", "-1"),
    ("offsets.retention.minutes", "50000000"),
    ("offsets.topic.num.partitions", "2"),
    ("transaction.state.log.num.partitions", "2"),
    (
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    ),
    ("super.users", "User:ANONYMOUS"),
];

/// Returns a directory with the directory `data` of an archive.
fn unpack(archive: &Path) -> TempDir {
    let work = tempfile::tempdir().expect("a temp dir");
    let tar = Command::new("tar").arg("-xzf").arg(archive).current_dir(&work).status();
    assert!(tar.expect("tar").success(), "{}", archive.display());
    work
}

/// Runs a command that must succeed. Its words are separated by spaces.
fn text(broker: &Broker, command: &str, stdin: &str) -> String {
    let mut words: Vec<&str> = command.split(' ').collect();
    words.extend(["--bootstrap-server", broker.bootstrap()]);
    let done = run_kt(&words, stdin.as_bytes());
    assert_eq!(done.exit, 0, "{command}: {}", done.err());
    done.out()
}

/// Returns these fields of each row that a command prints, sorted by the first two if they are numbers.
fn rows(broker: &Broker, command: &str, fields: &[&str]) -> Value {
    let pick = |line: &str| -> Value {
        let row: Value = serde_json::from_str(line).expect("JSON");
        fields.iter().map(|&field| row[field].clone()).collect()
    };
    let printed = text(broker, &format!("{command} -o jsonl"), "");
    let mut rows: Vec<Value> = printed.lines().map(pick).collect();
    rows.sort_by_key(|row| (row[0].as_i64(), row[1].as_i64()));
    rows.into()
}

fn recorded_orders() -> Value {
    let mut orders = Vec::new();
    for partition in 0..2_i64 {
        let batches = ["none", "gzip", "snappy", "lz4", "zstd", "atomic"].into_iter();
        let records = batches.flat_map(|batch| [(batch, partition), (batch, partition + 2)]);
        for (offset, (batch, n)) in records.enumerate() {
            let (key, value, headers) = (
                format!("k{n}"),
                format!("{batch}-{n}"),
                json!([{"key": "h", "value": batch}]),
            );
            orders.push(json!([partition, offset, 1_700_000_000_000 + n, key, value, headers]));
        }
    }
    // The first one was deleted.
    orders.split_off(1).into()
}

fn assert_committed(broker: &Broker, offset: i64) {
    let describe = "consumer-groups --describe --group billing";
    let committed = rows(broker, describe, &["partition", "current_offset"]);
    assert_eq!(committed, json!([[0, offset], [1, offset]]));
}

fn assert_whole(broker: &Broker, nodes: u16) {
    text(broker, "broker-ctl wait in-sync", "");
    let replicas = rows(broker, "topics --describe --topic orders", &["replication_factor"]);
    assert_eq!(replicas, json!([[nodes], [nodes]]));
    let settings = rows(broker, "configs --describe --topic orders", &["name", "value"]);
    assert_eq!(settings, json!([["segment.bytes", "1048576"]]));

    let read = "console-consumer --topic orders --stop-at-end --isolation-level read_committed";
    let fields = ["partition", "offset", "timestamp", "key", "value", "headers"];
    assert_eq!(rows(broker, read, &fields), recorded_orders());
    assert_eq!(
        rows(broker, "transactions list", &["state"]),
        json!([["CompleteCommit"]])
    );
    assert_committed(broker, 5);

    let acls = rows(broker, "acls --list", &["principal", "operation", "resource_name"]);
    assert_eq!(acls, json!([["User:alice", "READ", "orders"]]));
    let alice = text(broker, "configs --describe --user alice", "");
    assert!(alice.contains("producer_byte_rate=1000000.0"), "{alice}");
    assert!(alice.contains("SCRAM-SHA-256=iterations=4096"), "{alice}");

    // New records follow the 12 old ones and the transaction's marker.
    let write = "console-producer --topic orders --input-format jsonl";
    text(broker, write, r#"{"partition":0,"value":"new"}"#);
    assert_eq!(
        text(broker, "get-offsets --topic orders", ""),
        "orders:0:14\norders:1:13\n"
    );
}

/// The current context is protected, and lets the undo file through only with `--yes`.
fn assert_context_and_undo_file_work(release: &Path, broker: &Broker) {
    let home = tempfile::tempdir().expect("a temp dir");
    let contexts = std::fs::read_to_string(release.join("config.toml")).expect("contexts");
    let address = fancy_regex::Regex::new(r"127\.0\.0\.1:\d+").expect("a regex");
    let contexts = address.replace(&contexts, broker.bootstrap());
    std::fs::write(home.path().join("config.toml"), contexts.as_bytes()).expect("a file");
    let kt = |words: &[&str]| kt_with(home.path(), None, words, b"");

    let shown: Value = serde_json::from_slice(&kt(&["context", "show", "-o", "jsonl"]).stdout).expect("JSON");
    assert_eq!(shown["name"], "shop");
    assert_eq!(shown["properties"], json!({"client.id": "till"}));

    let file = release.join("undo.csv");
    let mut undo = vec!["consumer-groups", "--reset-offsets", "--group", "billing", "--execute"];
    undo.extend(["--from-file", file.to_str().expect("a path in UTF-8")]);
    let refused = kt(&undo);
    assert!(
        refused.exit != 0 && refused.err().contains("--yes"),
        "{}",
        refused.err()
    );
    assert_committed(broker, 5);
    undo.push("--yes");
    let done = kt(&undo);
    assert_eq!(done.exit, 0, "{}", done.err());
    assert_committed(broker, 3);
}

fn one_node(release: &str) {
    let release = tests_dir("releases").join(release);
    let work = unpack(&release.join("one-node.tar.gz"));
    let broker = Broker::on(&work.path().join("data"), &SETTINGS).expect("a broker");
    assert_whole(&broker, 1);
    assert_context_and_undo_file_work(&release, &broker);
}

fn three_nodes(release: &str) {
    let work = unpack(&tests_dir("releases").join(release).join("three-nodes.tar.gz"));
    let data = work.path().join("data");
    let broker = Broker::with_nodes(&data, 3, &SETTINGS).expect("a cluster");
    assert_whole(&broker, 3);
    assert_eq!(broker.stop(), Some(0));
    if cfg!(feature = "schemas") {
        assert_schema_is_registered(&data);
    }
}

fn assert_schema_is_registered(data: &Path) {
    let mut words = vec!["dev", "--nodes", "3", "--schema-registry=0", "--acls"];
    words.extend(["--data-dir", data.to_str().expect("a path in UTF-8"), "--"]);
    words.extend([env!("CARGO_BIN_EXE_kt"), "schema", "get", "orders-value", "-o", "jsonl"]);
    let done = run_kt(&words, b"");
    assert_eq!(done.exit, 0, "{}", done.err());
    let found: Value = serde_json::from_slice(&done.stdout).expect("JSON");
    let schema = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}"#;
    assert_eq!(
        json!([found["id"], found["version"], found["schema"]]),
        json!([1, 1, schema])
    );
}

#[test]
fn one_node_of_703e3dd6() {
    one_node("703e3dd6");
}

#[test]
fn one_node_of_77549b17() {
    one_node("77549b17");
}

#[test]
fn three_nodes_of_77549b17() {
    three_nodes("77549b17");
}

#[test]
fn one_node_of_c29ec881() {
    one_node("c29ec881");
}

#[test]
fn three_nodes_of_c29ec881() {
    three_nodes("c29ec881");
}

#[test]
fn one_node_of_3639e71f() {
    one_node("3639e71f");
}

#[test]
fn three_nodes_of_3639e71f() {
    three_nodes("3639e71f");
}

#[test]
fn one_node_of_6963c1d9() {
    one_node("6963c1d9");
}

#[test]
fn three_nodes_of_6963c1d9() {
    three_nodes("6963c1d9");
}

#[test]
fn one_node_of_5bd038be() {
    one_node("5bd038be");
}

#[test]
fn three_nodes_of_5bd038be() {
    three_nodes("5bd038be");
}

#[test]
fn one_node_of_1968958a() {
    one_node("1968958a");
}

#[test]
fn three_nodes_of_1968958a() {
    three_nodes("1968958a");
}

#[test]
fn one_node_of_316e16aa() {
    one_node("316e16aa");
}

#[test]
fn three_nodes_of_316e16aa() {
    three_nodes("316e16aa");
}

#[test]
fn one_node_of_10cb5ab3() {
    one_node("10cb5ab3");
}

#[test]
fn three_nodes_of_10cb5ab3() {
    three_nodes("10cb5ab3");
}
