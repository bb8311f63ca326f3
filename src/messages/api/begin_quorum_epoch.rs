//! BeginQuorumEpoch, API key 53. Generated, see `generator`.

pub use begin_quorum_epoch_request::BeginQuorumEpochRequest;

pub mod begin_quorum_epoch_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        BeginQuorumEpochRequest {
            cluster_id with_cluster_id: Option<StrBytes>;
            voter_id with_voter_id: BrokerId = (-1), 1+ ignorable;
            topics with_topics: Vec<TopicData>;
            leader_endpoints with_leader_endpoints: Vec<LeaderEndpoint>, 1+ ignorable;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            voter_directory_id with_voter_directory_id: Uuid, 1+ ignorable;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
        }
        LeaderEndpoint {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
        }
    }
}

pub use begin_quorum_epoch_response::BeginQuorumEpochResponse;

pub mod begin_quorum_epoch_response {
    use crate::prelude::*;

    pub use crate::api::vote_response::NodeEndpoint;

    messages! { 0-1, flexible 1;
        BeginQuorumEpochResponse {
            error_code with_error_code: i16;
            topics with_topics: Vec<TopicData>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>, 1+, tag 0;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
        }
    }
}
