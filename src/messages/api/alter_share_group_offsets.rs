//! AlterShareGroupOffsets, API key 91. Generated, see `generator`.

pub use alter_share_group_offsets_request::AlterShareGroupOffsetsRequest;

pub mod alter_share_group_offsets_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AlterShareGroupOffsetsRequest {
            group_id with_group_id: GroupId;
            topics with_topics: Vec<AlterShareGroupOffsetsRequestTopic>;
        }
        AlterShareGroupOffsetsRequestTopic {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<AlterShareGroupOffsetsRequestPartition>;
        }
        AlterShareGroupOffsetsRequestPartition {
            partition_index with_partition_index: i32;
            start_offset with_start_offset: i64;
        }
    }
}

pub use alter_share_group_offsets_response::AlterShareGroupOffsetsResponse;

pub mod alter_share_group_offsets_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AlterShareGroupOffsetsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            responses with_responses: Vec<AlterShareGroupOffsetsResponseTopic>;
        }
        AlterShareGroupOffsetsResponseTopic {
            topic_name with_topic_name: TopicName;
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<AlterShareGroupOffsetsResponsePartition>;
        }
        AlterShareGroupOffsetsResponsePartition {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
