//! BrokerRegistration, API key 62. Generated, see `generator`.

pub use broker_registration_request::BrokerRegistrationRequest;

pub mod broker_registration_request {
    use crate::prelude::*;

    messages! { 0-4, flexible 0;
        BrokerRegistrationRequest {
            broker_id with_broker_id: BrokerId;
            cluster_id with_cluster_id: StrBytes;
            incarnation_id with_incarnation_id: Uuid;
            listeners with_listeners: Vec<Listener>;
            features with_features: Vec<Feature>;
            rack with_rack: Option<StrBytes> = empty;
            is_migrating_zk_broker with_is_migrating_zk_broker: bool, 1+;
            log_dirs with_log_dirs: Vec<Uuid>, 2+ ignorable;
            previous_broker_epoch with_previous_broker_epoch: i64 = (-1), 3+ ignorable;
        }
        Listener {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
            security_protocol with_security_protocol: i16;
        }
        Feature {
            name with_name: StrBytes;
            min_supported_version with_min_supported_version: i16;
            max_supported_version with_max_supported_version: i16;
        }
    }
}

pub use broker_registration_response::BrokerRegistrationResponse;

pub mod broker_registration_response {
    use crate::prelude::*;

    messages! { 0-4, flexible 0;
        BrokerRegistrationResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            broker_epoch with_broker_epoch: i64 = (-1);
        }
    }
}
