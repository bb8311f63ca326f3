//! Vote, API key 52. Generated, see `generator`.

pub use vote_request::VoteRequest;

pub mod vote_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        VoteRequest {
            cluster_id with_cluster_id: Option<StrBytes>;
            voter_id with_voter_id: BrokerId = (-1), 1+ ignorable;
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_name with_topic_name: TopicName;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            replica_epoch with_replica_epoch: i32;
            replica_id with_replica_id: BrokerId;
            replica_directory_id with_replica_directory_id: Uuid, 1+ ignorable;
            voter_directory_id with_voter_directory_id: Uuid, 1+ ignorable;
            last_offset_epoch with_last_offset_epoch: i32;
            last_offset with_last_offset: i64;
            pre_vote with_pre_vote: bool, 2+;
        }
    }
}

pub use vote_response::VoteResponse;

pub mod vote_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        VoteResponse {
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
            vote_granted with_vote_granted: bool;
        }
        NodeEndpoint {
            node_id with_node_id: BrokerId;
            host with_host: StrBytes;
            port with_port: u16;
        }
    }
}
