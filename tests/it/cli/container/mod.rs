//! Starts brokers as the container image does: `KAFKA_*` variables, as in published compose files, become a
//! server.properties. Ports and hosts are those of this machine.

mod image;
mod other_images;
#[cfg(feature = "schemas")]
mod services;

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::support::process::run_kt;
use crate::support::{free_ports, kt};

/// A broker started as the scripts in `src/support/image` start it. Killed when dropped.
struct Container {
    child: Child,
    log: Vec<String>,
}

impl Drop for Container {
    fn drop(&mut self) {
        // Both fail if the broker has ended.
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

/// Runs `kt` with nothing but these variables.
fn kt_in(variables: &[(String, String)], words: &[&str]) -> Command {
    let mut command = Command::new(kt());
    command.args(words).env_clear().envs(variables.iter().cloned());
    command
}

impl Container {
    /// Starts a broker with `variables`, one `NAME=VALUE` a line, and files in `dir`. Returns before it is ready.
    fn launch(dir: &Path, variables: &str) -> Child {
        let pair = |line: &str| line.trim().split_once('=').map(|(k, v)| (k.to_owned(), v.to_owned()));
        let variables: Vec<_> = variables.lines().filter_map(pair).collect();
        let path = |name: &str| dir.join(name).to_str().expect("a temp dir in UTF-8").to_owned();
        let (config, mounted, data) = (path("kafka.properties"), path("mounted.properties"), path("data"));
        let run = |words: &[&str]| {
            let done = kt_in(&variables, words).output().expect("kt runs");
            let text = String::from_utf8_lossy(&done.stderr);
            assert!(done.status.success(), "{words:?}: {text}");
            String::from_utf8_lossy(&done.stdout).into_owned()
        };
        run(&["container-config", &config, "--mounted", &mounted, "--data-dir", &data]);

        let options = run(&[
            "container-config",
            &config,
            "--mounted",
            &mounted,
            "--print-format-options",
        ]);
        if !options.is_empty() {
            let mut words = vec!["storage", "format", "--config", &config];
            words.extend(options.lines());
            run(&words);
        }

        let mut server = kt_in(&variables, &["server-start", &config]);
        server
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("kt runs")
    }

    /// Waits for the log line by which scripts recognize a started broker.
    fn ready(mut child: Child) -> Self {
        let out = child.stdout.take().expect("a pipe was asked for");
        let mut log = Vec::new();
        for line in BufReader::new(out).lines() {
            log.push(line.expect("UTF-8"));
            if log[log.len() - 1].contains("Kafka Server started (kafka.server.KafkaRaftServer)") {
                return Self { child, log };
            }
        }
        panic!("the broker ended: {log:?}");
    }

    fn start(dir: &Path, variables: &str) -> Self {
        Self::ready(Self::launch(dir, variables))
    }
}

/// Creates a topic and expects to see it.
fn assert_serves(servers: &str, more: &[&str]) {
    for action in [&["--create", "--topic", "orders"][..], &["--list"]] {
        let words = [&["topics", "--bootstrap-server", servers], action, more].concat();
        let done = run_kt(&words, b"");
        assert_eq!(done.exit, 0, "{}", done.err());
        assert!(done.out().contains("orders"), "{}", done.out());
    }
}

/// The variables of published compose files, and the port of the listener for clients on the host.
fn published() -> [(&'static str, String, u16); 5] {
    let p = free_ports(15);
    [
        (
            "Apache's example for one node",
            format!(
                "KAFKA_NODE_ID=1
                 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
                 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT_HOST://localhost:{0},PLAINTEXT://localhost:{1}
                 KAFKA_PROCESS_ROLES=broker,controller
                 KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{2}
                 KAFKA_LISTENERS=CONTROLLER://:{2},PLAINTEXT_HOST://:{0},PLAINTEXT://:{1}
                 KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT
                 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                 CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
                 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1",
                p[0], p[1], p[2]
            ),
            p[0],
        ),
        (
            "Docker's guide, without a cluster id",
            format!(
                "KAFKA_LISTENERS=CONTROLLER://localhost:{0},HOST://0.0.0.0:{1},DOCKER://0.0.0.0:{2}
                 KAFKA_ADVERTISED_LISTENERS=HOST://localhost:{1},DOCKER://localhost:{2}
                 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,DOCKER:PLAINTEXT,HOST:PLAINTEXT
                 KAFKA_NODE_ID=1
                 KAFKA_PROCESS_ROLES=broker,controller
                 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                 KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{0}
                 KAFKA_INTER_BROKER_LISTENER_NAME=DOCKER",
                p[3], p[4], p[5]
            ),
            p[4],
        ),
        (
            "Confluent's all-in-one, with settings for the JVM and of both times",
            format!(
                "KAFKA_BROKER_ID=1
                 KAFKA_NODE_ID=1
                 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
                 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{0},PLAINTEXT_HOST://localhost:{1}
                 KAFKA_JMX_PORT=9101
                 KAFKA_JMX_HOSTNAME=localhost
                 KAFKA_PROCESS_ROLES=broker,controller
                 KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{2}
                 KAFKA_LISTENERS=PLAINTEXT://localhost:{0},CONTROLLER://localhost:{2},PLAINTEXT_HOST://0.0.0.0:{1}
                 KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT
                 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                 CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk",
                p[6], p[7], p[8]
            ),
            p[7],
        ),
        (
            "Sentry, for ZooKeeper",
            format!(
                "KAFKA_ZOOKEEPER_CONNECT=127.0.0.1:1
                 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{0}
                 KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
                 KAFKA_MESSAGE_MAX_BYTES=50000000
                 KAFKA_MAX_REQUEST_SIZE=50000000
                 KAFKA_LOG4J_ROOT_LOGLEVEL=WARN",
                p[9]
            ),
            p[9],
        ),
        (
            "OpenTelemetry's demo, with a Java agent",
            format!(
                "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:{0},CONTROLLER://0.0.0.0:{1}
                 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{0}
                 KAFKA_CONTROLLER_QUORUM_VOTERS=1@0.0.0.0:{1}
                 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
                 KAFKA_PROCESS_ROLES=controller,broker
                 KAFKA_NODE_ID=1
                 KAFKA_METADATA_LOG_SEGMENT_MS=15000
                 KAFKA_METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS=2800
                 KAFKA_OPTS=-javaagent:/tmp/agent.jar -Dotel.jmx.target.system=kafka-broker
                 CLUSTER_ID=ckjPoprWQzOf0-FuNkGfFQ",
                p[12], p[13]
            ),
            p[12],
        ),
    ]
}

#[test]
fn published_settings_start_a_broker() {
    for (whose, variables, port) in published() {
        println!("{whose}");
        let dir = tempfile::tempdir().expect("a temp dir");
        let broker = Container::start(dir.path(), &variables);
        assert_serves(&format!("localhost:{port}"), &[]);
        // The lines that Testcontainers waits for.
        let has = |text: &str| broker.log.iter().any(|line| line.contains(text));
        assert!(has("Transitioning from RECOVERY to RUNNING"), "{:?}", broker.log);
        assert_eq!(
            has("[KafkaServer id=1] started"),
            variables.contains("ZOOKEEPER"),
            "{:?}",
            broker.log
        );
    }
}

#[test]
fn three_containers_are_one_cluster() {
    let ports = free_ports(6);
    let (brokers, controllers) = ports.split_at(3);
    let voters: Vec<String> = (1..)
        .zip(controllers)
        .map(|(id, port)| format!("{id}@localhost:{port}"))
        .collect();
    let dirs: Vec<_> = ports[..3]
        .iter()
        .map(|_| tempfile::tempdir().expect("a temp dir"))
        .collect();
    let launch = |at: usize| {
        let variables = format!(
            "KAFKA_NODE_ID={}
             KAFKA_PROCESS_ROLES=broker,controller
             KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
             KAFKA_CONTROLLER_QUORUM_VOTERS={}
             KAFKA_LISTENERS=PLAINTEXT://:{broker},CONTROLLER://:{}
             KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{broker}
             KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
             CLUSTER_ID=4L6g3nShT-eMCtK--X86sw",
            at + 1,
            voters.join(","),
            controllers[at],
            broker = brokers[at],
        );
        Container::launch(dirs[at].path(), &variables)
    };
    let launched: Vec<Child> = (0..3).map(launch).collect();
    let _running: Vec<Container> = launched.into_iter().map(Container::ready).collect();
    assert_serves(&format!("localhost:{}", brokers[1]), &[]);
    let described = run_kt(
        &[
            "cluster",
            "cluster-id",
            "--bootstrap-server",
            &format!("localhost:{}", brokers[2]),
        ],
        b"",
    );
    assert_eq!(
        described.out(),
        "Cluster ID: 4L6g3nShT-eMCtK--X86sw\n",
        "{}",
        described.err()
    );
}

#[test]
fn a_mounted_file_and_a_file_of_login_modules_apply() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let port = free_ports(1)[0];
    let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).expect("a file in a temp dir");
    write(
        "mounted.properties",
        &format!(
            "listeners=SASL_PLAINTEXT://localhost:{port}\ninter.broker.listener.name=SASL_PLAINTEXT\n\
             sasl.mechanism.inter.broker.protocol=PLAIN\nsasl.enabled.mechanisms=GSSAPI\n"
        ),
    );
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    write(
        "jaas.conf",
        &format!("KafkaServer {{\n  {module}\n  username=\"admin\"\n  password=\"a\"\n  user_alice=\"secret\";\n}};\n"),
    );
    write(
        "client.properties",
        &format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
             sasl.jaas.config={module} username=\"alice\" password=\"secret\";\n"
        ),
    );
    let jaas = dir.path().join("jaas.conf");
    let variables = format!(
        "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN\nKAFKA_OPTS=-Djava.security.auth.login.config={}",
        jaas.display()
    );
    let _broker = Container::start(dir.path(), &variables);
    let client = dir.path().join("client.properties");
    let client = client.to_str().expect("a temp dir in UTF-8");
    assert_serves(&format!("localhost:{port}"), &["--command-config", client]);
}
