//! Where a test cluster acts differently from what its user may expect.

use std::collections::BTreeSet;

use kt_broker::Cluster;
use kt_broker::NewTopic;
use kt_broker::config::topic::TopicConfig;
use kt_broker::config::{BrokerConfig, TOPIC_CONFIGS, Value};
use kt_broker::metadata::image::{MetadataImage, config_resource};

use super::options::{Args, parse_topic};
use crate::args::argv;
use crate::server;

/// Logs the settings without effect, and those of the `--topic` options that were not obeyed or are not replicated.
pub fn log(cluster: &Cluster, topics: &[String]) {
    server::log_ignored_configs(cluster);

    let node = cluster.node();
    let image = node.image();
    let asked = Vec::from_iter(topics.iter().filter_map(|word| parse_topic(word).ok()));
    for topic in &asked {
        log_differences(&image, &node.config(), topic);
    }

    let wanted = image.brokers.len().min(3);
    if wanted < 2 || node.config().is_set("default.replication.factor") {
        return;
    }
    for topic in asked.iter().filter(|topic| topic.replication_factor < 0) {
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

/// `--topic` leaves a topic as it is if the data directory has it.
fn log_differences(image: &MetadataImage, broker: &BrokerConfig, asked: &NewTopic) {
    let name = &asked.name;
    let Some(topic) = image.topic(name) else { return };

    let mut differences = Vec::new();
    let mut command = vec!["topics".to_owned(), "alter".to_owned(), name.clone()];

    let partitions = topic.partitions.len();
    let asked_partitions = usize::try_from(asked.partitions).unwrap_or(partitions);
    if asked_partitions != partitions {
        differences.push(format!("partitions: {partitions}, not {asked_partitions}"));
        command.extend(["--partitions".to_owned(), asked_partitions.to_string()]);
    }

    let replicas = topic.partitions.first().map_or(0, |partition| partition.replicas.len());
    let asked_replicas = usize::try_from(asked.replication_factor).unwrap_or(replicas);
    if asked_replicas != replicas {
        differences.push(format!("replication factor: {replicas}, not {asked_replicas}"));
        command.extend(["--replication-factor".to_owned(), asked_replicas.to_string()]);
    }

    let config = TopicConfig {
        broker,
        topic: image.config(config_resource::TOPIC, name),
    };
    for (key, value) in asked
        .configs
        .iter()
        .filter(|(key, value)| !has_value(config, key, value))
    {
        let present = config.topic.and_then(|configs| configs.get(key));
        let present = present.map_or("the default", String::as_str);
        differences.push(format!("{key}: {present}, not {value}"));
        command.extend(["--config".to_owned(), format!("{key}={value}")]);
    }

    if differences.is_empty() {
        return;
    }
    let remedy = match asked_partitions < partitions {
        true => "for fewer partitions, delete the topic with its records, and start again".to_owned(),
        false => format!("to change it, run: {}", argv::for_shell(&command)),
    };
    tracing::warn!(
        "warning: topic {name} exists and differs from --topic ({}); {remedy}",
        differences.join("; ")
    );
}

/// Compares values, not their spelling. A default counts, too.
fn has_value(config: TopicConfig<'_>, name: &str, text: &str) -> bool {
    let Some(key) = TOPIC_CONFIGS.get(name) else {
        let present = config.topic.and_then(|configs| configs.get(name));
        return present.is_some_and(|present| present == text);
    };

    match (config.value_of(key), key.parse(Some(text))) {
        (Value::List(present), Ok(Value::List(asked))) => BTreeSet::from_iter(present) == BTreeSet::from_iter(asked),
        (present, asked) => asked.is_ok_and(|asked| asked == present),
    }
}

/// Apache Kafka refuses to advertise 0.0.0.0. This broker advertises localhost instead.
pub fn log_wildcard_host(args: &Args) {
    // The addresses that are printed are those for clients, and do not show this.
    if args.listens_everywhere() {
        tracing::warn!(
            "note: the broker and its services listen on all interfaces ({})",
            args.host()
        );
    }

    if args.lacks_advertised_host() {
        tracing::warn!(
            "warning: the broker advertises localhost, so a client in a container or on \
             another machine will connect to itself; give the name that it uses with --advertise HOST"
        );
    }
}

/// A client that gives up on an error passes its tests here, and crashes at its first start on Kafka.
pub fn log_instant_topics(cluster: &Cluster) {
    const MAX_NAMES: usize = 10;

    let topics = cluster.instant_topics();
    if topics.is_empty() {
        return;
    }

    let mut names = topics[..topics.len().min(MAX_NAMES)].join(", ");
    if topics.len() > MAX_NAMES {
        names += &format!(" and {} more", topics.len() - MAX_NAMES);
    }
    tracing::warn!(
        "note: created automatically for a client: {names}; Apache Kafka would first respond with an error, and so does \
         --kafka-auto-create"
    );
}
