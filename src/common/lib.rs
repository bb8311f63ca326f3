//! What the packages for records, changes, GitOps and health have in common.
//!
//! - [`harm`] stops a change or a write whose result kt knows to be wrong, and [`command`] builds the advice.
//! - [`survey`] reads a cluster's topics and groups. [`identity`], [`visibility`] and [`liveness`] tell whether it is the
//!   same cluster, what ACLs hide, and which nodes respond. [`connect_deadline`] waits for it.
//! - [`time`], [`words`] and [`spelling`] read and write what people say.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod command;
pub mod connect_deadline;
pub mod harm;
pub mod identity;
pub mod lag_policy;
pub mod liveness;
pub mod origin;
pub mod progress;
pub mod spelling;
pub mod spreadsheet;
pub mod stalls;
pub mod survey;
pub mod time;
pub mod visibility;
pub mod visible;
pub mod words;

/// A filter on names, such as those of topics or groups. It returns true for a name that matches.
pub type Names = Box<dyn Fn(&str) -> bool + Send + Sync>;
