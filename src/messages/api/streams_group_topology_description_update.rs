//! StreamsGroupTopologyDescriptionUpdate, API key 93. Generated, see `generator`.

pub use streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest;

pub mod streams_group_topology_description_update_request {
    use crate::prelude::*;

    pub use crate::api::streams_group_describe_response::TopologyDescription;
    pub use crate::api::streams_group_describe_response::TopologyDescriptionGlobalStore;
    pub use crate::api::streams_group_describe_response::TopologyDescriptionNode;
    pub use crate::api::streams_group_describe_response::TopologyDescriptionSubtopology;

    messages! { 0-0, flexible 0;
        StreamsGroupTopologyDescriptionUpdateRequest {
            group_id with_group_id: GroupId;
            member_id with_member_id: StrBytes;
            topology_epoch with_topology_epoch: i32;
            topology_description with_topology_description: TopologyDescription;
        }
    }
}

pub use streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;

pub mod streams_group_topology_description_update_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        StreamsGroupTopologyDescriptionUpdateResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
        }
    }
}
