//! DeleteShareGroupState, API key 86. Generated, see `generator`.

pub use delete_share_group_state_request::DeleteShareGroupStateRequest;

pub mod delete_share_group_state_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DeleteShareGroupStateRequest {
            group_id with_group_id: StrBytes;
            topics with_topics: Vec<DeleteStateData>;
        }
        DeleteStateData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition with_partition: i32;
        }
    }
}

pub use delete_share_group_state_response::DeleteShareGroupStateResponse;

pub mod delete_share_group_state_response {
    use crate::prelude::*;

    pub use crate::api::initialize_share_group_state_response::PartitionResult;

    messages! { 0-0, flexible 0;
        DeleteShareGroupStateResponse {
            results with_results: Vec<DeleteStateResult>;
        }
        DeleteStateResult {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionResult>;
        }
    }
}
