//! Tests of the runtime with a shard that is a list of strings.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::FutureExt;
use parking_lot::Mutex;

use super::memory_log::MemoryLog;
use super::topic::{CoordinatorLog, Entry, KeyValue};
use super::{CoordinatorShard, Malformed, Runtime, Writes};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::protocol::MessageError;

#[derive(Default)]
struct Texts {
    texts: Vec<String>,
    offsets: Vec<i64>,
    discarded: Arc<Mutex<Vec<ErrorCode>>>,
}

impl CoordinatorShard for Texts {
    type Record = String;

    fn replay(&mut self, entry: Entry<'_>) -> Result<(), Malformed> {
        let Entry::Record { key, .. } = entry else {
            return Ok(());
        };
        let text = std::str::from_utf8(key).map_err(|_| Malformed)?;
        self.texts.push(text.to_owned());
        Ok(())
    }

    fn encode(record: &String) -> Result<KeyValue, MessageError> {
        Ok((Bytes::from(record.clone()), None))
    }

    fn on_written(&mut self, _: &String, offset: i64) {
        self.offsets.push(offset);
    }

    fn discard(self, error: ErrorCode) {
        self.discarded.lock().push(error);
    }
}

struct World {
    log: Arc<MemoryLog>,
    discarded: Arc<Mutex<Vec<ErrorCode>>>,
}

impl World {
    fn new() -> Self {
        Self {
            log: Arc::default(),
            discarded: Arc::default(),
        }
    }

    fn runtime(&self) -> Runtime<Texts> {
        let discarded = self.discarded.clone();
        Runtime::new(self.log.clone(), Arc::new(|| 0), move || Texts {
            discarded: discarded.clone(),
            ..Texts::default()
        })
    }
}

fn add(texts: &[&str]) -> impl FnOnce(&mut Texts) -> (usize, Writes<String>) {
    let texts: Vec<String> = texts.iter().map(|text| (*text).to_owned()).collect();
    move |shard| {
        shard.texts.extend(texts.iter().cloned());
        (shard.texts.len(), Writes::from(texts))
    }
}

#[test]
fn an_answer_waits_for_all_that_it_depends_on() {
    let world = World::new();
    let runtime = world.runtime();
    world.log.high_watermark.send_replace(0);
    let write = runtime.run(1, add(&["a", "b"])).unwrap();
    let look = runtime.run(1, add(&[])).unwrap();
    assert!(write.committed().now_or_never().is_none());
    assert!(look.committed().now_or_never().is_none());
    // A new coordinator also waits until these records are committed.
    let other = world.runtime().run(1, add(&[])).unwrap();
    assert!(other.committed.now_or_never().is_none());
    world.log.high_watermark.send_replace(2);
    let seen = runtime.run(1, add(&[])).unwrap().committed().now_or_never();
    assert_eq!(seen, Some(Ok(2)));
}

#[test]
fn large_writes_are_split_into_batches() {
    let world = World::new();
    let runtime = world.runtime();
    let large = "x".repeat(300_000);
    runtime.run(0, add(&[&large, &large, &large, "end"])).unwrap();
    assert_eq!(runtime.read(0, |shard| shard.offsets.clone()), Ok(vec![0, 1, 2, 3]));
    assert_eq!(world.runtime().read(0, |shard| shard.texts.len()), Ok(4));
}

#[test]
fn a_shard_is_loaded_again_after_a_failure_and_in_every_epoch() {
    let world = World::new();
    let runtime = world.runtime();
    runtime.run(2, add(&["a"])).unwrap();
    world.log.is_broken.store(true, Ordering::SeqCst);
    assert_eq!(runtime.run(2, add(&["b"])).err(), Some(ErrorCode::NOT_COORDINATOR));
    assert_eq!(runtime.read(2, |shard| shard.texts.clone()), Ok(vec!["a".to_owned()]));
    world.log.is_broken.store(false, Ordering::SeqCst);
    world
        .log
        .append(2, &[(Bytes::from_static(b"b"), None)], None, 0)
        .unwrap();
    assert_eq!(runtime.read(2, |shard| shard.texts.len()), Ok(1));
    world.log.epoch.store(2, Ordering::SeqCst);
    assert_eq!(runtime.read(2, |shard| shard.texts.len()), Ok(2));
    world.log.epoch.store(-1, Ordering::SeqCst);
    runtime.discard_lost();
    assert_eq!(world.discarded.lock()[..], [ErrorCode::NOT_COORDINATOR; 3]);
    assert_eq!(runtime.read(2, |_| ()), Err(ErrorCode::NOT_COORDINATOR));
    runtime.stop();
    assert_eq!(runtime.read(2, |_| ()), Err(ErrorCode::COORDINATOR_NOT_AVAILABLE));
}

#[test]
fn malformed_records_are_reported_and_skipped() {
    let world = World::new();
    let records = [Bytes::from_static(b"\xff"), Bytes::from_static(b"a")].map(|key| (key, None));
    world.log.append(1, &records, None, 0).unwrap();
    assert_eq!(world.runtime().read(1, |shard| shard.texts.len()), Ok(1));
    assert_eq!(world.log.problems.lock()[..], ["1: skipped malformed records: 1"]);
}
