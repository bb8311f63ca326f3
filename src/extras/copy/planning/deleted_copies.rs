//! Copies records again that an earlier run has copied, and that the target has deleted since.
//!
//! That is possible in a partition that has none of its copies left. Otherwise the old records would end up after newer
//! ones.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::groups::internal_topics::is_repartition;
use kt_client::wording;
use kt_common::harm::HarmId;

use super::job::{Job, Prepared};
use super::offsets::ResumePoints;
use super::read_plan::ReadPlan;
use crate::accounting::shortfall::Shortfall;
use crate::error::Result;
use crate::transfer::sink::{OffsetRange, SourcePartition};

impl Job {
    pub(super) async fn rewind_emptied_partitions(
        &mut self,
        resume_points: &mut ResumePoints,
        tell: &dyn Fn(&str),
    ) -> Result {
        let read_plan = &mut self.read_plan;
        let Prepared::Cluster(target) = &mut self.target else {
            return Ok(());
        };
        if read_plan.options.handover.is_some() {
            return Ok(());
        }

        // Kafka Streams deletes what it has processed.
        let mut deleted = target.history.deleted_copies(&read_plan.topics)?;
        deleted.retain(|partition, _| !is_repartition(&read_plan.topics[partition.topic].name));

        let newest_deleted: Vec<_> = deleted
            .iter()
            .map(|(partition, copies)| OffsetRange {
                partition: *partition,
                offsets: copies.offsets.end - 1..copies.offsets.end,
            })
            .collect();
        let timestamps = read_plan.newest_timestamps(&newest_deleted).await?;

        // A target that is kept up to date is meant to lose its old records to retention. A restore that has nothing
        // new can only be meant to bring them back.
        let is_restore = read_plan.source.admin().is_none();
        let wants_expired =
            is_restore && !read_plan.has_news(resume_points) && read_plan.options.checks(HarmId::EXPIRED_RECORDS);

        let mut rewound = Vec::new();
        let mut partly_deleted = Vec::new();
        for (partition, copies) in deleted {
            let (Some(resume_point), Some(&timestamp)) =
                (resume_points.get_mut(&partition), timestamps.get(&partition))
            else {
                continue;
            };
            let name = partition.named(target.history.target().1);

            let limits = target.cleanups[partition.topic];
            let has_expired = limits.has_expired(timestamp, read_plan.began_ms);
            let has_overflown = limits.retention_bytes.is_some() && copies.has_remaining;
            if (has_expired || has_overflown) && !wants_expired {
                continue;
            }

            if !copies.has_remaining {
                resume_point.next = copies.offsets.start;
                resume_point.account.rewind(copies.offsets.start);

                // No earlier record is left whose tombstone could be missed.
                resume_point.account.began_ms = Some(read_plan.began_ms);
                resume_point.account.complete_ms = None;

                target.history.rewind(partition, copies.offsets.start)?;
                rewound.push(name);
            } else if is_restore {
                read_plan.to_read.gaps.push(Shortfall::PartlyDeleted(name));
            } else {
                partly_deleted.push(name);
            }
        }

        if !rewound.is_empty() {
            let partitions = wording::list("partition", &rewound);
            tell(&format!(
                "the target has deleted the copies in {partitions}, so they are copied again"
            ));
        }
        if !partly_deleted.is_empty() {
            let partitions = wording::list("partition", &partly_deleted);
            tell(&format!("the target has deleted its oldest copies in {partitions}"));
        }
        Ok(())
    }
}

impl ReadPlan {
    /// Whether the source has offsets that no earlier run has read.
    fn has_news(&self, resume_points: &ResumePoints) -> bool {
        let resumed_topics: BTreeSet<_> = resume_points.keys().map(|partition| partition.topic).collect();
        let has_grown = resume_points
            .iter()
            .any(|(partition, resume_point)| resume_point.next < partition.offsets(&self.topics).end);

        has_grown || resumed_topics.len() < self.topics.len()
    }

    /// A partition has no entry if its range has no record.
    async fn newest_timestamps(&self, ranges: &[OffsetRange]) -> Result<BTreeMap<SourcePartition, i64>> {
        let mut timestamps = BTreeMap::new();

        let mut scan = self.source.scan(ranges, &self.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            let partition = scan.source_partition(&fetched.partition);

            fetched.visit(|record| {
                timestamps.insert(partition, record.timestamp);
            })?;
        }
        Ok(timestamps)
    }
}
