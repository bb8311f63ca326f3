//! The lines of Kafka's log that scripts and container tools wait for.

use crate::{CliResult, Ui};
use kt_broker::Cluster;

/// Logs to stdout that the node has started. Node 1 writes `[KafkaRaftServer nodeId=1] Kafka Server started`.
pub fn log_start(ui: &mut Ui, cluster: &Cluster) -> CliResult {
    let node = cluster.node();
    let id = node.id();
    if node.roles().is_broker {
        ui.log_to_stdout(
            &format!(
                "[BrokerLifecycleManager id={id}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING."
            ),
            "org.apache.kafka.server.BrokerLifecycleManager",
        )?;
    }
    if node.config().is_set("zookeeper.connect") {
        // Scripts that still set this wait for the line that Kafka logged in ZooKeeper mode.
        ui.log_to_stdout(&format!("[KafkaServer id={id}] started"), "kafka.server.KafkaServer")?;
        // This one is ZooKeeper's. Testcontainers for Rust connects to the broker as soon as it appears.
        ui.log_to_stdout(
            "Creating new log file: none, the metadata is in KRaft",
            "kafka.server.KafkaServer",
        )?;
    }
    ui.log_to_stdout(
        &format!("[KafkaRaftServer nodeId={id}] Kafka Server started"),
        "kafka.server.KafkaRaftServer",
    )
}

/// Testcontainers for Rust changes `advertised.listeners` of the running broker, and then waits for a line that the
/// controller logged some seconds after its start. Here that line comes once clients get the new address.
pub(super) async fn log_new_address(ui: &mut Ui, cluster: &Cluster) -> CliResult {
    let node = cluster.node();
    if !node.config().is_set("zookeeper.connect") {
        return Ok(());
    }

    let endpoints = || {
        node.image()
            .brokers
            .get(&node.id())
            .map(|broker| broker.end_points.clone())
    };
    let first = endpoints();
    let mut metadata = node.quorum().watch();
    while endpoints() == first && metadata.changed().await.is_ok() {}

    ui.log_to_stdout(
        "Checking need to trigger auto leader balancing",
        "kafka.controller.KafkaController",
    )?;
    ui.flush()
}
