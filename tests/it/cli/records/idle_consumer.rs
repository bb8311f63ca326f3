//! Like Kafka's consumer, a group member commits its position even where there is nothing to read.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::broker::{AnyBroker, unique};
use crate::support::kt;
use crate::support::process::{Process, run_kt};
use crate::support::rdkafka as client;

#[test]
fn a_consumer_of_an_empty_topic_commits_its_position() {
    let broker = AnyBroker::get();
    let (topic, group) = (unique("idle"), unique("idle"));
    client::create_topic(broker.bootstrap(), &topic, 1);
    let mut command = Command::new(kt());
    command.args(["console-consumer", "--bootstrap-server", broker.bootstrap()]);
    command.args(["--topic", &topic, "--group", &group]);
    command.args(["--command-property", "auto.commit.interval.ms=100"]);
    let _consumer = Process::start(&mut command, b"");
    let describe = ["consumer-groups", "--bootstrap-server", broker.bootstrap()];
    let describe = [&describe[..], &["--describe", "--group", &group, "-o", "json"]].concat();
    let limit = Instant::now() + Duration::from_secs(60);
    loop {
        let described = run_kt(&describe, b"");
        let rows: Value = serde_json::from_slice(&described.stdout).unwrap_or_default();
        if rows[0]["current_offset"] == 0 {
            return;
        }
        assert!(Instant::now() < limit, "{}{}", described.out(), described.err());
    }
}
