//! Several batches of a partition in flight: each record is written once and in order, whatever happens to one of them.

use std::io::Write;

use kt_formats::wire::api::ApiKey::Produce;

use super::{lines, start_with_input};
use crate::support::network::Network;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

/// Each record is a batch.
const PRODUCER: &str = "kt produce t -X batch.size=1 -X retry.backoff.ms=1 -X reconnect.backoff.ms=1";

#[test]
fn five_batches_are_in_flight_and_survive_a_lost_connection() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let network = Network::to(&user.servers);
    let (mut producer, mut input) = start_with_input(&user, &format!("{PRODUCER} --map {}", network.map));

    // The second batch is sent only after the response to the first.
    input.write_all(lines(0..2).as_bytes()).unwrap();
    user.succeed("kt consume t -F -n 2");

    network.hold_responses(true);
    input.write_all(lines(2..20).as_bytes()).unwrap();
    user.succeed("kt consume t -F -n 6");
    assert!(network.count(Produce) <= 7);

    network.cut();
    network.hold_responses(false);
    drop(input);

    assert_eq!(producer.finish().0, 0);
    assert_eq!(user.succeed("kt consume t"), lines(0..20));
}

#[test]
fn the_order_survives_each_error_that_a_producer_recovers_from() {
    let (user, _broker) = User::with_broker("");

    for (number, fault) in [
        "drop Produce probability=0.1",
        "fail Produce NOT_LEADER_OR_FOLLOWER times=1",
        "fail Produce NOT_LEADER_OR_FOLLOWER probability=0.1",
        "fail Produce NOT_ENOUGH_REPLICAS probability=0.1",
        "fail Produce REQUEST_TIMED_OUT probability=0.1",
        "fail Produce KAFKA_STORAGE_ERROR probability=0.1",
        "fail Produce UNKNOWN_TOPIC_ID probability=0.1",
        "fail Produce UNKNOWN_PRODUCER_ID probability=0.1",
        "fail Produce OUT_OF_ORDER_SEQUENCE_NUMBER probability=0.1",
        "fail Produce DUPLICATE_SEQUENCE_NUMBER times=1",
        "fail InitProducerId COORDINATOR_LOAD_IN_PROGRESS times=3",
    ]
    .into_iter()
    .enumerate()
    {
        let first = number * 100;
        user.succeed(&format!("kt broker-ctl heal && kt broker-ctl {fault}"));
        user.succeed(&format!("seq {first} {} | {PRODUCER}", first + 99));

        assert_eq!(user.succeed("kt consume t"), lines(0..first as i64 + 100), "{fault}");
    }
}

#[test]
fn without_idempotence_a_retry_keeps_the_order() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS probability=0.2");

    user.succeed(&format!("seq 0 99 | {PRODUCER} -X enable.idempotence=false"));

    assert_eq!(user.succeed("kt consume t"), lines(0..100));
}

#[test]
fn a_retry_that_is_called_a_duplicate_counts_as_written() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let network = Network::to(&user.servers);
    let (mut producer, mut input) = start_with_input(&user, &format!("{PRODUCER} --map {}", network.map));
    input.write_all(lines(0..2).as_bytes()).unwrap();
    user.succeed("kt consume t -F -n 2");

    network.hold_responses(true);
    input.write_all(lines(2..10).as_bytes()).unwrap();
    user.succeed("kt consume t -F -n 6 && kt broker-ctl fail Produce DUPLICATE_SEQUENCE_NUMBER times=1");
    network.cut();
    network.hold_responses(false);
    drop(input);

    assert_eq!(producer.finish().0, 0);
    assert_eq!(user.succeed("kt consume t"), lines(0..10));
}

#[test]
fn records_that_are_too_large_do_not_disturb_those_in_flight_behind_them() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config max.message.bytes=1000");
    let large = "x".repeat(2000) + "\n";
    user.write("input", [lines(0..10), lines(10..12), lines(12..30)].join(&large));

    user.fail(&format!("{PRODUCER} < input"), "not written: lines 11, 14\n");

    assert_eq!(user.succeed("kt consume t"), lines(0..30));
}

#[test]
fn a_copy_that_is_killed_with_batches_in_flight_repeats_none() {
    let (source, _source) = User::with_broker("--topic t:1");
    let (target, _target) = User::with_broker("--topic t:1");
    let network = Network::to(&target.servers);
    let copy = format!("kt copy --from {} --topic t --map {}", source.servers, network.map);
    let copy_one = |number: usize| {
        source.succeed(&format!("echo {number} | kt produce t"));
        wait_until(LIMIT, "the batch is sent", || network.count(Produce) > number);
    };

    // No Metadata request may get stuck among the responses that are held.
    target.write("client", "metadata.max.age.ms=300000\n");
    let mut running = target.start(&format!("{copy} --follow --command-config client"));
    (0..2).for_each(copy_one);
    network.hold_responses(true);
    (2..6).for_each(copy_one);

    target.succeed("kt consume t -F -n 6");
    running.signal(libc::SIGKILL);
    running.finish();
    network.hold_responses(false);

    source.succeed("seq 6 9 | kt produce t");
    target.succeed(&copy);
    assert_eq!(target.succeed("kt consume t"), lines(0..10));
}
