//! A round: what the cluster has now, what happened since the last one, and the verdicts.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use tokio::time::Instant;

use super::commits::{self, CommitLog};
use super::history::{Ends, Window};
use super::{Group, Report, Rules, Verdict, record_ages, survey};
use crate::Names;

/// How far back Burrow's end offsets reach. A consumer that was at the end then is idle, not stopped.
const RECENT_MS: i64 = 100_000;
/// How long a group with members may be silent, and one that commits without any. A few commits in quick succession
/// span less time than any pause, which the rules alone would take for a stop.
const MEMBERS_PAUSE_MS: i64 = 10_000;
const PAUSE_MS: i64 = 2_000;
/// How long it takes until `__consumer_offsets` is tried again after a refusal.
const RETRY_AFTER: Duration = Duration::from_secs(600);

pub struct Options {
    pub rules: Rules,
    /// `None` for all.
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

#[derive(Debug, Default)]
struct Known {
    windows: HashMap<TopicPartition, Window>,
    commits: u64,
}

pub struct Tracker {
    admin: Admin,
    connect: ConnectConfig,
    options: Options,
    groups: HashMap<String, Known>,
    ends: HashMap<TopicPartition, Ends>,
    /// Or when it was refused.
    log: Result<CommitLog, Instant>,
}

impl std::fmt::Debug for Tracker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tracker").finish_non_exhaustive()
    }
}

impl Tracker {
    /// `connect` is that of the client.
    pub fn new(admin: &Admin, connect: &ConnectConfig, options: Options) -> Self {
        let (admin, connect) = (admin.with_timeout(options.limit), connect.clone());
        Self {
            admin,
            connect,
            options,
            groups: HashMap::new(),
            ends: HashMap::new(),
            log: Ok(CommitLog::default()),
        }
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
        let mut report = survey::metadata(&self.admin).await?;
        let names = self.group_names(&mut report.gaps).await?;
        survey::add_groups(&self.admin, names, &mut report).await;
        // The ends come after the commits, so that no lag is negative.
        let log_partitions = self.log_partitions(&report);
        let wanted = (!self.options.is_monitor).then(|| {
            let read = report
                .groups
                .iter()
                .flat_map(|group| &group.partitions)
                .map(|p| p.partition.clone());
            HashSet::from_iter(read.chain(log_partitions.iter().map(|n| TopicPartition::new(commits::TOPIC, *n))))
        });
        let asked_ms = chrono::Utc::now().timestamp_millis();
        survey::add_offsets(&self.admin, wanted.as_ref(), &mut report).await;
        report.time_ms = asked_ms;
        self.remember(&report);
        self.read_commits(&report, &log_partitions).await;
        report.is_sampled = self.log.is_err();
        let mut groups = std::mem::take(&mut report.groups);
        groups.iter_mut().for_each(|group| self.sample(group, &report));
        groups.retain(|group| {
            !group.partitions.is_empty() || self.groups[&group.name].windows.is_empty() || group.state.is_none()
        });
        let earlier_ends = self.earlier_ends(&groups, report.time_ms).await;
        groups
            .iter_mut()
            .for_each(|group| self.judge(group, &earlier_ends, report.time_ms));
        self.add_ages(&mut groups, report.time_ms).await;
        Ok(Report { groups, ..report })
    }

    async fn group_names(&self, gaps: &mut Vec<String>) -> Result<Vec<String>, ApiError> {
        let mut names = match &self.options.groups {
            Some(named) => named.clone(),
            None => match survey::group_names(&self.admin, gaps).await? {
                (names, true) => names,
                // A group must not vanish with its coordinator.
                (names, false) => names.into_iter().chain(self.groups.keys().cloned()).collect(),
            },
        };
        names.retain(|name| self.options.filter.as_ref().is_none_or(|is_wanted| is_wanted(name)));
        Ok(names.into_iter().collect())
    }

    fn log_partitions(&self, report: &Report) -> BTreeSet<i32> {
        let topic = report.topic(commits::TOPIC).into_iter();
        topic
            .flat_map(|topic| {
                report
                    .groups
                    .iter()
                    .map(|group| commits::partition_of(&group.name, topic))
            })
            .collect()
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

    async fn read_commits(&mut self, report: &Report, partitions: &BTreeSet<i32>) {
        if report.groups.is_empty() {
            return;
        }
        if self.log.as_ref().is_err_and(|refused| refused.elapsed() >= RETRY_AFTER) {
            self.log = Ok(CommitLog::default());
        }
        let Ok(log) = &mut self.log else { return };
        // Brokers do not list a topic that the user may not describe.
        let Some(topic) = report.topic(commits::TOPIC) else {
            self.log = Err(Instant::now());
            return;
        };
        let (groups, rules) = (&mut self.groups, &self.options.rules);
        let note = |logged: commits::Logged<'_>| {
            let Some((known, topic)) = groups.get_mut(logged.group).zip(report.topic(logged.topic)) else {
                return;
            };
            // One that is not there yet has only just got its first commit.
            let window = known
                .windows
                .entry(TopicPartition::new(topic.name.clone(), logged.partition))
                .or_default();
            match logged.commit {
                Some((offset, time_ms)) => window.add_logged(offset, time_ms, rules),
                None => *window = Window::default(),
            }
            known.commits += 1;
        };
        let deadline = Instant::now() + self.options.limit;
        match log
            .catch_up((&self.admin, &self.connect), (topic, partitions), deadline, note)
            .await
        {
            Err(e) if !e.is_retriable() => self.log = Err(Instant::now()),
            _ => {}
        }
    }

    /// Adds the lags, and what the log has not told. Members are taken to commit even if they do not move on.
    fn sample(&mut self, group: &mut Group, report: &Report) {
        let both = self.log.as_ref().ok().zip(report.topic(commits::TOPIC));
        let known_since_ms =
            both.and_then(|(log, topic)| log.known_since_ms(topic, commits::partition_of(&group.name, topic)));
        let known = self.groups.entry(group.name.clone()).or_default();
        group.partitions.retain_mut(|p| {
            let window = known.windows.entry(p.partition.clone()).or_default();
            window.end_of_log(&self.options.rules);
            let has_moved = window.commits.last().is_none_or(|last| last.offset != p.offset);
            let time_ms = match known_since_ms {
                // The last commit is older than what was read.
                Some(since_ms) => window.commits.is_empty().then_some(since_ms),
                None => (has_moved || (p.member.is_some() && !window.is_forgotten)).then_some(report.time_ms),
            };
            time_ms.inspect(|time_ms| window.add(p.offset, *time_ms, &self.options.rules));
            known.commits += u64::from(known_since_ms.is_none() && has_moved);
            p.lag = report
                .partition(&p.partition)
                .and_then(|partition| partition.end)
                .map(|end| (end - p.offset).max(0));
            !window.is_forgotten
        });
        group.commits = known.commits;
    }

    /// The ends of lagging partitions at times before the first round, by the timestamps of their records.
    async fn earlier_ends(&self, groups: &[Group], now_ms: i64) -> HashMap<(TopicPartition, i64), Option<i64>> {
        let mut times: BTreeMap<&TopicPartition, BTreeSet<i64>> = BTreeMap::new();
        for group in groups {
            for p in group
                .partitions
                .iter()
                .filter(|p| p.lag > Some(self.options.rules.allowed_lag))
            {
                let commits = &self.groups[&group.name].windows[&p.partition].commits;
                let unknown = commits
                    .iter()
                    .filter(|commit| commit.lag.is_none())
                    .map(|commit| commit.time_ms);
                let wanted = unknown.chain(p.member.map(|_| now_ms - RECENT_MS));
                let ends = &self.ends[&p.partition];
                let is_full = ends
                    .oldest()
                    .is_some_and(|(time_ms, _)| time_ms <= now_ms - RECENT_MS * 4 / 5);
                let is_needed =
                    |time_ms: &i64| ends.at(*time_ms).is_none() && !(is_full && *time_ms == now_ms - RECENT_MS);
                times.entry(&p.partition).or_default().extend(wanted.filter(is_needed));
            }
        }
        // A request takes one time for each partition.
        let (mut found, deadline) = (HashMap::new(), Instant::now() + self.options.limit);
        while Instant::now() < deadline {
            let next = Vec::from_iter(
                times
                    .iter_mut()
                    .filter_map(|(tp, times)| Some(((*tp).clone(), times.pop_last()?))),
            );
            if next.is_empty() {
                break;
            }
            let lookups = Vec::from_iter(
                next.iter()
                    .map(|(tp, time_ms)| (tp.clone(), OffsetSpec::Timestamp(time_ms.saturating_add(1).max(0)))),
            );
            for (key, (_, answer)) in next
                .into_iter()
                .zip(self.admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await)
            {
                // Without a later record, the end was what it is now.
                found.extend(
                    answer
                        .ok()
                        .map(|answer| (key, Some(answer.offset).filter(|offset| *offset >= 0))),
                );
            }
        }
        found
    }

    fn judge(&mut self, group: &mut Group, earlier_ends: &HashMap<(TopicPartition, i64), Option<i64>>, now_ms: i64) {
        let (rules, known) = (&self.options.rules, self.groups.entry(group.name.clone()).or_default());
        for p in &mut group.partitions {
            let window = known.windows.entry(p.partition.clone()).or_default();
            if let Some((lag, ends)) = p.lag.zip(self.ends.get(&p.partition)) {
                let earlier = |time_ms| {
                    Some(
                        earlier_ends
                            .get(&(p.partition.clone(), time_ms))?
                            .unwrap_or(p.offset + lag),
                    )
                };
                for n in 0..window.commits.len() {
                    let commit = window.commits[n];
                    // A commit at the present end had no lag, whenever it was made.
                    let at_end = (commit.offset >= p.offset + lag).then_some(commit.offset);
                    if let (None, Some(end)) = (
                        commit.lag,
                        ends.at(commit.time_ms).or_else(|| earlier(commit.time_ms)).or(at_end),
                    ) {
                        Arc::make_mut(&mut window.commits)[n].lag = Some((end - commit.offset).max(0));
                    }
                }
                let least_end = ends
                    .oldest()
                    .map(|(_, end)| end)
                    .into_iter()
                    .chain(p.member.and_then(|_| earlier(now_ms - RECENT_MS)))
                    .min();
                p.verdict = verdict(
                    rules,
                    &window.commits,
                    least_end.unwrap_or(i64::MAX),
                    lag,
                    now_ms,
                    p.member.is_some(),
                );
            }
            p.commits = window.commits.clone();
        }
    }

    /// Reads the oldest unread record where its time is neither known nor can be estimated.
    async fn add_ages(&mut self, groups: &mut [Group], now_ms: i64) {
        /// How many records a monitor reads in a round, and how many are asked for at once.
        const MAX_READS: usize = 1000;
        let mut open = Vec::new();
        for (g, group) in groups.iter_mut().enumerate() {
            let mut own = Vec::new();
            for (n, p) in group.partitions.iter_mut().enumerate() {
                let read = self.groups[&group.name].windows[&p.partition]
                    .unread
                    .filter(|(offset, _)| *offset == p.offset);
                let estimate = || {
                    self.ends
                        .get(&p.partition)?
                        .arrival_ms(p.offset)
                        .filter(|_| self.options.is_monitor)
                };
                match (p.lag, read.map(|(_, time_ms)| time_ms).or_else(estimate)) {
                    (None, _) => {}
                    (Some(0), _) => p.lag_ms = Some(0),
                    (Some(_), Some(time_ms)) => p.lag_ms = Some((now_ms - time_ms).max(0)),
                    (Some(lag), None) => own.push((std::cmp::Reverse(lag), n)),
                }
            }
            own.sort_unstable();
            open.extend(own.into_iter().enumerate().map(|(rank, (_, n))| (rank, g, n)));
        }
        // The worst partition of each group comes first.
        open.sort_unstable();
        let deadline = Instant::now() + self.options.limit;
        for some in open
            .chunks(MAX_READS)
            .take(if self.options.is_monitor { 1 } else { usize::MAX })
        {
            let unread = Vec::from_iter(
                some.iter()
                    .map(|(_, g, n)| &groups[*g].partitions[*n])
                    .map(|p| (p.partition.clone(), p.offset)),
            );
            let asked_ms = chrono::Utc::now().timestamp_millis();
            let Ok(ages) = tokio::time::timeout_at(deadline, record_ages(&self.admin, unread)).await else {
                return;
            };
            for (_, g, n) in some {
                let Group { name, partitions, .. } = &mut groups[*g];
                let p = &mut partitions[*n];
                p.lag_ms = ages.get(&(p.partition.clone(), p.offset)).copied();
                if let Some(window) = self
                    .groups
                    .get_mut(name)
                    .and_then(|known| known.windows.get_mut(&p.partition))
                {
                    window.unread = p.lag_ms.map(|age| (p.offset, asked_ms - age));
                }
            }
        }
    }
}

/// The rules, without what they conclude from too little.
fn verdict(
    rules: &Rules,
    commits: &[super::Commit],
    least_end: i64,
    lag: i64,
    now_ms: i64,
    has_member: bool,
) -> Verdict {
    let last_ms = commits.last().map_or(now_ms, |last| last.time_ms);
    let pause_ms = match (has_member, commits.len()) {
        (true, _) => MEMBERS_PAUSE_MS,
        (false, 2..) => PAUSE_MS,
        (false, _) => 0,
    };
    match rules.judge(
        commits,
        least_end,
        lag,
        if now_ms - last_ms <= pause_ms { last_ms } else { now_ms },
    ) {
        Verdict::Stall if commits.len() < 2 => Verdict::Ok,
        Verdict::Warn if commits.iter().filter(|commit| commit.lag.is_some()).count() < 2 => Verdict::Ok,
        verdict => verdict,
    }
}
