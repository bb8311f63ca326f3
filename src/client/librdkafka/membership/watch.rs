//! A member's thread. It serves librdkafka's callbacks, commits, and works out where each assignment starts.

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
use super::{Assigned, Context, LOOKUP_TIMEOUT, News};
use crate::consumer::Start;
use crate::error::ApiError;
use crate::librdkafka::consume::to_fatal_error;
use crate::librdkafka::produce::to_api_error;

/// How often the thread checks whether to stop.
const POLL: Duration = Duration::from_millis(100);
/// Timeout for fetching committed offsets. Shorter than `default.api.timeout.ms`, as nothing is read in the meantime.
const COMMITTED_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct Watch {
    pub consumer: Arc<BaseConsumer<Context>>,
    pub context: Context,
    pub group: String,
    pub out: mpsc::UnboundedSender<News>,
    pub stop: Arc<AtomicBool>,
    /// `auto.commit.interval.ms`.
    pub commit_interval: Duration,
}

impl Watch {
    pub fn run(self) {
        let (own, mut committed) = (&self.context.own, Instant::now());
        while !self.stop.load(Ordering::Acquire) {
            if own.commits && committed.elapsed() >= self.commit_interval {
                // If this fails, the next commit covers these offsets as well.
                let _ = own.positions.commit(&self.consumer, CommitMode::Async);
                committed = Instant::now();
            }
            // Partitions are paused, so this returns only errors. It also runs the callbacks.
            let failed = match self.consumer.poll(POLL) {
                Some(Err(e)) => self.fatal(&e),
                _ => self.context.data.fatal(),
            };
            let assignment = match failed {
                Some(e) => Err(e),
                None if own.changed.swap(false, Ordering::AcqRel) => self.assignment(),
                None => continue,
            };
            let is_fatal = assignment.is_err();
            let rebalances = own.turns.rebalances.load(Ordering::SeqCst);
            if self.out.send(News { assignment, rebalances }).is_err() || is_fatal {
                return;
            }
        }
    }

    fn positions(&self) -> &Positions {
        &self.context.own.positions
    }

    fn fatal(&self, e: &KafkaError) -> Option<ApiError> {
        if let Some(seen) = self.context.data.fatal() {
            return Some(seen);
        }
        let topics = || {
            let list = self.consumer.subscription().ok();
            let names = |l: TopicPartitionList| l.elements().iter().map(|t| t.topic().to_owned()).collect();
            list.map(names).unwrap_or_default()
        };
        to_fatal_error(e, &self.group, topics)
    }

    /// Returns the assigned partitions and where to start in each.
    fn assignment(&self) -> Result<Vec<Assigned>, ApiError> {
        let assigned = self.consumer.assignment().map_err(|e| to_api_error(&e))?;
        if assigned.count() == 0 {
            return Ok(Vec::new());
        }
        let positions = self.positions();
        let partitions = Vec::from_iter(assigned.elements().iter().map(partition_of));
        // If a topic is created again after this, its offsets are taken for those of the old one, and are dropped.
        positions.look_at(partitions.iter());
        let incarnations: HashMap<_, _> = partitions.iter().map(|own| (own, positions.incarnation(own))).collect();
        let mut committed = match self.consumer.committed_offsets(assigned, COMMITTED_TIMEOUT) {
            Ok(committed) => committed,
            // Another rebalance is in progress. Its assignment will replace this one.
            Err(e) if e.rdkafka_error_code() == Some(RDKafkaErrorCode::RebalanceInProgress) => return Ok(Vec::new()),
            // Like Java's consumer, waits for the coordinator however long it is away.
            Err(e) if is_away(&e) => {
                self.context.own.changed.store(true, Ordering::Release);
                return Ok(Vec::new());
            }
            Err(e) => return Err(to_api_error(&e)),
        };
        let mut unread = HashSet::new();
        for element in committed.elements() {
            let partition = partition_of(&element);
            if positions.is_unread(&partition, number(element.offset())) {
                unread.insert(partition);
            }
        }
        self.context.data.reset_by_duration(&*self.consumer, &mut committed)?;

        let mut assignment = Vec::new();
        for (element, committed_epoch) in committed.elements().into_iter().zip(leader_epochs(&committed)) {
            let partition = partition_of(&element);
            // Partitions retained in a cooperative rebalance keep their positions.
            let (start, leader_epoch) = match (positions.kept(&partition), number(element.offset())) {
                (Some(kept), _) => (Start::Offset(kept.offset), kept.leader_epoch),
                _ if unread.contains(&partition) => (Start::Earliest, None),
                (None, Some(offset)) => (Start::Offset(offset), committed_epoch),
                (None, None) => (positions.rules.fallback.ok_or_else(|| no_offset(&partition))?, None),
            };
            assignment.push(Assigned {
                incarnation: incarnations.get(&partition).copied().unwrap_or_default(),
                partition,
                start,
                leader_epoch,
            });
        }
        if positions.rules.group.commits_starts {
            self.look_up_starts(&mut assignment);
        }
        Ok(assignment)
    }

    /// Turns the starts of partitions without a committed offset into positions. Like Java's consumer, the member commits
    /// them even if it reads nothing.
    fn look_up_starts(&self, assignment: &mut [Assigned]) {
        let mut unknown = TopicPartitionList::new();
        for own in assignment.iter() {
            // `offsets_for_times` passes these on to ListOffsets, where their numbers mean the same.
            let time = match own.start {
                Start::Earliest => Offset::Beginning,
                Start::Latest => Offset::End,
                Start::Offset(_) => continue,
            };
            // Fails only for offsets that librdkafka does not have.
            let _ = unknown.add_partition_offset(&own.partition.topic, own.partition.partition, time);
        }
        if unknown.count() == 0 {
            return;
        }
        // It fails if one leader is missing. Then the fetcher looks them up, and only partitions that are read get a commit.
        let Ok(found) = self.consumer.offsets_for_times(unknown, LOOKUP_TIMEOUT) else {
            return;
        };
        let mut offsets = HashMap::new();
        for element in found.elements().iter().filter(|element| element.error().is_ok()) {
            offsets.insert(partition_of(element), number(element.offset()));
        }
        for own in assignment {
            if let Some(Some(offset)) = offsets.get(&own.partition) {
                own.start = Start::Offset(*offset);
                self.positions()
                    .set(&own.partition, Position::at(*offset, own.incarnation));
            }
        }
    }
}

fn number(offset: Offset) -> Option<i64> {
    if let Offset::Offset(n) = offset { Some(n) } else { None }
}

fn no_offset(partition: &TopicPartition) -> ApiError {
    ApiError::with_class(
        "org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
        format!("Undefined offset with no reset policy for partitions: [{partition}]"),
    )
}

fn is_away(e: &KafkaError) -> bool {
    use RDKafkaErrorCode::{BrokerTransportFailure, OperationTimedOut, TimedOutQueue, WaitingForCoordinator};
    let is_local = |code| {
        [
            BrokerTransportFailure,
            OperationTimedOut,
            TimedOutQueue,
            WaitingForCoordinator,
        ]
        .contains(&code)
    };
    e.rdkafka_error_code()
        .is_some_and(|code| match i16::try_from(code as i32) {
            Ok(n) if n > 0 => ErrorCode::from(n).is_retriable(),
            _ => is_local(code),
        })
}
