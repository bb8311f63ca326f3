//! Takes the first batch of each queue that is ready one step on: to a lookup, a producer id, the transaction, or a leader.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::record::{RecordError, batch};
use kt_formats::wire::ErrorCode;

use super::answers::Answer;
use super::request::{self, Delivery};
use super::{Error, Numbered, Producer, Sequence, transaction};
use crate::net::metadata::is_other_topic;

/// Keeps a request from taking long to answer.
const MAX_REQUEST_BATCHES: usize = 500;
/// More than a request takes for its header and own fields, apart from the ids of the client and the transaction.
const REQUEST_OVERHEAD: usize = 64;
/// More than it takes for each batch, apart from the topic's name.
const BATCH_OVERHEAD: usize = 40;

enum Step {
    LookUp,
    Identify,
    Join,
    Send { leader: i32, delivery: Delivery },
    NoLeader,
}

/// The batches for one request.
#[derive(Default)]
struct Load {
    deliveries: Vec<Delivery>,
    bytes: usize,
}

impl Producer {
    pub(super) fn dispatch(&mut self) {
        let (mut unknown, mut nameless, mut outside, mut leaderless) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        let mut loads = BTreeMap::<i32, Vec<Load>>::new();
        for partition in std::mem::take(&mut self.ready) {
            let step = match self.step(&partition) {
                Ok(step) => step,
                Err(e) => {
                    self.fail(&partition, e);
                    continue;
                }
            };
            self.queue(&partition).is_waiting = true;
            match step {
                Step::LookUp => unknown.push(partition),
                Step::Identify => nameless.push(partition),
                Step::Join => outside.push(partition),
                Step::NoLeader => leaderless.push((partition, ErrorCode::LEADER_NOT_AVAILABLE.into())),
                Step::Send { leader, delivery } => self.pack(loads.entry(leader).or_default(), delivery),
            }
        }
        self.look_up(unknown);
        self.identify(nameless);
        self.join(outside);
        self.retry(leaderless);
        for (leader, loads) in loads {
            for load in loads {
                self.send(leader, load);
            }
        }
    }

    fn step(&mut self, partition: &TopicPartition) -> Result<Step, Error> {
        let topic = self.destinations.cached(&partition.topic);
        let queue = self.queue(partition);
        queue.attempt();
        let Some(topic) = topic else {
            return Ok(Step::LookUp);
        };
        if is_other_topic(queue.topic_id, topic.id) {
            return Err(Error::TopicRecreated(partition.topic.clone()));
        }
        if partition.partition >= topic.partitions() {
            return Ok(Step::LookUp);
        }
        (queue.topic_id, queue.has_seen_topic) = (topic.id, true);
        let Some(leader) = topic.leader(partition.partition) else {
            return Ok(Step::NoLeader);
        };
        let has_sequence = queue.sequence.is_some();
        if self.settings.is_idempotent && !has_sequence {
            let Some(producer) = self.id else {
                return Ok(Step::Identify);
            };
            self.queue(partition).sequence = Some(Sequence { producer, number: 0 });
        }
        if self.settings.transactional_id().is_some() && !self.joined.contains(partition) {
            return Ok(Step::Join);
        }
        let bytes = match self.queue(partition).attempt().stamped.clone() {
            Some(stamped) => stamped,
            None => {
                self.fit(partition)?;
                self.stamp(partition)
            }
        };
        Ok(Step::Send {
            leader: leader.broker,
            delivery: (partition.clone(), topic.id, bytes),
        })
    }

    fn request_overhead(&self) -> usize {
        let client_id = self.admin.property("client.id").unwrap_or("adminclient-1");
        REQUEST_OVERHEAD + client_id.len() + self.settings.transactional_id().map_or(0, str::len)
    }

    /// Splits the first batch until it is smaller than all that are known to be too large.
    fn fit(&mut self, partition: &TopicPartition) -> Result<(), Error> {
        let (limit, splits) = (self.settings.max_request_bytes, self.settings.splits);
        let overhead = self.request_overhead() + BATCH_OVERHEAD + partition.topic.len();
        let room = limit.map_or(usize::MAX, |limit| limit.saturating_sub(overhead));
        let queue = self.queue(partition);
        let too_large = queue.too_large_bytes.min(room).max(1);
        let damaged = |e: RecordError| Error::Record {
            partition: partition.clone(),
            cause: e.into(),
        };
        let mut bytes = queue.batches[0].bytes.len();
        while splits && bytes >= too_large && queue.split_first(bytes / too_large + 1).map_err(damaged)? {
            bytes = queue.batches[0].bytes.len();
        }
        match limit {
            Some(limit) if bytes > limit => Err(Error::ExceedsRequestSize {
                topic: partition.topic.clone(),
                bytes,
                limit,
            }),
            _ => Ok(()),
        }
    }

    /// Gives the first batch its numbers.
    fn stamp(&mut self, partition: &TopicPartition) -> Bytes {
        let is_transactional = self.is_transactional();
        let queue = self.queue(partition);
        let (first, sequence) = (&mut queue.batches[0], queue.sequence);
        let (producer, number) = match sequence {
            Some(Sequence { producer, number }) => ((producer.id, producer.epoch), number),
            // A batch of a copy still has the numbers of its source.
            None => ((-1, -1), -1),
        };
        // This copies the bytes only if the caller has kept them, too.
        let bytes = Vec::from(std::mem::take(&mut first.bytes));
        first.bytes = batch::stamped(bytes, 0, producer, number, is_transactional).into();
        let (part, stamped) = (first.part(partition), first.bytes.clone());
        queue.attempt().stamped = Some(stamped.clone());
        self.numbered.push(Numbered { part, sequence });
        stamped
    }

    /// Adds a batch to the last request for its leader, or to a new one.
    fn pack(&self, loads: &mut Vec<Load>, delivery: Delivery) {
        let (partition, _, batch) = &delivery;
        let bytes = BATCH_OVERHEAD + partition.topic.len() + batch.len();
        let room = self.settings.request_bytes().saturating_sub(self.request_overhead());
        let has_room = |load: &Load| load.bytes + bytes <= room && load.deliveries.len() < MAX_REQUEST_BATCHES;
        let mut load = loads.pop_if(|last| has_room(last)).unwrap_or_default();
        load.bytes += bytes;
        load.deliveries.push(delivery);
        loads.push(load);
    }

    fn send(&mut self, leader: i32, Load { deliveries, bytes }: Load) {
        let lane = self.lanes.as_mut().map(|lanes| lanes.choose(leader, bytes));
        // If the leader is gone, it has to be looked up again.
        let admin = lane.as_deref().unwrap_or(&self.admin).once();
        let transactional_id = self.settings.transactional_id().map(str::to_owned);
        let call = async move {
            let results = request::produce(&admin, transactional_id.as_deref(), leader, &deliveries).await;
            drop(lane);
            let partitions = deliveries.into_iter().map(|(partition, ..)| partition);
            Answer::Produced(partitions.zip(results).collect())
        };
        self.calls.push(call.boxed());
    }

    fn look_up(&mut self, partitions: Vec<TopicPartition>) {
        if partitions.is_empty() {
            return;
        }
        let names = BTreeSet::from_iter(partitions.iter().map(|partition| partition.topic.clone()));
        let names: Vec<Arc<str>> = names.into_iter().collect();
        let (destinations, creates) = (self.destinations.clone(), self.settings.missing_topics.creates);
        let call = async move { Answer::LookedUp(partitions, destinations.look_up(&names, creates).await) };
        self.calls.push(call.boxed());
    }

    fn identify(&mut self, partitions: Vec<TopicPartition>) {
        if !partitions.is_empty() {
            let admin = self.admin.clone();
            let call = async move { Answer::Identified(partitions, transaction::new_id(&admin).await) };
            self.calls.push(call.boxed());
        }
    }

    fn join(&mut self, partitions: Vec<TopicPartition>) {
        if let Some(transaction) = self.transaction().filter(|_| !partitions.is_empty()) {
            let call = async move {
                let added = transaction.add(&partitions).await;
                Answer::Joined(partitions, added)
            };
            self.calls.push(call.boxed());
        }
    }
}
