//! Finds out which in-flight batches of an interrupted copy have reached the target.
//!
//! A copy keeps a local file, the ledger, in which it records the producer id and the sequence number of each batch
//! before sending it. So before the next run resumes, it can recognize those batches among the records that the target
//! has gained since the last acknowledgement, and need not send them again.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};
use kt_formats::TopicPartition;
use kt_formats::record::Batch;
use kt_records::{Cause, Gap, Span};

use super::ledger::{Entry, Ledger, NO_PRODUCER, PartitionKey};
use crate::error::{Result, refused};
use crate::options::Options;
use crate::transfer::source::{Cluster, FetchedBatches, Step};

/// A partition of the target: its key in the ledger, and its current end offset.
pub(super) struct TargetEnd {
    pub key: PartitionKey,
    pub end_offset: i64,
}

/// Searches the partitions in `ends` for batches that were in flight, and records those that it finds in the ledger.
pub(super) async fn recover(
    target: &Cluster,
    ledger: &mut Ledger,
    ends: &HashMap<TopicPartition, TargetEnd>,
    options: &Options,
) -> Result {
    // A closed ledger has no batches in flight.
    if ledger.state.is_closed {
        return Ok(());
    }

    let spans = spans_to_search(ledger, ends, options)?;
    let mut stream = target.read(spans, &[], None, "read_uncommitted")?;
    loop {
        match stream.next().await? {
            Step::FetchedBatches(fetched) => {
                let key = ends[&fetched.partition].key;
                confirm_batches(ledger, key, &fetched)?;
            }
            // A batch that retention has deleted is sent again, and is then still there only once.
            Step::Missing(Gap::Offsets {
                cause: Cause::Deleted, ..
            }) => {}
            Step::Missing(gap) => return Err(refused(format!("cannot determine what the last run has copied: {gap}"))),
            Step::Changed(_) | Step::Damaged(_) => {}
            Step::End => return Ok(()),
        }
    }
}

/// Returns the offsets that the target has gained since the last acknowledged batch. Refuses the partitions in
/// which the batches cannot be recognized, because they had no producer id.
fn spans_to_search(ledger: &Ledger, ends: &HashMap<TopicPartition, TargetEnd>, options: &Options) -> Result<Vec<Span>> {
    let mut spans = Vec::new();
    let mut unrecognizable = Vec::new();

    for (partition, TargetEnd { key, end_offset }) in ends {
        let Some(position) = ledger.state.positions.get(key) else {
            continue;
        };
        if position.target_next >= *end_offset {
            // The target has gained nothing, so no batch that was in flight has arrived.
            continue;
        }

        if position.producer != NO_PRODUCER {
            spans.push(Span {
                partition: partition.clone(),
                start: position.target_next,
                end: Some(*end_offset),
            });
        } else if !position.unconfirmed.is_empty() {
            unrecognizable.push(partition);
        }
    }

    if !unrecognizable.is_empty() {
        unrecognizable.sort();
        let partitions = kt_client::wording::list("partition", &unrecognizable);
        options.permit(Harm::new(
            HarmId::DUPLICATE_RECORDS,
            format!(
                "the last run had enable.idempotence=false, so its last records in {partitions} may be copied twice"
            ),
            "delete the topic in the target, and copy it again without that property",
        ))?;
    }

    spans.sort_by(|a, b| a.partition.cmp(&b.partition));
    Ok(spans)
}

/// Records the arrival of each batch in `fetched` that has the ledger's producer id.
fn confirm_batches(ledger: &mut Ledger, key: PartitionKey, fetched: &FetchedBatches) -> Result {
    let (producer_id, _) = ledger.state.positions[&key].producer;
    let headers = fetched
        .batches
        .iter()
        .filter_map(|bytes| Some(Batch::parse(bytes).ok()??.header));

    for header in headers.filter(|header| header.producer_id == producer_id) {
        let position = &ledger.state.positions[&key];
        let records = i64::from(header.last_offset_delta) + 1;

        // The batch must be the next one that the ledger has recorded as sent.
        let is_expected = position.find_sent(records).is_some() && header.base_sequence == position.sequence;
        if !is_expected {
            let partition = &fetched.partition;
            let offset = header.base_offset;
            return Err(refused(format!(
                "from offset {offset} on, partition {partition} of the target has records of this copy that are \
                 missing from the ledger; delete the topic there, and run the copy again"
            )));
        }
        ledger.append(Entry::Acknowledged(key, records, header.base_offset))?;
    }
    Ok(())
}
