//! The two producers of `kt perf-test`: what they put on the wire, and what they say has limited them.

use std::time::Duration;

use kt::wire::api::ApiKey;
use serde_json::{Value, json};

use crate::support::broker::Broker;
use crate::support::network::Network;
use crate::support::user::User;

const LIBRARIES: [&str; 2] = ["native", "librdkafka"];

fn result(user: &User, options: &str) -> Value {
    let json = user.succeed(&format!("kt perf-test producer {options} --json"));
    serde_json::from_str(&json).expect("one object")
}

fn kinds_of_limits(result: &Value) -> Vec<&str> {
    let limits = result["limits"].as_array().expect("a list").iter();
    limits.filter_map(|limit| limit["kind"].as_str()).collect()
}

/// The batches of partition 0.
fn batches(user: &User, broker: &Broker, topic: &str) -> Vec<Value> {
    let log = broker.data_dir().join(format!("{topic}-0/00000000000000000000.log"));
    user.rows(&format!("kt dump-log --files {}", log.display()))
}

#[test]
fn each_library_has_its_own_defaults() {
    let (user, broker) = User::with_broker("--topic native --topic librdkafka");

    for library in LIBRARIES {
        let sent = result(
            &user,
            &format!("{library} --library {library} -n 160 --record-size 1000 -X linger.ms=60000"),
        );
        assert_eq!(sent["library"], library);
        assert_eq!(sent["records"], 160);
    }

    // Java's producer is idempotent, and 16 such records fill its batch.
    let native = batches(&user, &broker, "native");
    assert_eq!(native.len(), 10, "{native:?}");
    assert!(native.iter().all(|batch| batch["producer_id"] != -1), "{native:?}");

    let librdkafka = batches(&user, &broker, "librdkafka");
    assert_eq!(librdkafka.len(), 1, "{librdkafka:?}");
    assert_eq!(librdkafka[0]["producer_id"], -1);
}

#[test]
fn librdkafka_obeys_its_own_properties() {
    let (user, _broker) = User::with_broker("--topic t");
    let line = "kt perf-test producer t -n 9 -X batch.num.messages=3 -X linger.ms=60000 --print-metrics";

    let done = user.run(line);
    assert!(!done.err().contains("no effect"), "{}", done.err());
    let per_batch = done
        .out()
        .lines()
        .find(|line| line.contains("records-per-request-avg"))
        .map(str::to_owned);
    assert!(
        per_batch.is_some_and(|line| line.ends_with(": 3.000")),
        "{}",
        done.out()
    );

    user.warn(&format!("{line} --library native"), "batch.num.messages has no effect");
}

#[test]
fn a_native_request_carries_a_batch_for_every_partition() {
    let (user, broker) = User::with_broker("--topic t:20");
    let network = Network::to(broker.bootstrap());
    let keys = "--key-distribution range --record-key-range 1000";

    result(
        &user,
        &format!(
            "t --library native -n 1000 {keys} -X linger.ms=60000 --map {}",
            network.map
        ),
    );
    assert_eq!(network.count(ApiKey::Produce), 1);
}

#[test]
fn the_native_producer_keeps_as_many_requests_in_flight_as_it_may() {
    let (user, broker) = User::with_broker("--topic t");

    for (settings, expected) in [
        ("", 5),
        (
            "--acks 1 -X max.in.flight.requests.per.connection=8 -X enable.idempotence=false",
            8,
        ),
    ] {
        let network = Network::to(broker.bootstrap());
        network.state().produce_requests_until_silence = Some(1);

        // The request that times out shows that no further one was going to be sent.
        let timeouts = "-X request.timeout.ms=3000 -X linger.ms=2000";
        let options = format!(
            "t --library native -n 320 --record-size 1000 {timeouts} {settings} --map {}",
            network.map
        );
        let sent = result(&user, &options);

        assert_eq!(network.state().unanswered_produce_requests(), expected, "{settings}");
        assert_eq!(sent["records"], 320);
        assert!(kinds_of_limits(&sent).contains(&"retries"), "{sent}");
    }
}

#[test]
fn all_records_arrive_with_any_acks_compression_and_transactions() {
    let (user, _broker) = User::with_broker("--topic t:3");
    let mut expected = 0;

    for library in LIBRARIES {
        for options in [
            "--acks 0",
            "--acks 1 --compression gzip",
            "--compression zstd --key-distribution zipf:10 --transaction-duration-ms 5",
            "--compression lz4 --clients 3 -X buffer.memory=40000",
        ] {
            let sent = result(&user, &format!("t --library {library} -n 2000 {options}"));
            assert_eq!(sent["records"], 2000, "{library} {options}");
            expected += 2000;
        }
    }

    let read = user.succeed(&format!(
        "kt perf-test consumer t -n {expected} -X isolation.level=read_committed --jq .records"
    ));
    assert_eq!(read, format!("{expected}\n"));
}

#[test]
fn the_native_producer_splits_a_batch_that_is_too_large() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config max.message.bytes=3000");

    let sent = result(&user, "t --library native -n 100 --record-size 1000");
    assert_eq!((&sent["records"], &sent["failed"]), (&json!(100), &json!(0)));

    user.fail(
        "kt perf-test producer t --library native -n 5 --record-size 4000",
        "FAILED  failed=0 (5 records)",
    );
}

#[test]
fn a_quota_is_named_with_the_rate_that_it_has_cost() {
    let (user, _broker) = User::with_broker("--topic t --override quota.window.num=2");

    for library in LIBRARIES {
        user.succeed(&format!("kt configs set --client {library} producer_byte_rate=100000"));
        let load = "--rate 500kB/s --record-size 1kB -n 300 -X batch.size=20000";

        let sent = result(&user, &format!("t --library {library} -X client.id={library} {load}"));
        assert_eq!(sent["target_rate"], 500.0);
        assert_eq!(kinds_of_limits(&sent)[..2], ["missed_rate", "throttled"], "{sent}");
    }
}

#[test]
fn a_backlog_does_not_prolong_a_test_without_end() {
    let (user, broker) = User::with_broker("--topic t");
    let network = Network::to(broker.bootstrap());
    network.state().round_trip = Duration::from_millis(200);

    // At 400 records a second, emptying the buffer would take more than a minute.
    let sent = result(
        &user,
        &format!(
            "t --library native --duration 1s --record-size 1000 --map {}",
            network.map
        ),
    );
    assert!(kinds_of_limits(&sent).contains(&"unsent"), "{sent}");

    let written = user.succeed("kt get-offsets --topic t");
    assert_eq!(written, format!("t:0:{}\n", sent["records"]));
}

#[test]
fn progress_and_metrics_work_with_a_duration_clients_and_json() {
    let (user, _broker) = User::with_broker("--topic t");
    let line = "kt perf-test producer t --duration 1s --rate 200 --clients 2 --reporting-interval 100 --print-metrics";

    let as_text = user.succeed(line);
    let as_json = user.run(&format!("{line} --json"));
    serde_json::from_str::<Value>(&as_json.out()).expect("nothing but the result");

    for text in [as_text, as_json.err()] {
        assert!(text.contains(" ms max latency.\n"), "{text}");
        assert!(
            text.contains("request-total:{client-id=perf-producer-client-2}"),
            "{text}"
        );
        assert!(
            text.contains("record-send-total:{client-id=perf-producer-client}"),
            "{text}"
        );
    }
}

#[test]
fn librdkafkas_consumer_reads_to_the_end_past_transaction_markers() {
    let (user, _broker) = User::with_broker("--topic t:2");
    result(&user, "t -n 700 --key-distribution uniform:50 --transactional-id x");

    let read = |options: &str| {
        user.succeed(&format!(
            "kt perf-test consumer t --library librdkafka {options} --jq '[.library, .records]'"
        ))
    };
    let library_and_records = |records: u64| json!(["librdkafka", records]);

    for (options, records) in [("", 700), ("--group g -n 623", 623), ("--group g", 77)] {
        assert_eq!(
            serde_json::from_str::<Value>(&read(options)).unwrap(),
            library_and_records(records),
            "{options}"
        );
    }
}

#[test]
#[cfg(target_os = "linux")]
fn records_that_do_not_fit_into_memory_are_refused() {
    let (user, _broker) = User::with_broker("--topic t:1");

    user.fail(
        "ulimit -v 2000000 && kt perf-test producer t --record-size 1900MB -X max.request.size=2147483647",
        "not enough memory",
    );
}

#[test]
fn each_stage_has_a_row() {
    let (user, _broker) = User::with_broker("--topic t");
    let options = "t --stage 50:200ms --stage 100..300:200ms";

    let steps = &result(&user, options)["steps"];
    assert_eq!([&steps[0]["target_rate"], &steps[1]["target_rate"]], [50.0, 200.0]);
    assert_eq!(steps[0]["duration_ms"], 200);

    let text = user.succeed(&format!("kt perf-test producer {options}"));
    assert!(text.contains("\nStage 1: ") && text.contains("\nStage 2: "), "{text}");
}

#[test]
fn only_the_default_producer_limits_the_requests_in_flight() {
    const KEY: &str = "max.in.flight.requests.per.connection";
    let (user, _broker) = User::with_broker("--topic t");
    let limit = |options: &str| result(&user, &format!("t -n 1 {options}"))["settings"][KEY].clone();

    assert_eq!(limit(""), "5");
    assert_eq!(limit(&format!("-X {KEY}=2")), "2");
    assert_eq!(limit("--library librdkafka"), Value::Null);
}
