//! Helps kt's services to keep their state in Kafka topics.
//!
//! A service creates its [`Topic`] if it is missing. To load its state, it finds the current offsets with
//! `settled_extents`, which waits for open transactions, and then reads up to them with `read_committed`.

mod error;
mod topic;

use std::collections::HashMap;
use std::ops::{ControlFlow, Range};

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec, TopicDescription};
use kt_client::props::Properties;
use kt_client::{ApiError, wording};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use tokio::time::Instant;

pub use self::error::Error;
pub use self::topic::Topic;
use crate::{Cause, Event, Gap, LeaderTimeouts, Partitions, Reader, Received, Span};

type Result<T = (), E = ApiError> = std::result::Result<T, E>;

/// A range of offsets in a partition.
#[derive(Clone, Debug)]
pub struct Extent {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
}

/// Lists one offset of each partition. Fails if any partition does not report it.
pub async fn offsets(
    admin: &Admin,
    partitions: impl IntoIterator<Item = TopicPartition>,
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Result<HashMap<TopicPartition, i64>> {
    let specs: Vec<_> = partitions.into_iter().map(|partition| (partition, spec)).collect();

    let mut offsets = HashMap::new();
    for (partition, response) in admin.list_offsets(&specs, isolation).await {
        let found = response.map_err(|e| {
            let text = format!(
                "partition {partition} does not report its offsets: {}",
                wording::obstacle(&e)
            );
            ApiError::with_text(e.code, text)
        })?;
        offsets.insert(partition, found.offset);
    }
    Ok(offsets)
}

/// Describes topics that were just created. Retries until the brokers know them, or until the client's timeout.
#[boxed]
pub async fn describe_new(admin: &Admin, names: &[String]) -> Result<Vec<TopicDescription>> {
    let deadline = Instant::now() + admin.timeout();
    let mut backoff = admin.backoff().for_polling();
    let with_authorized_operations = true;
    loop {
        let described = admin.describe_topics(names, with_authorized_operations).await;
        match described.into_iter().map(|(_, topic)| topic).collect::<Result<_>>() {
            Err(e) if e.is_retriable() && Instant::now() < deadline => backoff.wait_after(&e).await,
            described => return described,
        }
    }
}

/// Returns the current offset range of each partition, once all transactions that are open in those ranges have ended.
/// A `read_committed` consumer can then read to the end of each range.
#[boxed]
pub async fn settled_extents(admin: &Admin, partitions: &[TopicPartition]) -> Result<Vec<Extent>, Error> {
    let list_offsets_of = async |spec, isolation| offsets(admin, partitions.iter().cloned(), spec, isolation).await;
    let ends = list_offsets_of(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;

    let deadline = Instant::now() + admin.timeout();
    let mut backoff = admin.backoff().for_polling();
    loop {
        // The last stable offset stays at the start of the oldest open transaction.
        let stable = list_offsets_of(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        match partitions
            .iter()
            .find(|partition| stable[*partition] < ends[*partition])
        {
            Some(partition) if Instant::now() > deadline => return Err(Error::OpenTransaction(partition.clone())),
            Some(_) => backoff.wait().await,
            None => break,
        }
    }

    let starts = list_offsets_of(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
    let extent = |partition: &TopicPartition| Extent {
        partition: partition.clone(),
        offsets: starts[partition]..ends[partition],
    };
    Ok(partitions.iter().map(extent).collect())
}

/// Visits the committed records in partitions of one topic, until `each` breaks.
pub async fn read_committed(
    consumer: &Properties,
    extents: Vec<Extent>,
    mut each: impl FnMut(&Received<'_>) -> ControlFlow<()>,
) -> Result<(), Error> {
    let span = |Extent { partition, offsets }| Span {
        partition,
        start: offsets.start,
        end: Some(offsets.end),
    };
    let spans: Vec<_> = extents
        .into_iter()
        .filter(|extent| !extent.offsets.is_empty())
        .map(span)
        .collect();
    let Some(topic) = spans.first().map(|span| span.partition.topic.to_string()) else {
        return Ok(());
    };

    let mut props = consumer.clone();
    props.set("isolation.level", "read_committed");
    let partitions = Partitions::of_topics(&props, &[topic], LeaderTimeouts::default()).await?;
    let has_end = true;
    let mut reader = Reader::of_spans(partitions, spans, has_end)?;

    let mut flow = ControlFlow::Continue(());
    while flow.is_continue() {
        match reader.next().await? {
            Event::Records(chunk) => {
                let _ = chunk.visit(&mut |record| {
                    flow = each(&record.received);
                    flow
                })?;
            }
            // Records that have been deleted meanwhile are no longer part of the state.
            Event::Missing(Gap::Offsets {
                cause: Cause::Deleted, ..
            }) => {}
            Event::Missing(gap) => return Err(Error::Unread(gap)),
            Event::End => break,
        }
    }
    Ok(())
}
