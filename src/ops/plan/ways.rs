//! The changes that bring things into given states: back for an undo, or forwards for a saved plan.

use indexmap::IndexMap;
use kt_client::admin::{
    AclBinding, AlterConfigOp, ConfigResource, NewTopic, QuotaAlteration, QuotaEntity, ScramAlteration, ScramMechanism,
};
use kt_formats::TopicPartition;
use serde::Deserialize;

use super::acls::{AddAcls, RemoveAcls};
use super::configs::AlterConfigs;
use super::groups::{DeleteOffsets, SetOffsets};
use super::replicas::Assignment;
use super::scram::AlterCredentials;
use super::topics::{AddPartitions, Definition, DeleteTopic};
use super::{Plans, Resource, State};
use crate::groups::Kind;

pub(crate) fn value<T: for<'a> Deserialize<'a>>(state: &State) -> Option<T> {
    match state {
        State::Is(value) => T::deserialize(value).ok(),
        _ => None,
    }
}

/// By their kind.
#[derive(Default)]
pub(crate) struct Ways {
    pub new_topics: Vec<NewTopic>,
    configs: IndexMap<ConfigResource, AlterConfigs>,
    pub grown: Vec<AddPartitions>,
    quotas: IndexMap<QuotaEntity, Vec<(String, Option<f64>)>>,
    added_acls: Vec<AclBinding>,
    removed_acls: Vec<AclBinding>,
    pub credentials: Vec<AlterCredentials>,
    offsets: IndexMap<(Kind, String), Vec<(TopicPartition, i64)>>,
    deleted_offsets: IndexMap<String, Vec<TopicPartition>>,
    pub moves: Assignment,
    pub deleted_topics: Vec<DeleteTopic>,
}

impl Ways {
    /// A password can only be removed in this way.
    pub fn add(&mut self, thing: &Resource, state: &State) {
        let is_to_go = *state == State::Absent;
        match thing.clone() {
            Resource::Topic { topic } if is_to_go => self.deleted_topics.push(DeleteTopic(topic)),
            Resource::Topic { topic } => self
                .new_topics
                .extend(Definition::in_state(state).map(|d| d.new_topic(&topic))),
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
            Resource::Acl { acl } if is_to_go => self.removed_acls.push(acl),
            Resource::Acl { acl } => self.added_acls.push(acl),
            Resource::Credential { user, mechanism } => {
                self.credentials
                    .extend(ScramMechanism::by_name(&mechanism).map(|mechanism| AlterCredentials {
                        user: user.clone(),
                        alterations: vec![ScramAlteration::Delete { user, mechanism }],
                    }));
            }
            Resource::Offset {
                group_kind,
                group,
                topic,
                partition,
            } => {
                let partition = TopicPartition::new(topic, partition);
                match value(state) {
                    Some(offset) => self
                        .offsets
                        .entry((group_kind, group))
                        .or_default()
                        .push((partition, offset)),
                    None => self.deleted_offsets.entry(group).or_default().push(partition),
                }
            }
            Resource::Replicas { topic, partition } => {
                self.moves
                    .extend(value(state).map(|replicas| (TopicPartition::new(topic, partition), replicas)));
            }
            Resource::Partitions { .. }
            | Resource::Records { .. }
            | Resource::Connector { .. }
            | Resource::Other { .. } => {}
        }
    }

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
        // These come last, because they may take away the right to make the others.
        plans.push(self.credentials);
        plans.push(RemoveAcls::exactly(self.removed_acls));
        plans
    }
}
