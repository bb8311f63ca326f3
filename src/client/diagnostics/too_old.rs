//! Finds out which Kafka release a request needs, if a node is too old for it.
//!
//! Tools print errors in Kafka's many ways, and some go on after one. So every request that a node was too old for is
//! also noted, and the command line asks for [`Observer::advice`] when a command has failed. Code that gets along
//! without the request says so with [`Admin::tolerates`].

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
    /// Whether the node has APIs of later releases, so that its age is not the reason.
    is_omitted: bool,
}

/// Something that a request needed, and the release that brought it.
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
        let (mode, lack) = match *self {
            Self::Api(MissingApi {
                key, is_omitted: true, ..
            }) => {
                return Some(format!("This cluster does not offer the {key:?} API."));
            }
            Self::Api(MissingApi {
                key, needed, available, ..
            }) => match available {
                Some(available) => ("", format!("has version {available} of the {key:?} API, not {needed}")),
                None => (mode(key), format!("does not have the {key:?} API")),
            },
            Self::Value(_, what) => ("", format!("does not know {what}")),
        };
        Some(format!(
            "This needs Kafka {release} or later{mode}: the cluster {lack}."
        ))
    }
}

/// What a cluster was too old for. Each need occurs once.
#[derive(Debug, Default)]
pub(crate) struct Missed(Mutex<Vec<Need>>);

impl Missed {
    fn add(&self, need: Need) {
        let mut all = self.0.lock();
        if !all.contains(&need) {
            all.push(need);
        }
    }
}

impl Observer {
    /// Notes what [`explain`] has added to an error.
    pub(crate) fn note_missing(&self, error: ApiError) -> ApiError {
        if let Some(missing) = error.missing {
            self.0.missed.add(Need::Api(missing));
        }
        error
    }

    /// Names the release that the requests so far need. Returns `None` if no node was too old for them.
    pub fn advice(&self) -> Option<String> {
        self.0.missed.0.lock().drain(..).max_by_key(Need::release)?.advice()
    }
}

impl Admin {
    /// Returns whether the node was too old for the request. The caller gets along without it, so it will not be part
    /// of the [`Observer::advice`].
    pub fn tolerates(&self, error: &ApiError) -> bool {
        if let Some(missing) = error.missing {
            let missed = &self.observer().0.missed;
            missed.0.lock().retain(|need| *need != Need::Api(missing));
        }
        error.code == ErrorCode::UNSUPPORTED_VERSION
    }
}

/// Adds to an error what the node lacks for a request. `fits` tells whether a version can carry the request. Other
/// errors are returned unchanged.
pub(crate) fn explain(mut error: ApiError, conn: &Conn, api: ApiRange, fits: &dyn Fn(i16) -> bool) -> ApiError {
    let (ErrorCode::UNSUPPORTED_VERSION, Ok(key)) = (error.code, ApiKey::try_from(api.key)) else {
        return error;
    };
    let available = conn.versions().get(&api.key).map(|theirs| theirs.max);
    let is_newer = |version: &i16| available.is_none_or(|newest| *version > newest);
    let mut newer = (api.versions.min..=api.versions.max).filter(is_newer);
    if let Some(needed) = newer.find(|version| fits(*version)) {
        let is_omitted =
            available.is_none() && mode(key).is_empty() && newest_release(conn) > Release::first_with(key, needed);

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

/// Notes that a node has rejected `what`, if it is older than `release`.
pub(crate) fn rejected(observer: &Observer, conn: &Conn, release: &str, what: &'static str) {
    let Ok(release) = release.parse::<Release>() else {
        return;
    };
    if is_older(conn, release) {
        observer.0.missed.add(Need::Value(release, what));
    }
}

pub(crate) fn is_older(conn: &Conn, release: Release) -> bool {
    // Every broker has these two, and most releases raised one of them.
    let is_behind = |key: ApiKey| {
        let both = conn
            .versions()
            .get(&(key as i16))
            .zip(release.versions(key, key.versions()));
        both.is_some_and(|(theirs, expected)| theirs.max < expected.max)
    };
    is_behind(ApiKey::Fetch) || is_behind(ApiKey::Metadata)
}

/// Returns the error of Java's consumer if the cluster is too old for a group member with these properties, and never
/// returns otherwise. librdkafka would wait for the new group protocol forever, and drop `group.instance.id`.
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
        let version = conn
            .version_of::<JoinGroupRequest>()
            .ok()
            .filter(|version| *version < 5)?;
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

/// Gives an error of [`explain`] the text and class that Kafka has since 4.4 for a field or value that a version lacks.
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

/// What it takes besides the release for a broker to have an API.
fn mode(key: ApiKey) -> &'static str {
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
