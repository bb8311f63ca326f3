//! Asks leaders where an epoch ends in their log (KIP-101, KIP-320).

use std::collections::HashMap;

use futures_util::FutureExt;
use indexmap::IndexMap;
use kt_formats::wire::messages::OffsetForLeaderEpochRequest;
use kt_formats::wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use kt_formats::{TopicPartition, boxed};

use super::driver::{CallNames, Outcome, leaders_of_known_topics};
use super::*;

#[derive(Clone, Copy, Debug)]
pub struct EpochEnd {
    /// The one that was asked for, or the latest before it that the log has.
    pub epoch: i32,
    /// Exclusive.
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
    /// `None` if the leader knows nothing about the epoch.
    #[doc(hidden)]
    #[boxed]
    pub async fn epoch_ends(&self, asked: &[(TopicPartition, i32)]) -> Items<TopicPartition, Option<EpochEnd>> {
        let epochs = &HashMap::from_iter(asked.iter().cloned());
        let keys = Vec::from_iter(asked.iter().map(|(tp, _)| tp.clone()));
        let names = CallNames {
            lookup: "epochEnds(api=METADATA)",
            fulfil: "epochEnds(api=OFFSET_FOR_LEADER_EPOCH)",
        };
        let fulfil = |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move {
                let answer = admin
                    .router
                    .call(spec, |_| request(&keys, epochs), |_| Verdict::Done)
                    .await?;
                let mut out = Vec::new();
                for topic in &answer.topics {
                    for p in &topic.partitions {
                        let end = EpochEnd {
                            epoch: p.leader_epoch,
                            offset: p.end_offset,
                        };
                        let known = || (end.epoch >= 0 && end.offset >= 0).then_some(end);
                        let tp = TopicPartition::new(topic.topic.as_str(), p.partition);
                        out.push((tp, Outcome::from_leader_code(p.error_code, known)));
                    }
                }
                Ok(out)
            }
            .boxed()
        };
        self.drive(names, &keys, leaders_of_known_topics, fulfil).await
    }
}
