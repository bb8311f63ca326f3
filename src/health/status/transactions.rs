//! Identifies the open transactions at which `read_committed` consumers wait.
//!
//! The age of a transaction comes from its coordinator. The timestamps of its records are unreliable, because Flink and
//! Kafka Streams copy them from their input.

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, Items, ListTransactionsOptions, ProducerState};
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;

/// The transaction at the last stable offset of a partition.
///
/// The fields stay empty if the coordinator has forgotten the transaction, before Kafka 3.0, or if the user lacks a
/// permission.
#[derive(Clone, Debug, Default)]
pub(crate) struct Blocker {
    pub transactional_id: Option<String>,
    pub start_ms: Option<i64>,
    /// Whether a coordinator has the partition in the transaction, and so is going to end it there.
    pub is_coordinated: bool,
}

/// The producers that have written to each partition.
pub(super) type Producers = Items<TopicPartition, Vec<ProducerState>>;

/// Identifies the oldest open transaction in each of these partitions.
pub(crate) async fn blockers(admin: &Admin, blocked: &[TopicPartition]) -> BTreeMap<TopicPartition, Blocker> {
    blockers_and_producers(admin, blocked).await.0
}

/// Like [`blockers`], and also returns the DescribeProducers responses, so that the caller need not request them again.
pub(super) async fn blockers_and_producers(
    admin: &Admin,
    blocked: &[TopicPartition],
) -> (BTreeMap<TopicPartition, Blocker>, Producers) {
    let mut found = BTreeMap::new();
    if blocked.is_empty() {
        return (found, Producers::new());
    }

    let admin = admin.remembering_coordinators();
    let (described, ids) = tokio::join!(admin.describe_producers(blocked, None), ongoing_ids(&admin));

    for (partition, producers) in described.iter().cloned() {
        let Some(producers) = ok_or_tolerate(&admin, producers) else {
            continue;
        };

        let blocker = match oldest_open(&producers) {
            Some(producer) => Blocker {
                transactional_id: ids.get(&producer.producer_id).cloned(),
                ..Blocker::default()
            },
            // The transaction has just ended, so it must not look old.
            None => Blocker {
                start_ms: Some(now_ms()),
                ..Blocker::default()
            },
        };
        found.insert(partition, blocker);
    }

    add_coordinator_state(&admin, &mut found).await;
    (found, described)
}

/// Discards an error. It is marked as tolerated, so that the command does not end with a hint to upgrade Kafka.
fn ok_or_tolerate<T>(admin: &Admin, outcome: Result<T, ApiError>) -> Option<T> {
    if let Err(e) = &outcome {
        admin.tolerates(e);
    }
    outcome.ok()
}

fn oldest_open(producers: &[ProducerState]) -> Option<&ProducerState> {
    producers
        .iter()
        .filter(|producer| producer.current_transaction_start_offset.is_some())
        .min_by_key(|producer| producer.current_transaction_start_offset)
}

/// The transactional ids by producer id.
async fn ongoing_ids(admin: &Admin) -> BTreeMap<i64, String> {
    let ongoing = ListTransactionsOptions {
        states: vec!["Ongoing".to_owned()],
        ..ListTransactionsOptions::default()
    };
    let by_broker = admin.list_transactions(&ongoing).await.unwrap_or_default();

    by_broker
        .into_iter()
        .flat_map(|(_, listed)| ok_or_tolerate(admin, listed).unwrap_or_default())
        .map(|transaction| (transaction.producer_id, transaction.transactional_id))
        .collect()
}

/// Asks the coordinators about the transactions, and sets each blocker's `is_coordinated` and `start_ms`. A blocker
/// that turns out to be a hanging transaction loses its id instead of getting a start time.
async fn add_coordinator_state(admin: &Admin, blockers: &mut BTreeMap<TopicPartition, Blocker>) {
    let mut ids: Vec<String> = blockers
        .values()
        .filter_map(|blocker| blocker.transactional_id.clone())
        .collect();
    ids.sort();
    ids.dedup();

    let described: BTreeMap<_, _> = admin.describe_transactions(&ids).await.into_iter().collect();

    for (partition, blocker) in blockers {
        let Some(Ok(transaction)) = blocker.transactional_id.as_ref().and_then(|id| described.get(id)) else {
            continue;
        };

        blocker.is_coordinated = transaction.partitions.contains(partition);
        if transaction.state == "Ongoing" && !blocker.is_coordinated {
            // The producer's current transaction does not include this partition, so the one that blocks it is an
            // older, hanging one. The id is dropped, because aborting the current transaction would not help.
            blocker.transactional_id = None;
        } else {
            blocker.start_ms = transaction.start_time_ms;
        }
    }
}
