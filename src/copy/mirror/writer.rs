//! Writes the records of some partitions with one producer, then their positions, then their offset syncs.
//!
//! With exactly-once, records and positions are one transaction. Without, a process that is killed in between copies
//! those records again.

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::time::Duration;

use kt_client::fetch::Start;
use kt_client::waits;
use kt_formats::TopicPartition;
use kt_ops::storage::producer::Producer;
use tokio::sync::{SemaphorePermit, mpsc};
use tokio::time::Instant;

use super::formats::{Entry, Position, Sync};
use super::shift::Assigned;
use super::trail::Trail;
use super::{Flow, internal, trouble};
use crate::Result;
use crate::shape::Piece;

/// The time from a write to the commit of its position. Readers of committed records wait that long for a transaction.
const COMMIT_DELAY: Duration = Duration::from_millis(200);
const RUNS_PER_SYNC: usize = 4000;
/// A position repeats the last runs, in case their syncs are never written.
const RUNS_PER_POSITION: usize = 64;

/// What one response has for a lane.
pub(super) struct Parcel<'a> {
    pub lane: usize,
    /// The offset in the source at which it starts.
    pub from: i64,
    /// The lane's copy, unless a transform has chosen another topic.
    pub to: TopicPartition,
    pub pieces: Vec<Piece>,
    /// Its share of the memory.
    pub room: Option<SemaphorePermit<'a>>,
}

/// A piece, with the start and the destination of its parcel.
type Queued = (i64, TopicPartition, Piece);

/// A partition on its way.
pub(super) struct Lane<'a> {
    pub of: &'a Assigned<'a>,
    /// The first offset of the source that is not done, once it is known.
    next: Option<i64>,
    /// The runs that have no sync yet, after the last one that has. `None` until the start is known.
    trail: Option<Trail>,
}

impl<'a> Lane<'a> {
    pub fn new(of: &'a Assigned<'a>, next: Option<i64>, trail: Option<Trail>) -> Self {
        Self { of, next, trail }
    }

    pub fn start(&self, is_at_end: bool) -> Start {
        match (self.next, &self.trail) {
            (Some(offset), _) => Start::Offset(offset),
            (None, None) if is_at_end => Start::Latest,
            (None, _) => Start::Earliest,
        }
    }

    /// Notes a piece of a parcel that starts at `from`. `offset` is where its records have arrived.
    fn advance(&mut self, from: i64, piece: &Piece, offset: Option<i64>) {
        let ids = self.of.topic.ids;
        if self
            .next
            .is_some_and(|next| piece.next < next || piece.runs.first().is_some_and(|run| run.start < next))
        {
            // The source was truncated, and uses these offsets again.
            self.trail = None;
        }
        let trail = self.trail.get_or_insert_with(|| Trail::new(ids, from));
        if let Some(offset) = offset {
            if trail.runs.last().is_some_and(|last| offset < last.target_end()) {
                let remote = &self.of.remote;
                tracing::warn!(
                    "partition {remote} has lost records that were copied: it has gone back to offset {offset}"
                );
                *trail = Trail::new(ids, piece.runs.first().map_or(from, |run| run.start));
            }
            trail.extend(&piece.runs, offset);
        }
        self.next = Some(piece.next);
    }

    /// A worker shows its positions to users, so there they are only Connect's.
    fn position(&self, is_hosted: bool) -> Option<Entry> {
        let trail = self.trail.as_ref().filter(|_| !is_hosted);
        let position = Position {
            offset: self.next.filter(|next| *next > 0 || !is_hosted)? - 1,
            trail: trail.map(|trail| trail.tail(RUNS_PER_POSITION).to_string()),
        };
        Some(position.entry(&self.of.key))
    }

    fn take_syncs(&mut self) -> Vec<Entry> {
        let Some(trail) = &mut self.trail else {
            return Vec::new();
        };
        let count = trail.runs.len();
        let parts = (0..count)
            .step_by(RUNS_PER_SYNC)
            .map(|n| trail.part(n..count.min(n + RUNS_PER_SYNC)));
        let syncs = parts.filter_map(|part| Sync::of(&self.of.partition, &part)).collect();
        *trail = trail.tail(1);
        syncs
    }
}

pub(super) struct Writer<'a> {
    flow: &'a Flow,
    producer: Producer,
    lanes: Vec<Lane<'a>>,
    /// The lanes that have moved since the last commit, and when the next is due.
    moved: BTreeSet<usize>,
    due: Option<Instant>,
    syncs: mpsc::Sender<Vec<Entry>>,
}

impl<'a> Writer<'a> {
    pub fn new(flow: &'a Flow, producer: Producer, lanes: Vec<Lane<'a>>, syncs: mpsc::Sender<Vec<Entry>>) -> Self {
        let (moved, due) = (BTreeSet::new(), None);
        Self {
            flow,
            producer,
            lanes,
            moved,
            due,
            syncs,
        }
    }

    /// Ends when all parcels are written and their positions stored.
    pub async fn run(mut self, mut incoming: mpsc::UnboundedReceiver<Parcel<'_>>) -> Result {
        // The last owner may have ended between its positions and their syncs.
        self.send_syncs(0..self.lanes.len());
        let mut parcels = Vec::new();
        loop {
            let more = incoming.recv_many(&mut parcels, usize::MAX);
            let count = match self.due {
                Some(due) => tokio::time::timeout_at(due, more).await.ok(),
                None => Some(more.await),
            };
            if let Err(e) = self.write(std::mem::take(&mut parcels)).await {
                if !self.producer.is_transactional() {
                    // What has arrived need not be copied again. The first error is the one to tell.
                    let _ = self.commit().await;
                }
                return Err(e);
            }
            if count == Some(0) {
                return self.commit().await;
            }
        }
    }

    async fn write(&mut self, parcels: Vec<Parcel<'_>>) -> Result {
        let (mut queues, mut rooms) = (BTreeMap::<usize, VecDeque<Queued>>::new(), Vec::new());
        for parcel in parcels {
            let pieces = parcel
                .pieces
                .into_iter()
                .map(|piece| (parcel.from, parcel.to.clone(), piece));
            queues.entry(parcel.lane).or_default().extend(pieces);
            rooms.push(parcel.room);
        }
        loop {
            // Transforms may send several lanes to one partition, which takes one batch at a time.
            let mut taken = HashSet::new();
            let round = Vec::from_iter(
                queues
                    .iter_mut()
                    .filter(|(_, queue)| queue.front().is_some_and(|(_, to, _)| taken.insert(to.clone())))
                    .filter_map(|(lane, queue)| Some((*lane, queue.pop_front()?))),
            );
            queues.retain(|_, queue| !queue.is_empty());
            self.write_round(round).await?;
            if self.due.is_some_and(|due| due <= Instant::now()) {
                self.commit().await?;
            }
            if queues.is_empty() {
                return Ok(());
            }
        }
    }

    /// Writes one piece of each of some lanes.
    async fn write_round(&mut self, round: Vec<(usize, Queued)>) -> Result {
        let batch = |(_, (_, to, piece)): &(usize, Queued)| Some((to.clone(), piece.batch.clone()?));
        let batches = Vec::from_iter(round.iter().filter_map(batch));
        let partitions = || waits::list("partition", &Vec::from_iter(batches.iter().map(|(tp, _)| tp)));
        let offsets = trouble::patiently(self.flow, partitions, self.producer.send(&batches)).await;
        let (mut offsets, mut end) = (offsets.into_iter(), Ok(()));
        for (lane, (from, to, piece)) in round {
            match piece.batch.as_ref().and_then(|_| offsets.next()).transpose() {
                Ok(offset) => {
                    // Offsets in another topic say nothing about where a group goes on in the copy.
                    let offset = offset.filter(|_| to == self.lanes[lane].of.remote);
                    self.lanes[lane].advance(from, &piece, offset);
                    self.moved.insert(lane);
                    self.due.get_or_insert_with(|| Instant::now() + COMMIT_DELAY);
                }
                Err(e) => end = end.and(Err(e)),
            }
        }
        end
    }

    async fn commit(&mut self) -> Result {
        self.due = None;
        let moved = std::mem::take(&mut self.moved);
        let mut slots = BTreeMap::<i32, Vec<Entry>>::new();
        for lane in moved.iter().map(|lane| &self.lanes[*lane]) {
            slots
                .entry(lane.of.slot)
                .or_default()
                .extend(lane.position(self.flow.host.is_some()));
        }
        let of_slot = |(slot, entries): (i32, Vec<Entry>)| {
            (
                self.flow.offsets.partition(slot),
                internal::batches(&entries).into_iter(),
            )
        };
        let mut slots = Vec::from_iter(slots.into_iter().map(of_slot));
        loop {
            let round = Vec::from_iter(
                slots
                    .iter_mut()
                    .filter_map(|(slot, batches)| Some((slot.clone(), batches.next()?))),
            );
            if round.is_empty() {
                break;
            }
            self.producer
                .send(&round)
                .await
                .into_iter()
                .try_for_each(|offset| offset.map(drop))?;
        }
        self.producer.commit().await?;
        self.send_syncs(moved);
        Ok(())
    }

    fn send_syncs(&mut self, lanes: impl IntoIterator<Item = usize>) {
        let syncs = Vec::from_iter(lanes.into_iter().flat_map(|lane| self.lanes[lane].take_syncs()));
        if !syncs.is_empty() {
            // If there is no room, the reason has been logged. If nobody listens, the flow has no syncs.
            let _ = self.syncs.try_send(syncs);
        }
    }
}
