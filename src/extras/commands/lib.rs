//! The commands, scripts and broker services of the extras. [`PART`] lists them for the binary.
//!
//! This package is internal.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod analyze;
mod backup;
mod chaos;
pub mod connect;
pub mod console;
pub mod copy;
mod copy_metrics;
#[cfg(feature = "schemas")]
mod datagen;
mod dead_letters;
mod errors;
mod expect;
pub mod monitor;
mod part;
mod pass;
mod proxy;
pub mod rest_proxy;
pub mod scripts;
mod services;
pub mod sql;

pub use part::PART;
