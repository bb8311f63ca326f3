//! MirrorMaker 2's three connectors. They run on `kt`'s mirror.

mod keys;
mod offsets;

use kt_connect_plugins::{Error, Props, Result};
use kt_copy::mirror::{self, Host, Role};

use super::{Connector, Job, Kind};
use crate::error::client_error;

pub(super) static SOURCE: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorSourceConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorSourceTask",
    definition: || keys::definition(keys::SOURCE),
    kind: Kind::Job(|job| Box::pin(run(Role::Source, job))),
    faults: |_| Vec::new(),
    is_exact: |_| true,
    check_offsets: |_, offsets| offsets::check(offsets, &["cluster", "topic", "partition"]),
};

pub(super) static CHECKPOINT: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorCheckpointTask",
    definition: || keys::definition(keys::CHECKPOINT),
    kind: Kind::Job(|job| Box::pin(run(Role::Checkpoint, job))),
    faults: checkpoint_faults,
    is_exact: |_| false,
    check_offsets: |_, offsets| offsets::check(offsets, &["group", "topic", "partition"]),
};

pub(super) static HEARTBEAT: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorHeartbeatTask",
    definition: || keys::definition(keys::HEARTBEAT),
    kind: Kind::Job(|job| Box::pin(run(Role::Heartbeat, job))),
    faults: |_| Vec::new(),
    is_exact: |_| false,
    check_offsets: |_, offsets| offsets::check(offsets, &["sourceClusterAlias", "targetClusterAlias"]),
};

fn checkpoint_faults(config: &Props) -> Vec<(String, String)> {
    let is = |key: &str, word: &str| {
        config
            .get(key)
            .is_some_and(|value| value.trim().eq_ignore_ascii_case(word))
    };
    let (emits, syncs) = ("emit.checkpoints.enabled", "sync.group.offsets.enabled");
    let mut faults = Vec::new();
    if is(emits, "false") && !is(syncs, "true") {
        faults.push((
            emits,
            format!("MirrorCheckpointConnector can't run without both {syncs}, {emits} set to false"),
        ));
    }
    if is("emit.offset-syncs.enabled", "false") {
        let why = "MirrorCheckpointConnector can't run without offset syncs";
        faults.push(("emit.offset-syncs.enabled", why.to_owned()));
    }
    faults.into_iter().map(|(key, why)| (key.to_owned(), why)).collect()
}

async fn run(role: Role, job: Job) -> Result<()> {
    if role != Role::Source && job.rewrites_values {
        return Err(Error::config(
            "Checkpoints and heartbeats are bytes that clients must find unchanged. Set key.converter and \
             value.converter to org.apache.kafka.connect.converters.ByteArrayConverter, and remove the transforms.",
        ));
    }
    let config = job
        .config
        .iter()
        .map(|(key, value)| (key.as_str(), value.as_str()))
        .collect();
    let host = Host {
        connector: job.config.get("name").cloned().unwrap_or_default(),
        producer: job.clients.producer,
        consumer: job.clients.consumer,
        admin: job.clients.admin,
        offsets_topic: job.offsets_topic.map(|topic| topic.name),
        transactional_id: job.transactional_id,
        hooks: job.hooks,
    };
    let end = mirror::run_connector(role, &config, host, job.stop.requested()).await;
    end.map_err(client_error)
}
