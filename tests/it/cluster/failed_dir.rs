//! One of several log directories fails, at the start or later: its partitions have no leader until it is back, and all
//! others continue (KIP-112, KIP-858). The tools' output is that of Kafka.

use std::collections::BTreeSet;
use std::fs;

use super::log_dirs::{Dirs, TOPIC, move_partition, until};
use super::storage_failure::{KAFKA_STORAGE_ERROR, produce_to as produce, value};
use crate::support::broker::Broker;
use crate::support::kafka::Kafka;
use crate::support::process::run_kt;
use crate::support::rdkafka as client;
use crate::support::wire::Wire;
use kt_formats::wire::messages::DescribeLogDirsRequest;

const PARTITIONS: i32 = 4;

fn topics(bootstrap: &str) -> String {
    let done = run_kt(&["topics", "--bootstrap-server", bootstrap, "--describe"], b"");
    assert_eq!(done.exit, 0, "{}", done.err());
    done.out()
}

/// Returns the description of each partition of the topic, after its number.
fn partitions(bootstrap: &str) -> Vec<String> {
    let row = |n: i32| format!("\tTopic: {TOPIC}\tPartition: {n}\t");
    let text = topics(bootstrap);
    let of = |n: i32| {
        let described = text.lines().find_map(|line| line.strip_prefix(&row(n)));
        described.unwrap_or_else(|| panic!("partition {n}: {text}")).to_owned()
    };
    (0..PARTITIONS).map(of).collect()
}

const WITH_LEADER: &str = "Leader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: ";

/// The expected descriptions if the partitions in `lost` have no leader and `elr` as their ELR.
fn expected(lost: &BTreeSet<i32>, elr: &str) -> Vec<String> {
    let leaderless = format!("Leader: none\tReplicas: 1\tIsr: \tElr: {elr}\tLastKnownElr: 1");
    let of = |n: i32| {
        if lost.contains(&n) {
            leaderless.clone()
        } else {
            WITH_LEADER.to_owned()
        }
    };
    (0..PARTITIONS).map(of).collect()
}

/// The error code of each log directory, in order.
fn dir_errors(wire: &mut Wire) -> Vec<i16> {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let described = wire.call(&request, 5);
    described.results.iter().map(|dir| dir.error_code).collect()
}

/// Starts a broker with a topic in both directories and a record in each partition. Returns the partitions in the
/// second directory.
fn start_with_records(dirs: &Dirs) -> (Broker, BTreeSet<i32>) {
    let broker = dirs.start(&[]);
    client::create_topic(broker.bootstrap(), TOPIC, PARTITIONS);
    let mut wire = Wire::connect(broker.bootstrap());
    for n in 0..PARTITIONS {
        assert_eq!(produce(&mut wire, TOPIC, n, &format!("first of {n}")), 0);
    }
    let number = |name: String| name.rsplit('-').next().and_then(|n| n.parse().ok()).expect("a number");
    let in_b: BTreeSet<i32> = Dirs::partitions(&dirs.b).into_iter().map(number).collect();
    assert_eq!(in_b.len(), 2);
    (broker, in_b)
}

fn clean_stops(dirs: &Dirs) -> [bool; 2] {
    [&dirs.a, &dirs.b].map(|dir| dir.join(".kafka_cleanshutdown").exists())
}

fn assert_recovers(dirs: &Dirs, mut values: Vec<String>) {
    let broker = dirs.start(&[]);
    assert_eq!(partitions(broker.bootstrap()), expected(&BTreeSet::new(), ""));
    let read = client::consume(broker.bootstrap(), TOPIC, values.len());
    let mut read: Vec<String> = read.iter().map(client::text).collect();
    read.sort();
    values.sort();
    assert!(read == values, "records changed");
    let mut wire = Wire::connect(broker.bootstrap());
    assert!((0..PARTITIONS).all(|n| produce(&mut wire, TOPIC, n, "more") == 0));
}

#[kt_needs::with_and_without_java]
fn a_directory_that_cannot_be_opened_is_offline_until_it_is_back(with_java: bool) {
    let dirs = Dirs::new();
    let (broker, lost) = start_with_records(&dirs);
    broker.stop();
    assert_eq!(clean_stops(&dirs), [true, true]);
    let away = dirs.b.with_file_name("away");
    fs::rename(&dirs.b, &away).expect("a directory that can be renamed");
    fs::write(&dirs.b, "not a directory").expect("a file");

    let broker = dirs.start(&[]);
    assert_eq!(partitions(broker.bootstrap()), expected(&lost, ""));
    let mut wire = Wire::connect(broker.bootstrap());
    assert_eq!(dir_errors(&mut wire), [0, KAFKA_STORAGE_ERROR]);
    let mut values: Vec<String> = (0..PARTITIONS).map(|n| format!("first of {n}")).collect();
    for n in 0..PARTITIONS {
        let error = produce(&mut wire, TOPIC, n, &format!("second of {n}"));
        assert_eq!(error != 0, lost.contains(&n), "partition {n}: {error}");
        values.extend((error == 0).then(|| format!("second of {n}")));
    }
    client::create_topic(broker.bootstrap(), "t-new", 2);
    assert!((0..2).all(|n| produce(&mut wire, "t-new", n, "new") == 0));
    let in_a = Dirs::partitions(&dirs.a);
    assert!(
        ["t-new-0", "t-new-1"]
            .iter()
            .all(|name| in_a.contains(&(*name).to_owned()))
    );
    let described = topics(broker.bootstrap());
    let output = broker.stop_and_read_stderr();
    assert!(
        output.contains(&format!("log directory {} is offline", dirs.b.display())),
        "{output}"
    );
    assert_eq!(clean_stops(&dirs), [true, false]);

    if with_java {
        let kafka = Kafka::across(&[&dirs.a, &dirs.b], &["log.segment.bytes=1048576".to_owned()]);
        until("Kafka describes the topics alike", || {
            topics(&kafka.brokers[0]) == described
        });
        kafka.stop_nodes();
    }

    fs::remove_file(&dirs.b).expect("the file");
    fs::rename(&away, &dirs.b).expect("the directory");
    assert_recovers(&dirs, values);
}

#[test]
fn a_directory_that_fails_later_loses_only_its_leaders() {
    let dirs = Dirs::new();
    let (broker, lost) = start_with_records(&dirs);
    let away = dirs.b.with_file_name("away");
    fs::rename(&dirs.b, &away).expect("a directory that can be renamed");

    let mut wire = Wire::connect(broker.bootstrap());
    let one = *lost.first().expect("a partition");
    let mut values: Vec<String> = (0..PARTITIONS).map(|n| format!("first of {n}")).collect();
    let refused = (0..2_000).map(value).find_map(|value| {
        let error = produce(&mut wire, TOPIC, one, &value);
        values.extend((error == 0).then_some(value));
        (error != 0).then_some(error)
    });
    assert_eq!(refused, Some(KAFKA_STORAGE_ERROR), "a new segment needs the directory");
    until("the metadata has no leaders for the lost partitions", || {
        partitions(broker.bootstrap()) == expected(&lost, "1")
    });
    assert_eq!(dir_errors(&mut wire), [0, KAFKA_STORAGE_ERROR]);
    for n in (0..PARTITIONS).filter(|n| !lost.contains(n)) {
        assert_eq!(produce(&mut wire, TOPIC, n, &format!("second of {n}")), 0);
        values.push(format!("second of {n}"));
    }
    client::create_topic(broker.bootstrap(), "t-new", 1);
    assert_eq!(produce(&mut wire, "t-new", 0, "new"), 0);
    broker.stop();
    fs::rename(&away, &dirs.b).expect("the directory");
    assert_eq!(clean_stops(&dirs), [true, false]);
    assert_recovers(&dirs, values);
}

#[test]
fn partitions_of_a_deleted_topic_are_set_aside_when_their_directory_returns() {
    let dirs = Dirs::new();
    let (broker, lost) = start_with_records(&dirs);
    broker.stop();
    let away = dirs.b.with_file_name("away");
    fs::rename(&dirs.b, &away).expect("a directory that can be renamed");
    fs::write(&dirs.b, "not a directory").expect("a file");
    let broker = dirs.start(&[]);
    let delete = [
        "topics",
        "--bootstrap-server",
        broker.bootstrap(),
        "--delete",
        "--topic",
        TOPIC,
    ];
    assert_eq!(run_kt(&delete, b"").exit, 0);
    client::create_topic(broker.bootstrap(), TOPIC, PARTITIONS);
    let mut wire = Wire::connect(broker.bootstrap());
    assert!((0..PARTITIONS).all(|n| produce(&mut wire, TOPIC, n, "of another topic") == 0));
    broker.stop();
    fs::remove_file(&dirs.b).expect("the file");
    fs::rename(&away, &dirs.b).expect("the directory");

    let broker = dirs.start(&[]);
    let in_b = Dirs::partitions(&dirs.b);
    assert!(in_b.iter().all(|name| name.ends_with("-stray")), "{in_b:?}");
    assert_eq!(in_b.len(), lost.len());
    let one = *lost.first().expect("a partition");
    let mut wire = Wire::connect(broker.bootstrap());
    // Files that were put there by hand stay, and prevent the move. A partition's files are set aside.
    let by_hand = dirs.b.join(format!("{TOPIC}-{one}/foreign"));
    fs::create_dir_all(&by_hand).expect("a directory");
    assert_eq!(move_partition(&mut wire, TOPIC, one, &dirs.b), 56);
    fs::remove_dir(&by_hand).expect("it is still there");
    fs::write(by_hand.with_file_name("00000000000000000007.log"), "").expect("a segment");
    assert_eq!(move_partition(&mut wire, TOPIC, one, &dirs.b), 0);
    until("the partition is in the restored directory", || {
        let log = |dir: &std::path::Path| dir.join(format!("{TOPIC}-{one}/00000000000000000000.log")).exists();
        log(&dirs.b) && !log(&dirs.a)
    });
    assert_eq!(dir_errors(&mut wire), [0, 0]);
    let read = client::consume(broker.bootstrap(), TOPIC, PARTITIONS as usize);
    assert!(read.iter().all(|message| client::text(message) == "of another topic"));
}

#[test]
fn at_least_one_directory_must_be_usable() {
    let dirs = Dirs::new();
    fs::write(&dirs.a, "not a directory").expect("a file");
    fs::write(&dirs.b, "not a directory").expect("a file");
    let why = Broker::across(&[&dirs.a, &dirs.b], &[])
        .map(Broker::stop)
        .expect_err("not a directory");
    assert!(why.contains(&dirs.a.display().to_string()), "{why}");
}
