//! Java's behaviour that shows in Kafka's tools and brokers: properties, `ConfigDef`, regular expressions, hash order,
//! the formats of numbers and dates, and JSON as Jackson reads it.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod config_def;
pub mod config_keys;
pub mod date_format;
pub mod deserialize;
pub mod duration;
pub mod hash;
pub mod jackson;
pub mod json;
pub mod lang;
pub mod number;
pub mod output;
pub mod pattern;
pub mod perf_clients;
pub mod properties;
pub mod random;
pub mod re2;
pub mod regex;
mod release;

pub use release::{CONNECT_COMMIT, CONNECT_VERSION, KAFKA_COMMIT, KAFKA_VERSION};
