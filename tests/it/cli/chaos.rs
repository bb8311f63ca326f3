//! `kt chaos` on applications with known bugs. This test binary is also the application: see [`application`].

use std::io::{Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::producer::{BaseRecord, DeliveryResult, Producer, ProducerContext, ThreadedProducer};
use rdkafka::{ClientConfig, ClientContext, Message};
use serde_json::Value;

use crate::support::user::{LIMIT, User};
use crate::support::{is_nightly, wait_until};

/// Remembers whether a send has failed.
#[derive(Default)]
struct Deliveries(AtomicBool);

impl ClientContext for Deliveries {}

impl ProducerContext for Deliveries {
    type DeliveryOpaque = ();

    fn delivery(&self, result: &DeliveryResult<'_>, (): ()) {
        self.0.store(result.is_err(), Ordering::SeqCst);
    }
}

type Sender = ThreadedProducer<Deliveries>;

fn cluster() -> ClientConfig {
    let mut cluster = ClientConfig::new();
    cluster.set("bootstrap.servers", std::env::var("BOOTSTRAP_SERVERS").unwrap());
    cluster
}

fn sender(way: &str) -> Sender {
    let mut config = cluster();
    match way {
        "transactional" => config
            .set("transactional.id", "billing")
            .set("metadata.recovery.strategy", crate::support::rdkafka::NO_REBOOTSTRAP),
        "ignores-errors" => config.set("retries", "0"),
        "acks-1" => config.set("acks", "1"),
        _ => config.set("enable.idempotence", "true"),
    };
    config.set("linger.ms", "0");
    config.create_with_context(Deliveries::default()).unwrap()
}

/// Returns whether it is delivered.
fn deliver(producer: &Sender, topic: &str, key: &[u8], value: &str) -> bool {
    producer.send(BaseRecord::to(topic).key(key).payload(value)).unwrap();
    wait_until(LIMIT, "it is delivered", || producer.in_flight_count() == 0);
    !producer.context().0.load(Ordering::SeqCst)
}

/// `WAY` chooses what it is, and its bug.
#[test]
#[ignore = "the other tests run it"]
fn application() {
    let way = std::env::var("WAY").unwrap();

    match way.as_str() {
        "request" => make_request(),
        "server" | "hasty-server" => serve(&way),
        _ => bill(&way),
    }
}

fn make_request() {
    let mut server = UnixStream::connect("socket").unwrap();
    let number = std::env::var("NUMBER").unwrap();

    server.write_all(number.as_bytes()).unwrap();
    server.read_exact(&mut [0]).unwrap();
}

/// Writes a record for each request.
fn serve(way: &str) {
    let producer = sender(way);
    let _ = std::fs::remove_file("socket");

    for client in UnixListener::bind("socket").unwrap().incoming() {
        let mut client = client.unwrap();
        let mut number = [0; 9];
        client.read_exact(&mut number).unwrap();

        if way == "hasty-server" {
            producer
                .send(BaseRecord::to("invoices").key(&number).payload(""))
                .unwrap();
        } else {
            assert!(deliver(&producer, "invoices", &number, ""));
        }
        client.write_all(b"y").unwrap();
    }
}

/// Doubles each order's number.
fn bill(way: &str) {
    let consumer: BaseConsumer = cluster()
        .set("group.id", "billing")
        .set("auto.offset.reset", "earliest")
        .set("enable.auto.commit", "false")
        .set("heartbeat.interval.ms", "200")
        .set("fetch.wait.max.ms", "20")
        .set(
            "isolation.level",
            if way.contains("reads-aborted") {
                "read_uncommitted"
            } else {
                "read_committed"
            },
        )
        .create()
        .unwrap();
    let producer = sender(way);

    if way == "transactional" {
        producer.init_transactions(LIMIT).unwrap();
    }
    let topics: &[&str] = if way == "circles" {
        &["orders", "retry"]
    } else {
        &["orders"]
    };
    consumer.subscribe(topics).unwrap();

    loop {
        let Some(Ok(order)) = consumer.poll(Duration::from_millis(50)) else {
            continue;
        };
        let Ok(parsed) = serde_json::from_slice::<Value>(order.payload().unwrap_or_default()) else {
            assert_ne!(way, "poison-pill", "bad order");
            if way == "circles" {
                deliver(&producer, "retry", b"again", "");
                consumer.commit_message(&order, CommitMode::Sync).unwrap();
            }
            continue;
        };

        let mut invoice = serde_json::json!({"total": parsed["id"].as_i64().unwrap() * 2});
        if way == "varying" {
            invoice["process"] = std::process::id().into();
        }
        let invoice = invoice.to_string();
        let commit = || consumer.commit_message(&order, CommitMode::Sync).unwrap();
        let key = order.key().unwrap();
        let try_send = || deliver(&producer, "invoices", key, &invoice);
        let send = || assert!(try_send());

        match way {
            "transactional" => {
                producer.begin_transaction().unwrap();
                send();
                let group = consumer.group_metadata().unwrap();
                producer
                    .send_offsets_to_transaction(&consumer.position().unwrap(), &group, LIMIT)
                    .unwrap();
                producer.commit_transaction(LIMIT).unwrap();
            }
            "stuck" if order.partition() == 1 && order.offset() > 0 => {}
            "silent" if order.offset() > 0 => {}
            "silent" => send(),
            "commits-late" if order.offset() % 100 != 0 => send(),
            "commit-first" => {
                commit();
                send();
            }
            "ignores-errors" | "ignores-fatal-errors" => {
                try_send();
                commit();
            }
            "ignores-second-topic" => {
                send();
                deliver(&producer, "copies", key, &invoice);
                commit();
            }
            "dead-letters" => {
                assert!(try_send() || deliver(&producer, "orders-dlt", key, &invoice));
                commit();
            }
            "database" | "database-reads-aborted" => {
                let mut table = std::fs::File::options().append(true).open("table").unwrap();
                table.write_all(format!("{invoice}\n").as_bytes()).unwrap();
                commit();
            }
            _ => {
                send();
                commit();
            }
        }
    }
}

const CHAOS: &str = "kt chaos --topic orders:2 --topic invoices:2 --input orders=orders.jsonl --seed 1";

fn user() -> User {
    let user = User::of("");
    let order = |id| format!("{{\"key\":\"c{}\",\"value\":{{\"id\":{id}}}}}\n", id % 5);
    user.write("orders.jsonl", (0..12).map(order).collect::<String>());
    user
}

fn command(way: &str) -> String {
    let program = std::env::current_exe().unwrap();
    format!(
        "env WAY={way} '{}' --ignored --nocapture --exact cli::chaos::application",
        program.display()
    )
}

/// Returns the exit code and the rows.
fn rows_of(user: &User, line: &str) -> (i32, Vec<Value>) {
    let done = user.run(line);
    (
        done.exit,
        serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{}", done.err())),
    )
}

fn chaos(user: &User, way: &str, options: &str) -> (i32, Vec<Value>) {
    rows_of(user, &format!("{CHAOS} --json {options} -- {}", command(way)))
}

#[test]
fn a_correct_application_passes_every_scenario() {
    let (options, scenarios) = if is_nightly() {
        ("--observe invoices", 22)
    } else {
        ("--observe invoices --skip produce-outage", 21)
    };

    let (exit, rows) = chaos(&user(), "correct", options);
    let passed = rows[1..].iter().filter(|row| row["result"] == "passed").count();
    assert_eq!((exit, passed), (0, scenarios), "{rows:#?}");
    assert_eq!(rows[0]["summary"], "12 records expected for 12 input records");
    assert_eq!(rows[0]["warnings"], serde_json::json!([]));
}

#[kt_needs::time]
#[test]
fn uncommitted_input_is_no_plain_pass() {
    let options = "--observe invoices --scenario tombstone --timeout 8s";
    let user = user();
    let order = |id| {
        format!(
            "{{\"partition\":{},\"key\":\"c{id}\",\"value\":{{\"id\":{id}}}}}\n",
            id % 2
        )
    };
    user.write("orders.jsonl", (0..14).map(order).collect::<String>());

    let (exit, rows) = chaos(&user, "stuck", options);
    assert_eq!((exit, rows.len()), (1, 1), "{rows:#?}");
    assert!(
        rows[0]["summary"].to_string().contains("offset 1 of 7 in orders-1"),
        "{rows:#?}"
    );

    // Each of these runs waits for commits that never come.
    if is_nightly() {
        assert_eq!(chaos(&user, "silent", options).0, 1);

        let (exit, rows) = chaos(&user, "commits-late", options);
        assert!(
            exit == 0 && rows[0]["warnings"].to_string().contains("uncommitted"),
            "{rows:#?}"
        );
    }
}

#[kt_needs::time]
#[test]
fn a_scenario_is_repeated_until_a_seed_fails() {
    // The bug appears in the fourth run, which is the second after those without faults.
    let options = "--observe invoices --scenario kill-after-commit --seeds 3 --reset 'echo >> runs'";
    let application = command("$([ $(wc -l < runs) = 4 ] && echo commit-first || echo correct)");
    let user = user();
    user.write("application.sh", format!("exec {application}"));

    let (exit, rows) = rows_of(&user, &format!("{CHAOS} --json {options} -- sh application.sh"));
    assert!(
        exit == 1 && rows[1]["finding"] == "lost" && rows[1]["seed"] == 2,
        "{rows:#?}"
    );
    assert!(rows[1]["replay"].to_string().contains("kill-after-commit --seed 2 --"));
}

#[kt_needs::time]
#[test]
fn transactions_give_exactly_once() {
    let scenarios = "kill-before-transaction-end,kill-after-transaction-end";
    let (exit, rows) = chaos(
        &user(),
        "transactional",
        &format!("--observe invoices --guarantee exactly-once --scenario {scenarios}"),
    );
    assert!(
        exit == 0 && rows.iter().all(|row| row["result"] == "passed"),
        "{rows:#?}"
    );
}

#[kt_needs::time]
#[test]
fn each_classic_bug_has_its_finding() {
    let user = user();

    for (way, scenario, finding) in [
        ("commit-first", "kill-after-commit", "lost"),
        ("ignores-errors", "produce-errors", "lost"),
        ("poison-pill", "tombstone", "stuck"),
        ("reads-aborted", "aborted-transaction", "unexpected"),
    ] {
        let (exit, rows) = chaos(
            &user,
            way,
            &format!("--observe invoices --junit report.xml --scenario {scenario}"),
        );
        assert!(exit == 1 && rows[1]["finding"] == finding, "{rows:#?}");
        user.succeed(&format!("grep '<failure message=\"{finding}' report.xml"));
    }
}

#[kt_needs::time]
#[test]
fn a_send_that_fails_for_good_needs_a_crash_or_a_dead_letter() {
    let user = user();
    let options = "--topic orders-dlt --observe invoices --scenario rejected-record";

    let (exit, rows) = chaos(&user, "dead-letters", options);
    assert!(
        exit == 0 && rows[1]["summary"] == "1 dead letter in orders-dlt",
        "{rows:#?}"
    );

    let (exit, rows) = chaos(&user, "ignores-fatal-errors", options);
    assert!(exit == 1 && rows[1]["summary"] == "lost: 1 record", "{rows:#?}");
}

#[kt_needs::time]
#[test]
fn each_output_topic_rejects_a_record() {
    let options = "--topic copies --observe invoices --observe copies --scenario rejected-record";

    let (_, rows) = chaos(&user(), "ignores-second-topic", options);
    assert_eq!(rows[1]["summary"], "lost: 1 record", "{rows:#?}");
}

#[kt_needs::time]
#[test]
fn a_record_that_circulates_ends_the_run() {
    let options = "--topic retry --observe invoices --scenario empty-record --timeout 5s";

    let (_, rows) = chaos(&user(), "circles", options);
    assert!(
        rows[1]["summary"].to_string().contains("retry keeps growing"),
        "{rows:#?}"
    );
}

#[kt_needs::time]
#[test]
fn acks_1_loses_records_with_the_leader() {
    let (_, rows) = chaos(&user(), "acks-1", "--observe invoices --scenario leader-loss");

    assert!(rows[0]["warnings"].to_string().contains("acks=1"), "{rows:#?}");
    assert_eq!(rows[1]["finding"], "lost", "{rows:#?}");
}

#[test]
fn an_upsert_does_not_hide_an_aborted_record() {
    let options = "--check 'sort -u table' --reset ': > table' --scenario aborted-transaction";

    let (_, rows) = chaos(&user(), "database-reads-aborted", options);
    assert_eq!(rows[1]["finding"], "unexpected", "{rows:#?}");
}

#[kt_needs::time]
#[test]
fn a_confirmed_request_must_have_its_record() {
    let user = user();
    user.write("request", format!("NUMBER=$KT_CHAOS_REQUEST {}", command("request")));
    let chaos =
        "kt chaos --topic invoices:2 --observe invoices --drive 'sh request' --scenario kill-during-writes --json";

    let (exit, rows) = rows_of(&user, &format!("{chaos} -- {}", command("server")));
    assert_eq!(exit, 0, "{rows:#?}");

    let (_, rows) = rows_of(&user, &format!("{chaos} --timeout 5s -- {}", command("hasty-server")));
    assert_eq!(rows[1]["finding"], "lost", "{rows:#?}");
}

#[test]
fn sigterm_waits_for_the_children_of_a_wrapper() {
    let user = user();
    // The child goes on only when the wrapper is dead, and kt has noticed that.
    let child = format!(
        "trap 'while kill -0 $PPID; do :; done; kt topics list; touch graceful; exit' TERM; {} & wait",
        command("correct")
    );
    user.write("child", child);

    let line = format!("{CHAOS} --json --observe invoices --scenario sigterm -- sh -c 'sh child; exit'");
    let (exit, rows) = rows_of(&user, &line);
    assert!(exit == 0 && user.path("graceful").exists(), "{rows:#?}");
}

#[cfg(feature = "schemas")]
#[test]
fn each_run_has_the_schema_of_the_input() {
    let user = user();
    user.write(
        "order.avsc",
        r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}"#,
    );
    let application = "kt consume orders --group billing --value-format auto \
        -X auto.commit.interval.ms=100 >> table";
    let options = "--avsc orders=order.avsc --check 'cat table' --reset ': > table' --scenario kill-after-output";

    let (exit, rows) = rows_of(&user, &format!("{CHAOS} --json {options} -- sh -c '{application}'"));
    assert_eq!(exit, 0, "{rows:#?}");
    assert!(user.succeed("cat table").contains(r#"{"id":11}"#));
}

#[test]
fn a_duplicate_in_a_database_is_found_again_by_its_replay() {
    let user = user();
    let options = "--check 'cat table' --reset ': > table' --guarantee exactly-once --scenario kill-before-commit";

    let (_, rows) = chaos(&user, "database", options);
    assert_eq!(rows[1]["finding"], "duplicated", "{rows:#?}");
    assert!(
        user.run(rows[1]["replay"].as_str().unwrap())
            .out()
            .contains(r#""finding": "duplicated""#)
    );
}

#[kt_needs::time]
#[test]
fn what_was_not_seen_is_not_a_pass() {
    let user = user();

    for (way, options, reason) in [
        ("varying", "--observe invoices", "add --ignore value.process"),
        ("correct", "--topic other --observe other", "there is no output"),
        (
            "database",
            "--check 'sort -u table' --reset 'touch table'",
            "after --reset",
        ),
        (
            "varying",
            "--observe invoices --ignore value.process --scenario kill-after-transaction-end",
            "no transactions",
        ),
    ] {
        let (exit, rows) = chaos(&user, way, options);
        let last = rows.last().unwrap();
        assert!(
            exit == 1 && last["finding"].is_null() && last["summary"].to_string().contains(reason),
            "{rows:#?}"
        );
    }

    let silent = user.run(&format!("{CHAOS} --observe invoices -- true"));
    assert!(
        silent.exit == 1 && silent.out().contains("never connected"),
        "{}",
        silent.out()
    );
}

#[test]
fn no_process_outlives_it() {
    for signal in [libc::SIGINT, libc::SIGKILL] {
        let user = user();
        user.write("app", "trap '' TERM; exec > pipe; sleep 600 & echo started; wait");
        user.succeed("mkfifo pipe");

        // It ends when all writers have.
        let mut reader = user.start("cat pipe");
        let chaos = user.start(&format!("TMPDIR=$PWD exec {CHAOS} --observe invoices -- sh app"));
        reader.wait_for("started");

        chaos.signal(signal);
        assert_eq!(reader.finish().0, 0);
    }
}
