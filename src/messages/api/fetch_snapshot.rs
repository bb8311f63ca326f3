//! FetchSnapshot, API key 59. Generated, see `generator`.

pub use fetch_snapshot_request::FetchSnapshotRequest;

pub mod fetch_snapshot_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        FetchSnapshotRequest {
            cluster_id with_cluster_id: Option<StrBytes>, tag 0;
            replica_id with_replica_id: BrokerId = (-1);
            max_bytes with_max_bytes: i32 = 0x7fffffff;
            topics with_topics: Vec<TopicSnapshot>;
        }
        TopicSnapshot {
            name with_name: TopicName;
            partitions with_partitions: Vec<PartitionSnapshot>;
        }
        PartitionSnapshot {
            partition with_partition: i32;
            current_leader_epoch with_current_leader_epoch: i32;
            snapshot_id with_snapshot_id: SnapshotId;
            position with_position: i64;
            replica_directory_id with_replica_directory_id: Uuid, 1+ ignorable, tag 0;
        }
        SnapshotId {
            end_offset with_end_offset: i64;
            epoch with_epoch: i32;
        }
    }
}

pub use fetch_snapshot_response::FetchSnapshotResponse;

pub mod fetch_snapshot_response {
    use crate::prelude::*;

    pub use crate::api::fetch_snapshot_request::SnapshotId;
    pub use crate::api::vote_response::NodeEndpoint;

    messages! { 0-1, flexible 0;
        FetchSnapshotResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            topics with_topics: Vec<TopicSnapshot>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>, 1+, tag 0;
        }
        TopicSnapshot {
            name with_name: TopicName;
            partitions with_partitions: Vec<PartitionSnapshot>;
        }
        PartitionSnapshot {
            index with_index: i32;
            error_code with_error_code: i16;
            snapshot_id with_snapshot_id: SnapshotId;
            current_leader with_current_leader: LeaderIdAndEpoch, tag 0;
            size with_size: i64;
            position with_position: i64;
            unaligned_records with_unaligned_records: Bytes;
        }
        LeaderIdAndEpoch {
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
        }
    }
}
