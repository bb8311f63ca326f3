//! What every tool must do: obey the common options, and cope with sick clusters and signals. tools.txt has the command
//! lines.

mod closed_pipe;
mod incidents;
mod options;
mod requests;
mod scripts;
mod sick;
mod signals;
mod waits;

use std::process::Command;
use std::sync::LazyLock;

use crate::support::broker::Broker;
use crate::support::running::Running;
use crate::support::{free_port_range, http, in_parallel, kt, many_processes};

/// A row of tools.txt.
#[derive(Clone, Copy)]
struct Line {
    is_change: bool,
    command: &'static str,
    output: &'static str,
}

static LINES: LazyLock<Vec<Line>> = LazyLock::new(|| {
    let rows = include_str!("tools.txt").lines();
    let rows = rows.filter(|row| !row.is_empty() && !row.starts_with('#'));
    let line = |row: &'static str| match row.split('|').map(str::trim).collect::<Vec<_>>()[..] {
        [access @ ("read" | "change"), command, output] => Line {
            is_change: access == "change",
            command,
            output,
        },
        _ => panic!("not a row: {row}"),
    };
    let has_registry = |line: &Line| cfg!(feature = "schemas") || !line.command.contains("$R");
    rows.map(line).filter(has_registry).collect()
});

impl Line {
    fn is_done(&self, code: i32, printed: &str) -> bool {
        match self.output.strip_prefix('!') {
            Some(refusal) => code == 1 && printed.contains(refusal.trim()) && !printed.contains("imed out"),
            None => code == 0 && printed.contains(self.output),
        }
    }
}

/// How many tools run at once on a healthy cluster.
const TOOLS_AT_ONCE: usize = 8;

/// Runs `judge` for all lines, a few at a time, and fails with what it returns.
fn for_all_lines(judge: impl Fn(&Line) -> Option<String> + Sync) {
    judge_lines(TOOLS_AT_ONCE, judge);
}

/// Like [`for_all_lines`], but starts all lines right after an `event`, so that each meets the cluster in that state.
fn for_all_lines_after(event: impl FnOnce(), judge: impl Fn(&Line) -> Option<String> + Sync) {
    let _turn = many_processes();
    event();
    judge_lines(LINES.len(), judge);
}

fn judge_lines(at_once: usize, judge: impl Fn(&Line) -> Option<String> + Sync) {
    let verdicts = in_parallel(&LINES, at_once, |line| {
        judge(line).map(|why| format!("$ kt {}\n{why}\n", line.command))
    });

    let failures: Vec<String> = verdicts.into_iter().flatten().collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// A user's directory, with files and contexts.
struct Home {
    dir: tempfile::TempDir,
    variables: Vec<(&'static str, String)>,
    registry_url: String,
}

impl Home {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a temp dir");
        let plan = r#"{"version":1,"partitions":[{"topic":"w","partition":0,"replicas":[1]}]}"#;
        let home = Self {
            dir,
            variables: Vec::new(),
            registry_url: format!("http://127.0.0.1:{}", free_port_range(1)),
        };
        home.write("plan.json", plan);
        home.write("empty.properties", "");
        home.write(
            "topic.yaml",
            "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: echo}}",
        );
        home
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.dir.path().join(name), text).expect("a file in a fresh directory");
    }

    fn set(&mut self, variable: &'static str, value: &str) {
        self.variables.push((variable, value.to_owned()));
    }

    /// The command of a line with more options, and its input. Each word after ` < ` is a line of that.
    fn command(&self, line: &str, options: &str) -> (Command, String) {
        let line = line.replace("$R", &self.registry_url);
        let (line, input) = line.split_once(" < ").unwrap_or((&line, ""));
        let mut command = Command::new(kt());
        command
            .args(line.split_whitespace().chain(options.split_whitespace()))
            .current_dir(self.dir.path())
            .env("KT_CONFIG", self.dir.path().join("config.toml"))
            .env_remove("KT_BOOTSTRAP_SERVER")
            .env_remove("KT_CLIENT_CONFIG")
            .env_remove("KT_CONTROL")
            .envs(self.variables.iter().cloned());
        (command, input.replace(' ', "\n"))
    }

    fn start_with(&self, line: &str, options: &str) -> Running {
        let (mut command, input) = self.command(line, options);

        Running::start(&mut command, &input)
    }

    fn start(&self, line: &str) -> Running {
        self.start_with(line, "")
    }

    fn run(&self, line: &str) -> (i32, String) {
        self.start(line).finish()
    }

    fn succeed(&self, line: &str) -> String {
        let (code, printed) = self.run(line);
        assert_eq!(code, 0, "{line}: {printed}");
        printed
    }

    /// Writes thirty records, whose keys reach each of three partitions.
    fn fill(&self, topic: &str) {
        let records: Vec<String> = (0..30).map(|n| format!("{n}:value-{n}")).collect();
        let keyed = "--reader-property parse.key=true --reader-property key.separator=:";
        self.succeed(&format!("console-producer {topic} {keyed} < {}", records.join(" ")));
    }

    /// Creates what tools.txt needs. Returns the broker of the schema registry.
    fn prepare(&self, replicas: u8) -> Broker {
        let port = self.registry_url.rsplit(':').next().expect("a port");
        let registry = match cfg!(feature = "schemas") {
            true => Broker::with_args(&[&format!("--schema-registry={port}")]),
            false => Broker::start(),
        };
        for topic in ["t", "w", "old", "echo", "avro", "json", "proto"] {
            self.succeed(&format!(
                "topics create {topic} --partitions 3 --replication-factor {replicas}"
            ));
        }
        self.fill("t");
        self.succeed("consumer-groups reset-offsets billing --topic t --to-earliest --execute");
        for group in ["share", "share-perf", "share-verifier"] {
            self.succeed(&format!(
                "share-groups reset-offsets --group {group} --topic t --to-earliest --execute"
            ));
        }
        let writers = LINES.iter().filter(|line| line.command.contains("console-producer"));
        writers.for_each(|line| drop(self.succeed(line.command)));
        registry
    }
}

/// The options of a broker on which every tool works.
const WITH_ACLS: [&str; 4] = [
    "--override",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "--override",
    "super.users=User:ANONYMOUS",
];

/// Three nodes, and a user whose commands connect to them.
struct Cluster {
    home: Home,
    broker: Broker,
    control_url: String,
}

impl Cluster {
    fn start(more: &[&str]) -> Self {
        let control = format!("127.0.0.1:{}", free_port_range(1));
        let broker = Broker::with_args(&[&["--nodes", "3", "--control", &control], &WITH_ACLS[..], more].concat());
        let mut home = Home::new();
        home.set("KT_BOOTSTRAP_SERVER", broker.bootstrap());
        Self {
            home,
            broker,
            control_url: format!("http://{control}"),
        }
    }

    /// Gives a command of `kt broker-ctl`, and returns the answer.
    fn control(&self, command: &str) -> serde_json::Value {
        let answer = http::ask_with(&self.control_url, "POST /", "", command).expect("an answer");
        assert_eq!(answer.status, 200, "{command}: {}", answer.json());
        answer.json()
    }

    fn address_of(&self, node: usize) -> String {
        let address = self.broker.bootstrap().split(',').nth(node - 1);
        address.expect("one of three nodes").to_owned()
    }
}

#[test]
fn every_tool_that_connects_has_a_line() {
    // The mirror and the workers take their clusters from their files. `jmx` needs a JVM, and has a mock of its own.
    let without_cluster = [
        "connect-distributed",
        "connect-internal-topics",
        "connect-plugin-path",
        "connect-standalone",
        "dump-log",
        "jmx",
        "metadata-shell",
        "mirror",
        "server-start",
        "server-stop",
        "storage",
    ];
    let names = crate::support::scripts().map(|tool| tool.names[0]);
    for name in names.filter(|name| !without_cluster.contains(name)) {
        let has_line = include_str!("tools.txt").contains(&format!("| {name} "));
        assert!(has_line, "tools.txt has no line for {name}");
    }
}
