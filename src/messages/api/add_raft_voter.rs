//! AddRaftVoter, API key 80. Generated, see `generator`.

pub use add_raft_voter_request::AddRaftVoterRequest;

pub mod add_raft_voter_request {
    use crate::prelude::*;

    pub use crate::api::describe_quorum_response::Listener;

    messages! { 0-1, flexible 0;
        AddRaftVoterRequest {
            cluster_id with_cluster_id: Option<StrBytes> = empty;
            timeout_ms with_timeout_ms: i32;
            voter_id with_voter_id: i32;
            voter_directory_id with_voter_directory_id: Uuid;
            listeners with_listeners: Vec<Listener>;
            ack_when_committed with_ack_when_committed: bool = true, 1+;
        }
    }
}

pub use add_raft_voter_response::AddRaftVoterResponse;

pub mod add_raft_voter_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        AddRaftVoterResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
