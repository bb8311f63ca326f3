//! Writes the records of some partitions with one producer, then their positions, then their offset syncs.
//!
//! With exactly-once, records and positions are one transaction. Without, a process that is killed in between copies
//! those records again.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::time::Duration;

use kt_client::fetch::Start;
use kt_client::producer::Producer;
use kt_client::wording;
use kt_formats::TopicPartition;

use tokio::sync::{SemaphorePermit, mpsc};
use tokio::time::Instant;

use super::formats::{Entry, Position, Sync};
use super::shift::Assigned;
use super::trail::Trail;
use super::{Flow, internal, trouble};
use crate::accounting::account::Epoch;
use crate::error::Result;
use crate::transfer::read_loop::Count;
use crate::transfer::shape::{Piece, count};

/// The time from a write to the commit of its position. Readers of committed records wait that long for a transaction.
const COMMIT_DELAY: Duration = Duration::from_millis(200);
const RUNS_PER_SYNC: usize = 4000;
/// A position repeats the last runs, in case their syncs are never written.
const RUNS_PER_POSITION: usize = 64;

/// What one response has for a partition.
pub(super) struct Parcel<'a> {
    /// Its index among those of the writer.
    pub partition: usize,
    /// The offset in the source at which it starts.
    pub from: i64,
    /// The partition's copy, unless a transform has chosen another topic.
    pub to: TopicPartition,
    pub pieces: Vec<Piece>,
    /// Those of its records.
    pub epochs: Vec<Epoch>,
    /// Its share of the memory.
    pub room: Option<SemaphorePermit<'a>>,
}

/// A piece, with what its parcel says.
struct Queued {
    partition: usize,
    from: i64,
    to: TopicPartition,
    piece: Piece,
    epochs: Vec<Epoch>,
}

/// How far a partition has been copied.
pub(super) struct Progress<'a> {
    pub of: &'a Assigned<'a>,
    /// The first offset of the source that is not done, once it is known.
    pub next: Option<i64>,
    /// The runs that have no sync yet, after the last one that has. `None` until the start is known.
    pub trail: Option<Trail>,
    /// That of the last record that was copied.
    pub epoch: Option<Epoch>,
    /// Whether its position has to be stored again, because that does not tell its topic.
    pub lacks_ids: bool,
}

impl<'a> Progress<'a> {
    pub fn new(of: &'a Assigned<'a>, next: Option<i64>, trail: Option<Trail>) -> Self {
        Self {
            of,
            next,
            trail,
            epoch: None,
            lacks_ids: false,
        }
    }

    pub fn start(&self) -> Start {
        match (self.next, &self.trail) {
            (Some(offset), _) => Start::Offset(offset),
            (None, None) => Start::Latest,
            (None, Some(_)) => Start::Earliest,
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

    /// A worker shows its positions to users, so there they are only Connect's, and the trail is in a header.
    fn position(&self, is_hosted: bool) -> Option<Entry> {
        let trail = self
            .trail
            .as_ref()
            .map(|trail| trail.tail(RUNS_PER_POSITION).to_string());
        let epoch = self.epoch.filter(|_| !is_hosted);
        let position = Position {
            epoch: epoch.map(|epoch| epoch.number),
            epoch_end: epoch.map(|epoch| epoch.end),
            offset: self.next.filter(|next| *next > 0 || !is_hosted)? - 1,
            trail: trail.clone().filter(|_| !is_hosted),
        };
        Some(Entry {
            trail: trail.filter(|_| is_hosted),
            ..position.entry(&self.of.key)
        })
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
    partitions: Vec<Progress<'a>>,
    /// The partitions that have moved since the last commit, and when the next is due.
    moved: BTreeSet<usize>,
    due: Option<Instant>,
    syncs: mpsc::Sender<Vec<Entry>>,
}

impl<'a> Writer<'a> {
    pub fn new(
        flow: &'a Flow,
        producer: Producer,
        partitions: Vec<Progress<'a>>,
        syncs: mpsc::Sender<Vec<Entry>>,
    ) -> Self {
        let moved = BTreeSet::from_iter((0..partitions.len()).filter(|n| partitions[*n].lacks_ids));
        let due = (!moved.is_empty()).then(Instant::now);
        Self {
            flow,
            producer,
            partitions,
            moved,
            due,
            syncs,
        }
    }

    /// Ends when all parcels are written and their positions stored.
    pub async fn run(mut self, mut incoming: mpsc::UnboundedReceiver<Parcel<'_>>) -> Result {
        // The last owner may have ended between its positions and their syncs.
        self.send_syncs(0..self.partitions.len());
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
            let pieces = parcel.pieces.into_iter().map(|piece| Queued {
                partition: parcel.partition,
                from: parcel.from,
                to: parcel.to.clone(),
                epochs: parcel.epochs.clone(),
                piece,
            });
            queues.entry(parcel.partition).or_default().extend(pieces);
            rooms.push(parcel.room);
        }
        loop {
            let round = Vec::from_iter(queues.values_mut().filter_map(VecDeque::pop_front));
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

    /// Writes one piece of each of some partitions.
    async fn write_round(&mut self, round: Vec<Queued>) -> Result {
        let mut sent = HashMap::new();
        for queued in round {
            match queued.piece.batch.clone() {
                Some(batch) => drop(sent.insert(self.producer.push(&queued.to, batch), queued)),
                None => self.advance(&queued, &queued.piece, None),
            }
        }
        let partitions = || {
            let sorted = BTreeSet::from_iter(sent.values().map(|queued| &queued.to));
            wording::list("partition", &Vec::from_iter(sorted))
        };
        let mut end = Ok(());
        for outcome in trouble::patiently(self.flow, partitions, self.producer.flush()).await {
            let queued = &sent[&outcome.part.batch];
            match outcome.result {
                Ok(written) => self.advance(queued, &queued.piece.part(&outcome.part), written.known_offset()),
                Err(e) => end = end.and(Err(e.into())),
            }
        }
        end
    }

    /// Notes that a piece, or a part of it, is done. `offset` is where its records have arrived.
    fn advance(&mut self, queued: &Queued, done: &Piece, offset: Option<i64>) {
        let progress = &mut self.partitions[queued.partition];
        // Offsets in another topic say nothing about where a group goes on in the copy.
        let offset = offset.filter(|_| queued.to == progress.of.remote);
        progress.advance(queued.from, done, offset);
        if let Some(end) = done.runs.last().map(|run| run.end) {
            progress.epoch = queued
                .epochs
                .iter()
                .find(|epoch| epoch.end >= end)
                .map(|epoch| Epoch { end, ..*epoch });
        }
        let written = Count {
            records: count(&done.runs),
            bytes: done.size() as u64,
        };
        self.flow
            .gauge
            .advance(&progress.of.partition, done.next, written, done.timestamp());
        self.moved.insert(queued.partition);
        self.due.get_or_insert_with(|| Instant::now() + COMMIT_DELAY);
    }

    async fn commit(&mut self) -> Result {
        self.due = None;
        let moved = std::mem::take(&mut self.moved);
        let mut slots = BTreeMap::<i32, Vec<Entry>>::new();
        for partition in moved.iter().map(|partition| &self.partitions[*partition]) {
            slots
                .entry(partition.of.slot)
                .or_default()
                .extend(partition.position(self.flow.host.is_some()));
        }
        for (slot, entries) in slots {
            internal::push(&mut self.producer, &self.flow.offsets.partition(slot), &entries);
        }
        internal::flush(&mut self.producer).await?;
        self.producer.commit().await?;
        self.send_syncs(moved);
        Ok(())
    }

    fn send_syncs(&mut self, partitions: impl IntoIterator<Item = usize>) {
        let syncs = Vec::from_iter(
            partitions
                .into_iter()
                .flat_map(|partition| self.partitions[partition].take_syncs()),
        );
        if !syncs.is_empty() {
            // If there is no room, the reason has been logged. If nobody listens, the flow has no syncs.
            let _ = self.syncs.try_send(syncs);
        }
    }
}
