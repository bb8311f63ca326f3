//! The requests of a transactional producer to its coordinator, in the versions before KIP-890. All brokers take them,
//! and the epoch stays the same from one transaction to the next.

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use kt_formats::wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kt_formats::wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, EndTxnRequest, GroupId, ProducerId, TransactionalId,
    TxnOffsetCommitRequest,
};
use kt_formats::wire::protocol::VersionRange;

use super::driver::{CallNames, Outcome};
use super::transactions::transaction_coordinators;
use super::*;

/// A producer that got its id and epoch from [`Admin::fence_producers`].
#[derive(Clone, Copy, Debug)]
pub struct Transactor<'a> {
    pub transactional_id: &'a str,
    pub producer_id: i64,
    pub epoch: i16,
}

impl Admin {
    /// Adds partitions to the open transaction, or begins one with them.
    ///
    /// # Errors
    /// The producer is fenced, may not write to a topic, or gets no answer.
    pub async fn add_to_transaction(&self, producer: Transactor<'_>, all: &[TopicPartition]) -> Result<(), ApiError> {
        let topic = |partitions: &[TopicPartition]| {
            AddPartitionsToTxnTopic::default()
                .with_name(topic_name(&partitions[0].topic))
                .with_partitions(partitions.iter().map(|tp| tp.partition).collect())
        };
        let mut all = all.to_vec();
        all.sort();
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(TransactionalId(text(producer.transactional_id)))
            .with_v3_and_below_producer_id(ProducerId(producer.producer_id))
            .with_v3_and_below_producer_epoch(producer.epoch)
            .with_v3_and_below_topics(all.chunk_by(|a, b| a.topic == b.topic).map(topic).collect());
        self.tell_coordinator(producer, "addPartitionsToTransaction", request, 3, |response| {
            let results = response.results_by_topic_v3_and_below.iter();
            let codes = results.flat_map(|topic| &topic.results_by_partition);
            let mut codes = codes.map(|partition| partition.partition_error_code);
            let is_cause = |code: &i16| *code != 0 && *code != ErrorCode::OPERATION_NOT_ATTEMPTED.code();
            codes.find(is_cause).unwrap_or(0)
        })
        .await
    }

    /// Makes offsets of a group part of the open transaction, or begins one with them. The group's members are not asked, so
    /// the transactional id has to keep other owners of the partitions out.
    ///
    /// # Errors
    /// The producer is fenced, may not use the group, or gets no answer.
    pub async fn add_offsets_to_transaction(
        &self,
        producer: Transactor<'_>,
        group: &str,
        offsets: &[(TopicPartition, i64)],
    ) -> Result<(), ApiError> {
        self.add_offsets_with_metadata(producer, group, offsets, "").await
    }

    pub(crate) async fn add_offsets_with_metadata(
        &self,
        producer: Transactor<'_>,
        group: &str,
        offsets: &[(TopicPartition, i64)],
        metadata: &str,
    ) -> Result<(), ApiError> {
        let request = AddOffsetsToTxnRequest::default()
            .with_transactional_id(TransactionalId(text(producer.transactional_id)))
            .with_producer_id(ProducerId(producer.producer_id))
            .with_producer_epoch(producer.epoch)
            .with_group_id(GroupId(text(group)));
        self.tell_coordinator(producer, "addOffsetsToTransaction", request, 3, |response| {
            response.error_code
        })
        .await?;

        let partition = |(tp, offset): &(TopicPartition, i64)| {
            TxnOffsetCommitRequestPartition::default()
                .with_partition_index(tp.partition)
                .with_committed_offset(*offset)
                .with_committed_metadata(Some(text(metadata)))
        };
        let topic = |all: &[(TopicPartition, i64)]| {
            TxnOffsetCommitRequestTopic::default()
                .with_name(topic_name(&all[0].0.topic))
                .with_partitions(all.iter().map(partition).collect())
        };
        let request = &TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(text(producer.transactional_id)))
            .with_producer_id(ProducerId(producer.producer_id))
            .with_producer_epoch(producer.epoch)
            .with_group_id(GroupId(text(group)))
            .with_topics(offsets.chunk_by(|a, b| a.0.topic == b.0.topic).map(topic).collect());
        let names = CallNames {
            lookup: "txnOffsetCommit(api=FIND_COORDINATOR)",
            fulfil: "txnOffsetCommit",
        };
        let fulfil = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let spec = CallSpec {
                    versions: VersionRange { min: 0, max: 3 },
                    ..spec
                };
                let response = admin.router.call(spec, |_| request.clone(), |_| Verdict::Done).await?;
                let results = response.topics.iter().flat_map(|topic| &topic.partitions);
                let code = results
                    .map(|partition| partition.error_code)
                    .find(|code| *code != 0)
                    .unwrap_or(0);
                Ok(keys.into_iter().map(|key| (key, outcome(code))).collect())
            }
            .boxed()
        };
        self.drive_groups(names, &[group.to_owned()], fulfil).await.remove(0).1
    }

    /// Commits the open transaction.
    ///
    /// # Errors
    /// The producer is fenced, the transaction has timed out, or there is no answer. Then it may have been committed.
    pub async fn commit_transaction(&self, producer: Transactor<'_>) -> Result<(), ApiError> {
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(text(producer.transactional_id)))
            .with_producer_id(ProducerId(producer.producer_id))
            .with_producer_epoch(producer.epoch)
            .with_committed(true);
        self.tell_coordinator(producer, "commitTransaction", request, 4, |response| {
            response.error_code
        })
        .await
    }

    async fn tell_coordinator<R: Request<Response: Send> + Clone + Send + Sync>(
        &self,
        producer: Transactor<'_>,
        name: &'static str,
        request: R,
        max_version: i16,
        code_of: fn(&R::Response) -> i16,
    ) -> Result<(), ApiError> {
        let names = CallNames {
            lookup: "findTransaction(api=FIND_COORDINATOR)",
            fulfil: name,
        };
        let fulfil = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            let request = &request;
            async move {
                let versions = VersionRange {
                    min: 0,
                    max: max_version,
                };
                let spec = CallSpec { versions, ..spec };
                let response = admin.router.call(spec, |_| request.clone(), |_| Verdict::Done).await?;
                Ok(keys.into_iter().map(|key| (key, outcome(code_of(&response)))).collect())
            }
            .boxed()
        };
        let key = [producer.transactional_id.to_owned()];
        self.drive(names, &key, transaction_coordinators, fulfil)
            .await
            .remove(0)
            .1
    }
}

fn outcome(code: i16) -> Outcome<()> {
    match ErrorCode::from(code) {
        code @ ErrorCode::CONCURRENT_TRANSACTIONS => Outcome::Retry(code.into()),
        code => Outcome::from_coordinator_code(code.code(), None, || ()),
    }
}
