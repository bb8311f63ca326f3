//! Notices that a copy would write its records a second time, because its ledger, the local file that records what it
//! has copied, is missing or outdated. That happens when a copy is repeated on another machine, for example.
//!
//! The check compares samples: it looks for a record of the source among those records of the target that no known copy
//! has written. An `Overlap` is a partition that has such *foreign* records, and also records to copy.

use std::collections::HashSet;

use super::{Hazard, Overlap};
use crate::compare::digests::Log;
use crate::error::{Error, Result, refused};
use crate::options::{Options, Start};
use crate::planning::look_ahead::SAMPLE;

/// How many partitions of each topic are sampled.
const SAMPLED_PARTITIONS: usize = 3;

/// Returns a hazard for each topic that would get duplicates. For a copy from the beginning, that is an error instead.
pub(super) async fn check(options: &Options, overlaps: &[Overlap<'_>]) -> Result<Vec<Hazard>> {
    let mut hazards = Vec::new();
    // `--restart` copies records again on purpose. `handover` is set if this job takes over from another job, and
    // resumes exactly where that one stopped.
    if options.restarts || options.handover.is_some() {
        return Ok(hazards);
    }

    for topic_overlaps in overlaps.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        if has_common_record(topic_overlaps).await? {
            hazards.push(Hazard::Repeats(
                options.names[topic_overlaps[0].partition.topic].clone(),
            ));
        }
    }

    // Ranges such as `--last 1h` may overlap on purpose, so only a copy from the beginning is refused.
    if matches!(options.start, Start::First)
        && let Some(hazard) = hazards.first()
    {
        return Err(refused(format!(
            "{hazard}; run it with the journal directory of the earlier run (KT_JOURNAL), start later with \
             --from-time, or copy everything again with --restart"
        )));
    }
    Ok(hazards)
}

/// Whether any sampled partition of one topic has a record on both sides.
async fn has_common_record(partitions: &[Overlap<'_>]) -> Result<bool> {
    for overlap in partitions.iter().take(SAMPLED_PARTITIONS) {
        match samples_intersect(overlap).await {
            Ok(true) => return Ok(true),
            Ok(false) => {}
            // A user with Write permission on a target may lack Read permission. The copy then runs without this check.
            Err(Error::Kafka(e)) if e.is_authorization() => break,
            Err(e) => return Err(e),
        }
    }
    Ok(false)
}

/// Whether samples of both sides have a record in common. Either side may have deleted its oldest records, so the
/// samples begin at the later of their first timestamps.
async fn samples_intersect(overlap: &Overlap<'_>) -> Result<bool> {
    let mut from_ms = i64::MIN;
    for log in [&overlap.source, &overlap.target] {
        let Some(first) = log.open_tolerantly()?.next().await? else {
            return Ok(false);
        };
        from_ms = from_ms.max(first.timestamp);
    }

    let in_source = sample(&overlap.source, from_ms, |_| true).await?;
    let in_target = sample(&overlap.target, from_ms, |offset| overlap.foreign.contains(offset)).await?;
    Ok(!in_source.is_disjoint(&in_target))
}

/// Reads [`SAMPLE`] records from the time `from_ms` on. Returns the timestamps and hashes of those whose offset passes
/// `is_included`.
async fn sample(log: &Log<'_>, from_ms: i64, is_included: impl Fn(i64) -> bool) -> Result<HashSet<(i64, u64)>> {
    let mut range = log.range.clone();
    let topic = std::slice::from_ref(&log.topics[range.partition.topic]);
    let starts = log
        .source
        .starts(topic, Start::Time(from_ms), &Default::default())
        .await?;
    let start = starts.get(&range.partition.named(log.topics)).copied().unwrap_or(0);
    range.offsets.start = range.offsets.start.max(start);

    let mut digests = Log { range, ..*log }.open_tolerantly()?;
    let mut sample = HashSet::new();
    let mut remaining = SAMPLE;

    while remaining > 0
        && let Some(digest) = digests.next().await?
    {
        if digest.timestamp < from_ms {
            continue;
        }

        remaining -= 1;
        if is_included(digest.offset) {
            sample.insert((digest.timestamp, digest.content));
        }
    }
    Ok(sample)
}
