//! The facts about a cluster that `kt status` gathers in addition to the stable public fields of a `Status`.
//!
//! The other modules of `status` fill in one [`Evidence`], and the rules in [`crate::findings`] read it to decide what
//! is wrong. A *degraded* partition has no leader, or has replicas that are out of sync.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use futures_util::future::join_all;
use kt_changes::configs::setting;
use kt_client::admin::{Admin, ConfigEntry, PartitionReassignment, TopicDescription, TopicPartitionInfo};
use kt_client::reach::Observer;
use kt_client::{ApiError, Bootstrap, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::topic_name::{GROUP_METADATA, TRANSACTION_STATE};
use kt_formats::wire::messages::ApiKey;

pub use super::hanging::OpenTransaction;
use super::transactions::Blocker;
use crate::broker_load::BrokerLoad;
use crate::lag::PartitionLag;

/// Since Kafka 3.7, a broker caps `min.insync.replicas` at the number of replicas. Such a broker is recognized by this
/// version of Produce.
const PRODUCE_VERSION_OF_KAFKA_3_7: i16 = 10;

#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Evidence {
    /// The cluster id that each bootstrap server reports. Empty if there is only one server.
    pub bootstrap_servers: Vec<BootstrapServer>,
    pub topics: BTreeMap<String, TopicFacts>,
    /// The topics on the brokers' disks, or in deny rules, that the user may not describe.
    pub(crate) hidden_topics: Vec<String>,
    /// The topics for which the request for `min.insync.replicas` failed.
    pub(crate) unread_min_isrs: Vec<String>,
    /// The partitions that lack a leader or an in-sync replica.
    pub degraded: Vec<Degraded>,
    /// How many partitions each broker leads, by broker id.
    pub leaders: BTreeMap<i32, Leaders>,
    /// The brokers that take no new replicas (KIP-1066).
    pub cordoned_brokers: Vec<i32>,
    /// The voters of the controller quorum.
    pub controllers: Vec<i32>,
    /// Where the brokers look for the controllers.
    pub(crate) controller_addresses: Option<String>,
    /// The replication factor with which the brokers would create each internal topic that is known not to exist.
    pub uncreated_topics: HashMap<&'static str, usize>,
    /// Whether the brokers demand `min.insync.replicas` even of a partition with fewer replicas, as they do before
    /// Kafka 3.7. It is checked only if some topic may have too few replicas.
    pub enforces_any_min_isr: bool,
    /// Whether the first replication throttle that was found is set as a default for all brokers, not on one broker.
    pub has_default_throttle: bool,
    /// Whether the throttle rates apply to no replica, or belong to a running move between log directories.
    pub(crate) has_harmless_throttles: bool,
    /// The reassignments that their throttle keeps from finishing.
    pub(crate) stalled_move: Option<kt_changes::reassign::stall::Stall>,
    /// The last stable offsets of the partitions that have an open transaction.
    pub stable_ends: BTreeMap<TopicPartition, i64>,
    /// The transactions at those offsets.
    pub(crate) blockers: BTreeMap<TopicPartition, Blocker>,
    /// The open transactions that no coordinator is going to end.
    pub orphaned_transactions: Vec<OpenTransaction>,
    /// When the lag of the groups was read.
    pub groups_time_ms: i64,
    /// Whether `__consumer_offsets` could not be read.
    pub lacks_commit_history: bool,
    /// The groups whose lag need not be known.
    pub ignored_groups: BTreeSet<String>,
    /// The options with which the user has left out findings.
    pub ignore_options: Vec<String>,
    /// The load of each broker. Empty without a JMX port.
    pub loads: Vec<BrokerLoad>,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct BootstrapServer {
    pub address: String,
    pub cluster_id: Result<Option<String>, ApiError>,
}

#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TopicFacts {
    pub partitions: usize,
    /// The lowest number of replicas of any partition.
    pub replicas: usize,
    /// `None` if it could not be read.
    pub min_isr: Option<usize>,
    pub has_partition_in_one_rack: bool,
}

/// A partition that has no leader, or has replicas that are out of sync.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Degraded {
    pub partition: TopicPartition,
    pub has_leader: bool,
    /// The number of replicas, without any that a reassignment is adding.
    pub replicas: usize,
    pub in_sync: usize,
    /// The brokers that the partition waits for. With a leader, their replicas are out of sync. Without a leader, they
    /// are those that were last in sync.
    pub lagging: Vec<i32>,
}

/// How many partitions a broker leads, and of how many it is the preferred leader.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Leaders {
    pub actual: usize,
    pub preferred: usize,
}

impl Evidence {
    /// The replication factor with which an internal topic would be created. `None` unless it is known not to exist.
    pub fn replicas_to_create(&self, topic: &str) -> Option<usize> {
        self.uncreated_topics.get(topic).copied()
    }

    pub fn is_below_min_isr(&self, degraded: &Degraded) -> bool {
        let topic = self.topics.get(&*degraded.partition.topic);
        let Some(min_isr) = topic.and_then(|topic| topic.min_isr) else {
            return false;
        };

        let required = min_isr.min(degraded.replicas);
        degraded.has_leader && degraded.in_sync < required
    }

    /// Whether a topic refuses writes even with all replicas in sync. Since Kafka 3.7, no topic does.
    pub(crate) fn has_too_few_replicas(&self, topic: &TopicFacts) -> bool {
        // An unknown `min_isr` does not count, because `None` is less than any `Some`.
        self.enforces_any_min_isr && topic.min_isr > Some(topic.replicas)
    }

    /// The partition's last stable offset, if it has an open transaction and the group has reached it.
    pub(crate) fn awaited_stable_end(&self, row: &PartitionLag) -> Option<i64> {
        let offset = *self.stable_ends.get(&row.partition)?;

        // The marker of the previous transaction can lie between the committed offset and the last stable one.
        (offset - 1..=offset).contains(&row.offset).then_some(offset)
    }

    pub(super) fn add_topic(&mut self, topic: &TopicDescription) {
        for partition in &topic.partitions {
            if let Some(leader) = &partition.leader {
                self.leaders.entry(leader.id).or_default().actual += 1;
            }
            if let Some(first) = partition.replicas.first() {
                self.leaders.entry(first.id).or_default().preferred += 1;
            }

            if partition.leader.is_none() || partition.isr.len() < partition.replicas.len() {
                self.degraded.push(degraded(&topic.name, partition));
            }
        }

        let facts = TopicFacts {
            partitions: topic.partitions.len(),
            replicas: topic
                .partitions
                .iter()
                .map(|partition| partition.replicas.len())
                .min()
                .unwrap_or(1),
            min_isr: None,
            has_partition_in_one_rack: topic.partitions.iter().any(is_in_one_rack),
        };
        self.topics.insert(topic.name.clone(), facts);
    }

    /// Removes from `degraded` the replicas that a reassignment is adding, and the partitions that lack only those. A
    /// replica that is still being copied to its new broker is not missing (KIP-352).
    pub(super) fn ignore_adding_replicas(&mut self, moving: &[(TopicPartition, PartitionReassignment)]) {
        let moving: HashMap<&TopicPartition, &PartitionReassignment> =
            moving.iter().map(|(partition, to)| (partition, to)).collect();

        self.degraded.retain_mut(|degraded| {
            if let Some(reassignment) = moving.get(&degraded.partition) {
                degraded.replicas = degraded.replicas.saturating_sub(reassignment.adding_replicas.len());
                degraded.lagging.retain(|id| !reassignment.adding_replicas.contains(id));
            }
            !degraded.has_leader || degraded.in_sync < degraded.replicas
        });
    }

    /// Notes the internal topics that do not exist yet. The user must be able to see every topic, or a hidden topic
    /// would count as missing.
    pub(super) fn add_uncreated_topics(&mut self, broker_configs: &[ConfigEntry]) {
        let settings = [
            (GROUP_METADATA, "offsets.topic.replication.factor"),
            (TRANSACTION_STATE, "transaction.state.log.replication.factor"),
        ];

        for (topic, name) in settings {
            if !self.topics.contains_key(topic)
                && let Some(replicas) = setting(broker_configs, name).and_then(|value| value.parse().ok())
            {
                self.uncreated_topics.insert(topic, replicas);
            }
        }
    }

    pub(super) fn add_controller_addresses(&mut self, broker_configs: &[ConfigEntry]) {
        let names = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
        let mut values = names.iter().filter_map(|name| setting(broker_configs, name));

        if let Some(addresses) = values.find(|value| !value.is_empty()) {
            self.controller_addresses = Some(addresses.to_owned());
        }
    }

    /// Sets `enforces_any_min_isr`. That takes requests to the brokers, so it is done only if some topic's
    /// `min.insync.replicas` exceeds its replicas, or is unknown.
    pub(super) async fn detect_min_isr_enforcement(&mut self, admin: &Admin) {
        let exceeds_replicas = self.topics.values().any(|topic| topic.min_isr > Some(topic.replicas));

        if exceeds_replicas || !self.unread_min_isrs.is_empty() {
            self.enforces_any_min_isr = enforces_any_min_isr(admin).await;
        }
    }
}

/// Whether the brokers demand `min.insync.replicas` even of a partition with fewer replicas.
async fn enforces_any_min_isr(admin: &Admin) -> bool {
    let brokers = admin.api_versions().await.unwrap_or_default();
    let mut all_apis = brokers.into_iter().flat_map(|(_, apis)| apis.unwrap_or_default());

    all_apis.any(|(key, versions)| key == ApiKey::Produce as i16 && versions.max < PRODUCE_VERSION_OF_KAFKA_3_7)
}

fn degraded(topic: &str, partition: &TopicPartitionInfo) -> Degraded {
    let is_in_sync = |id: &i32| partition.isr.iter().any(|node| node.id == *id);
    let replicas = partition.replicas.iter().map(|node| node.id);

    // Without a leader, the ISR has the replicas that were last in sync, and the partition waits for those. With
    // eligible leader replicas (KIP-966), the ISR is empty instead, so all replicas are listed.
    let lagging = match partition.leader {
        None if !partition.isr.is_empty() => replicas.filter(is_in_sync).collect(),
        _ => replicas.filter(|id| !is_in_sync(id)).collect(),
    };

    Degraded {
        partition: TopicPartition::new(topic, partition.partition),
        has_leader: partition.leader.is_some(),
        replicas: partition.replicas.len(),
        in_sync: partition.isr.len(),
        lagging,
    }
}

fn is_in_one_rack(partition: &TopicPartitionInfo) -> bool {
    match &partition.replicas[..] {
        [first, others @ ..] if !others.is_empty() => {
            first.rack.is_some() && others.iter().all(|other| other.rack == first.rack)
        }
        _ => false,
    }
}

/// Requests the cluster id from each bootstrap server. A normal client uses only one server, and so never notices if
/// they belong to different clusters.
pub(super) async fn bootstrap_servers(connect: &ConnectConfig, limit: Duration) -> Vec<BootstrapServer> {
    let list = match &connect.bootstrap {
        Bootstrap::Servers(list) => list.as_str(),
        Bootstrap::FromProps => connect.props.get("bootstrap.servers").unwrap_or_default(),
        Bootstrap::Controllers(_) => "",
    };

    let addresses: Vec<&str> = list
        .split(',')
        .map(str::trim)
        .filter(|address| !address.is_empty())
        .collect();
    if addresses.len() < 2 {
        return Vec::new();
    }

    let requests = addresses.into_iter().map(|address| async move {
        let cluster_id = tokio::time::timeout(limit, cluster_id_at(connect, address)).await;

        BootstrapServer {
            address: address.to_owned(),
            cluster_id: cluster_id.unwrap_or_else(|_| Err(ApiError::kafka("no response"))),
        }
    });
    join_all(requests).await
}

async fn cluster_id_at(connect: &ConnectConfig, address: &str) -> Result<Option<String>, ApiError> {
    let only_this = ConnectConfig {
        bootstrap: Bootstrap::Servers(address.to_owned()),
        // This client gets its own observer, because clients with the same observer share their metadata and report
        // their failures to the user.
        props: connect.props.clone().observed_by(&Observer::default()),
    };

    let admin = Admin::connect(&only_this).await?;
    Ok(admin.once().cluster().await?.cluster_id.clone())
}
