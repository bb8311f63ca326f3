//! Topics as the storage of a service: they are created when needed, and read back up to a settled end.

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

#[doc(hidden)]
pub use kt_client::net::metadata::is_other_topic as is_other;

#[doc(hidden)]
pub use self::error::Error;
pub use self::topic::Topic;
use crate::records::{Cause, Event, Gap, LeaderTimeouts, Partitions, Reader, Received, Span};
#[doc(hidden)]
pub use crate::released::storage::{BACKOFF, read, settled};
#[doc(hidden)]
pub use crate::released::{lane, producer, trouble};

type Result<T = (), E = ApiError> = std::result::Result<T, E>;

/// Offsets of a partition.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Extent {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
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
                "partition {partition} does not report its offsets: {}",
                wording::obstacle(&e)
            ),
        )
    };
    answers
        .map(|(tp, found)| Ok((tp.clone(), found.map_err(|e| silent(&tp, e))?.offset)))
        .collect()
}

/// Waits until the brokers know topics that were just created.
#[boxed]
pub async fn describe_new(admin: &Admin, names: &[String]) -> Result<Vec<TopicDescription>> {
    let (deadline, mut backoff) = (Instant::now() + admin.timeout(), admin.backoff().for_polling());
    loop {
        let described = admin.describe_topics(names, true).await;
        match described.into_iter().map(|(_, topic)| topic).collect::<Result<_>>() {
            Err(e) if e.is_retriable() && Instant::now() < deadline => backoff.wait_after(&e).await,
            described => return described,
        }
    }
}

/// The offsets that partitions have now. Waits for the transactions that are open in them.
#[doc(hidden)]
#[boxed]
pub async fn settled_extents(admin: &Admin, partitions: &[TopicPartition]) -> Result<Vec<Extent>, Error> {
    let ask = async |spec, isolation| offsets(admin, partitions.iter().cloned(), spec, isolation).await;
    let ends = ask(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
    let (deadline, mut backoff) = (Instant::now() + admin.timeout(), admin.backoff().for_polling());
    loop {
        let stable = ask(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        match partitions.iter().find(|tp| stable[*tp] < ends[*tp]) {
            Some(tp) if Instant::now() > deadline => return Err(Error::OpenTransaction(tp.clone())),
            Some(_) => backoff.wait().await,
            None => break,
        }
    }
    let firsts = ask(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
    let extent = |partition: &TopicPartition| Extent {
        partition: partition.clone(),
        offsets: firsts[partition]..ends[partition],
    };
    Ok(partitions.iter().map(extent).collect())
}

/// Visits the committed records in partitions of one topic, until `each` breaks.
#[doc(hidden)]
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
    let spans = Vec::from_iter(
        extents
            .into_iter()
            .filter(|extent| !extent.offsets.is_empty())
            .map(span),
    );
    let Some(topic) = spans.first().map(|span| span.partition.topic.to_string()) else {
        return Ok(());
    };
    let mut props = consumer.clone();
    props.set("isolation.level", "read_committed");
    let partitions = Partitions::of_topics(&props, &[topic], LeaderTimeouts::default()).await?;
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
            Event::Missing(gap) => return Err(Error::Unread(gap)),
            Event::End => break,
        }
    }
    Ok(())
}
