//! The operations of `kt` on a cluster, without a terminal or a command line. Commands parse their options, call this
//! package, and print the result.
//!
//! - [`topics`], [`configs`], [`groups`], [`acls`] and [`delete_records`] have the changes that users ask for, with their
//!   rules. Every front calls them, in the way that [`operations`] describes.
//! - [`plan`] changes a cluster, and [`journal`] records the changes for `kt undo`. [`reassign`] plans and runs
//!   partition reassignments, and [`apply`] compares a cluster with declarative files.
//! - [`harm`] stops a change or a write whose result kt knows to be wrong.
//! - [`records`] reads offset ranges or the last records of topics, and searches, decodes and filters them.
//! - [`status`], [`health`] and [`lag`] report the state of a cluster and of its consumer groups.
//!   [`connect_deadline`] waits for a cluster to respond.
//! - [`connect`] manages the workers of Kafka Connect.
//! - [`rows`] has the JSON output that commands and the web console share.
//! - [`storage`] has the compacted topics in which kt's services keep their state.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod acls;
pub mod apply;
pub mod broker_load;
pub mod command;
pub mod configs;
pub mod connect;
pub mod connect_deadline;
pub mod delete_records;
pub mod diff;
pub mod explain;
pub mod findings;
pub mod groups;
pub mod harm;
pub mod identity;
pub mod journal;
pub mod jq;
pub mod lag;
pub mod lag_policy;
pub mod liveness;
pub mod operations;
pub mod origin;
pub mod plan;
pub mod progress;
pub mod reassign;
pub mod records;
pub mod restart;
pub mod rows;
pub mod spelling;
pub mod spreadsheet;
pub mod stalls;
pub mod status;
pub mod storage;
#[cfg(feature = "schemas")]
pub mod subjects;
pub mod survey;
pub mod time;
pub mod topics;
pub mod visibility;
pub mod visible;
pub mod words;
pub mod writes;

/// A filter on names, such as those of topics or groups. It returns true for a name that matches.
pub type Names = Box<dyn Fn(&str) -> bool + Send + Sync>;
