//! Scripts written for Kafka run unchanged with the links of `kt install-links` first in PATH.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::broker::Broker;
use crate::support::{free_ports, kt, tests_dir};

/// Runs tests/scripts/NAME.sh. Fails if any of its commands does.
fn run(name: &str, servers: &str, data: &Path) {
    let work = tempfile::tempdir().expect("a temp dir");
    let bin = work.path().join("bin");
    let linked = Command::new(kt())
        .arg("install-links")
        .arg(&bin)
        .output()
        .expect("kt runs");
    assert!(linked.status.success(), "{}", String::from_utf8_lossy(&linked.stderr));
    let port = servers.rsplit(':').next().expect("a port");
    // `daemon.sh` stops the broker by its node id, which no other broker may have.
    let properties = format!(
        "process.roles=broker,controller\nnode.id={port}\nlisteners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:0\n\
         controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=127.0.0.1:{port}\n\
         offsets.topic.replication.factor=1\nlog.dirs={}\n",
        work.path().join("logs").display()
    );
    fs::write(work.path().join("server.properties"), properties).expect("a file");
    let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap_or_default());
    let done = Command::new("timeout")
        .args(["300", "bash", "-xeuo", "pipefail"])
        .arg(tests_dir("scripts").join(format!("{name}.sh")))
        .current_dir(work.path())
        .envs([("PATH", path.as_str()), ("SERVER", servers)])
        .env("DATA", data)
        .output()
        .expect("bash runs");
    let log = fs::read_to_string(work.path().join("server.log")).unwrap_or_default();
    assert!(
        done.status.success(),
        "{name}: {}\n{}\n{}\n{log}",
        done.status,
        String::from_utf8_lossy(&done.stdout),
        String::from_utf8_lossy(&done.stderr)
    );
}

fn run_on_a_broker(name: &str) {
    let broker = Broker::start();
    run(name, broker.bootstrap(), broker.data_dir());
}

#[test]
fn kafkas_quick_start_works() {
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    run("quickstart", &address, Path::new(""));
}

#[test]
fn a_broker_runs_in_the_background() {
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    run("daemon", &address, Path::new(""));
}

#[test]
fn health_checks_work() {
    run_on_a_broker("health-checks");
}

#[test]
fn provisioning_works() {
    run_on_a_broker("provisioning");
}

#[test]
fn command_lines_of_kafkas_system_tests_work() {
    run_on_a_broker("system-tests");
}
