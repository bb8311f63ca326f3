//! DescribeTransactions, API key 65. Generated, see `generator`.

pub use describe_transactions_request::DescribeTransactionsRequest;

pub mod describe_transactions_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeTransactionsRequest {
            transactional_ids with_transactional_ids: Vec<TransactionalId>;
        }
    }
}

pub use describe_transactions_response::DescribeTransactionsResponse;

pub mod describe_transactions_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeTransactionsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            transaction_states with_transaction_states: Vec<TransactionState>;
        }
        TransactionState {
            error_code with_error_code: i16;
            transactional_id with_transactional_id: TransactionalId;
            transaction_state with_transaction_state: StrBytes;
            transaction_timeout_ms with_transaction_timeout_ms: i32;
            transaction_start_time_ms with_transaction_start_time_ms: i64;
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            topics with_topics: Vec<TopicData>;
        }
        TopicData {
            topic with_topic: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}
