//! UpdateRaftVoter, API key 82. Generated, see `generator`.

pub use update_raft_voter_request::UpdateRaftVoterRequest;

pub mod update_raft_voter_request {
    use crate::prelude::*;

    pub use crate::api::describe_quorum_response::Listener;

    messages! { 0-0, flexible 0;
        UpdateRaftVoterRequest {
            cluster_id with_cluster_id: Option<StrBytes> = empty;
            current_leader_epoch with_current_leader_epoch: i32;
            voter_id with_voter_id: i32;
            voter_directory_id with_voter_directory_id: Uuid;
            listeners with_listeners: Vec<Listener>;
            k_raft_version_feature with_k_raft_version_feature: KRaftVersionFeature;
        }
        KRaftVersionFeature {
            min_supported_version with_min_supported_version: i16;
            max_supported_version with_max_supported_version: i16;
        }
    }
}

pub use update_raft_voter_response::UpdateRaftVoterResponse;

pub mod update_raft_voter_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UpdateRaftVoterResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            current_leader with_current_leader: CurrentLeader, tag 0;
        }
        CurrentLeader {
            leader_id with_leader_id: BrokerId = (-1);
            leader_epoch with_leader_epoch: i32 = (-1);
            host with_host: StrBytes;
            port with_port: i32;
        }
    }
}
