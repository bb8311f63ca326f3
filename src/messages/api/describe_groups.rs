//! DescribeGroups, API key 15. Generated, see `generator`.

pub use describe_groups_request::DescribeGroupsRequest;

pub mod describe_groups_request {
    use crate::prelude::*;

    messages! { 0-6, flexible 5;
        DescribeGroupsRequest {
            groups with_groups: Vec<GroupId>;
            include_authorized_operations with_include_authorized_operations: bool, 3+;
        }
    }
}

pub use describe_groups_response::DescribeGroupsResponse;

pub mod describe_groups_response {
    use crate::prelude::*;

    messages! { 0-6, flexible 5;
        DescribeGroupsResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            groups with_groups: Vec<DescribedGroup>;
        }
        DescribedGroup {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>, 6+;
            group_id with_group_id: GroupId;
            group_state with_group_state: StrBytes;
            protocol_type with_protocol_type: StrBytes;
            protocol_data with_protocol_data: StrBytes;
            members with_members: Vec<DescribedGroupMember>;
            authorized_operations with_authorized_operations: i32 = (-2147483648), 3+;
        }
        DescribedGroupMember {
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 4+ ignorable;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            member_metadata with_member_metadata: Bytes;
            member_assignment with_member_assignment: Bytes;
        }
    }
}
