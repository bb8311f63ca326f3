//! DescribeLogDirs, API key 35. Generated, see `generator`.

pub use describe_log_dirs_request::DescribeLogDirsRequest;

pub mod describe_log_dirs_request {
    use crate::prelude::*;

    messages! { 1-5, flexible 2;
        DescribeLogDirsRequest {
            topics with_topics: Option<Vec<DescribableLogDirTopic>> = empty;
        }
        DescribableLogDirTopic {
            topic with_topic: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use describe_log_dirs_response::DescribeLogDirsResponse;

pub mod describe_log_dirs_response {
    use crate::prelude::*;

    messages! { 1-5, flexible 2;
        DescribeLogDirsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16, 3+ ignorable;
            results with_results: Vec<DescribeLogDirsResult>;
        }
        DescribeLogDirsResult {
            error_code with_error_code: i16;
            log_dir with_log_dir: StrBytes;
            topics with_topics: Vec<DescribeLogDirsTopic>;
            total_bytes with_total_bytes: i64 = (-1), 4+ ignorable;
            usable_bytes with_usable_bytes: i64 = (-1), 4+ ignorable;
            is_cordoned with_is_cordoned: bool, 5+ ignorable;
        }
        DescribeLogDirsTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<DescribeLogDirsPartition>;
        }
        DescribeLogDirsPartition {
            partition_index with_partition_index: i32;
            partition_size with_partition_size: i64;
            offset_lag with_offset_lag: i64;
            is_future_key with_is_future_key: bool;
        }
    }
}
