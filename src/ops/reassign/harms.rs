//! Refuses moves that make topics less durable than the user has asked for.

use std::collections::BTreeMap;

use kt_client::admin::Admin;
use kt_client::wording::{brief, list};
use kt_formats::boxed;

use super::planner::Move;
use crate::configs::min_isrs;
use crate::harm::{Consent, Harm, HarmId, Refused};
use crate::words::count;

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

/// The topics that lose replicas, each with the fewest that one of its partitions keeps.
fn lowered_factors(moves: &[Move]) -> BTreeMap<String, usize> {
    let mut factors = BTreeMap::new();

    for planned in moves.iter().filter(|planned| planned.to.len() < planned.from.len()) {
        let least = factors.entry(planned.topic.clone()).or_insert(planned.to.len());
        *least = planned.to.len().min(*least);
    }
    factors
}
