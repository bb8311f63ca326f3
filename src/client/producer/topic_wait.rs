//! The wait for a topic before the first record (Kafka: `KafkaProducer.waitOnMetadata`).

use std::time::Duration;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;

use crate::admin::Admin;
use crate::config_def;
use crate::error::ApiError;
use crate::net::metadata::refusal;
use crate::net::router::{Target, Verdict};
use crate::props::Properties;

/// The first Metadata version with a topic's authorized operations (KIP-430).
const FIRST_WITH_OPERATIONS: i16 = 8;

/// Returns `max.block.ms`: how long a send may wait for the topic's metadata. One minute by default.
pub fn max_block(props: &Properties) -> Duration {
    let props = config_def::effective(props).unwrap_or_default();
    let given = props.get("max.block.ms").and_then(|v| v.parse().ok());
    Duration::from_millis(given.unwrap_or(60_000))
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
    admin.update_cache(&answer);

    let found = answer.topics.into_iter().next().ok_or_else(missing)?;
    match ErrorCode::from(found.error_code) {
        ErrorCode::NONE => Ok(found),
        code => Err(refusal(code, topic)),
    }
}
