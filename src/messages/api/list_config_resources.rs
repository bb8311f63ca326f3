//! ListConfigResources, API key 74. Generated, see `generator`.

pub use list_config_resources_request::ListConfigResourcesRequest;

pub mod list_config_resources_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        ListConfigResourcesRequest {
            resource_types with_resource_types: Vec<i8>, 1+;
        }
    }
}

pub use list_config_resources_response::ListConfigResourcesResponse;

pub mod list_config_resources_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        ListConfigResourcesResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            config_resources with_config_resources: Vec<ConfigResource>;
        }
        ConfigResource {
            resource_name with_resource_name: StrBytes;
            resource_type with_resource_type: i8 = 16, 1+ ignorable;
        }
    }
}
