//! Tells the user which Kafka release a request needs, if a node is too old for it.
//!
//! The advice is a sentence such as "This needs Kafka 2.8 or later: the cluster does not have the DescribeProducers
//! API." It cannot travel with the error, because tools print errors in Kafka's many formats, and some continue after
//! an error. So the [`Observer`], to which all clients of a cluster report, records every request that a node was too
//! old for. The command line prints [`Observer::advice`] if the command fails.
//!
//! Code that falls back to another request on old brokers must call [`Admin::tolerates`], which removes that request
//! from the observer again.
//!
//! The file also has the errors that Java's clients report in these cases: see `member_refusal`, `reword` and
//! `name_field`.

use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::{ConsumerGroupHeartbeatRequest, JoinGroupRequest};
use kt_formats::wire::release::Release;
use parking_lot::Mutex;

use crate::ConnectConfig;
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::conn::{ApiRange, Conn};
use crate::net::reach::Observer;
use crate::props::Properties;
use kt_java::output::Output;

/// A version of an API that a node lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MissingApi {
    key: ApiKey,
    /// The oldest version that can carry the request.
    needed: i16,
    /// The newest version that the node has. `None` if it lacks the whole API.
    available: Option<i16>,
    /// Whether the node has APIs of later releases. If so, it omits this API for a reason other than its age.
    is_omitted_on_purpose: bool,
}

impl MissingApi {
    fn advice(&self, release: Release) -> String {
        let key = self.key;
        if self.is_omitted_on_purpose {
            return format!("This cluster does not offer the {key:?} API.");
        }

        match self.available {
            Some(available) => format!(
                "This needs Kafka {release} or later: the cluster has version {available} of the {key:?} API, not {}.",
                self.needed
            ),
            None => format!(
                "This needs Kafka {release} or later{}: the cluster does not have the {key:?} API.",
                kraft_note(key)
            ),
        }
    }
}

/// A feature that a request needed and the node lacked.
#[derive(Clone, Debug, PartialEq, Eq)]
enum MissingFeature {
    Api(MissingApi),
    /// A value that old brokers reject as invalid, such as a type of resource.
    Value {
        since: Release,
        what: &'static str,
    },
}

impl MissingFeature {
    /// The first Kafka release that has the feature.
    fn release(&self) -> Option<Release> {
        match self {
            Self::Api(missing) => Release::first_with(missing.key, missing.needed),
            Self::Value { since, .. } => Some(*since),
        }
    }

    fn advice(&self) -> Option<String> {
        let release = self.release()?;

        Some(match self {
            Self::Api(missing) => missing.advice(release),
            Self::Value { what, .. } => {
                format!("This needs Kafka {release} or later: the cluster does not know {what}.")
            }
        })
    }
}

/// The features that a cluster was too old for. Each occurs once.
#[derive(Debug, Default)]
pub(crate) struct MissingFeatures {
    features: Mutex<Vec<MissingFeature>>,
}

impl MissingFeatures {
    fn add(&self, feature: MissingFeature) {
        let mut features = self.features.lock();
        if !features.contains(&feature) {
            features.push(feature);
        }
    }

    fn remove(&self, feature: &MissingFeature) {
        self.features.lock().retain(|recorded| recorded != feature);
    }

    /// Forgets all features, and returns the one that needs the newest release.
    fn take_newest(&self) -> Option<MissingFeature> {
        self.features.lock().drain(..).max_by_key(MissingFeature::release)
    }
}

impl Observer {
    /// Records the missing API version that [`explain`] has attached to an error, and returns the error.
    pub(crate) fn note_missing(&self, error: ApiError) -> ApiError {
        if let Some(missing) = error.missing {
            self.0.missing_features.add(MissingFeature::Api(missing));
        }
        error
    }

    /// Names the newest release that the requests so far need, and forgets them. Returns `None` if no node was too old.
    pub fn advice(&self) -> Option<String> {
        self.0.missing_features.take_newest()?.advice()
    }
}

impl Admin {
    /// Returns whether the error means that the node is too old for the request. By calling this, the caller declares
    /// that it has a fallback, so the request is left out of [`Observer::advice`].
    pub fn tolerates(&self, error: &ApiError) -> bool {
        if let Some(missing) = error.missing {
            self.observer().0.missing_features.remove(&MissingFeature::Api(missing));
        }
        error.code == ErrorCode::UNSUPPORTED_VERSION
    }
}

/// Attaches to an `UNSUPPORTED_VERSION` error the API version that the node lacks. `fits` returns whether a version can
/// carry the request. Other errors are returned unchanged.
pub(crate) fn explain(mut error: ApiError, conn: &Conn, api: ApiRange, fits: &dyn Fn(i16) -> bool) -> ApiError {
    if error.code != ErrorCode::UNSUPPORTED_VERSION {
        return error;
    }
    let Ok(key) = ApiKey::try_from(api.key) else {
        return error;
    };

    // The needed version is the oldest that is newer than the node's, and that can carry the request.
    let available = conn.versions().get(&api.key).map(|node_versions| node_versions.max);
    let is_newer_than_node = |version: i16| available.is_none_or(|newest| version > newest);
    let mut our_versions = api.versions.min..=api.versions.max;
    let Some(needed) = our_versions.find(|&version| is_newer_than_node(version) && fits(version)) else {
        return error;
    };

    // A node that lacks the whole API, but is newer than that API, omits it on purpose. That does not hold for an API
    // that may be missing because the cluster does or does not use KRaft. In the comparison, `None` is an unknown
    // release, and is older than any other.
    let lacks_whole_api = available.is_none();
    let depends_on_kraft = !kraft_note(key).is_empty();
    let is_newer_than_api = newest_release(conn) > Release::first_with(key, needed);

    error.missing = Some(MissingApi {
        key,
        needed,
        available,
        is_omitted_on_purpose: lacks_whole_api && !depends_on_kraft && is_newer_than_api,
    });
    error
}

/// The latest release that introduced one of the node's API versions.
fn newest_release(conn: &Conn) -> Option<Release> {
    let apis = conn.versions().iter();

    apis.filter_map(|(key, versions)| Release::first_with(ApiKey::try_from(*key).ok()?, versions.max))
        .max()
}

/// Records that a node has rejected the value `what`, if the node is older than the `release` that introduced it.
pub(crate) fn rejected(observer: &Observer, conn: &Conn, release: &str, what: &'static str) {
    let Ok(release) = release.parse::<Release>() else {
        return;
    };
    if is_older(conn, release) {
        observer
            .0
            .missing_features
            .add(MissingFeature::Value { since: release, what });
    }
}

/// Whether the node's API versions show that it is older than `release`.
pub(crate) fn is_older(conn: &Conn, release: Release) -> bool {
    let is_behind = |key: ApiKey| {
        let supported = conn.versions().get(&(key as i16));
        let expected = release.versions(key, key.versions());
        supported
            .zip(expected)
            .is_some_and(|(supported, expected)| supported.max < expected.max)
    };

    // Every broker has these two APIs, and most releases raised the version of at least one of them.
    is_behind(ApiKey::Fetch) || is_behind(ApiKey::Metadata)
}

/// Returns the error of Java's consumer if the cluster is too old for a group member with these properties. Otherwise
/// the future stays pending forever.
///
/// librdkafka does not report these cases: it would wait forever for the new group protocol, and would silently drop
/// `group.instance.id`.
pub async fn member_refusal(props: &Properties) -> ApiError {
    match check_member(props).await {
        Some(refusal) => refusal,
        None => std::future::pending().await,
    }
}

async fn check_member(props: &Properties) -> Option<ApiError> {
    let is_classic = props.has_classic_protocol();
    if is_classic && !props.contains_key("group.instance.id") {
        return None;
    }

    let connect = ConnectConfig::of_client(props);
    // The consumer reports invalid properties and unreachable brokers itself.
    let conn = Admin::connect(&connect).await.ok()?.any_connection().await.ok()?;

    let text = if is_classic {
        check_static_membership(props, &conn)?
    } else {
        check_consumer_protocol(props, &conn)?
    };
    Some(ApiError::with_text(ErrorCode::UNSUPPORTED_VERSION, text))
}

/// Returns the text of Java's error if the node is too old for `group.instance.id`.
fn check_static_membership(props: &Properties, conn: &Conn) -> Option<String> {
    // JoinGroup carries `group.instance.id` since version 5.
    let version = conn.version_of::<JoinGroupRequest>().ok()?;
    if version >= 5 {
        return None;
    }

    rejected(&props.observer(), conn, "2.3", "group.instance.id");
    Some(format!(
        "The broker join group protocol version {version} does not support usage of config group.instance.id."
    ))
}

/// Returns the text of Java's error if the node is too old for `group.protocol=consumer`.
fn check_consumer_protocol(props: &Properties, conn: &Conn) -> Option<String> {
    // librdkafka cannot send version 0, the preview that brokers from 3.7 to 3.9 list even if it is turned off.
    let version = conn.version_of::<ConsumerGroupHeartbeatRequest>();
    if version.is_ok_and(|version| version >= 1) {
        return None;
    }

    rejected(&props.observer(), conn, "4.0", "group.protocol=consumer");
    let text = "The cluster does not support the new CONSUMER group protocol. Set group.protocol=classic on the \
                consumer configs to revert to the CLASSIC protocol until the cluster is upgraded.";
    Some(text.to_owned())
}

/// Replaces the text of an error if the node has the API, but not in the version that the request needs. Kafka's
/// request builders have a text for each such field. `text` gets the node's newest version.
pub(crate) fn reword(mut error: ApiError, text: impl FnOnce(i16) -> String) -> ApiError {
    if let Some(available) = error.missing.and_then(|missing| missing.available) {
        error.message = Some(text(available));
    }
    error
}

/// Gives an error from [`explain`] the message and exception class that Kafka has used since 4.4 for an unsupported
/// field. `field` gets the node's newest version, and returns the field's name and the version that it needs.
pub(crate) fn name_field(mut error: ApiError, field: impl FnOnce(i16) -> (String, i16)) -> ApiError {
    if let Some(missing) = error.missing
        && let Some(available) = missing.available
        && Output::Kafka4_4.applies()
    {
        let (field, needed) = field(available);
        let api = kt_formats::wire::api::constant_name(missing.key);
        error.class = Some("org.apache.kafka.common.internals.UnsupportedProtocolFieldException");
        error.message = Some(format!(
            "The cluster does not support [{field}] in {api} API version {available}. Upgrade the cluster to {api} API \
             version >= {needed} to enable [{field}]."
        ));
    }
    error
}

/// The words that follow the release in the advice, if an API's availability also depends on KRaft.
fn kraft_note(key: ApiKey) -> &'static str {
    use ApiKey::*;
    match key {
        DescribeQuorum | UnregisterBroker | UnregisterController | AddRaftVoter | RemoveRaftVoter
        | ListConfigResources => ", with KRaft",
        DescribeUserScramCredentials | AlterUserScramCredentials => " (3.5 with KRaft)",
        CreateDelegationToken | RenewDelegationToken | ExpireDelegationToken | DescribeDelegationToken => {
            " (3.6 with KRaft)"
        }
        _ => "",
    }
}
