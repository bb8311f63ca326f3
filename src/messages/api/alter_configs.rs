//! AlterConfigs, API key 33. Generated, see `generator`.

pub use alter_configs_request::AlterConfigsRequest;

pub mod alter_configs_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        AlterConfigsRequest {
            resources with_resources: Vec<AlterConfigsResource>;
            validate_only with_validate_only: bool;
        }
        AlterConfigsResource {
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            configs with_configs: Vec<AlterableConfig>;
        }
        AlterableConfig {
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
        }
    }
}

pub use alter_configs_response::AlterConfigsResponse;

pub mod alter_configs_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        AlterConfigsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            responses with_responses: Vec<AlterConfigsResourceResponse>;
        }
        AlterConfigsResourceResponse {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
        }
    }
}
