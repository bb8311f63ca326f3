//! Metadata, API key 3. Generated, see `generator`.

pub use metadata_request::MetadataRequest;

pub mod metadata_request {
    use crate::prelude::*;

    messages! { 0-13, flexible 9;
        MetadataRequest {
            topics with_topics: Option<Vec<MetadataRequestTopic>> = empty;
            allow_auto_topic_creation with_allow_auto_topic_creation: bool = true, 4+;
            include_cluster_authorized_operations with_include_cluster_authorized_operations: bool, 8-10;
            include_topic_authorized_operations with_include_topic_authorized_operations: bool, 8+;
        }
        MetadataRequestTopic {
            topic_id with_topic_id: Uuid, 10+ ignorable;
            name with_name: Option<TopicName> = empty;
        }
    }
}

pub use metadata_response::MetadataResponse;

pub mod metadata_response {
    use crate::prelude::*;

    messages! { 0-13, flexible 9;
        MetadataResponse {
            throttle_time_ms with_throttle_time_ms: i32, 3+ ignorable;
            brokers with_brokers: Vec<MetadataResponseBroker>;
            cluster_id with_cluster_id: Option<StrBytes>, 2+ ignorable;
            controller_id with_controller_id: BrokerId = (-1), 1+ ignorable;
            topics with_topics: Vec<MetadataResponseTopic>;
            cluster_authorized_operations with_cluster_authorized_operations: i32 = (-2147483648), 8-10;
            error_code with_error_code: i16, 13+ ignorable;
        }
        MetadataResponseBroker {
            node_id with_node_id: BrokerId;
            host with_host: StrBytes;
            port with_port: i32;
            rack with_rack: Option<StrBytes>, 1+ ignorable;
        }
        MetadataResponseTopic {
            error_code with_error_code: i16;
            name with_name: Option<TopicName> = empty;
            topic_id with_topic_id: Uuid, 10+ ignorable;
            is_internal with_is_internal: bool, 1+ ignorable;
            partitions with_partitions: Vec<MetadataResponsePartition>;
            topic_authorized_operations with_topic_authorized_operations: i32 = (-2147483648), 8+;
        }
        MetadataResponsePartition {
            error_code with_error_code: i16;
            partition_index with_partition_index: i32;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32 = (-1), 7+ ignorable;
            replica_nodes with_replica_nodes: Vec<BrokerId>;
            isr_nodes with_isr_nodes: Vec<BrokerId>;
            offline_replicas with_offline_replicas: Vec<BrokerId>, 5+ ignorable;
        }
    }
}
