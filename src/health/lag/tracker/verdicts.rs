//! Gathers the evidence that a verdict needs besides the commits, and passes it to the [`Judge`]. The tracker calls two
//! methods of this file in each polling round:
//!
//! 1. `earlier_ends` looks up the end offset at the time of each past commit, which gives the lag at that time.
//!    Example: a group committed offset 70 at 12:00, and the first record after 12:00 has offset 100. So its lag was
//!    30 records.
//! 2. `judge` judges every row, searches for the oldest unread record where that matters, and judges those rows again.
//!
//! A *row* is one partition of one group, and its *window* holds its recent commits. A *monitor* is a tracker that runs
//! many rounds, and a *quick check* is one that looks only for stuck groups.
//!
//! Verdicts are ordered: `Ok`, `Warn` and `Unknown` are below `Err`. Above it are those of a stuck consumer: `Stop`,
//! `Stall` and `Rewind`. An unknown lag is `None`, which is less than any `Some`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::topic_name::TRANSACTION_STATE;

use super::{LOOKUPS_AT_ONCE, Tracker, unread};
use crate::lag::ages::is_plausible;
use crate::lag::history::{Ends, Unread};
use crate::lag::judge::{Evidence, Judge};
use crate::lag::{Cause, Commit, Group, PartitionLag, Report, Verdict};

/// A consumer that was at the end of its partition this long ago is idle, not stopped. Burrow, whose rules the judge
/// applies, keeps end offsets for as long.
const RECENT_MS: i64 = 100_000;
/// How many records a monitor reads in a round only for their age.
const MAX_READS_FOR_AGE: usize = 1000;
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

/// A row that needs a search for its next unread record.
struct Candidate<'r> {
    row: &'r RowRef,
    urgency: Urgency,
}

/// How much depends on the next unread record of a row. The most urgent variant comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A threshold needs the record's age, or the verdict needs to know that the lag is not just transaction markers or
    /// aborted records. The download budget does not apply.
    Required,
    /// The verdict is not OK.
    InTrouble,
    /// The verdict is OK, and the search only adds the record's age to the report.
    OnlyForAge,
}

impl Tracker {
    /// Sets the lag and the verdict of every row.
    pub(super) async fn judge(&mut self, groups: &mut [Group], earlier_ends: &EarlierEnds, report: &Report) {
        // A cluster creates `__transaction_state` when a producer first uses transactions, but ACLs may hide the topic.
        let may_have_transactions = report.survey.visibility.lacks_topics || report.topic(TRANSACTION_STATE).is_some();
        let new_judge = |group| {
            Judge::new(
                group,
                self.options.rules,
                &self.policy,
                report.time_ms,
                may_have_transactions,
            )
        };
        let judges: Vec<Judge> = groups.iter().map(new_judge).collect();

        let mut rows = Vec::new();
        for (group_index, group) in groups.iter_mut().enumerate() {
            for (row_index, row) in group.partitions.iter_mut().enumerate() {
                // A row that already has a cause, such as a hidden topic, keeps its unknown lag.
                if group.findings.causes.contains_key(&row.partition) {
                    continue;
                }

                self.add_lags_of_commits(&group.name, row, earlier_ends, report);
                rows.push(RowRef {
                    group: group_index,
                    partition: row_index,
                    reported_lag: row.lag,
                    least_end: self.lowest_recent_end(&group.name, row, earlier_ends, report),
                });
            }
        }

        // The first pass shows which rows need their next record. Those rows are judged again after the search.
        for row in &rows {
            self.judge_row(row, &mut groups[row.group], &judges[row.group], report);
        }

        for row in self
            .search_unread_records(&rows, groups, report, may_have_transactions)
            .await
        {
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
    pub(super) fn known_unread(&self, group: &str, row: &PartitionLag, report: &Report) -> Option<Unread> {
        let start = report.partition(&row.partition)?.start?;
        let unread = self.groups.get(group)?.windows.get(&row.partition)?.unread?;
        let is_not_deleted = unread.next >= start || !unread.is_record;
        let covers_offset = (unread.from..=unread.next).contains(&row.offset.max(0));
        (covers_offset && is_not_deleted).then_some(unread)
    }

    /// Has the judge rule on one row, and stores the ruling in the row and in the group's findings.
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
            unread: self.known_unread(&group.name, partition_lag, report),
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
        let times = self.times_to_look_up(groups, report);
        // A request has up to one lookup for each partition, so more partitions mean fewer requests in flight.
        let in_flight = (LOOKUPS_AT_ONCE / times.len().max(1)).clamp(1, MAX_IN_FLIGHT);
        let requests = spread_over_requests(times);

        let found: Vec<EarlierEnds> = stream::iter(requests)
            .take_until(tokio::time::sleep(self.options.limit))
            .map(|times| self.ends_at(times))
            .buffer_unordered(in_flight)
            .collect()
            .await;
        found.into_iter().flatten().collect()
    }

    /// For each lagging partition, the times at which its end offset is needed and no earlier round has seen it.
    fn times_to_look_up<'g>(
        &self,
        groups: &'g [Group],
        report: &Report,
    ) -> BTreeMap<&'g TopicPartition, BTreeSet<i64>> {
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

                let window = &self.groups[&group.name].windows[&row.partition];
                let commits = self.commits_that_need_lag(&window.commits, row.offset);
                let needed = times.entry(&row.partition).or_default();
                add_unknown_times(needed, row, commits, ends, report.time_ms);
            }
        }
        times
    }

    /// Selects the commits whose lag the verdict depends on. `offset` is the current committed offset.
    fn commits_that_need_lag<'c>(&self, commits: &'c [Commit], offset: i64) -> &'c [Commit] {
        if !self.is_quick_check {
            return commits;
        }

        // A quick check looks only for stalls and stops. Other verdicts would take a request for each commit.
        let may_be_stalled = commits.len() > 1 && commits.iter().all(|commit| commit.offset == offset);
        if may_be_stalled {
            // All commits have the same offset, so the first one had the least lag.
            &commits[..1]
        } else {
            &[]
        }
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
            let Ok(first_record) = response else { continue };

            if first_record.offset < 0 {
                // No record has arrived since that time.
                found.insert(key, None);
            } else if is_plausible(first_record.timestamp, received_ms) {
                // A record with a timestamp in the future proves nothing, because it matches every time.
                found.insert(key, Some(first_record.offset));
            }
        }
        found
    }

    /// Copies the window's commits into a row, each with the lag at its time if that is known.
    fn add_lags_of_commits(&mut self, group: &str, row: &mut PartitionLag, earlier: &EarlierEnds, report: &Report) {
        let state = self.groups.get_mut(group);
        let Some(window) = state.and_then(|state| state.windows.get_mut(&row.partition)) else {
            return;
        };
        let end = report.partition(&row.partition).and_then(|partition| partition.end);
        let Some((end, ends)) = end.zip(self.ends.get(&row.partition)) else {
            // Without end offsets, no further lag can be computed.
            row.commits = window.commits.clone();
            return;
        };

        for index in 0..window.commits.len() {
            let commit = window.commits[index];
            if commit.lag.is_some() {
                continue;
            }

            // An end offset below the offset that was committed at that time shows that the timestamps are wrong.
            let from_timestamps = || {
                looked_up_end(earlier, &row.partition, commit.time_ms, end)
                    .filter(|end_then| *end_then >= commit.offset)
            };
            let from_earlier_rounds = ends.at(commit.time_ms);
            // A commit at the present end had no lag, whenever it was made.
            let if_caught_up = (commit.offset >= end).then_some(commit.offset);

            if let Some(end_then) = from_earlier_rounds.or_else(from_timestamps).or(if_caught_up) {
                Arc::make_mut(&mut window.commits)[index].lag = Some((end_then - commit.offset).max(0));
            }
        }

        row.commits = window.commits.clone();
    }

    /// Returns the lowest end offset that a row's partition has had recently. A consumer that has committed at least
    /// this offset has recently been at the end, so it is idle, not stopped.
    fn lowest_recent_end(
        &self,
        group: &str,
        row: &PartitionLag,
        earlier: &EarlierEnds,
        report: &Report,
    ) -> Option<i64> {
        let has_window = self.groups.get(group)?.windows.contains_key(&row.partition);
        if !has_window {
            return None;
        }
        let present_end = report.partition(&row.partition)?.end?;
        let oldest_seen_end = self.ends.get(&row.partition)?.oldest().map(|(_, end)| end);

        // The end at `RECENT_MS` ago is looked up only for a partition that is assigned to a member.
        let recent_end = match row.member {
            Some(_) => looked_up_end(earlier, &row.partition, report.time_ms - RECENT_MS, present_end),
            None => None,
        };
        [oldest_seen_end, recent_end].into_iter().flatten().min()
    }

    /// Searches for the oldest unread record in each row whose verdict or age depends on it. Returns those rows.
    async fn search_unread_records<'r>(
        &mut self,
        rows: &'r [RowRef],
        groups: &mut [Group],
        report: &Report,
        may_have_transactions: bool,
    ) -> Vec<&'r RowRef> {
        let mut candidates = self.rank_candidates(rows, groups, report, may_have_transactions);
        if self.options.is_monitor {
            limit_reads_for_age(&mut candidates, groups);
        }

        let mut searches = Vec::new();
        for Candidate { row, .. } in &candidates {
            let group = &groups[row.group];
            searches.push(self.search_for(group, &group.partitions[row.partition], report));
        }
        let required = candidates.partition_point(|candidate| candidate.urgency == Urgency::Required);
        let outcome = unread::run(&self.admin, &searches, required, self.options.limit).await;

        // The remaining searches did not fit the download budget.
        for Candidate { row, .. } in &candidates[outcome.affordable..] {
            let group = &mut groups[row.group];
            let partition = group.partitions[row.partition].partition.clone();
            group.findings.skipped_ages.insert(partition);
        }

        self.store_search_results(searches, &outcome.found);
        candidates.into_iter().map(|candidate| candidate.row).collect()
    }

    /// Returns the rows that need a search, in the order in which they get the download budget. The required searches
    /// come first. After them, the worst partition of each group comes before the second worst of any.
    fn rank_candidates<'r>(
        &self,
        rows: &'r [RowRef],
        groups: &[Group],
        report: &Report,
        may_have_transactions: bool,
    ) -> Vec<Candidate<'r>> {
        let mut ranked: Vec<(usize, Candidate<'r>)> = Vec::new();

        for rows_of_group in rows.chunk_by(|a, b| a.group == b.group) {
            let group = &groups[rows_of_group[0].group];

            let mut candidates = Vec::new();
            for row in rows_of_group {
                let partition = &group.partitions[row.partition];
                if let Some(urgency) = self.urgency(group, partition, report, may_have_transactions) {
                    candidates.push(Candidate { row, urgency });
                }
            }

            candidates.sort_by_key(|candidate| {
                let lag = group.partitions[candidate.row.partition].lag;
                (candidate.urgency, Reverse(lag))
            });
            require_backlog_ages(group, &mut candidates);
            ranked.extend(candidates.into_iter().enumerate());
        }

        ranked.sort_by_key(|(rank_in_group, candidate)| {
            let is_optional = candidate.urgency != Urgency::Required;
            (is_optional, *rank_in_group, candidate.urgency)
        });
        ranked.into_iter().map(|(_, candidate)| candidate).collect()
    }

    /// How much a row needs a search for its next record. `None` if it needs none.
    fn urgency(
        &self,
        group: &Group,
        row: &PartitionLag,
        report: &Report,
        may_have_transactions: bool,
    ) -> Option<Urgency> {
        // The lag includes deleted offsets, so only a lag above those leaves a record to search for.
        let has_unread_offsets = row.lag > group.lost_in(row);
        let has_never_committed = group.findings.causes.get(&row.partition) == Some(&Cause::NeverCommitted);
        if !has_unread_offsets && !has_never_committed {
            return None;
        }

        // For a healthy row, an estimated age is enough, unless its lag is 1 and so may be just a transaction marker.
        let is_estimate_enough = row.verdict == Verdict::Ok && row.lag_ms.is_some() && row.lag != Some(1);
        let is_record_known = self
            .known_unread(&group.name, row, report)
            .is_some_and(|unread| unread.is_record);
        if is_record_known || is_estimate_enough {
            return None;
        }

        let thresholds = [&self.policy.max_lag_ms, &self.policy.allowed_lag_ms];
        let has_threshold = thresholds.iter().any(|threshold| threshold.of(&group.name).is_some());
        let may_be_marker = may_have_transactions && row.lag == Some(1);
        let may_be_stuck = row.member.is_some() && row.verdict >= Verdict::Err;

        if has_threshold || may_be_marker || (may_be_stuck && may_have_transactions) {
            Some(Urgency::Required)
        } else if row.verdict != Verdict::Ok {
            Some(Urgency::InTrouble)
        } else {
            Some(Urgency::OnlyForAge)
        }
    }
}

/// Returns the end offset that a partition had at `time_ms`, if the lookup by timestamp has found it.
fn looked_up_end(earlier: &EarlierEnds, partition: &TopicPartition, time_ms: i64, present_end: i64) -> Option<i64> {
    let next_record = earlier.get(&(partition.clone(), time_ms))?;
    // If no record has arrived since that time, the end was where it is now.
    Some(next_record.unwrap_or(present_end))
}

/// Adds the times at which a row needs the end offset of its partition, unless `ends` has it from earlier rounds.
fn add_unknown_times(times: &mut BTreeSet<i64>, row: &PartitionLag, commits: &[Commit], ends: &Ends, now_ms: i64) {
    let recent_ms = now_ms - RECENT_MS;
    // The oldest known end stands in for the one at `recent_ms` if it is nearly as old.
    let covers_recent = ends
        .oldest()
        .is_some_and(|(time_ms, _)| time_ms <= now_ms - RECENT_MS * 4 / 5);
    let is_known = |time_ms: i64| ends.at(time_ms).is_some() || (covers_recent && time_ms == recent_ms);

    // The lag of a commit needs the end at its time.
    for commit in commits {
        if commit.lag.is_none() && !is_known(commit.time_ms) {
            times.insert(commit.time_ms);
        }
    }

    // A recent end shows whether a member that does not commit is merely idle.
    if row.member.is_some() && !is_known(recent_ms) {
        times.insert(recent_ms);
    }
}

/// A ListOffsets request takes only one timestamp per partition. So the first request gets the latest time of each
/// partition, the second request the one before, and so on.
fn spread_over_requests(times: BTreeMap<&TopicPartition, BTreeSet<i64>>) -> Vec<Vec<(TopicPartition, i64)>> {
    let mut requests = Vec::<Vec<(TopicPartition, i64)>>::new();

    for (partition, times) in times {
        requests.resize_with(requests.len().max(times.len()), Vec::new);
        for (request, time_ms) in requests.iter_mut().zip(times.into_iter().rev()) {
            request.push((partition.clone(), time_ms));
        }
    }
    requests
}

/// Keeps at most [`MAX_READS_FOR_AGE`] of the rows whose verdict is OK, whatever their urgency, and all other rows.
fn limit_reads_for_age(candidates: &mut Vec<Candidate<'_>>, groups: &[Group]) {
    let mut reads_for_age = 0;

    candidates.retain(|Candidate { row, .. }| {
        if groups[row.group].partitions[row.partition].verdict != Verdict::Ok {
            return true;
        }
        reads_for_age += 1;
        reads_for_age <= MAX_READS_FOR_AGE
    });
}

/// A member that does not advance in one partition may just be busy with an older backlog in another. Deciding that
/// takes the age of the backlog. So for each such member, the search in one partition in which it advances becomes
/// required. That is the first such partition in `candidates`, which is sorted by urgency, and then by descending lag.
fn require_backlog_ages(group: &Group, candidates: &mut [Candidate<'_>]) {
    let stuck_rows = group.partitions.iter().filter(|row| row.verdict > Verdict::Err);
    let mut stuck_members: BTreeSet<usize> = stuck_rows.filter_map(|row| row.member).collect();

    for candidate in candidates {
        let row = &group.partitions[candidate.row.partition];
        let Some(member) = row.member else { continue };
        let has_advanced = row.commits.windows(2).any(|pair| pair[0].offset < pair[1].offset);

        if row.verdict < Verdict::Err && has_advanced && stuck_members.remove(&member) {
            candidate.urgency = Urgency::Required;
        }
    }
}
