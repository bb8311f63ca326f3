//! StreamsGroupHeartbeat (88), v0-1. The one request of the streams group protocol (KIP-1071): members use it to join,
//! stay alive, get their tasks, report revoked ones, and leave.
//!
//! Missing internal topics are created here, before the response. Kafka creates them in the background, which delays
//! the member's tasks by one heartbeat.

use std::collections::BTreeMap;

use kt_formats::wire::protocol::StrBytes;

use super::shared::{text, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::config::{Key, key};
use crate::group::GroupError;
use crate::group::shard::Group;
use crate::group::streams::tasks::{TaskSet, from_wire, to_wire};
use crate::group::streams::topology::{InternalTopic, MISSING_INTERNAL_TOPICS};
use crate::group::streams::{StreamsHeartbeat, StreamsHeartbeatReply, keeps_descriptions};
use crate::metadata::RequestError;
use crate::metadata::image::config_resource;
use crate::metadata::topics::NewTopic;
use kt_formats::features::STREAMS_VERSION;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::streams_group_heartbeat_response::{
    EndpointToPartitions, Status, TaskIds, TopicPartition,
};
use kt_formats::wire::messages::{StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};
use kt_java::config_def::split_list;

const MISSING_CLIENT_TAGS: i8 = 6;

pub async fn handle(cx: &RequestContext, req: StreamsGroupHeartbeatRequest) -> StreamsGroupHeartbeatResponse {
    let (group_id, member_id) = (req.group_id.clone(), req.member_id.clone());
    match heartbeat(cx, req).await {
        Ok(answer) => {
            let mut response = to_response(member_id, answer);
            add_settings(cx, &group_id, &mut response);
            if cx.api_version >= 1 && response.member_epoch >= 0 {
                add_requests(cx, &group_id, &mut response);
            }
            response
        }
        Err(error) => StreamsGroupHeartbeatResponse {
            error_code: error.code.code(),
            error_message: Some(error.message.into()),
            ..StreamsGroupHeartbeatResponse::default()
        },
    }
}

async fn heartbeat(
    cx: &RequestContext,
    req: StreamsGroupHeartbeatRequest,
) -> Result<StreamsHeartbeatReply, GroupError> {
    cx.check_feature(STREAMS_VERSION)?;
    let group_id = req.group_id.clone();
    cx.authorize(Operation::Read, Resource::Group(&group_id))
        .map_err(|denied| GroupError::from(denied.code))?;
    check_topics(cx, &req)?;
    let request = request(cx, req);
    request.validate(&group_id)?;
    let groups = cx.node.groups();
    let answer = groups.streams_group_heartbeat(&group_id, &request).await?;
    if answer.missing_topics.is_empty() {
        return Ok(answer);
    }
    let mut failed = Vec::new();
    for topic in &answer.missing_topics {
        if let Err(e) = create(cx, topic).await {
            failed.push(format!("{}: {}", topic.name, e.text()));
        }
    }
    if !failed.is_empty() {
        let mut answer = answer;
        let missing = answer
            .status
            .iter_mut()
            .find(|(code, _)| *code == MISSING_INTERNAL_TOPICS);
        if let Some((_, detail)) = missing {
            *detail = format!("{detail}; Creation failed: {}.", failed.join("; "));
        }
        return Ok(answer);
    }
    let again = StreamsHeartbeat {
        member_epoch: answer.member_epoch,
        ..request
    };
    let next = groups.streams_group_heartbeat(&group_id, &again).await?;
    Ok(StreamsHeartbeatReply {
        tasks: next.tasks.or(answer.tasks),
        ..next
    })
}

/// Checks that the client may describe all topics of its topology.
fn check_topics(cx: &RequestContext, req: &StreamsGroupHeartbeatRequest) -> Result<(), GroupError> {
    let subtopologies = req.topology.iter().flat_map(|topology| &topology.subtopologies);
    for subtopology in subtopologies {
        let named = subtopology
            .source_topics
            .iter()
            .chain(&subtopology.repartition_sink_topics);
        let internal = subtopology.repartition_source_topics.iter().map(|info| &info.name);
        let changelogs = subtopology.state_changelog_topics.iter().map(|info| &info.name);
        for topic in named.chain(internal).chain(changelogs) {
            cx.authorize(Operation::Describe, Resource::Topic(topic))
                .map_err(|_| GroupError::from(ErrorCode::TOPIC_AUTHORIZATION_FAILED))?;
        }
    }
    Ok(())
}

fn request(cx: &RequestContext, req: StreamsGroupHeartbeatRequest) -> StreamsHeartbeat {
    let owned = match (&req.active_tasks, &req.standby_tasks, &req.warmup_tasks) {
        (None, None, None) => None,
        (active, standby, warmup) => {
            let tasks = |tasks: &Option<Vec<TaskIds>>| from_wire(tasks.as_deref().unwrap_or_default());
            Some(TaskSet {
                active: tasks(active),
                standby: tasks(standby),
                warmup: tasks(warmup),
            })
        }
    };
    StreamsHeartbeat {
        member_id: req.member_id.to_string(),
        member_epoch: req.member_epoch,
        endpoint_epoch: req.endpoint_information_epoch,
        instance_id: req.instance_id,
        rack_id: req.rack_id,
        rebalance_timeout_ms: req.rebalance_timeout_ms,
        topology: req.topology,
        owned,
        process_id: req.process_id,
        user_endpoint: req.user_endpoint,
        client_tags: req.client_tags,
        task_offsets: req.task_offsets,
        task_end_offsets: req.task_end_offsets,
        shutdown_application: req.shutdown_application,
        client_id: cx.client_id().to_owned(),
        client_host: cx.client_host(),
    }
}

async fn create(cx: &RequestContext, topic: &InternalTopic) -> Result<(), RequestError> {
    let may_create = cx.authorize(Operation::Create, Resource::Cluster);
    if may_create.is_err() {
        cx.authorize(Operation::Create, Resource::Topic(&topic.name))?;
    }
    let new = NewTopic {
        name: topic.name.clone(),
        partitions: topic.partitions,
        replication_factor: if topic.replication_factor > 0 {
            topic.replication_factor
        } else {
            -1
        },
        configs: topic.configs.iter().cloned().collect(),
        ..NewTopic::default()
    };
    cx.node.create_topic(&new).await
}

fn to_response(member_id: StrBytes, answer: StreamsHeartbeatReply) -> StreamsGroupHeartbeatResponse {
    let status = answer.status.into_iter().map(|(status_code, detail)| Status {
        status_code,
        status_detail: detail.into(),
    });
    let status: Vec<Status> = status.collect();
    let topics = |topics: BTreeMap<String, Vec<i32>>| -> Vec<TopicPartition> {
        let topic = |(name, partitions): (String, Vec<i32>)| TopicPartition {
            topic: topic_name(&name),
            partitions,
        };
        topics.into_iter().map(topic).collect()
    };
    let queryable = answer.queryable.map(|all| {
        let one = all
            .into_iter()
            .map(|(user_endpoint, active, standby)| EndpointToPartitions {
                user_endpoint,
                active_partitions: topics(active),
                standby_partitions: topics(standby),
            });
        one.collect()
    });
    let tasks = answer.tasks.as_ref();
    StreamsGroupHeartbeatResponse {
        member_id: text(&member_id),
        member_epoch: answer.member_epoch,
        heartbeat_interval_ms: answer.heartbeat_interval_ms,
        status: (!status.is_empty()).then_some(status),
        active_tasks: tasks.map(|tasks| to_wire(&tasks.active)),
        standby_tasks: tasks.map(|tasks| to_wire(&tasks.standby)),
        warmup_tasks: tasks.map(|tasks| to_wire(&tasks.warmup)),
        endpoint_information_epoch: answer.endpoint_epoch,
        partitions_by_user_endpoint: queryable,
        ..StreamsGroupHeartbeatResponse::default()
    }
}

/// The group's own value for a key of the broker, which it has without the prefix.
fn own_setting(cx: &RequestContext, group_id: &str, key: Key) -> Option<String> {
    let image = cx.image();
    let own = image.config(config_resource::GROUP, group_id)?;
    own.get(key.name().trim_start_matches("group.")).cloned()
}

fn add_settings(cx: &RequestContext, group_id: &str, response: &mut StreamsGroupHeartbeatResponse) {
    let number = |key: Key| {
        let own = own_setting(cx, group_id, key).and_then(|text| text.trim().parse().ok());
        own.unwrap_or_else(|| cx.node.config().i64(key))
    };
    let narrow = |number: i64| i32::try_from(number).unwrap_or(i32::MAX);
    response.task_offset_interval_ms = narrow(number(key!("group.streams.task.offset.interval.ms")));
    let lag = number(key!("group.streams.acceptable.recovery.lag"));
    match cx.api_version {
        0 => response.acceptable_recovery_lag = narrow(lag),
        _ => response.acceptable_recovery_lag_v1 = lag,
    }
}

/// Asks the member for what the group lacks: the description of its topology, and client tags.
fn add_requests(cx: &RequestContext, group_id: &str, response: &mut StreamsGroupHeartbeatResponse) {
    let config = cx.node.config();
    let key = key!("group.streams.rack.aware.assignment.tags");
    let tags = own_setting(cx, group_id, key).map_or_else(|| config.list(key).to_vec(), |own| split_list(&own));
    let member_id = response.member_id.as_str();
    let lacks = cx.node.groups().describe_group(group_id, |group| match group {
        Some(Group::Streams(group)) => Some((
            group.needs_description_from(member_id),
            group.missing_tags(member_id, tags),
        )),
        _ => None,
    });
    // If the group has just moved, its new coordinator will ask.
    let Ok(Some((needs_description, missing_tags))) = lacks else {
        return;
    };
    response.topology_description_required = needs_description && keeps_descriptions(&config);
    if !missing_tags.is_empty() {
        let detail = format!(
            "Missing required client tags for rack-aware standby assignment: [{}]. Configure them via \
             'client.tag.<tagKey>' in your Streams config.",
            missing_tags.join(", ")
        );
        response.status.get_or_insert_default().push(Status {
            status_code: MISSING_CLIENT_TAGS,
            status_detail: detail.into(),
        });
    }
}
