//! The result of one round, which is one poll of the cluster by the lag tracker: the brokers, the topics, and the
//! groups with their lag. An unknown value is `None`, never 0.
//!
//! A *row* is a [`PartitionLag`]: one partition of one group. Each row has a [`Verdict`], and verdicts are ordered from
//! best to worst: `Ok`, `Warn`, `Unknown`, `Err`, `Stop`, `Stall`, `Rewind`. A group's `findings` hold the [`Cause`] of
//! a verdict, for the whole group or for single rows.

use std::sync::Arc;

use kt_common::survey::{Member, NOT_COMMITTED, Partition, SHARE, Survey, Topic};
use kt_formats::TopicPartition;
use kt_formats::check::Truth;

use super::{Cause, Commit, Verdict, VerdictDetails};
use crate::findings::{Id, state_of_group};

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub time_ms: i64,
    /// The brokers, the topics, and what could not be read. Its groups have become those of the report.
    pub survey: Survey,
    /// Sorted by name.
    pub groups: Vec<Group>,
    /// Whether the commits are samples, because `__consumer_offsets` cannot be read.
    pub is_sampled: bool,
    /// Whether another round is needed to tell if a lagging group advances.
    pub needs_sample: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Group {
    pub name: String,
    /// `None` if the coordinator did not describe the group. `members` and `partitions` are then empty.
    pub state: Option<&'static str>,
    pub protocol_type: String,
    pub assignor: String,
    pub coordinator: Option<i32>,
    pub members: Vec<Member>,
    /// How many commits the tracker has seen.
    pub commits: u64,
    /// The partitions of its topics that have a committed offset, a member or unread records, sorted.
    pub partitions: Vec<PartitionLag>,
    pub findings: VerdictDetails,
}

#[derive(Clone, Debug)]
pub struct PartitionLag {
    pub partition: TopicPartition,
    /// The committed offset, or -1 if none is committed or visible.
    pub offset: i64,
    pub lag: Option<i64>,
    /// The age of the oldest unread record.
    pub lag_ms: Option<i64>,
    pub verdict: Verdict,
    /// The oldest first.
    pub commits: Arc<Vec<Commit>>,
    /// The index in [`Group::members`] of the member that is assigned the partition.
    pub member: Option<usize>,
}

impl Report {
    /// A report without lags and verdicts.
    pub fn of(mut survey: Survey) -> Self {
        Self {
            groups: survey.groups.drain(..).map(Group::from).collect(),
            survey,
            ..Self::default()
        }
    }

    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.survey.topic(name)
    }

    pub fn partition(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.survey.partition(tp)
    }

    /// Whether no group is missing from the report, and every group was described.
    pub fn knows_all_groups(&self) -> bool {
        self.survey.knows_all_groups() && self.groups.iter().all(Group::was_described)
    }

    pub fn group(&self, name: &str) -> Option<&Group> {
        self.groups
            .binary_search_by(|group| group.name.as_str().cmp(name))
            .ok()
            .map(|index| &self.groups[index])
    }
}

impl Report {
    /// The groups, the worst first.
    pub fn by_urgency(&self) -> Vec<&Group> {
        let mut groups: Vec<&Group> = self.groups.iter().collect();
        groups.sort_by_cached_key(|group| std::cmp::Reverse(group.verdict()));
        groups
    }

    /// For each topic, how many offsets per second it has gained since an earlier report.
    pub fn rates_since(&self, earlier: &Self) -> Vec<Option<f64>> {
        let span_ms = self.time_ms - earlier.time_ms;
        let rate = |topic: &Topic| {
            if span_ms <= 0 {
                return None;
            }

            let gained = topic.offsets_gained_since(earlier.topic(&topic.name)?)?;
            Some(gained as f64 * 1000.0 / span_ms as f64)
        };
        self.survey.topics.iter().map(rate).collect()
    }
}

impl Group {
    /// The verdict of the whole group. It follows from its rows, unless the group has a problem as a whole, its total
    /// lag is above the user's limit, or its offsets are not visible.
    pub fn verdict(&self) -> Verdict {
        let is_over_limit = matches!(self.findings.of_group, Some(Cause::TooMany { .. }));

        if is_over_limit || self.findings.problem.is_some() {
            Verdict::Err
        } else if self.has_visible_offsets() {
            Verdict::of_all(self.partitions.iter().map(|row| row.verdict))
        } else {
            Verdict::Unknown
        }
    }

    /// Whether the coordinator has described the group.
    fn was_described(&self) -> bool {
        self.state.is_some()
    }

    fn has_visible_offsets(&self) -> bool {
        let is_lag_hidden = self.findings.of_group.as_ref().is_some_and(Cause::hides_lag);

        self.was_described() && !is_lag_hidden
    }

    /// Whether it has members, and none of the topics that they subscribe to exists.
    pub(crate) fn reads_only_missing_topics(&self) -> bool {
        let missing = &self.findings.missing_topics;

        !self.members.is_empty() && !missing.is_empty() && missing.len() == self.findings.subscribed.len()
    }

    pub(crate) fn is_share(&self) -> bool {
        self.protocol_type == SHARE
    }

    /// `consumer`, `share` or `streams`. `None` if the coordinator did not describe the group.
    pub fn kind(&self) -> Option<&str> {
        self.state?;
        Some(match self.protocol_type.as_str() {
            "" => "consumer",
            kind => kind,
        })
    }

    /// How many of its unread records have been deleted. `None` unless the lag is known.
    pub fn lost(&self) -> Option<i64> {
        self.lag()?;
        self.partitions.iter().map(|row| self.lost_in(row)).sum()
    }

    /// How many unread records have certainly been deleted. Unlike [`Self::lost`], this has a value even if a part of
    /// the lag is unknown. It does not count two doubtful cases: a single offset that may have been a transaction
    /// marker, and a topic that the group may have left on purpose.
    pub fn certainly_lost(&self) -> i64 {
        let records = |cause: &Cause| match cause {
            Cause::Lost(records) if self.is_certain_loss(*records) => *records,
            _ => 0,
        };
        self.findings.causes.values().map(records).sum()
    }

    /// Whether this many deleted offsets in one partition must have included a record, and not just a marker.
    pub(crate) fn is_certain_loss(&self, offsets: i64) -> bool {
        offsets > 1 || self.findings.has_no_markers
    }

    /// Whether the group passes a health check. A warning passes, unless records were certainly lost.
    pub fn is_healthy(&self) -> Truth {
        if self.certainly_lost() > 0 {
            return Truth::No;
        }

        match self.verdict() {
            Verdict::Ok | Verdict::Warn => Truth::Yes,
            Verdict::Unknown => Truth::Unknown(self.reason().unwrap_or_default()),
            Verdict::Err | Verdict::Stop | Verdict::Stall | Verdict::Rewind => Truth::No,
        }
    }

    /// How many unread offsets of one row have been deleted. `None` unless the row's lag is known.
    pub fn lost_in(&self, row: &PartitionLag) -> Option<i64> {
        row.lag?;
        Some(self.findings.lost.get(&row.partition).copied().unwrap_or(0))
    }

    /// The total lag in records. `None` unless the lag of every partition is known.
    pub fn lag(&self) -> Option<i64> {
        if !self.has_visible_offsets() {
            return None;
        }
        self.partitions.iter().map(|row| row.lag).sum()
    }

    /// The lag of the partitions in which it is known, as in the total of `kt groups describe`. `None` if there is none.
    pub fn known_lag(&self) -> Option<i64> {
        let lags = self.partitions.iter().filter_map(|row| row.lag);

        self.lag().or_else(|| lags.reduce(i64::saturating_add))
    }

    /// The greatest known age of an unread record. `None` if the lag in records is unknown.
    pub fn lag_ms(&self) -> Option<i64> {
        match self.lag()? {
            0 => Some(0),
            _ => self
                .partitions
                .iter()
                .filter(|row| row.lag > Some(0))
                .filter_map(|row| row.lag_ms)
                .max(),
        }
    }

    /// The records that it reads in a second.
    pub fn rate(&self, now_ms: i64) -> Option<f64> {
        self.partitions
            .iter()
            .filter_map(|row| row.rate(now_ms))
            .reduce(|a, b| a + b)
    }

    /// How long the slowest partition needs to catch up. `None` if any partition is not catching up.
    pub fn catch_up_ms(&self, now_ms: i64) -> Option<i64> {
        self.lag()?;
        self.partitions
            .iter()
            .try_fold(0, |longest, row| Some(row.catch_up_ms(now_ms)?.max(longest)))
    }

    /// What is wrong with the group as a whole, or with its worst partition.
    pub fn reason(&self) -> Option<String> {
        let worst = self.worst();

        // A partition in error says more precisely what is wrong, except in a rebalance loop, which causes that error.
        let has_partition_error = worst.is_some_and(|row| row.verdict >= Verdict::Err);
        if let Some(problem) = self.findings.problem
            && (problem == Id::Rebalancing || !has_partition_error)
        {
            return Some(reason_of(problem));
        }

        if let Some(cause) = &self.findings.of_group {
            if matches!(cause, Cause::NotDescribed(_)) {
                return Some(cause.to_string());
            }

            // An error in a partition is more urgent than a cause that applies to the whole group.
            if !has_partition_error {
                return Some(format!("{}: {cause}", self.verdict().name()));
            }
        }

        if !self.was_described() {
            return Some("its coordinator did not describe it".to_owned());
        }
        self.reason_in(worst?)
    }

    /// What is wrong with one of its partitions.
    pub fn reason_in(&self, row: &PartitionLag) -> Option<String> {
        if let Some(cause) = self.findings.causes.get(&row.partition) {
            return Some(format!("{}: {cause} in {}", cause.label(row.verdict), row.partition));
        }
        let what = match row.verdict {
            Verdict::Ok => return None,
            Verdict::Err => return self.findings.problem.map(reason_of),
            Verdict::Warn => "the lag does not fall",
            Verdict::Unknown => "the end is not known",
            Verdict::Stop => "commits have stopped",
            Verdict::Stall => "the offset stands still",
            Verdict::Rewind => "the offset has gone back",
        };
        Some(format!("{}: {what} in {}", row.verdict.name(), row.partition))
    }

    /// The partition with the worst verdict, and of those the greatest lag.
    pub fn worst(&self) -> Option<&PartitionLag> {
        self.partitions.iter().max_by_key(|row| (row.verdict, row.lag))
    }
}

fn reason_of(problem: Id) -> String {
    format!("{}: {}", Verdict::Err.name(), state_of_group(problem))
}

impl PartitionLag {
    pub(crate) fn unknown(partition: TopicPartition, offset: i64) -> Self {
        Self {
            partition,
            offset,
            lag: None,
            lag_ms: None,
            verdict: Verdict::Unknown,
            commits: Arc::default(),
            member: None,
        }
    }

    /// The offset, if there is one.
    pub fn committed(&self) -> Option<i64> {
        Some(self.offset).filter(|offset| *offset != NOT_COMMITTED)
    }

    /// The commits since the group last went back.
    fn commits_since_rewind(&self) -> &[Commit] {
        let rewind = self
            .commits
            .windows(2)
            .rposition(|pair| pair[1].offset < pair[0].offset);
        &self.commits[rewind.map_or(0, |index| index + 1)..]
    }

    /// The records that are read in a second.
    pub fn rate(&self, now_ms: i64) -> Option<f64> {
        let commits = self.commits_since_rewind();
        let first = commits.first()?;
        let last = commits.last()?;
        let span = last.time_ms - first.time_ms;
        let silence = now_ms - last.time_ms;

        if self.verdict == Verdict::Stop {
            return Some(0.0);
        }
        if span <= 0 {
            return None;
        }

        // Once the group has been silent for longer than its commits span, the rate falls with the silence.
        let elapsed_ms = span.max(silence);
        Some((last.offset - first.offset) as f64 * 1000.0 / elapsed_ms as f64)
    }

    /// How long the lag takes to vanish if it goes on falling as it has. `None` if it does not fall.
    pub fn catch_up_ms(&self, now_ms: i64) -> Option<i64> {
        let lag = self.lag?;
        if lag == 0 {
            return Some(0);
        }

        let commits = self.commits_since_rewind().iter();
        let mut known_lags = commits.filter_map(|commit| Some((commit.time_ms, commit.lag?)));
        let (first_ms, first_lag) = known_lags.clone().next()?;
        let (last_ms, last_lag) = known_lags.next_back()?;
        if last_lag >= first_lag || self.verdict >= Verdict::Err {
            return None;
        }

        // As in `rate`, a long silence since the last commit slows the estimated pace.
        let span_ms = (last_ms - first_ms).max(now_ms - last_ms);
        Some((lag as f64 * span_ms as f64 / (first_lag - last_lag) as f64) as i64)
    }
}
