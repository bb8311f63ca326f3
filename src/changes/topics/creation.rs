//! Creates topics, and retries while an earlier topic of the same name is still being deleted.
//!
//! With ZooKeeper, the brokers drop a deleted topic from their metadata at once, but its name stays taken until all
//! replicas are gone. Meanwhile the controller responds with `TOPIC_ALREADY_EXISTS`. So that error is final only once a
//! broker shows the topic.

use std::collections::VecDeque;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, CreatedTopic, NewTopic};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::changes::describe;
use crate::plan::{Each, propagation, results, split_into_requests};

/// How long to wait for the deletion. It cannot finish while a broker with a replica is down.
const DELETION_LIMIT: Duration = Duration::from_secs(30);

/// Kafka has no error code for a pending deletion. Its later releases put these words into the error message.
const MARKED_FOR_DELETION: &str = "is marked for deletion";

/// Whether a topic was not created because its predecessor's deletion has not finished.
pub fn is_being_deleted(error: &ApiError) -> bool {
    error.code == ErrorCode::TOPIC_ALREADY_EXISTS && error.text().contains(MARKED_FOR_DELETION)
}

/// Returns one result for each topic. A topic is *blocked* while its name is taken by one that is being deleted.
#[boxed]
pub(crate) async fn create(admin: &Admin, topics: &[NewTopic], validate_only: bool) -> Each<CreatedTopic> {
    let mut responses = send(admin, topics, validate_only).await;
    let mut blocked = find_blocked(admin, topics, &responses).await;
    if blocked.is_empty() {
        return responses;
    }

    // KRaft deletes a topic in one step. So there, a name is blocked only because another client has just created the
    // topic and the broker is behind, which needs a shorter wait.
    let uses_kraft = admin.uses_kraft().await;
    let limit = if uses_kraft { propagation::LIMIT } else { DELETION_LIMIT };
    let deadline = Instant::now() + limit.min(admin.timeout());

    let mut backoff = admin.backoff().for_polling();
    while !blocked.is_empty() && Instant::now() < deadline {
        backoff.wait().await;

        let retried: Vec<_> = blocked.iter().map(|index| topics[*index].clone()).collect();
        for (index, result) in blocked.into_iter().zip(send(admin, &retried, validate_only).await) {
            responses[index] = result;
        }
        blocked = find_blocked(admin, topics, &responses).await;
    }

    // With ZooKeeper, a name that is still blocked is waiting for a deletion. Not every release says so in its message,
    // so the error gets the words that `is_being_deleted` recognizes.
    if !uses_kraft {
        for index in blocked {
            let text = format!("Topic '{}' {MARKED_FOR_DELETION}.", topics[index].name);
            responses[index] = Err(ApiError::with_text(ErrorCode::TOPIC_ALREADY_EXISTS, text));
        }
    }
    responses
}

/// Returns the indexes of the topics whose names are taken, although they are being deleted or no broker shows them.
async fn find_blocked(admin: &Admin, topics: &[NewTopic], responses: &Each<CreatedTopic>) -> Vec<usize> {
    let mut blocked = Vec::new();
    let mut taken = Vec::new();
    for (index, result) in responses.iter().enumerate() {
        match result {
            Err(e) if is_being_deleted(e) => blocked.push(index),
            Err(e) if e.code == ErrorCode::TOPIC_ALREADY_EXISTS => taken.push(index),
            _ => {}
        }
    }
    if taken.is_empty() {
        return blocked;
    }

    let names: Vec<_> = taken.iter().map(|index| topics[*index].name.clone()).collect();
    for (index, described) in taken.into_iter().zip(describe(admin, &names).await) {
        let is_unknown_to_broker = matches!(described, Ok(None));
        if is_unknown_to_broker {
            blocked.push(index);
        }
    }
    blocked
}

async fn send(admin: &Admin, topics: &[NewTopic], validate_only: bool) -> Each<CreatedTopic> {
    // A request may cause only so many metadata records: one for the topic, and one for each partition and config.
    let records = |topic: &NewTopic| {
        let partitions = usize::try_from(topic.partitions.unwrap_or(1)).unwrap_or(1);
        1 + partitions.max(topic.assignments.len()) + topic.configs.len()
    };
    let mut requests = VecDeque::from(split_into_requests(topics, records));

    let mut responses = Vec::new();
    while let Some(request) = requests.pop_front() {
        let response = results(admin.create_topics(request, validate_only).await);

        // Only the controller knows its `num.partitions`. It creates no topic of a request that is too large.
        let is_too_large = response.iter().any(|result| result.as_ref().is_err_and(exceeds_limit));
        if is_too_large && request.len() > 1 && response.iter().all(Result::is_err) {
            let (first, second) = request.split_at(request.len() / 2);
            requests.push_front(second);
            requests.push_front(first);
        } else {
            responses.extend(response);
        }
    }
    responses
}

/// Kafka has one limit for the partitions of a request, and one for its metadata records. Both messages have these words.
fn exceeds_limit(error: &ApiError) -> bool {
    error.code == ErrorCode::POLICY_VIOLATION && error.text().to_lowercase().contains("excessively large")
}
