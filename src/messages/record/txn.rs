//! Records of `__transaction_state`. Generated, see `generator`.

pub use transaction_log_key::TransactionLogKey;

pub mod transaction_log_key {
    use crate::prelude::*;

    messages! { 0-0, flexible never;
        TransactionLogKey {
            transactional_id with_transactional_id: StrBytes;
        }
    }
}

pub use transaction_log_value::TransactionLogValue;

pub mod transaction_log_value {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        TransactionLogValue {
            producer_id with_producer_id: i64;
            previous_producer_id with_previous_producer_id: i64 = (-1), 1+, tag 0;
            next_producer_id with_next_producer_id: i64 = (-1), 1+, tag 1;
            producer_epoch with_producer_epoch: i16;
            next_producer_epoch with_next_producer_epoch: i16 = (-1), 1+, tag 3;
            transaction_timeout_ms with_transaction_timeout_ms: i32;
            transaction_status with_transaction_status: i8;
            transaction_partitions with_transaction_partitions: Option<Vec<PartitionsSchema>> = empty;
            transaction_last_update_timestamp_ms with_transaction_last_update_timestamp_ms: i64;
            transaction_start_timestamp_ms with_transaction_start_timestamp_ms: i64;
            client_transaction_version with_client_transaction_version: i16, 1+, tag 2;
        }
        PartitionsSchema {
            topic with_topic: StrBytes;
            partition_ids with_partition_ids: Vec<i32>;
        }
    }
}

records! {
    TRANSACTION_LOG = 0: TransactionLogValue, key TransactionLogKey;
}
