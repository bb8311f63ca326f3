//! AlterPartition, API key 56. Generated, see `generator`.

pub use alter_partition_request::AlterPartitionRequest;

pub mod alter_partition_request {
    use crate::prelude::*;

    messages! { 2-3, flexible 0;
        AlterPartitionRequest {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            leader_epoch with_leader_epoch: i32;
            new_isr with_new_isr: Vec<BrokerId>, 0-2;
            new_isr_with_epochs with_new_isr_with_epochs: Vec<BrokerState>, 3+;
            leader_recovery_state with_leader_recovery_state: i8;
            partition_epoch with_partition_epoch: i32;
        }
        BrokerState {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
        }
    }
}

pub use alter_partition_response::AlterPartitionResponse;

pub mod alter_partition_response {
    use crate::prelude::*;

    messages! { 2-3, flexible 0;
        AlterPartitionResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<PartitionData>;
        }
        PartitionData {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
            leader_id with_leader_id: BrokerId;
            leader_epoch with_leader_epoch: i32;
            isr with_isr: Vec<BrokerId>;
            leader_recovery_state with_leader_recovery_state: i8;
            partition_epoch with_partition_epoch: i32;
        }
    }
}
