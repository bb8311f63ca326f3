//! `kt broker --shared` and `--until-eof`: brokers for test suites.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::support::kt;
use crate::support::wire::Wire;

/// `kt broker` as a test suite starts it: with a pipe that it closes at the end.
struct User {
    process: Child,
    started: Value,
}

impl User {
    fn new(dir: &Path, args: &[&str]) -> Self {
        let mut process = Command::new(kt())
            .args(["broker", "--port", "0", "-o", "jsonl"])
            .args(args)
            .env("TMPDIR", dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("kt starts");
        let mut line = String::new();
        let output = process.stdout.take().expect("a pipe");
        BufReader::new(output).read_line(&mut line).expect("a line");
        let started = serde_json::from_str(&line).unwrap_or_else(|e| panic!("{line:?}: {e}"));
        Self { process, started }
    }

    fn servers(&self) -> &str {
        self.started["bootstrap_servers"].as_str().expect("an address")
    }

    /// Closes the pipe. Returns whether the process succeeded.
    fn leave(mut self) -> bool {
        drop(self.process.stdin.take());
        self.process.wait().expect("a child").success()
    }
}

#[test]
fn a_broker_ends_with_its_standard_input() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let user = User::new(dir.path(), &["--until-eof"]);
    let mut wire = Wire::connect(user.servers());
    assert!(user.leave());
    wire.expect_closed();
    assert_eq!(fs::read_dir(dir.path()).expect("a directory").count(), 0);
}

#[test]
fn a_shared_broker_gets_the_secrets_that_the_list_of_processes_hides() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let join = |setting: &str| User::new(dir.path(), &["--shared", "suite", "--override", setting]);

    let first = join("ssl.key.password=one");
    let second = join("ssl.key.password=two");

    assert_ne!(first.servers(), second.servers());
    assert!(first.leave() && second.leave());
}

#[test]
fn processes_share_a_broker_until_the_last_one_ends() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let join = |args: &[&str]| User::new(dir.path(), &[&["--shared", "suite"], args].concat());
    let (first, second, secured) = (join(&[]), join(&[]), join(&["--sasl", "plain:alice:secret"]));
    assert_eq!(first.started, second.started);
    assert_ne!(first.servers(), secured.servers(), "other options need another broker");
    let config = secured.started["client_config"].as_str().expect("a path");
    let config = fs::read_to_string(config).expect("a file");
    assert!(config.contains("username=\"alice\""), "{config}");

    let mut wire = Wire::connect(first.servers());
    assert!(first.leave());
    let mut killed = second;
    wire.call(&kt_formats::wire::messages::MetadataRequest::default(), 12);
    killed.process.kill().expect("a running process");
    wire.expect_closed();
    drop(killed);
    let mut wire = Wire::connect(secured.servers());
    assert!(secured.leave());
    wire.expect_closed();

    let session_dir = fs::read_dir(dir.path()).expect("a directory").flatten();
    let session_dir = session_dir
        .map(|entry| entry.path())
        .find(|path| path.join("lock").exists());
    let left = fs::read_dir(session_dir.expect("a directory with the lock")).expect("a directory");
    let left: Vec<_> = left.flatten().map(|entry| entry.file_name()).collect();
    assert_eq!(left, ["lock"]);
}

/// The kits read the log as soon as a test fails, which may be right after the broker closed its connection.
#[test]
fn the_reason_is_in_the_log_before_a_connection_closes() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let user = User::new(dir.path(), &["--shared", "suite"]);
    let mut log = fs::File::open(user.started["log"].as_str().expect("a path")).expect("a file");
    // A broker that closes first is only late now and then.
    for _ in 0..500 {
        let mut wire = Wire::connect(user.servers());
        wire.send(b"GET / HTTP/1.1\r\n\r\n");
        wire.expect_closed();
        let logged = std::io::read_to_string(&mut log).expect("text");
        assert!(logged.contains("larger than the limit"), "{logged:?}");
    }
    let mut wire = Wire::connect(user.servers());
    assert!(user.leave());
    wire.expect_closed();
}

#[test]
fn a_shared_broker_that_does_not_start_says_why() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let output = Command::new(kt())
        .args([
            "broker",
            "--port",
            "0",
            "--shared",
            "suite",
            "--config",
            "missing.properties",
        ])
        .env("TMPDIR", dir.path())
        .stdin(Stdio::piped())
        .output()
        .expect("kt starts");
    assert_eq!(output.status.code(), Some(1));
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("missing.properties: No such file"), "{error}");
}
