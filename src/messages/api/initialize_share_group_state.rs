//! InitializeShareGroupState, API key 83. Generated, see `generator`.

pub use initialize_share_group_state_request::InitializeShareGroupStateRequest;

pub mod initialize_share_group_state_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        InitializeShareGroupStateRequest {
            group_id with_group_id: StrBytes;
            topics with_topics: Vec<InitializeStateData>;
        }
        InitializeStateData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition with_partition: i32;
            state_epoch with_state_epoch: i32;
            start_offset with_start_offset: i64;
        }
    }
}

pub use initialize_share_group_state_response::InitializeShareGroupStateResponse;

pub mod initialize_share_group_state_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        InitializeShareGroupStateResponse {
            results with_results: Vec<InitializeStateResult>;
        }
        InitializeStateResult {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionResult>;
        }
        PartitionResult {
            partition with_partition: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
