//! Sends batches as an idempotent producer. Each partition has one batch under way, and a request carries those of all
//! partitions of a leader.

use std::collections::{BTreeMap, HashMap, VecDeque};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use kt_client::admin::{Admin, Items, TopicDescription};
use kt_client::{ApiError, waits};
use kt_formats::TopicPartition;
use kt_formats::record::batch;
use kt_formats::wire::ErrorCode;
use kt_ops::storage::BACKOFF;
use kt_ops::storage::producer::{leader, requests};
use tokio::time::Instant;
use uuid::Uuid;

use super::groups;
use super::ledger::{Entry, Key, Ledger, Sent};
use crate::inventory::Topic;
use crate::shape::{Piece, count};
use crate::sink::{Lane, Written};
use crate::{Result, error};

const QUEUE_BYTES: usize = 12 << 20;

struct Queue {
    key: Key,
    partition: TopicPartition,
    topic_id: Uuid,
    leader: Option<i32>,
    pieces: VecDeque<Piece>,
    /// The first piece as it is sent, once the ledger has it.
    numbered: Option<Bytes>,
    is_under_way: bool,
    /// Since when the first piece fails, and why it did last.
    trouble: Option<(Instant, ApiError)>,
}

enum Answer {
    Produced(Vec<(Lane, Result<i64>)>),
    Leaders(Items<String, TopicDescription>),
}

pub(crate) struct Writer {
    admin: Admin,
    ledger: Ledger,
    queues: BTreeMap<Lane, Queue>,
    /// The lanes that have pieces and none under way. One may be in here twice.
    ready: Vec<Lane>,
    queued_bytes: usize,
    queued_pieces: usize,
    calls: FuturesUnordered<BoxFuture<'static, Answer>>,
    is_looking_up: bool,
}

impl Writer {
    pub(super) fn new(
        admin: Admin,
        ledger: Ledger,
        places: Vec<(Lane, Key, TopicPartition)>,
        topics: &[TopicDescription],
    ) -> Self {
        let queue = |(lane, key, partition): (Lane, Key, TopicPartition)| {
            let queue = Queue {
                key,
                topic_id: topics[lane.0].topic_id,
                leader: leader(&topics[lane.0], lane.1),
                partition,
                pieces: VecDeque::new(),
                numbered: None,
                is_under_way: false,
                trouble: None,
            };
            (lane, queue)
        };
        Self {
            admin,
            ledger,
            queues: places.into_iter().map(queue).collect(),
            ready: Vec::new(),
            queued_bytes: 0,
            queued_pieces: 0,
            calls: FuturesUnordered::new(),
            is_looking_up: false,
        }
    }

    pub fn has_room(&self) -> bool {
        self.queued_bytes < QUEUE_BYTES
    }

    pub fn is_busy(&self) -> bool {
        self.queued_pieces > 0
    }

    pub fn push(&mut self, lane: Lane, piece: Piece) {
        let Some(queue) = self.queues.get_mut(&lane) else {
            return;
        };
        self.ready.extend(queue.pieces.is_empty().then_some(lane));
        (self.queued_bytes, self.queued_pieces) = (self.queued_bytes + piece.size(), self.queued_pieces + 1);
        queue.pieces.push_back(piece);
    }

    pub fn drop_queued(&mut self) {
        self.ready.clear();
        self.queues
            .values_mut()
            .for_each(|queue| queue.pieces.truncate(usize::from(queue.is_under_way)));
        let pieces = || self.queues.values().flat_map(|queue| &queue.pieces);
        (self.queued_bytes, self.queued_pieces) = (pieces().map(Piece::size).sum(), pieces().count());
    }

    /// Sends what can be sent, and waits for an answer. Cancel safe.
    pub async fn step(&mut self) -> Result<Vec<Written>> {
        let passed = self.send()?;
        if !passed.is_empty() {
            return Ok(passed);
        }
        match self.calls.next().await {
            Some(Answer::Produced(results)) => {
                let done = Vec::from_iter(results.into_iter().map(|(lane, result)| self.conclude(lane, result)));
                done.into_iter().filter_map(Result::transpose).collect()
            }
            Some(Answer::Leaders(topics)) => self.relocate(topics).map(|()| Vec::new()),
            None => Ok(Vec::new()),
        }
    }

    /// Takes the first piece off a queue.
    fn pop(&mut self, lane: Lane) -> Option<Written> {
        let queue = self.queues.get_mut(&lane)?;
        let piece = queue.pieces.pop_front()?;
        (queue.numbered, queue.trouble) = (None, None);
        (self.queued_bytes, self.queued_pieces) = (self.queued_bytes - piece.size(), self.queued_pieces - 1);
        self.ready.extend((!queue.pieces.is_empty()).then_some(lane));
        Some(Written {
            lane,
            records: count(&piece.runs),
            bytes: piece.size(),
            next: piece.next,
        })
    }

    /// Returns the pieces without a batch, which are done at once.
    fn send(&mut self) -> Result<Vec<Written>> {
        let (mut passed, mut lost) = (Vec::new(), Vec::new());
        let mut routed = Vec::new();
        while let Some(lane) = self.ready.pop() {
            let Some(queue) = self.queues.get_mut(&lane).filter(|queue| !queue.is_under_way) else {
                continue;
            };
            let Some(piece) = queue.pieces.front() else { continue };
            let (Some(bytes), leader) = (&piece.batch, queue.leader) else {
                self.ledger.note(Entry::Passed(queue.key, piece.next))?;
                passed.extend(self.pop(lane));
                continue;
            };
            let Some(leader) = leader else {
                queue
                    .trouble
                    .get_or_insert_with(|| (Instant::now(), ErrorCode::LEADER_NOT_AVAILABLE.into()));
                lost.push(lane);
                continue;
            };
            if queue.numbered.is_none() {
                self.ledger.note(Entry::Sent(
                    queue.key,
                    Sent {
                        runs: piece.runs.clone(),
                        next: piece.next,
                    },
                ))?;
            }
            let at = &self.ledger.state.positions[&queue.key];
            let ((id, epoch), sequence) = (at.producer, at.sequence);
            let numbered = queue
                .numbered
                .get_or_insert_with(|| batch::with_producer(bytes, 0, id, epoch, sequence).into());
            routed.push((
                leader,
                lane,
                (queue.partition.clone(), queue.topic_id, numbered.clone()),
            ));
            queue.is_under_way = true;
        }
        self.ledger.flush()?;
        for (leader, lanes, batches) in requests(routed) {
            let admin = self.admin.once();
            let call =
                async move { Answer::Produced(lanes.into_iter().zip(admin.produce(leader, &batches).await).collect()) };
            self.calls.push(call.boxed());
        }
        self.look_up(&lost);
        self.ready = lost;
        Ok(passed)
    }

    fn look_up(&mut self, lanes: &[Lane]) {
        if lanes.is_empty() || std::mem::replace(&mut self.is_looking_up, true) {
            return;
        }
        let names = std::collections::BTreeSet::from_iter(
            lanes.iter().map(|lane| self.queues[lane].partition.topic.to_string()),
        );
        let admin = self.admin.clone();
        let call = async move {
            tokio::time::sleep(BACKOFF).await;
            Answer::Leaders(admin.describe_topics(&Vec::from_iter(names), false).await)
        };
        self.calls.push(call.boxed());
    }

    fn relocate(&mut self, topics: Items<String, TopicDescription>) -> Result {
        self.is_looking_up = false;
        let topics: HashMap<_, _> = topics.into_iter().collect();
        for queue in self.queues.values_mut().filter(|queue| queue.leader.is_none()) {
            let partition = &queue.partition;
            match topics.get(&*partition.topic) {
                Some(Ok(topic)) if topic.topic_id != queue.topic_id => {
                    return Err(error(format!(
                        "topic {} of the target was deleted and created again",
                        topic.name
                    )));
                }
                Some(Ok(topic)) => queue.leader = leader(topic, partition.partition),
                _ => {}
            }
            if let Some((_, why)) = queue
                .trouble
                .as_ref()
                .filter(|(since, _)| since.elapsed() > self.admin.timeout())
            {
                return Err(error(format!(
                    "partition {partition} of the target takes no records: {}",
                    waits::obstacle(why)
                )));
            }
        }
        Ok(())
    }

    fn conclude(&mut self, lane: Lane, result: Result<i64>) -> Result<Option<Written>> {
        let Some(queue) = self.queues.get_mut(&lane) else {
            return Ok(None);
        };
        queue.is_under_way = false;
        let Some(piece) = queue.pieces.front() else {
            return Ok(None);
        };
        match result {
            Ok(offset) => {
                self.ledger
                    .note(Entry::Arrived(queue.key, count(&piece.runs), offset))?;
                Ok(self.pop(lane))
            }
            Err(e) if e.is_retriable() && e.code != ErrorCode::CORRUPT_MESSAGE => {
                let since = queue.trouble.take().map_or_else(Instant::now, |(since, _)| since);
                (queue.trouble, queue.leader) = (Some((since, e)), None);
                self.ready.push(lane);
                Ok(None)
            }
            Err(e) => {
                let (partition, first) = (&queue.partition, piece.runs.first().map_or(piece.next, |run| run.start));
                Err(error(format!(
                    "partition {partition} of the target refuses the records from offset {first} on: {}",
                    e.text()
                )))
            }
        }
    }

    /// Tells the next run that it need not look for batches, if that is so.
    pub fn close(&mut self) -> Result {
        let is_settled = self.ledger.state.positions.values().all(|at| at.unconfirmed.is_empty());
        if is_settled {
            self.ledger.note(Entry::Closed)
        } else {
            Ok(())
        }
    }

    pub async fn checkpoint(&mut self, topics: &[Topic]) -> Result<Vec<String>> {
        self.ledger.sync()?;
        let places = self
            .queues
            .iter()
            .map(|(lane, queue)| (&topics[lane.0], queue.key, &queue.partition));
        groups::translate(&self.admin, &mut self.ledger, places.collect()).await
    }
}
