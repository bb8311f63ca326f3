//! Runs the rounds of lag tracking. [`Tracker::round`] reads the current state of the cluster, adds what has happened
//! since the previous round, and has each partition judged.
//!
//! The submodules are the later steps of a round: `commits` fills the commit windows, `verdicts` gathers the remaining
//! evidence and calls the judge, and `unread` searches for the oldest unread records on its behalf.
//!
//! A *round* is one poll of the cluster. A *row* is one partition of one group in the report, and its *window* holds
//! its recent commits. Those come from "the log", which is `__consumer_offsets`. If the log cannot be read, a group is
//! *sampled*: each round adds its current offsets to the windows. A *monitor* is a tracker that runs many rounds.

mod commits;
mod unread;
mod verdicts;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, ListGroupsOptions};
use kt_client::{ApiError, ConnectConfig};
use kt_common::Names;
use kt_common::identity::Identity;
use kt_common::lag_policy::Policy;
use kt_common::survey::groups::{Fetched, GroupTypes};
use kt_common::survey::{self, Survey};
use kt_common::visibility::Visibility;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::topic_name::TRANSACTION_STATE;
use kt_records::commit_log::{CommitLog, TOPIC};
use tokio::time::Instant;

use self::verdicts::EarlierEnds;
use super::generations::Generations;
use super::history::{Ends, Window};
use super::{Cause, Group, Report, Rules, groups};
use crate::findings::{Sampling, revise_verdicts};

/// How long the tracker waits before it checks the user's permissions again.
const RETRY_AFTER: Duration = Duration::from_secs(600);
/// Each round starts with fresh metadata, and uses its leaders throughout.
const LEADER_MAX_AGE: Duration = Duration::from_secs(60);
/// How many offsets or timestamps are looked up at once. Each takes memory while its request is in flight.
const LOOKUPS_AT_ONCE: usize = 10_000;

pub struct Options {
    pub rules: Rules,
    /// The groups to track, or `None` for all. With names, a report may contain only the topics of these groups.
    pub groups: Option<BTreeSet<String>>,
    /// Selects groups by name, in addition to `groups`.
    pub filter: Option<Names>,
    /// Whether to report the offsets of all topics, and to estimate ages between rounds instead of reading records.
    pub is_monitor: bool,
    /// The timeout of each request.
    pub limit: Duration,
}

impl std::fmt::Debug for Options {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Options")
            .field("rules", &self.rules)
            .finish_non_exhaustive()
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            rules: Rules::default(),
            groups: None,
            filter: None,
            is_monitor: false,
            limit: Duration::from_secs(5),
        }
    }
}

/// What the tracker remembers about a group between rounds.
#[derive(Debug, Default)]
struct TrackedGroup {
    windows: HashMap<TopicPartition, Window>,
    /// How many commits have been seen.
    commits: u64,
    /// Whether `__consumer_offsets` has had any offset record for the group.
    has_commits_in_log: bool,
    /// The partitions in which the group's last commit was aborted.
    aborted: BTreeSet<TopicPartition>,
    /// The partitions with commits whose topics are not in the report.
    unlisted: BTreeSet<TopicPartition>,
    generations: Generations,
}

/// The groups of a round, ready to be judged.
struct History {
    groups: Vec<Group>,
    /// The groups whose commits the log did not have.
    sampled: Vec<String>,
    /// The end offsets at the times of past commits, from which the lag at those times follows.
    earlier_ends: EarlierEnds,
}

pub struct Tracker {
    admin: Admin,
    /// The settings for reading `__consumer_offsets`. `None` if only the current lag is needed, without its history.
    connect: Option<ConnectConfig>,
    /// Whether to look only for groups that are stuck, which takes fewer requests.
    is_quick_check: bool,
    options: Options,
    policy: Arc<Policy>,
    /// How kt's rules for running consumers read samples. `None` leaves the verdicts as Burrow's rules have them.
    revision: Option<Sampling>,
    groups: HashMap<String, TrackedGroup>,
    /// The recent end offsets of the partitions that the groups read.
    ends: HashMap<TopicPartition, Ends>,
    /// The reader of `__consumer_offsets`, or the time at which the topic turned out to be unreadable.
    commit_log: Result<CommitLog, Instant>,
    /// The cluster id and the topic ids of the last round.
    identity: Identity,
    /// What ACLs hide from the user, and when that was checked.
    visibility: Option<(Instant, Visibility)>,
}

impl std::fmt::Debug for Tracker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tracker").finish_non_exhaustive()
    }
}

impl Tracker {
    /// Creates a tracker. `connect` must be the configuration that `admin` was created with.
    pub fn new(admin: &Admin, connect: &ConnectConfig, options: Options) -> Self {
        Self {
            connect: Some(connect.clone()),
            revision: Some(Sampling::MayMissCommits),
            ..Self::of_amounts(admin, options)
        }
    }

    /// Creates a tracker for a quick check. It reads recent commits only for the groups that have lag.
    pub(crate) fn for_quick_check(admin: &Admin, connect: &ConnectConfig, options: Options) -> Self {
        Self {
            is_quick_check: true,
            ..Self::new(admin, connect, options).with_burrows_verdicts()
        }
    }

    /// Creates a tracker that finds the current lags and losses, but not how they develop.
    pub(crate) fn of_amounts(admin: &Admin, options: Options) -> Self {
        Self {
            admin: admin
                .with_timeout(options.limit)
                .with_leader_max_age(LEADER_MAX_AGE)
                .remembering_coordinators(),
            connect: None,
            is_quick_check: false,
            options,
            policy: Arc::default(),
            revision: None,
            groups: HashMap::new(),
            ends: HashMap::new(),
            commit_log: Ok(CommitLog::default()),
            identity: Identity::default(),
            visibility: None,
        }
    }

    #[must_use]
    pub fn with_policy(self, policy: Arc<Policy>) -> Self {
        Self { policy, ..self }
    }

    /// Says how far apart the rounds are, compared with the commits of the groups.
    #[must_use]
    pub fn with_sampling(self, sampling: Sampling) -> Self {
        Self {
            revision: Some(sampling),
            ..self
        }
    }

    /// Leaves out kt's rules for running consumers. That is for Burrow's API, and for callers that apply the rules of
    /// [`crate::findings`] themselves.
    #[must_use]
    pub fn with_burrows_verdicts(self) -> Self {
        Self { revision: None, ..self }
    }

    /// Leaves a group, or its topic, out of the reports until it commits again.
    pub fn forget(&mut self, group: &str, topic: Option<&str>) {
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };

        for (partition, window) in &mut state.windows {
            if topic.is_none_or(|topic| *partition.topic == *topic) {
                window.is_forgotten = true;
            }
        }
    }

    /// Polls the cluster once, and reports the lag and the verdict of each group.
    ///
    /// # Errors
    /// No broker responds. If only some brokers fail, the report has gaps.
    #[boxed]
    pub async fn round(&mut self) -> Result<Report, ApiError> {
        let (mut survey, fetched) = match &self.options.groups {
            Some(named) => self.fetch_named_groups(named.clone()).await?,
            None => self.fetch_all_groups().await?,
        };

        survey::groups::add(&self.admin, fetched, &|topic| self.policy.has_topic(topic), &mut survey).await;

        let mut report = Report::of(survey);
        groups::add_rows_of_remaining_partitions(&mut report, &self.policy);

        // The end offsets are read after the commits, so that a commit is beyond the end only if something is wrong.
        let needed_partitions = if self.options.is_monitor {
            None
        } else {
            Some(self.partitions_to_look_up(&report))
        };
        report.time_ms = chrono::Utc::now().timestamp_millis();
        survey::add_offsets(&self.admin, needed_partitions.as_ref(), &mut report.survey).await;

        groups::refetch_offsets_below_log_start(&self.admin, &mut report).await;
        self.begin_windows(&report);

        let History {
            mut groups,
            sampled,
            earlier_ends,
        } = self.read_history(&mut report).await;
        self.judge(&mut groups, &earlier_ends, &report).await;

        // A partition with neither a commit nor a member is worth a row only if it may have records.
        for group in groups.iter_mut().filter(|group| !group.is_share()) {
            group
                .partitions
                .retain(|row| row.committed().is_some() || row.member.is_some() || row.lag != Some(0));
        }

        report.groups = groups;
        report.needs_sample = sampled
            .iter()
            .filter_map(|name| report.group(name))
            .any(|group| self.lags_and_may_advance(group));

        if let Some(sampling) = self.revision {
            revise_verdicts(&mut report, &self.policy, sampling);
        }
        Ok(report)
    }

    /// Whether another sample of a group's offsets would show if it is stuck.
    fn lags_and_may_advance(&self, group: &Group) -> bool {
        let allowed_lag = self.allowed_lag(group);
        // A share group without members cannot advance, but a consumer group can: its consumers may assign partitions
        // to themselves, and commit without joining.
        let may_advance = !group.is_share() || !group.members.is_empty();

        may_advance && group.partitions.iter().any(|row| row.lag > Some(allowed_lag))
    }

    /// The partitions whose offsets a round needs: those of the rows, and those of `__consumer_offsets` that it reads.
    fn partitions_to_look_up(&self, report: &Report) -> HashSet<TopicPartition> {
        let rows = report.groups.iter().flat_map(|group| &group.partitions);
        let of_log = self
            .log_partitions(report)
            .into_iter()
            .map(|number| TopicPartition::new(TOPIC, number));

        rows.map(|row| row.partition.clone()).chain(of_log).collect()
    }

    async fn fetch_all_groups(&mut self) -> Result<(Survey, Fetched), ApiError> {
        let options = ListGroupsOptions::default();
        let (metadata, visibility, listing) = tokio::join!(
            survey::with_topics(&self.admin, None),
            self.visibility(),
            self.admin.list_groups(&options)
        );

        let (mut survey, identity) = metadata?;
        let (names, is_complete) = survey::groups::consuming_groups(listing?, &mut survey);
        let (checked_at, visibility) = visibility?;
        self.visibility = Some((checked_at, visibility));
        survey.visibility = visibility;
        self.forget_replaced(identity);

        let fetched = survey::groups::fetch(&self.admin, self.select_groups(names, is_complete)).await;
        Ok((survey, fetched))
    }

    /// Fetches the named groups, and then only their topics and Kafka's internal ones. A monitor still reads all
    /// topics.
    async fn fetch_named_groups(&mut self, names: BTreeSet<String>) -> Result<(Survey, Fetched), ApiError> {
        let names = names.into_iter().map(|name| (name, None)).collect();
        let is_complete = true;
        let names = self.select_groups(names, is_complete);
        let (visibility, fetched) = tokio::join!(self.visibility(), survey::groups::fetch(&self.admin, names));
        let (checked_at, visibility) = visibility?;

        let mut topics = fetched.topics();
        topics.extend([TOPIC, TRANSACTION_STATE].map(str::to_owned));
        let topics = (!self.options.is_monitor).then_some(&topics);

        let (mut survey, identity) = survey::with_topics(&self.admin, topics).await?;
        self.visibility = Some((checked_at, visibility));
        survey.visibility = visibility;
        self.forget_replaced(identity);
        Ok((survey, fetched))
    }

    /// Reads what has happened before this round. Takes the groups out of the report.
    async fn read_history(&mut self, report: &mut Report) -> History {
        self.read_commits(report).await;
        report.is_sampled = self.commit_log.is_err();

        let mut groups = std::mem::take(&mut report.groups);
        self.add_rows_found_only_in_log(&mut groups, report).await;

        let mut sampled = Vec::new();
        for group in &mut groups {
            let is_sampled = self.complete_history(group, report);
            if is_sampled {
                sampled.push(group.name.clone());
            }
        }

        groups.retain(|group| self.belongs_in_report(group));
        for group in groups.iter_mut().filter(|group| is_known_to_have_no_rows(group)) {
            self.explain_missing_rows(group, report);
        }

        let needs_history = self.connect.is_some();
        let earlier_ends = if needs_history {
            self.earlier_ends(&groups, report).await
        } else {
            EarlierEnds::new()
        };
        History {
            groups,
            sampled,
            earlier_ends,
        }
    }

    fn allowed_lag(&self, group: &Group) -> i64 {
        let of_group = self.policy.allowed_lag.of(&group.name);

        of_group.unwrap_or(self.options.rules.allowed_lag)
    }

    /// Drops the history of topics that were recreated, and all history if the cluster or its offsets topic was
    /// replaced.
    fn forget_replaced(&mut self, now: Identity) {
        let previous = std::mem::replace(&mut self.identity, now);
        if previous.cluster_id != self.identity.cluster_id || previous.is_replaced(TOPIC, &self.identity) {
            self.groups = HashMap::new();
            self.ends = HashMap::new();
            self.commit_log = Ok(CommitLog::default());
            self.visibility = None;
        }

        let is_same = |tp: &TopicPartition| !previous.is_replaced(&tp.topic, &self.identity);
        self.ends.retain(|tp, _| is_same(tp));
        for state in self.groups.values_mut() {
            state.windows.retain(|tp, _| is_same(tp));
            state.aborted.retain(is_same);
        }
    }

    /// What the user may see, and when that was checked.
    async fn visibility(&self) -> Result<(Instant, Visibility), ApiError> {
        match self.visibility.filter(|(at, _)| at.elapsed() < RETRY_AFTER) {
            Some(recent) => Ok(recent),
            None => Ok((Instant::now(), Visibility::of(&self.admin).await?)),
        }
    }

    /// Applies the user's filters to the listed groups. `is_complete` says whether every broker has listed its groups.
    fn select_groups(&self, mut groups: GroupTypes, is_complete: bool) -> GroupTypes {
        // If a broker did not list its groups, the groups of earlier rounds are kept, so that they do not silently
        // vanish.
        if !is_complete {
            for name in self.groups.keys() {
                groups.entry(name.clone()).or_default();
            }
        }

        groups.retain(|name, _| self.options.filter.as_ref().is_none_or(|is_wanted| is_wanted(name)));
        groups.retain(|name, _| self.policy.has_group(name));
        groups
    }

    /// Begins the round in the window of each row, and records the end offsets. Drops the state that no row needs any
    /// more.
    fn begin_windows(&mut self, report: &Report) {
        self.groups.retain(|name, _| report.group(name).is_some());
        for group in &report.groups {
            let windows = &mut self.groups.entry(group.name.clone()).or_default().windows;
            if group.state.is_some() {
                windows.retain(|tp, _| group.partitions.binary_search_by(|row| row.partition.cmp(tp)).is_ok());
            }
            for row in &group.partitions {
                let window = windows.entry(row.partition.clone()).or_default();
                window.begin_round(row.offset, &self.options.rules);
            }
        }

        let tracked: HashSet<&TopicPartition> = self.groups.values().flat_map(|state| state.windows.keys()).collect();
        self.ends.retain(|tp, _| tracked.contains(tp));

        for tp in tracked {
            if let Some(end) = report.partition(tp).and_then(|partition| partition.end) {
                let ends = self.ends.entry(tp.clone()).or_default();
                ends.add(report.time_ms, end, &self.options.rules);
            }
        }
    }

    /// Whether a group belongs in the report. A group without rows is left out if they were removed by `forget`, or if
    /// a topic filter is set and the user has not named the group.
    fn belongs_in_report(&self, group: &Group) -> bool {
        if !is_known_to_have_no_rows(group) {
            return true;
        }

        let is_forgotten = self.groups[&group.name]
            .windows
            .values()
            .any(|window| window.is_forgotten);
        let is_filtered_out = self.policy.topics.is_some() && self.options.groups.is_none();

        !is_forgotten && !is_filtered_out
    }

    /// Sets the cause of a group without rows, if ACLs may hide its rows, or if the user has named the group and it
    /// subscribes to no tracked topic.
    fn explain_missing_rows(&self, group: &mut Group, report: &Report) {
        if report.survey.visibility.lacks_topics {
            group.findings.of_group = Some(Cause::MayBeHidden);
        } else if self.options.groups.is_some() {
            // Idle groups without offsets are common, and harmless unless somebody expects one to consume.
            let has_topics = group
                .findings
                .subscribed
                .iter()
                .any(|name| self.policy.has_topic(name) && report.topic(name).is_some());
            if !has_topics {
                group.findings.of_group = Some(Cause::NeverCommitted);
            }
        }
    }
}

/// Whether a group has no rows although its coordinator has described it. A group that was not described has no rows
/// either, but nothing follows from that.
fn is_known_to_have_no_rows(group: &Group) -> bool {
    let was_described = group.state.is_some();

    was_described && group.partitions.is_empty()
}
