//! Records through the console tools: none is lost, changed, repeated or committed unread without a word.

mod by_key;
mod decoding;
mod differential;
mod distance;
mod drafts;
mod endings;
mod exports;
mod failed_writes;
mod failover;
mod from_group;
mod groups;
mod in_flight;
mod inputs;
mod lost_responses;
mod one_key;
mod options;
mod producing;
mod ranges;
mod resuming;
mod round_trip;
mod serializers;
mod short_forms;
mod targets;
mod two_producers;
mod unjudged;
mod wide_topic;

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde_json::Value;

use crate::support::broker::Broker;
use crate::support::process::kt_with;
use crate::support::running::Running;
use crate::support::user::User;
use crate::support::{Outcome, kt};

struct Setup {
    broker: Broker,
    home: tempfile::TempDir,
}

impl Setup {
    /// Starts a broker with the topic `t`, which has one partition.
    fn new() -> Self {
        Self::of(Broker::with_args(&["--topic", "t:1"]))
    }

    fn of(broker: Broker) -> Self {
        let home = tempfile::tempdir().expect("a temp dir");
        Self { broker, home }
    }

    /// Runs a command line whose words are separated by spaces.
    fn run(&self, line: &str, stdin: &str) -> Outcome {
        let words: Vec<&str> = line.split(' ').collect();
        kt_with(
            self.home.path(),
            Some(self.broker.bootstrap()),
            &words,
            stdin.as_bytes(),
        )
    }

    /// Like [`Setup::run`], for a command that has to succeed. Returns its output.
    #[track_caller]
    fn ok(&self, line: &str, stdin: &str) -> String {
        let done = self.run(line, stdin);
        assert_eq!(done.exit, 0, "{line}: {}", done.err());
        done.out()
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(kt());
        command
            .args(line.split(' '))
            .env("KT_CONFIG", self.home.path().join("none"))
            .env("KT_BOOTSTRAP_SERVER", self.broker.bootstrap());
        command
    }

    /// The command line of a script, through a link of its name.
    fn script(&self, name: &str, line: &str) -> Command {
        let link = self.home.path().join(name);
        if !link.exists() {
            std::os::unix::fs::symlink(kt(), &link).expect("a link");
        }
        let mut command = Command::new(link);
        command
            .args(["--bootstrap-server", self.broker.bootstrap()])
            .args(line.split(' '));
        command
    }

    /// The offset that a group has committed in its only partition.
    fn committed(&self, group: &str) -> Option<i64> {
        let described = self.run(&format!("consumer-groups --describe --group {group} -o json"), "");
        let rows: Value = serde_json::from_slice(&described.stdout).unwrap_or_default();
        rows[0]["current_offset"].as_i64()
    }
}

/// Starts a command whose input the test writes while it runs.
pub(crate) fn start_with_input(user: &User, line: &str) -> (Running, File) {
    let pipe = uuid::Uuid::new_v4().to_string();
    user.succeed(&format!("mkfifo {pipe}"));

    let running = user.start(&format!("{line} < {pipe}"));
    (running, File::create(user.path(&pipe)).expect("a pipe"))
}

/// Also returns the registry's URL.
fn with_registry() -> (User, Broker, String) {
    let port = crate::support::free_ports(1)[0];
    let (user, broker) = User::with_broker(&format!("--schema-registry={port}"));

    (user, broker, format!("http://127.0.0.1:{port}"))
}

/// A line for each number.
fn lines(numbers: std::ops::Range<i64>) -> String {
    numbers.map(|n| format!("{n}\n")).collect()
}

/// A command whose output nobody reads after the first line, so that it waits with a full pipe.
struct Stalled {
    child: Child,
    out: BufReader<ChildStdout>,
    first: String,
}

impl Stalled {
    fn start(mut command: Command) -> Self {
        let piped = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = piped.spawn().expect("kt starts");
        let mut out = BufReader::new(child.stdout.take().expect("a pipe"));
        let mut first = String::new();
        out.read_line(&mut first).expect("a line");
        Self { child, out, first }
    }

    /// Reads on to the end. Returns the exit code, and all of stdout and stderr.
    fn finish(mut self) -> (Option<i32>, String, String) {
        let (mut out, mut err) = (std::mem::take(&mut self.first), String::new());
        self.out.read_to_string(&mut out).expect("text");
        let mut stderr = self.child.stderr.take().expect("a pipe");
        stderr.read_to_string(&mut err).expect("text");
        (self.child.wait().expect("an exit status").code(), out, err)
    }
}

impl Drop for Stalled {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
