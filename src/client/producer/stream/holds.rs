//! Tracks which records must be held back because an earlier record has failed. A held record fails without being sent.
//!
//! The user sends the failed records again in a later run. If a key's newer value were written meanwhile, that run
//! would put the older value after it. So a failed delivery stops the record's whole partition. A record that is
//! refused for its content says nothing about the other records, and stops only its key.

use std::collections::HashMap;

use crate::error::ApiError;

/// If more keys are refused, all records are held back, so that memory stays bounded.
const MAX_KEYS: usize = 100_000;

/// The partitions and keys that are stopped, each with the line of its first failure. Only later lines are held back.
#[derive(Debug, Default)]
pub(super) struct Holds {
    partitions: HashMap<i32, u64>,
    keys: HashMap<Box<[u8]>, u64>,
    /// Set if every record after this line is held back.
    all: Option<u64>,
    /// Whether the number of partitions has changed, which moves the keys of a stopped partition to any other.
    pub have_keys_moved: bool,
}

impl Holds {
    pub fn is_empty(&self) -> bool {
        self.partitions.is_empty() && self.keys.is_empty() && self.all.is_none()
    }

    pub fn has_stopped(&self, partition: i32) -> bool {
        self.partitions.contains_key(&partition)
    }

    pub fn stop_partition(&mut self, partition: i32, line: u64) {
        self.partitions.entry(partition).or_insert(line);
    }

    pub fn stop_all(&mut self, line: u64) {
        self.all = Some(self.all.map_or(line, |first| first.min(line)));
    }

    /// Holds back the later records with this key. Returns false for a null key, because such records have no order to
    /// keep.
    pub fn stop_key(&mut self, key: Option<&[u8]>, line: u64) -> bool {
        let Some(key) = key else { return false };

        if let Some(first) = self.keys.get_mut(key) {
            *first = line.min(*first);
        } else if self.keys.len() < MAX_KEYS {
            self.keys.insert(key.into(), line);
        } else {
            self.stop_all(line);
        }
        true
    }

    /// Why a record is held back, if it is.
    pub fn reason(&self, partition: i32, key: Option<&[u8]>, line: u64) -> Option<ApiError> {
        let has_failed_earlier = |failed_line: Option<&u64>| failed_line.is_some_and(|failed_line| *failed_line < line);

        let cause = if has_failed_earlier(self.partitions.get(&partition)) {
            "an earlier record of the partition"
        } else if has_failed_earlier(key.and_then(|key| self.keys.get(key))) {
            "an earlier record with the same key"
        } else if key.is_some() && self.have_keys_moved && has_failed_earlier(self.partitions.values().min()) {
            // This key may have been in any of the stopped partitions, so the first of their failures counts.
            "the number of partitions has changed, and an earlier record"
        } else if has_failed_earlier(self.all.as_ref()) {
            "an earlier record"
        } else {
            return None;
        };

        Some(ApiError::kafka(format!(
            "held back to keep the order, because {cause} has failed"
        )))
    }
}
