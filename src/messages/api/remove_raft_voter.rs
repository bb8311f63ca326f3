//! RemoveRaftVoter, API key 81. Generated, see `generator`.

pub use remove_raft_voter_request::RemoveRaftVoterRequest;

pub mod remove_raft_voter_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveRaftVoterRequest {
            cluster_id with_cluster_id: Option<StrBytes> = empty;
            voter_id with_voter_id: i32;
            voter_directory_id with_voter_directory_id: Uuid;
        }
    }
}

pub use remove_raft_voter_response::RemoveRaftVoterResponse;

pub mod remove_raft_voter_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveRaftVoterResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
