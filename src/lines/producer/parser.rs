//! Turns lines into records, as the options say.

use kt_changes::writes::Details;
use kt_formats::text::Block;
use kt_records::decode::plausible_schema_id;
use kt_records::path::Part;
use serde_json::Value;

use super::hints;
use super::key_field::KeyField;
use super::reader::{Headers, LineReader, Record};
pub(super) use super::records::Records;
use super::source::{Notes, Piece, Splitting};
use crate::exported;
use crate::format::Writer;
use crate::json_line::Object;
use crate::json_record::{self, JsonRecord};

/// What is the same for every record.
#[derive(Debug, Default)]
pub struct Fixed {
    pub key: Option<String>,
    pub key_field: Option<KeyField>,
    pub partition: Option<i32>,
    pub timestamp: Option<i64>,
    /// If there are any, the input does not count. The key gets a tombstone in each, or where the partitioner puts it.
    pub tombstone_partitions: Vec<Option<i32>>,
    /// Added to the record's own.
    pub headers: Headers,
    /// Whether a blank line, which has no key separator, is left out. In Kafka it is an error.
    pub forgives_blank_lines: bool,
}

impl Fixed {
    fn forgives(&self, line: &str) -> bool {
        self.forgives_blank_lines && line.trim().is_empty()
    }
}

#[derive(Debug)]
pub struct Parser {
    pub reader: LineReader,
    pub writer: Writer,
    pub fixed: Fixed,
    /// `--input-format jsonl`
    pub is_json: bool,
    pub ignores_partitions: bool,
    /// Whether a blank line that a schema refuses is left out.
    pub skips_blank_lines: bool,
    /// Whether an input that looks like another format is a harm.
    pub checks_format: bool,
    pub splitting: Splitting,
}

impl Parser {
    /// Whether the partitions that lines name are used.
    pub fn keeps_partitions(&self) -> bool {
        self.is_json && !self.ignores_partitions && self.fixed.partition.is_none() && self.fixed.key_field.is_none()
    }

    /// Whether records can have other timestamps than the current time.
    fn sets_timestamps(&self) -> bool {
        self.is_json || self.fixed.timestamp.is_some()
    }

    /// Returns `None` for a line without a record.
    fn read(&self, number: u64, line: &str) -> Result<Option<JsonRecord>, String> {
        let parsed = if self.is_json {
            json_record::parse_labelled(hints::without_array(line), |part, label| {
                self.writer.is_json(part, label)
            })?
        } else {
            match self.reader.read_at(number, line) {
                Err(_) if self.fixed.forgives(line) => None,
                record => Some(record?.into()),
            }
        };

        match parsed.map(|parsed| self.complete(parsed)).transpose() {
            // With a schema, the lines are JSON.
            Err(_) if self.skips_blank_lines && line.trim().is_empty() => Ok(None),
            record => record,
        }
    }

    fn complete(&self, mut parsed: JsonRecord) -> Result<JsonRecord, String> {
        let record = &mut parsed.record;
        let fixed = &self.fixed;
        record.partition = self.partition_for(record.partition);
        record.timestamp = fixed.timestamp.or(record.timestamp);

        if let Some(field) = &fixed.key_field {
            let value = record.value.as_deref().and_then(|value| str::from_utf8(value).ok());
            let key = field.key_of(value, self.writer.is_json(Part::Key, None))?;

            record.key = Some(key.into_owned().into_bytes());
            parsed.key_label = None;
        }
        if let Some(key) = &fixed.key {
            record.key = Some(key.clone().into_bytes());
            parsed.key_label = None;
        }
        let headers = fixed.headers.iter().cloned();
        parsed
            .headers
            .extend(headers.map(|(name, value)| (name.into_bytes(), value)));

        self.writer.write_whole(&mut parsed)?;
        Ok(parsed)
    }

    fn has_only_pairs(&self) -> bool {
        let has_headers = self.reader.has_headers() || !self.fixed.headers.is_empty() || self.writer.adds_headers();

        !self.sets_timestamps() && !has_headers
    }

    /// Whether parsing takes long enough to be worth other threads.
    pub(super) fn needs_threads(&self) -> bool {
        !self.is_plain() || matches!(self.splitting, Splitting::Csv(_))
    }

    /// Whether lines are only split.
    fn is_plain(&self) -> bool {
        self.has_only_pairs() && self.writer.is_passthrough() && self.fixed.key_field.is_none()
    }

    /// `first` is the number of the piece's first line.
    pub(super) fn parse_with_notes(&self, first: u64, mut piece: Piece, mut notes: Notes) -> Records {
        let mut wrong_row = None;
        if let (Some(rows), Piece::Lines(block)) = (notes.unread_rows.take(), &mut piece) {
            wrong_row = rows.read(block, &mut notes.line_numbers).err();
        }

        let mut records = self.parse_piece(first, piece).with_notes(first, notes);
        records.wrong = records.wrong.take().or(wrong_row);
        records.block.is_last = records.wrong.is_some();
        records
    }

    fn parse_piece(&self, first: u64, piece: Piece) -> Records {
        let mut harm = None;
        let mut is_export = false;
        let mut source_topic = None;

        if let Piece::Lines(block) = &piece {
            if self.checks_format && first == 1 {
                harm = hints::about_start(block, &self.splitting, self.writer.primitive(Part::Value));
            }
            if self.is_json {
                (is_export, source_topic) = self.notice_export(block);
            }
        }

        let mut records = match piece {
            Piece::Lines(block) => self.parse(first, block),
            Piece::Value(_) if !self.fixed.tombstone_partitions.is_empty() => self.tombstones(first),
            Piece::Value(value) => self.parse_value(first, value),
        };

        records.block.harms.extend(harm);
        records.block.is_export = is_export;
        records.block.source_topic = source_topic;
        records.block.fixed_partition = self.fixed.partition;
        records
    }

    /// Returns whether the lines were exported from a topic, and its name, which the writer learns too.
    fn notice_export(&self, block: &Block) -> (bool, Option<String>) {
        let mut items = block.lines().map(hints::without_array);
        let first = items.find(|item| !item.is_empty());
        let Some(object) = first.and_then(|item| Object::read(item).ok()) else {
            return (false, None);
        };

        let Ok(Some(Value::String(topic))) = object.get("topic") else {
            return (object.has("offset"), None);
        };
        self.writer.set_source_topic(topic.clone());

        (object.has("offset"), Some(topic))
    }

    fn parse_value(&self, number: u64, value: Vec<u8>) -> Records {
        let record = Record {
            value: Some(value),
            ..Record::default()
        };

        let mut records = Records::default();
        match self.complete(record.into()) {
            Ok(record) => {
                records.push(record);
                records.lines.push(number);
            }
            Err(why) => records.wrong = Some((number, why)),
        }
        records
    }

    fn tombstones(&self, first: u64) -> Records {
        let mut records = Records::default();

        for (number, partition) in (first..).zip(&self.fixed.tombstone_partitions) {
            match self.complete(Record::default().into()) {
                Ok(mut tombstone) => {
                    tombstone.record.partition = *partition;
                    records.push(tombstone);
                    records.lines.push(number);
                }
                Err(why) => records.wrong = Some((number, why)),
            }
        }
        records
    }

    fn parse(&self, first: u64, block: Block) -> Records {
        if self.is_plain() && self.fixed.key.is_none() {
            return self.split_in_place(first, block);
        }

        let mut records = Records::default();
        let has_only_pairs = self.has_only_pairs();
        records.block.bytes.reserve(block.text().len());
        records.block.places.reserve(block.lines().len());
        records.lines.reserve(block.lines().len());
        if !has_only_pairs {
            records.block.details.reserve(block.lines().len());
        }

        let has_coded_bytes = !self.is_json && [Part::Key, Part::Value].into_iter().any(|part| self.is_coded(part));
        if has_coded_bytes && self.sends_blank_lines() && block.lines().any(|line| line.trim().is_empty()) {
            self.writer.warn_once(hints::BLANK_LINE);
        }

        let keeps_exported = self.keeps_exported();
        for (number, line) in (first..).zip(block.lines()) {
            let added = if keeps_exported && self.add_exported(line, &mut records) {
                Ok(())
            } else if has_coded_bytes && self.has_unclear_null(number, line) {
                Err(hints::NULL.to_owned())
            } else if has_only_pairs {
                self.add_pair(number, line, &mut records)
            } else {
                self.add_record(number, line, &mut records)
            };
            if let Err(why) = added {
                records.wrong = Some((number, why));
                break;
            }

            // A blank line may have no record.
            records.lines.resize(records.block.places.len(), number);
        }
        records
    }

    /// Whether the key, value and headers of an exported record are sent as they are.
    fn keeps_exported(&self) -> bool {
        let fixed = &self.fixed;
        let replaces_parts = fixed.key.is_some() || fixed.key_field.is_some() || !fixed.headers.is_empty();

        self.is_json && !replaces_parts && self.writer.keeps_text()
    }

    /// Adds the usual line of an export without an allocation. Returns false for any other line.
    fn add_exported(&self, line: &str, records: &mut Records) -> bool {
        let start = records.block.bytes.len();
        let read = exported::append(line, &mut records.block.bytes);

        // The writer has to check a schema id.
        let has_id =
            |place: &std::ops::Range<usize>| plausible_schema_id(&records.block.bytes[place.clone()]).is_some();
        let Some(read) = read.filter(|read| !read.key.iter().chain(&read.value).any(has_id)) else {
            records.block.bytes.truncate(start);
            return false;
        };

        records.block.places.push([read.key, read.value]);
        records.block.details.push(Details {
            partition: self.partition_for(Some(read.partition)),
            timestamp: self.fixed.timestamp.or(Some(read.timestamp)),
            headers: read.headers,
        });
        true
    }

    fn partition_for(&self, named: Option<i32>) -> Option<i32> {
        if self.keeps_partitions() {
            named
        } else {
            self.fixed.partition
        }
    }

    fn add_record(&self, number: u64, line: &str, records: &mut Records) -> Result<(), String> {
        if let Some(record) = self.read(number, line)? {
            records.push(record);
        }
        Ok(())
    }

    /// Whether keys or values are bytes in hex or Base64.
    fn is_coded(&self, part: Part) -> bool {
        self.writer.primitive(part).is_some_and(|format| !format.is_number())
    }

    fn sends_blank_lines(&self) -> bool {
        let is_sent = self.reader.split(0, "").is_ok_and(|parts| parts.value.is_some());

        is_sent && self.is_coded(Part::Value)
    }

    /// Whether a line has the consumer's text for null where hex or Base64 is expected, and the user has not said what it is.
    fn has_unclear_null(&self, number: u64, line: &str) -> bool {
        let Ok(parts) = self.reader.split(number, line) else {
            return false;
        };
        let is_null = |part, text| text == Some("null") && self.is_coded(part);

        !self.reader.has_null_marker() && (is_null(Part::Key, parts.key) || is_null(Part::Value, parts.value))
    }

    fn split_in_place(&self, first: u64, block: Block) -> Records {
        let mut records = Records::default();
        records.block.places.reserve(block.lines().len());
        records.lines.reserve(block.lines().len());
        let place = |part: &str| {
            let start = part.as_ptr().addr() - block.text().as_ptr().addr();
            start..start + part.len()
        };
        for (number, line) in (first..).zip(block.lines()) {
            match self.reader.split(number, line) {
                Ok(parts) => {
                    records
                        .block
                        .places
                        .push([parts.key.map(place), parts.value.map(place)]);
                    records.lines.push(number);
                }
                Err(_) if self.fixed.forgives(line) => {}
                Err(why) => {
                    records.wrong = Some((number, why));
                    break;
                }
            }
        }
        records.block.bytes = block.into_text().into_bytes();
        records
    }

    fn add_pair(&self, number: u64, line: &str, records: &mut Records) -> Result<(), String> {
        let parts = match self.reader.split(number, line) {
            Err(_) if self.fixed.forgives(line) => return Ok(()),
            parts => parts?,
        };

        let from_field = match &self.fixed.key_field {
            Some(_) if line.trim().is_empty() => return Ok(()),
            Some(field) => Some(field.key_of(parts.value, self.writer.is_json(Part::Key, None))?),
            None => None,
        };

        let bytes = &mut records.block.bytes;
        let mut places = [None, None];
        let start = bytes.len();
        let sides = [
            (
                Part::Key,
                from_field.as_deref().or(self.fixed.key.as_deref()).or(parts.key),
            ),
            (Part::Value, parts.value),
        ];
        for ((part, text), place) in sides.into_iter().zip(&mut places) {
            let (Some(text), before) = (text, bytes.len()) else {
                continue;
            };
            if let Err(why) = self.writer.append(part, text, bytes) {
                bytes.truncate(start);
                return if self.skips_blank_lines && line.trim().is_empty() {
                    Ok(())
                } else {
                    Err(why)
                };
            }
            *place = Some(before..bytes.len());
        }
        records.block.places.push(places);
        Ok(())
    }
}
