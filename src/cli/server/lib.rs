//! The tools that run brokers, or read what brokers keep.

pub mod broker;
pub mod container;
pub mod metadata_shell;
#[cfg(feature = "schemas")]
pub mod schema_registry;
pub mod server_start;
pub mod server_stop;
pub mod storage;
pub mod tour;

use kt_cli_base::{
    CliError, CliResult, Invocation, Opt, Tool, Ui, argv, compat, connect, extensions, feature_levels, files, options,
    runs, runtime, system, table, tool, ui,
};
