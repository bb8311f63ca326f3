use std::collections::BTreeMap;

use super::*;
use crate::{Received, Record, Timestamp};

const EVERYTHING: Query = Query {
    times: Times::ALL,
    until_offset: None,
    timeout: None,
};

/// Its sources are a-0, a-1 and b-0.
fn collector(table_bytes: usize) -> Collector<'static> {
    let spans = [("b", 0), ("a", 1), ("a", 0)].map(|(topic, number)| Span {
        partition: TopicPartition::new(topic, number),
        start: 0,
        end: Some(0),
    });

    Collector::new(&spans, None, EVERYTHING, table_bytes)
}

fn insert(collector: &mut Collector<'_>, source: usize, offset: i64, ms: i64, key: &str, value: Option<&str>) {
    let record = Record::from(Received {
        offset,
        timestamp: Timestamp::Create(ms),
        value: value.map(str::as_bytes),
        ..Received::default()
    });

    collector.table.insert(source, key.as_bytes(), &record).unwrap();
}

fn lines(values: &mut Values) -> Vec<String> {
    let text = |bytes: Option<&[u8]>| String::from_utf8(bytes.unwrap().to_vec()).unwrap();
    let batches = std::iter::from_fn(|| Some(values.next_batch().unwrap()).filter(|batch| !batch.is_empty()));

    let line = |Record { received, .. }: Record<'_>| {
        format!("{} {} {}", received.topic, text(received.key), text(received.value))
    };
    batches.flatten().map(|record| record.with(line)).collect()
}

#[test]
fn the_size_of_the_table_does_not_change_the_result() {
    // The smallest table is written after each record, so that its files are merged on two levels.
    for table_bytes in [0, 5000, usize::MAX] {
        let mut collector = collector(table_bytes);
        let mut expected = BTreeMap::new();

        for offset in 0..600 {
            let (source, topic) = if offset % 3 == 0 { (2, "b") } else { (0, "a") };
            let key = format!("{:02}", offset * offset % 83);
            let value = (offset % 7 != 0).then(|| offset.to_string());

            // Within a partition, timestamps do not matter.
            insert(&mut collector, source, offset, 1000 - offset, &key, value.as_deref());
            expected.insert((topic, key), value);
        }

        let expected: Vec<_> = expected
            .into_iter()
            .filter_map(|((topic, key), value)| Some(format!("{topic} {key} {}", value?)))
            .collect();
        assert_eq!(lines(&mut collector.finish().unwrap()), expected, "{table_bytes}");
    }
}

#[test]
fn between_partitions_the_newer_value_wins_and_a_tombstone_deletes_nothing() {
    let mut collector = collector(usize::MAX);
    insert(&mut collector, 0, 1, 20, "moved", Some("new"));
    insert(&mut collector, 1, 7, 10, "moved", Some("old"));
    insert(&mut collector, 0, 2, 35, "missed", None);
    insert(&mut collector, 1, 8, 30, "missed", Some("old"));
    insert(&mut collector, 0, 3, 40, "erased", None);
    insert(&mut collector, 1, 9, 40, "erased", None);

    let mut values = collector.finish().unwrap();
    assert_eq!(lines(&mut values), ["a missed old", "a moved new"]);
    assert_eq!(values.split_keys, 2);
}

#[test]
fn a_value_that_was_deleted_during_the_read_is_not_current() {
    let mut collector = collector(usize::MAX);
    insert(&mut collector, 0, 1, 10, "expired", Some("x"));
    insert(&mut collector, 0, 5, 10, "kept", Some(""));
    collector.sources[0].log_start = 5;

    assert_eq!(lines(&mut collector.finish().unwrap()), ["a kept "]);
}

#[test]
fn a_record_comes_back_from_a_file_as_it_was() {
    let headers: [(&[u8], Option<&[u8]>); 3] = [(b"gr\xf6\xdfe", Some(b"1")), (b"", None), (b"a", Some(b""))];
    let received = Received {
        topic: "a",
        partition: 1,
        offset: 9,
        timestamp: Timestamp::LogAppend(5),
        key: Some(b""),
        value: Some(b"\xff"),
        ..Received::default()
    };
    let original = Record::with_headers(received, headers.into_iter(), |record| OwnedRecord::new(&record));

    let mut collector = collector(0);
    original.with(|record| collector.table.insert(1, b"", &record).unwrap());

    let batch = collector.finish().unwrap().next_batch().unwrap();
    assert_eq!(format!("{batch:?}"), format!("{:?}", [original]));
}
