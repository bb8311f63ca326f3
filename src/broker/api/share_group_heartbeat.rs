//! ShareGroupHeartbeat (76), v1. The one request of the share group protocol (KIP-932): members use it to join, stay
//! alive, get their assignment, and leave.
//!
//! The share coordinator has no state for a partition that was never assigned in the group. The state is initialized
//! here, before the response. Kafka responds first, which delays the member's assignment by one heartbeat.

use kt_formats::wire::messages::share_group_heartbeat_response::{Assignment as WireAssignment, TopicPartitions};
use kt_formats::wire::messages::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::GroupError;
use crate::group::consumer::Assignment;
use crate::group::share::{ShareHeartbeat, ShareHeartbeatReply};
use crate::share::manager::id_partitions;
use kt_formats::features::SHARE_VERSION;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: ShareGroupHeartbeatRequest) -> ShareGroupHeartbeatResponse {
    let member_id = req.member_id.clone();
    match heartbeat(cx, req).await {
        Ok(answer) => ShareGroupHeartbeatResponse::default()
            .with_member_id(Some(member_id))
            .with_member_epoch(answer.member_epoch)
            .with_heartbeat_interval_ms(answer.heartbeat_interval_ms)
            .with_assignment(answer.assignment.map(to_wire)),
        Err(error) => ShareGroupHeartbeatResponse::default()
            .with_error_code(error.code.code())
            .with_error_message(Some(error.message.into())),
    }
}

async fn heartbeat(cx: &RequestContext, req: ShareGroupHeartbeatRequest) -> Result<ShareHeartbeatReply, GroupError> {
    cx.check_feature(SHARE_VERSION)?;
    let group_id = req.group_id.clone();
    cx.authorize(Operation::Read, Resource::Group(&group_id))
        .map_err(|denied| GroupError::from(denied.code))?;
    let names = req.subscribed_topic_names.as_ref();
    for topic in names.into_iter().flatten() {
        cx.authorize(Operation::Describe, Resource::Topic(topic))
            .map_err(|_| GroupError::from(ErrorCode::TOPIC_AUTHORIZATION_FAILED))?;
    }
    let request = ShareHeartbeat {
        member_id: req.member_id.to_string(),
        member_epoch: req.member_epoch,
        rack_id: req.rack_id.map(|rack| rack.to_string()),
        subscribed_topic_names: names.map(|names| names.iter().map(|name| name.to_string()).collect()),
        client_id: cx.client_id().to_owned(),
        client_host: cx.client_host(),
    };
    request.validate(&group_id)?;
    let groups = cx.node.groups();
    let answer = groups.share_group_heartbeat(&group_id, &request).await?;
    if answer.to_initialize.is_empty() {
        return Ok(answer);
    }
    let initialized = initialize_states(cx, &group_id, &answer).await;
    groups
        .report_share_initialization(&group_id, &answer.to_initialize, initialized.is_ok())
        .await?;
    if initialized.is_err() {
        // Retried on the next heartbeat.
        return Ok(answer);
    }
    let again = ShareHeartbeat {
        member_epoch: answer.member_epoch,
        ..request
    };
    let next = groups.share_group_heartbeat(&group_id, &again).await?;
    Ok(ShareHeartbeatReply {
        assignment: next.assignment.or(answer.assignment),
        ..next
    })
}

async fn initialize_states(cx: &RequestContext, group_id: &str, answer: &ShareHeartbeatReply) -> Result<(), ErrorCode> {
    let shares = cx.node.shares();
    shares.ensure_state_topic().await?;
    let partitions = id_partitions(&answer.to_initialize)
        .map(|partition| (partition, -1))
        .collect();
    let reset = shares.reset_states(group_id, answer.group_epoch, partitions).await;
    reset.into_values().collect()
}

fn to_wire(assignment: Assignment) -> WireAssignment {
    let topics = assignment.into_iter().map(|(topic_id, partitions)| {
        TopicPartitions::default()
            .with_topic_id(topic_id)
            .with_partitions(partitions.into_iter().collect())
    });
    WireAssignment::default().with_topic_partitions(topics.collect())
}
