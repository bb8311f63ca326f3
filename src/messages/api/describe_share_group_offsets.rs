//! DescribeShareGroupOffsets, API key 90. Generated, see `generator`.

pub use describe_share_group_offsets_request::DescribeShareGroupOffsetsRequest;

pub mod describe_share_group_offsets_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        DescribeShareGroupOffsetsRequest {
            groups with_groups: Vec<DescribeShareGroupOffsetsRequestGroup>;
        }
        DescribeShareGroupOffsetsRequestGroup {
            group_id with_group_id: GroupId;
            topics with_topics: Option<Vec<DescribeShareGroupOffsetsRequestTopic>> = empty;
        }
        DescribeShareGroupOffsetsRequestTopic {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse;

pub mod describe_share_group_offsets_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        DescribeShareGroupOffsetsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            groups with_groups: Vec<DescribeShareGroupOffsetsResponseGroup>;
        }
        DescribeShareGroupOffsetsResponseGroup {
            group_id with_group_id: GroupId;
            topics with_topics: Vec<DescribeShareGroupOffsetsResponseTopic>;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
        DescribeShareGroupOffsetsResponseTopic {
            topic_name with_topic_name: TopicName;
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<DescribeShareGroupOffsetsResponsePartition>;
        }
        DescribeShareGroupOffsetsResponsePartition {
            partition_index with_partition_index: i32;
            start_offset with_start_offset: i64;
            leader_epoch with_leader_epoch: i32;
            lag with_lag: i64 = (-1), 1+ ignorable;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
