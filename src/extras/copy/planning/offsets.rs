//! Decides which offsets a run of a copy reads, and records the offsets that it can no longer read as lost.
//!
//! [`Job::choose_offsets`] does that in two steps:
//!
//! 1. A partition that an earlier run has copied has a [`ResumePoint`]. Resuming there is only safe if the source still
//!    has the same log. The result of that check is a [`Lineage`]: the log is the same before some offset, is another
//!    log, or cannot be recognized. A truncated log moves the resume point back, and another log is an error.
//! 2. Each partition gets a range, which starts at its resume point, or else where the options say.
//!
//! An [`Account`] is what the runs store about a partition: the evidence for step 1, and the offsets that are lost.
//! *Other copies* are those between the same two topics with other options. What they have brought to the target is in
//! `to_read.present`, and is neither read again nor reported as lost.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use kt_client::wording;
use kt_records::Filter;

use crate::accounting::account::{Account, Ids};
use crate::accounting::lineage::{self, Lineage};
use crate::accounting::purges::{self, Consumed};
use crate::accounting::ranges::{Ranges, in_words};
use crate::accounting::shortfall::{Shortfall, restart_advice};
use crate::error::{Error, Result, refused};
use crate::options::Start;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{OffsetRange, ResumePoint, SourcePartition};
use crate::transfer::source::Kind;

/// How far earlier runs have come, in the partitions that they have copied.
pub(super) type ResumePoints = BTreeMap<SourcePartition, ResumePoint>;

impl Job {
    /// Fills in the ranges and the accounts of the read plan.
    pub(crate) async fn choose_offsets(&mut self, tell: &dyn Fn(&str)) -> Result {
        let partitions = self.read_plan.selected_partitions()?;

        let mut resume_points = ResumePoints::new();
        for &partition in &partitions {
            if let Some(resume_point) = self.target.resume_point(partition) {
                resume_points.insert(partition, resume_point);
            }
        }
        self.check_earlier_runs(&mut resume_points, tell).await?;

        let has_read_records = resume_points.values().any(|point| point.account.mark.is_some());
        let options = &self.read_plan.options;
        let names_no_field =
            options.masks.is_empty() && options.selection.filters.iter().all(Filter::has_matched_field);
        self.read_plan.to_read.are_fields_checked = names_no_field || (has_read_records && self.target.has_copies()?);
        self.rewind_emptied_partitions(&mut resume_points, tell).await?;

        let consumed = self.read_plan.consumed().await?;
        for (partition, resume_point) in &mut resume_points {
            if let Some(&end) = consumed.get(partition) {
                resume_point.account.forget_losses_before(end);
            }
        }

        self.read_plan.add_ranges(partitions, &resume_points, &consumed).await?;
        self.read_plan.to_read.resumed = resume_points.keys().copied().collect();

        // A job that takes over from another job in the same process would only repeat that job's reports.
        let takes_over = self.read_plan.options.handover.is_some();
        if !takes_over {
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
            .map(|(partition, resume_point)| (*partition, resume_point.account.clone()))
            .collect();
        let lineages = lineage::trace(&self.read_plan.source, &self.read_plan.topics, &accounts).await?;

        let mut may_be_truncated = Vec::new();
        let mut may_be_recreated = Vec::new();
        for (&partition, resume_point) in resume_points {
            let name = partition.named(&self.read_plan.topics);
            let offsets = partition.offsets(&self.read_plan.topics);
            let lineage = lineages[&partition];

            // A leader forgets the epochs before its log start offset, and reports that offset as their end. So a log
            // that seems to be the same exactly up to its start may hide an earlier truncation.
            let has_deleted_records = offsets.start > 0;
            if lineage == Lineage::SameBefore(offsets.start) && has_deleted_records && !offsets.is_empty() {
                may_be_truncated.push(name.clone());
            }

            // Without a topic id or a known record, a recreated topic goes unnoticed once it has grown past the resume
            // point.
            let is_unrecognizable = lineage == Lineage::Unknown && resume_point.topic_id.is_nil();
            let has_grown_past_resume_point = resume_point.next > 0 && resume_point.next < offsets.end;
            if is_unrecognizable && has_grown_past_resume_point {
                may_be_recreated.push(name);
            }

            self.rewind_or_refuse(partition, resume_point, lineage)?;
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
    fn rewind_or_refuse(
        &mut self,
        partition: SourcePartition,
        resume_point: &mut ResumePoint,
        lineage: Lineage,
    ) -> Result {
        let name = partition.named(&self.read_plan.topics);
        let cause = if resume_point.topic_id.is_nil() {
            "truncated, or deleted and created again"
        } else {
            "truncated"
        };
        let what = format!("partition {name} of the source was {cause}");

        match lineage {
            Lineage::SameBefore(end) if end < resume_point.next => self.rewind(partition, resume_point, end)?,
            Lineage::Other => {
                let why = format!("{what}: it has other records than the last run has read");
                return Err(self.cannot_resume(partition, &why));
            }
            Lineage::SameBefore(_) | Lineage::Unknown => {}
        }

        // Whatever the lineage says, a log that ends before the resume point has lost records.
        let log_end = partition.offsets(&self.read_plan.topics).end;
        let is_restore = self.read_plan.source.admin().is_none() && matches!(self.target, Prepared::Cluster(_));
        if log_end < resume_point.next && is_restore {
            return Err(refused(format!(
                "this backup ends at offset {log_end} of partition {name}, but a newer one has been restored up to {}; \
                 restore this one to a new topic with --rename",
                resume_point.next
            )));
        }
        if log_end < resume_point.next {
            let why = format!(
                "{what}: it ends at {log_end}, but was copied up to {}",
                resume_point.next
            );
            return Err(self.cannot_resume(partition, &why));
        }
        Ok(())
    }

    /// Checks the topic of each resume point. Errors that concern single topics are collected, so that all are
    /// reported.
    fn check_topics(&self, resume_points: &ResumePoints) -> Result {
        let mut reasons_by_topic = BTreeMap::new();
        for (partition, resume_point) in resume_points {
            match self.check_topic(*partition, resume_point) {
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

    /// Fails if the topic was recreated, or if this run would treat its schema ids differently than the last one.
    fn check_topic(&self, partition: SourcePartition, resume_point: &ResumePoint) -> Result {
        let topic = &self.read_plan.topics[partition.topic];
        let options = &self.read_plan.options;
        let name = &topic.name;

        let was_seen_recreated = options
            .handover
            .as_ref()
            .is_some_and(|handover| handover.is_recreated(name));
        if was_seen_recreated || topic.differs_from(resume_point.topic_id) {
            let why = format!("topic {name} of the source was deleted and created again since the last run");
            return Err(self.cannot_resume(partition, &why));
        }

        if resume_point.account.ids == Some(Ids::Translated) && !options.translates {
            return Err(refused(format!(
                "the last run has translated the schema ids of topic {name}, and this one would mix in those of the \
                 source; name both registries, and omit --keep-schema-ids"
            )));
        }
        Ok(())
    }

    /// Moves a resume point back to where the source was truncated, and reports the records that the source has lost.
    /// Fails if the target is a backup that has those records: a backup keeps the source's offsets, so it cannot take
    /// other records at offsets that it already has.
    fn rewind(&mut self, partition: SourcePartition, resume_point: &mut ResumePoint, truncated_at: i64) -> Result {
        // `read_end` is the offset after the last record that earlier runs have read.
        let resume_at = if let Some(read_end) = resume_point.account.end()
            && truncated_at < read_end
        {
            let name = partition.named(&self.read_plan.topics);
            let lost = truncated_at..read_end;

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
            truncated_at
        } else {
            // Earlier runs found no record from `truncated_at` on, so reading from there cannot cause a duplicate.
            let log_start = partition.offsets(&self.read_plan.topics).start;
            truncated_at.max(log_start).min(resume_point.next)
        };

        resume_point.next = resume_at;
        resume_point.account.rewind(resume_at);
        match &mut self.target {
            Prepared::Cluster(target) => target.history.rewind(partition, resume_at),
            Prepared::Backup(_) => Ok(()),
        }
    }

    /// Builds the error for a topic that cannot be resumed, with the advice that suits the target.
    fn cannot_resume(&self, partition: SourcePartition, why: &str) -> Error {
        let name = &self.read_plan.topics[partition.topic].name;
        match self.target {
            Prepared::Cluster(_) => refused(format!("{why}; {}", restart_advice(name))),
            Prepared::Backup(ref target) => {
                let spare_name = target.spare_name(name);
                let advice = format!(
                    "choose another directory, or keep the earlier records as {spare_name} and the live topic as \
                     {name}, by running this once with --rename {name}={spare_name}"
                );
                Error::of_topic(name, format!("{why}; {advice}"))
            }
        }
    }
}

impl ReadPlan {
    /// Returns the partitions that `--partition` selects, without those that are offline.
    fn selected_partitions(&self) -> Result<Vec<SourcePartition>> {
        let selected = self.options.partition;
        for topic in &self.topics {
            topic.check_partition(selected)?;
        }

        Ok(SourcePartition::all(&self.topics)
            .filter(|partition| selected.is_none_or(|number| number == partition.number))
            .filter(|partition| !self.options.offline.contains(&partition.named(&self.topics)))
            .collect())
    }

    /// How far Kafka Streams has processed the repartition topics, by the offsets that are copied if there are any.
    async fn consumed(&self) -> Result<Consumed> {
        match self.source.admin() {
            Some(admin) if !self.has_groups() => purges::read_consumed(admin, &self.topics).await,
            _ => Ok(purges::consumed(&self.topics)),
        }
    }

    /// Decides where each partition starts, and adds its range to the plan.
    async fn add_ranges(
        &mut self,
        partitions: Vec<SourcePartition>,
        resume_points: &ResumePoints,
        consumed: &Consumed,
    ) -> Result {
        // For each topic that an earlier run has copied, this has the account of one of its partitions.
        let resumed_topics: HashMap<usize, &Account> = resume_points
            .iter()
            .map(|(partition, resume_point)| (partition.topic, &resume_point.account))
            .collect();

        // The start option applies only to topics that are copied for the first time.
        let new_topics: Vec<_> = self
            .topics
            .iter()
            .enumerate()
            .filter(|(index, _)| !resumed_topics.contains_key(index))
            .map(|(_, topic)| topic.clone())
            .collect();
        let requested_starts = self
            .source
            .starts(&new_topics, self.start_option(), &self.options.selection)
            .await?;

        for partition in partitions {
            let topic_account = resumed_topics.get(&partition.topic);

            let (start, mut account) = match resume_points.get(&partition) {
                Some(resume_point) => (resume_point.next, resume_point.account.clone()),
                None => {
                    let requested = requested_starts.get(&partition.named(&self.topics)).copied();
                    let is_topic_resumed = topic_account.is_some();
                    let start = self.start_of_new_partition(partition, requested, is_topic_resumed)?;

                    let account = Account {
                        began_ms: Some(self.began_ms),
                        ..Account::default()
                    };
                    (start, account)
                }
            };

            // A relative start time stays what it was in the topic's first run, so that no records in between are
            // skipped.
            account.from_ms = match topic_account {
                Some(earlier) if self.options.start_moves => earlier.from_ms,
                _ => self.options.start.time(),
            };

            // The records that their application has purged are not wanted.
            let log_start = partition.offsets(&self.topics).start;
            let purged_end = consumed.get(&partition).map_or(0, |end| log_start.min(*end));
            self.add_range(partition, start.max(purged_end), account);
        }
        Ok(())
    }

    /// Where new topics start. A job that takes over from another job, because the followed source has gained a topic
    /// or a partition, reads everything new from its beginning.
    fn start_option(&self) -> Start {
        if self.options.handover.is_some() {
            Start::First
        } else {
            self.options.start
        }
    }

    /// Returns where a partition starts that no run has copied. `requested` is the offset that the start option gives.
    fn start_of_new_partition(
        &self,
        partition: SourcePartition,
        requested: Option<i64>,
        is_topic_resumed: bool,
    ) -> Result<i64> {
        let end = partition.offsets(&self.topics).end;

        let start = match requested {
            Some(start) if start > end && matches!(self.start_option(), Start::Offset(_)) => {
                let name = partition.named(&self.topics);
                return Err(refused(format!(
                    "there is no offset {start} in partition {name}; it ends at {end}"
                )));
            }
            Some(start) => start,
            // The partition was added after the topic's first run, so all of its records are wanted.
            None if is_topic_resumed => 0,
            None => self.default_start(partition),
        };
        Ok(start.min(end))
    }

    /// Returns where a partition of a new topic starts if the options name no start.
    fn default_start(&self, partition: SourcePartition) -> i64 {
        let log_start = partition.offsets(&self.topics).start;

        // A copy of selected records does not continue another copy.
        let options = &self.options;
        if options.until.is_some() || !options.selection.filters.is_empty() {
            return log_start;
        }

        // If another copy, such as a restore, ended before the log start offset, the records in between are lost.
        // Starting at the end of that copy gets them reported.
        let other_copies = self.to_read.present.get(&partition);
        match other_copies.and_then(|present| present.read_end) {
            Some(read_end) => log_start.min(read_end),
            None => log_start,
        }
    }

    /// Returns those of `offsets` whose records the target does not have through other copies.
    fn missing_in_target(&self, partition: SourcePartition, offsets: &Range<i64>) -> Ranges {
        match self.to_read.present.get(&partition) {
            Some(present) => present.offsets.absent(offsets),
            None => Ranges::default().absent(offsets),
        }
    }

    /// Adds a partition to the plan. What the source no longer has from `desired_start` on is accounted for as lost.
    fn add_range(&mut self, partition: SourcePartition, desired_start: i64, mut account: Account) {
        let name = partition.named(&self.topics);
        let offsets = partition.offsets(&self.topics);

        let deleted = desired_start..offsets.start;
        for lost in self.missing_in_target(partition, &deleted).iter() {
            self.to_read.gaps.push(Shortfall::Deleted {
                partition: name.clone(),
                offsets: lost.clone(),
            });
            account.lost.insert(lost);
        }

        // A copy from a backup inherits what that backup has lost.
        if let Kind::Backup(backup) = &self.source.0 {
            let from = match self.options.start {
                Start::Offset(offset) => offset,
                _ => 0,
            };
            self.to_read.gaps.extend(backup.gaps(&name, from));

            let stored = backup.account(name);
            for lost in stored.lost.within(&(from..i64::MAX)).iter() {
                account.lost.insert(lost);
            }

            // A repair of the source does not clear the flag, because its tombstones may lie before the resume point.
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
        if !resume_points.is_empty() {
            let is_relative = self.options.start_moves || matches!(self.options.start, Start::Last(_));
            let more = if is_relative {
                ", so that nothing in between is skipped"
            } else {
                ""
            };
            tell(&format!("resuming where an earlier run stopped{more}"));
        }

        let mut lost = Vec::new();
        for (&partition, resume_point) in resume_points {
            for offsets in resume_point.account.lost.iter() {
                let name = partition.named(&self.topics);
                for part in self.missing_in_target(partition, &offsets).iter() {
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
    }
}
