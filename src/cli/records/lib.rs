//! The tools that read and write records: the console clients, the performance tests, `dump-log` and `kt schema`.
//!
//! They are a package of their own so that they can be optimized, because they handle every record.

pub mod console_consumer;
pub mod console_producer;
pub mod console_share_consumer;
pub mod dump_log;
pub mod json_record;
pub mod perf_test;
pub mod record_format;
#[cfg(feature = "schemas")]
pub mod schema;
pub mod schema_console;

use kt_cli_base::{
    CliError, CliResult, Invocation, Opt, Parsed, Tool, Ui, compat, connect, error, extensions, options,
    properties_file, runs, shutdown, spelling, system, table, tool, ui,
};
