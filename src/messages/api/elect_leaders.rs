//! ElectLeaders, API key 43. Generated, see `generator`.

pub use elect_leaders_request::ElectLeadersRequest;

pub mod elect_leaders_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        ElectLeadersRequest {
            election_type with_election_type: i8, 1+;
            topic_partitions with_topic_partitions: Option<Vec<TopicPartitions>> = empty;
            timeout_ms with_timeout_ms: i32 = 60000;
        }
        TopicPartitions {
            topic with_topic: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use elect_leaders_response::ElectLeadersResponse;

pub mod elect_leaders_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        ElectLeadersResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16, 1+;
            replica_election_results with_replica_election_results: Vec<ReplicaElectionResult>;
        }
        ReplicaElectionResult {
            topic with_topic: TopicName;
            partition_result with_partition_result: Vec<PartitionResult>;
        }
        PartitionResult {
            partition_id with_partition_id: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
