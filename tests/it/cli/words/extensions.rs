//! What `kt TOOL` can do beyond Kafka's scripts.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::broker::Broker;
use crate::support::process::{Process, kt_with};
use crate::support::{Outcome, kt};

const LIMIT: Duration = Duration::from_secs(60);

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

    fn run(&self, words: &[&str], stdin: &[u8]) -> Outcome {
        kt_with(self.home.path(), Some(self.broker.bootstrap()), words, stdin)
    }

    fn succeed(&self, words: &[&str], stdin: &[u8]) -> String {
        let done = self.run(words, stdin);
        assert_eq!(done.exit, 0, "{words:?}: {}", done.err());
        done.out()
    }
}

#[test]
fn json_lines_pass_from_consumer_to_producer_without_loss() {
    let b = Setup::new();
    for topic in ["from", "to"] {
        b.succeed(&["topics", "--create", "--topic", topic, "--partitions", "2"], b"");
    }
    let lines = concat!(
        r#"{"partition":1,"timestamp":1700000000000,"key":"k","value_base64":"/wA=","headers":[{"key":"h","value":"v"},{"key":"n","value":null}]}"#,
        "\n",
        r#"{"partition":0,"timestamp":1700000000001,"key":null,"value":null,"headers":[]}"#,
        "\n"
    );
    b.succeed(
        &[
            "console-producer",
            "--topic",
            "from",
            "--input-format",
            "jsonl",
            "--accept",
            "expired-records",
        ],
        lines.as_bytes(),
    );
    let first = b.succeed(
        &["console-consumer", "--topic", "from", "--stop-at-end", "-o", "jsonl"],
        b"",
    );
    b.succeed(
        &[
            "console-producer",
            "--topic",
            "to",
            "--input-format",
            "jsonl",
            "--accept",
            "expired-records",
        ],
        first.as_bytes(),
    );
    let second = b.succeed(
        &["console-consumer", "--topic", "to", "--stop-at-end", "-o", "jsonl"],
        b"",
    );
    let objects = |text: &str| -> Vec<Value> {
        let mut all: Vec<Value> = text.lines().map(|l| serde_json::from_str(l).expect("JSON")).collect();
        all.iter_mut()
            .for_each(|v| drop(v.as_object_mut().expect("an object").remove("topic")));
        all.sort_by_key(|v| v["partition"].as_i64());
        all
    };
    assert_eq!(objects(&first), objects(&second));
    assert_eq!(objects(&first)[1]["value_base64"], "/wA=");
    assert_eq!(objects(&first)[1]["timestamp"], 1_700_000_000_000_i64);
}

#[test]
fn a_bad_json_line_fails_after_the_lines_before_it_are_sent() {
    let b = Setup::new();
    b.succeed(&["topics", "--create", "--topic", "t"], b"");
    let done = b.run(
        &["console-producer", "--topic", "t", "--input-format", "jsonl"],
        b"{\"value\":\"a\"}\n{\"value_base64\":1}\n",
    );
    assert_eq!(done.exit, 1);
    assert!(done.err().contains("value_base64: not a string"), "{}", done.err());
    assert_eq!(
        b.succeed(&["console-consumer", "--topic", "t", "--stop-at-end"], b""),
        "a\n",
        "the line before it is delivered"
    );
}

#[test]
fn time_bounds_and_filters_select_records() {
    let b = Setup::new();
    b.succeed(&["topics", "--create", "--topic", "t"], b"");
    let line = |ms: i64, key: &str| format!("{{\"timestamp\":{ms},\"key\":\"{key}\",\"value\":\"{key}{ms}\"}}\n");
    let input = [line(1000, "a"), line(2000, "b"), line(3000, "a"), line(4000, "b")].concat();
    b.succeed(
        &[
            "console-producer",
            "--topic",
            "t",
            "--input-format",
            "jsonl",
            "--accept",
            "expired-records",
        ],
        input.as_bytes(),
    );
    let read = |more: &[&str]| {
        b.succeed(
            &[&["console-consumer", "--topic", "t", "--stop-at-end"], more].concat(),
            b"",
        )
    };
    assert_eq!(read(&["--from-time", "1970-01-01T00:00:02Z"]), "b2000\na3000\nb4000\n");
    assert_eq!(read(&["--until-time", "1970-01-01T00:00:03Z"]), "a1000\nb2000\n");
    assert_eq!(read(&["--filter", "key=a"]), "a1000\na3000\n");
    assert_eq!(read(&["--filter", "value~00$", "--filter", "key!=a"]), "b2000\nb4000\n");
    assert_eq!(read(&["--from-time", "9999"]), "");
}

#[test]
fn changes_in_a_protected_context_need_confirmation() {
    let b = Setup::new();
    let config = format!(
        "current = \"here\"\n[contexts.here]\nbootstrap-server = \"{}\"\nprotected = true\n[contexts.there]\nbootstrap-server = \"127.0.0.1:1\"\n",
        b.broker.bootstrap()
    );
    std::fs::write(b.home.path().join("config.toml"), config).expect("the contexts file");
    let kt = |words: &[&str]| kt_with(b.home.path(), None, words, b"");
    let refused = kt(&["topics", "--create", "--topic", "t"]);
    assert_eq!(refused.exit, 1);
    assert!(
        refused.err().contains("context 'here' is protected"),
        "{}",
        refused.err()
    );
    assert_eq!(kt(&["topics", "--create", "--topic", "t", "--yes"]).exit, 0);
    assert_eq!(kt(&["topics", "--list"]).out(), "t\n");
    let list: Value = serde_json::from_str(&kt(&["context", "list", "-o", "json"]).out()).expect("JSON");
    assert_eq!(
        (&list[0]["name"], &list[0]["current"]),
        (&Value::from("here"), &Value::from("*"))
    );
    assert_eq!(kt(&["context", "use", "nowhere"]).exit, 1);
    assert_eq!(kt(&["context", "use", "there"]).exit, 0);
    assert!(kt(&["context", "show"]).out().contains("127.0.0.1:1"));
}

#[test]
fn passwords_in_contexts_are_not_shown() {
    let home = tempfile::tempdir().expect("a temp dir");
    let file = home.path().join("config.toml");
    let kt = |words: &[&str]| kt_with(home.path(), None, words, b"");
    let config = "current = \"here\"\n[contexts.here.properties]\n\"ssl.key.password\" = \"hunter2\"\n";
    std::fs::write(&file, config).expect("the contexts file");
    let shown = kt(&["context", "show"]).out();
    assert!(shown.contains("\"ssl.key.password\" = \"[hidden]\""), "{shown}");
    std::fs::write(&file, config.replace("\"\n", "\n")).expect("the contexts file");
    let error = kt(&["context", "show"]).err();
    assert!(
        error.contains("config.toml, line 1: ") && !error.contains("hunter2"),
        "{error}"
    );
    std::fs::write(&file, config.replace("hunter2\"", "hunter2")).expect("the contexts file");
    let error = kt(&["context", "show"]).err();
    assert!(
        error.contains("config.toml, line 3: ") && !error.contains("hunter2"),
        "{error}"
    );
}

#[test]
fn dev_passes_the_broker_to_the_command_and_returns_its_exit_code() {
    let home = tempfile::tempdir().expect("a temp dir");
    let script = format!(
        "test \"$BOOTSTRAP_SERVERS\" = \"$KT_BOOTSTRAP_SERVER\" && '{}' topics --list && exit 7",
        kt().display()
    );
    let done = kt_with(
        home.path(),
        None,
        &["dev", "--topic", "made:2", "--", "sh", "-c", &script],
        b"",
    );
    assert_eq!((done.exit, done.out()), (7, "made\n".to_string()), "{}", done.err());
    let missing = kt_with(home.path(), None, &["dev", "--", "/no/such/program"], b"");
    assert_eq!(missing.exit, 127);
}

#[test]
fn ready_reports_the_state_by_its_exit_code() {
    let b = Setup::new();
    assert!(
        b.succeed(&["ready", "--round-trip"], b"")
            .starts_with("ready: 1 broker, round trip successful")
    );
    let left = b.succeed(&["topics", "--list", "--exclude-internal"], b"");
    assert_eq!(left.trim(), "", "the round trip leaves no topic behind");
    let late = kt_with(
        b.home.path(),
        None,
        &["ready", "--bootstrap-server", "127.0.0.1:1", "--timeout", "300ms"],
        b"",
    );
    assert_eq!(late.exit, 1);
    assert!(late.err().starts_with("not ready after"), "{}", late.err());
}

#[test]
fn a_round_trip_that_fails_ends_in_time_and_leaves_no_topic_behind() {
    let b = Setup::new();
    b.succeed(&["broker-ctl", "fail", "Produce", "NOT_ENOUGH_REPLICAS"], b"");
    let started = Instant::now();
    let late = b.run(&["ready", "--round-trip", "--timeout", "2s"], b"");
    assert_eq!(late.exit, 1);
    assert!(late.err().contains("did not come back in time"), "{}", late.err());
    assert!(started.elapsed() < Duration::from_secs(20), "{:?}", started.elapsed());
    assert_eq!(b.succeed(&["topics", "--list", "--exclude-internal"], b"").trim(), "");
}

#[test]
fn under_a_scripts_name_kt_behaves_like_the_script() {
    let b = Setup::new();
    let links = b.home.path().join("bin");
    let dir = links.to_string_lossy().into_owned();
    b.succeed(&["install-links", &dir], b"");
    let script = |words: &[&str]| {
        let mut command = Command::new(links.join("kafka-consumer-groups.sh"));
        command.args(words).args(["--bootstrap-server", b.broker.bootstrap()]);
        Process::start(&mut command, b"").wait(LIMIT)
    };
    // Kafka's script exits with 0 for a missing group. `kt` does not.
    let words = ["--describe", "--group", "nobody"];
    let (theirs, ours) = (script(&words), b.run(&[&["consumer-groups"], &words[..]].concat(), b""));
    assert_eq!((theirs.exit, ours.exit), (0, 1));
    assert!(
        theirs
            .out()
            .contains("GroupIdNotFoundException: Group nobody not found.")
    );
    assert_eq!([ours.out(), ours.err()], ["", "Group nobody not found.\n"]);
    let help = script(&["--help"]);
    assert_eq!((help.exit, help.out().len()), (1, 0), "help goes to stderr");
    assert_eq!(b.run(&["consumer-groups", "--help"], b"").exit, 0);
    assert_eq!(script(&["--li"]).exit, 1, "scripts do not accept abbreviated options");
    assert_eq!(b.run(&["consumer-groups", "--li"], b"").exit, 1);
    let taken = b.run(&["install-links", &dir], b"");
    assert_eq!(taken.exit, 0, "links to this binary can be replaced");
    std::fs::remove_file(links.join("kafka-topics.sh")).expect("a link");
    std::fs::write(links.join("kafka-topics.sh"), "mine").expect("a file");
    assert_eq!(b.run(&["install-links", &dir], b"").exit, 1);
    assert_eq!(
        std::fs::read_to_string(links.join("kafka-topics.sh")).expect("the file"),
        "mine"
    );
}

#[test]
fn a_closed_pipe_is_not_an_error() {
    let b = Setup::new();
    b.succeed(&["topics", "--create", "--topic", "t"], b"");
    b.succeed(&["console-producer", "--topic", "t"], "x\n".repeat(20_000).as_bytes());
    let line = format!(
        "set -o pipefail; '{}' console-consumer --topic t --stop-at-end | head -1",
        kt().display()
    );
    let mut command = Command::new("bash");
    command
        .args(["-c", &line])
        .env("KT_BOOTSTRAP_SERVER", b.broker.bootstrap())
        .env("KT_CONFIG", b.home.path().join("none"));
    let done = Process::start(&mut command, b"").wait(LIMIT);
    assert_eq!((done.exit, done.out().as_str()), (0, "x\n"), "{}", done.err());
}

/// Creates five records, one second apart, in partition 0 of `t`, and a group `g` that has committed offset 2.
fn setup_with_a_group() -> Setup {
    let b = Setup::new();
    b.succeed(&["topics", "--create", "--topic", "t", "--partitions", "1"], b"");
    let line = |i: i64| {
        format!(
            "{{\"partition\":0,\"timestamp\":{},\"value\":\"v\"}}\n",
            1_700_000_000_000 + i * 1000
        )
    };
    let lines: String = (0..5).map(line).collect();
    b.succeed(
        &[
            "console-producer",
            "--topic",
            "t",
            "--input-format",
            "jsonl",
            "--accept",
            "expired-records",
        ],
        lines.as_bytes(),
    );
    b.succeed(&reset(&["--to-offset", "2", "--execute"]), b"");
    b
}

fn reset<'a>(how: &[&'a str]) -> Vec<&'a str> {
    let start = ["consumer-groups", "--reset-offsets", "--group", "g", "-o", "jsonl"];
    let scope: &[&str] = if how.contains(&"--from-file") {
        &[]
    } else {
        &["--topic", "t"]
    };
    [&start, scope, how].concat()
}

fn json_line(text: &str) -> Value {
    let mut lines = text.lines();
    let first = serde_json::from_str(lines.next().expect("a line")).expect("JSON");
    assert_eq!(lines.next(), None);
    first
}

#[test]
fn a_reset_prints_old_and_new_offsets_and_can_be_undone() {
    let b = setup_with_a_group();
    let undo = b.home.path().join("undo.csv");
    let undo = undo.to_str().expect("UTF-8");
    let row = json_line(&b.succeed(&reset(&["--to-latest", "--execute", "--undo-file", undo]), b""));
    assert_eq!(
        (&row["old_offset"], &row["new_offset"], &row["change"]),
        (&2.into(), &5.into(), &3.into())
    );
    let again = b.run(&reset(&["--to-earliest", "--execute", "--undo-file", undo]), b"");
    assert_ne!(again.exit, 0, "an undo file is not overwritten");
    let row = json_line(&b.succeed(&reset(&["--from-file", undo, "--execute"]), b""));
    assert_eq!((&row["old_offset"], &row["new_offset"]), (&5.into(), &2.into()));
    let dry = b.run(&reset(&["--to-latest", "--dry-run", "--undo-file", undo]), b"");
    assert!(
        dry.exit != 0 && dry.err().contains("--undo-file requires"),
        "{}",
        dry.err()
    );
}

#[test]
fn offsets_of_a_repeated_topic_are_deleted_once() {
    let b = setup_with_a_group();
    let delete = ["consumer-groups", "--delete-offsets", "--group", "g", "-o", "jsonl"];
    let row = json_line(&b.succeed(&[&delete[..], &["--topic", "t", "--topic", "t"]].concat(), b""));
    assert_eq!((&row["topic"], &row["error"]), (&"t".into(), &Value::Null));
}

#[test]
fn lag_is_reported_in_records_and_in_time() {
    let b = setup_with_a_group();
    let describe = [
        "consumer-groups",
        "--describe",
        "--group",
        "g",
        "--wait-inactive",
        "5s",
        "-o",
        "jsonl",
    ];
    let age_ms = || chrono::Utc::now().timestamp_millis() - 1_700_000_002_000;
    let before = age_ms();
    let row = json_line(&b.succeed(&describe, b""));
    assert_eq!(row["lag"], 3);
    let lag_ms = row["lag_ms"].as_i64().expect("a number");
    assert!((before..=age_ms()).contains(&lag_ms), "{lag_ms}");
    b.succeed(&reset(&["--to-latest", "--execute"]), b"");
    let row = json_line(&b.succeed(&describe, b""));
    assert_eq!((&row["lag"], &row["lag_ms"]), (&0.into(), &0.into()));
}

#[test]
fn replicas_are_verified_up_to_the_end() {
    let b = setup_with_a_group();
    let verify = |more: &[&str]| {
        let words = ["replica-verification", "--topics-include", "t", "--stop-at-end"];
        b.succeed(&[&words, more].concat(), b"")
    };
    let row = json_line(&verify(&["-o", "jsonl"]));
    assert_eq!(
        (
            &row["verified_offset"],
            &row["high_watermark"],
            &row["lag"],
            &row["error"]
        ),
        (&5.into(), &5.into(), &0.into(), &Value::Null)
    );
    let lines = verify(&[]);
    assert!(
        lines.ends_with(": max lag is 0 for partition t-0 at offset 5 among 1 partitions\n"),
        "{lines}"
    );
}

#[test]
fn records_are_deleted_before_a_time_or_an_offset() {
    let b = setup_with_a_group();
    let delete = |how: [&str; 2]| {
        let words = [&["delete-records", "--topic", "t", "-o", "jsonl"][..], &how].concat();
        json_line(&b.succeed(&words, b""))["low_watermark"].clone()
    };
    assert_eq!(delete(["--before-offset", "1"]), 1);
    assert_eq!(delete(["--before-time", "2023-11-14T22:13:22.500Z"]), 3);
    assert_eq!(delete(["--before-time", "1h ago"]), 5);
    let both = [
        "delete-records",
        "--topic",
        "t",
        "--before-offset",
        "1",
        "--before-time",
        "now",
    ];
    assert_ne!(b.run(&both, b"").exit, 0);
}

#[test]
fn records_produced_during_a_deletion_by_time_are_kept() {
    let b = setup_with_a_group();
    let fail = ["broker-ctl", "fail", "DeleteRecords", "NOT_LEADER_OR_FOLLOWER"];
    b.succeed(&[&fail[..], &["times=1"]].concat(), b"");
    b.succeed(&fail, b"");
    let faults = || b.succeed(&["broker-ctl", "show", "faults"], b"").lines().count();
    let before = faults();
    let mut command = Command::new(kt());
    command
        .args(["delete-records", "--topic", "t", "--before-time", "1h ago"])
        .env("KT_BOOTSTRAP_SERVER", b.broker.bootstrap())
        .env("KT_CONFIG", b.home.path().join("none"));
    let deletion = Process::start(&mut command, b"");
    // The first fault ends with the first request, when the offsets have been looked up.
    let started = Instant::now();
    while faults() == before {
        assert!(started.elapsed() < LIMIT, "nothing was deleted");
    }
    b.succeed(&["console-producer", "--topic", "t"], b"new\n");
    b.succeed(&["broker-ctl", "heal", "DeleteRecords"], b"");
    let done = deletion.wait(LIMIT);
    assert_eq!(done.exit, 0, "{}", done.err());
    assert_eq!(
        b.succeed(&["console-consumer", "--topic", "t", "--stop-at-end"], b""),
        "new\n"
    );
}

#[test]
fn status_reports_what_it_could_not_check() {
    let b = setup_with_a_group();
    let old = Broker::with_args(&["--as-version", "3.7"]);
    b.succeed(&["status"], b"");
    b.succeed(&["status", "--bootstrap-server", old.bootstrap()], b"");
    let impatient = b.home.path().join("impatient.properties");
    std::fs::write(&impatient, "request.timeout.ms=5000\ndefault.api.timeout.ms=5000\n").expect("a file");
    let impatient = impatient.to_str().expect("UTF-8");
    for (fault, part) in [
        (&["drop", "ListTransactions"][..], "! transactions: "),
        (&["drop", "ListGroups"], "! groups: "),
        (&["fail", "DescribeTopicPartitions", "TOPIC_AUTHORIZATION_FAILED"], ""),
    ] {
        b.succeed(&[&["broker-ctl"], fault].concat(), b"");
        let server = ["--bootstrap-server", b.broker.bootstrap()];
        let done = b.run(&[&["status", "--command-config", impatient][..], &server].concat(), b"");
        assert_eq!(done.exit, 1, "{fault:?}: {}", done.out());
        assert!(done.out().contains(part), "{fault:?}: {}", done.out());
        b.succeed(&["broker-ctl", "heal"], b"");
    }
}
