//! Records of `__share_group_state`. Generated, see `generator`.

pub use share_snapshot_key::ShareSnapshotKey;

pub mod share_snapshot_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareSnapshotKey {
            group_id with_group_id: StrBytes;
            topic_id with_topic_id: Uuid;
            partition with_partition: i32;
        }
    }
}

pub use share_snapshot_value::ShareSnapshotValue;

pub mod share_snapshot_value {
    use crate::prelude::*;

    pub use crate::api::read_share_group_state_response::StateBatch;

    messages! { 0-0, flexible 0;
        ShareSnapshotValue {
            snapshot_epoch with_snapshot_epoch: i32;
            state_epoch with_state_epoch: i32;
            leader_epoch with_leader_epoch: i32;
            start_offset with_start_offset: i64;
            delivery_complete_count with_delivery_complete_count: i32 = (-1), tag 0;
            create_timestamp with_create_timestamp: i64;
            write_timestamp with_write_timestamp: i64;
            state_batches with_state_batches: Vec<StateBatch>;
        }
    }
}

pub use share_update_key::ShareUpdateKey;

pub mod share_update_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        ShareUpdateKey {
            group_id with_group_id: StrBytes;
            topic_id with_topic_id: Uuid;
            partition with_partition: i32;
        }
    }
}

pub use share_update_value::ShareUpdateValue;

pub mod share_update_value {
    use crate::prelude::*;

    pub use crate::api::read_share_group_state_response::StateBatch;

    messages! { 0-0, flexible 0;
        ShareUpdateValue {
            snapshot_epoch with_snapshot_epoch: i32;
            leader_epoch with_leader_epoch: i32;
            start_offset with_start_offset: i64;
            delivery_complete_count with_delivery_complete_count: i32 = (-1), tag 0;
            state_batches with_state_batches: Vec<StateBatch>;
        }
    }
}

records! {
    SHARE_SNAPSHOT = 0: ShareSnapshotValue, key ShareSnapshotKey;
    SHARE_UPDATE = 1: ShareUpdateValue, key ShareUpdateKey;
}
