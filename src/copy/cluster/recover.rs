//! Finds out which batches of a copy that was cut short have arrived.

use std::collections::HashMap;

use kt_formats::TopicPartition;
use kt_formats::record::Batch;
use kt_ops::records::{Cause, Gap, Span};

use super::ledger::{Entry, Key, Ledger, NO_PRODUCER};
use crate::error::{Result, refused};
use crate::transfer::source::{Cluster, Step};

/// Looks for the ledger's producers in what the target has gained. `ends` are those of the target.
pub(super) async fn recover(
    target: &Cluster,
    ledger: &mut Ledger,
    ends: &HashMap<TopicPartition, (Key, i64)>,
    tell: &dyn Fn(&str),
) -> Result {
    if ledger.state.is_closed {
        return Ok(());
    }
    let (mut spans, mut unknown) = (Vec::new(), Vec::new());
    for (partition, (key, end)) in ends {
        match ledger.state.positions.get(key).filter(|at| at.target_next < *end) {
            Some(at) if at.producer != NO_PRODUCER => spans.push(Span {
                partition: partition.clone(),
                start: at.target_next,
                end: Some(*end),
            }),
            Some(at) if !at.unconfirmed.is_empty() => unknown.push(partition),
            Some(_) | None => {}
        }
    }
    if !unknown.is_empty() {
        unknown.sort();
        let partitions = kt_client::wording::list("partition", &unknown);
        tell(&format!(
            "warning: the last run had enable.idempotence=false, so its last records in {partitions} may be copied twice"
        ));
    }
    spans.sort_by(|a, b| a.partition.cmp(&b.partition));
    let mut stream = target.read(spans, &[], None, "read_uncommitted")?;
    loop {
        let load = match stream.next().await? {
            Step::Load(load) => load,
            // A batch that is gone cannot be there twice.
            Step::Missing(Gap::Offsets {
                cause: Cause::Deleted, ..
            }) => continue,
            Step::Missing(gap) => return Err(refused(format!("cannot determine what the last run has copied: {gap}"))),
            Step::Changed(_) | Step::Damaged(_) => continue,
            Step::End => return Ok(()),
        };
        let (key, _) = ends[&load.partition];
        let (producer_id, _) = ledger.state.positions[&key].producer;
        let headers = load
            .batches
            .iter()
            .filter_map(|bytes| Some(Batch::parse(bytes).ok()??.header));
        for header in headers.filter(|header| header.producer_id == producer_id) {
            let (position, records) = (&ledger.state.positions[&key], i64::from(header.last_offset_delta) + 1);
            let is_known = position.find_sent(records).is_some();
            if !is_known || header.base_sequence != position.sequence {
                let (partition, offset) = (&load.partition, header.base_offset);
                return Err(refused(format!(
                    "from offset {offset} on, partition {partition} of the target has records of this copy that are missing from the ledger; \
                     delete the topic there, and run the copy again"
                )));
            }
            ledger.note(Entry::Arrived(key, records, header.base_offset))?;
        }
    }
}
