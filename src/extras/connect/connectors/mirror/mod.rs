//! MirrorMaker 2's three connectors. They run on `kt`'s mirror.

mod keys;
mod offsets;
mod work;

use std::rc::Rc;

use kt_client::props::Properties;
use kt_connect_plugins::{Error, Props, Result};
use kt_copy::mirror::{self, Hooks, Host, Role};

use super::{Connector, Division, Job, Kind};
use crate::error::client_error;
use crate::settings::Clients;

pub(super) static SOURCE: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorSourceConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorSourceTask",
    definition: || keys::definition(keys::SOURCE),
    kind: Kind::Job(|job| Box::pin(run(Role::Source, job))),
    division: Division::Found(&work::PARTITIONS),
    faults: source_faults,
    is_exact: |_| Some(true),
    check_offsets: |_, offsets| offsets::check(offsets, &["cluster", "topic", "partition"]),
};

pub(super) static CHECKPOINT: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorCheckpointTask",
    definition: || keys::definition(keys::CHECKPOINT),
    kind: Kind::Job(|job| Box::pin(run(Role::Checkpoint, job))),
    division: Division::Found(&work::GROUPS),
    faults: checkpoint_faults,
    is_exact: |_| None,
    check_offsets: |_, offsets| offsets::check(offsets, &["group", "topic", "partition"]),
};

pub(super) static HEARTBEAT: Connector = Connector {
    class: "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector",
    task_class: "org.apache.kafka.connect.mirror.MirrorHeartbeatTask",
    definition: || keys::definition(keys::HEARTBEAT),
    kind: Kind::Job(|job| Box::pin(run(Role::Heartbeat, job))),
    division: Division::Fixed(|config, _| usize::from(!is(config, "emit.heartbeats.enabled", "false"))),
    faults: |_| Vec::new(),
    is_exact: |_| None,
    check_offsets: |_, offsets| offsets::check(offsets, &["sourceClusterAlias", "targetClusterAlias"]),
};

fn is(config: &Props, key: &str, word: &str) -> bool {
    config
        .get(key)
        .is_some_and(|value| value.trim().eq_ignore_ascii_case(word))
}

fn source_faults(config: &Props) -> Vec<(String, String)> {
    let key = "emit.offset-syncs.enabled";
    let sets_them_up = config.keys().any(|key| key.starts_with("offset-syncs.topic."));
    let why = format!("MirrorSourceConnector can't setup offset-syncs feature while {key} set to false");
    Vec::from_iter((sets_them_up && is(config, key, "false")).then(|| (key.to_owned(), why)))
}

fn checkpoint_faults(config: &Props) -> Vec<(String, String)> {
    let emits = "emit.checkpoints.enabled";
    let mut faults = Vec::new();
    // Unlike Kafka's, it can move groups without writing checkpoints.
    if is(config, emits, "false") && !is(config, "sync.group.offsets.enabled", "true") {
        faults.push((
            emits,
            format!("MirrorCheckpointConnector can't run with {emits} set to false"),
        ));
    }
    if is(config, "emit.offset-syncs.enabled", "false") {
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
    let host = Host {
        offsets_topic: job.offsets_topic.map(|topic| topic.name),
        transactional_id: job.transactional_id,
        ..host(&job.config, job.clients, job.hooks)
    };
    let end = mirror::run_task(role, &properties(&job.config), host, job.share, job.stop.requested()).await;
    end.map_err(client_error)
}

fn properties(config: &Props) -> Properties {
    config
        .iter()
        .map(|(key, value)| (key.as_str(), value.as_str()))
        .collect()
}

fn host(config: &Props, clients: Clients, hooks: Rc<dyn Hooks>) -> Host {
    Host {
        connector: config.get("name").cloned().unwrap_or_default(),
        producer: clients.producer,
        consumer: clients.consumer,
        admin: clients.admin,
        offsets_topic: None,
        transactional_id: None,
        hooks,
    }
}
