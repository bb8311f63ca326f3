//! DescribeTopicPartitions, API key 75. Generated, see `generator`.

pub use describe_topic_partitions_request::DescribeTopicPartitionsRequest;

pub mod describe_topic_partitions_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeTopicPartitionsRequest {
            topics with_topics: Vec<TopicRequest>;
            response_partition_limit with_response_partition_limit: i32 = 2000;
            cursor with_cursor: Option<Cursor>;
        }
        TopicRequest {
            name with_name: TopicName;
        }
        Cursor {
            topic_name with_topic_name: TopicName;
            partition_index with_partition_index: i32;
        }
    }
    nullable!(Cursor);
}

pub use describe_topic_partitions_response::DescribeTopicPartitionsResponse;

pub mod describe_topic_partitions_response {
    use crate::prelude::*;

    pub use crate::api::describe_topic_partitions_request::Cursor;

    messages! { 0-0, flexible 0;
        DescribeTopicPartitionsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<DescribeTopicPartitionsResponseTopic>;
            next_cursor with_next_cursor: Option<Cursor>;
        }
        DescribeTopicPartitionsResponseTopic {
            error_code with_error_code: i16;
            name with_name: Option<TopicName> = empty;
            topic_id with_topic_id: Uuid;
            is_internal with_is_internal: bool;
            partitions with_partitions: Vec<DescribeTopicPartitionsResponsePartition>;
            topic_authorized_operations with_topic_authorized_operations: i32 = (-2147483648);
        }
        DescribeTopicPartitionsResponsePartition {
            error_code with_error_code: i16;
            partition_index with_partition_index: i32;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32 = (-1);
            replica_nodes with_replica_nodes: Vec<BrokerId>;
            isr_nodes with_isr_nodes: Vec<BrokerId>;
            eligible_leader_replicas with_eligible_leader_replicas: Option<Vec<BrokerId>>;
            last_known_elr with_last_known_elr: Option<Vec<BrokerId>>;
            offline_replicas with_offline_replicas: Vec<BrokerId>;
        }
    }
}
