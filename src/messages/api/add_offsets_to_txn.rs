//! AddOffsetsToTxn, API key 25. Generated, see `generator`.

pub use add_offsets_to_txn_request::AddOffsetsToTxnRequest;

pub mod add_offsets_to_txn_request {
    use crate::prelude::*;

    messages! { 0-4, flexible 3;
        AddOffsetsToTxnRequest {
            transactional_id with_transactional_id: TransactionalId;
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            group_id with_group_id: GroupId;
        }
    }
}

pub use add_offsets_to_txn_response::AddOffsetsToTxnResponse;

pub mod add_offsets_to_txn_response {
    use crate::prelude::*;

    messages! { 0-4, flexible 3;
        AddOffsetsToTxnResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
        }
    }
}
