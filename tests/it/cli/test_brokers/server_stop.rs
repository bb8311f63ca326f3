//! `kafka-server-stop.sh`. Other brokers may run on this machine, so every call has a filter that only matches the
//! broker of its test.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::support::kt;
use crate::support::process::run_kt;

/// A node id that no broker has.
const NOBODY: &str = "999999999";

/// A `kt server-start` with a node id of its own. Killed when dropped.
struct Server {
    child: Child,
    node_id: String,
    _dir: tempfile::TempDir,
}

impl Server {
    fn start() -> Self {
        let dir = tempfile::tempdir().expect("a temp dir");
        let node_id = (1_000_000_000 + std::process::id()).to_string();
        let config = format!(
            "node.id={node_id}\nprocess.roles=broker,controller\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs={}\n",
            dir.path().join("data").display()
        );
        std::fs::write(dir.path().join("server.properties"), config).expect("a file in a fresh directory");
        let mut child = Command::new(kt())
            .args(["server-start", "server.properties"])
            .current_dir(dir.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("kt runs");
        let mut line = String::new();
        let out = child.stdout.take().expect("a pipe was asked for");
        BufReader::new(out)
            .read_line(&mut line)
            .expect("the broker's first line");
        assert!(line.starts_with("bootstrap.servers="), "{line}");
        Self {
            child,
            node_id,
            _dir: dir,
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Both fail if the server has ended, as it should.
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

#[test]
fn a_broker_is_stopped_by_its_node_id() {
    let mut server = Server::start();
    let missing = run_kt(&["server-stop", "--node-id", NOBODY], b"");
    assert_eq!(
        (missing.exit, missing.err().as_str()),
        (1, "no running broker has node.id=999999999\n")
    );

    let id = server.node_id.clone();
    let listed = run_kt(&["server-stop", "--node-id", &id, "--dry-run", "-o", "json"], b"");
    let listed: Value = serde_json::from_str(&listed.out()).expect("JSON");
    assert_eq!(listed.as_array().map(Vec::len), Some(1));
    assert_eq!(listed[0]["pid"], server.child.id());
    assert_eq!(listed[0]["process_roles"], "broker,controller");
    assert!(
        server.child.try_wait().expect("a child").is_none(),
        "a dry run stops nothing"
    );

    let stopped = run_kt(&["server-stop", &format!("--node-id={id}")], b"");
    assert_eq!((stopped.exit, stopped.out().as_str()), (0, ""), "{}", stopped.err());
    let end = server.child.wait().expect("a child");
    assert!(end.success(), "the broker shuts down cleanly: {end}");
}
