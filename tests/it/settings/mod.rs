//! Client settings as Java takes them: every key, the files that hold them, and what earlier releases called them.

mod every_key;
mod files;
mod meaning;
mod old_names;
mod partitioner;
mod revocation;

use std::process::Command;
use std::time::Duration;

use crate::support::broker::Broker;
use crate::support::process::Process;
use crate::support::{Outcome, kt};

/// A broker, and a directory in which commands run.
struct Desk {
    broker: Broker,
    dir: tempfile::TempDir,
}

impl Desk {
    fn new(broker_args: &[&str]) -> Self {
        Self {
            broker: Broker::with_args(broker_args),
            dir: tempfile::tempdir().expect("a temp dir"),
        }
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        std::fs::write(self.dir.path().join(name), bytes).expect("a file in a fresh directory");
    }

    /// Starts `kt ...` or a script. `$B` stands for the broker's address, which is also in the variable `BROKERS`.
    fn start(&self, line: &str, stdin: &str) -> Process {
        let line = line.replace("$B", self.broker.bootstrap());
        let mut words = line.split(' ');
        let link = self.dir.path().join(words.next().expect("a program"));
        // It exists if the program has run before.
        let _ = std::os::unix::fs::symlink(kt(), &link);
        let mut command = Command::new(link);
        command.args(words).current_dir(self.dir.path()).env_clear();
        command.env("HOME", self.dir.path());
        command.env("BROKERS", self.broker.bootstrap());
        command.env("KT_BOOTSTRAP_SERVER", self.broker.bootstrap());
        Process::start(&mut command, stdin.as_bytes())
    }

    fn run(&self, line: &str, stdin: &str) -> Outcome {
        self.start(line, stdin).wait(Duration::from_secs(90))
    }

    /// Returns the output of a command that must succeed.
    #[track_caller]
    fn out(&self, line: &str, stdin: &str) -> String {
        let outcome = self.run(line, stdin);
        assert_eq!(outcome.exit, 0, "{line}: {}", outcome.err());
        outcome.out()
    }

    /// Returns the error of a command that must exit with 1.
    #[track_caller]
    fn err(&self, line: &str, stdin: &str) -> String {
        let outcome = self.run(line, stdin);
        assert_eq!(outcome.exit, 1, "{line}: {}{}", outcome.out(), outcome.err());
        outcome.err()
    }

    /// The end offsets of a topic's partitions.
    #[track_caller]
    fn ends(&self, topic_partitions: &str) -> Vec<u64> {
        let out = self.out(&format!("kt get-offsets --topic-partitions {topic_partitions}"), "");
        let end = |line: &str| line.rsplit(':').next()?.parse().ok();
        out.lines().map(|line| end(line).expect(line)).collect()
    }
}
