//! kt's own consumer and producer while leaders change and brokers fail.

use std::io::Write;

use super::start_with_input;
use crate::support::network::Network;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

#[test]
fn a_group_resumes_where_a_truncated_log_diverges() {
    // Fetch requests have no epoch of the last record before Kafka 2.7.
    for release in ["", "--as-version 2.4"] {
        let (user, _broker) = User::with_broker(&format!("--nodes 3 {release}"));
        user.succeed(
            "kt topics create t --replica-assignment 2:3 --config min.insync.replicas=1 \
             --config unclean.leader.election.enable=true",
        );
        user.succeed("seq -f old%g 3 | kt produce t && kt broker-ctl stop 3 && seq -f lost%g 2 | kt produce t");
        user.succeed("kt consume t -g behind -n 2 && kt consume t -g ahead -n 5");

        for command in ["stop 2", "restart 3", "wait leader t", "restart 2"] {
            user.succeed(&format!("kt broker-ctl {command}"));
        }
        user.succeed("seq -f new%g 5 | kt produce t");

        assert_eq!(user.succeed("kt consume t -g behind -n 2"), "old3\nnew1\n");
        user.fail(
            "kt console-consumer t --group ahead --max-messages 1 --command-property auto.offset.reset=none",
            "Truncated partitions",
        );

        let resumed = user.run("kt consume t -g ahead -n 3");
        assert_eq!(resumed.out(), "new1\nnew2\nnew3\n", "{release}");
        assert!(resumed.err().contains("offset 3 of partition t-0"), "{}", resumed.err());
    }
}

#[test]
fn clients_leave_a_deposed_leader_even_if_it_serves_their_metadata() {
    for bootstrap_index in [0, 2] {
        let (mut user, broker) = User::with_broker("--nodes 3");
        user.succeed("kt topics create t --replica-assignment 3:2:1 && kt broker-ctl wait in-sync t");
        user.servers = broker.bootstrap().split(',').nth(bootstrap_index).unwrap().to_owned();

        let (_producer, mut input) = start_with_input(&user, "kt produce t -X request.timeout.ms=2000");
        let mut consumer = user.start("kt consume t -F");
        writeln!(input, "before").unwrap();
        consumer.wait_for("before");

        user.succeed("kt broker-ctl isolate 3");
        writeln!(input, "after").unwrap();

        consumer.wait_for("after");
    }
}

#[test]
fn leader_moves_do_not_leak_connections() {
    let (user, _broker) = User::with_broker("--nodes 2");
    user.succeed(&format!(
        "kt topics create t --replica-assignment {}",
        ["1:2"; 12].join(",")
    ));
    let network = Network::to(&user.servers);
    let mut consumer = user.start(&format!(
        "kt consume t -F -X fetch.max.wait.ms=50 --map {}",
        network.map
    ));

    for partition in 0..12 {
        user.succeed(&format!("kt broker-ctl move leader t-{partition} 2"));
        user.succeed(&format!("echo record{partition} | kt produce t -p {partition}"));
        consumer.wait_for(&format!("record{partition}"));
    }

    // For each broker: fetches, metadata, and the check of what the command waits for.
    wait_until(LIMIT, "few connections are open", || {
        network.state().open_connections <= 6
    });
}

#[test]
fn fetches_that_keep_failing_are_reported_and_retried() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo apples | kt produce t && kt broker-ctl fail Fetch KAFKA_STORAGE_ERROR");

    let mut consumer = user.start("kt consume t");
    consumer.wait_for("waiting for partition t-0: its log directory is offline");
    user.succeed("kt broker-ctl heal");

    consumer.wait_for("apples");
    assert_eq!(consumer.finish().0, 0);
}

/// Writes `input`, which fits one batch of the producer, but not a limit of 5,000 bytes.
fn write_input(user: &User) -> String {
    user.succeed("seq -f %099g 200 | tee input")
}

#[test]
fn batches_are_split_after_a_leader_has_moved() {
    let (user, _broker) = User::with_broker("--nodes 2");
    user.succeed("kt topics create t --replica-assignment 1:2 --config max.message.bytes=5000");
    let input = write_input(&user);

    let move_leader = "kt consume t -F -n 1 && kt broker-ctl move leader t-0 2";
    user.succeed(&format!("(echo first; ({move_leader}) >&2; cat input) | kt produce t"));

    assert_eq!(user.succeed("kt consume t"), format!("first\n{input}"));
}

#[test]
fn a_split_does_not_repeat_a_batch_whose_response_was_lost() {
    for first_record_bytes in [99, 6000] {
        let (user, _broker) = User::with_broker("--topic t:1");
        let input = user.succeed(&format!(
            "(seq -f %0{first_record_bytes}g 1; seq -f %099g 2 200) | tee input"
        ));
        user.succeed("kt broker-ctl drop Produce");

        let mut producer = user.start("kt produce t -X linger.ms=10000 -X request.timeout.ms=4000 < input");
        user.succeed("kt consume t -F -n 200");
        user.succeed("kt configs alter --topic t --add-config max.message.bytes=5000 && kt broker-ctl heal");
        producer.finish();

        assert_eq!(user.succeed("kt consume t"), input);
    }
}

#[test]
fn a_producer_waits_for_enough_replicas() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 1:3 --config min.insync.replicas=2 && kt broker-ctl stop 3");
    let input = write_input(&user);

    let mut producer = user.start("kt produce t < input");
    producer.wait_for("waiting for partition t-0");
    user.succeed("kt broker-ctl restart 3");

    assert_eq!(producer.finish().0, 0);
    assert_eq!(user.succeed("kt consume t"), input);
}

#[test]
fn a_validation_that_keeps_failing_is_reported_and_retried() {
    let (user, _broker) = User::with_broker("--nodes 2");
    user.succeed("kt topics create t --replica-assignment 1:2 && seq -f record%g 2 | kt produce t");
    user.succeed("kt consume t -g g -n 1 && kt broker-ctl move leader t-0 2");

    user.succeed("kt broker-ctl fail OffsetForLeaderEpoch INVALID_REQUEST");
    user.fail("kt consume t -g g -n 1", "cannot validate the offset of t-0");
    user.succeed("kt broker-ctl heal && kt broker-ctl fail OffsetForLeaderEpoch KAFKA_STORAGE_ERROR");

    let mut consumer = user.start("kt consume t -g g -n 1");
    consumer.wait_for("waiting for partition t-0");
    user.succeed("kt broker-ctl heal");

    consumer.wait_for("record2");
}
