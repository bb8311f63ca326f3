//! DeleteRecords, API key 21. Generated, see `generator`.

pub use delete_records_request::DeleteRecordsRequest;

pub mod delete_records_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        DeleteRecordsRequest {
            topics with_topics: Vec<DeleteRecordsTopic>;
            timeout_ms with_timeout_ms: i32;
        }
        DeleteRecordsTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<DeleteRecordsPartition>;
        }
        DeleteRecordsPartition {
            partition_index with_partition_index: i32;
            offset with_offset: i64;
        }
    }
}

pub use delete_records_response::DeleteRecordsResponse;

pub mod delete_records_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        DeleteRecordsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<DeleteRecordsTopicResult>;
        }
        DeleteRecordsTopicResult {
            name with_name: TopicName;
            partitions with_partitions: Vec<DeleteRecordsPartitionResult>;
        }
        DeleteRecordsPartitionResult {
            partition_index with_partition_index: i32;
            low_watermark with_low_watermark: i64;
            error_code with_error_code: i16;
        }
    }
}
