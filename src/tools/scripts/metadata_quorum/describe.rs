//! `describe --status` and `describe --replication`.

use kt_client::admin::{Admin, DescribeClusterOptions, QuorumInfo, RaftVoterEndpoint, ReplicaState};
use kt_formats::internal_topic::uuid_text;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, tabbed};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::now_ms;
use serde_json::{Value, json};

use super::options::describe::opt;

pub(super) static STATUS: Shape = Shape {
    action: "describe --status",
    columns: &[
        table::text("cluster_id", "id of the cluster"),
        table::number("leader_id", "id of the active controller"),
        table::number("leader_epoch", "how often the quorum has elected a leader"),
        table::number("high_watermark", "end of what most voters have written"),
        table::number("max_follower_lag", "records by which the slowest voter is behind"),
        table::duration("max_follower_lag_ms", "time by which the slowest voter is behind"),
        table::list("voters", "controllers: id, directory_id and endpoints"),
        table::list("observers", "other nodes, with the same fields"),
    ],
};

pub(super) static REPLICATION: Shape = Shape {
    action: "describe --replication",
    columns: &[
        table::number("node_id", "id of the node"),
        table::text("directory_id", "id of its metadata directory"),
        table::number("log_end_offset", "offset of its next record"),
        table::number("lag", "records by which it is behind the leader"),
        table::number("last_fetch_timestamp", "last fetch, in ms since 1970"),
        table::number(
            "last_caught_up_timestamp",
            "when it last had every record, in ms since 1970",
        ),
        table::text("status", "Leader, Follower or Observer"),
    ],
};

pub(super) async fn run(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let refuse = |text: &str| Err(CliError::failed(text));
    match (options.has(opt::STATUS), options.has(opt::REPLICATION)) {
        (true, true) => refuse("Only one of --status or --replication should be specified with describe sub-command"),
        (false, false) => refuse("One of --status or --replication must be specified with describe sub-command"),
        (true, false) if options.has(opt::HUMAN_READABLE) => {
            refuse("The option --human-readable is only supported along with --replication")
        }
        (true, false) => status(ui, admin).await,
        (false, true) => replication(ui, admin, options.has(opt::HUMAN_READABLE)).await,
    }
}

fn leader(quorum: &QuorumInfo) -> CliResult<&ReplicaState> {
    let leader = quorum.voters.iter().find(|v| v.replica_id == quorum.leader_id);
    leader.ok_or_else(|| CliError::exception("java.util.NoSuchElementException", "No value present"))
}

async fn status(ui: &mut Ui, admin: &Admin) -> CliResult {
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    let quorum = admin.describe_metadata_quorum().await?;
    let leader = leader(&quorum)?;
    let slowest = quorum.voters.iter().min_by_key(|v| v.log_end_offset).unwrap_or(leader);
    let lag = leader.log_end_offset - slowest.log_end_offset;
    let lag_ms = if slowest.replica_id == leader.replica_id {
        0
    } else {
        let times = leader.last_caught_up_timestamp.zip(slowest.last_caught_up_timestamp);
        times.map_or(-1, |(leader, slowest)| leader - slowest)
    };
    if ui.format() != Format::Kafka {
        let nodes = |nodes: &[ReplicaState]| nodes.iter().map(|n| node_json(&quorum, n)).collect::<Vec<_>>();
        let mut sheet = Sheet::new(&STATUS);
        sheet.push(vec![
            json!(cluster.cluster_id),
            json!(quorum.leader_id),
            json!(quorum.leader_epoch),
            json!(quorum.high_watermark),
            json!(lag),
            json!(Some(lag_ms).filter(|ms| *ms >= 0)),
            json!(nodes(&quorum.voters)),
            json!(nodes(&quorum.observers)),
        ]);
        return sheet.print(ui);
    }
    let nodes = |nodes: &[ReplicaState]| {
        let texts: Vec<String> = nodes.iter().map(|n| node_text(&quorum, n)).collect();
        format!("[{}]", texts.join(", "))
    };
    for (name, value) in [
        ("ClusterId", cluster.cluster_id.unwrap_or_else(|| "null".to_owned())),
        ("LeaderId", quorum.leader_id.to_string()),
        ("LeaderEpoch", quorum.leader_epoch.to_string()),
        ("HighWatermark", quorum.high_watermark.to_string()),
        ("MaxFollowerLag", lag.to_string()),
        ("MaxFollowerLagTimeMs", lag_ms.to_string()),
        ("CurrentVoters", nodes(&quorum.voters)),
        ("CurrentObservers", nodes(&quorum.observers)),
    ] {
        writeln!(ui.out(), "{:24}{value}", format!("{name}:"))?;
    }
    Ok(())
}

fn endpoints<'q>(quorum: &'q QuorumInfo, replica: &ReplicaState) -> &'q [RaftVoterEndpoint] {
    let node = quorum.nodes.iter().find(|n| n.node_id == replica.replica_id);
    node.map_or(&[], |n| n.endpoints.as_slice())
}

/// `CONTROLLER://[::1]:9093`
pub(super) fn endpoint_text(e: &RaftVoterEndpoint) -> String {
    match e.host.contains(':') {
        true => format!("{}://[{}]:{}", e.name, e.host, e.port),
        false => format!("{}://{}:{}", e.name, e.host, e.port),
    }
}

fn node_json(quorum: &QuorumInfo, replica: &ReplicaState) -> Value {
    let endpoints: Vec<String> = endpoints(quorum, replica).iter().map(endpoint_text).collect();
    let directory_id = (!replica.directory_id.is_nil()).then(|| uuid_text(replica.directory_id.as_bytes()));
    json!({ "id": replica.replica_id, "directory_id": directory_id, "endpoints": endpoints })
}

/// Kafka's own notation, which has a space after each colon and omits unknown fields.
fn node_text(quorum: &QuorumInfo, replica: &ReplicaState) -> String {
    let mut text = format!("{{\"id\": {}", replica.replica_id);
    if !replica.directory_id.is_nil() {
        let id = uuid_text(replica.directory_id.as_bytes());
        text.push_str(&format!(", \"directoryId\": \"{id}\""));
    }
    let endpoints: Vec<String> = endpoints(quorum, replica).iter().map(endpoint_text).collect();
    if !endpoints.is_empty() {
        text.push_str(&format!(", \"endpoints\": [\"{}\"]", endpoints.join("\", \"")));
    }
    text + "}"
}

async fn replication(ui: &mut Ui, admin: &Admin, human_readable: bool) -> CliResult {
    let quorum = admin.describe_metadata_quorum().await?;
    let leader = leader(&quorum)?;
    let followers = quorum.voters.iter().filter(|v| v.replica_id != quorum.leader_id);
    let replicas = std::iter::once((leader, "Leader"))
        .chain(followers.map(|r| (r, "Follower")))
        .chain(quorum.observers.iter().map(|r| (r, "Observer")));
    let mut sheet = Sheet::new(&REPLICATION);
    let mut rows = Vec::new();
    for (r, status) in replicas {
        let directory_id = uuid_text(r.directory_id.as_bytes());
        let lag = leader.log_end_offset - r.log_end_offset;
        if ui.format() != Format::Kafka {
            sheet.push(vec![
                json!(r.replica_id),
                json!((!r.directory_id.is_nil()).then_some(directory_id)),
                json!(r.log_end_offset),
                json!(lag),
                json!(r.last_fetch_timestamp),
                json!(r.last_caught_up_timestamp),
                json!(status),
            ]);
            continue;
        }
        rows.push(vec![
            r.replica_id.to_string(),
            directory_id,
            r.log_end_offset.to_string(),
            lag.to_string(),
            time(r.last_fetch_timestamp, "last fetch", human_readable)?,
            time(r.last_caught_up_timestamp, "last caught up", human_readable)?,
            status.to_owned(),
        ]);
    }
    if ui.format() != Format::Kafka {
        return sheet.print(ui);
    }
    let headers = [
        "NodeId",
        "DirectoryId",
        "LogEndOffset",
        "Lag",
        "LastFetchTimestamp",
        "LastCaughtUpTimestamp",
        "Status",
    ];
    Ok(tabbed::print(ui.out(), &headers, &rows)?)
}

/// A timestamp, or how long ago it was. `what` names it in the error if it is not in the past.
fn time(timestamp: Option<i64>, what: &str, human_readable: bool) -> CliResult<String> {
    let Some(then) = timestamp else {
        return Ok("-1".to_owned());
    };
    if !human_readable {
        return Ok(then.to_string());
    }
    let now = now_ms();
    if then <= 0 || then > now {
        let text = format!(
            "Error while computing relative time, possible drift in system clock.\n\
             Current timestamp is {now}, {what} timestamp is {then}"
        );
        return Err(CliError::exception("org.apache.kafka.common.KafkaException", text));
    }
    Ok(format!("{} ms ago", now - then))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_client::admin::QuorumNode;

    #[test]
    fn nodes_are_written_in_kafkas_notation() {
        let replica = |replica_id, directory_id| ReplicaState {
            replica_id,
            directory_id: uuid::Uuid::from_u128(directory_id),
            log_end_offset: 1,
            last_fetch_timestamp: None,
            last_caught_up_timestamp: None,
        };
        let endpoint = |host: &str| RaftVoterEndpoint {
            name: "CONTROLLER".to_owned(),
            host: host.to_owned(),
            port: 9093,
        };
        let quorum = QuorumInfo {
            leader_id: 1,
            leader_epoch: 1,
            high_watermark: 1,
            voters: vec![replica(1, 1), replica(2, 0)],
            observers: Vec::new(),
            nodes: vec![QuorumNode {
                node_id: 1,
                endpoints: vec![endpoint("a"), endpoint("::1")],
            }],
        };
        assert_eq!(
            node_text(&quorum, &quorum.voters[0]),
            "{\"id\": 1, \"directoryId\": \"AAAAAAAAAAAAAAAAAAAAAQ\", \
             \"endpoints\": [\"CONTROLLER://a:9093\", \"CONTROLLER://[::1]:9093\"]}"
        );
        assert_eq!(node_text(&quorum, &quorum.voters[1]), "{\"id\": 2}");
    }

    #[test]
    fn times_in_the_future_are_an_error() {
        assert!(time(Some(1), "last fetch", true).unwrap().ends_with(" ms ago"));
        assert_eq!(time(Some(7), "last fetch", false).unwrap(), "7");
        let error = time(Some(i64::MAX), "last fetch", true).unwrap_err().to_string();
        assert!(
            error.ends_with("last fetch timestamp is 9223372036854775807"),
            "{error}"
        );
    }
}
