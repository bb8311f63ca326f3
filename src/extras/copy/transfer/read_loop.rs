//! The main loop of `kt copy` and `kt backup`. Start at [`ReadLoop::run`].
//!
//! The loop reads batches from the source. A [`Shaper`] applies the user's filters and masks, and turns them into
//! [`Piece`]s, which are the batches for the target. Those go at the allowed rate to the [`Sink`], which writes to a
//! cluster or a backup. A copy that *follows* its source (`--follow`) keeps reading new records.
//!
//! Every few seconds, a *checkpoint* makes the progress durable: in a local ledger file if the target is a cluster, and
//! in the manifest of a backup. However the loop ends, it waits briefly for the batches in flight, and takes a last
//! one.
//!
//! A checkpoint also stores each partition's [`Account`], which has what the next run must know: the offsets that were
//! lost, and the time up to which the partition is *complete*. A partition is complete up to 12:00 if every record that
//! the source had at 12:00 has been handled.
//!
//! `groups` copies the offsets of groups once the target has their records. `obstacles` hands over to another job after
//! a failure that a new plan can avoid, and `compaction` does so if the source's cleaner has got ahead of the copy.

mod compaction;
mod groups;
mod obstacles;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use kt_common::progress::Watcher;
use kt_formats::check::Truth;
use kt_java::lang::now_ms;
use kt_records::{Cause, Gap};
use tokio::time::Instant;

use self::groups::GroupOffsets;
use crate::accounting::account::{Account, Ids};
use crate::accounting::purges;
use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::backup::Pruned;
use crate::catalog::SchemaTranslator;
use crate::cluster::survey;
use crate::error::{Error, Result, refused};
use crate::hazards::{filtered_keys, unmatched_fields};
use crate::inventory::{Topic, TopicDetails};
use crate::options::Handover;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::key_table::KeyTable;
use crate::transfer::missed_tombstones::MissedTombstones;
use crate::transfer::shape::{Piece, Shaper};
use crate::transfer::sink::{OffsetRange, Sink, SourcePartition, Written};
use crate::transfer::source::{Change, FetchedBatches, Kind, Scan, Step};

const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// How long a copy that ends early waits for the batches that are in flight.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a copy that is told to stop waits for its last checkpoint.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a checkpoint of a copy that follows its source waits for the groups, or for the configs.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a checkpoint waits for the leaders of offline partitions.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// The configs of 100 topics are read at each checkpoint, and those of more topics less often.
const CONFIGS_INTERVAL_PER_TOPIC: Duration = Duration::from_millis(50);
/// Timers fire late. The rate limiter makes up for a delay up to this long, so that the copy reaches the allowed rate.
const MAX_TIMER_DELAY: Duration = Duration::from_millis(20);

/// How much has been written to the target.
#[derive(Clone, Copy, Debug, Default)]
pub struct Count {
    pub records: i64,
    pub bytes: u64,
}

/// Why a job has ended.
#[derive(Debug)]
pub enum Ending {
    Done,
    Stopped,
    /// The plan no longer fits, so another job has to take over.
    Changed(Handover),
    Failed(Error),
}

#[derive(Debug)]
pub struct Summary {
    /// One entry for each topic.
    pub counts: Vec<Count>,
    /// What should have been copied and was not.
    pub gaps: Vec<Shortfall>,
    pub ending: Ending,
}

pub(crate) struct ReadLoop<'a> {
    read_plan: &'a ReadPlan,
    /// The read plan's topics, updated with the latest configs.
    topics: Vec<Topic>,
    topic_details: Vec<TopicDetails>,
    translator: Option<&'a dyn SchemaTranslator>,
    shapers: Vec<Shaper<'a>>,
    sink: Sink,
    watcher: &'a dyn Watcher,
    accounts: BTreeMap<SourcePartition, Account>,
    /// The next offset of the source that the target lacks.
    positions: HashMap<SourcePartition, i64>,
    counts: Vec<Count>,
    /// The value of `counts` at the last checkpoint.
    stored_counts: Vec<Count>,
    /// What should have been copied and was not.
    shortfalls: Vec<Shortfall>,
    /// The warnings that were shown already, and are not repeated.
    shown_warnings: BTreeSet<String>,
    /// What to hand over to the next job, if the source changes.
    handover: Handover,
    configs_read_at: Instant,
    started_ms: i64,
    /// The offsets of groups that wait until the target has their records.
    pending_groups: Option<GroupOffsets>,
    /// What was deleted from repartition topics before it was read, and is not yet known to be a purge or a loss.
    unexplained_deletions: Vec<OffsetRange>,
    are_fields_checked: bool,
    /// The tombstones that are yet to be written.
    missed_tombstones: HashMap<SourcePartition, MissedTombstones>,
    /// The partitions in whose ranges compaction has left holes.
    with_holes: BTreeSet<SourcePartition>,
    /// The partitions that may have missed tombstones during this job, each with the time when that was noticed.
    suspects: BTreeMap<SourcePartition, i64>,
    /// See [`crate::planning::read_plan::OffsetsToRead::key_tables`].
    key_tables: HashMap<SourcePartition, KeyTable>,
}

/// Returns when the rate limit allows the next write, after a write of `bytes` that was allowed at `allowed_at`.
fn next_write_time(allowed_at: Instant, bytes: usize, bytes_per_second: u64) -> Instant {
    // Idle time is not saved up for a burst, except for the little by which a timer may be late.
    let start = allowed_at.max(Instant::now() - MAX_TIMER_DELAY);
    start + Duration::from_secs_f64(bytes as f64 / bytes_per_second as f64)
}

impl<'a> ReadLoop<'a> {
    pub fn new(
        read_plan: &'a ReadPlan,
        key_tables: HashMap<SourcePartition, KeyTable>,
        sink: Sink,
        translator: Option<&'a dyn SchemaTranslator>,
        watcher: &'a dyn Watcher,
    ) -> Self {
        // The previous job has handed over the topics that were deleted in the source. This job copies those that exist
        // again, and passes on only those that are still missing.
        let mut handover = read_plan.options.handover.clone().unwrap_or_default();
        for topic in &read_plan.topics {
            handover.recreated.remove(&topic.name);
        }
        let counts = vec![Count::default(); read_plan.topics.len()];

        let mut shapers = read_plan.shapers(translator);
        let has_high_latency = matches!(&sink, Sink::Cluster(writer) if !writer.is_near());
        if has_high_latency {
            shapers.iter_mut().for_each(Shaper::tune_for_high_latency);
        }

        Self {
            read_plan,
            topics: read_plan.topics.clone(),
            topic_details: read_plan.facts.clone(),
            translator,
            shapers,
            sink,
            watcher,
            accounts: read_plan.to_read.accounts.clone(),
            positions: read_plan
                .to_read
                .ranges
                .iter()
                .map(|range| (range.partition, range.offsets.start))
                .collect(),
            stored_counts: counts.clone(),
            counts,
            shortfalls: Vec::new(),
            shown_warnings: BTreeSet::new(),
            configs_read_at: Instant::now(),
            started_ms: now_ms(),
            pending_groups: GroupOffsets::of_plan(read_plan),
            unexplained_deletions: Vec::new(),
            are_fields_checked: read_plan.to_read.are_fields_checked,
            missed_tombstones: read_plan.to_read.missed_tombstones.clone(),
            with_holes: BTreeSet::new(),
            suspects: BTreeMap::new(),
            key_tables,
            handover,
        }
    }

    /// Copies until the scan ends, something fails, the source changes, or `stop` is ready.
    pub async fn run(mut self, scan: Scan, stop: impl Future<Output = ()>) -> Summary {
        let read_plan = self.read_plan;
        for gap in &read_plan.to_read.gaps {
            self.add_shortfall(gap.clone());
        }
        self.init_metrics();

        // The gauge holds the metrics, and polls the source's end offsets. A copy that follows its source needs those
        // even if no metrics are served, to know up to which time it is complete.
        let gauge = &read_plan.options.gauge;
        let polls_end_offsets = read_plan.options.follows || gauge.is_shown();
        let mut ending = tokio::select! {
            biased;
            () = stop => Ending::Stopped,
            never = gauge.watch(read_plan.source.admin()), if polls_end_offsets => match never {},
            ending = self.copy_until_ending(scan) => ending,
        };

        // If this times out, the next run finds out whether the remaining batches have arrived.
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, self.drain()).await;

        // An earlier failure takes precedence over a failure to finish.
        let finished = self.finish_in_time(&ending).await;
        if let Err(e) = finished
            && !matches!(ending, Ending::Failed(_))
        {
            ending = Ending::Failed(e);
        }

        // Records are part of a backup only once a checkpoint has stored them.
        let counts = match self.sink {
            Sink::Backup(_) => self.stored_counts,
            Sink::Cluster(_) => self.counts,
        };
        Summary {
            counts,
            gaps: self.shortfalls,
            ending,
        }
    }

    async fn copy_until_ending(&mut self, scan: Scan) -> Ending {
        let result = match self.copy_records(scan).await {
            Ok(Ending::Done) => self.end_round().await,
            Err(e) => self.avoid_obstacle(e).await,
            result => result,
        };
        let result = match result {
            Ok(Ending::Done) => self.catch_up().await,
            result => result,
        };
        result.unwrap_or_else(Ending::Failed)
    }

    fn init_metrics(&self) {
        let ReadPlan {
            topics,
            to_read,
            options,
            ..
        } = self.read_plan;

        let ranges = to_read
            .ranges
            .iter()
            .map(|range| (range.partition.named(topics), Some(range.offsets.clone())));
        options.gauge.assign(ranges);

        // The minimum is `None` if any partition has never been complete.
        let complete_ms = self.accounts.values().map(|account| account.complete_ms).min();
        options.gauge.complete(complete_ms.flatten());
    }

    /// Waits for the batches in flight, and sends no others.
    async fn drain(&mut self) {
        self.sink.drop_queued();
        while self.sink.is_busy() {
            // Errors are ignored, because the ending is already decided. The next run copies what has not arrived.
            let written = self.sink.step().await.unwrap_or_default();
            self.count_written(written);
            self.sink.drop_queued();
        }
    }

    /// Runs [`Self::finish`], with a time limit only if the copy was told to stop.
    async fn finish_in_time(&mut self, ending: &Ending) -> Result {
        let timeout = match ending {
            Ending::Stopped => STOP_TIMEOUT,
            _ => Duration::MAX,
        };

        match tokio::time::timeout(timeout, self.finish(ending)).await {
            Ok(result) => result,
            Err(_) => Err(refused("the target did not acknowledge the last records in time")),
        }
    }

    /// Reads, shapes and writes records, and takes the periodic checkpoints.
    async fn copy_records(&mut self, mut scan: Scan) -> Result<Ending> {
        let options = &self.read_plan.options;

        // Pieces wait in `shaped` until the rate limit allows them, at `allowed_at`.
        let mut shaped = VecDeque::<(SourcePartition, Piece)>::new();
        let mut allowed_at = Instant::now();
        // Once an ending is set, reading stops. The loop returns it when all pieces are written.
        let mut ending = None;
        let mut checkpoints = tokio::time::interval_at(allowed_at + CHECKPOINT_INTERVAL, CHECKPOINT_INTERVAL);

        loop {
            while allowed_at <= Instant::now()
                && let Some((from, piece)) = shaped.pop_front()
            {
                if let Some(rate) = options.rate {
                    allowed_at = next_write_time(allowed_at, piece.size(), rate);
                }
                let written = self.sink.push(from, piece)?;
                self.count_written(written);
            }

            let is_all_written = shaped.is_empty() && !self.sink.is_busy();
            if is_all_written && let Some(ending) = ending {
                return Ok(ending);
            }

            let may_read = ending.is_none() && shaped.is_empty() && self.sink.has_room();
            tokio::select! {
                written = self.sink.step(), if self.sink.is_busy() => self.count_written(written?),
                () = tokio::time::sleep_until(allowed_at), if !shaped.is_empty() => {}
                step = scan.next(), if may_read => ending = self.handle_step(step?, &scan, &mut shaped)?,
                _ = checkpoints.tick() => {
                    self.checkpoint().await?;
                    // This job does not read a partition that it has skipped as offline, so a new job takes over.
                    if ending.is_none() && self.is_offline_partition_back().await {
                        ending = Some(self.hand_over());
                    }
                    if ending.is_none() && self.has_suspect_caught_up() {
                        ending = Some(self.hand_over());
                    }
                    checkpoints.reset();
                }
            }
        }
    }

    /// Handles one event of the source. Returns an ending if reading should stop.
    fn handle_step(
        &mut self,
        step: Step,
        scan: &Scan,
        shaped: &mut VecDeque<(SourcePartition, Piece)>,
    ) -> Result<Option<Ending>> {
        match step {
            Step::FetchedBatches(fetched) => {
                let from = scan.source_partition(&fetched.partition);
                let pieces = self.shape_and_account(from, &fetched)?;
                shaped.extend(pieces.into_iter().map(|piece| (from, piece)));
            }
            Step::Missing(gap) => self.handle_gap(&gap, scan)?,
            Step::Damaged(damage) => {
                self.add_shortfall(Shortfall::DamagedSource(damage.clone()));
                self.record_loss(scan.source_partition(&damage.partition), damage.offsets)?;
            }
            Step::Changed(change) => return Ok(self.handle_change(change)),
            Step::End => return Ok(Some(Ending::Done)),
        }
        Ok(None)
    }

    /// Turns fetched batches into pieces, and updates the account of their partition.
    fn shape_and_account(&mut self, from: SourcePartition, fetched: &FetchedBatches) -> Result<Vec<Piece>> {
        let mut added = Ranges::default();
        if let Some(table) = self.key_tables.get_mut(&from) {
            table.advance(&self.shapers[from.topic], fetched, &mut added)?;
            filtered_keys::check_findings(self.read_plan, from, table)?;
        }

        let options = &self.read_plan.options;
        let mut mask_hits = vec![false; options.masks.len()];
        let mut account = self.accounts[&from].clone();
        account.observe(fetched);

        let mut completed = None;
        if let Some(missed) = self.missed_tombstones.get_mut(&from) {
            completed = Some(missed.fill_holes(fetched, &mut added)?);

            if missed.keys.is_empty() {
                self.missed_tombstones.remove(&from);
                account.may_lack_tombstones = false;
            }
        }
        let completed = completed.as_ref().unwrap_or(fetched);
        let pieces = self.shapers[from.topic].shape_with_added(completed, &added, &mut mask_hits)?;

        // A copy that follows its source may have begun without any record on which to try its masks and filters.
        if !self.are_fields_checked && pieces.iter().any(|piece| piece.batch.is_some()) {
            unmatched_fields::require_hits(options, &mask_hits)?;
            self.are_fields_checked = true;
        }

        // The account remembers whether schema ids were kept or translated, so that a mix of both is noticed.
        let has_translated = self
            .translator
            .is_some_and(|translator| translator.has_translated(from.topic));
        if has_translated {
            if account.ids == Some(Ids::Kept) {
                self.add_shortfall(Shortfall::MixedSchemaIds(fetched.partition.clone()));
            }
            account.ids = Some(Ids::Translated);
        } else if !options.translates && pieces.iter().any(|piece| piece.batch.is_some()) {
            account.ids = Some(Ids::Kept);
        }

        if self.read_plan.source.admin().is_some() && fetched.has_holes() {
            self.with_holes.insert(from);

            if !account.may_lack_tombstones && self.may_have_missed_tombstones(from, fetched) {
                account.may_lack_tombstones = true;
                self.suspects.insert(from, now_ms());
            }
        }

        self.update_account(from, |old| *old = account)?;
        Ok(pieces)
    }

    fn update_account(&mut self, from: SourcePartition, change: impl FnOnce(&mut Account)) -> Result {
        let account = self.accounts.entry(from).or_default();
        change(account);
        self.sink.note(from, account.clone())
    }

    /// Ends the job if the source has a new or recreated topic, or a new partition. Those must be checked and set up
    /// like the rest, so another job takes over. After a deletion, this job continues with the other topics.
    fn handle_change(&mut self, change: Change) -> Option<Ending> {
        let (Change::Grown(details) | Change::Recreated(details) | Change::Deleted(details)) = &change;
        self.watcher.tell(&details.to_string());

        match &change {
            Change::Grown(_) => {}
            Change::Recreated(_) => {
                self.handover.recreated.insert(details.topic.to_string());
            }
            Change::Deleted(_) => {
                // If the topic is created again later, its stored offsets no longer apply, as for a recreated one.
                self.handover.recreated.insert(details.topic.to_string());
                self.read_plan.options.gauge.remove_topic(&details.topic);
                return None;
            }
        }
        Some(self.hand_over())
    }

    /// Records what the source could not deliver as a shortfall. Offsets that were deleted also count as lost in the
    /// account. A partition that was truncated fails the copy.
    fn handle_gap(&mut self, gap: &Gap, scan: &Scan) -> Result {
        match gap {
            Gap::Rewound { partition, from, .. } => {
                return Err(Error::SourceTruncated {
                    partition: partition.clone(),
                    offset: *from,
                });
            }
            Gap::Offsets {
                partition,
                offsets,
                cause: Cause::Deleted,
            } => {
                let partition = scan.source_partition(partition);
                self.record_loss(partition, offsets.clone())?;

                if purges::may_be_purge(gap) {
                    let offsets = offsets.clone();
                    self.unexplained_deletions.push(OffsetRange { partition, offsets });
                    return Ok(());
                }
            }
            Gap::Offsets { .. } | Gap::Partitions { .. } | Gap::Recreated { .. } => {}
        }
        self.add_shortfall(Shortfall::Unread(gap.clone()));
        Ok(())
    }

    fn record_loss(&mut self, from: SourcePartition, offsets: Range<i64>) -> Result {
        self.update_account(from, |account| account.lost.insert(offsets))
    }

    /// Records a shortfall for the summary. A copy that follows its source also shows it at once, because it may never
    /// end.
    fn add_shortfall(&mut self, shortfall: Shortfall) {
        self.read_plan.options.gauge.count_errors(1);
        if self.read_plan.options.follows {
            self.watcher.tell(&shortfall.to_string());
        }
        self.shortfalls.push(shortfall);
    }

    fn tell_once(&mut self, line: String) {
        if !self.shown_warnings.contains(&line) {
            self.watcher.tell(&line);
            self.shown_warnings.insert(line);
        }
    }

    /// Adds written pieces to the counts, the metrics and the progress display.
    fn count_written(&mut self, pieces: impl IntoIterator<Item = Written>) {
        let gauge = &self.read_plan.options.gauge;

        for written in pieces {
            let added = Count {
                records: written.records,
                bytes: written.bytes as u64,
            };
            let total = &mut self.counts[written.from.topic];
            total.records += added.records;
            total.bytes += added.bytes;

            gauge.advance(
                &written.from.named(&self.topics),
                written.next,
                added,
                written.timestamp,
            );

            let previous = self
                .positions
                .insert(written.from, written.next)
                .unwrap_or(written.next);
            self.watcher
                .advance(u64::try_from(written.next - previous).unwrap_or(0));
        }
    }

    /// Takes a periodic checkpoint. A copy that follows its source also copies the offsets of groups.
    async fn checkpoint(&mut self) -> Result {
        let options = &self.read_plan.options;
        let complete_ms = if options.follows {
            options.gauge.reached_ms()
        } else {
            None
        };

        for range in &self.read_plan.to_read.ranges {
            // The gauge drops a deleted topic, which then keeps the last time at which it was complete.
            if options
                .gauge
                .has_partition(&range.partition.named(&self.read_plan.topics))
            {
                self.set_complete_until(range.partition, complete_ms)?;
            }
        }

        // A backup may prune (delete its expired files) only if its configs are current, because a topic may have
        // become compacted.
        let may_prune = self.reread_configs().await;

        let mut problems = Vec::new();
        if options.follows {
            self.add_remaining_tombstones().await?;
            problems = self.copy_groups_if_due(complete_ms).await;
        }

        let is_last = false;
        self.store_progress(may_prune, is_last).await?;
        options.gauge.complete(complete_ms);

        if options.follows {
            if let Err(e) = self.read_groups_again().await {
                problems.push(format!("cannot copy the groups: {e}"));
            }
            if complete_ms > Some(self.started_ms) {
                problems.extend(self.resume_compaction().await?);
            }
        }

        options.gauge.count_errors(problems.len());
        for problem in problems {
            self.tell_once(problem);
        }
        Ok(())
    }

    /// Takes the last checkpoint, and gives a target cluster its deferred configs unless another job continues.
    async fn finish(&mut self, ending: &Ending) -> Result {
        let read_plan = self.read_plan;

        // A partition that has reached its end has all that the source had when it was surveyed or backed up. With a
        // relative end time, it is complete only up to that time.
        let until = read_plan.options.moving_until().unwrap_or(i64::MAX);
        for range in &read_plan.to_read.ranges {
            let as_of = match &read_plan.source.0 {
                Kind::Cluster(_) => Some(read_plan.began_ms),
                Kind::Backup(backup) => backup.account(range.partition.named(&read_plan.topics)).complete_ms,
            };
            if self.positions[&range.partition] >= range.offsets.end {
                self.set_complete_until(range.partition, as_of.map(|ms| ms.min(until)))?;
            }
        }

        if matches!(ending, Ending::Done) {
            self.add_remaining_tombstones().await?;
        }
        if !matches!(ending, Ending::Changed(_)) {
            self.report_suspects();
        }

        // The progress is stored first, so that an unreachable cluster cannot hold it up. A backup that follows its
        // source prunes only at periodic checkpoints, which refresh the configs first.
        let may_prune = !read_plan.options.follows;
        let is_last = true;
        self.store_progress(may_prune, is_last).await?;

        let Sink::Cluster(writer) = &mut self.sink else {
            return Ok(());
        };
        if !matches!(ending, Ending::Changed(_)) {
            self.shortfalls.extend(writer.set_deferred_configs(|_, _| true).await?);
        }
        writer.close()?;
        writer.checkpoint()
    }

    /// Records that a partition has all that the source had at the time `ms`. A backup always stores that time. A
    /// ledger needs it only for topics that may be compacted, to notice missed tombstones.
    fn set_complete_until(&mut self, partition: SourcePartition, ms: Option<i64>) -> Result {
        let may_be_compacted = self.topic_details[partition.topic].is_compacted() != Truth::No;
        let is_needed = matches!(self.sink, Sink::Backup(_)) || may_be_compacted;

        // `None` is less than any `Some`, so the time never moves back, and an unknown time changes nothing.
        if is_needed && ms > self.accounts[&partition].complete_ms {
            self.update_account(partition, |account| account.complete_ms = ms)?;
        }
        Ok(())
    }

    /// Whether a partition that was skipped as offline can be read now.
    async fn is_offline_partition_back(&self) -> bool {
        let options = &self.read_plan.options;
        let Some(admin) = self.read_plan.source.admin() else {
            return false;
        };
        if !options.follows || options.offline.is_empty() {
            return false;
        }

        let admin = admin.with_timeout(PROBE_TIMEOUT);
        let still_offline = survey::offline(&admin, &options.offline).await;
        still_offline != options.offline
    }

    /// Refreshes the configs of a backup that follows its source. Returns false if they may be stale, because they
    /// could not be read or were not due yet. Any other job keeps the configs that it has planned with, and gets
    /// true.
    async fn reread_configs(&mut self) -> bool {
        let Sink::Backup(writer) = &mut self.sink else {
            return true;
        };
        let admin = match self.read_plan.source.admin() {
            Some(admin) if self.read_plan.options.follows => admin.with_timeout(REFRESH_TIMEOUT),
            _ => return true,
        };
        if self.configs_read_at.elapsed() < CONFIGS_INTERVAL_PER_TOPIC * self.topics.len() as u32 {
            return false;
        }

        let is_current = survey::reread_configs(&admin, &mut self.topics, &mut self.topic_details).await;
        writer.note_configs(&self.topics, &self.topic_details);

        // If the ACLs cannot be read now, the stored ones stay until the next attempt.
        if self.read_plan.acls.is_some()
            && let Ok(acls) = survey::acls(&admin).await
        {
            writer.note_acls(&acls, &self.topics, &self.topic_details);
        }

        // What a compacted topic has deleted may be pruned.
        let compacted = SourcePartition::all(&self.topics).filter(|partition| {
            let details = &self.topic_details[partition.topic];
            is_current && details.expires() && details.tombstone_ms().is_some()
        });
        let compacted: Vec<_> = compacted.collect();
        let names: Vec<_> = compacted
            .iter()
            .map(|partition| partition.named(&self.topics))
            .collect();
        let starts = survey::log_starts(&admin, &names).await;
        for (partition, name) in compacted.into_iter().zip(&names) {
            if let Some(&start) = starts.get(name) {
                writer.note_source_start(partition, start);
            }
        }

        self.configs_read_at = Instant::now();
        is_current
    }

    /// Makes the progress durable. The arguments matter only to a backup: `may_prune` lets it delete its expired files,
    /// and `is_last` makes it write its manifest even if that has not changed.
    async fn store_progress(&mut self, may_prune: bool, is_last: bool) -> Result {
        match &mut self.sink {
            Sink::Cluster(writer) => writer.checkpoint()?,
            Sink::Backup(writer) => {
                // The translator sees each schema id before its record is written, so no checkpoint has a record
                // without its schema.
                for topic in 0..self.topics.len() {
                    if let Some(catalog) = self.translator.and_then(|translator| translator.catalog(topic)) {
                        writer.note_schemas(topic, catalog)?;
                    }
                }

                let pruned = writer.checkpoint(may_prune, is_last).await?;
                Pruned::report(&pruned, self.watcher);
            }
        }
        self.stored_counts.clone_from(&self.counts);
        Ok(())
    }
}
