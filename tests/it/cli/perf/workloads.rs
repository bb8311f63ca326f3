//! `kt perf-test run`: what it counts, the files that it reads and writes, and what it leaves behind.

use serde_json::{Value, json};

use crate::support::broker::Broker;
use crate::support::free_ports;
use crate::support::user::User;

/// A short test.
const RUN: &str = "kt perf-test run --warmup 0 --duration 1s --rate 200";
const LEFTOVERS: &str = "kt topics list --exclude-internal -o jsonl --jq .topic; kt groups list -o jsonl";

fn result(user: &User, line: &str) -> Value {
    serde_json::from_str(&user.succeed(&format!("{line} --json"))).expect("one object")
}

fn faultless(result: &Value) -> Value {
    json!({"expected": result["delivery"]["expected"], "lost": 0, "duplicated": 0, "reordered": 0, "redelivered": 0})
}

/// Waits until a test has a topic with records besides its first, and returns the name.
fn await_load(user: &User) -> String {
    let has_records = "kt get-offsets --topic 'kt-perf.*' 2> /dev/null | grep -v ':[01]$'";
    let line = user.succeed(&format!("until {has_records}; do sleep 0.05; done"));

    line.split(':').next().expect("a topic").to_owned()
}

#[test]
fn every_group_reads_every_record_and_nothing_is_left() {
    let (user, _broker) = User::with_broker("--topic kt-perf-keep");

    for (library, records) in [
        ("native", "--key-distribution uniform:100"),
        ("native", "--record-size 3 -H trace=1"),
        ("librdkafka", "--compression lz4"),
        ("librdkafka", "--sample '{\"id\":1}'"),
    ] {
        let layout = "--topics 2 --partitions 3 --producers 2 --groups 2";
        let measured = result(&user, &format!("{RUN} {layout} --library {library} {records}"));

        assert_eq!(measured["delivery"], faultless(&measured), "{library} {records}");
        assert!(measured["delivery"]["expected"].as_u64() >= measured["records"].as_u64().map(|sent| sent * 2));
        assert!(measured["consumed"]["latency"]["p50_ms"].as_f64() > Some(0.0));
        assert_eq!((&measured["partitions"], &measured["clients"]), (&json!(6), &json!(4)));
    }

    assert_eq!(user.succeed(LEFTOVERS), "kt-perf-keep\n");
}

#[test]
fn both_tests_end_after_a_number_of_records() {
    let (user, _broker) = User::with_broker("--topic load");

    for test in ["producer load", "run"] {
        let measured = result(&user, &format!("kt perf-test {test} -n 101 --clients 3 --rate 2000"));

        assert_eq!(measured["records"], 101, "{test}");
    }
}

#[test]
fn a_timed_warmup_is_sent_but_not_measured() {
    let (user, _broker) = User::with_broker("--topic load");
    let measured = result(
        &user,
        "kt perf-test producer load --warmup 1s -n 25 --clients 2 --rate 100",
    );
    let stored = user.succeed("kt consume load --stop-at-end").lines().count();

    assert_eq!(measured["records"], 25);
    assert!(stored > 25, "{stored}");

    // A plain number counts records, as in --warmup-records.
    assert_eq!(
        result(&user, "kt perf-test producer load --warmup 10 -n 25")["records"],
        15
    );
}

#[test]
fn latency_counts_from_the_time_at_which_a_record_was_due() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt broker-ctl delay Produce 2s times=1 client=perf-producer-client");

    // The buffer holds one batch of one record, so the records behind it cannot even be handed to the producer.
    let stalling = "--partitions 1 -X batch.size=200 -X buffer.memory=200 -X linger.ms=0";
    let line = format!("kt perf-test run --warmup 0 --duration 3s --rate 20 {stalling} --omb-result omb.json");
    let measured = result(&user, &line);

    assert!(measured["latency"]["p90_ms"].as_f64() > Some(1000.0), "{measured}");
    let omb: Value = serde_json::from_slice(&std::fs::read(user.path("omb.json")).unwrap()).unwrap();
    assert!(
        omb["aggregatedPublishDelayLatency95pct"].as_u64() > Some(1_000_000),
        "{omb}"
    );
}

#[test]
fn a_retry_without_idempotence_shows_as_duplicates() {
    let (user, _broker) = User::with_broker("");

    for (settings, has_duplicates) in [("-X enable.idempotence=false", true), ("", false)] {
        user.succeed("kt broker-ctl drop Produce after=1 times=1 client=perf-producer-client");
        let measured = result(
            &user,
            &format!("kt perf-test run --warmup 0 --duration 2s --rate 200 {settings}"),
        );

        assert_eq!(measured["delivery"]["duplicated"] != 0, has_duplicates, "{measured}");
        assert_eq!(measured["delivery"]["lost"], 0);
    }
}

#[test]
fn a_retry_that_is_overtaken_shows_as_reordered() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS after=3 times=1 client=perf-producer-client");

    let flat_out = "--rate max --partitions 1 -X buffer.memory=200000 -X enable.idempotence=false";
    let measured = result(&user, &format!("kt perf-test run --warmup 0 --duration 2s {flat_out}"));

    assert!(measured["delivery"]["reordered"].as_u64() > Some(0), "{measured}");
    assert_eq!(
        (&measured["delivery"]["lost"], &measured["delivery"]["duplicated"]),
        (&json!(0), &json!(0))
    );
}

#[test]
fn records_that_are_deleted_before_they_are_read_are_not_lost() {
    let (user, _broker) = User::with_broker("");
    let mut test = user.start("kt perf-test run --warmup 0 --duration 200ms --rate 100 --partitions 1 --backlog 80kB");

    // The backlog takes eight seconds. Holding the fetches keeps the consumers back for as long as this test needs.
    let topic = await_load(&user);
    user.succeed("kt broker-ctl hold request Fetch; kt broker-ctl wait held Fetch");
    user.succeed(&format!("kt topics purge {topic} --yes; kt broker-ctl release"));

    let (code, output) = test.finish();
    assert!(
        code == 0 && output.contains("retention or compaction has removed"),
        "{code} {output}"
    );
}

#[test]
fn compaction_is_no_loss() {
    let (user, _broker) = User::with_broker("");
    let compacted = "--topic-config cleanup.policy=compact --key-distribution uniform:1";
    let mut test = user.start(&format!(
        "kt perf-test run --warmup 0 --duration 1h --rate 100 --partitions 1 --backlog 1GB {compacted}"
    ));

    let topic = await_load(&user);
    user.succeed(&format!(
        "kt consume {topic} --follow -n 100 && kt broker-ctl compact {topic}"
    ));
    test.signal(libc::SIGINT);

    let (_, output) = test.finish();
    assert!(
        output.contains(" 0 lost") && output.contains("compaction has removed"),
        "{output}"
    );
}

#[test]
fn records_that_a_truncation_removes_are_lost_although_they_were_read() {
    for library in ["native", "librdkafka"] {
        let servers = format!("127.0.0.1:{}", free_ports(1)[0]);
        let user = User::of(&servers);
        let start = || Broker::on(&user.path("data"), &[("listeners", &format!("PLAINTEXT://{servers}"))]).unwrap();

        let broker = start();
        let mut test = user.start(&format!(
            "kt perf-test run --warmup 0 --duration 1h --rate 50 -p 1 --library {library} -X enable.idempotence=false"
        ));
        let topic = await_load(&user);

        // With the next request held, all stored records are acknowledged.
        user.succeed(&format!("kt consume {topic} --follow -n 30"));
        user.succeed("kt broker-ctl hold request Produce; kt broker-ctl wait held Produce");
        broker.kill();

        let log = format!("data/{topic}-0/*.log");
        let batches = user.rows(&format!("kt dump-log {log}"));
        let removed: u64 = batches[1..].iter().filter_map(|batch| batch["count"].as_u64()).sum();
        user.succeed(&format!("truncate -s {} {log}", batches[1]["position"]));

        let _broker = start();
        user.succeed(&format!("kt consume {topic} --follow -n 20"));
        test.signal(libc::SIGINT);

        let (_, output) = test.finish();
        assert!(
            output.contains(&format!("FAILED  lost=0 ({removed} records)")),
            "{library} {removed}: {output}"
        );
    }
}

#[test]
fn an_existing_topic_is_kept_and_its_other_records_are_ignored() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let _other_test = user.start("kt perf-test run --topic t --rate 100 --duration 1h");
    user.succeed("kt consume t --follow -n 10");

    let options = "--topic t --clients 2 -X group.id=mine --require 'lost<1%'";
    for library in ["native", "librdkafka -X linger.ms=0.5 -X delivery.timeout.ms=25000"] {
        let result = result(&user, &format!("{RUN} {options} --library {library}"));
        assert_eq!(result["delivery"], faultless(&result));
    }

    assert_eq!(user.succeed("kt topics list --exclude-internal"), "t\n");
    user.fail(&format!("{RUN} --topic typo"), "--topic typo");
}

#[test]
fn a_test_runs_through_a_rolling_restart_and_cleans_up_after_ctrl_c() {
    let (user, _broker) = User::with_broker("--nodes 3");
    let mut test =
        user.start("kt perf-test run --warmup 0 --duration 1h --rate 200 -r 3 --topic-config min.insync.replicas=2");

    await_load(&user);
    for node in 1..=3 {
        user.succeed(&format!(
            "kt broker-ctl stop {node} && kt broker-ctl restart {node} && kt broker-ctl wait in-sync"
        ));
    }
    user.succeed("kt broker-ctl wait leader");

    test.signal(libc::SIGINT);
    let (code, output) = test.finish();
    assert_eq!(code, 130, "{output}");
    assert!(
        output.contains(" 0 lost, 0 duplicated, 0 reordered") && output.contains("interrupted"),
        "{output}"
    );
    assert!(!output.contains("FAILED"), "{output}");
    assert_eq!(user.succeed("kt topics list --exclude-internal").trim(), "");
}

#[test]
fn ctrl_c_prints_the_result_although_the_cluster_is_gone() {
    let (user, broker) = User::with_broker("");
    let mut test = user.start("kt perf-test run --warmup 0 --duration 1h --rate 200");

    await_load(&user);
    broker.kill();
    test.signal(libc::SIGINT);

    let (code, output) = test.finish();
    assert_eq!(code, 130, "{output}");
    assert!(
        output.contains("RECORDS/S") && output.contains("may be left"),
        "{output}"
    );
}

#[test]
fn stages_and_a_backlog_have_their_own_figures() {
    let (user, _broker) = User::with_broker("");

    let staged = result(&user, "kt perf-test run --warmup 0 --stage 100:1s --stage 100..500:1s");
    let steps = staged["steps"].as_array().expect("steps").iter();
    assert_eq!(
        Vec::from_iter(steps.map(|step| step["target_rate"].clone())),
        [100.0, 300.0]
    );

    for library in ["native", "librdkafka"] {
        let drained = result(&user, &format!("{RUN} --backlog 20kB --library {library}"));
        assert!(drained["drain"]["backlog"].as_u64() >= Some(200), "{drained}");
        assert_eq!(drained["delivery"], faultless(&drained));
    }
}

#[test]
fn a_search_fails_if_no_rate_meets_the_thresholds() {
    let (user, _broker) = User::with_broker("");

    let line = "kt perf-test run --find-max --rate 20 --warmup 0 --duration 300ms --require 'e2e.p50<1us'";
    user.fail(line, "no rate meets the thresholds");
}

const WORKLOAD: &str = "
# As in the benchmark's own files.
name: 2 topics / 4 partitions / 100b
topics: 2
partitionsPerTopic: 4
keyDistributor: \"KEY_ROUND_ROBIN\"
messageSize: 100
payloadFile: \"payload/payload-100b.data\"
subscriptionsPerTopic: 2
consumerPerSubscription: 1
producersPerTopic: 1
producerRate: 300
consumerBacklogSizeGB: 0
testDurationMinutes: 15
";

#[test]
fn the_files_of_openmessaging_benchmark_run_unchanged() {
    let (mut user, broker) = User::with_broker("");
    let driver = format!(
        "name: Kafka
driverClass: io.openmessaging.benchmark.driver.kafka.KafkaBenchmarkDriver
replicationFactor: 3
topicConfig: |
  retention.ms=600000
commonConfig: |
  bootstrap.servers={}
  linger.ms=50
producerConfig: |
  acks=1
  linger.ms=1
  batch.size=131072
consumerConfig: |
  enable.auto.commit=false
",
        broker.bootstrap()
    );
    user.write("omb/driver.yaml", driver);
    user.write("omb/workloads/load.yaml", WORKLOAD);
    user.write("omb/payload/payload-100b.data", [7; 100]);
    user.servers = "127.0.0.1:1".to_owned();

    let line = "kt perf-test run omb/workloads/load.yaml --driver omb/driver.yaml --warmup 0 --duration 1s";
    user.fail(line, "--replication-factor");

    let measured = result(&user, &format!("{line} -r 1 -X batch.size=999 --omb-result omb.json"));
    for (key, value) in [
        ("acks", "1"),
        ("linger.ms", "1"),
        ("batch.size", "999"),
        ("topic.retention.ms", "600000"),
        ("rate", "300"),
        ("key-distribution", "range"),
    ] {
        assert_eq!(measured["settings"][key], value, "{key}");
    }

    let omb: Value = serde_json::from_slice(&std::fs::read(user.path("omb.json")).unwrap()).unwrap();
    assert_eq!(
        (&omb["workload"], &omb["driver"]),
        (&json!("2 topics / 4 partitions / 100b"), &json!("Kafka"))
    );
    assert_eq!(
        (&omb["topics"], &omb["partitions"], &omb["messageSize"]),
        (&json!(2), &json!(4), &json!(100))
    );
    for series in [
        "publishRate",
        "consumeRate",
        "backlog",
        "publishLatency999pct",
        "endToEndLatencyAvg",
    ] {
        assert!(omb[series][0].is_number(), "{series}: {omb}");
    }
    assert_eq!(
        omb["aggregatedEndToEndLatencyQuantiles"]["99.0"],
        omb["aggregatedEndToEndLatency99pct"]
    );
}

#[test]
fn a_wrong_file_is_explained() {
    let (user, _broker) = User::with_broker("");

    for (text, error) in [
        ("topics: 0", "topics must be from 1"),
        ("topics: [1, 2]", "line 1"),
        ("name: Kafka\nreplicationFactor: 3", "goes after --driver"),
        ("", "none of the keys"),
        ("topics: 5000", "5000 producers in all"),
        ("producerRate: 0\nconsumerBacklogSizeGB: 1", "one fixed rate"),
        (WORKLOAD, "payload/payload-100b.data"),
    ] {
        user.write("load.yaml", text);
        user.fail("kt perf-test run load.yaml", error);
    }

    user.fail("kt perf-test run --duration 30", "add a unit");

    user.write("load.yaml", "partitionsPerTopic: 1\nconsumersPerSubscription: 2");
    user.warn(
        &format!("{RUN} load.yaml"),
        "the key consumersPerSubscription has no effect",
    );
}

#[test]
fn a_protected_cluster_is_not_touched() {
    let (user, broker) = User::with_broker("");
    user.succeed(&format!("kt context add prod -b {} --protected", broker.bootstrap()));

    user.fail(RUN, "--yes");
    assert_eq!(user.succeed(LEFTOVERS), "");
}
