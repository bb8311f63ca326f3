//! What `kt` can do with a cluster, without a terminal or a command line. Commands parse, call this, and print.
//!
//! - [`plan`] changes a cluster, [`journal`] notes that, [`reassign`] plans and makes moves, and [`apply`] compares a
//!   cluster with files.
//! - [`records`] reads ranges and the last records, searches, decodes and filters.
//! - [`status`], [`health`], [`lag`] and [`groups`] find out how a cluster is, and [`connect_deadline`] waits for one.
//! - [`connect`] manages the workers of Kafka Connect.
//! - [`rows`] has the JSON that commands and the console share, and [`storage`] the compacted topics of the services.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod apply;
#[doc(hidden)]
pub mod broker_load;
#[doc(hidden)]
pub mod configs;
pub mod connect;
pub mod connect_deadline;
#[doc(hidden)]
pub mod diff;
#[doc(hidden)]
pub mod explain;
#[doc(hidden)]
pub mod findings;
pub mod groups;
pub mod health;
#[doc(hidden)]
pub mod identity;
pub mod journal;
pub mod jq;
pub mod lag;
pub mod plan;
pub mod reassign;
pub mod records;
mod released;
#[doc(hidden)]
pub mod restart;
pub mod rows;
#[doc(hidden)]
pub mod spreadsheet;
pub mod status;
pub mod storage;
#[cfg(feature = "schemas")]
pub mod subjects;
pub mod time;
pub mod topics;
pub mod words;

/// The name that releases had for [`connect_deadline`].
pub use connect_deadline as patience;

/// Says whether a name is meant.
pub type Names = Box<dyn Fn(&str) -> bool + Send + Sync>;
