//! Fetch, API key 1. Generated, see `generator`.

pub use fetch_request::FetchRequest;

pub mod fetch_request {
    use crate::prelude::*;

    messages! { 4-18, flexible 12;
        FetchRequest {
            cluster_id with_cluster_id: Option<StrBytes>, 12+ ignorable, tag 0;
            replica_id with_replica_id: BrokerId = (-1), 0-14;
            replica_state with_replica_state: ReplicaState, 15+, tag 1;
            max_wait_ms with_max_wait_ms: i32;
            min_bytes with_min_bytes: i32;
            max_bytes with_max_bytes: i32 = 0x7fffffff;
            isolation_level with_isolation_level: i8;
            session_id with_session_id: i32, 7+ ignorable;
            session_epoch with_session_epoch: i32 = (-1), 7+ ignorable;
            topics with_topics: Vec<FetchTopic>;
            forgotten_topics_data with_forgotten_topics_data: Vec<ForgottenTopic>, 7+;
            rack_id with_rack_id: StrBytes, 11+ ignorable;
        }
        ReplicaState {
            replica_id with_replica_id: BrokerId = (-1);
            replica_epoch with_replica_epoch: i64 = (-1);
        }
        FetchTopic {
            topic with_topic: TopicName, 0-12 ignorable;
            topic_id with_topic_id: Uuid, 13+ ignorable;
            partitions with_partitions: Vec<FetchPartition>;
        }
        FetchPartition {
            partition with_partition: i32;
            current_leader_epoch with_current_leader_epoch: i32 = (-1), 9+ ignorable;
            fetch_offset with_fetch_offset: i64;
            last_fetched_epoch with_last_fetched_epoch: i32 = (-1), 12+;
            log_start_offset with_log_start_offset: i64 = (-1), 5+ ignorable;
            partition_max_bytes with_partition_max_bytes: i32;
            replica_directory_id with_replica_directory_id: Uuid, 17+ ignorable, tag 0;
            high_watermark with_high_watermark: i64 = 9223372036854775807, 18+ ignorable, tag 1;
        }
        ForgottenTopic {
            topic with_topic: TopicName, 7-12 ignorable;
            topic_id with_topic_id: Uuid, 13+ ignorable;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use fetch_response::FetchResponse;

pub mod fetch_response {
    use crate::prelude::*;

    pub use crate::api::produce_response::LeaderIdAndEpoch;
    pub use crate::api::produce_response::NodeEndpoint;

    messages! { 4-18, flexible 12;
        FetchResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16, 7+ ignorable;
            session_id with_session_id: i32, 7+;
            responses with_responses: Vec<FetchableTopicResponse>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>, 16+, tag 0;
        }
        FetchableTopicResponse {
            topic with_topic: TopicName, 0-12 ignorable;
            topic_id with_topic_id: Uuid, 13+ ignorable;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            high_watermark with_high_watermark: i64;
            last_stable_offset with_last_stable_offset: i64 = (-1);
            log_start_offset with_log_start_offset: i64 = (-1), 5+ ignorable;
            diverging_epoch with_diverging_epoch: EpochEndOffset, 12+, tag 0;
            current_leader with_current_leader: LeaderIdAndEpoch, 12+, tag 1;
            snapshot_id with_snapshot_id: SnapshotId, 12+, tag 2;
            aborted_transactions with_aborted_transactions: Option<Vec<AbortedTransaction>> = empty;
            preferred_read_replica with_preferred_read_replica: BrokerId = (-1), 11+;
            records with_records: Option<Bytes> = empty;
        }
        EpochEndOffset {
            epoch with_epoch: i32 = (-1);
            end_offset with_end_offset: i64 = (-1);
        }
        SnapshotId {
            end_offset with_end_offset: i64 = (-1);
            epoch with_epoch: i32 = (-1);
        }
        AbortedTransaction {
            producer_id with_producer_id: ProducerId;
            first_offset with_first_offset: i64;
        }
    }
}
