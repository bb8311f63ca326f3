//! AllocateProducerIds, API key 67. Generated, see `generator`.

pub use allocate_producer_ids_request::AllocateProducerIdsRequest;

pub mod allocate_producer_ids_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AllocateProducerIdsRequest {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
        }
    }
}

pub use allocate_producer_ids_response::AllocateProducerIdsResponse;

pub mod allocate_producer_ids_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AllocateProducerIdsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            producer_id_start with_producer_id_start: ProducerId;
            producer_id_len with_producer_id_len: i32;
        }
    }
}
