//! Marks the records that no `read_committed` consumer gets, so that an import can skip them, and a table can label them.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kt_formats::record::BatchHeader;

use crate::salvage::Salvage;
use crate::{Error, Result};

/// The marks of one record.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Marks {
    pub is_uncommitted: bool,
    pub is_deleted: bool,
}

/// Finds the marks for the records of one segment.
#[derive(Debug)]
pub(crate) struct Marker {
    segment: PathBuf,
    log_start_offset: i64,
    /// It takes a second pass over the segment, so it is read only when a record of a transaction is printed.
    salvage: OnceLock<Result<Salvage, String>>,
    has_marked_deleted: AtomicBool,
}

impl Marker {
    pub fn new(segment: &Path, log_start_offset: Option<i64>) -> Self {
        Self {
            segment: segment.to_owned(),
            log_start_offset: log_start_offset.unwrap_or(i64::MIN),
            salvage: OnceLock::new(),
            has_marked_deleted: AtomicBool::new(false),
        }
    }

    pub fn marks(&self, batch: &BatchHeader, offset: i64) -> Result<Marks> {
        Ok(Marks {
            is_uncommitted: batch.is_transactional() && !batch.is_control() && self.salvage()?.hides(batch),
            is_deleted: self.is_deleted(offset),
        })
    }

    pub fn is_deleted(&self, offset: i64) -> bool {
        let is_deleted = offset < self.log_start_offset;

        if is_deleted {
            self.has_marked_deleted.store(true, Relaxed);
        }
        is_deleted
    }

    fn salvage(&self) -> Result<&Salvage> {
        let read = || Salvage::read_with(&self.segment, None).map_err(|e| e.to_string());

        self.salvage.get_or_init(read).as_ref().map_err(Error::failed)
    }

    /// Names the marked records that a user may want to import nevertheless.
    pub fn notes(&self) -> Vec<String> {
        let file = self.segment.display();
        let mut notes = Vec::new();

        if self.has_marked_deleted.load(Relaxed) {
            notes.push(format!(
                "{file}: an import skips the records below offset {}, which have been deleted. --salvage --deleted \
                 recovers them.",
                self.log_start_offset
            ));
        }

        if let Some(Ok(salvage)) = self.salvage.get()
            && salvage.left_out().unfinished + salvage.left_out().undecided > 0
        {
            notes.push(format!(
                "{file}: an import skips the records of transactions whose end is not in this directory. --salvage \
                 --uncommitted recovers them."
            ));
        }
        notes
    }
}
