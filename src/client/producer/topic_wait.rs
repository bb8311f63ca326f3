//! Waits for a topic's metadata before the first record is sent (Kafka: `KafkaProducer.waitOnMetadata`).

use std::time::Duration;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use tokio::time::{Instant, timeout_at};

use crate::admin::Admin;
use crate::config_def;
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::net::metadata::{FIRST_WITH_CREATION_FLAG, refusal};
use crate::net::router::{Target, Verdict};
use crate::props::Properties;

/// The first Metadata version with a topic's authorized operations (KIP-430).
const FIRST_WITH_OPERATIONS: i16 = 8;
/// How long a request that is in flight at the deadline may still take, so that the error can name its result.
const LAST_ATTEMPT: Duration = Duration::from_millis(500);

/// Returns `max.block.ms`: how long a send may wait for the topic's metadata. One minute by default.
pub fn max_block(props: &Properties) -> Duration {
    let effective = config_def::effective(props).unwrap_or_default();
    let given = effective.get("max.block.ms").and_then(|ms| ms.parse().ok());

    let limit = given.map(Duration::from_millis).or(props.observer().wait_limit());
    limit.unwrap_or(Duration::from_secs(60))
}

/// Like [`await_topic`], and also returns whether the topic was missing at first. Only then does it take longer.
pub(crate) async fn find_or_create(admin: &Admin, topic: &str) -> Result<(MetadataResponseTopic, bool), ApiError> {
    let may_create = false;
    match request_topic(admin, topic, may_create).await {
        Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok((await_topic(admin, topic).await?, true)),
        found => Ok((found?, false)),
    }
}

/// Requests a topic's metadata until the topic exists or the client's timeout passes. Brokers may auto-create it.
pub(crate) async fn await_topic(admin: &Admin, topic: &str) -> Result<MetadataResponseTopic, ApiError> {
    let deadline = Instant::now() + admin.timeout();
    let mut backoff = admin.backoff();
    let wait = Wait::begin(admin.observer());

    // Kafka gives the same error while it creates a topic, and if it creates none.
    loop {
        let may_create = true;
        let missing = match timeout_at(deadline + LAST_ATTEMPT, request_topic(admin, topic, may_create)).await {
            Ok(Err(e)) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => ApiError::new(e.code, None),
            Ok(found) => return found,
            Err(_) => return Err(not_present(admin, topic)),
        };

        wait.set(
            || format!("topic '{topic}'"),
            || "there is no such topic, and the brokers have not created it".to_owned(),
        );
        if timeout_at(deadline, backoff.wait()).await.is_err() {
            return Err(not_present(admin, topic).caused_by(missing));
        }
    }
}

pub(crate) async fn request_topic(
    admin: &Admin,
    topic: &str,
    may_create: bool,
) -> Result<MetadataResponseTopic, ApiError> {
    let build_request = |version| {
        let name = TopicName(StrBytes::from_string(topic.to_string()));
        let requested = MetadataRequestTopic::default().with_name(Some(name));
        MetadataRequest::default()
            .with_topics(Some(vec![requested]))
            .with_allow_auto_topic_creation(may_create || version < FIRST_WITH_CREATION_FLAG)
            .with_include_topic_authorized_operations(version >= FIRST_WITH_OPERATIONS)
    };

    let response = admin
        .request("metadata", Target::Any, build_request, verdict)
        .await
        .map_err(|e| reword_timeout(e, admin, topic))?;
    admin.update_cache(&response);

    let Some(found) = response.topics.into_iter().next() else {
        return Err(not_present(admin, topic));
    };
    match ErrorCode::from(found.error_code) {
        ErrorCode::NONE => Ok(found),
        code => Err(refusal(code, topic)),
    }
}

/// Repeats the request while an existing topic has a retriable error.
fn verdict(response: &MetadataResponse) -> Verdict {
    match response.topics.first().map(|found| ErrorCode::from(found.error_code)) {
        Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => Verdict::Done,
        Some(code) if code.is_retriable() => Verdict::Retry(ApiError::new(code, None)),
        _ => Verdict::Done,
    }
}

/// Replaces the admin client's timeout with the one that Java's producer reports. Other errors stay as they are.
fn reword_timeout(error: ApiError, admin: &Admin, topic: &str) -> ApiError {
    if error.code == ErrorCode::REQUEST_TIMED_OUT {
        not_present(admin, topic)
    } else {
        error
    }
}

fn not_present(admin: &Admin, topic: &str) -> ApiError {
    ApiError::timeout(format!(
        "Topic {topic} not present in metadata after {} ms.",
        admin.timeout().as_millis()
    ))
}
