//! Looks up partition offsets by position or timestamp, and deletes records before an offset (KIP-79, KIP-107, KIP-734,
//! KIP-1005, KIP-1023).
//!
//! The requests go to partition leaders. `drive` looks up the leaders, calls `send` once for each leader with its
//! partitions, and retries according to the `Outcome` that `send` returns for each partition.
//! `CallNames` name the call in error messages and wait reports.

use std::collections::HashMap;

use futures_util::FutureExt;
use indexmap::IndexMap;
use kt_formats::boxed;
use kt_formats::wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kt_formats::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kt_formats::wire::messages::{DeleteRecordsRequest, ListOffsetsRequest};
use kt_formats::wire::protocol::VersionRange;

use super::driver::{CallNames, NodeOutcomes, Outcome, leaders, leaders_of_known_topics};
use super::*;
use kt_formats::TopicPartition;

/// Kafka: `OffsetSpec`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OffsetSpec {
    Latest,
    Earliest,
    /// The record with the largest timestamp.
    MaxTimestamp,
    /// The first offset on the broker's local disk (tiered storage).
    EarliestLocal,
    /// The last offset in remote storage.
    LatestTiered,
    /// The first offset not yet in remote storage.
    EarliestPendingUpload,
    /// The first record at or after this time, in milliseconds since 1970.
    Timestamp(i64),
}

impl OffsetSpec {
    /// The value in a ListOffsets request. `--time` of get-offsets accepts the same values.
    pub fn timestamp(self) -> i64 {
        match self {
            Self::Latest => -1,
            Self::Earliest => -2,
            Self::MaxTimestamp => -3,
            Self::EarliestLocal => -4,
            Self::LatestTiered => -5,
            Self::EarliestPendingUpload => -6,
            Self::Timestamp(ms) => ms,
        }
    }

    /// The first ListOffsets version that supports this spec.
    fn min_version(self) -> i16 {
        match self {
            Self::Latest | Self::Earliest | Self::Timestamp(_) => 1,
            Self::MaxTimestamp => 7,
            Self::EarliestLocal => 8,
            Self::LatestTiered => 9,
            Self::EarliestPendingUpload => 11,
        }
    }
}

/// Kafka: `IsolationLevel`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IsolationLevel {
    #[default]
    ReadUncommitted,
    ReadCommitted,
}

/// Kafka: `ListOffsetsResultInfo`. Offset -1 means that no record was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetInfo {
    pub offset: i64,
    /// Timestamp of the record found; -1 for the start and end of the log.
    pub timestamp: i64,
    pub leader_epoch: Option<i32>,
}

impl Admin {
    /// Kafka: `listOffsets`. Queries the partition leaders concurrently.
    #[boxed]
    pub async fn list_offsets(
        &self,
        requested: &[(TopicPartition, OffsetSpec)],
        isolation: IsolationLevel,
    ) -> Items<TopicPartition, OffsetInfo> {
        let offset_specs: HashMap<TopicPartition, OffsetSpec> = requested.iter().cloned().collect();
        let offset_specs = &offset_specs;
        let keys: Vec<TopicPartition> = requested.iter().map(|(tp, _)| tp.clone()).collect();
        let names = CallNames {
            lookup: "listOffsets(api=METADATA)",
            request: "listOffsets(api=LIST_OFFSETS)",
        };

        let send = |admin: Admin, call: CallSpec, keys: Vec<TopicPartition>| {
            async move {
                let at_leader: Vec<_> = keys.iter().map(|tp| (tp.clone(), offset_specs[tp])).collect();
                admin.list_offsets_at(call, &at_leader, isolation).await
            }
            .boxed()
        };
        self.drive(names, &keys, leaders_of_known_topics, send).await
    }

    /// Lists offsets at one leader. As in Kafka, an `OffsetSpec` that an old broker does not support fails only the
    /// partitions that use it, and the request is repeated without them.
    async fn list_offsets_at(
        &self,
        call: CallSpec,
        requested: &[(TopicPartition, OffsetSpec)],
        isolation: IsolationLevel,
    ) -> NodeOutcomes<TopicPartition, OffsetInfo> {
        let mut remaining = requested.to_vec();
        let mut outcomes = Vec::new();

        loop {
            let needed_version = remaining
                .iter()
                .map(|(_, offset_spec)| offset_spec.min_version())
                .max()
                .unwrap_or(1);
            let call = CallSpec {
                versions: VersionRange {
                    min: needed_version,
                    max: i16::MAX,
                },
                ..call
            };

            let unsupported = match self.send_list_offsets(call, &remaining, isolation).await {
                Ok(results) => {
                    outcomes.extend(results);
                    return Ok(outcomes);
                }
                Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION && needed_version > 1 => e,
                Err(e) => return Err(e),
            };

            // The broker is too old for the specs that need the highest version. They fail, and the others are retried.
            for (partition, _) in
                remaining.extract_if(.., |(_, offset_spec)| offset_spec.min_version() == needed_version)
            {
                outcomes.push((partition, Outcome::Done(Err(unsupported.clone()))));
            }
            if remaining.is_empty() {
                return Ok(outcomes);
            }
        }
    }

    /// Sends one ListOffsets request.
    async fn send_list_offsets(
        &self,
        call: CallSpec,
        requested: &[(TopicPartition, OffsetSpec)],
        isolation: IsolationLevel,
    ) -> NodeOutcomes<TopicPartition, OffsetInfo> {
        // The broker uses this timeout only for a lookup in tiered storage. It is the same for all calls, so that two
        // requests for the same offsets have the same bytes, and the second can reuse the response to the first.
        let timeout_ms = i32::try_from(self.request_timeout().as_millis()).unwrap_or(i32::MAX);

        let make = |version: i16| {
            let mut topics: IndexMap<&str, Vec<ListOffsetsPartition>> = IndexMap::new();
            for (tp, offset_spec) in requested {
                let partition = ListOffsetsPartition::default()
                    .with_partition_index(tp.partition)
                    .with_timestamp(offset_spec.timestamp());
                topics.entry(&tp.topic).or_default().push(partition);
            }
            let topic = |(name, partitions)| {
                ListOffsetsTopic::default()
                    .with_name(topic_name(name))
                    .with_partitions(partitions)
            };
            let request = ListOffsetsRequest::default()
                .with_replica_id(BrokerId(-1))
                .with_topics(topics.into_iter().map(topic).collect())
                .with_timeout_ms(if version >= 10 { timeout_ms } else { 0 });
            if version < 2 {
                return request;
            }
            request.with_isolation_level((isolation == IsolationLevel::ReadCommitted).into())
        };
        let response = self.router.call(call, make, |_| Verdict::Done).await?;

        let mut outcomes = Vec::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let info = || OffsetInfo {
                    offset: partition.offset,
                    timestamp: partition.timestamp,
                    leader_epoch: Some(partition.leader_epoch).filter(|&epoch| epoch >= 0),
                };
                let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                outcomes.push((tp, Outcome::from_leader_code(partition.error_code, info)));
            }
        }
        Ok(outcomes)
    }

    /// Kafka: `deleteRecords`. Deletes the records before an offset (-1 means the high watermark) of each partition.
    /// Returns the new log start offsets.
    #[boxed]
    pub async fn delete_records(&self, before: &[(TopicPartition, i64)]) -> Items<TopicPartition, i64> {
        let offsets: HashMap<TopicPartition, i64> = before.iter().cloned().collect();
        let offsets = &offsets;
        let keys: Vec<TopicPartition> = before.iter().map(|(tp, _)| tp.clone()).collect();
        let names = CallNames {
            lookup: "deleteRecords(api=METADATA)",
            request: "deleteRecords(api=DELETE_RECORDS)",
        };

        let send = |admin: Admin, call: CallSpec, keys: Vec<TopicPartition>| {
            async move { admin.delete_records_at(call, &keys, offsets).await }.boxed()
        };
        self.drive(names, &keys, leaders, send).await
    }

    /// Sends one leader the DeleteRecords request for its `partitions`.
    async fn delete_records_at(
        &self,
        call: CallSpec,
        partitions: &[TopicPartition],
        offsets: &HashMap<TopicPartition, i64>,
    ) -> NodeOutcomes<TopicPartition, i64> {
        let make = |_| delete_records_request(partitions, offsets, self.timeout_ms());
        let response = self.router.call(call, make, |_| Verdict::Done).await?;

        let mut outcomes = Vec::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                let outcome = Outcome::from_leader_code(partition.error_code, || partition.low_watermark);
                outcomes.push((tp, outcome));
            }
        }
        Ok(outcomes)
    }
}

fn delete_records_request(
    partitions: &[TopicPartition],
    offsets: &HashMap<TopicPartition, i64>,
    timeout_ms: i32,
) -> DeleteRecordsRequest {
    let mut topics: IndexMap<&str, Vec<DeleteRecordsPartition>> = IndexMap::new();
    for tp in partitions {
        let partition = DeleteRecordsPartition::default()
            .with_partition_index(tp.partition)
            .with_offset(offsets[tp]);
        topics.entry(&tp.topic).or_default().push(partition);
    }

    let topic = |(name, partitions)| {
        DeleteRecordsTopic::default()
            .with_name(topic_name(name))
            .with_partitions(partitions)
    };
    DeleteRecordsRequest::default()
        .with_topics(topics.into_iter().map(topic).collect())
        .with_timeout_ms(timeout_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn offsets_are_listed_and_records_deleted() {
        let Some(admin) = live::admin().await else { return };
        let name = format!("client-{}", uuid::Uuid::new_v4());
        let topic = NewTopic {
            name: name.clone(),
            partitions: Some(4),
            ..NewTopic::default()
        };
        admin.create_topics(&[topic], false).await.remove(0).1.unwrap();
        let specs = [
            OffsetSpec::Latest,
            OffsetSpec::Earliest,
            OffsetSpec::MaxTimestamp,
            OffsetSpec::EarliestPendingUpload,
        ];
        let requested: Vec<_> = (0..4)
            .map(|p| (TopicPartition::new(name.as_str(), p), specs[p as usize]))
            .collect();
        let items = admin.list_offsets(&requested, IsolationLevel::ReadUncommitted).await;
        let offsets: Vec<i64> = items.iter().map(|(_, r)| r.as_ref().unwrap().offset).collect();
        assert_eq!(offsets, [0, 0, -1, -1]);
        let limits = [
            (TopicPartition::new(name.as_str(), 0), 10),
            (TopicPartition::new(name.as_str(), 1), -1),
        ];
        let deleted = admin.delete_records(&limits).await;
        assert_eq!(deleted[0].1.as_ref().unwrap_err().code, ErrorCode::OFFSET_OUT_OF_RANGE);
        assert_eq!(deleted[1].1, Ok(0));
        admin
            .delete_topics(std::slice::from_ref(&name))
            .await
            .remove(0)
            .1
            .unwrap();

        let quick = admin.with_timeout(Duration::from_millis(700));
        let missing = [(TopicPartition::new(name.as_str(), 0), OffsetSpec::Latest)];
        let items = quick.list_offsets(&missing, IsolationLevel::ReadUncommitted).await;
        assert_eq!(items[0].1.as_ref().unwrap_err().exception(), "TimeoutException");
    }
}
