//! ShareAcknowledge, API key 79. Generated, see `generator`.

pub use share_acknowledge_request::ShareAcknowledgeRequest;

pub mod share_acknowledge_request {
    use crate::prelude::*;

    pub use crate::api::share_fetch_request::AcknowledgementBatch;

    messages! { 1-2, flexible 0;
        ShareAcknowledgeRequest {
            group_id with_group_id: Option<GroupId>;
            member_id with_member_id: Option<StrBytes> = empty;
            share_session_epoch with_share_session_epoch: i32;
            is_renew_ack with_is_renew_ack: bool, 2+;
            topics with_topics: Vec<AcknowledgeTopic>;
        }
        AcknowledgeTopic {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<AcknowledgePartition>;
        }
        AcknowledgePartition {
            partition_index with_partition_index: i32;
            acknowledgement_batches with_acknowledgement_batches: Vec<AcknowledgementBatch>;
        }
    }
}

pub use share_acknowledge_response::ShareAcknowledgeResponse;

pub mod share_acknowledge_response {
    use crate::prelude::*;

    pub use crate::api::produce_response::NodeEndpoint;
    pub use crate::api::share_fetch_response::LeaderIdAndEpoch;

    messages! { 1-2, flexible 0;
        ShareAcknowledgeResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            acquisition_lock_timeout_ms with_acquisition_lock_timeout_ms: i32, 2+ ignorable;
            responses with_responses: Vec<ShareAcknowledgeTopicResponse>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>;
        }
        ShareAcknowledgeTopicResponse {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            current_leader with_current_leader: LeaderIdAndEpoch;
        }
    }
}
