//! WriteTxnMarkers, API key 27. Generated, see `generator`.

pub use write_txn_markers_request::WriteTxnMarkersRequest;

pub mod write_txn_markers_request {
    use crate::prelude::*;

    messages! { 1-2, flexible 1;
        WriteTxnMarkersRequest {
            markers with_markers: Vec<WritableTxnMarker>;
        }
        WritableTxnMarker {
            producer_id with_producer_id: ProducerId;
            producer_epoch with_producer_epoch: i16;
            transaction_result with_transaction_result: bool;
            topics with_topics: Vec<WritableTxnMarkerTopic>;
            coordinator_epoch with_coordinator_epoch: i32;
            transaction_version with_transaction_version: i8, 2+ ignorable;
        }
        WritableTxnMarkerTopic {
            name with_name: TopicName;
            partition_indexes with_partition_indexes: Vec<i32>;
        }
    }
}

pub use write_txn_markers_response::WriteTxnMarkersResponse;

pub mod write_txn_markers_response {
    use crate::prelude::*;

    messages! { 1-2, flexible 1;
        WriteTxnMarkersResponse {
            markers with_markers: Vec<WritableTxnMarkerResult>;
        }
        WritableTxnMarkerResult {
            producer_id with_producer_id: ProducerId;
            topics with_topics: Vec<WritableTxnMarkerTopicResult>;
        }
        WritableTxnMarkerTopicResult {
            name with_name: TopicName;
            partitions with_partitions: Vec<WritableTxnMarkerPartitionResult>;
        }
        WritableTxnMarkerPartitionResult {
            partition_index with_partition_index: i32;
            error_code with_error_code: i16;
        }
    }
}
