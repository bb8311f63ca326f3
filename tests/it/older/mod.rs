//! The tools on older releases of Kafka, as `kt broker --as-version` acts them, and how they administer partitions.

mod partitions;
mod scripts;
mod sweep;

use std::process::Command;
use std::time::Duration;

use crate::support::broker::Broker;
use crate::support::process::Process;
use crate::support::{Outcome, kt};

/// Files that command lines can name.
const FILES: &[(&str, &str)] = &[
    ("topics.json", r#"{"version":1,"topics":[{"topic":"t"}]}"#),
    (
        "plan.json",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}"#,
    ),
    (
        "delete.json",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"offset":1}]}"#,
    ),
    ("new-protocol.properties", "group.protocol=consumer"),
];

/// A broker, and a directory to run tools in.
struct Cluster {
    broker: Broker,
    dir: tempfile::TempDir,
}

impl Cluster {
    /// Starts `kt broker` with these arguments.
    fn start(args: &str) -> Self {
        let dir = tempfile::tempdir().expect("a temp dir");
        for (name, text) in FILES {
            std::fs::write(dir.path().join(name), text).expect("a file in a fresh directory");
        }
        let broker = Broker::with_args(&args.split_whitespace().collect::<Vec<_>>());
        Self { broker, dir }
    }

    /// Runs a line that starts with a tool or with a script. `$B` is the broker, and input follows ` < `.
    fn run(&self, line: &str) -> Outcome {
        self.run_with_output("", line)
    }

    /// Like [`Cluster::run`], with the output of a release of Kafka. An empty one is the default.
    fn run_with_output(&self, release: &str, line: &str) -> Outcome {
        let line = line.replace("$B", self.broker.bootstrap());
        let (line, stdin) = line.split_once(" < ").unwrap_or((&line, ""));
        let mut words = line.split_whitespace().peekable();
        let program = match words.next_if(|word| word.starts_with("kafka-")) {
            Some(script) => self.dir.path().join(script),
            None => kt().to_owned(),
        };
        if !program.exists() {
            std::os::unix::fs::symlink(kt(), &program).expect("a link in a fresh directory");
        }
        let mut command = Command::new(program);
        command
            .args(words)
            .current_dir(self.dir.path())
            .env("KT_CONFIG", self.dir.path().join("config.toml"))
            .env("KT_KAFKA_OUTPUT", release)
            .env("KT_BOOTSTRAP_SERVER", self.broker.bootstrap());
        Process::start(&mut command, stdin.as_bytes()).wait(Duration::from_secs(120))
    }

    /// Runs a line that must succeed, and returns its output.
    fn succeed(&self, line: &str) -> String {
        let done = self.run(line);
        assert_eq!(done.exit, 0, "{line}: {}{}", done.out(), done.err());
        done.out()
    }
}
