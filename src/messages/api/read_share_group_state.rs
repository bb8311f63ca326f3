//! ReadShareGroupState, API key 84. Generated, see `generator`.

pub use read_share_group_state_request::ReadShareGroupStateRequest;

pub mod read_share_group_state_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ReadShareGroupStateRequest {
            group_id with_group_id: StrBytes;
            topics with_topics: Vec<ReadStateData>;
        }
        ReadStateData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition with_partition: i32;
            leader_epoch with_leader_epoch: i32;
        }
    }
}

pub use read_share_group_state_response::ReadShareGroupStateResponse;

pub mod read_share_group_state_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ReadShareGroupStateResponse {
            results with_results: Vec<ReadStateResult>;
        }
        ReadStateResult {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionResult>;
        }
        PartitionResult {
            partition with_partition: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            state_epoch with_state_epoch: i32;
            start_offset with_start_offset: i64;
            state_batches with_state_batches: Vec<StateBatch>;
        }
        StateBatch {
            first_offset with_first_offset: i64;
            last_offset with_last_offset: i64;
            delivery_state with_delivery_state: i8;
            delivery_count with_delivery_count: i16;
        }
    }
}
