//! ConsumerGroupHeartbeat, API key 68. Generated, see `generator`.

pub use consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;

pub mod consumer_group_heartbeat_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        ConsumerGroupHeartbeatRequest {
            group_id with_group_id: GroupId;
            member_id with_member_id: StrBytes;
            member_epoch with_member_epoch: i32;
            instance_id with_instance_id: Option<StrBytes>;
            rack_id with_rack_id: Option<StrBytes>;
            rebalance_timeout_ms with_rebalance_timeout_ms: i32 = (-1);
            subscribed_topic_names with_subscribed_topic_names: Option<Vec<TopicName>>;
            subscribed_topic_regex with_subscribed_topic_regex: Option<StrBytes>, 1+;
            server_assignor with_server_assignor: Option<StrBytes>;
            topic_partitions with_topic_partitions: Option<Vec<TopicPartitions>>;
        }
        TopicPartitions {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;

pub mod consumer_group_heartbeat_response {
    use crate::prelude::*;

    pub use crate::api::consumer_group_heartbeat_request::TopicPartitions;

    messages! { 0-1, flexible 0;
        ConsumerGroupHeartbeatResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            member_id with_member_id: Option<StrBytes>;
            member_epoch with_member_epoch: i32;
            heartbeat_interval_ms with_heartbeat_interval_ms: i32;
            assignment with_assignment: Option<Assignment>;
        }
        Assignment {
            topic_partitions with_topic_partitions: Vec<TopicPartitions>;
        }
    }
    nullable!(Assignment);
}
