//! Runs Kafka's scripts by name: `kt` through symbolic links, or Kafka's own classes in one JVM
//! (tests/kafka/ToolServer.java).

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::process::Process;
use super::{Outcome, kafka, kt, tests_dir};

/// The time limit for a run of a tool.
pub const LIMIT: Duration = Duration::from_secs(180);

/// The scripts that scenarios can run, with the classes that Kafka's scripts start. `kt` does not have them all.
pub const SCRIPTS: &[(&str, &str)] = &[
    (
        "kafka-replica-verification.sh",
        "org.apache.kafka.tools.ReplicaVerificationTool",
    ),
    (
        "kafka-streams-application-reset.sh",
        "org.apache.kafka.tools.StreamsResetter",
    ),
    (
        "kafka-broker-api-versions.sh",
        "org.apache.kafka.tools.BrokerApiVersionsCommand",
    ),
    ("kafka-cluster.sh", "org.apache.kafka.tools.ClusterTool"),
    ("kafka-configs.sh", "org.apache.kafka.tools.ConfigCommand"),
    (
        "connect-internal-topics.sh",
        "org.apache.kafka.tools.ConnectInternalTopics",
    ),
    (
        "kafka-console-consumer.sh",
        "org.apache.kafka.tools.consumer.ConsoleConsumer",
    ),
    ("kafka-console-producer.sh", "org.apache.kafka.tools.ConsoleProducer"),
    (
        "kafka-consumer-groups.sh",
        "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    ),
    (
        "kafka-consumer-perf-test.sh",
        "org.apache.kafka.tools.ConsumerPerformance",
    ),
    ("kafka-delete-records.sh", "org.apache.kafka.tools.DeleteRecordsCommand"),
    ("kafka-dump-log.sh", "org.apache.kafka.tools.DumpLogSegments"),
    ("kafka-get-offsets.sh", "org.apache.kafka.tools.GetOffsetShell"),
    ("kafka-groups.sh", "org.apache.kafka.tools.GroupsCommand"),
    ("kafka-log-dirs.sh", "org.apache.kafka.tools.LogDirsCommand"),
    ("kafka-e2e-latency.sh", "org.apache.kafka.tools.EndToEndLatency"),
    (
        "kafka-producer-perf-test.sh",
        "org.apache.kafka.tools.ProducerPerformance",
    ),
    (
        "kafka-reassign-partitions.sh",
        "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    ),
    ("kafka-topics.sh", "org.apache.kafka.tools.TopicCommand"),
    (
        "kafka-verifiable-consumer.sh",
        "org.apache.kafka.tools.VerifiableConsumer",
    ),
    (
        "kafka-verifiable-producer.sh",
        "org.apache.kafka.tools.VerifiableProducer",
    ),
    (
        "kafka-verifiable-share-consumer.sh",
        "org.apache.kafka.tools.VerifiableShareConsumer",
    ),
    (
        "kafka-share-consumer-perf-test.sh",
        "org.apache.kafka.tools.ShareConsumerPerformance",
    ),
    ("kafka-acls.sh", "org.apache.kafka.tools.AclCommand"),
    (
        "kafka-leader-election.sh",
        "org.apache.kafka.tools.LeaderElectionCommand",
    ),
    ("kafka-client-metrics.sh", "org.apache.kafka.tools.ClientMetricsCommand"),
    (
        "kafka-console-share-consumer.sh",
        "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    ),
    (
        "kafka-delegation-tokens.sh",
        "org.apache.kafka.tools.DelegationTokenCommand",
    ),
    ("kafka-features.sh", "org.apache.kafka.tools.FeatureCommand"),
    (
        "kafka-metadata-quorum.sh",
        "org.apache.kafka.tools.MetadataQuorumCommand",
    ),
    ("kafka-metadata-shell.sh", "org.apache.kafka.shell.MetadataShell"),
    (
        "kafka-share-groups.sh",
        "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    ),
    (
        "kafka-streams-groups.sh",
        "org.apache.kafka.tools.streams.StreamsGroupCommand",
    ),
    ("kafka-transactions.sh", "org.apache.kafka.tools.TransactionsCommand"),
    ("kafka-storage.sh", "kafka.tools.StorageTool"),
];

/// Tools that make the JVM exit and run its shutdown hooks, so the tool server cannot run them.
const OWN_PROCESS: [&str; 5] = [
    "kafka-cluster.sh",
    "kafka-metadata-shell.sh",
    "kafka-verifiable-consumer.sh",
    "kafka-verifiable-producer.sh",
    "kafka-verifiable-share-consumer.sh",
];

/// The tools that run Kafka's scripts in a working directory.
#[derive(Debug)]
pub enum Tools {
    Kt { links: tempfile::TempDir, cwd: PathBuf },
    Kafka(ToolServer),
}

impl Tools {
    /// `kt` under the scripts' names.
    pub fn kt(cwd: &Path) -> Self {
        let links = tempfile::tempdir().expect("a temp dir");
        for (script, _) in SCRIPTS {
            symlink(kt(), links.path().join(script)).expect("a link in a fresh directory");
        }
        Self::Kt {
            links,
            cwd: cwd.to_owned(),
        }
    }

    /// Kafka's own tools.
    pub fn kafka(cwd: &Path) -> Self {
        Self::Kafka(ToolServer::start(cwd))
    }

    pub fn start(&self, script: &str, argv: &[String], stdin: &[u8]) -> Running {
        match self {
            Self::Kt { cwd, .. } if script.ends_with(".java") => {
                Running::Process(Process::start(&mut own_process(cwd, script, argv), stdin))
            }
            Self::Kt { links, cwd } => {
                let mut command = Command::new(links.path().join(script));
                command
                    .args(argv)
                    .current_dir(cwd)
                    .env_clear()
                    .env("PATH", "/usr/bin:/bin")
                    .env("LANG", "C.UTF-8")
                    .env("TZ", "UTC")
                    .env("HOME", links.path());
                Running::Process(Process::start(&mut command, stdin))
            }
            Self::Kafka(server) if OWN_PROCESS.contains(&script) || script.ends_with(".java") => {
                Running::Process(Process::start(&mut own_process(&server.cwd, script, argv), stdin))
            }
            Self::Kafka(server) => Running::InServer(server.run(script, argv, stdin)),
        }
    }

    pub fn run(&self, script: &str, argv: &[String], stdin: &[u8]) -> Outcome {
        self.start(script, argv, stdin).wait()
    }
}

/// A running tool.
#[derive(Debug)]
pub enum Running {
    Process(Process),
    InServer(TcpStream),
}

impl Running {
    pub fn wait(self) -> Outcome {
        match self {
            Self::Process(process) => process.wait(LIMIT),
            Self::InServer(socket) => read_outcome(&socket),
        }
    }

    /// Stops the tool as SIGTERM does, and waits for it.
    pub fn terminate(self) -> Outcome {
        match &self {
            // Wine turns this into Ctrl-C, and has nothing like SIGTERM.
            Self::Process(process) if super::is_wine() => process.signal(libc::SIGINT),
            Self::Process(process) => process.signal(libc::SIGTERM),
            Self::InServer(socket) => (&*socket).write_all(b"TERM\n").expect("a tool server that listens"),
        }
        self.wait()
    }
}

fn read_outcome(socket: &TcpStream) -> Outcome {
    socket.set_read_timeout(Some(LIMIT)).expect("a limit above zero");
    let mut line = String::new();
    if BufReader::new(socket).read_line(&mut line).is_err() {
        return Outcome {
            exit: -1,
            ..Outcome::default()
        };
    }
    let reply: Value = serde_json::from_str(&line).expect("a line of JSON from the tool server");
    let bytes = |side: &str| {
        BASE64_STANDARD
            .decode(reply[side].as_str().unwrap_or_default())
            .unwrap_or_default()
    };
    Outcome {
        exit: reply["exit"].as_i64().and_then(|n| i32::try_from(n).ok()).unwrap_or(-1),
        stdout: bytes("stdout"),
        stderr: bytes("stderr"),
    }
}

/// The JVM that runs Kafka's tools. It exits when its standard input closes, so it never outlives its owner.
#[derive(Debug)]
pub struct ToolServer {
    child: Child,
    port: u16,
    cwd: PathBuf,
}

/// A `java` command that lacks the class path and the class.
fn java(cwd: &Path) -> Command {
    let config = tests_dir("kafka").join("log4j2.properties");
    let mut command = Command::new("java");
    command
        .args(["-Xmx768M", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"])
        .args(["-XX:-UsePerfData", "-Dfile.encoding=UTF-8", "-Duser.timezone=UTC"])
        .arg(format!("-Dlog4j2.configurationFile=file:{}", config.display()))
        .current_dir(cwd)
        .env_remove("COLUMNS");
    command
}

/// A `java` command that runs a program of tests/kafka with Kafka's jars.
pub fn java_file(cwd: &Path, file: &str) -> Command {
    let mut command = java(cwd);
    let archive = kafka::jars().join("classes.jsa");
    if archive.exists() {
        command.arg(format!("-XX:SharedArchiveFile={}", archive.display()));
    }
    let mut class_path = kafka::jars().join("*").into_os_string();
    class_path.push(":");
    class_path.push(kafka::classes(file));
    command.arg("-cp").arg(class_path).arg(file.trim_end_matches(".java"));
    command
}

/// A command that runs one of Kafka's tools or a program of tests/kafka in a JVM of its own.
fn own_process(cwd: &Path, script: &str, argv: &[String]) -> Command {
    let mut command = if script.ends_with(".java") {
        java_file(cwd, script)
    } else {
        // No CDS archive: with one, the verifiable clients write the fields of their JSON in another order.
        let mut command = java(cwd);
        command.arg("-cp").arg(kafka::jars().join("*")).arg(class_of(script));
        command
    };
    command.args(argv);
    command
}

/// Runs a program of tests/kafka with Kafka's jars.
pub fn java_program(cwd: &Path, file: &str, argv: &[&str]) -> Outcome {
    let mut command = java_file(cwd, file);
    command.args(argv);
    Process::start(&mut command, b"").wait(Duration::from_secs(300))
}

/// The main class of a script.
pub fn class_of(script: &str) -> &'static str {
    SCRIPTS
        .iter()
        .find(|(name, _)| *name == script)
        .unwrap_or_else(|| panic!("no class is known for {script}"))
        .1
}

impl ToolServer {
    pub fn start(cwd: &Path) -> Self {
        let mut child = java_file(cwd, "ToolServer.java")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("java");
        let out = child.stdout.take().expect("a pipe was asked for");
        let mut line = String::new();
        BufReader::new(out)
            .read_line(&mut line)
            .expect("the tool server's first line");
        let port = line
            .trim()
            .strip_prefix("port=")
            .and_then(|port| port.parse().ok())
            .unwrap_or_else(|| panic!("unexpected first line of the tool server: {line:?}"));
        let cwd = cwd.to_owned();
        Self { child, port, cwd }
    }

    fn run(&self, script: &str, argv: &[String], stdin: &[u8]) -> TcpStream {
        let class = class_of(script);
        let request = json!({"class": class, "argv": argv, "stdin": BASE64_STANDARD.encode(stdin)});
        let socket = TcpStream::connect(("127.0.0.1", self.port)).expect("a tool server that listens");
        (&socket)
            .write_all(format!("{request}\n").as_bytes())
            .expect("a tool server that reads");
        socket
    }
}

impl Drop for ToolServer {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
