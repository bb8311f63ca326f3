//! What `kt` can do with a cluster, without a terminal or a command line. Commands parse, call this, and print.
#![warn(unused_crate_dependencies)]

pub mod apply;
pub mod connect;
pub mod groups;
pub mod health;
pub mod journal;
pub mod jq;
pub mod lag;
pub mod patience;
pub mod plan;
pub mod reassign;
pub mod records;
mod released;
pub mod rows;
pub mod status;
pub mod storage;
#[cfg(feature = "schemas")]
pub mod subjects;
pub mod time;
pub mod topics;
pub mod words;

/// Says whether a name is meant.
pub type Names = Box<dyn Fn(&str) -> bool + Send + Sync>;
