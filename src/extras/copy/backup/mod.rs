//! Writes and reads backups. A backup is a directory or a bucket with a `manifest.json`, and with files of record
//! batches that keep the offsets of the source.
//!
//! Only the files that the manifest lists belong to the backup, so only replacing the manifest changes it. A run first
//! stores its files, and then replaces the manifest, on the condition that no other writer has done so. An interrupted
//! backup is therefore valid up to its last manifest. A run never changes the files of an earlier run.
//!
//! Read the modules in this order:
//!
//! 1. `manifest` and `segment` define the format, and `packing` compresses and encrypts the files.
//! 2. `store` hides the difference between a directory and a bucket.
//! 3. `prepare` checks a backup before a run, `replaced` makes room for a recreated topic, `claim` keeps other writers
//!    out, `unlisted` cleans up after interrupted runs, and `write` adds the records.
//! 4. `read` reads the records back, and `care` describes, checks and prunes a backup.

mod acls;
mod care;
mod claim;
mod manifest;
mod packing;
mod prepare;
mod read;
mod repair;
mod replaced;
mod segment;
mod store;
mod unlisted;
mod write;

pub use care::{Checked, PartitionSummary, Pruned, Pruning};
pub use packing::{Keys, Packing, Recipient};
pub use prepare::BackupOptions;
pub(crate) use prepare::Prepared;
pub(crate) use read::Reader;
pub use read::{Backup, Damage};
pub use store::Place;
pub(crate) use write::{FILE_MS, Writer};
