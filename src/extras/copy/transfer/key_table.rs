//! Tracks the keys that a filtered copy leaves in a compacted partition of the target.
//!
//! A filter on values or headers may select a key's value, and drop the record that replaces it. If that record is a
//! tombstone, it is copied anyway. Copying all tombstones would be simpler, but would disclose the keys that the
//! filters leave out. If it is a value, the target would keep an *outdated* one, which is a finding for the caller.

use std::collections::HashMap;

use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;
use kt_records::Received;

use super::shape::Shaper;
use super::source::FetchedBatches;
use crate::accounting::ranges::Ranges;
use crate::cluster::provenance::Origin;
use crate::compare::digests::KeyIds;
use crate::error::Result;
use crate::inventory::IsCompacted;
use crate::options::{Options, Start};

/// A topic that is not compacted may have no end of keys, so no more than these are kept if the policy is unknown.
const MAX_KEYS_OF_UNKNOWN_POLICY: usize = 900_000;

/// The value that the target has for a key.
#[derive(Clone, Copy, Debug)]
struct Value {
    place: Place,
    is_selected: bool,
}

/// Tells which records of the source are newer than a value.
#[derive(Clone, Copy, Debug)]
enum Place {
    SourceOffset(i64),
    /// For a value whose offset in the source is unknown.
    Timestamp(i64),
}

#[derive(Debug)]
pub(crate) struct KeyTable {
    /// By the hashes of their keys.
    values: HashMap<u64, Value>,
    /// For each key with an outdated value, the offset of the value that the filters drop.
    outdated: HashMap<u64, i64>,
    /// The first dropped record whose key the target may have, although the table lacks it.
    first_unchecked: Option<i64>,
    /// Whether the table has all keys of the target.
    is_complete: bool,
    is_compacted: IsCompacted,
    key_ids: KeyIds,
    /// The records before this offset are in the table.
    next_offset: i64,
}

/// What the filters would do to the target, apart from needing tombstones. The offsets are those of dropped records.
pub(crate) enum Finding {
    Outdated { keys: usize, first_offset: i64 },
    Unchecked { offset: i64 },
}

impl KeyTable {
    pub fn new(key_ids: KeyIds, is_compacted: IsCompacted) -> Self {
        Self {
            values: HashMap::new(),
            outdated: HashMap::new(),
            first_unchecked: None,
            is_complete: true,
            is_compacted,
            key_ids,
            next_offset: 0,
        }
    }

    pub fn mark_incomplete(&mut self) {
        self.is_complete = false;
    }

    pub fn is_policy_known(&self) -> bool {
        self.is_compacted != Truth::Unknown(())
    }

    /// Adds a record that the target had before this run.
    pub fn add_from_target(
        &mut self,
        options: &Options,
        partition: &TopicPartition,
        record: &Record<'_>,
        origin: Origin,
    ) {
        let key = self.key_ids.hash(record.key);
        if record.key.is_none() || record.value.is_none() {
            self.values.remove(&key);
            return;
        }

        // The filters cannot judge a record that the copy has changed.
        let is_changed = options.translates || !options.masks.is_empty();
        let is_selected = is_changed
            || kt_records::Record::of(partition, record, |record| {
                options.selection.evaluate(&record.received) == Truth::Yes
            });

        // A copy that starts later than the source's log may continue one whose ledger is missing.
        let may_be_copy = is_selected && !matches!(options.start, Start::First);
        let place = match origin {
            Origin::Copy(offset) => Place::SourceOffset(offset),
            Origin::EarlierCopy | Origin::EarlierTopic => Place::Timestamp(record.timestamp),
            Origin::Foreign if may_be_copy => Place::Timestamp(record.timestamp),
            // The records that the filters drop do not concern the target's own values.
            Origin::Foreign => Place::SourceOffset(i64::MAX),
        };
        self.insert(key, Value { place, is_selected });
    }

    /// Applies the source's next records, and adds the offsets of the dropped tombstones that the target needs to
    /// `needed`.
    pub fn advance(&mut self, shaper: &Shaper<'_>, fetched: &FetchedBatches, needed: &mut Ranges) -> Result {
        fetched.visit(|record| {
            let is_new = record.offset >= self.next_offset;
            if !is_new || record.key.is_none() || !shaper.times.contains(record.timestamp) {
                return;
            }

            let key = self.key_ids.hash(record.key);
            if shaper.is_in_target(fetched.partition.partition, record.offset) {
                self.outdated.remove(&key);
                return;
            }

            let is_needed = kt_records::Record::of(&fetched.partition, record, |parsed| {
                self.apply(shaper, key, &parsed.received, record.timestamp)
            });
            if is_needed {
                needed.insert(record.offset..record.offset + 1);
            }
        })?;

        self.next_offset = self.next_offset.max(fetched.offsets.end);
        Ok(())
    }

    pub fn outdated_keys(&self) -> usize {
        self.outdated.len()
    }

    /// Returns what has been found since the last call.
    pub fn take_findings(&mut self) -> Vec<Finding> {
        let mut findings = Vec::new();

        if let Some(offset) = self.first_unchecked.take() {
            findings.push(Finding::Unchecked { offset });
        }

        let outdated = std::mem::take(&mut self.outdated);
        if let Some(&first_offset) = outdated.values().min() {
            let keys = outdated.len();
            findings.push(Finding::Outdated { keys, first_offset });
        }
        findings
    }

    /// Returns whether the record is a tombstone that the filters drop, and that the target needs.
    fn apply(&mut self, shaper: &Shaper<'_>, key: u64, record: &Received<'_>, timestamp: i64) -> bool {
        let is_tombstone = record.value.is_none();

        match shaper.selection.evaluate(record) {
            Truth::Yes => {
                self.note_copied(key, record);
                return false;
            }
            // The shaper fails for this value, and says why.
            Truth::Unknown(_) if !is_tombstone => return false,
            Truth::No | Truth::Unknown(_) => {}
        }

        // In a topic that is not compacted, it is normal that only some values of a key are selected.
        if !is_tombstone && !self.is_policy_known() {
            return false;
        }

        let value = self.values.get(&key).copied();
        if (value.is_none() && self.is_complete) || shaper.selection.rejects_key(record) {
            return false;
        }
        let Some(value) = value else {
            self.first_unchecked.get_or_insert(record.offset);
            return false;
        };

        let is_newer = match value.place {
            Place::SourceOffset(offset) => record.offset > offset,
            Place::Timestamp(ms) => timestamp > ms,
        };
        if !is_newer {
            return false;
        }

        if is_tombstone {
            self.note_copied(key, record);
        } else if value.is_selected {
            self.outdated.insert(key, record.offset);
        }
        is_tombstone
    }

    fn note_copied(&mut self, key: u64, record: &Received<'_>) {
        self.outdated.remove(&key);

        if record.value.is_none() {
            self.values.remove(&key);
        } else {
            let value = Value {
                place: Place::SourceOffset(record.offset),
                is_selected: true,
            };
            self.insert(key, value);
        }
    }

    fn insert(&mut self, key: u64, value: Value) {
        let is_full = !self.is_policy_known() && self.values.len() >= MAX_KEYS_OF_UNKNOWN_POLICY;

        if is_full && !self.values.contains_key(&key) {
            self.is_complete = false;
        } else {
            self.values.insert(key, value);
        }
    }
}
