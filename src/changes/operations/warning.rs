//! The notes of an operation: facts that a user should know. What makes the result wrong is a [`kt_common::harm::Harm`].

use kt_client::ApiError;
use kt_client::admin::ResourcePattern;
use kt_client::wording::list;
use kt_common::words::count;
use kt_formats::TopicPartition;

use crate::acls::resource_in_words;
use crate::groups::reset::{Creation, NoCommit};
use crate::groups::{Kind, Unselected};
use crate::topics::Existing;

/// The messages name no option, so that every front can show them. A front may add its own remedy.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Warning {
    #[error("there are no {} groups that you may describe", .0.name())]
    NoGroups(Kind),
    #[error("only the groups that this user is authorized to describe are included")]
    OnlyVisibleGroups,
    #[error("this leaves out {}, {reason}", list("group", groups))]
    Unselected { groups: Vec<String>, reason: Unselected },
    #[error("this leaves out {}", list(&format!("{} group", kind.name()), groups))]
    OtherKind { kind: Kind, groups: Vec<String> },
    #[error("skipping group '{0}', which has active members")]
    SkippedActiveGroup(String),
    #[error(
        "not checked whether a consumer with assign() overwrites the reset of {}: that needs Read on __consumer_offsets",
        list("group", .0)
    )]
    ConsumersNotChecked(Vec<String>),
    /// Its name may be misspelled. Kafka creates a group that gets offsets, which is how people prepare a new consumer.
    #[error("{} group '{group}' does not exist; {creation}", kind.name())]
    MissingGroup {
        kind: Kind,
        group: String,
        creation: Creation,
    },
    #[error("group '{0}' has active members, so its offsets still move")]
    ActiveGroup(String),
    #[error("{0} has no record at or after that time, so it gets its end offset")]
    NoRecordAtTime(TopicPartition),
    #[error("{partition} has no offset {requested}, so it gets {used}")]
    OffsetOutOfRange {
        partition: TopicPartition,
        requested: i64,
        used: i64,
    },
    #[error(
        "the reset of group '{group}' leaves out {}, where {reason}",
        list("partition", partitions)
    )]
    LeftOut {
        group: String,
        partitions: Vec<TopicPartition>,
        reason: NoCommit,
    },
    #[error(
        "the reset of group '{group}' also covers {}, where it has no committed offset",
        list("partition", partitions)
    )]
    FirstOffsets {
        group: String,
        partitions: Vec<TopicPartition>,
    },
    #[error("the reset covers only the topics that this user is authorized to describe")]
    OnlyVisibleTopics,
    /// The string is the reason.
    #[error("a deleted group also loses any offsets in hidden topics, which an undo cannot restore: {0}")]
    HiddenOffsets(String),

    // These three are worded as in Kafka's tool for streams groups.
    #[error("One or more topics are not part of the group '{0}'.")]
    TopicsOutsideGroup(String),
    #[error(
        "The internal topic '{topic}' is not inferred as internal and thus will not be deleted with the group '{group}'."
    )]
    UnusualInternalTopic { group: String, topic: String },
    #[error("Retrieving internal topics failed due to {0}")]
    UnknownInternalTopics(ApiError),

    /// Kafka's script would also take these topics, because a dot in the name matches any character.
    #[error("left alone: {}", others.join(", "))]
    Lookalikes { name: String, others: Vec<String> },
    #[error("skipping '{0}': there is no such topic")]
    MissingTopic(String),
    /// Only a name can be asked for, so an ACL may hide what a pattern matches.
    #[error("skipping '{0}': it matches no topic that you are authorized to describe")]
    UnmatchedPattern(String),
    #[error("skipping '{0}': it has just been deleted")]
    VanishedTopic(String),
    #[error("skipping {}: a pattern does not select internal topics", .0.join(", "))]
    SkippedInternalTopics(Vec<String>),
    #[error(
        "consumers of {} are running, and can create a deleted topic again if auto.create.topics.enable is true",
        list("group", .0)
    )]
    RunningConsumers(Vec<String>),
    #[error("topic {0} already exists, and was not changed")]
    ExistingTopic(String),
    #[error("topic {0} {1}")]
    DifferentTopic(String, Existing),
    #[error("topic {topic} already has {}", count(*partitions, "partition"))]
    SamePartitionCount { topic: String, partitions: usize },

    #[error("no config named '{0}' is set")]
    ConfigNotSet(String),
    #[error(
        "while broker {broker} is cordoned, no topic with more than {} can be created",
        kt_common::words::count(*others, "replica")
    )]
    CordonBlocksTopics { broker: i32, others: usize },

    #[error("no ACL of {0} matches")]
    NoAclOfPrincipal(String),
    #[error("every user also has the {} of User:*", count(*.0, "ACL"))]
    AclsOfEveryone(usize),
    #[error("nothing was removed, because no ACL of {} matches", resource_in_words(.0))]
    NoAclRemoved(ResourcePattern),
}
