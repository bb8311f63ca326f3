//! Puts load on a cluster, and measures it (Kafka: `ProducerPerformance`, `ConsumerPerformance`,
//! `ShareConsumerPerformance`, `EndToEndLatency`).
//!
//! - Producing: `load` is the one engine. It follows a [`schedule`], hands [`records`] to the producers of a [`library`],
//!   and a `meter` learns their outcomes. [`producer`] runs it alone, and [`workload`] together with consumer groups.
//! - Consuming: a `member` of a group reads for [`group_reader`] and for [`workload`].
//! - Results: a [`recorder`] makes a [`summary`], which becomes a [`result`] with what has [`limits`] on it. A
//!   [`threshold`] or a [`comparison`] judges it, and [`display`] and [`report`] show it.
//!
//! This package is an internal of `kt`, and may change with any release.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod comparison;
pub mod display;
pub mod group_reader;
pub mod keys;
pub mod library;
pub mod limits;
mod load;
mod member;
mod meter;
pub mod metrics;
pub mod payloads;
pub mod producer;
pub mod rate;
pub mod reading;
pub mod recorder;
pub mod records;
pub mod report;
pub mod result;
pub mod round_trip;
pub mod schedule;
pub mod setup;
pub mod share_reader;
mod stages;
mod stamp;
pub mod stats;
pub mod summary;
mod tally;
mod threads;
pub mod threshold;
pub mod workload;

use std::fmt::Debug;
use std::io;
use std::time::Duration;

use futures_util::future::{BoxFuture, Shared};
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
    /// A client cannot go on. Kafka's consumer tools print that without the exception's class.
    #[error("{}", .0.text())]
    Client(ApiError),
    /// By a signal, before anything was measured.
    #[error("the test was interrupted")]
    Interrupted,
    #[error("cannot create the topics of the test: {}", .0.full_text())]
    CreateTopics(ApiError),
    /// In the words of Kafka's tool, if there is one.
    #[error("{0}")]
    Failed(String),
}

impl Error {
    pub fn is_authorization(&self) -> bool {
        matches!(self, Self::Kafka(cause) | Self::Client(cause) | Self::CreateTopics(cause) if cause.is_authorization())
    }

    pub fn failed(text: impl Into<String>) -> Self {
        Self::Failed(text.into())
    }
}

/// The process in which a test runs.
pub trait Host: Debug + Send + Sync {
    /// Prints a line that is not data.
    fn tell(&self, line: &str);

    /// Replaces the line that a terminal shows while the test runs.
    fn show(&self, status: String);

    /// The CPU time that all threads of the process have used, if the system tells.
    fn cpu_time(&self) -> Option<Duration>;

    /// Sets what is said about the test if a signal cuts it short.
    fn report_progress(&self, progress: Box<dyn Fn() -> String + Send>);

    /// Lets a producer give up its records if it cannot deliver them after a signal.
    fn watch_backlog(&self, backlog: Backlog);
}

/// Ready once a test is to end early, with its result.
pub type Stop = Shared<BoxFuture<'static, ()>>;
