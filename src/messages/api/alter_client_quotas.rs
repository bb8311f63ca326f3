//! AlterClientQuotas, API key 49. Generated, see `generator`.

pub use alter_client_quotas_request::AlterClientQuotasRequest;

pub mod alter_client_quotas_request {
    use crate::prelude::*;

    pub use crate::api::describe_client_quotas_response::EntityData;

    messages! { 0-1, flexible 1;
        AlterClientQuotasRequest {
            entries with_entries: Vec<EntryData>;
            validate_only with_validate_only: bool;
        }
        EntryData {
            entity with_entity: Vec<EntityData>;
            ops with_ops: Vec<OpData>;
        }
        OpData {
            key with_key: StrBytes;
            value with_value: f64;
            remove with_remove: bool;
        }
    }
}

pub use alter_client_quotas_response::AlterClientQuotasResponse;

pub mod alter_client_quotas_response {
    use crate::prelude::*;

    pub use crate::api::describe_client_quotas_response::EntityData;

    messages! { 0-1, flexible 1;
        AlterClientQuotasResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            entries with_entries: Vec<EntryData>;
        }
        EntryData {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            entity with_entity: Vec<EntityData>;
        }
    }
}
