//! `kt`'s own commands.

pub(crate) mod acls;
pub mod apply;
pub mod broker;
pub mod broker_ctl;
pub(crate) mod brokers;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod console_consumer;
pub(crate) mod console_producer;
pub mod consume;
pub(crate) mod consumer_groups;
pub mod container;
pub mod context;
pub(crate) mod delete_records;
pub mod dev;
pub(crate) mod dump_log;
pub mod export;
mod group_args;
pub(crate) mod groups;
pub mod install_links;
pub mod lag;
pub mod log;
pub(crate) mod perf_test;
pub mod produce;
pub(crate) mod quotas;
pub mod ready;
pub(crate) mod reassign_partitions;
mod record_args;
#[cfg(feature = "schemas")]
pub mod schema;
pub(crate) mod schema_console;
#[cfg(feature = "schemas")]
pub mod schema_registry;
pub mod status;
pub(crate) mod topics;
pub mod tour;
pub mod undo;
pub(crate) mod users;

pub use crate::released::plan_moves;
