//! Tells the user which Kafka release a request needs, if a node is too old for it.
//!
//! The advice cannot travel with the error, because tools print errors in Kafka's many formats, and some continue after
//! an error. So the [`Observer`] records every request that a node was too old for, and the command line prints
//! [`Observer::advice`] if the command fails.
//!
//! Code that falls back to another request on old brokers must call [`Admin::tolerates`], which removes the record.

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
    /// The newest version that the node has.
    available: Option<i16>,
    /// Whether the node has APIs of later releases. If so, it omits this API for a reason other than its age.
    is_omitted: bool,
}

/// A feature that a request needed and the node lacked.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Need {
    Api(MissingApi),
    /// A value that old brokers reject as invalid, such as a type of resource.
    Value(Release, &'static str),
}

impl Need {
    fn release(&self) -> Option<Release> {
        match self {
            Self::Api(missing) => Release::first_with(missing.key, missing.needed),
            Self::Value(release, _) => Some(*release),
        }
    }

    fn advice(&self) -> Option<String> {
        let release = self.release()?;

        let (note, lack) = match *self {
            Self::Api(MissingApi {
                key,
                needed,
                available,
                is_omitted,
            }) => {
                if is_omitted {
                    return Some(format!("This cluster does not offer the {key:?} API."));
                }
                match available {
                    Some(available) => ("", format!("has version {available} of the {key:?} API, not {needed}")),
                    None => (kraft_note(key), format!("does not have the {key:?} API")),
                }
            }
            Self::Value(_, what) => ("", format!("does not know {what}")),
        };

        Some(format!(
            "This needs Kafka {release} or later{note}: the cluster {lack}."
        ))
    }
}

/// What a cluster was too old for. Each need occurs once.
#[derive(Debug, Default)]
pub(crate) struct Missed(Mutex<Vec<Need>>);

impl Missed {
    fn add(&self, need: Need) {
        let mut needs = self.0.lock();
        if !needs.contains(&need) {
            needs.push(need);
        }
    }
}

impl Observer {
    /// Records the missing API version that [`explain`] has attached to an error, and returns the error.
    pub(crate) fn note_missing(&self, error: ApiError) -> ApiError {
        if let Some(missing) = error.missing {
            self.0.missed.add(Need::Api(missing));
        }
        error
    }

    /// Names the newest release that the requests so far need, and forgets them. Returns `None` if no node was too old.
    pub fn advice(&self) -> Option<String> {
        self.0.missed.0.lock().drain(..).max_by_key(Need::release)?.advice()
    }
}

impl Admin {
    /// Returns whether the error means that the node is too old for the request. By calling this, the caller declares
    /// that it has a fallback, so the request is left out of [`Observer::advice`].
    pub fn tolerates(&self, error: &ApiError) -> bool {
        if let Some(missing) = error.missing {
            let missed = &self.observer().0.missed;
            missed.0.lock().retain(|need| *need != Need::Api(missing));
        }
        error.code == ErrorCode::UNSUPPORTED_VERSION
    }
}

/// Attaches to an `UNSUPPORTED_VERSION` error the API version that the node lacks. `fits` returns whether a version can
/// carry the request. Other errors are returned unchanged.
pub(crate) fn explain(mut error: ApiError, conn: &Conn, api: ApiRange, fits: &dyn Fn(i16) -> bool) -> ApiError {
    let (ErrorCode::UNSUPPORTED_VERSION, Ok(key)) = (error.code, ApiKey::try_from(api.key)) else {
        return error;
    };

    let available = conn.versions().get(&api.key).map(|theirs| theirs.max);
    let is_newer = |version: &i16| available.is_none_or(|newest| *version > newest);
    let mut newer = (api.versions.min..=api.versions.max).filter(is_newer);
    if let Some(needed) = newer.find(|version| fits(*version)) {
        // A node that lacks the whole API but has versions from later releases omits it on purpose. That does not hold
        // for the APIs with a KRaft note, which may be missing because of the cluster's mode. `None` is an unknown
        // release, and compares as older than any other.
        let is_omitted = available.is_none()
            && kraft_note(key).is_empty()
            && newest_release(conn) > Release::first_with(key, needed);

        error.missing = Some(MissingApi {
            key,
            needed,
            available,
            is_omitted,
        });
    }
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
        observer.0.missed.add(Need::Value(release, what));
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
        // JoinGroup carries `group.instance.id` since version 5.
        let version = conn.version_of::<JoinGroupRequest>().ok()?;
        if version >= 5 {
            return None;
        }

        rejected(&props.observer(), &conn, "2.3", "group.instance.id");
        format!("The broker join group protocol version {version} does not support usage of config group.instance.id.")
    } else {
        // librdkafka cannot send version 0, the preview that brokers from 3.7 to 3.9 list even if it is turned off.
        if conn
            .version_of::<ConsumerGroupHeartbeatRequest>()
            .is_ok_and(|version| version >= 1)
        {
            return None;
        }
        rejected(&props.observer(), &conn, "4.0", "group.protocol=consumer");
        "The cluster does not support the new CONSUMER group protocol. Set group.protocol=classic on the consumer \
         configs to revert to the CLASSIC protocol until the cluster is upgraded."
            .to_owned()
    };
    Some(ApiError::with_text(ErrorCode::UNSUPPORTED_VERSION, text))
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
    if let Some(MissingApi {
        key,
        available: Some(available),
        ..
    }) = error.missing
        && Output::Kafka4_4.applies()
    {
        let (field, needed) = field(available);
        let api = kt_formats::wire::api::constant_name(key);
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
