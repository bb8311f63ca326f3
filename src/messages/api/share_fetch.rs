//! ShareFetch, API key 78. Generated, see `generator`.

pub use share_fetch_request::ShareFetchRequest;

pub mod share_fetch_request {
    use crate::prelude::*;

    messages! { 1-2, flexible 0;
        ShareFetchRequest {
            group_id with_group_id: Option<GroupId>;
            member_id with_member_id: Option<StrBytes> = empty;
            share_session_epoch with_share_session_epoch: i32;
            max_wait_ms with_max_wait_ms: i32;
            min_bytes with_min_bytes: i32;
            max_bytes with_max_bytes: i32 = 0x7fffffff;
            max_records with_max_records: i32;
            batch_size with_batch_size: i32;
            share_acquire_mode with_share_acquire_mode: i8, 2+ ignorable;
            is_renew_ack with_is_renew_ack: bool, 2+;
            topics with_topics: Vec<FetchTopic>;
            forgotten_topics_data with_forgotten_topics_data: Vec<ForgottenTopic>;
        }
        FetchTopic {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<FetchPartition>;
        }
        FetchPartition {
            partition_index with_partition_index: i32;
            acknowledgement_batches with_acknowledgement_batches: Vec<AcknowledgementBatch>;
        }
        AcknowledgementBatch {
            first_offset with_first_offset: i64;
            last_offset with_last_offset: i64;
            acknowledge_types with_acknowledge_types: Vec<i8>;
        }
        ForgottenTopic {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use share_fetch_response::ShareFetchResponse;

pub mod share_fetch_response {
    use crate::prelude::*;

    pub use crate::api::produce_response::NodeEndpoint;

    messages! { 1-2, flexible 0;
        ShareFetchResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            acquisition_lock_timeout_ms with_acquisition_lock_timeout_ms: i32;
            responses with_responses: Vec<ShareFetchableTopicResponse>;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>;
        }
        ShareFetchableTopicResponse {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            acknowledge_error_code with_acknowledge_error_code: i16;
            acknowledge_error_message with_acknowledge_error_message: Option<StrBytes>;
            current_leader with_current_leader: LeaderIdAndEpoch;
            records with_records: Option<Bytes> = empty;
            acquired_records with_acquired_records: Vec<AcquiredRecords>;
        }
        LeaderIdAndEpoch {
            leader_id with_leader_id: i32;
            leader_epoch with_leader_epoch: i32;
        }
        AcquiredRecords {
            first_offset with_first_offset: i64;
            last_offset with_last_offset: i64;
            delivery_count with_delivery_count: i16;
        }
    }
}
