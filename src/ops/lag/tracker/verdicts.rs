//! Gathers the evidence that a verdict needs besides the commits, and passes it to the [`Judge`]: the end offset at the
//! time of each commit, and the oldest unread record.
//!
//! A row is one partition of one group, and its window holds its recent commits. Verdicts are ordered: `Ok` and `Warn`
//! are below `Err`, and `Stop`, `Stall` and `Rewind` are above it. An unknown lag is `None`, which is less than any
//! `Some`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::topic_name::TRANSACTION_STATE;

use super::{LOOKUPS_AT_ONCE, Tracker, unread};
use crate::lag::ages::is_plausible;
use crate::lag::history::Unread;
use crate::lag::judge::{Evidence, Judge};
use crate::lag::{Cause, Group, PartitionLag, Report, Verdict};

/// A consumer that was at the end of its partition this long ago is idle, not stopped. Burrow, whose rules the judge
/// applies, keeps end offsets for as long.
const RECENT_MS: i64 = 100_000;
/// How many records a monitor reads in a round only for their age.
const MAX_READS: usize = 1000;
/// The most ListOffsets requests for earlier end offsets that are in flight at once.
const MAX_IN_FLIGHT: usize = 2000;

/// The end offset of a partition at an earlier time in milliseconds. `None` if no record has arrived since.
pub(super) type EarlierEnds = HashMap<(TopicPartition, i64), Option<i64>>;

/// A row of the report, as the indexes of its group and of its partition within that group.
struct RowRef {
    group: usize,
    partition: usize,
    /// The lag that the broker reports for a share group.
    reported_lag: Option<i64>,
    /// The lowest of the partition's recent end offsets.
    least_end: Option<i64>,
}

impl Tracker {
    /// Sets the lag and the verdict of every row.
    pub(super) async fn judge(&mut self, groups: &mut [Group], earlier_ends: &EarlierEnds, report: &Report) {
        let may_have_transactions = report.visibility.lacks_topics || report.topic(TRANSACTION_STATE).is_some();
        let judge = |group| {
            Judge::new(
                group,
                self.options.rules,
                &self.policy,
                report.time_ms,
                may_have_transactions,
            )
        };
        let judges: Vec<Judge> = groups.iter().map(judge).collect();

        let mut rows = Vec::new();
        for (group_index, group) in groups.iter_mut().enumerate() {
            for (row_index, row) in group.partitions.iter_mut().enumerate() {
                // A row that already has a cause, such as a hidden topic, keeps its unknown lag.
                if !group.findings.causes.contains_key(&row.partition) {
                    rows.push(RowRef {
                        group: group_index,
                        partition: row_index,
                        reported_lag: row.lag,
                        least_end: self.add_lags_of_commits(&group.name, row, earlier_ends, report),
                    });
                }
            }
        }

        // The first pass shows which rows need their next record. Those rows are judged again after the search.
        for row in &rows {
            self.judge_row(row, &mut groups[row.group], &judges[row.group], report);
        }

        for row in self.read_ahead(&rows, groups, report, may_have_transactions).await {
            self.judge_row(row, &mut groups[row.group], &judges[row.group], report);
        }

        for (group, judge) in groups.iter_mut().zip(&judges) {
            if let Some(cause) = judge.group(group) {
                group.findings.of_group = Some(cause);
            }

            group.findings.has_no_markers = !may_have_transactions;
            group.findings.lacks_next_record = self.is_quick_check && self.has_failed_search(group, report);

            self.update_windows(group, report);
        }
    }

    /// Remembers the verdicts for the next round, and reports each standstill that resembles an earlier one.
    fn update_windows(&mut self, group: &mut Group, report: &Report) {
        let state = self.groups.entry(group.name.clone()).or_default();

        for row in &group.partitions {
            let Some(window) = state.windows.get_mut(&row.partition) else {
                continue;
            };
            window.was_warned = row.verdict == Verdict::Warn;

            if row.lag > Some(0)
                && let Some(length_ms) = window.similar_standstill_ms(report.time_ms, row.lag_ms)
            {
                group
                    .findings
                    .earlier_standstills_ms
                    .insert(row.partition.clone(), length_ms);
            }
        }
    }

    /// The result of an earlier search for a row's next record, unless the offset has moved on or the record was
    /// deleted.
    pub(super) fn unread(&self, group: &str, row: &PartitionLag, report: &Report) -> Option<Unread> {
        let start = report.partition(&row.partition)?.start?;
        let unread = self.groups.get(group)?.windows.get(&row.partition)?.unread?;
        let is_not_deleted = unread.next >= start || !unread.is_record;
        let covers_offset = (unread.from..=unread.next).contains(&row.offset.max(0));
        (covers_offset && is_not_deleted).then_some(unread)
    }

    fn judge_row(&self, row: &RowRef, group: &mut Group, judge: &Judge, report: &Report) {
        let partition_lag = &mut group.partitions[row.partition];
        let window = self
            .groups
            .get(&group.name)
            .and_then(|state| state.windows.get(&partition_lag.partition));
        let evidence = Evidence {
            bounds: report
                .partition(&partition_lag.partition)
                .and_then(|now| Some(now.start?..now.end?)),
            reported_lag: row.reported_lag,
            unread: self.unread(&group.name, partition_lag, report),
            has_search_timed_out: window.is_some_and(|window| window.has_search_timed_out),
            least_end: row.least_end,
            was_warned: window.is_some_and(|window| window.was_warned),
            ends: if self.options.is_monitor {
                self.ends.get(&partition_lag.partition)
            } else {
                None
            },
        };

        let ruling = judge.partition(partition_lag, &evidence);
        partition_lag.lag = ruling.lag;
        partition_lag.lag_ms = ruling.lag_ms;
        partition_lag.verdict = ruling.verdict;

        match ruling.cause {
            Some(cause) => group.findings.causes.insert(partition_lag.partition.clone(), cause),
            None => group.findings.causes.remove(&partition_lag.partition),
        };
        if partition_lag.committed().is_none()
            && let Some(time_ms) = evidence.unread.and_then(|unread| unread.time_ms)
        {
            group
                .findings
                .first_record_times_ms
                .insert(partition_lag.partition.clone(), time_ms);
        }
        if ruling.lost > 0 {
            group.findings.lost.insert(partition_lag.partition.clone(), ruling.lost);
        }
    }

    /// Looks up, by record timestamps, where lagging partitions ended at times before the first round.
    pub(super) async fn earlier_ends(&self, groups: &[Group], report: &Report) -> EarlierEnds {
        let now_ms = report.time_ms;
        let mut times = BTreeMap::<&TopicPartition, BTreeSet<i64>>::new();

        for group in groups {
            let allowed_lag = self.allowed_lag(group);

            for row in &group.partitions {
                let end = report.partition(&row.partition).and_then(|partition| partition.end);
                let lag = end.zip(row.committed()).map(|(end, offset)| end - offset);
                let ends = match self.ends.get(&row.partition) {
                    Some(ends) if lag > Some(allowed_lag) => ends,
                    _ => continue,
                };
                let commits = &self.groups[&group.name].windows[&row.partition].commits;

                // A quick check looks only for stalls and stops. Other verdicts would take a request for each commit.
                let may_be_stalled = commits.len() > 1 && commits.iter().all(|commit| commit.offset == row.offset);
                let commits: &[_] = if !self.is_quick_check {
                    commits
                } else if may_be_stalled {
                    // All commits have the same offset, so the first one had the least lag.
                    &commits[..1]
                } else {
                    &[]
                };

                // The lag of a commit needs the end at its time. A partition with a member also needs a recent end,
                // unless the earlier rounds reach back nearly that far.
                let recent_ms = now_ms - RECENT_MS;
                let covers_recent = ends
                    .oldest()
                    .is_some_and(|(time_ms, _)| time_ms <= now_ms - RECENT_MS * 4 / 5);
                let without_lag = commits.iter().filter(|commit| commit.lag.is_none());

                let needed = times.entry(&row.partition).or_default();
                for time_ms in without_lag
                    .map(|commit| commit.time_ms)
                    .chain(row.member.map(|_| recent_ms))
                {
                    let is_known = ends.at(time_ms).is_some() || (covers_recent && time_ms == recent_ms);
                    if !is_known {
                        needed.insert(time_ms);
                    }
                }
            }
        }

        let in_flight = (LOOKUPS_AT_ONCE / times.len().max(1)).clamp(1, MAX_IN_FLIGHT);

        // A ListOffsets request takes only one timestamp per partition, so the times are spread over several requests.
        let mut requests = Vec::<Vec<(TopicPartition, i64)>>::new();
        for (partition, times) in times {
            requests.resize_with(requests.len().max(times.len()), Vec::new);
            for (request, time_ms) in requests.iter_mut().zip(times.into_iter().rev()) {
                request.push((partition.clone(), time_ms));
            }
        }

        let found: Vec<EarlierEnds> = stream::iter(requests)
            .take_until(tokio::time::sleep(self.options.limit))
            .map(|times| self.ends_at(times))
            .buffer_unordered(in_flight)
            .collect()
            .await;
        found.into_iter().flatten().collect()
    }

    /// Sends one lookup. The end offset at a time is the offset of the first record after that time.
    async fn ends_at(&self, times: Vec<(TopicPartition, i64)>) -> EarlierEnds {
        let lookup = |(partition, time_ms): &(TopicPartition, i64)| {
            (
                partition.clone(),
                OffsetSpec::Timestamp(time_ms.saturating_add(1).max(0)),
            )
        };
        let lookups: Vec<_> = times.iter().map(lookup).collect();
        let responses = self.admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
        let received_ms = chrono::Utc::now().timestamp_millis();

        let mut found = EarlierEnds::new();
        for (key, (_, response)) in times.into_iter().zip(responses) {
            found.extend(match response {
                Ok(none) if none.offset < 0 => Some((key, None)),
                Ok(first) if is_plausible(first.timestamp, received_ms) => Some((key, Some(first.offset))),
                // A record from the future is found for every time, however early it came.
                _ => None,
            });
        }
        found
    }

    /// Copies the window's commits into a row, each with the lag at its time if that is known. Returns the lowest of
    /// the recent end offsets.
    fn add_lags_of_commits(
        &mut self,
        group: &str,
        row: &mut PartitionLag,
        earlier: &EarlierEnds,
        report: &Report,
    ) -> Option<i64> {
        let window = self.groups.get_mut(group)?.windows.get_mut(&row.partition)?;
        let end = report.partition(&row.partition).and_then(|partition| partition.end);
        let Some((end, ends)) = end.zip(self.ends.get(&row.partition)) else {
            row.commits = window.commits.clone();
            return None;
        };
        let by_timestamps = |time_ms| Some(earlier.get(&(row.partition.clone(), time_ms))?.unwrap_or(end));

        for index in 0..window.commits.len() {
            let commit = window.commits[index];
            if commit.lag.is_some() {
                continue;
            }
            // An end offset below the offset that was committed at that time shows that the timestamps are wrong.
            let estimate = || by_timestamps(commit.time_ms).filter(|end_then| *end_then >= commit.offset);
            // A commit at the present end had no lag, whenever it was made.
            let at_end = (commit.offset >= end).then_some(commit.offset);
            if let Some(end_then) = ends.at(commit.time_ms).or_else(estimate).or(at_end) {
                Arc::make_mut(&mut window.commits)[index].lag = Some((end_then - commit.offset).max(0));
            }
        }

        let recent = row.member.and_then(|_| by_timestamps(report.time_ms - RECENT_MS));
        row.commits = window.commits.clone();
        ends.oldest().map(|(_, end)| end).into_iter().chain(recent).min()
    }

    /// Searches for the oldest unread record in each row whose verdict or age depends on it. Returns those rows.
    async fn read_ahead<'r>(
        &mut self,
        rows: &'r [RowRef],
        groups: &mut [Group],
        report: &Report,
        may_have_transactions: bool,
    ) -> Vec<&'r RowRef> {
        let mut ranked = Vec::new();
        for of_group in rows.chunk_by(|a, b| a.group == b.group) {
            let group = &groups[of_group[0].group];
            let mut candidates: Vec<_> = of_group
                .iter()
                .filter_map(|row| {
                    Some((
                        self.urgency(group, &group.partitions[row.partition], report, may_have_transactions)?,
                        row,
                    ))
                })
                .collect();

            candidates.sort_by_key(|(urgency, row)| (*urgency, Reverse(group.partitions[row.partition].lag)));
            require_backlog_ages(group, &mut candidates);
            ranked.extend(candidates.into_iter().enumerate());
        }

        // The worst partition of each group comes before the second worst of any.
        ranked.sort_by_key(|(rank, (urgency, _))| (*urgency != Urgency::Required, *rank, *urgency));
        let mut candidates: Vec<(Urgency, &RowRef)> = ranked.into_iter().map(|(_, entry)| entry).collect();

        // A monitor limits how many records it reads only to learn their age.
        if self.options.is_monitor {
            let mut reads = 0;
            candidates.retain(|(_, row)| {
                let is_only_for_age = groups[row.group].partitions[row.partition].verdict == Verdict::Ok;
                reads += usize::from(is_only_for_age);
                !is_only_for_age || reads <= MAX_READS
            });
        }

        let searches: Vec<_> = candidates
            .iter()
            .map(|(_, row)| self.search_for(&groups[row.group], &groups[row.group].partitions[row.partition], report))
            .collect();
        let required = candidates.partition_point(|(urgency, _)| *urgency == Urgency::Required);
        let outcome = unread::run(&self.admin, &searches, required, self.options.limit).await;

        for (_, row) in &candidates[outcome.affordable..] {
            let group = &mut groups[row.group];
            group
                .findings
                .skipped_ages
                .insert(group.partitions[row.partition].partition.clone());
        }

        self.note_unread(searches, &outcome.found);
        candidates.into_iter().map(|(_, row)| row).collect()
    }

    /// How much a row needs a search for its next record. `None` if it needs none.
    fn urgency(
        &self,
        group: &Group,
        row: &PartitionLag,
        report: &Report,
        may_have_transactions: bool,
    ) -> Option<Urgency> {
        // A search is only for a row that has no commit yet, or more lag than its deleted offsets. It is not needed if
        // the record is known, or if a healthy row has an estimated age. A lag of 1 is searched anyway, because it may
        // be just a transaction marker.
        let is_new = group.findings.causes.get(&row.partition) == Some(&Cause::NeverCommitted);
        let is_found = self
            .unread(&group.name, row, report)
            .is_some_and(|unread| unread.is_record);
        let is_estimated = row.verdict == Verdict::Ok && row.lag_ms.is_some() && row.lag != Some(1);
        if is_found || is_estimated || !(is_new || row.lag > group.lost_in(row)) {
            return None;
        }

        let thresholds = [&self.policy.max_lag_ms, &self.policy.allowed_lag_ms];
        let has_threshold = thresholds.iter().any(|threshold| threshold.of(&group.name).is_some());
        let may_be_marker = may_have_transactions && row.lag == Some(1);
        let may_be_stuck = row.member.is_some() && row.verdict >= Verdict::Err;

        Some(
            if has_threshold || may_be_marker || (may_be_stuck && may_have_transactions) {
                Urgency::Required
            } else if row.verdict != Verdict::Ok {
                Urgency::InTrouble
            } else {
                Urgency::OnlyForAge
            },
        )
    }
}

/// Whether a member is stuck in one partition depends on the age of the backlog that it works on in another. So for
/// each member that stands still somewhere, the search in one partition in which it advances becomes required. That is
/// the first such partition in `candidates`, which is sorted by urgency, and then by descending lag.
fn require_backlog_ages(group: &Group, candidates: &mut [(Urgency, &RowRef)]) {
    let standing = group.partitions.iter().filter(|row| row.verdict > Verdict::Err);
    let mut members: BTreeSet<usize> = standing.filter_map(|row| row.member).collect();

    for (urgency, row) in candidates {
        let row = &group.partitions[row.partition];
        let has_advanced = row.commits.windows(2).any(|pair| pair[0].offset < pair[1].offset);

        if row.verdict < Verdict::Err && has_advanced && row.member.is_some_and(|member| members.remove(&member)) {
            *urgency = Urgency::Required;
        }
    }
}

/// How much depends on the next record of a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A threshold needs its age, or a verdict needs to know that it is no marker and not aborted. No budget applies.
    Required,
    /// The verdict is not OK.
    InTrouble,
    OnlyForAge,
}
