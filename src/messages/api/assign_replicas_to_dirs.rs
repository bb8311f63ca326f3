//! AssignReplicasToDirs, API key 73. Generated, see `generator`.

pub use assign_replicas_to_dirs_request::AssignReplicasToDirsRequest;

pub mod assign_replicas_to_dirs_request {
    use crate::prelude::*;

    pub use crate::api::describe_quorum_request::PartitionData;

    messages! { 0-0, flexible 0;
        AssignReplicasToDirsRequest {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
            directories with_directories: Vec<DirectoryData>;
        }
        DirectoryData {
            id with_id: Uuid;
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
    }
}

pub use assign_replicas_to_dirs_response::AssignReplicasToDirsResponse;

pub mod assign_replicas_to_dirs_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AssignReplicasToDirsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            directories with_directories: Vec<DirectoryData>;
        }
        DirectoryData {
            id with_id: Uuid;
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
