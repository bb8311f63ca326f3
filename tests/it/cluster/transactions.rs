//! SIGKILL during transactions: committed records exist exactly once in every partition, the group's offset matches,
//! and aborted records are never seen. Five rounds, fifty with `KT_NIGHTLY=1`.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rdkafka::ClientConfig;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaError};
use rdkafka::message::Message;
use rdkafka::producer::{BaseRecord, DefaultProducerContext, Producer, ThreadedProducer};
use rdkafka::topic_partition_list::{Offset, TopicPartitionList};

use crate::support::broker::Broker;
use crate::support::{SetOnDrop, free_ports, is_nightly, rdkafka as client};

const TOPIC: &str = "ledger";
const PARTITIONS: i32 = 3;
const GROUP: &str = "reader";
/// The time limit for one call while the broker restarts.
const LIMIT: Duration = Duration::from_secs(60);

type TxnProducer = ThreadedProducer<DefaultProducerContext>;

fn start(data: &Path, port: u16) -> Broker {
    let listeners = format!("PLAINTEXT://127.0.0.1:{port}");
    let settings = [("listeners", listeners.as_str()), ("log.segment.bytes", "1048576")];
    Broker::on(data, &settings).expect("a broker on the data of a killed one")
}

fn producer(bootstrap: &str) -> TxnProducer {
    let producer: TxnProducer = ClientConfig::new()
        .set("bootstrap.servers", bootstrap)
        .set("transactional.id", "teller")
        .set("linger.ms", "0")
        .set("transaction.timeout.ms", "60000")
        .set("metadata.recovery.strategy", client::NO_REBOOTSTRAP)
        .set("reconnect.backoff.max.ms", "100")
        .create()
        .expect("a producer");
    retry(|| producer.init_transactions(LIMIT)).expect("a producer id");
    producer
}

fn consumer(bootstrap: &str) -> BaseConsumer {
    ClientConfig::new()
        .set("bootstrap.servers", bootstrap)
        .set("group.id", GROUP)
        .set("isolation.level", "read_committed")
        .set("enable.auto.commit", "false")
        .set("enable.partition.eof", "true")
        .set("reconnect.backoff.max.ms", "100")
        .create()
        .expect("a consumer")
}

/// Retries a call until it succeeds or fails with an error that is not retriable.
fn retry(mut call: impl FnMut() -> Result<(), KafkaError>) -> Result<(), Option<RDKafkaError>> {
    let start = Instant::now();
    loop {
        match call() {
            Ok(()) => return Ok(()),
            Err(KafkaError::Transaction(error)) if error.is_retriable() && start.elapsed() < LIMIT => {}
            Err(KafkaError::Transaction(error)) => return Err(Some(error)),
            Err(error) => panic!("{error}"),
        }
    }
}

/// The committed and aborted transactions, by number.
#[derive(Default)]
struct Ledger {
    committed: BTreeSet<i64>,
    aborted: BTreeSet<i64>,
}

/// Runs one transaction: a record in each partition, and an offset.
fn transact(producer: &TxnProducer, reader: &BaseConsumer, n: i64) -> Result<(), Option<RDKafkaError>> {
    retry(|| producer.begin_transaction())?;
    for partition in 0..PARTITIONS {
        let value = n.to_string();
        let record = BaseRecord::<(), str>::to(TOPIC).partition(partition).payload(&value);
        // If the queue rejects the record, the transaction has failed.
        producer.send(record).map_err(|_| None)?;
    }
    let mut offsets = TopicPartitionList::new();
    offsets
        .add_partition_offset(TOPIC, 0, Offset::Offset(n))
        .expect("an offset");
    let member = reader.group_metadata().expect("a member");
    retry(|| producer.send_offsets_to_transaction(&offsets, &member, LIMIT))
}

/// Runs transactions until `stop` is set, and aborts every fourth. Notifies `grown` after each.
fn work(bootstrap: &str, stop: &AtomicBool, ledger: &Mutex<Ledger>, grown: &Condvar) {
    let reader = consumer(bootstrap);
    let mut producer = producer(bootstrap);
    for n in 1.. {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        grown.notify_all();
        let is_commit = n % 4 != 0;
        let mut done = transact(&producer, &reader, n);
        if done.is_ok() && !is_commit {
            // If a record is in flight when an abort begins, and its connection is lost, librdkafka queues it again but
            // no longer sends it. The abort then waits until the record expires.
            producer.flush(LIMIT).expect("responses for all records");
        }
        if done.is_ok() && is_commit {
            done = retry(|| producer.commit_transaction(LIMIT));
            if done.is_ok() {
                ledger.lock().expect("a ledger").committed.insert(n);
                continue;
            }
        }
        let is_fatal = matches!(&done, Err(Some(error)) if error.is_fatal());
        if is_fatal || retry(|| producer.abort_transaction(LIMIT)).is_err() {
            producer = self::producer(bootstrap);
        }
        ledger.lock().expect("a ledger").aborted.insert(n);
    }
}

/// Reads the committed values of a partition.
fn read(bootstrap: &str, partition: i32) -> Vec<i64> {
    let consumer = consumer(bootstrap);
    let mut from = TopicPartitionList::new();
    from.add_partition_offset(TOPIC, partition, Offset::Beginning)
        .expect("an offset");
    consumer.assign(&from).expect("an assignment");
    let deadline = Instant::now() + LIMIT;
    let mut values = Vec::new();
    while Instant::now() < deadline {
        match consumer.poll(Duration::from_millis(100)) {
            Some(Ok(message)) => {
                let value = String::from_utf8_lossy(message.payload().unwrap_or_default()).into_owned();
                values.push(value.parse().expect("a number"));
            }
            Some(Err(KafkaError::PartitionEOF(_))) => return values,
            Some(Err(error)) => panic!("{error}"),
            None => {}
        }
    }
    panic!("partition {partition} has no end");
}

/// Returns the group's offset, once no open transaction can change it.
fn offset(bootstrap: &str) -> i64 {
    let mut asked = TopicPartitionList::new();
    asked.add_partition(TOPIC, 0);
    let found = consumer(bootstrap).committed_offsets(asked, client::LIMIT);
    found.expect("an offset").elements()[0].offset().to_raw().unwrap_or(-1)
}

#[test]
fn transactions_are_all_or_nothing_if_the_broker_is_killed() {
    let rounds = if is_nightly() { 50 } else { 5 };
    let directory = tempfile::tempdir().expect("a temp dir");
    let data = directory.path().join("data");
    let port = free_ports(1)[0];
    let mut random = StdRng::seed_from_u64(98);
    let mut broker = start(&data, port);
    let bootstrap = broker.bootstrap().to_owned();
    client::create_topic(&bootstrap, TOPIC, PARTITIONS);
    let (stop, ledger, grown) = (AtomicBool::new(false), Mutex::new(Ledger::default()), Condvar::new());
    let _broker = thread::scope(|scope| {
        scope.spawn(|| work(&bootstrap, &stop, &ledger, &grown));
        // If a round fails, this also stops the worker, for which the scope waits.
        let end = SetOnDrop(&stop);
        for _ in 0..rounds {
            thread::sleep(Duration::from_millis(random.random_range(200..900)));
            broker.kill();
            broker = start(&data, port);
        }
        let is_short = |ledger: &mut Ledger| ledger.committed.len() <= rounds || ledger.aborted.len() <= rounds / 2;
        let waited = grown.wait_timeout_while(ledger.lock().expect("a ledger"), LIMIT, is_short);
        assert!(!waited.expect("a ledger").1.timed_out(), "too few transactions end");
        drop(end);
        broker
    });
    let ledger = ledger.into_inner().expect("a ledger");
    for partition in 0..PARTITIONS {
        let seen = read(&bootstrap, partition);
        let expected: Vec<i64> = ledger.committed.iter().copied().collect();
        assert_eq!(seen, expected, "partition {partition}");
    }
    assert_eq!(Some(&offset(&bootstrap)), ledger.committed.last(), "the group's offset");
    let (committed, aborted) = (ledger.committed.len(), ledger.aborted.len());
    println!("{rounds} rounds, {committed} committed, {aborted} aborted");
}
