//! ReadShareGroupStateSummary, API key 87. Generated, see `generator`.

pub use read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest;

pub mod read_share_group_state_summary_request {
    use crate::prelude::*;

    pub use crate::api::read_share_group_state_request::PartitionData;

    messages! { 0-1, flexible 0;
        ReadShareGroupStateSummaryRequest {
            group_id with_group_id: StrBytes;
            topics with_topics: Vec<ReadStateSummaryData>;
        }
        ReadStateSummaryData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
    }
}

pub use read_share_group_state_summary_response::ReadShareGroupStateSummaryResponse;

pub mod read_share_group_state_summary_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        ReadShareGroupStateSummaryResponse {
            results with_results: Vec<ReadStateSummaryResult>;
        }
        ReadStateSummaryResult {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionResult>;
        }
        PartitionResult {
            partition with_partition: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            state_epoch with_state_epoch: i32;
            leader_epoch with_leader_epoch: i32;
            start_offset with_start_offset: i64;
            delivery_complete_count with_delivery_complete_count: i32 = (-1), 1+ ignorable;
        }
    }
}
