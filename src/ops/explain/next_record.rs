//! Finds what lies ahead of a group where it does not move: a record, a damaged batch or an open transaction.

use std::collections::BTreeMap;

use kt_client::admin::{Admin, Ahead, IsolationLevel, ListTransactionsOptions, OffsetSpec};
use kt_client::consumer::is_corrupt;

use crate::findings::group::{Evidence, Next, Progress};
use crate::lag::{self, Report};

pub(super) async fn look_ahead(admin: &Admin, report: &Report, evidence: &mut Evidence<'_>) {
    let still: Vec<_> = evidence
        .partitions
        .iter_mut()
        .filter(|progress| !progress.is_ignored && progress.stands_still())
        .collect();
    let positions: Vec<_> = still
        .iter()
        .map(|progress| (progress.row.partition.clone(), progress.position()))
        .collect();
    let latest: Vec<_> = positions
        .iter()
        .map(|(partition, _)| (partition.clone(), OffsetSpec::Latest))
        .collect();

    let stable_ends = admin.list_offsets(&latest, IsolationLevel::ReadCommitted).await;
    let ahead = admin.look_ahead(&positions, IsolationLevel::ReadCommitted).await;

    for ((progress, (partition, stable_end)), (_, ahead)) in still.into_iter().zip(stable_ends).zip(ahead) {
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
        let may_be_marker = ahead.is_err() && progress.row.lag == Some(1) && !evidence.group.findings.has_no_markers;
        let (next, is_at_stable_end) = match ahead {
            Ok(Ahead::Record { offset, .. } | Ahead::Nothing { until: offset } | Ahead::Unseen { from: offset }) => {
                (offset.max(committed), offset >= stable_end)
            }
            // Without the Read permission, allow for the marker of the previous transaction.
            Err(_) => (committed, committed + 1 >= stable_end),
        };

        // A group that is beyond the last stable offset reads uncommitted records.
        let has_transaction = Some(stable_end) < report.partition(&partition).and_then(|log| log.end);
        progress.next = Some(if has_transaction && is_at_stable_end && committed <= stable_end {
            Next::OpenTransaction {
                offset: stable_end,
                transactional_id: None,
            }
        } else if may_be_marker {
            evidence.observation.gaps.push(format!(
                "the last offset of {partition} cannot be read; it may be a record or a transaction marker"
            ));
            continue;
        } else {
            Next::Record(next)
        });
    }

    name_transactions(admin, &mut evidence.partitions).await;
}

/// A transaction stays without a name if its coordinator has forgotten it, or if the user lacks a permission.
async fn name_transactions(admin: &Admin, partitions: &mut [Progress<'_>]) {
    let mut blocked = Vec::new();
    let mut names = Vec::new();
    for progress in partitions {
        if let Some(Next::OpenTransaction { transactional_id, .. }) = &mut progress.next {
            blocked.push(progress.row.partition.clone());
            names.push(transactional_id);
        }
    }
    if blocked.is_empty() {
        return;
    }

    let ongoing = ListTransactionsOptions {
        states: vec!["Ongoing".to_owned()],
        ..ListTransactionsOptions::default()
    };
    let (producers, listed) = tokio::join!(
        admin.describe_producers(&blocked, None),
        admin.list_transactions(&ongoing)
    );
    let ids: BTreeMap<i64, String> = listed
        .unwrap_or_default()
        .into_iter()
        .flat_map(|(_, of_broker)| of_broker.unwrap_or_default())
        .map(|transaction| (transaction.producer_id, transaction.transactional_id))
        .collect();

    for (name, (_, producers)) in names.into_iter().zip(producers) {
        let open = producers
            .iter()
            .flatten()
            .filter(|producer| producer.current_transaction_start_offset.is_some());
        let oldest = open.min_by_key(|producer| producer.current_transaction_start_offset);
        *name = oldest.and_then(|producer| ids.get(&producer.producer_id).cloned());
    }
}
