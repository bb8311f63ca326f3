//! `--metrics` of a copy and of a mirror.

use std::time::Instant;

use rdkafka::producer::Producer;

use super::{KEEPING, Sides};
use crate::interop::librdkafka_transactions::open_transaction;
use crate::support::http::ask_with;
use crate::support::user::LIMIT;
use crate::support::{free_ports, wait_until};

/// The first sample of a metric that is not about heartbeats.
fn sample(port: u16, name: &str) -> Option<f64> {
    let body = ask_with(&format!("127.0.0.1:{port}"), "GET /metrics", "", "")
        .ok()?
        .body;
    let text = String::from_utf8(body).unwrap();
    let line = text
        .lines()
        .find(|line| line.starts_with(&format!("kt_copy_{name}{{")) && !line.contains("heartbeats"))?;
    line.rsplit(' ').next()?.parse().ok()
}

#[kt_needs::time]
#[test]
fn lag_shows_while_the_target_stalls_and_is_unknown_without_the_source() {
    for command in ["kt copy --to there --topic t --follow", "kt mirror mm2.properties"] {
        let (sides, port) = (Sides::new("--topic t", KEEPING), free_ports(1)[0]);
        let wait_for = |name, value| wait_until(LIMIT, name, || sample(port, name) == Some(value));
        sides.configure("");
        sides.from.succeed("seq 5 | kt produce t");
        let _running = sides.from.start(&format!("{command} --metrics {port}"));
        wait_for("records_total", 5.0);
        wait_for("lag_seconds", 0.0);
        wait_until(LIMIT, "a round is complete", || {
            sample(port, "last_complete_age_seconds").is_some()
        });
        sides.to.succeed("kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS");
        sides.from.succeed("seq 3 | kt produce t");
        wait_for("lag_records", 3.0);
        assert!(sample(port, "lag_seconds") > Some(0.0));
        sides
            .from
            .succeed("kt broker-ctl fail ListOffsets UNKNOWN_SERVER_ERROR");
        wait_for("source_up", 0.0);
        assert_eq!(sample(port, "lag_records"), None);
    }
}

#[test]
fn records_behind_an_open_transaction_are_lag() {
    for command in ["kt copy --to there --topic t --follow", "kt mirror mm2.properties"] {
        let sides = Sides::new("--topic t", KEEPING);
        sides.configure("a.consumer.isolation.level=read_committed");
        let transaction = open_transaction(&sides.from.servers, "t");
        sides.from.succeed("seq 5 | kt produce t");

        let port = free_ports(1)[0];
        let _running = sides.from.start(&format!("{command} --metrics {port}"));
        wait_until(LIMIT, "all records wait", || sample(port, "lag_records") == Some(6.0));

        transaction.abort_transaction(LIMIT).unwrap();
        wait_until(LIMIT, "the lag is gone", || sample(port, "lag_records") == Some(0.0));
    }
}

#[test]
fn a_deleted_topic_does_not_hold_up_the_recovery_point() {
    let (sides, port) = (Sides::new("--topic kept --topic scratch", ""), free_ports(1)[0]);
    let mut running = sides.from.start(&format!(
        "kt copy --to ./backup --include '.*' --follow --metrics {port}"
    ));
    let age = || sample(port, "last_complete_age_seconds");
    wait_until(LIMIT, "a round is complete", || age().is_some());

    sides.from.succeed("kt topics delete scratch");
    running.wait_for("scratch was deleted");
    let deleted_at = Instant::now();

    wait_until(LIMIT, "a later round is complete", || {
        let since_deletion = deleted_at.elapsed().as_secs_f64();
        age().is_some_and(|age| age < since_deletion)
    });
    assert_eq!(sample(port, "source_up"), Some(1.0));
}
