//! Looks up the offset at which a leader epoch ends in a partition's log, with OffsetForLeaderEpoch (KIP-101, KIP-320).
//!
//! A consumer uses this to find out whether a new leader has truncated the log.
//!
//! The requests go to partition leaders. `drive` looks up the leaders, calls `send` once for each leader with its
//! partitions, and retries according to the `Outcome` that `send` returns for each partition.
//! `CallNames` name the call in error messages and wait reports.

use std::collections::HashMap;

use futures_util::FutureExt;
use indexmap::IndexMap;
use kt_formats::wire::messages::OffsetForLeaderEpochRequest;
use kt_formats::wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use kt_formats::{TopicPartition, boxed};

use super::driver::{CallNames, NodeOutcomes, Outcome, leaders_of_known_topics};
use super::*;

/// Where a leader epoch ends in the log.
#[derive(Clone, Copy, Debug)]
pub struct EpochEnd {
    /// The requested epoch or, if the log has no such epoch, the latest epoch before it.
    pub epoch: i32,
    /// The offset after the last record of the epoch.
    pub offset: i64,
}

fn request(keys: &[TopicPartition], epochs: &HashMap<TopicPartition, i32>) -> OffsetForLeaderEpochRequest {
    let mut topics: IndexMap<&str, Vec<OffsetForLeaderPartition>> = IndexMap::new();
    for tp in keys {
        let partition = OffsetForLeaderPartition::default()
            .with_partition(tp.partition)
            .with_leader_epoch(epochs[tp]);
        topics.entry(&tp.topic).or_default().push(partition);
    }
    let topic = |(name, partitions)| {
        OffsetForLeaderTopic::default()
            .with_topic(topic_name(name))
            .with_partitions(partitions)
    };
    OffsetForLeaderEpochRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_topics(topics.into_iter().map(topic).collect())
}

impl Admin {
    /// Returns the end of the given epoch in each partition, or `None` if the leader knows nothing about the epoch.
    #[doc(hidden)]
    #[boxed]
    pub async fn epoch_ends(&self, requested: &[(TopicPartition, i32)]) -> Items<TopicPartition, Option<EpochEnd>> {
        let epochs: &HashMap<_, _> = &requested.iter().cloned().collect();
        let keys: Vec<_> = requested.iter().map(|(tp, _)| tp.clone()).collect();
        let names = CallNames {
            lookup: "epochEnds(api=METADATA)",
            request: "epochEnds(api=OFFSET_FOR_LEADER_EPOCH)",
        };
        let send = |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move { admin.epoch_ends_at(spec, &keys, epochs).await }.boxed()
        };
        self.drive(names, &keys, leaders_of_known_topics, send).await
    }

    /// Sends one leader the request for its `partitions`.
    async fn epoch_ends_at(
        &self,
        spec: CallSpec,
        partitions: &[TopicPartition],
        epochs: &HashMap<TopicPartition, i32>,
    ) -> NodeOutcomes<TopicPartition, Option<EpochEnd>> {
        let make = |_| request(partitions, epochs);
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let mut outcomes = Vec::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let is_known = partition.leader_epoch >= 0 && partition.end_offset >= 0;
                let end = is_known.then_some(EpochEnd {
                    epoch: partition.leader_epoch,
                    offset: partition.end_offset,
                });

                let tp = TopicPartition::new(topic.topic.as_str(), partition.partition);
                outcomes.push((tp, Outcome::from_leader_code(partition.error_code, || end)));
            }
        }
        Ok(outcomes)
    }
}
