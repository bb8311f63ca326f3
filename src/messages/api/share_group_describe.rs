//! ShareGroupDescribe, API key 77. Generated, see `generator`.

pub use share_group_describe_request::ShareGroupDescribeRequest;

pub mod share_group_describe_request {
    use crate::prelude::*;

    messages! { 1-1, flexible 0;
        ShareGroupDescribeRequest {
            group_ids with_group_ids: Vec<GroupId>;
            include_authorized_operations with_include_authorized_operations: bool;
        }
    }
}

pub use share_group_describe_response::ShareGroupDescribeResponse;

pub mod share_group_describe_response {
    use crate::prelude::*;

    pub use crate::api::consumer_group_describe_response::Assignment;
    pub use crate::api::consumer_group_describe_response::TopicPartitions;

    messages! { 1-1, flexible 0;
        ShareGroupDescribeResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            groups with_groups: Vec<DescribedGroup>;
        }
        DescribedGroup {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            group_id with_group_id: GroupId;
            group_state with_group_state: StrBytes;
            group_epoch with_group_epoch: i32;
            assignment_epoch with_assignment_epoch: i32;
            assignor_name with_assignor_name: StrBytes;
            members with_members: Vec<Member>;
            authorized_operations with_authorized_operations: i32 = (-2147483648);
        }
        Member {
            member_id with_member_id: StrBytes;
            rack_id with_rack_id: Option<StrBytes>;
            member_epoch with_member_epoch: i32;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            subscribed_topic_names with_subscribed_topic_names: Vec<TopicName>;
            assignment with_assignment: Assignment;
        }
    }
}
