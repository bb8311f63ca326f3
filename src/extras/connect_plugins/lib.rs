//! The part of Kafka Connect that needs no cluster: the data model, converters, transforms and predicates.
//!
//! [`catalog`] finds a plugin by the name of its Java class and builds it. Results and errors are those of Kafka 4.3.1.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod catalog;
pub mod config;
mod converters;
mod data;
mod date;
mod error;
mod memo;
#[cfg(feature = "schemas")]
mod registry;
#[cfg(test)]
mod tests;
mod transforms;

use std::fmt::Debug;

use bytes::Bytes;

pub use config::{Config, ConfigDef, Props};
pub use data::{Data, Decimal, Field, Header, Kind, Logical, Map, Record, Schema, SchemaRef, Struct, Value};
pub use error::{Error, Result, class};

/// The stack that a thread needs to convert the deepest values, JSON of 1,000 levels, in any build.
pub const STACK_SIZE: usize = 8 << 20;

/// Turns keys or values into bytes and back. One with a schema registry may block while it asks.
pub trait Converter: Debug + Send {
    /// Kafka's `fromConnectData`. `None` is a null key or value.
    fn encode(&mut self, topic: &str, data: &Data) -> Result<Option<Bytes>>;

    /// Kafka's `toConnectData`.
    fn decode(&mut self, topic: &str, bytes: Option<&Bytes>) -> Result<Data>;
}

/// Changes or drops a record.
pub trait Transform: Debug + Send {
    /// `None` drops the record. No error of a transform is retriable.
    fn apply(&mut self, record: Record) -> Result<Option<Record>>;
}

/// Decides whether a transform applies to a record.
pub trait Predicate: Debug + Send {
    fn test(&mut self, record: &Record) -> Result<bool>;
}
