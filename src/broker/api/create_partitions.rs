//! CreatePartitions (37), v0-3. Adds partitions to topics. Replicas are placed by the controller or as requested.

use kt_formats::wire::messages::create_partitions_request::CreatePartitionsTopic;
use kt_formats::wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use kt_formats::wire::messages::{CreatePartitionsRequest, CreatePartitionsResponse};

use super::shared::{count_each, error_fields, raw_ids};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::topics::{self, PartitionIncrease};
use crate::metadata::{MetadataImage, RequestError};
use kt_formats::wire::ErrorCode;

/// First version with THROTTLING_QUOTA_EXCEEDED.
const STRICT_QUOTA_SINCE: i16 = 3;

pub async fn handle(cx: &RequestContext, req: CreatePartitionsRequest) -> CreatePartitionsResponse {
    let mut results: Vec<CreatePartitionsTopicResult> = Vec::with_capacity(req.topics.len());
    let mut counts = count_each(req.topics.iter().map(|topic| topic.name.as_str()));
    for topic in &req.topics {
        // A duplicate is answered once.
        let Some(count) = counts.remove(topic.name.as_str()) else {
            continue;
        };
        let result = if count > 1 {
            Err(RequestError::new(ErrorCode::INVALID_REQUEST, "Duplicate topic name."))
        } else {
            increase_partitions(cx, topic, req.validate_only).await
        };
        let (code, message) = error_fields(result.as_ref().err());
        // Kafka sends this error without a message.
        let message = message.filter(|_| code != ErrorCode::TOPIC_AUTHORIZATION_FAILED.code());
        results.push(
            CreatePartitionsTopicResult::default()
                .with_name(topic.name.clone())
                .with_error_code(code)
                .with_error_message(message),
        );
    }
    CreatePartitionsResponse::default().with_results(results)
}

async fn increase_partitions(
    cx: &RequestContext,
    topic: &CreatePartitionsTopic,
    validate_only: bool,
) -> Result<(), RequestError> {
    cx.authorize(Operation::Alter, Resource::Topic(&topic.name))?;
    let assignments = topic.assignments.as_ref();
    let assignments: Option<Vec<Vec<i32>>> =
        assignments.map(|all| all.iter().map(|a| raw_ids(&a.broker_ids)).collect());
    let plan = |image: &MetadataImage| {
        let increase = PartitionIncrease {
            name: &topic.name,
            count: topic.count,
            assignments: assignments.as_deref(),
        };
        let records = topics::increase_partitions(image, &increase)?;
        cx.node.replicas().check_open_files()?;
        let added = topic.count - records.len() as i32..topic.count;
        cx.node.replicas().check_dir_names(&topic.name, added)?;
        cx.record_mutation(records.len(), STRICT_QUOTA_SINCE)?;
        Ok(records)
    };
    if validate_only {
        return plan(&cx.image()).map(drop);
    }
    cx.node.controller().change(|image| Ok((plan(image)?, ()))).await
}
