//! Where a consumer stops, and what its group has committed by then.

use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

use super::lines;
use crate::support::user::User;

#[test]
fn a_group_is_drained_up_to_the_end() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic u:1");
    user.succeed("seq 0 4 | kt produce t -p 0 --atomic && seq 5 6 | kt produce t -p 1 && echo 7 | kt produce u");

    assert_eq!(user.succeed("kt consume t u -g g --stop-at-end | sort"), lines(0..8));
    assert_eq!(user.succeed("kt console-consumer t --group g --stop-at-end"), "");

    assert_eq!(user.succeed("kt consume t -p 0 -O 1 --until-offset 3"), lines(1..3));
    assert_eq!(user.succeed("kt consume t -p 1,2"), lines(5..7));
    user.fail("kt consume t -p 0 -p 3", "no partition 3");
    user.fail("kt consume t typo", "no topic 'typo'");
}

#[test]
fn a_commit_beyond_the_log_is_no_drained_backlog() {
    let (user, broker) = User::with_broker("--topic t:1");
    user.succeed("seq 5 | kt produce t");

    let consumer: BaseConsumer = ClientConfig::new()
        .set("bootstrap.servers", broker.bootstrap())
        .set("group.id", "g")
        .create()
        .unwrap();
    let mut offsets = TopicPartitionList::new();
    offsets.add_partition_offset("t", 0, Offset::Offset(50)).unwrap();
    consumer.commit(&offsets, CommitMode::Sync).unwrap();

    user.fail(
        "kt consume t -g g --stop-at-end",
        "offset 50 of t-0, but that log ends at 5",
    );
}

#[test]
fn a_timeout_starts_with_the_assignment() {
    let (user, _broker) = User::with_broker("--topic t:1 --override group.initial.rebalance.delay.ms=4000");
    user.succeed("echo 1 | kt produce t");

    assert_eq!(user.succeed("kt consume t -g g --timeout-ms 3s -n 1"), "1\n");
    user.fail(
        "kt consume t -g hasty --timeout-ms 100 --wait 2s",
        "no partitions in time",
    );
}

#[test]
fn the_last_records_may_all_be_in_one_of_many_partitions() {
    let (user, _broker) = User::with_broker("--topic t:20");
    user.succeed("seq 20000 | sed 's/$/:old/' | kt produce t -K : && seq 0 2999 | kt produce t -p 7");

    assert_eq!(
        user.succeed("kt consume t --last 3001"),
        format!("old\n{}", lines(0..3000))
    );
}

#[cfg(target_os = "linux")]
#[test]
fn a_group_commits_only_what_its_reader_took() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 50000 | kt produce t");

    // The shell reads a pipe byte by byte.
    for options in ["", "--stop-at-end --jq .value"] {
        user.warn(
            &format!("kt consume t -g g {options} | {{ read a; read b; }}"),
            "after taking 2 records",
        );
    }
    assert_eq!(user.succeed("kt consume t -g g -n 1"), "5\n");
}

#[cfg(target_os = "linux")]
#[test]
fn a_signal_ends_the_output_after_a_whole_record() {
    use std::io::Read;

    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq -f %0999.0f 2000 | kt produce t");

    let mut child = user
        .command("kt consume t -g g")
        .stdout(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let mut pipe = child.stdout.take().unwrap();
    let mut output = vec![0; 2500];
    pipe.read_exact(&mut output).unwrap();

    user.succeed(&format!("kill {}", child.id()));
    assert_eq!(child.wait().unwrap().code(), Some(143));
    pipe.read_to_end(&mut output).unwrap();

    let group = &user.rows("kt groups describe g")[0];
    assert_eq!(output.len() % 1000, 0);
    assert_eq!(group["current_offset"], 2, "the reader had stalled in the third record");
    assert!(group["consumer_id"].is_null());
}

#[cfg(target_os = "linux")]
#[test]
fn periodic_commits_follow_the_reader() {
    use std::io::Read;

    use crate::support::user::LIMIT;
    use crate::support::wait_until;

    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 9 | kt produce t");

    let mut command = user.command("kt consume t -g g -X auto.commit.interval.ms=50");
    let mut child = command.stdout(std::process::Stdio::piped()).spawn().unwrap();
    let mut pipe = child.stdout.take().unwrap();

    for committed in ["3\n", "6\n", "9\n"] {
        pipe.read_exact(&mut [0; 6]).unwrap();
        wait_until(LIMIT, committed, || {
            user.run("kt groups describe g --jq '.[].current_offset'").out() == committed
        });
    }

    drop(pipe);
    assert!(child.wait().unwrap().success());
}

#[test]
fn the_console_consumer_takes_the_positions_of_consume_and_keeps_its_defaults() {
    let (user, _broker) = User::with_broker("--topic t:3");
    user.succeed("seq 0 2 | kt produce t -p 0 && seq 3 4 | kt produce t -p 1 && echo 9 | kt produce t -p 2");

    let two_partitions = "kt console-consumer t -p 0,1 --from-beginning -n 5 | sort";
    assert_eq!(user.succeed(two_partitions), lines(0..5));

    let range = "kt console-consumer t -p 0 -O 1 --until-offset 2";
    assert_eq!(user.succeed(range), lines(1..2));

    assert_eq!(user.succeed("kt consume t -p 0,1 | sort"), lines(0..5));
    assert_eq!(user.succeed("kt console-consumer t -p 0,1 --timeout-ms 300"), "");

    user.fail("kt console-consumer t -p 0 --offset -1", "earliest, latest or a number");
}
