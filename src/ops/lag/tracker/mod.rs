//! A round: what the cluster has now, what happened since the last one, and the verdicts.

mod commits;
mod unread;
mod verdicts;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, ListGroupsOptions};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::topic_name::TRANSACTION_STATE;
use tokio::time::Instant;

use self::verdicts::EarlierEnds;
use super::commits::{CommitLog, TOPIC};
use super::generations::Generations;
use super::groups::{Fetched, GroupTypes};
use super::history::{Ends, Window};
use super::{Cause, Group, Policy, Report, Rules, Visibility, groups, survey};
use crate::Names;
use crate::identity::Identity;

/// How long it takes until the user's rights are looked at again.
const RETRY_AFTER: Duration = Duration::from_secs(600);
/// Each round starts with fresh metadata, and uses its leaders throughout.
const LEADER_MAX_AGE: Duration = Duration::from_secs(60);
/// How many offsets or timestamps are looked up at once. Each takes memory while its request is in flight.
const LOOKUPS_AT_ONCE: usize = 10_000;

pub struct Options {
    pub rules: Rules,
    /// `None` for all. With names, a report may have only the topics of these groups.
    pub groups: Option<BTreeSet<String>>,
    pub filter: Option<Names>,
    /// Whether to report the offsets of all topics, and to estimate ages between rounds instead of reading records.
    pub is_monitor: bool,
    /// How long each question may take.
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

/// What is remembered of a group.
#[derive(Debug, Default)]
struct Known {
    windows: HashMap<TopicPartition, Window>,
    commits: u64,
    /// Whether the log has told of it.
    is_logged: bool,
    /// Where its last commit was aborted.
    aborted: BTreeSet<TopicPartition>,
    /// Where it has commits in topics that the report lacks.
    unlisted: BTreeSet<TopicPartition>,
    generations: Generations,
}

/// The groups of a round, ready to be judged.
struct History {
    groups: Vec<Group>,
    /// The groups whose commits the log did not have.
    sampled: Vec<String>,
    earlier_ends: EarlierEnds,
}

pub struct Tracker {
    admin: Admin,
    /// `None` if commits are not read, so that only the amounts count.
    connect: Option<ConnectConfig>,
    is_quick_check: bool,
    options: Options,
    policy: Arc<Policy>,
    groups: HashMap<String, Known>,
    ends: HashMap<TopicPartition, Ends>,
    /// Or when it was refused.
    log: Result<CommitLog, Instant>,
    /// As of the last round.
    identity: Identity,
    visibility: Option<(Instant, Visibility)>,
}

impl std::fmt::Debug for Tracker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tracker").finish_non_exhaustive()
    }
}

impl Tracker {
    /// `connect` is that of the client.
    pub fn new(admin: &Admin, connect: &ConnectConfig, options: Options) -> Self {
        Self {
            connect: Some(connect.clone()),
            ..Self::of_amounts(admin, options)
        }
    }

    /// One for a quick check. It reads recent commits only of the groups that have lag.
    pub(crate) fn for_quick_check(admin: &Admin, connect: &ConnectConfig, options: Options) -> Self {
        Self {
            is_quick_check: true,
            ..Self::new(admin, connect, options)
        }
    }

    /// One that finds lags and losses, but not how they develop.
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
            groups: HashMap::new(),
            ends: HashMap::new(),
            log: Ok(CommitLog::default()),
            identity: Identity::default(),
            visibility: None,
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn with_policy(self, policy: Arc<Policy>) -> Self {
        Self { policy, ..self }
    }

    /// Leaves a group, or its topic, out of the reports until it commits again.
    pub fn forget(&mut self, group: &str, topic: Option<&str>) {
        let windows = self
            .groups
            .get_mut(group)
            .into_iter()
            .flat_map(|known| &mut known.windows);
        windows
            .filter(|(tp, _)| topic.is_none_or(|topic| *tp.topic == *topic))
            .for_each(|(_, window)| window.is_forgotten = true);
    }

    /// # Errors
    /// No broker answers. If only some do not, the report has gaps.
    #[boxed]
    pub async fn round(&mut self) -> Result<Report, ApiError> {
        let (mut report, fetched) = match &self.options.groups {
            Some(named) => self.fetch_named_groups(named.clone()).await?,
            None => self.fetch_all_groups().await?,
        };

        groups::add(&self.admin, fetched, &self.policy, &mut report).await;
        groups::add_unclaimed_rows(&mut report, &self.policy);

        // The ends come after the commits, so that an offset is beyond its end only if something is wrong.
        let wanted = (!self.options.is_monitor).then(|| {
            let rows = report.groups.iter().flat_map(|group| &group.partitions);
            let of_log = self
                .log_partitions(&report)
                .into_iter()
                .map(|n| TopicPartition::new(TOPIC, n));
            HashSet::from_iter(rows.map(|p| p.partition.clone()).chain(of_log))
        });
        report.time_ms = chrono::Utc::now().timestamp_millis();
        survey::add_offsets(&self.admin, wanted.as_ref(), &mut report).await;

        groups::recheck_overtaken(&self.admin, &mut report).await;
        self.remember(&report);

        let History {
            mut groups,
            sampled,
            earlier_ends,
        } = self.read_history(&mut report).await;
        self.judge(&mut groups, &earlier_ends, &report).await;

        // An unclaimed partition is worth a row only if it may have records.
        for group in groups.iter_mut().filter(|group| !group.is_share()) {
            group
                .partitions
                .retain(|row| row.committed().is_some() || row.member.is_some() || row.lag != Some(0));
        }

        report.groups = groups;
        report.needs_sample = sampled.iter().filter_map(|name| report.group(name)).any(|group| {
            let allowed = self.allowed_lag(group);
            let may_move = !group.is_share() || !group.members.is_empty();
            may_move && group.partitions.iter().any(|p| p.lag > Some(allowed))
        });
        Ok(report)
    }

    async fn fetch_all_groups(&mut self) -> Result<(Report, Fetched), ApiError> {
        let options = ListGroupsOptions::default();
        let (metadata, visibility, listing) = tokio::join!(
            survey::with_topics(&self.admin, None),
            self.visibility(),
            self.admin.list_groups(&options)
        );

        let (mut report, identity) = metadata?;
        let (names, is_complete) = groups::readers(listing?, &mut report);
        report.visibility = self.visibility.insert(visibility?).1;
        self.forget_replaced(identity);

        let fetched = groups::fetch(&self.admin, self.wanted_groups(names, is_complete)).await;
        Ok((report, fetched))
    }

    /// Reads only the topics of these groups, and Kafka's own. A monitor reports the offsets of all topics.
    async fn fetch_named_groups(&mut self, names: BTreeSet<String>) -> Result<(Report, Fetched), ApiError> {
        let names = names.into_iter().map(|name| (name, None)).collect();
        let names = self.wanted_groups(names, true);
        let (visibility, fetched) = tokio::join!(self.visibility(), groups::fetch(&self.admin, names));
        let visibility = visibility?;

        let mut topics = fetched.topics();
        topics.extend([TOPIC, TRANSACTION_STATE].map(str::to_owned));
        let topics = (!self.options.is_monitor).then_some(&topics);

        let (mut report, identity) = survey::with_topics(&self.admin, topics).await?;
        report.visibility = self.visibility.insert(visibility).1;
        self.forget_replaced(identity);
        Ok((report, fetched))
    }

    /// Reads what has happened before this round. Takes the groups out of the report.
    async fn read_history(&mut self, report: &mut Report) -> History {
        self.read_commits(report).await;
        report.is_sampled = self.log.is_err();

        let mut groups = std::mem::take(&mut report.groups);
        self.add_rows_of_log(&mut groups, report).await;

        let mut sampled = Vec::new();
        for group in &mut groups {
            if self.sample(group, report) {
                sampled.push(group.name.clone());
            }
        }
        groups.retain_mut(|group| self.keeps(group, report));

        let earlier_ends = match self.connect {
            Some(_) => self.earlier_ends(&groups, report).await,
            None => EarlierEnds::new(),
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

    /// The history of a topic does not count for a new one of its name, nor that of a cluster for another.
    fn forget_replaced(&mut self, now: Identity) {
        let then = std::mem::replace(&mut self.identity, now);
        if then.cluster_id != self.identity.cluster_id || then.is_replaced(TOPIC, &self.identity) {
            (self.groups, self.ends) = Default::default();
            (self.log, self.visibility) = (Ok(CommitLog::default()), None);
        }
        let is_same = |tp: &TopicPartition| !then.is_replaced(&tp.topic, &self.identity);
        self.ends.retain(|tp, _| is_same(tp));
        for known in self.groups.values_mut() {
            known.windows.retain(|tp, _| is_same(tp));
            known.aborted.retain(is_same);
        }
    }

    /// What the user may see, and when that was checked.
    async fn visibility(&self) -> Result<(Instant, Visibility), ApiError> {
        match self.visibility.filter(|(at, _)| at.elapsed() < RETRY_AFTER) {
            Some(recent) => Ok(recent),
            None => Ok((Instant::now(), Visibility::of(&self.admin).await?)),
        }
    }

    fn wanted_groups(&self, mut groups: GroupTypes, is_complete: bool) -> GroupTypes {
        // A group must not vanish with its coordinator.
        if !is_complete {
            for name in self.groups.keys() {
                groups.entry(name.clone()).or_default();
            }
        }

        groups.retain(|name, _| self.options.filter.as_ref().is_none_or(|is_wanted| is_wanted(name)));
        groups.retain(|name, _| self.policy.has_group(name));
        groups
    }

    /// Keeps a window for each partition of a group, and its ends, and drops all others.
    fn remember(&mut self, report: &Report) {
        self.groups.retain(|name, _| report.group(name).is_some());
        for group in &report.groups {
            let windows = &mut self.groups.entry(group.name.clone()).or_default().windows;
            if group.state.is_some() {
                windows.retain(|tp, _| group.partitions.binary_search_by(|p| p.partition.cmp(tp)).is_ok());
            }
            for p in &group.partitions {
                let window = windows.entry(p.partition.clone()).or_default();
                window.begin_round(p.offset, &self.options.rules);
            }
        }
        let read: HashSet<&TopicPartition> = self.groups.values().flat_map(|known| known.windows.keys()).collect();
        self.ends.retain(|tp, _| read.contains(tp));
        for (tp, end) in read.into_iter().filter_map(|tp| Some((tp, report.partition(tp)?.end?))) {
            self.ends
                .entry(tp.clone())
                .or_default()
                .add(report.time_ms, end, &self.options.rules);
        }
    }

    /// Whether a group belongs in the report. One without any partition gets its cause here.
    fn keeps(&self, group: &mut Group, report: &Report) -> bool {
        if !group.partitions.is_empty() || group.state.is_none() {
            return true;
        }
        let is_forgotten = self.groups[&group.name]
            .windows
            .values()
            .any(|window| window.is_forgotten);
        let reads_others = self.policy.topics.is_some() && self.options.groups.is_none();
        if report.visibility.lacks_topics {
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
        !is_forgotten && !reads_others
    }
}
