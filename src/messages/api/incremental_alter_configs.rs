//! IncrementalAlterConfigs, API key 44. Generated, see `generator`.

pub use incremental_alter_configs_request::IncrementalAlterConfigsRequest;

pub mod incremental_alter_configs_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        IncrementalAlterConfigsRequest {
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
            config_operation with_config_operation: i8;
            value with_value: Option<StrBytes> = empty;
        }
    }
}

pub use incremental_alter_configs_response::IncrementalAlterConfigsResponse;

pub mod incremental_alter_configs_response {
    use crate::prelude::*;

    pub use crate::api::alter_configs_response::AlterConfigsResourceResponse;

    messages! { 0-1, flexible 1;
        IncrementalAlterConfigsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            responses with_responses: Vec<AlterConfigsResourceResponse>;
        }
    }
}
