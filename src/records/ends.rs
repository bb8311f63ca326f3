//! Reads a few records at both ends of partitions. They show what kinds of records are there, and not which are absent.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::consumer::{Assignment, Consumer, Event, Settings, Start};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::record::Record;

const MAX_PARTITIONS: usize = 16;
/// At each end of a partition. The markers of transactions take offsets too.
const OFFSETS_AT_END: i64 = 8;
/// A broker sends the first batch even if it is larger.
const FETCH_BYTES: &str = "65536";

/// The name of the empty header that `kt datagen` gives its records.
pub const DATAGEN_HEADER: &str = "kt-datagen";

pub fn is_from_datagen(record: &Record<'_>) -> bool {
    let mut headers = record.headers;

    headers.any(|header| header.key == DATAGEN_HEADER.as_bytes())
}

/// The offsets that each partition has.
pub type Extents = BTreeMap<TopicPartition, Range<i64>>;

/// Reads the oldest and the newest records of the partitions, and returns what `inspect` makes of those that have
/// arrived within `limit`. Unlike the last records alone, they also show what other writes have buried.
pub async fn sample<T>(
    props: &Properties,
    extents: &Extents,
    limit: Duration,
    inspect: impl Fn(&Record<'_>) -> T,
) -> Vec<T> {
    let at_start = |offsets: &Range<i64>| offsets.start..offsets.end.min(offsets.start + OFFSETS_AT_END);
    let at_end = |offsets: &Range<i64>| offsets.start.max(offsets.end - OFFSETS_AT_END)..offsets.end;
    let mut oldest = Vec::new();
    let mut newest = Vec::new();

    let both = async {
        tokio::join!(
            fetch(props, assignments(extents, at_start), limit, |record| oldest
                .push(inspect(record))),
            fetch(props, assignments(extents, at_end), limit, |record| newest
                .push(inspect(record)))
        )
    };
    let _ = tokio::time::timeout(limit, both).await;

    oldest.append(&mut newest);
    oldest
}

async fn fetch(props: &Properties, assignments: Vec<Assignment>, limit: Duration, mut visit: impl FnMut(&Record<'_>)) {
    let mut props = props.clone();
    props.set("isolation.level", "read_uncommitted");
    props.set("auto.offset.reset", "earliest");
    props.set("fetch.min.bytes", "1");
    props.set("max.partition.fetch.bytes", FETCH_BYTES);

    let Ok(mut consumer) = Consumer::of_range(Settings::new(&props), assignments, &[], limit) else {
        return;
    };
    while let Ok(event) = consumer.next().await {
        match event {
            // The records before a corrupt batch have been visited.
            Event::Records(chunk) => {
                let _ = chunk.visit_raw(&mut |record| {
                    visit(record);
                    ControlFlow::Continue(())
                });
            }
            Event::Gap(_) | Event::Assigned(_) | Event::NewPartition(_) | Event::NewTopic(_) => {}
            Event::End | Event::Recreated(_) | Event::Deleted(_) => return,
        }
    }
}

fn assignments(extents: &Extents, part: impl Fn(&Range<i64>) -> Range<i64>) -> Vec<Assignment> {
    let assignments = extents.iter().take(MAX_PARTITIONS).map(|(partition, offsets)| {
        let offsets = part(offsets);

        let mut assignment = Assignment::new(partition.clone(), Start::Offset(offsets.start));
        assignment.end = Some(offsets.end);
        assignment
    });

    assignments.collect()
}
