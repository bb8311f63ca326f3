//! Records the scenarios with Kafka's own tools on real Kafka, and the files for the cases of dump-log and metadata-shell.

use std::fs;
use std::path::Path;

use super::scenario::{Scenario, Step};
use super::store::Corner;
use super::{CaseFilter, runner, store};
use crate::support::kafka::Kafka;
use crate::support::tests_dir;
use crate::support::tools::Tools;

const KAFKA_ALONE: Corner = Corner {
    kafka_tools: true,
    kafka_broker: true,
};

/// The scenario that fills the topics whose files the dump-log cases read. It has no cases of its own.
const SEGMENTS: &str = "segments";
/// The same for the metadata that the metadata-shell cases read.
const METADATA: &str = "metadata";

#[test]
#[ignore = "writes tests/golden; needs Java and Maven"]
fn record() {
    assert!(
        std::env::var_os("KT_GOLDEN_RECORD").is_some(),
        "set KT_GOLDEN_RECORD=1 to record again"
    );
    let filter = CaseFilter::from_env();
    let segments_dir = tests_dir("golden").join(SEGMENTS);
    if filter.matches(SEGMENTS) || !segments_dir.exists() {
        segments(&segments_dir);
    }
    if filter.matches(METADATA) || !segments_dir.join(METADATA).exists() {
        metadata(&segments_dir.join(METADATA));
    }
    let work = tempfile::tempdir().expect("a temp dir");
    let tools = Tools::kafka(work.path());
    for scenario in store::scenarios().iter().filter(|s| filter.has(s)) {
        runner::fill(work.path(), scenario);
        let run = || runner::run(scenario, KAFKA_ALONE, &tools, work.path()).expect("real Kafka starts");
        let mut outputs = run();
        if scenario.only_kt {
            // Kafka's tool is not reliable here, so two of three runs decide.
            for ((_, first), ((_, second), (_, third))) in outputs.iter_mut().zip(run().into_iter().zip(run())) {
                if second == third {
                    *first = second;
                }
            }
        }
        for (case, output) in &outputs {
            store::record(case, output);
        }
        println!("{}: {} cases", scenario.name, outputs.len());
    }
}

/// Runs tests/golden/NAME.txt on real Kafka and stops it. Returns it with its files.
fn prepare(name: &str) -> Kafka {
    let text = fs::read_to_string(tests_dir("golden").join(format!("{name}.txt"))).expect("a scenario");
    let scenario = Scenario::parse(name, &text);
    let work = runner::work_folder(&scenario);
    let tools = Tools::kafka(work.path());
    let mut settings = scenario.settings.clone();
    settings.extend([
        "offsets.topic.replication.factor=1".to_owned(),
        "group.initial.rebalance.delay.ms=0".to_owned(),
    ]);
    settings.extend([
        "transaction.state.log.replication.factor=1".to_owned(),
        "transaction.state.log.min.isr=1".to_owned(),
    ]);
    let kafka = Kafka::start(1, &settings);
    for step in &scenario.steps {
        if let Step::Prepare(line) = step {
            let argv: Vec<String> = line.argv.iter().map(|w| w.replace("$B", &kafka.brokers[0])).collect();
            let outcome = tools.run(&line.script, &argv, &line.stdin);
            assert_eq!(outcome.exit, 0, "{line:?}: {}", outcome.err());
        }
    }
    kafka.stop_nodes();
    kafka
}

/// Keeps the partitions that segments.txt fills, and damaged copies of them.
fn segments(to: &Path) {
    let kafka = prepare(SEGMENTS);
    fs::remove_dir_all(to).ok();
    for entry in fs::read_dir(kafka.data_dir(1)).expect("the node's log directory") {
        let entry = entry.expect("a directory that can be read");
        if entry.path().is_dir() {
            keep(&entry.path(), &to.join(entry.file_name()));
        }
    }
    damage(to);
}

/// Keeps the metadata log that metadata.txt fills, and the newest snapshot of it.
fn metadata(to: &Path) {
    let kafka = prepare(METADATA);
    let from = kafka.data_dir(1).join("__cluster_metadata-0");
    let files = fs::read_dir(from).expect("the metadata log");
    let mut files: Vec<_> = files.map(|entry| entry.expect("a file").path()).collect();
    files.sort();
    fs::remove_dir_all(to).ok();
    fs::create_dir_all(to).expect("a directory for the metadata");
    for (suffix, name) in [("log", "00000000000000000000.log"), ("checkpoint", "newest.checkpoint")] {
        let newest = files.iter().rfind(|path| path.extension().is_some_and(|e| e == suffix));
        fs::copy(newest.expect("a file of each kind"), to.join(name)).expect("a file that can be copied");
    }
}

/// Copies a partition's files, unless its log is empty.
fn keep(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a directory for the segments");
    for entry in fs::read_dir(from).expect("a partition") {
        let entry = entry.expect("a directory that can be read");
        fs::copy(entry.path(), to.join(entry.file_name())).expect("a file that can be copied");
    }
    let log = to.join("00000000000000000000.log");
    if log.metadata().is_ok_and(|meta| meta.len() == 0) {
        fs::remove_dir_all(to).expect("a directory of this test");
    }
}

/// Writes damaged copies of a segment: a flipped bit in a record, a truncated end, zeros at the end, and no log at all.
fn damage(segments: &Path) {
    let name = "00000000000000000000.log";
    let whole = fs::read(segments.join("plain-0").join(name)).expect("the segment of topic plain");
    let mut flipped = whole.clone();
    let last = flipped.len() - 3;
    flipped[last] ^= 1;
    let mut zeros = whole.clone();
    zeros.extend([0; 64]);
    let torn = whole[..whole.len() - 20].to_vec();
    for (kind, bytes) in [
        ("flipped", flipped),
        ("torn", torn),
        ("zeros", zeros),
        ("text", b"this is not a log\n".to_vec()),
    ] {
        let dir = segments.join("damaged").join(format!("{kind}-0"));
        fs::create_dir_all(&dir).expect("a directory for the segments");
        fs::write(dir.join(name), bytes).expect("a file in a fresh directory");
    }
    let index = segments.join("rolled-0").join("00000000000000000000.index");
    if let Ok(mut bytes) = fs::read(index) {
        if let Some(last) = bytes.last_mut() {
            *last ^= 1;
        }
        let dir = segments.join("damaged/index-0");
        fs::create_dir_all(&dir).expect("a directory for the segments");
        fs::write(dir.join("00000000000000000000.index"), bytes).expect("a file in a fresh directory");
        fs::copy(segments.join("rolled-0").join(name), dir.join(name)).expect("a file that can be copied");
    }
}
