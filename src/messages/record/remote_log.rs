//! Records of `__remote_log_metadata`. Generated, see `generator`.

pub use remote_log_segment_metadata_record::RemoteLogSegmentMetadataRecord;

pub mod remote_log_segment_metadata_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoteLogSegmentMetadataRecord {
            remote_log_segment_id with_remote_log_segment_id: RemoteLogSegmentIdEntry;
            start_offset with_start_offset: i64;
            end_offset with_end_offset: i64;
            broker_id with_broker_id: i32;
            max_timestamp_ms with_max_timestamp_ms: i64;
            event_timestamp_ms with_event_timestamp_ms: i64;
            segment_leader_epochs with_segment_leader_epochs: Vec<SegmentLeaderEpochEntry>;
            segment_size_in_bytes with_segment_size_in_bytes: i32;
            custom_metadata with_custom_metadata: Option<Bytes>;
            remote_log_segment_state with_remote_log_segment_state: i8;
            txn_index_empty with_txn_index_empty: bool, tag 0;
        }
        RemoteLogSegmentIdEntry {
            topic_id_partition with_topic_id_partition: TopicIdPartitionEntry;
            id with_id: Uuid;
        }
        TopicIdPartitionEntry {
            name with_name: StrBytes;
            id with_id: Uuid;
            partition with_partition: i32;
        }
        SegmentLeaderEpochEntry {
            leader_epoch with_leader_epoch: i32;
            offset with_offset: i64;
        }
    }
}

pub use remote_log_segment_metadata_snapshot_record::RemoteLogSegmentMetadataSnapshotRecord;

pub mod remote_log_segment_metadata_snapshot_record {
    use crate::prelude::*;

    pub use crate::record::remote_log::remote_log_segment_metadata_record::SegmentLeaderEpochEntry;

    messages! { 0-0, flexible 0;
        RemoteLogSegmentMetadataSnapshotRecord {
            segment_id with_segment_id: Uuid;
            start_offset with_start_offset: i64;
            end_offset with_end_offset: i64;
            broker_id with_broker_id: i32;
            max_timestamp_ms with_max_timestamp_ms: i64;
            event_timestamp_ms with_event_timestamp_ms: i64;
            segment_leader_epochs with_segment_leader_epochs: Vec<SegmentLeaderEpochEntry>;
            segment_size_in_bytes with_segment_size_in_bytes: i32;
            custom_metadata with_custom_metadata: Option<Bytes>;
            remote_log_segment_state with_remote_log_segment_state: i8;
            txn_index_empty with_txn_index_empty: bool, tag 0;
        }
    }
}

pub use remote_log_segment_metadata_update_record::RemoteLogSegmentMetadataUpdateRecord;

pub mod remote_log_segment_metadata_update_record {
    use crate::prelude::*;

    pub use crate::record::remote_log::remote_log_segment_metadata_record::RemoteLogSegmentIdEntry;
    pub use crate::record::remote_log::remote_log_segment_metadata_record::TopicIdPartitionEntry;

    messages! { 0-0, flexible 0;
        RemoteLogSegmentMetadataUpdateRecord {
            remote_log_segment_id with_remote_log_segment_id: RemoteLogSegmentIdEntry;
            broker_id with_broker_id: i32;
            event_timestamp_ms with_event_timestamp_ms: i64;
            custom_metadata with_custom_metadata: Option<Bytes>;
            remote_log_segment_state with_remote_log_segment_state: i8;
        }
    }
}

pub use remote_partition_delete_metadata_record::RemotePartitionDeleteMetadataRecord;

pub mod remote_partition_delete_metadata_record {
    use crate::prelude::*;

    pub use crate::record::remote_log::remote_log_segment_metadata_record::TopicIdPartitionEntry;

    messages! { 0-0, flexible 0;
        RemotePartitionDeleteMetadataRecord {
            topic_id_partition with_topic_id_partition: TopicIdPartitionEntry;
            broker_id with_broker_id: i32;
            event_timestamp_ms with_event_timestamp_ms: i64;
            remote_partition_delete_state with_remote_partition_delete_state: i8;
        }
    }
}

records! {
    REMOTE_LOG_SEGMENT_METADATA = 0: RemoteLogSegmentMetadataRecord;
    REMOTE_LOG_SEGMENT_METADATA_UPDATE = 1: RemoteLogSegmentMetadataUpdateRecord;
    REMOTE_PARTITION_DELETE_METADATA = 2: RemotePartitionDeleteMetadataRecord;
    REMOTE_LOG_SEGMENT_METADATA_SNAPSHOT = 3: RemoteLogSegmentMetadataSnapshotRecord;
}
