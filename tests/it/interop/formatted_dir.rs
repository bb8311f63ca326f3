//! Directories formatted with `kt storage format`: both `kt` and Apache Kafka start with the users and feature levels
//! given then.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kt_formats::wire::messages::{ApiVersionsRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;

use crate::support::broker::Broker;
use crate::support::kafka::Kafka;
use crate::support::process::run_kt;
use crate::support::wire::{Wire, wait_for_leader};
use crate::support::{copy_dir, free_ports, rdkafka as client};

const CLUSTER: &str = "kt-formatted-cluster-0";
/// Chosen to differ from the defaults: no consumer groups, and no streams groups before 4.2.
const OPTIONS: [&str; 7] = [
    "--standalone",
    "--release-version",
    "4.1",
    "--feature",
    "group.version=0",
    "--add-scram",
    "SCRAM-SHA-256=[name=alice,password=alice-secret]",
];
const LEVELS: [(&str, i16); 4] = [
    ("eligible.leader.replicas.version", 1),
    ("kraft.version", 1),
    ("metadata.version", 27),
    ("transaction.version", 2),
];

/// Writes the server.properties of a node with a dynamic quorum. The last listener is the controller's.
fn properties(dir: &Path, data: &Path, listeners: &str, ports: &[u16]) -> PathBuf {
    let controller = ports.last().expect("a port for the controller");
    let text = format!(
        "process.roles=broker,controller\nnode.id=1\nlisteners={listeners}\ncontroller.listener.names=CONTROLLER\n\
         listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT\n\
         controller.quorum.bootstrap.servers=127.0.0.1:{controller}\nlog.dirs={}\n\
         sasl.enabled.mechanisms=SCRAM-SHA-256\nmetadata.log.max.record.bytes.between.snapshots=500\n",
        data.display()
    );
    let file = dir.join("server.properties");
    fs::write(&file, text).expect("a file in a temp dir");
    file
}

fn storage(command: &str, file: &Path, options: &[&str]) -> String {
    let file = file.to_str().expect("a temp dir in UTF-8");
    let done = run_kt(&[&["storage", command, "--config", file], options].concat(), b"");
    assert_eq!(done.exit, 0, "{}{}", done.out(), done.err());
    done.out()
}

fn levels(bootstrap: &str) -> BTreeMap<String, i16> {
    let request = ApiVersionsRequest::default()
        .with_client_software_name(StrBytes::from_static_str("kt-it"))
        .with_client_software_version(StrBytes::from_static_str("1"));
    let features = Wire::connect(bootstrap).call(&request, 4).finalized_features;
    features
        .iter()
        .map(|f| (f.name.to_string(), f.max_version_level))
        .collect()
}

fn expected() -> BTreeMap<String, i16> {
    LEVELS.map(|(name, level)| (name.to_owned(), level)).into()
}

#[test]
fn kt_broker_starts_with_the_users_and_levels_of_a_formatted_directory() {
    let work = tempfile::tempdir().expect("a temp dir");
    let data = work.path().join("data");
    let ports = free_ports(3);
    let (plain, sasl, controller) = (ports[0], ports[1], ports[2]);
    let listeners =
        format!("PLAINTEXT://127.0.0.1:{plain},SASL_PLAINTEXT://127.0.0.1:{sasl},CONTROLLER://127.0.0.1:{controller}");
    let file = properties(work.path(), &data, &listeners, &ports);
    storage(
        "format",
        &file,
        &[&["--cluster-id", CLUSTER], OPTIONS.as_slice()].concat(),
    );
    let info = storage("info", &file, &[]);
    assert!(
        info.contains(&format!("cluster.id={CLUSTER}")) && info.contains("node.id=1"),
        "{info}"
    );

    let list = |password: &str| {
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=\
             org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" \
             password=\"{password}\";\n"
        );
        let client = work.path().join("client.properties");
        fs::write(&client, text).expect("a file in a temp dir");
        let server = format!("127.0.0.1:{sasl}");
        let config = client.to_str().expect("a temp dir in UTF-8");
        run_kt(
            &[
                "topics",
                "--list",
                "--bootstrap-server",
                &server,
                "--command-config",
                config,
            ],
            b"",
        )
    };
    // The second time, the levels and users come from a snapshot of the metadata.
    for topic in ["first", "second"] {
        let broker = Broker::from_properties(&file).expect("kt on the formatted directory");
        assert_eq!(levels(broker.bootstrap()), expected(), "{topic}");
        client::create_topic(broker.bootstrap(), topic, 9);
        let listed = list("alice-secret");
        assert!(listed.out().contains(topic), "{}{}", listed.out(), listed.err());
        assert_eq!(list("other").exit, 1);
        assert_eq!(broker.stop(), Some(0));
    }
    let snapshots = fs::read_dir(data.join("__cluster_metadata-0")).expect("the metadata log");
    let names = snapshots.filter_map(|f| f.ok()?.file_name().into_string().ok());
    assert!(
        names.filter(|n| n.ends_with(".checkpoint")).count() > 1,
        "no snapshot was made"
    );
}

/// The directory moves from `kt` to Kafka, to `kt` and back to Kafka.
#[kt_needs::java]
#[test]
fn kafka_starts_with_the_users_and_levels_of_a_formatted_directory() {
    let work = tempfile::tempdir().expect("a temp dir");
    let data = work.path().join("data");
    let ports = free_ports(2);
    let listeners = format!("PLAINTEXT://127.0.0.1:{},CONTROLLER://127.0.0.1:{}", ports[0], ports[1]);
    let file = properties(work.path(), &data, &listeners, &ports);
    storage(
        "format",
        &file,
        &[&["--cluster-id", CLUSTER], OPTIONS.as_slice()].concat(),
    );

    let settings = [
        "controller.quorum.voters=".to_owned(),
        format!("controller.quorum.bootstrap.servers=127.0.0.1:{}", ports[1]),
    ];
    let check = |bootstrap: &str, topics: &[&str]| {
        assert_eq!(levels(bootstrap), expected());
        let users = run_kt(
            &[
                "configs",
                "--bootstrap-server",
                bootstrap,
                "--describe",
                "--entity-type",
                "users",
            ],
            b"",
        );
        assert!(
            users.out().contains("'alice' are SCRAM-SHA-256="),
            "{}{}",
            users.out(),
            users.err()
        );
        let listed = run_kt(&["topics", "--bootstrap-server", bootstrap, "--list"], b"");
        assert_eq!(listed.out().lines().collect::<Vec<_>>(), topics);
    };
    let kafka = Kafka::on_ports(&data, &ports, &settings);
    client::create_topic(&kafka.brokers[0], "kafkas", 3);
    wait_for_leader(&mut Wire::connect(&kafka.brokers[0]), &TopicName("kafkas".into()));
    check(&kafka.brokers[0], &["kafkas"]);
    kafka.stop_nodes();
    copy_dir(&kafka.data_dir(1), &data);
    drop(kafka);

    let kt =
        Broker::on(&data, &[("metadata.log.max.record.bytes.between.snapshots", "500")]).expect("kt on Kafka's data");
    client::create_topic(kt.bootstrap(), "kts", 9);
    check(kt.bootstrap(), &["kafkas", "kts"]);
    assert_eq!(kt.stop(), Some(0));

    let kafka = Kafka::on_ports(&data, &ports, &settings);
    check(&kafka.brokers[0], &["kafkas", "kts"]);
}
