//! Encodes and decodes the records of MirrorMaker 2's internal topics.
//!
//! Heartbeats, offset syncs and checkpoints are binary: numbers are big-endian, and a string is prefixed with its
//! 16-bit length. Positions are JSON, as in Kafka Connect.
//!
//! kt adds to these formats, in places that MirrorMaker 2 ignores. A [`Trail`] maps a whole range of source
//! offsets to target offsets, where an offset sync maps only one. A position also has the leader epoch of its last record,
//! and a [`Mark`] if the source topic has no id.

use bytes::{Buf, BufMut};
use kt_client::consumer::mark::Mark;
use kt_client::producer::partition_of;
use kt_formats::TopicPartition;
use kt_records::Received;
use serde::{Deserialize, Serialize};

use super::trail::Trail;

/// The header that holds the [`Trail`] of an offset sync or of a connector's position. MirrorMaker 2 ignores headers.
const TRAIL_HEADER: &str = "kt.trail";
/// The header of a position that holds a [`StoredMark`].
const MARK_HEADER: &str = "kt.mark";
const MARK_VERSION: u32 = 1;
/// The format version of heartbeats and checkpoints.
const VERSION: i16 = 0;

/// A record to write to an internal topic.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub key: Vec<u8>,
    pub value: Vec<u8>,
    pub headers: Vec<(&'static str, String)>,
}

impl Entry {
    fn new(key: Vec<u8>, value: Vec<u8>) -> Self {
        let headers = Vec::new();
        Self { key, value, headers }
    }

    pub fn add_trail(&mut self, trail: &Trail) {
        self.headers.push((TRAIL_HEADER, trail.to_string()));
    }

    pub fn add_mark(&mut self, mark: Mark) {
        let stored = StoredMark {
            version: MARK_VERSION,
            mark,
        };
        self.headers.push((MARK_HEADER, serde_json::json!(stored).to_string()));
    }
}

#[derive(Deserialize, Serialize)]
struct StoredMark {
    version: u32,
    #[serde(flatten)]
    mark: Mark,
}

fn text_of_header<'a>(record: &'a Received<'_>, wanted: &str) -> Option<&'a str> {
    let (_, value) = record.headers.iter().find(|(name, _)| *name == wanted)?;
    std::str::from_utf8((*value)?).ok()
}

pub(super) fn trail_in_header(record: &Received<'_>) -> Option<Trail> {
    Trail::parse(text_of_header(record, TRAIL_HEADER)?)
}

/// Returns `None` also for another version of the format.
pub(super) fn mark_in_header(record: &Received<'_>) -> Option<Mark> {
    let stored: StoredMark = serde_json::from_str(text_of_header(record, MARK_HEADER)?).ok()?;
    (stored.version == MARK_VERSION).then_some(stored.mark)
}

fn put_text(out: &mut Vec<u8>, text: &str) {
    // Kafka's protocol has the same length limit, and these strings have passed through it, so nothing is cut off.
    let text = &text.as_bytes()[..text.len().min(i16::MAX as usize)];
    out.put_i16(text.len() as i16);
    out.put_slice(text);
}

fn get_text<'a>(bytes: &mut &'a [u8]) -> Option<&'a str> {
    let length = usize::try_from(bytes.try_get_i16().ok()?).ok()?;
    std::str::from_utf8(bytes.split_off(..length)?).ok()
}

fn put_partition(out: &mut Vec<u8>, partition: &TopicPartition) {
    put_text(out, &partition.topic);
    out.put_i32(partition.partition);
}

fn get_partition(bytes: &mut &[u8]) -> Option<TopicPartition> {
    Some(TopicPartition::new(get_text(bytes)?, bytes.try_get_i32().ok()?))
}

pub(super) fn heartbeat(source: &str, target: &str, time_ms: i64) -> Entry {
    let mut key = Vec::new();
    put_text(&mut key, source);
    put_text(&mut key, target);

    let mut value = Vec::new();
    value.put_i16(VERSION);
    value.put_i64(time_ms);
    Entry::new(key, value)
}

#[cfg(feature = "schemas")]
pub(super) fn is_heartbeat(mut key: &[u8], mut value: &[u8]) -> bool {
    let has_aliases = get_text(&mut key).is_some() && get_text(&mut key).is_some() && key.is_empty();

    has_aliases && value.try_get_i16().ok() == Some(VERSION) && value.len() == size_of::<i64>()
}

/// The offset of one record in the source (upstream), and the offset of its copy in the target (downstream).
#[derive(Debug, PartialEq, Eq)]
pub(super) struct OffsetSync {
    pub partition: TopicPartition,
    pub upstream: i64,
    pub downstream: i64,
}

impl OffsetSync {
    /// Builds the sync of a trail's last record, with the whole trail in a header. Returns `None` for an empty trail.
    pub fn entry(partition: &TopicPartition, trail: &Trail) -> Option<Entry> {
        let last = trail.runs.last()?;
        let mut entry = Entry::new(Vec::new(), Vec::new());
        put_partition(&mut entry.key, partition);
        entry.value.put_i64(last.source_end() - 1);
        entry.value.put_i64(last.target_end() - 1);
        entry.add_trail(trail);
        Some(entry)
    }

    pub fn read(mut key: &[u8], mut value: &[u8]) -> Option<Self> {
        Some(Self {
            partition: get_partition(&mut key)?,
            upstream: value.try_get_i64().ok()?,
            downstream: value.try_get_i64().ok()?,
        })
    }
}

/// A group's committed offset in the source (upstream), and the offset where it resumes in the target (downstream).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Checkpoint {
    pub group: String,
    /// The partition in the target.
    pub partition: TopicPartition,
    pub upstream: i64,
    pub downstream: i64,
    pub metadata: String,
}

impl Checkpoint {
    pub fn entry(&self) -> Entry {
        let mut key = Vec::new();
        put_text(&mut key, &self.group);
        put_partition(&mut key, &self.partition);

        let mut value = Vec::new();
        value.put_i16(VERSION);
        value.put_i64(self.upstream);
        value.put_i64(self.downstream);
        put_text(&mut value, &self.metadata);
        Entry::new(key, value)
    }

    pub fn read(mut key: &[u8], mut value: &[u8]) -> Option<Self> {
        if value.try_get_i16().ok()? != VERSION {
            return None;
        }

        Some(Self {
            group: get_text(&mut key)?.to_owned(),
            partition: get_partition(&mut key)?,
            upstream: value.try_get_i64().ok()?,
            downstream: value.try_get_i64().ok()?,
            metadata: get_text(&mut value)?.to_owned(),
        })
    }
}

/// How far a partition has been copied.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct Position {
    /// The last source offset that has been processed. Copying resumes after it.
    pub offset: i64,
    /// A [`Trail`]. MirrorMaker 2 ignores the field, and drops it when it stores the next position.
    #[serde(rename = "kt.trail", skip_serializing_if = "Option::is_none")]
    pub trail: Option<String>,
    /// The leader epoch of the last record that was copied.
    #[serde(rename = "kt.epoch", skip_serializing_if = "Option::is_none")]
    pub epoch: Option<i32>,
    /// The offset after that record. It belongs with `epoch`, but Connect allows no nested fields in a position.
    #[serde(rename = "kt.epoch.end", skip_serializing_if = "Option::is_none")]
    pub epoch_end: Option<i64>,
}

impl Position {
    /// Builds the key of a partition's position. Connect compares keys as bytes, so the fields must keep this order.
    pub fn key(connector: &str, cluster: &str, partition: &TopicPartition) -> Vec<u8> {
        let topic = &*partition.topic;
        let fields = serde_json::json!({"cluster": cluster, "partition": partition.partition, "topic": topic});
        serde_json::json!([connector, fields]).to_string().into_bytes()
    }

    /// The partition of the offsets topic that Java's producer chooses for a key.
    pub fn slot(key: &[u8], slot_count: usize) -> i32 {
        partition_of(key, slot_count) as i32
    }

    pub fn entry(&self, key: &[u8]) -> Entry {
        Entry::new(key.to_vec(), serde_json::json!(self).to_string().into_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_has_the_key_and_the_partition_that_connect_gives_it() {
        let key = Position::key("MirrorSourceConnector", "a", &TopicPartition::new("orders", 0));
        let expected = r#"["MirrorSourceConnector",{"cluster":"a","partition":0,"topic":"orders"}]"#;
        assert_eq!(String::from_utf8(key).unwrap(), expected);
        // Java's hash of it is -790332482.
        assert_eq!(Position::slot(b"foobar", 1 << 31), -790_332_482 & 0x7fff_ffff);
    }

    #[test]
    fn a_checkpoint_is_read_back_unless_it_is_cut_off() {
        let checkpoint = Checkpoint {
            group: "g".to_owned(),
            partition: TopicPartition::new("a.t", 2),
            upstream: 7,
            downstream: 5,
            metadata: "é".to_owned(),
        };
        let Entry { key, value, .. } = checkpoint.entry();
        assert_eq!(key, b"\0\x01g\0\x03a.t\0\0\0\x02");
        assert_eq!(Checkpoint::read(&key, &value), Some(checkpoint));
        assert!((0..value.len()).all(|n| Checkpoint::read(&key, &value[..n]).is_none()));
    }
}
