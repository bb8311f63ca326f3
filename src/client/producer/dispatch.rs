//! Decides what each ready partition does next, and starts the requests for that (Kafka: `Sender`).
//!
//! A partition either sends its next batch, waits for a response, or first needs something else: metadata, a producer
//! id, a place in the transaction, a leader, or an `inquiry` about batches whose responses were lost. The batches for
//! one leader are grouped into Produce requests, and partitions with the same need share one request too.
//!
//! Each partition has a *queue* of batches, and is *ready* if it may be able to send. A *link* is the flow control for
//! one leader, and a *lane* is one of at most two connections to a leader. A batch is *in doubt* if its request got no
//! definite response, and an *inquiry* finds out whether the leader has stored it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::record::RecordError;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::batch::State;
use super::doubt::InquiryReason;
use super::inquiry::Absence;
use super::link::{Lane, Link};
use super::request::{self, Delivery};
use super::responses::{Produced, Response, SentBatch};
use super::settings::Pacing;
use super::{Error, Numbered, Producer, Sequence, transaction};
use crate::error::ApiError;
use crate::net::metadata::is_other_topic;

/// Limits the batches in one request, so that the broker does not take long to respond.
const MAX_REQUEST_BATCHES: usize = 500;
/// An upper bound for the bytes of a request's header and fixed fields, without the client id and the transactional id.
const REQUEST_OVERHEAD: usize = 64;
/// An upper bound for the bytes that a request adds to each batch, without the topic's name.
pub(super) const BATCH_OVERHEAD: usize = 40;

/// What a queue needs before it can send.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    Metadata,
    ProducerId,
    Transaction,
    Leader,
    Inquiry,
}

/// The result of checking whether a partition can be written to.
enum Readiness {
    Ready { leader: i32 },
    Needs(Need),
}

/// What a partition does next.
enum Step {
    /// Get what is missing first.
    Get(Need),
    /// Send the batch with this index.
    Send(usize, Lane),
    /// Do nothing. The next response makes the queue ready again.
    Wait,
}

/// A Produce request that is being filled with batches.
#[derive(Default)]
struct RequestDraft {
    deliveries: Vec<Delivery>,
    batches: Vec<SentBatch>,
    bytes: usize,
    /// The bytes in flight to the leader, up to and including this request.
    backlog_bytes: usize,
}

impl Producer {
    /// Takes every ready partition one step further. It takes at most one batch from each queue, because a request can
    /// carry only one batch for each partition.
    pub(super) fn dispatch(&mut self) {
        let mut needs = BTreeMap::<Need, Vec<TopicPartition>>::new();
        let mut drafts = BTreeMap::<Lane, Vec<RequestDraft>>::new();

        for partition in std::mem::take(&mut self.ready) {
            match self.next_step(&partition) {
                Ok(Step::Send(index, lane)) => {
                    self.add_to_request(&partition, index, lane, drafts.entry(lane).or_default());
                    self.ready.insert(partition);
                }
                Ok(Step::Wait) => {}
                // A partition with batches in flight waits for their responses before it fails or requests anything
                // else.
                _ if self.queue(&partition).has_in_flight() => {}
                Ok(Step::Get(need)) => {
                    let queue = self.queue(&partition);
                    // This starts the clock of the delivery timeout.
                    queue.attempt();
                    queue.is_waiting = true;
                    needs.entry(need).or_default().push(partition);
                }
                Err(e) => self.fail(&partition, e),
            }
        }

        for (need, partitions) in needs {
            match need {
                Need::Metadata => self.request_metadata(partitions),
                Need::ProducerId => self.request_producer_id(partitions),
                Need::Transaction => self.add_to_transaction(partitions),
                Need::Inquiry => self.inquire(partitions),
                Need::Leader => {
                    let no_leader = |partition| (partition, ErrorCode::LEADER_NOT_AVAILABLE.into());
                    self.retry(partitions.into_iter().map(no_leader).collect());
                }
            }
        }

        for (lane, drafts) in drafts {
            for draft in drafts {
                self.send(lane, draft);
            }
        }
    }

    fn next_step(&mut self, partition: &TopicPartition) -> Result<Step, Error> {
        let max_in_flight = self.settings.max_in_flight;
        let cluster_changes = self.cluster_changes;
        let queue = self.queue(partition);
        let Some(index) = queue.next_to_send(max_in_flight) else {
            return Ok(Step::Wait);
        };
        // `cluster_changes` counts how often the bootstrap servers have led to another cluster. A queue with an older
        // count is reset in `prepare`, which requires that none of its batches is in flight.
        if queue.has_in_flight() && queue.cluster_changes != cluster_changes {
            return Ok(Step::Wait);
        }

        // While batches are in flight, the next batch follows them to the same leader, without a look at the metadata.
        // Their responses will show whether the leader has changed.
        let busy_lane = if queue.has_in_flight() { queue.lane } else { None };
        let leader = match busy_lane {
            Some(lane) => lane.leader,
            None => match self.prepare(partition)? {
                Readiness::Ready { leader } => leader,
                Readiness::Needs(need) => return Ok(Step::Get(need)),
            },
        };

        let lane = self.choose_lane(partition, leader);
        // On another connection, this batch could overtake those that are in flight.
        if busy_lane.is_some_and(|busy| busy != lane) {
            return Ok(Step::Wait);
        }

        let link = self.link(leader);
        if !link.has_room() {
            link.blocked.insert(partition.clone());
            return Ok(Step::Wait);
        }

        // A retry goes out exactly as before, so that the broker recognizes it.
        if !self.queue(partition).batches[index].has_lost_attempt() {
            self.split_to_fit(partition, index, leader)?;
        }
        Ok(Step::Send(index, lane))
    }

    /// Checks that a partition without batches in flight can be written to, and gives it a sequence if it has none.
    fn prepare(&mut self, partition: &TopicPartition) -> Result<Readiness, Error> {
        self.check_cluster(&partition.topic)?;
        self.reset_after_cluster_change(partition);

        let Some(topic) = self.destinations.cached(&partition.topic) else {
            return Ok(Readiness::Needs(Need::Metadata));
        };

        let queue = self.queue(partition);

        // The topic was deleted and created again. A batch in doubt may have reached the new topic, so the producer
        // searches the new partition from its start before it fails the batch.
        if is_other_topic(queue.topic_id, topic.id) {
            if partition.partition >= topic.partitions() {
                queue.clear_doubt(&Absence::of_replaced_partition());
            }
            if !queue.has_doubt() {
                return Err(Error::TopicRecreated(partition.topic.clone()));
            }

            queue.end_offset = 0;
            queue.inquiry = Some(InquiryReason::Recreated);
            return Ok(Readiness::Needs(Need::Inquiry));
        }

        // The partition may have been added after the metadata was cached.
        if partition.partition >= topic.partitions() {
            return Ok(Readiness::Needs(Need::Metadata));
        }

        queue.topic_id = topic.id;
        queue.has_seen_topic = true;
        let Some(leader) = topic.leader(partition.partition) else {
            return Ok(Readiness::Needs(Need::Leader));
        };

        if queue.inquiry.is_some() && queue.has_doubt() {
            return Ok(Readiness::Needs(Need::Inquiry));
        }

        // After an unclean election, the new leader may not know this producer, and would accept batches in any order.
        // Without `confirmed_at`, the queue waits for the leader to accept one batch before it pipelines again.
        if queue.lane.is_some_and(|lane| lane.leader != leader.broker) {
            queue.confirmed_at = None;
        }

        if queue.sequence.is_none() && self.settings.is_idempotent {
            let Some(producer) = self.id else {
                return Ok(Readiness::Needs(Need::ProducerId));
            };
            self.queue(partition).sequence = Some(Sequence { producer, number: 0 });
        }

        if self.is_transactional() && !self.partitions_in_transaction.contains(partition) {
            return Ok(Readiness::Needs(Need::Transaction));
        }
        Ok(Readiness::Ready { leader: leader.broker })
    }

    /// Checks that the bootstrap servers still lead to the same cluster.
    ///
    /// Another cluster gives the same producer ids to other clients, and would discard this producer's batches as
    /// duplicates. A producer with `follows_recreated` continues there under a new id. Any other producer fails, so
    /// that its records do not end up in two clusters.
    fn check_cluster(&mut self, topic: &Arc<str>) -> Result<(), Error> {
        let Some(current) = self.admin.router.cache().cluster_id() else {
            return Ok(());
        };
        let original = self.cluster_id.get_or_insert_with(|| current.clone());
        if *original == current {
            return Ok(());
        }

        let text = format!("the bootstrap servers now lead to another cluster ({current}, not {original})");
        if !(self.settings.follows_recreated && self.settings.renews_ids()) {
            let cause = ApiError::with_text(ErrorCode::INCONSISTENT_CLUSTER_ID, text);
            return Err(Error::Lookup {
                topic: topic.clone(),
                cause,
            });
        }

        tracing::warn!("{text}");
        self.cluster_id = Some(current);
        self.id = None;
        self.cluster_changes += 1;
        Ok(())
    }

    /// Drops the sequence numbers that a partition had in the previous cluster. None of its batches may be in flight.
    fn reset_after_cluster_change(&mut self, partition: &TopicPartition) {
        let cluster_changes = self.cluster_changes;
        let queue = self.queue(partition);

        if queue.cluster_changes != cluster_changes {
            queue.cluster_changes = cluster_changes;
            queue.requeue_skipped();
            queue.clear_doubt(&Absence::of_replaced_partition());
            queue.sequence = None;
            queue.confirmed_at = None;
        }
    }

    pub(super) fn link(&mut self, leader: i32) -> &mut Link {
        self.links.entry(leader).or_insert_with(|| Link::new(&self.settings))
    }

    /// Chooses the connection for a partition. Once a fast, nearby leader gets much data, its partitions are spread
    /// over two connections.
    fn choose_lane(&mut self, partition: &TopicPartition, leader: i32) -> Lane {
        // To a distant broker, a second connection costs round trips, and the broker is not the bottleneck.
        if self.queue(partition).connection.is_none()
            && self.second_admin.is_some()
            && self.link(leader).is_busy_and_fast()
            && self.admin.is_near()
        {
            self.queue(partition).connection = Some(self.link(leader).assign_connection());
        }

        Lane {
            leader,
            connection: self.queue(partition).connection.unwrap_or(0),
        }
    }

    pub(super) fn request_overhead(&self) -> usize {
        let client_id = self.admin.property("client.id").unwrap_or("adminclient-1");
        REQUEST_OVERHEAD + client_id.len() + self.settings.transactional_id().map_or(0, str::len)
    }

    /// Splits a batch until the topic, the request and the link can take it.
    fn split_to_fit(&mut self, partition: &TopicPartition, index: usize, leader: i32) -> Result<(), Error> {
        if self.settings.splits {
            let to_error = |e: RecordError| Error::Record {
                partition: partition.clone(),
                cause: e.into(),
            };
            self.split_to_limits(partition, index).map_err(to_error)?;
            self.split_to_link(partition, index, leader).map_err(to_error)?;
        }

        let bytes = self.queue(partition).batches[index].bytes().len();
        match self.settings.max_request_bytes {
            Some(limit) if bytes > limit => Err(Error::ExceedsRequestSize {
                topic: partition.topic.clone(),
                bytes,
                limit,
            }),
            _ => Ok(()),
        }
    }

    /// Splits a batch until it fits `max.request.size`, and is smaller than any batch that the broker has rejected as
    /// too large.
    fn split_to_limits(&mut self, partition: &TopicPartition, index: usize) -> Result<(), RecordError> {
        let overhead = self.request_overhead() + BATCH_OVERHEAD + partition.topic.len();
        let room = self
            .settings
            .max_request_bytes
            .unwrap_or(usize::MAX)
            .saturating_sub(overhead);

        let queue = self.queue(partition);
        let too_large = queue.too_large_bytes.min(room).max(1);
        loop {
            let bytes = queue.batches[index].bytes().len();
            if bytes < too_large || !queue.split_evenly(index, bytes / too_large + 1)? {
                return Ok(());
            }
        }
    }

    /// Splits off as much of a batch as a slow link should carry in one request.
    fn split_to_link(&mut self, partition: &TopicPartition, index: usize, leader: i32) -> Result<(), RecordError> {
        let link = self.link(leader);
        if !link.is_limiting() {
            return Ok(());
        }
        let request_bytes = link.request_bytes;
        let may_be_slow = link.is_measured() || !self.admin.is_near();

        // Splitting a compressed batch means compressing it again, which is only worth it if the link may be slow. A
        // batch that an earlier producer may have sent (`inherited_records`) stays whole, because the broker only
        // recognizes it as a duplicate if it has the same records.
        let queue = self.queue(partition);
        let batch = &queue.batches[index];
        if batch.bytes().len() > request_bytes
            && (may_be_slow || !batch.is_compressed())
            && queue.inherited_records == 0
        {
            queue.split_off(index, request_bytes)?;
        }
        Ok(())
    }

    /// Gives a batch its sequence number, and adds it to the last request of its lane, or to a new request if that is
    /// full.
    fn add_to_request(&mut self, partition: &TopicPartition, index: usize, lane: Lane, drafts: &mut Vec<RequestDraft>) {
        let is_transactional = self.is_transactional();
        let queue = self.queue(partition);
        queue.attempt();
        queue.lane = Some(lane);

        let topic_id = queue.topic_id;
        let sequence = queue.sequence_of(index);
        let batch = &mut queue.batches[index];
        let is_renumbered = batch.stamp(sequence, is_transactional);
        batch.state = State::InFlight;
        let part = batch.part(partition);

        let bytes = BATCH_OVERHEAD + partition.topic.len() + part.bytes.len();
        let overhead = self.request_overhead();
        let max_batches = match self.settings.pacing {
            Pacing::ByLink => MAX_REQUEST_BATCHES,
            Pacing::ByRequests => usize::MAX,
        };
        let link = self.link(lane.leader);
        link.bytes_in_flight += bytes;

        let has_room = |draft: &mut RequestDraft| {
            overhead + draft.bytes + bytes <= link.request_bytes && draft.batches.len() < max_batches
        };
        let mut draft = drafts.pop_if(has_room).unwrap_or_default();
        draft.bytes += bytes;
        draft.backlog_bytes = link.bytes_in_flight;
        draft.deliveries.push((partition.clone(), topic_id, part.bytes.clone()));
        draft.batches.push(SentBatch {
            partition: partition.clone(),
            id: part.batch,
            first_record: part.records.start,
        });
        drafts.push(draft);

        // A batch whose header did not have to change has been sent before.
        if is_renumbered {
            self.numbered.push(Numbered { part, sequence });
        } else {
            self.traffic.retried_records += part.records.len() as u64;
        }
    }

    fn send(&mut self, lane: Lane, draft: RequestDraft) {
        self.traffic.count_request(lane.leader, draft.bytes);

        let link = self.link(lane.leader);
        link.requests_in_flight += 1;
        // Each request is a separate future. Its turn makes it wait until the connection's previous request is sent.
        let turn = link.next_turn(lane.connection);

        let admin = match &self.second_admin {
            Some(second_admin) if lane.connection > 0 => second_admin,
            _ => &self.admin,
        };
        // The request is tried only once, because after a failure the producer has to look up the leader again.
        let admin = admin.once();
        let transactional_id = self.settings.transactional_id().map(str::to_owned);
        let acks = self.settings.acks;

        let call = async move {
            let sent_at = Instant::now();
            let header = request::Header {
                transactional_id: transactional_id.as_deref(),
                acks,
            };
            let results = request::produce_in_turn(&admin, header, lane.leader, &draft.deliveries, turn).await;

            Response::Produced(Produced {
                leader: lane.leader,
                bytes: draft.bytes,
                backlog_bytes: draft.backlog_bytes,
                latency: sent_at.elapsed(),
                batches: draft.batches,
                results,
            })
        };
        self.pending.push(call.boxed());
    }

    fn request_metadata(&mut self, partitions: Vec<TopicPartition>) {
        let names: BTreeSet<_> = partitions.iter().map(|partition| partition.topic.clone()).collect();
        let names: Vec<Arc<str>> = names.into_iter().collect();
        let destinations = self.destinations.clone();
        let creates = self.settings.missing_topics.creates;

        let call = async move { Response::Metadata(partitions, destinations.look_up(&names, creates).await) };
        self.pending.push(call.boxed());
    }

    fn request_producer_id(&mut self, partitions: Vec<TopicPartition>) {
        let admin = self.admin.clone();
        let call = async move { Response::ProducerId(partitions, transaction::new_id(&admin).await) };
        self.pending.push(call.boxed());
    }

    fn add_to_transaction(&mut self, partitions: Vec<TopicPartition>) {
        if let Some(transaction) = self.transaction() {
            let call = async move {
                let added = transaction.add(&partitions).await;
                Response::AddedToTransaction(partitions, added)
            };
            self.pending.push(call.boxed());
        }
    }
}
