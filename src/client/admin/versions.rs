//! Handles brokers that are too old for a request, and infers a cluster's age from its API versions.
//!
//! An old API version may lack a field that a request needs. Without the field, the broker would do something other
//! than what was requested, so the call must fail (Kafka: the checks in each `Builder.build`).
//! [`CallSpec::require_version_if`] sets the minimum version, and [`RewordTooOld`] gives the error the message that
//! Kafka's client has.
//!
//! For example, version 0 of ElectLeaders lacks the election type. So that call requires version 1 for an unclean
//! election, which then fails at an older broker instead of becoming a preferred election.

use kt_formats::wire::api::ApiKey;

use super::*;

impl CallSpec {
    /// Raises the call's minimum API version to `version` if `is_needed`, that is, if the request uses a newer field.
    pub(super) fn require_version_if(mut self, version: i16, is_needed: bool) -> Self {
        if is_needed {
            self.versions.min = self.versions.min.max(version);
        }
        self
    }
}

/// Rewords the error of a call that failed because the node's API version is too old. Other results are unchanged.
pub(super) trait RewordTooOld {
    /// Replaces the message with the result of `text`, which gets the node's newest version.
    fn reword_if_too_old(self, text: impl FnOnce(i16) -> String) -> Self;

    /// Uses the message of Kafka 4.4, if kt reproduces the output of that release. `field` gets the node's newest
    /// version, and returns the name of the missing field and the first version that has it.
    fn reword_for_kafka_4_4(self, field: impl FnOnce(i16) -> (String, i16)) -> Self;
}

impl<T> RewordTooOld for Result<T, ApiError> {
    fn reword_if_too_old(self, text: impl FnOnce(i16) -> String) -> Self {
        self.map_err(|e| too_old::reword(e, text))
    }

    fn reword_for_kafka_4_4(self, field: impl FnOnce(i16) -> (String, i16)) -> Self {
        self.map_err(|e| too_old::name_field(e, field))
    }
}

/// A feature that older brokers reject.
#[derive(Clone, Copy, Debug)]
pub(super) struct NewerFeature {
    /// The Kafka release that introduced it, such as `3.7`.
    pub release: &'static str,
    /// Its name in a message to the user, such as `client metrics`.
    pub description: &'static str,
}

impl Admin {
    /// Returns a connection to any node, to look at its API versions.
    pub(crate) async fn any_connection(&self) -> Result<Arc<Conn>, ApiError> {
        self.router.connection_to(&self.spec("apiVersions", Target::Any)).await
    }

    /// Whether the API versions of a broker show that it is older than this Kafka release.
    #[doc(hidden)]
    #[boxed]
    pub async fn is_older_than(&self, release: &str) -> Result<bool, ApiError> {
        let conn = self.any_connection().await?;

        Ok(release.parse().is_ok_and(|release| too_old::is_older(&conn, release)))
    }

    /// Whether the cluster's metadata is known to have no topic ids. Some hosted services return an id only when they
    /// create a topic.
    #[doc(hidden)]
    #[boxed]
    pub async fn lacks_topic_ids(&self) -> bool {
        const FIRST_WITH_IDS: i16 = 10;
        let Ok(conn) = self.any_connection().await else {
            return false;
        };

        let metadata_versions = conn.versions().get(&(ApiKey::Metadata as i16));
        metadata_versions.is_some_and(|versions| versions.max < FIRST_WITH_IDS)
    }

    /// Whether the cluster is known to keep its metadata in KRaft, and not in ZooKeeper.
    #[doc(hidden)]
    #[boxed]
    pub async fn uses_kraft(&self) -> bool {
        let conn = self.any_connection().await;

        // Brokers offer DescribeQuorum only in a KRaft cluster.
        conn.is_ok_and(|conn| conn.versions().contains_key(&(ApiKey::DescribeQuorum as i16)))
    }

    /// Records that a failed request has used these features, so that the user can be told which release they need if
    /// the cluster is older. The error itself does not show that, because an old broker rejects an unknown value as
    /// invalid.
    pub(super) async fn note_required_releases(&self, newer_features: Vec<NewerFeature>) {
        if newer_features.is_empty() {
            return;
        }
        if let Ok(conn) = self.any_connection().await {
            for feature in newer_features {
                too_old::rejected(self.observer(), &conn, feature.release, feature.description);
            }
        }
    }
}
