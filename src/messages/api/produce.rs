//! Produce, API key 0. Generated, see `generator`.

pub use produce_request::ProduceRequest;

pub mod produce_request {
    use crate::prelude::*;

    messages! { 3-13, flexible 9;
        ProduceRequest {
            transactional_id with_transactional_id: Option<TransactionalId>;
            acks with_acks: i16;
            timeout_ms with_timeout_ms: i32;
            topic_data with_topic_data: Vec<TopicProduceData>;
        }
        TopicProduceData {
            name with_name: TopicName, 0-12 ignorable;
            topic_id with_topic_id: Uuid, 13+ ignorable;
            partition_data with_partition_data: Vec<PartitionProduceData>;
        }
        PartitionProduceData {
            index with_index: i32;
            records with_records: Option<Bytes> = empty;
        }
    }
}

pub use produce_response::ProduceResponse;

pub mod produce_response {
    use crate::prelude::*;

    messages! { 3-13, flexible 9;
        ProduceResponse {
            responses with_responses: Vec<TopicProduceResponse>;
            throttle_time_ms with_throttle_time_ms: i32;
            node_endpoints with_node_endpoints: Vec<NodeEndpoint>, 10+, tag 0;
        }
        TopicProduceResponse {
            name with_name: TopicName, 0-12 ignorable;
            topic_id with_topic_id: Uuid, 13+ ignorable;
            partition_responses with_partition_responses: Vec<PartitionProduceResponse>;
        }
        PartitionProduceResponse {
            index with_index: i32;
            error_code with_error_code: i16;
            base_offset with_base_offset: i64;
            log_append_time_ms with_log_append_time_ms: i64 = (-1);
            log_start_offset with_log_start_offset: i64 = (-1), 5+ ignorable;
            record_errors with_record_errors: Vec<BatchIndexAndErrorMessage>, 8+ ignorable;
            error_message with_error_message: Option<StrBytes>, 8+ ignorable;
            current_leader with_current_leader: LeaderIdAndEpoch, 10+, tag 0;
        }
        BatchIndexAndErrorMessage {
            batch_index with_batch_index: i32;
            batch_index_error_message with_batch_index_error_message: Option<StrBytes>;
        }
        LeaderIdAndEpoch {
            leader_id with_leader_id: BrokerId = (-1);
            leader_epoch with_leader_epoch: i32 = (-1);
        }
        NodeEndpoint {
            node_id with_node_id: BrokerId;
            host with_host: StrBytes;
            port with_port: i32;
            rack with_rack: Option<StrBytes>;
        }
    }
}
