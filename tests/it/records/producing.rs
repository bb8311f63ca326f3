//! Every record that a producer is given arrives or is reported.

use super::{Setup, lines};
use crate::support::broker::Broker;

fn with_small_batches(broker: Broker) -> Setup {
    let b = Setup::of(broker);
    b.ok("topics --create --topic small --config max.message.bytes=2000", "");
    b
}

#[test]
fn batches_fit_the_topics_limit_and_keep_their_order() {
    let b = with_small_batches(Broker::start());
    let mut expected = String::new();
    for how in [
        "",
        " --atomic",
        " --compression-codec gzip",
        " --command-property acks=0",
    ] {
        b.ok(&format!("console-producer small{how}"), &lines(0..5000));
        expected += &lines(0..5000);
    }
    let count = expected.lines().count();
    assert!(
        b.ok(
            &format!("console-consumer small --from-beginning --max-messages {count}"),
            ""
        ) == expected
    );
}

#[test]
fn all_producers_fit_their_batches() {
    let b = with_small_batches(Broker::start());
    let perf = "perf-test producer --topic small --num-records 2000 --record-size 10 --throughput -1";
    b.ok(perf, "");
    b.ok(&format!("{perf} --clients 2"), "");
    b.ok("verifiable-producer --topic small --max-messages 2000", "");
    assert_eq!(b.ok("get-offsets --topic small", ""), "small:0:6000\n");
}

#[test]
fn batches_are_split_if_the_limit_may_not_be_read() {
    let b = with_small_batches(Broker::with(&[
        (
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ),
        ("allow.everyone.if.no.acl.found", "true"),
    ]));
    b.ok(
        "acls --add --allow-principal User:ANONYMOUS --operation Read --operation Write --topic small",
        "",
    );
    let done = b.run("console-producer small", &lines(0..5000));
    assert_eq!(done.exit, 0, "{}", done.err());
    let out = b.ok("console-consumer small --stop-at-end", "");
    assert_eq!(
        out != lines(0..5000),
        done.err().contains("out of order"),
        "{}",
        done.err()
    );
    let mut numbers: Vec<i64> = out.lines().map(|line| line.parse().unwrap()).collect();
    numbers.sort_unstable();
    assert!(numbers.into_iter().eq(0..5000));
}

#[test]
fn only_the_record_that_is_too_large_fails() {
    let b = with_small_batches(Broker::start());
    let input = lines(0..100) + &"x".repeat(3000) + "\n" + &lines(100..200);
    let done = b.run("console-producer small", &input);
    assert_eq!(
        (done.exit, done.err().matches("a record was not sent").count()),
        (1, 1),
        "{}",
        done.err()
    );
    assert_eq!(b.ok("console-consumer small --stop-at-end", ""), lines(0..200));
}

#[test]
fn a_timestamp_that_would_change_is_refused() {
    let b = Setup::new();
    let done = b.run(
        "console-producer t --input-format jsonl",
        "{\"value\":\"v\",\"timestamp\":0}\n",
    );
    assert!(done.exit == 1 && done.err().contains("timestamp 0"), "{}", done.err());
    assert_eq!(b.ok("get-offsets --topic t", ""), "t:0:0\n");
}
