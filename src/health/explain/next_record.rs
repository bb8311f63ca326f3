//! Finds out what is at the offset where a group stands still: a record, a corrupt batch or an open transaction.
//!
//! `kt groups explain` calls it after it has watched the group. A partition "stands still" if records are waiting in it
//! and its committed offset does not advance. The "stable end" of a partition is its last stable offset, where its
//! oldest open transaction begins. Without such a transaction, it is the end of the log.

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, Ahead, IsolationLevel, Items, OffsetSpec};
use kt_client::consumer::is_corrupt;
use kt_common::survey;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use crate::findings::group::{Evidence, Next, OtherCause, Progress};
use crate::lag::Report;
use crate::status::transactions::{Blocker, blockers};

/// Sets `Progress::next` for each partition in which the group stands still. A lookup that fails is added to the
/// observation's `failed_checks`.
pub(super) async fn look_ahead(admin: &Admin, report: &Report, evidence: &mut Evidence<'_>) {
    let standing: Vec<_> = evidence
        .partitions
        .iter_mut()
        .filter(|progress| !progress.is_ignored && progress.stands_still())
        .collect();
    let positions: Vec<_> = standing
        .iter()
        .map(|progress| (progress.row.partition.clone(), progress.position()))
        .collect();
    let latest: Vec<_> = positions
        .iter()
        .map(|(partition, _)| (partition.clone(), OffsetSpec::Latest))
        .collect();

    let stable_ends = admin.list_offsets(&latest, IsolationLevel::ReadCommitted).await;
    let fetches = admin.look_ahead(&positions, IsolationLevel::ReadCommitted).await;
    evidence.observation.other_causes.extend(fetch_failures(&fetches));

    // Both results are in the order of `standing`.
    let results = stable_ends.into_iter().zip(fetches);
    for (progress, (listed, (_, fetched))) in standing.into_iter().zip(results) {
        let (partition, stable_end) = listed;
        let stable_end = match stable_end {
            Ok(found) => found.offset,
            Err(e) => {
                evidence.observation.failed_checks.push(format!(
                    "cannot check for open transactions in {partition}: {}",
                    survey::why(&e)
                ));
                continue;
            }
        };

        let log = LogState {
            stable_end,
            end: report.partition(&partition).and_then(|log| log.end),
            may_have_markers: !evidence.group.findings.has_no_markers,
        };
        match classify_next(progress, &fetched, &log) {
            Some(next) => progress.next = Some(next),
            None => evidence.observation.failed_checks.push(format!(
                "the last offset of {partition} cannot be read; it may be a record or a transaction marker"
            )),
        }
    }

    describe_transactions(admin, &mut evidence.partitions).await;
}

/// What is known about the log of one partition.
struct LogState {
    stable_end: i64,
    end: Option<i64>,
    /// Whether any offset may be a transaction marker instead of a record.
    may_have_markers: bool,
}

/// Decides what the group would read next. `fetched` is the result of searching for the first record at or after the
/// group's position. Returns `None` if the only unread offset cannot be fetched, and may be a transaction marker.
fn classify_next(progress: &Progress<'_>, fetched: &Result<Ahead, ApiError>, log: &LogState) -> Option<Next> {
    let position = progress.position();

    let (next_offset, is_at_stable_end) = match fetched {
        Err(e) if is_corrupt(e) => return Some(Next::CorruptBatch(e.text().to_owned())),
        // In each of these cases, there is no record between the position and `offset`.
        Ok(Ahead::Record { offset, .. } | Ahead::Nothing { until: offset } | Ahead::Unseen { from: offset }) => {
            (position.max(*offset), *offset >= log.stable_end)
        }
        // The fetch has failed, for example for lack of the Read permission. One offset before the stable end counts as
        // being there, because that offset may be the marker of the previous transaction.
        Err(_) => (position, position + 1 >= log.stable_end),
    };

    // A group that has committed beyond the stable end reads uncommitted records, so no transaction blocks it.
    let reads_uncommitted = position > log.stable_end;
    let has_open_transaction = log.end.is_some_and(|end| log.stable_end < end);
    if has_open_transaction && is_at_stable_end && !reads_uncommitted {
        return Some(Next::OpenTransaction {
            offset: log.stable_end,
            blocker: Blocker::default(),
        });
    }

    let may_be_marker = fetched.is_err() && progress.row.lag == Some(1) && log.may_have_markers;
    if may_be_marker {
        return None;
    }
    Some(Next::Record(next_offset))
}

/// Looks up the transactional id and the start time of each transaction that blocks the group.
async fn describe_transactions(admin: &Admin, partitions: &mut [Progress<'_>]) {
    let blocked: Vec<_> = partitions
        .iter()
        .filter(|progress| matches!(progress.next, Some(Next::OpenTransaction { .. })))
        .map(|progress| progress.row.partition.clone())
        .collect();
    let mut found = blockers(admin, &blocked).await;

    for progress in partitions {
        if let Some(Next::OpenTransaction { blocker, .. }) = &mut progress.next {
            *blocker = found.remove(&progress.row.partition).unwrap_or_default();
        }
    }
}

/// One cause for each reason why batches could not be fetched.
fn fetch_failures(fetches: &Items<TopicPartition, Ahead>) -> Vec<OtherCause> {
    let mut by_reason = BTreeMap::<String, Vec<TopicPartition>>::new();

    for (partition, outcome) in fetches {
        match outcome {
            // These errors are reported as findings of their own.
            Err(e) if is_corrupt(e) || e.code == ErrorCode::OFFSET_OUT_OF_RANGE => {}
            Err(e) => by_reason.entry(survey::why(e)).or_default().push(partition.clone()),
            Ok(_) => {}
        }
    }

    let causes = by_reason
        .into_iter()
        .map(|(why, partitions)| OtherCause::UnreadBatches { partitions, why });
    causes.collect()
}
