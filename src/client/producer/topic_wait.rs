//! Waits for a topic's metadata before the first record is sent (Kafka: `KafkaProducer.waitOnMetadata`).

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
    let given = props.get("max.block.ms").and_then(|ms| ms.parse().ok());
    Duration::from_millis(given.unwrap_or(60_000))
}

/// Requests a topic's metadata until the topic exists or the client's timeout passes. Brokers may auto-create it.
pub(crate) async fn await_topic(admin: &Admin, topic: &str) -> Result<MetadataResponseTopic, ApiError> {
    let build_request = |version| {
        let name = TopicName(StrBytes::from_string(topic.to_string()));
        let requested = MetadataRequestTopic::default().with_name(Some(name));
        MetadataRequest::default()
            .with_topics(Some(vec![requested]))
            .with_allow_auto_topic_creation(true)
            .with_include_topic_authorized_operations(version >= FIRST_WITH_OPERATIONS)
    };
    let retry_if_retriable =
        |response: &MetadataResponse| match response.topics.first().map(|found| ErrorCode::from(found.error_code)) {
            Some(code) if code.is_retriable() => Verdict::Retry(ApiError::new(code, None)),
            _ => Verdict::Done,
        };
    let timeout_error = || {
        ApiError::timeout(format!(
            "Topic {topic} not present in metadata after {} ms.",
            admin.timeout().as_millis()
        ))
    };

    let response = match admin
        .request("metadata", Target::Any, build_request, retry_if_retriable)
        .await
    {
        Ok(response) => response,
        Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
            let is_unknown = e
                .chain()
                .any(|cause| cause.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            let cause = ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None);
            return Err(if is_unknown {
                timeout_error().caused_by(cause)
            } else {
                timeout_error()
            });
        }
        Err(e) => return Err(e),
    };
    admin.update_cache(&response);

    let found = response.topics.into_iter().next().ok_or_else(timeout_error)?;
    match ErrorCode::from(found.error_code) {
        ErrorCode::NONE => Ok(found),
        code => Err(refusal(code, topic)),
    }
}
