//! The lines of Kafka's log that scripts and container tools wait for.

use crate::{CliResult, Ui};
use kt_broker::Cluster;

/// Logs to stdout that the node has started. Node 1 writes `[KafkaRaftServer nodeId=1] Kafka Server started`.
pub fn log(ui: &mut Ui, cluster: &Cluster) -> CliResult {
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
    }
    ui.log_to_stdout(
        &format!("[KafkaRaftServer nodeId={id}] Kafka Server started"),
        "kafka.server.KafkaRaftServer",
    )
}
