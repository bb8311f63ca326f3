//! Selects the records of one key.
//!
//! A [`RawKey`] is compared before anything is decoded, and can tell which partition to read. A key with a schema has no
//! such bytes, because they depend on the schema's id and version. So a [`DecodedKey`] is compared after decoding.

use std::collections::HashMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};

use futures_util::StreamExt;
use kt_formats::boxed;
use serde_json::Value;

use super::{Decoder, Partitions, Received, Span};
use crate::write_target::{KeyLayout, Target};

/// A topic with fewer offsets to read is read whole. That is about as fast as sampling its keys, and it is exact.
const MIN_OFFSETS_TO_SAMPLE: i64 = 50_000;
/// How many topics are sampled at the same time.
const CONCURRENT_SAMPLES: usize = 8;

/// A key as it is in the log.
#[derive(Debug)]
pub struct RawKey {
    bytes: Vec<u8>,
    is_found: AtomicBool,
    has_seen_text: AtomicBool,
    has_seen_binary: AtomicBool,
    /// The topics of which [`Self::narrow`] has kept one partition.
    layouts: OnceLock<HashMap<Arc<str>, KeyLayout>>,
    /// Whether that partition has a key that belongs elsewhere.
    has_seen_stray: AtomicBool,
}

impl RawKey {
    pub fn new(bytes: Vec<u8>) -> Self {
        Self {
            bytes,
            is_found: AtomicBool::new(false),
            has_seen_text: AtomicBool::new(false),
            has_seen_binary: AtomicBool::new(false),
            layouts: OnceLock::new(),
            has_seen_stray: AtomicBool::new(false),
        }
    }

    pub fn matches(&self, record: &Received<'_>) -> bool {
        let Some(key) = record.key else { return false };

        if key == self.bytes {
            self.is_found.store(true, Relaxed);
            return true;
        }

        if self
            .home_of(record.topic, key)
            .is_some_and(|home| home != record.partition)
        {
            self.has_seen_stray.store(true, Relaxed);
        }

        if !self.has_seen_text.load(Relaxed) {
            if is_text(key) {
                self.has_seen_text.store(true, Relaxed);
            } else {
                self.has_seen_binary.store(true, Relaxed);
            }
        }
        false
    }

    /// `None` unless the search of the topic is narrowed.
    fn home_of(&self, topic: &str, key: &[u8]) -> Option<i32> {
        // Some partitioners spread an empty key.
        if key.is_empty() {
            return None;
        }

        self.layouts.get()?.get(topic)?.partition(key)
    }

    /// Whether the partitions that [`Self::narrow`] has dropped may have the key. A sample cannot prove a key absent.
    /// And a producer with another partitioner, which the sample has missed, leaves strays in every partition.
    pub fn may_be_elsewhere(&self) -> bool {
        !self.is_found.load(Relaxed) || self.has_seen_stray.load(Relaxed)
    }

    /// Whether all keys so far were other ones, and none of them was text.
    pub fn has_seen_only_binary_keys(&self) -> bool {
        !self.is_found.load(Relaxed) && self.has_seen_binary.load(Relaxed) && !self.has_seen_text.load(Relaxed)
    }

    /// Keeps only the key's partition of each large topic whose keys one partitioner has placed. Returns whether any
    /// partition was dropped. Each span must have an end.
    #[boxed(?Send)]
    pub async fn narrow(&self, partitions: &mut Partitions, spans: &mut Vec<Span>) -> bool {
        let mut offsets_by_topic: HashMap<Arc<str>, Vec<i64>> = HashMap::new();
        for span in spans.iter() {
            let offsets = span.end.unwrap_or(span.start) - span.start;
            offsets_by_topic
                .entry(span.partition.topic.clone())
                .or_default()
                .push(offsets);
        }
        offsets_by_topic.retain(|_, offsets| offsets.len() > 1 && offsets.iter().sum::<i64>() >= MIN_OFFSETS_TO_SAMPLE);

        let props = partitions.props();
        let lookups = offsets_by_topic.into_keys().map(|topic| async move {
            let layout = Target::of_client(props, &topic).key_layout().await;

            (topic, layout)
        });
        let layouts = futures_util::stream::iter(lookups)
            .buffer_unordered(CONCURRENT_SAMPLES)
            .collect()
            .await;
        self.layouts.get_or_init(|| layouts);

        let span_count = spans.len();
        spans.retain(|span| !self.is_dropped(span));
        partitions.included = spans.iter().map(|span| span.partition.clone()).collect();

        spans.len() < span_count
    }

    /// Keeps only the partitions that [`Self::narrow`] has dropped.
    pub fn keep_dropped(&self, partitions: &mut Partitions, spans: &mut Vec<Span>) {
        spans.retain(|span| self.is_dropped(span));
        partitions.included = spans.iter().map(|span| span.partition.clone()).collect();
    }

    fn is_dropped(&self, span: &Span) -> bool {
        let home = self.home_of(&span.partition.topic, &self.bytes);

        home.is_some_and(|home| home != span.partition.partition)
    }
}

/// Numbers and schema ids are often valid UTF-8, but they have zeros.
fn is_text(key: &[u8]) -> bool {
    !key.contains(&0) && std::str::from_utf8(key).is_ok()
}

/// The last decoder of a selection. It hides the records of other keys.
#[derive(Debug)]
pub struct DecodedKey {
    text: String,
    json: Option<Value>,
}

impl DecodedKey {
    pub fn new(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            json: serde_json::from_str(text).ok(),
        }
    }

    /// In JSON, blanks and the order of fields do not matter, and a string needs no quotes.
    fn matches(&self, record: &Received<'_>) -> bool {
        let Some(key) = record.key else { return false };

        if key == self.text.as_bytes() {
            return true;
        }
        if !record.key_decoded.is_json {
            return false;
        }

        match serde_json::from_slice(key) {
            Ok(Value::String(text)) if text == self.text => true,
            Ok(json) => self.json == Some(json),
            Err(_) => false,
        }
    }
}

impl Decoder for DecodedKey {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        if self.matches(record) {
            then(record);
        }
        Ok(())
    }
}
