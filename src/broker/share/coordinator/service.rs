//! The requests to the share coordinator (Kafka: `ShareCoordinatorService`). All of them have the same shape: share
//! partitions of one group, with a result for each.

use std::future::Future;

use futures_util::future::join_all;
use kt_formats::wire::protocol::{Request, StrBytes};
use uuid::Uuid;

use super::wire::{
    DeletePartition, DeleteShareGroupStateRequest, DeletedPartition, InitializePartition,
    InitializeShareGroupStateRequest, InitializedPartition, ReadPartition, ReadPartitionResult,
    ReadShareGroupStateRequest, ReadShareGroupStateSummaryRequest, SummaryPartition, SummaryPartitionResult,
    WritePartition, WriteShareGroupStateRequest, WrittenPartition,
};
use super::{ShareCoordinator, ShareKey, ShareState, StateBatch, StateWrite, wire};
use kt_formats::wire::ErrorCode;

/// Share partitions or their results, by topic.
pub type ByTopic<P> = Vec<(Uuid, Vec<P>)>;

/// The shape of a request and its response.
pub trait StateMessage: Request<Response: Send> + Send + Sync {
    /// What is asked for one share partition.
    type Partition: Clone + Send + Sync;
    /// The answer for one share partition, with its error.
    type Answer: Default + Send;

    fn new(group_id: &str, topics: ByTopic<Self::Partition>) -> Self;
    fn into_parts(self) -> (StrBytes, ByTopic<Self::Partition>);
    fn index(partition: &Self::Partition) -> i32;

    fn respond(results: ByTopic<Self::Answer>) -> Self::Response;
    fn results(response: Self::Response) -> ByTopic<Self::Answer>;
    /// Adds the partition's number, and the error if there is one.
    fn answer(partition: i32, result: Result<Self::Answer, ErrorCode>) -> Self::Answer;
    fn outcome(answer: Self::Answer) -> (i32, Result<Self::Answer, ErrorCode>);
}

macro_rules! state_messages {
    ($($request:ident { $topic:ident, $partition:ident } => $response:ident { $answers:ident, $answer:ident };)*) => {$(
        impl StateMessage for $request {
            type Partition = $partition;
            type Answer = $answer;

            fn new(group_id: &str, topics: ByTopic<$partition>) -> Self {
                let topic = |(topic_id, partitions)| wire::$topic { topic_id, partitions };
                Self {
                    group_id: StrBytes::from_string(group_id.to_owned()),
                    topics: topics.into_iter().map(topic).collect(),
                }
            }

            fn into_parts(self) -> (StrBytes, ByTopic<$partition>) {
                let topics = self.topics.into_iter().map(|topic| (topic.topic_id, topic.partitions));
                (self.group_id, topics.collect())
            }

            fn index(partition: &$partition) -> i32 {
                partition.partition
            }

            fn respond(results: ByTopic<$answer>) -> wire::$response {
                let topic = |(topic_id, partitions)| wire::$answers { topic_id, partitions };
                wire::$response {
                    results: results.into_iter().map(topic).collect(),
                }
            }

            fn results(response: wire::$response) -> ByTopic<$answer> {
                let topics = response.results.into_iter();
                topics.map(|topic| (topic.topic_id, topic.partitions)).collect()
            }

            fn answer(partition: i32, result: Result<$answer, ErrorCode>) -> $answer {
                let error = result.as_ref().err().copied();
                let mut answer = result.unwrap_or_default();
                answer.partition = partition;
                answer.error_code = error.map_or(0, ErrorCode::code);
                answer.error_message = error.map(|code| StrBytes::from_static_str(code.message()));
                answer
            }

            fn outcome(answer: $answer) -> (i32, Result<$answer, ErrorCode>) {
                let code = ErrorCode::from(answer.error_code);
                (answer.partition, code.into_result().map(|()| answer))
            }
        }
    )*};
}

state_messages! {
    InitializeShareGroupStateRequest { InitializeTopic, InitializePartition }
        => InitializeShareGroupStateResponse { InitializedTopic, InitializedPartition };
    ReadShareGroupStateRequest { ReadTopic, ReadPartition }
        => ReadShareGroupStateResponse { ReadTopicResult, ReadPartitionResult };
    WriteShareGroupStateRequest { WriteTopic, WritePartition }
        => WriteShareGroupStateResponse { WrittenTopic, WrittenPartition };
    DeleteShareGroupStateRequest { DeleteTopic, DeletePartition }
        => DeleteShareGroupStateResponse { DeletedTopic, DeletedPartition };
    ReadShareGroupStateSummaryRequest { SummaryTopic, SummaryPartition }
        => ReadShareGroupStateSummaryResponse { SummaryTopicResult, SummaryPartitionResult };
}

/// A request that the share coordinator can carry out.
pub trait StateRequest: StateMessage {
    /// Whether a partition leader that has the old state must load it again.
    const REPLACES_STATE: bool = false;

    /// Carries out the request for one share partition.
    fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        request: &Self::Partition,
    ) -> impl Future<Output = Result<Self::Answer, ErrorCode>> + Send;
}

impl ShareCoordinator {
    /// Carries out a request, whether it comes from this node or from another.
    pub async fn handle<R: StateRequest>(&self, request: R) -> R::Response {
        let (group_id, topics) = request.into_parts();
        let mut results = Vec::with_capacity(topics.len());
        for (topic_id, partitions) in topics {
            let mut answers = Vec::with_capacity(partitions.len());
            for request in partitions {
                let key = ShareKey {
                    group_id: group_id.to_string(),
                    topic_id,
                    partition: R::index(&request),
                };
                answers.push(self.answer::<R>(key, request));
            }
            results.push((topic_id, join_all(answers).await));
        }
        R::respond(results)
    }

    async fn answer<R: StateRequest>(&self, key: ShareKey, request: R::Partition) -> R::Answer {
        let result = match key.group_id.is_empty() || key.topic_id.is_nil() || key.partition < 0 {
            true => Err(ErrorCode::INVALID_REQUEST),
            false => R::perform(self, &key, &request).await,
        };
        R::answer(key.partition, result)
    }
}

impl StateRequest for InitializeShareGroupStateRequest {
    const REPLACES_STATE: bool = true;

    async fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        request: &InitializePartition,
    ) -> Result<InitializedPartition, ErrorCode> {
        let initialized = coordinator.initialize(key, request.state_epoch, request.start_offset);
        initialized.await.map(|()| InitializedPartition::default())
    }
}

impl StateRequest for ReadShareGroupStateRequest {
    async fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        request: &ReadPartition,
    ) -> Result<ReadPartitionResult, ErrorCode> {
        let state = coordinator.read(key, request.leader_epoch).await?;
        Ok(ReadPartitionResult {
            state_epoch: state.state_epoch,
            start_offset: state.start_offset,
            state_batches: state.batches.into_iter().map(Into::into).collect(),
            ..ReadPartitionResult::default()
        })
    }
}

impl StateRequest for WriteShareGroupStateRequest {
    async fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        request: &WritePartition,
    ) -> Result<WrittenPartition, ErrorCode> {
        let write = StateWrite {
            state_epoch: request.state_epoch,
            leader_epoch: request.leader_epoch,
            start_offset: request.start_offset,
            delivery_complete_count: request.delivery_complete_count,
            batches: request.state_batches.iter().cloned().map(Into::into).collect(),
        };
        coordinator
            .write(key, &write)
            .await
            .map(|()| WrittenPartition::default())
    }
}

impl StateRequest for DeleteShareGroupStateRequest {
    const REPLACES_STATE: bool = true;

    async fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        _: &DeletePartition,
    ) -> Result<DeletedPartition, ErrorCode> {
        coordinator.delete(key).await.map(|()| DeletedPartition::default())
    }
}

impl StateRequest for ReadShareGroupStateSummaryRequest {
    async fn perform(
        coordinator: &ShareCoordinator,
        key: &ShareKey,
        _: &SummaryPartition,
    ) -> Result<SummaryPartitionResult, ErrorCode> {
        // A share partition without state is not an error.
        let ShareState {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            ..
        } = coordinator.summary(key).await?.unwrap_or_default();
        Ok(SummaryPartitionResult {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            ..SummaryPartitionResult::default()
        })
    }
}

impl From<StateBatch> for wire::StateBatch {
    fn from(batch: StateBatch) -> Self {
        Self {
            first_offset: batch.first,
            last_offset: batch.last,
            delivery_state: batch.state,
            delivery_count: batch.delivery_count,
        }
    }
}

impl From<wire::StateBatch> for StateBatch {
    fn from(batch: wire::StateBatch) -> Self {
        Self {
            first: batch.first_offset,
            last: batch.last_offset,
            state: batch.delivery_state,
            delivery_count: batch.delivery_count,
        }
    }
}
