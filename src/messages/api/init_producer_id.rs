//! InitProducerId, API key 22. Generated, see `generator`.

pub use init_producer_id_request::InitProducerIdRequest;

pub mod init_producer_id_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 2;
        InitProducerIdRequest {
            transactional_id with_transactional_id: Option<TransactionalId> = empty;
            transaction_timeout_ms with_transaction_timeout_ms: i32;
            producer_id with_producer_id: ProducerId = (-1), 3+;
            producer_epoch with_producer_epoch: i16 = (-1), 3+;
        }
    }
}

pub use init_producer_id_response::InitProducerIdResponse;

pub mod init_producer_id_response {
    use crate::prelude::*;

    messages! { 0-6, flexible 2;
        InitProducerIdResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            producer_id with_producer_id: ProducerId = (-1);
            producer_epoch with_producer_epoch: i16;
            ongoing_txn_producer_id with_ongoing_txn_producer_id: ProducerId = (-1), 6+;
            ongoing_txn_producer_epoch with_ongoing_txn_producer_epoch: i16 = (-1), 6+;
        }
    }
}
