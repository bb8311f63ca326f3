//! `kt`'s own commands, which clap parses.

pub mod apply;
pub mod batch;
pub mod broker;
pub mod broker_ctl;
pub mod connect;
pub mod consume;
pub mod container;
pub mod context;
pub mod copy;
pub mod dev;
pub mod export;
pub mod install_links;
pub mod lag;
pub mod log;
pub mod monitor;
pub mod plan_moves;
pub mod produce;
pub mod ready;
pub mod rest_proxy;
#[cfg(feature = "schemas")]
pub mod schema;
#[cfg(feature = "schemas")]
pub mod schema_registry;
pub mod status;
pub mod tour;
pub mod undo;
