//! DescribeProducers, API key 61. Generated, see `generator`.

pub use describe_producers_request::DescribeProducersRequest;

pub mod describe_producers_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeProducersRequest {
            topics with_topics: Vec<TopicRequest>;
        }
        TopicRequest {
            name with_name: TopicName;
            partition_indexes with_partition_indexes: Vec<i32>;
        }
    }
}

pub use describe_producers_response::DescribeProducersResponse;

pub mod describe_producers_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeProducersResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<TopicResponse>;
        }
        TopicResponse {
            name with_name: TopicName;
            partitions with_partitions: Vec<PartitionResponse>;
        }
        PartitionResponse {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            active_producers with_active_producers: Vec<ProducerState>;
        }
        ProducerState {
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i32;
            last_sequence with_last_sequence: i32 = (-1);
            last_timestamp with_last_timestamp: i64 = (-1);
            coordinator_epoch with_coordinator_epoch: i32;
            current_txn_start_offset with_current_txn_start_offset: i64 = (-1);
        }
    }
}
