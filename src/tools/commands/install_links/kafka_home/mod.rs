//! The `config` directory of `kt install-links --kafka-home`, with the file names that courses use.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use kt_frame::CliResult;
use kt_java::output::Release;

const WITHOUT_ZOOKEEPER: (u8, u8) = (4, 0);

const BROKER: &str = include_str!("broker.properties");
const COMBINED: &str = include_str!("combined.properties");
const CONTROLLER: &str = include_str!("controller.properties");
const TOPICS: &str = include_str!("topics.properties");
const WORKER: &str = include_str!("worker.properties");

/// Kafka 3's files list the voters. Kafka 4's leave that to `kafka-storage.sh format`.
const STATIC_QUORUM: &str = "controller.quorum.voters=1@localhost:9093\n";
const DYNAMIC_QUORUM: &str = "controller.quorum.bootstrap.servers=localhost:9093\n";

/// Lessons replace this line of Kafka 4's file.
const ADVERTISED: &str = "
# The addresses that clients and other nodes are told to use.
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
";

const CLIENT: &str = "# Settings for a client, as in --command-config.\nbootstrap.servers=localhost:9092\n";

const DISTRIBUTED_STATE: &str = "\
group.id=connect-cluster
config.storage.topic=connect-configs
config.storage.replication.factor=1
offset.storage.topic=connect-offsets
offset.storage.replication.factor=1
status.storage.topic=connect-status
status.storage.replication.factor=1
";

const FILE_SOURCE: &str = "\
# Writes each line of a file to a topic.
name=local-file-source
connector.class=FileStreamSource
file=test.txt
topic=connect-test
";

const FILE_SINK: &str = "\
# Appends each record of a topic to a file.
name=local-file-sink
connector.class=FileStreamSink
topics=connect-test
file=test.sink.txt
";

/// Those of Kafka 3 and 4 together, each with the parts of its text.
const FILES: &[(&str, &[&str])] = &[
    ("broker", &[BROKER, DYNAMIC_QUORUM, TOPICS]),
    ("connect-distributed", &[WORKER, DISTRIBUTED_STATE]),
    ("connect-file-sink", &[FILE_SINK]),
    ("connect-file-source", &[FILE_SOURCE]),
    (
        "connect-standalone",
        &[WORKER, "offset.storage.file.filename=/tmp/connect.offsets\n"],
    ),
    ("consumer", &[CLIENT, "group.id=test-consumer-group\n"]),
    ("controller", &[CONTROLLER, DYNAMIC_QUORUM, TOPICS]),
    ("kraft/broker", &[BROKER, STATIC_QUORUM, TOPICS]),
    ("kraft/controller", &[CONTROLLER, STATIC_QUORUM, TOPICS]),
    ("kraft/reconfig-server", &[COMBINED, DYNAMIC_QUORUM, TOPICS]),
    ("kraft/server", &[COMBINED, STATIC_QUORUM, TOPICS]),
    ("producer", &[CLIENT]),
    ("server", &[include_str!("server.properties")]),
    ("zookeeper", &[include_str!("zookeeper.properties")]),
];

/// Returns the number of new files. An existing one may have the user's changes, and stays.
pub fn write_config(dir: &Path, release: Option<Release>) -> CliResult<usize> {
    let mut files = FILES.to_vec();
    if release.map(Release::line) >= Some(WITHOUT_ZOOKEEPER) {
        files.retain(|(name, _)| !name.starts_with("kraft/") && !["server", "zookeeper"].contains(name));
        files.push(("server", &[COMBINED, DYNAMIC_QUORUM, ADVERTISED, TOPICS]));
    }

    let mut created = 0;
    for (name, parts) in files {
        let path = dir.join(format!("{name}.properties"));
        if path.symlink_metadata().is_err() {
            fs::create_dir_all(path.parent().unwrap_or(dir)).with_context(|| dir.display().to_string())?;
            fs::write(&path, parts.concat()).with_context(|| path.display().to_string())?;
            created += 1;
        }
    }
    Ok(created)
}
