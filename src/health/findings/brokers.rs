//! The rules about brokers, controllers, disks, throttles and connectors: whether clients can connect, and whether the
//! nodes do their work.
//!
//! Each rule looks at a [`Status`], which is one check of the cluster, and returns the [`StatusFinding`]s that `kt status`
//! prints: what was seen, advice, and a `kt` command to run.

use std::collections::{BTreeMap, BTreeSet};

use kt_apply::connect::status::Connector;
use kt_apply::connect::verdict::{self, Obstacle};
use kt_client::wording::{self, brief, list};
use kt_common::liveness::Quorum;
use kt_common::words::{count, shell_word};
use kt_formats::printable;

use super::{Id, Snapshot, StatusFinding, Subjects};
use crate::broker_load::BrokerLoad;
use crate::status::Status;
use crate::status::report::{connectors, disk_text, is_harmless};

/// Applies these rules. A root cause is listed before the findings that it can explain, because `nest` moves
/// each finding below an earlier one that explains it.
pub(super) fn find(snapshot: Snapshot<'_>) -> Vec<StatusFinding> {
    let status = snapshot.status;
    let mut findings = Vec::new();

    findings.extend(split_cluster(status));
    findings.extend(outages(status));
    findings.extend(missing_brokers(status));
    findings.extend(failed_controllers(status));
    findings.extend(disks(status));
    findings.extend(snapshot.loads.iter().flat_map(load_findings));
    findings.extend(leftover_throttles(status));
    findings.extend(stalled_move(status));
    findings.extend(failed_connectors(status));
    findings
}

/// A check that has seen nothing must not pass.
fn nothing_visible(status: &Status) -> Option<StatusFinding> {
    if !status.shows_nothing() {
        return None;
    }

    let evidence = "this user is not authorized to describe any topic or group".to_owned();
    let finding = StatusFinding::new(Id::CheckFailed, evidence, Subjects::Cluster);
    Some(finding.with_advice("Grant this user Describe on the topics and groups; see 'kt help permissions'."))
}

/// The faults of nodes that can stop any client.
pub(super) fn outages(status: &Status) -> Vec<StatusFinding> {
    let mut findings = shared_addresses(status);

    findings.extend(no_controller(status));
    findings.extend(unreachable_brokers(status));
    findings
}

fn split_cluster(status: &Status) -> Option<StatusFinding> {
    let mut by_cluster: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for server in &status.evidence.bootstrap_servers {
        if let Ok(Some(cluster_id)) = &server.cluster_id {
            by_cluster.entry(cluster_id).or_default().push(&server.address);
        }
    }

    // There is no second cluster if all servers agree.
    let servers_of_second_cluster = by_cluster.values().nth(1)?;
    let parts: Vec<String> = by_cluster
        .iter()
        .map(|(id, addresses)| format!("{} in {id}", brief(addresses)))
        .collect();
    let what = format!(
        "the bootstrap servers belong to different clusters: {}",
        parts.join("; ")
    );

    let finding = StatusFinding::new(Id::SplitCluster, printable::line(&what), Subjects::Cluster)
        .with_advice("List the brokers of one cluster only. If they should be one, format them with the same cluster id and controllers. This shows one of them:")
        .with_command(format!("brokers list --bootstrap-server {}", shell_word(servers_of_second_cluster[0])));
    Some(finding)
}

fn shared_addresses(status: &Status) -> Vec<StatusFinding> {
    let mut by_address: BTreeMap<String, Vec<i32>> = BTreeMap::new();
    for broker in &status.brokers {
        by_address
            .entry(broker.address().to_string())
            .or_default()
            .push(broker.id);
    }

    let shared = by_address.into_iter().filter(|(_, ids)| ids.len() > 1);
    let findings = shared.map(|(address, ids)| {
        let what = format!(
            "{} advertise the same address, {}",
            list("broker", &ids),
            printable::line(&address)
        );

        StatusFinding::new(Id::SharedAddress, what, Subjects::Nodes(ids))
            .with_advice("Give each broker its own advertised.listeners, and restart it. This lists the addresses:")
            .with_command("brokers list")
    });
    findings.collect()
}

fn no_controller(status: &Status) -> Option<StatusFinding> {
    match status.quorum {
        Quorum::Lost => Some(no_quorum(status)),
        Quorum::Unknown if status.controller.is_none() && !status.brokers.is_empty() => Some(
            StatusFinding::new(Id::NoController, "there is no active controller", Subjects::Cluster)
                .with_advice("Check that the brokers can reach ZooKeeper or the controllers. This lists the brokers:")
                .with_command("brokers list"),
        ),
        Quorum::Unknown | Quorum::Led { .. } => None,
    }
}

/// The finding does not name the voters that are down, because only a leader of the quorum could report them.
fn no_quorum(status: &Status) -> StatusFinding {
    let addresses = match &status.evidence.controller_addresses {
        Some(addresses) => format!(" ({})", printable::line(addresses)),
        None => String::new(),
    };
    let advice = format!(
        "Start a majority of the controllers{addresses}. Until then, the other findings may be out of date. This \
         responds once they have a leader:"
    );

    StatusFinding::new(Id::NoQuorum, "the controllers have no quorum", Subjects::Cluster)
        .with_advice(advice)
        .with_command("metadata-quorum describe --status")
}

/// All unreachable brokers share one finding, so that it can explain the problems that they cause together.
fn unreachable_brokers(status: &Status) -> Option<StatusFinding> {
    let mut ids = Vec::new();
    let mut reasons = Vec::new();

    for (node, why) in &status.silent_brokers {
        let at_its_address = status.brokers.iter().filter(|other| other.address() == node.address());

        // A shared address has a finding of its own.
        if at_its_address.count() <= 1 {
            ids.push(node.id);
            reasons.push(format!("{} does not respond: {why}", wording::broker(node)));
        }
    }
    if ids.is_empty() {
        return None;
    }

    let finding = StatusFinding::new(Id::BrokerUnreachable, brief(&reasons), Subjects::Nodes(ids))
        .with_advice("Start the broker, or check that this machine can reach its advertised address. One that resets connections may be at its max.connections.per.ip. This lists the addresses:")
        .with_command("brokers list");
    Some(finding)
}

fn missing_brokers(status: &Status) -> Option<StatusFinding> {
    const START: &str =
        "Start the broker. If it does not start, kt dump-log --verify on its log directories tells why.";

    let missing = &status.missing_brokers;
    if missing.is_empty() {
        return None;
    }

    let what = format!("{} down: {}", count(missing.len(), "broker"), brief(missing));
    let finding = StatusFinding::new(Id::BrokerDown, what, Subjects::Nodes(missing.clone()));

    // A drain is possible only if no partition has more replicas than there are live brokers.
    let can_drain = status
        .evidence
        .degraded
        .iter()
        .all(|degraded| degraded.replicas <= status.brokers.len());
    if !can_drain {
        let advice =
            format!("{START} If it is gone for good, start a new one with its id. This lists what waits for it:");
        return Some(
            finding
                .with_advice(advice)
                .with_command("topics --describe --under-replicated-partitions"),
        );
    }

    let ids: Vec<String> = missing.iter().map(ToString::to_string).collect();
    let advice = format!("{START} If it is gone for good, this plans the move of its partitions:");
    Some(
        finding
            .with_advice(advice)
            .with_command(format!("reassign-partitions plan --drain {}", ids.join(","))),
    )
}

fn failed_controllers(status: &Status) -> Option<StatusFinding> {
    let Quorum::Led { silent, .. } = &status.quorum else {
        return None;
    };
    if silent.is_empty() {
        return None;
    }

    let what = format!("{} down: {}", count(silent.len(), "controller"), brief(silent));
    let finding = StatusFinding::new(Id::ControllerDown, what, Subjects::Nodes(silent.clone()))
        .with_advice("Start the controller. This shows when it has caught up:")
        .with_command("metadata-quorum describe --replication");
    Some(finding.caused_by(silent.iter().copied()))
}

fn disks(status: &Status) -> Vec<StatusFinding> {
    let mut findings = Vec::new();

    for disk in &status.disks.all {
        let broker = Subjects::Nodes(vec![disk.broker]);

        if disk.is_offline {
            let what = format!("log directory {} of broker {} is offline", disk.log_dir, disk.broker);
            findings.push(
                StatusFinding::new(Id::LogDirOffline, what, broker)
                    .with_advice("Free or repair the disk, and restart the broker. Its log says what failed. On its machine, this checks the files:")
                    .with_command(format!("dump-log --verify {}", shell_word(&disk.log_dir))),
            );
        } else if disk.is_nearly_full() {
            findings.push(
                StatusFinding::new(Id::DiskFull, format!("the disk is nearly full: {}", disk_text(disk)), broker)
                    .with_advice("Lower retention.ms or retention.bytes of the largest topics, or move partitions away. This shows the broker's disks:")
                    .with_command(format!("brokers describe {}", disk.broker)),
            );
        }
    }
    findings
}

fn load_findings(entry: &BrokerLoad) -> Vec<StatusFinding> {
    let Ok(load) = &entry.load else {
        return Vec::new();
    };
    let id = entry.broker;
    let mut findings = Vec::new();

    for pool in load.saturation() {
        findings.push(
            StatusFinding::new(
                Id::Saturated,
                format!("broker {id} is saturated: its {pool}"),
                Subjects::Nodes(vec![id]),
            )
            .with_advice(format!(
                "Move partitions away, or raise {}. This compares the brokers:",
                pool.config
            ))
            .with_command("brokers list"),
        );
    }

    for fault in &load.faults {
        findings.push(
            StatusFinding::new(
                Id::BrokerFault,
                format!("broker {id} has {fault}"),
                Subjects::Nodes(vec![id]),
            )
            .with_advice("Its log has the cause. Remove that, and restart the broker. This checks that it can stop:")
            .with_command(format!("brokers can-restart {id}")),
        );
    }
    findings
}

fn stalled_move(status: &Status) -> Option<StatusFinding> {
    let stall = status.evidence.stalled_move.as_ref()?;
    let finding = StatusFinding::new(
        Id::StalledMove,
        stall.to_string(),
        Subjects::Partitions(stall.partitions.clone()),
    );

    Some(finding.with_advice("Raise the throttle:").with_command(stall.remedy()))
}

/// Finds replication throttles that are still set although no reassignment is running.
fn leftover_throttles(status: &Status) -> Option<StatusFinding> {
    if !status.moving.is_empty() || status.evidence.has_harmless_throttles {
        return None;
    }
    let (first_broker, _) = status.throttles.first()?;

    let throttles: Vec<String> = status
        .throttles
        .iter()
        .map(|(id, name)| format!("{name} on broker {id}"))
        .collect();
    let what = format!("replication is throttled, but nothing is moving: {}", brief(&throttles));
    let brokers = status.throttles.iter().filter_map(|(id, _)| id.parse().ok());

    let finding = StatusFinding::new(Id::LeftoverThrottle, what, Subjects::Nodes(brokers.collect()))
        .with_advice("If a reassignment has left them, kt reassign-partitions verify with its plan removes them. Otherwise run this, and check again:")
        .with_command(throttle_removal_command(status, first_broker));
    Some(finding)
}

/// The command that deletes the throttle configs that `broker` has. Other brokers may have further ones, which the next
/// check reports.
fn throttle_removal_command(status: &Status, broker: &str) -> String {
    let mut by_broker = BTreeMap::<&str, BTreeSet<&str>>::new();
    for (id, name) in &status.throttles {
        by_broker.entry(id.as_str()).or_default().insert(name);
    }

    // The command fails for a broker that lacks one of the configs, so it names only the brokers that have them all.
    let names = &by_broker[broker];
    let with_same_configs = by_broker.iter().filter(|(_, others)| others.is_superset(names));
    let entities: Vec<String> = if status.evidence.has_default_throttle {
        vec!["--broker-defaults".to_owned()]
    } else {
        with_same_configs.map(|(id, _)| format!("--broker {id}")).collect()
    };

    let names: Vec<&str> = names.iter().copied().collect();
    format!(
        "configs alter {} --delete-config {}",
        entities.join(" "),
        names.join(",")
    )
}

fn failed_connectors(status: &Status) -> Vec<StatusFinding> {
    let mut findings = Vec::new();

    for connector in connectors(status) {
        if let Some(failure) = connector.status.failure() {
            let what = format!("connector {} has failed: {failure}", printable::line(&connector.name));
            findings.push(
                StatusFinding::new(Id::ConnectorFailed, what, Subjects::Connector(connector.name.clone()))
                    .with_advice("Remove the cause, then:")
                    .with_command(format!("connect restart {} --failed", shell_word(&connector.name))),
            );
        }
        findings.extend(troubled_connector(connector));
    }
    findings
}

fn troubled_connector(connector: &Connector) -> Option<StatusFinding> {
    let troubles = connector.troubles();
    let what = format!("connector {}: {}", connector.name, verdict::describe(&troubles)?);
    let advice = match troubles[0].obstacle {
        Obstacle::Unreachable(_) => "Start that worker. The others take over by default only after 5 minutes. See:",
        Obstacle::NoTasks => "It has found no work to divide. Check the worker's log, and what its config selects:",
        _ => "Check the worker's log, and see:",
    };

    let subjects = Subjects::Connector(connector.name.clone());
    let finding = StatusFinding::new(Id::ConnectorNotRunning, printable::line(&what).into_owned(), subjects);
    Some(
        finding
            .with_advice(advice)
            .with_command(format!("connect describe {}", shell_word(&connector.name))),
    )
}

/// The findings for checks that failed, although they would have succeeded on a healthy cluster.
pub(super) fn failed_checks(status: &Status) -> Vec<StatusFinding> {
    let mut findings = Vec::new();

    if let Some(Err(e)) = status.connect.as_ref().map(|connect| &connect.connectors) {
        findings.push(
            StatusFinding::new(
                Id::CheckFailed,
                format!("connectors: not known: {e}"),
                Subjects::Cluster,
            )
            .with_advice("Check the workers, or wait longer with --wait."),
        );
    }

    findings.extend(nothing_visible(status));

    for (part, e) in status.unknown.iter().filter(|(part, e)| !is_harmless(part, e)) {
        let what = format!("{part}: not fully known: {}", wording::obstacle(e));
        findings.push(
            StatusFinding::new(Id::CheckFailed, what, Subjects::Cluster)
                .with_advice("Try again when the cluster has recovered, or wait longer with --wait."),
        );
    }
    findings
}
