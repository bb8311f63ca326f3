//! Reads the brokers, the topics and their start and end offsets.
//!
//! A broker that does not respond costs one timeout. Its offsets stay `None`, and the survey gets a gap.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, ListGroupsOptions, NodeInfo, OffsetSpec};
use kt_client::wording::{brief, obstacle};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed, topic_name};

use super::{Partition, Survey, Topic, groups};
use crate::identity::{self, Identity};
use crate::liveness::lookups_at_once;
use crate::visibility::Visibility;

/// Each partition takes more than a kilobyte of memory while its request is in flight.
const PARTITIONS_PER_REQUEST: usize = 2000;
/// How long [`of_topics`] waits for each response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The brokers and topics, without offsets.
pub async fn metadata(admin: &Admin) -> Result<Survey, ApiError> {
    let (survey, _identity) = with_topics(admin, None).await?;
    Ok(survey)
}

/// The offsets of these topics, and the groups that read them, without their lags.
#[boxed]
pub async fn of_topics(admin: &Admin, topics: BTreeSet<String>) -> Result<Survey, ApiError> {
    let admin = admin.with_timeout(admin.timeout().min(TIMEOUT));
    let admin = &admin.remembering_coordinators();

    let (mut survey, _) = with_topics(admin, Some(&topics)).await?;

    let all_groups = ListGroupsOptions::default();
    let (visibility, listed) = tokio::join!(Visibility::of(admin), admin.list_groups(&all_groups));
    survey.visibility = visibility?;

    let chosen = survey.topics.iter().filter(|topic| topics.contains(&*topic.name));
    let selected: HashSet<TopicPartition> = chosen.flat_map(Topic::topic_partitions).collect();

    let (consuming, _) = groups::consuming_groups(listed?, &mut survey);
    let fetched = groups::fetch(admin, consuming).await;
    groups::add(admin, fetched, &|topic| topics.contains(topic), &mut survey).await;

    add_offsets(admin, Some(&selected), &mut survey).await;
    Ok(survey)
}

/// The partitions of these topics with their offsets, and no groups.
pub async fn offsets_of_topics(admin: &Admin, topics: &BTreeSet<String>) -> Result<Survey, ApiError> {
    let (mut survey, _) = with_topics(admin, Some(topics)).await?;
    survey.topics.retain(|topic| topics.contains(&*topic.name));

    add_offsets(admin, None, &mut survey).await;
    Ok(survey)
}

/// The brokers, and those of these topics that exist. `None` stands for all topics. The [`Identity`] has the
/// cluster id and the topic ids.
///
/// If one of the names is an internal topic and the cluster has no topic ids, the survey has all topics.
pub async fn with_topics(admin: &Admin, names: Option<&BTreeSet<String>>) -> Result<(Survey, Identity), ApiError> {
    // Brokers without topic ids create an internal topic when a Metadata request names it. A request for all
    // topics avoids that.
    let has_internal = names.into_iter().flatten().any(|name| topic_name::is_internal(name));
    let must_list_all = has_internal && admin.lacks_topic_ids().await;
    let names = if must_list_all { None } else { names };

    let mut response = identity::metadata(admin, names).await?;
    admin.update_cache(&response);
    if names.is_some() {
        // A requested topic that does not exist comes back without partitions.
        response.topics.retain(|topic| !topic.partitions.is_empty());
    }

    let identity = Identity::of(&response);
    let brokers = response.brokers.iter().map(|broker| NodeInfo {
        id: broker.node_id.0,
        host: broker.host.to_string(),
        port: u16::try_from(broker.port).unwrap_or(0),
        rack: broker.rack.as_ref().map(ToString::to_string),
        is_fenced: false,
    });
    let mut survey = Survey {
        cluster_id: response.cluster_id.as_ref().map(ToString::to_string),
        controller: Some(response.controller_id.0).filter(|id| *id >= 0),
        brokers: brokers.collect(),
        ..Survey::default()
    };

    for topic in response.topics {
        let Some(name) = &topic.name else { continue };
        let mut partitions = vec![Partition::default(); topic.partitions.len()];
        for described in &topic.partitions {
            if let Some(partition) = usize::try_from(described.partition_index)
                .ok()
                .and_then(|index| partitions.get_mut(index))
            {
                partition.leader = Some(described.leader_id.0).filter(|id| *id >= 0);
                partition.is_led_by_preferred = described.replica_nodes.first() == Some(&described.leader_id);
                partition.replicas = described.replica_nodes.len();
                partition.in_sync = described.isr_nodes.len();
            }
        }
        survey.topics.push(Topic {
            name: Arc::from(name.as_str()),
            partitions,
        });
    }

    survey.brokers.sort_by_key(|broker| broker.id);
    survey.topics.sort_by(|a, b| a.name.cmp(&b.name));
    Ok((survey, identity))
}

/// Words an error as the reason for a gap in the survey.
pub fn why(e: &ApiError) -> String {
    if e.is_retriable() {
        obstacle(e)
    } else if e.code == ErrorCode::GROUP_AUTHORIZATION_FAILED {
        "this user is not authorized to describe the group".to_owned()
    } else {
        crate::words::error_text(e).to_owned()
    }
}

/// The start and end offsets of a partition.
type Bounds = Result<std::ops::Range<i64>, ApiError>;

/// Looks up the bounds of one leader's partitions, in chunks. If a whole chunk fails with retriable errors, the
/// remaining partitions get the same error without another request.
async fn bounds(admin: &Admin, partitions: &[TopicPartition]) -> Vec<Bounds> {
    let mut results = Vec::with_capacity(partitions.len());
    for chunk in partitions.chunks(lookups_at_once(admin, PARTITIONS_PER_REQUEST)) {
        let list_offsets = async |spec| {
            let lookups: Vec<_> = chunk.iter().map(|tp| (tp.clone(), spec)).collect();
            let responses = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
            responses.into_iter().map(|(_, found)| found.map(|found| found.offset))
        };
        let (ends, starts) = tokio::join!(list_offsets(OffsetSpec::Latest), list_offsets(OffsetSpec::Earliest));

        let chunk_start = results.len();
        results.extend(starts.zip(ends).map(|(start, end)| {
            let start = start?;
            let end = end?;
            Ok(start.min(end)..end)
        }));

        let is_retriable_failure = |bounds: &Bounds| bounds.as_ref().is_err_and(ApiError::is_retriable);
        if results[chunk_start..].iter().all(is_retriable_failure) {
            results.resize(partitions.len(), results[chunk_start].clone());
            break;
        }
    }
    results
}

/// Adds the start and end offsets of the `selected` partitions to the survey. `None` selects all partitions.
pub async fn add_offsets(admin: &Admin, selected: Option<&HashSet<TopicPartition>>, survey: &mut Survey) {
    let mut by_leader = BTreeMap::<i32, Vec<TopicPartition>>::new();
    let mut offline = Vec::new();
    for topic in &survey.topics {
        for (number, partition) in (0..).zip(&topic.partitions) {
            let tp = TopicPartition::new(topic.name.clone(), number);
            let is_selected = selected.is_none_or(|selected| selected.contains(&tp));
            if !is_selected {
                continue;
            }

            match partition.leader {
                Some(leader) => by_leader.entry(leader).or_default().push(tp),
                None => offline.push(tp),
            }
        }
    }

    let responses = join_all(by_leader.values().map(|partitions| bounds(admin, partitions))).await;
    let mut failed = Vec::new();
    let mut first_error = None;
    for (tp, bounds) in by_leader.values().flatten().zip(responses.into_iter().flatten()) {
        match (bounds, survey.partition_mut(tp)) {
            (Ok(bounds), Some(partition)) => {
                partition.start = Some(bounds.start);
                partition.end = Some(bounds.end);
            }
            (Ok(_), None) => {}
            (Err(e), _) => {
                failed.push(tp);
                first_error.get_or_insert(e);
            }
        }
    }

    failed.sort();
    if let Some(e) = first_error {
        survey.add_gap(
            format!("the end offset of {} is not known: {}", brief(&failed), why(&e)),
            &e,
        );
    }
    if !offline.is_empty() {
        survey.gaps.push(format!("there is no leader for {}", brief(&offline)));
    }
}
