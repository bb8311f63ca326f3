//! Helpers that several APIs share.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use kt_formats::wire::messages::{BrokerId, TopicName};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::shard::Group;
use crate::metadata::image::config_resource;
use crate::metadata::{MetadataImage, RequestError, names};
use kt_formats::features::{GROUP_VERSION, SHARE_VERSION, STREAMS_VERSION};
use kt_formats::wire::ErrorCode;

pub fn text(s: &str) -> StrBytes {
    StrBytes::from_string(s.to_owned())
}

pub fn topic_name(name: &str) -> TopicName {
    TopicName(text(name))
}

pub fn broker_ids(ids: &[i32]) -> Vec<BrokerId> {
    ids.iter().map(|id| BrokerId(*id)).collect()
}

pub fn raw_ids(ids: &[BrokerId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}

/// Replaces PRODUCER_FENCED with INVALID_PRODUCER_EPOCH for requests older than `since`, the first version with that
/// error.
pub fn fenced_error(since: i16, api_version: i16, code: ErrorCode) -> ErrorCode {
    if code == ErrorCode::PRODUCER_FENCED && api_version < since {
        ErrorCode::INVALID_PRODUCER_EPOCH
    } else {
        code
    }
}

/// The error code and message of a response item. The message is null if there is no error.
pub fn error_fields(error: Option<&RequestError>) -> (i16, Option<StrBytes>) {
    match error {
        None => (ErrorCode::NONE.code(), None),
        Some(e) => (e.code.code(), Some(text(&e.text()))),
    }
}

/// Whether a topic must not be auto-created. This is true of the metadata log, but not of the coordinators' topics.
pub fn forbids_auto_creation(name: &str) -> bool {
    name == names::CLUSTER_METADATA
}

/// First version of OffsetCommit and OffsetFetch with topic ids instead of names.
pub const TOPIC_IDS_IN_OFFSETS: i16 = 10;

/// Returns the name of a topic that is given by id, or by name in older versions.
///
/// # Errors
/// [`ErrorCode::UNKNOWN_TOPIC_ID`].
pub fn resolve_topic(image: &MetadataImage, by_id: bool, name: &TopicName, id: Uuid) -> Result<TopicName, ErrorCode> {
    if !by_id {
        return Ok(name.clone());
    }
    image
        .topic_by_id(id)
        .map(|t| topic_name(&t.name))
        .ok_or(ErrorCode::UNKNOWN_TOPIC_ID)
}

/// Splits a principal into type and name. The type defaults to `User`.
pub fn principal_parts(principal: &str) -> (&str, &str) {
    principal.split_once(':').unwrap_or(("User", principal))
}

/// Whether the client may describe all these topics. It must not learn of others through a group's members.
pub fn may_describe_all<'a>(cx: &RequestContext, mut topics: impl Iterator<Item = &'a str>) -> bool {
    cx.node.authorizer().is_none() || topics.all(|t| cx.may(Operation::Describe, Resource::Topic(t)))
}

/// Checks that the client may describe all topics in a group's description.
///
/// # Errors
/// TOPIC_AUTHORIZATION_FAILED, with `why` as its message.
pub fn check_topics_visible<'a>(
    cx: &RequestContext,
    topics: impl Iterator<Item = &'a str>,
    why: &str,
) -> Result<(), RequestError> {
    match may_describe_all(cx, topics) {
        true => Ok(()),
        false => Err(RequestError::new(ErrorCode::TOPIC_AUTHORIZATION_FAILED, why)),
    }
}

/// Error message for a group whose members use topics that the client may not describe.
pub const HIDDEN_TOPICS: &str = "The group has described topic(s) that the client is not authorized to describe.";

/// Describes a group of one kind, such as `share`. `describe` returns `None` for groups of any other kind.
///
/// # Errors
/// UNSUPPORTED_VERSION if such groups are turned off, GROUP_AUTHORIZATION_FAILED, INVALID_GROUP_ID, GROUP_ID_NOT_FOUND,
/// and coordinator errors.
pub fn describe_group<T>(
    cx: &RequestContext,
    group_id: &str,
    kind: &str,
    describe: impl FnOnce(&Group) -> Option<T>,
) -> Result<T, RequestError> {
    cx.check_feature(match kind {
        "share" => SHARE_VERSION,
        "streams" => STREAMS_VERSION,
        _ => GROUP_VERSION,
    })?;
    cx.authorize(Operation::Describe, Resource::Group(group_id))?;
    if group_id.is_empty() {
        return Err(ErrorCode::INVALID_GROUP_ID.into());
    }
    let not_found = |why| RequestError::new(ErrorCode::GROUP_ID_NOT_FOUND, why);
    cx.node.groups().describe_group(group_id, |group| match group {
        Some(group) => describe(group).ok_or_else(|| not_found(format!("Group {group_id} is not a {kind} group."))),
        None => Err(not_found(format!("Group {group_id} not found."))),
    })?
}

/// The resource to authorize for a configuration change.
pub fn altered_resource(kind: i8, name: &str) -> Resource<'_> {
    match kind {
        config_resource::TOPIC => Resource::Topic(name),
        config_resource::GROUP => Resource::Group(name),
        _ => Resource::Cluster,
    }
}

/// Checks that there is an authorizer and that the client may change ACLs.
///
/// # Errors
/// [`ErrorCode::CLUSTER_AUTHORIZATION_FAILED`], [`ErrorCode::SECURITY_DISABLED`].
pub fn check_acls_changeable(cx: &RequestContext) -> Result<(), RequestError> {
    cx.authorize(Operation::Alter, Resource::Cluster)?;
    match cx.node.authorizer() {
        Some(_) => Ok(()),
        None => Err(RequestError::new(
            ErrorCode::SECURITY_DISABLED,
            "No Authorizer is configured.",
        )),
    }
}

/// Checks the keys of a configuration change for duplicates and null values. `given` says for each key whether a
/// required value is null.
pub fn check_config_keys(given: &[(&str, bool)]) -> Result<(), RequestError> {
    let refused = |why: String| Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
    let mut seen = HashSet::new();
    if !given.iter().all(|(name, _)| seen.insert(*name)) {
        return refused("Error due to duplicate config keys".to_owned());
    }
    let nulls: Vec<&str> = given
        .iter()
        .filter(|(_, is_null)| *is_null)
        .map(|(name, _)| *name)
        .collect();
    if !nulls.is_empty() {
        return refused(format!("Null value not supported for : {}", nulls.join(", ")));
    }
    Ok(())
}

/// Counts how often a request names each thing.
pub(super) fn count_each<K: Eq + Hash>(keys: impl Iterator<Item = K>) -> HashMap<K, usize> {
    let mut counts = HashMap::new();
    keys.for_each(|key| *counts.entry(key).or_default() += 1);
    counts
}
