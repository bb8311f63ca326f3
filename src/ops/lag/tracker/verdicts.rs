//! Gathers what a verdict needs beside the commits: the ends at their times, and the oldest unread record.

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

/// How far back Burrow's end offsets reach. A consumer that was at the end then is idle, not stopped.
const RECENT_MS: i64 = 100_000;
/// How many records a monitor reads in a round only for their age.
const MAX_READS: usize = 1000;
const MAX_IN_FLIGHT: usize = 2000;

/// By partition and time. `None` if no record has come since.
pub(super) type EarlierEnds = HashMap<(TopicPartition, i64), Option<i64>>;

/// A partition of a group, by their places in the report.
struct Row {
    group: usize,
    partition: usize,
    told_lag: Option<i64>,
    least_end: Option<i64>,
}

impl Tracker {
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
        let judges = Vec::from_iter(groups.iter().map(judge));

        let mut rows = Vec::new();
        for (g, group) in groups.iter_mut().enumerate() {
            for (n, p) in group.partitions.iter_mut().enumerate() {
                // Its lag is not known, for a reason that is.
                if !group.findings.causes.contains_key(&p.partition) {
                    rows.push(Row {
                        group: g,
                        partition: n,
                        told_lag: p.lag,
                        least_end: self.add_lags_of_commits(&group.name, p, earlier_ends, report),
                    });
                }
            }
        }
        for row in &rows {
            self.rule(row, &mut groups[row.group], &judges[row.group], report);
        }

        for row in self.read_ahead(&rows, groups, report, may_have_transactions).await {
            self.rule(row, &mut groups[row.group], &judges[row.group], report);
        }

        for (group, judge) in groups.iter_mut().zip(&judges) {
            if let Some(cause) = judge.group(group) {
                group.findings.of_group = Some(cause);
            }

            group.findings.has_no_markers = !may_have_transactions;
            group.findings.lacks_next_record = self.is_quick_check && self.has_failed_search(group, report);

            let known = self.groups.entry(group.name.clone()).or_default();
            for row in &group.partitions {
                if let Some(window) = known.windows.get_mut(&row.partition) {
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
        }
    }

    /// What was found ahead of a row's offset, unless that has moved or been deleted since.
    pub(super) fn unread(&self, group: &str, p: &PartitionLag, report: &Report) -> Option<Unread> {
        let start = report.partition(&p.partition)?.start?;
        let unread = self.groups.get(group)?.windows.get(&p.partition)?.unread?;
        let is_left = unread.next >= start || !unread.is_record;
        ((unread.from..=unread.next).contains(&p.offset.max(0)) && is_left).then_some(unread)
    }

    fn rule(&self, row: &Row, group: &mut Group, judge: &Judge, report: &Report) {
        let p = &mut group.partitions[row.partition];
        let window = self
            .groups
            .get(&group.name)
            .and_then(|known| known.windows.get(&p.partition));
        let evidence = Evidence {
            bounds: report
                .partition(&p.partition)
                .and_then(|now| Some(now.start?..now.end?)),
            told_lag: row.told_lag,
            unread: self.unread(&group.name, p, report),
            has_search_timed_out: window.is_some_and(|window| window.has_search_timed_out),
            least_end: row.least_end,
            was_warned: window.is_some_and(|window| window.was_warned),
            ends: self.ends.get(&p.partition).filter(|_| self.options.is_monitor),
        };
        let ruling = judge.partition(p, &evidence);
        (p.lag, p.lag_ms, p.verdict) = (ruling.lag, ruling.lag_ms, ruling.verdict);
        match ruling.cause {
            Some(cause) => group.findings.causes.insert(p.partition.clone(), cause),
            None => group.findings.causes.remove(&p.partition),
        };
        if p.committed().is_none()
            && let Some(time_ms) = evidence.unread.and_then(|unread| unread.time_ms)
        {
            group
                .findings
                .first_record_times_ms
                .insert(p.partition.clone(), time_ms);
        }
        if ruling.lost > 0 {
            group.findings.lost.insert(p.partition.clone(), ruling.lost);
        }
    }

    /// The ends of lagging partitions at times before the first round, by the timestamps of their records.
    pub(super) async fn earlier_ends(&self, groups: &[Group], report: &Report) -> EarlierEnds {
        let now_ms = report.time_ms;
        let mut times = BTreeMap::<&TopicPartition, BTreeSet<i64>>::new();

        for group in groups {
            let allowed_lag = self.allowed_lag(group);

            for p in &group.partitions {
                let end = report.partition(&p.partition).and_then(|partition| partition.end);
                let lag = end.zip(p.committed()).map(|(end, offset)| end - offset);
                let ends = match self.ends.get(&p.partition) {
                    Some(ends) if lag > Some(allowed_lag) => ends,
                    _ => continue,
                };
                let commits = &self.groups[&group.name].windows[&p.partition].commits;

                // A quick check looks only for stalls and stops. Other verdicts would take a request for each commit.
                let may_be_stalled = commits.len() > 1 && commits.iter().all(|commit| commit.offset == p.offset);
                let commits = match self.is_quick_check {
                    false => &commits[..],
                    // At one offset, the first commit had the least lag.
                    true if may_be_stalled => &commits[..1],
                    true => &[],
                };

                let unknown = commits.iter().filter(|commit| commit.lag.is_none());
                let wanted = unknown
                    .map(|commit| commit.time_ms)
                    .chain(p.member.map(|_| now_ms - RECENT_MS));
                let is_full = ends
                    .oldest()
                    .is_some_and(|(time_ms, _)| time_ms <= now_ms - RECENT_MS * 4 / 5);
                let is_needed =
                    |time_ms: &i64| ends.at(*time_ms).is_none() && !(is_full && *time_ms == now_ms - RECENT_MS);
                times.entry(&p.partition).or_default().extend(wanted.filter(is_needed));
            }
        }

        let in_flight = (LOOKUPS_AT_ONCE / times.len().max(1)).clamp(1, MAX_IN_FLIGHT);

        // A request takes one time for each partition.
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

    async fn ends_at(&self, times: Vec<(TopicPartition, i64)>) -> EarlierEnds {
        let lookup = |(partition, time_ms): &(TopicPartition, i64)| {
            (
                partition.clone(),
                OffsetSpec::Timestamp(time_ms.saturating_add(1).max(0)),
            )
        };
        let lookups: Vec<_> = times.iter().map(lookup).collect();
        let answers = self.admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
        let answered_ms = chrono::Utc::now().timestamp_millis();

        let mut found = EarlierEnds::new();
        for (key, (_, answer)) in times.into_iter().zip(answers) {
            found.extend(match answer {
                Ok(none) if none.offset < 0 => Some((key, None)),
                Ok(first) if is_plausible(first.timestamp, answered_ms) => Some((key, Some(first.offset))),
                // A record from the future is found for every time, however early it came.
                _ => None,
            });
        }
        found
    }

    /// Gives a row its commits, each with the lag at its time if that is known. Returns the least of the recent ends.
    fn add_lags_of_commits(
        &mut self,
        group: &str,
        p: &mut PartitionLag,
        earlier: &EarlierEnds,
        report: &Report,
    ) -> Option<i64> {
        let window = self.groups.get_mut(group)?.windows.get_mut(&p.partition)?;
        let end = report.partition(&p.partition).and_then(|partition| partition.end);
        let Some((end, ends)) = end.zip(self.ends.get(&p.partition)) else {
            p.commits = window.commits.clone();
            return None;
        };
        let by_timestamps = |time_ms| Some(earlier.get(&(p.partition.clone(), time_ms))?.unwrap_or(end));
        for n in 0..window.commits.len() {
            let commit = window.commits[n];
            if commit.lag.is_some() {
                continue;
            }
            // An end before the offset that was committed then shows that timestamps are wrong.
            let estimate = || by_timestamps(commit.time_ms).filter(|then| *then >= commit.offset);
            // A commit at the present end had no lag, whenever it was made.
            let at_end = (commit.offset >= end).then_some(commit.offset);
            if let Some(then) = ends.at(commit.time_ms).or_else(estimate).or(at_end) {
                Arc::make_mut(&mut window.commits)[n].lag = Some((then - commit.offset).max(0));
            }
        }
        let recent = p.member.and_then(|_| by_timestamps(report.time_ms - RECENT_MS));
        p.commits = window.commits.clone();
        ends.oldest().map(|(_, end)| end).into_iter().chain(recent).min()
    }

    /// Looks for the oldest unread record where it decides a verdict, or where its age is not known. Returns those rows.
    async fn read_ahead<'r>(
        &mut self,
        rows: &'r [Row],
        groups: &mut [Group],
        report: &Report,
        may_have_transactions: bool,
    ) -> Vec<&'r Row> {
        let mut ranked = Vec::new();
        for of_group in rows.chunk_by(|a, b| a.group == b.group) {
            let group = &groups[of_group[0].group];
            let mut open: Vec<_> = of_group
                .iter()
                .filter_map(|row| {
                    Some((
                        self.urgency(group, &group.partitions[row.partition], report, may_have_transactions)?,
                        row,
                    ))
                })
                .collect();

            open.sort_by_key(|(urgency, row)| (*urgency, Reverse(group.partitions[row.partition].lag)));
            require_backlog_ages(group, &mut open);
            ranked.extend(open.into_iter().enumerate());
        }

        // The worst partition of each group comes before the second worst of any.
        ranked.sort_by_key(|(rank, (urgency, _))| (*urgency != Urgency::Required, *rank, *urgency));
        let mut open: Vec<(Urgency, &Row)> = ranked.into_iter().map(|(_, entry)| entry).collect();
        if self.options.is_monitor {
            let mut reads = 0;
            open.retain(|(_, row)| {
                let is_only_for_age = groups[row.group].partitions[row.partition].verdict == Verdict::Ok;
                reads += usize::from(is_only_for_age);
                !is_only_for_age || reads <= MAX_READS
            });
        }

        let searches: Vec<_> = open
            .iter()
            .map(|(_, row)| self.search_for(&groups[row.group], &groups[row.group].partitions[row.partition], report))
            .collect();
        let required = open.partition_point(|(urgency, _)| *urgency == Urgency::Required);
        let outcome = unread::run(&self.admin, &searches, required, self.options.limit).await;

        for (_, row) in &open[outcome.affordable..] {
            let group = &mut groups[row.group];
            group
                .findings
                .skipped_ages
                .insert(group.partitions[row.partition].partition.clone());
        }

        self.note_unread(searches, &outcome.found);
        open.into_iter().map(|(_, row)| row).collect()
    }

    /// `None` if the row needs no search.
    fn urgency(
        &self,
        group: &Group,
        row: &PartitionLag,
        report: &Report,
        may_have_transactions: bool,
    ) -> Option<Urgency> {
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

/// Whether a member is stuck in one partition depends on the age of the backlog that it works on in another. So the
/// largest backlog of each member that stands still somewhere is read, whatever the budget. `open` is sorted by lag.
fn require_backlog_ages(group: &Group, open: &mut [(Urgency, &Row)]) {
    let standing = group.partitions.iter().filter(|row| row.verdict > Verdict::Err);
    let mut members: BTreeSet<usize> = standing.filter_map(|row| row.member).collect();

    for (urgency, row) in open {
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
    InTrouble,
    OnlyForAge,
}
