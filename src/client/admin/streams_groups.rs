//! Describes streams groups, the applications of Kafka Streams (KIP-1071).
//!
//! `drive_groups` finds the coordinators of the groups, calls a closure once for each coordinator with its groups, and
//! retries according to the `Outcome` that the closure returns for each group.

use futures_util::FutureExt;
use kt_formats::boxed;
use kt_formats::wire::messages::streams_group_describe_response::{
    self, Assignment, DescribedGroup, Member, Subtopology, TopicInfo, Topology, TopologyDescription,
};
use kt_formats::wire::messages::{GroupId, StreamsGroupDescribeRequest, TopicName};

use super::driver::{CallNames, Outcome};
use super::*;

/// Kafka: `StreamsGroupDescription`.
#[derive(Clone, Debug)]
pub struct StreamsGroupDescription {
    pub group_id: String,
    pub state: GroupState,
    pub group_epoch: i32,
    pub target_assignment_epoch: i32,
    pub topology_epoch: i32,
    pub subtopologies: Vec<StreamsSubtopology>,
    pub members: Vec<StreamsMember>,
    pub coordinator: NodeInfo,
}

/// A part of the application that reads and writes its own topics (Kafka: `StreamsGroupSubtopologyDescription`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsSubtopology {
    pub id: String,
    /// The application's input topics.
    pub source_topics: Vec<String>,
    /// Internal topics through which the application repartitions records.
    pub repartition_topics: Vec<String>,
    /// Internal topics with the contents of state stores.
    pub changelog_topics: Vec<String>,
}

/// Kafka: `StreamsGroupMemberDescription`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsMember {
    pub member_id: String,
    pub member_epoch: i32,
    /// Identifies the application instance, which has a member per thread.
    pub process_id: String,
    pub client_id: String,
    /// Starts with a slash, as brokers send it.
    pub host: String,
    /// Whether it still uses the classic protocol.
    pub is_classic: bool,
    pub tasks: StreamsTasks,
    pub target_tasks: StreamsTasks,
}

/// Kafka: `StreamsGroupMemberAssignment`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsTasks {
    pub active: Vec<TaskIds>,
    pub standby: Vec<TaskIds>,
    pub warmup: Vec<TaskIds>,
}

/// The tasks of one subtopology: one for each of these partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskIds {
    pub subtopology_id: String,
    pub partitions: Vec<i32>,
}

/// A streams group with the additional details that brokers report since Kafka 4.4.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct StreamsGroupDetails {
    pub group: StreamsGroupDescription,
    pub assignor: Option<String>,
    pub topology: DescribedTopology,
}

/// Kafka: `StreamsGroupTopologyDescriptionStatus`.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub enum DescribedTopology {
    Available(TopologyDescription),
    NotStored,
    /// The broker's plugin has failed.
    Failed,
    /// Any other status, such as 0 if it was not requested.
    Other(i8),
}

impl Admin {
    /// Kafka: `describeStreamsGroups`.
    #[boxed]
    pub async fn describe_streams_groups(&self, groups: &[String]) -> Items<String, StreamsGroupDescription> {
        let with_topology = false;
        let items = self.streams_group_details(groups, with_topology).await.into_iter();
        items
            .map(|(id, details)| (id, details.map(|details| details.group)))
            .collect()
    }

    /// Like [`Self::describe_streams_groups`], with the assignor and, if requested, the description of the topology.
    #[doc(hidden)]
    #[boxed]
    pub async fn streams_group_details(
        &self,
        groups: &[String],
        with_topology: bool,
    ) -> Items<String, StreamsGroupDetails> {
        let names = CallNames {
            lookup: "describeStreamsGroups(api=FIND_COORDINATOR)",
            request: "describeStreamsGroups(api=STREAMS_GROUP_DESCRIBE)",
        };
        self.drive_groups(names, groups, move |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let coordinator = admin.coordinator_node(&spec).await?;
                let make = |_| StreamsGroupDescribeRequest {
                    group_ids: keys.iter().map(|group| GroupId(text(group))).collect(),
                    include_authorized_operations: false,
                    include_topology_description: with_topology,
                };
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;
                Ok(response
                    .groups
                    .iter()
                    .map(|group| group_outcome(group, &coordinator))
                    .collect())
            }
            .boxed()
        })
        .await
    }
}

/// Interprets one group of a StreamsGroupDescribe response.
fn group_outcome(group: &DescribedGroup, coordinator: &NodeInfo) -> (String, Outcome<StreamsGroupDetails>) {
    let id = group.group_id.to_string();
    if group.error_code == 0 && group.topology.is_none() {
        let error = ApiError::with_class("java.lang.IllegalStateException", "Topology information is missing");
        return (id, Outcome::Done(Err(error)));
    }

    let details = || StreamsGroupDetails {
        group: description(group, &group.topology.clone().unwrap_or_default(), coordinator.clone()),
        assignor: group.assignor_name.as_ref().map(ToString::to_string),
        topology: described_topology(group),
    };
    let outcome = Outcome::from_coordinator_code(group.error_code, group.error_message.as_deref(), details);
    (id, outcome)
}

fn described_topology(group: &DescribedGroup) -> DescribedTopology {
    const NOT_STORED: i8 = 1;
    const FAILED: i8 = 2;

    if let Some(description) = &group.topology_description {
        return DescribedTopology::Available(description.clone());
    }
    match group.topology_description_status {
        NOT_STORED => DescribedTopology::NotStored,
        FAILED => DescribedTopology::Failed,
        status => DescribedTopology::Other(status),
    }
}

fn description(group: &DescribedGroup, topology: &Topology, coordinator: NodeInfo) -> StreamsGroupDescription {
    // Parsing a group's state cannot fail.
    let Ok(state) = group.group_state.parse();
    StreamsGroupDescription {
        group_id: group.group_id.to_string(),
        state,
        group_epoch: group.group_epoch,
        target_assignment_epoch: group.assignment_epoch,
        topology_epoch: topology.epoch,
        subtopologies: topology.subtopologies.iter().flatten().map(subtopology).collect(),
        members: group.members.iter().map(member).collect(),
        coordinator,
    }
}

fn subtopology(subtopology: &Subtopology) -> StreamsSubtopology {
    let names = |infos: &[TopicInfo]| infos.iter().map(|info| info.name.to_string()).collect();
    StreamsSubtopology {
        id: subtopology.subtopology_id.to_string(),
        source_topics: subtopology
            .source_topics
            .iter()
            .map(|name: &TopicName| name.to_string())
            .collect(),
        repartition_topics: names(&subtopology.repartition_source_topics),
        changelog_topics: names(&subtopology.state_changelog_topics),
    }
}

fn member(member: &Member) -> StreamsMember {
    StreamsMember {
        member_id: member.member_id.to_string(),
        member_epoch: member.member_epoch,
        process_id: member.process_id.to_string(),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        is_classic: member.is_classic,
        tasks: tasks(&member.assignment),
        target_tasks: tasks(&member.target_assignment),
    }
}

fn tasks(assignment: &Assignment) -> StreamsTasks {
    let ids = |tasks: &[streams_group_describe_response::TaskIds]| {
        let ids = tasks.iter().map(|task_ids| TaskIds {
            subtopology_id: task_ids.subtopology_id.to_string(),
            partitions: task_ids.partitions.clone(),
        });
        ids.collect()
    };
    StreamsTasks {
        active: ids(&assignment.active_tasks),
        standby: ids(&assignment.standby_tasks),
        warmup: ids(&assignment.warmup_tasks),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn coordinator() -> NodeInfo {
        NodeInfo {
            id: 1,
            host: "h".into(),
            port: 9092,
            rack: None,
            is_fenced: false,
        }
    }

    #[test]
    fn a_group_without_a_topology_cannot_be_described() {
        let described = DescribedGroup {
            group_id: GroupId(text("app")),
            group_state: text("NotReady"),
            ..DescribedGroup::default()
        };
        let (id, outcome) = group_outcome(&described, &coordinator());
        let Outcome::Done(Err(e)) = outcome else {
            panic!("{outcome:?}")
        };
        assert_eq!((id.as_str(), e.text()), ("app", "Topology information is missing"));

        let with_topology = DescribedGroup {
            topology: Some(Topology::default()),
            ..described.clone()
        };
        let (_, outcome) = group_outcome(&with_topology, &coordinator());
        assert!(matches!(outcome, Outcome::Done(Ok(d)) if d.group.state == GroupState::NotReady));

        // The error comes first: a failed group has no topology.
        let refused = DescribedGroup {
            error_code: ErrorCode::GROUP_ID_NOT_FOUND.code(),
            error_message: Some(text("Group app not found.")),
            ..described
        };
        let (_, outcome) = group_outcome(&refused, &coordinator());
        assert!(matches!(outcome, Outcome::Done(Err(e)) if e.text() == "Group app not found."));
    }
}
