//! The record batch format: headers, records, codecs and validation (Kafka: `org.apache.kafka.common.record`).
//!
//! All input is untrusted. Readers never panic, and never trust a claimed length when allocating memory.

pub mod batch;
pub mod builder;
pub mod codec;
pub mod control;
mod error;
mod gzip;
pub mod legacy;
mod limit;
pub mod reader;
pub mod validate;
pub mod varint;
mod xerial;
mod zstd_stream;

pub use batch::{Batch, BatchHeader, Batches, TimestampType};
pub use builder::{BatchOptions, RecordBatchBuilder};
pub use codec::Compression;
pub use error::RecordError;
pub use limit::MAX_DECOMPRESSED_BYTES;
pub use reader::{Header, Headers, Record, RecordMeta, RecordReader};

/// Producer id of a batch without one (Kafka: `RecordBatch.NO_PRODUCER_ID`).
pub const NO_PRODUCER_ID: i64 = -1;
/// Producer epoch of a batch without one.
pub const NO_PRODUCER_EPOCH: i16 = -1;
/// Sequence number of a batch without one.
pub const NO_SEQUENCE: i32 = -1;
/// Timestamp of a record without one.
pub const NO_TIMESTAMP: i64 = -1;
/// Leader epoch of a batch for which it is unknown.
pub const NO_PARTITION_LEADER_EPOCH: i32 = -1;
