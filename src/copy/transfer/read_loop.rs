//! Moves the records, at the allowed rate, and notes how far it has come.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use kt_java::lang::now_ms;
use kt_ops::records::{Cause, Gap};
use tokio::time::Instant;

use crate::accounting::account::{Account, Ids};
use crate::accounting::ranges::overlap;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::Carrier;
use crate::cluster::survey;
use crate::error::{Error, Result, refused};
use crate::inventory::{Facts, Topic};
use crate::options::Sequel;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::shape::{Piece, Shaper};
use crate::transfer::sink::{Sink, SourcePartition, Written};
use crate::transfer::source::{Change, Kind, Load, Scan, Step};

const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// How long a copy that ends early waits for the batches that are under way.
const DRAIN_LIMIT: Duration = Duration::from_secs(2);
/// How long a copy that is told to stop waits for its last checkpoint.
const STOP_LIMIT: Duration = Duration::from_secs(10);
/// How long a checkpoint of a copy that follows its source waits for the groups, or for the configs.
const GROUPS_LIMIT: Duration = Duration::from_secs(10);
const PROBE_LIMIT: Duration = Duration::from_secs(2);
/// The configs of 100 topics are read at each checkpoint, and those of more topics less often.
const CONFIGS_INTERVAL_PER_TOPIC: Duration = Duration::from_millis(50);

/// What the target has got.
#[derive(Clone, Copy, Debug, Default)]
pub struct Count {
    pub records: i64,
    pub bytes: u64,
}

#[derive(Debug)]
pub enum Ending {
    Done,
    Stopped,
    /// The source has a new partition, a new topic or a recreated one. All that was read is written.
    Changed(Sequel),
    Failed(Error),
}

#[derive(Debug)]
pub struct Summary {
    /// For each topic.
    pub counts: Vec<Count>,
    /// What should have been copied and was not.
    pub gaps: Vec<Shortfall>,
    pub ending: Ending,
}

/// Shows a copy to the user.
pub trait Watcher {
    /// So many more offsets of the source are done.
    fn advance(&self, offsets: u64);
    fn tell(&self, line: &str);
}

pub(crate) struct ReadLoop<'a> {
    read_plan: &'a ReadPlan,
    /// Those of the task, with the latest offsets of groups.
    topics: Vec<Topic>,
    facts: Vec<Facts>,
    carrier: Option<&'a dyn Carrier>,
    shapers: Vec<Shaper<'a>>,
    sink: Sink,
    watcher: &'a dyn Watcher,
    accounts: BTreeMap<SourcePartition, Account>,
    /// The next offset of the source that the target lacks.
    places: HashMap<SourcePartition, i64>,
    counts: Vec<Count>,
    /// The same at the last checkpoint.
    stored_counts: Vec<Count>,
    gaps: Vec<Shortfall>,
    told: BTreeSet<String>,
    sequel: Sequel,
    configs_read_at: Instant,
}

/// Whether compaction may have removed a record. The markers of transactions look the same.
fn has_holes(load: &Load) -> bool {
    let whole = load
        .parsed()
        .map(|batch| batch.header)
        .filter(|header| header.record_count == header.last_offset_delta + 1);
    let covered = whole.map(|header| overlap(&(header.base_offset..header.next_offset()), &load.offsets));
    covered.map(|offsets| offsets.end - offsets.start).sum::<i64>() < load.offsets.end - load.offsets.start
}

impl<'a> ReadLoop<'a> {
    pub fn new(
        read_plan: &'a ReadPlan,
        sink: Sink,
        carrier: Option<&'a dyn Carrier>,
        watcher: &'a dyn Watcher,
    ) -> Self {
        // A topic that is still missing is left for a later job.
        let mut sequel = read_plan.order.sequel.clone().unwrap_or_default();
        for topic in &read_plan.topics {
            sequel.recreated.remove(&topic.name);
        }
        let counts = vec![Count::default(); read_plan.topics.len()];

        let mut shapers = read_plan.shapers(carrier);
        if matches!(&sink, Sink::Cluster(writer) if !writer.is_near()) {
            shapers.iter_mut().for_each(Shaper::suit_distant_target);
        }

        Self {
            read_plan,
            topics: read_plan.topics.clone(),
            facts: read_plan.facts.clone(),
            carrier,
            shapers,
            sink,
            watcher,
            accounts: read_plan.to_read.accounts.clone(),
            places: read_plan
                .to_read
                .ranges
                .iter()
                .map(|own| (own.partition, own.offsets.start))
                .collect(),
            stored_counts: counts.clone(),
            counts,
            gaps: Vec::new(),
            told: BTreeSet::new(),
            configs_read_at: Instant::now(),
            sequel,
        }
    }

    pub async fn run(mut self, scan: Scan, stop: impl Future<Output = ()>) -> Summary {
        let (read_plan, gauge) = (self.read_plan, &self.read_plan.order.gauge);
        read_plan.to_read.gaps.iter().for_each(|gap| self.report(gap.clone()));
        gauge.assign(
            read_plan
                .to_read
                .ranges
                .iter()
                .map(|own| (own.partition.named(&read_plan.topics), Some(own.offsets.clone()))),
        );
        gauge.complete(
            self.accounts
                .values()
                .map(|account| account.complete_ms)
                .min()
                .flatten(),
        );
        let mut ending = tokio::select! {
            biased;
            () = stop => Ending::Stopped,
            never = gauge.watch(read_plan.source.admin()), if read_plan.order.options.follows || gauge.is_shown() => match never {},
            end = self.pump(scan) => end.unwrap_or_else(Ending::Failed),
        };
        let drained = async {
            self.sink.drop_queued();
            while self.sink.is_busy() {
                let written = self.sink.step().await.unwrap_or_default();
                self.count(written);
                self.sink.drop_queued();
            }
        };
        // The next run finds out what has become of the rest.
        let _ = tokio::time::timeout(DRAIN_LIMIT, drained).await;
        let limit = if matches!(ending, Ending::Stopped) {
            STOP_LIMIT
        } else {
            Duration::MAX
        };
        let finished = tokio::time::timeout(limit, self.finish(matches!(ending, Ending::Done))).await;
        match finished.unwrap_or_else(|_| Err(refused("the target did not acknowledge the last records in time"))) {
            Err(e) if !matches!(ending, Ending::Failed(_)) => ending = Ending::Failed(e),
            Err(_) | Ok(()) => {}
        }
        let counts = if matches!(self.sink, Sink::Backup(_)) {
            self.stored_counts
        } else {
            self.counts
        };
        Summary {
            counts,
            gaps: self.gaps,
            ending,
        }
    }

    async fn pump(&mut self, mut scan: Scan) -> Result<Ending> {
        let options = &self.read_plan.order.options;
        let mut shaped = VecDeque::<(SourcePartition, Piece)>::new();
        let (mut ending, mut allowed_at) = (None, Instant::now());
        let mut checkpoints = tokio::time::interval_at(allowed_at + CHECKPOINT_INTERVAL, CHECKPOINT_INTERVAL);
        loop {
            while allowed_at <= Instant::now()
                && let Some((from, piece)) = shaped.pop_front()
            {
                if let Some(rate) = options.rate {
                    // Timers fire late, and that time is not lost.
                    let since = allowed_at.max(Instant::now() - Duration::from_millis(20));
                    allowed_at = since + Duration::from_secs_f64(piece.size() as f64 / rate as f64);
                }
                let written = self.sink.push(from, piece)?;
                self.count(written);
            }
            if let Some(ending) = ending.take_if(|_| shaped.is_empty() && !self.sink.is_busy()) {
                return Ok(ending);
            }
            tokio::select! {
                written = self.sink.step(), if self.sink.is_busy() => self.count(written?),
                () = tokio::time::sleep_until(allowed_at), if !shaped.is_empty() => {}
                step = scan.next(), if ending.is_none() && shaped.is_empty() && self.sink.has_room() => match step? {
                    Step::Load(load) => {
                        let from = scan.own(&load.partition);
                        shaped.extend(self.shape(from, &load)?.into_iter().map(|piece| (from, piece)));
                    }
                    Step::Missing(gap) => self.note_gap(&gap, &scan)?,
                    Step::Damaged(damage) => {
                        self.report(Shortfall::DamagedSource(damage.clone()));
                        self.lose(scan.own(&damage.partition), damage.offsets)?;
                    }
                    Step::Changed(change) => ending = self.take_change(change),
                    Step::End => ending = Some(Ending::Done),
                },
                _ = checkpoints.tick() => {
                    self.pause().await?;
                    if ending.is_none() && self.has_new_leader().await {
                        ending = Some(Ending::Changed(self.sequel.clone()));
                    }
                    checkpoints.reset();
                }
            }
        }
    }

    fn shape(&mut self, from: SourcePartition, load: &Load) -> Result<Vec<Piece>> {
        let (read_plan, name) = (self.read_plan, &load.partition.topic);
        let pieces = self.shapers[from.topic].shape(load, &mut vec![false; read_plan.order.options.masks.len()])?;
        let mut account = self.accounts[&from].clone();
        account.observe(load);
        if self.carrier.is_some_and(|carrier| carrier.has_translated(from.topic)) {
            if account.ids.replace(Ids::Translated) == Some(Ids::Kept) {
                self.report(Shortfall::MixedSchemaIds(load.partition.clone()));
            }
        } else if !read_plan.order.translates && pieces.iter().any(|piece| piece.batch.is_some()) {
            account.ids = Some(Ids::Kept);
        }
        let since = account.complete_ms.or(account.began_ms);
        let is_overdue = self.facts[from.topic]
            .tombstone_ms()
            .is_some_and(|ms| since.is_none_or(|since| now_ms() - since > ms));
        // Without an earlier record in the target, no tombstone is needed.
        let has_earlier = self.accounts[&from].mark.is_some() || since.is_none();
        if is_overdue && has_earlier && read_plan.source.admin().is_some() && has_holes(load) {
            account.may_lack_tombstones = true;
            self.tell_once(format!(
                "warning: topic {name} was not read to its end within its delete.retention.ms, so compaction may \
                 have removed tombstones, and deleted keys may remain in the target; check with --verify"
            ));
        }
        self.update(from, |old| *old = account)?;
        Ok(pieces)
    }

    fn update(&mut self, from: SourcePartition, change: impl FnOnce(&mut Account)) -> Result {
        let account = self.accounts.entry(from).or_default();
        change(account);
        self.sink.note(from, account.clone())
    }

    /// What is new has to be checked and set up like the rest, so another job takes over.
    fn take_change(&mut self, change: Change) -> Option<Ending> {
        let (Change::Grown(news) | Change::Recreated(news) | Change::Deleted(news)) = &change;
        self.watcher.tell(&news.to_string());
        if !matches!(change, Change::Grown(_)) {
            self.sequel.recreated.insert(news.topic.to_string());
        }
        if matches!(change, Change::Deleted(_)) {
            self.read_plan.order.gauge.remove_topic(&news.topic);
            return None;
        }
        Some(Ending::Changed(self.sequel.clone()))
    }

    fn note_gap(&mut self, gap: &Gap, scan: &Scan) -> Result {
        match gap {
            Gap::Rewound { partition, from, .. } => {
                let (partition, offset) = (partition.clone(), *from);
                return Err(Error::SourceTruncated { partition, offset });
            }
            Gap::Offsets {
                partition,
                offsets,
                cause: Cause::Deleted,
            } => self.lose(scan.own(partition), offsets.clone())?,
            Gap::Offsets { .. } | Gap::Partitions { .. } | Gap::Recreated { .. } => {}
        }
        self.report(Shortfall::Unread(gap.clone()));
        Ok(())
    }

    fn lose(&mut self, from: SourcePartition, offsets: Range<i64>) -> Result {
        self.update(from, |account| account.lost.insert(offsets))
    }

    /// A copy that follows its source has no end at which to tell.
    fn report(&mut self, gap: Shortfall) {
        self.read_plan.order.gauge.count_errors(1);
        if self.read_plan.order.options.follows {
            self.watcher.tell(&gap.to_string());
        }
        self.gaps.push(gap);
    }

    fn tell_once(&mut self, line: String) {
        if !self.told.contains(&line) {
            self.watcher.tell(&line);
            self.told.insert(line);
        }
    }

    fn count(&mut self, all: impl IntoIterator<Item = Written>) {
        for written in all {
            let (count, own) = (
                &mut self.counts[written.from.topic],
                Count {
                    records: written.records,
                    bytes: written.bytes as u64,
                },
            );
            count.records += own.records;
            count.bytes += own.bytes;
            self.read_plan
                .order
                .gauge
                .advance(&written.from.named(&self.topics), written.next, own, written.timestamp);
            let before = self.places.insert(written.from, written.next).unwrap_or(written.next);
            self.watcher.advance(u64::try_from(written.next - before).unwrap_or(0));
        }
    }

    /// The checkpoint of a copy that goes on.
    async fn pause(&mut self) -> Result {
        let order = &self.read_plan.order;
        let reached = order.gauge.reached_ms().filter(|_| order.options.follows);
        for own in &self.read_plan.to_read.ranges {
            // A topic that was deleted keeps the last time at which it was complete.
            if order.gauge.has_partition(&own.partition.named(&self.read_plan.topics)) {
                self.complete(own.partition, reached)?;
            }
        }
        let has_current_configs = self.reread_configs().await;
        self.store(has_current_configs, false).await?;
        order.gauge.complete(reached);
        if order.options.follows {
            let problems = self
                .move_groups()
                .await
                .unwrap_or_else(|e| vec![format!("cannot copy the groups: {e}")]);
            order.gauge.count_errors(problems.len());
            problems.into_iter().for_each(|line| self.tell_once(line));
        }
        Ok(())
    }

    async fn finish(&mut self, is_done: bool) -> Result {
        let read_plan = self.read_plan;
        for own in &read_plan.to_read.ranges {
            let as_of = match &read_plan.source.0 {
                Kind::Cluster(_) => Some(read_plan.began_ms),
                Kind::Backup(backup) => backup.account(own.partition.named(&read_plan.topics)).complete_ms,
            };
            let until = read_plan
                .order
                .options
                .until
                .filter(|_| read_plan.order.until_moves)
                .unwrap_or(i64::MAX);
            if self.places[&own.partition] >= own.offsets.end {
                self.complete(own.partition, as_of.map(|ms| ms.min(until)))?;
            }
        }
        // What is written is noted first, so that a source that is away cannot hold that up.
        self.sink
            .close()
            .and(self.store(!read_plan.order.options.follows, true).await)?;
        if is_done && self.has_groups() {
            let problems = self.move_groups().await?;
            self.gaps.extend(problems.into_iter().map(Shortfall::Groups));
            self.store(false, true).await?;
        }
        Ok(())
    }

    /// A ledger only needs the time for tombstones.
    fn complete(&mut self, own: SourcePartition, ms: Option<i64>) -> Result {
        let is_needed = matches!(self.sink, Sink::Backup(_)) || self.facts[own.topic].tombstone_ms().is_some();
        match is_needed && ms > self.accounts[&own].complete_ms {
            true => self.update(own, |account| account.complete_ms = ms),
            false => Ok(()),
        }
    }

    /// Whether a partition that was skipped can be read now.
    async fn has_new_leader(&self) -> bool {
        let order = &self.read_plan.order;
        match self.read_plan.source.admin() {
            Some(admin) if order.options.follows && !order.offline.is_empty() => {
                survey::offline(&admin.with_timeout(PROBE_LIMIT), &order.offline).await != order.offline
            }
            _ => false,
        }
    }

    /// Returns whether a backup knows the current cleanup policies. Otherwise, it could prune a topic that has become compacted.
    async fn reread_configs(&mut self) -> bool {
        let Sink::Backup(writer) = &mut self.sink else {
            return true;
        };
        let admin = match self.read_plan.source.admin() {
            Some(admin) if self.read_plan.order.options.follows => admin.with_timeout(GROUPS_LIMIT),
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

    async fn store(&mut self, may_prune: bool, is_last: bool) -> Result {
        match &mut self.sink {
            Sink::Cluster(writer) => writer.checkpoint()?,
            Sink::Backup(writer) => {
                for topic in 0..self.topics.len() {
                    if let Some(catalog) = self.carrier.and_then(|carrier| carrier.catalog(topic)) {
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

    /// Returns the groups that were left out.
    async fn move_groups(&mut self) -> Result<Vec<String>> {
        if !self.has_groups() {
            return Ok(Vec::new());
        }
        if let Some(admin) = self.read_plan.source.admin() {
            let admin = &admin.with_timeout(if self.read_plan.order.options.follows {
                GROUPS_LIMIT
            } else {
                admin.timeout()
            });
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
        remarks.warnings.into_iter().for_each(|line| self.tell_once(line));
        Ok(remarks.gaps)
    }
}
