//! Turns the records that a group has given up on into batches of dead letters.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use kt_formats::record::{BatchOptions, Batches, RecordBatchBuilder};

use super::topic::Destination;
use crate::node::Node;
use crate::replica::Partition;
use crate::share::partition::{Cause, Failure};
use crate::share::runs::Run;

/// How much of the source is read at a time, and about how much of it is held decompressed.
const READ_BYTES: usize = 1 << 20;
/// The most that a record and its six headers take beside their contents.
const RECORD_OVERHEAD: usize = 50;

pub(super) struct LetterBatch {
    pub records: Bytes,
    pub last_source_offset: i64,
}

#[derive(Default)]
struct Content {
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
}

impl Content {
    fn size(&self) -> usize {
        self.key.iter().chain(&self.value).map(Vec::len).sum()
    }
}

pub(super) struct Letters<'a> {
    node: &'a Node,
    group_id: &'a str,
    source: &'a Partition,
    destination: &'a Destination,
    /// In the order of their offsets.
    waiting: VecDeque<(i64, Failure)>,
    /// Of the waiting records before `read_until`.
    contents: BTreeMap<i64, Content>,
    read_until: i64,
}

impl<'a> Letters<'a> {
    pub fn new(
        node: &'a Node,
        group_id: &'a str,
        source: &'a Partition,
        destination: &'a Destination,
        failed: &[Run<Failure>],
    ) -> Self {
        let waiting = failed
            .iter()
            .flat_map(|run| (run.first..=run.last).map(|offset| (offset, run.value)));
        Self {
            node,
            group_id,
            source,
            destination,
            waiting: waiting.collect(),
            contents: BTreeMap::new(),
            read_until: 0,
        }
    }

    /// As many letters as the topic takes at once.
    pub fn next_batch(&mut self) -> Option<LetterBatch> {
        let mut batch = RecordBatchBuilder::new(BatchOptions::default());
        let mut last_source_offset = None;
        while let Some(&(offset, failure)) = self.waiting.front() {
            let headers = self.headers(offset, failure);
            let header_bytes: usize = headers.iter().map(|(name, text)| name.len() + text.len()).sum();
            let mut content = self.take_content(offset);
            let size = batch.estimated_size() + RECORD_OVERHEAD + header_bytes + content.size();
            if size > self.destination.max_batch_bytes {
                if last_source_offset.is_some() {
                    self.contents.insert(offset, content);
                    break;
                }
                content = self.without_copy(offset, "it exceeds max.message.bytes of the dead-letter topic");
            }
            let headers = headers.each_ref().map(|(name, text)| (*name, Some(text.as_bytes())));
            batch.append_with_headers(
                self.node.now_ms(),
                content.key.as_deref(),
                content.value.as_deref(),
                &headers,
            );
            last_source_offset = Some(offset);
            self.waiting.pop_front();
        }
        Some(LetterBatch {
            last_source_offset: last_source_offset?,
            records: batch.build(),
        })
    }

    fn headers(&self, offset: i64, failure: Failure) -> [(&'static str, String); 6] {
        let message = match failure.cause {
            Cause::Rejected => "Offset rejected by client.",
            Cause::DeliveredTooOften => "Offset delivery count exceeded the threshold.",
        };
        [
            ("__dlq.errors.topic", self.source.tp.topic.to_string()),
            ("__dlq.errors.partition", self.source.tp.partition.to_string()),
            ("__dlq.errors.offset", offset.to_string()),
            ("__dlq.errors.group", self.group_id.to_owned()),
            ("__dlq.errors.delivery.count", failure.delivery_count.to_string()),
            ("__dlq.errors.message", message.to_owned()),
        ]
    }

    fn take_content(&mut self, offset: i64) -> Content {
        if !self.destination.copies_records {
            return Content::default();
        }
        if offset >= self.read_until {
            self.read_from(offset);
        }
        let content = self.contents.remove(&offset);
        content.unwrap_or_else(|| self.without_copy(offset, "it cannot be read any more"))
    }

    fn without_copy(&self, offset: i64, why: &str) -> Content {
        let (group_id, tp) = (self.group_id, &self.source.tp);
        self.node.log(&format!(
            "share group {group_id}: the dead-letter record for offset {offset} of {tp} has no copy of the \
             record: {why}"
        ));
        Content::default()
    }

    /// Reads on until something fails, which returns `None`, or until enough is held.
    fn read_from(&mut self, offset: i64) -> Option<()> {
        let (last, _) = *self.waiting.back()?;
        let data = {
            let log = self.source.log().ok()?;
            log.read(offset, READ_BYTES, log.high_watermark(), true).ok()?
        };
        let bytes = data.records().ok()?;
        let mut held_bytes = 0;
        for batch in Batches::new(&bytes) {
            let batch = batch.ok()?;
            let mut records = batch.records().ok()?;
            while let Some(record) = records.next() {
                let record = record.ok()?;
                self.read_until = record.offset + 1;
                if self
                    .waiting
                    .binary_search_by_key(&record.offset, |(offset, _)| *offset)
                    .is_ok()
                {
                    let content = Content {
                        key: record.key.map(<[u8]>::to_vec),
                        value: record.value.map(<[u8]>::to_vec),
                    };
                    held_bytes += content.size();
                    self.contents.insert(record.offset, content);
                }
                if record.offset >= last || held_bytes >= READ_BYTES {
                    return Some(());
                }
            }
        }
        Some(())
    }
}
