//! The Kafka client behind every command: properties, connections, cluster routing, [`admin`], produce and consume.
//!
//! ```no_run
//! # async fn demo() -> Result<(), kt_client::AdminError> {
//! use kt_client::{Bootstrap, ConnectConfig, admin::Admin, props::Properties};
//! let connect = ConnectConfig { bootstrap: Bootstrap::Servers("127.0.0.1:9092".into()), props: Properties::new() };
//! let admin = Admin::connect(&connect).await?;         // reads the configuration, but does not connect yet
//! for topic in admin.list_topics(true).await? {        // one call, one deadline (default.api.timeout.ms)
//!     println!("{}", topic.name);
//! }
//! # Ok(()) }
//! ```
//!
//! - [`props`]: Java's `.properties` format; [`config`]: typed keys of Kafka's AdminClientConfig, with its error texts
//! - [`error`]: [`ApiError`], modelled on the errors of Kafka's Java clients: code, exception class, message, cause
//! - [`admin`]: the methods of Kafka's `Admin`, one file per noun
//! - `consumer`: kt's own consumer, built on [`fetch`]; [`share`]: the consumer of share groups
//! - `producer`: kt's own producer
//! - `net`: sockets ([`conn`]), the connection pool and metadata cache, routing and deadlines ([`router`]), the back-off,
//!   and whether the cluster answers ([`reach`], [`probe`])
//! - [`too_old`]: the Kafka release that a refused request needs
//! - `diagnostics`: which broker or partition a call waits for, and what a listing lacks
//! - [`security`], [`oauth`]: authentication and encryption
//! - `librdkafka` (feature `librdkafka`): group membership, and the producers of Kafka's scripts
//!
//! Hidden modules are kt's internals, and may change with any release.
//!
//! A method's `Err` means that the whole call failed, for example with a timeout or a wrong password. Batch calls
//! return [`admin::Items`], with a `Result` for each item. Both use [`ApiError`].
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod admin;
pub mod allocator;
pub mod changes;
pub mod config;
pub mod config_def;
pub mod config_providers;
#[doc(hidden)]
pub mod consumer;
#[doc(hidden)]
pub mod diagnostics;
pub mod error;
pub mod java_class;
#[cfg(feature = "librdkafka")]
pub mod librdkafka;
#[doc(hidden)]
pub mod net;
pub mod oauth;
pub mod offset_reset;
#[doc(hidden)]
pub mod producer;
pub mod props;
pub mod rest;
pub mod samples;
pub mod security;
pub mod share;
#[cfg(test)]
mod testing;
#[doc(hidden)]
pub mod tie;
pub mod topic_name;

pub use config::{Bootstrap, ClientConfig, ConnectConfig};
#[doc(inline)]
pub use consumer::fetch;
#[doc(inline)]
pub use diagnostics::too_old;
#[doc(hidden)]
pub use diagnostics::{prompts, request_log, wording};
pub use error::{AdminError, ApiError};
#[cfg(feature = "librdkafka")]
#[doc(inline)]
pub use librdkafka::{acked, backlog, bulk, consume, produce, record_size};
#[doc(inline)]
pub use net::{conn, probe, reach, router, view};
