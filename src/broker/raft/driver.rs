//! The tasks of a quorum member: watching the deadlines, asking for votes, announcing its leadership, and copying the
//! leader's log.

use std::collections::HashSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;

use super::messages;
use super::node::RaftNode;
use super::state::{Call, LogEnd};
use crate::link::{LinkError, Peer};
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// `controller.quorum.request.timeout.ms` is for requests that are answered immediately. Fetches wait for records.
const FETCH_WAIT: Duration = Duration::from_millis(500);

/// How long to wait after a failed request.
const BACKOFF: Duration = Duration::from_millis(20);

/// Takes part in the quorum until the node stops or its disk fails.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    tokio::select! {
        () = elect(&node) => {}
        () = follow(&node) => {}
        () = lead(&node) => {}
        () = shutdown.begun() => {}
    }

    // The node may have won an election while its shutdown began. Its changes would wait forever for a majority.
    node.quorum().resign();

    if node.quorum().has_failed() {
        node.log(
            "the metadata log cannot be written, so this node does not participate in the quorum until it restarts",
        );
    }
}

/// Tells the other voters that this leader is stopping, so that they elect the next one immediately.
pub(crate) async fn resign(node: &Arc<Node>, timeout: Duration) {
    let quorum = node.quorum();
    if !quorum.is_active() {
        return;
    }
    let successors = quorum.successors();
    quorum.resign();
    let mut calls = JoinSet::new();
    for voter in quorum.voters().into_keys().filter(|id| *id != node.id()) {
        let (node, request) = (node.clone(), messages::end_epoch(node.quorum(), &successors));
        calls.spawn(async move {
            if let Some(to) = node.controller_peer(voter) {
                let _ = node.link().call(&to, &request, timeout).await;
            }
        });
    }
    while calls.join_next().await.is_some() {}
}

/// Makes this node the active controller whenever it is elected.
async fn lead(node: &Arc<Node>) {
    let mut status = node.quorum().watch();
    let mut begun = None;
    loop {
        let role_changes = status.borrow_and_update().role_changes;
        let epoch = node.quorum().status().epoch;
        if node.quorum().is_ready() && begun != Some(epoch) {
            match node.controller().begin_term(node.registration().epoch()).await {
                Ok(()) => begun = Some(epoch),
                Err(e) if e.code == ErrorCode::NOT_CONTROLLER => {}
                Err(e) => {
                    node.log(&format!("cannot begin epoch {epoch} as controller: {}", e.text()));
                    node.quorum().resign();
                }
            }
            continue;
        }
        if status.wait_for(|s| s.role_changes != role_changes).await.is_err() {
            return;
        }
    }
}

/// Starts elections when they are due, and sends what the election state asks for.
async fn elect(node: &Arc<Node>) {
    let quorum = node.quorum();
    let mut status = quorum.watch();
    let mut calls = JoinSet::new();
    let mut busy = HashSet::new();
    loop {
        let deadline_ms = quorum.tick();
        // Read this after the tick, which may change it.
        let role_changes = status.borrow_and_update().role_changes;
        let voters = quorum.voters();
        for voter in voters.keys().copied().filter(|id| *id != node.id()) {
            if !busy.contains(&voter)
                && let Some(call) = quorum.request_for(voter)
            {
                busy.insert(voter);
                let node = node.clone();
                calls.spawn(async move {
                    if let Err(e) = send(&node, voter, call).await {
                        node.debug(|| format!("{call:?} to controller {voter} failed: {e}"));
                        tokio::time::sleep(BACKOFF).await;
                    }
                    voter
                });
            }
        }
        let wait_ms = u64::try_from(deadline_ms.saturating_sub(node.clock().steady_ms())).unwrap_or(0);
        // A leader contacts voters that have been silent for a while.
        let wait_ms = match quorum.is_active() && voters.len() > 1 {
            true => wait_ms.min(u64::try_from(quorum.timeouts().fetch_ms / 4).unwrap_or(0)),
            false => wait_ms.min(60_000),
        };
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis(wait_ms)) => {}
            Some(done) = calls.join_next(), if !calls.is_empty() => {
                if let Ok(voter) = done {
                    busy.remove(&voter);
                }
            }
            changed = status.wait_for(|s| s.role_changes != role_changes) => if changed.is_err() { return },
        }
    }
}

async fn send(node: &Node, voter: i32, call: Call) -> Result<(), LinkError> {
    let quorum = node.quorum();
    let timeout = Duration::from_millis(u64::try_from(quorum.timeouts().election_ms).unwrap_or(0).max(50));
    let to = node
        .controller_peer(voter)
        .ok_or_else(|| io::Error::other(format!("the address of controller {voter} is unknown")))?;
    match call {
        Call::Vote { pre_vote } => {
            let Some(vote) = quorum.vote_request(pre_vote) else {
                return Ok(());
            };
            let request = messages::vote(quorum, voter, &vote);
            let response = node.link().call(&to, &request, timeout).await?;
            let answer = messages::parse_vote_response(&response)?;
            quorum.observe(answer.epoch, answer.leader_id);
            quorum.on_vote_response(voter, &vote, answer.granted);
        }
        Call::BeginEpoch => {
            let request = messages::begin_epoch(quorum, voter, node.controller_endpoint().as_ref());
            let response = node.link().call(&to, &request, timeout).await?;
            let (epoch, leader_id) = messages::parse_begin_epoch_response(&response)?;
            quorum.observe(epoch, leader_id);
            // The voter now begins to fetch. Give it time before the next call.
            tokio::time::sleep(timeout / 4).await;
        }
        Call::EndEpoch => {
            let request = messages::end_epoch(quorum, &quorum.successors());
            node.link().call(&to, &request, timeout).await?;
            quorum.on_end_epoch_response(voter);
        }
    }
    Ok(())
}

/// Copies the leader's log, whoever leads.
async fn follow(node: &Arc<Node>) {
    let quorum = node.quorum();
    let mut status = quorum.watch();
    let mut next = 0;
    let mut is_leader_silent = false;
    loop {
        let now = *status.borrow_and_update();
        if quorum.has_failed() {
            return;
        }
        let leader = now.leader_id.filter(|id| *id != node.id());
        let known = leader
            .and_then(|id| node.controller_peer(id))
            .filter(|_| !is_leader_silent);
        is_leader_silent = false;
        let target = match known {
            Some(leader) => Some(leader),
            // Observers ask the controllers in turn for the leader. Voters hear from the leader itself.
            None if now.leader_id != Some(node.id()) && !quorum.is_voter() => {
                next += 1;
                let known = node.controller_peers();
                known.get(next % known.len().max(1)).cloned()
            }
            None => None,
        };
        let Some(target) = target else {
            if status.wait_for(|s| s.role_changes != now.role_changes).await.is_err() {
                return;
            }
            continue;
        };
        if let Err(e) = fetch(node, &target).await {
            node.debug(|| format!("cannot fetch metadata from {}:{}: {e}", target.host, target.port));
            if leader == Some(target.id) {
                is_leader_silent = !quorum.is_voter();
                if e.is_connection_refused() {
                    quorum.on_leader_unreachable();
                }
            }
            // A new leader may be known before the pause is over.
            let _ = tokio::time::timeout(BACKOFF, status.wait_for(|s| s.role_changes != now.role_changes)).await;
        }
    }
}

async fn fetch(node: &Node, from: &Peer) -> Result<(), LinkError> {
    let quorum = node.quorum();
    let epoch = quorum.status().epoch;
    let request = messages::fetch(quorum, FETCH_WAIT);
    let timeout = FETCH_WAIT + Duration::from_millis(u64::try_from(quorum.timeouts().fetch_ms).unwrap_or(0));
    let response = node.link().call(from, &request, timeout).await?;
    let answer = messages::parse_fetch_response(response)?;
    for (id, host, port) in &answer.endpoints {
        quorum.learn_address(*id, host, *port);
    }
    quorum.observe(answer.epoch, answer.leader_id);
    if answer.error != ErrorCode::NONE {
        return Err(io::Error::other(answer.error.message()).into());
    }
    if answer.epoch != epoch {
        return Ok(());
    }
    if let Some(id) = answer.fetched.snapshot {
        return fetch_snapshot(node, from, id).await;
    }
    Ok(quorum.on_fetched(epoch, &answer.fetched)?)
}

/// Downloads a snapshot and continues from it.
async fn fetch_snapshot(node: &Node, from: &Peer, id: LogEnd) -> Result<(), LinkError> {
    let quorum = node.quorum();
    let timeout = Duration::from_millis(u64::try_from(quorum.timeouts().fetch_ms).unwrap_or(0).max(1000));
    let mut bytes = Vec::new();
    loop {
        let request = messages::fetch_snapshot(quorum, id, bytes.len());
        let response = node.link().call(from, &request, timeout).await?;
        let (part, size) = messages::snapshot_part(&response)?;
        quorum.on_snapshot_part();
        bytes.extend_from_slice(&part);
        if bytes.len() >= size {
            break;
        }
        if part.is_empty() {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
    }
    Ok(quorum.install_snapshot(id, &bytes)?)
}

impl RaftNode {
    /// Whether this node may vote.
    pub fn is_voter(&self) -> bool {
        self.voters()
            .get(&self.me().id)
            .is_some_and(|dir| dir.is_nil() || *dir == self.me().directory_id)
    }
}
