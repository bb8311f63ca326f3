//! What a coordinator needs of the topic that stores its state.

use bytes::Bytes;
use futures_util::future::BoxFuture;

use crate::replica::{TxnMarker, TxnProducer};
use kt_formats::wire::ErrorCode;
use kt_java::hash::java_hash;

/// A record's key, and its value unless it is a tombstone.
pub type KeyValue = (Bytes, Option<Bytes>);

/// An entry in a partition of the topic.
#[derive(Debug, Clone, Copy)]
pub enum Entry<'a> {
    Record {
        offset: i64,
        /// The producer whose transaction the record belongs to, if any.
        producer_id: Option<i64>,
        key: &'a [u8],
        value: Option<&'a [u8]>,
    },
    /// A transaction marker.
    EndOfTransaction { producer_id: i64, committed: bool },
}

/// The callback of [`CoordinatorLog::load`].
pub type EntryCallback<'a> = dyn FnMut(Entry<'_>) + 'a;

/// A coordinator's interface to its topic.
pub trait CoordinatorLog: Send + Sync + 'static {
    /// Returns the number of partitions, or the configured number while the topic does not exist. At least 1.
    fn partition_count(&self) -> i32;

    /// Returns the partition's leader epoch if this node is the leader.
    fn leader_epoch(&self, partition: i32) -> Option<i32>;

    /// Checks whether the partition accepts records at present.
    fn check_writable(&self, partition: i32) -> Result<(), ErrorCode>;

    /// Appends the records as one batch, in a transaction if `producer` is set. Returns the last offset.
    fn append(
        &self,
        partition: i32,
        records: &[KeyValue],
        producer: Option<TxnProducer>,
        now_ms: i64,
    ) -> Result<i64, ErrorCode>;

    /// Appends a transaction marker and returns its offset.
    fn append_marker(&self, partition: i32, marker: &TxnMarker, now_ms: i64) -> Result<i64, ErrorCode>;

    /// Resolves once all in-sync replicas have the record at `offset`.
    fn committed(&self, partition: i32, offset: i64) -> BoxFuture<'static, Result<(), ErrorCode>>;

    /// Passes every entry of the partition to `each`, oldest first. Returns the offset after the last.
    fn load(&self, partition: i32, each: &mut EntryCallback<'_>) -> Result<i64, ErrorCode>;

    /// Advances the partition's log start offset to `offset`. Earlier records are deleted with their segments.
    fn delete_before(&self, partition: i32, offset: i64) -> Result<(), ErrorCode>;

    /// Tells the operator about a problem in the partition.
    fn report(&self, partition: i32, problem: &str);
}

/// Returns the partition of a coordinator's topic that stores `key`: Java's `Math.abs(key.hashCode()) % count`, with 0
/// as the absolute value of `Integer.MIN_VALUE`, as in Kafka.
pub fn partition_for(key: &str, count: i32) -> i32 {
    java_hash(key).checked_abs().unwrap_or(0) % count.max(1)
}
