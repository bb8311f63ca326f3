//! What the performance tools can do beyond Kafka's scripts.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::broker::{AnyBroker, unique};
use crate::support::process::Process;
use crate::support::rdkafka as client;
use crate::support::user::User;
use crate::support::{Outcome, kt};

const LIMIT: Duration = Duration::from_secs(60);

fn run_kt(cwd: &Path, words: &[&str]) -> Outcome {
    let mut command = Command::new(kt());
    command
        .args(words)
        .current_dir(cwd)
        .env("KT_CONFIG", cwd.join("config.toml"))
        .env_remove("KT_BOOTSTRAP_SERVER");
    Process::start(&mut command, b"").wait(LIMIT)
}

/// Runs `perf-test TOOL ... -o json` and returns its result, which must be the whole output.
fn measured(cwd: &Path, words: &[&str]) -> Value {
    let mut all = vec!["perf-test"];
    all.extend(words);
    all.extend(["-o", "json"]);
    let done = run_kt(cwd, &all);
    assert_eq!(done.exit, 0, "{words:?}: {}{}", done.out(), done.err());
    serde_json::from_str(&done.out()).expect("one object of JSON")
}

#[test]
fn clients_share_the_records_and_keys_follow_their_distribution() {
    let broker = AnyBroker::get();
    let home = tempfile::tempdir().expect("a temp dir");
    let topic = unique("perf-keys");
    client::create_topic(broker.bootstrap(), &topic, 3);
    let servers = ["--bootstrap-server", broker.bootstrap(), "--topic", &topic];
    let mut words = vec!["producer", "--throughput", "-1", "--record-size", "50"];
    words.extend(servers);
    words.extend([
        "--num-records",
        "1001",
        "--clients",
        "2",
        "--key-distribution",
        "zipf:10",
    ]);
    let sent = measured(home.path(), &words);
    assert_eq!(
        (sent["tool"].as_str(), sent["clients"].as_u64()),
        (Some("producer"), Some(2))
    );
    assert_eq!(
        (sent["records"].as_u64(), sent["failed"].as_u64()),
        (Some(1001), Some(0))
    );
    let windows = sent["windows"].as_array().expect("windows");
    let in_windows: u64 = windows.iter().filter_map(|w| w["records"].as_u64()).sum();
    assert_eq!(in_windows, 1001);
    assert!(sent["latency"]["p99_ms"].as_f64() >= sent["latency"]["p50_ms"].as_f64());
    let mut keys: HashMap<Vec<u8>, (u32, i32)> = HashMap::new();
    for message in &client::consume(broker.bootstrap(), &topic, 1001) {
        let (key, partition) = client::key_and_partition(message);
        let (count, first) = keys.entry(key).or_insert((0, partition));
        *count += 1;
        assert_eq!(*first, partition, "a key stays in its partition");
    }
    assert_eq!(keys.len(), 10);
    let of = |key: &[u8]| keys[key].0;
    assert!(of(b"0") > 3 * of(b"9"), "{keys:?}");

    let mut words = vec!["consumer", "--num-records", "1001"];
    words.extend(servers);
    let read = measured(home.path(), &words);
    assert_eq!(read["records"].as_u64(), Some(1001));
    assert!(read["rebalance_ms"].is_u64());
    // Three members of one group read each record once.
    words.extend(["--clients", "3"]);
    let read = measured(home.path(), &words);
    assert_eq!(
        (read["records"].as_u64(), read["clients"].as_u64()),
        (Some(1001), Some(3))
    );
}

#[test]
fn a_duration_ends_the_test_and_latency_starts_when_a_record_is_due() {
    let broker = AnyBroker::get();
    let home = tempfile::tempdir().expect("a temp dir");
    let topic = unique("perf-duration");
    client::create_topic(broker.bootstrap(), &topic, 1);
    let words = ["producer", "--bootstrap-server", broker.bootstrap(), "--topic", &topic];
    let mut words = words.to_vec();
    words.extend(["--payload-monotonic", "--throughput", "500", "--duration", "3s"]);
    words.extend(["--latency-from", "intended"]);
    let sent = measured(home.path(), &words);
    let records = sent["records"].as_u64().expect("a count");
    // A busy machine sends less, but never more than the rate allows.
    assert!((50..=1501).contains(&records), "{sent}");
    assert_eq!(sent["latency_from"].as_str(), Some("intended"));
    let refused = run_kt(home.path(), &["perf-test", "producer", "--duration", "soon"]);
    assert_eq!(refused.exit, 1);
    assert!(refused.err().contains("'soon' for '--duration"), "{}", refused.err());
}

#[test]
fn results_are_compared_and_a_worse_one_fails() {
    let broker = AnyBroker::get();
    let home = tempfile::tempdir().expect("a temp dir");
    let topic = unique("perf-compare");
    let words = [
        "e2e-latency",
        "--bootstrap-server",
        broker.bootstrap(),
        "--topic",
        &topic,
    ];
    let mut words = words.to_vec();
    words.extend(["--num-records", "20", "--producer-acks", "all", "--record-size", "10"]);
    client::create_topic(broker.bootstrap(), &topic, 1);
    let a = measured(home.path(), &words);
    let mut b = a.clone();
    for figure in ["p50_ms", "p99_ms"] {
        b["latency"][figure] = (a["latency"][figure].as_f64().expect("a latency") * 2.0).into();
    }
    for (name, result) in [("a.json", &a), ("b.json", &b)] {
        std::fs::write(home.path().join(name), result.to_string()).expect("a file");
    }
    let compare = |words: &[&str]| {
        let mut all = vec!["perf-test", "compare", "a.json", "b.json", "-o", "jsonl"];
        all.extend(words);
        run_kt(home.path(), &all)
    };
    let done = compare(&[]);
    assert_eq!(done.exit, 0, "{}", done.err());
    let rows: Vec<Value> = (done.out().lines())
        .map(|line| serde_json::from_str(line).expect("a row"))
        .collect();
    let p99 = rows
        .iter()
        .find(|row| row["figure"] == "p99_ms")
        .expect("a row for p99");
    assert!((p99["ratio"].as_f64().expect("a ratio") - 2.0).abs() < 0.01);
    assert_eq!(p99["better"], "a");
    assert_eq!(compare(&["--fail-above", "2.5"]).exit, 0);
    let worse = compare(&["--fail-above", "1.5"]);
    assert_eq!(worse.exit, 1);
    assert!(worse.err().contains("p50_ms, p99_ms"), "{}", worse.err());
}

#[test]
fn a_topic_is_enough_and_the_result_says_what_was_measured() {
    let broker = AnyBroker::get();
    let home = tempfile::tempdir().expect("a temp dir");
    let (topic, group) = (unique("perf-defaults"), unique("perf-group"));
    client::create_topic(broker.bootstrap(), &topic, 3);
    let place = [&topic, "--bootstrap-server", broker.bootstrap()];
    let measure = |tool, more: &[&str]| measured(home.path(), &[&[tool], &place[..], more].concat());

    let empty = run_kt(home.path(), &[&["perf-test", "consumer"], &place[..]].concat());
    assert_eq!(empty.exit, 1);
    assert!(
        empty.err().contains(&format!("there are no records in {topic}")),
        "{}",
        empty.err()
    );

    let properties = [
        "--command-property",
        "linger.ms=7",
        "ssl.key.password=hush",
        "my.token=hush",
    ];
    let more = ["--num-records", "300", "--report", "report.html"];
    let sent = measure("producer", &[&more[..], &properties].concat());
    let settings = json!({
        "num-records": "300",
        "record-size": "100",
        "throughput": "-1",
        "linger.ms": "7",
        "max.in.flight.requests.per.connection": "5",
    });
    assert_eq!((&sent["bytes"], &sent["settings"]), (&json!(30_000), &settings));
    assert_eq!((&sent["topic"], &sent["partitions"]), (&json!(topic), &json!(3)));
    let cluster = sent["cluster_id"].as_str().expect("an id");
    let page = std::fs::read_to_string(home.path().join("report.html")).expect("a page");
    assert!(page.contains(cluster) && page.contains(&topic) && page.contains("linger.ms"));
    assert!(!page.contains("hush") && !sent.to_string().contains("hush"));

    // The commit marker takes an offset, and is no record.
    measure(
        "producer",
        &["--num-records", "50", "--transaction-duration-ms", "60000"],
    );
    for more in [&["--clients", "2"], &["--group", &group]] {
        let read = measure("consumer", more);
        assert_eq!(
            (&read["records"], &read["cluster_id"]),
            (&json!(350), &sent["cluster_id"])
        );
    }
    let again = run_kt(
        home.path(),
        &[&["perf-test", "consumer", "--group", &group], &place[..]].concat(),
    );
    assert!(
        again.exit == 1 && again.err().contains("measured nothing"),
        "{}",
        again.err()
    );

    let echoed = measure("e2e-latency", &["--num-records", "3"]);
    assert_eq!(
        (&echoed["bytes"], &echoed["settings"]["producer-acks"]),
        (&json!(300), &json!("all"))
    );
}

#[test]
fn compare_warns_of_runs_that_differ_and_reads_old_results() {
    let home = tempfile::tempdir().expect("a temp dir");
    let old = json!({
        "tool": "producer", "started_ms": 1, "duration_ms": 1000, "clients": 1, "records": 9, "bytes": 9, "failed": 0,
        "records_per_sec": 9.0, "mb_per_sec": 0.1, "windows": [],
    });
    let mut a = old.clone();
    (a["cluster_id"], a["topic"], a["settings"]) = (json!("one"), json!("t"), json!({"acks": "1"}));
    let mut b = a.clone();
    (b["cluster_id"], b["clients"], b["settings"]) = (json!("two"), json!(4), json!({}));
    for (name, result) in [("old", old), ("a", a), ("b", b)] {
        std::fs::write(home.path().join(name), result.to_string()).expect("a file");
    }
    let warnings = |a, b| {
        let done = run_kt(home.path(), &["perf-test", "compare", a, b]);
        assert!(
            done.exit == 0 && done.out().contains("records_per_sec"),
            "{}",
            done.err()
        );
        done.err()
    };
    assert_eq!(warnings("a", "a"), "");
    assert_eq!(warnings("old", "old"), "");
    assert!(warnings("old", "a").starts_with("warning: old does not name its cluster"));
    assert_eq!(
        warnings("a", "b"),
        "warning: the runs differ in cluster: a has one, b has two\n\
         warning: the runs differ in acks: a has 1, b has no value\n\
         warning: the runs differ in clients: a has 1, b has 4\n"
    );
}

fn browser() -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    let names = ["chromium", "chromium-browser", "google-chrome"];
    let all = std::env::split_paths(&path).flat_map(|dir| names.map(|name| dir.join(name)));
    all.into_iter().find(|file| file.is_file())
}

#[kt_needs::browser]
#[test]
fn a_report_opens_in_a_browser() {
    let browser = browser().expect("Chromium or Chrome");
    let broker = AnyBroker::get();
    let home = tempfile::tempdir().expect("a temp dir");
    let topic = unique("perf-report");
    client::create_topic(broker.bootstrap(), &topic, 1);
    let words = ["producer", "--bootstrap-server", broker.bootstrap(), "--topic", &topic];
    let mut words = words.to_vec();
    words.extend(["--record-size", "10", "--throughput", "-1", "--num-records", "500"]);
    words.extend(["--report", "report.html"]);
    measured(home.path(), &words);
    let page = format!("file://{}", home.path().join("report.html").display());
    let profile = format!("--user-data-dir={}", home.path().join("profile").display());
    let mut command = Command::new(browser);
    command
        .args([
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            &profile,
            "--dump-dom",
            &page,
        ])
        .env("HOME", home.path());
    let done = Process::start(&mut command, b"").wait(LIMIT);
    assert_eq!(done.exit, 0, "{}", done.err());
    let dom = done.out();
    assert_eq!(dom.matches("<svg").count(), 3, "{dom}");
    assert!(dom.matches("<polyline").count() >= 5, "{dom}");
    assert!(dom.contains("<dd>500</dd>") && !dom.contains("<script"), "{dom}");
}

#[test]
fn sizes_and_times_take_units() {
    let (user, _broker) = User::with_broker("--topic t");

    let sent = user.succeed("kt perf-test producer t --num-records 3 --record-size 1KiB --jq .bytes");
    assert_eq!(sent, "3072\n");

    let fetch_size = r#"--jq '.settings."max.partition.fetch.bytes"'"#;
    let read = user.succeed(&format!(
        "kt perf-test consumer t --fetch-size 64KiB --timeout 30s {fetch_size}"
    ));
    assert_eq!(read, "65536\n");

    let echoed = user.succeed("kt perf-test e2e-latency t -n 2 --record-size 1kB --record-key-size 1KiB --jq .bytes");
    assert_eq!(echoed, "4048\n");

    user.fail("kt perf-test producer t --record-size large", "not a size");
}

#[test]
fn deprecated_options_work_and_their_notices_go_to_stderr() {
    let (user, broker) = User::with_broker("--topic t");
    user.write("client.properties", "linger.ms=3\n");

    let positional = format!("e2e-latency {} t 2 all 10 client.properties", broker.bootstrap());
    for line in [
        "producer t --num-records 2 --producer-props acks=1 linger.ms=0",
        "producer t --num-records 2 --producer.config client.properties",
        "consumer t --messages 2 --consumer.config client.properties",
        &positional,
    ] {
        let done = user.run(&format!("kt perf-test {line}"));

        assert_eq!(done.exit, 0, "{line}: {}", done.err());
        assert!(done.err().contains("deprecated"), "{line}: {}", done.err());
        assert!(!done.out().contains("deprecated"), "{line}: {}", done.out());
    }
}

#[test]
fn every_option_is_used_or_named() {
    let (user, _broker) = User::with_broker("--topic t");
    let producer = "kt perf-test producer t --num-records 2";

    let settings = r#"--jq '.settings | .acks + " " + ."linger.ms"'"#;
    for properties in [
        "--command-property acks=1 --command-property linger.ms=7",
        "--producer-props acks=1 linger.ms=7",
        "--producer-props acks=1 -X linger.ms=7",
    ] {
        assert_eq!(user.succeed(&format!("{producer} {properties} {settings}")), "1 7\n");
    }

    user.warn(
        &format!("{producer} --payload-delimiter ,"),
        "--payload-delimiter has no effect",
    );
    user.warn(
        "kt perf-test consumer t --reporting-interval 100",
        "--reporting-interval has no effect",
    );
    user.warn(&format!("{producer} --num-records 3"), "the last value applies");
    user.fail("kt perf-test share-consumer t --threads 0", "--threads");
}

#[test]
fn a_suggested_command_names_the_same_cluster() {
    let (user, broker) = User::with_broker("--topic t");
    let cluster = format!("--bootstrap-server {}", broker.bootstrap());

    user.fail(
        &format!("kt perf-test consumer t {cluster}"),
        &format!("'kt perf-test producer t {cluster}'"),
    );
}

#[test]
fn the_consumer_test_deletes_only_a_group_that_it_made_up() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic t");
    user.succeed("seq 100 | kt produce t && kt perf-test consumer t --from-beginning --clients 2");
    user.succeed("kt perf-test consumer t --library librdkafka && kt perf-test consumer t --group named");
    user.succeed("kt perf-test consumer t -X group.instance.id=static");

    assert_eq!(user.succeed("kt groups list --jq '.[].group'"), "named\n");
}
