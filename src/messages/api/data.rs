//! Headers, and what requests and records carry as bytes. Generated, see `generator`.

pub use consumer_protocol_assignment::ConsumerProtocolAssignment;

pub mod consumer_protocol_assignment {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_response::TopicPartition;

    messages! { 0-3, flexible never;
        ConsumerProtocolAssignment {
            assigned_partitions with_assigned_partitions: Vec<TopicPartition>;
            user_data with_user_data: Option<Bytes>;
        }
    }
}

pub use consumer_protocol_subscription::ConsumerProtocolSubscription;

pub mod consumer_protocol_subscription {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_response::TopicPartition;

    messages! { 0-3, flexible never;
        ConsumerProtocolSubscription {
            topics with_topics: Vec<StrBytes>;
            user_data with_user_data: Option<Bytes>;
            owned_partitions with_owned_partitions: Vec<TopicPartition>, 1+ ignorable;
            generation_id with_generation_id: i32 = (-1), 2+ ignorable;
            rack_id with_rack_id: Option<StrBytes>, 3+ ignorable;
        }
    }
}

pub use default_principal_data::DefaultPrincipalData;

pub mod default_principal_data {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DefaultPrincipalData {
            _type with_type: StrBytes;
            name with_name: StrBytes;
            token_authenticated with_token_authenticated: bool;
        }
    }
}

pub use request_header::RequestHeader;

pub mod request_header {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        RequestHeader {
            request_api_key with_request_api_key: i16;
            request_api_version with_request_api_version: i16;
            correlation_id with_correlation_id: i32;
            client_id with_client_id: Option<StrBytes> = empty, flexible never;
        }
    }
}

pub use response_header::ResponseHeader;

pub mod response_header {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        ResponseHeader {
            correlation_id with_correlation_id: i32;
        }
    }
}
