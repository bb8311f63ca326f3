//! Consumer groups, share groups and streams groups: lists them, reads their states and offsets, [`reset`]s and deletes
//! their offsets, and deletes them.

pub mod ahead;
pub mod applications;
pub mod changes;
mod delete;
mod delete_offsets;
pub mod internal_topics;
pub mod kinds;
mod lookups;
mod narrowing;
mod overwriting;
pub mod partitions;
pub mod readers;
mod requests;
pub mod reset;
mod selection;
pub mod standalone;
mod wait;

use std::collections::HashMap;

use kt_client::AdminError;
use kt_client::admin::{Admin, GroupListing, GroupState, GroupType, Items, ListGroupsOptions};
use kt_common::command::Command;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

pub use self::delete::{DeleteGroups, DeletedGroup, GroupDeletion};
pub use self::delete_offsets::{DeleteOffsets, DeletedOffsets, NamedPartitions, OffsetDeletion};
use self::lookups::Lookups;
pub use self::narrowing::{Narrowing, Readers, Unselected};
pub(super) use self::overwriting::describe_standalone;
pub use self::partitions::{TopicArgumentError, Topics};
pub use self::selection::{Groups, list_in_kafkas_order};
pub use self::wait::{ActiveGroup, wait_until_inactive};

/// The metadata of a performance test's commits. A reset keeps it, and the next commit of any other consumer replaces it.
pub const TEST_MARK: &str = "kt perf-test";

/// The kind of a group. Kafka has a separate command-line tool for each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Both protocols of consumer groups.
    Consumer,
    Share,
    Streams,
}

impl Kind {
    /// `consumer`, as in Kafka's messages.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Consumer => "consumer",
            Kind::Share => "share",
            Kind::Streams => "streams",
        }
    }

    pub fn types(self) -> Vec<GroupType> {
        match self {
            Kind::Consumer => vec![GroupType::Classic, GroupType::Consumer],
            Kind::Share => vec![GroupType::Share],
            Kind::Streams => vec![GroupType::Streams],
        }
    }
}

/// The state of each group. `None` if the group does not exist.
pub type GroupStates = Vec<(String, Option<GroupState>)>;

/// The offset at which a group resumes in each partition.
pub type Committed = HashMap<TopicPartition, i64>;

/// The groups of a kind with one of the types and states. As in Kafka, an empty list means all.
///
/// # Errors
/// The groups cannot be listed.
#[boxed]
pub async fn list(
    admin: &Admin,
    kind: Kind,
    types: Vec<GroupType>,
    states: Vec<GroupState>,
) -> Result<Vec<GroupListing>, AdminError> {
    // Kafka's `ListGroupsOptions.forConsumerGroups()`
    let protocol_types = match kind {
        Kind::Consumer => vec![String::new(), "consumer".to_string()],
        Kind::Share | Kind::Streams => Vec::new(),
    };
    let options = ListGroupsOptions {
        states,
        types,
        protocol_types,
    };
    admin.list_groups(&options).await?.all()
}

/// # Errors
/// A group cannot be described.
#[boxed]
pub async fn states(admin: &Admin, kind: Kind, groups: &[String]) -> Result<GroupStates, AdminError> {
    let mut states = Vec::new();

    for (group, state) in state_of_each(admin, kind, groups).await {
        match state {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => states.push((group, None)),
            state => states.push((group, Some(state?))),
        }
    }
    Ok(states)
}

/// Like [`states`], with a result for each group.
#[boxed]
pub async fn state_of_each(admin: &Admin, kind: Kind, groups: &[String]) -> Items<String, GroupState> {
    match kind {
        Kind::Consumer => states_of(admin.describe_consumer_groups(groups).await, |described| {
            described.state
        }),
        Kind::Share => states_of(admin.describe_share_groups(groups).await, |described| described.state),
        Kind::Streams => states_of(admin.describe_streams_groups(groups).await, |described| described.state),
    }
}

fn states_of<D>(described: Items<String, D>, state: fn(D) -> GroupState) -> Items<String, GroupState> {
    described
        .into_iter()
        .map(|(group, described)| (group, described.map(state)))
        .collect()
}

/// A group's committed offsets, or the start offsets of a share group.
///
/// # Errors
/// They cannot be fetched.
#[boxed]
pub async fn committed(admin: &Admin, kind: Kind, group: &str) -> Result<Committed, AdminError> {
    let (_, offsets) = committed_of_each(admin, kind, &[group.to_owned()]).await.remove(0);

    offsets
}

/// Like [`committed`] for each of these distinct groups, in their order. Groups with the same coordinator share a request.
#[boxed]
pub(crate) async fn committed_of_each(admin: &Admin, kind: Kind, groups: &[String]) -> Items<String, Committed> {
    if kind == Kind::Share {
        return offsets_of(admin.list_share_group_offsets(groups).await, |found| found.start_offset);
    }

    let queries: Vec<_> = groups.iter().map(|group| (group.clone(), None)).collect();
    offsets_of(admin.list_group_offsets(&queries, false).await, |found| found.offset)
}

fn offsets_of<O>(
    listed: Items<String, Vec<(TopicPartition, Option<O>)>>,
    offset: fn(O) -> i64,
) -> Items<String, Committed> {
    let mut by_group = Vec::new();

    for (group, partitions) in listed {
        let committed = partitions.map(|partitions| {
            let partitions = partitions.into_iter();
            partitions
                .filter_map(|(partition, found)| Some((partition, offset(found?))))
                .collect()
        });
        by_group.push((group, committed));
    }
    by_group
}

/// `kt consumer-groups` has Kafka's verbs, and `kt groups` takes groups of any kind.
fn command(kind: Kind, verb: &str) -> Command {
    match (kind, verb) {
        (Kind::Consumer, "reset") => Command::new("consumer-groups reset-offsets"),
        (Kind::Consumer, verb) => Command::new(&format!("consumer-groups {verb}")),
        (Kind::Share | Kind::Streams, verb) => Command::new(&format!("groups {verb}")),
    }
}
