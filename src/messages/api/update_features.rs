//! UpdateFeatures, API key 57. Generated, see `generator`.

pub use update_features_request::UpdateFeaturesRequest;

pub mod update_features_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        UpdateFeaturesRequest {
            timeout_ms with_timeout_ms: i32 = 60000;
            feature_updates with_feature_updates: Vec<FeatureUpdateKey>;
            validate_only with_validate_only: bool, 1+;
        }
        FeatureUpdateKey {
            feature with_feature: StrBytes;
            max_version_level with_max_version_level: i16;
            allow_downgrade with_allow_downgrade: bool, 0-0;
            upgrade_type with_upgrade_type: i8 = 1, 1+;
        }
    }
}

pub use update_features_response::UpdateFeaturesResponse;

pub mod update_features_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        UpdateFeaturesResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            results with_results: Vec<UpdatableFeatureResult>, 0-1 ignorable;
        }
        UpdatableFeatureResult {
            feature with_feature: StrBytes;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
