//! What a coordinator keeps for one partition of its topic (Kafka: `CoordinatorShard`).

use super::log::{Entry, KeyValue};
use crate::replica::TxnProducer;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::protocol::MessageError;

/// An entry of the log that cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Malformed;

/// The state in one partition of a coordinator's topic.
pub trait CoordinatorShard: Send + 'static {
    type Record;

    /// Applies an entry of the log.
    ///
    /// # Errors
    /// The entry is malformed, and has no effect.
    fn replay(&mut self, entry: Entry<'_>) -> Result<(), Malformed>;

    /// Continues what the previous coordinator left unfinished. Called once all entries are replayed.
    fn on_loaded(&mut self) -> Writes<Self::Record> {
        Writes::default()
    }

    /// Encodes a record for the log.
    ///
    /// # Errors
    /// A string is too long for its field.
    fn encode(record: &Self::Record) -> Result<KeyValue, MessageError>;

    /// Learns the offset of a record that it wrote.
    fn on_written(&mut self, _record: &Self::Record, _offset: i64) {}

    /// Tells whoever waits for this shard that it is gone.
    fn discard(self, _error: ErrorCode)
    where
        Self: Sized,
    {
    }
}

/// What a turn writes to the log.
#[derive(Debug)]
pub struct Writes<R> {
    pub records: Vec<R>,
    /// The producer whose transaction the records belong to, if any.
    pub producer: Option<TxnProducer>,
}

impl<R> Default for Writes<R> {
    fn default() -> Self {
        Self::from(Vec::new())
    }
}

impl<R> From<Vec<R>> for Writes<R> {
    fn from(records: Vec<R>) -> Self {
        Self {
            records,
            producer: None,
        }
    }
}
