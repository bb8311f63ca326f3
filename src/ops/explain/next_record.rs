//! Finds out what is at the offset where a group stands still: a record, a corrupt batch or an open transaction.

use std::collections::BTreeMap;

use kt_client::admin::{Admin, Ahead, IsolationLevel, Items, OffsetSpec};
use kt_client::consumer::is_corrupt;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use crate::findings::group::{Evidence, Next, OtherCause, Progress};
use crate::lag::{self, Report};
use crate::status::transactions::{Blocker, blockers};

/// Sets `Progress::next` for each partition in which the group stands still. A lookup that fails is added to the
/// observation's `gaps`, which list what could not be checked.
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

    // A partition's stable end is its last stable offset, where its oldest open transaction begins. Without such a
    // transaction, it is the end of the log.
    let stable_ends = admin.list_offsets(&latest, IsolationLevel::ReadCommitted).await;
    let ahead = admin.look_ahead(&positions, IsolationLevel::ReadCommitted).await;
    evidence.observation.other_causes.extend(unread_batches(&ahead));

    for ((progress, (partition, stable_end)), (_, ahead)) in standing.into_iter().zip(stable_ends).zip(ahead) {
        let stable_end = match stable_end {
            Ok(found) => found.offset,
            Err(e) => {
                evidence.observation.gaps.push(format!(
                    "cannot check for open transactions in {partition}: {}",
                    lag::why(&e)
                ));
                continue;
            }
        };

        if let Err(e) = &ahead
            && is_corrupt(e)
        {
            progress.next = Some(Next::CorruptBatch(e.text().to_owned()));
            continue;
        }

        let committed = progress.position();

        // If the last offset cannot be fetched, a lag of 1 may be only a transaction marker, which no consumer reads.
        let may_be_marker = ahead.is_err() && progress.row.lag == Some(1) && !evidence.group.findings.has_no_markers;
        let (next, is_at_stable_end) = match ahead {
            // In each of these cases, there is no record between the committed offset and `offset`.
            Ok(Ahead::Record { offset, .. } | Ahead::Nothing { until: offset } | Ahead::Unseen { from: offset }) => {
                (offset.max(committed), offset >= stable_end)
            }
            // The fetch has failed, for example for lack of the Read permission. One offset before the stable end
            // counts as being there, because that offset may be the marker of the previous transaction.
            Err(_) => (committed, committed + 1 >= stable_end),
        };

        let log_end = report.partition(&partition).and_then(|log| log.end);
        let has_transaction = log_end.is_some_and(|end| stable_end < end);

        // A group that has committed beyond the last stable offset reads uncommitted records, so no transaction blocks
        // it.
        if has_transaction && is_at_stable_end && committed <= stable_end {
            progress.next = Some(Next::OpenTransaction {
                offset: stable_end,
                blocker: Blocker::default(),
            });
        } else if may_be_marker {
            evidence.observation.gaps.push(format!(
                "the last offset of {partition} cannot be read; it may be a record or a transaction marker"
            ));
        } else {
            progress.next = Some(Next::Record(next));
        }
    }

    describe_transactions(admin, &mut evidence.partitions).await;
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
fn unread_batches(ahead: &Items<TopicPartition, Ahead>) -> Vec<OtherCause> {
    let mut by_reason = BTreeMap::<String, Vec<TopicPartition>>::new();

    for (partition, outcome) in ahead {
        match outcome {
            // These errors are reported as findings of their own.
            Err(e) if is_corrupt(e) || e.code == ErrorCode::OFFSET_OUT_OF_RANGE => {}
            Err(e) => by_reason.entry(lag::why(e)).or_default().push(partition.clone()),
            Ok(_) => {}
        }
    }

    let causes = by_reason
        .into_iter()
        .map(|(why, partitions)| OtherCause::UnreadBatches { partitions, why });
    causes.collect()
}
