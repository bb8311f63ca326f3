//! TxnOffsetCommit, API key 28. Generated, see `generator`.

pub use txn_offset_commit_request::TxnOffsetCommitRequest;

pub mod txn_offset_commit_request {
    use crate::prelude::*;

    messages! { 0-6, flexible 3;
        TxnOffsetCommitRequest {
            transactional_id with_transactional_id: TransactionalId;
            group_id with_group_id: GroupId;
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            generation_id with_generation_id: i32 = (-1), 3+;
            member_id with_member_id: StrBytes, 3+;
            group_instance_id with_group_instance_id: Option<StrBytes>, 3+;
            topics with_topics: Vec<TxnOffsetCommitRequestTopic>;
        }
        TxnOffsetCommitRequestTopic {
            name with_name: TopicName, 0-5 ignorable;
            topic_id with_topic_id: Uuid, 6+ ignorable;
            partitions with_partitions: Vec<TxnOffsetCommitRequestPartition>;
        }
        TxnOffsetCommitRequestPartition {
            partition_index with_partition_index: i32;
            committed_offset with_committed_offset: i64;
            committed_leader_epoch with_committed_leader_epoch: i32 = (-1), 2+ ignorable;
            committed_metadata with_committed_metadata: Option<StrBytes> = empty;
        }
    }
}

pub use txn_offset_commit_response::TxnOffsetCommitResponse;

pub mod txn_offset_commit_response {
    use crate::prelude::*;

    messages! { 0-6, flexible 3;
        TxnOffsetCommitResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<TxnOffsetCommitResponseTopic>;
        }
        TxnOffsetCommitResponseTopic {
            name with_name: TopicName, 0-5 ignorable;
            topic_id with_topic_id: Uuid, 6+ ignorable;
            partitions with_partitions: Vec<TxnOffsetCommitResponsePartition>;
        }
        TxnOffsetCommitResponsePartition {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
