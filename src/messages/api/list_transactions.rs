//! ListTransactions, API key 66. Generated, see `generator`.

pub use list_transactions_request::ListTransactionsRequest;

pub mod list_transactions_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        ListTransactionsRequest {
            state_filters with_state_filters: Vec<StrBytes>;
            producer_id_filters with_producer_id_filters: Vec<ProducerId>;
            duration_filter with_duration_filter: i64 = (-1), 1+;
            transactional_id_pattern with_transactional_id_pattern: Option<StrBytes>, 2+;
        }
    }
}

pub use list_transactions_response::ListTransactionsResponse;

pub mod list_transactions_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        ListTransactionsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            unknown_state_filters with_unknown_state_filters: Vec<StrBytes>;
            transaction_states with_transaction_states: Vec<TransactionState>;
        }
        TransactionState {
            transactional_id with_transactional_id: TransactionalId;
            producer_id with_producer_id: ProducerId;
            transaction_state with_transaction_state: StrBytes;
        }
    }
}
