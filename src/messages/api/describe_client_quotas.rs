//! DescribeClientQuotas, API key 48. Generated, see `generator`.

pub use describe_client_quotas_request::DescribeClientQuotasRequest;

pub mod describe_client_quotas_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        DescribeClientQuotasRequest {
            components with_components: Vec<ComponentData>;
            strict with_strict: bool;
        }
        ComponentData {
            entity_type with_entity_type: StrBytes;
            match_type with_match_type: i8;
            _match with_match: Option<StrBytes> = empty;
        }
    }
}

pub use describe_client_quotas_response::DescribeClientQuotasResponse;

pub mod describe_client_quotas_response {
    use crate::prelude::*;

    messages! { 0-1, flexible 1;
        DescribeClientQuotasResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            entries with_entries: Option<Vec<EntryData>> = empty;
        }
        EntryData {
            entity with_entity: Vec<EntityData>;
            values with_values: Vec<ValueData>;
        }
        EntityData {
            entity_type with_entity_type: StrBytes;
            entity_name with_entity_name: Option<StrBytes> = empty;
        }
        ValueData {
            key with_key: StrBytes;
            value with_value: f64;
        }
    }
}
