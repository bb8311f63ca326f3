//! The letters that go to one partition in one batch.

use kt_client::admin::format_topic_id;
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, Compression, RecordBatchBuilder};
use kt_records::Record;
use uuid::Uuid;

use super::headers::{ATTEMPTS, Custom, SOURCE};
use super::ledger::{Entry, LetterId, Original};

/// As it goes back.
#[derive(Debug)]
pub struct Letter {
    pub id: LetterId,
    pub original: Option<Original>,
    attempt: u32,
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
    headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

/// The value of the header [`SOURCE`].
pub fn source_of(topic: &str, LetterId(partition, offset, _): LetterId) -> String {
    format!("{topic}/{partition}/{offset}")
}

impl Letter {
    pub fn new(record: &Record<'_>, attempt: u32, custom: &Custom) -> Self {
        let (r, id) = (&record.received, LetterId::of(&record.received));
        let kept = r.headers.iter().enumerate().filter(|(_, (name, _))| custom.keeps(name));
        let mut headers =
            Vec::from_iter(kept.map(|(index, (_, value))| (record.header_name(index).to_vec(), value.map(Vec::from))));
        headers.push((ATTEMPTS.into(), Some(attempt.to_string().into())));
        headers.push((SOURCE.into(), Some(source_of(r.topic, id).into())));
        Self {
            id,
            attempt,
            original: None,
            key: r.key.map(Vec::from),
            value: r.value.map(Vec::from),
            headers,
        }
    }

    pub fn size(&self) -> usize {
        let headers = self
            .headers
            .iter()
            .flat_map(|(name, value)| [Some(name), value.as_ref()]);
        headers
            .chain([self.key.as_ref(), self.value.as_ref()])
            .flatten()
            .map(Vec::len)
            .sum()
    }
}

#[derive(Debug)]
pub struct Parcel {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub letters: Vec<Letter>,
    pub compression: Compression,
}

impl Parcel {
    /// The records get the present time, or else retention might delete them at once.
    pub fn batch(&self) -> RecordBatchBuilder {
        let mut batch = RecordBatchBuilder::new(BatchOptions {
            compression: self.compression,
            ..BatchOptions::default()
        });
        let now = kt_java::lang::now_ms();

        for Letter {
            key, value, headers, ..
        } in &self.letters
        {
            batch.append_with_any_headers(
                now,
                key.as_deref(),
                value.as_deref(),
                headers.iter().map(|(name, value)| (&name[..], value.as_deref())),
            );
        }
        batch
    }

    pub fn entry(&self, end: i64) -> Entry {
        Entry {
            topic: self.partition.topic.to_string(),
            topic_id: format_topic_id(&self.topic_id),
            partition: self.partition.partition,
            offset: end,
            is_sent: false,
            originals: Some(self.letters.iter().filter_map(|letter| letter.original).collect()),
            letters: self.letters.iter().map(|letter| (letter.id, letter.attempt)).collect(),
        }
    }

    /// Returns false if no codec is left to try. gzip comes first, because every client can read it.
    pub fn compress_more(&mut self) -> bool {
        self.compression = match self.compression {
            Compression::None => Compression::Gzip,
            Compression::Gzip => Compression::Zstd,
            _ => return false,
        };
        true
    }

    /// Takes the later half of its letters.
    pub fn split(&mut self) -> Self {
        Self {
            partition: self.partition.clone(),
            compression: self.compression,
            topic_id: self.topic_id,
            letters: self.letters.split_off(self.letters.len() / 2),
        }
    }
}
