//! Reads the files of a log directory offline, for `kafka-dump-log.sh` and for tests.
//!
//! Files are never written or repaired, and the sizes they claim are checked against their contents. Error texts are
//! those of Kafka's `FileRecords`, `FileLogInputStream`, `OffsetIndex`, `TimeIndex` and `ProducerStateManager`.

mod error;
mod index;
mod log_file;
mod snapshot;

pub use error::InspectError;
pub use index::{IndexEntry, OffsetIndexFile, TimeIndexEntry, TimeIndexFile, TxnIndexEntry, read_txn_index};
pub use log_file::{BatchCursor, BatchHead, Chunk, FileBatch, Format, LogFile};
pub use snapshot::{ProducerEntry, read_producer_snapshot};

/// Reads a file of any size, but only so much of a device or a pipe, which may never end.
fn read_whole(path: &std::path::Path) -> std::io::Result<Vec<u8>> {
    let limit = if path.is_file() {
        i32::MAX as usize
    } else {
        crate::text::MAX_FILE_BYTES
    };
    crate::text::read_bytes(path, limit)
}

#[cfg(test)]
mod fuzz;
