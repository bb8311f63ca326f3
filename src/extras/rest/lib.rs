//! A REST proxy for Kafka, with the API v2 of Confluent's and the producing of its v3.
//!
//! ```no_run
//! # async fn demo(connect: kt_client::ConnectConfig) -> Result<(), kt_client::ApiError> {
//! use kt_rest::{ProxyOptions, RestProxy};
//! let mut options = ProxyOptions::new(connect)?;
//! options.port = 8082;
//! let proxy = RestProxy::start(options).await?;
//! println!("{}", proxy.url());
//! proxy.stop().await;
//! # Ok(()) }
//! ```
//!
//! - `api`: requests and answers
//! - `producer`: writes the records of a request as batches, once each
//! - `consumer`: consumer instances, and their expiry
//! - `format`, `schemas`: keys and values between JSON and bytes
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod api;
mod consumer;
mod failure;
mod format;
mod options;
mod producer;
#[cfg_attr(not(feature = "schemas"), path = "no_schemas.rs")]
mod schemas;
mod topics;

use std::sync::Arc;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::config::Address;
use kt_formats::boxed;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;

pub use kt_http::User;
pub use options::{Limits, PREFIX, ProxyOptions};

/// How long a request waits for the cluster, unless the properties say otherwise.
const CLUSTER_TIME: Duration = Duration::from_secs(30);

/// What all requests share.
#[derive(Debug)]
struct Proxy {
    admin: Admin,

    producers: producer::Producers,
    consumers: consumer::Instances,
    schemas: schemas::Schemas,
    bodies: api::Bodies,
    limits: Limits,
    url: String,
    advertised_url: Option<String>,
    /// Its sender is dropped when the proxy stops.
    running: watch::Receiver<()>,
}

impl Proxy {
    /// Resolves when the proxy stops, so that long requests can end in good order.
    async fn stopping(&self) {
        // Nothing is ever sent.
        let _ = self.running.clone().changed().await;
    }
}

/// A running proxy. It stops when this is dropped.
#[derive(Debug)]
pub struct RestProxy {
    url: String,
    running: watch::Sender<()>,
    task: JoinHandle<()>,
}

impl RestProxy {
    /// Answers requests once the cluster has answered.
    ///
    /// # Errors
    /// The address is taken, a setting is invalid, or the cluster does not answer.
    #[boxed]
    pub async fn start(options: ProxyOptions) -> Result<Self, ApiError> {
        let (host, port) = (options.host.clone(), options.port);
        let mut address = Address { host, port };
        let wanted = address.to_string();
        let no_port = |e: std::io::Error| ApiError::kafka(format!("cannot listen on {wanted}: {e}"));
        let tcp = TcpListener::bind((address.host.as_str(), port))
            .await
            .map_err(no_port)?;

        let bound = tcp.local_addr().map_err(no_port)?;
        address.port = bound.port();
        if bound.ip().is_unspecified() {
            // Clients cannot connect to a wildcard. The server logs that it listens on all interfaces.
            address.host = if bound.is_ipv4() { "127.0.0.1" } else { "::1" }.to_owned();
        }
        let url = format!("{}://{address}", if options.tls.is_some() { "https" } else { "http" });

        let connect = options.client("");
        let mut admin = Admin::connect(&connect).await?;
        let producers = producer::Producers::new(options.client("producer."))?;
        let consumers = consumer::Instances::new(options.client("consumer."), options.limits)?;
        let schemas = schemas::Schemas::new(&options.connect.props)?;
        admin.cluster().await?;
        if !connect.props.contains_key("default.api.timeout.ms") {
            admin = admin.with_timeout(CLUSTER_TIME);
        }
        let (running, is_running) = watch::channel(());
        let proxy = Arc::new(Proxy {
            admin,
            producers,
            consumers,
            schemas,
            bodies: api::Bodies::new(options.limits.request_bytes),
            limits: options.limits,
            url: url.clone(),
            advertised_url: options.advertised_url,
            running: is_running,
        });
        let http = kt_http::Server::new(tcp, &options.host).map_err(no_port)?;
        let http = http.tls(options.tls).logins("rest-proxy", options.users);
        let task = tokio::spawn(async move {
            tokio::select! {
                () = api::serve(http, &proxy) => {}
                () = proxy.consumers.expire() => {}
            }
            proxy.consumers.close_all().await;
        });
        Ok(Self { url, running, task })
    }

    /// Where the proxy answers: `http://127.0.0.1:8082`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Finishes the answers in progress, and closes the consumer instances, so that they commit and leave their groups.
    #[boxed]
    pub async fn stop(self) {
        drop(self.running);
        // A panic has already been printed.
        let _ = self.task.await;
    }
}
