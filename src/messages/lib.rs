//! Every request, response and record of Apache Kafka, in all its versions.
//!
//! `api` and `record` are generated: `generator` reads the message definitions in Kafka's jars and writes calls of the
//! macros in `define`. Each message becomes a struct with public fields, defaults and `with_` methods, which can be
//! encoded ([`Encodable`]) and decoded ([`Decodable`]) in every version, and has a field table ([`Message::SCHEMA`]).
//!
//! Kafka's releases add fields and APIs. So build a message from its default, and end a pattern with `..` or `_`. A field
//! keeps its name and type, also if Kafka renames it.
//!
//! Malformed bytes never cause a panic, and a message never makes the decoder reserve more memory than it has bytes.
#![warn(unused_crate_dependencies)]

#[macro_use]
mod define;
#[macro_use]
mod api_key;
#[macro_use]
mod record_type;

mod alike;
pub mod api;
mod error;
pub mod java_utf8;
mod message;
mod names;
mod reader;
pub mod record;
pub mod schema;
#[cfg(test)]
mod tests;
mod text;
mod value;
mod writer;

pub use api::ApiKey;
pub use error::MessageError;
pub use message::{Decodable, Encodable, HeaderVersion, Message, Request};
pub use names::{BrokerId, GroupId, ProducerId, TopicName, TransactionalId};
pub use reader::Reader;
pub use record_type::RecordType;
pub use schema::VersionRange;
pub use text::StrBytes;
pub use value::Value;
pub use writer::Writer;

/// What the generated modules use.
mod prelude {
    pub use bytes::Bytes;
    pub use uuid::Uuid;

    pub(crate) use crate::define;
    pub use crate::schema::{DefaultValue, Field, Kind, Schema};
    pub use crate::value::{Nullable, Number};
    pub use crate::{
        BrokerId, GroupId, Message, ProducerId, Reader, StrBytes, TopicName, TransactionalId, Value, VersionRange,
        Writer,
    };
}
