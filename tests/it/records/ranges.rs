//! A range is read completely, or the command fails and says what is missing.

use std::fs;

use super::{Setup, Stalled, lines};
use crate::support::broker::Broker;

/// More than a pipe and the reader's buffer of 1 MiB hold.
const MANY: i64 = 400_000;

/// A reader of all of `t` that is stuck near the start.
fn stalled(b: &Setup) -> Stalled {
    b.ok("console-producer t", &lines(0..MANY));
    Stalled::start(b.command("console-consumer t --stop-at-end --command-property fetch.max.bytes=100000 --wait 2s"))
}

/// The first offset that the output lacks.
fn first_missing(out: &str) -> i64 {
    let mut numbered = (0..).zip(out.lines().chain([""]));
    numbered.find(|(n, line)| n.to_string() != *line).expect("an end").0
}

#[test]
fn offsets_that_are_deleted_meanwhile_are_named_and_the_rest_is_read() {
    let b = Setup::new();
    let reader = stalled(&b);
    b.ok("delete-records t --before-offset 399000", "");
    let (exit, out, err) = reader.finish();
    let first = first_missing(&out);
    assert!(out == lines(0..first) + &lines(399_000..MANY), "{err}");
    let named = format!("skipping offsets {first} to 398999 of partition t-0: offset {first} has been deleted");
    assert!(exit == Some(1) && err.contains(&named), "{exit:?}: {err}");
}

#[test]
fn a_topic_that_is_deleted_or_replaced_meanwhile_fails_the_range() {
    for is_replaced in [false, true] {
        let b = Setup::new();
        let reader = stalled(&b);
        b.ok("topics --delete --topic t", "");
        if is_replaced {
            b.ok("topics --create --topic t", "");
            b.ok("console-producer t", &lines(MANY..2 * MANY));
        }
        let (exit, out, err) = reader.finish();
        let first = first_missing(&out);
        assert!(out == lines(0..first), "no record of the new topic is printed");
        let named = format!("skipping offsets {first} to 399999 of partition t-0: the topic was deleted");
        assert!(exit == Some(1) && err.contains(&named), "{exit:?}: {err}");
    }
}

#[test]
fn a_broker_that_dies_meanwhile_fails_the_range() {
    let b = Setup::new();
    let reader = stalled(&b);
    b.broker.kill();
    let (exit, out, err) = reader.finish();
    let named = format!("skipping offsets {} to 399999 of partition t-0", first_missing(&out));
    assert!(exit == Some(1) && err.contains(&named), "{exit:?}: {err}");
}

#[test]
fn an_offset_outside_of_the_log_is_reported() {
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..10));
    b.ok("delete-records t --before-offset 7", "");
    let from = |offset| {
        b.run(
            &format!("console-consumer t --partition 0 --offset {offset} --stop-at-end"),
            "",
        )
    };
    let early = from(2);
    assert_eq!((early.exit, early.out()), (1, lines(7..10)));
    assert!(early.err().contains("skipping offsets 2 to 6"), "{}", early.err());
    assert_eq!((from(10).exit, from(11).exit), (0, 1));
    assert!(
        from(11)
            .err()
            .contains("there is no offset 11 in partition t-0; it ends at 10")
    );
}

#[test]
fn timestamps_may_be_out_of_order() {
    let b = Setup::of(Broker::with(&[("log.retention.ms", "-1")]));
    let record = |s: i64| format!("{{\"value\":\"{s}\",\"timestamp\":{}}}\n", 1_700_000_000_000 + s * 1000);
    b.ok(
        "console-producer t --input-format jsonl",
        &[1, 5, 2, 3, 7, 4].map(record).concat(),
    );
    let read = |bounds| {
        b.ok(&format!("console-consumer t --stop-at-end {bounds}"), "")
            .replace('\n', "")
    };
    assert_eq!(read("--until-time 1700000004000"), "123");
    assert_eq!(read("--from-time 1700000004000"), "574");
    assert_eq!(read("--from-time 1700000003000 --until-time 1700000005000"), "34");
}

#[test]
fn a_corrupt_batch_is_reported_with_its_place() {
    let b = Setup::new();
    for value in ["AAAA\n", "BBBB\n", "CCCC\n"] {
        b.ok("console-producer t", value);
    }
    let log = b.broker.data_dir().join("t-0/00000000000000000000.log");
    let at = fs::read(&log).unwrap().windows(4).position(|w| w == b"BBBB").unwrap();
    let file = fs::File::options().write(true).open(&log).unwrap();
    std::os::unix::fs::FileExt::write_at(&file, b"X", at as u64).unwrap();
    for (how, printed) in [
        ("--stop-at-end", "AAAA\n"),
        ("--from-beginning --group g", "AAAA\n"),
        ("--last 3", ""),
    ] {
        let done = b.run(&format!("console-consumer t {how}"), "");
        assert_eq!((done.exit, done.out().as_str()), (1, printed), "{how}");
        let named = "partition t-0 at offset 1 is invalid, cause: Record is corrupt";
        assert!(done.err().contains(named), "{how}: {}", done.err());
    }
    assert_eq!(b.committed("g"), Some(1));
}

#[test]
fn a_pattern_has_javas_syntax_and_leaves_out_internal_topics() {
    let b = Setup::of(Broker::with_args(&[
        "--topic", "a.b:1", "--topic", "a-b:1", "--topic", "c:1",
    ]));
    for topic in ["a.b", "a-b", "c"] {
        b.ok(&format!("console-producer {topic}"), &format!("{topic}\n"));
    }
    b.ok("console-consumer c --group g --from-beginning --max-messages 1", "");
    for (pattern, expected) in [(r"\Qa.b\E", vec!["a.b"]), (r"(?!a\p{Punct}).*", vec!["c"])] {
        for how in ["--stop-at-end", "--from-beginning --max-messages 1", "--last 9"] {
            let out = b.ok(&format!("console-consumer --include {pattern} {how}"), "");
            assert_eq!(out.lines().collect::<Vec<_>>(), expected, "{pattern} {how}");
        }
        b.ok(&format!("perf-test consumer --include {pattern} --num-records 1"), "");
    }

    let unmatched = b.run("consume --include a", "");
    assert_eq!(unmatched.exit, 1);
    assert!(unmatched.err().contains("no topic matches"), "{}", unmatched.err());
}

#[test]
fn a_filter_that_gives_up_fails_the_command() {
    let b = Setup::new();
    b.ok("console-producer t", &("a".repeat(64) + "\n"));
    let done = b.run(
        r"console-consumer t --stop-at-end --skip-message-on-error --filter value~(a|a)*\1b",
        "",
    );
    assert!(done.exit == 1 && done.err().contains("too costly"), "{}", done.err());
}

#[test]
fn the_ends_of_partitions_are_respected() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic t:2");
    user.succeed("seq 1 5 | kt produce t -p 0 && seq 6 9 | kt produce t -p 1");

    assert_eq!(user.succeed("kt consume t -l 2 --per-partition"), "4\n5\n8\n9\n");
    assert_eq!(
        user.succeed("kt console-consumer t -p 0 --offset latest --stop-at-end"),
        ""
    );
    user.fail("kt console-consumer t -p 0 --offset 999", "it ends at 5");
}

#[test]
fn a_group_goes_on_after_retention_has_passed_its_commit() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic some:1 --topic all:1");

    for (topic, start) in [("some", 6), ("all", 10)] {
        let drain = format!("kt console-consumer {topic} -g {topic} --stop-at-end");
        user.write(
            "offsets.json",
            format!(r#"{{"version":1,"partitions":[{{"topic":"{topic}","partition":0,"offset":{start}}}]}}"#),
        );
        user.succeed(&format!(
            "seq 10 | kt produce {topic} && kt consume {topic} -g {topic} -n 2 && \
             kt delete-records --offset-json-file offsets.json --yes"
        ));

        user.warn(&drain, "deleted");
        assert_eq!(
            user.succeed(&format!("echo new | kt produce {topic} && {drain}")),
            "new\n"
        );
    }
}

#[test]
fn a_consumer_whose_start_was_deleted_reads_the_remaining_records() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic t:1");
    user.write(
        "offsets.json",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"offset":8}]}"#,
    );
    user.succeed(
        "seq 10 | kt produce t && kt consume t -g g -n 2 && kt delete-records --offset-json-file offsets.json --yes",
    );

    for start in ["-g g", "-p 0 --offset 3"] {
        let done = user.run(&format!("kt console-consumer t {start} -n 2 --timeout-ms 20000"));

        assert_eq!(done.out(), "9\n10\n", "{start}");
        assert!(done.err().contains("deleted"), "{start}: {}", done.err());
    }
    user.fail("kt consume t -p 0 --offset 3", "because records have been deleted");
}
