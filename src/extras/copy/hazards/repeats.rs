//! Notices that a copy would write its records a second time, because its ledger, the local file that records what it
//! has copied, is missing or outdated. That happens when a copy is repeated on another machine, for example.
//!
//! The check compares samples: it looks for a record of the source among those records of the target that no known copy
//! has written. An `Overlap` is a partition that has such *foreign* records, and also records to copy.

use std::collections::HashSet;

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_common::harm::{Harm, HarmId};

use super::Overlap;
use crate::compare::digests::Log;
use crate::error::{Error, Result};
use crate::options::{Options, Start};
use crate::planning::look_ahead::SAMPLE;

/// How many partitions of each topic are sampled. A copy from the beginning would repeat records in all of them, but a
/// range such as `--last 1h` may overlap with the last one in only a few.
const SAMPLED_PARTITIONS: usize = 3;
const SAMPLED_PARTITIONS_OF_RANGE: usize = 50;

/// Refuses a topic that would get duplicates.
pub(super) async fn check(options: &Options, overlaps: &[Overlap<'_>]) -> Result {
    // `--restart` copies records again on purpose. `handover` is set if this job takes over from another job, and
    // resumes exactly where that one stopped.
    if options.restarts || options.handover.is_some() || !options.checks(HarmId::DUPLICATE_RECORDS) {
        return Ok(());
    }

    let max_partitions = match options.start {
        Start::First => SAMPLED_PARTITIONS,
        Start::Offset(_) | Start::Time(_) | Start::Last(_) => SAMPLED_PARTITIONS_OF_RANGE,
    };

    for topic_overlaps in overlaps.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        let topic = &options.names[topic_overlaps[0].partition.topic];
        let sampled = &topic_overlaps[..topic_overlaps.len().min(max_partitions)];

        if has_common_record(sampled).await? {
            options.permit(Harm::new(
                HarmId::DUPLICATE_RECORDS,
                format!(
                    "topic {topic} of the target already has records of this copy, but there is no ledger of that \
                     here, so they would be there twice"
                ),
                "run it with the journal directory of the earlier run (KT_JOURNAL), or start later with --from-time",
            ))?;
        }
    }
    Ok(())
}

/// Whether any of these partitions has a record on both sides.
async fn has_common_record(partitions: &[Overlap<'_>]) -> Result<bool> {
    for overlap in partitions {
        let has_common = match samples_intersect(overlap).await {
            // A user with Write permission on a target may lack Read permission.
            Err(Error::Kafka(e)) if e.is_authorization() => has_first_timestamp(overlap).await?,
            has_common => has_common?,
        };

        if has_common {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a foreign record of the target has the very timestamp of the first record to copy. That needs only Describe.
async fn has_first_timestamp(overlap: &Overlap<'_>) -> Result<bool> {
    let Some(admin) = overlap.target.source.admin() else {
        return Ok(false);
    };
    let Some(first) = overlap.source.open_tolerantly()?.next().await? else {
        return Ok(false);
    };

    let partition = overlap.partition.named(overlap.target.topics);
    let lookups = [(partition, OffsetSpec::Timestamp(first.timestamp.max(0)))];
    let responses = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;

    let mut found = responses.into_iter().filter_map(|(_, response)| response.ok());
    Ok(found.any(|record| record.timestamp == first.timestamp && overlap.foreign.contains(record.offset)))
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
