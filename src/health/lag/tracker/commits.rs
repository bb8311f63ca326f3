//! Fills the commit windows. The commits come from `__consumer_offsets` (the log) if it can be read. Otherwise each
//! round adds the current committed offset as a sample.
//!
//! A *round* is one poll of the cluster. A *window* holds the recent commits of one group in one partition, and a *row*
//! is that partition's entry in the report. In each round, the tracker calls these methods in order:
//!
//! 1. `read_commits` reads the new records of the log into the windows.
//! 2. `add_rows_found_only_in_log` adds the partitions that OffsetFetch did not return.
//! 3. `complete_history` adds the current offsets of one group where the log has not supplied its commits.
//!
//! `Tracker::commit_log` is the reader of the log, or `Err` with the time at which the log turned out to be unreadable.
//! `Tracker::connect` has the settings for reading the log. Without them, the log is never read.

use std::collections::{BTreeSet, HashSet};

use kt_client::admin::parse_topic_id;
use kt_common::survey::{self, NOT_COMMITTED, Survey};
use kt_common::visibility::hidden_topics;
use kt_formats::TopicPartition;
use kt_records::commit_log::{CommitLog, GroupEvent, LogEntry, LogSource, TOPIC};
use tokio::time::Instant;

use super::{RETRY_AFTER, TrackedGroup, Tracker};
use crate::lag::history::Window;
use crate::lag::{Cause, Group, PartitionLag, Report, Rules};

impl TrackedGroup {
    /// Applies one entry of the log to the state of its group.
    fn apply_log_entry(&mut self, entry: &LogEntry, report: &Report, rules: &Rules) {
        // Rebalances and changes of members concern the whole group. All other events concern one partition.
        match &entry.event {
            GroupEvent::Rebalance(generation, topics) => return self.generations.add(*generation, topics),
            GroupEvent::Member(change) => return self.generations.add_member_change(change),
            GroupEvent::Commit { .. } | GroupEvent::Abort | GroupEvent::Deletion => self.has_commits_in_log = true,
        }

        let Some(topic) = report.topic(&entry.topic) else {
            self.apply_entry_of_unlisted_topic(entry);
            return;
        };

        let tp = TopicPartition::new(topic.name.clone(), entry.partition);
        match entry.event {
            // These events have been handled above.
            GroupEvent::Rebalance(..) | GroupEvent::Member(_) => {}
            GroupEvent::Abort => {
                self.aborted.insert(tp);
            }
            GroupEvent::Deletion => {
                self.aborted.remove(&tp);
                self.windows.insert(tp, Window::default());
            }
            GroupEvent::Commit { offset, time_ms } => {
                self.aborted.remove(&tp);
                // A partition without a window has only just received its first commit.
                self.windows.entry(tp).or_default().add_logged(offset, time_ms, rules);
                self.commits += 1;
            }
        }
    }

    /// Applies an entry for a topic that the report lacks. Whether ACLs hide the topic is checked later.
    fn apply_entry_of_unlisted_topic(&mut self, entry: &LogEntry) {
        let tp = TopicPartition::new(entry.topic.as_str(), entry.partition);

        if matches!(entry.event, GroupEvent::Abort) {
            self.aborted.insert(tp.clone());
        } else {
            self.aborted.remove(&tp);
        }

        if matches!(entry.event, GroupEvent::Deletion) {
            self.unlisted.remove(&tp);
        } else {
            self.unlisted.insert(tp);
        }
    }
}

impl Tracker {
    /// The partitions of the log that hold the commits of the report's groups.
    pub(super) fn log_partitions(&self, report: &Report) -> BTreeSet<i32> {
        let (Some(_), Ok(log), Some(topic)) = (&self.connect, &self.commit_log, report.topic(TOPIC)) else {
            return BTreeSet::new();
        };
        let committing = report.groups.iter().filter(|group| self.needs_log(group, report));
        committing
            .flat_map(|group| log.partitions_of(&group.name, topic))
            .collect()
    }

    /// Whether the group's commits are to be read from the log.
    fn needs_log(&self, group: &Group, report: &Report) -> bool {
        // Consumers that crash before their first commit leave nothing but their rebalances.
        let may_be_stuck = group.partitions.is_empty() || group.partitions.iter().any(|row| may_be_behind(row, report));

        // A quick check looks only for groups that are stuck. Share groups do not commit to the log.
        !group.is_share() && (may_be_stuck || !self.is_quick_check)
    }

    /// Reads the new entries of the log into the windows.
    pub(super) async fn read_commits(&mut self, report: &mut Report) {
        self.catch_up(report).await;

        // Some clusters do not put a group's commits into the partition where Kafka would. Then all are read.
        let is_misplaced = report.groups.iter().any(|group| self.lacks_commits(group, report));

        if let Ok(log) = &mut self.commit_log
            && is_misplaced
            && !log.has_unknown_placement
        {
            log.has_unknown_placement = true;
            let remaining = log_partitions_without_end(report);
            survey::add_offsets(&self.admin, Some(&remaining), &mut report.survey).await;
            self.catch_up(report).await;
        }

        // A log that could not be read is tried again after a while. The next round then looks up its end offsets.
        if self
            .commit_log
            .as_ref()
            .is_err_and(|failed_at| failed_at.elapsed() >= RETRY_AFTER)
        {
            self.commit_log = Ok(CommitLog::default());
        }
    }

    /// Whether a group has offsets, but the log has none of its commits where they should be.
    fn lacks_commits(&self, group: &Group, report: &Report) -> bool {
        let (Ok(log), Some(topic)) = (&self.commit_log, report.topic(TOPIC)) else {
            return false;
        };
        let has_offsets = self.needs_log(group, report) && group.partitions.iter().any(|row| row.committed().is_some());
        has_offsets && !self.groups[&group.name].has_commits_in_log && log.is_fully_read(&group.name, topic)
    }

    /// Reads the log up to its end, and applies its entries to the groups that need them.
    async fn catch_up(&mut self, report: &Report) {
        let partitions = self.log_partitions(report);
        let tracked = report.groups.iter().filter(|group| self.needs_log(group, report));
        let tracked: HashSet<&str> = tracked.map(|group| group.name.as_str()).collect();

        let (Some(connect), Ok(log)) = (&self.connect, &mut self.commit_log) else {
            return;
        };
        if report.groups.is_empty() {
            return;
        }

        // Brokers do not list a topic that the user may not describe.
        let Some(topic) = report.topic(TOPIC) else {
            self.commit_log = Err(Instant::now());
            return;
        };

        let groups = &mut self.groups;
        let rules = &self.options.rules;
        let on_entry = |entry: LogEntry| {
            let name = entry.group.as_str();
            if tracked.contains(name)
                && let Some(state) = groups.get_mut(name)
            {
                state.apply_log_entry(&entry, report, rules);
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
        let read = log.catch_up(source, &partitions, deadline, on_entry);
        if read.await.is_err_and(|e| !e.is_retriable()) {
            self.commit_log = Err(Instant::now());
        }
    }

    /// Adds rows for the partitions that appear only in the log: all their commits were aborted, or ACLs hide their
    /// topics.
    pub(super) async fn add_rows_found_only_in_log(&mut self, groups: &mut [Group], report: &Report) {
        let unlisted = self.groups.values().flat_map(|state| &state.unlisted);
        let unlisted: BTreeSet<String> = unlisted.map(|tp| tp.topic.to_string()).collect();
        // An unlisted topic was either deleted or is hidden by ACLs. If the check fails, all count as hidden.
        let hidden = hidden_topics(&self.admin, &unlisted).await.unwrap_or(unlisted);
        let other_topics = self.other_topics_with_aborts(report).await;

        for group in groups.iter_mut().filter(|group| group.state.is_some()) {
            // The entries of topics and partitions that no longer exist are dropped.
            let state = self.groups.entry(group.name.clone()).or_default();
            state.unlisted.retain(|tp| hidden.contains(&*tp.topic));
            state
                .aborted
                .retain(|tp| report.partition(tp).or(other_topics.partition(tp)).is_some());

            let aborted = state.aborted.iter().map(|tp| (tp, Cause::OnlyAborted));
            let candidates = aborted.chain(state.unlisted.iter().map(|tp| (tp, Cause::HiddenTopic)));
            for (tp, cause) in candidates.filter(|(tp, _)| self.policy.has_topic(&tp.topic)) {
                add_row_with_cause(group, tp, cause);
            }
        }
    }

    /// Looks up the topics that have aborted commits but are not in the report. A report of named groups omits a topic
    /// in which they have neither a member nor an offset.
    async fn other_topics_with_aborts(&self, report: &Report) -> Survey {
        let aborted = self.groups.values().flat_map(|state| &state.aborted);
        let unreported = aborted.filter(|tp| report.topic(&tp.topic).is_none());
        let names: BTreeSet<String> = unreported.map(|tp| tp.topic.to_string()).collect();
        if names.is_empty() {
            return Survey::default();
        }

        let found = survey::with_topics(&self.admin, Some(&names)).await;
        found.map(|(survey, _)| survey).unwrap_or_default()
    }

    /// Adds the current offsets to the windows where the log has not supplied them, and drops the rows of the
    /// partitions that the user has removed from the reports until their next commit (`is_forgotten`). Returns whether
    /// the group's history consists only of samples.
    ///
    /// Without the log, a partition with a member is assumed to commit in every round, even if its offset is unchanged.
    pub(super) fn complete_history(&mut self, group: &mut Group, report: &Report) -> bool {
        let is_in_log = self.needs_log(group, report) && !self.lacks_commits(group, report);
        // The time since which the log has supplied all commits of the group. `None` if it has not.
        let mut known_since_ms = None;
        group.findings.has_unread_commits = false;
        if is_in_log
            && let Ok(log) = &self.commit_log
            && let Some(topic) = report.topic(TOPIC)
        {
            known_since_ms = log.known_since_ms(&group.name, topic);
            group.findings.has_unread_commits = log.is_cut_short(&group.name, topic);
        }

        let state = self.groups.entry(group.name.clone()).or_default();
        let is_sampled = known_since_ms.is_none();

        group.partitions.retain_mut(|row| {
            let window = state.windows.entry(row.partition.clone()).or_default();
            let Some(offset) = row.committed() else {
                return !window.is_forgotten;
            };
            window.end_of_log(&self.options.rules);

            let last_offset = window.commits.last().map(|last| last.offset);
            let offset = match share_group_position(row, report) {
                // The position of a share group is only derived, and must not look like a rewind.
                Some(position) => position.max(last_offset.unwrap_or(offset)),
                None => offset,
            };

            let has_moved = last_offset != Some(offset);
            let is_assumed_to_commit = row.member.is_some() && !window.is_forgotten;
            match known_since_ms {
                // The log has no commit for this partition, so the last one is older than the part that was read.
                Some(since_ms) if window.commits.is_empty() => window.add(offset, since_ms, &self.options.rules),
                // The log has not supplied the group's commits, so this round's offset is a sample.
                None if has_moved || is_assumed_to_commit => {
                    window.add(offset, report.time_ms, &self.options.rules);
                }
                Some(_) | None => {}
            }

            if is_sampled && has_moved {
                state.commits += 1;
            }
            !window.is_forgotten
        });

        group.commits = state.commits;
        group.findings.is_sampled = is_sampled;
        group.findings.generations.clone_from(&state.generations.latest);
        if group.findings.subscribed.is_empty() {
            group.findings.last_subscribed.clone_from(&state.generations.topics);
        }
        is_sampled
    }
}

/// Whether the end offset is above both the committed offset and the log start, or is not known yet.
fn may_be_behind(row: &PartitionLag, report: &Report) -> bool {
    let Some(partition) = report.partition(&row.partition) else {
        return true;
    };
    let Some(end) = partition.end else {
        return true;
    };

    end > row.offset && partition.start.is_none_or(|start| end > start)
}

/// The partitions of the log whose end offsets this round has not looked up.
fn log_partitions_without_end(report: &Report) -> HashSet<TopicPartition> {
    let Some(topic) = report.topic(TOPIC) else {
        return HashSet::new();
    };

    let lacks_end = |tp: &TopicPartition| report.partition(tp).is_some_and(|partition| partition.end.is_none());
    topic.topic_partitions().filter(lacks_end).collect()
}

/// Records why a group's lag in a partition is unknown, and adds a row if there is none. Does nothing if the group has
/// a committed offset there.
fn add_row_with_cause(group: &mut Group, tp: &TopicPartition, cause: Cause) {
    match group.partitions.binary_search_by(|row| row.partition.cmp(tp)) {
        Ok(index) if group.partitions[index].committed().is_some() => return,
        Ok(_) => {}
        Err(index) => group
            .partitions
            .insert(index, PartitionLag::unknown(tp.clone(), NOT_COMMITTED)),
    }
    group.findings.causes.insert(tp.clone(), cause);
}

/// How far a share group has come: the end offset minus the lag that the broker reports. Its start offset would not
/// show progress, because that waits for the slowest record. `None` for other groups, whose rows have no lag yet.
fn share_group_position(row: &PartitionLag, report: &Report) -> Option<i64> {
    let end = report.partition(&row.partition)?.end?;
    Some(end - row.lag?)
}
