//! Writes records as Java's producer does, but in whole batches and only when asked to, which costs much less.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_client::router::{Target, Verdict};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::record::{Batch, BatchOptions, Compression, RecordBatchBuilder};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::{MetadataRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;
use kt_ops::storage::producer::{Producer, is_about_the_records, partition_of};
use kt_ops::storage::{BACKOFF, trouble};
use tokio::time::Instant;

type Result<T = ()> = std::result::Result<T, ApiError>;

const BATCH_BYTES: usize = 256 << 10;
/// What Java's producer adds to a record's key and value when it estimates the size.
const RECORD_OVERHEAD: usize = 85;
/// The patience of a client that never gives up.
pub(crate) const FOR_EVER: Duration = Duration::from_secs(365 * 24 * 3600);

pub(crate) async fn connect(props: &Properties) -> Result<Admin> {
    Admin::connect(&ConnectConfig::of_client(props)).await
}

#[derive(Debug, Default)]
pub(crate) struct Outgoing<'a> {
    pub partition: Option<i32>,
    pub timestamp: i64,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(&'a str, Option<&'a [u8]>)],
}

/// The batches that wait for a partition.
#[derive(Default)]
struct Lane {
    full: VecDeque<Bytes>,
    open: Option<RecordBatchBuilder>,
}

pub(crate) struct Output {
    admin: Admin,
    producer: Producer,
    compression: Compression,
    max_record_bytes: usize,
    ignores_keys: bool,
    /// The partitions of each topic.
    topics: HashMap<Arc<str>, Vec<Lane>>,
    /// Chooses the partition of records without a key.
    turn: usize,
}

impl Output {
    /// With a transactional id, this fences its earlier producers. A call fails once it has taken `patience`.
    pub async fn new(props: &Properties, transactional_id: Option<String>, patience: Duration) -> Result<Self> {
        let admin = connect(props).await?.with_timeout(patience);
        let get = |name| props.get(name).map(str::trim);
        Ok(Self {
            producer: Producer::new(admin.clone(), transactional_id).await?,
            admin,
            compression: get("compression.type")
                .and_then(Compression::from_name)
                .unwrap_or_default(),
            max_record_bytes: get("max.request.size").and_then(|n| n.parse().ok()).unwrap_or(1 << 20),
            ignores_keys: get("partitioner.ignore.keys").is_some_and(|flag| flag.eq_ignore_ascii_case("true"))
                || get("partitioner.class").is_some(),
            topics: HashMap::new(),
            turn: 0,
        })
    }

    /// Waits until a topic is there, which the broker may create for it. Returns the number of its partitions.
    async fn look_up(&self, topic: &str) -> Result<usize> {
        let name = TopicName(StrBytes::from_string(topic.to_owned()));
        let request = MetadataRequest::default()
            .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(name))]))
            .with_allow_auto_topic_creation(true);
        let start = Instant::now();
        let (mut pause, mut has_warned) = (BACKOFF / 20, false);
        loop {
            let answer = self
                .admin
                .request("metadata", Target::Any, |_| request.clone(), |_| Verdict::Done)
                .await?;
            let found = answer
                .topics
                .first()
                .map_or((0, 0), |topic| (topic.error_code, topic.partitions.len()));
            match ApiError::check(found.0, None) {
                Ok(()) if found.1 > 0 => return Ok(found.1),
                Err(e) if !e.is_retriable() => return Err(trouble::about(format_args!("topic {topic}"), &e)),
                _ if start.elapsed() > self.admin.timeout() => {
                    return Err(ApiError::timeout(format!("topic {topic} does not exist")));
                }
                _ if start.elapsed() > 20 * BACKOFF && !std::mem::replace(&mut has_warned, true) => {
                    tracing::warn!("waiting for topic {topic}, which the broker does not create; create it");
                }
                _ => {}
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(10 * BACKOFF);
        }
    }

    /// Adds a record to those that [`Self::flush`] writes.
    pub async fn push(&mut self, topic: &Arc<str>, record: Outgoing<'_>) -> Result {
        let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
        let headers: usize = record
            .headers
            .iter()
            .map(|(key, value)| key.len() + length(*value) + 2)
            .sum();
        let size = length(record.key) + length(record.value) + headers + RECORD_OVERHEAD;
        if size > self.max_record_bytes {
            let text = format!("a record for {topic} has {size} bytes, more than the producer's max.request.size");
            return Err(ApiError::with_text(ErrorCode::MESSAGE_TOO_LARGE, text));
        }
        let lanes = match self.topics.get_mut(topic) {
            Some(lanes) => lanes,
            None => {
                let lanes = Vec::from_iter((0..self.look_up(topic).await?).map(|_| Lane::default()));
                self.topics.entry(topic.clone()).or_insert(lanes)
            }
        };
        let number = match (record.partition, record.key.filter(|_| !self.ignores_keys)) {
            (Some(partition), _) => usize::try_from(partition).unwrap_or(usize::MAX),
            (None, Some(key)) => partition_of(key, lanes.len()),
            (None, None) => self.turn % lanes.len(),
        };
        let missing = || ApiError::kafka(format!("topic {topic} has no partition {number}"));
        let lane = lanes.get_mut(number).ok_or_else(missing)?;
        let full = lane.open.take_if(|open| open.estimated_size() + size > BATCH_BYTES);
        lane.full.extend(full.map(RecordBatchBuilder::build));
        let open = lane.open.get_or_insert_with(|| builder(self.compression));
        open.append_with_headers(record.timestamp, record.key, record.value, record.headers);
        Ok(())
    }

    /// Returns once the brokers have all records. `refused` decides about each one that they do not take.
    ///
    /// After an error, the output must not be used again.
    pub async fn flush(&mut self, mut refused: impl FnMut(ApiError) -> Result) -> Result {
        self.turn = self.turn.wrapping_add(1);
        let mut queues = Vec::new();
        for (topic, lanes) in &mut self.topics {
            for (lane, number) in lanes.iter_mut().zip(0..).filter(|(lane, _)| lane.open.is_some()) {
                let mut batches = std::mem::take(&mut lane.full);
                batches.extend(lane.open.take().map(RecordBatchBuilder::build));
                queues.push((TopicPartition::new(topic.clone(), number), batches));
            }
        }
        let start = Instant::now();
        while !queues.is_empty() {
            let firsts = Vec::from_iter(
                queues
                    .iter()
                    .map(|(partition, batches)| (partition.clone(), batches[0].clone())),
            );
            let mut is_spent = false;
            for ((partition, batches), result) in queues.iter_mut().zip(self.producer.send(&firsts).await) {
                let may_repeat = !self.producer.is_transactional() && start.elapsed() < self.admin.timeout();
                match result {
                    Ok(_) => drop(batches.pop_front()),
                    Err(e) if is_about_the_records(&e) => match halves(&batches.pop_front().unwrap_or_default())? {
                        Some(halves) => halves.into_iter().rev().for_each(|half| batches.push_front(half)),
                        None => refused(e)?,
                    },
                    // The topic may have been deleted, or the broker may have forgotten the producer.
                    Err(e) if trouble::passes(&e) && may_repeat => {
                        tracing::warn!("{}; trying again", e.text());
                        self.topics.remove(&partition.topic);
                        partition.partition %= i32::try_from(self.look_up(&partition.topic).await?).unwrap_or(1);
                        is_spent = true;
                    }
                    Err(e) => return Err(e),
                }
            }
            queues.retain(|(_, batches)| !batches.is_empty());
            if is_spent {
                tokio::time::sleep(BACKOFF).await;
                self.producer = Producer::new(self.admin.clone(), None).await?;
            }
        }
        Ok(())
    }

    /// Flushes, and commits the open transaction if there is one.
    pub async fn commit(&mut self) -> Result {
        self.flush(Err).await?;
        self.producer.commit().await
    }

    /// Makes the next record of each topic look for new partitions. All must have been flushed.
    pub fn forget_topics(&mut self) {
        self.topics.clear();
    }
}

fn builder(compression: Compression) -> RecordBatchBuilder {
    RecordBatchBuilder::new(BatchOptions {
        compression,
        ..BatchOptions::default()
    })
}

/// Splits a batch in two, unless it has only one record.
fn halves(bytes: &[u8]) -> Result<Option<[Bytes; 2]>> {
    let Some(batch) = Batch::parse(bytes)?.filter(|batch| batch.header.record_count > 1) else {
        return Ok(None);
    };
    let compression = batch.header.compression()?;
    let (mut halves, mut records) = ([builder(compression), builder(compression)], batch.records()?);
    while let Some(record) = records.next() {
        let is_late = halves[0].record_count() >= batch.header.record_count / 2;
        halves[usize::from(is_late)].append_record(&record?);
    }
    Ok(Some(halves.map(RecordBatchBuilder::build)))
}
