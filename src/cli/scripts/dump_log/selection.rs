//! `kt` extensions that select records: `--from-offset`, `--to-offset`, `--from-time`, `--to-time`, `--filter`.

use std::sync::Arc;

use chrono::Utc;

use super::options::opt;
use crate::args::time::parse_time;
use crate::records::record_format::Reader;
use crate::scripts::console_consumer::filter::{Filter, Filters};
use crate::scripts::console_consumer::formatter::Received;
use crate::{CliError, CliResult, Parsed};
use kt_formats::record::legacy::LegacyRecord;
use kt_formats::record::{BatchHeader, Header, Record};

/// Bounds and filters. A record must match all of them.
#[derive(Debug)]
pub(super) struct Selection {
    /// Inclusive start, exclusive end.
    offsets: (i64, i64),
    /// Inclusive start, exclusive end, in milliseconds since 1970.
    times: (i64, i64),
    filters: Filters,
    everything: bool,
}

impl Selection {
    pub(super) fn new(parsed: &Parsed, reader: Reader) -> CliResult<Self> {
        let now = Utc::now();
        let time = |name| -> CliResult<Option<i64>> {
            parsed
                .value(name)?
                .map(|text| parse_time(text, now).map_err(CliError::usage))
                .transpose()
        };
        let filters: Result<Vec<Filter>, String> = parsed.values(opt::FILTER).map(Filter::parse).collect();
        let names = [
            opt::FROM_OFFSET,
            opt::TO_OFFSET,
            opt::FROM_TIME,
            opt::TO_TIME,
            opt::FILTER,
        ];
        Ok(Selection {
            offsets: (
                parsed.parsed(opt::FROM_OFFSET)?.unwrap_or(i64::MIN),
                parsed.parsed(opt::TO_OFFSET)?.unwrap_or(i64::MAX),
            ),
            times: (
                time(opt::FROM_TIME)?.unwrap_or(i64::MIN),
                time(opt::TO_TIME)?.unwrap_or(i64::MAX),
            ),
            filters: Filters {
                reader: Arc::new(reader),
                all: filters.map_err(CliError::usage)?,
            },
            everything: !names.iter().any(|name| parsed.has(name)),
        })
    }

    pub(super) fn unseen_fields(&self) -> impl Iterator<Item = String> {
        Filter::unseen_fields(&self.filters.all)
    }

    /// Whether every record is selected, so none needs checking.
    pub(super) fn is_everything(&self) -> bool {
        self.everything
    }

    /// Whether the header alone rules out every record of the batch.
    pub(super) fn excludes_batch(&self, header: &BatchHeader) -> bool {
        // The first timestamp is usually, but not always, the smallest in the batch, so it cannot rule anything out.
        header.last_offset() < self.offsets.0
            || header.base_offset >= self.offsets.1
            || header.max_timestamp < self.times.0
    }

    /// # Errors
    /// A filter gave up.
    pub(super) fn includes_record(&self, record: &Record<'_>) -> CliResult<bool> {
        self.includes(record.offset, record.timestamp, || received(record))
    }

    fn includes<'a>(&self, offset: i64, timestamp: i64, record: impl FnOnce() -> Received<'a>) -> CliResult<bool> {
        match self.everything || self.in_bounds(offset, timestamp) {
            true if !self.filters.all.is_empty() => self.filters.test(&record()).map_err(CliError::failed),
            is_included => Ok(is_included),
        }
    }

    /// What reads keys and values before they are shown.
    pub(super) fn reader(&self) -> &Reader {
        &self.filters.reader
    }

    /// Like [`Selection::includes_record`], for records of magic 0 and 1, which have no headers.
    pub(super) fn includes_legacy_record(&self, record: &LegacyRecord<'_>) -> CliResult<bool> {
        self.includes(record.offset, record.timestamp, || Received {
            offset: record.offset,
            key: record.key().unwrap_or_default(),
            value: record.value().unwrap_or_default(),
            ..Received::default()
        })
    }

    /// Whether to show an index entry. Filters do not apply: an entry has no key, value or headers.
    pub(super) fn includes_index_entry(&self, offset: i64, timestamp: Option<i64>) -> bool {
        self.in_bounds(offset, timestamp.unwrap_or(self.times.0))
    }

    fn in_bounds(&self, offset: i64, timestamp: i64) -> bool {
        (self.offsets.0..self.offsets.1).contains(&offset) && (self.times.0..self.times.1).contains(&timestamp)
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
