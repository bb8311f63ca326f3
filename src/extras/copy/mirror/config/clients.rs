//! Builds the settings of the admin client, the producer and the consumer for each of a flow's two clusters.
//!
//! A *flow* mirrors from one cluster to another. In `mm2.properties`, a client setting can have several prefixes, and
//! the most specific wins. For the flow `a->b`, `a.consumer.client.rack` overrides `a.client.rack`.

use kt_client::admin::Admin;
use kt_client::config_def::{self, Client};
use kt_client::props::Properties;
use kt_client::{ApiError, ClientConfig, ConnectConfig};
use kt_formats::record::Compression;

use super::keys::Keys;
use crate::mirror::Result;
use crate::mirror::hosted::Host;

/// The default of `fetch.max.bytes`. A consumer holds about three responses in memory.
const DEFAULT_FETCH_BYTES: usize = 4 << 20;

/// The client settings for the source or the target of a flow.
#[derive(Debug)]
pub(in crate::mirror) struct Side {
    pub alias: String,
    admin: Properties,
    producer: Properties,
    pub consumer: Properties,
}

/// Whether a client setting exists only in kt.
fn is_kt_key(key: &str) -> bool {
    config_def::OWN_KEYS.contains(&key)
}

/// Whether a client setting without any prefix applies to the clients of all clusters.
fn is_shared_key(key: &str) -> bool {
    ["bootstrap.servers", "security.protocol"].contains(&key)
        || key.starts_with("ssl.")
        || key.starts_with("sasl.")
        || is_kt_key(key)
}

/// Merges the settings of one client. For the flow `a->b`, `flow_prefix` is `a->b.`, and `side` and `alias` are
/// `source` and `a`, or `target` and `b`. `role` is `admin`, `producer` or `consumer`.
fn client_properties(keys: &Keys, flow_prefix: &str, side: &str, alias: &str, role: &str) -> Properties {
    // A later prefix overrides an earlier one.
    let mut prefixes = vec![
        format!("{alias}."),
        format!("{flow_prefix}{side}.cluster."),
        format!("{flow_prefix}{role}."),
        format!("{alias}.{role}."),
        format!("{flow_prefix}{side}.{role}."),
    ];
    if side == "target" && role == "producer" {
        prefixes.push(format!("{flow_prefix}producer.override."));
    }

    let mut props = keys.with_prefix("", is_shared_key);
    for prefix in prefixes {
        props.override_with(&keys.with_prefix(&prefix, |key| config_def::is_defined(key) || is_kt_key(key)));
    }
    props.set_default("client.id", flow_prefix.trim_end_matches('.'));
    props
}

impl Side {
    /// `flow_prefix` has the form `a->b.`, `side` is `source` or `target`, and `alias` is the name of that cluster.
    pub(super) fn new(keys: &Keys, flow_prefix: &str, side: &str, alias: &str) -> Self {
        let client = |role: &str| client_properties(keys, flow_prefix, side, alias, role);
        Self {
            alias: alias.to_owned(),
            admin: client("admin"),
            producer: client("producer"),
            consumer: client("consumer"),
        }
    }

    pub(super) fn validate(&self) -> Result {
        let alias = &self.alias;
        let clients = [
            (&self.admin, Client::ADMIN),
            (&self.producer, Client::PRODUCER),
            (&self.consumer, Client::CONSUMER),
        ];
        for (props, client) in clients {
            if props.get("bootstrap.servers").is_none_or(str::is_empty) {
                return Err(ApiError::kafka(format!(
                    "cluster {alias} has no servers; add {alias}.bootstrap.servers = HOST:PORT"
                )));
            }
            config_def::validate(props, client)
                .and_then(|()| ClientConfig::for_admin(&ConnectConfig::of_client(props)))
                .map_err(|e| ApiError::kafka(format!("cluster {alias}: {}", e.full_text())))?;
        }
        Ok(())
    }

    /// Switches to the client settings of a Connect worker. The connector's admin settings stay if they name servers.
    pub(super) fn use_worker_clients(&mut self, host: &Host) {
        self.producer = host.producer.clone();
        self.consumer = host.consumer.clone();
        if !self.admin.contains_key("bootstrap.servers") {
            self.admin = host.admin.clone();
        }
    }

    pub async fn admin(&self) -> Result<Admin> {
        Admin::connect(&ConnectConfig::of_client(&self.admin)).await
    }

    /// Connects with the producer's settings. A `Producer` sends its requests through the returned client.
    pub async fn producer(&self) -> Result<Admin> {
        Admin::connect(&ConnectConfig::of_client(&self.producer)).await
    }

    /// Sets up the consumer for mirroring. Returns whether partitions without a position start at their end.
    pub(super) fn prepare_reading(&mut self, is_exactly_once: bool) -> bool {
        let props = &mut self.consumer;
        if is_exactly_once || !props.contains_key("isolation.level") {
            props.set("isolation.level", "read_committed");
        }
        props.set_default("fetch.max.bytes", DEFAULT_FETCH_BYTES.to_string());
        props
            .get("auto.offset.reset")
            .is_some_and(|reset| reset.eq_ignore_ascii_case("latest"))
    }

    pub(super) fn codec(&self) -> Option<Compression> {
        Compression::from_name(self.producer.get("compression.type")?)
    }
}
