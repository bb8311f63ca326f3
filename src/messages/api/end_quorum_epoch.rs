//! EndQuorumEpoch, API key 54. Generated, see `generator`.

pub use end_quorum_epoch_request::EndQuorumEpochRequest;

pub mod end_quorum_epoch_request {
    use crate::prelude::*;

    pub use crate::api::begin_quorum_epoch_request::LeaderEndpoint;

    messages! { 0-1, flexible 1;
        EndQuorumEpochRequest {
            cluster_id with_cluster_id: Option<StrBytes>;
            topics with_topics: Vec<TopicData>;
            leader_endpoints with_leader_endpoints: Vec<LeaderEndpoint>, 1+ ignorable;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
            preferred_successors with_preferred_successors: Vec<i32>, 0-0 ignorable;
            preferred_candidates with_preferred_candidates: Vec<ReplicaInfo>, 1+ ignorable;
        }
        ReplicaInfo {
            candidate_id with_candidate_id: BrokerId;
            candidate_directory_id with_candidate_directory_id: Uuid;
        }
    }
}

pub use end_quorum_epoch_response::EndQuorumEpochResponse;

pub mod end_quorum_epoch_response {
    use crate::prelude::*;

    pub use crate::api::begin_quorum_epoch_response::PartitionData;
    pub use crate::api::begin_quorum_epoch_response::TopicData;
    pub use crate::api::vote_response::NodeEndpoint;

    messages! { 0-1, flexible 1;
        EndQuorumEpochResponse {
            error_code with_error_code: i16;
            topics with_topics: Vec<TopicData>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>, 1+, tag 0;
        }
    }
}
