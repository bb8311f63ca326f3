//! Hands pieces to the producer, and notes each batch in the ledger before it is sent and once it has arrived.

use std::collections::{BTreeMap, HashMap, VecDeque};

use kt_client::admin::Admin;
use kt_client::producer::{BatchId, Numbered, Outcome, Producer, ProducerId, Progress, Sequence};
use kt_formats::TopicPartition;

use super::groups::{Remarks, Translation};
use super::history::History;
use super::ledger::{Entry, Key, NO_PRODUCER, Position, Sent};
use super::prepare::replaced_timestamps;
use crate::accounting::account::{Account, Mark};
use crate::error::{Error, Result, refused};
use crate::inventory::{Facts, Topic};
use crate::planning::read_plan::OffsetsToRead;
use crate::transfer::shape::{Piece, count};
use crate::transfer::sink::{SourcePartition, Written};

const QUEUE_BYTES: usize = 12 << 20;

/// Where the records of a partition go.
struct Route {
    key: Key,
    to: TopicPartition,
}

/// A piece that is not written in full yet. One without a batch only waits for those before it.
struct Queued {
    batch: Option<BatchId>,
    piece: Piece,
    /// How many of its records have arrived.
    arrived: usize,
}

struct Queue {
    route: Route,
    pieces: VecDeque<Queued>,
}

pub(crate) struct Writer {
    admin: Admin,
    producer: Producer,
    history: History,
    queues: BTreeMap<SourcePartition, Queue>,
    sources: HashMap<TopicPartition, SourcePartition>,
    queued_bytes: usize,
    /// The first error. What has arrived beside it is told first.
    failure: Option<Error>,
}

impl Writer {
    pub(super) fn new(admin: Admin, mut producer: Producer, history: History, work: &OffsetsToRead) -> Self {
        let (mut queues, mut sources) = (BTreeMap::new(), HashMap::new());
        for from in work.ranges.iter().map(|range| range.partition) {
            let key = history.key(from).expect("the run has begun");
            let route = Route {
                key,
                to: from.named(&history.copies),
            };
            producer.expect_topic(&route.to, history.copies[from.topic].id);
            // A batch of a killed run may still be on its way. The broker only knows it again under the same id.
            let at = &history.ledger.state.positions[&route.key];
            if !at.unconfirmed.is_empty() && at.producer != NO_PRODUCER {
                let (id, epoch) = at.producer;
                let sequence = Sequence {
                    producer: ProducerId { id, epoch },
                    number: at.sequence,
                };
                producer.resume_with_unconfirmed(&route.to, sequence, at.unconfirmed_records());
            }
            sources.insert(route.to.clone(), from);
            let pieces = VecDeque::new();
            queues.insert(from, Queue { route, pieces });
        }
        Self {
            admin,
            producer,
            history,
            queues,
            sources,
            queued_bytes: 0,
            failure: None,
        }
    }

    pub fn is_near(&self) -> bool {
        self.admin.is_near()
    }

    pub fn has_room(&self) -> bool {
        self.queued_bytes < QUEUE_BYTES
    }

    pub fn is_busy(&self) -> bool {
        self.failure.is_some() || !self.producer.is_idle()
    }

    /// Returns the piece if it is done at once, because it has no batch.
    pub fn push(&mut self, from: SourcePartition, piece: Piece) -> Result<Vec<Written>> {
        let Some(queue) = self.queues.get_mut(&from) else {
            return Ok(Vec::new());
        };
        self.queued_bytes += piece.size();
        let batch = piece
            .batch
            .clone()
            .map(|bytes| self.producer.push(&queue.route.to, bytes));
        queue.pieces.push_back(Queued {
            batch,
            piece,
            arrived: 0,
        });
        self.pass(from)
    }

    /// Takes the pieces without a batch off the front of a queue.
    fn pass(&mut self, from: SourcePartition) -> Result<Vec<Written>> {
        let mut passed = Vec::new();
        if let Some(queue) = self.queues.get_mut(&from) {
            while let Some(Queued { batch: None, piece, .. }) = queue.pieces.front() {
                self.history.ledger.note(Entry::Passed(queue.route.key, piece.next))?;
                passed.push(Written::of(from, piece));
                queue.pieces.pop_front();
            }
        }
        Ok(passed)
    }

    pub fn drop_queued(&mut self) {
        self.producer.discard_queued();
    }

    /// Sends what can be sent, and waits for an answer. Cancel safe.
    pub async fn step(&mut self) -> Result<Vec<Written>> {
        if let Some(e) = self.failure.take() {
            return Err(e);
        }
        let mut written = Vec::new();
        match self.producer.next().await {
            Progress::Numbered(parts) => {
                let noted = parts.iter().try_for_each(|part| self.note_sent(part));
                // The next run could not tell what has become of a batch that is sent without its note.
                noted
                    .and_then(|()| self.history.ledger.flush())
                    .inspect_err(|_| self.producer.abandon())?;
            }
            Progress::Done(outcomes) => {
                for outcome in outcomes {
                    if let Err(e) = self.conclude(outcome, &mut written) {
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
        &self.queues[&self.sources[partition]]
    }

    fn note_sent(&mut self, Numbered { part, sequence }: &Numbered) -> Result {
        let queue = self.queue_of(&part.partition);
        let key = queue.route.key;
        let Some(index) = queue.pieces.iter().position(|queued| queued.batch == Some(part.batch)) else {
            return Ok(());
        };

        let queued = &queue.pieces[index];
        let earlier: i64 = queue
            .pieces
            .range(..index)
            .map(|queued| count(&queued.piece.runs))
            .sum();
        let ahead = earlier + part.records.start as i64 - queue.pieces[0].arrived as i64;

        let Piece { runs, next, .. } = queued.piece.part(part);
        let (producer, sequence) = match sequence {
            Some(Sequence { producer, number }) => ((producer.id, producer.epoch), *number),
            None => (NO_PRODUCER, 0),
        };
        let at = &self.history.ledger.state.positions[&key];
        let is_renumbered = at.producer != producer || (producer != NO_PRODUCER && at.sequence != sequence);
        if ahead == 0 && is_renumbered {
            let renumbered = Position {
                producer,
                sequence,
                unconfirmed: Vec::new(),
                ..at.clone()
            };
            self.history.ledger.note(Entry::At(key, Box::new(renumbered)))?;
        }
        self.history.ledger.note(Entry::Sent(key, Sent { runs, next, ahead }))
    }

    fn conclude(&mut self, Outcome { part, result, .. }: Outcome, written: &mut Vec<Written>) -> Result {
        let from = self.sources[&part.partition];
        let Some(queue) = self.queues.get_mut(&from) else {
            return Ok(());
        };
        // After an error, the pieces behind it fail, too.
        let is_next = |queued: &&mut Queued| queued.batch == Some(part.batch) && queued.arrived == part.records.start;
        let Some(queued) = queue.pieces.front_mut().filter(is_next) else {
            return Ok(());
        };
        let (key, piece) = (queue.route.key, queued.piece.part(&part));
        let arrival = result.map_err(|cause| Error::Write {
            offset: piece.runs.first().map_or(piece.next, |run| run.start),
            cause: Box::new(cause),
        })?;
        if arrival.known_offset().is_none() {
            return Err(refused(format!(
                "partition {} of the target accepted a batch without reporting its offset",
                part.partition
            )));
        }
        if arrival.offset < self.history.ledger.state.positions[&key].target_next {
            return Err(refused(format!(
                "partition {} of the target has lost records that were copied, or was deleted and created again; \
                 --verify reports what it lacks",
                part.partition
            )));
        }
        self.history
            .ledger
            .note(Entry::Arrived(key, count(&piece.runs), arrival.offset))?;
        written.push(Written::of(from, &piece));
        queued.arrived = part.records.end;

        if queued.piece.ends_with(&part) {
            self.queued_bytes -= queued.piece.size();
            queue.pieces.pop_front();
            // A mark for every batch would take decompressing them all.
            if queue.pieces.iter().all(|queued| queued.batch.is_none())
                && let Some(mut mark) = Mark::of(&part.bytes).filter(|_| arrival.log_append_time_ms.is_none())
            {
                mark.offset = arrival.offset;
                self.history.ledger.note(Entry::Marked(key, mark))?;
            }
            written.extend(self.pass(from)?);
        }
        // Without the right to read the topic's configs, nothing else tells.
        match arrival.log_append_time_ms {
            Some(_) => Err(replaced_timestamps(&part.partition.topic)),
            None => Ok(()),
        }
    }

    /// Tells the next run that it need not look for batches, if that is so.
    pub fn close(&mut self) -> Result {
        let is_settled = self
            .history
            .ledger
            .state
            .positions
            .values()
            .all(|at| at.unconfirmed.is_empty());
        if is_settled {
            self.history.ledger.note(Entry::Closed)
        } else {
            Ok(())
        }
    }

    pub fn note(&mut self, from: SourcePartition, account: Account) -> Result {
        self.history
            .ledger
            .note(Entry::Account(self.queues[&from].route.key, account))
    }

    pub fn checkpoint(&mut self) -> Result {
        self.history.ledger.sync()
    }

    pub async fn move_groups(&mut self, topics: &[Topic], facts: &[Facts]) -> Result<Remarks> {
        let translation = Translation::new(&mut self.history, topics, facts, self.queues.keys().copied())?;
        translation.apply(&self.admin, false).await
    }
}
