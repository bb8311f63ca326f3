//! StreamsGroupDescribe, API key 89. Generated, see `generator`.

pub use streams_group_describe_request::StreamsGroupDescribeRequest;

pub mod streams_group_describe_request {
    use crate::prelude::*;

    messages! { 0-1, flexible 0;
        StreamsGroupDescribeRequest {
            group_ids with_group_ids: Vec<GroupId>;
            include_authorized_operations with_include_authorized_operations: bool;
            include_topology_description with_include_topology_description: bool, 1+;
        }
    }
}

pub use streams_group_describe_response::StreamsGroupDescribeResponse;

pub mod streams_group_describe_response {
    use crate::prelude::*;

    pub use crate::api::streams_group_heartbeat_request::Endpoint;
    pub use crate::api::streams_group_heartbeat_request::KeyValue;
    pub use crate::api::streams_group_heartbeat_request::TaskIds;
    pub use crate::api::streams_group_heartbeat_request::TaskOffset;
    pub use crate::api::streams_group_heartbeat_request::TopicInfo;

    messages! { 0-1, flexible 0;
        StreamsGroupDescribeResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            groups with_groups: Vec<DescribedGroup>;
        }
        DescribedGroup {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            group_id with_group_id: GroupId;
            group_state with_group_state: StrBytes;
            group_epoch with_group_epoch: i32;
            assignment_epoch with_assignment_epoch: i32;
            topology with_topology: Option<Topology>;
            members with_members: Vec<Member>;
            authorized_operations with_authorized_operations: i32 = (-2147483648);
            topology_description with_topology_description: Option<TopologyDescription>, 1+;
            topology_description_status with_topology_description_status: i8, 1+;
            assignor_name with_assignor_name: Option<StrBytes>, 1+ ignorable;
        }
        Topology {
            epoch with_epoch: i32;
            subtopologies with_subtopologies: Option<Vec<Subtopology>>;
        }
        Subtopology {
            subtopology_id with_subtopology_id: StrBytes;
            source_topics with_source_topics: Vec<TopicName>;
            repartition_sink_topics with_repartition_sink_topics: Vec<TopicName>;
            state_changelog_topics with_state_changelog_topics: Vec<TopicInfo>;
            repartition_source_topics with_repartition_source_topics: Vec<TopicInfo>;
        }
        Member {
            member_id with_member_id: StrBytes;
            member_epoch with_member_epoch: i32;
            instance_id with_instance_id: Option<StrBytes>;
            rack_id with_rack_id: Option<StrBytes>;
            client_id with_client_id: StrBytes;
            client_host with_client_host: StrBytes;
            topology_epoch with_topology_epoch: i32;
            process_id with_process_id: StrBytes;
            user_endpoint with_user_endpoint: Option<Endpoint>;
            client_tags with_client_tags: Vec<KeyValue>;
            task_offsets with_task_offsets: Vec<TaskOffset>;
            task_end_offsets with_task_end_offsets: Vec<TaskOffset>;
            assignment with_assignment: Assignment;
            target_assignment with_target_assignment: Assignment;
            is_classic with_is_classic: bool;
        }
        Assignment {
            active_tasks with_active_tasks: Vec<TaskIds>;
            standby_tasks with_standby_tasks: Vec<TaskIds>;
            warmup_tasks with_warmup_tasks: Vec<TaskIds>;
        }
        TopologyDescription {
            subtopologies with_subtopologies: Vec<TopologyDescriptionSubtopology>;
            global_stores with_global_stores: Vec<TopologyDescriptionGlobalStore>;
        }
        TopologyDescriptionSubtopology {
            subtopology_id with_subtopology_id: StrBytes;
            nodes with_nodes: Vec<TopologyDescriptionNode>;
        }
        TopologyDescriptionNode {
            name with_name: StrBytes;
            node_type with_node_type: i8;
            source_topics with_source_topics: Vec<TopicName>;
            sink_topic with_sink_topic: Option<TopicName>;
            stores with_stores: Vec<StrBytes>;
            successors with_successors: Vec<StrBytes>;
        }
        TopologyDescriptionGlobalStore {
            source with_source: TopologyDescriptionNode;
            processor with_processor: TopologyDescriptionNode;
        }
    }
    nullable!(Topology TopologyDescription);
}
