//! DeleteAcls, API key 31. Generated, see `generator`.

pub use delete_acls_request::DeleteAclsRequest;

pub mod delete_acls_request {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DeleteAclsRequest {
            filters with_filters: Vec<DeleteAclsFilter>;
        }
        DeleteAclsFilter {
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

pub use delete_acls_response::DeleteAclsResponse;

pub mod delete_acls_response {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DeleteAclsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            filter_results with_filter_results: Vec<DeleteAclsFilterResult>;
        }
        DeleteAclsFilterResult {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            matching_acls with_matching_acls: Vec<DeleteAclsMatchingAcl>;
        }
        DeleteAclsMatchingAcl {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            pattern_type with_pattern_type: i8 = 3;
            principal with_principal: StrBytes;
            host with_host: StrBytes;
            operation with_operation: i8;
            permission_type with_permission_type: i8;
        }
    }
}
