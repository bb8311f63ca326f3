//! Produces the copied batches to a target cluster, and records their progress in the ledger.
//!
//! The *ledger* is a local file from which the next run resumes. No batch is sent before its ledger entry is flushed,
//! and each acknowledgement is recorded in order. That lets the next run resume without duplicates, wherever this one
//! is killed.
//!
//! The copy's read loop queues *pieces* with [`Writer::push`], and drives the producer with [`Writer::step`]. A piece
//! is a batch for the target, with the ranges of offsets that its records have in the source (`Piece::runs`). The
//! producer may split a batch that is too large, and send it in *parts*.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use kt_changes::configs::changes::AlterConfigs;
use kt_changes::plan::{Gate, Plan};
use kt_client::admin::{Admin, ConfigResource, ResourceType};
use kt_client::consumer::mark::Mark;
use kt_client::producer::{self, BatchId, Numbered, Outcome, Producer, ProducerId, Progress, Sequence};
use kt_formats::TopicPartition;

use super::configs::{self, Rejection, replaced_timestamps};
use super::groups::{Remarks, Translation};
use super::history::History;
use super::ledger::{Entry, NO_PRODUCER, PartitionKey, Position, SentBatch};
use crate::accounting::account::Account;
use crate::accounting::shortfall::Shortfall;
use crate::error::{Error, Result, refused};
use crate::inventory::{Topic, TopicDetails};
use crate::planning::read_plan::OffsetsToRead;
use crate::transfer::shape::{Piece, count};
use crate::transfer::sink::{SourcePartition, Written};

/// Reading pauses while this many bytes are waiting to be acknowledged.
const QUEUE_BYTES: usize = 12 << 20;

/// A partition's key in the ledger, and the partition of the target that its records go to.
struct Route {
    key: PartitionKey,
    to: TopicPartition,
}

/// A piece that is not fully acknowledged yet.
struct QueuedPiece {
    /// `None` for a piece without records. Such a piece only advances the position, once the pieces before it are done.
    batch: Option<BatchId>,
    piece: Piece,
    /// How many of its records are acknowledged. The producer may split a batch into parts.
    acknowledged_records: usize,
}

/// The pieces of one partition, the oldest first.
struct Queue {
    route: Route,
    pieces: VecDeque<QueuedPiece>,
}

pub(crate) struct Writer {
    admin: Admin,
    producer: Producer,
    history: History,
    /// For each topic, the rejections that permissive configs can remove.
    removable: Vec<BTreeSet<Rejection>>,
    queues: BTreeMap<SourcePartition, Queue>,
    /// The partition of the source for each partition of the target.
    source_partitions: HashMap<TopicPartition, SourcePartition>,
    queued_bytes: usize,
    /// The first error. [`Writer::step`] first returns the pieces that were acknowledged at the same time, and
    /// returns this error on its next call.
    failure: Option<Error>,
}

impl Writer {
    pub(super) fn new(
        admin: Admin,
        mut producer: Producer,
        history: History,
        removable: Vec<BTreeSet<Rejection>>,
        to_read: &OffsetsToRead,
    ) -> Self {
        let mut queues = BTreeMap::new();
        let mut source_partitions = HashMap::new();

        for source_partition in to_read.ranges.iter().map(|range| range.partition) {
            let key = history.ledger_key(source_partition).expect("the run has begun");
            let route = Route {
                key,
                to: source_partition.named(&history.target_topics),
            };
            producer.expect_topic(&route.to, history.target_topics[source_partition.topic].id);

            // A batch of a killed run may still be in flight. The broker discards a duplicate only if it has the same
            // producer id and sequence number, so the producer resumes with those.
            let position = &history.ledger.state.positions[&route.key];
            if !position.unconfirmed.is_empty() && position.producer != NO_PRODUCER {
                let (id, epoch) = position.producer;
                let sequence = Sequence {
                    producer: ProducerId { id, epoch },
                    number: position.sequence,
                };
                producer.resume_with_unconfirmed(&route.to, sequence, position.unconfirmed_records());
            }

            source_partitions.insert(route.to.clone(), source_partition);
            let pieces = VecDeque::new();
            queues.insert(source_partition, Queue { route, pieces });
        }

        Self {
            admin,
            producer,
            history,
            removable,
            queues,
            source_partitions,
            queued_bytes: 0,
            failure: None,
        }
    }

    /// Whether round trips to the target are short.
    pub fn is_near(&self) -> bool {
        self.admin.is_near()
    }

    pub fn has_room(&self) -> bool {
        self.queued_bytes < QUEUE_BYTES
    }

    pub fn is_busy(&self) -> bool {
        self.failure.is_some() || !self.producer.is_idle()
    }

    /// Queues a piece. A piece without a batch is returned as written at once, if no other piece is waiting before it.
    pub fn push(&mut self, source_partition: SourcePartition, piece: Piece) -> Result<Vec<Written>> {
        let Some(queue) = self.queues.get_mut(&source_partition) else {
            return Ok(Vec::new());
        };

        self.queued_bytes += piece.size();
        let batch = piece
            .batch
            .clone()
            .map(|bytes| self.producer.push(&queue.route.to, bytes));
        queue.pieces.push_back(QueuedPiece {
            batch,
            piece,
            acknowledged_records: 0,
        });
        self.pop_pieces_without_batch(source_partition)
    }

    /// Takes the pieces without a batch off the front of a queue.
    fn pop_pieces_without_batch(&mut self, source_partition: SourcePartition) -> Result<Vec<Written>> {
        let mut written = Vec::new();
        if let Some(queue) = self.queues.get_mut(&source_partition) {
            while let Some(QueuedPiece { batch: None, piece, .. }) = queue.pieces.front() {
                self.history
                    .ledger
                    .append(Entry::SkippedTo(queue.route.key, piece.next))?;
                written.push(Written::of(source_partition, piece));
                queue.pieces.pop_front();
            }
        }
        Ok(written)
    }

    /// Discards the batches that have not been sent yet.
    pub fn drop_queued(&mut self) {
        self.producer.discard_queued();
    }

    /// Drives the producer to its next event, and returns the pieces that were acknowledged. Cancel safe.
    pub async fn step(&mut self) -> Result<Vec<Written>> {
        if let Some(e) = self.failure.take() {
            return Err(e);
        }

        let mut written = Vec::new();
        match self.producer.next().await {
            Progress::Numbered(parts) => {
                // These parts have their sequence numbers, but are not sent yet. If one were sent without a ledger
                // entry, the next run could not find out whether it has arrived.
                if let Err(e) = self.record_before_sending(&parts) {
                    self.producer.abandon();
                    return Err(e);
                }
            }
            Progress::Done(outcomes) => {
                for outcome in outcomes {
                    if let Err(e) = self.record_outcome(outcome, &mut written) {
                        self.failure.get_or_insert(e);
                        self.producer.discard_queued();
                    }
                }
            }
            Progress::Idle => {}
        }
        Ok(written)
    }

    fn queue_of(&self, partition: &TopicPartition) -> &Queue {
        &self.queues[&self.source_partitions[partition]]
    }

    /// Records each part in the ledger and flushes it. Only then may the producer send them.
    fn record_before_sending(&mut self, parts: &[Numbered]) -> Result {
        for part in parts {
            self.record_part(part)?;
        }
        self.history.ledger.flush()
    }

    /// Records that a part of a batch is about to be sent.
    fn record_part(&mut self, Numbered { part, sequence }: &Numbered) -> Result {
        let queue = self.queue_of(&part.partition);
        let key = queue.route.key;
        let Some(index) = queue.pieces.iter().position(|queued| queued.batch == Some(part.batch)) else {
            return Ok(());
        };

        // `records_ahead` counts the unacknowledged records before this part. Parts are acknowledged in order, so only
        // the oldest piece can have records that have already arrived. For example, with two queued pieces of 10
        // records, of which 4 are acknowledged, the first part of the second piece has 6 records ahead of it.
        let queued = &queue.pieces[index];
        let records_in_earlier_pieces: i64 = queue
            .pieces
            .range(..index)
            .map(|queued| count(&queued.piece.runs))
            .sum();
        let records_ahead =
            records_in_earlier_pieces + part.records.start as i64 - queue.pieces[0].acknowledged_records as i64;

        let Piece { runs, next, .. } = queued.piece.part(part);
        let (producer, sequence) = match sequence {
            Some(Sequence { producer, number }) => ((producer.id, producer.epoch), *number),
            None => (NO_PRODUCER, 0),
        };

        // The ledger derives all sequence numbers from that of the oldest unacknowledged record. If that record has a
        // new producer id or sequence number, the position starts over from there.
        let position = &self.history.ledger.state.positions[&key];
        let has_new_producer = position.producer != producer;
        let has_new_sequence = producer != NO_PRODUCER && position.sequence != sequence;
        if records_ahead == 0 && (has_new_producer || has_new_sequence) {
            let renumbered = Position {
                producer,
                sequence,
                unconfirmed: Vec::new(),
                ..position.clone()
            };
            self.history
                .ledger
                .append(Entry::SetPosition(key, Box::new(renumbered)))?;
        }

        self.history.ledger.append(Entry::Sent(
            key,
            SentBatch {
                source_ranges: runs,
                next,
                records_ahead,
            },
        ))
    }

    /// Records the broker's response to a part of a batch, and adds what is now complete to `written`.
    fn record_outcome(&mut self, Outcome { part, result, .. }: Outcome, written: &mut Vec<Written>) -> Result {
        let source_partition = self.source_partitions[&part.partition];
        let Some(queue) = self.queues.get_mut(&source_partition) else {
            return Ok(());
        };

        // Only the oldest unacknowledged part counts. After an error, the parts behind it fail too, and are ignored.
        let Some(queued) = queue.pieces.front_mut() else {
            return Ok(());
        };
        let is_next_part = queued.batch == Some(part.batch) && queued.acknowledged_records == part.records.start;
        if !is_next_part {
            return Ok(());
        }

        let key = queue.route.key;
        let piece = queued.piece.part(&part);
        let ack = result.map_err(|cause| Error::Write {
            offset: piece.runs.first().map_or(piece.next, |range| range.start),
            cause: Box::new(cause),
        })?;

        if ack.known_offset().is_none() {
            return Err(refused(format!(
                "partition {} of the target accepted a batch without reporting its offset",
                part.partition
            )));
        }
        if ack.offset < self.history.ledger.state.positions[&key].target_next {
            return Err(refused(format!(
                "partition {} of the target has lost records that were copied, or was deleted and created again; \
                 --verify reports what it lacks",
                part.partition
            )));
        }

        self.history
            .ledger
            .append(Entry::Acknowledged(key, count(&piece.runs), ack.offset))?;
        written.push(Written::of(source_partition, &piece));
        queued.acknowledged_records = part.records.end;

        if queued.piece.ends_with(&part) {
            self.queued_bytes -= queued.piece.size();
            queue.pieces.pop_front();

            // A mark is the fingerprint of a record, by which the next run recognizes the target's log. Only the last
            // queued batch gives one, because taking it means decompressing the batch. A mark includes the timestamp,
            // so it would not match a record whose timestamp the broker has replaced.
            let is_last_batch = queue.pieces.iter().all(|queued| queued.batch.is_none());
            if is_last_batch
                && ack.log_append_time_ms.is_none()
                && let Some(mut mark) = Mark::of(&part.bytes)
            {
                mark.offset = ack.offset;
                self.history.ledger.append(Entry::SetTargetMark(key, mark))?;
            }
            written.extend(self.pop_pieces_without_batch(source_partition)?);
        }

        // A topic with LogAppendTime replaces the records' timestamps, so the copy stops. Without permission to
        // describe the configs, this response is the only sign of that setting.
        match ack.log_append_time_ms {
            Some(_) => Err(replaced_timestamps(&part.partition.topic)),
            None => Ok(()),
        }
    }

    /// Returns the topic whose configs have rejected a record, and why.
    pub fn rejection_in(&self, error: &Error) -> Option<(usize, Rejection)> {
        let Error::Write { cause, .. } = error else { return None };
        let producer::Error::Record { partition, cause } = &**cause else {
            return None;
        };

        Some((self.source_partitions.get(partition)?.topic, Rejection::of(cause.code)?))
    }

    /// Whether the next job can give the topic configs that accept such a record.
    pub fn can_remove(&self, topic: usize, rejection: Rejection) -> bool {
        self.removable[topic].contains(&rejection)
    }

    /// Sets the deferred configs for whose topic and name `is_due` holds. Returns what could not be set.
    pub async fn set_deferred_configs(&mut self, is_due: impl Fn(usize, &str) -> bool) -> Result<Vec<Shortfall>> {
        let mut topics = Vec::new();
        let mut changes = Vec::new();

        for (topic, target) in self.history.target_topics.iter().enumerate() {
            let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, &target.name));
            for (key, setting) in self.history.deferred_configs(topic) {
                if is_due(topic, &key) && setting.is_override {
                    change = change.set(&key, setting.value);
                } else if is_due(topic, &key) {
                    change = change.delete(&key);
                }
            }

            if !change.ops.is_empty() {
                topics.push(topic);
                changes.push(change);
            }
        }
        if changes.is_empty() {
            return Ok(Vec::new());
        }

        let mut shortfalls = Vec::new();
        let results = Plan::of(changes).apply(&Gate::bypass(&self.admin)).await;
        for (topic, (change, result)) in topics.into_iter().zip(results) {
            let mut deferred = self.history.deferred_configs(topic);

            if let Err(e) = result {
                shortfalls.push(Shortfall::Configs {
                    topic: change.resource.name,
                    why: e.text().trim_end_matches('.').to_owned(),
                    configs: configs::in_words(&deferred),
                });
            } else {
                deferred.retain(|key, _| !is_due(topic, key));
                self.history.set_deferred_configs(topic, &deferred)?;
            }
        }
        Ok(shortfalls)
    }

    /// Marks the ledger as closed if no batch is unconfirmed, so that the next run need not search the target.
    pub fn close(&mut self) -> Result {
        let positions = &self.history.ledger.state.positions;
        let is_all_acknowledged = positions.values().all(|position| position.unconfirmed.is_empty());

        if is_all_acknowledged {
            self.history.ledger.append(Entry::Closed)
        } else {
            Ok(())
        }
    }

    /// Records a partition's account: the offsets that were lost, and how the next run recognizes the source's log.
    pub fn note(&mut self, source_partition: SourcePartition, account: Account) -> Result {
        self.history
            .ledger
            .append(Entry::SetAccount(self.queues[&source_partition].route.key, account))
    }

    /// Syncs the ledger to disk.
    pub fn checkpoint(&mut self) -> Result {
        self.history.ledger.sync()
    }

    /// Translates the source's committed offsets, and commits them in the target.
    pub async fn move_groups(&mut self, topics: &[Topic], details: &[TopicDetails]) -> Result<Remarks> {
        let translation = Translation::new(&mut self.history, topics, details, self.queues.keys().copied())?;

        let is_dry_run = false;
        translation.apply(&self.admin, is_dry_run).await
    }
}
