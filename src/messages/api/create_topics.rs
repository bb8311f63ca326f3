//! CreateTopics, API key 19. Generated, see `generator`.

pub use create_topics_request::CreateTopicsRequest;

pub mod create_topics_request {
    use crate::prelude::*;

    messages! { 2-7, flexible 5;
        CreateTopicsRequest {
            topics with_topics: Vec<CreatableTopic>;
            timeout_ms with_timeout_ms: i32 = 60000;
            validate_only with_validate_only: bool;
        }
        CreatableTopic {
            name with_name: TopicName;
            num_partitions with_num_partitions: i32;
            replication_factor with_replication_factor: i16;
            assignments with_assignments: Vec<CreatableReplicaAssignment>;
            configs with_configs: Vec<CreatableTopicConfig>;
        }
        CreatableReplicaAssignment {
            partition_index with_partition_index: i32;
            broker_ids with_broker_ids: Vec<BrokerId>;
        }
        CreatableTopicConfig {
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
        }
    }
}

pub use create_topics_response::CreateTopicsResponse;

pub mod create_topics_response {
    use crate::prelude::*;

    messages! { 2-7, flexible 5;
        CreateTopicsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<CreatableTopicResult>;
        }
        CreatableTopicResult {
            name with_name: TopicName;
            topic_id with_topic_id: Uuid, 7+ ignorable;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            topic_config_error_code with_topic_config_error_code: i16, 5+ ignorable, tag 0;
            num_partitions with_num_partitions: i32 = (-1), 5+ ignorable;
            replication_factor with_replication_factor: i16 = (-1), 5+ ignorable;
            configs with_configs: Option<Vec<CreatableTopicConfigs>> = empty, 5+ ignorable;
        }
        CreatableTopicConfigs {
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
            read_only with_read_only: bool;
            config_source with_config_source: i8 = (-1);
            is_sensitive with_is_sensitive: bool;
        }
    }
}
