//! Finds the first record at or after an offset, for example to learn the timestamp of a group's position.
//!
//! Kafka has no API for this, so the client fetches the record. A tiny Fetch request is usually enough, because a
//! broker returns at least the whole batch that contains the offset (KIP-74). More rounds are needed if the offset
//! points at transaction markers, aborted records, or a gap that compaction has left.
//!
//! This file sends the Fetch requests. Each partition has a [`Search`], which decides what to fetch and collects the
//! results. `Admin::drive` looks up the leaders, runs `search_at_leader` for each leader with its partitions, and
//! repeats that for the partitions whose leader has moved. A search keeps its results across those retries.

mod search;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};

use futures_util::future::FutureExt;
use futures_util::stream::{self, StreamExt};
use indexmap::IndexMap;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::record::Record;
use kt_formats::wire::messages::FetchRequest;
use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kt_formats::wire::messages::fetch_response::PartitionData;
use kt_formats::wire::protocol::VersionRange;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use self::search::{Fetch, Progress, Search};
use super::driver::{CallNames, Outcome, leaders};
use super::*;

/// Maximum number of concurrent requests to one broker.
const MAX_IN_FLIGHT: usize = 2048;
/// The search gives up after this many rounds that found only markers, aborted records and compacted batches.
const MAX_ROUNDS: usize = 32;

/// The result of searching for the first record at or after an offset.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ahead {
    Record {
        offset: i64,
        time_ms: i64,
        key: Option<Vec<u8>>,
    },
    /// There is no record before `until`, which is the end of the log.
    Nothing { until: i64 },
    /// The search found no record before `from`, and gave up there.
    Unseen { from: i64 },
}

impl Ahead {
    fn of(record: &Record<'_>) -> Self {
        Self::Record {
            offset: record.offset,
            time_ms: record.timestamp,
            key: record.key.map(<[u8]>::to_vec),
        }
    }
}

impl Admin {
    /// Returns, for each partition, the timestamp of the first record at or after the offset, in milliseconds since
    /// 1970, or `None` if there is no such record. An offset before the start of the log stands for the start.
    #[boxed]
    pub async fn record_times(&self, requested: &[(TopicPartition, i64)]) -> Items<TopicPartition, Option<i64>> {
        let time = |ahead| match ahead {
            Ahead::Record { time_ms, .. } => Some(time_ms),
            Ahead::Nothing { .. } | Ahead::Unseen { .. } => None,
        };
        let found = self.look_ahead(requested, IsolationLevel::ReadUncommitted).await;
        found.into_iter().map(|(tp, ahead)| (tp, ahead.map(time))).collect()
    }

    /// Finds the first record at or after each offset. With `ReadCommitted`, aborted records are skipped, but the
    /// records of an open transaction count. A partition may be requested with several offsets.
    #[doc(hidden)]
    #[boxed]
    pub async fn look_ahead(
        &self,
        requested: &[(TopicPartition, i64)],
        isolation: IsolationLevel,
    ) -> Items<TopicPartition, Ahead> {
        self.look_ahead_counting(requested, isolation, &mut 0).await
    }

    /// Like [`Self::look_ahead`], and adds the size of the batches that it has downloaded to `fetched_bytes`.
    #[doc(hidden)]
    #[boxed]
    pub async fn look_ahead_counting(
        &self,
        requested: &[(TopicPartition, i64)],
        isolation: IsolationLevel,
        fetched_bytes: &mut usize,
    ) -> Items<TopicPartition, Ahead> {
        let searches = &new_searches(requested, isolation);

        let names = CallNames {
            lookup: "recordTimes(api=METADATA)",
            request: "recordTimes(api=FETCH)",
        };
        let send = |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move { Ok(search_at_leader(admin, spec, keys, searches).await) }.boxed()
        };

        let partitions: Vec<TopicPartition> = searches.keys().cloned().collect();
        let search_results: HashMap<_, _> = self
            .drive(names, &partitions, leaders, send)
            .await
            .into_iter()
            .collect();

        *fetched_bytes += searches
            .values()
            .map(|search| search.lock().fetched_bytes)
            .sum::<usize>();

        let mut items = Items::with_capacity(requested.len());
        for (partition, offset) in requested {
            let search = searches[partition].lock();
            let ahead = match search.progress(*offset) {
                // An offset keeps its result even if its partition's search has failed later.
                Progress::Finished(result) => result.clone(),
                Progress::Unfinished { next_offset } => match &search_results[partition] {
                    // The search has given up after `MAX_ROUNDS`.
                    Ok(()) => Ok(Ahead::Unseen { from: next_offset }),
                    Err(e) => Err(e.clone()),
                },
            };
            items.push((partition.clone(), ahead));
        }
        items
    }
}

/// The search of each partition. Its fetches run concurrently, so it is behind a lock.
type Searches = IndexMap<TopicPartition, Mutex<Search>>;

fn new_searches(requested: &[(TopicPartition, i64)], isolation: IsolationLevel) -> Searches {
    let mut offsets_by_partition = IndexMap::<TopicPartition, BTreeSet<i64>>::new();
    for (partition, offset) in requested {
        offsets_by_partition
            .entry(partition.clone())
            .or_default()
            .insert(*offset);
    }

    let mut searches = Searches::new();
    for (partition, offsets) in offsets_by_partition {
        let search = Search::new(partition.clone(), offsets, isolation);
        searches.insert(partition, Mutex::new(search));
    }
    searches
}

/// Runs the searches of one leader's partitions concurrently. A retriable error makes `drive` look up the partition's
/// leader again.
async fn search_at_leader(
    admin: Admin,
    spec: CallSpec,
    partitions: Vec<TopicPartition>,
    searches: &Searches,
) -> Vec<(TopicPartition, Outcome<()>)> {
    // Newer versions identify topics only by id.
    let versions = VersionRange { min: 4, max: 12 };
    let leader = &Leader {
        admin,
        spec: CallSpec { versions, ..spec },
        in_flight: Semaphore::new(MAX_IN_FLIGHT),
    };

    let run = |partition: TopicPartition| async move {
        let outcome = match leader.search(&partition, &searches[&partition]).await {
            Err(e) if e.is_retriable() => Outcome::Relocate(e),
            result => Outcome::Done(result),
        };
        (partition, outcome)
    };
    stream::iter(partitions)
        .map(run)
        .buffer_unordered(MAX_IN_FLIGHT)
        .collect()
        .await
}

/// The broker that searches fetch from.
struct Leader {
    admin: Admin,
    spec: CallSpec,
    in_flight: Semaphore,
}

impl Leader {
    /// Fetches in rounds until every offset of the partition has a result. Only retriable errors are returned. Other
    /// errors are recorded in `search`.
    async fn search(&self, partition: &TopicPartition, search: &Mutex<Search>) -> Result<(), ApiError> {
        for round in 0..MAX_ROUNDS {
            let fetches = search.lock().plan(round);
            if fetches.is_empty() {
                break;
            }

            let in_flight = fetches.into_iter().map(|fetch| async move {
                let response = self.fetch(partition, fetch).await;
                search.lock().add(fetch, response)
            });
            join_all(in_flight).await.into_iter().collect::<Result<(), _>>()?;
        }
        Ok(())
    }

    async fn fetch(&self, partition: &TopicPartition, fetch: Fetch) -> Result<PartitionData, ApiError> {
        let _in_flight = self.in_flight.acquire().await;
        let call = self
            .admin
            .router
            .call(self.spec, |_| request(partition, fetch), |_| Verdict::Done);
        let response = Box::pin(call).await?;

        let data = response.responses.into_iter().flat_map(|topic| topic.partitions).next();
        data.ok_or_else(|| ApiError::kafka(format!("The server response did not contain a result for {partition}")))
    }
}

/// Builds a Fetch request that does not wait for new records. The broker returns at least one batch, whatever its size.
fn request(tp: &TopicPartition, fetch: Fetch) -> FetchRequest {
    let bytes = i32::try_from(fetch.bytes).unwrap_or(i32::MAX);
    let partition = FetchPartition::default()
        .with_partition(tp.partition)
        .with_fetch_offset(fetch.offset)
        .with_partition_max_bytes(bytes);
    let topic = FetchTopic::default()
        .with_topic(topic_name(&tp.topic))
        .with_partitions(vec![partition]);

    FetchRequest::default()
        .with_isolation_level(fetch.is_read_committed.into())
        .with_max_wait_ms(0)
        .with_min_bytes(0)
        .with_max_bytes(bytes)
        .with_topics(vec![topic])
}
