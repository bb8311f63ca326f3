//! The records of Kafka's internal topics, as types and as JSON.
//!
//! [`record`] has a type and a field table for each record of Apache Kafka. [`keyed`] reads and writes them with
//! the type and version that precede a key and a value in `__consumer_offsets`, `__transaction_state` and
//! `__share_group_state`, [`metadata`] those of `__cluster_metadata`, and [`control`] those of control batches.
//!
//! [`decode`] turns bytes into the JSON of Kafka's generated `*JsonConverter` classes, driven by the field tables. Field
//! names are in camelCase and in Kafka's order, bytes are base64, a UUID is its 22 characters, and 64-bit integers are
//! numbers. Tagged fields with default values are omitted.

pub mod control;
mod decode;
pub mod java_utf8;
pub mod json;
pub mod keyed;
pub mod metadata;
pub mod remote_log;
#[cfg(test)]
mod tests;
mod uuid_text;

#[doc(hidden)]
pub use decode::outline;
pub use decode::{DecodeError, decode};
pub use keyed::KeyedError;
pub use kt_messages::schema::Schema;
pub use kt_messages::{RecordType, record};
pub use uuid_text::{parse_uuid, uuid_text};
