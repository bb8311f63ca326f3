//! Reads files with damage and unusual records.

use std::fs;

use kt_formats::internal_topic::control::ControlType;
use kt_formats::internal_topic::metadata::{record_type, write_value};
use kt_formats::internal_topic::parse_uuid;
use kt_formats::internal_topic::record::metadata::*;
use kt_formats::log::inspect::LogFile;
use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_formats::wire::messages::{BrokerId, TopicName};
use kt_formats::wire::protocol::Encodable;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use super::image::Image;
use super::load::{Finding, load};
use super::paths;
use super::tree::Entry;
use crate::Result;

/// A type and a record of it.
type Typed = (i16, Box<dyn Encodable>);

fn batch(base_offset: i64, control: bool, records: &[(Option<&[u8]>, Vec<u8>)]) -> Vec<u8> {
    let mut batch = RecordBatchBuilder::new(BatchOptions {
        base_offset,
        partition_leader_epoch: 3,
        control,
        ..BatchOptions::default()
    });
    for (key, value) in records {
        batch.append(1_600_000_000_500 + base_offset, *key, Some(value));
    }
    batch.build().to_vec()
}

fn metadata(base_offset: i64, records: &[Typed]) -> Vec<u8> {
    let encode = |(kind, record): &Typed| (None, write_value(*kind, 0, &**record).unwrap());
    batch(base_offset, false, &records.iter().map(encode).collect::<Vec<_>>())
}

fn read(bytes: &[u8]) -> (Result<Image>, Vec<String>) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("00000000000000000000.log");
    fs::write(&path, bytes).unwrap();
    let mut findings = Vec::new();
    let image = load(&LogFile::open(&path).unwrap(), false, &mut |finding| {
        findings.push(match finding {
            Finding::Damaged { position } => format!("damaged {position}"),
            Finding::Control { kind, offset } => format!("{} {offset}", kind.name()),
            Finding::Unreadable { offset, .. } => format!("unreadable {offset}"),
            Finding::Rejected { offset, why } => format!("{offset}: {why}"),
        });
        Ok(())
    });
    (image, findings)
}

fn text(image: &Image, path: &str) -> String {
    let mut out = Vec::new();
    let found = paths::find(Entry::Root(image), &paths::split("/", path), |entry, name| {
        Ok(entry.child(name))
    });
    for found in found.unwrap() {
        found.entry.print(&mut out, 0).unwrap();
    }
    String::from_utf8(out).unwrap()
}

/// Returns the id whose text is this letter followed by 21 `A`s.
fn topic_id(name: &str) -> Uuid {
    let text = format!("{name}{}", "A".repeat(21));
    Uuid::from_bytes(parse_uuid(&text).unwrap())
}

fn topic(name: &'static str) -> Typed {
    let record = TopicRecord {
        name: TopicName(name.into()),
        topic_id: topic_id(name),
    };
    (record_type::TOPIC, Box::new(record))
}

fn partition() -> Typed {
    let record = PartitionRecord {
        partition_id: 0,
        topic_id: topic_id("t"),
        replicas: vec![BrokerId(1), BrokerId(2)],
        isr: vec![1],
        leader: BrokerId(1),
        leader_epoch: 4,
        partition_epoch: 7,
        ..PartitionRecord::default()
    };
    (record_type::PARTITION, Box::new(record))
}

fn new_leader() -> Typed {
    let record = PartitionChangeRecord {
        partition_id: 0,
        topic_id: topic_id("t"),
        leader: BrokerId(2),
        ..PartitionChangeRecord::default()
    };
    (record_type::PARTITION_CHANGE, Box::new(record))
}

#[test]
fn records_after_the_first_segment_may_not_fit() {
    let fence = FenceBrokerRecord {
        id: BrokerId(1),
        epoch: 2,
    };
    let (image, findings) = read(
        &[
            batch(0, true, &[(Some(&ControlType::KRaftVoters.key()), vec![])]),
            metadata(
                1,
                &[
                    new_leader(),
                    (record_type::FENCE_BROKER, Box::new(fence)),
                    topic("t"),
                    partition(),
                    new_leader(),
                ],
            ),
            batch(6, false, &[(None, vec![1, 99, 0])]),
        ]
        .concat(),
    );
    assert_eq!(
        findings,
        [
            "KRAFT_VOTERS 0",
            "1: there is no topic with id tAAAAAAAAAAAAAAAAAAAAA",
            "2: broker 1 is not registered",
            "unreadable 6"
        ]
    );
    let image = image.unwrap();
    assert_eq!(
        text(&image, "/image/topics/byName/t/0"),
        "PartitionRegistration(replicas=[1, 2], directories=[AAAAAAAAAAAAAAAAAAAAAA, AAAAAAAAAAAAAAAAAAAAAA], \
         isr=[1], removingReplicas=[], addingReplicas=[], elr=[], lastKnownElr=[], leader=2, \
         leaderRecoveryState=RECOVERED, leaderEpoch=5, partitionEpoch=8)\n"
    );
    assert_eq!(
        text(&image, "/image/provenance"),
        "offset 6, epoch 3, time 2020-09-13T12:26:40.506Z[UTC]\n"
    );
    assert_eq!(text(&image, "/image/features/metadataVersion"), "Optional.empty\n");
}

#[test]
fn transactions_count_once_they_end() {
    let begin: Typed = (
        record_type::BEGIN_TRANSACTION,
        Box::new(BeginTransactionRecord::default()),
    );
    let names = |image: Result<Image>| text(&image.unwrap(), "/image/topics/byName/*/name");
    let open = [metadata(0, &[topic("a"), begin]), metadata(2, &[topic("b")])].concat();
    let (image, _) = read(&open);
    let image = image.unwrap();
    assert_eq!(
        text(&image, "/image/provenance"),
        "offset 0, epoch 3, time 2020-09-13T12:26:40.5Z[UTC]\n"
    );
    assert_eq!(names(Ok(image)), "a\n");
    let ended = metadata(3, &[(record_type::END_TRANSACTION, Box::new(EndTransactionRecord {}))]);
    assert_eq!(names(read(&[open.clone(), ended.clone()].concat()).0), "a\nb\n");
    let aborted = metadata(
        3,
        &[(
            record_type::ABORT_TRANSACTION,
            Box::new(AbortTransactionRecord::default()),
        )],
    );
    let (image, findings) = read(&[open, aborted, ended].concat());
    assert_eq!(names(image), "a\n");
    assert_eq!(
        findings,
        ["3: Encountered EndTransactionRecord without having seen a BeginTransactionRecord"]
    );
}

#[test]
fn damaged_files_do_not_panic() {
    let whole = include_bytes!("../../tests/golden/segments/__cluster_metadata-0/00000000000000000000.log");
    let mut rng = StdRng::seed_from_u64(7);
    let (mut readable, mut failed) = (0, 0);
    for _ in 0..500 {
        let mut bytes = whole.to_vec();
        for _ in 0..rng.random_range(1..5) {
            let at = rng.random_range(0..bytes.len());
            bytes[at] = rng.random();
        }
        bytes.truncate(rng.random_range(0..bytes.len() * 2));
        match read(&bytes).0 {
            Ok(image) => {
                text(&image, "/");
                readable += 1;
            }
            Err(_) => failed += 1,
        }
    }
    assert!(readable > 100 && failed > 10, "{readable} readable, {failed} failed");
}
