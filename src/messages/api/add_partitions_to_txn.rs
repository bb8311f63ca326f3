//! AddPartitionsToTxn, API key 24. Generated, see `generator`.

pub use add_partitions_to_txn_request::AddPartitionsToTxnRequest;

pub mod add_partitions_to_txn_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        AddPartitionsToTxnRequest {
            transactions with_transactions: Vec<AddPartitionsToTxnTransaction>, 4+;
            v3_and_below_transactional_id with_v3_and_below_transactional_id: TransactionalId, 0-3;
            v3_and_below_producer_id with_v3_and_below_producer_id: ProducerId, 0-3;
            v3_and_below_producer_epoch with_v3_and_below_producer_epoch: i16, 0-3;
            v3_and_below_topics with_v3_and_below_topics: Vec<AddPartitionsToTxnTopic>, 0-3;
        }
        AddPartitionsToTxnTransaction {
            transactional_id with_transactional_id: TransactionalId;
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            verify_only with_verify_only: bool;
            topics with_topics: Vec<AddPartitionsToTxnTopic>;
        }
        AddPartitionsToTxnTopic {
            name with_name: TopicName;
            partitions with_partitions: Vec<i32>;
        }
    }
}

pub use add_partitions_to_txn_response::AddPartitionsToTxnResponse;

pub mod add_partitions_to_txn_response {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        AddPartitionsToTxnResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16, 4+ ignorable;
            results_by_transaction with_results_by_transaction: Vec<AddPartitionsToTxnResult>, 4+;
            results_by_topic_v3_and_below with_results_by_topic_v3_and_below: Vec<AddPartitionsToTxnTopicResult>, 0-3;
        }
        AddPartitionsToTxnResult {
            transactional_id with_transactional_id: TransactionalId;
            topic_results with_topic_results: Vec<AddPartitionsToTxnTopicResult>;
        }
        AddPartitionsToTxnTopicResult {
            name with_name: TopicName;
            results_by_partition with_results_by_partition: Vec<AddPartitionsToTxnPartitionResult>;
        }
        AddPartitionsToTxnPartitionResult {
            partition_index with_partition_index: i32;
            partition_error_code with_partition_error_code: i16;
        }
    }
}
