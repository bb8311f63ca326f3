//! The questions of a round. A broker that does not answer costs the time limit once, and leaves its part unknown.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, ListGroupsOptions, NodeInfo, OffsetSpec};
use kt_client::wording::{brief, obstacle};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed, join_all, topic_name};

use super::{Partition, Policy, Report, Topic, Visibility, groups};
use crate::health::lookups_at_once;
use crate::identity::{self, Identity};

/// While it is asked about, a partition takes more than a kilobyte.
const PARTITIONS_PER_REQUEST: usize = 2000;

/// The brokers and topics, without offsets.
pub async fn metadata(admin: &Admin) -> Result<Report, ApiError> {
    Ok(with_topics(admin, None).await?.0)
}

/// The offsets of these topics, and the groups that read them, without their lags.
#[boxed]
pub async fn of_topics(admin: &Admin, topics: BTreeSet<String>) -> Result<Report, ApiError> {
    let admin = &admin.with_timeout(admin.timeout().min(super::Options::default().limit));

    let (mut report, _) = with_topics(admin, Some(&topics)).await?;

    report.visibility = Visibility::of(admin).await?;
    let chosen = report.topics.iter().filter(|topic| topics.contains(&*topic.name));
    let wanted: HashSet<TopicPartition> = chosen.flat_map(Topic::topic_partitions).collect();
    let policy = Policy {
        topics: Some(Box::new(move |topic| topics.contains(topic))),
        ..Policy::default()
    };
    let listed = admin.list_groups(&ListGroupsOptions::default()).await?;
    let (readers, _) = groups::readers(listed, &mut report);
    let fetched = groups::fetch(admin, readers).await;
    groups::add(admin, fetched, &policy, &mut report).await;

    add_offsets(admin, Some(&wanted), &mut report).await;
    Ok(report)
}

/// The brokers, and those of these topics that exist. `None` stands for all topics.
pub(super) async fn with_topics(
    admin: &Admin,
    names: Option<&BTreeSet<String>>,
) -> Result<(Report, Identity), ApiError> {
    // Brokers without topic ids create an internal topic that they are asked about by name.
    let has_internal = names.into_iter().flatten().any(|name| topic_name::is_internal(name));
    let must_list_all = has_internal && admin.lacks_topic_ids().await;
    let names = names.filter(|_| !must_list_all);

    let mut answer = identity::metadata(admin, names).await?;
    admin.update_cache(&answer);
    if names.is_some() {
        answer.topics.retain(|topic| !topic.partitions.is_empty());
    }

    let identity = Identity::of(&answer);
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
    Ok((report, identity))
}

pub fn why(e: &ApiError) -> String {
    if e.is_retriable() {
        obstacle(e)
    } else if e.code == ErrorCode::GROUP_AUTHORIZATION_FAILED {
        "this user is not authorized to describe the group".to_owned()
    } else {
        crate::words::error_text(e).to_owned()
    }
}

/// The offsets in a partition.
type Bounds = Result<std::ops::Range<i64>, ApiError>;

/// Asks one leader, in parts. Once it has not answered, it is not asked again.
async fn bounds(admin: &Admin, partitions: &[TopicPartition]) -> Vec<Bounds> {
    let mut all = Vec::with_capacity(partitions.len());
    for part in partitions.chunks(lookups_at_once(admin, PARTITIONS_PER_REQUEST)) {
        let ask = async |spec| {
            let lookups = Vec::from_iter(part.iter().map(|tp| (tp.clone(), spec)));
            let answers = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
            answers.into_iter().map(|(_, found)| found.map(|found| found.offset))
        };
        let (ends, starts) = tokio::join!(ask(OffsetSpec::Latest), ask(OffsetSpec::Earliest));
        let first = all.len();
        all.extend(starts.zip(ends).map(|(start, end)| {
            let (start, end) = (start?, end?);
            Ok(start.min(end)..end)
        }));
        let is_silent = |bounds: &Bounds| bounds.as_ref().is_err_and(ApiError::is_retriable);
        if all[first..].iter().all(is_silent) {
            all.resize(partitions.len(), all[first].clone());
            break;
        }
    }
    all
}

/// Looks up the starts and ends of the partitions that are `wanted`, or of all.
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
    let answers = join_all(led.values().map(|partitions| bounds(admin, partitions))).await;
    let (mut failed, mut cause) = (Vec::new(), None);
    for (tp, bounds) in led.values().flatten().zip(answers.into_iter().flatten()) {
        match (bounds, report.partition_mut(tp)) {
            (Ok(bounds), Some(partition)) => (partition.start, partition.end) = (Some(bounds.start), Some(bounds.end)),
            (Ok(_), None) => {}
            (Err(e), _) => {
                failed.push(tp);
                cause.get_or_insert(e);
            }
        }
    }
    failed.sort();
    if let Some(e) = cause {
        report.add_gap(
            format!("the end offset of {} is not known: {}", brief(&failed), why(&e)),
            &e,
        );
    }
    if !offline.is_empty() {
        report.gaps.push(format!("there is no leader for {}", brief(&offline)));
    }
}
