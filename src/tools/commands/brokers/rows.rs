//! The columns and rows that `kt brokers list` and `describe` have in common.

use std::collections::BTreeSet;

use kt_client::admin::Admin;
use kt_common::identity;
use kt_frame::ui::table::{self, Column};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::{Value, json};

pub(super) const ID: Column = table::number("id", "id of the broker");
pub(super) const HOST: Column = table::text("host", "its advertised host");
pub(super) const PORT: Column = table::number("port", "its advertised port");
pub(super) const RACK: Column = table::text("rack", "its rack");
pub(super) const LEADERS: Column = table::number(
    "leaders",
    "partitions that it leads, of the topics that you can describe",
);
pub(super) const REPLICAS: Column = table::number("replicas", "replicas that it has, of the same topics");

/// Some live brokers, in the order of their ids.
pub(super) struct Brokers {
    pub ids: Vec<i32>,
    pub rows: Vec<Value>,
}

/// Reads the brokers with these ids, or all if there are none.
pub(super) async fn read(ui: &Ui, admin: &Admin, wanted: &BTreeSet<i32>) -> CliResult<Brokers> {
    let mut metadata = identity::metadata(admin, None).await?;

    for id in wanted {
        if !metadata.brokers.iter().any(|broker| broker.node_id.0 == *id) {
            return Err(CliError::failed(format!(
                "there is no live broker with the id '{id}'; see '{}'",
                ui.suggestion("brokers list")
            )));
        }
    }

    metadata
        .brokers
        .retain(|broker| wanted.is_empty() || wanted.contains(&broker.node_id.0));
    metadata.brokers.sort_by_key(|broker| broker.node_id.0);

    let partitions: Vec<_> = metadata.topics.iter().flat_map(|topic| &topic.partitions).collect();
    let mut rows = Vec::new();
    for broker in &metadata.brokers {
        let id = broker.node_id;
        let leaders = partitions.iter().filter(|partition| partition.leader_id == id);
        let replicas = partitions
            .iter()
            .filter(|partition| partition.replica_nodes.contains(&id));

        rows.push(json!({
            "id": id.0,
            "host": broker.host.to_string(),
            "port": broker.port,
            "rack": broker.rack.as_deref(),
            "leaders": leaders.count(),
            "replicas": replicas.count(),
        }));
    }

    Ok(Brokers {
        ids: metadata.brokers.iter().map(|broker| broker.node_id.0).collect(),
        rows,
    })
}
