//! A controller of the simulated quorum, with what `raft::driver` does for a real one.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use uuid::Uuid;

use super::message::{Answer, Fetch, Reply, Request};
use crate::metadata::log::MetadataLogConfig;
use crate::metadata::quorum::Voter;
use crate::metadata::{MetadataRecord, RequestError};
use crate::raft::state::Call as Due;
use crate::raft::{QuorumOptions, RaftNode, Timeouts};
use crate::sim::Run;
use crate::tasks::clock::Clock;

pub(super) const TIMEOUTS: Timeouts = Timeouts {
    election_ms: 100,
    election_backoff_max_ms: 100,
    fetch_ms: 200,
};

/// A node sends one request at a time on each channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Channel {
    /// Elections, to each voter.
    Voter(i32),
    /// Copies the leader's log.
    Fetch,
}

/// A request on its way.
#[derive(Debug, Clone)]
pub(super) struct Call {
    pub id: u64,
    pub from: Run,
    pub channel: Channel,
    pub to: i32,
    pub request: Request,
}

type Change = Pin<Box<dyn Future<Output = Result<(), RequestError>>>>;

pub(super) struct Member {
    pub run: Run,
    /// `None` while it is down.
    pub node: Option<Arc<RaftNode>>,
    pub dir: PathBuf,
    /// The calls without an answer.
    pub calls: BTreeMap<Channel, u64>,
    /// Fetches that wait for records.
    pub waiting: Vec<Call>,
    /// The epoch, end and high watermark that `waiting` was last checked for.
    pub checked: (i32, i64, i64),
    /// How far the judge has seen the committed records.
    pub seen: i64,
    /// When the next deadline is due.
    pub wakes_at_ms: i64,
    changes: Vec<(u64, Change)>,
}

impl Member {
    pub(super) fn new(id: i32, dir: PathBuf) -> Self {
        Self {
            run: Run { id, start: 0 },
            node: None,
            dir,
            calls: BTreeMap::new(),
            waiting: Vec::new(),
            checked: (-1, -1, -1),
            seen: 0,
            wakes_at_ms: i64::MAX,
            changes: Vec::new(),
        }
    }

    pub(super) fn start(&mut self, voters: &[i32], log: MetadataLogConfig, clock: &Clock) -> Result<(), String> {
        self.run.start += 1;
        let id = self.run.id;
        let directory_id = |id: i32| Uuid::from_u128(u128::from(id.unsigned_abs()));
        let node = RaftNode::open(&QuorumOptions {
            log_dir: &self.dir,
            me: Voter::new(id, directory_id(id), Vec::new()),
            cluster_id: "simulated",
            voters: voters
                .iter()
                .map(|id| Voter::new(*id, Uuid::nil(), Vec::new()))
                .collect(),
            clean_shutdown: false,
            clock: clock.clone(),
            log,
            timeouts: TIMEOUTS,
            seed: u64::from(self.run.start) << 8 | u64::from(id.unsigned_abs()),
        });
        self.node = Some(node.map_err(|e| format!("{:?} cannot start: {e}", self.run))?.into());
        Ok(())
    }

    /// Ends the process. What it wrote is in the page cache.
    pub(super) fn crash(&mut self) {
        let run = self.run;
        *self = Self::new(run.id, std::mem::take(&mut self.dir));
        self.run = run;
    }

    /// Changes the metadata, if this is the active controller.
    pub(super) fn change(&mut self, change: u64) {
        let Some(node) = self.node.clone() else { return };
        let record = MetadataRecord::Topic {
            name: super::topic(change),
            topic_id: Uuid::from_u128(u128::from(change) + 1),
        };
        let done = async move { node.change(|_, _| Ok((vec![record], ()))).await };
        self.changes.push((change, Box::pin(done)));
    }

    /// Returns the changes reported as committed since the last call.
    pub(super) fn acknowledged(&mut self) -> Vec<u64> {
        let mut acknowledged = Vec::new();
        let mut context = Context::from_waker(Waker::noop());
        self.changes
            .retain_mut(|(change, done)| match done.as_mut().poll(&mut context) {
                Poll::Pending => true,
                Poll::Ready(result) => {
                    acknowledged.extend(result.ok().map(|()| *change));
                    false
                }
            });
        acknowledged
    }

    /// What this node wants to send now.
    pub(super) fn requests(&self, max_bytes: usize) -> Vec<(Channel, i32, Request)> {
        let Some(node) = &self.node else { return Vec::new() };
        let mut requests = Vec::new();
        for voter in node.voters().into_keys() {
            let channel = Channel::Voter(voter);
            if !self.calls.contains_key(&channel)
                && let Some(due) = node.request_for(voter)
                && let Some(request) = self.election_request(node, due)
            {
                requests.push((channel, voter, request));
            }
        }
        let status = node.status();
        if let Some(leader) = status.leader_id.filter(|id| *id != self.run.id)
            && !self.calls.contains_key(&Channel::Fetch)
        {
            let fetch = Fetch {
                replica: node.me(),
                epoch: status.epoch,
                from: node.log_end(),
                high_watermark: status.high_watermark,
                max_bytes,
            };
            requests.push((Channel::Fetch, leader, Request::Fetch(fetch)));
        }
        requests
    }

    fn election_request(&self, node: &RaftNode, due: Due) -> Option<Request> {
        let (epoch, leader_id) = (node.status().epoch, self.run.id);
        Some(match due {
            Due::Vote { pre_vote } => Request::Vote(node.vote_request(pre_vote)?),
            Due::BeginEpoch => Request::BeginEpoch { epoch, leader_id },
            Due::EndEpoch => Request::EndEpoch {
                epoch,
                leader_id,
                successors: node.successors().iter().map(|key| key.id).collect(),
            },
        })
    }

    /// Acts on an answer. Returns the request that follows from it.
    pub(super) fn on_answer(&mut self, call: &Call, answer: Answer) -> Result<Option<Request>, String> {
        let Some(node) = self.node.clone() else { return Ok(None) };
        node.observe(answer.epoch, answer.leader_id);
        match (&call.request, answer.result) {
            (Request::Vote(vote), result) => {
                let is_granted = matches!(result, Ok(Reply::Vote(true)));
                node.on_vote_response(call.to, vote, is_granted);
            }
            (Request::EndEpoch { .. }, Ok(_)) => node.on_end_epoch_response(call.to),
            (Request::Fetch(fetch), Ok(Reply::Fetched(fetched))) if answer.epoch == fetch.epoch => {
                if let Some(id) = fetched.snapshot {
                    let epoch = fetch.epoch;
                    return Ok(Some(Request::Snapshot { epoch, id }));
                }
                // Apache Kafka's nodes exit when this happens.
                let known = node.status().high_watermark;
                if fetched.diverging.is_none() && (0..known).contains(&fetched.high_watermark) {
                    let told = fetched.high_watermark;
                    return Err(format!(
                        "the high watermark of {:?} moved back from {known} to {told}",
                        self.run
                    ));
                }
                let applied = node.on_fetched(fetch.epoch, &fetched);
                applied.map_err(|e| format!("{:?} cannot apply what it fetched: {e}", self.run))?;
            }
            (Request::Snapshot { id, .. }, Ok(Reply::Snapshot(bytes))) => {
                node.on_snapshot_part();
                let installed = node.install_snapshot(*id, &bytes);
                installed.map_err(|e| format!("{:?} cannot install a snapshot: {e}", self.run))?;
            }
            _ => {}
        }
        Ok(None)
    }
}
