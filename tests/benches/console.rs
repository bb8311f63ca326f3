//! Records in and out: `kt`'s console tools beside kcat and Kafka's scripts, on one node of Apache Kafka. `just bench`.
//!
//! Prints a table and writes it to target/bench-console.json. Needs Java and Maven. Without kcat, its column is empty.
//! `KT_BENCH_RECORDS` (3,000,000) is the number of lines.

use std::fs::File;
use std::io::{BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{ChildStdout, Command, Stdio};

use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use support::broker::Broker;
use support::kafka::{self, Kafka};
use support::usage::Cost;

// Shared with the integration tests, which use more of it.
#[allow(dead_code)]
#[path = "../it/support/mod.rs"]
mod support;

const AVRO: &str = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},
    {"name":"customer","type":"string"},{"name":"total","type":"double"},{"name":"note","type":"string"}]}"#;
const PROTO: &str = r#"syntax = "proto3";
    message Order { int32 id = 1; string customer = 2; double total = 3; string note = 4; }"#;

/// The command line of `kt`, kcat or Kafka's script, without the servers. Words are separated by spaces. Empty if that
/// tool cannot do it.
type Lines<'a> = [&'a str; 3];

/// What a command has to do.
#[derive(Clone, Copy)]
enum Job<'a> {
    Write(&'a Path),
    /// Prints this many lines.
    Read(usize),
    /// The same, to a reader that stands still for two seconds.
    ReadSlowly(usize),
}

struct Bench {
    servers: String,
    has_kcat: bool,
    rows: Vec<Value>,
}

impl Bench {
    fn command(&self, tool: usize, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = match tool {
            0 => Command::new(support::kt()),
            1 => Command::new("kcat"),
            _ => kafka::command(),
        };
        if tool == 2 {
            command.args(["run", support::tools::class_of(words.next().unwrap_or_default())]);
        }
        let option = if tool == 1 { "-b" } else { "--bootstrap-server" };
        command.args(words).args([option, &self.servers]).stderr(Stdio::null());
        command
    }

    fn create(&self, topic: &str, partitions: usize) {
        let mut create = self.command(0, &format!("topics create {topic} -p {partitions}"));
        Cost::of(create.stdout(Stdio::null()), drop);
    }

    fn once(&self, tool: usize, line: &str, job: Job<'_>) -> Cost {
        let mut command = self.command(tool, line);
        match job {
            Job::Write(file) => Cost::of(command.stdin(File::open(file).expect("the input")), drop),
            Job::Read(wanted) | Job::ReadSlowly(wanted) => Cost::of(command.stdout(Stdio::piped()), |out| {
                if matches!(job, Job::ReadSlowly(_)) {
                    std::thread::sleep(std::time::Duration::from_secs(2));
                }
                assert_eq!(count_lines(out), wanted, "{line}");
            }),
        }
    }

    /// Adds a row with the best of `runs` runs of each tool, in turn. Kafka's script runs once.
    fn measure(&mut self, what: &str, runs: usize, lines: Lines<'_>, job: Job<'_>) {
        let mut best: [Option<Cost>; 3] = [None; 3];
        for run in 0..runs {
            let is_able = [true, self.has_kcat, run == 0];
            for tool in (0..3).rev().filter(|&tool| is_able[tool] && !lines[tool].is_empty()) {
                let cost = self.once(tool, lines[tool], job);
                best[tool] = best[tool].filter(|best| best.seconds < cost.seconds).or(Some(cost));
            }
        }
        let cell = |c: Cost| format!("{:.3} s, {:.1} CPU s, {:.0} MiB", c.seconds, c.cpu_seconds, c.peak_mib);
        let [kt, kcat, script] = best.map(|cost| cost.map(cell).unwrap_or_default());
        println!("{what:36} {kt:30} {kcat:30} {script}");
        let object = |c: Cost| json!({"seconds": c.seconds, "cpu_seconds": c.cpu_seconds, "peak_mib": c.peak_mib});
        let [kt, kcat, script] = best.map(|cost| cost.map(object));
        self.rows
            .push(json!({"what": what, "kt": kt, "kcat": kcat, "script": script}));
    }
}

fn count_lines(mut out: ChildStdout) -> usize {
    let (mut buffer, mut lines) = (vec![0; 1 << 18], 0);
    loop {
        match out.read(&mut buffer).expect("a pipe") {
            0 => return lines,
            n => lines += memchr::memchr_iter(b'\n', &buffer[..n]).count(),
        }
    }
}

fn write_file(path: PathBuf, lines: impl Iterator<Item = String>) -> PathBuf {
    let mut file = BufWriter::new(File::create(&path).expect("a file in a fresh folder"));
    lines.for_each(|line| writeln!(file, "{line}").expect("room on the disk"));
    file.flush().expect("room on the disk");
    path
}

/// Keyed lines with 100 bytes of JSON, which the codecs shrink to about a third.
fn orders(count: usize) -> impl Iterator<Item = String> {
    let mut random = rand::rngs::StdRng::seed_from_u64(1);
    (0..count).map(move |id| {
        let (customer, cents, note) = (id % 1000, random.random_range(100..99_999), random.random::<u64>());
        let total = f64::from(cents) / 100.0;
        format!(r#"k{customer}:{{"id":{id},"customer":"c{customer:03}","total":{total},"note":"leave it at the front door, {note:016x}"}}"#)
    })
}

fn plain(bench: &mut Bench, count: usize, input: &Path) {
    let keyed = "--reader-property parse.key=true --reader-property key.separator=:";
    let script = format!("kafka-console-producer.sh --topic written {keyed}");
    bench.create("written", 6);
    bench.create("none", 6);
    bench.once(0, "produce none -K :", Job::Write(input));
    let kt = format!("console-producer written {keyed}");
    let kcat = "-P -t written -K : -X enable.idempotence=true";
    bench.measure("write", 3, [&kt, kcat, &script], Job::Write(input));
    let script = format!("kafka-console-consumer.sh --topic none --from-beginning --max-messages {count}");
    bench.measure(
        "read as text",
        3,
        ["consume none", "-C -t none -e -q", &script],
        Job::Read(count),
    );
    bench.measure(
        "read as JSON lines",
        2,
        ["consume none -o jsonl", "-C -t none -e -q -J", ""],
        Job::Read(count),
    );
    bench.measure(
        "read, to a reader that stalls 2 s",
        1,
        ["consume none", "-C -t none -e -q", ""],
        Job::ReadSlowly(count),
    );
    for codec in ["gzip", "snappy", "lz4", "zstd"] {
        bench.create(codec, 6);
        let (kt, kcat) = (format!("produce {codec} -K : -z {codec}"), format!("{kcat} -z {codec}"));
        bench.measure(&format!("write, {codec}"), 1, [&kt, &kcat, ""], Job::Write(input));
        let (kt, kcat) = (format!("consume {codec}"), format!("-C -t {codec} -e -q"));
        bench.measure(&format!("read, {codec}"), 1, [&kt, &kcat, ""], Job::Read(count));
    }
}

fn decoded(bench: &mut Bench, count: usize, input: &Path) {
    for (format, option, schema) in [("Avro", "avsc", AVRO), ("Protobuf", "proto", PROTO)] {
        let file = write_file(input.with_extension(option), [schema.to_owned()].into_iter());
        let options = format!("{option} --{option} {}", file.display());
        bench.create(option, 6);
        bench.measure(
            &format!("write, {format}"),
            1,
            [&format!("produce {options} -K :"), "", ""],
            Job::Write(input),
        );
        bench.measure(
            &format!("read, {format}"),
            2,
            [&format!("consume {options}"), "", ""],
            Job::Read(count),
        );
    }
}

fn filtered(bench: &mut Bench, count: usize, input: &Path) {
    bench.create("wide", 1000);
    bench.measure(
        "write, 1,000 partitions",
        1,
        ["produce wide -K :", "", ""],
        Job::Write(input),
    );
    for filter in ["key=k7", r#"value~"c007""#, "value.customer=c007"] {
        let line = format!("consume wide --filter {filter}");
        bench.measure(
            &format!("1,000 partitions, {filter}"),
            2,
            [&line, "", ""],
            Job::Read((count + 992) / 1000),
        );
    }
}

/// On `kt broker`, which makes its own certificates.
fn encrypted(bench: &mut Bench, count: usize, input: &Path) {
    let settings = input.with_extension("properties").display().to_string();
    let broker = Broker::with_args(&[
        "--tls",
        "--client-config",
        &settings,
        "--topic",
        "kt:6",
        "--topic",
        "kcat:6",
    ]);
    bench.servers = broker.bootstrap().to_owned();
    let text = std::fs::read_to_string(&settings).expect("the client's settings");
    let ca = text
        .lines()
        .find_map(|line| line.strip_prefix("ssl.truststore.location="));
    let (ours, theirs) = (
        format!("kt --command-config {settings}"),
        format!("-X security.protocol=ssl -X ssl.ca.location={}", ca.expect("a CA")),
    );
    let kcat = format!("-P -t kcat -K : -X enable.idempotence=true {theirs}");
    bench.measure(
        "write, TLS",
        1,
        [&format!("produce {ours} -K :"), &kcat, ""],
        Job::Write(input),
    );
    bench.measure(
        "read, TLS",
        1,
        [&format!("consume {ours}"), &format!("-C -t kt -e -q {theirs}"), ""],
        Job::Read(count),
    );
}

fn main() {
    // `cargo test --benches` runs this as well, only to check that it builds.
    if !std::env::args().any(|a| a == "--bench") {
        return;
    }
    assert!(kafka::available(), "the comparison needs Java and Maven");
    kafka::at_full_speed();
    let count = std::env::var("KT_BENCH_RECORDS").map_or(3_000_000, |n| n.parse().expect("a number"));
    let work = tempfile::tempdir().expect("a temp dir");
    let input = write_file(work.path().join("orders"), orders(count));
    let one_line = write_file(work.path().join("one"), orders(1));
    let settings = [
        "offsets.topic.replication.factor=1",
        "group.initial.rebalance.delay.ms=0",
    ];
    let kafka = Kafka::start(1, &settings.map(str::to_owned));
    let mut bench = Bench {
        servers: kafka.brokers[0].clone(),
        has_kcat: Command::new("kcat").arg("-V").output().is_ok(),
        rows: Vec::new(),
    };
    println!("{:36} {:30} {:30} Kafka's script", "", "kt", "kcat");
    plain(&mut bench, count, &input);
    let one = [
        "console-producer written",
        "-P -t written",
        "kafka-console-producer.sh --topic written",
    ];
    bench.measure("write one line", 5, one, Job::Write(&one_line));
    decoded(&mut bench, count, &input);
    filtered(&mut bench, count, &input);
    drop(kafka);
    encrypted(&mut bench, count, &input);
    let path = support::root().join("target/bench-console.json");
    std::fs::create_dir_all(support::root().join("target"))
        .and_then(|()| std::fs::write(&path, format!("{:#}", Value::from(bench.rows))))
        .unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    println!("written to {}", path.display());
}
