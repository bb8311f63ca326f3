//! Adds configs, hidden topics, reassignments and long-running transactions to a status that `nodes` has begun. A
//! request that fails is recorded in [`Status::unknown`], and the other parts are still filled in.
//!
//! The *evidence* of a status holds the facts from which the rules in `findings` later decide what is wrong. A topic is
//! *hidden* if ACLs keep the user from describing it, so that the metadata omits it.

use std::collections::BTreeSet;

use kt_changes::acls::changes::denied_names;
use kt_changes::configs::{self, min_isrs};
use kt_client::ApiError;
use kt_client::admin::{
    AclResourceType, Admin, ConfigEntry, ConfigSource, Items, ListTransactionsOptions, ResourceType, TransactionListing,
};
use kt_client::wording::brief;
use kt_common::visibility;
use kt_formats::topic_name::{self, GROUP_METADATA};
use kt_formats::wire::ErrorCode;

use super::{BROKER_CONFIGS, HANGING_MS, MIN_ISR, Status, TOPICS};

/// Dynamic configurations that slow replication down, and that are easily left behind after a move.
const THROTTLES: [&str; 3] = [
    "leader.replication.throttled.rate",
    "follower.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];

/// Adds all details. The requests are sent concurrently.
pub(super) async fn add_all(admin: &Admin, status: &mut Status) {
    let names: Vec<String> = status.evidence.topics.keys().cloned().collect();
    let broker_ids: Vec<String> = status.responding_brokers().iter().map(ToString::to_string).collect();

    let long_running_filter = ListTransactionsOptions {
        running_longer_than_ms: Some(HANGING_MS),
        ..ListTransactionsOptions::default()
    };
    // Only the controller can list reassignments.
    let moving = async {
        match status.controller {
            Some(_) => admin.list_partition_reassignments(None).await,
            None => Ok(Vec::new()),
        }
    };

    let (moving, broker_configs, min_isrs, visibility, long_running) = tokio::join!(
        moving,
        configs::configs(admin, ResourceType::Broker, &broker_ids),
        min_isrs(admin, &names),
        visibility(admin, status),
        admin.list_transactions(&long_running_filter),
    );

    let sees_internal_topics = matches!(visibility, Ok(TopicVisibility::Complete));
    status.add_visibility(visibility);
    status.add_broker_configs(
        broker_ids.into_iter().zip(broker_configs).collect(),
        sees_internal_topics,
    );
    status.add_min_isrs(min_isrs);
    status.evidence.detect_min_isr_enforcement(admin).await;

    match moving {
        Ok(moving) => {
            status.evidence.ignore_adding_replicas(&moving);
            status.moving = moving.into_iter().map(|(tp, _)| tp).collect();
        }
        // `tolerates` means that the brokers are too old for the request, here older than Kafka 2.4.
        Err(e) if admin.tolerates(&e) => {}
        Err(e) => status.unknown.push(("reassignments", e)),
    }

    // This comes after the reassignments, because a replica that is still being added does not count as missing.
    let with_leader = status.evidence.degraded.iter().filter(|degraded| degraded.has_leader);
    status.under_replicated = with_leader.map(|degraded| degraded.partition.clone()).collect();

    match long_running {
        Ok(listed) => status.add_transactions(admin, listed),
        Err(e) => status.unknown.push(("transactions", e)),
    }
}

/// Adds only the configs that decide whether writes and commits fail now.
pub(super) async fn add_for_writes(admin: &Admin, status: &mut Status) -> Result<(), ApiError> {
    let evidence = &status.evidence;
    let degraded = evidence
        .degraded
        .iter()
        .map(|degraded| degraded.partition.topic.to_string());
    let internal = evidence.topics.keys().filter(|name| topic_name::is_internal(name));
    let mut names: Vec<String> = degraded.chain(internal.cloned()).collect();
    names.sort();
    names.dedup();

    status.add_min_isrs(min_isrs(admin, &names).await);
    status.evidence.detect_min_isr_enforcement(admin).await;

    // Commits also fail if `__consumer_offsets` does not exist and cannot be created, which a broker's configs show.
    // That the topic is not listed proves its absence only if the user may describe all topics.
    if !status.evidence.topics.contains_key(GROUP_METADATA) && may_describe_all_topics(admin).await? {
        let any_broker: Vec<String> = status
            .responding_brokers()
            .iter()
            .take(1)
            .map(ToString::to_string)
            .collect();

        let described = configs::configs(admin, ResourceType::Broker, &any_broker).await;
        for entries in described.iter().flatten() {
            status.evidence.add_uncreated_topics(entries);
        }
    }
    Ok(())
}

async fn may_describe_all_topics(admin: &Admin) -> Result<bool, ApiError> {
    Ok(!visibility::Visibility::of(admin).await?.lacks_topics)
}

/// Which topics the user may describe. Brokers omit the others from their metadata.
enum TopicVisibility {
    Complete,
    /// The user has no permission on all topics, but none is known to be hidden.
    Limited,
    Hidden(BTreeSet<String>),
}

/// Looks for hidden topics. Names that the disks or deny rules mention, but the metadata lacks, are probed.
async fn visibility(admin: &Admin, status: &Status) -> Result<TopicVisibility, ApiError> {
    let disks = &status.disks;
    let has_seen_disks = disks.error.is_none() && !disks.all.is_empty();
    let mut candidates: BTreeSet<String> = disks.topic_sizes.iter().map(|(name, _)| name.clone()).collect();

    // The disks name every topic, but managed clusters do not show them, and neither does a broker that is down. The
    // names in Deny ACLs are then the other candidates for hidden topics.
    if !has_seen_disks || !status.missing_brokers.is_empty() || status.is_unhealthy() {
        // Some managed clusters refuse to list ACLs too, which must not fail their status.
        let denied = denied_names(admin, AclResourceType::Topic).await.unwrap_or_default();

        // A Metadata request that names an internal topic would create it.
        candidates.extend(denied.into_iter().filter(|name| !topic_name::is_internal(name)));
    }
    candidates.retain(|name| !status.evidence.topics.contains_key(name));

    let hidden = visibility::hidden_topics(admin, &candidates).await?;
    if !hidden.is_empty() {
        Ok(TopicVisibility::Hidden(hidden))
    } else if has_seen_disks || may_describe_all_topics(admin).await? {
        Ok(TopicVisibility::Complete)
    } else {
        Ok(TopicVisibility::Limited)
    }
}

impl Status {
    fn add_visibility(&mut self, visibility: Result<TopicVisibility, ApiError>) {
        let error = match visibility {
            Ok(TopicVisibility::Complete | TopicVisibility::Limited) => return,
            Ok(TopicVisibility::Hidden(names)) => {
                self.evidence.hidden_topics.extend(names);

                let message = format!(
                    "this user is not allowed to describe {}",
                    brief(&self.evidence.hidden_topics)
                );
                ApiError::new(ErrorCode::TOPIC_AUTHORIZATION_FAILED, Some(message))
            }
            Err(e) => e,
        };

        self.unknown.push((TOPICS, error));
    }

    /// Adds the ongoing transactions, and the error of the first broker that failed.
    fn add_transactions(&mut self, admin: &Admin, listed: Items<i32, Vec<TransactionListing>>) {
        let mut first_error = None;
        for (_, listed) in listed {
            match listed {
                Ok(found) => {
                    let ongoing = found.into_iter().filter(|transaction| transaction.state == "Ongoing");
                    self.hanging
                        .extend(ongoing.map(|transaction| transaction.transactional_id));
                }
                // Brokers before Kafka 3.8 cannot say which transactions run for long.
                Err(e) if admin.tolerates(&e) => {}
                Err(e) => first_error = first_error.or(Some(e)),
            }
        }
        self.unknown.extend(first_error.map(|e| ("transactions", e)));
    }

    fn add_broker_configs(&mut self, described: Items<String, Vec<ConfigEntry>>, sees_internal_topics: bool) {
        let mut first_error = None;

        for (broker, entries) in described {
            let entries = entries.unwrap_or_else(|e| {
                first_error.get_or_insert(e);
                Vec::new()
            });

            self.evidence.add_controller_addresses(&entries);
            // An internal topic that is not listed is known to be missing only if it cannot be hidden.
            if sees_internal_topics {
                self.evidence.add_uncreated_topics(&entries);
            }

            for entry in entries.into_iter().filter(is_throttle) {
                // The source of the first throttle decides whether the suggested command has `--broker-defaults`.
                if self.throttles.is_empty() {
                    self.evidence.has_default_throttle = entry.source == ConfigSource::DynamicDefaultBrokerConfig;
                }
                self.throttles.push((broker.clone(), entry.name));
            }
        }
        self.unknown.extend(first_error.map(|e| (BROKER_CONFIGS, e)));
    }

    fn add_min_isrs(&mut self, described: Items<String, Option<usize>>) {
        let mut first_error = None;

        for (name, min_isr) in described {
            match min_isr {
                Ok(min_isr) => {
                    if let Some(topic) = self.evidence.topics.get_mut(&name) {
                        topic.min_isr = min_isr;
                    }
                }
                // The topic has been deleted since it was listed.
                Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
                Err(e) => {
                    self.evidence.unread_min_isrs.push(name);
                    first_error.get_or_insert(e);
                }
            }
        }
        self.unknown.extend(first_error.map(|e| (MIN_ISR, e)));
    }
}

fn is_throttle(entry: &ConfigEntry) -> bool {
    let is_dynamic = !matches!(
        entry.source,
        ConfigSource::DefaultConfig | ConfigSource::StaticBrokerConfig
    );

    is_dynamic && THROTTLES.contains(&entry.name.as_str())
}
