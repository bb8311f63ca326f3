//! Records of `__consumer_offsets`. Generated, see `generator`.

pub use consumer_group_current_member_assignment_key::ConsumerGroupCurrentMemberAssignmentKey;

pub mod consumer_group_current_member_assignment_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupCurrentMemberAssignmentKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use consumer_group_current_member_assignment_value::ConsumerGroupCurrentMemberAssignmentValue;

pub mod consumer_group_current_member_assignment_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch with_member_epoch: i32;
            previous_member_epoch with_previous_member_epoch: i32;
            state with_state: i8;
            assigned_partitions with_assigned_partitions: Vec<TopicPartitions>;
            partitions_pending_revocation with_partitions_pending_revocation: Vec<TopicPartitions>;
        }
        TopicPartitions {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<i32>;
            assignment_epochs with_assignment_epochs: Option<Vec<i32>> = empty, tag 0;
        }
    }
}

pub use consumer_group_member_metadata_key::ConsumerGroupMemberMetadataKey;

pub mod consumer_group_member_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupMemberMetadataKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use consumer_group_member_metadata_value::ConsumerGroupMemberMetadataValue;

pub mod consumer_group_member_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupMemberMetadataValue {
            instance_id with_instance_id: Option<StrBytes> = empty;
            rack_id with_rack_id: Option<StrBytes> = empty;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            subscribed_topic_names with_subscribed_topic_names: Vec<StrBytes>;
            subscribed_topic_regex with_subscribed_topic_regex: Option<StrBytes> = empty;
            rebalance_timeout_ms with_rebalance_timeout_ms: i32 = (-1);
            server_assignor with_server_assignor: Option<StrBytes> = empty;
            classic_member_metadata with_classic_member_metadata: Option<ClassicMemberMetadata> = empty, tag 0;
        }
        ClassicMemberMetadata {
            session_timeout_ms with_session_timeout_ms: i32;
            supported_protocols with_supported_protocols: Vec<ClassicProtocol>;
        }
        ClassicProtocol {
            name with_name: StrBytes;
            metadata with_metadata: Bytes;
        }
    }
    nullable!(ClassicMemberMetadata);
}

pub use consumer_group_metadata_key::ConsumerGroupMetadataKey;

pub mod consumer_group_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use consumer_group_metadata_value::ConsumerGroupMetadataValue;

pub mod consumer_group_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupMetadataValue {
            epoch with_epoch: i32;
            metadata_hash with_metadata_hash: i64, tag 0;
        }
    }
}

pub use consumer_group_partition_metadata_key::ConsumerGroupPartitionMetadataKey;

pub mod consumer_group_partition_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupPartitionMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use consumer_group_partition_metadata_value::ConsumerGroupPartitionMetadataValue;

pub mod consumer_group_partition_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupPartitionMetadataValue {
            topics with_topics: Vec<TopicMetadata>;
        }
        TopicMetadata {
            topic_id with_topic_id: Uuid;
            topic_name with_topic_name: StrBytes;
            num_partitions with_num_partitions: i32;
            partition_metadata with_partition_metadata: Vec<PartitionMetadata>;
        }
        PartitionMetadata {
            partition with_partition: i32;
            racks with_racks: Vec<StrBytes>;
        }
    }
}

pub use consumer_group_regular_expression_key::ConsumerGroupRegularExpressionKey;

pub mod consumer_group_regular_expression_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupRegularExpressionKey {
            group_id with_group_id: StrBytes;
            regular_expression with_regular_expression: StrBytes;
        }
    }
}

pub use consumer_group_regular_expression_value::ConsumerGroupRegularExpressionValue;

pub mod consumer_group_regular_expression_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupRegularExpressionValue {
            topics with_topics: Vec<StrBytes>;
            version with_version: i64;
            timestamp with_timestamp: i64;
        }
    }
}

pub use consumer_group_target_assignment_member_key::ConsumerGroupTargetAssignmentMemberKey;

pub mod consumer_group_target_assignment_member_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupTargetAssignmentMemberKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use consumer_group_target_assignment_member_value::ConsumerGroupTargetAssignmentMemberValue;

pub mod consumer_group_target_assignment_member_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupTargetAssignmentMemberValue {
            topic_partitions with_topic_partitions: Vec<TopicPartition>;
        }
        TopicPartition {
            topic_id with_topic_id: Uuid;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use consumer_group_target_assignment_metadata_key::ConsumerGroupTargetAssignmentMetadataKey;

pub mod consumer_group_target_assignment_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ConsumerGroupTargetAssignmentMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use consumer_group_target_assignment_metadata_value::ConsumerGroupTargetAssignmentMetadataValue;

pub mod consumer_group_target_assignment_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConsumerGroupTargetAssignmentMetadataValue {
            assignment_epoch with_assignment_epoch: i32;
            assignment_timestamp with_assignment_timestamp: i64, tag 0;
        }
    }
}

pub use group_metadata_key::GroupMetadataKey;

pub mod group_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        GroupMetadataKey {
            group with_group: StrBytes;
        }
    }
}

pub use group_metadata_value::GroupMetadataValue;

pub mod group_metadata_value {
    use crate::prelude::*;

    messages! { 0-4, flexible 4;
        GroupMetadataValue {
            protocol_type with_protocol_type: StrBytes;
            generation with_generation: i32;
            protocol with_protocol: Option<StrBytes> = empty;
            leader with_leader: Option<StrBytes> = empty;
            current_state_timestamp with_current_state_timestamp: i64 = (-1), 2+ ignorable;
            members with_members: Vec<MemberMetadata>;
        }
        MemberMetadata {
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 3+ ignorable;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            rebalance_timeout with_rebalance_timeout: i32 = (-1), 1+ ignorable;
            session_timeout with_session_timeout: i32;
            subscription with_subscription: Bytes;
            assignment with_assignment: Bytes;
        }
    }
}

pub use legacy_offset_commit_key::LegacyOffsetCommitKey;

pub mod legacy_offset_commit_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        LegacyOffsetCommitKey {
            group with_group: StrBytes;
            topic with_topic: StrBytes;
            partition with_partition: i32;
        }
    }
}

pub use legacy_offset_commit_value::LegacyOffsetCommitValue;

pub mod legacy_offset_commit_value {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        LegacyOffsetCommitValue {
            offset with_offset: i64;
            metadata with_metadata: StrBytes;
            commit_timestamp with_commit_timestamp: i64;
        }
    }
}

pub use offset_commit_key::OffsetCommitKey;

pub mod offset_commit_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        OffsetCommitKey {
            group with_group: StrBytes;
            topic with_topic: StrBytes;
            partition with_partition: i32;
        }
    }
}

pub use offset_commit_value::OffsetCommitValue;

pub mod offset_commit_value {
    use crate::prelude::*;

    messages! { 0-4, flexible 4;
        OffsetCommitValue {
            offset with_offset: i64;
            leader_epoch with_leader_epoch: i32 = (-1), 3+ ignorable;
            metadata with_metadata: StrBytes;
            commit_timestamp with_commit_timestamp: i64;
            expire_timestamp with_expire_timestamp: i64 = (-1), 1-1 ignorable;
            topic_id with_topic_id: Uuid, 4+ ignorable, tag 0;
        }
    }
}

pub use share_group_current_member_assignment_key::ShareGroupCurrentMemberAssignmentKey;

pub mod share_group_current_member_assignment_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupCurrentMemberAssignmentKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use share_group_current_member_assignment_value::ShareGroupCurrentMemberAssignmentValue;

pub mod share_group_current_member_assignment_value {
    use crate::prelude::*;

    pub use crate::api::consumer_group_heartbeat_request::TopicPartitions;

    messages! { 0-0, flexible 0;
        ShareGroupCurrentMemberAssignmentValue {
            member_epoch with_member_epoch: i32;
            previous_member_epoch with_previous_member_epoch: i32;
            state with_state: i8;
            assigned_partitions with_assigned_partitions: Vec<TopicPartitions>;
        }
    }
}

pub use share_group_member_metadata_key::ShareGroupMemberMetadataKey;

pub mod share_group_member_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupMemberMetadataKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use share_group_member_metadata_value::ShareGroupMemberMetadataValue;

pub mod share_group_member_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ShareGroupMemberMetadataValue {
            rack_id with_rack_id: Option<StrBytes> = empty;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            subscribed_topic_names with_subscribed_topic_names: Vec<StrBytes>;
        }
    }
}

pub use share_group_metadata_key::ShareGroupMetadataKey;

pub mod share_group_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use share_group_metadata_value::ShareGroupMetadataValue;

pub mod share_group_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ShareGroupMetadataValue {
            epoch with_epoch: i32;
            metadata_hash with_metadata_hash: i64;
        }
    }
}

pub use share_group_state_partition_metadata_key::ShareGroupStatePartitionMetadataKey;

pub mod share_group_state_partition_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupStatePartitionMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use share_group_state_partition_metadata_value::ShareGroupStatePartitionMetadataValue;

pub mod share_group_state_partition_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ShareGroupStatePartitionMetadataValue {
            initializing_topics with_initializing_topics: Vec<TopicPartitionsInfo>;
            initialized_topics with_initialized_topics: Vec<TopicPartitionsInfo>;
            deleting_topics with_deleting_topics: Vec<TopicInfo>;
        }
        TopicPartitionsInfo {
            topic_id with_topic_id: Uuid;
            topic_name with_topic_name: StrBytes;
            partitions with_partitions: Vec<i32>;
        }
        TopicInfo {
            topic_id with_topic_id: Uuid;
            topic_name with_topic_name: StrBytes;
        }
    }
}

pub use share_group_target_assignment_member_key::ShareGroupTargetAssignmentMemberKey;

pub mod share_group_target_assignment_member_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupTargetAssignmentMemberKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use share_group_target_assignment_member_value::ShareGroupTargetAssignmentMemberValue;

pub mod share_group_target_assignment_member_value {
    use crate::prelude::*;

    pub use crate::record::group::consumer_group_target_assignment_member_value::TopicPartition;

    messages! { 0-0, flexible 0;
        ShareGroupTargetAssignmentMemberValue {
            topic_partitions with_topic_partitions: Vec<TopicPartition>;
        }
    }
}

pub use share_group_target_assignment_metadata_key::ShareGroupTargetAssignmentMetadataKey;

pub mod share_group_target_assignment_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareGroupTargetAssignmentMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use share_group_target_assignment_metadata_value::ShareGroupTargetAssignmentMetadataValue;

pub mod share_group_target_assignment_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ShareGroupTargetAssignmentMetadataValue {
            assignment_epoch with_assignment_epoch: i32;
            assignment_timestamp with_assignment_timestamp: i64, tag 0;
        }
    }
}

pub use streams_group_current_member_assignment_key::StreamsGroupCurrentMemberAssignmentKey;

pub mod streams_group_current_member_assignment_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupCurrentMemberAssignmentKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use streams_group_current_member_assignment_value::StreamsGroupCurrentMemberAssignmentValue;

pub mod streams_group_current_member_assignment_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        StreamsGroupCurrentMemberAssignmentValue {
            member_epoch with_member_epoch: i32;
            previous_member_epoch with_previous_member_epoch: i32;
            state with_state: i8;
            active_tasks with_active_tasks: Vec<TaskIds>;
            standby_tasks with_standby_tasks: Vec<TaskIds>;
            warmup_tasks with_warmup_tasks: Vec<TaskIds>;
            active_tasks_pending_revocation with_active_tasks_pending_revocation: Vec<TaskIds>;
            standby_tasks_pending_revocation with_standby_tasks_pending_revocation: Vec<TaskIds>;
            warmup_tasks_pending_revocation with_warmup_tasks_pending_revocation: Vec<TaskIds>;
        }
        TaskIds {
            subtopology_id with_subtopology_id: StrBytes;
            partitions with_partitions: Vec<i32>;
            assignment_epochs with_assignment_epochs: Option<Vec<i32>> = empty, tag 0;
        }
    }
}

pub use streams_group_member_metadata_key::StreamsGroupMemberMetadataKey;

pub mod streams_group_member_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupMemberMetadataKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use streams_group_member_metadata_value::StreamsGroupMemberMetadataValue;

pub mod streams_group_member_metadata_value {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_request::Endpoint;
    pub use crate::api::streams_group_heartbeat_request::KeyValue;

    messages! { 0-0, flexible 0;
        StreamsGroupMemberMetadataValue {
            instance_id with_instance_id: Option<StrBytes> = empty;
            rack_id with_rack_id: Option<StrBytes> = empty;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            rebalance_timeout_ms with_rebalance_timeout_ms: i32 = (-1);
            topology_epoch with_topology_epoch: i32;
            process_id with_process_id: StrBytes;
            user_endpoint with_user_endpoint: Option<Endpoint>;
            client_tags with_client_tags: Vec<KeyValue>;
        }
    }
}

pub use streams_group_metadata_key::StreamsGroupMetadataKey;

pub mod streams_group_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use streams_group_metadata_value::StreamsGroupMetadataValue;

pub mod streams_group_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        StreamsGroupMetadataValue {
            epoch with_epoch: i32;
            metadata_hash with_metadata_hash: i64;
            validated_topology_epoch with_validated_topology_epoch: i32 = (-1), tag 0;
            last_assignment_configs with_last_assignment_configs: Option<Vec<LastAssignmentConfig>> = empty, tag 1;
            stored_description_topology_epoch with_stored_description_topology_epoch: i32 = (-1), tag 2;
            failed_description_topology_epoch with_failed_description_topology_epoch: i32 = (-1), tag 3;
        }
        LastAssignmentConfig {
            key with_key: StrBytes;
            value with_value: StrBytes;
        }
    }
}

pub use streams_group_target_assignment_member_key::StreamsGroupTargetAssignmentMemberKey;

pub mod streams_group_target_assignment_member_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupTargetAssignmentMemberKey {
            group_id with_group_id: StrBytes;
            member_id with_member_id: StrBytes;
        }
    }
}

pub use streams_group_target_assignment_member_value::StreamsGroupTargetAssignmentMemberValue;

pub mod streams_group_target_assignment_member_value {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_request::TaskIds;

    messages! { 0-0, flexible 0;
        StreamsGroupTargetAssignmentMemberValue {
            active_tasks with_active_tasks: Vec<TaskIds>;
            standby_tasks with_standby_tasks: Vec<TaskIds>;
            warmup_tasks with_warmup_tasks: Vec<TaskIds>;
        }
    }
}

pub use streams_group_target_assignment_metadata_key::StreamsGroupTargetAssignmentMetadataKey;

pub mod streams_group_target_assignment_metadata_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupTargetAssignmentMetadataKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;

pub mod streams_group_target_assignment_metadata_value {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        StreamsGroupTargetAssignmentMetadataValue {
            assignment_epoch with_assignment_epoch: i32;
            assignment_timestamp with_assignment_timestamp: i64, tag 0;
        }
    }
}

pub use streams_group_topology_key::StreamsGroupTopologyKey;

pub mod streams_group_topology_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        StreamsGroupTopologyKey {
            group_id with_group_id: StrBytes;
        }
    }
}

pub use streams_group_topology_value::StreamsGroupTopologyValue;

pub mod streams_group_topology_value {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_request::CopartitionGroup;

    messages! { 0-0, flexible 0;
        StreamsGroupTopologyValue {
            epoch with_epoch: i32;
            subtopologies with_subtopologies: Vec<Subtopology>;
        }
        Subtopology {
            subtopology_id with_subtopology_id: StrBytes;
            source_topics with_source_topics: Vec<StrBytes>;
            source_topic_regex with_source_topic_regex: Vec<StrBytes>;
            state_changelog_topics with_state_changelog_topics: Vec<TopicInfo>;
            repartition_sink_topics with_repartition_sink_topics: Vec<StrBytes>;
            repartition_source_topics with_repartition_source_topics: Vec<TopicInfo>;
            copartition_groups with_copartition_groups: Vec<CopartitionGroup>;
        }
        TopicConfig {
            key with_key: StrBytes;
            value with_value: StrBytes;
        }
        TopicInfo {
            name with_name: StrBytes;
            partitions with_partitions: i32;
            replication_factor with_replication_factor: i16;
            topic_configs with_topic_configs: Vec<TopicConfig>;
        }
    }
}

records! {
    LEGACY_OFFSET_COMMIT = 0: LegacyOffsetCommitValue, key LegacyOffsetCommitKey;
    OFFSET_COMMIT = 1: OffsetCommitValue, key OffsetCommitKey;
    GROUP_METADATA = 2: GroupMetadataValue, key GroupMetadataKey;
    CONSUMER_GROUP_METADATA = 3: ConsumerGroupMetadataValue, key ConsumerGroupMetadataKey;
    CONSUMER_GROUP_PARTITION_METADATA = 4: ConsumerGroupPartitionMetadataValue, key ConsumerGroupPartitionMetadataKey;
    CONSUMER_GROUP_MEMBER_METADATA = 5: ConsumerGroupMemberMetadataValue, key ConsumerGroupMemberMetadataKey;
    CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA = 6: ConsumerGroupTargetAssignmentMetadataValue, key ConsumerGroupTargetAssignmentMetadataKey;
    CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER = 7: ConsumerGroupTargetAssignmentMemberValue, key ConsumerGroupTargetAssignmentMemberKey;
    CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT = 8: ConsumerGroupCurrentMemberAssignmentValue, key ConsumerGroupCurrentMemberAssignmentKey;
    SHARE_GROUP_MEMBER_METADATA = 10: ShareGroupMemberMetadataValue, key ShareGroupMemberMetadataKey;
    SHARE_GROUP_METADATA = 11: ShareGroupMetadataValue, key ShareGroupMetadataKey;
    SHARE_GROUP_TARGET_ASSIGNMENT_METADATA = 12: ShareGroupTargetAssignmentMetadataValue, key ShareGroupTargetAssignmentMetadataKey;
    SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER = 13: ShareGroupTargetAssignmentMemberValue, key ShareGroupTargetAssignmentMemberKey;
    SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT = 14: ShareGroupCurrentMemberAssignmentValue, key ShareGroupCurrentMemberAssignmentKey;
    SHARE_GROUP_STATE_PARTITION_METADATA = 15: ShareGroupStatePartitionMetadataValue, key ShareGroupStatePartitionMetadataKey;
    CONSUMER_GROUP_REGULAR_EXPRESSION = 16: ConsumerGroupRegularExpressionValue, key ConsumerGroupRegularExpressionKey;
    STREAMS_GROUP_METADATA = 17: StreamsGroupMetadataValue, key StreamsGroupMetadataKey;
    STREAMS_GROUP_MEMBER_METADATA = 19: StreamsGroupMemberMetadataValue, key StreamsGroupMemberMetadataKey;
    STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA = 20: StreamsGroupTargetAssignmentMetadataValue, key StreamsGroupTargetAssignmentMetadataKey;
    STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER = 21: StreamsGroupTargetAssignmentMemberValue, key StreamsGroupTargetAssignmentMemberKey;
    STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT = 22: StreamsGroupCurrentMemberAssignmentValue, key StreamsGroupCurrentMemberAssignmentKey;
    STREAMS_GROUP_TOPOLOGY = 23: StreamsGroupTopologyValue, key StreamsGroupTopologyKey;
}
