//! DeleteTopics (20), v1-6. Deletes topics by name or, since v6, by id (KIP-516). The name can be reused once the
//! response is sent. Files are removed in the background.

use std::collections::HashMap;

use kt_formats::wire::messages::delete_topics_request::DeleteTopicState;
use kt_formats::wire::messages::delete_topics_response::DeletableTopicResult;
use kt_formats::wire::messages::{DeleteTopicsRequest, DeleteTopicsResponse, TopicName};
use uuid::Uuid;

use super::shared::{error_fields, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::config::key;
use crate::metadata::{MetadataImage, MetadataRecord, RequestError};
use kt_formats::wire::ErrorCode;

/// First version with THROTTLING_QUOTA_EXCEEDED.
const STRICT_QUOTA_SINCE: i16 = 5;

pub async fn handle(cx: &RequestContext, req: DeleteTopicsRequest) -> DeleteTopicsResponse {
    let by_name = |name: TopicName| DeleteTopicState::default().with_name(Some(name));
    let requested: Vec<DeleteTopicState> = if cx.api_version >= 6 {
        req.topics
    } else {
        req.topic_names.into_iter().map(by_name).collect()
    };
    let mut counts: HashMap<(Option<TopicName>, Uuid), usize> = HashMap::new();
    for topic in &requested {
        *counts.entry((topic.name.clone(), topic.topic_id)).or_default() += 1;
    }
    let mut responses = Vec::with_capacity(requested.len());
    for topic in requested {
        let answer = DeletableTopicResult::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id);
        let (answer, result) = match counts.remove(&(topic.name.clone(), topic.topic_id)) {
            None => continue, // a duplicate, already in the response
            Some(1) => match delete(cx, &topic).await {
                Ok((name, id)) => (answer.with_name(Some(name)).with_topic_id(id), Ok(())),
                // The name of a topic given by id is included only if the client may describe it.
                Err((name, e)) => (answer.clone().with_name(name.or(answer.name)), Err(e)),
            },
            Some(_) => {
                let field = if topic.name.is_some() { "name" } else { "id" };
                (
                    answer,
                    Err(RequestError::new(
                        ErrorCode::INVALID_REQUEST,
                        format!("Duplicate topic {field}."),
                    )),
                )
            }
        };
        let (code, message) = error_fields(result.as_ref().err());
        responses.push(answer.with_error_code(code).with_error_message(message));
    }
    DeleteTopicsResponse::default().with_responses(responses)
}

/// An error, with the topic's name if the client may see it.
type Refused = (Option<TopicName>, RequestError);

async fn delete(cx: &RequestContext, topic: &DeleteTopicState) -> Result<(TopicName, Uuid), Refused> {
    let refused = |why: &str| Err((None, RequestError::new(ErrorCode::INVALID_REQUEST, why)));
    if !cx.node.config().bool(key!("delete.topic.enable")) {
        if cx.api_version < 3 {
            return refused("Topic deletion is disabled.");
        }
        return Err((None, ErrorCode::TOPIC_DELETION_DISABLED.into()));
    }
    if topic.name.is_some() && !topic.topic_id.is_nil() {
        return refused("You may not specify both topic name and topic id.");
    }
    if topic.name.is_none() && topic.topic_id.is_nil() {
        return refused("Neither topic name nor id were specified.");
    }
    let has_cluster = cx.may(Operation::Delete, Resource::Cluster);
    let may = |operation, name: &str| has_cluster || cx.may(operation, Resource::Topic(name));
    let denied = cx.authorization_error(Resource::Topic(""));
    if let Some(name) = topic.name.as_ref().filter(|name| !may(Operation::Describe, name)) {
        return Err((Some(name.clone()), denied.into()));
    }
    let mut visible_name = None;
    let deleted = cx
        .node
        .controller()
        .change(|image: &MetadataImage| {
            let found = match &topic.name {
                Some(name) => image.topic(name).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?,
                None => image.topic_by_id(topic.topic_id).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?,
            };
            if !may(Operation::Delete, &found.name) {
                visible_name = may(Operation::Describe, &found.name).then(|| topic_name(&found.name));
                return Err(denied.into());
            }
            cx.record_mutation(found.partitions.len(), STRICT_QUOTA_SINCE)?;
            let record = MetadataRecord::RemoveTopic { topic_id: found.id };
            Ok((vec![record], (topic_name(&found.name), found.id)))
        })
        .await;
    deleted.map_err(|e| (visible_name, e))
}
