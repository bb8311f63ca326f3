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
    b.ok("produce small -X acks=0", &lines(0..5000));
    expected += &lines(0..5000);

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

/// Its topics `small` and `wide` take batches of 2000 bytes, but the user may not know that.
fn with_a_hidden_limit() -> Setup {
    let b = with_small_batches(Broker::with(&[
        (
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ),
        ("allow.everyone.if.no.acl.found", "true"),
    ]));
    b.ok(
        "topics --create --topic wide --partitions 5 --config max.message.bytes=2000",
        "",
    );
    b.ok(
        "acls --add --allow-principal User:ANONYMOUS --operation Read --operation Write --topic small --topic wide",
        "",
    );
    b
}

#[test]
fn batches_keep_their_order_if_the_limit_may_not_be_read() {
    let b = with_a_hidden_limit();
    let mut expected = String::new();
    for how in ["", " -X linger.ms=0", " -X acks=1", " -z lz4", " -H name=value"] {
        for writer in ["produce", "console-producer"] {
            b.ok(&format!("{writer} small{how}"), &lines(0..1500));
            expected += &lines(0..1500);
        }
    }
    assert!(b.ok("consume small", "") == expected);

    let keyed: String = (0..5000).map(|n| format!("{}:{n}\n", n % 37)).collect();
    b.ok("produce wide -K:", &keyed);
    b.ok("produce wide", &lines(5000..10_000));
    let read = |partition| {
        let out = b.ok(&format!("consume wide -p{partition}"), "");
        Vec::from_iter(out.lines().map(|line| line.parse::<i64>().unwrap()))
    };
    let partitions = Vec::from_iter((0..5).map(read));
    assert!(partitions.iter().all(|numbers| numbers.is_sorted()));
    assert_eq!(partitions.concat().len(), 10_000);
}

#[test]
fn a_transaction_ends_at_its_first_failure_and_names_only_that() {
    let b = with_a_hidden_limit();
    let too_large = lines(0..10) + &"x".repeat(3000) + "\n" + &lines(10..20);
    for writer in ["produce", "console-producer"] {
        let done = b.run(&format!("{writer} small --atomic"), &too_large);
        let said = done.err();
        assert!(
            done.exit == 1 && said.contains("batch.size") && said.lines().count() == 3,
            "{said}"
        );
    }
    assert_eq!(b.ok("consume small", ""), "");

    // kt's own producer splits its batches in a transaction, too.
    b.ok("produce small --atomic", &lines(0..3000));
    assert!(b.ok("consume small -F -n 3000", "") == lines(0..3000));
}

#[test]
fn records_without_keys_are_spread() {
    let b = Setup::new();
    b.ok("topics --create --topic six --partitions 6", "");
    b.ok("produce six", &format!("{}\n", "x".repeat(99)).repeat(5000));
    let ends = b.ok("get-offsets --topic six", "");
    assert!(ends.lines().filter(|line| !line.ends_with(":0")).count() >= 3, "{ends}");
}

#[test]
fn only_the_record_that_is_too_large_fails() {
    let b = with_small_batches(Broker::start());
    let input = lines(0..100) + &"x".repeat(3000) + "\n" + &lines(100..200);
    let done = b.run("console-producer small", &input);
    assert_eq!(
        (done.exit, done.err().matches("not written: line 101\n").count()),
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
        "console-producer t --input-format jsonl --accept expired-records",
        "{\"value\":\"v\",\"timestamp\":0}\n",
    );
    assert!(done.exit == 1 && done.err().contains("timestamp 0"), "{}", done.err());
    assert_eq!(b.ok("get-offsets --topic t", ""), "t:0:0\n");
}

#[test]
fn a_closed_stderr_does_not_hide_a_failure() {
    let setup = Setup::new();
    setup.ok("configs alter --topic t --add-config max.message.bytes=10", "");
    let input = setup.home.path().join("input");
    std::fs::write(&input, "apples\n").expect("a file");

    for tool in ["produce t", "console-producer t"] {
        let (reader, writer) = std::io::pipe().expect("a pipe");
        drop(reader);
        let stdin = std::fs::File::open(&input).expect("the file");

        let status = setup.command(tool).stdin(stdin).stderr(writer).status();

        assert_eq!(status.expect("kt runs").code(), Some(1), "{tool}");
    }
}
