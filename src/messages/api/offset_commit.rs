//! OffsetCommit, API key 8. Generated, see `generator`.

pub use offset_commit_request::OffsetCommitRequest;

pub mod offset_commit_request {
    use crate::prelude::*;

    messages! { 2-10, flexible 8;
        OffsetCommitRequest {
            group_id with_group_id: GroupId;
            generation_id_or_member_epoch with_generation_id_or_member_epoch: i32 = (-1);
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 7+;
            retention_time_ms with_retention_time_ms: i64 = (-1), 2-4 ignorable;
            topics with_topics: Vec<OffsetCommitRequestTopic>;
        }
        OffsetCommitRequestTopic {
            name with_name: TopicName, 0-9 ignorable;
            topic_id with_topic_id: Uuid, 10+ ignorable;
            partitions with_partitions: Vec<OffsetCommitRequestPartition>;
        }
        OffsetCommitRequestPartition {
            partition_index with_partition_index: i32;
            committed_offset with_committed_offset: i64;
            committed_leader_epoch with_committed_leader_epoch: i32 = (-1), 6+ ignorable;
            committed_metadata with_committed_metadata: Option<StrBytes> = empty;
        }
    }
}

pub use offset_commit_response::OffsetCommitResponse;

pub mod offset_commit_response {
    use crate::prelude::*;

    messages! { 2-10, flexible 8;
        OffsetCommitResponse {
            throttle_time_ms with_throttle_time_ms: i32, 3+ ignorable;
            topics with_topics: Vec<OffsetCommitResponseTopic>;
        }
        OffsetCommitResponseTopic {
            name with_name: TopicName, 0-9 ignorable;
            topic_id with_topic_id: Uuid, 10+ ignorable;
            partitions with_partitions: Vec<OffsetCommitResponsePartition>;
        }
        OffsetCommitResponsePartition {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
