//! librdkafka as a test client, which sends the requests of real applications.

use std::time::{Duration, Instant};

use kt::client::librdkafka::{self, DataContext};
use kt::client::props::Properties;
use rdkafka::ClientConfig;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::message::{Message, OwnedMessage};
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};

/// The time limit for every operation of librdkafka. Only a failing test reaches it.
pub const LIMIT: Duration = Duration::from_secs(60);

/// For the `metadata.recovery.strategy` of a producer that sends offsets while brokers are killed. If librdkafka 2.16
/// bootstraps again, it cannot end the thread of the group's coordinator, and `send_offsets_to_transaction` never returns.
pub const NO_REBOOTSTRAP: &str = "none";

fn config(bootstrap: &str) -> ClientConfig {
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", bootstrap);
    config
}

/// Returns the number of topics that a client with these Java properties can see. `kt` encrypts and authenticates
/// librdkafka's connections.
pub fn visible_topics(props: &Properties) -> usize {
    let mut config = librdkafka::consumer(props).expect("valid properties");
    config.rdkafka.set("allow.auto.create.topics", "false");
    let context = config.context().expect("a thread");
    let consumer = config.create(context, |c: &BaseConsumer<DataContext>| c.client());
    let metadata = consumer.expect("a consumer").fetch_metadata(None, LIMIT);
    metadata.expect("metadata").topics().len()
}

pub fn create_topic(bootstrap: &str, topic: &str, partitions: i32) {
    create_topic_with(bootstrap, topic, partitions, &[]);
}

/// Like [`create_topic`], with settings of the topic.
pub fn create_topic_with(bootstrap: &str, topic: &str, partitions: i32, settings: &[(&str, &str)]) {
    let new = NewTopic::new(topic, partitions, TopicReplication::Fixed(1));
    create(
        bootstrap,
        settings.iter().fold(new, |new, (key, value)| new.set(key, value)),
    );
}

/// Creates a topic with three replicas, of which two must have a record before it is acknowledged.
pub fn create_replicated_topic(bootstrap: &str, topic: &str, partitions: i32) {
    let new = NewTopic::new(topic, partitions, TopicReplication::Fixed(3));
    create(bootstrap, new.set("min.insync.replicas", "2"));
}

fn create(bootstrap: &str, new: NewTopic<'_>) {
    let admin: AdminClient<DefaultClientContext> = config(bootstrap).create().expect("an admin client");
    let options = AdminOptions::new().operation_timeout(Some(LIMIT));
    let created = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime")
        .block_on(admin.create_topics([&new], &options))
        .expect("a broker that answers");
    for topic in created {
        topic.expect("a topic created");
    }
}

/// Produces `(key, value)` pairs and returns when all are acknowledged.
pub fn produce<'a>(
    bootstrap: &str,
    topic: &str,
    settings: &[(&str, &str)],
    pairs: impl Iterator<Item = (&'a [u8], &'a [u8])>,
) {
    let mut config = config(bootstrap);
    for (key, value) in settings {
        config.set(*key, *value);
    }
    let producer: BaseProducer = config.create().expect("a producer");
    for (key, value) in pairs {
        let mut record = BaseRecord::to(topic).key(key).payload(value);
        while let Err((error, back)) = producer.send(record) {
            assert_eq!(
                error.rdkafka_error_code(),
                Some(rdkafka::types::RDKafkaErrorCode::QueueFull)
            );
            producer.poll(Duration::from_millis(100));
            record = back;
        }
    }
    producer.flush(LIMIT).expect("all records acknowledged");
}

/// Reads `count` records of a topic from its beginning, in a new group.
pub fn consume(bootstrap: &str, topic: &str, count: usize) -> Vec<OwnedMessage> {
    let group = super::broker::unique("it");
    let consumer: BaseConsumer = config(bootstrap)
        .set("group.id", &group)
        .set("auto.offset.reset", "earliest")
        .create()
        .expect("a consumer");
    consumer.subscribe(&[topic]).expect("a subscription");
    let start = Instant::now();
    let mut messages = Vec::new();
    while messages.len() < count && start.elapsed() < LIMIT {
        if let Some(message) = consumer.poll(Duration::from_millis(200)) {
            messages.push(message.expect("a record").detach());
        }
    }
    assert_eq!(messages.len(), count, "records of {topic}");
    messages
}

/// A record's value as text.
pub fn text(message: &OwnedMessage) -> String {
    String::from_utf8_lossy(message.payload().unwrap_or_default()).into_owned()
}

/// The message's key and partition.
pub fn key_and_partition(message: &OwnedMessage) -> (Vec<u8>, i32) {
    (message.key().unwrap_or_default().to_vec(), message.partition())
}
