//! Selects the records of one key.
//!
//! A [`RawKey`] is compared before anything is decoded. A key with a schema has no such bytes, because they depend on
//! the schema's id and version. So a [`DecodedKey`] is compared after decoding.
//!
//! Any partition may have the key, because producers differ in their partitioners, and topics gain partitions.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use serde_json::Value;

use super::{Decoder, Received};

/// A key as it is in the log.
#[derive(Debug)]
pub struct RawKey {
    bytes: Vec<u8>,
    is_found: AtomicBool,
    has_seen_text: AtomicBool,
    has_seen_binary: AtomicBool,
    has_seen_same_length: AtomicBool,
}

impl RawKey {
    pub fn new(bytes: Vec<u8>) -> Self {
        Self {
            bytes,
            is_found: AtomicBool::new(false),
            has_seen_text: AtomicBool::new(false),
            has_seen_binary: AtomicBool::new(false),
            has_seen_same_length: AtomicBool::new(false),
        }
    }

    pub fn matches(&self, record: &Received<'_>) -> bool {
        let Some(key) = record.key else { return false };

        if key == self.bytes {
            self.is_found.store(true, Relaxed);
            return true;
        }

        if key.len() == self.bytes.len() && !self.has_seen_same_length.load(Relaxed) {
            self.has_seen_same_length.store(true, Relaxed);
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

    /// Whether there were keys so far, and none had as many bytes as this one.
    pub fn has_seen_only_other_lengths(&self) -> bool {
        let has_seen_any = self.has_seen_text.load(Relaxed) || self.has_seen_binary.load(Relaxed);

        has_seen_any && !self.is_found.load(Relaxed) && !self.has_seen_same_length.load(Relaxed)
    }

    /// Whether all keys so far were other ones, and none of them was text.
    pub fn has_seen_only_binary_keys(&self) -> bool {
        !self.is_found.load(Relaxed) && self.has_seen_binary.load(Relaxed) && !self.has_seen_text.load(Relaxed)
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
