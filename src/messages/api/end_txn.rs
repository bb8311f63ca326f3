//! EndTxn, API key 26. Generated, see `generator`.

pub use end_txn_request::EndTxnRequest;

pub mod end_txn_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        EndTxnRequest {
            transactional_id with_transactional_id: TransactionalId;
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            committed with_committed: bool;
        }
    }
}

pub use end_txn_response::EndTxnResponse;

pub mod end_txn_response {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        EndTxnResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            producer_id with_producer_id: ProducerId = (-1), 5+ ignorable;
            producer_epoch with_producer_epoch: i16 = (-1), 5+ ignorable;
        }
    }
}
