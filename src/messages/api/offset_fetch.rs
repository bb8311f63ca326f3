//! OffsetFetch, API key 9. Generated, see `generator`.

pub use offset_fetch_request::OffsetFetchRequest;

pub mod offset_fetch_request {
    use crate::prelude::*;

    messages! { 1-10, flexible 6;
        OffsetFetchRequest {
            group_id with_group_id: GroupId, 0-7;
            topics with_topics: Option<Vec<OffsetFetchRequestTopic>> = empty, 0-7;
            groups with_groups: Vec<OffsetFetchRequestGroup>, 8+;
            require_stable with_require_stable: bool, 7+;
        }
        OffsetFetchRequestTopic {
            name with_name: TopicName;
            partition_indexes with_partition_indexes: Vec<i32>;
        }
        OffsetFetchRequestGroup {
            group_id with_group_id: GroupId;
            member_id with_member_id: Option<StrBytes>, 9+ ignorable;
            member_epoch with_member_epoch: i32 = (-1), 9+ ignorable;
            topics with_topics: Option<Vec<OffsetFetchRequestTopics>> = empty;
        }
        OffsetFetchRequestTopics {
            name with_name: TopicName, 8-9 ignorable;
            topic_id with_topic_id: Uuid, 10+ ignorable;
            partition_indexes with_partition_indexes: Vec<i32>;
        }
    }
}

pub use offset_fetch_response::OffsetFetchResponse;

pub mod offset_fetch_response {
    use crate::prelude::*;

    messages! { 1-10, flexible 6;
        OffsetFetchResponse {
            throttle_time_ms with_throttle_time_ms: i32, 3+ ignorable;
            topics with_topics: Vec<OffsetFetchResponseTopic>, 0-7;
            error_code with_error_code: i16, 2-7 ignorable;
            groups with_groups: Vec<OffsetFetchResponseGroup>, 8+;
        }
        OffsetFetchResponseTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<OffsetFetchResponsePartition>;
        }
        OffsetFetchResponsePartition {
            partition_index with_partition_index: i32;
            committed_offset with_committed_offset: i64;
            committed_leader_epoch with_committed_leader_epoch: i32 = (-1), 5-7 ignorable;
            metadata with_metadata: Option<StrBytes> = empty;
            error_code with_error_code: i16;
        }
        OffsetFetchResponseGroup {
            group_id with_group_id: GroupId;
            topics with_topics: Vec<OffsetFetchResponseTopics>;
            error_code with_error_code: i16;
        }
        OffsetFetchResponseTopics {
            name with_name: TopicName, 8-9 ignorable;
            topic_id with_topic_id: Uuid, 10+ ignorable;
            partitions with_partitions: Vec<OffsetFetchResponsePartitions>;
        }
        OffsetFetchResponsePartitions {
            partition_index with_partition_index: i32;
            committed_offset with_committed_offset: i64;
            committed_leader_epoch with_committed_leader_epoch: i32 = (-1);
            metadata with_metadata: Option<StrBytes> = empty;
            error_code with_error_code: i16;
        }
    }
}
