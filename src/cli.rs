//! The command line. [`main`] runs it.
//!
//! The modules are at the paths that releases have had. They keep working, but new programs should run the binary.

pub use kt_cli::{CliError, CliResult, Invocation, Opt, Parsed, Tool, Ui, main};

pub use crate::old_names::cli::ui::Manner;
pub use crate::old_names::cli::{
    argv, connect, context, multicall, perf_test, reassign_partitions, ui, verifiable_events,
};
pub use kt_cli::args::{extensions, spelling};
pub use kt_cli::commands::{broker, broker_ctl, container, dev, install_links, ready, status, tour};
#[cfg(feature = "schemas")]
pub use kt_cli::commands::{schema, schema_registry};
pub use kt_cli::connect::{contexts_file, patience, properties_file, protection};
pub use kt_cli::dispatch::{completions, generate, lookup as commands, native, old_options, overview, reference, tool};
pub use kt_cli::process::{files, runtime, shutdown, system};
pub use kt_cli::scripts::{
    acls, broker_api_versions, client_metrics, cluster, configs, console_consumer, console_producer,
    console_share_consumer, consumer_groups, delegation_tokens, delete_records, dump_log, features, get_offsets,
    groups, jvm_scripts, leader_election, log_dirs, metadata_quorum, metadata_shell, replica_verification, run_class,
    schema_console, server_start, server_stop, share_groups, storage, streams_application_reset, streams_groups,
    topics, transactions, verifiable_consumer, verifiable_producer, verifiable_share_consumer,
};
pub use kt_cli::shared::{feature_levels, group_tools};
pub use kt_cli::ui::{error, layout, table, terminal};
pub use kt_ops::lag;

pub mod compat {
    pub use kt_cli::args::{argparse, common, help, key_values, opts, time};
    pub use kt_cli::records::windowed;
    pub use kt_cli::shared::json_value;
    pub use kt_cli::ui::tabbed;
    pub use kt_java::{date_format, jackson, lang as java, pattern as java_pattern, re2};

    pub use crate::old_names::cli::{deserialize, java_hash, java_regex};
}
