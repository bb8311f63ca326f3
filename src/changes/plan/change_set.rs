//! Turns desired states into the changes that bring them about.
//!
//! The caller adds pairs of a [`Resource`] and the [`State`] that it should have, and gets [`Plans`] that it can apply.
//! Example: the config `retention.ms` of a topic with the state `Absent` becomes an `AlterConfigs` that deletes it.
//!
//! `kt undo` adds the states that the journal has recorded from before a change. A saved plan of `kt apply` adds the
//! states that it is meant to reach.

use indexmap::IndexMap;
use kt_client::admin::{
    AclBinding, AlterConfigOp, ConfigResource, NewTopic, QuotaAlteration, QuotaEntity, ScramAlteration, ScramMechanism,
};
use kt_formats::TopicPartition;
use serde::Deserialize;

use super::scram::AlterCredentials;
use super::{Plans, Resource, State};
use crate::acls::changes::{AddAcls, RemoveAcls};
use crate::configs::changes::AlterConfigs;
use crate::groups::Kind;
use crate::groups::changes::{DeleteOffsets, SetOffsets};
use crate::reassign::replicas::Assignment;
use crate::topics::changes::{AddPartitions, Definition, DeleteTopic};

/// Deserializes the value of a state. `None` if the state has no value, or one of another type.
pub fn value<T: for<'a> Deserialize<'a>>(state: &State) -> Option<T> {
    match state {
        State::Is(value) => T::deserialize(value).ok(),
        _ => None,
    }
}

/// Collects changes by their kind, so that each kind becomes one plan.
#[derive(Debug, Default)]
pub struct ChangeSet {
    pub new_topics: Vec<NewTopic>,
    configs: IndexMap<ConfigResource, AlterConfigs>,
    /// The topics that get more partitions. The caller fills this in, because `add` skips partition counts.
    pub grown: Vec<AddPartitions>,
    quotas: IndexMap<QuotaEntity, Vec<(String, Option<f64>)>>,
    added_acls: Vec<AclBinding>,
    removed_acls: Vec<AclBinding>,
    pub credentials: Vec<AlterCredentials>,
    offsets: IndexMap<(Kind, String), Vec<(TopicPartition, i64)>>,
    deleted_offsets: IndexMap<String, Vec<TopicPartition>>,
    /// The replicas that partitions are reassigned to.
    pub moves: Assignment,
    pub deleted_topics: Vec<DeleteTopic>,
}

impl ChangeSet {
    /// Adds the change that brings `resource` into `state`. A SCRAM credential is always deleted, because edits never
    /// contain passwords. Partition counts, records, connectors and `Other` resources are skipped.
    pub fn add(&mut self, resource: &Resource, state: &State) {
        let is_removal = *state == State::Absent;
        match resource.clone() {
            Resource::Topic { topic } if is_removal => self.deleted_topics.push(DeleteTopic(topic)),
            Resource::Topic { topic } => {
                if let Some(definition) = Definition::in_state(state) {
                    self.new_topics.push(definition.new_topic(&topic));
                }
            }
            Resource::Config { resource, key } => {
                let change = self
                    .configs
                    .entry(resource.clone())
                    .or_insert_with(|| AlterConfigs::new(resource));
                change.ops.push(match value::<String>(state) {
                    Some(value) => AlterConfigOp::set(key, value),
                    None => AlterConfigOp::delete(key),
                });
            }
            Resource::Quota { entity, key } => self.quotas.entry(entity).or_default().push((key, value(state))),
            Resource::Acl { acl } if is_removal => self.removed_acls.push(acl),
            Resource::Acl { acl } => self.added_acls.push(acl),
            Resource::Credential { user, mechanism } => {
                if let Some(mechanism) = ScramMechanism::by_name(&mechanism) {
                    self.credentials.push(AlterCredentials {
                        user: user.clone(),
                        alterations: vec![ScramAlteration::Delete { user, mechanism }],
                    });
                }
            }
            Resource::Offset {
                group_kind,
                group,
                topic,
                partition,
            } => {
                let partition = TopicPartition::new(topic, partition);
                match value(state) {
                    Some(offset) => {
                        let of_group = self.offsets.entry((group_kind, group)).or_default();
                        of_group.push((partition, offset));
                    }
                    None => self.deleted_offsets.entry(group).or_default().push(partition),
                }
            }
            Resource::Replicas { topic, partition } => {
                if let Some(replicas) = value(state) {
                    self.moves.insert(TopicPartition::new(topic, partition), replicas);
                }
            }
            Resource::Partitions { .. }
            | Resource::Records { .. }
            | Resource::Connector { .. }
            | Resource::Other { .. } => {}
        }
    }

    /// Returns the plans in the order in which they must be applied. `moves` are left to the caller.
    pub fn into_plans(self) -> Plans {
        let mut plans = Plans::default();
        plans.push(self.new_topics);
        plans.push(self.configs.into_values());
        plans.push(self.grown);
        plans.push(
            self.quotas
                .into_iter()
                .map(|(entity, ops)| QuotaAlteration { entity, ops }),
        );
        plans.push(AddAcls::all(self.added_acls));
        plans.push(
            self.offsets
                .into_iter()
                .map(|((kind, group), offsets)| SetOffsets { kind, group, offsets }),
        );
        plans.push(
            self.deleted_offsets
                .into_iter()
                .map(|(group, partitions)| DeleteOffsets { group, partitions }),
        );
        plans.push(self.deleted_topics);
        // Credentials and ACL removals come last, because they may take away the access that the other changes need.
        plans.push(self.credentials);
        plans.push(RemoveAcls::exactly(self.removed_acls));
        plans
    }
}
