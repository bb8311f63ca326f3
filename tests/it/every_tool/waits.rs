//! Every wait of the nine tools ends: with exit code 1, and with words that say what was missing.
//!
//! Each command gets `--wait 2s`. One that ignored it would never end, or name one of Kafka's far longer timeouts.

use crate::support::in_parallel;
use crate::support::user::User;

/// How the tools name what they have waited for.
const NAMINGS: &[&str] = &[
    "waiting for ",
    "skipping ",
    "no connection to the cluster",
    "has acknowledged no record",
    "nothing was acknowledged",
    "no leader",
    "has not completed ",
    "has not responded",
    "timed out",
];
const COUNTS: &[&str] = &[
    "the cluster has acknowledged ",
    " written, ",
    " records sent",
    " failed",
];

const SETUP: &str = "seq -f 'k%g:v' 20 | kt produce t -K : && kt groups reset g --topic t --to-earliest --execute && \
                     seq 20 > lines";

/// Each command, with a request that it cannot do without. `dump-log` reads files, and waits for no cluster.
const READERS: &[(&str, &str)] = &[
    ("consume t", "Fetch"),
    ("consume t --key k1 --last 1", "Fetch"),
    ("consume t --latest", "Fetch"),
    ("consume t -F", "Fetch"),
    ("console-consumer t --from-beginning --timeout-ms 1000", "Fetch"),
    ("consume t -g member -F", "Fetch"),
    ("consume t -g drain --stop-at-end", "Fetch"),
    ("produce t -k k1 --tombstone --accept kept-values", "Fetch"),
    ("perf-test consumer t", "Fetch"),
    ("perf-test share-consumer t --timeout 600000", "ShareFetch"),
    ("perf-test e2e-latency t", "Fetch"),
];
const PRODUCERS: &[(&str, &str)] = &[
    ("produce t --file lines", "Produce"),
    ("console-producer t --file lines", "Produce"),
    ("console-producer t --file lines --sync", "Produce"),
    ("perf-test producer t -n 1000", "Produce"),
];
/// These need the partition's leader.
const OF_LEADER: &[(&str, &str)] = &[
    ("delete-records t --before-offset 1", "DeleteRecords"),
    ("groups reset g --topic t --to-latest --execute", "OffsetCommit"),
];
const OF_CONTROLLER: &[(&str, &str)] = &[
    ("topics create new", "CreateTopics"),
    ("topics describe t", "DescribeConfigs"),
    ("configs set t max.message.bytes=5000", "IncrementalAlterConfigs"),
    ("reassign-partitions list", "ListPartitionReassignments"),
];

#[track_caller]
fn expect_end(line: &str, exit: i32, said: &str) {
    assert_eq!(exit, 1, "{line}: {said}");
    assert!(NAMINGS.iter().any(|naming| said.contains(naming)), "{line}: {said}");

    for javas in ["Call(callName=", "Call: ", "60000 ms", "for 30 s", "no more records"] {
        assert!(!said.contains(javas), "{line}: {said}");
    }
    if PRODUCERS.iter().any(|(producer, _)| *producer == line) {
        assert!(COUNTS.iter().any(|count| said.contains(count)), "{line}: {said}");
    }
}

/// The broker gets a signal while it holds the command's request.
fn interrupt_each(signal: &str) {
    let all = [READERS, PRODUCERS, OF_LEADER, OF_CONTROLLER].concat();

    in_parallel(&all, 6, |(line, api)| {
        let (user, broker) = User::with_broker("--topic t:1");
        user.succeed(SETUP);
        user.succeed(&format!("kt broker-ctl hold request {api} client=tested"));

        let mut command = user.start(&format!(
            "kt {line} --wait 2s --command-config <(echo client.id=tested)"
        ));
        user.succeed(&format!("kt broker-ctl wait held {api}"));
        user.succeed(&format!("kill -{signal} {}", broker.pid()));

        let (exit, said) = command.finish();
        broker.kill();
        expect_end(line, exit, &said);
    });
}

fn run_each(user: &User, lines: &[(&str, &str)]) {
    in_parallel(lines, 8, |(line, _)| {
        let done = user.run(&format!("kt {line} --wait 2s"));

        expect_end(line, done.exit, &(done.out() + &done.err()));
    });
}

#[test]
fn a_broker_that_dies_ends_every_tool() {
    interrupt_each("KILL");
}

#[test]
fn a_broker_that_freezes_ends_every_tool() {
    interrupt_each("STOP");
}

#[test]
fn a_partition_without_a_leader_ends_every_tool_that_needs_it() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 3,3");
    user.succeed(SETUP);
    user.succeed("kt broker-ctl stop 3");

    run_each(&user, &[READERS, PRODUCERS, OF_LEADER].concat());
}

#[test]
fn fetches_that_fail_end_every_reader() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(SETUP);
    user.succeed("kt broker-ctl fail Fetch KAFKA_STORAGE_ERROR && kt broker-ctl fail ShareFetch KAFKA_STORAGE_ERROR");

    run_each(&user, READERS);
}

#[test]
fn a_consumer_without_an_end_reads_a_partition_once_it_has_a_leader() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 1,3");
    user.succeed("echo online | kt produce t -p 0 && echo offline | kt produce t -p 1");
    user.succeed("kt groups reset g --topic t --to-earliest --execute && kt broker-ctl stop 3");

    let starts = ["", "--from-time 1h", "--from-group g", "--wait 5m"];
    let mut consumers = starts.map(|start| user.start(&format!("kt consume t -F -n 2 {start}")));
    for consumer in &mut consumers {
        consumer.wait_for("online");
    }
    user.succeed("kt broker-ctl restart 3");

    for mut consumer in consumers {
        consumer.wait_for("offline");
        assert_eq!(consumer.finish().0, 0);
    }
}

#[test]
fn a_member_ends_although_its_cluster_has_died_during_a_commit() {
    let (user, broker) = User::with_broker("--topic t:1");
    user.succeed("seq 3 | kt produce t && kt broker-ctl hold request OffsetCommit");

    let mut member = user.start("kt consume t -g g -F --wait 2s -X auto.commit.interval.ms=100");
    user.succeed("kt broker-ctl wait held OffsetCommit");
    broker.kill();

    let (exit, said) = member.finish();
    expect_end("consume", exit, &said);
}

#[test]
fn a_change_that_gets_no_response_ends() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(SETUP);
    for api in ["EndTxn", "OffsetCommit", "IncrementalAlterConfigs"] {
        user.succeed(&format!("kt broker-ctl hold request {api}"));
    }

    run_each(
        &user,
        &[
            ("produce t --file lines --atomic", "EndTxn"),
            ("groups reset g --topic t --to-latest --execute", "OffsetCommit"),
            ("configs set t max.message.bytes=5000", "IncrementalAlterConfigs"),
        ],
    );
}

#[test]
fn a_command_that_waits_for_its_input_has_no_outage() {
    let (user, _broker) = User::with_broker("--topic t:1");

    user.succeed("(echo 1; sleep 4; echo 2) | kt produce t --wait 2s");
    assert_eq!(user.succeed("kt consume t"), "1\n2\n");
}

#[test]
fn a_producer_that_was_suspended_has_no_outage() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo 1 > line && kt broker-ctl hold response Produce");

    let mut producer = user.start("kt produce t --file line --wait 3s");
    user.succeed("kt broker-ctl wait held Produce");
    producer.signal(libc::SIGSTOP);
    user.succeed("sleep 4 && kt broker-ctl release");
    producer.signal(libc::SIGCONT);

    let (exit, said) = producer.finish();
    assert_eq!(exit, 0, "{said}");
}

#[test]
fn a_quota_is_no_outage() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt configs set --client slow producer_byte_rate=70000 consumer_byte_rate=70000");
    let slow = "-X client.id=slow --wait 2s";

    user.succeed(&format!(
        "seq -f %01000g 1200 > lines && kt produce t --file lines {slow}"
    ));

    let read = user.succeed(&format!(
        "kt console-consumer t --from-beginning --timeout-ms 500 {slow}"
    ));
    assert_eq!(read.lines().count(), 1200);
}
