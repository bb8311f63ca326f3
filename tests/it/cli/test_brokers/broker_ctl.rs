//! `kt broker-ctl`: a cluster that is broken and repaired; compaction and retention on demand.

use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::support::broker::Broker;
use crate::support::process::{Process, run_kt};
use crate::support::{Outcome, kt, rdkafka as client};

fn run(broker: &Broker, words: &[&str]) -> Outcome {
    let mut command = Command::new(kt());
    command.args(words).env("KT_BOOTSTRAP_SERVER", broker.bootstrap());
    Process::start(&mut command, b"").wait(Duration::from_secs(60))
}

fn topic(broker: &Broker, name: &str, config: &str) {
    let words = ["topics", "--create", "--topic", name, "--config", config];
    assert_eq!(run(broker, &words).exit, 0);
}

fn produce(broker: &Broker, topic: &str, values: std::ops::Range<usize>) {
    let pairs: Vec<_> = values.map(|n| (format!("k{}", n % 3), format!("v{n}"))).collect();
    let pairs = pairs.iter().map(|(k, v)| (k.as_bytes(), v.as_bytes()));
    client::produce(
        broker.bootstrap(),
        topic,
        &[("acks", "all"), ("enable.idempotence", "true")],
        pairs,
    );
}

#[test]
fn compaction_on_demand_keeps_the_last_value_of_each_key() {
    let broker = Broker::start();
    topic(&broker, "c", "cleanup.policy=compact");
    produce(&broker, "c", 0..30);
    let done = run(&broker, &["broker-ctl", "compact", "c"]);
    assert_eq!(done.exit, 0, "{}", done.err());
    let mut left: Vec<_> = client::consume(broker.bootstrap(), "c", 3)
        .iter()
        .map(client::text)
        .collect();
    left.sort();
    assert_eq!(left, ["v27", "v28", "v29"]);
    // Again, with a part of the log already clean.
    produce(&broker, "c", 30..32);
    let again = run(&broker, &["broker-ctl", "compact", "c"]);
    assert_eq!(again.exit, 0, "{}", again.err());
    let mut left: Vec<_> = client::consume(broker.bootstrap(), "c", 3)
        .iter()
        .map(client::text)
        .collect();
    left.sort();
    assert_eq!(left, ["v29", "v30", "v31"]);
}

#[test]
fn retention_on_demand_deletes_old_records() {
    let broker = Broker::start();
    topic(&broker, "r", "retention.ms=1");
    produce(&broker, "r", 0..10);
    let done = run(&broker, &["broker-ctl", "retain", "r"]);
    assert_eq!(done.exit, 0, "{}", done.err());
    let offsets = run(&broker, &["get-offsets", "--topic", "r", "--time", "earliest"]);
    assert_eq!(offsets.out(), "r:0:10\n");
}

#[test]
fn impossible_requests_fail_with_a_reason() {
    let broker = Broker::start();
    topic(&broker, "d", "cleanup.policy=delete");
    for (words, why) in [
        (
            ["broker-ctl", "compact", "d"],
            "cleanup.policy of d does not include compact",
        ),
        (["broker-ctl", "retain", "nobody"], "does not host this topic-partition"),
    ] {
        let done = run(&broker, &words);
        assert_eq!(done.exit, 1);
        assert!(done.err().contains(why), "{}", done.err());
    }
}

#[test]
fn a_cluster_is_broken_and_repaired_through_any_of_its_nodes() {
    let broker = Broker::with_args(&["--nodes", "3", "--topic", "orders:1:3"]);
    let run = |line: &str| {
        let done = run(&broker, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(done.exit, 0, "{line}: {}", done.err());
        done.out()
    };
    let partition = || {
        let shown: Value = serde_json::from_str(&run("broker-ctl show partitions orders -o json")).expect("JSON");
        shown[0].clone()
    };
    for _ in 0..2 {
        let before = partition();
        // The command may be sent to the very node that it kills.
        run(&format!("broker-ctl kill {}", before["leader"]));
        run("broker-ctl wait leader orders");
        let after = partition();
        assert_ne!(after["leader"], before["leader"]);
        assert!(
            after["leader_epoch"].as_i64() > before["leader_epoch"].as_i64(),
            "{after}"
        );
        produce(&broker, "orders", 0..10);
        run("broker-ctl restart");
        run("broker-ctl wait in-sync orders");
    }
    assert_eq!(partition()["high_watermark"], 20);
    assert_eq!(partition()["isr"].as_array().map(Vec::len), Some(3));
}

#[test]
fn malformed_commands_are_explained_without_a_broker() {
    let done = run_kt(&["broker-ctl", "slow", "1", "2"], b"");
    assert_eq!(
        (done.exit, done.err().trim()),
        (
            1,
            "a time is missing; expected slow FROM TO TIME\nTry 'kt broker-ctl --help'."
        )
    );
}

#[test]
fn programs_in_a_cluster_of_their_own_control_it() {
    let script =
        "\"$KT\" broker-ctl 'kill 1 2 3' && \"$KT\" broker-ctl restart && \"$KT\" broker-ctl show nodes -o csv";
    let mut command = Command::new(kt());
    command
        .args([
            "dev",
            "--nodes",
            "3",
            "--control",
            "127.0.0.1:0",
            "--",
            "sh",
            "-c",
            script,
        ])
        .env("KT", kt());
    let done = Process::start(&mut command, b"").wait(Duration::from_secs(60));
    assert_eq!(done.exit, 0, "{}", done.err());
    assert_eq!(
        done.out().lines().filter(|line| line.contains(",true,")).count(),
        3,
        "{}",
        done.out()
    );
}

#[test]
fn the_tour_of_replication_runs_through_without_a_terminal() {
    let done = run_kt(&["tour", "replication"], b"");
    assert_eq!(done.exit, 0, "{}\n{}", done.out(), done.err());
    // Written before and after the leader's death.
    assert!(
        done.out().contains("\napples\nbread\ncheese\ndates\n"),
        "{}",
        done.out()
    );
    let watch = run_kt(&["broker", "--port", "0", "--watch"], b"");
    assert!(
        watch.exit != 0 && watch.err().contains("--watch needs a terminal"),
        "{}",
        watch.err()
    );
}

#[test]
fn a_node_that_is_down_is_restarted_through_its_own_address() {
    for (nodes, end) in [("1", "kill"), ("3", "kill"), ("3", "stop")] {
        let broker = Broker::with_args(&["--nodes", nodes, "--topic", "orders:1"]);
        let first = broker.bootstrap().split(',').next().expect("an address");
        let run = |server: &str, line: &str| {
            let words: Vec<&str> = line.split(' ').chain(["--bootstrap-server", server]).collect();
            let done = run_kt(&words, b"");
            assert_eq!(done.exit, 0, "{line}: {}", done.err());
            done.out()
        };
        let is_running = || {
            let shown: Value = serde_json::from_str(&run(first, "broker-ctl show nodes -o json")).expect("JSON");
            shown[0]["running"].clone()
        };
        run(first, &format!("broker-ctl {end} 1"));
        assert_eq!(is_running(), false);
        run(&first.replace("127.0.0.1", "localhost"), "broker-ctl restart 1");
        assert_eq!(is_running(), true);
        assert_eq!(run(first, "topics list"), "orders\n");
    }
}

#[test]
fn a_wrong_control_address_is_named() {
    let (user, broker) = crate::support::user::User::with_broker("");
    let show = |address: &str| format!("kt broker-ctl --control {address} show nodes");

    user.fail(&show(broker.bootstrap()), "is not the address of 'kt broker --control'");
    user.fail(&show(&format!("{}/x", broker.bootstrap())), "expected the HOST:PORT");
}
