//! Topics as the storage of a service: batches are written exactly, and read back up to a settled end.

pub mod lane;
pub mod producer;
mod topic;
pub mod trouble;

use std::collections::HashMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec, TopicDescription};
use kt_client::props::Properties;
use kt_client::{ApiError, waits};
use kt_formats::TopicPartition;
use tokio::time::Instant;
use uuid::Uuid;

pub use self::topic::Topic;
use crate::records::{Cause, Event, Gap, Partitions, Patience, Reader, Received, Span};

type Result<T = ()> = std::result::Result<T, ApiError>;

/// The pause before a call is repeated.
pub const BACKOFF: Duration = Duration::from_millis(100);

/// Whether a topic is known to have been deleted and created again.
pub fn is_other(one: Uuid, other: Uuid) -> bool {
    one != other && !one.is_nil() && !other.is_nil()
}

pub async fn offsets(
    admin: &Admin,
    partitions: impl IntoIterator<Item = TopicPartition>,
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Result<HashMap<TopicPartition, i64>> {
    let specs = Vec::from_iter(partitions.into_iter().map(|partition| (partition, spec)));
    let answers = admin.list_offsets(&specs, isolation).await.into_iter();
    let silent = |partition: &TopicPartition, e: ApiError| {
        ApiError::with_text(
            e.code,
            format!(
                "partition {partition} does not tell its offsets: {}",
                waits::obstacle(&e)
            ),
        )
    };
    answers
        .map(|(tp, found)| Ok((tp.clone(), found.map_err(|e| silent(&tp, e))?.offset)))
        .collect()
}

/// Waits until the brokers know topics that were just created.
pub async fn describe_new(admin: &Admin, names: &[String]) -> Result<Vec<TopicDescription>> {
    let deadline = Instant::now() + admin.timeout();
    loop {
        let described = admin.describe_topics(names, true).await;
        match described.into_iter().map(|(_, topic)| topic).collect::<Result<_>>() {
            Err(e) if e.is_retriable() && Instant::now() < deadline => tokio::time::sleep(BACKOFF).await,
            described => return described,
        }
    }
}

/// The offsets that partitions have now. Waits for the transactions that are open in them.
pub async fn settled(admin: &Admin, partitions: &[TopicPartition]) -> Result<Vec<(TopicPartition, Range<i64>)>> {
    let ask = async |spec, isolation| offsets(admin, partitions.iter().cloned(), spec, isolation).await;
    let ends = ask(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
    let deadline = Instant::now() + admin.timeout();
    loop {
        let stable = ask(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        match partitions.iter().find(|tp| stable[*tp] < ends[*tp]) {
            Some(tp) if Instant::now() > deadline => {
                return Err(trouble::passing(format!("partition {tp} has an open transaction")));
            }
            Some(_) => tokio::time::sleep(BACKOFF).await,
            None => break,
        }
    }
    let firsts = ask(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
    Ok(partitions.iter().map(|tp| (tp.clone(), firsts[tp]..ends[tp])).collect())
}

/// Visits the committed records in partitions of one topic, until `each` breaks.
pub async fn read(
    consumer: &Properties,
    ranges: Vec<(TopicPartition, Range<i64>)>,
    mut each: impl FnMut(&Received<'_>) -> ControlFlow<()>,
) -> Result {
    let span = |(partition, offsets): (TopicPartition, Range<i64>)| Span {
        partition,
        start: offsets.start,
        end: Some(offsets.end),
    };
    let spans = Vec::from_iter(ranges.into_iter().filter(|(_, offsets)| !offsets.is_empty()).map(span));
    let Some(topic) = spans.first().map(|span| span.partition.topic.to_string()) else {
        return Ok(());
    };
    let mut props = consumer.clone();
    props.set("isolation.level", "read_committed");
    let partitions = Partitions::of_topics(&props, &[topic], Patience::default()).await?;
    let mut reader = Reader::of_spans(partitions, spans, true)?;
    let mut flow = ControlFlow::Continue(());
    while flow.is_continue() {
        match reader.next().await? {
            Event::Records(chunk) => drop(chunk.visit(&mut |record| {
                flow = each(&record.received);
                flow
            })?),
            Event::Missing(Gap::Offsets {
                cause: Cause::Deleted, ..
            }) => {}
            Event::Missing(gap) => return Err(trouble::passing(gap.to_string())),
            Event::End => break,
        }
    }
    Ok(())
}
