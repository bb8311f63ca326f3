//! Writes the records that a sink cannot convert or transform to a topic, as they came (Kafka:
//! `DeadLetterQueueReporter`).

use std::sync::Arc;

use kt_client::producer::{self, Outgoing};
use kt_connect_plugins::{Config, Error, Result};
use kt_formats::{TopicPartition, record};
use kt_java::lang::now_ms;
use kt_records::storage::Topic;

use super::Task;
use super::pipeline::Fault;
use crate::error::client_error;
use crate::output::{self, FOR_EVER, Output};

const FACTOR: &str = "errors.deadletterqueue.topic.replication.factor";

struct Letter {
    timestamp: i64,
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
    headers: Vec<(String, Option<Vec<u8>>)>,
}

pub(super) struct DeadLetters {
    topic: Arc<str>,
    output: Output,
    /// The connector and the task, if headers are to tell about the fault.
    context: Option<(String, usize)>,
    waiting: Vec<Letter>,
}

impl DeadLetters {
    pub async fn new(task: &Task, config: &Config) -> Result<Option<Self>> {
        let Some(name) = config
            .text("errors.deadletterqueue.topic.name")
            .filter(|name| !name.is_empty())
        else {
            return Ok(None);
        };
        let topic = Topic {
            name: name.to_owned(),
            partitions: 1,
            replication_factor: config.number(FACTOR).unwrap_or(-1) as i16,
            factor_key: FACTOR.to_owned(),
            configs: Vec::new(),
        };
        let mut producer = task.clients.producer.clone();
        producer.set("client.id", format!("connector-dlq-producer-{}", task.id()));
        let open = async {
            topic.ensure(&output::connect(&task.clients.admin).await?).await?;
            Output::new(&producer, None, FOR_EVER).await
        };
        let failed =
            |e| Error::connect(format!("Could not initialize dead letter queue with topic={name}")).caused_by(e);
        let has_context = config.flag("errors.deadletterqueue.context.headers.enable");
        Ok(Some(Self {
            topic: name.into(),
            output: open.await.map_err(|e| failed(client_error(e)))?,
            context: has_context.then(|| (task.connector.clone(), task.number)),
            waiting: Vec::new(),
        }))
    }

    pub fn add(&mut self, partition: &TopicPartition, raw: &record::Record<'_>, fault: &Fault) {
        let header =
            |header: record::Header<'_>| (String::from_utf8_lossy(header.key).into(), header.value.map(Vec::from));
        let mut headers = Vec::from_iter(raw.headers.map(header));
        if let Some((connector, task)) = &self.context {
            let context = [
                ("topic", Some(partition.topic.to_string())),
                ("partition", Some(partition.partition.to_string())),
                ("offset", Some(raw.offset.to_string())),
                ("connector.name", Some(connector.clone())),
                ("task.id", Some(task.to_string())),
                ("stage", Some(fault.stage.to_owned())),
                ("class.name", Some(fault.class.to_owned())),
                ("exception.class.name", Some(fault.error.class.to_owned())),
                ("exception.message", fault.error.message.clone()),
                ("exception.stacktrace", Some(fault.error.trace())),
            ];
            headers
                .extend(context.map(|(name, text)| (format!("__connect.errors.{name}"), text.map(String::into_bytes))));
        }
        self.waiting.push(Letter {
            timestamp: if raw.timestamp < 0 { now_ms() } else { raw.timestamp },
            key: raw.key.map(Vec::from),
            value: raw.value.map(Vec::from),
            headers,
        });
    }

    /// Kafka only logs a letter that cannot be written, and loses it. Here the task fails, before it commits the offset.
    pub async fn flush(&mut self) -> Result<()> {
        let failed =
            |e: producer::Error| Error::connect("Could not write to the dead letter queue").caused_by(client_error(e));
        self.write().await.map_err(failed)
    }

    async fn write(&mut self) -> std::result::Result<(), producer::Error> {
        for letter in std::mem::take(&mut self.waiting) {
            let outgoing = Outgoing {
                partition: None,
                timestamp: Some(letter.timestamp),
                key: letter.key.as_deref(),
                value: letter.value.as_deref(),
                headers: &Vec::from_iter(
                    letter
                        .headers
                        .iter()
                        .map(|(key, value)| (key.as_str(), value.as_deref())),
                ),
            };
            self.output.push(&self.topic, outgoing).await?;
        }
        self.output.commit().await
    }
}
