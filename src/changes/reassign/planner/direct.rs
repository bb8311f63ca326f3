//! Plans for the goals that need no search: replacing a broker by another, and demoting brokers.
//!
//! In each function, `is_chosen` selects the topics that may change. To *demote* a broker is to take its preferred
//! leaderships away. It keeps its replicas, so nothing is copied.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::wording::brief;
use kt_common::words::size;

use super::{Move, Proposal, Refusal, refuse_excluded};
use crate::reassign::snapshot::{Broker, Partition, Snapshot};

#[derive(Clone, Copy, Debug)]
pub struct Replacement {
    /// The broker to replace. It may be down.
    pub old: i32,
    pub new: i32,
}

/// Puts the new broker in the place of the old one in every list of replicas.
pub fn replace(
    snapshot: &Snapshot,
    replacement: Replacement,
    is_chosen: &dyn Fn(&str) -> bool,
    excluded: &BTreeSet<i32>,
) -> Result<Proposal, Refusal> {
    let Replacement { old, new } = replacement;
    check_known(snapshot, old)?;
    let target = running_broker(snapshot, new)?;
    refuse_excluded([new].into_iter(), excluded)?;

    let mut proposal = Proposal::default();
    let mut on_both = Vec::new();
    for partition in chosen_partitions(snapshot, is_chosen).filter(|partition| partition.replicas.contains(&old)) {
        if partition.replicas.contains(&new) {
            on_both.push(format!("{}-{}", partition.topic, partition.partition));
        }

        let replicas = partition.replicas.iter().map(|id| if *id == old { new } else { *id });
        proposal.moves.push(move_of(partition, replicas.collect()));
    }
    if !on_both.is_empty() {
        return Err(Refusal(format!(
            "broker {new} already has a replica of {}, so it cannot take that of broker {old}; use --drain {old}",
            brief(&on_both)
        )));
    }

    check_room(snapshot, target, &proposal.moves)?;
    for planned in proposal.moves.iter().filter(|planned| loses_rack(snapshot, planned)) {
        let partition = planned.topic_partition();

        if running_broker(snapshot, old).is_ok() {
            return Err(Refusal(format!(
                "{partition} would be in fewer racks with broker {new}; choose one in the rack of broker {old}, or add \
                 --disable-rack-aware"
            )));
        }

        // The old broker may have shared that rack, too. If no other rack is free, a warning has to do.
        if has_free_rack(snapshot, &planned.to, excluded) {
            return Err(Refusal(format!(
                "{partition} would have two replicas in the rack of broker {new}, and the rack of broker {old} is \
                 unknown while it is down; choose a broker in another rack, use --drain {old}, or add --disable-rack-aware"
            )));
        }
    }
    Ok(proposal)
}

/// Whether replicas come to share a rack that were, or may have been, in different ones.
pub(crate) fn loses_rack(snapshot: &Snapshot, planned: &Move) -> bool {
    let has_racks = snapshot.brokers.iter().any(|broker| broker.rack.is_some());

    has_racks && rack_count(snapshot, &planned.to) < rack_count(snapshot, &planned.from).min(planned.to.len())
}

/// The rack of a broker that is down is unknown, so it counts as one of its own.
fn rack_count(snapshot: &Snapshot, replicas: &[i32]) -> usize {
    let running = snapshot.brokers.iter().filter(|broker| replicas.contains(&broker.id));
    let down = replicas.len() - running.clone().count();

    running.map(|broker| &broker.rack).collect::<BTreeSet<_>>().len() + down
}

/// Whether a broker that may get replicas is in a rack without any of these.
fn has_free_rack(snapshot: &Snapshot, replicas: &[i32], excluded: &BTreeSet<i32>) -> bool {
    let used = snapshot.brokers.iter().filter(|broker| replicas.contains(&broker.id));
    let used: BTreeSet<_> = used.map(|broker| &broker.rack).collect();

    let mut candidates = snapshot.brokers.iter().filter(|broker| !excluded.contains(&broker.id));
    candidates.any(|broker| !used.contains(&broker.rack))
}

fn check_room(snapshot: &Snapshot, broker: &Broker, moves: &[Move]) -> Result<(), Refusal> {
    let stored = snapshot
        .partitions
        .iter()
        .filter(|partition| partition.replicas.contains(&broker.id));
    let needed: i64 = stored
        .map(|partition| partition.size_bytes)
        .chain(moves.iter().map(Move::bytes_to_copy))
        .sum();

    match broker.capacity_bytes {
        Some(capacity) if capacity < needed => Err(Refusal(format!(
            "broker {} would hold {}, but its disks have room for {}",
            broker.id,
            size(needed),
            size(capacity)
        ))),
        _ => Ok(()),
    }
}

/// Moves these brokers to the end of each replica list in which they are the preferred leader. Of the other running
/// replicas, the one whose broker leads the fewest partitions becomes the preferred leader.
pub fn demote(
    snapshot: &Snapshot,
    demoted: &BTreeSet<i32>,
    is_chosen: &dyn Fn(&str) -> bool,
) -> Result<Proposal, Refusal> {
    demoted.iter().try_for_each(|id| check_known(snapshot, *id))?;

    // Only the running brokers that are not demoted are in this map, and so can become leaders.
    let mut leader_counts: BTreeMap<i32, usize> = snapshot.brokers.iter().map(|broker| (broker.id, 0)).collect();
    leader_counts.retain(|id, _| !demoted.contains(id));
    for first in snapshot
        .partitions
        .iter()
        .filter_map(|partition| partition.replicas.first())
    {
        leader_counts.entry(*first).and_modify(|count| *count += 1);
    }

    let mut proposal = Proposal::default();
    let mut without_successor = Vec::new();
    for partition in chosen_partitions(snapshot, is_chosen) {
        if partition.replicas.first().is_none_or(|first| !demoted.contains(first)) {
            continue;
        }

        let candidates = partition
            .replicas
            .iter()
            .copied()
            .filter(|id| leader_counts.contains_key(id));
        let Some(successor) = candidates.min_by_key(|id| leader_counts[id]) else {
            without_successor.push(format!("{}-{}", partition.topic, partition.partition));
            continue;
        };
        leader_counts.entry(successor).and_modify(|count| *count += 1);

        // `false` sorts first, so the successor comes first and the demoted brokers come last.
        let mut replicas = partition.replicas.clone();
        replicas.sort_by_key(|id| (*id != successor, demoted.contains(id)));
        proposal.moves.push(move_of(partition, replicas));
    }

    if !without_successor.is_empty() {
        proposal.shortfalls.push(format!(
            "no other running broker can lead {}",
            brief(&without_successor)
        ));
    }
    Ok(proposal)
}

fn chosen_partitions<'a>(
    snapshot: &'a Snapshot,
    is_chosen: &dyn Fn(&str) -> bool,
) -> std::vec::IntoIter<&'a Partition> {
    let mut partitions: Vec<_> = snapshot
        .partitions
        .iter()
        .filter(|partition| is_chosen(&partition.topic))
        .collect();

    partitions.sort_by_key(|partition| (&partition.topic, partition.partition));
    partitions.into_iter()
}

fn move_of(partition: &Partition, to: Vec<i32>) -> Move {
    Move {
        topic: partition.topic.clone(),
        partition: partition.partition,
        from: partition.replicas.clone(),
        to,
        size_bytes: partition.size_bytes,
    }
}

fn running_broker(snapshot: &Snapshot, id: i32) -> Result<&Broker, Refusal> {
    snapshot.brokers.iter().find(|broker| broker.id == id).ok_or_else(|| {
        let known: Vec<_> = snapshot.brokers.iter().map(|broker| broker.id).collect();
        Refusal(format!(
            "broker {id} is not running in this cluster, whose brokers are {}",
            brief(&known)
        ))
    })
}

/// Checks that a broker is running or has replicas. A broker that is down appears only in replica lists.
pub fn check_known(snapshot: &Snapshot, id: i32) -> Result<(), Refusal> {
    if snapshot
        .partitions
        .iter()
        .any(|partition| partition.replicas.contains(&id))
    {
        return Ok(());
    }

    running_broker(snapshot, id).map(drop)
}
