//! CreatePartitions, API key 37. Generated, see `generator`.

pub use create_partitions_request::CreatePartitionsRequest;

pub mod create_partitions_request {
    use crate::prelude::*;

    messages! { 0-3, flexible 2;
        CreatePartitionsRequest {
            topics with_topics: Vec<CreatePartitionsTopic>;
            timeout_ms with_timeout_ms: i32;
            validate_only with_validate_only: bool;
        }
        CreatePartitionsTopic {
            name with_name: TopicName;
            count with_count: i32;
            assignments with_assignments: Option<Vec<CreatePartitionsAssignment>> = empty;
        }
        CreatePartitionsAssignment {
            broker_ids with_broker_ids: Vec<BrokerId>;
        }
    }
}

pub use create_partitions_response::CreatePartitionsResponse;

pub mod create_partitions_response {
    use crate::prelude::*;

    messages! { 0-3, flexible 2;
        CreatePartitionsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<CreatePartitionsTopicResult>;
        }
        CreatePartitionsTopicResult {
            name with_name: TopicName;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
