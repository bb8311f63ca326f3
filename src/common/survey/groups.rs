//! Reads the members and offsets of consumer groups, streams groups and share groups.
//!
//! [`fetch`] sends the requests, and [`add`] turns the responses into the groups of a [`Survey`]. A group whose
//! coordinator fails or refuses stays in the survey, with the reason.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{
    Admin, GroupDescription, GroupListings, GroupState, GroupType, Items, StreamsGroupDescription, StreamsMember,
};
use kt_client::wording::list;
use kt_formats::check::caught_up::GroupFacts;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use super::{GroupOffset, Member, NOT_COMMITTED, SHARE, Survey, SurveyedGroup, why};
use crate::visibility::hidden_topics;

/// The names of groups, each with its type if a broker has listed that.
pub type GroupTypes = BTreeMap<String, Option<GroupType>>;

/// Selects the listed groups whose protocol can have offsets. Also returns whether every broker has listed its groups.
pub fn consuming_groups(listed: GroupListings, survey: &mut Survey) -> (GroupTypes, bool) {
    if let Some(e) = listed.errors.first() {
        let gap = format!(
            "groups may be missing, because a broker did not list its own: {}",
            why(e)
        );
        survey.add_gap(gap, e);
    }
    let groups = listed.groups.into_iter();
    // A group has an empty protocol if its consumers only commit offsets, and never join it.
    let consuming = groups.filter(|group| ["", "consumer", "streams", SHARE].contains(&group.protocol.as_str()));

    let types = consuming.map(|group| (group.group_id, group.group_type));
    (types.collect(), listed.errors.is_empty())
}

fn names_of_type(groups: &GroupTypes, requested: GroupType) -> Vec<String> {
    let matching = groups.iter().filter(|(_, group_type)| **group_type == Some(requested));

    matching.map(|(name, _)| name.clone()).collect()
}

/// Where a group is in a partition.
#[derive(Clone, Copy, Debug)]
pub struct Position {
    pub offset: i64,
    /// The lag of a share group, as the broker reports it. The offset does not give the lag, because some records after
    /// it may already be acknowledged.
    lag: Option<i64>,
}

impl Position {
    const NONE: Self = Self {
        offset: NOT_COMMITTED,
        lag: None,
    };
}

pub type Positions = BTreeMap<TopicPartition, Position>;

/// The description of a group. `Ok(None)` if the group is not of the requested type.
type Described = Result<Option<SurveyedGroup>, ApiError>;

/// Whether the error only means that the group is not of the requested type, or that the cluster is too old for that
/// type.
fn means_other_group_type(admin: &Admin, e: &ApiError) -> bool {
    e.code == ErrorCode::GROUP_ID_NOT_FOUND || admin.tolerates(e)
}

/// Converts the descriptions in a response with `group`, and indexes them by group name.
fn by_name<D>(
    admin: &Admin,
    items: Items<String, D>,
    group: fn(D) -> Option<SurveyedGroup>,
) -> HashMap<String, Described> {
    let convert = |described: Result<D, ApiError>| match described {
        Err(e) if means_other_group_type(admin, &e) => Ok(None),
        described => described.map(group),
    };
    items
        .into_iter()
        .map(|(name, described)| (name, convert(described)))
        .collect()
}

fn share_group_of(described: GroupDescription) -> Option<SurveyedGroup> {
    group_of((described, BTreeSet::new()))
}

/// Converts a description and the topics that its members subscribe to. `None` if the group is dead.
fn group_of((described, mut subscribed): (GroupDescription, BTreeSet<String>)) -> Option<SurveyedGroup> {
    // The topics of a pattern that the broker evaluates show only in the assignments.
    for member in &described.members {
        let partitions = member
            .assignment
            .iter()
            .chain(member.target_assignment.iter().flatten());
        subscribed.extend(partitions.map(|partition| partition.topic.to_string()));
    }

    let member = |described: kt_client::admin::MemberDescription| Member {
        host: described.host,
        client_id: described.client_id,
        rack: described.rack_id,
        assignment: described.assignment,
    };
    (described.state != GroupState::Dead).then(|| SurveyedGroup {
        name: described.group_id,
        state: Some(described.state.name()),
        coordinator: Some(described.coordinator.id),
        protocol_type: described.protocol,
        assignor: described.partition_assignor,
        members: described.members.into_iter().map(member).collect(),
        subscribed,
        ..SurveyedGroup::default()
    })
}

/// Converts the description of a streams group. `None` if the group is dead.
fn streams_group_of(described: StreamsGroupDescription) -> Option<SurveyedGroup> {
    if described.state == GroupState::Dead {
        return None;
    }

    // The topology outlasts the members, but a group without members subscribes to nothing.
    let mut subscribed = BTreeSet::new();
    if !described.members.is_empty() {
        for subtopology in &described.subtopologies {
            subscribed.extend(subtopology.source_topics.iter().cloned());
            subscribed.extend(subtopology.repartition_topics.iter().cloned());
        }
    }

    let members = described
        .members
        .iter()
        .map(|member| streams_member_of(member, &described))
        .collect();
    Some(SurveyedGroup {
        name: described.group_id.clone(),
        state: Some(described.state.name()),
        coordinator: Some(described.coordinator.id),
        protocol_type: "streams".to_owned(),
        members,
        subscribed,
        ..SurveyedGroup::default()
    })
}

/// Converts a member of a streams group, which is assigned tasks instead of partitions. A task reads the partition
/// with its number in every input topic of its subtopology.
fn streams_member_of(member: &StreamsMember, group: &StreamsGroupDescription) -> Member {
    let mut assignment = BTreeSet::new();

    for tasks in &member.tasks.active {
        for subtopology in &group.subtopologies {
            if subtopology.id != tasks.subtopology_id {
                continue;
            }

            for topic in subtopology.source_topics.iter().chain(&subtopology.repartition_topics) {
                for number in &tasks.partitions {
                    assignment.insert(TopicPartition::new(topic.as_str(), *number));
                }
            }
        }
    }

    Member {
        host: member.host.clone(),
        client_id: member.client_id.clone(),
        rack: None,
        assignment: assignment.into_iter().collect(),
    }
}

/// Describes groups of all types. Each type has a different API.
async fn describe(admin: &Admin, groups: &GroupTypes) -> HashMap<String, Described> {
    use GroupType::{Classic, Consumer, Share, Streams};

    let as_listed =
        [Classic, Consumer, Share, Streams].map(|listed| describe_as(admin, listed, names_of_type(groups, listed)));
    let mut described: HashMap<String, Described> = join_all(as_listed).await.into_iter().flatten().collect();

    // The remaining groups were listed without a type, or have changed it, so each API is tried in turn. The request
    // for consumer groups also finds classic groups.
    for candidate in [Consumer, Share, Streams] {
        let undescribed = groups
            .keys()
            .filter(|name| matches!(described.get(*name), None | Some(Ok(None))));
        let names = undescribed.cloned().collect();

        described.extend(describe_as(admin, candidate, names).await);
    }
    described
}

/// Describes groups with the API of one group type. Sends no request for an empty list.
async fn describe_as(admin: &Admin, group_type: GroupType, names: Vec<String>) -> HashMap<String, Described> {
    match group_type {
        GroupType::Classic => by_name(admin, admin.describe_classic_subscriptions(&names).await, group_of),
        GroupType::Share => by_name(admin, admin.describe_share_groups(&names).await, share_group_of),
        GroupType::Streams => {
            let mut described = by_name(admin, admin.describe_streams_groups(&names).await, streams_group_of);

            // A streams group whose members have not yet sent a topology cannot be described, but it still has offsets.
            // So its error is dropped, and only retriable errors and authorization errors are kept. The caller then
            // tries the other APIs, and their `Ok(None)` keeps the group in the survey, without members.
            described.retain(|_, group| match group {
                Ok(_) => true,
                Err(e) => e.is_retriable() || e.is_authorization(),
            });
            described
        }
        _ => by_name(admin, admin.describe_subscriptions(&names).await, group_of),
    }
}

pub async fn committed_offsets(admin: &Admin, names: &[String]) -> HashMap<String, Result<Positions, ApiError>> {
    let requests: Vec<_> = names.iter().map(|name| (name.clone(), None)).collect();
    let mut by_group = HashMap::new();
    let require_stable = false;

    for (name, offsets) in admin.list_group_offsets(&requests, require_stable).await {
        let positions = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Ok(Positions::new()),
            Err(e) => Err(e),
            Ok(offsets) => {
                let mut positions = Positions::new();
                for (partition, committed) in offsets {
                    if let Some(committed) = committed
                        && committed.offset >= 0
                    {
                        let offset = committed.offset;
                        positions.insert(partition, Position { offset, lag: None });
                    }
                }
                Ok(positions)
            }
        };
        by_group.insert(name, positions);
    }
    by_group
}

/// Reads the start offsets of share groups, which take the place of committed offsets.
async fn share_start_offsets(admin: &Admin, share_groups: &[String]) -> HashMap<String, Result<Positions, ApiError>> {
    if share_groups.is_empty() {
        return HashMap::new();
    }
    let position = |found: kt_client::admin::ShareOffset| Position {
        offset: found.start_offset,
        lag: found.lag,
    };
    let positions = |offsets: kt_client::admin::ShareOffsets| {
        let entries = offsets.into_iter();
        entries
            .map(|(tp, found)| (tp, found.map_or(Position::NONE, position)))
            .collect()
    };
    let entries = admin.list_share_group_offsets(share_groups).await.into_iter();
    entries.map(|(name, offsets)| (name, offsets.map(positions))).collect()
}

/// Reads the commits and the subscription of a group of any type. A group that does not exist has neither.
///
/// # Errors
/// Its coordinator refuses or does not respond.
#[boxed]
pub async fn group_facts(admin: &Admin, name: &str) -> Result<GroupFacts, ApiError> {
    let names = [name.to_owned()];

    // The offsets come first: a group that joins and commits between the two requests must not lack its subscription.
    let mut offsets = committed_offsets(admin, &names).await;
    let of_unknown_type = GroupTypes::from([(name.to_owned(), None)]);
    let described = describe(admin, &of_unknown_type).await.remove(name);
    let group = match described {
        Some(Ok(Some(group))) => group,
        Some(Ok(None)) | None => SurveyedGroup::default(),
        Some(Err(e)) => return Err(e),
    };
    if group.is_share() {
        offsets = share_start_offsets(admin, &names).await;
    }

    let mut positions = offsets.remove(name).transpose()?.unwrap_or_default();
    positions.retain(|_, position| position.offset >= 0);

    Ok(GroupFacts {
        committed: positions
            .into_iter()
            .map(|(partition, position)| (partition, position.offset))
            .collect(),
        is_rebalancing: matches!(group.state, Some("PreparingRebalance" | "CompletingRebalance")),
        subscribed: group.subscribed,
        may_hide_offsets: false,
    })
}

/// The coordinators' responses for a set of groups.
#[derive(Debug)]
pub struct Fetched {
    names: Vec<String>,
    offsets: HashMap<String, Result<Positions, ApiError>>,
    described: HashMap<String, Described>,
}

impl Fetched {
    /// The groups that exist and were described.
    fn groups(&self) -> impl Iterator<Item = &SurveyedGroup> {
        self.described.values().flatten().flatten()
    }

    fn subscribed(&self) -> impl Iterator<Item = &String> {
        self.groups().flat_map(|group| &group.subscribed)
    }

    /// The topics that the groups subscribe to, are assigned, or have offsets in.
    pub fn topics(&self) -> BTreeSet<String> {
        let members = self.groups().flat_map(|group| &group.members);
        let assigned = members.flat_map(|member| &member.assignment);
        let committed = self.offsets.values().flatten().flat_map(Positions::keys);

        let of_partitions = assigned.chain(committed).map(|partition| partition.topic.to_string());
        of_partitions.chain(self.subscribed().cloned()).collect()
    }
}

/// Requests the offsets and the descriptions of groups concurrently.
pub async fn fetch(admin: &Admin, groups: GroupTypes) -> Fetched {
    let names: Vec<String> = groups.keys().cloned().collect();
    let listed_as_share = names_of_type(&groups, GroupType::Share);
    let (mut offsets, share_offsets, described) = tokio::join!(
        committed_offsets(admin, &names),
        share_start_offsets(admin, &listed_as_share),
        describe(admin, &groups)
    );

    // A share group's start offsets replace its committed offsets. A group that the user has named was not listed, so
    // its type shows only now, and its start offsets take another request.
    let mut other_share_groups = Vec::new();
    for group in described.values().flatten().flatten().filter(|group| group.is_share()) {
        match share_offsets.get(&group.name) {
            Some(positions) => {
                offsets.insert(group.name.clone(), positions.clone());
            }
            None => other_share_groups.push(group.name.clone()),
        }
    }
    offsets.extend(share_start_offsets(admin, &other_share_groups).await);

    Fetched {
        names,
        offsets,
        described,
    }
}

/// Adds each group that exists to the survey, with a row for each partition that it has an offset in or is assigned.
pub async fn add(admin: &Admin, fetched: Fetched, has_topic: &(dyn Fn(&str) -> bool + Sync), survey: &mut Survey) {
    // A topic that the brokers do not list is missing, or an ACL hides it. If they do not say which, it counts as
    // hidden.
    let unlisted = fetched.subscribed().filter(|topic| survey.topic(topic).is_none());
    let unlisted: BTreeSet<String> = unlisted.cloned().collect();
    let hidden = hidden_topics(admin, &unlisted)
        .await
        .unwrap_or_else(|_| unlisted.clone());
    let missing = &unlisted - &hidden;

    let Fetched {
        names,
        mut offsets,
        mut described,
    } = fetched;

    let mut undescribed = Vec::new();
    let mut failure = None::<ApiError>;

    for name in names {
        // A group that lacks either response is treated like one that does not exist.
        let (Some(positions), Some(description)) = (offsets.remove(&name), described.remove(&name)) else {
            continue;
        };

        let (mut group, positions) = match combine_responses(&name, positions, description) {
            Ok(Some(found)) => found,
            Ok(None) => continue,
            Err(e) => {
                survey.groups.push(undescribed_group(&name, &e));
                undescribed.push(name);
                // An authorization error must not mask another kind of failure.
                if failure.as_ref().is_none_or(ApiError::is_authorization) {
                    failure = Some(e);
                }
                continue;
            }
        };

        group.missing_topics = group.subscribed.intersection(&missing).cloned().collect();
        add_rows(&mut group, positions, &hidden, survey);
        group.partitions.retain(|row| has_topic(&row.partition.topic));
        survey.groups.push(group);
    }

    if let Some(e) = failure {
        survey.add_gap(
            format!("cannot describe {}: {}", list("group", &undescribed), why(&e)),
            &e,
        );
    }
}

/// Combines the two responses about a group. Returns `Ok(None)` if the group does not exist.
fn combine_responses(
    name: &str,
    positions: Result<Positions, ApiError>,
    description: Described,
) -> Result<Option<(SurveyedGroup, Positions)>, ApiError> {
    let positions = positions?;
    if let Some(group) = description? {
        return Ok(Some((group, positions)));
    }

    // A group that no API describes exists only if it has offsets.
    if positions.is_empty() {
        return Ok(None);
    }
    let group = SurveyedGroup {
        name: name.to_owned(),
        state: Some("Unknown"),
        ..SurveyedGroup::default()
    };
    Ok(Some((group, positions)))
}

/// Returns a placeholder that keeps a group in the survey, with the reason why nothing is known about it.
fn undescribed_group(name: &str, error: &ApiError) -> SurveyedGroup {
    SurveyedGroup {
        name: name.to_owned(),
        failure: Some(why(error)),
        ..SurveyedGroup::default()
    }
}

/// Gives a group a row for each of its positions and assigned partitions. `hidden` has the topics that ACLs hide.
fn add_rows(group: &mut SurveyedGroup, mut positions: Positions, hidden: &BTreeSet<String>, survey: &Survey) {
    let mut owners = HashMap::new();
    for (index, member) in group.members.iter().enumerate() {
        for tp in &member.assignment {
            owners.entry(tp).or_insert(index);
            positions.entry(tp.clone()).or_insert(Position::NONE);
        }
    }

    for (tp, Position { offset, lag }) in positions {
        let member = owners.get(&tp).copied();
        let partition = match survey.topic(&tp.topic) {
            // A task of Kafka Streams can span topics with different numbers of partitions, so its assignment may name
            // a partition that does not exist.
            Some(_) if offset == NOT_COMMITTED && survey.partition(&tp).is_none() => continue,
            Some(topic) => TopicPartition::new(topic.name.clone(), tp.partition),
            None if hidden.contains(&*tp.topic) => {
                group.hidden_partitions.push(tp.clone());
                tp
            }
            // The offsets of a deleted topic outlast it for a while.
            None => continue,
        };
        group.partitions.push(GroupOffset {
            partition,
            offset,
            share_lag: lag,
            member,
        });
    }
}
