//! OffsetForLeaderEpoch, API key 23. Generated, see `generator`.

pub use offset_for_leader_epoch_request::OffsetForLeaderEpochRequest;

pub mod offset_for_leader_epoch_request {
    use crate::prelude::*;

    messages! { 2-4, flexible 4;
        OffsetForLeaderEpochRequest {
            replica_id with_replica_id: BrokerId = (-2), 3+ ignorable;
            topics with_topics: Vec<OffsetForLeaderTopic>;
        }
        OffsetForLeaderTopic {
            topic with_topic: TopicName;
            partitions with_partitions: Vec<OffsetForLeaderPartition>;
        }
        OffsetForLeaderPartition {
            partition with_partition: i32;
            current_leader_epoch with_current_leader_epoch: i32 = (-1);
            leader_epoch with_leader_epoch: i32;
        }
    }
}

pub use offset_for_leader_epoch_response::OffsetForLeaderEpochResponse;

pub mod offset_for_leader_epoch_response {
    use crate::prelude::*;

    messages! { 2-4, flexible 4;
        OffsetForLeaderEpochResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            topics with_topics: Vec<OffsetForLeaderTopicResult>;
        }
        OffsetForLeaderTopicResult {
            topic with_topic: TopicName;
            partitions with_partitions: Vec<EpochEndOffset>;
        }
        EpochEndOffset {
            error_code with_error_code: i16;
            partition with_partition: i32;
            leader_epoch with_leader_epoch: i32 = (-1);
            end_offset with_end_offset: i64 = (-1);
        }
    }
}
