//! A backup directory: `manifest.json`, and `TOPIC-PARTITION/OFFSET.log` with the offsets of the source.
//!
//! Only what the manifest lists counts. It is replaced once the segments are on disk, so a backup that was cut short is
//! valid up to its last manifest.

mod manifest;
mod read;
mod write;

pub(crate) use read::{Backup, Reader};
pub(crate) use write::{Prepared, Writer};
