//! Selects records by offset, time and filters.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use kt_formats::record::legacy::LegacyRecord;
use kt_formats::record::{BatchHeader, Header, Record};
use kt_records::{Filter, Received};

use crate::decoder::Decoder;
use crate::{Error, Result};

/// Bounds and filters. A record must match all of them.
#[derive(Debug)]
pub struct Selection {
    pub offsets: Range<i64>,
    /// In milliseconds since 1970.
    pub times: Range<i64>,
    pub producer_id: Option<i64>,
    pub filters: Vec<Filter>,
    /// What reads keys and values before they are filtered and shown.
    pub schemas: Option<Box<dyn kt_records::Decoder>>,
    /// Set once a record or an index entry has been selected.
    pub has_match: AtomicBool,
}

impl Selection {
    /// What to tell the user at the end.
    pub fn warnings(&self) -> Vec<String> {
        let of_schemas = self.schemas.as_ref().and_then(|schemas| schemas.take_warning());
        of_schemas.into_iter().chain(Filter::notes(&self.filters)).collect()
    }

    /// Whether every record is selected, so none needs checking.
    pub fn is_everything(&self) -> bool {
        const ALL: Range<i64> = i64::MIN..i64::MAX;
        self.offsets == ALL && self.times == ALL && self.producer_id.is_none() && self.filters.is_empty()
    }

    /// Whether the header alone rules out every record of the batch.
    pub(super) fn excludes_batch(&self, header: &BatchHeader) -> bool {
        // The first timestamp is usually, but not always, the smallest in the batch, so it cannot rule anything out.
        header.last_offset() < self.offsets.start
            || header.base_offset >= self.offsets.end
            || header.max_timestamp < self.times.start
            || self.producer_id.is_some_and(|id| id != header.producer_id)
    }

    /// # Errors
    /// A filter gave up.
    pub(super) fn includes_record(&self, batch: &BatchHeader, record: &Record<'_>, decoder: Decoder) -> Result<bool> {
        // Filters are about the records of applications. A commit marker has only bytes that they cannot read.
        if batch.is_control() && !self.filters.is_empty() {
            return Ok(false);
        }

        self.includes(record.offset, record.timestamp, decoder, || received(record))
    }

    fn includes<'a>(
        &self,
        offset: i64,
        timestamp: i64,
        decoder: Decoder,
        record: impl FnOnce() -> Received<'a>,
    ) -> Result<bool> {
        if self.is_everything() {
            return Ok(true);
        }

        let is_included = self.in_bounds(offset, timestamp)
            && (self.filters.is_empty() || self.matches(&record(), decoder).map_err(Error::Failed)?);
        Ok(self.note_match(is_included))
    }

    /// Returns its argument.
    fn note_match(&self, is_match: bool) -> bool {
        if is_match {
            self.has_match.store(true, Ordering::Relaxed);
        }
        is_match
    }

    /// Whether conditions were given, and nothing has met them.
    pub fn has_found_nothing(&self) -> bool {
        !self.is_everything() && !self.has_match.load(Ordering::Relaxed)
    }

    /// A record that cannot be decoded matches, so that printing it reports the error.
    fn matches(&self, record: &Received<'_>, decoder: Decoder) -> Result<bool, String> {
        let decoder: &dyn kt_records::Decoder = match &self.schemas {
            _ if decoder.changes_text() => &decoder,
            Some(schemas) => &**schemas,
            None => return Filter::test_all(&self.filters, record),
        };

        let mut matches = Ok(true);
        let _ = decoder.decode(record, &mut |decoded| {
            matches = Filter::test_all(&self.filters, decoded)
        });
        matches
    }

    /// Like [`Selection::includes_record`], for records of magic 0 and 1, which have neither headers nor a producer id.
    pub(super) fn includes_legacy_record(&self, record: &LegacyRecord<'_>, decoder: Decoder) -> Result<bool> {
        if self.producer_id.is_some() {
            return Ok(false);
        }

        self.includes(record.offset, record.timestamp, decoder, || Received {
            offset: record.offset,
            key: record.key().unwrap_or_default(),
            value: record.value().unwrap_or_default(),
            ..Received::default()
        })
    }

    /// Whether to show an index entry. Filters do not apply: an entry has no key, value or headers.
    pub(super) fn includes_index_entry(&self, offset: i64, timestamp: Option<i64>) -> bool {
        self.note_match(self.in_bounds(offset, timestamp.unwrap_or(self.times.start)))
    }

    fn in_bounds(&self, offset: i64, timestamp: i64) -> bool {
        self.offsets.contains(&offset) && self.times.contains(&timestamp)
    }
}

/// A record as filters see it.
pub(super) fn received<'a>(record: &Record<'a>) -> Received<'a> {
    let header = |h: Header<'a>| (std::str::from_utf8(h.key).unwrap_or_default(), h.value);
    Received {
        offset: record.offset,
        key: record.key,
        value: record.value,
        headers: record.headers.map(header).collect(),
        ..Received::default()
    }
}
