//! `kt broker --connect`

use futures_util::future::LocalBoxFuture;
use kt_client::config::Address;
use kt_client::props::Properties;
use kt_connect::{Access, Mode, Worker};
use kt_frame::CliResult;
use kt_frame::server::services::{Kind, Launch, RunningService, Service};

use super::failed_start;

/// The port of Connect workers.
const DEFAULT_PORT: u16 = 8083;

/// The group and the topics of Kafka's connect-distributed.properties, so that its worker can take over.
const WORKER: &[(&str, &str)] = &[
    ("group.id", "connect-cluster"),
    ("key.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("config.storage.topic", "connect-configs"),
    ("offset.storage.topic", "connect-offsets"),
    ("status.storage.topic", "connect-status"),
    ("offset.storage.partitions", "1"),
    ("status.storage.partitions", "1"),
    ("offset.flush.interval.ms", "10000"),
];

pub(super) const SERVICE: Service = Service {
    kind: Kind::Connect,
    start: |launch| Box::pin(start(launch)),
};

async fn start(launch: Launch<'_>) -> CliResult<Box<dyn RunningService>> {
    let props = worker_props(&launch);

    let access = Access {
        users: launch.security.http_users(),
        ..Access::default()
    };

    let started = Worker::start(&props, Mode::Distributed, access).await;
    let worker = started.map_err(|e| failed_start(Kind::Connect, &e))?;
    Ok(Box::new(RunningWorker(worker)))
}

fn worker_props(launch: &Launch<'_>) -> Properties {
    let mut props: Properties = WORKER.iter().copied().collect();
    for (key, value) in launch.client.iter() {
        // Connectors do not inherit the worker's login. Converters are told about the registry by their connector.
        if !key.starts_with("schema.registry.") && !key.starts_with("basic.auth.") {
            for prefix in ["", "producer.", "consumer.", "admin."] {
                props.set(format!("{prefix}{key}"), value);
            }
        }
    }

    let brokers = launch.cluster.bootstrap_servers().split(',').count();
    for topic in ["config", "offset", "status"] {
        props.set(
            format!("{topic}.storage.replication.factor"),
            brokers.min(3).to_string(),
        );
    }

    let key_store = launch.security.key_store();
    let scheme = if key_store.is_empty() { "http" } else { "https" };
    let host = launch.host.to_owned();
    let port = launch.port.unwrap_or(DEFAULT_PORT);
    props.set("listeners", format!("{scheme}://{}", Address { host, port }));
    for (key, value) in key_store {
        props.set(format!("listeners.https.{key}"), value);
    }
    props
}

#[derive(Debug)]
struct RunningWorker(Worker);

impl RunningService for RunningWorker {
    fn url(&self) -> Option<String> {
        Some(self.0.url().to_owned())
    }

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move {
            if let Err(e) = self.0.stop().await {
                tracing::warn!("--connect: {}", e.text());
            }
        })
    }
}
