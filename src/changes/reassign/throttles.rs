//! Builds the plans that set and remove replication throttles (KIP-73, KIP-113).
//!
//! A throttle has two parts: a rate on each broker, and lists of throttled replicas on each topic, called "marks" here.
//! Both are set when moves start, and removed when all moves are complete. The `on_*` functions return the plans that
//! set them, and the `off_*` functions the plans that remove them. Nothing is sent here.
//!
//! Example: partition 0 moves from broker 1 to broker 2. Its topic gets the mark `0:1` in the list of leaders, and
//! `0:2` in the list of followers. Both brokers get the rate.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{ConfigResource, PartitionReassignment, ResourceType};
use kt_formats::TopicPartition;

use crate::configs::changes::AlterConfigs;
use crate::plan::Plan;

pub const LEADER_RATE: &str = "leader.replication.throttled.rate";
pub const FOLLOWER_RATE: &str = "follower.replication.throttled.rate";
const DIR_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";
pub const LEADERS: &str = "leader.replication.throttled.replicas";
pub const FOLLOWERS: &str = "follower.replication.throttled.replicas";

/// Whether a broker config is one of the throttle rates.
pub fn is_rate(key: &str) -> bool {
    [LEADER_RATE, FOLLOWER_RATE, DIR_RATE].contains(&key)
}

/// Whether a topic's key is one of the lists of throttled replicas.
pub fn is_mark(key: &str) -> bool {
    [LEADERS, FOLLOWERS].contains(&key)
}

/// Returns the broker id of a config resource. `None` for other types, and for the cluster-wide defaults.
pub(crate) fn broker_id(resource: &ConfigResource) -> Option<i32> {
    if resource.resource_type != ResourceType::Broker {
        return None;
    }
    resource.name.parse().ok()
}

/// The brokers that a partition moves from and to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Move {
    pub sources: BTreeSet<i32>,
    pub destinations: BTreeSet<i32>,
}

/// Combines the reassignments that are in progress (`current`) and the `proposed` ones, like Kafka's
/// `calculateProposedMoveMap`. `now` has the replicas of the partitions that are not moving yet.
pub fn moves(
    current: &[(TopicPartition, PartitionReassignment)],
    proposed: &[(TopicPartition, Vec<i32>)],
    now: &BTreeMap<TopicPartition, Vec<i32>>,
) -> BTreeMap<TopicPartition, Move> {
    let mut moves: BTreeMap<TopicPartition, Move> = BTreeMap::new();
    for (partition, reassignment) in current {
        let destinations: BTreeSet<i32> = reassignment.adding_replicas.iter().copied().collect();
        let sources = reassignment
            .replicas
            .iter()
            .copied()
            .filter(|broker| !destinations.contains(broker))
            .collect();
        moves.insert(partition.clone(), Move { sources, destinations });
    }

    // A proposal replaces the destinations of a move in progress, but the data still comes from that move's sources.
    for (partition, replicas) in proposed {
        let sources: BTreeSet<i32> = match moves.get(partition) {
            Some(movement) => movement.sources.clone(),
            None => now.get(partition).into_iter().flatten().copied().collect(),
        };
        let destinations = replicas
            .iter()
            .copied()
            .filter(|broker| !sources.contains(broker))
            .collect();
        moves.insert(partition.clone(), Move { sources, destinations });
    }
    moves
}

/// The `leader.replication.throttled.replicas` and `follower.replication.throttled.replicas` of each topic that moves.
pub fn topic_throttles(moves: &BTreeMap<TopicPartition, Move>) -> BTreeMap<&str, (String, String)> {
    let mut by_topic: BTreeMap<&str, (BTreeSet<String>, BTreeSet<String>)> = BTreeMap::new();
    for (partition, Move { sources, destinations }) in moves {
        let replica = |broker: &i32| format!("{}:{broker}", partition.partition);

        let (leaders, followers) = by_topic.entry(&partition.topic).or_default();
        leaders.extend(sources.iter().map(replica));
        followers.extend(destinations.difference(sources).map(replica));
    }

    let join = |replicas: BTreeSet<String>| replicas.into_iter().collect::<Vec<_>>().join(",");
    by_topic
        .into_iter()
        .map(|(topic, (leaders, followers))| (topic, (join(leaders), join(followers))))
        .collect()
}

fn alter_broker(id: i32) -> AlterConfigs {
    AlterConfigs::new(ConfigResource::new(ResourceType::Broker, id.to_string()))
}

fn alter_topic(name: &str) -> AlterConfigs {
    AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name))
}

/// Marks the replicas that move as throttled.
pub fn on_topics(moves: &BTreeMap<TopicPartition, Move>) -> Plan<AlterConfigs> {
    let marks = topic_throttles(moves).into_iter();
    Plan::of(
        marks.map(|(name, (leaders, followers))| alter_topic(name).set(LEADERS, leaders).set(FOLLOWERS, followers)),
    )
}

/// Limits the brokers involved in the moves to `rate` bytes per second.
pub fn on_brokers(moves: &BTreeMap<TopicPartition, Move>, rate: i64) -> Plan<AlterConfigs> {
    let ids = moves
        .values()
        .flat_map(|movement| movement.sources.union(&movement.destinations));

    rates(&ids.copied().collect(), rate)
}

/// Limits the brokers `ids` to `rate` bytes per second, both as leaders and as followers.
pub(crate) fn rates(ids: &BTreeSet<i32>, rate: i64) -> Plan<AlterConfigs> {
    let limit = |id: &i32| {
        alter_broker(*id)
            .set(LEADER_RATE, rate.to_string())
            .set(FOLLOWER_RATE, rate.to_string())
    };
    Plan::of(ids.iter().map(limit))
}

/// Limits moves between the directories of these brokers to `rate` bytes per second.
pub fn on_dirs(brokers: &BTreeSet<i32>, rate: i64) -> Plan<AlterConfigs> {
    Plan::of(
        brokers
            .iter()
            .map(|id| alter_broker(*id).set(DIR_RATE, rate.to_string())),
    )
}

/// Removes all limits of these brokers.
pub fn off_brokers(brokers: &[i32]) -> Plan<AlterConfigs> {
    let clear = |id: &i32| {
        alter_broker(*id)
            .delete(LEADER_RATE)
            .delete(FOLLOWER_RATE)
            .delete(DIR_RATE)
    };
    Plan::of(brokers.iter().map(clear))
}

/// Removes the marks of these topics.
pub fn off_topics<'a>(topics: impl IntoIterator<Item = &'a str>) -> Plan<AlterConfigs> {
    Plan::of(
        topics
            .into_iter()
            .map(|name| alter_topic(name).delete(LEADERS).delete(FOLLOWERS)),
    )
}
