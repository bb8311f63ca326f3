//! Reads the records that pass a selection, as they arrive: for exports, and to follow a topic.

use std::ops::ControlFlow;

use kt_client::ApiError;
use kt_client::admin::OffsetSpec;
use kt_formats::boxed;

use super::{Chunk, Gap, Partitions, Received, Record, Selection, SelectionError, Span, Times};

/// The offsets of each partition that exist now and may have records within `times`, and the partitions that did not
/// tell. Each span has an end.
///
/// # Errors
/// A leader refuses.
#[boxed]
pub async fn extents(partitions: &mut Partitions, times: Times) -> Result<(Vec<Span>, Vec<Gap>), ApiError> {
    let ends = partitions.offsets(OffsetSpec::Latest).await?;
    let first = times
        .from
        .filter(|ms| *ms > 0)
        .map_or(OffsetSpec::Earliest, OffsetSpec::Timestamp);
    let starts = partitions.offsets(first).await?;
    let spans = Vec::from_iter(partitions.all.iter().map(|partition| {
        let (start, end) = (starts[partition], ends[partition]);
        // -1 means that no record is that new.
        let start = if start < 0 { end } else { start.min(end) };
        Span {
            partition: partition.clone(),
            start,
            end: Some(end),
        }
    }));
    Ok((spans, partitions.take_gaps()))
}

/// Calls `each` with the records within `times` that pass, as they are and decoded, until it breaks.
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
        let mut flow = ControlFlow::Continue(());
        if times.contains(raw.received.timestamp.ms().unwrap_or(-1))
            && let Err(SelectionError::Undecodable(why) | SelectionError::Undecided(why)) =
                selection.apply(&raw.received, &mut |decoded| flow = each(raw, decoded))
        {
            failure = Some(why);
            return ControlFlow::Break(());
        }
        flow
    })?;
    failure.map_or(Ok(()), |why| Err(ApiError::kafka(why)))
}
