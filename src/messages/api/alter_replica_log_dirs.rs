//! AlterReplicaLogDirs, API key 34. Generated, see `generator`.

pub use alter_replica_log_dirs_request::AlterReplicaLogDirsRequest;

pub mod alter_replica_log_dirs_request {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        AlterReplicaLogDirsRequest {
            dirs with_dirs: Vec<AlterReplicaLogDir>;
        }
        AlterReplicaLogDir {
            path with_path: StrBytes;
            topics with_topics: Vec<AlterReplicaLogDirTopic>;
        }
        AlterReplicaLogDirTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use alter_replica_log_dirs_response::AlterReplicaLogDirsResponse;

pub mod alter_replica_log_dirs_response {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        AlterReplicaLogDirsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<AlterReplicaLogDirTopicResult>;
        }
        AlterReplicaLogDirTopicResult {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<AlterReplicaLogDirPartitionResult>;
        }
        AlterReplicaLogDirPartitionResult {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
