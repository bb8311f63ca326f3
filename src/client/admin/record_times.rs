//! Finds the first record at or after an offset. Usually that takes only the batch that contains it (KIP-74).

use std::collections::HashMap;
use std::ops::ControlFlow;

use futures_util::future::FutureExt;
use futures_util::stream::{self, StreamExt};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::messages::FetchRequest;
use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kt_formats::wire::protocol::VersionRange;

use super::driver::{CallNames, Outcome, leaders};
use super::*;
use crate::consumer::fetch::{self, Aborted, Fetched};

/// Maximum number of concurrent requests to one broker.
const IN_FLIGHT: usize = 16;
/// The search gives up after this many requests without a record: only markers, aborted records and compacted batches.
const MAX_FETCHES: usize = 32;
/// What is asked for once a single batch and the one after it had no record.
const LATER_FETCH_BYTES: i32 = 1 << 20;

/// What lies ahead of an offset.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ahead {
    Record {
        offset: i64,
        time_ms: i64,
        key: Option<Vec<u8>>,
    },
    /// No record, up to this offset, which is the end.
    Nothing { until: i64 },
    /// No record up to this offset, where the search has given up.
    Unseen { from: i64 },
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

    /// Finds the first record at or after each offset. With `ReadCommitted` it passes over aborted records, but those of
    /// an open transaction count.
    #[doc(hidden)]
    #[boxed]
    pub async fn look_ahead(
        &self,
        requested: &[(TopicPartition, i64)],
        isolation: IsolationLevel,
    ) -> Items<TopicPartition, Ahead> {
        let offsets: HashMap<TopicPartition, i64> = requested.iter().cloned().collect();
        let offsets = &offsets;
        let keys: Vec<TopicPartition> = requested.iter().map(|(tp, _)| tp.clone()).collect();
        let names = CallNames {
            lookup: "recordTimes(api=METADATA)",
            fulfil: "recordTimes(api=FETCH)",
        };
        let fulfil = |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move {
                // Newer versions identify topics only by id.
                let versions = VersionRange { min: 4, max: 12 };
                let spec = CallSpec { versions, ..spec };
                let admin = &admin;
                let ask = |tp: TopicPartition| async move {
                    let found = admin.first_record(spec, &tp, offsets[&tp], isolation).await;
                    found.map(|outcome| (tp, outcome))
                };
                let answers: Vec<_> = stream::iter(keys).map(ask).buffer_unordered(IN_FLIGHT).collect().await;
                answers.into_iter().collect()
            }
            .boxed()
        };
        self.drive(names, &keys, leaders, fulfil).await
    }

    async fn first_record(
        &self,
        spec: CallSpec,
        tp: &TopicPartition,
        mut offset: i64,
        isolation: IsolationLevel,
    ) -> Result<Outcome<Ahead>, ApiError> {
        let mut skips_aborted = isolation == IsolationLevel::ReadCommitted;
        for attempt in 0..MAX_FETCHES {
            let bytes = if attempt < 2 { 1 } else { LATER_FETCH_BYTES };
            let make = |_| request(tp, offset, bytes).with_isolation_level(skips_aborted.into());
            let answer = self.router.call(spec, make, |_| Verdict::Done).await?;
            let topic = answer.responses.first();
            let Some(partition) = topic.and_then(|t| t.partitions.first()) else {
                let text = format!("The server response did not contain a result for {tp}");
                return Ok(Outcome::Done(Err(ApiError::kafka(text))));
            };
            if partition.error_code == ErrorCode::OFFSET_OUT_OF_RANGE.code() && offset < partition.log_start_offset {
                offset = partition.log_start_offset;
                continue;
            }
            if partition.error_code != 0 {
                return Ok(Outcome::from_leader_code(partition.error_code, || Ahead::Unseen {
                    from: offset,
                }));
            }
            let aborted = partition.aborted_transactions.iter().flatten().map(|txn| Aborted {
                producer_id: txn.producer_id.0,
                first_offset: txn.first_offset,
            });
            let records = partition.records.clone().unwrap_or_default();
            let fetched = Fetched::of(tp.clone(), offset, records, skips_aborted.then(|| aborted.collect()));
            match first_in(&fetched) {
                Ok(Some(record)) => return Ok(Outcome::Done(Ok(record))),
                Err(e) => return Ok(Outcome::Done(Err(e))),
                Ok(None) if fetched.next_offset >= partition.high_watermark => {
                    let until = fetched.next_offset;
                    return Ok(Outcome::Done(Ok(Ahead::Nothing { until })));
                }
                Ok(None) if fetched.next_offset > offset => offset = fetched.next_offset,
                // An open transaction begins here.
                Ok(None) if skips_aborted => skips_aborted = false,
                Ok(None) => break,
            }
        }
        Ok(Outcome::Done(Ok(Ahead::Unseen { from: offset })))
    }
}

/// At least one batch, whatever its size, without waiting for new records.
fn request(tp: &TopicPartition, offset: i64, bytes: i32) -> FetchRequest {
    let partition = FetchPartition::default()
        .with_partition(tp.partition)
        .with_fetch_offset(offset)
        .with_partition_max_bytes(bytes);
    let topic = FetchTopic::default()
        .with_topic(topic_name(&tp.topic))
        .with_partitions(vec![partition]);
    FetchRequest::default()
        .with_max_wait_ms(0)
        .with_min_bytes(0)
        .with_max_bytes(bytes)
        .with_topics(vec![topic])
}

fn first_in(fetched: &Fetched) -> Result<Option<Ahead>, ApiError> {
    let mut first = None;
    let read = fetched.read(&mut |record| {
        first = Some(Ahead::Record {
            offset: record.offset,
            time_ms: record.timestamp,
            key: record.key.map(<[u8]>::to_vec),
        });
        ControlFlow::Break(())
    });
    read.map_err(|damage| fetch::corrupt(&fetched.partition, damage.offset, damage.error))?;
    Ok(first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_formats::record::{BatchOptions, RecordBatchBuilder};

    #[test]
    fn the_first_record_at_or_after_the_offset_is_found() {
        let mut batch = RecordBatchBuilder::new(BatchOptions {
            base_offset: 5,
            ..BatchOptions::default()
        });
        for i in 0..3 {
            batch.append(1000 + i, None, Some(b"v"));
        }
        let bytes = batch.build();
        let time = |length: usize, offset| {
            let fetched = Fetched::of(TopicPartition::new("t", 0), offset, bytes.slice(..length), None);
            match first_in(&fetched).unwrap() {
                Some(Ahead::Record { time_ms, .. }) => Some(time_ms),
                _ => None,
            }
        };
        assert_eq!(
            [6, 2, 8].map(|offset| time(bytes.len(), offset)),
            [Some(1001), Some(1000), None]
        );
        assert_eq!([time(0, 8), time(bytes.len() - 1, 6)], [None, None]);
    }
}
