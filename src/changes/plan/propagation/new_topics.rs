//! Checks that new topics and partitions are usable.
//!
//! It is not enough that the brokers list a topic. It must also have the requested configs, and its partitions must
//! have leaders that serve requests.
//!
//! This is the last step of reading a change back. Each change comes with its `Edit`s, which name the resources
//! (`thing`) and their requested states (`after`), and with a `Confirmation`. That is `Holds` if all brokers list the
//! topic. It becomes `DoesNotHold` if a config is wrong, and `NotConfirmed` if the deadline passes first.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigResource, IsolationLevel, NodeInfo, OffsetSpec, ResourceType};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use tokio::time::{Instant, timeout_at};

use super::poll;
use crate::configs::changes::AlterConfigs;
use crate::plan::confirmation::{Confirmation, Doubt, Mismatch};
use crate::plan::{Change, Edit, Resource, State};
use crate::topics::changes::Definition;

/// Downgrades the confirmations of topics that are incomplete. `edits` and `confirmations` have one entry per change.
#[boxed]
pub(super) async fn check(
    admin: &Admin,
    edits: &[Vec<Edit>],
    brokers: &BTreeSet<i32>,
    deadline: Instant,
    confirmations: &mut [Confirmation],
) {
    let topics: Vec<_> = edits.iter().flatten().filter_map(topic_with_new_partitions).collect();
    if topics.is_empty() {
        return;
    }

    let leaders = poll(admin, || have_leaders(admin, &topics, brokers));
    let configs = check_configs(admin, edits, confirmations);
    let (leaders_in_time, configs_in_time) = tokio::join!(timeout_at(deadline, leaders), timeout_at(deadline, configs));

    let doubt = if configs_in_time.is_err() {
        Doubt::Timeout
    } else if leaders_in_time.is_err() {
        Doubt::NoLeaders
    } else {
        // `check_configs` has already downgraded the topics whose configs are wrong.
        return;
    };

    for confirmation in confirmations {
        if let Confirmation::Holds = confirmation {
            *confirmation = Confirmation::NotConfirmed(doubt.clone());
        }
    }
}

fn topic_with_new_partitions(edit: &Edit) -> Option<String> {
    match (&edit.thing, &edit.after) {
        (Resource::Topic { topic } | Resource::Partitions { topic }, State::Is(_)) => Some(topic.clone()),
        _ => None,
    }
}

/// Checks the configs of new topics, without polling. Kafka stores a topic and its configs together, so a broker that
/// lists the topic has its configs, too.
async fn check_configs(admin: &Admin, edits: &[Vec<Edit>], confirmations: &mut [Confirmation]) {
    let mut requested = Vec::new();
    let mut to_check = Vec::new();
    for (edits, confirmation) in edits.iter().zip(confirmations) {
        if matches!(confirmation, Confirmation::Holds)
            && let Some(configs) = edits.iter().find_map(requested_configs)
        {
            requested.push(configs);
            to_check.push(confirmation);
        }
    }
    if requested.is_empty() {
        return;
    }

    let described = AlterConfigs::read(admin, &requested).await;
    for ((configs, found), confirmation) in requested.iter().zip(described).zip(to_check) {
        match found.map(|found| configs.unmet(&found)) {
            Ok(unmet) if unmet.is_empty() => {}
            Ok(unmet) => *confirmation = Confirmation::DoesNotHold(Mismatch(unmet)),
            Err(e) => *confirmation = Confirmation::NotConfirmed(e.into()),
        }
    }
}

fn requested_configs(edit: &Edit) -> Option<AlterConfigs> {
    let Resource::Topic { topic } = &edit.thing else {
        return None;
    };

    let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, topic));
    for (key, value) in Definition::in_state(&edit.after)?.configs {
        change = change.set(&key, value);
    }
    (!change.ops.is_empty()).then_some(change)
}

/// Whether the reachable leaders serve their partitions, which a ListOffsets request tests. A broker publishes its
/// metadata before it opens the logs of its new partitions, and rejects requests for them in the meantime.
async fn have_leaders(admin: &Admin, topics: &[String], reachable: &BTreeSet<i32>) -> bool {
    let admin = admin.once();
    let is_reachable = |node: &NodeInfo| reachable.contains(&node.id);
    let mut lookups = Vec::new();

    // Reading the change back has just described the topics.
    let mut undescribed = Vec::new();
    for name in topics {
        let Some(leaders) = admin.recent_leaders(name) else {
            undescribed.push(name.clone());
            continue;
        };

        let served = (0..).zip(leaders).filter(|(_, leader)| reachable.contains(leader));
        lookups.extend(served.map(|(number, _)| (TopicPartition::new(name.as_str(), number), OffsetSpec::Latest)));
    }

    for (name, described) in admin.describe_topics(&undescribed, false).await {
        let Ok(topic) = described else { continue };

        for partition in topic.partitions {
            match &partition.leader {
                Some(leader) if is_reachable(leader) => {
                    lookups.push((
                        TopicPartition::new(name.as_str(), partition.partition),
                        OffsetSpec::Latest,
                    ));
                }
                // With ZooKeeper, the controller elects the first leader in a second step.
                None if partition.isr.is_empty() && partition.replicas.iter().all(is_reachable) => return false,
                // Any other partition is offline or has an unreachable leader, so kt does not wait for it.
                Some(_) | None => {}
            }
        }
    }
    if lookups.is_empty() {
        return true;
    }

    let offsets = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    !offsets.iter().any(|(_, offset)| offset.as_ref().is_err_and(is_lagging))
}

/// Whether a broker gives this error until it has caught up.
fn is_lagging(error: &ApiError) -> bool {
    [
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ErrorCode::LEADER_NOT_AVAILABLE,
        ErrorCode::NOT_LEADER_OR_FOLLOWER,
        ErrorCode::OFFSET_NOT_AVAILABLE,
        ErrorCode::UNKNOWN_LEADER_EPOCH,
    ]
    .contains(&error.code)
}
