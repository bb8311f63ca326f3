//! What can be asked of consumer groups, share groups and streams groups.

use std::time::Duration;

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::{GroupState, GroupType};

/// The groups that a request is about.
#[derive(Clone, Debug)]
pub(crate) enum Groups {
    All,
    /// As they were given, so a name may repeat.
    Named(Vec<String>),
}

impl Groups {
    /// Each name once. Empty for [`Groups::All`].
    pub fn names(&self) -> Vec<String> {
        match self {
            Self::All => Vec::new(),
            Self::Named(names) => IndexSet::<&String>::from_iter(names).into_iter().cloned().collect(),
        }
    }

    /// The name, if exactly one was given. Kafka's CSV then has no column for the group.
    pub fn single(&self) -> Option<&str> {
        match self {
            Self::Named(names) if names.len() == 1 => Some(&names[0]),
            _ => None,
        }
    }
}

/// The topics whose offsets change.
#[derive(Clone, Debug)]
pub(crate) enum Topics {
    /// Those in which the group has offsets. For a streams group, only its input topics.
    All,
    /// Each is `topic` or `topic:0,1`.
    Named(Vec<String>),
    /// Only a reset from a file or another group can do without topics.
    Unspecified,
}

/// Lists groups. A filter that is `Some` also adds its column to Kafka's text, and an empty one allows everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct ListGroups {
    pub states: Option<Vec<GroupState>>,
    pub types: Option<Vec<GroupType>>,
    /// Only the groups with an offset or an assignment in one of these. Empty allows all.
    pub topics: Vec<String>,
}

/// What a description shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum View {
    Offsets,
    Members,
    State,
}

#[derive(Clone, Debug)]
pub(crate) struct DescribeGroups {
    pub groups: Groups,
    pub view: View,
    /// Adds columns to Kafka's text.
    pub is_verbose: bool,
    /// How long to wait first for the members to leave.
    pub wait_inactive: Option<Duration>,
}

#[derive(Clone, Debug)]
pub(crate) struct DeleteGroups {
    pub groups: Groups,
    /// Only streams groups have internal topics.
    pub deletes_internal_topics: bool,
    pub wait_inactive: Option<Duration>,
    /// Deletes nothing if one of the names is wrong. Kafka's scripts delete the other groups.
    pub checks_first: bool,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct DeleteOffsets {
    pub group: String,
    pub topics: Topics,
    pub wait_inactive: Option<Duration>,
    /// Deletes nothing if one of the topics or partitions is wrong. Kafka's scripts delete the other offsets.
    pub checks_first: bool,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct ResetOffsets {
    pub groups: Groups,
    pub topics: Topics,
    pub scenario: Scenario,
    /// Without this, the new offsets are only shown.
    pub executes: bool,
    /// Prints Kafka's CSV instead of a table.
    pub exports: bool,
    /// Where to save the old offsets.
    pub undo_file: Option<String>,
    pub internal_topics: InternalTopics,
    pub wait_inactive: Option<Duration>,
    /// Plans all groups before the first commit, and commits nothing if a name is wrong or a topic was recreated
    /// meanwhile. Kafka's scripts commit group by group.
    pub checks_first: bool,
}

impl ResetOffsets {
    /// Kafka's scripts refuse a group with members even if they would commit nothing.
    pub fn allows_active_groups(&self) -> bool {
        self.checks_first && !self.executes
    }
}

/// Where the offsets move to. Kafka calls this the scenario of a reset.
#[derive(Clone, Debug)]
pub(crate) enum Scenario {
    Earliest,
    Latest,
    Current,
    Offset(i64),
    ShiftBy(i64),
    /// Milliseconds since 1970.
    Timestamp(i64),
    /// A time in `kt`'s grammar. It stays text, because `now` and `2h ago` count from when the members have left.
    DateTime(String),
    /// This long ago.
    Age(Duration),
    /// The offsets of this other group.
    Group(String),
    /// The path of a CSV file, as people and spreadsheets save it.
    File(String),
    /// The path of a CSV file, to be read as Kafka's tools read it.
    KafkasFile(String),
    /// Kafka's scripts complain about this only when they reach a group that can be reset.
    Missing,
    /// A time that does not parse. Kafka's scripts report it as late as a missing scenario.
    Invalid(ApiError),
}

impl Scenario {
    /// Whether it can do without topics.
    pub fn names_partitions(&self) -> bool {
        self.is_file() || matches!(self, Self::Group(_))
    }

    pub fn is_file(&self) -> bool {
        matches!(self, Self::File(_) | Self::KafkasFile(_))
    }
}

/// The internal topics that are deleted after the reset of a streams group.
#[derive(Clone, Debug)]
pub(crate) enum InternalTopics {
    All,
    Named(Vec<String>),
}

impl InternalTopics {
    pub const NONE: Self = Self::Named(Vec::new());
}
