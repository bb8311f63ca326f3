//! A Kafka Connect worker without a JVM. It keeps its state as Kafka's worker does, so either continues the other's work.
//!
//! ```no_run
//! # async fn demo(stop: impl Future<Output = ()>) -> Result<(), kt_client::ApiError> {
//! let props = kt_client::props::Properties::load("connect-distributed.properties")?;
//! let worker = kt_connect::Worker::start(&props, kt_connect::Mode::Distributed, Default::default()).await?;
//! println!("{}", worker.url());
//! worker.run_until(stop).await
//! # }
//! ```
//!
//! `rest` turns requests into calls of the `herder`, which checks them (`validation`), writes them down (`storage`),
//! and starts and stops each `task` of the `connectors`.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod connectors;
mod error;
mod group;
mod herder;
mod log;
mod output;
pub mod plugin_path;
mod rest;
mod settings;
mod stalls;
mod storage;
mod task;
pub mod trial;
mod validation;
mod worker;

use std::fmt;
use std::sync::{Arc, Weak};

pub use rest::Access;
pub use settings::internal_topics;
pub use worker::Worker;

/// Where a worker keeps its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// In three topics, like `connect-distributed.sh`.
    Distributed,
    /// The offsets of sources in a file and all else in memory, like `connect-standalone.sh`.
    Standalone,
}

/// What the herder and all tasks use.
struct Shared {
    settings: settings::Settings,
    statuses: Arc<storage::status::Statuses>,
    offsets: Arc<storage::offsets::Store>,
    stalls: stalls::Stalls,
    runtime: Weak<worker::Runtime>,
}

/// Without the settings, which may be secret.
impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shared").finish_non_exhaustive()
    }
}
