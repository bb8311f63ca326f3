//! Decides which offsets a run reads, and accounts for the offsets that it can no longer read.
//!
//! A partition that an earlier run has copied resumes where that run stopped, after a check that the source still has
//! the same log. Any other partition starts where the options say.
//!
//! That check gives a `Lineage`: the log is the same before some offset, is another log, or cannot be recognized. A
//! partition's `Account` has the evidence for it, and lists the offsets that are lost.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use kt_client::wording;

use crate::accounting::account::{Account, Ids};
use crate::accounting::lineage::{self, Lineage};
use crate::accounting::ranges::{Ranges, in_words};
use crate::accounting::shortfall::{Shortfall, restart_advice};
use crate::error::{Error, Result, refused};
use crate::options::Start;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{OffsetRange, ResumePoint, SourcePartition};
use crate::transfer::source::Kind;

/// How far earlier runs have come, in the partitions that they have copied.
type ResumePoints = BTreeMap<SourcePartition, ResumePoint>;

impl Job {
    /// Fills in the ranges and the accounts of the read plan.
    pub(crate) async fn choose_offsets(&mut self, tell: &dyn Fn(&str)) -> Result {
        let partitions = self.read_plan.selected_partitions()?;

        let mut resume_points: ResumePoints = partitions
            .iter()
            .filter_map(|&partition| Some((partition, self.target.earlier(partition)?)))
            .collect();
        self.check_earlier_runs(&mut resume_points, tell).await?;

        self.read_plan.add_ranges(partitions, &resume_points).await?;
        self.read_plan.to_read.is_resumed = !resume_points.is_empty();

        if self.read_plan.job.handover.is_none() {
            self.read_plan.report_earlier_runs(&resume_points, tell);
        }
        Ok(())
    }

    /// Refuses to resume in a log that is not the one that earlier runs have read. If a log was truncated, a copy to a
    /// cluster moves its resume point back, and so gets the records that have replaced the lost ones.
    async fn check_earlier_runs(&mut self, resume_points: &mut ResumePoints, tell: &dyn Fn(&str)) -> Result {
        self.check_topics(resume_points)?;

        let accounts: Vec<_> = resume_points
            .iter()
            .map(|(partition, earlier)| (*partition, earlier.account.clone()))
            .collect();
        let lineages = lineage::trace(&self.read_plan.source, &self.read_plan.topics, &accounts).await?;

        let mut may_be_truncated = Vec::new();
        let mut may_be_recreated = Vec::new();
        for (&partition, earlier) in resume_points {
            let name = partition.named(&self.read_plan.topics);
            let offsets = partition.offsets(&self.read_plan.topics);
            let lineage = lineages[&partition];

            // A leader forgets the epochs before its log start offset, and reports that offset as their end. So a log
            // that seems to be the same exactly up to its start may hide an earlier truncation.
            if lineage == Lineage::SameBefore(offsets.start) && offsets.start > 0 && !offsets.is_empty() {
                may_be_truncated.push(name.clone());
            }

            // Without a topic id or a known record, a recreated topic goes unnoticed once it has grown past the resume
            // point.
            if lineage == Lineage::Unknown && earlier.topic_id.is_nil() && (1..offsets.end).contains(&earlier.next) {
                may_be_recreated.push(name);
            }

            self.check_log(partition, earlier, lineage)?;
        }

        if !may_be_truncated.is_empty() {
            let partitions = wording::list("partition", &may_be_truncated);
            tell(&format!(
                "warning: the source has changed leaders and deleted records, so a truncation before its start would \
                 go unnoticed in {partitions}"
            ));
        }
        if !may_be_recreated.is_empty() {
            tell(&format!(
                "warning: the source has no topic ids, and no record that is known from the last run, so a topic \
                 that was created again would go unnoticed in {}",
                wording::list("partition", &may_be_recreated)
            ));
        }
        Ok(())
    }

    /// Rewinds a partition whose log was truncated at a known offset. Fails if the log has changed in any other way.
    fn check_log(&mut self, partition: SourcePartition, earlier: &mut ResumePoint, lineage: Lineage) -> Result {
        let name = partition.named(&self.read_plan.topics);
        let cause = if earlier.topic_id.is_nil() {
            "truncated, or deleted and created again"
        } else {
            "truncated"
        };
        let what = format!("partition {name} of the source was {cause}");

        match lineage {
            Lineage::SameBefore(end) if end < earlier.next => self.rewind(partition, earlier, end)?,
            Lineage::Other => {
                let why = format!("{what}: it has other records than the last run has read");
                return Err(self.cannot_resume(partition, &why));
            }
            Lineage::SameBefore(_) | Lineage::Unknown => {}
        }

        let end = partition.offsets(&self.read_plan.topics).end;
        if end < earlier.next {
            let why = format!("{what}: it ends at {end}, but was copied up to {}", earlier.next);
            return Err(self.cannot_resume(partition, &why));
        }
        Ok(())
    }

    /// Checks the topic of each resume point. Errors that concern single topics are collected, so that all are
    /// reported.
    fn check_topics(&self, resume_points: &ResumePoints) -> Result {
        let mut reasons_by_topic = BTreeMap::new();
        for (partition, earlier) in resume_points {
            match self.check_topic(*partition, earlier) {
                Ok(()) => {}
                Err(Error::Topics(reasons)) => reasons_by_topic.extend(reasons),
                Err(e) => return Err(e),
            }
        }

        if !reasons_by_topic.is_empty() {
            return Err(Error::Topics(reasons_by_topic));
        }
        Ok(())
    }

    fn check_topic(&self, partition: SourcePartition, earlier: &ResumePoint) -> Result {
        let topic = &self.read_plan.topics[partition.topic];
        let job = &self.read_plan.job;
        let name = &topic.name;

        let was_seen_recreated = job
            .handover
            .as_ref()
            .is_some_and(|handover| handover.is_recreated(name));
        if was_seen_recreated || topic.differs_from(earlier.topic_id) {
            let why = format!("topic {name} of the source was deleted and created again since the last run");
            return Err(self.cannot_resume(partition, &why));
        }

        if earlier.account.ids == Some(Ids::Translated) && !job.translates {
            return Err(refused(format!(
                "the last run has translated the schema ids of topic {name}, and this one would mix in those of the \
                 source; name both registries, and omit --keep-schema-ids"
            )));
        }
        Ok(())
    }

    /// Moves a resume point back to `end`, where the source was truncated. A backup keeps the source's offsets, so it
    /// cannot take other records at offsets that it already has.
    fn rewind(&mut self, partition: SourcePartition, earlier: &mut ResumePoint, mut end: i64) -> Result {
        if let Some(read_end) = earlier.account.end()
            && end < read_end
        {
            let name = partition.named(&self.read_plan.topics);
            let lost = end..read_end;

            if matches!(self.target, Prepared::Backup(_)) {
                let what = format!(
                    "partition {name} of the source was truncated: it has lost the records at {}",
                    in_words(&lost)
                );
                return Err(self.cannot_resume(partition, &format!("{what}, which the backup has")));
            }
            self.read_plan.to_read.gaps.push(Shortfall::Truncated {
                partition: name,
                offsets: lost,
            });
        } else {
            // Earlier runs found no record from `end` on, so reading those offsets again cannot cause a duplicate.
            let log_start = partition.offsets(&self.read_plan.topics).start;
            end = end.max(log_start).min(earlier.next);
        }

        earlier.next = end;
        earlier.account.rewind(end);
        match &mut self.target {
            Prepared::Cluster(target) => target.history.rewind(partition, end),
            Prepared::Backup(_) => Ok(()),
        }
    }

    /// Builds the error for a topic that cannot be resumed, with the advice that suits the target.
    fn cannot_resume(&self, partition: SourcePartition, why: &str) -> Error {
        let name = &self.read_plan.topics[partition.topic].name;
        match self.target {
            Prepared::Cluster(_) => refused(format!("{why}; {}", restart_advice(name))),
            Prepared::Backup(_) => Error::of_topic(
                name,
                format!("{why}; choose another directory, or keep both with --rename {name}=NEW"),
            ),
        }
    }
}

impl ReadPlan {
    /// Returns the partitions that `--partition` selects, without those that are offline.
    fn selected_partitions(&self) -> Result<Vec<SourcePartition>> {
        let selected = self.job.options.partition;
        for topic in &self.topics {
            topic.check_partition(selected)?;
        }

        Ok(SourcePartition::all(&self.topics)
            .filter(|partition| selected.is_none_or(|number| number == partition.number))
            .filter(|partition| !self.job.offline.contains(&partition.named(&self.topics)))
            .collect())
    }

    /// Decides where each partition starts, and adds its range to the plan.
    async fn add_ranges(&mut self, partitions: Vec<SourcePartition>, resume_points: &ResumePoints) -> Result {
        let resumed_topics: HashMap<usize, &Account> = resume_points
            .iter()
            .map(|(partition, earlier)| (partition.topic, &earlier.account))
            .collect();

        // The start option applies only to topics that are copied for the first time. A partition that is added to a
        // topic later is read from its beginning. So is everything new in a job that takes over from another job, which
        // `handover` indicates.
        let start_option = if self.job.handover.is_some() {
            Start::First
        } else {
            self.job.options.start
        };
        let new_topics: Vec<_> = self
            .topics
            .iter()
            .enumerate()
            .filter(|(index, _)| !resumed_topics.contains_key(index))
            .map(|(_, topic)| topic.clone())
            .collect();
        let requested_starts = self
            .source
            .starts(&new_topics, start_option, &self.job.options.selection)
            .await?;

        for partition in partitions {
            let resumed_topic = resumed_topics.get(&partition.topic);

            let (start, mut account) = match resume_points.get(&partition) {
                Some(earlier) => (earlier.next, earlier.account.clone()),
                None => {
                    let name = partition.named(&self.topics);
                    let end = partition.offsets(&self.topics).end;
                    let start = match requested_starts.get(&name) {
                        Some(&start) if start > end && matches!(start_option, Start::Offset(_)) => {
                            return Err(refused(format!(
                                "there is no offset {start} in partition {name}; it ends at {end}"
                            )));
                        }
                        Some(&start) => start,
                        None if resumed_topic.is_some() => 0,
                        None => self.default_start(partition),
                    };

                    let account = Account {
                        began_ms: Some(self.began_ms),
                        ..Account::default()
                    };
                    (start.min(end), account)
                }
            };

            // A relative start time stays what it was in the topic's first run, so that no records in between are
            // skipped.
            account.from_ms = match resumed_topic {
                Some(earlier) if self.job.start_moves => earlier.from_ms,
                _ => self.job.options.start.time(),
            };
            self.add_range(partition, start, account);
        }
        Ok(())
    }

    /// Returns where a partition of a new topic starts if the options name no start.
    fn default_start(&self, partition: SourcePartition) -> i64 {
        let log_start = partition.offsets(&self.topics).start;

        // A copy of selected records does not continue another copy.
        let options = &self.job.options;
        if options.until.is_some() || !options.selection.filters.is_empty() {
            return log_start;
        }

        // If another copy, such as a restore, ended before the log start offset, the records in between are lost.
        // Starting at the end of that copy gets them reported.
        match self
            .to_read
            .present
            .get(&partition)
            .and_then(|present| present.read_end)
        {
            Some(read_end) => log_start.min(read_end),
            None => log_start,
        }
    }

    /// Returns those of `offsets` whose records the target does not have through other copies.
    fn absent(&self, partition: SourcePartition, offsets: &Range<i64>) -> Ranges {
        match self.to_read.present.get(&partition) {
            Some(present) => present.offsets.absent(offsets),
            None => Ranges::default().absent(offsets),
        }
    }

    /// Adds a partition to the plan. What the source no longer has from `desired_start` on is accounted for as lost.
    fn add_range(&mut self, partition: SourcePartition, desired_start: i64, mut account: Account) {
        let name = partition.named(&self.topics);
        let offsets = partition.offsets(&self.topics);

        for lost in self.absent(partition, &(desired_start..offsets.start)).iter() {
            self.to_read.gaps.push(Shortfall::Deleted {
                partition: name.clone(),
                offsets: lost.clone(),
            });
            account.lost.insert(lost);
        }

        // A copy from a backup inherits what that backup has lost.
        if let Kind::Backup(backup) = &self.source.0 {
            let from = match self.job.options.start {
                Start::Offset(offset) => offset,
                _ => 0,
            };
            self.to_read.gaps.extend(backup.gaps(&name, from));

            let stored = backup.account(name);
            for lost in stored.lost.within(&(from..i64::MAX)).iter() {
                account.lost.insert(lost);
            }
            account.may_lack_tombstones |= stored.may_lack_tombstones;
        }

        // Leading records that the target already has are not read, except for the last one. The account keeps that
        // record's fingerprint, by which the next run recognizes the log.
        let mut start = desired_start.max(offsets.start);
        if let Some(present) = self.to_read.present.get(&partition) {
            let first_needed = present.offsets.first_absent(start).min(offsets.end);
            start = start.max(first_needed - 1);
        }

        self.to_read.accounts.insert(partition, account);
        self.to_read.ranges.push(OffsetRange {
            partition,
            offsets: start..offsets.end,
        });
    }

    /// Reports that the copy resumes, and repeats what earlier runs have lost.
    fn report_earlier_runs(&self, resume_points: &ResumePoints, tell: &dyn Fn(&str)) {
        if self.to_read.is_resumed {
            let is_relative = self.job.start_moves || matches!(self.job.options.start, Start::Last(_));
            let more = if is_relative {
                ", so that nothing in between is skipped"
            } else {
                ""
            };
            tell(&format!("resuming where an earlier run stopped{more}"));
        }

        let mut lost = Vec::new();
        for (&partition, earlier) in resume_points {
            for offsets in earlier.account.lost.iter() {
                let name = partition.named(&self.topics);
                for part in self.absent(partition, &offsets).iter() {
                    lost.push(format!("{} of {name}", in_words(&part)));
                }
            }
        }
        if !lost.is_empty() {
            tell(&format!(
                "warning: earlier runs could not copy {}",
                wording::brief(&lost)
            ));
        }

        let doubtful: Vec<_> = self
            .to_read
            .accounts
            .iter()
            .filter(|(_, account)| account.may_lack_tombstones)
            .map(|(partition, _)| partition.named(&self.topics))
            .collect();
        if !doubtful.is_empty() {
            tell(&format!(
                "warning: an earlier run may have missed tombstones of {}",
                wording::list("partition", &doubtful)
            ));
        }
    }
}
