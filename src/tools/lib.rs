//! The commands of the product: the nine tools, Kafka's other scripts, and the broker.
//!
//! A command under `kt` is a clap struct in [`commands`], and one of Kafka's scripts is a static in [`scripts`]. Both
//! build the same typed requests. [`PART`] lists them for the binary.
//!
//! This package is internal. Programs use `kt-cli`, which exports what releases have published of it.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod commands;
mod missing_extras;
mod part;
pub mod records;
mod released;
mod requests;
pub mod scripts;
pub mod shared;

pub use missing_extras::MISSING_EXTRAS;
pub use part::PART;
