//! The main loop of a copy: reads the source, shapes its batches, and writes them to the sink at the allowed rate.
//!
//! Every few seconds, a checkpoint makes the progress durable. A copy that follows its source also copies the offsets
//! of groups then. However the loop ends, it waits briefly for the batches in flight, and takes a last checkpoint.
//!
//! A *load* is some fetched batches of one partition. A `Shaper` turns it into *pieces*, which are the batches for the
//! target. The *sink* is the writer of a cluster or a backup. A partition's *account* has what the next run must know
//! about it, such as the offsets that were lost.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use kt_java::lang::now_ms;
use kt_ops::records::{Cause, Gap};
use tokio::time::Instant;

use crate::accounting::account::{Account, Ids};
use crate::accounting::ranges::overlap;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::SchemaTranslator;
use crate::cluster::survey;
use crate::error::{Error, Result, refused};
use crate::inventory::{Topic, TopicDetails};
use crate::options::Handover;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::shape::{Piece, Shaper};
use crate::transfer::sink::{Sink, SourcePartition, Written};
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
    /// The source has a new partition, a new topic or a recreated topic, so another job has to take over. All records
    /// that were read have been written.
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

/// Shows the progress of a copy to the user.
pub trait Watcher {
    /// Reports that this many more offsets of the source are done.
    fn advance(&self, offsets: u64);
    /// Shows a note or a warning.
    fn tell(&self, line: &str);
}

pub(crate) struct ReadLoop<'a> {
    read_plan: &'a ReadPlan,
    /// The read plan's topics, updated with the latest configs and offsets of groups.
    topics: Vec<Topic>,
    facts: Vec<TopicDetails>,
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
    gaps: Vec<Shortfall>,
    /// The warnings that were shown already, and are not repeated.
    reported_lines: BTreeSet<String>,
    /// What to hand over to the next job, if the source changes.
    handover: Handover,
    configs_read_at: Instant,
}

/// Whether some offsets of a load have no record, so that compaction may have removed one. Transaction markers leave
/// the same holes.
fn has_holes(load: &FetchedBatches) -> bool {
    let mut covered = 0;
    for batch in load.parsed() {
        let header = batch.header;
        if header.record_count == header.last_offset_delta + 1 {
            let offsets = overlap(&(header.base_offset..header.next_offset()), &load.offsets);
            covered += offsets.end - offsets.start;
        }
    }
    covered < load.offsets.end - load.offsets.start
}

impl<'a> ReadLoop<'a> {
    pub fn new(
        read_plan: &'a ReadPlan,
        sink: Sink,
        translator: Option<&'a dyn SchemaTranslator>,
        watcher: &'a dyn Watcher,
    ) -> Self {
        // This job handles the recreated topics that exist again. The topics that are still missing are left for a
        // later job.
        let mut handover = read_plan.job.handover.clone().unwrap_or_default();
        for topic in &read_plan.topics {
            handover.recreated.remove(&topic.name);
        }
        let counts = vec![Count::default(); read_plan.topics.len()];

        let mut shapers = read_plan.shapers(translator);
        if matches!(&sink, Sink::Cluster(writer) if !writer.is_near()) {
            shapers.iter_mut().for_each(Shaper::suit_distant_target);
        }

        Self {
            read_plan,
            topics: read_plan.topics.clone(),
            facts: read_plan.facts.clone(),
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
            gaps: Vec::new(),
            reported_lines: BTreeSet::new(),
            configs_read_at: Instant::now(),
            handover,
        }
    }

    /// Copies until the scan ends, something fails, the source changes, or `stop` is ready.
    pub async fn run(mut self, scan: Scan, stop: impl Future<Output = ()>) -> Summary {
        let read_plan = self.read_plan;
        for gap in &read_plan.to_read.gaps {
            self.report(gap.clone());
        }
        self.init_gauge();

        // A copy that follows its source needs the gauge even without metrics, to know up to which time it is complete.
        let gauge = &read_plan.job.gauge;
        let polls_end_offsets = read_plan.job.options.follows || gauge.is_shown();
        let mut ending = tokio::select! {
            biased;
            () = stop => Ending::Stopped,
            never = gauge.watch(read_plan.source.admin()), if polls_end_offsets => match never {},
            result = self.copy_records(scan) => result.unwrap_or_else(Ending::Failed),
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
            gaps: self.gaps,
            ending,
        }
    }

    fn init_gauge(&self) {
        let ReadPlan {
            topics, to_read, job, ..
        } = self.read_plan;

        let ranges = to_read
            .ranges
            .iter()
            .map(|range| (range.partition.named(topics), Some(range.offsets.clone())));
        job.gauge.assign(ranges);

        // The minimum is `None` if any partition has never been complete.
        let complete_ms = self.accounts.values().map(|account| account.complete_ms).min();
        job.gauge.complete(complete_ms.flatten());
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

    async fn finish_in_time(&mut self, ending: &Ending) -> Result {
        let timeout = match ending {
            Ending::Stopped => STOP_TIMEOUT,
            _ => Duration::MAX,
        };
        let is_done = matches!(ending, Ending::Done);

        match tokio::time::timeout(timeout, self.finish(is_done)).await {
            Ok(result) => result,
            Err(_) => Err(refused("the target did not acknowledge the last records in time")),
        }
    }

    async fn copy_records(&mut self, mut scan: Scan) -> Result<Ending> {
        let options = &self.read_plan.job.options;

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
                    let since = allowed_at.max(Instant::now() - MAX_TIMER_DELAY);
                    allowed_at = since + Duration::from_secs_f64(piece.size() as f64 / rate as f64);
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
                    if ending.is_none() && self.has_new_leader().await {
                        ending = Some(Ending::Changed(self.handover.clone()));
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
            Step::FetchedBatches(load) => {
                let from = scan.source_partition(&load.partition);
                let pieces = self.shape(from, &load)?;
                shaped.extend(pieces.into_iter().map(|piece| (from, piece)));
            }
            Step::Missing(gap) => self.handle_gap(&gap, scan)?,
            Step::Damaged(damage) => {
                self.report(Shortfall::DamagedSource(damage.clone()));
                self.record_loss(scan.source_partition(&damage.partition), damage.offsets)?;
            }
            Step::Changed(change) => return Ok(self.handle_change(change)),
            Step::End => return Ok(Some(Ending::Done)),
        }
        Ok(None)
    }

    /// Turns a load into pieces, and updates the account of its partition.
    fn shape(&mut self, from: SourcePartition, load: &FetchedBatches) -> Result<Vec<Piece>> {
        let job = &self.read_plan.job;
        let mut mask_hits = vec![false; job.options.masks.len()];
        let pieces = self.shapers[from.topic].shape(load, &mut mask_hits)?;

        let mut account = self.accounts[&from].clone();
        account.observe(load);

        let has_translated = self
            .translator
            .is_some_and(|translator| translator.has_translated(from.topic));
        if has_translated {
            if account.ids == Some(Ids::Kept) {
                self.report(Shortfall::MixedSchemaIds(load.partition.clone()));
            }
            account.ids = Some(Ids::Translated);
        } else if !job.translates && pieces.iter().any(|piece| piece.batch.is_some()) {
            account.ids = Some(Ids::Kept);
        }

        if self.may_have_missed_tombstones(from, load) {
            account.may_lack_tombstones = true;
            let name = &load.partition.topic;
            self.tell_once(format!(
                "warning: topic {name} was not read to its end within its delete.retention.ms, so compaction may \
                 have removed tombstones, and deleted keys may remain in the target; check with --verify"
            ));
        }

        self.update_account(from, |old| *old = account)?;
        Ok(pieces)
    }

    /// Whether compaction may have removed tombstones from a load before the copy got to it. A broker keeps a tombstone
    /// only for `delete.retention.ms`. The partition's account must not include the load yet.
    fn may_have_missed_tombstones(&self, from: SourcePartition, load: &FetchedBatches) -> bool {
        let Some(tombstone_ms) = self.facts[from.topic].tombstone_ms() else {
            return false;
        };

        let account = &self.accounts[&from];
        let is_at_risk = match account.complete_ms.or(account.began_ms) {
            // A tombstone matters only if an earlier record was read, which it could delete. The account then has a
            // `mark`, which is the fingerprint of a record that was read.
            Some(since) => now_ms() - since > tombstone_ms && account.mark.is_some(),
            // Version 1 of the file formats stores neither times nor marks.
            None => true,
        };

        let is_from_cluster = self.read_plan.source.admin().is_some();
        is_at_risk && is_from_cluster && has_holes(load)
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
                self.handover.recreated.insert(details.topic.to_string());
                self.read_plan.job.gauge.remove_topic(&details.topic);
                return None;
            }
        }
        Some(Ending::Changed(self.handover.clone()))
    }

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
            } => self.record_loss(scan.source_partition(partition), offsets.clone())?,
            Gap::Offsets { .. } | Gap::Partitions { .. } | Gap::Recreated { .. } => {}
        }
        self.report(Shortfall::Unread(gap.clone()));
        Ok(())
    }

    fn record_loss(&mut self, from: SourcePartition, offsets: Range<i64>) -> Result {
        self.update_account(from, |account| account.lost.insert(offsets))
    }

    /// Records a shortfall for the summary. A copy that follows its source also shows it at once, because it may never
    /// end.
    fn report(&mut self, gap: Shortfall) {
        self.read_plan.job.gauge.count_errors(1);
        if self.read_plan.job.options.follows {
            self.watcher.tell(&gap.to_string());
        }
        self.gaps.push(gap);
    }

    fn tell_once(&mut self, line: String) {
        if !self.reported_lines.contains(&line) {
            self.watcher.tell(&line);
            self.reported_lines.insert(line);
        }
    }

    /// Adds written pieces to the counts, the metrics and the progress display.
    fn count_written(&mut self, pieces: impl IntoIterator<Item = Written>) {
        let gauge = &self.read_plan.job.gauge;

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
        let job = &self.read_plan.job;
        let reached_ms = if job.options.follows {
            job.gauge.reached_ms()
        } else {
            None
        };

        for range in &self.read_plan.to_read.ranges {
            // The gauge drops a deleted topic, which then keeps the last time at which it was complete.
            if job.gauge.has_partition(&range.partition.named(&self.read_plan.topics)) {
                self.mark_complete(range.partition, reached_ms)?;
            }
        }

        let may_prune = self.reread_configs().await;
        self.store(may_prune, false).await?;
        job.gauge.complete(reached_ms);

        if job.options.follows {
            let problems = match self.move_groups().await {
                Ok(problems) => problems,
                Err(e) => vec![format!("cannot copy the groups: {e}")],
            };
            job.gauge.count_errors(problems.len());
            for problem in problems {
                self.tell_once(problem);
            }
        }
        Ok(())
    }

    /// Takes the last checkpoint. If the copy is done, it also copies the offsets of groups.
    async fn finish(&mut self, is_done: bool) -> Result {
        let read_plan = self.read_plan;

        // A partition that has reached its end has all that the source had when it was surveyed or backed up. With a
        // relative end time, it is complete only up to that time.
        let until = read_plan.job.moving_until().unwrap_or(i64::MAX);
        for range in &read_plan.to_read.ranges {
            let as_of = match &read_plan.source.0 {
                Kind::Cluster(_) => Some(read_plan.began_ms),
                Kind::Backup(backup) => backup.account(range.partition.named(&read_plan.topics)).complete_ms,
            };
            if self.positions[&range.partition] >= range.offsets.end {
                self.mark_complete(range.partition, as_of.map(|ms| ms.min(until)))?;
            }
        }

        // The progress is stored before the groups are read, so that an unreachable source cannot hold it up. It is
        // stored even if closing fails.
        let closed = self.sink.close();
        let may_prune = !read_plan.job.options.follows;
        let stored = self.store(may_prune, true).await;
        closed.and(stored)?;

        if is_done && self.has_groups() {
            let problems = self.move_groups().await?;
            self.gaps.extend(problems.into_iter().map(Shortfall::Groups));

            // A backup has only noted the groups, and stores them with this checkpoint.
            self.store(false, true).await?;
        }
        Ok(())
    }

    /// Records that a partition has all that the source had at the time `ms`. A backup always stores that time. A
    /// ledger needs it only for compacted topics, to notice missed tombstones.
    fn mark_complete(&mut self, partition: SourcePartition, ms: Option<i64>) -> Result {
        let is_needed = matches!(self.sink, Sink::Backup(_)) || self.facts[partition.topic].tombstone_ms().is_some();

        // `None` is less than any `Some`, so the time never moves back, and an unknown time changes nothing.
        if is_needed && ms > self.accounts[&partition].complete_ms {
            self.update_account(partition, |account| account.complete_ms = ms)?;
        }
        Ok(())
    }

    /// Whether a partition that was skipped as offline can be read now.
    async fn has_new_leader(&self) -> bool {
        let job = &self.read_plan.job;
        match self.read_plan.source.admin() {
            Some(admin) if job.options.follows && !job.offline.is_empty() => {
                survey::offline(&admin.with_timeout(PROBE_TIMEOUT), &job.offline).await != job.offline
            }
            _ => false,
        }
    }

    /// Refreshes the configs of a backup that follows its source. Returns false if the cleanup policies may be stale.
    /// The backup must not prune then, because a topic may have become compacted.
    async fn reread_configs(&mut self) -> bool {
        let Sink::Backup(writer) = &mut self.sink else {
            return true;
        };
        let admin = match self.read_plan.source.admin() {
            Some(admin) if self.read_plan.job.options.follows => admin.with_timeout(REFRESH_TIMEOUT),
            _ => return true,
        };
        if self.configs_read_at.elapsed() < CONFIGS_INTERVAL_PER_TOPIC * self.topics.len() as u32 {
            return false;
        }

        let is_current = survey::reread_configs(&admin, &mut self.topics, &mut self.facts).await;
        writer.note_configs(&self.topics, &self.facts);
        self.configs_read_at = Instant::now();
        is_current
    }

    /// Makes the progress durable. The arguments matter only to a backup: `may_prune` lets it delete its expired files,
    /// and `is_last` makes it write its manifest even if that has not changed.
    async fn store(&mut self, may_prune: bool, is_last: bool) -> Result {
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
                for partitions in pruned.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
                    let records = partitions.iter().map(|pruned| pruned.records as usize).sum();
                    self.watcher.tell(&format!(
                        "pruned {} of topic {}",
                        kt_ops::words::count(records, "record"),
                        partitions[0].partition.topic
                    ));
                }
            }
        }
        self.stored_counts.clone_from(&self.counts);
        Ok(())
    }

    fn has_groups(&self) -> bool {
        self.topics.iter().any(|topic| topic.groups.is_some())
    }

    /// Copies the source's latest committed offsets to the target. Returns a message for each problem.
    async fn move_groups(&mut self) -> Result<Vec<String>> {
        if !self.has_groups() {
            return Ok(Vec::new());
        }

        if let Some(admin) = self.read_plan.source.admin() {
            let follows = self.read_plan.job.options.follows;
            let timeout = if follows { REFRESH_TIMEOUT } else { admin.timeout() };
            let admin = &admin.with_timeout(timeout);

            survey::read_groups(admin, &mut self.topics).await?;
            survey::read_share_groups(admin, &self.topics, &mut self.facts).await?;
            survey::read_offset_metadata(admin, &self.topics, &mut self.facts).await?;
            if !survey::are_unchanged(admin, &self.topics).await {
                return Ok(vec![
                    "skipping the groups: a topic was deleted and created again".to_owned(),
                ]);
            }
        }

        let remarks = match &mut self.sink {
            Sink::Cluster(writer) => writer.move_groups(&self.topics, &self.facts).await?,
            Sink::Backup(writer) => {
                writer.note_groups(&self.topics, &self.facts);
                return Ok(Vec::new());
            }
        };
        for warning in remarks.warnings {
            self.tell_once(warning);
        }
        Ok(remarks.gaps)
    }
}
