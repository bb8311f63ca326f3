//! The records of a block of lines, and what the checks of their topic need to know about them.

use std::ops::Range;

use kt_client::produce::KeyAndValue;
use kt_ops::harm::Harm;
use kt_ops::records::path::Part;
use kt_ops::writes::{KeyPartitioner, Outline, Placement};

use super::hints;
use super::source::Notes;
use crate::json_record::{ByteHeaders, JsonRecord};

/// Where a key and a value are in the bytes of their block.
pub(crate) type Places = [Option<Range<usize>>; 2];

/// What a record has besides its key and value.
#[derive(Debug, Default)]
pub(crate) struct Details {
    pub partition: Option<i32>,
    pub timestamp: Option<i64>,
    pub headers: ByteHeaders,
}

/// The records of some lines, up to the first line that is wrong.
#[derive(Debug, Default)]
pub struct Records {
    pub(super) places: Vec<Places>,
    pub(super) bytes: Vec<u8>,
    /// One for each record, or none if the records of the run have only keys and values.
    pub(super) details: Vec<Details>,
    /// The line number of each record.
    pub(super) lines: Vec<u64>,
    /// The number of that line, and why.
    pub(super) wrong: Option<(u64, String)>,
    /// The partition that the user has chosen for all records.
    pub(super) fixed_partition: Option<i32>,
    pub(super) is_export: bool,
    /// The topic that the first line names.
    pub(super) source_topic: Option<String>,
    /// Sentences for the user.
    pub warnings: Vec<String>,
    pub harms: Vec<Harm>,
    /// Whether the records have their final partitions, and the check of retention has seen them.
    pub is_counted: bool,
}

impl Records {
    pub(super) fn push(&mut self, JsonRecord { record, headers, .. }: JsonRecord) {
        let places = [record.key, record.value].map(|data| {
            let start = self.bytes.len();
            self.bytes.extend_from_slice(&data?);
            Some(start..self.bytes.len())
        });

        self.places.push(places);
        self.details.push(Details {
            partition: record.partition,
            timestamp: record.timestamp,
            headers,
        });
    }

    pub(super) fn pairs(&self) -> Vec<KeyAndValue<'_>> {
        self.places
            .iter()
            .map(|[key, value]| (self.at(key), self.at(value)))
            .collect()
    }

    fn at(&self, place: &Option<Range<usize>>) -> Option<&[u8]> {
        place.clone().map(|place| &self.bytes[place])
    }

    /// `first` is the number of the first record.
    pub(super) fn with_notes(mut self, first: u64, notes: Notes) -> Self {
        let wrong = self.wrong.as_mut().map(|(number, _)| number);

        if !notes.line_numbers.is_empty() {
            for number in self.lines.iter_mut().chain(wrong) {
                *number = notes.line_numbers[(*number - first) as usize];
            }
        }
        self.warnings.extend(notes.warnings);
        self.harms.extend(notes.header_doubt.map(hints::about_header));
        self
    }

    pub fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// Whether a wrong line follows, at which the run ends.
    pub fn is_last(&self) -> bool {
        self.wrong.is_some()
    }

    /// About the size of the keys and values.
    pub fn bytes(&self) -> u64 {
        self.bytes.len() as u64
    }

    pub fn has_timestamps(&self) -> bool {
        self.details.iter().any(|details| details.timestamp.is_some())
    }

    /// Whether lines name their partitions.
    pub fn has_partitions(&self) -> bool {
        self.fixed_partition.is_none() && self.details.iter().any(|details| details.partition.is_some())
    }

    pub fn has_keys(&self) -> bool {
        self.places.iter().any(|[key, _]| key.is_some())
    }

    /// Whether a key, or a value, has no schema id. That follows a zero byte, or is in a header.
    pub fn has_text(&self, part: Part) -> bool {
        self.first_text(part).is_some()
    }

    /// Whether the first such key or value looks like a JSON object.
    pub fn has_json(&self, part: Part) -> bool {
        self.first_text(part)
            .is_some_and(|text| text.trim_ascii_start().starts_with(b"{"))
    }

    fn first_text(&self, part: Part) -> Option<&[u8]> {
        let (index, id_header) = match part {
            Part::Key => (0, &b"__key_schema_id"[..]),
            Part::Value => (1, &b"__value_schema_id"[..]),
        };
        let is_text = |data: &&[u8]| data.first() != Some(&0);
        let mut all = self.places.iter().map(|places| self.at(&places[index]));

        // Lines that are only split are all alike.
        if self.details.is_empty() {
            return all.find_map(|data| data).filter(is_text);
        }

        let without_header = all
            .zip(&self.details)
            .filter(|(_, details)| details.headers.iter().all(|(name, _)| name != id_header));
        without_header.filter_map(|(data, _)| data).find(is_text)
    }

    pub fn add_to_placement(&self, placement: &mut Placement) {
        // The user has chosen a fixed partition for this very topic, and counted records may have been moved.
        if self.fixed_partition.is_some() || self.is_counted {
            return;
        }

        placement.is_export |= self.is_export;
        if placement.source_topic.is_none() {
            placement.source_topic.clone_from(&self.source_topic);
        }

        for ([key, _], details) in self.places.iter().zip(&self.details) {
            if let Some(partition) = details.partition {
                placement.add(partition, self.at(key));
            }
        }
    }

    /// Replaces the partitions that lines name.
    pub fn place_by_keys(&mut self, partitioner: KeyPartitioner) {
        for ([key, _], details) in self.places.iter().zip(&mut self.details) {
            if let Some(partition) = details.partition {
                let key = key.clone().map(|place| &self.bytes[place]);
                details.partition = partitioner.place(partition, key);
            }
        }
    }

    pub fn outlines(&self) -> impl Iterator<Item = Outline<'_>> + Send {
        self.places.iter().enumerate().map(|(index, [key, value])| {
            let mut outline = Outline {
                partition: self.fixed_partition,
                key: self.at(key),
                value: self.at(value).unwrap_or_default(),
                ..Outline::default()
            };

            if let Some(details) = self.details.get(index) {
                let sizes = details.headers.iter();
                let sizes = sizes.map(|(name, value)| name.len() + value.as_ref().map_or(0, Vec::len));

                outline.partition = details.partition;
                outline.timestamp = details.timestamp;
                outline.header_bytes = sizes.sum();
            }
            outline
        })
    }
}
