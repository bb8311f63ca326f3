//! DescribeAcls, API key 29. Generated, see `generator`.

pub use describe_acls_request::DescribeAclsRequest;

pub mod describe_acls_request {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DescribeAclsRequest {
            resource_type_filter with_resource_type_filter: i8;
            resource_name_filter with_resource_name_filter: Option<StrBytes> = empty;
            pattern_type_filter with_pattern_type_filter: i8 = 3;
            principal_filter with_principal_filter: Option<StrBytes> = empty;
            host_filter with_host_filter: Option<StrBytes> = empty;
            operation with_operation: i8;
            permission_type with_permission_type: i8;
        }
    }
}

pub use describe_acls_response::DescribeAclsResponse;

pub mod describe_acls_response {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DescribeAclsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            resources with_resources: Vec<DescribeAclsResource>;
        }
        DescribeAclsResource {
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            pattern_type with_pattern_type: i8 = 3;
            acls with_acls: Vec<AclDescription>;
        }
        AclDescription {
            principal with_principal: StrBytes;
            host with_host: StrBytes;
            operation with_operation: i8;
            permission_type with_permission_type: i8;
        }
    }
}
