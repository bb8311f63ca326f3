//! A group commits what was written to stdout, and nothing else.

use std::process::Stdio;
use std::time::Duration;

use super::{Setup, Stalled, lines};
use crate::support::running::Running;
use crate::support::wait_until;

#[test]
fn nothing_is_committed_for_a_closed_pipe() {
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..20_000));
    for (group, mut command) in [
        (
            "a",
            b.script("kafka-console-consumer.sh", "--topic t --from-beginning --group a"),
        ),
        ("b", b.command("console-consumer t --from-beginning --group b")),
    ] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        assert!(command.stdout(writer).stderr(Stdio::null()).status().unwrap().success());
        assert_eq!(b.committed(group).unwrap_or(0), 0, "{group}");
    }
}

#[test]
fn a_full_disk_fails_and_commits_nothing() {
    let Ok(full) = std::fs::File::options().write(true).open("/dev/full") else {
        return;
    };
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..10));
    let mut command = b.command("console-consumer t --from-beginning --group g --max-messages 10");
    assert_eq!(
        command.stdout(full).stderr(Stdio::null()).status().unwrap().code(),
        Some(1)
    );
    assert_eq!(b.committed("g"), Some(0));
}

#[test]
fn the_next_run_goes_on_after_the_last_record_that_was_printed() {
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..2000));
    let read = |count| {
        b.ok(
            &format!("console-consumer t --from-beginning --group g --max-messages {count}"),
            "",
        )
    };
    assert_eq!(
        [read(1), read(1234), read(765)],
        [lines(0..1), lines(1..1235), lines(1235..2000)]
    );
    let described = b.ok("consumer-groups --describe --group g --verbose -o jsonl", "");
    assert!(described.contains(r#""leader_epoch":0"#), "{described}");
}

#[test]
fn a_record_that_cannot_be_decoded_is_committed_only_by_kafkas_script() {
    let b = Setup::new();
    b.ok("console-producer t", "12345678\nshort\n12345678\n");
    let how = "--topic t --from-beginning --value-deserializer org.apache.kafka.common.serialization.LongDeserializer";
    let done = b.run(&format!("console-consumer {how} --group kt"), "");
    assert!(
        done.exit == 1 && done.err().contains("the value at offset 1 of t-0"),
        "{}",
        done.err()
    );
    let script = b
        .script("kafka-console-consumer.sh", &format!("{how} --group script"))
        .output();
    assert_eq!(script.unwrap().status.code(), Some(1));
    assert_eq!((b.committed("kt"), b.committed("script")), (Some(1), Some(2)));
}

#[test]
fn a_rebalance_waits_for_a_slow_reader_and_repeats_nothing() {
    const COUNT: i64 = 100_000;
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..COUNT));
    let line =
        "console-consumer t --from-beginning --group g --timeout-ms 5000 --command-property heartbeat.interval.ms=100";
    let first = Stalled::start(b.command(&format!("{line} --command-property client.id=z")));
    // The range assignor gives the partition to the member whose id comes first.
    let mut second = Running::start(&mut b.command(&format!("{line} --command-property client.id=a")), "");
    wait_until(Duration::from_secs(60), "a rebalance", || {
        b.run("consumer-groups --describe --group g --state", "")
            .out()
            .contains("PreparingRebalance")
    });
    let (_, before, _) = first.finish();
    let (_, after) = second.finish();
    let after: String = after
        .lines()
        .filter(|l| l.parse::<i64>().is_ok())
        .map(|l| format!("{l}\n"))
        .collect();
    assert!(before + &after == lines(0..COUNT));
}

#[test]
fn a_new_topic_joins_a_pattern_without_repeating_the_others() {
    let b = Setup::new();
    b.ok("console-producer t", "old\n");
    let line = "console-consumer --include t.* --from-beginning --command-property metadata.max.age.ms=100";
    let mut consumer = Running::start(&mut b.command(line), "");
    consumer.wait_for("old");
    b.ok("topics --create --topic t2", "");
    b.ok("console-producer t2", "fresh\n");
    let before = consumer.wait_for("fresh");
    assert!(before.iter().all(|line| line.contains("topic t2 is new")), "{before:?}");
    b.ok("console-producer t", "more\n");
    let between = consumer.wait_for("more");
    assert!(
        between.iter().all(|line| line.contains("topic t2 is new")),
        "{between:?}"
    );
}

#[test]
fn a_reset_is_told() {
    let b = Setup::new();
    b.ok("console-producer t", &lines(0..10));
    b.ok("console-consumer t --from-beginning --group g --max-messages 2", "");
    b.ok("delete-records t --before-offset 5", "");
    let done = b.run("console-consumer t --from-beginning --group g --max-messages 1", "");
    assert_eq!((done.exit, done.out()), (0, lines(5..6)));
    assert!(
        done.err().contains("skipping offsets 2 to 4 of partition t-0"),
        "{}",
        done.err()
    );
}

#[test]
fn a_static_member_stays_in_its_group() {
    let b = Setup::new();
    b.ok("console-producer t", "1\n");
    b.ok(
        "console-consumer t --from-beginning --group g --max-messages 1 --command-property group.instance.id=i",
        "",
    );
    assert!(
        b.ok("consumer-groups --describe --group g --state", "")
            .contains("Stable")
    );
}
