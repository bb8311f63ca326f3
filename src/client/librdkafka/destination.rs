//! What a producer waits for before its first record.

use std::time::Duration;

use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;

use super::batch_size;
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::router::{Target, Verdict};
use crate::props::Properties;
use crate::{ConnectConfig, config_def, needs};

/// The first Metadata version with a topic's authorized operations (KIP-430).
const FIRST_WITH_OPERATIONS: i16 = 8;

/// Returns `max.block.ms`: how long a send may wait for the topic's metadata. One minute by default.
pub fn max_block(props: &Properties) -> Duration {
    let props = config_def::effective(props).unwrap_or_default();
    let given = props.get("max.block.ms").and_then(|v| v.parse().ok());
    Duration::from_millis(given.unwrap_or(60_000))
}

/// Waits up to `max_block` until the cluster knows the topic, which a broker may create. Returns the partitions that
/// have a leader (Kafka: `KafkaProducer.waitOnMetadata`).
///
/// # Errors
/// Java's `TimeoutException: Topic T not present in metadata after N ms.`, an authorization or authentication error, or
/// an invalid name.
#[boxed]
pub async fn wait_on_metadata(props: &Properties, topic: &str, max_block: Duration) -> Result<Vec<i32>, ApiError> {
    needs::add_writes(props, topic);
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    let found = await_topic(&admin.with_timeout(max_block), topic).await?;
    let with_leader = found.partitions.iter().filter(|p| p.leader_id.0 >= 0);
    Ok(with_leader.map(|p| p.partition_index).collect())
}

/// A topic that exists, with what a producer has to know about it.
#[derive(Clone, Copy, Debug)]
pub struct Destination {
    /// `max.message.bytes`, if the user may read it.
    pub(crate) max_batch_bytes: Option<usize>,
    partitions: usize,
}

impl Destination {
    /// Waits like [`wait_on_metadata`], for `max.block.ms`.
    ///
    /// # Errors
    /// Those of [`wait_on_metadata`].
    #[boxed]
    pub async fn find(props: &Properties, topic: &str) -> Result<Self, ApiError> {
        needs::add_writes(props, topic);
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        let found = await_topic(&admin.with_timeout(max_block(props)), topic).await?;
        let max_batch_bytes = batch_size::limit_of(&admin, topic, found.topic_authorized_operations).await;
        Ok(Self {
            max_batch_bytes,
            partitions: found.partitions.len(),
        })
    }

    /// How many partitions the topic has.
    pub fn partitions(&self) -> usize {
        self.partitions
    }
}

pub(crate) async fn await_topic(admin: &Admin, topic: &str) -> Result<MetadataResponseTopic, ApiError> {
    let make = |version| {
        let name = TopicName(StrBytes::from_string(topic.to_string()));
        let requested = MetadataRequestTopic::default().with_name(Some(name));
        MetadataRequest::default()
            .with_topics(Some(vec![requested]))
            .with_allow_auto_topic_creation(true)
            .with_include_topic_authorized_operations(version >= FIRST_WITH_OPERATIONS)
    };
    let judge = |r: &MetadataResponse| match r.topics.first().map(|t| ErrorCode::from(t.error_code)) {
        Some(code) if code.is_retriable() => Verdict::Retry(ApiError::new(code, None)),
        _ => Verdict::Done,
    };
    let missing = || {
        ApiError::timeout(format!(
            "Topic {topic} not present in metadata after {} ms.",
            admin.timeout().as_millis()
        ))
    };
    let answer = match admin.request("metadata", Target::Any, make, judge).await {
        Ok(a) => a,
        Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
            let unknown = e.chain().any(|c| c.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            let cause = ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None);
            return Err(if unknown { missing().caused_by(cause) } else { missing() });
        }
        Err(e) => return Err(e),
    };
    let found = answer.topics.into_iter().next().ok_or_else(missing)?;
    match ErrorCode::from(found.error_code) {
        ErrorCode::NONE => Ok(found),
        code @ ErrorCode::TOPIC_AUTHORIZATION_FAILED => Err(ApiError::with_text(
            code,
            format!("Not authorized to access topics: [{topic}]"),
        )),
        code @ ErrorCode::INVALID_TOPIC_EXCEPTION => {
            Err(ApiError::with_text(code, format!("Invalid topics: [{topic}]")))
        }
        code => Err(ApiError::new(code, None)),
    }
}
