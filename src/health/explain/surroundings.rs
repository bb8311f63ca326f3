//! Gathers the evidence for causes outside a group: ACLs, refused requests, offsets in an open transaction, and quotas.
//!
//! `kt groups explain` calls these functions after it has watched the group. Most of them add to
//! `evidence.observation`, from which the rules draw their conclusions. A partition "stands still" if records are
//! waiting in it and its committed offset does not advance.
//!
//! A check that fails is recorded as an [`OtherCause`], because its cause cannot be ruled out. The exception is a
//! cluster that is too old for the request (`Admin::tolerates`).

use std::collections::BTreeMap;

use kt_changes::acls::changes::enforced_acls;
use kt_changes::configs::{configs, setting};
use kt_changes::plan::quotas::all_quotas;
use kt_client::admin::{Admin, ResourceType};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::topic_name::GROUP_METADATA;
use kt_records::commit_log::partition_of;

use crate::broker_load;
use crate::findings::group::{
    Authorizer, CONSUMER_RATE, Evidence, Observation, OtherCause, PRODUCER_RATE, Quota, is_low,
};
use crate::findings::refusals;
use crate::lag::{Group, Report};
use crate::status::Status;
use crate::status::transactions::blockers;

/// Adds the cluster's ACLs to the evidence, if the group stands still.
pub(super) async fn add_acls(admin: &Admin, evidence: &mut Evidence<'_>) {
    if evidence.partitions_standing_still().next().is_none() {
        return;
    }

    let observation = &mut evidence.observation;
    match enforced_acls(admin).await {
        Ok(acls) => observation.authorizer = Authorizer::new(acls),
        Err(e) => observation
            .other_causes
            .push(OtherCause::failed("the consumers' ACLs", &e)),
    }

    if observation.authorizer.has_acls()
        && let Some(broker) = evidence.group.coordinator
    {
        observation.authorizer.denies_by_default = denies_by_default(admin, broker).await;
    }
}

/// Whether `allow.everyone.if.no.acl.found` is known to be off. Brokers list an authorizer's configs without their
/// values, so only the absence of that config proves anything.
async fn denies_by_default(admin: &Admin, broker: i32) -> bool {
    const KAFKAS_AUTHORIZERS: [&str; 2] = [
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "kafka.security.authorizer.AclAuthorizer",
    ];

    // If the configs cannot be read, the setting is not known to be off.
    let Some(Ok(entries)) = configs(admin, ResourceType::Broker, &[broker.to_string()]).await.pop() else {
        return false;
    };
    let is_listed = |name: &str| entries.iter().any(|entry| entry.name == name);

    let uses_kafkas_authorizer =
        setting(&entries, "authorizer.class.name").is_some_and(|class| KAFKAS_AUTHORIZERS.contains(&class));

    // A managed cluster may hide the authorizer's configs altogether. If `super.users` is listed, this one does not.
    let lists_authorizer_configs = is_listed("super.users");

    uses_kafkas_authorizer && lists_authorizer_configs && !is_listed("allow.everyone.if.no.acl.found")
}

/// Reads from the brokers' JMX metrics which requests they have refused recently. Finds nothing without a JMX port.
pub(super) async fn refused_requests(props: &Properties, report: &Report) -> Vec<OtherCause> {
    let loads = broker_load::read(props, &report.survey.brokers, None).await;

    // If kt's own reads have been refused, the metrics of refused reads may count only those. That is possible if
    // topics are hidden from kt, or if it had to sample the commits because it cannot read `__consumer_offsets`.
    let kt_may_be_refused = report.survey.visibility.lacks_topics || report.is_sampled;
    let includes_reads = !kt_may_be_refused;
    let recent = refusals::recent(&loads, includes_reads);
    let mut causes: Vec<_> = recent.into_iter().map(OtherCause::RefusedRequests).collect();

    if let Some(e) = loads.iter().find_map(|entry| entry.load.as_ref().err()) {
        causes.push(OtherCause::CheckFailed {
            what: "for refused requests",
            why: e.to_string(),
        });
    }
    causes
}

/// Checks whether an open transaction holds an offset commit for a partition that stands still. A consumer does not
/// start on such a partition (KIP-447).
pub(super) async fn add_pending_offsets(admin: &Admin, evidence: &mut Evidence<'_>) {
    let standing = evidence.partitions_standing_still();
    let standing: Vec<TopicPartition> = standing.map(|progress| progress.row.partition.clone()).collect();
    if standing.is_empty() || evidence.group.kind() == Some("share") {
        return;
    }

    let request = [(evidence.group.name.clone(), Some(standing.clone()))];
    let require_stable = true;
    let (_, listed) = admin.list_group_offsets(&request, require_stable).await.remove(0);

    let observation = &mut evidence.observation;
    match listed {
        // The result omits a partition with UNSTABLE_OFFSET_COMMIT.
        Ok(stable) => {
            let is_omitted = |partition: &TopicPartition| stable.iter().all(|(other, _)| other != partition);
            observation.pending_offsets = standing.into_iter().find(is_omitted);
        }
        Err(e) if admin.tolerates(&e) => {}
        Err(e) => observation
            .other_causes
            .push(OtherCause::failed("for offsets in open transactions", &e)),
    }
}

/// Guesses the transactional id that holds the group's pending offsets, which Kafka does not report. The guess is the
/// oldest open transaction in the group's partition of `__consumer_offsets`. Other groups share that partition, but
/// their transactions are normally short.
pub(super) async fn pending_transaction(admin: &Admin, cluster: &Status, group: &str) -> Option<String> {
    let topic = cluster.evidence.topics.get(GROUP_METADATA)?;
    let partition = TopicPartition::new(GROUP_METADATA, partition_of(group, topic.partitions));

    let (_, oldest) = blockers(admin, &[partition]).await.pop_first()?;
    oldest.transactional_id
}

/// Adds the quotas that may apply to the group's application, and the record sizes needed to compare them with its
/// progress.
pub(super) async fn add_quotas(admin: &Admin, evidence: &mut Evidence<'_>) {
    let quotas = match all_quotas(admin).await {
        Ok(quotas) => quotas,
        Err(e) if admin.tolerates(&e) => return,
        Err(e) => {
            evidence
                .observation
                .other_causes
                .push(OtherCause::failed("for quotas", &e));
            return;
        }
    };

    let observation = &mut evidence.observation;
    for (entity, values) in quotas {
        let names: BTreeMap<String, Option<String>> = entity.0.into_iter().collect();

        for (key, rate) in values {
            let quota = Quota {
                user: names.get("user").cloned(),
                client_id: names.get("client-id").cloned(),
                bytes_per_sec: rate as i64,
            };

            match key.as_str() {
                CONSUMER_RATE if !is_of_other_client(&quota, evidence.group) => observation.quotas.push(quota),
                PRODUCER_RATE if is_low(&quota, observation.duration_ms) => observation.producer_quotas.push(quota),
                _ => {}
            }
        }
    }

    if !observation.quotas.is_empty() || !observation.producer_quotas.is_empty() {
        add_record_bytes(admin, observation).await;
    }
}

/// Whether the quota names a client id that none of the group's members has.
fn is_of_other_client(quota: &Quota, group: &Group) -> bool {
    // A quota without a client id (`None`), or the default for all client ids (`Some(None)`), may apply to any member.
    let Some(Some(client_id)) = &quota.client_id else {
        return false;
    };

    !group.members.is_empty() && group.members.iter().all(|member| member.client_id != *client_id)
}

/// Adds the average size of a record in each of the group's partitions, as it is stored and fetched.
async fn add_record_bytes(admin: &Admin, observation: &mut Observation) {
    let mut leaders: Vec<i32> = observation.leaders.values().copied().collect();
    leaders.sort_unstable();
    leaders.dedup();

    let mut dirs = Vec::new();
    let mut failure = None;
    for (_, described) in admin.describe_log_dirs(&leaders).await {
        match described {
            Ok(of_broker) => dirs.extend(of_broker),
            Err(e) => failure = Some(OtherCause::failed("whether a quota limits the group", &e)),
        }
    }
    observation.other_causes.extend(failure);

    for (partition, replica) in dirs.into_iter().flat_map(|dir| dir.replicas) {
        if let Some(traffic) = observation.traffic.get(&partition)
            && traffic.retained > 0
        {
            let average = replica.size as f64 / traffic.retained as f64;
            observation.record_bytes.insert(partition, average);
        }
    }
}
