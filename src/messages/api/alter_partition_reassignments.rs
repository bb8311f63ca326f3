//! AlterPartitionReassignments, API key 45. Generated, see `generator`.

pub use alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;

pub mod alter_partition_reassignments_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        AlterPartitionReassignmentsRequest {
            timeout_ms with_timeout_ms: i32 = 60000;
            allow_replication_factor_change with_allow_replication_factor_change: bool = true, 1+;
            topics with_topics: Vec<ReassignableTopic>;
        }
        ReassignableTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<ReassignablePartition>;
        }
        ReassignablePartition {
            partition_index with_partition_index: i32;
            replicas with_replicas: Option<Vec<BrokerId>>;
        }
    }
}

pub use alter_partition_reassignments_response::AlterPartitionReassignmentsResponse;

pub mod alter_partition_reassignments_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        AlterPartitionReassignmentsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            allow_replication_factor_change with_allow_replication_factor_change: bool = true, 1+ ignorable;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            responses with_responses: Vec<ReassignableTopicResponse>;
        }
        ReassignableTopicResponse {
            name with_name: TopicName;
            partitions with_partitions: Vec<ReassignablePartitionResponse>;
        }
        ReassignablePartitionResponse {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
