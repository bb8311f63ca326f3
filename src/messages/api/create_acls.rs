//! CreateAcls, API key 30. Generated, see `generator`.

pub use create_acls_request::CreateAclsRequest;

pub mod create_acls_request {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        CreateAclsRequest {
            creations with_creations: Vec<AclCreation>;
        }
        AclCreation {
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            resource_pattern_type with_resource_pattern_type: i8 = 3;
            principal with_principal: StrBytes;
            host with_host: StrBytes;
            operation with_operation: i8;
            permission_type with_permission_type: i8;
        }
    }
}

pub use create_acls_response::CreateAclsResponse;

pub mod create_acls_response {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        CreateAclsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<AclCreationResult>;
        }
        AclCreationResult {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
