//! Why an operation has no plan, or has stopped.

use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{AclResourceType, GroupType};
use kt_client::wording::{brief, list};
use kt_common::time::short_duration;
use kt_formats::TopicPartition;

use crate::acls::changes::supported_operations;
use crate::groups::{ActiveGroup, Kind, TopicArgumentError, describe_standalone};

/// The messages name no option, so that every front can show them. Kafka's scripts have their own words for some.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{}", .0.text())]
    Request(#[from] ApiError),
    /// A read before the change has failed. Kafka's tools wrap that in further exceptions.
    #[error("{}", .0.text())]
    Lookup(ApiError),
    /// Groups or their offsets cannot be listed.
    #[error("{}", cause.text())]
    Listing { kind: Kind, cause: ApiError },
    #[error("cannot describe topic '{topic}': {}", cause.text())]
    Topic { topic: String, cause: ApiError },
    #[error("cannot describe group '{group}': {}", cause.text())]
    Group { kind: Kind, group: String, cause: ApiError },
    /// A check has failed, for which Kafka's tool throws this exception itself.
    #[error("{}", .0.text())]
    Invalid(ApiError),
    /// The checks of the dry run have stopped the change.
    #[error("{}\nnothing was changed", .0.text())]
    WouldBeRefused(ApiError),
    #[error(transparent)]
    Harm(#[from] kt_common::harm::Refused),
    /// The user has answered a question with no.
    #[error("nothing was changed")]
    Declined,
    #[error("{}\nthat has changed since the question, so nothing was changed", .0.join("\n"))]
    ChangedSinceQuestion(Vec<String>),

    #[error("these groups have different types, or one does not exist")]
    MixedKinds,
    #[error("no group that you may describe matches '{0}'; the pattern must match the whole name")]
    NoMatchingGroup(String),
    #[error("group '{0}' does not exist, or you may not describe it")]
    UnlistedGroup(String),
    #[error("no group is left, so nothing was reset; to give a group its first offsets, name it")]
    NothingSelected,
    #[error("every group was skipped, so nothing was reset")]
    AllSkipped,
    #[error("this command is for {} groups; 'kt groups' also takes the type {}", .0.name(), .1)]
    TypeOfOtherKind(Kind, GroupType),
    #[error("the brokers are too old to report the {0} of a group")]
    UnreportedProperty(&'static str),
    #[error("{} group '{group}' does not exist, so no group was deleted", kind.name())]
    MissingGroup { kind: Kind, group: String },
    #[error("groups still active after {}: {}", in_words(*limit), joined(groups))]
    StillActive { limit: Duration, groups: Vec<ActiveGroup> },
    #[error("{}, so nothing was reset; stop it, or wait longer", describe_standalone(group))]
    StillCommitting { group: String },
    #[error("'{0}' is a streams group, so nothing was reset; reset it with 'kt streams-groups' or 'kt groups reset'")]
    StreamsGroup(String),
    #[error("share groups are reset one at a time; name one group")]
    SeveralShareGroups,
    #[error(transparent)]
    TopicArgument(#[from] TopicArgumentError),
    #[error("name the topics whose offsets change")]
    NoTopics(Kind),
    /// `offset` is the one that was requested for all partitions, if any.
    #[error("partition {partition} is named twice")]
    DuplicatePartition {
        partition: TopicPartition,
        offset: Option<i64>,
    },
    #[error("the group has no offset in {0} to add to")]
    NothingToShift(TopicPartition),
    /// The front knows what is wrong with the scenario.
    #[error("choose the new offsets")]
    UnusableScenario,
    #[error("group '{group}' does not exist, or has no offsets in {}; nothing was reset", place(*has_named_topics))]
    NothingToCopy { group: String, has_named_topics: bool },
    #[error(
        "{path} also has an offset for {partition}, and topics do not select rows of a file; remove that row, or name no topics"
    )]
    RowOutsideTopics { path: String, partition: TopicPartition },
    #[error(
        "nothing was changed, because this user is not authorized to describe any group; see 'kt help permissions'"
    )]
    NoVisibleGroup,
    #[error(
        "nothing was reset for {}: no offsets are visible, and {reason}. A reset needs the Read permission on the topics",
        list("group", groups)
    )]
    HiddenOffsets { groups: Vec<String>, reason: String },
    #[error("{0}")]
    Refused(crate::groups::reset::Refusal),

    #[error("{0}")]
    CostlyPattern(String),
    #[error("Topic '{}' does not exist", .0.join("' and '"))]
    MissingTopics(Vec<String>),
    #[error(
        "'{typed}' is a regular expression here, and would not match what it does in a shell; write '{meant}'{}",
        if typed.starts_with(['*', '?']) { String::new() } else { format!(", or '({typed})' if you mean it") }
    )]
    Glob { typed: String, meant: String },
    #[error("no other topic matches, so nothing was changed")]
    OnlyInternalTopics,
    #[error("topic '{0}' does not exist")]
    MissingTemplate(String),
    #[error("cannot tell the replication factor of topic '{topic}', which may be moving: {reason}")]
    UnknownFactor { topic: String, reason: String },
    #[error("the number of partitions cannot be below the {present} of topic {topic}; nothing was changed")]
    FewerPartitions { topic: String, present: usize },
    #[error("the internal topic {0} cannot be purged; nothing was changed")]
    PurgeOfInternal(String),
    #[error(
        "Kafka does not delete records from the compacted topic {0}; its cleanup.policy would have to include delete. \
         Nothing was changed."
    )]
    PurgeOfCompacted(String),
    /// Each string describes one topic or partition.
    #[error("{}\nno records were deleted", .0.join("\n"))]
    WrongPartitions(Vec<String>),

    #[error(
        "the cluster does not list broker {id}, which is down or does not exist; its brokers are {}",
        brief(listed)
    )]
    UnlistedBroker { id: i32, listed: Vec<i32> },
    #[error("{0} is not a list, so nothing can be appended to it or subtracted from it")]
    NotAList(String),
    #[error("a resource of the type {} has only these operations: {}", .0, joined(supported_operations(*.0)))]
    UnsupportedOperation(AclResourceType),
}

impl Error {
    /// Java's `IllegalArgumentException`.
    pub(crate) fn illegal_argument(message: &str) -> Self {
        Self::Invalid(ApiError::with_class("java.lang.IllegalArgumentException", message))
    }
}

fn in_words(duration: Duration) -> String {
    short_duration(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX))
}

fn joined(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn place(has_named_topics: bool) -> &'static str {
    if has_named_topics {
        "these topics"
    } else {
        "any topic that this user may describe"
    }
}
