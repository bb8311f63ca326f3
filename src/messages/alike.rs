//! Conversions between structs that Kafka defines several times with different names, or with one more field.

use crate::api::share_acknowledge_request::{AcknowledgePartition, AcknowledgeTopic};
use crate::api::share_fetch_request::FetchTopic;
use crate::api::streams_group_heartbeat_request::TaskIds;
use crate::record::group::streams_group_current_member_assignment_value as current;
use crate::record::metadata::register_broker_record::{BrokerEndpoint, BrokerFeature};
use crate::record::metadata::register_controller_record::{ControllerEndpoint, ControllerFeature};

impl From<FetchTopic> for AcknowledgeTopic {
    fn from(topic: FetchTopic) -> Self {
        let partitions = topic.partitions.into_iter().map(|partition| AcknowledgePartition {
            partition_index: partition.partition_index,
            acknowledgement_batches: partition.acknowledgement_batches,
        });
        Self {
            topic_id: topic.topic_id,
            partitions: partitions.collect(),
        }
    }
}

impl From<TaskIds> for current::TaskIds {
    fn from(ids: TaskIds) -> Self {
        Self {
            subtopology_id: ids.subtopology_id,
            partitions: ids.partitions,
            ..Self::default()
        }
    }
}

impl From<current::TaskIds> for TaskIds {
    fn from(ids: current::TaskIds) -> Self {
        Self {
            subtopology_id: ids.subtopology_id,
            partitions: ids.partitions,
        }
    }
}

/// Converts two structs with the same fields into each other.
macro_rules! alike {
    ($one:ident, $other:ident { $($field:ident),* }) => {
        impl From<$one> for $other {
            fn from(from: $one) -> Self {
                Self { $($field: from.$field),* }
            }
        }

        impl From<$other> for $one {
            fn from(from: $other) -> Self {
                Self { $($field: from.$field),* }
            }
        }
    };
}

alike!(
    ControllerEndpoint,
    BrokerEndpoint {
        name,
        host,
        port,
        security_protocol
    }
);
alike!(
    ControllerFeature,
    BrokerFeature {
        name,
        min_supported_version,
        max_supported_version
    }
);
