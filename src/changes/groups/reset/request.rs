//! What a reset is asked to do.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_common::command::Command;
use kt_formats::TopicPartition;

use crate::groups::{Groups, Kind, Narrowing, Topics};
use crate::operations::Error;

#[derive(Clone, Debug)]
pub struct ResetOffsets {
    pub kind: Kind,
    pub groups: Groups,
    pub topics: Topics,
    pub scenario: Scenario,
    /// Without this, the new offsets are only planned.
    pub executes: bool,
    pub internal_topics: InternalTopics,
    /// How long to wait first for the members to leave.
    pub wait_inactive: Option<Duration>,
    /// Plans and checks all groups before the first commit, and commits nothing if one of them is refused. A commit
    /// that still fails does not stop the others. Kafka's scripts plan and commit group by group, skip a group that is
    /// refused, and end at the first commit that fails.
    pub checks_first: bool,
    /// Whether a group with members gets a plan. Kafka's scripts refuse it even if they would commit nothing.
    pub allows_members: bool,
    /// Whether to go on without the groups that have members, and without the rows of a file whose partitions are gone.
    pub skips_unavailable: bool,
    /// Whether it is no mistake to name a group that neither exists nor gets any offset.
    pub allows_missing_groups: bool,
    /// Whether the plan has the old offsets even if it does not depend on them.
    pub reads_old_offsets: bool,
    /// Whether the plan becomes a file for a later reset, perhaps by another user.
    pub exports: bool,
    /// Whether the time is written as for Kafka's tool, which documents that one without a zone is in UTC.
    pub implies_utc: bool,
}

/// Where the offsets move to. Kafka calls this the scenario of a reset.
#[derive(Clone, Debug)]
pub enum Scenario {
    Earliest,
    Latest,
    Current,
    Offset(i64),
    ShiftBy(i64),
    /// Like `ShiftBy`, for a consumer's positions: a partition without a commit counts from its start or its end.
    ShiftPositionsBy {
        by: i64,
        starts_at_earliest: bool,
    },
    /// Milliseconds since 1970.
    Timestamp(i64),
    /// A time in `kt`'s grammar. It stays text, because `now` and `2h ago` count from when the members have left.
    DateTime(String),
    /// This long ago.
    Age(Duration),
    /// The offsets of this other group.
    Group(String),
    File {
        path: String,
        offsets: OffsetsByGroup,
    },
    /// It is missing or invalid. Kafka's scripts complain only when they reach a group that can be reset.
    Unusable,
}

/// The offsets of each group, in the order of their file.
pub type OffsetsByGroup = HashMap<String, Vec<(TopicPartition, i64)>>;

/// The internal topics that are deleted after the reset of a streams group.
#[derive(Clone, Debug)]
pub enum InternalTopics {
    All,
    Named(Vec<String>),
}

impl Scenario {
    /// Whether it can do without topics.
    pub fn names_partitions(&self) -> bool {
        matches!(self, Self::File { .. } | Self::Group(_))
    }
}

impl ResetOffsets {
    /// A reset of consumer groups with all of kt's checks.
    pub fn new(groups: Groups, topics: Topics, scenario: Scenario, executes: bool) -> Self {
        Self {
            kind: Kind::Consumer,
            groups,
            topics,
            scenario,
            executes,
            internal_topics: InternalTopics::Named(Vec::new()),
            wait_inactive: None,
            checks_first: true,
            allows_members: !executes,
            skips_unavailable: false,
            allows_missing_groups: false,
            reads_old_offsets: true,
            exports: false,
            implies_utc: false,
        }
    }

    /// Whether kt is asked for the current offsets, which is how they are saved.
    pub(super) fn is_backup(&self) -> bool {
        self.checks_first && matches!(self.scenario, Scenario::Current)
    }

    /// Whether kt commits the offsets, or predicts their commit. To save offsets, it is enough to read them.
    pub(super) fn checks_commit(&self) -> bool {
        self.checks_first && (self.executes || !(self.exports || self.is_backup()))
    }

    /// Whether the partitions without a commit are reset, too. A replay would otherwise miss their records, because a
    /// consumer starts at their ends by default.
    pub(super) fn covers_whole_topics(&self) -> bool {
        let needs_commit = matches!(self.scenario, Scenario::Current | Scenario::ShiftBy(_));

        self.checks_first && !needs_commit && !self.scenario.names_partitions()
    }

    /// Tells whether the reset may change a group's offset in a partition, without a request.
    pub(super) fn to_filter(&self) -> Result<impl Fn(&str, &TopicPartition) -> bool, Error> {
        let is_named = self.topics.to_filter()?;

        let mut in_file = HashMap::<&str, HashSet<&TopicPartition>>::new();
        if let Scenario::File { offsets, .. } = &self.scenario {
            for (group, rows) in offsets {
                in_file.insert(group, rows.iter().map(|(partition, _)| partition).collect());
            }
        }

        Ok(
            move |group: &str, partition: &TopicPartition| match in_file.get(group) {
                Some(partitions) => partitions.contains(partition),
                None => is_named(partition),
            },
        )
    }

    /// Whether groups get offsets only in those named topics that they read. In others, their lag would never fall.
    pub(super) fn selects_readers(&self) -> bool {
        // A backup has only committed offsets anyway.
        let has_own_partitions = self.scenario.names_partitions() || self.is_backup();

        self.checks_first && !has_own_partitions && !matches!(self.groups, Groups::Named(_))
    }

    pub(super) fn narrowing(&self) -> Narrowing {
        if !self.selects_readers() {
            return Narrowing::default();
        }

        Narrowing::to_readers_of(self.topics.names().into_iter().map(str::to_owned).collect())
    }

    /// The groups to reset. A file is a backup, so its groups count and not the cluster's: a group that was deleted
    /// since comes back, and a newer one stays as it is. Kafka's scripts go by the cluster.
    pub fn selected_groups(&self) -> Result<Groups, Error> {
        let is_listed = !matches!(self.groups, Groups::Named(_));

        match &self.scenario {
            Scenario::File { offsets, .. } if self.checks_first && is_listed => {
                let mut names: Vec<String> = offsets.keys().cloned().collect();
                names.sort();
                Ok(Groups::Named(self.groups.filter(names, |name| name)?))
            }
            _ => Ok(self.groups.clone()),
        }
    }

    pub(super) fn command(&self) -> Command {
        let command = crate::groups::command(self.kind, "reset");
        let command = self.topics.add_to(self.groups.add_to(command));

        let command = match &self.scenario {
            Scenario::Earliest => command.flag("to-earliest"),
            Scenario::Latest => command.flag("to-latest"),
            Scenario::Current => command.flag("to-current"),
            Scenario::Offset(offset) => command.option("to-offset", offset),
            Scenario::ShiftBy(by) | Scenario::ShiftPositionsBy { by, .. } => command.option("shift-by", by),
            Scenario::Timestamp(time_ms) => command.option("to-datetime", time_ms),
            Scenario::DateTime(text) => command.option("to-datetime", text),
            Scenario::Age(age) => command.option("by-duration", format!("{}ms", age.as_millis())),
            Scenario::Group(source) => command.option("to-group", source),
            Scenario::File { path, .. } => command.option("from-file", path),
            Scenario::Unusable => command,
        };
        let command = command.flag_if(self.skips_unavailable, "skip-unavailable");
        command.flag_if(self.executes, "execute")
    }
}
