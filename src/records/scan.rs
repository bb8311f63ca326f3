//! Reads the records that pass a selection in the order in which they arrive. Exports and live views of a topic use
//! this.

use std::ops::ControlFlow;

use kt_client::ApiError;
use kt_client::admin::OffsetSpec;
use kt_formats::boxed;

use super::{Chunk, Gap, Partitions, Received, Record, Selection, SelectionError, Span, Times};

/// Returns the offsets of each partition that exist now and may have records within `times`. Each span has an end. The
/// gaps name the partitions whose leaders did not respond.
///
/// # Errors
/// A leader refuses the request.
#[boxed]
pub async fn extents(partitions: &mut Partitions, times: Times) -> Result<(Vec<Span>, Vec<Gap>), ApiError> {
    let ends = partitions.offsets(OffsetSpec::Latest).await?;
    let first = times
        .from
        .filter(|ms| *ms > 0)
        .map_or(OffsetSpec::Earliest, OffsetSpec::Timestamp);
    let starts = partitions.offsets(first).await?;

    let mut spans = Vec::new();
    for partition in &partitions.included {
        let start = starts[partition];
        let end = ends[partition];

        spans.push(Span {
            partition: partition.clone(),
            // A start of -1 means that no record is as new as the requested time.
            start: if start < 0 { end } else { start.min(end) },
            end: Some(end),
        });
    }
    Ok((spans, partitions.take_gaps()))
}

/// Calls `each` for the records within `times` that pass the selection, until it breaks. It gets the raw and the
/// decoded record.
///
/// # Errors
/// A batch is corrupt, a record cannot be decoded, or a filter gives up.
pub fn matches(
    chunk: &Chunk,
    (selection, times): (&Selection, Times),
    each: &mut dyn FnMut(&Record<'_>, &Received<'_>) -> ControlFlow<()>,
) -> Result<(), ApiError> {
    let mut failure = None;
    chunk.visit(&mut |raw| {
        // As in Kafka's protocol, -1 stands for a record without a timestamp.
        let timestamp_ms = raw.received.timestamp.ms().unwrap_or(-1);
        if !times.contains(timestamp_ms) {
            return ControlFlow::Continue(());
        }

        // The selection calls the closure only for a record that passes. After any other, the scan continues.
        let mut flow = ControlFlow::Continue(());
        match selection.apply(&raw.received, &mut |decoded| flow = each(raw, decoded)) {
            Ok(()) => flow,
            Err(SelectionError::Undecodable(why) | SelectionError::Undecided(why)) => {
                failure = Some(why);
                ControlFlow::Break(())
            }
        }
    })?;

    failure.map_or(Ok(()), |why| Err(ApiError::kafka(why)))
}
