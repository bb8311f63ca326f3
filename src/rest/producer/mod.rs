//! Writes the records of a request. They are batches already, so nothing lingers: each request takes a [`Lane`], and sends
//! its records to their leaders at once.

mod queue;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use kt_client::admin::Admin;
use kt_client::{ApiError, ConnectConfig, config_def, record_size};
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, Compression};
use kt_formats::wire::ErrorCode;
use kt_ops::storage::lane::Lane;
use kt_ops::storage::producer::partition_of;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::{Instant, timeout_at};

use self::queue::Queue;
use crate::failure::{Failure, KAFKA_RETRIABLE, MALFORMED, Result, TOO_LARGE};
use crate::topics::{Topic, Topics};

/// Requests that are written at a time. Others wait.
const LANES: usize = 256;
/// A broker answers the requests of a connection one by one, so lanes share this many to each broker.
const CONNECTIONS: usize = 16;
const BACKOFF: Duration = Duration::from_millis(100);

/// A record to write.
#[derive(Debug, Default)]
pub struct Outgoing<'a> {
    pub partition: Option<i32>,
    pub key: Option<Cow<'a, [u8]>>,
    pub value: Option<Cow<'a, [u8]>>,
    pub headers: Vec<(String, Option<Vec<u8>>)>,
    pub timestamp: i64,
}

/// The partition and the offset of a record that all in-sync replicas have.
pub type Outcome = std::result::Result<(i32, i64), Arc<Failure>>;

#[derive(Debug)]
pub struct Producer {
    connect: ConnectConfig,
    clients: [OnceCell<Admin>; CONNECTIONS],
    turns: Semaphore,
    idle: Mutex<Vec<Lane>>,
    created: AtomicUsize,
    /// Counts the requests, so that those without keys take turns among the partitions.
    requests: AtomicUsize,
    is_idempotent: bool,
    compression: Compression,
    /// `max.request.size`
    max_bytes: usize,
    /// `delivery.timeout.ms`
    time: Duration,
}

impl Producer {
    pub fn new(connect: ConnectConfig) -> std::result::Result<Self, ApiError> {
        // Refuses what Kafka's producer would refuse.
        kt_client::librdkafka::producer(&connect.props)?;
        let props = config_def::effective(&connect.props)?;
        let time_ms = props.get("delivery.timeout.ms").and_then(|ms| ms.parse().ok());
        Ok(Self {
            clients: Default::default(),
            turns: Semaphore::new(LANES),
            idle: Mutex::default(),
            created: AtomicUsize::new(0),
            requests: AtomicUsize::new(rand::random::<u16>().into()),
            is_idempotent: props
                .get("enable.idempotence")
                .is_none_or(|on| on.eq_ignore_ascii_case("true")),
            compression: props
                .get("compression.type")
                .and_then(Compression::from_name)
                .unwrap_or(Compression::None),
            max_bytes: record_size::max_request_size(&props),
            time: time_ms.map_or(crate::CLUSTER_TIME, Duration::from_millis),
            connect: connect.inside_client(),
        })
    }

    /// Writes records in their order, and returns the outcome of each once it is known.
    pub async fn write(&self, topics: &Topics, topic: Arc<Topic>, records: &[Outgoing<'_>]) -> Vec<Outcome> {
        let deadline = Instant::now() + self.time;
        let late = format!("No broker acknowledged the record within {} ms", self.time.as_millis());
        let mut write = Write {
            outcomes: vec![None; records.len()],
            queues: BTreeMap::new(),
            trouble: None,
            topic,
            records,
        };
        self.distribute(&mut write);
        let sent = timeout_at(deadline, async {
            let _turn = self.turns.acquire().await;
            // A lane does not come back from a write that is cut short, since its numbers may have been used.
            let mut lane = self.lane().await?;
            write.send(&mut lane, topics, self.compression).await?;
            lane.tidy();
            self.idle.lock().push(lane);
            Ok(())
        });
        let rest = Arc::new(match (sent.await, write.trouble) {
            (Ok(Err(failure)), _) => failure,
            (_, Some(why)) => Failure::new(
                KAFKA_RETRIABLE,
                format!("{late}; it may have been written. {}", why.text()),
            ),
            (_, None) => Failure::new(KAFKA_RETRIABLE, format!("{late}; it may have been written.")),
        });
        let settle = |outcome: Option<Outcome>| outcome.unwrap_or_else(|| Err(rest.clone()));
        write.outcomes.into_iter().map(settle).collect()
    }

    async fn lane(&self) -> Result<Lane> {
        if let Some(lane) = self.idle.lock().pop() {
            return Ok(lane);
        }
        let client = &self.clients[self.created.fetch_add(1, Ordering::Relaxed) % CONNECTIONS];
        let admin = client.get_or_try_init(|| Admin::connect(&self.connect)).await?;
        Ok(Lane::new(admin.clone(), self.is_idempotent))
    }

    /// Chooses partitions: by the key as Java's producer does, and one with a leader for all records without a key.
    fn distribute(&self, write: &mut Write<'_>) {
        let partitions = &write.topic.partitions;
        let turn = self.requests.fetch_add(1, Ordering::Relaxed) % partitions.len();
        let mut in_turn = partitions[turn..].iter().chain(partitions);
        let any = in_turn.find(|p| p.leader_id.0 >= 0).map_or(0, |p| p.partition_index);
        for (index, record) in write.records.iter().enumerate() {
            let partition = match (record.partition, &record.key) {
                (Some(partition), _) => partition,
                (None, Some(key)) => partitions[partition_of(key, partitions.len())].partition_index,
                (None, None) => any,
            };
            let too_large = record_size::size_error(queue::BATCH_BYTES + queue::size(record), self.max_bytes);
            let too_large = too_large.map(|e| Failure::new(TOO_LARGE, e.text()));
            match write.topic.partition(partition).err().or(too_large) {
                Some(failure) => write.outcomes[index] = Some(Err(Arc::new(failure))),
                None => {
                    let queue = write.queues.entry(partition);
                    queue.or_insert_with(|| Queue::new(self.max_bytes)).push(index);
                }
            }
        }
    }
}

/// The records of one request on their way.
struct Write<'a> {
    topic: Arc<Topic>,
    records: &'a [Outgoing<'a>],
    /// What is left to write to each partition.
    queues: BTreeMap<i32, Queue>,
    outcomes: Vec<Option<Outcome>>,
    /// The last error that may pass.
    trouble: Option<ApiError>,
}

impl Write<'_> {
    /// Sends a batch to each partition, until all records have an outcome.
    async fn send(&mut self, lane: &mut Lane, topics: &Topics, compression: Compression) -> Result<()> {
        let admin = lane.admin.once();
        while !self.queues.is_empty() {
            let (mut by_leader, mut is_stuck) = (BTreeMap::<i32, Vec<_>>::new(), false);
            for (number, queue) in &mut self.queues {
                let leader = self.topic.partition(*number)?.leader_id.0;
                if leader < 0 {
                    (is_stuck, self.trouble) = (true, Some(ErrorCode::LEADER_NOT_AVAILABLE.into()));
                    continue;
                }
                let partition = TopicPartition::new(self.topic.name.clone(), *number);
                let numbered = lane.number(&partition).await?;
                let batch = queue.batch(
                    self.records,
                    BatchOptions {
                        compression,
                        ..numbered
                    },
                );
                by_leader
                    .entry(leader)
                    .or_default()
                    .push((partition, self.topic.id, batch));
            }
            let calls = by_leader
                .iter()
                .map(|(leader, batches)| admin.produce(*leader, batches));
            let answers = join_all(calls.collect::<Vec<_>>()).await.into_iter().flatten();
            for ((partition, ..), answer) in by_leader.values().flatten().zip(answers) {
                is_stuck |= !self.settle(lane, partition, answer);
            }
            self.queues.retain(|_, queue| !queue.is_empty());
            if is_stuck {
                tokio::time::sleep(BACKOFF).await;
                topics.forget(&self.topic.name);
                match topics.for_writing(&self.topic.name, None).await {
                    Ok(topic) => self.topic = topic,
                    Err(failure) if failure.code == KAFKA_RETRIABLE => {}
                    Err(failure) => return Err(failure),
                }
            }
        }
        Ok(())
    }

    /// Takes the answer to a batch. Returns false if it has to be sent again after a pause.
    fn settle(
        &mut self,
        lane: &mut Lane,
        partition: &TopicPartition,
        answer: std::result::Result<i64, ApiError>,
    ) -> bool {
        let Some(queue) = self.queues.get_mut(&partition.partition) else {
            return true;
        };
        let error = match answer {
            Ok(base_offset) => {
                lane.advance(partition, queue.sent().len());
                for (offset, index) in (base_offset..).zip(queue.sent()) {
                    self.outcomes[*index] = Some(Ok((partition.partition, offset)));
                }
                queue.advance();
                queue.grow();
                return true;
            }
            Err(error) => error,
        };
        let has_lost_producer = matches!(
            error.code,
            ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
                | ErrorCode::UNKNOWN_PRODUCER_ID
                | ErrorCode::INVALID_PRODUCER_EPOCH
        );
        // Smaller batches find the records that are at fault, and spare the others. Older brokers call a record corrupt
        // that has no key for a compacted topic.
        let blames_records = matches!(
            error.code,
            ErrorCode::MESSAGE_TOO_LARGE
                | ErrorCode::RECORD_LIST_TOO_LARGE
                | ErrorCode::INVALID_RECORD
                | ErrorCode::INVALID_TIMESTAMP
                | ErrorCode::CORRUPT_MESSAGE
        );
        // These come before the batch is appended.
        let is_refused = matches!(
            error.code,
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::UNKNOWN_TOPIC_ID | ErrorCode::NOT_ENOUGH_REPLICAS
        );
        if error.is_retriable() && !blames_records {
            queue.is_in_doubt |= !is_refused;
            self.trouble = Some(error);
            return false;
        }
        if has_lost_producer && !queue.is_in_doubt {
            lane.forget(partition);
            self.trouble = Some(error);
            return false;
        }
        if blames_records && queue.split(self.records) {
            return true;
        }
        let is_unknown = error.code == ErrorCode::UNKNOWN_SERVER_ERROR;
        let mut failure = match blames_records {
            true => Failure::new(MALFORMED, error.text()),
            false => Failure::from(error),
        };
        if queue.is_in_doubt {
            failure = failure.at("The record may have been written");
        }
        // An unknown error may have come after the append.
        if queue.is_in_doubt || is_unknown {
            lane.forget(partition);
        }
        let failure = Arc::new(failure);
        for index in queue.sent() {
            self.outcomes[*index] = Some(Err(failure.clone()));
        }
        queue.advance();
        true
    }
}
