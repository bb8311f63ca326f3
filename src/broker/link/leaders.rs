//! Requests to the brokers that lead partitions (Kafka: `InterBrokerSendThread`).

use std::collections::BTreeMap;
use std::time::Duration;

use kt_formats::wire::protocol::Request;

use crate::config::key;
use crate::node::Node;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

impl Node {
    /// The broker that leads a partition, as far as this node knows.
    pub(crate) fn leader_of(&self, topic: &str, partition: i32) -> Option<i32> {
        let leader = self.image().partition(topic, partition)?.leader;
        Some(leader).filter(|id| *id >= 0)
    }

    /// Groups partitions by leader.
    pub(crate) fn by_leader(
        &self,
        partitions: impl IntoIterator<Item = TopicPartition>,
    ) -> BTreeMap<Option<i32>, Vec<TopicPartition>> {
        let mut groups: BTreeMap<Option<i32>, Vec<TopicPartition>> = BTreeMap::new();
        for tp in partitions {
            let leader = self.leader_of(&tp.topic, tp.partition);
            groups.entry(leader).or_default().push(tp);
        }
        groups
    }

    /// Sends a request to another broker, and waits `request.timeout.ms` for the response.
    ///
    /// # Errors
    /// NETWORK_EXCEPTION. The broker may have received the request all the same.
    pub(crate) async fn call_broker<R: Request>(&self, id: i32, request: &R) -> Result<R::Response, ErrorCode> {
        let failed = |why: &dyn std::fmt::Display| {
            self.debug(|| format!("broker {id} does not respond: {why}"));
            ErrorCode::NETWORK_EXCEPTION
        };
        let peer = self.broker_peer(id).ok_or_else(|| failed(&"its address is unknown"))?;
        let timeout_ms = u64::try_from(self.config().i64(key!("request.timeout.ms"))).unwrap_or(0);
        let called = self
            .link()
            .call(&peer, request, Duration::from_millis(timeout_ms))
            .await;
        called.map_err(|e| failed(&e))
    }
}

/// Puts the partitions of a topic next to each other, as requests do.
pub(crate) fn by_topic(partitions: &[TopicPartition]) -> BTreeMap<&str, Vec<i32>> {
    let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for tp in partitions {
        topics.entry(&tp.topic).or_default().push(tp.partition);
    }
    topics
}
