//! Decides what each ready partition does next, and starts the requests for that (Kafka: `Sender`).
//!
//! A partition either sends its next batch, waits for a response, or first needs something else: metadata, a producer
//! id, a place in the transaction, a leader, or an `inquiry` about batches whose responses were lost. The batches for
//! one leader are grouped into Produce requests, and partitions with the same need share one request too.
//!
//! The producer's poll loop calls `dispatch`, which is the place to start reading. These terms are kt's:
//!
//! - Each partition has a *queue* of batches. The partition is *ready* if it may be able to send.
//! - Each leader has a [`FlowControl`], which limits the size and the number of the requests to it.
//! - A batch is *in doubt* if its request got no definite response, so the leader may or may not have stored it. An
//!   *inquiry* asks the cluster which is the case.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::record::RecordError;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::batch::State;
use super::doubt::InquiryReason;
use super::inquiry::ProofOfAbsence;
use super::link::{FlowControl, LeaderConnection};
use super::queue::Queue;
use super::request::{self, Delivery};
use super::responses::{Produced, Response, SentBatch};
use super::settings::Pacing;
use super::{Error, Numbered, Producer, Sequence, transaction};
use crate::net::cluster_id::other_cluster;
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
    /// The partition has to be added to the open transaction.
    Transaction,
    /// The partition has no leader, so the producer backs off and looks it up again.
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
    /// Send the batch at this index of the queue.
    Send { index: usize, connection: LeaderConnection },
    /// Do nothing. The next response makes the queue ready again.
    Wait,
}

/// A Produce request that is being filled with batches.
#[derive(Default)]
struct RequestBuilder {
    /// The encoded batches to send.
    deliveries: Vec<Delivery>,
    /// Identifies the same batches in their queues, for when the response arrives.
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
        let mut requests = BTreeMap::<LeaderConnection, Vec<RequestBuilder>>::new();

        for partition in std::mem::take(&mut self.ready) {
            match self.next_step(&partition) {
                Ok(Step::Send { index, connection }) => {
                    self.add_to_request(&partition, index, connection, requests.entry(connection).or_default());
                    // The partition stays ready, because it may have another batch to send.
                    self.ready.insert(partition);
                }
                Ok(Step::Wait) => {}
                // A partition with batches in flight waits for their responses before it fails or requests anything
                // else. Only a partition without such batches reaches the two arms below.
                Ok(Step::Get(_)) | Err(_) if self.queue(&partition).has_in_flight() => {}
                Ok(Step::Get(need)) => {
                    let queue = self.queue(&partition);
                    queue.start_delivery_timer();
                    queue.is_waiting = true;
                    needs.entry(need).or_default().push(partition);
                }
                Err(e) => self.fail(&partition, e),
            }
        }

        for (need, partitions) in needs {
            self.request_need(need, partitions);
        }

        for (connection, requests) in requests {
            for builder in requests {
                self.send_request(connection, builder);
            }
        }
    }

    /// Starts the one request, or the backoff, that gets all these partitions what they need.
    fn request_need(&mut self, need: Need, partitions: Vec<TopicPartition>) {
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

    /// Decides what a partition does next. If that is to send a batch, the batch has been split to a size that fits.
    fn next_step(&mut self, partition: &TopicPartition) -> Result<Step, Error> {
        let max_in_flight = self.settings.max_in_flight;
        let queue = self.queue(partition);
        let Some(index) = queue.next_to_send(max_in_flight) else {
            return Ok(Step::Wait);
        };

        // While batches are in flight, the next batch follows them to the same leader, without a look at the metadata.
        // Their responses will show whether the leader has changed.
        let busy_connection = if queue.has_in_flight() {
            queue.last_connection
        } else {
            None
        };
        let leader = match busy_connection {
            Some(connection) => connection.leader,
            None => match self.prepare(partition)? {
                Readiness::Ready { leader } => leader,
                Readiness::Needs(need) => return Ok(Step::Get(need)),
            },
        };

        let connection = self.choose_connection(partition, leader);
        // On another connection, this batch could overtake those that are in flight.
        if busy_connection.is_some_and(|busy| busy != connection) {
            return Ok(Step::Wait);
        }

        let flow = self.flow_control(leader);
        if !flow.has_room() {
            flow.blocked.insert(partition.clone());
            return Ok(Step::Wait);
        }

        // A retry goes out exactly as before, so that the broker recognizes it.
        if !self.queue(partition).batches[index].has_lost_attempt() {
            self.split_to_fit(partition, index, leader)?;
        }
        Ok(Step::Send { index, connection })
    }

    /// Brings the queue of a partition without batches in flight up to date with the cluster, the topic and the leader,
    /// and gives it a sequence if it has none. Returns the leader, or the first thing that is still missing.
    fn prepare(&mut self, partition: &TopicPartition) -> Result<Readiness, Error> {
        self.check_cluster(&partition.topic)?;

        let Some(topic) = self.destinations.cached(&partition.topic) else {
            return Ok(Readiness::Needs(Need::Metadata));
        };

        let queue = self.queue(partition);

        if is_other_topic(queue.topic_id, topic.id) {
            return prepare_for_recreated_topic(queue, partition, topic.partitions());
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
        // So the queue waits for the new leader to accept one batch before it pipelines again.
        let has_new_leader = queue.last_connection.is_some_and(|last| last.leader != leader.broker);
        if has_new_leader {
            queue.last_accepted_at = None;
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

    /// Fails if the bootstrap servers lead to another cluster. That cluster gives the same producer ids to other
    /// clients, and would discard this producer's batches as duplicates.
    fn check_cluster(&mut self, topic: &Arc<str>) -> Result<(), Error> {
        let Some(current) = self.admin.router.cache().cluster_id() else {
            return Ok(());
        };
        let original = self.cluster_id.get_or_insert_with(|| current.clone());
        if *original == current {
            return Ok(());
        }

        Err(Error::Lookup {
            topic: topic.clone(),
            cause: other_cluster("the address", &current, original),
        })
    }

    pub(super) fn flow_control(&mut self, leader: i32) -> &mut FlowControl {
        self.flow_controls
            .entry(leader)
            .or_insert_with(|| FlowControl::new(&self.settings))
    }

    /// Chooses the connection for a partition. Once a fast, nearby leader gets much data, its partitions are spread
    /// over two connections.
    fn choose_connection(&mut self, partition: &TopicPartition, leader: i32) -> LeaderConnection {
        // To a distant broker, a second connection costs round trips, and the broker is not the bottleneck.
        if self.queue(partition).connection_index.is_none()
            && self.second_admin.is_some()
            && self.flow_control(leader).is_busy_and_fast()
            && self.admin.is_near()
        {
            self.queue(partition).connection_index = Some(self.flow_control(leader).assign_connection());
        }

        LeaderConnection {
            leader,
            index: self.queue(partition).connection_index.unwrap_or(0),
        }
    }

    /// An upper bound for the size of a Produce request without any batches.
    pub(super) fn request_overhead(&self) -> usize {
        let client_id = self.admin.property("client.id").unwrap_or("adminclient-1");
        REQUEST_OVERHEAD + client_id.len() + self.settings.transactional_id().map_or(0, str::len)
    }

    /// Splits a batch until it is small enough for the topic, for a request, and for the speed of the network.
    fn split_to_fit(&mut self, partition: &TopicPartition, index: usize, leader: i32) -> Result<(), Error> {
        if self.settings.may_split {
            let to_error = |e: RecordError| Error::Record {
                partition: partition.clone(),
                cause: e.into(),
            };
            self.split_to_limits(partition, index).map_err(to_error)?;
            self.split_for_slow_network(partition, index, leader)
                .map_err(to_error)?;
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
        let max_request_bytes = self.settings.max_request_bytes.unwrap_or(usize::MAX);
        let room_in_request = max_request_bytes.saturating_sub(overhead);

        let queue = self.queue(partition);
        let too_large_bytes = queue.too_large_bytes.min(room_in_request).max(1);

        // Records differ in size, so the first part may be too large again.
        loop {
            let bytes = queue.batches[index].bytes().len();
            if bytes < too_large_bytes {
                return Ok(());
            }

            let parts = bytes / too_large_bytes + 1;
            let was_split = queue.split_evenly(index, parts)?;
            // A batch that cannot be split any further stays too large.
            if !was_split {
                return Ok(());
            }
        }
    }

    /// Splits off as much of a batch as a slow network should carry in one request.
    fn split_for_slow_network(
        &mut self,
        partition: &TopicPartition,
        index: usize,
        leader: i32,
    ) -> Result<(), RecordError> {
        let flow = self.flow_control(leader);
        if !flow.is_limited_by_network() {
            return Ok(());
        }

        // Until the first response, the limit is only a cautious guess, which is probably wrong for a nearby broker.
        let request_bytes = flow.request_bytes;
        let may_be_slow = flow.is_measured() || !self.admin.is_near();

        let queue = self.queue(partition);
        let batch = &queue.batches[index];
        if batch.bytes().len() <= request_bytes {
            return Ok(());
        }

        // Splitting a compressed batch means compressing it again, which is only worth it if the network may be slow.
        let is_worth_splitting = may_be_slow || !batch.is_compressed();
        // If this producer has resumed the sequence of an earlier one, that producer may have sent this batch already.
        // The broker only recognizes the duplicate if it has the same records.
        let must_stay_whole = queue.resumed_unconfirmed_records > 0;

        if is_worth_splitting && !must_stay_whole {
            queue.split_off(index, request_bytes)?;
        }
        Ok(())
    }

    /// Gives a batch its sequence number, and adds it to the last request for its connection, or to a new request if
    /// that is full.
    fn add_to_request(
        &mut self,
        partition: &TopicPartition,
        index: usize,
        connection: LeaderConnection,
        requests: &mut Vec<RequestBuilder>,
    ) {
        let is_transactional = self.is_transactional();
        let queue = self.queue(partition);
        queue.start_delivery_timer();
        queue.last_connection = Some(connection);

        let topic_id = queue.topic_id;
        let sequence = queue.sequence_of(index);
        let batch = &mut queue.batches[index];
        let is_renumbered = batch.stamp(sequence, is_transactional);
        batch.state = State::InFlight;
        let part = batch.part(partition);

        let bytes = BATCH_OVERHEAD + partition.topic.len() + part.bytes.len();
        let overhead = self.request_overhead();
        let max_batches = match self.settings.pacing {
            Pacing::ByNetworkSpeed => MAX_REQUEST_BATCHES,
            Pacing::ByRequests => usize::MAX,
        };
        let flow = self.flow_control(connection.leader);
        flow.bytes_in_flight += bytes;

        // The last request is taken out of the list, filled, and put back.
        let has_room = |builder: &mut RequestBuilder| {
            overhead + builder.bytes + bytes <= flow.request_bytes && builder.batches.len() < max_batches
        };
        let mut builder = requests.pop_if(has_room).unwrap_or_default();
        builder.bytes += bytes;
        builder.backlog_bytes = flow.bytes_in_flight;
        builder
            .deliveries
            .push((partition.clone(), topic_id, part.bytes.clone()));
        builder.batches.push(SentBatch {
            partition: partition.clone(),
            id: part.batch,
            first_record: part.records.start,
        });
        requests.push(builder);

        // `stamp` has changed the batch's header if its numbers are new. Otherwise the batch has been sent with the
        // same numbers before, and this is a retry.
        if is_renumbered {
            self.numbered.push(Numbered { part, sequence });
        } else {
            self.traffic.retried_records += part.records.len() as u64;
        }
    }

    fn send_request(&mut self, connection: LeaderConnection, builder: RequestBuilder) {
        self.traffic.count_request(connection.leader, builder.bytes);

        let flow = self.flow_control(connection.leader);
        flow.requests_in_flight += 1;
        // Each request is a separate future, which has to wait until the connection's previous request is sent.
        let send_order = flow.next_send_order(connection.index);

        let admin = match &self.second_admin {
            Some(second_admin) if connection.index > 0 => second_admin,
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
            let results =
                request::produce_in_order(&admin, header, connection.leader, &builder.deliveries, send_order).await;

            Response::Produced(Produced {
                leader: connection.leader,
                bytes: builder.bytes,
                backlog_bytes: builder.backlog_bytes,
                latency: sent_at.elapsed(),
                batches: builder.batches,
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

/// Handles a queue whose topic was deleted and created again, now with `partition_count` partitions.
///
/// The queue's batches fail. But a batch in doubt may have reached the new topic, so the producer first searches the
/// new partition from its start.
fn prepare_for_recreated_topic(
    queue: &mut Queue,
    partition: &TopicPartition,
    partition_count: i32,
) -> Result<Readiness, Error> {
    let is_partition_gone = partition.partition >= partition_count;
    if is_partition_gone {
        queue.clear_doubt(&ProofOfAbsence::of_replaced_partition());
    }
    if !queue.has_doubt() {
        return Err(Error::TopicRecreated(partition.topic.clone()));
    }

    queue.end_offset = 0;
    queue.inquiry = Some(InquiryReason::Recreated);
    Ok(Readiness::Needs(Need::Inquiry))
}
