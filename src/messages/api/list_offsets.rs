//! ListOffsets, API key 2. Generated, see `generator`.

pub use list_offsets_request::ListOffsetsRequest;

pub mod list_offsets_request {
    use crate::prelude::*;

    messages! { 1-11, flexible 6;
        ListOffsetsRequest {
            replica_id with_replica_id: BrokerId;
            isolation_level with_isolation_level: i8, 2+;
            topics with_topics: Vec<ListOffsetsTopic>;
            timeout_ms with_timeout_ms: i32, 10+ ignorable;
        }
        ListOffsetsTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<ListOffsetsPartition>;
        }
        ListOffsetsPartition {
            partition_index with_partition_index: i32;
            current_leader_epoch with_current_leader_epoch: i32 = (-1), 4+ ignorable;
            timestamp with_timestamp: i64;
        }
    }
}

pub use list_offsets_response::ListOffsetsResponse;

pub mod list_offsets_response {
    use crate::prelude::*;

    messages! { 1-11, flexible 6;
        ListOffsetsResponse {
            throttle_time_ms with_throttle_time_ms: i32, 2+ ignorable;
            topics with_topics: Vec<ListOffsetsTopicResponse>;
        }
        ListOffsetsTopicResponse {
            name with_name: TopicName;
            partitions with_partitions: Vec<ListOffsetsPartitionResponse>;
        }
        ListOffsetsPartitionResponse {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            timestamp with_timestamp: i64 = (-1);
            offset with_offset: i64 = (-1);
            leader_epoch with_leader_epoch: i32 = (-1), 4+;
        }
    }
}
