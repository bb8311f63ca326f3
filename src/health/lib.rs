//! What is wrong with a cluster, and why.
//!
//! - [`status`], [`lag`], [`explain`] and [`broker_load`] gather evidence, and [`findings`] has pure rules over it.
//! - [`restart`] says whether nodes can be stopped, and [`diff`] compares two clusters.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod broker_load;
pub mod diff;
pub mod explain;
pub mod findings;
pub mod lag;
pub mod restart;
pub mod status;
