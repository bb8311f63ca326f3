//! Reads the source without writing, to find problems before a copy starts.
//!
//! `Job::look_ahead` runs before every copy. It catches what would make the copy fail halfway, such as a record that is
//! too large, and what would go wrong silently, such as a mistyped `--mask`. [`Job::dry_run`] goes further, and may
//! read all records.
//!
//! A `Shaper` applies the copy's filters, masks and size limit to the fetched batches of one topic, exactly as the real
//! copy will. So these checks *shape* records, and discard the result. Topics are identified by their index, and a
//! source without an admin client is a backup.

use std::collections::BTreeSet;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_formats::TopicPartition;
use kt_formats::record::{Batch, Record};
use kt_records::Filter;

use crate::accounting::purges;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::SchemaTranslator;
use crate::cluster;
use crate::error::{Error, Result};
use crate::hazards::unmatched_fields;
use crate::options::Start;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::shape::Piece;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Step;

/// How many offsets of each partition are read by the checks that only take a sample.
pub(crate) const SAMPLE: i64 = 1000;

/// What a copy would do.
#[derive(Debug)]
pub struct DryRun {
    /// For each topic, the number of records to write. If only a sample was read, it is the number of offsets.
    pub records: Vec<i64>,
    /// What the copy would lack.
    pub gaps: Vec<Shortfall>,
}

impl Job {
    pub(crate) async fn look_ahead(&mut self) -> Result {
        self.read_plan.check_sizes_and_fields().await?;
        if let Prepared::Cluster(target) = &mut self.target {
            // `history` is what earlier copies to this target have recorded in their ledger files.
            // Their check refuses to restore a backup into its original topic while that still has the records.
            target.history.check_original(&self.read_plan).await?;
            self.read_plan.check_older_backup(target).await?;
        }
        Ok(())
    }

    /// Completes a dry run.
    ///
    /// It reads all records if any one of them could stop the copy, and otherwise a sample. It also translates the
    /// offsets of groups, without committing them.
    ///
    /// # Errors
    /// The errors that the copy would end with.
    pub fn dry_run<'a>(
        mut self,
        translator: Option<&'a dyn SchemaTranslator>,
        tell: &'a dyn Fn(&str),
    ) -> LocalBoxFuture<'a, Result<DryRun>> {
        async move {
            self.review().await?;

            let mut records = self.offsets();
            let Self { read_plan, target, .. } = self;
            let options = &read_plan.options;
            let mut gaps = read_plan.to_read.gaps.clone();

            let has_rules = !options.masks.is_empty() || !options.selection.filters.is_empty();
            let is_from_backup = read_plan.source.admin().is_none();
            // Any one record could fail a mask, a filter or the translation of its schema, or be damaged in a backup.
            let reads_all = has_rules || translator.is_some() || is_from_backup;
            let ranges = if reads_all {
                records.fill(0);
                read_plan.to_read.ranges.clone()
            } else {
                read_plan.samples()
            };

            let shapers = read_plan.shapers(translator);
            let mut scan = read_plan.source.scan(&ranges, &read_plan.topics)?;
            loop {
                match scan.next().await? {
                    Step::FetchedBatches(fetched) => {
                        let topic = scan.source_partition(&fetched.partition).topic;
                        let mut mask_hits = vec![false; options.masks.len()];
                        let pieces = shapers[topic].shape(&fetched, &mut mask_hits)?;

                        if reads_all {
                            let runs = pieces.iter().flat_map(|piece| &piece.runs);
                            records[topic] += runs.map(|offsets| offsets.end - offsets.start).sum::<i64>();
                        }
                        if matches!(&target, Prepared::Cluster(target) if target.needs_keys(topic)) {
                            check_keys(&fetched.partition, &pieces)?;
                        }
                    }
                    // The real run finds out whether the application has processed these records.
                    Step::Missing(gap) if purges::may_be_purge(&gap) => {}
                    Step::Missing(gap) => gaps.push(Shortfall::Unread(gap)),
                    Step::Damaged(damage) => gaps.push(Shortfall::DamagedSource(damage)),
                    Step::Changed(_) => {}
                    Step::End => break,
                }
            }

            if let Prepared::Cluster(mut target) = target
                && read_plan.held_back.is_empty()
            {
                let remarks = target.dry_run_groups(&read_plan).await?;
                remarks.warnings.iter().for_each(|line| tell(line));
                gaps.extend(remarks.gaps.into_iter().map(Shortfall::Groups));
            }
            Ok(DryRun { records, gaps })
        }
        .boxed_local()
    }
}

/// Fails for a record without a key, as a compacted target would.
fn check_keys(partition: &TopicPartition, pieces: &[Piece]) -> Result {
    for piece in pieces {
        let Some(bytes) = &piece.batch else { continue };
        let Some(batch) = Batch::parse(bytes)? else { continue };

        let mut records = batch.records()?;
        for offset in piece.runs.iter().cloned().flatten() {
            if records.next().transpose()?.is_some_and(|record| record.key.is_none()) {
                return Err(Error::Record {
                    partition: partition.clone(),
                    offset,
                    why: "it has no key, and the target is compacted; --config cleanup.policy=delete changes that"
                        .to_owned(),
                });
            }
        }
    }
    Ok(())
}

impl ReadPlan {
    /// Returns the first [`SAMPLE`] offsets of each range to read.
    pub fn samples(&self) -> Vec<OffsetRange> {
        let mut samples = self.to_read.ranges.clone();
        for OffsetRange { offsets, .. } in &mut samples {
            offsets.end = offsets.end.min(offsets.start + SAMPLE);
        }
        samples
    }

    /// Checks that every record fits into the target, and that every mask and filter finds its field. A mistyped one
    /// would expose what it should hide.
    ///
    /// If a topic allows larger batches in the source than in the target, reading goes on to the end. Otherwise it
    /// stops as soon as there is a record to copy and each field has been found.
    async fn check_sizes_and_fields(&mut self) -> Result {
        let shapers = self.shapers(None);
        let masks = &self.options.masks;

        let may_be_too_large = |topic: usize| {
            self.topics[topic]
                .max_message_bytes
                .is_some_and(|bytes| bytes > shapers[topic].limit)
        };
        let reads_all = (0..self.topics.len()).any(may_be_too_large);

        let filters = &self.options.selection.filters;
        let lacks_filtered_field =
            || !self.to_read.are_fields_checked && !filters.iter().all(Filter::has_matched_field);

        let mut ranges = self.to_read.ranges.clone();
        if reads_all && masks.is_empty() && !lacks_filtered_field() {
            // Only the sizes need a check, so the other topics are not read.
            ranges.retain(|range| may_be_too_large(range.partition.topic));
        }

        let mut scan = self.source.scan(&ranges, &self.topics)?;
        let mut mask_hits = vec![false; masks.len()];
        let mut similar_fields = vec![None; masks.len()];
        let mut has_records = false;
        while reads_all || !has_records || mask_hits.contains(&false) || lacks_filtered_field() {
            let Some(fetched) = scan.next_load().await? else { break };

            // Shaping fails for a record that is too large.
            let topic = scan.source_partition(&fetched.partition).topic;
            let pieces = shapers[topic].shape(&fetched, &mut mask_hits)?;
            has_records |= pieces.iter().any(|piece| piece.batch.is_some());

            unmatched_fields::look_for_similar_fields(masks, &mask_hits, &fetched, &mut similar_fields)?;
        }

        unmatched_fields::refuse_near_misses(&self.options, &mask_hits, &similar_fields)?;

        // Once the fields have been checked, the few records that come later may well lack one.
        if self.to_read.are_fields_checked {
            return Ok(());
        }
        if !has_records {
            return unmatched_fields::require_filtered_fields(&self.options);
        }

        unmatched_fields::require_hits(&self.options, &mask_hits)?;
        self.to_read.are_fields_checked = true;
        Ok(())
    }

    /// Calls `each` with the records in `ranges` as the target would get them, except for their offsets and schema ids.
    pub async fn visit(&self, ranges: &[OffsetRange], mut each: impl FnMut(SourcePartition, &Record<'_>)) -> Result {
        let shapers = self.shapers(None);
        let mut mask_hits = vec![false; self.options.masks.len()];

        let mut scan = self.source.scan(ranges, &self.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            let partition = scan.source_partition(&fetched.partition);
            let pieces = shapers[partition.topic].shape(&fetched, &mut mask_hits)?;

            for bytes in pieces.iter().filter_map(|piece| piece.batch.as_ref()) {
                let Some(batch) = Batch::parse(bytes)? else { continue };

                let mut records = batch.records()?;
                while let Some(record) = records.next().transpose()? {
                    each(partition, &record);
                }
            }
        }
        Ok(())
    }

    /// Returns the topics that have any record to copy in `ranges`.
    pub async fn topics_with_records(&self, ranges: &[OffsetRange]) -> Result<BTreeSet<usize>> {
        let shapers = self.shapers(None);
        let mut scan = self.source.scan(ranges, &self.topics)?;
        let candidates: BTreeSet<_> = ranges.iter().map(|range| range.partition.topic).collect();
        let mut mask_hits = vec![false; self.options.masks.len()];

        let mut found = BTreeSet::new();
        while found != candidates
            && let Some(fetched) = scan.next_load().await?
        {
            let topic = scan.source_partition(&fetched.partition).topic;
            let pieces = shapers[topic].shape(&fetched, &mut mask_hits)?;

            if pieces.iter().any(|piece| piece.batch.is_some()) {
                found.insert(topic);
            }
        }
        Ok(found)
    }

    /// Reports a backup that has older records than the backup that was restored before. All backups of a cluster share
    /// a ledger, so restoring this one only resumes, and would silently skip those records.
    ///
    /// For example, Tuesday's backup has the offsets 500 to 899, and is restored first. Monday's has 0 to 599. Its
    /// restore resumes at offset 900, so the target never gets the offsets 0 to 499.
    async fn check_older_backup(&mut self, target: &mut cluster::Prepared) -> Result {
        let is_from_backup = self.source.admin().is_none();
        let starts_at_first = matches!(self.options.start, Start::First);
        if !is_from_backup || !starts_at_first || self.to_read.resumed.is_empty() {
            return Ok(());
        }

        let first_copied = target.history.first_copied()?;
        let mut older = Vec::new();

        for OffsetRange { partition, offsets } in &self.to_read.ranges {
            let account = &self.to_read.accounts[partition];

            // `start` is the first offset in this backup. `end` is the first that this run reads, or that an earlier
            // run has copied or deliberately skipped. So the target never gets the offsets between the two.
            let start = partition.offsets(&self.topics).start;
            let end = offsets
                .start
                .min(first_copied.get(partition).copied().unwrap_or(i64::MAX))
                .min(account.first_skipped.unwrap_or(i64::MAX));

            // Offsets that the account has as lost are known already.
            let unreported = account.lost.absent(&(start..end));
            if let Some(offsets) = unreported.iter().next() {
                older.push(OffsetRange {
                    partition: *partition,
                    offsets,
                });
            }
        }

        for topic in self.topics_with_records(&older).await? {
            self.to_read
                .gaps
                .push(Shortfall::OlderThanRestored(self.topics[topic].name.clone()));
        }
        Ok(())
    }
}
