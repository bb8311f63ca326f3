//! The last record that one partition has for one key, in memory and in a temporary file.

use std::cmp::Ordering;
use std::io::{self, BufRead, Read, Write};

use kt_formats::TopicPartition;

use crate::{OwnedRecord, Received, Record, Timestamp};

/// The length that stands for null.
const NULL: u32 = u32::MAX;

/// Entries are ordered by topic, key, partition and offset.
#[derive(Debug)]
pub(super) struct Entry {
    /// The positions among the sorted topics, and among the sorted partitions of all topics.
    pub topic: u32,
    pub source: u32,
    pub key: Box<[u8]>,
    pub offset: i64,
    pub timestamp: Timestamp,
    /// The value, and then the name and the value of each header. Each comes after its length.
    pub fields: Vec<u8>,
}

/// Replaces `out` with the [`Entry::fields`] of a record.
pub(super) fn encode_fields(record: &Record<'_>, out: &mut Vec<u8>) {
    let received = &record.received;

    out.clear();
    out.reserve_exact(size_of::<u32>() + received.value.map_or(0, <[u8]>::len));
    put_field(out, received.value);

    for (index, (_, value)) in received.headers.iter().enumerate() {
        put_field(out, Some(record.header_name(index)));
        put_field(out, *value);
    }
}

fn put_field(out: &mut Vec<u8>, field: Option<&[u8]>) {
    let length = field.map_or(NULL, |bytes| bytes.len() as u32);

    out.extend_from_slice(&length.to_le_bytes());
    out.extend_from_slice(field.unwrap_or_default());
}

/// Returns `None` for null.
fn take_field<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = u32::from_le_bytes(read_array(rest).ok()?);
    if length == NULL {
        return None;
    }

    rest.split_off(..length as usize)
}

impl Entry {
    pub fn has_same_key(&self, other: &Self) -> bool {
        self.topic == other.topic && self.key == other.key
    }

    pub fn is_tombstone(&self) -> bool {
        self.fields.starts_with(&NULL.to_le_bytes())
    }

    /// As in Kafka's protocol, -1 stands for a record without a timestamp.
    pub fn timestamp_ms(&self) -> i64 {
        self.timestamp.ms().unwrap_or(-1)
    }

    pub fn to_record(&self, partition: &TopicPartition) -> OwnedRecord {
        let mut rest = &self.fields[..];
        let received = Received {
            topic: &partition.topic,
            partition: partition.partition,
            offset: self.offset,
            timestamp: self.timestamp,
            key: Some(&self.key),
            value: take_field(&mut rest),
            ..Received::default()
        };

        let mut headers = Vec::new();
        while let Some(name) = take_field(&mut rest) {
            headers.push((name, take_field(&mut rest)));
        }

        Record::with_headers(received, headers.iter().copied(), |record| OwnedRecord::new(&record))
    }

    pub fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let timestamp_type: u8 = match self.timestamp {
            Timestamp::None => 0,
            Timestamp::Create(_) => 1,
            Timestamp::LogAppend(_) => 2,
        };

        out.write_all(&self.topic.to_le_bytes())?;
        out.write_all(&self.source.to_le_bytes())?;
        out.write_all(&self.offset.to_le_bytes())?;
        out.write_all(&self.timestamp_ms().to_le_bytes())?;
        out.write_all(&[timestamp_type])?;

        for bytes in [&self.key[..], &self.fields] {
            out.write_all(&(bytes.len() as u32).to_le_bytes())?;
            out.write_all(bytes)?;
        }
        Ok(())
    }

    /// Returns `None` at the end of the file.
    pub fn read(file: &mut impl BufRead) -> io::Result<Option<Self>> {
        if file.fill_buf()?.is_empty() {
            return Ok(None);
        }

        let topic = u32::from_le_bytes(read_array(file)?);
        let source = u32::from_le_bytes(read_array(file)?);
        let offset = i64::from_le_bytes(read_array(file)?);
        let timestamp_ms = i64::from_le_bytes(read_array(file)?);
        let timestamp = match read_array(file)? {
            [1] => Timestamp::Create(timestamp_ms),
            [2] => Timestamp::LogAppend(timestamp_ms),
            [_] => Timestamp::None,
        };

        Ok(Some(Self {
            topic,
            source,
            offset,
            timestamp,
            key: read_bytes(file)?.into(),
            fields: read_bytes(file)?,
        }))
    }

    fn sort_key(&self) -> (u32, &[u8], u32, i64) {
        (self.topic, &self.key, self.source, self.offset)
    }
}

fn read_array<const N: usize>(file: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];

    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

fn read_bytes(file: &mut impl Read) -> io::Result<Vec<u8>> {
    let length = u32::from_le_bytes(read_array(file)?);
    let mut bytes = vec![0; length as usize];

    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> Ordering {
        self.sort_key().cmp(&other.sort_key())
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.sort_key() == other.sort_key()
    }
}

impl Eq for Entry {}
