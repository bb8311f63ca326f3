//! The processors of an application, as its members describe them for `kafka-streams-groups.sh --topology` (KIP-1331).
//!
//! Kafka leaves keeping them to a plugin. This is the one that comes with it, which keeps them in memory. A coordinator that
//! has none asks the members again.

use kt_formats::wire::messages::StreamsGroupTopologyDescriptionUpdateRequest as Update;
use kt_formats::wire::messages::streams_group_describe_response::TopologyDescription;

use super::{ASSIGNOR, StreamsGroup};
use crate::config::releases::KAFKA_4_4;
use crate::config::{BrokerConfig, ConfigError, Key, key};
use crate::group::GroupError;

const PLUGIN: Key = key!("group.streams.topology.description.plugin.class");
const IN_MEMORY: &str = "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin";
const ASSIGNOR_CLASS: &str = "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor";

pub(crate) fn keeps_descriptions(config: &BrokerConfig) -> bool {
    config.str(PLUGIN) == Some(IN_MEMORY)
}

/// Refuses plugins and assignors that are not built in.
pub(crate) fn check_classes(config: &BrokerConfig) -> Result<(), ConfigError> {
    if !config.is_since(KAFKA_4_4) {
        return Ok(());
    }
    let refuse = |key: Key, class: &str, built_in: &str| {
        Err(ConfigError(format!(
            "{key}: kt cannot load the Java class {class}; it has only {built_in}"
        )))
    };
    if let Some(class) = config.str(PLUGIN).filter(|class| *class != IN_MEMORY) {
        return refuse(PLUGIN, class, IN_MEMORY);
    }
    let assignors = key!("group.streams.assignors");
    match config
        .list(assignors)
        .iter()
        .find(|name| *name != ASSIGNOR && *name != ASSIGNOR_CLASS)
    {
        Some(class) => refuse(assignors, class, ASSIGNOR),
        None => Ok(()),
    }
}

impl StreamsGroup {
    pub(crate) fn description(&self) -> Option<&TopologyDescription> {
        self.description.as_deref()
    }

    /// Whether this member should describe the topology: nobody has, and it runs the current one.
    pub(crate) fn needs_description_from(&self, member_id: &str) -> bool {
        let both = self.members.get(member_id).zip(self.topology.as_ref());
        self.description.is_none()
            && both.is_some_and(|(member, topology)| member.metadata.topology_epoch == topology.epoch)
    }

    pub(super) fn describe(&mut self, update: &Update) -> Result<(), GroupError> {
        if !self.members.contains_key(update.member_id.as_str()) {
            return Err(GroupError::unknown_member(&update.member_id, &self.group_id));
        }
        let current = self.topology.as_ref().map_or(-1, |topology| topology.epoch);
        if update.topology_epoch != current {
            return Err(GroupError::invalid(format!(
                "Topology epoch {} does not match the group's current topology epoch {current}.",
                update.topology_epoch
            )));
        }
        self.description = Some(Box::new(update.topology_description.clone()));
        Ok(())
    }
}
