//! Finds the dead-letter topic of a group, and appends to it wherever its leaders are.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kt_formats::Backoff;
use kt_formats::features::SHARE_VERSION;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::ProduceRequest;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use tokio::time::Instant;

use crate::api::call_locally;
use crate::config::key;
use crate::config::topic::{TopicConfig, topic_key};
use crate::metadata::RequestError;
use crate::metadata::image::config_resource;
use crate::metadata::topics::NewTopic;
use crate::node::Node;

/// The level of `share.version` that has dead letters.
const LEVEL: i16 = 2;
/// About as long as Kafka's five retries take.
const TIMEOUT_MS: u16 = 30_000;
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, thiserror::Error)]
pub(super) enum Undeliverable {
    #[error("the group has no errors.deadletterqueue.topic.name any more")]
    Unnamed,
    #[error(
        "the name of topic {topic} does not start with {prefix}, the brokers' errors.deadletterqueue.topic.name.prefix"
    )]
    Prefix { topic: String, prefix: String },
    #[error("topic {0} does not exist; create it with errors.deadletterqueue.group.enable=true")]
    Missing(String),
    #[error("topic {0} needs errors.deadletterqueue.group.enable=true")]
    Closed(String),
    #[error("topic {topic}: {}", error.text())]
    Refused { topic: String, error: RequestError },
}

fn group_setting(node: &Node, group_id: &str, name: &str) -> Option<String> {
    let image = node.image();
    let value = image.config(config_resource::GROUP, group_id)?.get(name)?.trim();
    (!value.is_empty()).then(|| value.to_owned())
}

fn topic_of(node: &Node, group_id: &str) -> Option<String> {
    group_setting(node, group_id, "errors.deadletterqueue.topic.name")
}

/// Whether the group gets dead letters. Warns if it asks for them in vain.
pub(crate) fn are_wanted(node: &Node, group_id: &str) -> bool {
    if topic_of(node, group_id).is_none() {
        return false;
    }
    if node.feature_level(SHARE_VERSION) < LEVEL {
        node.log(&format!(
            "share group {group_id} cannot write dead-letter records until you run 'kt features upgrade \
             --feature {SHARE_VERSION}={LEVEL}'"
        ));
        return false;
    }
    let config = node.config();
    let class = config
        .str(key!("group.share.dlq.manager.class.name"))
        .unwrap_or_default();
    !class.is_empty() && !class.ends_with(".NoOpShareGroupDLQManager")
}

pub(super) struct Destination {
    topic: String,
    pub copies_records: bool,
    pub max_batch_bytes: usize,
}

/// One life of the topic that takes dead letters.
struct Open {
    id: uuid::Uuid,
    partitions: i32,
    max_batch_bytes: usize,
}

impl Destination {
    pub async fn find(node: &Arc<Node>, group_id: &str) -> Result<Self, Undeliverable> {
        let topic = topic_of(node, group_id).ok_or(Undeliverable::Unnamed)?;
        let config = node.config();
        let prefix = config
            .str(key!("errors.deadletterqueue.topic.name.prefix"))
            .unwrap_or_default()
            .to_owned();
        if !topic.starts_with(&prefix) {
            return Err(Undeliverable::Prefix { topic, prefix });
        }
        let copies = group_setting(node, group_id, "errors.deadletterqueue.copy.record.enable");
        Ok(Self {
            max_batch_bytes: retrying(|| open(node, &topic)).await?.max_batch_bytes,
            copies_records: copies.is_some_and(|text| text.eq_ignore_ascii_case("true")),
            topic,
        })
    }

    /// Returns once all in-sync replicas have the batch.
    pub async fn append(&self, node: &Arc<Node>, source_partition: i32, records: Bytes) -> Result<(), Undeliverable> {
        retrying(|| async {
            // Each time, because a topic that was created again may not take dead letters.
            let open = open(node, &self.topic).await?;
            let partition = PartitionProduceData::default()
                .with_index(source_partition % open.partitions)
                .with_records(Some(records.clone()));
            self.produce(node, open.id, partition)
                .await
                .map_err(|error| refused(&self.topic, error))
        })
        .await
    }

    async fn produce(
        &self,
        node: &Arc<Node>,
        topic_id: uuid::Uuid,
        partition: PartitionProduceData,
    ) -> Result<(), RequestError> {
        let leader = node
            .leader_of(&self.topic, partition.index)
            .ok_or(ErrorCode::LEADER_NOT_AVAILABLE)?;
        let topic = TopicProduceData::default()
            .with_topic_id(topic_id)
            .with_partition_data(vec![partition]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(TIMEOUT_MS.into())
            .with_topic_data(vec![topic]);
        let response = match leader == node.id() {
            true => call_locally(node, &request).await?,
            false => node.call_broker(leader, &request).await?,
        };
        let mut answers = response.responses.iter().flat_map(|topic| &topic.partition_responses);
        let answer = answers.next().ok_or(ErrorCode::UNKNOWN_SERVER_ERROR)?;
        ErrorCode::from(answer.error_code)
            .into_result()
            .map_err(|code| RequestError {
                code,
                message: answer.error_message.as_ref().map(ToString::to_string),
            })
    }
}

fn refused(topic: &str, error: RequestError) -> Undeliverable {
    Undeliverable::Refused {
        topic: topic.to_owned(),
        error,
    }
}

/// Looks the topic up, after creating it if it is missing and the broker may.
async fn open(node: &Arc<Node>, name: &str) -> Result<Open, Undeliverable> {
    let broker = node.config();
    if node.image().topic(name).is_none() && broker.bool(key!("errors.deadletterqueue.auto.create.topics.enable")) {
        let configs = [
            ("errors.deadletterqueue.group.enable", "true"),
            ("message.timestamp.type", "CreateTime"),
        ];
        let new = NewTopic {
            name: name.to_owned(),
            partitions: -1,
            replication_factor: -1,
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            ..NewTopic::default()
        };
        node.create_topic(&new).await.map_err(|error| refused(name, error))?;
    }
    let image = node.image();
    let topic = image.topic(name).filter(|topic| !topic.partitions.is_empty());
    let topic = topic.ok_or_else(|| Undeliverable::Missing(name.to_owned()))?;
    let config = TopicConfig {
        broker: &broker,
        topic: image.config(config_resource::TOPIC, name),
    };
    if !config.bool(topic_key!("errors.deadletterqueue.group.enable")) {
        return Err(Undeliverable::Closed(name.to_owned()));
    }
    Ok(Open {
        id: topic.id,
        partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
        max_batch_bytes: usize::try_from(config.i64(topic_key!("max.message.bytes"))).unwrap_or(0),
    })
}

async fn retrying<T, F: Future<Output = Result<T, Undeliverable>>>(
    attempt: impl Fn() -> F,
) -> Result<T, Undeliverable> {
    let deadline = Instant::now() + Duration::from_millis(TIMEOUT_MS.into());
    let mut backoff = Backoff::up_to(LONGEST_PAUSE);
    loop {
        match attempt().await {
            Err(Undeliverable::Refused { error, .. }) if error.code.is_retriable() && Instant::now() < deadline => {}
            outcome => return outcome,
        }
        backoff.pause().await;
    }
}
