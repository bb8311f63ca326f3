//! Refuses moves that make topics less durable than the user has asked for.

use std::collections::BTreeMap;

use kt_client::admin::{Admin, DescribeClusterOptions, NodeInfo};
use kt_client::wording::{brief, list};
use kt_common::harm::{Consent, Harm, HarmId, Refused};
use kt_common::words::count;
use kt_formats::boxed;

use super::planner::Move;
use super::snapshot::Snapshot;
use crate::configs::min_isrs;

/// A replication factor for many topics is meant to raise those with too few replicas. It must not cut the others.
pub fn check_lowered(moves: &[Move], is_named: &dyn Fn(&str) -> bool, consent: &Consent) -> Result<(), Refused> {
    let mut lowered = lowered_factors(moves);
    lowered.retain(|topic, _| !is_named(topic));

    let Some(factor) = lowered.values().min() else {
        return Ok(());
    };
    let names: Vec<_> = lowered.keys().collect();
    let topics = list("topic", &names);

    consent.permit(Harm::new(
        HarmId::FEWER_REPLICAS,
        format!("{topics} would be cut to {}", count(*factor, "replica")),
        "select only the topics that need more replicas, or name each topic that should have fewer",
    ))
}

/// Before Kafka 3.7, such a partition refuses every write with `acks=all`. Since then it accepts them with fewer copies than
/// the config promises. Topics whose configs cannot be read pass.
#[boxed]
pub async fn check_min_isr(admin: &Admin, moves: &[Move], consent: Consent) -> Result<(), Refused> {
    if !consent.checks(HarmId::BELOW_MIN_ISR) {
        return Ok(());
    }
    let factors = lowered_factors(moves);
    let topics: Vec<_> = factors.keys().cloned().collect();

    let mut shortages = Vec::new();
    for (topic, min_isr) in min_isrs(admin, &topics).await {
        if let Some(&factor) = factors.get(&topic)
            && let Ok(Some(min_isr)) = min_isr
            && factor < min_isr
        {
            let replicas = count(factor, "replica");
            shortages.push(format!(
                "topic {topic} would have {replicas}, but min.insync.replicas is {min_isr}"
            ));
        }
    }
    if shortages.is_empty() {
        return Ok(());
    }

    consent.permit(Harm::new(
        HarmId::BELOW_MIN_ISR,
        format!(
            "{}, so writes with acks=all would fail, or have too few copies",
            brief(&shortages)
        ),
        "keep more replicas, or lower min.insync.replicas first",
    ))
}

/// Refuses moves after which the outage of one rack takes more replicas of a partition with it.
#[boxed]
pub async fn check_racks(admin: &Admin, moves: &[Move], consent: Consent) -> Result<(), Refused> {
    if moves.is_empty() || !consent.checks(HarmId::FEWER_RACKS) {
        return Ok(());
    }
    // The moves themselves report a cluster that does not respond.
    let Ok(cluster) = admin.cluster().await else {
        return Ok(());
    };

    let mut racks = racks_of(cluster.nodes.values());
    let mut sources = moves.iter().flat_map(|planned| &planned.from);
    if !racks.is_empty() && sources.any(|id| !cluster.nodes.contains_key(id)) {
        racks.extend(racks_of(&registered_brokers(admin).await));
    }

    check_spread(&racks, moves, &consent)
}

/// Like [`check_racks`], for a plan without a cluster.
pub fn check_racks_in(snapshot: &Snapshot, moves: &[Move], consent: &Consent) -> Result<(), Refused> {
    let brokers = snapshot.brokers.iter();
    let racks = brokers.filter_map(|broker| Some((broker.id, broker.rack.clone()?)));

    check_spread(&racks.collect(), moves, consent)
}

/// The rack of each broker whose rack is known.
type Racks = BTreeMap<i32, String>;

fn racks_of<'a>(brokers: impl IntoIterator<Item = &'a NodeInfo>) -> Racks {
    let brokers = brokers.into_iter();

    brokers
        .filter_map(|broker| Some((broker.id, broker.rack.clone()?)))
        .collect()
}

/// Includes the brokers that are down (KIP-1073). Empty before Kafka 4.0.
async fn registered_brokers(admin: &Admin) -> Vec<NodeInfo> {
    let options = DescribeClusterOptions {
        include_fenced_brokers: true,
        ..DescribeClusterOptions::default()
    };

    match admin.describe_cluster(options).await {
        Ok(cluster) => cluster.nodes,
        Err(e) => {
            admin.tolerates(&e);
            Vec::new()
        }
    }
}

fn check_spread(racks: &Racks, moves: &[Move], consent: &Consent) -> Result<(), Refused> {
    let worse: Vec<_> = moves.iter().filter(|planned| worsens_spread(racks, planned)).collect();
    let Some(first) = worse.first() else {
        return Ok(());
    };

    let in_words = |replicas: &[i32]| {
        let names = replicas
            .iter()
            .map(|id| racks.get(id).map_or("unknown", String::as_str));
        names.collect::<Vec<_>>().join(",")
    };
    let mut effect = format!(
        "the replicas of {} would go from the racks {} to {}, so the outage of one rack would take more of them",
        first.topic_partition(),
        in_words(&first.from),
        in_words(&first.to)
    );
    if worse.len() > 1 {
        effect += &format!(". The same holds for {}", count(worse.len() - 1, "other partition"));
    }

    consent.permit(Harm::new(
        HarmId::FEWER_RACKS,
        effect,
        "move the replicas to a broker in the rack that they leave. If that rack has no other broker, add one first",
    ))
}

/// A replica whose rack is unknown counts for none, so this is true only if the spread certainly gets worse.
fn worsens_spread(racks: &Racks, planned: &Move) -> bool {
    if !planned.to.iter().all(|id| racks.contains_key(id)) {
        return false;
    }
    let before = replicas_by_rack(racks, &planned.from);
    let after = replicas_by_rack(racks, &planned.to);

    if after.len() < before.len().min(planned.to.len()) {
        return true;
    }

    // Additional replicas may have to share a rack.
    let known_before: usize = before.values().sum();
    planned.to.len() <= known_before && after.values().max() > before.values().max()
}

fn replicas_by_rack<'a>(racks: &'a Racks, replicas: &[i32]) -> BTreeMap<&'a str, usize> {
    let mut counts = BTreeMap::new();

    for rack in replicas.iter().filter_map(|id| racks.get(id)) {
        *counts.entry(rack.as_str()).or_default() += 1;
    }
    counts
}

/// The topics that lose replicas, each with the fewest that one of its partitions keeps.
fn lowered_factors(moves: &[Move]) -> BTreeMap<String, usize> {
    let mut factors = BTreeMap::new();

    for planned in moves.iter().filter(|planned| planned.to.len() < planned.from.len()) {
        let least = factors.entry(planned.topic.clone()).or_insert(planned.to.len());
        *least = planned.to.len().min(*least);
    }
    factors
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_certainly_worse_spread_counts() {
        // The rack of broker 9 is unknown.
        let racks: Racks = (1..).zip("aaabbc".chars().map(String::from)).collect();
        let is_worse = |from: &[i32], to: &[i32]| {
            let planned = Move {
                topic: "t".to_owned(),
                partition: 0,
                from: from.to_vec(),
                to: to.to_vec(),
                size_bytes: 0,
            };
            worsens_spread(&racks, &planned)
        };

        assert!(is_worse(&[1, 4, 6], &[1, 4, 2]));
        assert!(is_worse(&[1, 2, 4], &[1, 2]));
        assert!(is_worse(&[1, 2, 4, 5], &[1, 2, 3, 4]));

        assert!(!is_worse(&[1, 4], &[6, 5]));
        assert!(!is_worse(&[1, 4, 6], &[4]));
        assert!(!is_worse(&[1, 4], &[1, 4, 2]));
        assert!(!is_worse(&[1, 2], &[1, 3]));
        assert!(!is_worse(&[1, 9], &[1, 2]));
    }
}
