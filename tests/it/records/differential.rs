//! kt's producer and consumer, and those of librdkafka, go through the same seeded schedule of faults: first each
//! alone, and then two and three at once.
//!
//! kt has to deliver every record once and in order. Wherever librdkafka finishes, it must have the same records.
//!
//! The further tests take every writer through single faults on which librdkafka alone loses or doubles records.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::time::{Duration, Instant};

use kt_client::librdkafka::{self, DataContext};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::{Offset, TopicPartitionList};

use super::start_with_input;
use crate::support::network::Network;
use crate::support::outage::Outage;
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::{in_parallel, is_nightly, wait_until};

/// After so long, librdkafka counts as stuck, and kt continues alone.
const PEER_LIMIT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Isolation,
    LeaderMove,
    SwappedAddresses,
    Truncation,
    LostResponses,
    Delay,
    Throttling,
    /// Of both replicas, one after the other.
    Restart,
}

struct Run<'a> {
    user: &'a User,
    network: Network,
    random: StdRng,
    /// Those of both producers.
    inputs: [File; 2],
    written: Vec<String>,
    consumer: Running,
    consumed: Vec<String>,
    peer: Option<BaseConsumer<DataContext>>,
    consumed_by_peer: Vec<String>,
}

/// Values are `record KEY NUMBER`. Only those with the same key have an order.
fn by_key(values: &[String]) -> BTreeMap<&str, Vec<&str>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for (key, number) in values.iter().filter_map(|value| value.rsplit_once(' ')) {
        all.entry(key).or_default().push(number);
    }
    all
}

fn librdkafka_consumer(user: &User, network: &Network) -> BaseConsumer<DataContext> {
    let props = [
        ("bootstrap.servers", user.servers.as_str()),
        ("kt.map", &network.map),
        ("group.id", "peer"),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "earliest"),
        ("metadata.max.age.ms", "1000"),
    ];
    let config = librdkafka::consumer(&props.into_iter().collect()).unwrap();
    let consumer = config
        .create(config.context().unwrap(), |c: &BaseConsumer<DataContext>| c.client())
        .unwrap();

    let mut partitions = TopicPartitionList::new();
    partitions.add_partition_range("peer", 0, 1);
    partitions.set_all_offsets(Offset::Beginning).unwrap();
    consumer.assign(&partitions).unwrap();
    consumer
}

impl Run<'_> {
    fn control(&self, command: &str) {
        self.user.succeed(&format!("kt broker-ctl {command}"));
    }

    fn write(&mut self) {
        let mut text = String::new();
        for _ in 0..self.random.random_range(50..150) {
            let key = self.random.random_range(0..8);
            let value = format!("record {key} {}", self.written.len());
            text += &format!("{key}:{value}\n");
            self.written.push(value);
        }

        self.inputs[0].write_all(text.as_bytes()).unwrap();
        // librdkafka's producer may have ended with a fatal error.
        let _ = self.inputs[1].write_all(text.as_bytes());
    }

    fn consume(&mut self) {
        while self.consumed.len() < self.written.len() {
            self.consumed.push(self.consumer.value_of("consumed"));
        }
        assert_eq!(by_key(&self.consumed), by_key(&self.written));
    }

    fn compare(&mut self) {
        self.consume();

        let Some(peer) = self.peer.take() else { return };
        let deadline = Instant::now() + PEER_LIMIT;
        while self.consumed_by_peer.len() < self.written.len() {
            if let Some(Ok(message)) = peer.poll(Duration::from_millis(100)) {
                self.consumed_by_peer
                    .push(crate::support::rdkafka::text(&message.detach()));
            } else if Instant::now() > deadline {
                return println!("librdkafka is stuck");
            }
        }

        assert_eq!(by_key(&self.consumed), by_key(&self.consumed_by_peer));
        self.peer = Some(peer);
    }

    fn inject(&mut self, fault: Fault) {
        let node = self.random.random_range(2..=3);
        let other_node = 5 - node;
        println!("{fault:?}, node {node}");

        match fault {
            Fault::Kill => self.control(&format!("kill {node}")),
            Fault::Isolation => self.control(&format!("isolate {node}")),
            Fault::Restart => {
                for node in [node, other_node] {
                    self.control(&format!("stop {node}"));
                    self.control("restart");
                    self.control("wait in-sync timeout=2m");
                }
            }
            Fault::LostResponses => self.control("drop Produce times=6"),
            Fault::Delay => self.network.state().round_trip = Duration::from_millis(100),
            Fault::LeaderMove => {
                for topic in ["kt", "peer"] {
                    self.control(&format!("move leader {topic}-0 {node}"));
                    self.control(&format!("move leader {topic}-1 {other_node}"));
                }
            }
            Fault::Throttling => {
                let quotas = "producer_byte_rate=500,consumer_byte_rate=500";
                self.user
                    .succeed(&format!("kt configs alter --client-defaults --add-config {quotas}"));
            }
            Fault::SwappedAddresses => {
                let connections = self.network.state().requests.len();
                self.swap_addresses();
                self.write();
                wait_until(LIMIT, "clients reconnect", || {
                    self.network.state().requests.len() > connections + 10
                });
                self.swap_addresses();
            }
            Fault::Truncation => {
                self.compare();
                self.control(&format!("stop {other_node}"));
                self.write();
                self.compare();

                self.control(&format!("stop {node}"));
                self.control(&format!("restart {other_node}"));
            }
        }
    }

    /// Injects faults while the producers have several batches in flight, whose responses are lost.
    fn overlap(&mut self, faults: &[Fault]) {
        // A partition gets several batches in flight only shortly after one was acknowledged.
        self.write();
        self.write();
        self.consume();

        self.network.hold_responses(true);
        let stored_before = self.stored_records();
        self.write();
        self.write();
        wait_until(LIMIT, "the leaders have batches", || {
            self.stored_records() > stored_before
        });

        for fault in faults {
            self.inject(*fault);
        }
        self.network.cut();
        self.network.hold_responses(false);

        self.write();
        self.compare();
        faults.iter().rev().for_each(|fault| self.repair(*fault));
    }

    fn stored_records(&self) -> i64 {
        let ends = self.user.rows("kt get-offsets kt");
        ends.iter().filter_map(|row| row["offset"].as_i64()).sum()
    }

    fn swap_addresses(&self) {
        self.network.state().targets.swap(1, 2);
        self.network.cut();
    }

    fn repair(&self, fault: Fault) {
        match fault {
            Fault::Kill | Fault::Truncation => self.control("restart"),
            Fault::Isolation | Fault::LostResponses => self.control("heal"),
            Fault::Delay => self.network.state().round_trip = Duration::ZERO,
            Fault::Throttling => {
                self.user.succeed(
                    "kt configs alter --client-defaults --delete-config producer_byte_rate,consumer_byte_rate",
                );
            }
            Fault::LeaderMove | Fault::SwappedAddresses | Fault::Restart => {}
        }
        self.control("wait in-sync timeout=2m");
    }
}

fn run(seed: u64) {
    let (mut user, _broker) = User::with_broker("--nodes 3");
    let network = Network::to(&user.servers);
    user.servers = network.state().targets[0].clone();

    // The console producer runs on librdkafka.
    let peer = "console-producer -X retries=1000000 --timeout 20 --reader-property parse.key=true --reader-property key.separator=:";
    let [(mut producer, input), (_peer_producer, peer_input)] =
        [("kt", "produce -K :"), ("peer", peer)].map(|(topic, command)| {
            user.succeed(&format!(
                "kt topics create {topic} --replica-assignment 2:3,3:2 --config min.insync.replicas=1 \
             --config unclean.leader.election.enable=true"
            ));
            let options = format!("-X batch.size=400 -X request.timeout.ms=3000 --map {}", network.map);
            start_with_input(&user, &format!("kt {command} {topic} {options}"))
        });

    let mut run = Run {
        user: &user,
        random: StdRng::seed_from_u64(seed),
        inputs: [input, peer_input],
        written: Vec::new(),
        consumer: user.start(&format!("kt consume kt -F -f 'consumed=%s\\n' --map {}", network.map)),
        consumed: Vec::new(),
        peer: Some(librdkafka_consumer(&user, &network)),
        consumed_by_peer: Vec::new(),
        network,
    };
    run.write();
    run.compare();
    assert!(run.peer.is_some(), "librdkafka works without faults");

    let mut faults = [
        Fault::Kill,
        Fault::Isolation,
        Fault::LeaderMove,
        Fault::SwappedAddresses,
        Fault::Truncation,
        Fault::LostResponses,
        Fault::Delay,
        Fault::Throttling,
    ];
    faults.shuffle(&mut run.random);

    for fault in faults {
        run.write();
        run.inject(fault);
        run.write();
        run.compare();
        run.repair(fault);
    }

    // A restart comes first, because it waits for all replicas.
    let companions = [Fault::Kill, Fault::LeaderMove, Fault::Delay, Fault::LostResponses];
    let companion = *companions.choose(&mut run.random).unwrap();
    run.overlap(&[Fault::Restart, companion]);

    let other = *companions.choose(&mut run.random).unwrap();
    run.overlap(&[other]);

    drop(run.inputs);
    let (exit, output) = producer.finish();
    assert_eq!(exit, 0, "seed {seed}: {output}");
}

#[test]
fn kt_delivers_what_librdkafka_delivers() {
    let seeds: Vec<u64> = (0..if is_nightly() { 24 } else { 2 }).collect();
    in_parallel(&seeds, 4, |seed| run(*seed));
}

#[test]
fn no_producer_doubles_a_record_after_its_delivery_timeout() {
    let commands = ["kt produce", "kt console-producer", "kafka-console-producer.sh"];

    in_parallel(&commands, 3, |command| {
        let (user, _broker) = User::with_broker("--topic t:2");
        user.succeed("kt install-links bin");
        user.write(
            "limits",
            "delivery.timeout.ms=3000\nrequest.timeout.ms=1500\nlinger.ms=1000",
        );
        let line = format!(
            "{command} --bootstrap-server {} --topic t --command-config limits 2> errors",
            user.servers
        );
        let (mut producer, mut input) = start_with_input(&user, &line);

        let mut numbers = 0..;
        let mut write_until = |label: &str, test: &str| {
            wait_until(LIMIT, test, || {
                writeln!(input, "{label} {}", numbers.next().unwrap()).unwrap();
                user.run(test).exit == 0
            });
        };

        write_until("before", "kt consume t | grep before");
        user.succeed("kt broker-ctl drop Produce");
        write_until("during", "grep -E 'failed|Error' errors");
        user.succeed("kt broker-ctl heal");
        write_until("after", "kt consume t | grep after");

        drop(input);
        producer.finish();
        assert_eq!(user.succeed("kt consume t | sort | uniq -d"), "", "{command}");
    });
}

/// The script needs `kt install-links bin`.
const WRITERS: [&str; 6] = [
    "kt produce",
    "kt produce -X retries=100",
    "kt produce --atomic",
    "kt console-producer",
    "kt console-producer --atomic",
    "kafka-console-producer.sh --bootstrap-server $KT_BOOTSTRAP_SERVER",
];

/// Batches of three records, which librdkafka would pipeline. The broker refuses the first.
fn write_through_refusal(user: &User, writer: &str, topic: &str) -> String {
    user.succeed(&format!(
        "kt topics create {topic} --partitions 1 && \
         kt broker-ctl fail Produce NOT_LEADER_OR_FOLLOWER times=1 topic={topic}"
    ));

    format!("{writer} --topic {topic} --batch-size 16384 < input")
}

#[test]
fn no_writer_loses_a_first_batch_that_is_refused() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt install-links bin && seq -f %05000g 20 > input && kt broker-ctl delay Produce 20ms");

    for (index, writer) in WRITERS.iter().enumerate() {
        let topic = format!("t{index}");
        user.succeed(&write_through_refusal(&user, writer, &topic));

        user.succeed(&format!("kt consume {topic} -F -n 20 | cmp - input"));
    }
}

#[test]
fn no_batch_overtakes_another_with_any_number_of_partitions() {
    in_parallel(&WRITERS, 3, |writer| {
        let (user, _broker) = User::with_broker("--topic t:20");
        user.succeed("kt install-links bin && seq -f %05000g 9 > values && sed 's/^/key\t/' values > input");
        user.succeed("kt broker-ctl delay Produce 50ms && kt broker-ctl fail Produce NOT_LEADER_OR_FOLLOWER times=1");

        let keys = if writer.starts_with("kt produce") {
            "-K '\t'"
        } else {
            "--reader-property parse.key=true"
        };
        let five = "--command-property max.in.flight.requests.per.connection=5";
        user.succeed(&format!("{writer} --topic t --batch-size 16384 {keys} {five} < input"));

        user.succeed("kt consume t -F -n 9 | cmp - values");
    });
}

#[test]
fn a_load_test_does_not_count_an_overtaken_batch_as_written() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail Produce NOT_LEADER_OR_FOLLOWER times=1");

    // The broker refuses the first request only once the second is on its way.
    let network = Network::to(&user.servers);
    network.state().round_trip = Duration::from_millis(100);
    let load = "kt perf-test producer t --num-records 9 --record-size 5000 -X batch.size=16384";

    user.fail(
        &format!("{load} -X enable.idempotence=true --map {}", network.map),
        "records may be missing",
    );
}

#[test]
fn the_verifiable_producer_reports_only_what_is_written() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write("retrying", "retries=10\nbatch.size=1");
    user.succeed("kt broker-ctl delay Produce 50ms && kt broker-ctl fail Produce NOT_LEADER_OR_FOLLOWER times=1");

    user.succeed("kt verifiable-producer --topic t --max-messages 4 --command-config retrying");

    assert_eq!(user.succeed("kt consume t"), "0\n1\n2\n3\n");
}

#[test]
fn records_that_a_former_leader_has_refused_are_unknown() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail Produce NOT_LEADER_OR_FOLLOWER");

    let writers = [
        "kt produce",
        "kt produce -X retries=100",
        "kt console-producer --timeout 20",
    ];
    in_parallel(&writers, 3, |writer| {
        user.fail(
            &format!("seq 5 | {writer} --topic t -X delivery.timeout.ms=2000"),
            "0 records written, 0 not written, 5 unknown",
        );
    });
}

/// The writers that can name the partition and the timestamp of a record.
const IMPORTERS: [&str; 2] = ["kt produce", "kt console-producer -X retries=1000"];
const IMPORT: &str = "--topic t --input-format jsonl -X linger.ms=0";

#[test]
fn no_writer_doubles_an_old_record() {
    in_parallel(&IMPORTERS, 2, |writer| {
        let outage = Outage::start("--topic t:1 --override log.retention.ms=-1");
        let user = User::of(&outage.servers);
        let (mut producer, mut input) = start_with_input(&user, &format!("{writer} {IMPORT}"));

        outage.lose_responses_after(1);
        for (value, count) in [("first", 1), ("second", 2)] {
            writeln!(input, r#"{{"value": "{value}", "timestamp": 1700000000000}}"#).unwrap();
            user.succeed(&format!("kt consume t -F -n {count}"));
        }
        writeln!(input, r#"{{"value": "third", "timestamp": 1700000000000}}"#).unwrap();
        outage.restart();
        drop(input);

        let (exit, said) = producer.finish();
        assert_eq!(exit, 0, "{writer}: {said}");
        assert_eq!(user.succeed("kt consume t"), "first\nsecond\nthird\n", "{writer}");
    });
}

#[test]
fn no_writer_doubles_a_record_after_a_refusal_in_another_partition() {
    in_parallel(&IMPORTERS, 2, |writer| {
        let (user, _broker) = User::with_broker("--nodes 3");
        user.succeed("kt topics create t --replica-assignment 2,3 && kt broker-ctl drop Produce after=1");
        let (mut producer, mut input) = start_with_input(&user, &format!("{writer} {IMPORT}"));

        for (value, count) in [("first", 1), ("second", 2)] {
            writeln!(input, r#"{{"partition": 0, "value": "{value}"}}"#).unwrap();
            user.succeed(&format!("kt consume t -F -n {count}"));
        }

        // The retry has to wait for its leader, while the other leader refuses a record.
        user.succeed("kt broker-ctl stop 2 && kt broker-ctl heal && kt broker-ctl fail Produce INVALID_RECORD times=1");
        writeln!(input, r#"{{"partition": 1, "value": "refused"}}"#).unwrap();
        producer.wait_for("writing to t failed");
        writeln!(input, r#"{{"partition": 0, "value": "third"}}"#).unwrap();
        user.succeed("kt broker-ctl restart");
        drop(input);

        let (_, said) = producer.finish();
        assert!(said.contains("3 records written, 1 not written"), "{writer}: {said}");
        assert_eq!(user.succeed("kt consume t -p 0"), "first\nsecond\nthird\n", "{writer}");
    });
}

#[test]
fn a_console_producer_continues_in_order_after_sequence_errors() {
    let writers = ["kt console-producer", WRITERS[5]];

    in_parallel(&writers, 2, |writer| {
        let (user, _broker) = User::with_broker("--topic t:1");
        user.succeed("kt install-links bin && seq 100000 > all");
        user.succeed("kt broker-ctl fail Produce OUT_OF_ORDER_SEQUENCE_NUMBER after=2 times=3");

        // The small buffer keeps the input flowing while the errors occur.
        user.succeed(&format!("{writer} --topic t --max-memory-bytes 1000000 < all"));

        user.succeed("kt consume t | cmp - all");
    });
}

/// The lines that a summary lists after this label.
fn listed_lines(said: &str, label: &str) -> Vec<usize> {
    let lists = said.lines().filter_map(|line| line.trim().strip_prefix(label));
    let ranges = lists.flat_map(|list| list.split([' ', ',']));

    let numbers = ranges.filter_map(|range| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        Some(first.parse().ok()?..=last.parse().ok()?)
    });
    numbers.flatten().collect()
}

#[test]
fn a_console_producer_accounts_for_each_line_after_any_failure() {
    let faults = [
        "fail Produce INVALID_RECORD after=3 times=1",
        "fail Produce MESSAGE_TOO_LARGE after=3 times=1",
        "fail Produce OUT_OF_ORDER_SEQUENCE_NUMBER after=3 times=1",
        "fail Produce NOT_ENOUGH_REPLICAS after=3 times=9",
        "fail Produce NOT_LEADER_OR_FOLLOWER after=3 times=5",
    ];

    in_parallel(&faults, 3, |fault| {
        let (user, _broker) = User::with_broker("--nodes 2");
        user.succeed("kt topics create t --replica-assignment 1,2");
        user.succeed(r#"seq 400 | awk '{ printf "%d:%0500d\n", ($1 > 200), $1 }' > input"#);
        user.succeed(&format!(
            "kt broker-ctl drop Produce after=1 times=1 && kt broker-ctl {fault}"
        ));

        let done = user.run("kt console-producer t -K : --batch-size 4000 < input");
        let said = done.err();
        let stored = user.succeed("kt consume t");
        let stored: Vec<usize> = stored.lines().map(|value| value.parse().unwrap()).collect();

        let unknown = listed_lines(&said, "unknown:");
        let missing = listed_lines(&said, "not written:");
        for line in (1..=400).filter(|line| !unknown.contains(line)) {
            let copies = stored.iter().filter(|stored| **stored == line).count();
            assert_eq!(
                copies,
                usize::from(!missing.contains(&line)),
                "{fault}: line {line}: {said}"
            );
        }
        assert_eq!(
            done.exit == 0,
            unknown.is_empty() && missing.is_empty(),
            "{fault}: {said}"
        );

        let certain = stored.iter().filter(|line| !unknown.contains(line));
        let by_key: (Vec<usize>, Vec<usize>) = certain.partition(|line| **line > 200);
        assert!(by_key.0.is_sorted() && by_key.1.is_sorted(), "{fault}");
    });
}

#[test]
fn a_batch_without_retries_left_does_not_cost_a_leaderless_partition_its_records() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 2,3 && kt broker-ctl stop 3");
    user.succeed(
        "kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS client=console-producer times=4 && seq -f %g:v 20 > input",
    );

    let mut producer = user.start("kt console-producer t -K : --file input");
    producer.wait_for("there is no leader");
    user.succeed("kt broker-ctl restart 3");

    let (exit, said) = producer.finish();
    let written = user.rows("kt consume t -p 1").len();
    assert!(exit == 1 && written > 0, "{said}");
    assert!(said.contains(&format!("{written} records written")), "{said}");
}

#[test]
fn a_record_that_is_sent_alone_is_accounted_for() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail Produce REQUEST_TIMED_OUT after=2");

    user.fail("seq 9 | kt console-producer t --sync", "unknown: line 3");
}

#[test]
fn a_line_that_the_topic_rejects_costs_a_console_producer_no_other() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t -p 3 --config cleanup.policy=compact --config max.message.bytes=2000");

    for bad_line in ["NULL:v".to_owned(), format!("k:{}", "x".repeat(3000))] {
        user.fail(
            &format!("(seq -f %g:v 50; echo {bad_line}; seq -f %g:v 50) | kt console-producer t -K : --null NULL"),
            "100 records written, 1 not written, 0 unknown",
        );
    }
    assert_eq!(user.rows("kt consume t").len(), 200);
}

#[test]
fn only_the_command_line_names_a_transaction() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write("app", "transactional.id=billing");

    for writer in [
        "produce",
        "produce --atomic",
        "console-producer",
        "console-producer --atomic",
    ] {
        user.succeed(&format!("echo x | kt {writer} --topic t --command-config app"));
    }
    assert!(!user.succeed("kt transactions list").contains("billing"));

    user.succeed("echo x | kt produce t --atomic -X transactional.id=billing");
    assert!(user.succeed("kt transactions list").contains("billing"));
}
