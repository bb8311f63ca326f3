//! Changes of a cluster, without a terminal or a command line.
//!
//! - [`topics`], [`configs`], [`groups`], [`acls`], [`delete_records`] and [`reassign`] have the changes that users ask
//!   for, with their rules. Every front calls them, in the way that [`operations`] describes.
//! - [`plan`] makes a change, and [`journal`] records it for `kt undo`.
//! - [`writes`] is the gate that users' records pass on their way into a topic.
//! - [`rows`] has the JSON output that commands and the web console share.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod acls;
pub mod configs;
pub mod delete_records;
pub mod groups;
pub mod journal;
pub mod operations;
pub mod plan;
pub mod reassign;
pub mod rows;
pub mod topics;
pub mod writes;
