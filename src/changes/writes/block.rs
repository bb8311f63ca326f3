//! The records that pass the gate together.

use std::ops::Range;

use kt_client::produce::KeyAndValue;
use kt_common::harm::Harm;
use kt_records::path::Part;

use super::placement::{KeyPartitioner, Placement};

/// What the smallest record takes in a batch, besides its key, value and headers.
const RECORD_OVERHEAD_BYTES: u64 = 7;

/// What the checks need to know of a record.
#[derive(Clone, Copy, Debug, Default)]
pub struct Outline<'a> {
    pub partition: Option<i32>,
    pub key: Option<&'a [u8]>,
    pub value: &'a [u8],
    pub header_bytes: usize,
    pub timestamp: Option<i64>,
}

impl Outline<'_> {
    /// About what the record takes in a batch.
    pub(super) fn bytes(&self) -> u64 {
        let key = self.key.unwrap_or_default();

        (key.len() + self.value.len() + self.header_bytes) as u64 + RECORD_OVERHEAD_BYTES
    }
}

/// Where a key and a value are in the bytes of their block.
pub type Places = [Option<Range<usize>>; 2];

/// What a record has besides its key and value.
#[derive(Debug, Default)]
pub struct Details {
    pub partition: Option<i32>,
    pub timestamp: Option<i64>,
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

#[derive(Debug, Default)]
pub struct Block {
    pub places: Vec<Places>,
    pub bytes: Vec<u8>,
    /// One for each record, or none if the writer's records have only keys and values.
    pub details: Vec<Details>,
    /// The partition that the user has chosen for all records.
    pub fixed_partition: Option<i32>,
    /// Whether the partitions are those of another topic.
    pub is_export: bool,
    /// The topic that an export names.
    pub source_topic: Option<String>,
    /// Whether the input ends here, because what follows is invalid.
    pub is_last: bool,
    /// What the writer has found while it made the records.
    pub harms: Vec<Harm>,
    /// Whether the writer has chosen the partitions for this very topic.
    has_own_partitions: bool,
    /// Whether the records have their final partitions, and the model of retention has seen them.
    pub(super) is_counted: bool,
    /// The offset at which the topic has the block's only record already.
    pub(super) repeated_offset: Option<i64>,
}

impl Block {
    pub fn push(&mut self, key: Option<&[u8]>, value: Option<&[u8]>, details: Details) {
        let places = [key, value].map(|data| {
            let start = self.bytes.len();
            self.bytes.extend_from_slice(data?);
            Some(start..self.bytes.len())
        });

        self.places.push(places);
        self.details.push(details);
    }

    /// Adds a record whose partition, if it has one, the writer has chosen for this very topic.
    pub fn push_placed(&mut self, record: Outline<'_>) {
        let details = Details {
            partition: record.partition,
            timestamp: record.timestamp,
            headers: Vec::new(),
        };
        let value = Some(record.value).filter(|value| !value.is_empty());

        self.has_own_partitions = true;
        self.push(record.key, value, details);
    }

    pub fn pairs(&self) -> Vec<KeyAndValue<'_>> {
        self.places
            .iter()
            .map(|[key, value]| (self.at(key), self.at(value)))
            .collect()
    }

    fn at(&self, place: &Option<Range<usize>>) -> Option<&[u8]> {
        place.clone().map(|place| &self.bytes[place])
    }

    fn is_placed(&self) -> bool {
        self.fixed_partition.is_some() || self.has_own_partitions
    }

    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// About the size of the keys and values.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.len() as u64
    }

    pub(super) fn has_timestamps(&self) -> bool {
        self.details.iter().any(|details| details.timestamp.is_some())
    }

    /// Whether records name partitions that the gate may have to change.
    pub(super) fn has_partitions(&self) -> bool {
        !self.is_placed() && self.details.iter().any(|details| details.partition.is_some())
    }

    pub(super) fn has_keys(&self) -> bool {
        self.places.iter().any(|[key, _]| key.is_some())
    }

    /// Whether a key, or a value, has no schema id. That follows a zero byte, or is in a header.
    pub(super) fn has_text(&self, part: Part) -> bool {
        self.first_text(part).is_some()
    }

    /// Whether the first such key or value looks like a JSON object.
    pub(super) fn has_json(&self, part: Part) -> bool {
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

    pub(super) fn add_to_placement(&self, placement: &mut Placement) {
        // Counted records may have been moved.
        if self.is_placed() || self.is_counted {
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

    /// Replaces the partitions that the records name.
    pub(super) fn place_by_keys(&mut self, partitioner: KeyPartitioner) {
        for ([key, _], details) in self.places.iter().zip(&mut self.details) {
            if let Some(partition) = details.partition {
                let key = key.clone().map(|place| &self.bytes[place]);
                details.partition = partitioner.place(partition, key);
            }
        }
    }

    pub(super) fn outlines(&self) -> impl Iterator<Item = Outline<'_>> + Send {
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
