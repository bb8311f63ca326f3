//! Which file an offset belongs to. Offsets have to stay as Kafka's worker has them, so these are records of their own in the
//! worker's store. To Kafka's, they look like the offsets of another connector.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::log::Entry;
use super::offsets::Entries;
use crate::connectors::{Fingerprint, Offset};

pub(super) const OWNER: &str = "kt.fingerprints";
const VERSION: u32 = 1;

/// Where an offset and its fingerprint cannot be written at once, the fingerprint is written both before and after it. So
/// whenever the worker is killed, one of the two records belongs to the stored offset.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Announced,
    Confirmed,
}

#[derive(Deserialize, Serialize)]
struct Stored {
    version: u32,
    /// The offset that it was stored with. It does not count for one that a user or Kafka's worker has stored since.
    offset: String,
    #[serde(flatten)]
    fingerprint: Fingerprint,
}

/// It has no names, so that a search for a connector's offsets finds only those.
fn key(connector: &str, offset: &Offset, stage: Stage) -> Vec<u8> {
    let hash = |text: &str| crc32c::crc32c(text.as_bytes());
    let mut partition = json!({"connector": hash(connector), "partition": hash(&offset.partition.to_string())});
    if stage == Stage::Announced {
        partition["announced"] = true.into();
    }
    json!([OWNER, partition]).to_string().into_bytes()
}

pub(super) fn entry(connector: &str, offset: &Offset, stage: Stage, fingerprint: Fingerprint) -> Entry {
    let stored = Stored {
        version: VERSION,
        offset: offset.offset.to_string(),
        fingerprint,
    };
    (
        key(connector, offset, stage),
        Some(json!(stored).to_string().into_bytes()),
    )
}

pub(super) fn find(all: &Entries, connector: &str, offset: &Offset, stage: Stage) -> Option<Fingerprint> {
    let stored: Stored = serde_json::from_slice(all.get(&key(connector, offset, stage))?.as_ref()?).ok()?;
    let current = offset.offset.to_string();
    (stored.version == VERSION && stored.offset == current).then_some(stored.fingerprint)
}
