//! The thread of a group member. It polls librdkafka, which runs the rebalance callbacks, and commits periodically.
//! After each rebalance, it finds the start offsets of the assigned partitions and sends them to the member.
//!
//! A partition starts at the first of these that applies:
//!
//! 1. The position that the member has kept, as in a cooperative rebalance.
//! 2. The earliest offset, if the partition was created after the consumer started and no record may be skipped.
//! 3. The group's committed offset.
//! 4. Where `auto.offset.reset` says.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer as _};
use rdkafka::error::KafkaError;
use rdkafka::types::RDKafkaErrorCode;
use rdkafka::{Offset, TopicPartitionList};
use tokio::sync::mpsc;

use super::positions::{Position, Positions, leader_epochs, partition_of};
use super::{Assigned, AssignmentUpdate, Context, LOOKUP_TIMEOUT, MAX_PARTITIONS_PER_REQUEST};
use crate::consumer::Start;
use crate::error::ApiError;
use crate::librdkafka::consume::{subscribed_topics, to_fatal_error};
use crate::librdkafka::produce::to_api_error;

/// How often the thread checks whether to stop.
const POLL_TIMEOUT: Duration = Duration::from_millis(100);
/// Timeout for fetching committed offsets. Shorter than `default.api.timeout.ms`, as nothing is read in the meantime.
const COMMITTED_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct PollLoop {
    pub consumer: Arc<BaseConsumer<Context>>,
    pub context: Context,
    pub group: String,
    pub updates: mpsc::UnboundedSender<AssignmentUpdate>,
    pub stop: Arc<AtomicBool>,
    /// `auto.commit.interval.ms`.
    pub commit_interval: Duration,
}

impl PollLoop {
    pub fn run(self) {
        let state = self.context.state();
        let mut committed_at = Instant::now();

        while !self.stop.load(Ordering::Acquire) {
            if state.auto_commit && committed_at.elapsed() >= self.commit_interval {
                // If this fails, the next commit covers these offsets as well.
                let _ = state.positions.commit(&self.consumer, CommitMode::Async);
                committed_at = Instant::now();
            }

            // librdkafka consumes no partition, so polling returns only errors. It also runs the callbacks.
            let fatal_error = match self.consumer.poll(POLL_TIMEOUT) {
                Some(Err(e)) => self.fatal_error(&e),
                _ => self.context.data.fatal(),
            };
            let assignment = match fatal_error {
                Some(e) => Err(e),
                None if state.has_rebalanced.swap(false, Ordering::AcqRel) => self.assignment(),
                None => continue,
            };

            let is_fatal = assignment.is_err();
            let rebalances = state.turn_lock.rebalances.load(Ordering::SeqCst);
            let is_member_gone = self.updates.send(AssignmentUpdate { assignment, rebalances }).is_err();
            if is_member_gone || is_fatal {
                return;
            }
        }
    }

    fn positions(&self) -> &Positions {
        &self.context.state().positions
    }

    /// Returns the error that ends the member, or `None` if librdkafka recovers from `e`.
    fn fatal_error(&self, e: &KafkaError) -> Option<ApiError> {
        if let Some(seen) = self.context.data.fatal() {
            return Some(seen);
        }

        to_fatal_error(e, &self.group, || subscribed_topics(&*self.consumer))
    }

    /// Returns the assigned partitions and where to start in each.
    fn assignment(&self) -> Result<Vec<Assigned>, ApiError> {
        let partitions: Vec<_> = self.positions().assigned().into_iter().collect();
        self.positions().refresh_topics(partitions.iter());

        let mut assignment = Vec::new();
        for part in partitions.chunks(MAX_PARTITIONS_PER_REQUEST) {
            let Some(starts) = self.starts_in(part)? else {
                return Ok(Vec::new());
            };
            assignment.extend(starts);
        }

        if self.positions().settings.group.commits_starts {
            for part in assignment.chunks_mut(MAX_PARTITIONS_PER_REQUEST) {
                self.look_up_starts(part);
            }
        }
        Ok(assignment)
    }

    /// Returns `None` if the committed offsets are not available now.
    fn starts_in(&self, partitions: &[TopicPartition]) -> Result<Option<Vec<Assigned>>, ApiError> {
        // An incarnation identifies a topic from its creation to its deletion. The incarnations are read before the
        // committed offsets. If a topic is recreated in between, its offsets are attributed to the old incarnation, and
        // are dropped.
        let positions = self.positions();
        let incarnations: HashMap<_, _> = partitions
            .iter()
            .map(|partition| (partition, positions.incarnation(partition)))
            .collect();

        let mut list = TopicPartitionList::new();
        for partition in partitions {
            list.add_partition(&partition.topic, partition.partition);
        }
        let Some(mut committed) = self.committed_offsets(list)? else {
            return Ok(None);
        };

        // A partition that was created after the consumer started may have to be read from its start. That depends on
        // the group's own offsets, so it is decided before `reset_by_duration` fills in the missing ones.
        let mut from_earliest = HashSet::new();
        for element in committed.elements() {
            let partition = partition_of(&element);
            if positions.starts_at_earliest(&partition, absolute_offset(element.offset())) {
                from_earliest.insert(partition);
            }
        }
        self.context.data.reset_by_duration(&*self.consumer, &mut committed)?;

        let mut assignment = Vec::new();
        for (element, committed_epoch) in committed.elements().into_iter().zip(leader_epochs(&committed)) {
            let partition = partition_of(&element);
            let (start, leader_epoch) = if let Some(kept) = positions.retained(&partition) {
                (Start::Offset(kept.offset), kept.leader_epoch)
            } else if from_earliest.contains(&partition) {
                (Start::Earliest, None)
            } else if let Some(offset) = absolute_offset(element.offset()) {
                (Start::Offset(offset), committed_epoch)
            } else if let Some(reset) = positions.settings.fallback {
                (reset, None)
            } else {
                return Err(no_offset(&partition));
            };

            assignment.push(Assigned {
                incarnation: incarnations.get(&partition).copied().unwrap_or_default(),
                partition,
                start,
                leader_epoch,
            });
        }
        Ok(Some(assignment))
    }

    /// Fetches the group's offsets in these partitions. Returns `None` if they are not available now. The member then
    /// gets an empty assignment, which a later one replaces.
    fn committed_offsets(&self, partitions: TopicPartitionList) -> Result<Option<TopicPartitionList>, ApiError> {
        match self.consumer.committed_offsets(partitions, COMMITTED_TIMEOUT) {
            Ok(committed) => Ok(Some(committed)),
            Err(e) if e.rdkafka_error_code() == Some(RDKafkaErrorCode::RebalanceInProgress) => Ok(None),
            Err(e) if is_coordinator_unavailable(&e) => {
                // Like Java's consumer, the member waits for the coordinator without a deadline. Setting this flag
                // makes `run` try again.
                self.context.state().has_rebalanced.store(true, Ordering::Release);
                Ok(None)
            }
            Err(e) => Err(to_api_error(&e)),
        }
    }

    /// Looks up the start offsets of partitions without a committed offset, and stores them as positions. So the member
    /// commits them even if it reads nothing, like Java's consumer.
    fn look_up_starts(&self, assignment: &mut [Assigned]) {
        let mut unknown = TopicPartitionList::new();
        for assigned in assignment.iter() {
            // `offsets_for_times` sends these two values as ListOffsets' special timestamps for earliest and latest.
            let time = match assigned.start {
                Start::Earliest => Offset::Beginning,
                Start::Latest => Offset::End,
                Start::Offset(_) => continue,
            };
            // This fails only for an offset that librdkafka cannot represent.
            let _ = unknown.add_partition_offset(&assigned.partition.topic, assigned.partition.partition, time);
        }
        if unknown.count() == 0 {
            return;
        }

        // The whole lookup fails if one leader is missing. The fetcher then looks up the offsets itself, and only
        // partitions with records get a commit.
        let Ok(found) = self.consumer.offsets_for_times(unknown, LOOKUP_TIMEOUT) else {
            return;
        };
        let mut offsets = HashMap::new();
        for element in found.elements() {
            if element.error().is_ok()
                && let Some(offset) = absolute_offset(element.offset())
            {
                offsets.insert(partition_of(&element), offset);
            }
        }

        for assigned in assignment {
            if let Some(offset) = offsets.get(&assigned.partition) {
                assigned.start = Start::Offset(*offset);
                self.positions()
                    .set(&assigned.partition, Position::at(*offset, assigned.incarnation));
            }
        }
    }
}

/// Returns `None` for librdkafka's special values, such as "no offset" and "the end".
fn absolute_offset(offset: Offset) -> Option<i64> {
    if let Offset::Offset(n) = offset { Some(n) } else { None }
}

fn no_offset(partition: &TopicPartition) -> ApiError {
    ApiError::with_class(
        "org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
        format!("Undefined offset with no reset policy for partitions: [{partition}]"),
    )
}

fn is_coordinator_unavailable(e: &KafkaError) -> bool {
    use RDKafkaErrorCode::{BrokerTransportFailure, OperationTimedOut, TimedOutQueue, WaitingForCoordinator};

    let Some(code) = e.rdkafka_error_code() else {
        return false;
    };

    // Positive codes are the broker's. Negative codes are librdkafka's own.
    match i16::try_from(code as i32) {
        Ok(broker_code) if broker_code > 0 => ErrorCode::from(broker_code).is_retriable(),
        _ => matches!(
            code,
            BrokerTransportFailure | OperationTimedOut | TimedOutQueue | WaitingForCoordinator
        ),
    }
}
