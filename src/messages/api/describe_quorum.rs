//! DescribeQuorum, API key 55. Generated, see `generator`.

pub use describe_quorum_request::DescribeQuorumRequest;

pub mod describe_quorum_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        DescribeQuorumRequest {
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
        }
    }
}

pub use describe_quorum_response::DescribeQuorumResponse;

pub mod describe_quorum_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        DescribeQuorumResponse {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty, 2+ ignorable;
            topics with_topics: Vec<TopicData>;
            nodes with_nodes: Vec<Node>, 2+;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty, 2+ ignorable;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
            high_watermark with_high_watermark: i64;
            current_voters with_current_voters: Vec<ReplicaState>;
            observers with_observers: Vec<ReplicaState>;
        }
        Node {
            node_id with_node_id: BrokerId;
            listeners with_listeners: Vec<Listener>;
        }
        Listener {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
        }
        ReplicaState {
            replica_id with_replica_id: BrokerId;
            replica_directory_id with_replica_directory_id: Uuid, 2+;
            log_end_offset with_log_end_offset: i64;
            last_fetch_timestamp with_last_fetch_timestamp: i64 = (-1), 1+ ignorable;
            last_caught_up_timestamp with_last_caught_up_timestamp: i64 = (-1), 1+ ignorable;
        }
    }
}
