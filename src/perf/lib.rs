//! Puts load on a cluster, and measures it (Kafka: `ProducerPerformance`, `ConsumerPerformance`,
//! `ShareConsumerPerformance`, `EndToEndLatency`).
//!
//! This package is an internal of `kt`, and may change with any release.
#![doc(hidden)]
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod group_reader;
pub mod keys;
pub mod metrics;
pub mod parallel;
pub mod payloads;
pub mod producer;
pub mod reading;
pub mod recorder;
pub mod records;
pub mod report;
pub mod round_trip;
pub mod setup;
pub mod share_reader;
pub mod stats;
pub mod summary;

use std::fmt::Debug;
use std::io;

use futures_util::future::BoxFuture;
use kt_client::ApiError;
use kt_client::backlog::Backlog;

pub type Result<T = (), E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Output(#[from] io::Error),
    /// The settings of a `producer` or a `consumer` are invalid.
    #[error("{cause}")]
    Construction { client: &'static str, cause: ApiError },
    #[error(transparent)]
    Kafka(#[from] ApiError),
    /// In the words of Kafka's tool.
    #[error("{0}")]
    Failed(String),
}

impl Error {
    pub fn failed(text: impl Into<String>) -> Self {
        Self::Failed(text.into())
    }
}

/// The process in which a test runs.
pub trait Host: Debug + Send + Sync {
    /// Prints a line that is not data.
    fn tell(&self, line: &str);

    /// Sets what is said about the test if a signal cuts it short.
    fn report_progress(&self, progress: Box<dyn Fn() -> String + Send>);

    /// Lets a producer give up its records if it cannot deliver them after a signal.
    fn watch_backlog(&self, backlog: Backlog);
}

/// Ready once a test is to end early, with its result.
pub type Stop = BoxFuture<'static, ()>;
