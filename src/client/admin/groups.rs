//! Lists, describes and deletes groups, and removes members (KIP-222, KIP-518, KIP-848, KIP-1043, KIP-1099).
//!
//! Kafka has two kinds of consumer groups. *Classic* groups are described with DescribeGroups, and their assignments
//! are opaque bytes that the client decodes. Groups of KIP-848, called *modern* here, are described with
//! ConsumerGroupDescribe. Both become a [`GroupDescription`].
//!
//! Each group belongs to one coordinator. `drive_groups` finds the coordinators, calls a closure once for each of them
//! with its groups, and retries according to the `Outcome` that the closure returns for each group. `drive_group` does
//! the same for a single group.
//! `CallNames` name the call in error messages and wait reports.

use std::collections::BTreeSet;
use std::str::FromStr;

use bytes::{Buf, Bytes};
use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::messages::consumer_group_describe_response as modern;
use kt_formats::wire::messages::describe_groups_response as classic;
use kt_formats::wire::messages::leave_group_request::MemberIdentity;
use kt_formats::wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerProtocolAssignment, ConsumerProtocolSubscription, DeleteGroupsRequest,
    DescribeGroupsRequest, GroupId, LeaveGroupRequest, ListGroupsRequest, ListGroupsResponse,
};
use kt_formats::wire::protocol::{Decodable, VersionRange};

use super::coordinators::CoordinatorType;
use super::driver::{CallNames, NodeOutcomes, Outcome};
use super::versions::RewordTooOld;
use super::*;

/// Defines an enum whose variants Kafka sends by name. It gets an additional variant `Unknown`.
macro_rules! named_enum {
    ($(#[$doc:meta])* $name:ident { $($variant:ident),* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum $name { $($variant),*, Unknown }

        impl $name {
            /// The name Kafka prints and sends.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => stringify!($variant),)* Self::Unknown => "Unknown" }
            }
        }

        /// Ignores case. Never fails: other names become `Unknown`.
        impl FromStr for $name {
            type Err = !;
            fn from_str(s: &str) -> Result<Self, Self::Err> {
                $(if s.eq_ignore_ascii_case(stringify!($variant)) { return Ok(Self::$variant); })*
                Ok(Self::Unknown)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

named_enum! {
    /// Kafka: `GroupType`.
    GroupType { Consumer, Classic, Share, Streams }
}

named_enum! {
    /// Kafka: `GroupState`.
    GroupState { PreparingRebalance, CompletingRebalance, Stable, Dead, Empty, Assigning, Reconciling, NotReady }
}

/// Parses a [`GroupType`] or [`GroupState`], which cannot fail.
pub(super) fn parse<T: FromStr<Err = !>>(s: &str) -> T {
    let Ok(value) = s.parse();
    value
}

/// Kafka: `GroupListing`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupListing {
    pub group_id: String,
    /// `None` from brokers before 3.8.
    pub group_type: Option<GroupType>,
    /// `consumer`, `share`, `streams`, `connect`, or empty for a group that only commits offsets.
    pub protocol: String,
    /// `None` from brokers before 2.6.
    pub state: Option<GroupState>,
}

impl GroupListing {
    /// Kafka: `isSimpleConsumerGroup`.
    pub fn is_simple_consumer_group(&self) -> bool {
        self.group_type.is_none_or(|kind| kind == GroupType::Classic) && self.protocol.is_empty()
    }
}

/// Kafka: `ListGroupsOptions`. Empty lists do not filter.
#[derive(Clone, Debug, Default)]
pub struct ListGroupsOptions {
    pub states: Vec<GroupState>,
    pub types: Vec<GroupType>,
    /// Applied by the client, as brokers cannot filter by it.
    pub protocol_types: Vec<String>,
}

/// Kafka: `ListGroupsResult`. The groups found, and the errors of brokers that failed.
#[derive(Clone, Debug, Default)]
pub struct GroupListings {
    pub groups: Vec<GroupListing>,
    pub errors: Vec<ApiError>,
}

impl GroupListings {
    /// Kafka: `all()`. Returns the groups, unless a broker failed.
    ///
    /// # Errors
    /// The error of the first broker that failed.
    pub fn all(self) -> Result<Vec<GroupListing>, ApiError> {
        match self.errors.into_iter().next() {
            Some(e) => Err(e),
            None => Ok(self.groups),
        }
    }
}

/// Kafka: `ConsumerGroupDescription`, `ShareGroupDescription`, or `ClassicGroupDescription` for groups of other protocol
/// types.
#[derive(Clone, Debug)]
pub struct GroupDescription {
    pub group_id: String,
    pub group_type: GroupType,
    /// The protocol type of a classic group; `consumer` for consumer groups and `share` for share groups.
    pub protocol: String,
    pub state: GroupState,
    /// The name of the partition assignor, or the protocol data of a classic group.
    pub partition_assignor: String,
    pub members: Vec<MemberDescription>,
    pub coordinator: NodeInfo,
    /// Bit set of `AclOperation`s; `i32::MIN` if not requested.
    pub authorized_operations: i32,
    /// `None` for classic groups.
    pub group_epoch: Option<i32>,
    /// `None` for classic groups.
    pub target_assignment_epoch: Option<i32>,
}

impl GroupDescription {
    /// Kafka: `isSimpleConsumerGroup`.
    pub fn is_simple_consumer_group(&self) -> bool {
        self.protocol.is_empty()
    }
}

/// Kafka: `MemberDescription`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberDescription {
    pub member_id: String,
    pub group_instance_id: Option<String>,
    pub client_id: String,
    /// Starts with a slash, as brokers send it.
    pub host: String,
    /// Sorted.
    pub assignment: Vec<TopicPartition>,
    /// The target assignment in a consumer group (KIP-848); `None` in classic groups.
    pub target_assignment: Option<Vec<TopicPartition>>,
    pub member_epoch: Option<i32>,
    /// Whether the member uses the new protocol in a group that is being upgraded; `None` if unknown.
    pub upgraded: Option<bool>,
    pub rack_id: Option<String>,
}

/// A group, and the topics that its members subscribe to.
type WithSubscription = (GroupDescription, BTreeSet<String>);

/// The first ListGroups version that can filter by state.
const FIRST_WITH_STATES_FILTER: i16 = 4;
/// The first ListGroups version that can filter by type.
const FIRST_WITH_TYPES_FILTER: i16 = 5;

impl Admin {
    /// Kafka: `listGroups`. Collects from every broker the groups that it coordinates.
    ///
    /// # Errors
    /// `KafkaException: Failed to find brokers to send ListGroups` with the reason as its cause.
    #[boxed]
    pub async fn list_groups(&self, options: &ListGroupsOptions) -> Result<GroupListings, AdminError> {
        self.brokers_only()?;
        let spec = self.spec("findAllBrokers", Target::Any);
        let no_brokers = |e| ApiError::kafka("Failed to find brokers to send ListGroups").caused_by(e);
        let list_at = |node| self.list_groups_at(node, spec.deadline, options);
        let listing = self.list_at_all_brokers(&spec, CoordinatorType::Group, list_at, |group| &group.group_id);

        let mut listings = GroupListings::default();
        for (node, response) in listing.await.map_err(no_brokers)? {
            match response {
                Ok(groups) => listings.groups.extend(groups),
                Err(mut e) => {
                    let why = e.message.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
                    e.message = Some(format!("Error listing groups on {node}{why}"));
                    listings.errors.push(e);
                }
            }
        }

        if !options.protocol_types.is_empty() {
            listings
                .groups
                .retain(|group| options.protocol_types.contains(&group.protocol));
        }
        listings.groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
        listings.groups.dedup_by(|a, b| a.group_id == b.group_id);
        Ok(listings)
    }

    async fn list_groups_at(
        &self,
        node: i32,
        deadline: Instant,
        options: &ListGroupsOptions,
    ) -> Result<Vec<GroupListing>, ApiError> {
        let filters_states = !options.states.is_empty();
        let type_names: Vec<&str> = options.types.iter().map(|kind| kind.name()).collect();

        let spec = CallSpec {
            deadline,
            ..self.spec("listGroups", Target::Node(node))
        };
        let spec = spec
            .require_version_if(FIRST_WITH_STATES_FILTER, filters_states)
            .require_version_if(FIRST_WITH_TYPES_FILTER, needs_types_filter(&options.types));
        let make = |version: i16| {
            let states = options.states.iter().map(|state| text(state.name())).collect();
            let request = ListGroupsRequest::default().with_states_filter(states);
            if version < FIRST_WITH_TYPES_FILTER {
                return request;
            }
            request.with_types_filter(type_names.iter().map(|name| text(name)).collect())
        };
        let judge = |response: &ListGroupsResponse| match ErrorCode::from(response.error_code) {
            code @ (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS | ErrorCode::COORDINATOR_NOT_AVAILABLE) => {
                Verdict::Retry(code.into())
            }
            _ => Verdict::Done,
        };
        let response = self.router.call(spec, make, judge).await;

        // Both closures word the error of a broker that is too old for a filter, and get its newest version. Kafka's
        // client has one text before 4.4 (`too_old_message`), and another since then (`missing_field`).
        let too_old_message = |version| {
            let prefix = format!("The broker only supports ListGroups v{version}, but we need");
            if version < FIRST_WITH_STATES_FILTER && filters_states {
                return format!("{prefix} v4 or newer to request groups by states.");
            }
            let types = type_names.join(", ");
            format!("{prefix} v5 or newer to request groups by type. Requested group types: [{types}].")
        };
        let missing_field = |version| {
            if version < FIRST_WITH_STATES_FILTER && filters_states {
                ("StatesFilter".to_owned(), FIRST_WITH_STATES_FILTER)
            } else {
                (type_names.join(","), FIRST_WITH_TYPES_FILTER)
            }
        };
        let response = response
            .reword_if_too_old(too_old_message)
            .reword_for_kafka_4_4(missing_field)?;
        ApiError::check(response.error_code, None)?;

        // Older brokers leave the type and the state empty.
        let listings = response.groups.iter().map(|group| GroupListing {
            group_id: group.group_id.to_string(),
            group_type: (!group.group_type.is_empty()).then(|| parse(&group.group_type)),
            protocol: group.protocol_type.to_string(),
            state: (!group.group_state.is_empty()).then(|| parse(&group.group_state)),
        });
        Ok(listings.collect())
    }

    /// Kafka: `describeConsumerGroups`. DescribeGroups serves for the groups that ConsumerGroupDescribe does not find.
    #[boxed]
    pub async fn describe_consumer_groups(&self, groups: &[String]) -> Items<String, GroupDescription> {
        let mut described = without_subscriptions(self.describe_subscriptions(groups).await);

        self.add_stopped_groups(&mut described).await;
        described
    }

    /// Like [`Self::describe_consumer_groups`], with the topics that each group's members subscribe to by name.
    #[doc(hidden)]
    #[boxed]
    pub async fn describe_subscriptions(&self, groups: &[String]) -> Items<String, WithSubscription> {
        let names = CallNames {
            lookup: "describeConsumerGroups(api=FIND_COORDINATOR)",
            request: "describeConsumerGroups(api=CONSUMER_GROUP_DESCRIBE)",
        };
        self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move { admin.describe_with_either_api(spec, &keys).await }.boxed()
        })
        .await
    }

    /// Describes groups at one coordinator. As in Kafka's client, ConsumerGroupDescribe decides first, and the classic
    /// DescribeGroups for the groups that are left. Both are sent together, which saves a classic group a round trip.
    async fn describe_with_either_api(
        &self,
        spec: CallSpec,
        groups: &[String],
    ) -> NodeOutcomes<String, WithSubscription> {
        let classic_spec = CallSpec {
            name: "describeConsumerGroups(api=DESCRIBE_GROUPS)",
            ..spec
        };
        let consumers_only = true;
        let (modern, classic) = tokio::join!(
            self.send_consumer_group_describe(spec, groups),
            self.send_describe_groups(classic_spec, groups, consumers_only)
        );

        let modern_outcomes = match modern {
            Ok(outcomes) => outcomes,
            // The broker is too old for ConsumerGroupDescribe, so all groups are left for the classic request.
            Err(e) if self.tolerates(&e) => Vec::new(),
            Err(e) => return Err(e),
        };

        let mut outcomes = Vec::new();
        let mut not_found_errors = HashMap::new();
        for (id, outcome) in modern_outcomes {
            match outcome {
                // ConsumerGroupDescribe does not find classic groups, so this group is left for the classic request.
                Outcome::Done(Err(e)) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => {
                    not_found_errors.insert(id, e);
                }
                // The broker has the new protocol turned off. This group is also left for the classic request.
                Outcome::Done(Err(e)) if e.code == ErrorCode::UNSUPPORTED_VERSION => {}
                outcome => outcomes.push((id, outcome)),
            }
        }

        let settled: indexmap::IndexSet<String> = outcomes.iter().map(|(id, _)| id.clone()).collect();
        if groups.iter().all(|id| settled.contains(id)) {
            return Ok(outcomes);
        }

        for (id, mut outcome) in classic?.into_iter().filter(|(id, _)| !settled.contains(id)) {
            // If neither API knows the group, the first error has the more informative message.
            if let Outcome::Done(Err(e)) = &mut outcome
                && e.code == ErrorCode::GROUP_ID_NOT_FOUND
                && let Some(first_error) = not_found_errors.get(&id)
            {
                *e = first_error.clone();
            }
            outcomes.push((id, outcome));
        }
        Ok(outcomes)
    }

    /// Kafka: `describeClassicGroups`, for groups of any protocol type.
    #[boxed]
    pub async fn describe_classic_groups(&self, groups: &[String]) -> Items<String, GroupDescription> {
        without_subscriptions(self.describe_classic_subscriptions(groups).await)
    }

    /// Like [`Self::describe_classic_groups`], with the topics that each group's members subscribe to.
    #[doc(hidden)]
    #[boxed]
    pub async fn describe_classic_subscriptions(&self, groups: &[String]) -> Items<String, WithSubscription> {
        let names = CallNames {
            lookup: "describeClassicGroups(api=FIND_COORDINATOR)",
            request: "describeClassicGroups(api=DESCRIBE_GROUPS)",
        };
        let described = self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            let consumers_only = false;
            async move { admin.send_describe_groups(spec, &keys, consumers_only).await }.boxed()
        });
        described.await
    }

    /// The operations that this user may perform on each group, as a bit field (KIP-430). The group may have any type,
    /// and need not exist.
    #[doc(hidden)]
    #[boxed]
    pub async fn authorized_group_operations(&self, groups: &[String]) -> Items<String, i32> {
        let names = CallNames {
            lookup: "describeClassicGroups(api=FIND_COORDINATOR)",
            request: "describeClassicGroups(api=DESCRIBE_GROUPS)",
        };
        self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move { admin.send_for_authorized_operations(spec, &keys).await }.boxed()
        })
        .await
    }

    async fn send_for_authorized_operations(&self, spec: CallSpec, groups: &[String]) -> NodeOutcomes<String, i32> {
        // From version 6 on, a group that is not a classic one gets an error in place of its operations.
        let spec = CallSpec {
            versions: VersionRange { min: 3, max: 5 },
            ..spec
        };
        let make = |_| {
            DescribeGroupsRequest::default()
                .with_groups(groups.iter().map(|group| GroupId(text(group))).collect())
                .with_include_authorized_operations(true)
        };
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let item = |group: &classic::DescribedGroup| {
            let outcome = Outcome::from_coordinator_code(group.error_code, None, || group.authorized_operations);
            (group.group_id.to_string(), outcome)
        };
        Ok(response.groups.iter().map(item).collect())
    }

    async fn send_consumer_group_describe(
        &self,
        spec: CallSpec,
        groups: &[String],
    ) -> NodeOutcomes<String, WithSubscription> {
        let coordinator = self.coordinator_node(&spec).await?;
        let make = |_| {
            ConsumerGroupDescribeRequest::default()
                .with_group_ids(groups.iter().map(|group| GroupId(text(group))).collect())
                .with_include_authorized_operations(false)
        };
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let item = |group: &modern::DescribedGroup| {
            let outcome = Outcome::from_coordinator_code(group.error_code, group.error_message.as_deref(), || {
                let topics = group.members.iter().flat_map(|member| &member.subscribed_topic_names);
                let topics = topics.map(|name| name.to_string()).collect();
                (modern_description(group, coordinator.clone()), topics)
            });
            (group.group_id.to_string(), outcome)
        };
        Ok(response.groups.iter().map(item).collect())
    }

    /// Sends DescribeGroups. With `consumers_only`, a group of another protocol type, such as `connect`, is an error.
    async fn send_describe_groups(
        &self,
        spec: CallSpec,
        groups: &[String],
        consumers_only: bool,
    ) -> NodeOutcomes<String, WithSubscription> {
        let coordinator = self.coordinator_node(&spec).await?;
        let make = |_| {
            DescribeGroupsRequest::default()
                .with_groups(groups.iter().map(|group| GroupId(text(group))).collect())
                .with_include_authorized_operations(false)
        };
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let mut outcomes = Vec::new();
        for group in &response.groups {
            let outcome = classic_outcome(group, &coordinator, consumers_only);
            outcomes.push((group.group_id.to_string(), outcome));
        }
        Ok(outcomes)
    }

    /// Returns the node that `spec` targets, to name it as the coordinator in a description.
    pub(super) async fn coordinator_node(&self, spec: &CallSpec) -> Result<NodeInfo, ApiError> {
        let view = self.view(spec).await?;
        Ok(match spec.target {
            Target::Node(id) => view.node_or_placeholder(id),
            _ => view.node_or_placeholder(-1),
        })
    }

    /// Kafka: `deleteConsumerGroups`, for groups of any type.
    #[boxed]
    pub async fn delete_groups(&self, groups: &[String]) -> Items<String, ()> {
        let names = CallNames {
            lookup: "deleteConsumerGroups(api=FIND_COORDINATOR)",
            request: "deleteConsumerGroups(api=DELETE_GROUPS)",
        };
        self.delete_groups_as(names, groups).await
    }

    pub(super) async fn delete_groups_as(&self, names: CallNames, groups: &[String]) -> Items<String, ()> {
        self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let ids: Vec<GroupId> = keys.iter().map(|group| GroupId(text(group))).collect();
                let make = |_| DeleteGroupsRequest::default().with_groups_names(ids.clone());
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                let outcomes = response.results.iter().map(|result| {
                    let outcome =
                        Outcome::from_coordinator_code(result.error_code, result.error_message.as_deref(), || ());
                    (result.group_id.to_string(), outcome)
                });
                Ok(outcomes.collect())
            }
            .boxed()
        })
        .await
    }

    /// Kafka: `removeMembersFromConsumerGroup`, for all members of the group.
    ///
    /// # Errors
    /// The group's error, or the first member's.
    #[boxed]
    pub async fn remove_all_members(&self, group: &str, reason: &str) -> Result<(), AdminError> {
        let keys = [group.to_string()];
        let described = only_result(self.describe_consumer_groups(&keys).await)?;

        self.remove_members(group, &described.members, reason).await
    }

    /// Kafka: `removeMembersFromConsumerGroup`.
    #[doc(hidden)]
    #[boxed]
    pub async fn remove_members(
        &self,
        group: &str,
        members: &[MemberDescription],
        reason: &str,
    ) -> Result<(), AdminError> {
        if members.is_empty() {
            return Ok(());
        }

        let names = CallNames {
            lookup: "leaveGroup(api=FIND_COORDINATOR)",
            request: "leaveGroup(api=LEAVE_GROUP)",
        };
        let leave = |admin: Admin, spec: CallSpec| {
            async move { admin.send_leave_group(spec, group, members, reason).await }.boxed()
        };
        self.drive_group(names, group, leave).await
    }

    async fn send_leave_group(
        &self,
        spec: CallSpec,
        group: &str,
        members: &[MemberDescription],
        reason: &str,
    ) -> Result<Outcome<()>, ApiError> {
        // LeaveGroup can remove several members only since version 3.
        let count = members.len();
        let spec = spec.require_version_if(3, count > 1);
        let too_old_message = |version: i16| {
            format!("Version {version} leave group request only supports single member instance than {count} members")
        };

        let make = |version| leave_request(group, members, reason, version);
        let response = self.router.call(spec, make, |_| Verdict::Done).await;
        let response = response.reword_if_too_old(too_old_message)?;

        // The group's error takes precedence over the first error of a member.
        let members_result = response
            .members
            .iter()
            .try_for_each(|member| ApiError::check(member.error_code, None));
        Ok(match Outcome::from_coordinator_code(response.error_code, None, || ()) {
            Outcome::Done(Ok(())) => Outcome::Done(members_result),
            other => other,
        })
    }
}

/// Whether a broker must support the filter by type to list these types. A broker without that filter has only classic
/// groups. Its unfiltered list is therefore right for `[Classic]`, and for `[Classic, Consumer]`.
fn needs_types_filter(types: &[GroupType]) -> bool {
    if types.is_empty() {
        return false;
    }

    let selects_classic = types.contains(&GroupType::Classic);
    let selects_other_types = types
        .iter()
        .any(|kind| !matches!(kind, GroupType::Classic | GroupType::Consumer));
    !selects_classic || selects_other_types
}

fn leave_request(group: &str, members: &[MemberDescription], reason: &str, version: i16) -> LeaveGroupRequest {
    let mut identities = Vec::new();
    for member in members {
        // A static member is removed by its instance id, and a dynamic member by its member id.
        let (member_id, instance_id) = match &member.group_instance_id {
            Some(instance_id) => ("", Some(text(instance_id))),
            None => (member.member_id.as_str(), None),
        };
        let identity = MemberIdentity::default()
            .with_member_id(text(member_id))
            .with_group_instance_id(instance_id)
            .with_reason((version >= 5).then(|| text(reason)));
        identities.push(identity);
    }

    let request = LeaveGroupRequest::default().with_group_id(GroupId(text(group)));
    if version < 3 {
        request.with_member_id(identities.remove(0).member_id)
    } else {
        request.with_members(identities)
    }
}

/// Flattens topics with their partition numbers into a sorted list.
pub(super) fn partitions_of<'a>(topics: impl Iterator<Item = (&'a str, &'a [i32])>) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    for (topic, numbers) in topics {
        partitions.extend(numbers.iter().map(|number| TopicPartition::new(topic, *number)));
    }

    partitions.sort();
    partitions
}

/// Converts a group that uses the consumer protocol of KIP-848.
fn modern_description(group: &modern::DescribedGroup, coordinator: NodeInfo) -> GroupDescription {
    let assigned = |assignment: &modern::Assignment| {
        partitions_of(
            assignment
                .topic_partitions
                .iter()
                .map(|topic| (topic.topic_name.as_str(), topic.partitions.as_slice())),
        )
    };
    let member = |member: &modern::Member| MemberDescription {
        member_id: member.member_id.to_string(),
        group_instance_id: member.instance_id.as_ref().map(|id| id.to_string()),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        assignment: assigned(&member.assignment),
        target_assignment: Some(assigned(&member.target_assignment)),
        member_epoch: Some(member.member_epoch),
        // Sent since version 1: 0 is a classic member, 1 a member that uses the new protocol.
        upgraded: (member.member_type >= 0).then_some(member.member_type == 1),
        rack_id: member.rack_id.as_ref().map(|rack| rack.to_string()),
    };
    GroupDescription {
        group_id: group.group_id.to_string(),
        group_type: GroupType::Consumer,
        protocol: "consumer".into(),
        state: parse(&group.group_state),
        partition_assignor: group.assignor_name.to_string(),
        members: group.members.iter().map(member).collect(),
        coordinator,
        authorized_operations: group.authorized_operations,
        group_epoch: Some(group.group_epoch),
        target_assignment_epoch: Some(group.assignment_epoch),
    }
}

/// Interprets one group of a DescribeGroups response.
fn classic_outcome(
    group: &classic::DescribedGroup,
    coordinator: &NodeInfo,
    consumers_only: bool,
) -> Outcome<WithSubscription> {
    let is_consumer_group = is_consumer_group(group);
    if consumers_only && !is_consumer_group && group.error_code == 0 {
        let id = group.group_id.to_string();
        let text = format!("GroupId {id} is not a consumer group ({}).", &*group.protocol_type);
        return Outcome::Done(Err(ApiError::with_class("java.lang.IllegalArgumentException", text)));
    }

    Outcome::from_coordinator_code(group.error_code, group.error_message.as_deref(), || {
        // The members of other groups, such as Connect's workers, have metadata in another format.
        let mut topics = BTreeSet::new();
        if is_consumer_group {
            for member in &group.members {
                topics.extend(decode_subscription(&member.member_metadata).unwrap_or_default());
            }
        }
        (classic_description(group, coordinator.clone()), topics)
    })
}

/// A group without a protocol type only commits offsets, and also counts as a consumer group.
fn is_consumer_group(group: &classic::DescribedGroup) -> bool {
    group.protocol_type.is_empty() || &*group.protocol_type == "consumer"
}

pub(super) fn classic_description(group: &classic::DescribedGroup, coordinator: NodeInfo) -> GroupDescription {
    let is_consumer_group = is_consumer_group(group);
    let member = |member: &classic::DescribedGroupMember| MemberDescription {
        member_id: member.member_id.to_string(),
        group_instance_id: member.group_instance_id.as_ref().map(|id| id.to_string()),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        assignment: if is_consumer_group {
            decode_assignment(&member.member_assignment)
        } else {
            Vec::new()
        },
        target_assignment: None,
        member_epoch: None,
        upgraded: None,
        rack_id: if is_consumer_group {
            decode_rack(&member.member_metadata)
        } else {
            None
        },
    };
    GroupDescription {
        group_id: group.group_id.to_string(),
        group_type: GroupType::Classic,
        protocol: group.protocol_type.to_string(),
        state: parse(&group.group_state),
        partition_assignor: group.protocol_data.to_string(),
        members: group.members.iter().map(member).collect(),
        coordinator,
        authorized_operations: group.authorized_operations,
        group_epoch: None,
        target_assignment_epoch: None,
    }
}

fn without_subscriptions(groups: Items<String, WithSubscription>) -> Items<String, GroupDescription> {
    groups
        .into_iter()
        .map(|(name, group)| (name, group.map(|(description, _)| description)))
        .collect()
}

/// Returns the topics in a classic member's subscription. Every version begins with the topics, so version 0 can decode
/// all of them.
#[doc(hidden)]
pub fn decode_subscription(bytes: &Bytes) -> Option<Vec<String>> {
    let mut bytes = bytes.clone();
    let _version = bytes.try_get_i16().ok()?;

    let subscription = ConsumerProtocolSubscription::decode(&mut bytes, 0).ok()?;
    Some(subscription.topics.iter().map(ToString::to_string).collect())
}

/// Returns the `client.rack` in a classic member's subscription (KIP-881).
fn decode_rack(bytes: &Bytes) -> Option<String> {
    const FIRST_WITH_RACK: i16 = 3;

    let mut bytes = bytes.clone();
    let version = bytes.try_get_i16().ok()?;
    if version < FIRST_WITH_RACK {
        return None;
    }

    let subscription = ConsumerProtocolSubscription::decode(&mut bytes, FIRST_WITH_RACK).ok()?;
    subscription
        .rack_id
        .filter(|rack| !rack.is_empty())
        .map(|rack| rack.to_string())
}

/// Kafka: `ConsumerProtocol.deserializeAssignment`. Malformed bytes yield an empty assignment.
fn decode_assignment(bytes: &Bytes) -> Vec<TopicPartition> {
    let mut bytes = bytes.clone();
    if bytes.len() < 2 {
        return Vec::new();
    }
    // Newer versions only append fields, so the newest known version can read them.
    let version = bytes.get_i16().clamp(0, 3);
    match ConsumerProtocolAssignment::decode(&mut bytes, version) {
        Ok(assignment) => partitions_of(
            assignment
                .assigned_partitions
                .iter()
                .map(|topic| (topic.topic.as_str(), topic.partitions.as_slice())),
        ),
        Err(_) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_kafka_and_ignore_case() {
        assert_eq!(
            parse::<GroupState>("preparingrebalance"),
            GroupState::PreparingRebalance
        );
        assert_eq!(GroupState::CompletingRebalance.to_string(), "CompletingRebalance");
        assert_eq!(parse::<GroupType>("share"), GroupType::Share);
        assert_eq!(parse::<GroupType>("nope"), GroupType::Unknown);
    }

    #[test]
    fn a_truncated_assignment_is_empty() {
        let bytes: &[u8] = &[
            0, 1, 0, 0, 0, 1, 0, 1, b't', 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0, 1, 255, 255, 255, 255,
        ];
        let got = decode_assignment(&Bytes::from_static(bytes));
        assert_eq!(got, [TopicPartition::new("t", 1), TopicPartition::new("t", 3)]);
        for cut in 0..bytes.len() - 4 {
            assert!(decode_assignment(&Bytes::copy_from_slice(&bytes[..cut])).is_empty());
        }
    }

    #[tokio::test]
    async fn an_unknown_group_cannot_be_described_or_deleted() {
        let Some(admin) = live::admin().await else { return };
        let groups = ["client-no-such-group".to_string()];
        let e = admin.describe_consumer_groups(&groups).await.remove(0).1.unwrap_err();
        assert_eq!(
            e.to_string(),
            "org.apache.kafka.common.errors.GroupIdNotFoundException: Group client-no-such-group not found."
        );
        let e = admin.delete_groups(&groups).await.remove(0).1.unwrap_err();
        assert_eq!(e.text(), "The group id does not exist.");
        admin
            .list_groups(&ListGroupsOptions::default())
            .await
            .unwrap()
            .all()
            .unwrap();
    }
}
