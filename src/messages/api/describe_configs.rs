//! DescribeConfigs, API key 32. Generated, see `generator`.

pub use describe_configs_request::DescribeConfigsRequest;

pub mod describe_configs_request {
    use crate::prelude::*;

    messages! { 1-4, flexible 4;
        DescribeConfigsRequest {
            resources with_resources: Vec<DescribeConfigsResource>;
            include_synonyms with_include_synonyms: bool;
            include_documentation with_include_documentation: bool, 3+;
        }
        DescribeConfigsResource {
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            configuration_keys with_configuration_keys: Option<Vec<StrBytes>> = empty;
        }
    }
}

pub use describe_configs_response::DescribeConfigsResponse;

pub mod describe_configs_response {
    use crate::prelude::*;

    messages! { 1-4, flexible 4;
        DescribeConfigsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<DescribeConfigsResult>;
        }
        DescribeConfigsResult {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            configs with_configs: Vec<DescribeConfigsResourceResult>;
        }
        DescribeConfigsResourceResult {
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
            read_only with_read_only: bool;
            config_source with_config_source: i8 = (-1);
            is_sensitive with_is_sensitive: bool;
            synonyms with_synonyms: Vec<DescribeConfigsSynonym>;
            config_type with_config_type: i8, 3+ ignorable;
            documentation with_documentation: Option<StrBytes> = empty, 3+ ignorable;
        }
        DescribeConfigsSynonym {
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
            source with_source: i8;
        }
    }
}
