//! Gathers the causes that lie outside a group: faults of the cluster, transactions and quotas.

use std::collections::BTreeMap;

use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::topic_name::{self, TRANSACTION_STATE};

use crate::findings::group::{Evidence, Next, Quota};
use crate::findings::{self, Ignored, write_failures};
use crate::lag;
use crate::plan::quotas::all_quotas;
use crate::status::Status;

const CONSUMER_RATE: &str = "consumer_byte_rate";

/// The faults of nodes that may hold up the group, in a sentence each.
pub(super) fn outages(cluster: &Status, ignored: &Ignored) -> Vec<String> {
    let mut found = findings::outages(cluster);
    found.retain(|finding| !ignored.ids.contains(&finding.id));

    let texts = found.iter().map(|finding| {
        format!(
            "the cause may be in the cluster: {} [{}]; see kt status",
            finding.evidence(),
            finding.id.name()
        )
    });
    texts.collect()
}

/// An application that cannot write its results stops consuming, too. Kafka does not tell where a consumer writes.
pub(super) fn add_write_failures(cluster: &Status, ignored: &Ignored, evidence: &mut Evidence<'_>) {
    let observation = &mut evidence.observation;
    let mut ahead = evidence.partitions.iter().map(|progress| &progress.next);
    let waits_for_transaction =
        ahead.any(|next| matches!(next, Some(Next::OpenTransaction { .. }))) || observation.pending_offsets.is_some();

    for finding in write_failures(cluster, ignored) {
        let topics = finding.subjects.topics();
        let stops_transactions = topics.contains(&TRANSACTION_STATE);

        if stops_transactions && waits_for_transaction {
            observation.gaps.push(format!(
                "{TRANSACTION_STATE} refuses writes, which keeps sound transactions open too; see kt status before you \
                 abort one"
            ));
        } else if stops_transactions || topics.iter().any(|topic| !topic_name::is_internal(topic)) {
            observation.unchecked_causes.push(format!(
                "the application may be unable to write its results, because the cluster has {}; see kt status",
                finding.evidence()
            ));
        }
    }
}

/// A consumer does not start on a partition while a transaction has an offset for it (KIP-447).
pub(super) async fn pending_offsets(admin: &Admin, evidence: &Evidence<'_>) -> Option<TopicPartition> {
    let still = evidence.standing();
    let still: Vec<TopicPartition> = still.map(|progress| progress.row.partition.clone()).collect();
    if still.is_empty() || evidence.group.kind() == Some("share") {
        return None;
    }

    // The result omits a partition with UNSTABLE_OFFSET_COMMIT.
    let request = [(evidence.group.name.clone(), Some(still.clone()))];
    let stable = admin.list_group_offsets(&request, true).await.pop()?.1.ok()?;
    still
        .into_iter()
        .find(|partition| stable.iter().all(|(other, _)| other != partition))
}

/// Adds the quotas that may apply to the group's members, and what it takes to compare them with its progress.
pub(super) async fn add_quotas(admin: &Admin, evidence: &mut Evidence<'_>) {
    if evidence.group.members.is_empty() {
        return;
    }

    let all = match all_quotas(admin).await {
        Ok(all) => all,
        Err(e) if admin.tolerates(&e) => return,
        Err(e) => {
            evidence
                .observation
                .unchecked_causes
                .push(format!("cannot check for quotas: {}", lag::why(&e)));
            return;
        }
    };

    for (entity, values) in all {
        let part = |kind: &str| {
            entity
                .0
                .iter()
                .find(|(name, _)| name == kind)
                .map(|(_, value)| value.clone())
        };
        let Some((_, rate)) = values.iter().find(|(key, _)| key == CONSUMER_RATE) else {
            continue;
        };

        let quota = Quota {
            user: part("user"),
            client_id: part("client-id"),
            bytes_per_sec: *rate as i64,
        };
        let is_of_other_client = match &quota.client_id {
            Some(Some(id)) => evidence.group.members.iter().all(|member| member.client_id != *id),
            _ => false,
        };
        if !is_of_other_client {
            evidence.observation.quotas.push(quota);
        }
    }

    if !evidence.observation.quotas.is_empty() {
        evidence.observation.record_bytes = record_bytes(admin, evidence).await;
    }
}

/// The average size of a record in each of the group's partitions, as it is stored and fetched.
async fn record_bytes(admin: &Admin, evidence: &Evidence<'_>) -> BTreeMap<TopicPartition, f64> {
    let mut leaders: Vec<i32> = evidence.observation.leaders.values().copied().collect();
    leaders.sort_unstable();
    leaders.dedup();

    let mut sizes = BTreeMap::new();
    for (_, dirs) in admin.describe_log_dirs(&leaders).await {
        for (partition, replica) in dirs.unwrap_or_default().into_iter().flat_map(|dir| dir.replicas) {
            if let Some(traffic) = evidence
                .observation
                .traffic
                .get(&partition)
                .filter(|traffic| traffic.retained > 0)
            {
                sizes.insert(partition, replica.size as f64 / traffic.retained as f64);
            }
        }
    }
    sizes
}
