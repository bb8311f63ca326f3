//! Writes the records of a request. They are batches already, so nothing lingers: each request takes a producer, and sends
//! its records to their leaders at once.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::producer::{self, Destination, Destinations, Error, OnRefusal, Options, Producer};
use kt_client::{ApiError, ConnectConfig, config_def, record_size};
use kt_formats::topic_name;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::failure::{Failure, KAFKA_RETRIABLE, MALFORMED, NO_TOPIC, Result, TOO_LARGE};

/// Requests that are written at a time. Others wait.
const PRODUCERS: usize = 256;
/// A broker answers the requests of a connection one by one, so producers share this many to each broker.
const CONNECTIONS: usize = 16;
/// A broker answers the same whether or not it has begun to create a topic. This is how long it gets for that.
const CREATION_TIME: Duration = Duration::from_secs(2);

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
pub struct Producers {
    connect: ConnectConfig,
    destinations: OnceCell<Destinations>,
    clients: [OnceCell<Admin>; CONNECTIONS],
    turns: Semaphore,
    idle: Mutex<Vec<Producer>>,
    created: AtomicUsize,
    /// `delivery.timeout.ms`
    time: Duration,
}

impl Producers {
    pub fn new(connect: ConnectConfig) -> std::result::Result<Self, ApiError> {
        // Refuses what Kafka's producer would refuse.
        kt_client::librdkafka::producer(&connect.props)?;
        let props = config_def::effective(&connect.props)?;
        let time_ms = props.get("delivery.timeout.ms").and_then(|ms| ms.parse().ok());
        let mut connect = connect.inside_client();
        let max_bytes = record_size::max_request_size(&props);
        connect.props.set("max.request.size", max_bytes.to_string());
        Ok(Self {
            connect,
            destinations: OnceCell::new(),
            clients: Default::default(),
            turns: Semaphore::new(PRODUCERS),
            idle: Mutex::default(),
            created: AtomicUsize::new(0),
            time: time_ms.map_or(crate::CLUSTER_TIME, Duration::from_millis),
        })
    }

    async fn destinations(&self) -> Result<&Destinations> {
        let new = async || {
            let admin = Admin::connect(&self.connect).await?;
            Ok(Destinations::new(&admin.with_timeout(crate::CLUSTER_TIME)))
        };
        self.destinations.get_or_try_init(new).await
    }

    /// A topic to write to, with `partition` if it has that. If it is missing, and no partition is named, brokers with
    /// `auto.create.topics.enable` create it, as for any producer.
    pub async fn destination(&self, name: &str, partition: Option<i32>) -> Result<Destination> {
        topic_name::validate(name).map_err(|why| Failure::new(NO_TOPIC, why))?;
        let creates = partition.is_none();
        let patience = if creates { CREATION_TIME } else { Duration::ZERO };
        let found = self
            .destinations()
            .await?
            .find(&name.into(), partition, creates, patience);
        found.await.map_err(|e| self.failure(e))
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "the server's clients choose the topics, as with Kafka's REST Proxy"
    )]
    async fn producer(&self) -> Result<Producer> {
        if let Some(producer) = self.idle.lock().pop() {
            return Ok(producer);
        }
        let client = &self.clients[self.created.fetch_add(1, Ordering::Relaxed) % CONNECTIONS];
        let admin = client.get_or_try_init(|| Admin::connect(&self.connect)).await?;
        let options = Options {
            timeout: Some(self.time),
            creates_topics: Some(CREATION_TIME),
            follows_recreated: true,
            destinations: Some(self.destinations().await?.clone()),
            ..Options::default()
        };
        Producer::start(admin.clone(), options)
            .await
            .map_err(|e| self.failure(e))
    }

    /// Writes records in their order, and returns the outcome of each once it is known.
    pub async fn write(&self, to: &Destination, records: &[Outgoing<'_>]) -> Vec<Outcome> {
        let deadline = Instant::now() + self.time;
        let late = Arc::new(Failure::new(KAFKA_RETRIABLE, format!("{}.", self.late())));
        let mut outcomes = vec![Err(late); records.len()];
        let ready = timeout_at(deadline, async { (self.turns.acquire().await, self.producer().await) });
        let (_turn, mut producer) = match ready.await {
            Ok((turn, Ok(producer))) => (turn, producer),
            Ok((_, Err(failure))) => return vec![Err(Arc::new(failure)); records.len()],
            Err(_) => return outcomes,
        };
        // Where each record of the outbox is in the request.
        let (mut outbox, mut indexes) = (producer.outbox(), Vec::with_capacity(records.len()));
        for (index, record) in records.iter().enumerate() {
            let headers = record.headers.iter();
            let outgoing = producer::Outgoing {
                partition: record.partition,
                timestamp: Some(record.timestamp),
                key: record.key.as_deref(),
                value: record.value.as_deref(),
                headers: &Vec::from_iter(headers.map(|(name, value)| (name.as_str(), value.as_deref()))),
            };
            match outbox.add(to, &outgoing) {
                Ok(_) => indexes.push(index),
                Err(e) => outcomes[index] = Err(Arc::new(self.failure(e))),
            }
        }
        // A producer does not come back from a write that is cut short, since its numbers may have been used.
        for receipt in producer.write(outbox, OnRefusal::GoOn, Some(deadline)).await {
            let result = receipt.result.map_err(|e| Arc::new(self.failure(e)));
            for (record, delta) in receipt.records.into_iter().zip(0..) {
                let place = |written: producer::Written| {
                    let offset = written.known_offset().map_or(written.offset, |first| first + delta);
                    (receipt.partition, offset)
                };
                outcomes[indexes[record]] = result.clone().map(place);
            }
        }
        self.idle.lock().push(producer);
        outcomes
    }

    fn late(&self) -> String {
        let ms = self.time.as_millis();
        format!("No broker acknowledged the record within {ms} ms; it may have been written")
    }

    fn failure(&self, error: Error) -> Failure {
        match error {
            Error::Record { cause, .. } => Failure::new(MALFORMED, cause.text()),
            Error::ExceedsRequestSize { bytes, limit, .. } => {
                Failure::new(TOO_LARGE, record_size::too_large(bytes, limit).text())
            }
            Error::TimedOut { cause, .. } => {
                Failure::new(KAFKA_RETRIABLE, format!("{}. {}", self.late(), cause.text()))
            }
            Error::NoTopic(name) => Failure::no_topic(&name),
            Error::NoPartition(partition) => Failure::no_partition(&partition.topic, partition.partition),
            Error::Refused {
                cause,
                may_be_written: true,
                ..
            } => Failure::from(cause).at("The record may have been written"),
            Error::Refused { cause, .. } | Error::Lookup { cause, .. } => cause.into(),
            other => ApiError::from(other).into(),
        }
    }
}
