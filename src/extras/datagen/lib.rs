//! Makes up records that fit a schema or resemble a sample.
//!
//! `compile` turns a schema's blueprint and the user's [`Setting`]s into a tree of `maker`s, which write JSON. A
//! [`Generator`] adds keys and times, and encodes.
//!
//! This package is an internal of `kt`, and may change with any release.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod compile;
pub mod demo;
mod generator;
mod keys;
mod maker;
mod meaning;
mod numbers;
mod part;
mod sample;
mod setting;
#[cfg(test)]
mod tests;
mod texts;
mod time_format;
mod write;

pub use generator::{Clock, Generator, Made, Options};
pub use part::Model;
pub use setting::{Header, KeyField, Rule, Setting};
pub use write::{Pace, write};

/// The same on all platforms.
type Random = rand::rngs::Xoshiro256PlusPlus;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot generate {field}: {why}")]
    Unsatisfiable { field: String, why: String },
    #[error("--set {setting}: {why}")]
    Setting { setting: String, why: String },
    #[error("{0}")]
    Invalid(String),
    #[error(transparent)]
    Write(#[from] kt_client::producer::Error),
    #[error("{}", .0.full_text())]
    Kafka(#[from] kt_client::ApiError),
    #[error(transparent)]
    Registry(#[from] kt_schemas::client::ClientError),
}

type Result<T = (), E = Error> = std::result::Result<T, E>;

fn invalid(why: impl ToString) -> Error {
    Error::Invalid(why.to_string())
}
