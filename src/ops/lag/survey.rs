//! The questions of a round. A broker that does not answer costs the time limit once, and leaves its part unknown.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState, GroupType, IsolationLevel, ListGroupsOptions, NodeInfo, OffsetSpec};
use kt_client::router::{Target, Verdict as Retry};
use kt_client::waits::{brief, obstacle};
use kt_formats::TopicPartition;
use kt_formats::join_all;
use kt_formats::wire::messages::MetadataRequest;

use super::{Group, Member, Partition, PartitionLag, Report, Topic, Verdict};

/// While it is asked about, a partition takes more than a kilobyte.
const PARTITIONS_PER_REQUEST: usize = 2000;

/// The brokers and topics, without offsets.
pub async fn metadata(admin: &Admin) -> Result<Report, ApiError> {
    let make = |_| MetadataRequest::default().with_topics(None);
    let answer = admin.request("metadata", Target::Any, make, |_| Retry::Done).await?;
    let brokers = answer.brokers.iter().map(|broker| NodeInfo {
        id: broker.node_id.0,
        host: broker.host.to_string(),
        port: u16::try_from(broker.port).unwrap_or(0),
        rack: broker.rack.as_ref().map(ToString::to_string),
        is_fenced: false,
    });
    let mut report = Report {
        cluster_id: answer.cluster_id.as_ref().map(ToString::to_string),
        controller: Some(answer.controller_id.0).filter(|id| *id >= 0),
        brokers: brokers.collect(),
        ..Report::default()
    };
    for topic in answer.topics {
        let Some(name) = &topic.name else { continue };
        let mut partitions = vec![Partition::default(); topic.partitions.len()];
        for p in &topic.partitions {
            if let Some(partition) = usize::try_from(p.partition_index)
                .ok()
                .and_then(|n| partitions.get_mut(n))
            {
                partition.leader = Some(p.leader_id.0).filter(|id| *id >= 0);
                partition.is_led_by_preferred = p.replica_nodes.first() == Some(&p.leader_id);
                (partition.replicas, partition.in_sync) = (p.replica_nodes.len(), p.isr_nodes.len());
            }
        }
        report.topics.push(Topic {
            name: Arc::from(name.as_str()),
            partitions,
        });
    }
    report.brokers.sort_by_key(|broker| broker.id);
    report.topics.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(report)
}

/// The names of the groups that may have offsets, and whether that is all of them.
pub async fn group_names(admin: &Admin, gaps: &mut Vec<String>) -> Result<(BTreeSet<String>, bool), ApiError> {
    let listed = admin.list_groups(&ListGroupsOptions::default()).await?;
    gaps.extend(listed.errors.first().map(|e| {
        format!(
            "groups may be missing, because a broker did not list its own: {}",
            why(e)
        )
    }));
    let has_offsets = |group: &kt_client::admin::GroupListing| {
        group.group_type != Some(GroupType::Share) && ["", "consumer", "streams"].contains(&group.protocol.as_str())
    };
    Ok((
        listed
            .groups
            .into_iter()
            .filter(has_offsets)
            .map(|group| group.group_id)
            .collect(),
        listed.errors.is_empty(),
    ))
}

fn why(e: &ApiError) -> String {
    if e.is_retriable() {
        obstacle(e)
    } else {
        e.text().to_owned()
    }
}

/// Adds those of these groups that exist, with their members and committed offsets.
pub async fn add_groups(admin: &Admin, names: Vec<String>, report: &mut Report) {
    let requests = Vec::from_iter(names.iter().map(|name| (name.clone(), None)));
    let (offsets, described) = tokio::join!(
        admin.list_group_offsets(&requests, false),
        admin.describe_consumer_groups(&names)
    );
    let (mut unknown, mut cause) = (Vec::new(), None);
    for ((name, offsets), (_, described)) in offsets.into_iter().zip(described) {
        let mut group = Group {
            name,
            ..Group::default()
        };
        let offsets = match (offsets, described) {
            (Err(e), _) | (_, Err(e)) if e.is_retriable() || e.is_authorization() => {
                unknown.push(group.name.clone());
                cause = Some(why(&e));
                report.groups.push(group);
                continue;
            }
            (Err(_), _) => continue,
            (Ok(offsets), Ok(described)) if described.state != GroupState::Dead => {
                (group.state, group.coordinator) = (Some(described.state.name()), Some(described.coordinator.id));
                (group.protocol_type, group.assignor) = (described.protocol, described.partition_assignor);
                let members = described.members.into_iter();
                group.members = members
                    .map(|m| Member {
                        host: m.host,
                        client_id: m.client_id,
                        assignment: m.assignment,
                    })
                    .collect();
                offsets
            }
            // Groups of Kafka Streams' own protocol have offsets, but are described differently.
            (Ok(offsets), _) if !offsets.is_empty() => {
                group.state = Some("Unknown");
                offsets
            }
            (Ok(_), _) => continue,
        };
        for (tp, committed) in offsets {
            // The offsets of a deleted topic outlast it for a while.
            let Some((topic, committed)) = report.topic(&tp.topic).zip(committed).filter(|(_, c)| c.offset >= 0) else {
                continue;
            };
            group.partitions.push(PartitionLag {
                member: group
                    .members
                    .iter()
                    .position(|member| member.assignment.binary_search(&tp).is_ok()),
                partition: TopicPartition::new(topic.name.clone(), tp.partition),
                offset: committed.offset,
                lag: None,
                lag_ms: None,
                verdict: Verdict::Unknown,
                commits: Arc::default(),
            });
        }
        report.groups.push(group);
    }
    report.gaps.extend(cause.map(|cause| {
        format!(
            "nothing is known of {}: {cause}",
            kt_client::waits::list("group", &unknown)
        )
    }));
}

/// The start and the end of a partition.
type Bounds = (Option<i64>, Result<i64, ApiError>);

/// Asks one leader, in parts. Once it has not answered, it is not asked again.
async fn bounds(admin: &Admin, partitions: &[TopicPartition], with_starts: bool) -> Vec<Bounds> {
    let mut all = Vec::with_capacity(partitions.len());
    for part in partitions.chunks(PARTITIONS_PER_REQUEST) {
        let ask = async |spec, count| {
            let lookups = Vec::from_iter(part.iter().take(count).map(|tp| (tp.clone(), spec)));
            let answers = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
            answers.into_iter().map(|(_, found)| found.map(|found| found.offset))
        };
        let (ends, mut starts) = tokio::join!(
            ask(OffsetSpec::Latest, part.len()),
            ask(OffsetSpec::Earliest, if with_starts { part.len() } else { 0 })
        );
        let first = all.len();
        all.extend(ends.map(|end| (starts.next().and_then(Result::ok), end)));
        let is_silent = |(_, end): &Bounds| end.as_ref().is_err_and(ApiError::is_retriable);
        if all[first..].iter().all(is_silent) {
            all.resize(partitions.len(), (None, all[first].1.clone()));
            break;
        }
    }
    all
}

/// Looks up the ends of the partitions that are `wanted`, or of all with their starts.
pub async fn add_offsets(admin: &Admin, wanted: Option<&HashSet<TopicPartition>>, report: &mut Report) {
    let (mut led, mut offline) = (BTreeMap::<i32, Vec<TopicPartition>>::new(), Vec::new());
    for topic in &report.topics {
        for (number, partition) in (0..).zip(&topic.partitions) {
            let tp = TopicPartition::new(topic.name.clone(), number);
            match partition.leader {
                _ if wanted.is_some_and(|wanted| !wanted.contains(&tp)) => {}
                Some(leader) => led.entry(leader).or_default().push(tp),
                None => offline.push(tp),
            }
        }
    }
    let answers = join_all(
        led.values()
            .map(|partitions| bounds(admin, partitions, wanted.is_none())),
    )
    .await;
    let (mut failed, mut cause) = (Vec::new(), None);
    for (tp, (start, end)) in led.values().flatten().zip(answers.into_iter().flatten()) {
        if let Err(e) = &end {
            failed.push(tp);
            cause.get_or_insert_with(|| why(e));
        }
        if let Some(partition) = report.partition_mut(tp) {
            (partition.start, partition.end) = (start, end.ok());
        }
    }
    failed.sort();
    let unknown = cause.map(|cause| format!("the end of {} is not known: {cause}", brief(&failed)));
    let leaderless = (!offline.is_empty()).then(|| format!("there is no leader for {}", brief(&offline)));
    report.gaps.extend(unknown.into_iter().chain(leaderless));
}
