//! Values of control records. Generated, see `generator`.

pub use end_txn_marker::EndTxnMarker;

pub mod end_txn_marker {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        EndTxnMarker {
            coordinator_epoch with_coordinator_epoch: i32;
        }
    }
}

pub use k_raft_version_record::KRaftVersionRecord;

pub mod k_raft_version_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        KRaftVersionRecord {
            version with_version: i16;
            k_raft_version with_k_raft_version: i16;
        }
    }
}

pub use leader_change_message::LeaderChangeMessage;

pub mod leader_change_message {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        LeaderChangeMessage {
            version with_version: i16;
            leader_id with_leader_id: BrokerId;
            voters with_voters: Vec<Voter>;
            granting_voters with_granting_voters: Vec<Voter>;
        }
        Voter {
            voter_id with_voter_id: i32;
            voter_directory_id with_voter_directory_id: Uuid, 1+;
        }
    }
}

pub use snapshot_footer_record::SnapshotFooterRecord;

pub mod snapshot_footer_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        SnapshotFooterRecord {
            version with_version: i16;
        }
    }
}

pub use snapshot_header_record::SnapshotHeaderRecord;

pub mod snapshot_header_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        SnapshotHeaderRecord {
            version with_version: i16;
            last_contained_log_timestamp with_last_contained_log_timestamp: i64;
        }
    }
}

pub use voters_record::VotersRecord;

pub mod voters_record {
    use crate::prelude::*;

    pub use crate::api::update_raft_voter_request::KRaftVersionFeature;

    messages! { 0-0, flexible 0;
        VotersRecord {
            version with_version: i16;
            voters with_voters: Vec<Voter>;
        }
        Voter {
            voter_id with_voter_id: BrokerId;
            voter_directory_id with_voter_directory_id: Uuid;
            endpoints with_endpoints: Vec<Endpoint>;
            k_raft_version_feature with_k_raft_version_feature: KRaftVersionFeature;
        }
        Endpoint {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
        }
    }
}
