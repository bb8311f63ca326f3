//! Finds standalone consumers: those that use `assign()`, as Flink does, and commit for a group without joining it.
//!
//! An offset reset calls `watch` first. The group of such a consumer is Empty, so Kafka accepts the reset, and the
//! consumer's next commit overwrites it. Only a new commit proves that the consumer runs. Past commits do not, because
//! an earlier reset is a commit without a member, too. They only decide how long it is worth watching for another one.
//!
//! Example: the last commits were at 0 s, 60 s and 120 s. A running consumer would then commit again by 195 s, which is
//! 1.25 intervals later. If no commit is seen by then, the group counts as having no consumer.
//!
//! "The log" is `__consumer_offsets`, which has the times of past commits.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use kt_client::admin::{Admin, GroupDescription, GroupOffsets, GroupState, parse_topic_id};
use kt_common::identity::Identity;
use kt_common::survey::{self, Survey};
use kt_formats::TopicPartition;
use kt_records::commit_log::{CommitLog, GroupEvent, LogEntry, LogSource, TOPIC, partition_of};
use tokio::time::{Instant, sleep, timeout_at};

/// The default of `auto.commit.interval.ms`, and a margin.
const AUTO_COMMIT_MS: i64 = 6_000;
/// A consumer that commits after each batch of records does so within this time.
const RAPID_COMMIT_MS: i64 = 1_000;
/// How long an offset reset watches for an expected commit, unless the user has asked it to wait. That is enough to
/// tell whether a consumer with a checkpoint every minute has stopped.
const WATCH_LIMIT: Duration = Duration::from_secs(80);
/// How long it watches for a commit that is due just now.
const DUE_COMMIT_MS: i64 = 8_000;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long one poll may read `__consumer_offsets`. If that is not enough, the topic counts as unreadable.
const READ_LIMIT: Duration = Duration::from_secs(3);
/// How many of the last records are read in each partition of `__consumer_offsets`.
const TAIL_RECORDS: i64 = 20_000;
/// How many commit times are kept for each partition.
const KEPT_COMMITS: usize = 5;

/// Whether a change concerns a group's offset in a partition. Commits in other partitions do not overwrite it.
pub(crate) type IsChanged<'a> = &'a (dyn Fn(&str, &TopicPartition) -> bool + Sync);

/// When `watch` stops watching a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// Stops at the first new commit, and does not wait for a group without any signs of a consumer.
    Evident,
    /// Waits for the commits to end, up to this deadline.
    Stopped(Instant),
}

/// What [`watch`] does with a group after a poll.
#[derive(Debug)]
enum Decision {
    KeepWatching,
    /// A consumer has committed during the watch, and has not been seen to stop.
    Committing,
    NoConsumer,
}

/// The commits of a group since its last member has left.
#[derive(Debug, Default)]
struct History {
    /// The times of the latest commits in each partition, oldest first.
    times_ms: HashMap<TopicPartition, Vec<i64>>,
    /// The committed offsets in the previous poll.
    offsets: Option<GroupOffsets>,
    never_had_members: bool,
    /// When a new commit was last noticed, by this machine's clock.
    new_commit_seen_ms: Option<i64>,
}

impl History {
    fn add(&mut self, partition: TopicPartition, time_ms: i64) {
        let times = self.times_ms.entry(partition).or_default();
        if times.len() == KEPT_COMMITS {
            times.remove(0);
        }
        times.push(time_ms);
    }

    /// The commit times of the partition that has the most recent commit.
    fn latest_times_ms(&self) -> &[i64] {
        self.times_ms
            .values()
            .max_by_key(|times| (times.last(), times.len()))
            .map_or(&[], Vec::as_slice)
    }

    /// The time between commits, if they are so regular that a timer must drive them. With a full history, any one
    /// commit may be ignored, because it may have been a reset.
    fn interval_ms(&self) -> Option<i64> {
        let times = self.latest_times_ms();
        if times.len() < KEPT_COMMITS {
            return regular_gap_ms(times);
        }

        (0..times.len()).find_map(|ignored| {
            let mut others = times.to_vec();
            others.remove(ignored);
            regular_gap_ms(&others)
        })
    }

    /// Most consumers commit the leader epoch of their last record, and tools do not.
    fn has_leader_epoch(&self) -> bool {
        let mut commits = self.offsets.iter().flatten().filter_map(|(_, commit)| commit.as_ref());

        commits.any(|commit| commit.leader_epoch.is_some())
    }

    /// By when a running consumer would have committed again. `None` if nothing suggests one. `started_ms` is when the
    /// watch began, and `has_log` says whether `__consumer_offsets` can be read.
    fn next_commit_by_ms(&self, until: Until, started_ms: i64, has_log: bool) -> Option<i64> {
        let last_ms = self.last_commit_ms(started_ms, has_log)?;
        let commit_by_ms = last_ms + self.longest_wait_ms(until)?;

        // A scheduled job that resets the group leaves regular commits, too. If the next one is due just as the watch
        // begins, this command is probably that job, and must neither wait for long nor be refused.
        let is_due = |interval_ms: i64| started_ms - last_ms >= interval_ms - interval_ms / 10;
        if until == Until::Evident && !self.has_leader_epoch() && self.interval_ms().is_some_and(is_due) {
            return Some(commit_by_ms.min(started_ms + DUE_COMMIT_MS));
        }
        Some(commit_by_ms)
    }

    /// How long an idle consumer would take to overwrite a change. It repeats its offsets, so without the log it shows
    /// only after they have changed. `None` if nothing suggests one.
    fn time_to_overwrite(&self) -> Option<Duration> {
        let has_offsets = self.offsets.iter().flatten().any(|(_, commit)| commit.is_some());
        let time_ms = if self.has_leader_epoch() {
            AUTO_COMMIT_MS
        } else {
            RAPID_COMMIT_MS
        };

        (self.never_had_members && has_offsets).then(|| Duration::from_millis(time_ms.unsigned_abs()))
    }

    /// When the group last committed, from the best source available: this watch, then the log, then a guess.
    fn last_commit_ms(&self, started_ms: i64, has_log: bool) -> Option<i64> {
        if let Some(seen_ms) = self.new_commit_seen_ms {
            return Some(seen_ms);
        }

        // The time in the log is capped at `started_ms`, because the broker's clock may be ahead of this one.
        if let Some(logged_ms) = self.latest_times_ms().last() {
            return Some(started_ms.min(*logged_ms));
        }

        // Without the log, the last commit of a group that never had members may have been just before the watch.
        (!has_log && self.never_had_members).then_some(started_ms)
    }

    /// How long a running consumer may take from one commit to the next. `None` if nothing suggests a consumer.
    fn longest_wait_ms(&self, until: Until) -> Option<i64> {
        let user_wants_to_wait = until != Until::Evident;
        let last_gap_ms = gaps_ms(self.latest_times_ms()).pop();

        let minimum_ms = if user_wants_to_wait || self.has_leader_epoch() {
            Some(AUTO_COMMIT_MS)
        } else if last_gap_ms.is_some_and(|gap| gap < RAPID_COMMIT_MS) {
            Some(RAPID_COMMIT_MS)
        } else {
            None
        };

        // Regular commits extend the wait to 1.25 times their interval. `None` is less than any `Some`.
        let by_interval_ms = self.interval_ms().map(|interval| interval + interval / 4);
        minimum_ms.max(by_interval_ms)
    }

    /// Decides whether the group needs another poll. `time_to_commit` is how long a running consumer may still take to
    /// commit, and is zero if no commit is expected any more. `time_left` is the time until the watch's deadline.
    fn decide(&self, until: Until, time_to_commit: Duration, time_left: Duration) -> Decision {
        let has_committed = self.new_commit_seen_ms.is_some();
        let decision_so_far = if has_committed {
            Decision::Committing
        } else {
            Decision::NoConsumer
        };

        // Watching longer shows nothing new once a commit was seen, or if the next one comes after the deadline.
        let is_decided = has_committed || time_to_commit > time_left;
        if until == Until::Evident && is_decided {
            return decision_so_far;
        }

        if time_to_commit.is_zero() {
            return Decision::NoConsumer;
        }

        if time_left.is_zero() {
            decision_so_far
        } else {
            Decision::KeepWatching
        }
    }
}

fn gaps_ms(times_ms: &[i64]) -> Vec<i64> {
    times_ms.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

/// The longest gap between these times, if there are several gaps and all are within 10% of it.
fn regular_gap_ms(times_ms: &[i64]) -> Option<i64> {
    let gaps = gaps_ms(times_ms);
    let longest = *gaps.iter().max()?;

    (gaps.len() > 1 && gaps.iter().all(|gap| *gap >= longest - longest / 10)).then_some(longest)
}

/// Whether commits without a member, the oldest first, are those of a consumer that still runs. An offset reset is such
/// a commit too, so they count only if a timer drives them, or if they are many and the last one keeps their pace.
pub fn has_pace_of_consumer(times_ms: &[i64], now_ms: i64) -> bool {
    /// A consumer may miss a few commits.
    const MISSED_COMMITS: i64 = 3;

    let recent = &times_ms[times_ms.len().saturating_sub(KEPT_COMMITS)..];
    let mut gaps = gaps_ms(recent);
    let Some(last_ms) = recent.last() else { return false };
    let Some(&last_gap_ms) = gaps.last() else { return false };

    gaps.sort_unstable();
    let longest_pause_ms = MISSED_COMMITS * gaps[gaps.len() / 2] + AUTO_COMMIT_MS;

    let has_timer = regular_gap_ms(recent).is_some_and(|gap_ms| gap_ms > RAPID_COMMIT_MS);
    let is_steady = recent.len() == KEPT_COMMITS && last_gap_ms <= longest_pause_ms;
    (has_timer || is_steady) && now_ms - last_ms <= longest_pause_ms
}

struct Watcher<'a> {
    admin: &'a Admin,
    is_changed: IsChanged<'a>,
    /// `None` if `__consumer_offsets` cannot be read. Then only a changed offset reveals a commit.
    log: Option<CommitLog>,
    /// The groups that are still being watched.
    groups: HashMap<String, History>,
    has_polled: bool,
    /// Whether this user may not read `__consumer_offsets`.
    is_log_forbidden: bool,
}

/// What a watch has shown.
#[derive(Debug, Default)]
pub(crate) struct Watched {
    /// The groups for which a standalone consumer has committed during the watch.
    pub found: Vec<String>,
    /// The groups that may have one, which this user lacks the permission to see.
    pub unchecked: Vec<String>,
    /// The groups whose consumer would show only by overwriting the change, and how long it would take for that.
    pub suspects: Vec<(String, Duration)>,
}

/// Polls the groups, and returns those for which a standalone consumer is still committing.
pub(crate) async fn watch(
    admin: &Admin,
    groups: &[&GroupDescription],
    is_changed: IsChanged<'_>,
    until: Until,
) -> Watched {
    let mut watcher = Watcher::new(admin, groups, is_changed);
    let started_ms = chrono::Utc::now().timestamp_millis();
    let deadline = match until {
        Until::Evident => Instant::now() + WATCH_LIMIT,
        Until::Stopped(deadline) => deadline,
    };

    let mut watched = Watched::default();
    while !watcher.groups.is_empty() {
        let now_ms = chrono::Utc::now().timestamp_millis();
        let time_left = deadline.saturating_duration_since(Instant::now());
        watcher.poll(now_ms).await;

        let has_log = watcher.log.is_some();
        for (group, history) in std::mem::take(&mut watcher.groups) {
            // If nothing suggests a consumer, there is no commit to wait for.
            let commit_by_ms = history.next_commit_by_ms(until, started_ms, has_log).unwrap_or(now_ms);
            let time_to_commit = Duration::from_millis((commit_by_ms - now_ms).max(0).unsigned_abs());

            match history.decide(until, time_to_commit, time_left) {
                Decision::KeepWatching => {
                    watcher.groups.insert(group, history);
                }
                Decision::Committing => watched.found.push(group),
                Decision::NoConsumer if has_log => {}
                Decision::NoConsumer => {
                    if let Some(time) = history.time_to_overwrite() {
                        watched.suspects.push((group.clone(), time));
                    }
                    if watcher.is_log_forbidden {
                        watched.unchecked.push(group);
                    }
                }
            }
        }

        if !watcher.groups.is_empty() {
            sleep(POLL_INTERVAL).await;
            admin.forget_readings();
        }
    }

    watched.found.sort();
    watched.unchecked.sort();
    watched
}

/// The partitions of the log that have the commits of some groups.
pub(super) struct LogExtents {
    /// With the offsets of those partitions.
    report: Survey,
    identity: Identity,
    numbers: BTreeSet<i32>,
}

pub(super) async fn log_extents(admin: &Admin, groups: impl Iterator<Item = &String>) -> Option<LogExtents> {
    let topics = BTreeSet::from([TOPIC.to_owned()]);
    let (mut report, identity) = survey::with_topics(admin, Some(&topics)).await.ok()?;

    let mut numbers = BTreeSet::new();
    if let Some(topic) = report.topic(TOPIC) {
        numbers.extend(groups.map(|group| partition_of(group, topic.partitions.len())));

        let partitions = numbers.iter().map(|number| TopicPartition::new(TOPIC, *number));
        let partitions: HashSet<_> = partitions.collect();
        survey::add_offsets(admin, Some(&partitions), &mut report).await;
    }

    Some(LogExtents {
        report,
        identity,
        numbers,
    })
}

impl<'a> Watcher<'a> {
    fn new(admin: &'a Admin, described: &[&GroupDescription], is_changed: IsChanged<'a>) -> Self {
        let mut log = CommitLog::default();
        log.max_tail = Some(TAIL_RECORDS);

        // The coordinator refuses commits from outside while a group has members.
        let mut groups = HashMap::new();
        for group in described.iter().filter(|group| group.state == GroupState::Empty) {
            let history = History {
                never_had_members: group.is_simple_consumer_group(),
                ..History::default()
            };
            groups.insert(group.group_id.clone(), history);
        }

        Self {
            admin,
            is_changed,
            log: Some(log),
            groups,
            has_polled: false,
            is_log_forbidden: false,
        }
    }

    /// Looks for new commits in two ways: in the log, and by comparing each group's offsets with the previous poll.
    async fn poll(&mut self, now_ms: i64) {
        let deadline = Instant::now() + READ_LIMIT + self.admin.time_to_connect();
        let log_result = timeout_at(deadline, self.read_log(now_ms, deadline)).await;
        let was_read_in_time = matches!(log_result, Ok(Some(())));
        if !was_read_in_time {
            self.log = None;
        }

        let requests: Vec<_> = self.groups.keys().map(|group| (group.clone(), None)).collect();
        for (group, offsets) in self.admin.list_group_offsets(&requests, false).await {
            // The reset itself reports a group that cannot be read.
            let (Some(history), Ok(offsets)) = (self.groups.get_mut(&group), offsets) else {
                continue;
            };

            let offsets: GroupOffsets = offsets
                .into_iter()
                .filter(|(partition, _)| (self.is_changed)(&group, partition))
                .collect();
            if history.offsets.as_ref().is_some_and(|before| *before != offsets) {
                history.new_commit_seen_ms = Some(now_ms);
            }
            history.offsets = Some(offsets);
        }
        self.has_polled = true;
    }

    /// Adds the new commits in `__consumer_offsets` to the histories. `None` if the topic cannot be read to its end.
    async fn read_log(&mut self, now_ms: i64, deadline: Instant) -> Option<()> {
        let log = self.log.as_mut()?;
        let LogExtents {
            report,
            identity,
            numbers,
        } = log_extents(self.admin, self.groups.keys()).await?;

        // A group exists, so the topic does too. Brokers omit it for a user who may not describe it.
        self.is_log_forbidden = report.topic(TOPIC).is_none();

        let source = LogSource {
            admin: self.admin,
            connect: &self.admin.connect_config(),
            topic: report.topic(TOPIC)?,
            topic_id: identity
                .topics
                .get(TOPIC)
                .and_then(|id| parse_topic_id(id))
                .unwrap_or_default(),
        };
        let add_to_history = |entry: LogEntry| {
            let Some(history) = self.groups.get_mut(entry.group.as_str()) else {
                return;
            };

            match entry.event {
                GroupEvent::Commit { time_ms, .. } => {
                    let partition = TopicPartition::new(entry.topic.as_str(), entry.partition);
                    if !(self.is_changed)(entry.group.as_str(), &partition) {
                        return;
                    }

                    history.add(partition, time_ms);
                    // The first poll reads old commits, which are no evidence of a running consumer.
                    history.new_commit_seen_ms = self.has_polled.then_some(now_ms);
                }
                // The commits so far were those of members.
                GroupEvent::Rebalance(..) | GroupEvent::Member(_) => history.times_ms.clear(),
                GroupEvent::Abort | GroupEvent::Deletion => {}
            }
        };
        if let Err(e) = log.catch_up(source, &numbers, deadline, add_to_history).await {
            self.is_log_forbidden = e.is_authorization();
            return None;
        }

        let is_complete = self.groups.keys().all(|group| !log.is_cut_short(group, source.topic));
        is_complete.then_some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn next_commit_by_ms(times_ms: &[i64], until: Until) -> Option<i64> {
        let mut history = History::default();
        for time_ms in times_ms {
            history.add(TopicPartition::new("t", 0), *time_ms);
        }
        history.next_commit_by_ms(until, 1_000_000, true)
    }

    #[test]
    fn repeated_resets_do_not_have_the_pace_of_a_consumer() {
        for (seconds, now, expected) in [
            (&[0, 25][..], 29, false),
            (&[0, 25, 31], 35, false),
            (&[0, 5, 10, 15, 3600], 3604, false),
            (&[0, 60, 120], 1000, false),
            (&[0, 60, 120], 150, true),
            (&[0, 4, 11, 15, 23], 30, true),
        ] {
            let times_ms: Vec<_> = seconds.iter().map(|second| second * 1000).collect();
            assert_eq!(has_pace_of_consumer(&times_ms, now * 1000), expected, "{seconds:?}");
        }
    }

    #[test]
    fn only_regular_or_rapid_commits_delay_a_reset() {
        assert_eq!(next_commit_by_ms(&[0], Until::Evident), None);
        assert_eq!(next_commit_by_ms(&[0, 20_000, 27_000], Until::Evident), None);

        assert_eq!(next_commit_by_ms(&[0, 700, 800], Until::Evident), Some(1_800));
        assert_eq!(
            next_commit_by_ms(&[1_000, 60_000, 120_000], Until::Evident),
            Some(195_000)
        );
        assert_eq!(
            next_commit_by_ms(&[0, 20_000, 40_000, 43_000, 60_000], Until::Evident),
            Some(85_000)
        );
    }

    #[test]
    fn a_scheduled_reset_does_not_wait_for_itself() {
        // The watch begins at 1000 s.
        assert_eq!(
            next_commit_by_ms(&[100_000, 400_000, 700_000], Until::Evident),
            Some(1_008_000)
        );
        assert_eq!(
            next_commit_by_ms(&[300_000, 600_000, 900_000], Until::Evident),
            Some(1_275_000)
        );
    }

    #[test]
    fn regular_old_commits_alone_are_no_consumer() {
        let mut history = History::default();
        for time_ms in [0, 75_000, 150_000] {
            history.add(TopicPartition::new("t", 0), time_ms);
        }
        let decide = |history: &History| history.decide(Until::Evident, Duration::from_secs(94), WATCH_LIMIT);

        assert!(matches!(decide(&history), Decision::NoConsumer));

        history.new_commit_seen_ms = Some(151_000);
        assert!(matches!(decide(&history), Decision::Committing));
    }

    #[test]
    fn waiting_covers_the_default_commit_interval() {
        let until = Until::Stopped(Instant::now());

        assert_eq!(next_commit_by_ms(&[], until), None);
        assert_eq!(next_commit_by_ms(&[500], until), Some(6_500));
    }
}
