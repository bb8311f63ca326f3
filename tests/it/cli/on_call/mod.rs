//! The on-call engineer's questions. `every_check` has their blind spots.

mod can_restart;
mod diff;
mod explain;
mod incidents;
mod ordinary;
mod roll;

use std::time::Duration;

use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::{Offset, TopicPartitionList};
use serde_json::Value;

use crate::interop::librdkafka_transactions::consumer;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

/// With Kafka's timeouts, a busy machine causes no failures that the test has not asked for.
const STEADY: &str = "--override broker.session.timeout.ms=60000 --override controller.quorum.fetch.timeout.ms=3000";

/// The rows of a check, which must fail exactly if there are any.
#[track_caller]
fn findings(user: &User, line: &str) -> Vec<Value> {
    let done = user.run(&format!("{line} --json"));
    let rows: Vec<Value> = serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{line}: {}", done.err()));

    assert_eq!(done.exit, i32::from(!rows.is_empty()), "{line}: {}", done.err());
    rows
}

/// Joins a group that reads the topic `t`. It commits nothing by itself.
fn member_of(user: &User, group: &str) -> BaseConsumer {
    member_with(user, group, &[])
}

fn member_with(user: &User, group: &str, settings: &[(&str, &str)]) -> BaseConsumer {
    let member = consumer(&user.servers, group, "read_committed", settings);
    member.subscribe(&["t"]).unwrap();

    wait_until(LIMIT, "it has a partition", || {
        member.poll(Duration::from_millis(50));
        member.assignment().is_ok_and(|assignment| assignment.count() > 0)
    });
    member
}

fn commit(consumer: &BaseConsumer, offset: i64) {
    let mut offsets = TopicPartitionList::new();
    offsets.add_partition_offset("t", 0, Offset::Offset(offset)).unwrap();

    consumer.commit(&offsets, CommitMode::Sync).unwrap();
}
