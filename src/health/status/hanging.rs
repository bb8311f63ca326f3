//! Finds transactions that are open in a partition although no coordinator is going to end them (KIP-664). Such
//! *orphans* block every `read_committed` consumer.
//!
//! The search narrows in three steps: the partitions whose last stable offset is below their end, then the producers
//! there that have been silent for long (the *suspects*), and then the suspects that no coordinator knows.
//!
//! A partition with an open transaction is *blocked*, and its *blocker* is the transaction at its last stable offset. A
//! transaction is *coordinated* if a coordinator has that partition in it, and so is going to commit or abort it there.

use std::collections::{BTreeMap, HashSet};

use futures_util::future::{Either, select};
use kt_changes::acls::changes::denied_names;
use kt_client::ApiError;
use kt_client::admin::{AclResourceType, Admin, IsolationLevel, ListTransactionsOptions, OffsetSpec, ProducerState};
use kt_client::wording::brief;
use kt_common::liveness::lookups_at_once;
use kt_common::visibility::UNLIKELY_NAME;
use kt_formats::TopicPartition;
use kt_formats::topic_name::TRANSACTION_STATE;
use kt_formats::wire::ErrorCode;
use kt_java::lang::now_ms;
use tokio::sync::oneshot;

use super::transactions::{Blocker, blockers_and_producers};
use super::{HANGING_MS, Status, Timeouts};

/// How many partitions are looked up together. This limits memory: each takes over a kilobyte while it is in flight.
const PARTITIONS_AT_ONCE: usize = 2000;

#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenTransaction {
    pub partition: TopicPartition,
    pub producer_id: i64,
    pub start_offset: i64,
}

impl std::fmt::Display for OpenTransaction {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "producer {} in {}", self.producer_id, self.partition)
    }
}

/// The partitions with an open transaction.
#[derive(Default)]
pub(super) struct Blocked {
    /// The last stable offset of each partition. `blockers` has the transaction at that offset.
    stable_ends: BTreeMap<TopicPartition, i64>,
    blockers: BTreeMap<TopicPartition, Blocker>,
    orphans: Vec<OpenTransaction>,
    /// Why some partition could not be checked. That does not affect the others.
    error: Option<ApiError>,
}

impl Blocked {
    /// Whether this is the transaction at the last stable offset, and a coordinator is known to be going to end it.
    fn is_coordinated(&self, open: &OpenTransaction) -> bool {
        let is_blocker = self.stable_ends.get(&open.partition) == Some(&open.start_offset);

        let blocker = self.blockers.get(&open.partition);
        is_blocker && blocker.is_some_and(|blocker| blocker.is_coordinated)
    }

    /// Keeps the first error, but lets any later error replace an authorization error, which must not mask a failure.
    fn note_error(&mut self, error: ApiError) {
        if self.error.as_ref().is_none_or(ApiError::is_authorization) {
            self.error = Some(error);
        }
    }
}

impl Status {
    pub(super) fn add_blocked(&mut self, admin: &Admin, blocked: Blocked) {
        self.hanging.extend(blocked.orphans.iter().map(ToString::to_string));

        self.evidence.stable_ends = blocked.stable_ends;
        self.evidence.blockers = blocked.blockers;
        self.evidence.orphaned_transactions = blocked.orphans;

        if let Some(e) = blocked.error {
            // Brokers before Kafka 2.8 cannot describe producers, and the report lists that as unchecked. `tolerates`
            // is called for its side effect: the command then does not end with a hint to upgrade Kafka.
            admin.tolerates(&e);
            self.unknown.push(("open transactions", e));
        }
    }
}

/// Searches all partitions as soon as they are known. If the other checks find the cluster unhealthy, the search starts
/// again with a short timeout, and only in the partitions whose leaders respond.
///
/// The other checks send those partitions through `reachable_if_unhealthy`. If the cluster is healthy, they drop the
/// sender instead, so an error of that channel means "healthy".
pub(super) async fn read(
    admin: &Admin,
    timeouts: Timeouts,
    partitions: oneshot::Receiver<Vec<TopicPartition>>,
    reachable_if_unhealthy: oneshot::Receiver<Vec<TopicPartition>>,
) -> Blocked {
    // The sender is dropped if there is no metadata. The whole status then fails, so there is nothing to search.
    let partitions = partitions.await.unwrap_or_default();
    let first_attempt = Box::pin(find(admin, &partitions));

    // `Left` means that the search has ended first, and `Right` that the verdict of the other checks has come first.
    let reachable = match select(first_attempt, reachable_if_unhealthy).await {
        Either::Left((blocked, _)) if blocked.error.is_none() => return blocked,
        // The search has failed. If the cluster is unhealthy, it is repeated without the silent brokers, so that only
        // the other checks report them.
        Either::Left((blocked, reachable_if_unhealthy)) => match reachable_if_unhealthy.await {
            Ok(reachable) => reachable,
            Err(_healthy) => return blocked,
        },
        Either::Right((Ok(reachable), _)) => reachable,
        Either::Right((Err(_healthy), first_attempt)) => return first_attempt.await,
    };

    find(&admin.with_timeout(timeouts.when_unhealthy), &reachable).await
}

/// Runs the three steps of the search.
async fn find(admin: &Admin, partitions: &[TopicPartition]) -> Blocked {
    let mut blocked = find_blocked_partitions(admin, partitions).await;

    let blocked_partitions: Vec<TopicPartition> = blocked.stable_ends.keys().cloned().collect();
    let (blockers, described) = blockers_and_producers(admin, &blocked_partitions).await;
    blocked.blockers = blockers;

    let mut suspects = Vec::new();
    for (partition, producers) in described {
        match producers {
            Ok(producers) => suspects.extend(suspects_among(&partition, &producers)),
            Err(e) => blocked.note_error(e),
        }
    }

    // A suspect may be healthy, because a producer that reprocesses old data writes old timestamps. If a coordinator
    // has just described its transaction, it needs no further check.
    suspects.retain(|open| !blocked.is_coordinated(open));
    if !suspects.is_empty() {
        let has_transaction_log = partitions
            .iter()
            .any(|partition| *partition.topic == *TRANSACTION_STATE);
        match confirm_orphans(admin, has_transaction_log, suspects).await {
            Ok(orphans) => blocked.orphans = orphans,
            Err(e) => blocked.note_error(e),
        }
    }
    blocked
}

/// Returns the orphans among the suspects. If there are any, but ACLs may hide transactional ids from this user, they
/// only look like orphans, and this fails instead.
async fn confirm_orphans(
    admin: &Admin,
    has_transaction_log: bool,
    suspects: Vec<OpenTransaction>,
) -> Result<Vec<OpenTransaction>, ApiError> {
    let visibility = async {
        // The check needs a transaction coordinator, and looking for one would create `__transaction_state`. If that
        // topic does not exist, there is no transactional id that ACLs could hide.
        if has_transaction_log {
            ensure_ids_are_visible(admin).await?;
        }
        Ok::<_, ApiError>(())
    };
    let (orphans, visibility) = tokio::join!(without_coordinator_and_still_open(admin, suspects), visibility);
    let orphans = orphans?;

    match visibility {
        Err(e) if !orphans.is_empty() => {
            let message = format!("that of {} may be hanging, but {}", brief(&orphans), e.text());
            Err(ApiError::new(e.code, Some(message)))
        }
        _ => Ok(orphans),
    }
}

/// Returns the suspects that no coordinator lists, and that are still open afterwards.
async fn without_coordinator_and_still_open(
    admin: &Admin,
    mut suspects: Vec<OpenTransaction>,
) -> Result<Vec<OpenTransaction>, ApiError> {
    let coordinated = known_to_coordinators(admin, &suspects).await?;
    suspects.retain(|open| !coordinated.contains(&(open.producer_id, open.partition.clone())));

    // A coordinator also forgets a transaction that has ended in the meantime, so the producers are described again.
    let mut blocked: Vec<TopicPartition> = suspects.iter().map(|open| open.partition.clone()).collect();
    blocked.dedup();

    let mut still_open = Vec::new();
    for (partition, producers) in admin.describe_producers(&blocked, None).await {
        still_open.extend(suspects_among(&partition, &producers?));
    }

    suspects.retain(|open| still_open.contains(open));
    Ok(suspects)
}

/// Fails unless the user may describe all transactional ids. Coordinators omit the transactions that the user may not
/// describe, so those would look orphaned.
async fn ensure_ids_are_visible(admin: &Admin) -> Result<(), ApiError> {
    let with_reason = |e: &ApiError, reason: &str| ApiError::new(e.code, Some(reason.to_owned()));

    // The probes are each name in a Deny ACL, and a made-up name that only a permission on all ids covers.
    let denied = denied_names(admin, AclResourceType::TransactionalId).await;
    let mut probes: Vec<String> = denied.iter().flatten().cloned().collect();
    probes.push(UNLIKELY_NAME.to_owned());

    for (_, described) in admin.describe_transactions(&probes).await {
        if let Err(e) = described
            && e.is_authorization()
        {
            return Err(with_reason(
                &e,
                "this user is not allowed to describe all transactional ids",
            ));
        }
    }

    match denied {
        Ok(_) => Ok(()),
        Err(e) => Err(with_reason(
            &e,
            "kt cannot check whether an ACL hides its transactional id",
        )),
    }
}

/// Finds the partitions whose last stable offset is below their end. This uses ListOffsets, which needs only the
/// Describe permission, whereas DescribeProducers needs Read.
async fn find_blocked_partitions(admin: &Admin, partitions: &[TopicPartition]) -> Blocked {
    let mut blocked = Blocked::default();

    for chunk in partitions.chunks(lookups_at_once(admin, PARTITIONS_AT_ONCE)) {
        let lookups: Vec<_> = chunk
            .iter()
            .map(|partition| (partition.clone(), OffsetSpec::Latest))
            .collect();

        // In this order, a plain write between the two requests does not look like a transaction.
        let ends = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
        let stable_ends = admin.list_offsets(&lookups, IsolationLevel::ReadCommitted).await;

        for ((partition, end), (_, stable_end)) in ends.into_iter().zip(stable_ends) {
            match (end, stable_end) {
                (Ok(end), Ok(stable_end)) if stable_end.offset < end.offset => {
                    blocked.stable_ends.insert(partition, stable_end.offset);
                }
                (Err(e), _) | (_, Err(e)) if e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => blocked.note_error(e),
                // The partition has no open transaction, or has been deleted in the meantime.
                _ => {}
            }
        }

        // Each further chunk would wait for the same timeout.
        if blocked.error.as_ref().is_some_and(ApiError::is_retriable) {
            break;
        }
    }
    blocked
}

/// The open transactions of the producers whose last record is older than [`HANGING_MS`].
fn suspects_among(partition: &TopicPartition, producers: &[ProducerState]) -> Vec<OpenTransaction> {
    let silent = producers
        .iter()
        .filter(|producer| now_ms().saturating_sub(producer.last_timestamp) > HANGING_MS);

    let open = silent.filter_map(|producer| {
        Some(OpenTransaction {
            partition: partition.clone(),
            producer_id: producer.producer_id,
            start_offset: producer.current_transaction_start_offset?,
        })
    });
    open.collect()
}

/// The producers and partitions of the transactions that coordinators know.
async fn known_to_coordinators(
    admin: &Admin,
    suspects: &[OpenTransaction],
) -> Result<HashSet<(i64, TopicPartition)>, ApiError> {
    let admin = admin.remembering_coordinators();
    let filter = ListTransactionsOptions {
        producer_ids: suspects.iter().map(|open| open.producer_id).collect(),
        ..ListTransactionsOptions::default()
    };

    let mut transactional_ids = Vec::new();
    for (_, listed) in admin.list_transactions(&filter).await? {
        transactional_ids.extend(listed?.into_iter().map(|transaction| transaction.transactional_id));
    }

    let mut known = HashSet::new();
    for (_, transaction) in admin.describe_transactions(&transactional_ids).await {
        let transaction = transaction?;
        known.extend(
            transaction
                .partitions
                .into_iter()
                .map(|partition| (transaction.producer_id, partition)),
        );
    }
    Ok(known)
}
