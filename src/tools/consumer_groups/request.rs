//! What can be asked of consumer groups, share groups and streams groups.

use std::time::Duration;

use kt_changes::groups::reset::ResetOffsets;
use kt_client::ApiError;
use kt_client::admin::{GroupState, GroupType};

use super::Groups;

/// Lists groups. A filter that is `Some` also adds its column to Kafka's text, and an empty one allows everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct ListGroups {
    /// A regular expression that the whole name must match.
    pub pattern: Option<String>,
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
    pub filter: RowFilter,
    /// Whether the other groups are shown if one cannot be described. Kafka's scripts then show none.
    pub skips_failures: bool,
}

/// Narrows the offsets that a description shows. The default shows all.
#[derive(Clone, Debug, Default)]
pub(crate) struct RowFilter {
    /// Empty allows all.
    pub topics: Vec<String>,
    /// Whether to omit the partitions that are known to have no lag.
    pub needs_lag: bool,
}

impl RowFilter {
    pub fn is_narrowing(&self) -> bool {
        self.needs_lag || !self.topics.is_empty()
    }

    pub fn has_topic(&self, topic: &str) -> bool {
        self.topics.is_empty() || self.topics.iter().any(|wanted| wanted == topic)
    }

    /// An unknown lag may be any, so its partition stays.
    pub fn allows(&self, topic: &str, lag: Option<i64>) -> bool {
        self.has_topic(topic) && !(self.needs_lag && lag == Some(0))
    }
}

/// A reset, with its files and its output.
#[derive(Clone, Debug)]
pub(crate) struct ResetRequest {
    /// The offsets of a file are still to be read.
    pub reset: ResetOffsets,
    /// Whether a file is read as Kafka's tools read it, and not as people and spreadsheets save it.
    pub reads_like_java: bool,
    /// The exception for a time that does not parse. Kafka's scripts report it as late as a missing scenario.
    pub invalid_time: Option<ApiError>,
    /// Where to save the old offsets.
    pub undo_file: Option<String>,
}
