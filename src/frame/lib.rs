//! What every command of `kt` stands in: the terminal, the session, the parsers, help, and the start of a server.
//!
//! A command under `kt` is a [`definition::Command`], and one of Kafka's scripts is a [`Tool`]. This package has next to
//! none of them. A binary is composed of [`parts`] that have them, and [`dispatch`] finds the one that a command line means.
//!
//! This package is internal.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod args;
pub mod cluster;
pub mod definition;
mod dialect;
pub mod dispatch;
pub mod parts;
pub mod process;
pub mod records;
pub mod server;
pub mod ui;

pub use args::opts::{Opt, Parsed};
pub use args::tool::Tool;
pub use dialect::Dialect;
pub use ui::error::{CliError, CliResult};
pub use ui::{Invocation, Ui};

/// The commit of the build. The binary sets it, so that a new commit does not recompile this package.
pub static COMMIT: std::sync::OnceLock<&str> = std::sync::OnceLock::new();
