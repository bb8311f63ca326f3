//! The settings of a flow's clients.

use kt_client::admin::Admin;
use kt_client::config_def::{self, Client};
use kt_client::props::Properties;
use kt_client::{ApiError, ClientConfig, ConnectConfig};
use kt_formats::record::Compression;

use super::keys::Keys;
use crate::Result;
use crate::mirror::hosted::Host;

/// The size of a response without `fetch.max.bytes`. A reader holds about three.
const RESPONSE_BYTES: usize = 4 << 20;

/// The clients of one end of a flow.
#[derive(Debug)]
pub(in crate::mirror) struct Side {
    pub alias: String,
    admin: Properties,
    producer: Properties,
    pub consumer: Properties,
}

impl Side {
    /// `flow` is a prefix such as `a->b.`, and `end` is `source` or `target`.
    pub(super) fn new(keys: &Keys, flow: &str, end: &str, alias: &str) -> Self {
        let is_own = |key: &str| config_def::OWN_KEYS.contains(&key);
        let is_shared = |key: &str| {
            ["bootstrap.servers", "security.protocol"].contains(&key)
                || key.starts_with("ssl.")
                || key.starts_with("sasl.")
                || is_own(key)
        };
        let client = |role: &str| {
            // Later ones win.
            let mut prefixes = vec![
                format!("{alias}."),
                format!("{flow}{end}.cluster."),
                format!("{flow}{role}."),
                format!("{alias}.{role}."),
                format!("{flow}{end}.{role}."),
            ];
            if (end, role) == ("target", "producer") {
                prefixes.push(format!("{flow}producer.override."));
            }
            let mut props = keys.all("", is_shared);
            for prefix in prefixes {
                props.override_with(&keys.all(&prefix, |key| config_def::is_defined(key) || is_own(key)));
            }
            props.set_default("client.id", flow.trim_end_matches('.'));
            props
        };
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

    /// Takes the clients of a worker. Topics are created with the connector's own, if it has one.
    pub(super) fn adopt(&mut self, host: &Host) {
        (self.producer, self.consumer) = (host.producer.clone(), host.consumer.clone());
        if !self.admin.contains_key("bootstrap.servers") {
            self.admin = host.admin.clone();
        }
    }

    pub async fn admin(&self) -> Result<Admin> {
        Admin::connect(&ConnectConfig::of_client(&self.admin)).await
    }

    /// A client with the producer's settings.
    pub async fn producer(&self) -> Result<Admin> {
        Admin::connect(&ConnectConfig::of_client(&self.producer)).await
    }

    /// Sets up the consumer for mirroring. Returns whether partitions without a position start at their end.
    pub(super) fn prepare_reading(&mut self, is_exactly_once: bool) -> bool {
        let props = &mut self.consumer;
        if is_exactly_once || !props.contains_key("isolation.level") {
            props.set("isolation.level", "read_committed");
        }
        props.set_default("fetch.max.bytes", RESPONSE_BYTES.to_string());
        props
            .get("auto.offset.reset")
            .is_some_and(|reset| reset.eq_ignore_ascii_case("latest"))
    }

    pub(super) fn codec(&self) -> Option<Compression> {
        Compression::from_name(self.producer.get("compression.type")?)
    }
}
