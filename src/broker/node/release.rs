//! `--as-version`: makes the broker look like an older Kafka release in ApiVersions. Tests use it for old clients, and
//! for new clients that meet an old broker.

pub use kt_formats::wire::release::Release;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::TABLE;

    #[test]
    fn the_newest_release_has_every_version_and_feature() {
        let newest = Release::newest();
        for api in TABLE {
            assert_eq!(newest.versions(api.key, api.versions), Some(api.versions), "{api:?}");
        }
        for (feature, _, max, _) in crate::metadata::bootstrap::FEATURES {
            assert_eq!(newest.feature_level(feature), Some(*max), "{feature}");
        }
    }
}
