//! WriteShareGroupState, API key 85. Generated, see `generator`.

pub use write_share_group_state_request::WriteShareGroupStateRequest;

pub mod write_share_group_state_request {
    use crate::prelude::*;

    pub use crate::api::read_share_group_state_response::StateBatch;

    messages! { 0-1, flexible 0;
        WriteShareGroupStateRequest {
            group_id with_group_id: StrBytes;
            topics with_topics: Vec<WriteStateData>;
        }
        WriteStateData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition with_partition: i32;
            state_epoch with_state_epoch: i32;
            leader_epoch with_leader_epoch: i32;
            start_offset with_start_offset: i64;
            delivery_complete_count with_delivery_complete_count: i32 = (-1), 1+ ignorable;
            state_batches with_state_batches: Vec<StateBatch>;
        }
    }
}

pub use write_share_group_state_response::WriteShareGroupStateResponse;

pub mod write_share_group_state_response {
    use crate::prelude::*;

    pub use crate::api::initialize_share_group_state_response::PartitionResult;

    messages! { 0-1, flexible 0;
        WriteShareGroupStateResponse {
            results with_results: Vec<WriteStateResult>;
        }
        WriteStateResult {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionResult>;
        }
    }
}
