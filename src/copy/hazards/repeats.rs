//! Notices a copy whose ledger is missing or outdated, as on another machine. It would write its records a second time.

use std::collections::HashSet;

use super::{Hazard, Overlap};
use crate::compare::digests::Log;
use crate::error::{Error, Result, refused};
use crate::options::{Order, Start};
use crate::planning::look_ahead::SAMPLE;

/// So many partitions of each topic are sampled.
const PARTITIONS: usize = 3;

pub(super) async fn check(order: &Order, overlaps: &[Overlap<'_>]) -> Result<Vec<Hazard>> {
    let mut hazards = Vec::new();
    if order.options.restarts || order.sequel.is_some() {
        return Ok(hazards);
    }

    for of_topic in overlaps.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        if has_common_record(of_topic).await? {
            hazards.push(Hazard::Repeats(
                order.options.names[of_topic[0].partition.topic].clone(),
            ));
        }
    }

    // Ranges such as `--last 1h` may overlap on purpose.
    match (hazards.first(), order.options.start) {
        (Some(hazard), Start::First) => Err(refused(format!(
            "{hazard}; run it with the journal directory of the earlier run (KT_JOURNAL), start later with --from-time, or \
             copy everything again with --restart"
        ))),
        _ => Ok(hazards),
    }
}

async fn has_common_record(partitions: &[Overlap<'_>]) -> Result<bool> {
    for overlap in partitions.iter().take(PARTITIONS) {
        match compare_samples(overlap).await {
            // Whoever may write to a target need not be allowed to read it.
            Err(Error::Kafka(e)) if e.is_authorization() => break,
            Ok(false) => {}
            result => return result,
        }
    }
    Ok(false)
}

/// Either side may have deleted its oldest records, so the samples begin at the later of their first timestamps.
async fn compare_samples(overlap: &Overlap<'_>) -> Result<bool> {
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

/// The timestamps and hashes of the first records from a time on.
async fn sample(log: &Log<'_>, from_ms: i64, counts: impl Fn(i64) -> bool) -> Result<HashSet<(i64, u64)>> {
    let mut range = log.range.clone();
    let topic = std::slice::from_ref(&log.topics[range.partition.topic]);
    let starts = log
        .source
        .starts(topic, Start::Time(from_ms), &Default::default())
        .await?;
    range.offsets.start = range
        .offsets
        .start
        .max(starts.get(&range.partition.named(log.topics)).copied().unwrap_or(0));

    let mut digests = Log { range, ..*log }.open_tolerantly()?;
    let mut sample = HashSet::new();
    let mut left = SAMPLE;

    while left > 0
        && let Some(digest) = digests.next().await?
    {
        left -= i64::from(digest.timestamp >= from_ms);
        if digest.timestamp >= from_ms && counts(digest.offset) {
            sample.insert((digest.timestamp, digest.content));
        }
    }
    Ok(sample)
}
