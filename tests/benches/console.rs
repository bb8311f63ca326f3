//! Records in and out: `kt`'s console tools beside kcat, franz-go and Kafka's scripts, on Apache Kafka and on `kt broker`.
//!
//! `just bench` prints a table and writes it to target/bench-console.json. It needs Java and Maven. A peer is left out
//! if `kcat`, `jq` or `qj` is not on `PATH`, or `go` for the program in the folder `franz-go`.
//! `KT_BENCH_RECORDS` (3,000,000) is the number of lines. The argument `everyday` measures only the options of
//! `kt consume` and `kt produce`, which needs no Java.
#![allow(
    unsafe_code,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "it shares the tests' helpers"
)]

use std::fs::File;
use std::io::{BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{ChildStdout, Command, Stdio};

use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use support::broker::Broker;
use support::kafka::{self, Kafka};
use support::usage::{Cost, cpu_seconds};

// Shared with the integration tests, which use more of it.
#[allow(dead_code)]
#[path = "../it/support/mod.rs"]
mod support;

const AVRO: &str = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},
    {"name":"customer","type":"string"},{"name":"total","type":"double"},{"name":"note","type":"string"}]}"#;
const PROTO: &str = r#"syntax = "proto3";
    message Order { int32 id = 1; string customer = 2; double total = 3; string note = 4; }"#;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Tool {
    Kt,
    Kcat,
    /// kcat, piped into jq. The first word of its line is the expression.
    KcatJq,
    /// The same with qj.
    KcatQj,
    FranzGo,
    Script,
}
use Tool::{FranzGo, Kcat, KcatJq, KcatQj, Kt, Script};

/// Command lines without the servers. Words are separated by spaces.
type Lines<'a> = &'a [(Tool, &'a str)];

fn is_installed(program: &str) -> bool {
    Command::new(program).arg("-h").output().is_ok()
}

fn franz_go() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("franz-go")
}

/// Returns false if Go is not installed.
fn build_franz_go() -> bool {
    let mut build = Command::new("go");
    build.arg("build").arg("-o").arg(franz_go());

    let Ok(status) = build.current_dir(support::tests_dir("benches/franz-go")).status() else {
        return false;
    };
    assert!(status.success(), "go build");
    true
}

/// What a command has to do.
#[derive(Clone, Copy)]
enum Job<'a> {
    Write(&'a Path),
    /// Prints this many lines.
    Read(usize),
    /// The same, to a reader that stands still for two seconds.
    ReadSlowly(usize),
    /// Has no input, and nobody counts its output.
    Run,
}

struct Bench {
    servers: String,
    broker: &'static str,
    broker_pid: u32,
    tools: Vec<Tool>,
    rows: Vec<Value>,
}

impl Bench {
    fn command(&self, tool: Tool, line: &str) -> Command {
        let mut words = line.split(' ');
        let (mut command, option) = match tool {
            Kt => (Command::new(support::kt()), "--bootstrap-server"),
            Kcat => (Command::new("kcat"), "-b"),
            KcatJq | KcatQj => (Command::new("sh"), "-b"),
            FranzGo => (Command::new(franz_go()), "-b"),
            Script => (kafka::command(), "--bootstrap-server"),
        };
        if tool == Script {
            command.args(["run", support::tools::class_of(words.next().unwrap_or_default())]);
        }
        if matches!(tool, KcatJq | KcatQj) {
            let program = if tool == KcatJq { "jq" } else { "qj" };

            command.args(["-c", &format!(r#"kcat "$@" | {program} -rc "$0""#)]);
        }
        command.args(words).args([option, &self.servers]).stderr(Stdio::null());
        command
    }

    fn create(&self, topic: &str, partitions: usize) {
        let mut create = self.command(Kt, &format!("topics create {topic} -p {partitions}"));
        Cost::of(create.stdout(Stdio::null()), drop);
    }

    fn once(&self, tool: Tool, line: &str, job: Job<'_>) -> Cost {
        let mut command = self.command(tool, line);
        match job {
            Job::Run => Cost::of(command.stdout(Stdio::null()), drop),
            Job::Write(file) => {
                let input = File::open(file).expect("the input");
                Cost::of(command.stdin(input).stdout(Stdio::null()), drop)
            }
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
        let lines = Vec::from_iter(lines.iter().filter(|(tool, _)| self.tools.contains(tool)));
        let mut best: Vec<Option<(Cost, f64)>> = vec![None; lines.len()];
        for run in 0..runs {
            for (&&(tool, line), best) in lines.iter().zip(&mut best).rev() {
                if run == 0 || tool != Script {
                    let before = cpu_seconds(self.broker_pid);
                    let cost = self.once(tool, line, job);
                    let of_broker = cpu_seconds(self.broker_pid) - before;

                    *best = best
                        .filter(|(best, _)| best.seconds < cost.seconds)
                        .or(Some((cost, of_broker)));
                }
            }
        }

        let mut row = json!({"what": what, "broker": self.broker});
        print!("{:10} {what:38}", self.broker);
        for ((tool, _), (cost, of_broker)) in lines.iter().zip(best.into_iter().flatten()) {
            let name = format!("{tool:?}").to_lowercase();
            let Cost {
                seconds,
                cpu_seconds,
                peak_mib,
            } = cost;

            print!(" | {name} {seconds:.3} s, {cpu_seconds:.2} CPU s, {peak_mib:.0} MiB, broker {of_broker:.2} CPU s");
            row[name] = json!({
                "seconds": seconds,
                "cpu_seconds": cpu_seconds,
                "peak_mib": peak_mib,
                "broker_cpu_seconds": of_broker,
            });
        }
        println!();
        self.rows.push(row);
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

fn write(bench: &mut Bench, what: &str, runs: usize, (topic, codec): (&str, &str), input: &Path) {
    let kt = format!("produce {topic} -K : -z {codec}");
    let kcat = format!("-P -t {topic} -K : -z {codec} -X enable.idempotence=true");
    let franz_go = format!("produce {topic} {codec}");
    bench.measure(
        what,
        runs,
        &[(Kt, &kt), (Kcat, &kcat), (FranzGo, &franz_go)],
        Job::Write(input),
    );
}

fn written(bench: &mut Bench, input: &Path, one_line: &Path) {
    bench.create("written", 6);
    bench.create("many", 1000);
    write(bench, "write", 3, ("written", "none"), input);
    write(bench, "write, 1,000 partitions", 3, ("many", "none"), input);
    let one = [
        (Kt, "produce written"),
        (Kcat, "-P -t written"),
        (FranzGo, "produce written none"),
        (Script, "kafka-console-producer.sh --topic written"),
    ];
    bench.measure("write one line", 9, &one, Job::Write(one_line));
    let keyed = "--topic written --reader-property parse.key=true --reader-property key.separator=:";
    let (kt, script) = (
        format!("console-producer {keyed}"),
        format!("kafka-console-producer.sh {keyed}"),
    );
    bench.measure(
        "write, as the script",
        3,
        &[(Kt, &kt), (Script, &script)],
        Job::Write(input),
    );
}

fn read(bench: &mut Bench, count: usize, input: &Path) {
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        bench.create(codec, 6);
        bench.once(Kt, &format!("produce {codec} -K : -z {codec}"), Job::Write(input));
        let (kt, kcat) = (format!("consume {codec}"), format!("-C -t {codec} -e -q"));
        let franz_go = format!("consume {codec} {count}");
        let script = format!("kafka-console-consumer.sh --topic none --from-beginning --max-messages {count}");
        let lines = [(Kt, &*kt), (Kcat, &kcat), (FranzGo, &franz_go), (Script, &script)];
        if codec == "none" {
            bench.measure("read as text", 3, &lines, Job::Read(count));
            bench.measure(
                "read, to a reader that stalls 2 s",
                1,
                &lines[..3],
                Job::ReadSlowly(count),
            );
        } else {
            write(bench, &format!("write, {codec}"), 1, ("written", codec), input);
            bench.measure(&format!("read, {codec}"), 1, &lines[..3], Job::Read(count));
        }
    }
    bench.measure("analyze", 3, &[(Kt, "analyze none")], Job::Run);
    bench.measure(
        "read as JSON lines",
        2,
        &[(Kt, "consume none -o jsonl"), (Kcat, "-C -t none -e -q -J")],
        Job::Read(count),
    );
}

fn decoded(bench: &mut Bench, count: usize, input: &Path) {
    for (format, option, schema) in [("Avro", "avsc", AVRO), ("Protobuf", "proto", PROTO)] {
        let file = write_file(input.with_extension(option), [schema.to_owned()].into_iter());
        let options = format!("{option} --{option} {}", file.display());
        bench.create(option, 6);
        bench.measure(
            &format!("write, {format}"),
            1,
            &[(Kt, &format!("produce {options} -K :"))],
            Job::Write(input),
        );
        bench.measure(
            &format!("read, {format}"),
            2,
            &[(Kt, &format!("consume {options}"))],
            Job::Read(count),
        );
        bench.measure(
            &format!("datagen, {format}"),
            2,
            &[(Kt, &format!("datagen {options} --count {count}"))],
            Job::Run,
        );
    }
}

fn filtered(bench: &mut Bench, count: usize, input: &Path) {
    bench.create("wide", 1000);
    bench.once(Kt, "produce wide -K :", Job::Write(input));
    for filter in ["key=k7", r#"value~"c007""#, "value.customer=c007"] {
        let line = format!("consume wide --filter {filter}");
        bench.measure(
            &format!("1,000 partitions, {filter}"),
            2,
            &[(Kt, &line)],
            Job::Read((count + 992) / 1000),
        );
    }
}

/// The options that format or parse each record, on `kt broker`.
fn everyday(bench: &mut Bench, count: usize, input: &Path) {
    let broker = Broker::with_args(&["--topic", "source:6", "--topic", "target:6"]);
    bench.broker = "kt broker";
    bench.servers = broker.bootstrap().to_owned();
    bench.broker_pid = broker.pid();
    bench.once(Kt, "produce source -K :", Job::Write(input));

    // With its default queue, kcat pauses for a second at a time.
    let kcat = format!("-C -t source -c {count} -q -X queued.min.messages=5000000");
    let reads = [
        ("-o kafka", Some((Kcat, "")), count),
        ("-o jsonl", Some((Kcat, " -J")), count),
        ("--jq .key", Some((Kcat, r" -f %k\n")), count),
        ("--filter value.id>=1000", None, count - 1000),
        ("-o csv", None, count + 1),
        ("-o table", None, count + 1),
    ];
    for (options, peer, printed) in reads {
        let kt = format!("consume source {options}");
        let peer = peer.map(|(tool, options)| (tool, format!("{kcat}{options}")));

        let mut lines = vec![(Kt, &*kt)];
        lines.extend(peer.as_ref().map(|(tool, line)| (*tool, &**line)));
        bench.measure(&format!("consume {options}"), 3, &lines, Job::Read(printed));
    }

    let exported = |name: &str, options: &str| {
        let path = input.with_extension(name);
        let mut export = bench.command(Kt, &format!("consume source {options}"));

        Cost::of(export.stdout(File::create(&path).expect("a file")), drop);
        path
    };
    let jsonl = exported("jsonl", "-o jsonl");
    let rows = (0..count).map(|id| {
        format!(
            "{id},c{:03},{}.5,leave it at the front door {id:016x}",
            id % 1000,
            id % 999
        )
    });
    let csv = write_file(
        input.with_extension("csv"),
        ["id,customer,total,note".to_owned()].into_iter().chain(rows),
    );

    write(bench, "produce", 3, ("target", "none"), input);
    for (options, file) in [
        ("-K : -o jsonl", input),
        ("--input-format jsonl", &jsonl),
        ("--input-format csv --key-column id", &csv),
    ] {
        let kt = format!("produce target {options}");
        bench.measure(&format!("produce {options}"), 3, &[(Kt, &kt)], Job::Write(file));
    }

    queries(bench, count / 10, input);
}

/// Keyed lines with about 900 bytes of nested JSON. One in ten has failed.
fn nested_orders(count: usize) -> impl Iterator<Item = String> {
    let mut random = rand::rngs::StdRng::seed_from_u64(2);

    (0..count).map(move |id| {
        let mut item = |_| {
            json!({
                "sku": format!("SKU-{:06}", random.random_range(0..1_000_000)),
                "title": "Stoneware mug, 350 ml, \"forest\" green",
                "quantity": random.random_range(1..5),
                "cents": random.random_range(100..9_999),
                "tags": ["kitchen", "gift"],
            })
        };
        let order = json!({
            "id": id,
            "status": if id % 10 == 0 { "FAILED" } else { "SHIPPED" },
            "created_at": "2026-05-31T12:00:00Z",
            "customer": {
                "name": format!("Zoë Müller {}", id % 9000),
                "email": format!("c{}@example.org", id % 9000),
                "address": {"street": "Ringstraße 12", "city": "Köln", "zip": "50667"},
            },
            "items": Vec::from_iter((0..5).map(&mut item)),
            "total": f64::from(random.random_range(100..99_999)) / 100.0,
        });
        format!("k{id}:{order}")
    })
}

/// `--jq` beside pipes, on the broker of [`everyday`].
fn queries(bench: &mut Bench, count: usize, input: &Path) {
    let input = write_file(input.with_extension("nested"), nested_orders(count));
    bench.create("nested", 6);
    bench.once(Kt, "produce nested -K :", Job::Write(&input));

    let queue = "-X queued.min.messages=5000000 -X queued.max.messages.kbytes=2000000";
    for (expression, printed) in [
        (".id", count),
        (r#"select(.status=="FAILED")|.id"#, count.div_ceil(10)),
        ("{id,city:.customer.address.city,total}", count),
        ("[.id,.status,.customer.name,.total]|@csv", count),
        ("[.items[]|.quantity*.cents]|add", count),
        ("del(.customer.email)", count),
    ] {
        let kt = format!("consume nested --jq .value|fromjson|{expression}");
        let pipe = format!("{expression} -C -t nested -c {count} -q {queue}");

        let lines = [(Kt, &*kt), (KcatQj, &*pipe), (KcatJq, &*pipe)];
        bench.measure(&format!("--jq {expression}"), 3, &lines, Job::Read(printed));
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
    bench.broker_pid = broker.pid();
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
        &[(Kt, &format!("produce {ours} -K :")), (Kcat, &kcat)],
        Job::Write(input),
    );
    bench.measure(
        "read, TLS",
        1,
        &[
            (Kt, &format!("consume {ours}")),
            (Kcat, &format!("-C -t kt -e -q {theirs}")),
        ],
        Job::Read(count),
    );
}

fn on_both_brokers(bench: &mut Bench, count: usize, input: &Path, one_line: &Path) {
    assert!(kafka::available(), "the comparison needs Java and Maven");
    kafka::at_full_speed();
    let settings = [
        "offsets.topic.replication.factor=1",
        "group.initial.rebalance.delay.ms=0",
    ];

    let kafka = Kafka::start(1, &settings.map(str::to_owned));
    bench.broker = "Kafka";
    bench.servers.clone_from(&kafka.brokers[0]);
    bench.broker_pid = kafka.pid();
    written(bench, input, one_line);
    read(bench, count, input);
    decoded(bench, count, input);
    filtered(bench, count, input);
    drop(kafka);

    let broker = Broker::start();
    bench.broker = "kt broker";
    bench.servers = broker.bootstrap().to_owned();
    bench.broker_pid = broker.pid();
    bench.tools.retain(|tool| *tool != Script);
    written(bench, input, one_line);
}

fn main() {
    let has_argument = |wanted: &str| std::env::args().any(|argument| argument == wanted);

    // `cargo test --benches` runs this as well, only to check that it builds.
    if !has_argument("--bench") {
        return;
    }

    let count = std::env::var("KT_BENCH_RECORDS").map_or(3_000_000, |n| n.parse().expect("a number"));
    let work = tempfile::tempdir().expect("a temp dir");
    let input = write_file(work.path().join("orders"), orders(count));
    let one_line = write_file(work.path().join("one"), orders(1));

    let mut bench = Bench {
        servers: String::new(),
        broker: "",
        broker_pid: 0,
        tools: vec![Kt, Script],
        rows: Vec::new(),
    };
    bench.tools.extend(is_installed("kcat").then_some(Kcat));
    for (tool, program) in [(KcatJq, "jq"), (KcatQj, "qj")] {
        if is_installed("kcat") && is_installed(program) {
            bench.tools.push(tool);
        }
    }
    bench.tools.extend(build_franz_go().then_some(FranzGo));

    if !has_argument("everyday") {
        on_both_brokers(&mut bench, count, &input, &one_line);
        encrypted(&mut bench, count, &input);
    }
    everyday(&mut bench, count, &input);
    support::save_figures("console", bench.rows);
}
