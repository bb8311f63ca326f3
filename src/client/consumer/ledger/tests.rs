//! Tests which gaps and notes the ledger reports for the offsets and topic changes that it is given.

use std::time::Instant;

use uuid::Uuid;

use super::*;
use crate::consumer::catalog::{Catalog, KnownTopic};

/// A ledger for the only partition of topic t, from offset 10 on. A range ends before offset 20.
struct Fixture {
    ledger: Ledger,
    catalog: Catalog,
    partition: TopicPartition,
}

fn topic(id: u128, partitions: i32) -> KnownTopic {
    KnownTopic {
        name: "t".into(),
        id: Uuid::from_u128(id),
        partitions,
    }
}

impl Fixture {
    fn new(coverage: Coverage, policy: Policy) -> Self {
        let mut ledger = Ledger::new(coverage, policy);
        let mut catalog = Catalog::new(&[topic(1, 1)], false);

        let partition = TopicPartition::new("t", 0);
        let position = Position {
            incarnation: catalog.incarnation(&partition.topic),
            next: Start::Offset(10),
            leader_epoch: None,
            end: (coverage == Coverage::Range).then_some(20),
        };
        ledger.positions.insert(partition.clone(), position);
        Self {
            ledger,
            catalog,
            partition,
        }
    }

    fn range() -> Self {
        Self::new(Coverage::Range, Policy::SkipNothing)
    }

    /// Lets these offsets arrive. Returns `None` if their records must not be delivered. Otherwise it returns the end
    /// of the range, which is `None` for a consumer without an end.
    fn receive(&mut self, offsets: Range<i64>) -> Option<Option<i64>> {
        self.ledger
            .note_received(&self.partition, offsets)
            .map(|position| position.end)
    }

    /// Lets metadata report topic t with this id and partition count. An id other than 1 means that t was recreated.
    /// Returns whether the positions have changed.
    fn see_topic(&mut self, id: u128, partitions: i32) -> bool {
        let change = self.catalog.note_present(&topic(id, partitions), Instant::now());
        self.ledger.apply(&change.unwrap())
    }

    /// Takes the queued events, as the messages that the user would see.
    fn notes(&mut self) -> Vec<String> {
        let note = |event| match event {
            Event::Gap(gap) => gap.to_string(),
            Event::NewPartition(change) | Event::Recreated(change) => change.to_string(),
            other => panic!("{other:?}"),
        };
        self.ledger.events.drain(..).map(note).collect()
    }

    fn next_offsets(&self) -> Vec<Start> {
        self.ledger.positions.values().map(|position| position.next).collect()
    }
}

#[test]
fn a_range_ends_with_its_last_offset() {
    let mut f = Fixture::range();
    assert_eq!(f.receive(10..15), Some(Some(20)));
    f.ledger.check_end(&f.partition, Ok(20));
    assert_eq!(f.receive(15..25), Some(Some(20)));
    assert!(f.ledger.is_finished() && f.ledger.events.is_empty());
    assert_eq!(f.receive(25..30), None);
}

#[test]
fn deleted_offsets_are_named_and_the_rest_is_read() {
    let mut f = Fixture::range();
    assert_eq!(f.receive(14..14), Some(Some(20)));
    assert_eq!(f.receive(14..19), Some(Some(20)));
    f.receive(50..50);
    let expected = [
        "skipping offsets 10 to 13 of partition t-0: offset 10 has been deleted, for example by retention",
        "skipping offset 19 of partition t-0: offset 19 has been deleted, for example by retention",
    ];
    assert_eq!(f.notes(), expected);
    assert!(f.ledger.is_finished());
}

#[test]
fn a_range_never_returns_an_offset_twice_or_from_another_topic() {
    const LEFT_OUT: &str = "skipping offsets 10 to 19 of partition t-0";
    let mut f = Fixture::range();
    assert_eq!(f.receive(0..0), None);
    assert_eq!(f.notes(), [format!("{LEFT_OUT}: its log was truncated")]);
    assert!(f.ledger.is_finished());

    let mut f = Fixture::range();
    f.see_topic(2, 1);
    assert_eq!(f.receive(10..12), None);
    assert_eq!(
        f.notes(),
        [format!("{LEFT_OUT}: the topic was deleted and created again")]
    );
    assert!(f.ledger.is_finished());
}

#[test]
fn a_log_that_shrinks_is_read_to_its_new_end() {
    let mut f = Fixture::range();
    f.ledger.check_end(&f.partition, Ok(12));
    assert_eq!(
        f.notes(),
        ["skipping offsets 12 to 19 of partition t-0: its log was truncated"]
    );
    assert_eq!(f.receive(10..14), Some(Some(12)));
    assert!(f.ledger.is_finished());
}

#[test]
fn a_consumer_without_an_end_goes_on() {
    let mut f = Fixture::new(Coverage::Topics, Policy::SkipNothing);
    assert_eq!(f.receive(3..5), Some(None));
    assert_eq!(
        f.notes(),
        ["resuming at offset 3 of partition t-0: its log does not reach offset 10"]
    );
}

#[test]
fn what_is_new_is_read_from_its_start() {
    let mut f = Fixture::new(Coverage::Topics, Policy::SkipNothing);
    assert!(f.see_topic(1, 3));
    assert_eq!(f.next_offsets(), [Start::Offset(10), Start::Earliest, Start::Earliest]);
    assert!(f.see_topic(2, 2));
    assert_eq!(f.next_offsets(), [Start::Earliest; 2]);
    let expected = [
        "topic t has the new partitions t-1, t-2; reading from the start",
        "topic t was deleted and created again; reading from the start",
    ];
    assert_eq!(f.notes(), expected);
}

#[test]
fn kafkas_way_keeps_the_offsets_and_says_so() {
    let mut f = Fixture::new(Coverage::Assigned, Policy::AsKafka);
    assert!(!f.see_topic(1, 2));
    assert!(f.see_topic(2, 2));
    assert_eq!(f.next_offsets(), [Start::Offset(10)]);
    let notes = f.notes();
    assert!(notes[0].ends_with("reading only the partitions that were chosen"));
    assert!(notes[1].ends_with("its first records may be skipped"));
}
