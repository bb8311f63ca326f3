//! What a cluster that has just started does otherwise than its user may think.

use kt_broker::Cluster;

use super::options::parse_topic;
use crate::server;

/// Logs the settings without effect, and those of the `--topic` options that are not replicated.
pub fn log(cluster: &Cluster, topics: &[String]) {
    server::log_ignored_configs(cluster);

    let node = cluster.node();
    let image = node.image();
    let wanted = image.brokers.len().min(3);
    if wanted < 2 || node.config().is_set("default.replication.factor") {
        return;
    }
    let asked = topics.iter().filter_map(|word| parse_topic(word).ok());
    for topic in asked.filter(|topic| topic.replication_factor < 0) {
        let name = &topic.name;
        let partitions = image.topic(name).map_or(&[][..], |topic| &topic.partitions);
        if partitions.first().is_some_and(|p| p.replicas.len() == 1) {
            let count = partitions.len();
            tracing::warn!(
                "topic {name} has one replica, so a partition is offline while its broker is down; \
                 --topic {name}:{count}:{wanted} gives it {wanted} replicas"
            );
        }
    }
}
