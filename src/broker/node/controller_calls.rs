//! What a node asks of the active controller: topics, producer ids, and any other request.

use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kt_formats::wire::messages::{AllocateProducerIdsRequest, BrokerId, CreateTopicsRequest, TopicName};
use kt_formats::wire::protocol::Request;

use super::Node;
use crate::api;
use crate::config::{BrokerConfig, Key, key};
use crate::link::Peer;
use crate::metadata::topics::NewTopic;
use crate::metadata::{RequestError, names};
use kt_formats::wire::ErrorCode;

/// How long to wait for an answer from the controller.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(5);

impl Node {
    /// Creates a topic with the broker's defaults, as when a client mentions it (`auto.create.topics.enable`) or a
    /// coordinator needs its internal topic. Does nothing if the topic exists.
    ///
    /// # Errors
    /// See [`Self::create_topic`].
    pub async fn auto_create_topic(self: &Arc<Self>, name: &str) -> Result<(), RequestError> {
        if self.image().topic(name).is_some() {
            return Ok(());
        }
        let brokers = self.image().brokers.values().filter(|broker| !broker.fenced).count();
        self.create_topic(&auto_topic(&self.config(), name, brokers)).await
    }

    /// Has the controller create a topic, and waits until this node knows it. Does nothing if the topic exists.
    ///
    /// # Errors
    /// The topic is invalid, there are too few brokers, or the controller does not answer.
    pub async fn create_topic(self: &Arc<Self>, topic: &NewTopic) -> Result<(), RequestError> {
        let config = |(name, value): (&String, &String)| {
            CreatableTopicConfig::default()
                .with_name(name.clone().into())
                .with_value(Some(value.clone().into()))
        };
        let assignment = |(partition, replicas): &(i32, Vec<i32>)| {
            CreatableReplicaAssignment::default()
                .with_partition_index(*partition)
                .with_broker_ids(replicas.iter().map(|id| BrokerId(*id)).collect())
        };
        let wanted = CreatableTopic::default()
            .with_name(TopicName(topic.name.clone().into()))
            .with_num_partitions(topic.partitions)
            .with_replication_factor(topic.replication_factor)
            .with_assignments(topic.assignments.iter().map(assignment).collect())
            .with_configs(topic.configs.iter().map(config).collect());
        let request = CreateTopicsRequest::default().with_topics(vec![wanted]);
        let response = self.call_controller(&request).await?;
        if let Some(result) = response.topics.first() {
            match ErrorCode::from(result.error_code) {
                ErrorCode::NONE | ErrorCode::TOPIC_ALREADY_EXISTS => {}
                code => {
                    let message = result.error_message.as_ref().map(ToString::to_string);
                    return Err(RequestError { code, message });
                }
            }
        }
        let mut status = self.quorum.watch();
        while self.image().topic(&topic.name).is_none() {
            if tokio::time::timeout(CONTROLLER_TIMEOUT, status.changed())
                .await
                .is_err()
            {
                return Err(ErrorCode::REQUEST_TIMED_OUT.into());
            }
        }
        Ok(())
    }

    /// Sends a request to the active controller, whichever node that is.
    ///
    /// # Errors
    /// NETWORK_EXCEPTION if there is no active controller, or it does not answer.
    pub(crate) async fn call_controller<R: Request>(
        self: &Arc<Self>,
        request: &R,
    ) -> Result<R::Response, RequestError> {
        let Some(peer) = self.active_controller().await? else {
            return api::call_locally(self, request).await;
        };
        let called = self.link.call(&peer, request, CONTROLLER_TIMEOUT).await;
        called.map_err(|e| network_error(format!("controller {} at {}:{}: {e}", peer.id, peer.host, peer.port)))
    }

    /// Waits until there is an active controller. Returns where it listens, or `None` if it is this node.
    async fn active_controller(&self) -> Result<Option<Peer>, RequestError> {
        let mut status = self.quorum.watch();
        let leader = status.wait_for(|s| s.leader_id.is_some());
        let leader = tokio::time::timeout(CONTROLLER_TIMEOUT, leader).await;
        let leader = leader.ok().and_then(|status| status.ok()?.leader_id);
        let leader = leader.ok_or_else(|| network_error("there is no active controller".to_owned()))?;
        if leader == self.id {
            return Ok(None);
        }
        let peer = self.controller_peer(leader);
        peer.map(Some)
            .ok_or_else(|| network_error(format!("the address of controller {leader} is unknown")))
    }

    /// Allocates an unused producer id.
    ///
    /// # Errors
    /// The controller does not allocate a new block.
    pub async fn next_producer_id(self: &Arc<Self>) -> Result<i64, RequestError> {
        let mut block = self.producer_ids.lock().await;
        if block.0 == block.1 {
            let request = AllocateProducerIdsRequest::default()
                .with_broker_id(BrokerId(self.id))
                .with_broker_epoch(self.registration.epoch());
            let response = self.call_controller(&request).await?;
            ErrorCode::from(response.error_code).into_result()?;
            let first = response.producer_id_start.0;
            *block = (first, first + i64::from(response.producer_id_len));
        }
        block.0 += 1;
        Ok(block.0 - 1)
    }
}

fn network_error(why: String) -> RequestError {
    RequestError::new(ErrorCode::NETWORK_EXCEPTION, why)
}

/// Settings of an automatically created topic. The internal topics of coordinators have their own settings (Kafka:
/// `AutoTopicCreationManager`).
fn auto_topic(config: &BrokerConfig, name: &str, brokers: usize) -> NewTopic {
    let factor = |key: Key| {
        let configured = i16::try_from(config.i64(key)).unwrap_or(1);

        // A course uses copies of one file, first for one broker and then for three.
        let adapts = config.is_for_zookeeper() && !config.is_set(key.name());
        if adapts {
            configured.min(i16::try_from(brokers).unwrap_or(i16::MAX))
        } else {
            configured
        }
    };
    let props = |pairs: &[(&str, String)]| pairs.iter().map(|(k, v)| ((*k).to_owned(), v.clone())).collect();
    let base = NewTopic {
        name: name.to_owned(),
        partitions: -1,
        replication_factor: -1,
        ..NewTopic::default()
    };
    match name {
        names::GROUP_METADATA => NewTopic {
            partitions: config.i32(key!("offsets.topic.num.partitions")),
            replication_factor: factor(key!("offsets.topic.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "producer".to_owned()),
                (
                    "segment.bytes",
                    config.i64(key!("offsets.topic.segment.bytes")).to_string(),
                ),
            ]),
            ..base
        },
        names::TRANSACTION_STATE => NewTopic {
            partitions: config.i32(key!("transaction.state.log.num.partitions")),
            replication_factor: factor(key!("transaction.state.log.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "uncompressed".to_owned()),
                (
                    "min.insync.replicas",
                    config.i64(key!("transaction.state.log.min.isr")).to_string(),
                ),
                (
                    "segment.bytes",
                    config.i64(key!("transaction.state.log.segment.bytes")).to_string(),
                ),
                ("unclean.leader.election.enable", "false".to_owned()),
            ]),
            ..base
        },
        names::SHARE_GROUP_STATE => NewTopic {
            partitions: config.i32(key!("share.coordinator.state.topic.num.partitions")),
            replication_factor: factor(key!("share.coordinator.state.topic.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "delete".to_owned()),
                ("compression.type", "producer".to_owned()),
                (
                    "min.insync.replicas",
                    config.i64(key!("share.coordinator.state.topic.min.isr")).to_string(),
                ),
                ("retention.ms", "-1".to_owned()),
                (
                    "segment.bytes",
                    config
                        .i64(key!("share.coordinator.state.topic.segment.bytes"))
                        .to_string(),
                ),
            ]),
            ..base
        },
        _ => base,
    }
}
