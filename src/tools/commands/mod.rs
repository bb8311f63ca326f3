//! `kt`'s own commands.

pub(crate) mod acls;
pub(crate) mod analyze;
pub mod apply;
pub(crate) mod backup;
pub mod broker;
pub mod broker_ctl;
pub(crate) mod brokers;
pub(crate) mod chaos;
pub(crate) mod cluster;
pub(crate) mod configs;
pub mod connect;
pub mod console;
pub(crate) mod console_consumer;
pub(crate) mod console_producer;
pub mod consume;
pub(crate) mod consumer_groups;
pub mod container;
pub mod context;
pub mod copy;
#[cfg(feature = "schemas")]
pub(crate) mod datagen;
pub(crate) mod dead_letters;
pub(crate) mod definition;
pub(crate) mod delete_records;
pub mod dev;
pub(crate) mod dump_log;
pub(crate) mod expect;
pub mod export;
mod group_args;
pub(crate) mod groups;
pub mod lag;
pub mod log;
pub mod monitor;
pub(crate) mod perf_test;
pub mod produce;
pub(crate) mod proxy;
pub(crate) mod quotas;
pub mod ready;
pub(crate) mod reassign_partitions;
pub mod rest_proxy;
#[cfg(feature = "schemas")]
pub mod schema;
pub(crate) mod schema_console;
#[cfg(feature = "schemas")]
pub mod schema_registry;
pub mod sql;
pub mod status;
pub(crate) mod topics;
pub mod tour;
pub mod undo;
pub(crate) mod users;

pub use crate::released::dispatch::{batch, install_links};
pub use crate::released::plan_moves;
