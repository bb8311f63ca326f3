//! DeleteTopics, API key 20. Generated, see `generator`.

pub use delete_topics_request::DeleteTopicsRequest;

pub mod delete_topics_request {
    use crate::prelude::*;

    messages! { 1-6, flexible 4;
        DeleteTopicsRequest {
            topics with_topics: Vec<DeleteTopicState>, 6+;
            topic_names with_topic_names: Vec<TopicName>, 0-5 ignorable;
            timeout_ms with_timeout_ms: i32;
        }
        DeleteTopicState {
            name with_name: Option<TopicName>;
            topic_id with_topic_id: Uuid;
        }
    }
}

pub use delete_topics_response::DeleteTopicsResponse;

pub mod delete_topics_response {
    use crate::prelude::*;

    messages! { 1-6, flexible 4;
        DeleteTopicsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            responses with_responses: Vec<DeletableTopicResult>;
        }
        DeletableTopicResult {
            name with_name: Option<TopicName> = empty;
            topic_id with_topic_id: Uuid, 6+ ignorable;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>, 5+ ignorable;
        }
    }
}
