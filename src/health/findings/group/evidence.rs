//! [`Evidence`] is what is known about one consumer group. The rules in this folder draw their conclusions from it.
//!
//! [`Evidence::new`] derives it from the history of the group's commits alone, which is all that `kt status` has. `kt
//! groups explain` also watches the group for a while, and fills in the [`Observation`].
//!
//! - A partition "stands still" if records are waiting in it and its committed offset does not advance.
//! - A `row` is one partition's line in the lag report. Its `lag_ms` is the age of the oldest unread record.
//! - A "standalone consumer" assigns its own partitions, so it commits without being a member of the group.
//! - `group.findings` has what the lag tracker has noted, such as the subscribed topics and the recent rebalances
//!   (`generations`).

use std::collections::BTreeMap;
use std::sync::OnceLock;

use kt_changes::groups::standalone;
use kt_formats::TopicPartition;

use super::schedule::Schedule;
use super::undecided::started_ms;
use super::{Authorizer, Cause, Next, OtherCause, Progress};
use crate::findings::{Ignored, Snapshot};
use crate::lag::{Group, PartitionLag};

#[derive(Debug)]
pub struct Evidence<'a> {
    pub group: &'a Group,
    pub now_ms: i64,
    pub partitions: Vec<Progress<'a>>,
    /// The schedule of a job that runs at regular times, as long as the job keeps to it.
    pub schedule: Option<Schedule>,
    pub observation: Observation,
    /// For each member that works on backlogs, the age of the oldest record in them. The key is the member's index in
    /// the group, or `None` for partitions without a member.
    backlog_ages_ms: OnceLock<BTreeMap<Option<usize>, i64>>,
}

/// What only watching a group shows. The default stands for a group that has not been watched.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    pub duration_ms: i64,
    /// Whether the user has chosen the duration with `--for`, and so expects a commit within it.
    pub has_explicit_duration: bool,
    pub membership: Membership,
    /// The traffic in each partition of the group's topics.
    pub traffic: BTreeMap<TopicPartition, Traffic>,
    /// A sentence for each thing that could not be checked.
    pub failed_checks: Vec<String>,
    /// Why the group's partition of `__consumer_offsets` cannot take commits, if it cannot.
    pub coordinator_fault: Option<Cause>,
    /// The `consumer_byte_rate` quotas that may apply to the members. Kafka does not report which user a member is.
    pub quotas: Vec<Quota>,
    /// The low `producer_byte_rate` quotas. Any of them may apply to the application's producer.
    pub producer_quotas: Vec<Quota>,
    /// The cluster's ACLs. They are read only for a group that stands still.
    pub authorizer: Authorizer,
    /// The causes outside the group that could not be ruled out.
    pub other_causes: Vec<OtherCause>,
    /// A partition that stands still, and whose offset an open transaction is about to change.
    pub pending_offsets: Option<TopicPartition>,
    /// The oldest open transaction in the partition of `__consumer_offsets` that stores the group.
    pub pending_transaction: Option<String>,
    /// Whether a fault of the cluster may have kept producers from ending their transactions.
    pub cluster_may_block_transactions: bool,
    /// The average size of a record. Known only if there are quotas.
    pub record_bytes: BTreeMap<TopicPartition, f64>,
    pub leaders: BTreeMap<TopicPartition, i32>,
}

/// How many offsets a partition has `received` during the observation, and how many its log has `retained`.
#[derive(Clone, Copy, Debug)]
pub struct Traffic {
    pub received: i64,
    pub retained: i64,
}

/// How the members of a group have changed during the observation.
#[derive(Clone, Debug, Default)]
pub struct Membership {
    pub rebalances: usize,
    /// How many more members it has than at first.
    pub growth: usize,
    pub has_had_members: bool,
    pub has_been_empty: bool,
    /// Whether every poll found it in a rebalance.
    pub was_always_rebalancing: bool,
}

/// A limit on the bytes per second that a client exchanges with each broker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Quota {
    /// `Some(None)` stands for the default of all users.
    pub user: Option<Option<String>>,
    pub client_id: Option<Option<String>>,
    pub bytes_per_sec: i64,
}

impl Quota {
    /// The parts of the quota's entity, each as a kind and a name. A default has no name.
    pub(super) fn entity(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        let parts = [("user", &self.user), ("client", &self.client_id)];

        parts
            .into_iter()
            .filter_map(|(kind, name)| Some((kind, name.as_ref()?.as_deref())))
    }
}

impl<'a> Evidence<'a> {
    /// Gathers the evidence that needs no observation.
    pub fn new(snapshot: Snapshot<'_>, group: &'a Group, ignored: &Ignored) -> Self {
        let last_commits = group.partitions.iter().filter_map(|row| row.commits.last());
        let last_commit_of_group_ms = last_commits.map(|commit| commit.time_ms).max();
        let advances_ms = last_advances_ms(group);
        let started_ms = started_ms(group);

        let partitions = group.partitions.iter().map(|row| Progress {
            row,
            now_ms: snapshot.now_ms,
            last_commit_of_group_ms,
            started_ms,
            is_ignored: ignored.has_topic(&row.partition.topic),
            is_no_longer_read: is_no_longer_read(group, row, &advances_ms),
            observed: None,
            next: Some(next_by_offsets(snapshot, row)),
        });
        let partitions: Vec<_> = partitions.collect();

        Self {
            group,
            now_ms: snapshot.now_ms,
            schedule: Schedule::detect(group, &partitions, snapshot.now_ms),
            partitions,
            observation: Observation::default(),
            backlog_ages_ms: OnceLock::new(),
        }
    }

    /// The partitions of the topics that the user does not ignore.
    pub fn unignored_partitions(&self) -> impl Iterator<Item = &Progress<'a>> {
        self.partitions.iter().filter(|progress| !progress.is_ignored)
    }

    pub fn progress_in(&self, partition: &TopicPartition) -> Option<&Progress<'a>> {
        let found = self
            .partitions
            .binary_search_by(|other| other.row.partition.cmp(partition));

        found.ok().map(|index| &self.partitions[index])
    }

    /// The partitions in which the group stands still, except those of ignored topics.
    pub fn partitions_standing_still(&self) -> impl Iterator<Item = &Progress<'a>> {
        self.unignored_partitions().filter(|progress| progress.stands_still())
    }

    /// Whether any offset has advanced during the observation.
    pub(super) fn has_advanced(&self) -> bool {
        self.partitions.iter().any(|progress| progress.consumed() > 0)
    }

    pub(super) fn has_had_members(&self) -> bool {
        !self.group.members.is_empty() || self.observation.membership.has_had_members
    }

    /// Consumers that assign their own partitions, as Flink's do, commit without being members.
    pub(super) fn has_standalone_consumers(&self) -> bool {
        // A group has no protocol type if it only stores offsets, and no member has joined it.
        let only_stores_offsets = self.group.protocol_type.is_empty();

        if self.has_had_members() {
            return false;
        }

        let is_committed =
            |progress: &Progress<'_>| progress.commits_regularly() && self.has_pace_of_consumer(progress);
        self.has_advanced() || (only_stores_offsets && self.partitions.iter().any(is_committed))
    }

    /// Whether the group has no members, and yet some partition is committed at the pace of a consumer.
    pub(super) fn is_committed_by_standalone_consumer(&self) -> bool {
        let mut partitions = self.partitions.iter();

        !self.has_had_members() && partitions.any(|progress| self.has_pace_of_consumer(progress))
    }

    /// Whether the commits since the last member has left are a consumer's, and not those of a tool.
    pub(super) fn has_pace_of_consumer(&self, progress: &Progress<'_>) -> bool {
        let last_rebalance = self.group.findings.generations.last();
        let since_ms = last_rebalance.map_or(i64::MIN, |generation| generation.time_ms);

        let times_ms = progress.row.commits.iter().map(|commit| commit.time_ms);
        let times_ms: Vec<_> = times_ms.filter(|time_ms| *time_ms > since_ms).collect();
        standalone::has_pace_of_consumer(&times_ms, self.now_ms)
    }

    /// Whether a client that was not a member has committed recently, but too rarely to tell a consumer from an offset
    /// reset.
    pub fn may_have_standalone_consumers(&self) -> bool {
        self.group.protocol_type.is_empty() && self.partitions.iter().any(Progress::may_commit_again)
    }

    /// Whether a running consumer should advance in this partition.
    pub fn expects_progress_in(&self, progress: &Progress<'_>) -> bool {
        if self.has_had_members() {
            return !self.observation.membership.was_always_rebalancing && !progress.is_no_longer_read;
        }

        // Without members, only standalone consumers can be running. They have no subscription that shows which
        // partitions they read, so in a watched group they are expected to read all of them.
        if progress.was_observed() {
            return self.has_standalone_consumers();
        }

        // The partition was not watched, as in `kt status`. One without recent commits is more often no longer read
        // than stuck, so it counts only while its offset is committed again and again.
        progress.repeats_its_commit() && self.has_pace_of_consumer(progress)
    }

    /// Whether a partition stands still only because its consumer is busy with an older backlog in another partition.
    ///
    /// A consumer works through a backlog one partition at a time, but each fetch covers all its partitions. So if it
    /// has reached records that arrived after this partition began to wait, it has passed this partition over.
    ///
    /// For example, this partition has waited for 100 s. If the consumer is reading records of 200 s ago in another
    /// partition, this one is only queued. If it is reading records of 20 s ago, this one is stuck.
    pub fn is_queued_behind_backlog(&self, progress: &Progress<'_>) -> bool {
        /// Fetches from different brokers are not in step, nor are the clocks of producers.
        const MARGIN_MS: i64 = 15_000;
        /// The time from a rebalance to the first commit of a partition's new member.
        const HANDOVER_MS: i64 = 20_000;

        let ages_ms = self.backlog_ages_ms.get_or_init(|| self.oldest_backlogs_ms());

        let last_rebalance = self.group.findings.generations.last();
        let has_just_rebalanced = last_rebalance.is_some_and(|last| self.now_ms - last.time_ms < HANDOVER_MS);

        // Just after a rebalance, the partition may have spent its wait with another member, so any backlog counts.
        let backlog_age_ms = if has_just_rebalanced {
            ages_ms.values().max()
        } else {
            ages_ms.get(&progress.row.member)
        };
        backlog_age_ms.is_some_and(|age_ms| *age_ms >= progress.waiting_ms() - MARGIN_MS)
    }

    /// For each member that is catching up in some partition, the age of the oldest unread record in those partitions.
    ///
    /// A backlog of unknown age counts as infinitely old, so that the member's other partitions count as queued behind
    /// it, and not as stuck.
    fn oldest_backlogs_ms(&self) -> BTreeMap<Option<usize>, i64> {
        const INFINITELY_OLD: i64 = i64::MAX;

        let mut ages_ms = BTreeMap::new();
        let mut members_with_skipped_age = Vec::new();

        for busy in self.partitions.iter().filter(|other| other.is_catching_up()) {
            // The lag tracker skips the lookup of a record's age once it has used up its download budget.
            let is_age_skipped = self.group.findings.skipped_ages.contains(&busy.row.partition);
            if busy.row.lag_ms.is_none() && is_age_skipped {
                members_with_skipped_age.push(busy.row.member);
                continue;
            }

            let age_ms = busy.row.lag_ms.unwrap_or(INFINITELY_OLD);
            let oldest_ms = ages_ms.entry(busy.row.member).or_insert(age_ms);
            *oldest_ms = age_ms.max(*oldest_ms);
        }

        // A backlog whose age was skipped counts only if its member has no other backlog.
        for member in members_with_skipped_age {
            ages_ms.entry(member).or_insert(INFINITELY_OLD);
        }
        ages_ms
    }
}

/// Infers what the group would read next from the offsets alone, without fetching a record.
fn next_by_offsets(snapshot: Snapshot<'_>, row: &PartitionLag) -> Next {
    let facts = &snapshot.status.evidence;

    // A group that has reached the last stable offset waits for the transaction that begins there.
    match facts.awaited_stable_end(row) {
        Some(offset) => Next::OpenTransaction {
            offset,
            blocker: facts.blockers.get(&row.partition).cloned().unwrap_or_default(),
        },
        None => Next::Record(row.offset),
    }
}

/// For each topic, when the group last advanced in it. Of the two commits of that step, this is the earlier one's time.
fn last_advances_ms(group: &Group) -> BTreeMap<&str, i64> {
    let mut times_ms = BTreeMap::new();

    for row in &group.partitions {
        let Some([before_advance, _]) = row.commits.windows(2).rfind(|pair| pair[1].offset > pair[0].offset) else {
            continue;
        };

        let last_ms = times_ms.entry(&*row.partition.topic).or_insert(i64::MIN);
        *last_ms = before_advance.time_ms.max(*last_ms);
    }
    times_ms
}

/// Whether a row is an old offset in a topic that the group no longer reads.
fn is_no_longer_read(group: &Group, row: &PartitionLag, advances_ms: &BTreeMap<&str, i64>) -> bool {
    let topic = &*row.partition.topic;
    let subscribed = &group.findings.subscribed;
    if !subscribed.is_empty() {
        return !subscribed.contains(topic);
    }

    // A group shows no subscription while it is empty or rebalances. It has then left a topic if it has advanced in
    // another topic since its last commit in this one. If no such commit is known, any advance counts.
    let last_commit = row.commits.last();
    advances_ms.iter().any(|(other_topic, advance_ms)| {
        let is_later = last_commit.is_none_or(|commit| *advance_ms > commit.time_ms);
        *other_topic != topic && is_later
    })
}
