//! Moves the records, at the allowed rate, and notes how far it has come.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use kt_client::ApiError;
use kt_formats::TopicPartition;
use kt_ops::records::{Cause, Gap};
use tokio::time::Instant;

use crate::cluster::survey;
use crate::inventory::Topic;
use crate::job::{Options, Report};
use crate::shape::{Piece, Shaper};
use crate::sink::{Lane, Sink, Written};
use crate::source::{Kind, Load, Source, Step, Stream};
use crate::{Result, error};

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
    pub report: Report,
}

/// The offsets in the source that have been read and written.
#[derive(Clone, Copy)]
struct Place {
    read: i64,
    written: i64,
}

type Places = HashMap<Lane, Place>;

fn recreated(partition: &TopicPartition) -> ApiError {
    error(format!(
        "topic {} of the source was deleted and created again",
        partition.topic
    ))
}

fn truncated(partition: &TopicPartition, offset: i64) -> ApiError {
    error(format!(
        "partition {partition} of the source was truncated: it no longer reaches offset {offset}"
    ))
}

impl Pump<'_> {
    pub async fn run(mut self, stream: Stream, lanes: &[(Lane, Range<i64>)], stop: impl Future<Output = ()>) -> Report {
        let mut places = lanes
            .iter()
            .map(|(lane, span)| {
                (
                    *lane,
                    Place {
                        read: span.start,
                        written: span.start,
                    },
                )
            })
            .collect();
        let end = tokio::select! {
            biased;
            () = stop => None,
            end = self.pump(stream, &mut places) => Some(end),
        };
        let is_done = matches!(end, Some(Ok(())));
        self.report.failure = end.and_then(Result::err);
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
        match closed.and(self.checkpoint(is_done).await) {
            Ok(left_out) => self.report.gaps.extend(left_out),
            Err(e) => drop(self.report.failure.get_or_insert(e)),
        }
        self.report
    }

    async fn pump(&mut self, mut stream: Stream, places: &mut Places) -> Result {
        let indexes: HashMap<String, usize> = self.topics.iter().map(|topic| topic.name.clone()).zip(0..).collect();
        let (mut shaped, mut told) = (VecDeque::<(Lane, Piece)>::new(), BTreeSet::new());
        let (mut has_ended, mut allowed_at) = (false, Instant::now());
        let mut checkpoints = tokio::time::interval_at(allowed_at + CHECKPOINT_INTERVAL, CHECKPOINT_INTERVAL);
        checkpoints.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            while allowed_at <= Instant::now()
                && let Some((lane, piece)) = shaped.pop_front()
            {
                if let Some(rate) = self.options.rate {
                    // Timers fire late, and that time is not lost.
                    let from = allowed_at.max(Instant::now() - Duration::from_millis(20));
                    allowed_at = from + Duration::from_secs_f64(piece.size() as f64 / rate as f64);
                }
                let written = self.sink.push(lane, piece)?;
                self.count(written, places);
            }
            if has_ended && shaped.is_empty() && !self.sink.is_busy() {
                return Ok(());
            }
            tokio::select! {
                written = self.sink.step(), if self.sink.is_busy() => self.count(written?, places),
                () = tokio::time::sleep_until(allowed_at), if !shaped.is_empty() => {}
                step = stream.next(), if !has_ended && shaped.is_empty() && self.sink.has_room() => match step? {
                    Step::Load(load) => {
                        let lane = (indexes[&*load.partition.topic], load.partition.partition);
                        shaped.extend(self.shape(lane, &load, places)?.into_iter().map(|piece| (lane, piece)));
                    }
                    Step::Missing(gap) => self.note(&gap, &indexes)?,
                    Step::End => has_ended = true,
                },
                _ = checkpoints.tick() => {
                    let left_out = self.checkpoint(self.options.follows).await?.into_iter();
                    left_out.filter(|line| told.insert(line.clone())).for_each(|line| self.watcher.tell(&line));
                }
            }
        }
    }

    fn shape(&self, lane: Lane, load: &Load, places: &mut Places) -> Result<Vec<Piece>> {
        let Some(place) = places.get_mut(&lane) else {
            return Ok(Vec::new());
        };
        if self.topics[lane.0].differs_from(load.topic_id) {
            return Err(recreated(&load.partition));
        }
        if load.offsets.start < place.read {
            return Err(truncated(&load.partition, place.read));
        }
        place.read = load.offsets.end;
        self.shapers[lane.0].shape(load, &mut vec![false; self.options.masks.len()])
    }

    fn note(&mut self, gap: &Gap, indexes: &HashMap<String, usize>) -> Result {
        match gap {
            Gap::Rewound { partition, from, .. } => return Err(truncated(partition, *from)),
            Gap::Recreated { partition, .. } => return Err(recreated(partition)),
            Gap::Offsets {
                partition,
                offsets,
                cause: Cause::Deleted,
            } => {
                self.sink
                    .lose((indexes[&*partition.topic], partition.partition), offsets.clone());
                if self.options.follows {
                    self.watcher.tell(&gap.to_string());
                }
            }
            Gap::Offsets { .. } | Gap::Partitions { .. } => {}
        }
        self.report.gaps.push(gap.to_string());
        Ok(())
    }

    fn count(&mut self, all: impl IntoIterator<Item = Written>, places: &mut Places) {
        for written in all {
            let count = &mut self.report.counts[written.lane.0];
            (count.records, count.bytes) = (count.records + written.records, count.bytes + written.bytes as u64);
            if let Some(place) = places.get_mut(&written.lane) {
                self.watcher
                    .advance((written.next - std::mem::replace(&mut place.written, written.next)).max(0) as u64);
            }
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
            if self.options.follows {
                survey::check_unchanged(&source.admin, &self.topics).await?;
            }
            match survey::read_groups(&source.admin, &mut self.topics).await {
                Err(e) if self.options.follows => {
                    return Ok(vec![format!("the source does not tell its groups: {}", e.text())]);
                }
                read => read?,
            }
        }
        match self.topics.iter().any(|topic| topic.groups.is_some()) {
            true => self.sink.checkpoint(&self.topics).await,
            false => Ok(Vec::new()),
        }
    }
}
