//! DeleteShareGroupOffsets, API key 92. Generated, see `generator`.

pub use delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest;

pub mod delete_share_group_offsets_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DeleteShareGroupOffsetsRequest {
            group_id with_group_id: GroupId;
            topics with_topics: Vec<DeleteShareGroupOffsetsRequestTopic>;
        }
        DeleteShareGroupOffsetsRequestTopic {
            topic_name with_topic_name: TopicName;
        }
    }
}

pub use delete_share_group_offsets_response::DeleteShareGroupOffsetsResponse;

pub mod delete_share_group_offsets_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DeleteShareGroupOffsetsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            responses with_responses: Vec<DeleteShareGroupOffsetsResponseTopic>;
        }
        DeleteShareGroupOffsetsResponseTopic {
            topic_name with_topic_name: TopicName;
            topic_id with_topic_id: Uuid;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
