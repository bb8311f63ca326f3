//! The command-line tools: one file or folder per script.
//!
//! A tool is a static [`Tool`]: its names, its option table and its run function. [`multicall::TOOLS`] lists them all;
//! dispatch, help, completions, man pages and `kt install-links` derive from that table.

pub mod acls;
pub mod broker_api_versions;
pub mod broker_ctl;
pub mod client_metrics;
pub mod cluster;
pub mod commands;
pub mod completions;
pub mod configs;
pub mod consumer_groups;
pub mod context;
pub mod delegation_tokens;
pub mod delete_records;
pub mod dev;
pub mod features;
pub mod generate;
pub mod get_offsets;
pub mod group_tools;
pub mod groups;
mod health;
pub mod install_links;
mod json_layouts;
pub mod jvm_scripts;
pub mod lag;
pub mod leader_election;
pub mod log_dirs;
pub mod metadata_quorum;
pub mod multicall;
pub mod native;
pub mod old_options;
pub mod overview;
pub mod ready;
pub mod reassign_partitions;
pub mod reference;
pub mod replica_verification;
pub mod run_class;
pub mod share_groups;
pub mod status;
pub mod streams_application_reset;
pub mod streams_groups;
pub mod topics;
pub mod transactions;
pub mod verifiable_consumer;
pub mod verifiable_events;
pub mod verifiable_producer;
pub mod verifiable_share_consumer;

pub use kt_cli_records::{
    console_consumer, console_producer, console_share_consumer, dump_log, perf_test, schema_console,
};
#[cfg(feature = "schemas")]
pub use {kt_cli_records::schema, kt_cli_server::schema_registry};

pub use kt_cli_server::{broker, container, metadata_shell, server_start, server_stop, storage, tour};

pub use kt_cli_base::{
    CliError, CliResult, Invocation, Opt, Parsed, Tool, Ui, argv, compat, connect, contexts_file, error, extensions,
    feature_levels, files, layout, patience, properties_file, protection, runtime, shutdown, spelling, system, table,
    terminal, tool, ui,
};
pub use multicall::main;
