//! What a simulated broker does for its replicas, as `replica::{fetcher, isr}` and `api::produce` do for real ones.

use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;

use super::broker::Broker;
use super::producer::Attempt;
use crate::controller::isr::ProposedIsr;
use crate::replica::fetch::{FetchParams, Isolation, PartitionFetch, fetch};
use crate::replica::replication::{IsrOutcome, LeaderData};
use crate::sim::{Run, Violation};
use crate::tasks::shutdown::Shutdown;
use kt_formats::TopicPartition;
use kt_formats::log::AppendOrigin;
use kt_formats::wire::ErrorCode;

const MAX_BYTES: usize = 1 << 20;

/// A follower's fetch from the leader.
#[derive(Debug, Clone)]
pub(super) struct Fetch {
    pub id: u64,
    pub from: Run,
    pub to: i32,
    pub tp: TopicPartition,
    broker_epoch: i64,
    leader_epoch: i32,
    offset: i64,
    last_epoch: i32,
}

#[derive(Debug)]
pub(super) enum Fetched {
    Data(LeaderData),
    /// The leader does not have the offset. Its log has this range.
    OutOfRange(i64, i64),
    Error,
}

impl Fetched {
    /// Whether the leader would have waited for records.
    pub(super) fn is_empty(&self) -> bool {
        match self {
            Self::Data(data) => data.records.is_empty() && data.diverging.is_none(),
            Self::OutOfRange(..) => false,
            Self::Error => true,
        }
    }
}

impl Broker {
    /// Begins the next fetch of each partition that another broker leads.
    pub(super) fn next_fetches(&mut self) -> Vec<Fetch> {
        let mut next = Vec::new();
        if !self.is_in_service() {
            return next;
        }
        for partition in self.partitions() {
            let (to, tp) = (partition.leader(), partition.tp.clone());
            let Ok((offset, last_epoch)) = partition.fetch_position() else {
                continue;
            };
            if to < 0 || to == self.run.id || self.fetching.contains_key(&tp) {
                continue;
            }
            self.calls += 1;
            self.fetching.insert(tp.clone(), self.calls);
            next.push(Fetch {
                id: self.calls,
                from: self.run,
                to,
                tp,
                broker_epoch: self.epoch,
                leader_epoch: partition.leader_epoch(),
                offset,
                last_epoch,
            });
        }
        next
    }

    /// Answers a follower.
    pub(super) fn serve(&self, wanted: &Fetch) -> Fetched {
        let Some(replicas) = &self.replicas else {
            return Fetched::Error;
        };
        let params = FetchParams {
            isolation: Isolation::LogEnd,
            min_bytes: 1,
            max_bytes: MAX_BYTES,
            max_wait: Duration::ZERO,
            follower: Some((wanted.from.id, wanted.broker_epoch)),
            only_leader: true,
        };
        let request = PartitionFetch {
            tp: wanted.tp.clone(),
            fetch_offset: wanted.offset,
            max_bytes: MAX_BYTES,
            current_leader_epoch: wanted.leader_epoch,
            last_fetched_epoch: wanted.last_epoch,
            follower_log_start: -1,
        };
        let mut shutdown = Shutdown::default().signal();
        let results = fetch(replicas, params, &[request], &mut shutdown).now_or_never();
        let Some(result) = results.and_then(|mut all| all.pop()) else {
            return Fetched::Error;
        };
        match result.error {
            ErrorCode::NONE => Fetched::Data(LeaderData {
                records: result.data.and_then(|d| d.records().ok()).unwrap_or_default(),
                high_watermark: result.high_watermark,
                log_start_offset: result.log_start_offset,
                diverging: result.diverging,
            }),
            ErrorCode::OFFSET_OUT_OF_RANGE => {
                let leader = self.partition(&wanted.tp);
                let range = leader.and_then(|p| p.log().map(|log| (log.log_start_offset(), log.log_end_offset())).ok());
                range.map_or(Fetched::Error, |(start, end)| Fetched::OutOfRange(start, end))
            }
            _ => Fetched::Error,
        }
    }

    /// Applies the leader's answer.
    pub(super) fn replicate(&self, wanted: &Fetch, fetched: &Fetched, now_ms: i64) -> Result<(), Violation> {
        let Some(partition) = self.partition(&wanted.tp) else {
            return Ok(());
        };
        let applied = match fetched {
            Fetched::Data(data) => partition.replicate(wanted.leader_epoch, wanted.offset, data, now_ms),
            Fetched::OutOfRange(start, end) => partition.restart_at(*start, *end, now_ms),
            Fetched::Error => Ok(()),
        };
        match applied {
            Err(e) if partition.health().failure().is_none() => Err(format!("{:?} cannot replicate: {e}", self.run)),
            _ => Ok(()),
        }
    }

    /// The ISRs that this broker asks the controller for as a leader. Each has a number.
    pub(super) fn propose(&mut self, now_ms: i64) -> Vec<(u64, TopicPartition, ProposedIsr)> {
        let mut proposals = Vec::new();
        if !self.is_in_service() {
            return proposals;
        }
        for partition in self.partitions() {
            let Some((leadership, isr)) = partition.propose_isr(now_ms) else {
                continue;
            };
            self.calls += 1;
            self.proposed.insert(partition.tp.clone(), self.calls);
            let with_epoch = |(id, epoch)| (id, if id == self.run.id { self.epoch } else { epoch });
            let proposed = ProposedIsr {
                topic_id: partition.topic_id,
                partition: partition.tp.partition,
                leader_epoch: leadership.leader_epoch,
                partition_epoch: leadership.partition_epoch,
                isr: isr.into_iter().map(with_epoch).collect(),
                leader_recovery_state: 0,
            };
            proposals.push((self.calls, partition.tp.clone(), proposed));
        }
        proposals
    }

    /// Applies the answer to a proposal, unless there is a later one.
    pub(super) fn on_isr_outcome(&self, proposal: u64, tp: &TopicPartition, answer: IsrOutcome, now_ms: i64) {
        if self.proposed.get(tp) == Some(&proposal)
            && let Some(partition) = self.partition(tp)
        {
            partition.on_isr_outcome(answer, now_ms);
        }
    }

    /// Appends a batch with acks=all.
    pub(super) fn produce(&mut self, attempt: Attempt, tp: &TopicPartition, batch: Bytes, now_ms: i64) {
        let Some(partition) = self.partition(tp) else { return };
        let appended = partition.check_isr().map_err(Into::into);
        let appended = appended.and_then(|()| partition.append(batch, AppendOrigin::Client, now_ms));
        if let Ok(info) = appended {
            let committed = async move {
                partition.committed(info.last_offset).await?;
                partition.check_isr()
            };
            self.produced.push((attempt, Box::pin(committed)));
        }
    }

    /// Returns the batches acknowledged since the last call.
    pub(super) fn acknowledged(&mut self) -> Vec<Attempt> {
        let mut acknowledged = Vec::new();
        let mut context = Context::from_waker(Waker::noop());
        self.produced
            .retain_mut(|(attempt, done)| match done.as_mut().poll(&mut context) {
                Poll::Pending => true,
                Poll::Ready(result) => {
                    acknowledged.extend(result.ok().map(|()| *attempt));
                    false
                }
            });
        acknowledged
    }
}
