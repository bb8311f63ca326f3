//! Logs what happens to the rest of the cluster, once for each event: for whom this node waits, who is gone or back, and
//! who leads instead.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::messages::DescribeClusterRequest;
use tokio::time::Instant;

use super::Node;
use crate::link::Peer;
use crate::metadata::MetadataImage;

/// How often the quorum is looked at while the metadata does not change.
const INTERVAL: Duration = Duration::from_millis(500);

/// An election is over within this time, unless voters are missing.
const PATIENCE: Duration = Duration::from_secs(1);

/// How long a controller may take to show that it runs.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// How many partitions a line names.
const MAX_NAMED: usize = 5;

/// Logs the news until the task is aborted.
pub(crate) async fn run(node: Arc<Node>) {
    tokio::join!(follow_quorum(&node), follow_brokers(&node));
}

async fn follow_quorum(node: &Node) {
    let (quorum, log) = (node.quorum(), node.logger());
    let mut status = quorum.watch();
    let mut known_leader = None;
    let mut next_probe = Instant::now() + PATIENCE;
    // Those that the log has named as missing.
    let mut awaited: Vec<Peer> = Vec::new();
    let mut silent = BTreeSet::new();
    loop {
        if let Some(leader) = quorum.working_leader() {
            match known_leader.replace(leader).filter(|old| *old != leader) {
                Some(old) => log.info(&format!("node {leader} leads the quorum now, in place of node {old}")),
                None if !awaited.is_empty() => log.info(&format!("node {leader} leads the quorum")),
                None => {}
            }
            awaited.clear();
            next_probe = Instant::now() + PATIENCE;
            report_controllers(node, &mut silent);
        } else if Instant::now() >= next_probe {
            let missing = missing_controllers(node).await;
            if quorum.working_leader().is_none() && missing.iter().any(|(peer, _)| !awaited.contains(peer)) {
                log.warn(&waiting_line(quorum.voters().len(), &missing));
                awaited.extend(missing.into_iter().map(|(peer, _)| peer));
            }
            next_probe = Instant::now() + PATIENCE;
        }
        if let Ok(Err(_)) = tokio::time::timeout(INTERVAL, status.changed()).await {
            return;
        }
    }
}

/// The controllers that do not answer, and why.
async fn missing_controllers(node: &Node) -> Vec<(Peer, String)> {
    let mut peers = node.controller_peers();
    // A voter may be a bootstrap server, too.
    let mut seen = BTreeSet::new();
    peers.retain(|peer| seen.insert((peer.host.clone(), peer.port)));
    let request = &DescribeClusterRequest::default();
    let probes = peers.into_iter().map(|peer| async move {
        let why = node.link().call(&peer, request, PROBE_TIMEOUT).await.err()?.to_string();
        Some((peer, why))
    });
    futures_util::future::join_all(probes)
        .await
        .into_iter()
        .flatten()
        .collect()
}

fn waiting_line(voters: usize, missing: &[(Peer, String)]) -> String {
    let name = |(peer, why): &(Peer, String)| match peer.id {
        ..0 => format!("{}:{} ({why})", peer.host, peer.port),
        id => format!("node {id} at {}:{} ({why})", peer.host, peer.port),
    };
    let names = missing.iter().map(name).collect::<Vec<_>>().join(", ");
    match voters {
        0 | 1 => format!("waiting for a controller: no response from {names}"),
        _ => format!(
            "waiting for a quorum of {} of {voters} controllers: no response from {names}",
            voters / 2 + 1
        ),
    }
}

/// Only the leader knows of a controller that is not a broker, and has died. `silent` has those that it has logged.
fn report_controllers(node: &Node, silent: &mut BTreeSet<i32>) {
    let quorum = node.quorum();
    if !quorum.is_active() {
        return silent.clear();
    }
    let image = node.image();
    let now = quorum.silent_voters(quorum.timeouts().fetch_ms.saturating_mul(2).max(2000));
    let now: BTreeSet<i32> = now.into_iter().filter(|id| !image.brokers.contains_key(id)).collect();
    for id in now.difference(silent) {
        node.log(&format!("controller {id} is down"));
    }
    for id in silent.difference(&now).filter(|id| quorum.voters().contains_key(id)) {
        node.logger().info(&format!("controller {id} is back"));
    }
    *silent = now;
}

async fn follow_brokers(node: &Node) {
    let mut status = node.quorum().watch();
    // What a node reads as it starts is history.
    while !is_up_to_date(node) {
        if status.changed().await.is_err() {
            return;
        }
    }
    let mut old = node.image();
    let mut gone = BTreeSet::new();
    while status.changed().await.is_ok() {
        let new = node.image();
        for (id, broker) in new.brokers.iter().filter(|(id, _)| **id != node.id()) {
            let was_in_service = old
                .brokers
                .get(id)
                .is_some_and(|b| !b.fenced && b.epoch == broker.epoch);
            if broker.fenced && was_in_service {
                gone.insert(*id);
                match broker.in_controlled_shutdown {
                    true => node.logger().info(&format!("broker {id} has stopped")),
                    false => node.log(&format!("broker {id} is down{}", successors(&old, &new, *id))),
                }
            } else if !broker.fenced && gone.remove(id) {
                node.logger().info(&format!("broker {id} is back"));
            }
        }
        old = new;
    }
}

fn is_up_to_date(node: &Node) -> bool {
    match node.roles().is_broker {
        true => node
            .image()
            .brokers
            .get(&node.id())
            .is_some_and(|b| b.epoch == node.registration().epoch() && !b.fenced),
        false => node.quorum().working_leader().is_some() && node.quorum().status().has_caught_up(),
    }
}

/// Says who leads the partitions that a broker led. Users' topics come first.
fn successors(old: &MetadataImage, new: &MetadataImage, broker: i32) -> String {
    let mut moved = Vec::new();
    for (name, topic) in old.topics.iter() {
        let now = new.topic(name).map_or(&[][..], |topic| &topic.partitions);
        let pairs = topic.partitions.iter().zip(now).enumerate();
        moved.extend(
            pairs
                .filter(|(_, (before, _))| before.leader == broker)
                .map(|(index, (_, now))| (name, index, now.leader)),
        );
    }
    moved.sort_by_key(|(name, ..)| name.starts_with("__"));
    let mut parts: Vec<String> = Vec::new();
    for (name, index, leader) in moved.iter().take(MAX_NAMED) {
        parts.push(match leader {
            ..0 => format!("; {name}-{index} has no leader"),
            _ => format!("; {name}-{index} has the new leader {leader}"),
        });
    }
    if moved.len() > MAX_NAMED {
        parts.push(format!("; it led {} more", moved.len() - MAX_NAMED));
    }
    parts.concat()
}
