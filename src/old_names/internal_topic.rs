//! `kt_formats::internal_topic`, and the old names of its items.

pub use kt_formats::internal_topic::*;

pub mod control {
    pub use kt_formats::internal_topic::control::*;

    /// The value of a transaction marker: version 0 and the coordinator's epoch.
    pub fn end_txn_marker(coordinator_epoch: i32) -> [u8; 6] {
        let [a, b, c, d] = coordinator_epoch.to_be_bytes();
        [0, 0, a, b, c, d]
    }
}

pub mod keyed {
    pub use kt_formats::internal_topic::keyed::*;

    #[derive(Debug, Clone, PartialEq)]
    pub struct Key {
        pub record_type: i16,
        pub json: serde_json::Value,
    }

    #[derive(Debug, Clone, PartialEq)]
    pub struct Versioned {
        pub version: i16,
        pub json: serde_json::Value,
    }
}

pub mod metadata {
    pub use kt_formats::internal_topic::metadata::decode_value as decode_value_as_printed;
    pub use kt_formats::internal_topic::metadata::*;

    pub fn schema(record_type: i16) -> Option<&'static super::Schema> {
        let mut types = super::record::metadata::TYPES.iter();
        types.find(|known| known.number == record_type).map(|known| known.value)
    }
}

/// A module with the functions of [`keyed`] for the records of one topic.
macro_rules! topic {
    ($topic:ident) => {
        pub mod $topic {
            use kt_formats::internal_topic::record::$topic::TYPES;
            pub use kt_formats::internal_topic::record::$topic::record_type;
            use kt_formats::internal_topic::{KeyedError, Schema};

            use super::keyed::{self, Key, Versioned};

            pub fn schemas(record_type: i16) -> Result<(&'static Schema, &'static Schema), KeyedError> {
                keyed::schemas(TYPES, record_type)
            }

            pub fn decode_key(bytes: &[u8]) -> Result<Key, KeyedError> {
                keyed::decode_key(TYPES, bytes).map(|(record_type, json)| Key { record_type, json })
            }

            pub fn decode_value_as_printed(record_type: i16, bytes: &[u8]) -> Result<Versioned, KeyedError> {
                keyed::decode_value(TYPES, record_type, bytes).map(|(version, json)| Versioned { version, json })
            }
        }
    };
}

topic!(group);
topic!(share);
topic!(txn);

/// A static for the schema of each record.
macro_rules! schemas {
    ($topic:ident: $($name:ident = $record:ident,)*) => {
        $(pub static $name: super::Schema =
            <kt_formats::internal_topic::record::$topic::$record as kt_formats::wire::protocol::Message>::SCHEMA;)*
    };
}

pub mod schema {
    pub use kt_formats::internal_topic::Schema;

    pub mod control {
        schemas! { control:
            END_TXN_MARKER = EndTxnMarker,
            KRAFT_VERSION_RECORD = KRaftVersionRecord,
            LEADER_CHANGE_MESSAGE = LeaderChangeMessage,
            SNAPSHOT_FOOTER_RECORD = SnapshotFooterRecord,
            SNAPSHOT_HEADER_RECORD = SnapshotHeaderRecord,
            VOTERS_RECORD = VotersRecord,
        }
    }

    pub mod group {
        pub use kt_formats::internal_topic::record::group::record_type;

        schemas! { group:
            LEGACY_OFFSET_COMMIT_KEY = LegacyOffsetCommitKey,
            LEGACY_OFFSET_COMMIT_VALUE = LegacyOffsetCommitValue,
            OFFSET_COMMIT_KEY = OffsetCommitKey,
            OFFSET_COMMIT_VALUE = OffsetCommitValue,
            GROUP_METADATA_KEY = GroupMetadataKey,
            GROUP_METADATA_VALUE = GroupMetadataValue,
            CONSUMER_GROUP_METADATA_KEY = ConsumerGroupMetadataKey,
            CONSUMER_GROUP_METADATA_VALUE = ConsumerGroupMetadataValue,
            CONSUMER_GROUP_PARTITION_METADATA_KEY = ConsumerGroupPartitionMetadataKey,
            CONSUMER_GROUP_PARTITION_METADATA_VALUE = ConsumerGroupPartitionMetadataValue,
            CONSUMER_GROUP_MEMBER_METADATA_KEY = ConsumerGroupMemberMetadataKey,
            CONSUMER_GROUP_MEMBER_METADATA_VALUE = ConsumerGroupMemberMetadataValue,
            CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA_KEY = ConsumerGroupTargetAssignmentMetadataKey,
            CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE = ConsumerGroupTargetAssignmentMetadataValue,
            CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY = ConsumerGroupTargetAssignmentMemberKey,
            CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE = ConsumerGroupTargetAssignmentMemberValue,
            CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY = ConsumerGroupCurrentMemberAssignmentKey,
            CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE = ConsumerGroupCurrentMemberAssignmentValue,
            SHARE_GROUP_MEMBER_METADATA_KEY = ShareGroupMemberMetadataKey,
            SHARE_GROUP_MEMBER_METADATA_VALUE = ShareGroupMemberMetadataValue,
            SHARE_GROUP_METADATA_KEY = ShareGroupMetadataKey,
            SHARE_GROUP_METADATA_VALUE = ShareGroupMetadataValue,
            SHARE_GROUP_TARGET_ASSIGNMENT_METADATA_KEY = ShareGroupTargetAssignmentMetadataKey,
            SHARE_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE = ShareGroupTargetAssignmentMetadataValue,
            SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY = ShareGroupTargetAssignmentMemberKey,
            SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE = ShareGroupTargetAssignmentMemberValue,
            SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY = ShareGroupCurrentMemberAssignmentKey,
            SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE = ShareGroupCurrentMemberAssignmentValue,
            SHARE_GROUP_STATE_PARTITION_METADATA_KEY = ShareGroupStatePartitionMetadataKey,
            SHARE_GROUP_STATE_PARTITION_METADATA_VALUE = ShareGroupStatePartitionMetadataValue,
            CONSUMER_GROUP_REGULAR_EXPRESSION_KEY = ConsumerGroupRegularExpressionKey,
            CONSUMER_GROUP_REGULAR_EXPRESSION_VALUE = ConsumerGroupRegularExpressionValue,
            STREAMS_GROUP_METADATA_KEY = StreamsGroupMetadataKey,
            STREAMS_GROUP_METADATA_VALUE = StreamsGroupMetadataValue,
            STREAMS_GROUP_MEMBER_METADATA_KEY = StreamsGroupMemberMetadataKey,
            STREAMS_GROUP_MEMBER_METADATA_VALUE = StreamsGroupMemberMetadataValue,
            STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA_KEY = StreamsGroupTargetAssignmentMetadataKey,
            STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE = StreamsGroupTargetAssignmentMetadataValue,
            STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY = StreamsGroupTargetAssignmentMemberKey,
            STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE = StreamsGroupTargetAssignmentMemberValue,
            STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY = StreamsGroupCurrentMemberAssignmentKey,
            STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE = StreamsGroupCurrentMemberAssignmentValue,
            STREAMS_GROUP_TOPOLOGY_KEY = StreamsGroupTopologyKey,
            STREAMS_GROUP_TOPOLOGY_VALUE = StreamsGroupTopologyValue,
        }
    }

    pub mod metadata {
        pub use kt_formats::internal_topic::record::metadata::record_type;

        schemas! { metadata:
            REGISTER_BROKER_RECORD = RegisterBrokerRecord,
            UNREGISTER_BROKER_RECORD = UnregisterBrokerRecord,
            TOPIC_RECORD = TopicRecord,
            PARTITION_RECORD = PartitionRecord,
            CONFIG_RECORD = ConfigRecord,
            PARTITION_CHANGE_RECORD = PartitionChangeRecord,
            FENCE_BROKER_RECORD = FenceBrokerRecord,
            UNFENCE_BROKER_RECORD = UnfenceBrokerRecord,
            REMOVE_TOPIC_RECORD = RemoveTopicRecord,
            DELEGATION_TOKEN_RECORD = DelegationTokenRecord,
            USER_SCRAM_CREDENTIAL_RECORD = UserScramCredentialRecord,
            FEATURE_LEVEL_RECORD = FeatureLevelRecord,
            CLIENT_QUOTA_RECORD = ClientQuotaRecord,
            PRODUCER_IDS_RECORD = ProducerIdsRecord,
            BROKER_REGISTRATION_CHANGE_RECORD = BrokerRegistrationChangeRecord,
            ACCESS_CONTROL_ENTRY_RECORD = AccessControlEntryRecord,
            REMOVE_ACCESS_CONTROL_ENTRY_RECORD = RemoveAccessControlEntryRecord,
            NO_OP_RECORD = NoOpRecord,
            ZK_MIGRATION_STATE_RECORD = ZkMigrationStateRecord,
            REMOVE_USER_SCRAM_CREDENTIAL_RECORD = RemoveUserScramCredentialRecord,
            BEGIN_TRANSACTION_RECORD = BeginTransactionRecord,
            END_TRANSACTION_RECORD = EndTransactionRecord,
            ABORT_TRANSACTION_RECORD = AbortTransactionRecord,
            REMOVE_DELEGATION_TOKEN_RECORD = RemoveDelegationTokenRecord,
            REGISTER_CONTROLLER_RECORD = RegisterControllerRecord,
            CLEAR_ELR_RECORD = ClearElrRecord,
        }
    }

    pub mod remote_log {
        pub use kt_formats::internal_topic::record::remote_log::record_type;

        schemas! { remote_log:
            REMOTE_LOG_SEGMENT_METADATA_RECORD = RemoteLogSegmentMetadataRecord,
            REMOTE_LOG_SEGMENT_METADATA_UPDATE_RECORD = RemoteLogSegmentMetadataUpdateRecord,
            REMOTE_PARTITION_DELETE_METADATA_RECORD = RemotePartitionDeleteMetadataRecord,
            REMOTE_LOG_SEGMENT_METADATA_SNAPSHOT_RECORD = RemoteLogSegmentMetadataSnapshotRecord,
        }
    }

    pub mod share {
        pub use kt_formats::internal_topic::record::share::record_type;

        schemas! { share:
            SHARE_SNAPSHOT_KEY = ShareSnapshotKey,
            SHARE_SNAPSHOT_VALUE = ShareSnapshotValue,
            SHARE_UPDATE_KEY = ShareUpdateKey,
            SHARE_UPDATE_VALUE = ShareUpdateValue,
        }
    }

    pub mod txn {
        pub use kt_formats::internal_topic::record::txn::record_type;

        schemas! { txn:
            TRANSACTION_LOG_KEY = TransactionLogKey,
            TRANSACTION_LOG_VALUE = TransactionLogValue,
        }
    }
}
