//! Reads without writing, to find what would go wrong halfway or silently.

use std::collections::BTreeSet;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_formats::record::Batch;

use crate::accounting::shortfall::{Shortfall, restart_advice};
use crate::catalog::Carrier;
use crate::cluster;
use crate::error::{Result, refused};
use crate::options::Start;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::OffsetRange;
use crate::transfer::source::Step;

/// How many offsets of each partition are read to see how old its records are.
pub(crate) const SAMPLE: i64 = 1000;

impl Job {
    pub(crate) async fn look_ahead(&mut self, tell: &dyn Fn(&str)) -> Result {
        self.read_plan.check_sizes_and_masks().await?;
        if let Prepared::Cluster(target) = &mut self.target {
            target.history.check_original(&self.read_plan).await?;
            self.read_plan.check_order(target, tell).await?;
            self.read_plan.check_older_backup(target).await?;
        }
        Ok(())
    }

    /// The rest of a dry run: it reads all records if one of them could stop the copy, and tries the groups. Returns what
    /// the copy would lack.
    ///
    /// # Errors
    /// Those that the copy would end with.
    #[doc(hidden)]
    pub fn dry_run<'a>(
        self,
        carrier: Option<&'a dyn Carrier>,
        tell: &'a dyn Fn(&str),
    ) -> LocalBoxFuture<'a, Result<Vec<Shortfall>>> {
        async move {
            let Self { read_plan, target, .. } = self;
            let (options, mut gaps) = (&read_plan.order.options, read_plan.to_read.gaps.clone());
            let has_rules = !options.masks.is_empty() || !options.selection.filters.is_empty();
            let reads_all = has_rules || carrier.is_some() || read_plan.source.admin().is_none();
            let ranges = if reads_all {
                read_plan.to_read.ranges.clone()
            } else {
                read_plan.samples()
            };
            let shapers = read_plan.shapers(carrier);
            let mut scan = read_plan.source.scan(&ranges, &read_plan.topics)?;
            loop {
                match scan.next().await? {
                    Step::Load(load) => drop(
                        shapers[scan.own(&load.partition).topic].shape(&load, &mut vec![false; options.masks.len()])?,
                    ),
                    Step::Missing(gap) => gaps.push(Shortfall::Unread(gap)),
                    Step::Damaged(damage) => gaps.push(Shortfall::DamagedSource(damage)),
                    Step::Changed(_) => {}
                    Step::End => break,
                }
            }
            if let Prepared::Cluster(target) = target {
                let remarks = target.dry_run_groups(&read_plan).await?;
                remarks.warnings.iter().for_each(|line| tell(line));
                gaps.extend(remarks.gaps.into_iter().map(Shortfall::Groups));
            }
            Ok(gaps)
        }
        .boxed_local()
    }
}

impl ReadPlan {
    pub fn samples(&self) -> Vec<OffsetRange> {
        let mut samples = self.to_read.ranges.clone();
        for OffsetRange { offsets, .. } in &mut samples {
            offsets.end = offsets.end.min(offsets.start + SAMPLE);
        }
        samples
    }

    /// Reads all records that might be too large for the target, and the others until each mask has found its field. A
    /// mistyped mask would give away what it should hide.
    async fn check_sizes_and_masks(&self) -> Result {
        let (shapers, masks) = (self.shapers(None), &self.order.options.masks);
        let is_tight = |topic: usize| {
            self.topics[topic]
                .max_message_bytes
                .is_some_and(|bytes| bytes > shapers[topic].limit)
        };
        let reads_all = (0..self.topics.len()).any(is_tight);
        let (mut hits, mut has_records) = (vec![false; masks.len()], false);
        let mut ranges = self.to_read.ranges.clone();
        ranges.retain(|range| !reads_all || !hits.is_empty() || is_tight(range.partition.topic));
        let mut scan = self.source.scan(&ranges, &self.topics)?;
        while (reads_all || !has_records || hits.contains(&false))
            && let Some(load) = scan.next_load().await?
        {
            let pieces = shapers[scan.own(&load.partition).topic].shape(&load, &mut hits)?;
            has_records |= pieces.iter().any(|piece| piece.batch.is_some());
        }
        match masks.iter().zip(hits).find(|(_, hit)| !hit) {
            // What an earlier run has checked holds for the few records that have come since.
            Some((mask, _)) if has_records && !self.to_read.is_resumed => {
                Err(refused(format!("--mask {mask}: no record has this field")))
            }
            _ => Ok(()),
        }
    }

    /// The topics in which some ranges have a record to copy whose time passes a test.
    pub async fn topics_with(
        &self,
        ranges: &[OffsetRange],
        test: impl Fn(usize, i64) -> bool,
    ) -> Result<BTreeSet<usize>> {
        let shapers = self.shapers(None);
        let mut scan = self.source.scan(ranges, &self.topics)?;
        let asked = BTreeSet::from_iter(ranges.iter().map(|range| range.partition.topic));
        let (mut found, mut hits) = (BTreeSet::new(), vec![false; self.order.options.masks.len()]);
        while found != asked
            && let Some(load) = scan.next_load().await?
        {
            let topic = scan.own(&load.partition).topic;
            let pieces = shapers[topic].shape(&load, &mut hits)?;
            let mut firsts = pieces
                .iter()
                .filter_map(|piece| Batch::parse(piece.batch.as_ref()?).ok()?);
            if firsts.any(|batch| test(topic, batch.header.base_timestamp)) {
                found.insert(topic);
            }
        }
        Ok(found)
    }

    /// All backups of a cluster share a ledger. So the restore of one that reaches further back would only resume.
    async fn check_older_backup(&mut self, target: &mut cluster::Prepared) -> Result {
        if self.source.admin().is_some()
            || !self.to_read.is_resumed
            || !matches!(self.order.options.start, Start::First)
        {
            return Ok(());
        }

        let first_copied = target.history.first_copied()?;
        let mut older = Vec::new();

        for OffsetRange { partition, offsets } in &self.to_read.ranges {
            let end = offsets
                .start
                .min(first_copied.get(partition).copied().unwrap_or(i64::MAX))
                .min(self.to_read.accounts[partition].first_skipped.unwrap_or(i64::MAX));
            let unreported = self.to_read.accounts[partition]
                .lost
                .absent(&(partition.offsets(&self.topics).start..end));
            older.extend(unreported.iter().next().map(|offsets| OffsetRange {
                partition: *partition,
                offsets,
            }));
        }

        for topic in self.topics_with(&older, |_, _| true).await? {
            self.to_read
                .gaps
                .push(Shortfall::OlderThanRestored(self.topics[topic].name.clone()));
        }
        Ok(())
    }

    /// Looks for records that would arrive after newer ones of another copy.
    async fn check_order(&self, target: &cluster::Prepared, tell: &dyn Fn(&str)) -> Result {
        let mut older = self.to_read.ranges.clone();
        for OffsetRange { partition, offsets } in &mut older {
            offsets.end = offsets.end.min(
                self.to_read
                    .present
                    .get(partition)
                    .map_or(0, |present| present.copied_end),
            );
        }
        older.retain(|range| !range.offsets.is_empty());
        for topic in self.topics_with(&older, |_, _| true).await? {
            let name = &self.topics[topic].name;
            let what =
                format!("records of topic {name} come after newer ones, which a copy with other options has brought");
            if target.are_compacted[topic] {
                return Err(refused(format!(
                    "{what}, and compaction would keep the older; {}",
                    restart_advice(name)
                )));
            }
            tell(&format!("warning: {what}"));
        }
        Ok(())
    }
}
