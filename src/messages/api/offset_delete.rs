//! OffsetDelete, API key 47. Generated, see `generator`.

pub use offset_delete_request::OffsetDeleteRequest;

pub mod offset_delete_request {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        OffsetDeleteRequest {
            group_id with_group_id: GroupId;
            topics with_topics: Vec<OffsetDeleteRequestTopic>;
        }
        OffsetDeleteRequestTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<OffsetDeleteRequestPartition>;
        }
        OffsetDeleteRequestPartition {
            partition_index with_partition_index: i32;
        }
    }
}

pub use offset_delete_response::OffsetDeleteResponse;

pub mod offset_delete_response {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        OffsetDeleteResponse {
            error_code with_error_code: i16;
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<OffsetDeleteResponseTopic>;
        }
        OffsetDeleteResponseTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<OffsetDeleteResponsePartition>;
        }
        OffsetDeleteResponsePartition {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
