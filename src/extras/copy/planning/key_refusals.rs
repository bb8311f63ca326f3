//! Refuses a run whose compacted target may keep deleted keys, where [`super::tombstones`] cannot name those keys for
//! certain. A source without a hole after the end of the earlier copy has lost no tombstone, and is not refused.

use kt_common::harm::{Harm, HarmId};
use kt_common::words::count;
use kt_formats::check::Truth;

use super::job::Job;
use super::read_plan::ReadPlan;
use super::tombstones::TOLERATED_DELAY;
use crate::accounting::ranges::overlap;
use crate::error::Result;
use crate::transfer::sink::{OffsetRange, SourcePartition};

impl Job {
    /// Without a ledger, the keys may also be the target's own. With one, they may be of an earlier topic.
    pub(super) fn refuse_unmapped_keys(&self, partition: SourcePartition, keys: usize) -> Result {
        if keys == 0 {
            return Ok(());
        }

        self.refuse_earlier_copy(
            partition,
            &format!("would keep {} that the source no longer has", count(keys, "key")),
            "copy to a new topic with --rename, unless the target's own producers have written those keys",
        )
    }

    /// Refuses the keys that a backup lacks for an unknown reason, if it may also lack their tombstones.
    pub(super) async fn refuse_doubtful_keys(&self, partition: SourcePartition, keys: usize) -> Result {
        if keys == 0 || !self.read_plan.options.checks(HarmId::REVIVED_KEYS) {
            return Ok(());
        }
        if !self
            .read_plan
            .has_holes_from(partition, self.read_end(partition))
            .await?
        {
            return Ok(());
        }

        self.refuse_earlier_copy(
            partition,
            &format!(
                "would keep {} that this backup lacks. A backup with filters or an early end cannot show whether the \
                 source has deleted them",
                count(keys, "key")
            ),
            if self.history().is_some() {
                "restore to a new topic with --rename"
            } else {
                "copy to a new backup"
            },
        )
    }

    /// For a target whose keys cannot be compared. Refuses to continue another copy if tombstones may be missing.
    pub(super) async fn refuse_unchecked_keys(&self, partition: SourcePartition) -> Result {
        let options = &self.read_plan.options;
        if !options.checks(HarmId::REVIVED_KEYS) {
            return Ok(());
        }
        if !self.follows_earlier_topic(partition) && !self.may_miss_tombstones_of_related_copy(partition).await? {
            return Ok(());
        }

        self.refuse_earlier_copy(
            partition,
            "may keep keys that were deleted since, because its keys cannot be compared",
            if options.masks_keys() {
                "masked keys cannot be compared, so copy to a new topic with --rename"
            } else {
                "ask for Read on the target's topic, or copy to a new topic with --rename"
            },
        )
    }

    fn follows_earlier_topic(&self, partition: SourcePartition) -> bool {
        let is_first_run = !self.read_plan.to_read.resumed.contains(&partition);

        is_first_run
            && self
                .history()
                .is_some_and(|history| history.has_earlier_topic(partition))
    }

    async fn may_miss_tombstones_of_related_copy(&self, partition: SourcePartition) -> Result<bool> {
        let read_plan = &self.read_plan;
        let related_copy = self
            .history()
            .and_then(|history| history.slowest_related_copy(partition));
        let Some((related_end, account)) = related_copy else {
            return Ok(false);
        };

        let own_end = self.target.resume_point(partition).map_or(0, |point| point.next);
        if read_plan.to_read.end_of_other_copies(partition) <= own_end {
            return Ok(false);
        }

        // A backup has no tombstone for a key that has come and gone between two of its runs.
        let is_cluster = read_plan.source.admin().is_some();
        let is_retention_known = read_plan.facts[partition.topic].tombstone_ms().is_some();
        let is_in_time = read_plan.delay_after(account, partition) <= Some(TOLERATED_DELAY);
        if is_cluster && is_retention_known && is_in_time {
            return Ok(false);
        }

        read_plan.has_holes_from(partition, related_end.max(own_end)).await
    }

    /// The offset up to which the earlier copies have seen the source's tombstones.
    fn read_end(&self, partition: SourcePartition) -> i64 {
        if let Some(resume_point) = self.target.resume_point(partition) {
            return resume_point.next;
        }

        let related_copy = self
            .history()
            .and_then(|history| history.slowest_related_copy(partition));
        related_copy.map_or(0, |(next, _)| next)
    }

    fn refuse_earlier_copy(&self, partition: SourcePartition, effect: &str, advice: &str) -> Result {
        let read_plan = &self.read_plan;
        let name = partition.named(&read_plan.topics);

        let is_compacted = read_plan.facts[partition.topic].is_compacted() == Truth::Yes;
        let described = if is_compacted {
            format!("the compacted partition {name}")
        } else {
            format!("partition {name}, which may be compacted")
        };

        let mut advice = advice.to_owned();
        if !is_compacted {
            advice.push_str(". If the topic is not compacted, DescribeConfigs on it in the target shows that");
        }
        read_plan.options.permit(Harm::new(
            HarmId::REVIVED_KEYS,
            format!("the target has an earlier copy of {described}, and {effect}"),
            advice,
        ))
    }
}

impl ReadPlan {
    /// Whether the source lacks a record at or after `offset`, which may have been a tombstone.
    async fn has_holes_from(&self, partition: SourcePartition, offset: i64) -> Result<bool> {
        let offsets = overlap(&partition.offsets(&self.topics), &(offset..i64::MAX));
        if offsets.is_empty() {
            return Ok(false);
        }

        let mut scan = self.source.scan(&[OffsetRange { partition, offsets }], &self.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            if fetched.has_holes() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
