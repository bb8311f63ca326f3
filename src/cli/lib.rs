//! The command line of `kt`: it parses, calls `kt-ops` or a client, and prints.
//!
//! A command under `kt` is a clap struct in [`commands`], and one of Kafka's scripts is a static [`Tool`] in [`scripts`].
//! Both build the same typed requests. [`dispatch`] finds the one that a command line means, and derives help,
//! completions and man pages from their definitions. ARCHITECTURE.md follows a line through these layers.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod args;
pub mod cluster;
pub mod commands;
mod dialect;
pub mod dispatch;
pub mod process;
pub mod records;
mod released;
pub mod scripts;
mod server;
pub mod shared;
mod tools;
pub mod ui;

pub use args::opts::{Opt, Parsed};
pub use args::tool::Tool;
pub use cluster as connect;
use dialect::Dialect;
pub use dispatch::multicall::main;
pub use released::rules::Rules;
pub use ui::error::{CliError, CliResult};
pub use ui::{Invocation, Ui};

/// The commit of the build. The binary sets it, so that a new commit does not recompile this package.
#[doc(hidden)]
pub static COMMIT: std::sync::OnceLock<&str> = std::sync::OnceLock::new();
