//! Moves the records, at the allowed rate, and notes how far it has come.

use std::collections::{BTreeSet, HashMap, VecDeque};

use std::time::Duration;

use kt_ops::records::{Cause, Gap};
use tokio::time::Instant;

use crate::cluster::survey;
use crate::error::{Error, Result};
use crate::inventory::Topic;
use crate::job::{Ending, Options, Sequel, Summary};
use crate::shape::{Piece, Shaper};
use crate::sink::{Sink, SourcePartition, Stretch, Written};
use crate::source::{Change, Kind, Load, Source, Step, Stream};

const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// How long a copy that ends early waits for the batches that are under way.
const DRAIN_LIMIT: Duration = Duration::from_secs(2);

/// What the target has got.
#[derive(Clone, Copy, Debug, Default)]
pub struct Count {
    pub records: i64,
    pub bytes: u64,
}

/// Shows a copy to the user.
pub trait Watcher {
    /// So many more offsets of the source are done.
    fn advance(&self, offsets: u64);
    fn tell(&self, line: &str);
}

pub(crate) struct Pump<'a> {
    pub source: &'a Source,
    pub topics: Vec<Topic>,
    pub options: &'a Options,
    pub shapers: Vec<Shaper<'a>>,
    pub sink: Sink,
    pub watcher: &'a dyn Watcher,
    pub counts: Vec<Count>,
    pub gaps: Vec<String>,
    pub sequel: Sequel,
}

/// The next offset of the source that the target lacks, in each partition.
type Places = HashMap<SourcePartition, i64>;

impl Pump<'_> {
    pub async fn run(mut self, stream: Stream, work: &[Stretch], stop: impl Future<Output = ()>) -> Summary {
        let mut places = Places::from_iter(work.iter().map(|own| (own.partition, own.offsets.start)));
        let mut ending = tokio::select! {
            biased;
            () = stop => Ending::Stopped,
            end = self.pump(stream, &mut places) => end.unwrap_or_else(Ending::Failed),
        };
        let drained = async {
            self.sink.drop_queued();
            while self.sink.is_busy() {
                let written = self.sink.step().await.unwrap_or_default();
                self.count(written, &mut places);
                self.sink.drop_queued();
            }
        };
        // The next run finds out what has become of the rest.
        let _ = tokio::time::timeout(DRAIN_LIMIT, drained).await;
        let closed = self.sink.close();
        match closed.and(self.checkpoint(matches!(ending, Ending::Done)).await) {
            Ok(left_out) => self.gaps.extend(left_out),
            Err(_) if matches!(ending, Ending::Failed(_)) => {}
            Err(e) => ending = Ending::Failed(e),
        }
        Summary {
            counts: self.counts,
            gaps: self.gaps,
            ending,
        }
    }

    async fn pump(&mut self, mut stream: Stream, places: &mut Places) -> Result<Ending> {
        let indexes: HashMap<String, usize> = self.topics.iter().map(|topic| topic.name.clone()).zip(0..).collect();
        let (mut shaped, mut told) = (VecDeque::<(SourcePartition, Piece)>::new(), BTreeSet::new());
        let (mut ending, mut allowed_at) = (None, Instant::now());
        let mut checkpoints = tokio::time::interval_at(allowed_at + CHECKPOINT_INTERVAL, CHECKPOINT_INTERVAL);
        checkpoints.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            while allowed_at <= Instant::now()
                && let Some((from, piece)) = shaped.pop_front()
            {
                if let Some(rate) = self.options.rate {
                    // Timers fire late, and that time is not lost.
                    let since = allowed_at.max(Instant::now() - Duration::from_millis(20));
                    allowed_at = since + Duration::from_secs_f64(piece.size() as f64 / rate as f64);
                }
                let written = self.sink.push(from, piece)?;
                self.count(written, places);
            }
            if let Some(ending) = ending.take_if(|_| shaped.is_empty() && !self.sink.is_busy()) {
                return Ok(ending);
            }
            tokio::select! {
                written = self.sink.step(), if self.sink.is_busy() => self.count(written?, places),
                () = tokio::time::sleep_until(allowed_at), if !shaped.is_empty() => {}
                step = stream.next(), if ending.is_none() && shaped.is_empty() && self.sink.has_room() => match step? {
                    Step::Load(load) => {
                        let from = SourcePartition { topic: indexes[&*load.partition.topic], number: load.partition.partition };
                        shaped.extend(self.shape(from, &load)?.into_iter().map(|piece| (from, piece)));
                    }
                    Step::Missing(gap) => self.note(&gap, &indexes)?,
                    Step::Changed(change) => ending = self.take_change(change),
                    Step::End => ending = Some(Ending::Done),
                },
                _ = checkpoints.tick() => {
                    let left_out = self.checkpoint(self.options.follows).await?.into_iter();
                    left_out.filter(|line| told.insert(line.clone())).for_each(|line| self.watcher.tell(&line));
                }
            }
        }
    }

    fn shape(&self, from: SourcePartition, load: &Load) -> Result<Vec<Piece>> {
        self.shapers[from.topic].shape(load, &mut vec![false; self.options.masks.len()])
    }

    /// What is new has to be checked and set up like the rest, so another job takes over.
    fn take_change(&mut self, change: Change) -> Option<Ending> {
        let (Change::Grown(news) | Change::Recreated(news) | Change::Deleted(news)) = &change;
        self.watcher.tell(&news.to_string());
        if !matches!(change, Change::Grown(_)) {
            self.sequel.recreated.insert(news.topic.to_string());
        }
        (!matches!(change, Change::Deleted(_))).then(|| Ending::Changed(self.sequel.clone()))
    }

    fn note(&mut self, gap: &Gap, indexes: &HashMap<String, usize>) -> Result {
        match gap {
            Gap::Rewound { partition, from, .. } => {
                let (partition, offset) = (partition.clone(), *from);
                return Err(Error::SourceTruncated { partition, offset });
            }
            Gap::Offsets {
                partition,
                offsets,
                cause: Cause::Deleted,
            } => {
                let from = SourcePartition {
                    topic: indexes[&*partition.topic],
                    number: partition.partition,
                };
                self.sink.lose(from, offsets.clone());
                if self.options.follows {
                    self.watcher.tell(&gap.to_string());
                }
            }
            Gap::Offsets { .. } | Gap::Partitions { .. } | Gap::Recreated { .. } => {}
        }
        self.gaps.push(gap.to_string());
        Ok(())
    }

    fn count(&mut self, all: impl IntoIterator<Item = Written>, places: &mut Places) {
        for written in all {
            let count = &mut self.counts[written.from.topic];
            count.records += written.records;
            count.bytes += written.bytes as u64;
            let before = places.insert(written.from, written.next).unwrap_or(written.next);
            self.watcher.advance(u64::try_from(written.next - before).unwrap_or(0));
        }
    }

    /// Returns the groups that were left out.
    async fn checkpoint(&mut self, with_groups: bool) -> Result<Vec<String>> {
        let bare = |topic: &Topic| Topic {
            name: topic.name.clone(),
            ..Topic::default()
        };
        // What is written is noted first, so that a source that is away cannot hold that up.
        self.sink
            .checkpoint(&Vec::from_iter(self.topics.iter().map(bare)))
            .await?;
        if !with_groups {
            return Ok(Vec::new());
        }
        if let Kind::Cluster(source) = &self.source.0 {
            match survey::read_groups(&source.admin, &mut self.topics).await {
                Err(e) if self.options.follows => {
                    return Ok(vec![format!("the source does not tell its groups: {e}")]);
                }
                read => read?,
            }
            let has_groups = self.topics.iter().any(|topic| topic.groups.is_some());
            if has_groups && !survey::are_unchanged(&source.admin, &self.topics).await {
                return Ok(vec![
                    "leaving out the groups: a topic was deleted and created again".to_owned(),
                ]);
            }
        }
        match self.topics.iter().any(|topic| topic.groups.is_some()) {
            true => self.sink.checkpoint(&self.topics).await,
            false => Ok(Vec::new()),
        }
    }
}
