//! Fills the windows: from the log of commits where that can be read, and else with a sample in each round.

use std::collections::{BTreeSet, HashSet};

use kt_client::admin::parse_topic_id;
use kt_formats::TopicPartition;
use tokio::time::Instant;

use super::{Known, RETRY_AFTER, Tracker};
use crate::lag::commits::{CommitLog, Happening, LogSource, Logged, TOPIC};
use crate::lag::history::Window;
use crate::lag::report::NOT_COMMITTED;
use crate::lag::visibility::hidden_topics;
use crate::lag::{Cause, Group, PartitionLag, Report, Rules, survey};

impl Known {
    fn note(&mut self, logged: &Logged, report: &Report, rules: &Rules) {
        match &logged.happening {
            Happening::Rebalance(generation, topics) => return self.generations.add(*generation, topics),
            Happening::Member(change) => return self.generations.add_member_change(change),
            Happening::Commit { .. } | Happening::Abort | Happening::Deletion => self.is_logged = true,
        }

        let Some(topic) = report.topic(&logged.topic) else {
            let tp = TopicPartition::new(logged.topic.as_str(), logged.partition);
            match logged.happening {
                Happening::Abort => self.aborted.insert(tp.clone()),
                _ => self.aborted.remove(&tp),
            };
            match logged.happening {
                Happening::Deletion => self.unlisted.remove(&tp),
                _ => self.unlisted.insert(tp),
            };
            return;
        };
        let tp = TopicPartition::new(topic.name.clone(), logged.partition);
        match logged.happening {
            Happening::Rebalance(..) | Happening::Member(_) => {}
            Happening::Abort => drop(self.aborted.insert(tp)),
            Happening::Deletion => {
                self.aborted.remove(&tp);
                self.windows.insert(tp, Window::default());
            }
            Happening::Commit { offset, time_ms } => {
                self.aborted.remove(&tp);
                // One that is not there yet has only just got its first commit.
                self.windows.entry(tp).or_default().add_logged(offset, time_ms, rules);
                self.commits += 1;
            }
        }
    }
}

impl Tracker {
    /// The partitions of the log that the groups' commits are in.
    pub(super) fn log_partitions(&self, report: &Report) -> BTreeSet<i32> {
        let (Some(_), Ok(log), Some(topic)) = (&self.connect, &self.log, report.topic(TOPIC)) else {
            return BTreeSet::new();
        };
        let committing = report.groups.iter().filter(|group| self.follows(group, report));
        committing
            .flat_map(|group| log.partitions_of(&group.name, topic))
            .collect()
    }

    /// Whether the group's commits are to be read from the log.
    fn follows(&self, group: &Group, report: &Report) -> bool {
        // Before the ends are known, every partition may be behind.
        let may_be_behind = |row: &PartitionLag| {
            let log = report.partition(&row.partition);
            log.is_none_or(|log| log.end.is_none() || log.end > log.start.max(Some(row.offset)))
        };

        // Consumers that crash before their first commit leave nothing but their rebalances.
        let may_be_stuck = group.partitions.is_empty() || group.partitions.iter().any(may_be_behind);
        !group.is_share() && (may_be_stuck || !self.is_quick_check)
    }

    pub(super) async fn read_commits(&mut self, report: &mut Report) {
        self.catch_up(report).await;
        let is_misplaced = report.groups.iter().any(|group| self.lacks_commits(group, report));
        if let Ok(log) = &mut self.log
            && is_misplaced
            && !log.is_placed_otherwise
        {
            log.is_placed_otherwise = true;
            let lacks_end = |tp: &TopicPartition| report.partition(tp).is_some_and(|p| p.end.is_none());
            let all = report
                .topic(TOPIC)
                .into_iter()
                .flat_map(|topic| topic.topic_partitions());
            let others: HashSet<TopicPartition> = all.filter(lacks_end).collect();
            survey::add_offsets(&self.admin, Some(&others), report).await;
            self.catch_up(report).await;
        }
        // The next round asks for the ends of the log again.
        if self.log.as_ref().is_err_and(|refused| refused.elapsed() >= RETRY_AFTER) {
            self.log = Ok(CommitLog::default());
        }
    }

    /// Whether a group has offsets, but the log has none of its commits where they should be.
    fn lacks_commits(&self, group: &Group, report: &Report) -> bool {
        let (Ok(log), Some(topic)) = (&self.log, report.topic(TOPIC)) else {
            return false;
        };
        let has_offsets = self.follows(group, report) && group.partitions.iter().any(|p| p.committed().is_some());
        has_offsets && !self.groups[&group.name].is_logged && log.is_whole(&group.name, topic)
    }

    async fn catch_up(&mut self, report: &Report) {
        let partitions = self.log_partitions(report);
        let followed = report.groups.iter().filter(|group| self.follows(group, report));
        let followed: HashSet<&str> = followed.map(|group| group.name.as_str()).collect();
        let (Some(connect), Ok(log), false) = (&self.connect, &mut self.log, report.groups.is_empty()) else {
            return;
        };
        // Brokers do not list a topic that the user may not describe.
        let Some(topic) = report.topic(TOPIC) else {
            self.log = Err(Instant::now());
            return;
        };
        let (groups, rules) = (&mut self.groups, &self.options.rules);
        let note = |logged: Logged| {
            let name = logged.group.as_str();
            if followed.contains(name)
                && let Some(known) = groups.get_mut(name)
            {
                known.note(&logged, report, rules);
            }
        };

        let topic_id = self.identity.topics.get(TOPIC).and_then(|id| parse_topic_id(id));
        let source = LogSource {
            admin: &self.admin,
            connect,
            topic,
            topic_id: topic_id.unwrap_or_default(),
        };

        let deadline = Instant::now() + self.options.limit;
        log.is_brief = self.is_quick_check;
        let read = log.catch_up(source, &partitions, deadline, note);
        if read.await.is_err_and(|e| !e.is_retriable()) {
            self.log = Err(Instant::now());
        }
    }

    /// Adds the partitions of which only the log tells: all their commits were aborted, or their topics are hidden.
    pub(super) async fn add_rows_of_log(&mut self, groups: &mut [Group], report: &Report) {
        let unlisted = self.groups.values().flat_map(|known| &known.unlisted);
        let unlisted: BTreeSet<String> = unlisted.map(|tp| tp.topic.to_string()).collect();
        let hidden = hidden_topics(&self.admin, &unlisted).await.unwrap_or(unlisted);
        let aborted_in = self.other_topics_with_aborts(report).await;

        for group in groups.iter_mut().filter(|group| group.state.is_some()) {
            let known = self.groups.entry(group.name.clone()).or_default();
            known.unlisted.retain(|tp| hidden.contains(&*tp.topic));
            known
                .aborted
                .retain(|tp| report.partition(tp).or(aborted_in.partition(tp)).is_some());

            let aborted = known.aborted.iter().map(|tp| (tp, Cause::OnlyAborted));
            let all = aborted.chain(known.unlisted.iter().map(|tp| (tp, Cause::HiddenTopic)));
            for (tp, cause) in all.filter(|(tp, _)| self.policy.has_topic(&tp.topic)) {
                match group.partitions.binary_search_by(|p| p.partition.cmp(tp)) {
                    Ok(at) if group.partitions[at].committed().is_some() => continue,
                    Ok(_) => {}
                    Err(at) => group
                        .partitions
                        .insert(at, PartitionLag::unknown(tp.clone(), NOT_COMMITTED)),
                }
                group.findings.causes.insert(tp.clone(), cause);
            }
        }
    }

    /// A report of named groups lacks a topic in which they have neither a member nor an offset, although it exists.
    async fn other_topics_with_aborts(&self, report: &Report) -> Report {
        let aborted = self.groups.values().flat_map(|known| &known.aborted);
        let unreported = aborted.filter(|tp| report.topic(&tp.topic).is_none());
        let names: BTreeSet<String> = unreported.map(|tp| tp.topic.to_string()).collect();
        if names.is_empty() {
            return Report::default();
        }

        let found = survey::with_topics(&self.admin, Some(&names)).await;
        found.map(|(report, _)| report).unwrap_or_default()
    }

    /// Adds what the log has not told, and returns whether that is all. Members are taken to commit even if they do not
    /// move on.
    pub(super) fn sample(&mut self, group: &mut Group, report: &Report) -> bool {
        let is_in_log = self.follows(group, report) && !self.lacks_commits(group, report);
        let log = self.log.as_ref().ok().filter(|_| is_in_log).zip(report.topic(TOPIC));
        let known_since_ms = log.and_then(|(log, topic)| log.known_since_ms(&group.name, topic));
        group.findings.has_unread_commits = log.is_some_and(|(log, topic)| log.is_cut_short(&group.name, topic));

        let known = self.groups.entry(group.name.clone()).or_default();
        group.partitions.retain_mut(|p| {
            let window = known.windows.entry(p.partition.clone()).or_default();
            let Some(offset) = p.committed() else {
                return !window.is_forgotten;
            };
            window.end_of_log(&self.options.rules);
            // The offset of a share group waits for its slowest record, while the others are done.
            let end = report.partition(&p.partition).and_then(|partition| partition.end);
            let progress = end.zip(p.lag).map(|(end, lag)| end - lag);
            let last = window.commits.last().map(|last| last.offset);
            let offset = progress.map_or(offset, |progress| progress.max(last.unwrap_or(offset)));
            let has_moved = last != Some(offset);
            let time_ms = match known_since_ms {
                // The last commit is older than what was read.
                Some(since_ms) => window.commits.is_empty().then_some(since_ms),
                None => (has_moved || (p.member.is_some() && !window.is_forgotten)).then_some(report.time_ms),
            };
            if let Some(time_ms) = time_ms {
                window.add(offset, time_ms, &self.options.rules);
            }
            known.commits += u64::from(known_since_ms.is_none() && has_moved);
            !window.is_forgotten
        });
        group.commits = known.commits;
        group.findings.generations.clone_from(&known.generations.latest);
        if group.findings.subscribed.is_empty() {
            group.findings.last_subscribed.clone_from(&known.generations.topics);
        }
        known_since_ms.is_none()
    }
}
