//! The decoders that turn keys, values and headers into text, before records are filtered and printed.
//!
//! - `schemas` decodes Avro, Protobuf and JSON Schema. It gets schemas from a registry through `lookup`, or from the
//!   user's file through `given`. `labels` records in an export which format and schema were used.
//! - `primitive` has the formats without a schema: hex, Base64 and integers.
//! - `deserializers` applies the deserializer classes that Kafka's console consumer accepts, and `windowed` adds those
//!   of Kafka Streams.

mod deserializers;
#[cfg(feature = "schemas")]
mod given;
#[cfg(feature = "schemas")]
mod labels;
#[cfg(feature = "schemas")]
mod lookup;
mod primitive;
#[cfg(feature = "schemas")]
mod schemas;
pub mod windowed;

pub use deserializers::Deserializers;
pub use primitive::plausible_schema_id;
pub use primitive::{Primitive, PrimitiveError};
#[cfg(feature = "schemas")]
pub use {
    given::{Framing, Given},
    labels::{fingerprint, format_name},
    lookup::Missing,
    schemas::{SchemaDecoder, Settings, Side, Source, Texts},
};

/// The start of the warning about records that only seem to begin with a schema id.
pub const LOOK_ALIKES: &str = "showing records without decoding them, because they begin with id";
