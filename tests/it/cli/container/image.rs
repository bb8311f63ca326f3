//! The image itself, where podman, runc, and the shells that the image needs are installed. Containers share the network
//! of the machine, and images are kept in a temporary directory.

use std::path::Path;
use std::process::{Command, Stdio};

use super::Container;
use crate::support::{free_ports, kt, root};

/// podman with its own storage.
struct Podman<'a> {
    storage: &'a Path,
}

impl Podman<'_> {
    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new("podman");
        command
            .arg("--root")
            .arg(self.storage.join("root"))
            .arg("--runroot")
            .arg(self.storage.join("run"))
            .args(["--runtime", "runc", "--cgroup-manager", "cgroupfs"])
            .args(words);
        command
    }

    fn run(&self, words: &[&str]) -> String {
        let done = self.command(words).output().expect("podman runs");
        let text = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success(), "podman {words:?}: {text}");
        String::from_utf8_lossy(&done.stdout).into_owned()
    }
}

impl Drop for Podman<'_> {
    fn drop(&mut self) {
        // Ends the container of a failed test, and unmounts the storage so that its directory can be removed.
        self.command(&["rm", "--all", "--force", "--time", "0"]).output().ok();
        self.command(&["rmi", "--all", "--force"]).output().ok();
    }
}

#[kt_needs::containers]
#[test]
fn the_image_starts_and_passes_health_checks() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let path = |name: &str| dir.path().join(name).to_str().expect("a temp dir in UTF-8").to_owned();
    let (binary, archive) = (path("kt"), path("image.tar"));
    // The debug information of a test's binary is several times as large as the rest.
    let stripped = Command::new("strip").arg("-o").arg(&binary).arg(kt()).status();
    assert!(stripped.is_ok_and(|status| status.success()), "strip fails");
    let built = Command::new(root().join("src/support/image/build"))
        .args([&binary, &archive])
        .output();
    let built = built.expect("the script runs");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));

    let podman = Podman { storage: dir.path() };
    podman.run(&["load", "--input", &archive]);
    let ports = free_ports(2);
    let listeners = format!("PLAINTEXT://localhost:{},CONTROLLER://localhost:{}", ports[0], ports[1]);
    let started = podman
        .command(&[
            "run",
            "--name",
            "broker",
            "--network=host",
            "--ulimit=nofile=1024:1024",
            "--ulimit=nproc=1000:1000",
        ])
        .args(["--env", &format!("KAFKA_LISTENERS={listeners}")])
        .args(["--env", "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER"])
        .args(["--env", "KAFKA_PROCESS_ROLES=broker,controller"])
        .args([
            "--env",
            &format!("KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{}", ports[1]),
        ])
        .args([
            "--env",
            "KAFKA_NODE_ID=1",
            "--env",
            "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw",
            "kt",
        ])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn();
    let _broker = Container::ready(started.expect("podman runs"));

    let server = format!("localhost:{}", ports[0]);
    let exec = |words: &[&str]| podman.run(&[&["exec", "broker"], words].concat());
    exec(&[
        "/opt/kafka/bin/kafka-topics.sh",
        "--bootstrap-server",
        &server,
        "--create",
        "--topic",
        "orders",
    ]);
    assert_eq!(
        exec(&["kafka-topics", "--bootstrap-server", &server, "--list"]),
        "orders\n"
    );
    let port = ports[0];
    let checks = format!("cub kafka-ready -b {server} 1 20 && nc -z localhost {port} && : < /dev/tcp/localhost/{port}");
    exec(&["sh", "-c", &checks]);
    exec(&[
        "/__cacert_entrypoint.sh",
        "timeout",
        "5",
        "nc",
        "-z",
        "localhost",
        &port.to_string(),
    ]);
    assert_eq!(exec(&["pgrep", "-f", "kafka.Kafka"]), "1\n");
    exec(&[
        "/opt/bitnami/kafka/bin/kafka-topics.sh",
        "--bootstrap-server",
        &server,
        "--list",
    ]);
    assert_eq!(exec(&["id", "-un"]), "appuser\n");
    exec(&[
        "bash",
        "-c",
        include_str!("../../../../src/support/image/test-zookeeper"),
    ]);
    podman.run(&["stop", "broker"]);
}
