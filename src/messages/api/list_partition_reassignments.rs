//! ListPartitionReassignments, API key 46. Generated, see `generator`.

pub use list_partition_reassignments_request::ListPartitionReassignmentsRequest;

pub mod list_partition_reassignments_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ListPartitionReassignmentsRequest {
            timeout_ms with_timeout_ms: i32 = 60000;
            topics with_topics: Option<Vec<ListPartitionReassignmentsTopics>>;
        }
        ListPartitionReassignmentsTopics {
            name with_name: TopicName;
            partition_indexes with_partition_indexes: Vec<i32>;
        }
    }
}

pub use list_partition_reassignments_response::ListPartitionReassignmentsResponse;

pub mod list_partition_reassignments_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ListPartitionReassignmentsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            topics with_topics: Vec<OngoingTopicReassignment>;
        }
        OngoingTopicReassignment {
            name with_name: TopicName;
            partitions with_partitions: Vec<OngoingPartitionReassignment>;
        }
        OngoingPartitionReassignment {
            partition_index with_partition_index: i32;
            replicas with_replicas: Vec<BrokerId>;
            adding_replicas with_adding_replicas: Vec<BrokerId>;
            removing_replicas with_removing_replicas: Vec<BrokerId>;
        }
    }
}
