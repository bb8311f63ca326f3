//! Writes the records of some partitions to the target with one producer.
//!
//! The order is always the same: first the records, then their positions, then their offset syncs. With exactly-once,
//! the records and the positions are in one transaction. Without it, a process that is killed between the two steps
//! copies those records again when it restarts.
//!
//! A *piece* is a batch for the target, with the source offsets of its records. A *position* says how far a partition
//! has been copied. A *trail* maps source offsets to target offsets, as a list of *runs* of consecutive offsets. Offset
//! syncs publish the trail, so that the offsets of groups can be translated.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::time::Duration;

use kt_client::fetch::Start;
use kt_client::producer::Producer;
use kt_client::wording;
use kt_formats::TopicPartition;

use tokio::sync::{SemaphorePermit, mpsc};
use tokio::time::Instant;

use super::formats::{Entry, OffsetSync, Position};
use super::shift::AssignedPartition;
use super::trail::Trail;
use super::{Flow, internal, trouble};
use crate::accounting::account::Epoch;
use crate::error::Result;
use crate::transfer::read_loop::Count;
use crate::transfer::shape::{Piece, count};

/// The time from a write to the commit of its position. With exactly-once, `read_committed` consumers of the target see
/// the records this much later.
const COMMIT_DELAY: Duration = Duration::from_millis(200);
/// A trail with more runs is split across several offset syncs.
const RUNS_PER_SYNC: usize = 4000;
/// A position repeats this many of the trail's last runs, in case their offset syncs are never written.
const RUNS_PER_POSITION: usize = 64;

/// The records that one fetch response had for one partition, ready to be written.
pub(super) struct Fetched<'a> {
    /// The index of the partition in the writer's list.
    pub partition_index: usize,
    /// The source offset at which the records start.
    pub start_offset: i64,
    /// The partition's copy in the target, unless a transform has chosen another topic.
    pub destination: TopicPartition,
    pub pieces: Vec<Piece>,
    /// The leader epochs of the records in the source.
    pub epochs: Vec<Epoch>,
    /// Counts the records against the shift's memory limit until they are written.
    pub memory_permit: Option<SemaphorePermit<'a>>,
}

/// One piece of a [`Fetched`], with a copy of its other fields.
struct QueuedPiece {
    partition_index: usize,
    start_offset: i64,
    destination: TopicPartition,
    piece: Piece,
    epochs: Vec<Epoch>,
}

/// How far a partition has been copied.
pub(super) struct Progress<'a> {
    pub assigned: &'a AssignedPartition<'a>,
    /// The next source offset to copy. It is `None` for a partition without a position, until the first fetch.
    pub next: Option<i64>,
    /// The last run that has an offset sync, followed by the runs that have none yet. It is `None` for a partition
    /// that starts at its latest offset, until that offset is known.
    pub trail: Option<Trail>,
    /// The leader epoch of the last record that was copied.
    pub epoch: Option<Epoch>,
    /// Whether the stored position lacks the topic ids, and must be stored again to add them.
    pub lacks_topic_ids: bool,
}

impl<'a> Progress<'a> {
    pub fn new(assigned: &'a AssignedPartition<'a>, next: Option<i64>, trail: Option<Trail>) -> Self {
        Self {
            assigned,
            next,
            trail,
            epoch: None,
            lacks_topic_ids: false,
        }
    }

    /// Where the consumer starts to read the partition.
    pub fn start(&self) -> Start {
        match (self.next, &self.trail) {
            (Some(offset), _) => Start::Offset(offset),
            (None, None) => Start::Latest,
            (None, Some(_)) => Start::Earliest,
        }
    }

    /// Moves past a piece that is done. `fetch_start` is the source offset at which its fetch started, and
    /// `target_offset` is the offset that its first record got in the copy, if known.
    fn advance(&mut self, fetch_start: i64, piece: &Piece, target_offset: Option<i64>) {
        let ids = self.assigned.topic.ids;
        let first_record = piece.runs.first().map(|run| run.start);

        if let Some(next) = self.next
            && (piece.next < next || first_record.is_some_and(|first| first < next))
        {
            // The source was truncated and now reuses these offsets, so the trail no longer describes them.
            self.trail = None;
        }

        let trail = self.trail.get_or_insert_with(|| Trail::new(ids, fetch_start));
        if let Some(offset) = target_offset {
            if trail.runs.last().is_some_and(|last| offset < last.target_end()) {
                let remote = &self.assigned.remote;
                tracing::warn!(
                    "partition {remote} has lost records that were copied: it has gone back to offset {offset}"
                );
                *trail = Trail::new(ids, first_record.unwrap_or(fetch_start));
            }
            trail.extend(&piece.runs, offset);
        }
        self.next = Some(piece.next);
    }

    /// Builds the record that stores the position, if there is a position to store.
    fn position_entry(&self, is_connector: bool) -> Option<Entry> {
        let next = self.next?;
        let key = &self.assigned.position_key;
        let trail = self
            .trail
            .as_ref()
            .map(|trail| trail.tail(RUNS_PER_POSITION).to_string());

        if !is_connector {
            let position = Position {
                offset: next - 1,
                trail,
                epoch: self.epoch.map(|epoch| epoch.number),
                epoch_end: self.epoch.map(|epoch| epoch.end),
            };
            return Some(position.entry(key));
        }

        // A Connect worker shows positions to its users. So a connector stores only what Kafka's connector would: an
        // offset that is not negative, and no fields of kt's. The trail goes into a header.
        if next <= 0 {
            return None;
        }
        let position = Position {
            offset: next - 1,
            trail: None,
            epoch: None,
            epoch_end: None,
        };
        Some(Entry {
            trail,
            ..position.entry(key)
        })
    }

    /// Turns the trail into offset syncs, and keeps only its last run.
    fn take_syncs(&mut self) -> Vec<Entry> {
        let Some(trail) = &mut self.trail else {
            return Vec::new();
        };

        let run_count = trail.runs.len();
        let syncs = (0..run_count)
            .step_by(RUNS_PER_SYNC)
            .map(|first| trail.part(first..run_count.min(first + RUNS_PER_SYNC)))
            .filter_map(|part| OffsetSync::entry(&self.assigned.partition, &part))
            .collect();

        *trail = trail.tail(1);
        syncs
    }
}

pub(super) struct Writer<'a> {
    flow: &'a Flow,
    producer: Producer,
    partitions: Vec<Progress<'a>>,
    /// The indexes of the partitions whose positions the next commit must store.
    uncommitted: BTreeSet<usize>,
    /// When the next commit is due. It is `None` while there is nothing to commit.
    commit_due: Option<Instant>,
    /// Passes the offset syncs of each commit to the shift, which writes them in the background.
    syncs: mpsc::Sender<Vec<Entry>>,
}

impl<'a> Writer<'a> {
    pub fn new(
        flow: &'a Flow,
        producer: Producer,
        partitions: Vec<Progress<'a>>,
        syncs: mpsc::Sender<Vec<Entry>>,
    ) -> Self {
        let uncommitted: BTreeSet<_> = (0..partitions.len())
            .filter(|index| partitions[*index].lacks_topic_ids)
            .collect();
        let commit_due = (!uncommitted.is_empty()).then(Instant::now);

        Self {
            flow,
            producer,
            partitions,
            uncommitted,
            commit_due,
            syncs,
        }
    }

    /// Runs until `incoming` is closed, all its records are written, and their positions are stored.
    pub async fn run(mut self, mut incoming: mpsc::UnboundedReceiver<Fetched<'_>>) -> Result {
        // The previous owner may have died after it stored its positions, but before it wrote their offset syncs.
        self.send_syncs(0..self.partitions.len());

        let mut fetches = Vec::new();
        loop {
            let receive = incoming.recv_many(&mut fetches, usize::MAX);
            let received_count = match self.commit_due {
                Some(due) => tokio::time::timeout_at(due, receive).await.ok(),
                None => Some(receive.await),
            };

            // The count is `None` if the commit has become due first. `write` then has no records, and only commits.
            let is_closed = received_count == Some(0);

            if let Err(e) = self.write(std::mem::take(&mut fetches)).await {
                if !self.producer.is_transactional() {
                    // Storing the positions keeps the records that did arrive from being copied again. If that fails
                    // too, the first error is the one to report.
                    let _ = self.commit().await;
                }
                return Err(e);
            }
            if is_closed {
                return self.commit().await;
            }
        }
    }

    /// Writes the records in rounds of one piece per partition, and commits between rounds if a commit is due.
    async fn write(&mut self, fetches: Vec<Fetched<'_>>) -> Result {
        let mut queues = BTreeMap::<usize, VecDeque<QueuedPiece>>::new();
        // The permits are held until this function returns.
        let mut memory_permits = Vec::new();
        for fetched in fetches {
            let pieces = fetched.pieces.into_iter().map(|piece| QueuedPiece {
                partition_index: fetched.partition_index,
                start_offset: fetched.start_offset,
                destination: fetched.destination.clone(),
                epochs: fetched.epochs.clone(),
                piece,
            });
            queues.entry(fetched.partition_index).or_default().extend(pieces);
            memory_permits.push(fetched.memory_permit);
        }

        loop {
            let round = queues.values_mut().filter_map(VecDeque::pop_front).collect();
            queues.retain(|_, queue| !queue.is_empty());
            self.write_round(round).await?;

            if self.commit_due.is_some_and(|due| due <= Instant::now()) {
                self.commit().await?;
            }
            if queues.is_empty() {
                return Ok(());
            }
        }
    }

    /// Writes pieces of different partitions. If some fail, it still records the others, and returns the first error.
    async fn write_round(&mut self, round: Vec<QueuedPiece>) -> Result {
        let mut in_flight = HashMap::new();
        for queued in round {
            match queued.piece.batch.clone() {
                Some(batch) => {
                    let batch_id = self.producer.push(&queued.destination, batch);
                    in_flight.insert(batch_id, queued);
                }
                // A piece without a batch only moves the position.
                None => self.advance(&queued, &queued.piece, None),
            }
        }

        let list_partitions = || {
            let sorted: BTreeSet<_> = in_flight.values().map(|queued| &queued.destination).collect();
            wording::list("partition", &sorted.into_iter().collect::<Vec<_>>())
        };
        let outcomes = trouble::warn_if_slow(self.flow, list_partitions, self.producer.flush()).await;

        let mut result = Ok(());
        for outcome in outcomes {
            let queued = &in_flight[&outcome.part.batch];
            match outcome.result {
                Ok(written) => self.advance(queued, &queued.piece.part(&outcome.part), written.known_offset()),
                Err(e) => result = result.and(Err(e.into())),
            }
        }
        result
    }

    /// Records that `done` is written. It is the queued piece, or a part of it if the producer has split the batch.
    fn advance(&mut self, queued: &QueuedPiece, done: &Piece, target_offset: Option<i64>) {
        let progress = &mut self.partitions[queued.partition_index];

        // If a transform has chosen another topic, the offset there is of no use for translating group offsets.
        let is_in_copy = queued.destination == progress.assigned.remote;
        let offset_in_copy = if is_in_copy { target_offset } else { None };
        progress.advance(queued.start_offset, done, offset_in_copy);

        if let Some(end) = done.runs.last().map(|run| run.end) {
            let epoch_of_last_record = queued.epochs.iter().find(|epoch| epoch.end >= end);
            progress.epoch = epoch_of_last_record.map(|epoch| Epoch { end, ..*epoch });
        }

        let written = Count {
            records: count(&done.runs),
            bytes: done.size() as u64,
        };
        let partition = &progress.assigned.partition;
        self.flow.gauge.advance(partition, done.next, written, done.timestamp());

        self.uncommitted.insert(queued.partition_index);
        self.commit_due.get_or_insert_with(|| Instant::now() + COMMIT_DELAY);
    }

    /// Stores the positions that have moved, commits the transaction if there is one, and queues the offset syncs.
    async fn commit(&mut self) -> Result {
        self.commit_due = None;
        let indexes = std::mem::take(&mut self.uncommitted);
        let is_connector = self.flow.host.is_some();

        let mut positions_by_slot = BTreeMap::<i32, Vec<Entry>>::new();
        for index in &indexes {
            let progress = &self.partitions[*index];
            let positions = positions_by_slot.entry(progress.assigned.slot).or_default();
            positions.extend(progress.position_entry(is_connector));
        }
        for (slot, positions) in positions_by_slot {
            internal::push(&mut self.producer, &self.flow.offsets.partition(slot), &positions);
        }

        internal::flush(&mut self.producer).await?;
        self.producer.commit().await?;
        self.send_syncs(indexes);
        Ok(())
    }

    fn send_syncs(&mut self, partition_indexes: impl IntoIterator<Item = usize>) {
        let syncs: Vec<_> = partition_indexes
            .into_iter()
            .flat_map(|index| self.partitions[index].take_syncs())
            .collect();

        if !syncs.is_empty() {
            // A full channel means that the syncs cannot be written, which the shift logs. A closed channel means that
            // the flow has offset syncs disabled.
            let _ = self.syncs.try_send(syncs);
        }
    }
}
