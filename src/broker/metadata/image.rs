//! The cluster's metadata at one point in time (Kafka: `MetadataImage`). A published image never changes. The
//! controller builds the next one by applying records to a copy, which shares all unchanged parts.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use uuid::Uuid;

use super::record::{
    DelegationTokenRecord, EndPoint, MetadataRecord, PartitionChange, PartitionRecord, RegisterController,
    ScramCredentialRecord,
};
use crate::acl::AclsImage;
use crate::config::Props;
use kt_formats::features::ELR_VERSION;

/// Resource types of configs, as in the protocol and in records (Kafka: `ConfigResource.Type`).
pub mod config_resource {
    pub const TOPIC: i8 = 2;
    pub const BROKER: i8 = 4;
    pub const BROKER_LOGGER: i8 = 8;
    pub const CLIENT_METRICS: i8 = 16;
    pub const GROUP: i8 = 32;
}

/// A quota entity: sorted pairs of a type (`user`, `client-id` or `ip`) and a name. `None` is the type's default
/// entity.
pub type QuotaEntity = Vec<(String, Option<String>)>;

/// A user name and a mechanism (1 is SHA-256, 2 is SHA-512).
pub type ScramKey = (String, i8);

#[derive(Debug, Clone, Default)]
pub struct MetadataImage {
    pub cluster_id: Arc<str>,
    pub controller_id: i32,
    pub topics: Arc<BTreeMap<Arc<str>, Arc<TopicImage>>>,
    pub topic_names: Arc<HashMap<Uuid, Arc<str>>>,
    pub configs: Arc<BTreeMap<(i8, String), Props>>,
    pub brokers: Arc<BTreeMap<i32, BrokerImage>>,
    pub controllers: Arc<BTreeMap<i32, RegisterController>>,
    pub features: Arc<BTreeMap<String, i16>>,
    /// The level of `kraft.version`, which has no feature record. 1 if the quorum is dynamic.
    pub kraft_version: i16,
    pub client_quotas: Arc<BTreeMap<QuotaEntity, BTreeMap<String, f64>>>,
    pub scram: Arc<BTreeMap<ScramKey, ScramCredentialRecord>>,
    pub acls: Arc<AclsImage>,
    /// Delegation tokens by id.
    pub tokens: Arc<BTreeMap<String, DelegationTokenRecord>>,
    pub next_producer_id: i64,
    /// Records that this broker does not use, in log order.
    pub unused_records: Arc<Vec<Vec<u8>>>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct TopicImage {
    pub name: Arc<str>,
    pub id: Uuid,
    /// Indexed by partition number.
    pub partitions: Vec<PartitionImage>,
}

#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionImage {
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub removing_replicas: Vec<i32>,
    pub adding_replicas: Vec<i32>,
    /// -1 if there is no leader.
    pub leader: i32,
    /// 1 after an unclean election, until the leader has recovered.
    pub leader_recovery_state: i8,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub directories: Vec<Uuid>,
    /// Replicas that may lead although they are not in sync (KIP-966).
    pub eligible_leader_replicas: Vec<i32>,
    pub last_known_elr: Vec<i32>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct BrokerImage {
    pub id: i32,
    pub epoch: i64,
    pub incarnation_id: Uuid,
    pub end_points: Vec<EndPoint>,
    pub rack: Option<String>,
    pub fenced: bool,
    /// Whether the broker is shutting down and hands over its partitions.
    pub in_controlled_shutdown: bool,
    pub log_dirs: Vec<Uuid>,
    /// Those of `log_dirs` that get no new partitions (KIP-1066).
    pub cordoned_log_dirs: Vec<Uuid>,
    /// Name, lowest and highest supported version.
    pub features: Vec<(String, i16, i16)>,
}

impl BrokerImage {
    /// Whether the broker may lead partitions and be in sync.
    pub fn is_active(&self) -> bool {
        !self.fenced && !self.in_controlled_shutdown
    }

    /// Whether the broker gets new partitions.
    pub fn accepts_partitions(&self) -> bool {
        self.cordoned_log_dirs.is_empty() || self.log_dirs.iter().any(|dir| !self.cordoned_log_dirs.contains(dir))
    }

    /// Returns the id of the directory for new replicas, or nil if there are several and the broker chooses.
    pub fn log_dir(&self) -> Uuid {
        match self.log_dirs[..] {
            [only] => only,
            _ => Uuid::nil(),
        }
    }

    /// Returns the address of a listener, if this broker has it.
    pub fn listener(&self, name: &str) -> Option<&EndPoint> {
        self.end_points.iter().find(|e| e.name == name)
    }
}

impl PartitionImage {
    /// Whether replicas are being added or removed.
    pub fn is_reassigning(&self) -> bool {
        !self.adding_replicas.is_empty() || !self.removing_replicas.is_empty()
    }

    pub(crate) fn apply(&mut self, change: &PartitionChange) {
        let set = |target: &mut Vec<i32>, new: &Option<Vec<i32>>| {
            if let Some(new) = new {
                target.clone_from(new);
            }
        };
        set(&mut self.isr, &change.isr);
        set(&mut self.replicas, &change.replicas);
        set(&mut self.removing_replicas, &change.removing_replicas);
        set(&mut self.adding_replicas, &change.adding_replicas);
        set(&mut self.eligible_leader_replicas, &change.eligible_leader_replicas);
        set(&mut self.last_known_elr, &change.last_known_elr);
        if let Some(leader) = change.leader {
            self.leader = leader;
            self.leader_epoch += 1;
        }
        if let Some(state) = change.leader_recovery_state {
            self.leader_recovery_state = state;
        }
        if let Some(directories) = &change.directories {
            self.directories.clone_from(directories);
        }
        self.partition_epoch += 1;
    }
}

impl From<&PartitionRecord> for PartitionImage {
    fn from(record: &PartitionRecord) -> Self {
        Self {
            replicas: record.replicas.clone(),
            isr: record.isr.clone(),
            removing_replicas: record.removing_replicas.clone(),
            adding_replicas: record.adding_replicas.clone(),
            leader: record.leader,
            leader_recovery_state: record.leader_recovery_state,
            leader_epoch: record.leader_epoch,
            partition_epoch: record.partition_epoch,
            directories: record.directories.clone(),
            eligible_leader_replicas: record.eligible_leader_replicas.clone(),
            last_known_elr: record.last_known_elr.clone(),
        }
    }
}

impl MetadataImage {
    /// Whether the cluster has a `metadata.version` of Kafka 4.4 or later, and so has the rules of that release.
    pub(crate) fn is_since_4_4(&self) -> bool {
        const FIRST_LEVEL: i16 = 31;
        self.features.get(kt_formats::features::METADATA_VERSION) >= Some(&FIRST_LEVEL)
    }

    pub fn topic(&self, name: &str) -> Option<&Arc<TopicImage>> {
        self.topics.get(name)
    }

    pub fn topic_by_id(&self, id: Uuid) -> Option<&Arc<TopicImage>> {
        self.topics.get(self.topic_names.get(&id)?)
    }

    pub fn partition(&self, topic: &str, partition: i32) -> Option<&PartitionImage> {
        self.topic(topic)?.partitions.get(usize::try_from(partition).ok()?)
    }

    /// Returns the values set on a resource, or `None` if there are none.
    pub fn config(&self, resource_type: i8, name: &str) -> Option<&Props> {
        self.configs.get(&(resource_type, name.to_owned()))
    }

    /// Whether partitions have eligible leader replicas (KIP-966).
    pub fn has_elr(&self) -> bool {
        self.features.get(ELR_VERSION).is_some_and(|level| *level > 0)
    }

    /// Returns the unfenced brokers, sorted by id.
    pub fn live_brokers(&self) -> impl Iterator<Item = &BrokerImage> {
        self.brokers.values().filter(|b| !b.fenced)
    }

    /// Applies one record. Records about things that no longer exist are ignored.
    pub fn apply(&mut self, record: &MetadataRecord) {
        match record {
            MetadataRecord::Topic { name, topic_id } => self.add_topic(name, *topic_id),
            MetadataRecord::RemoveTopic { topic_id } => self.remove_topic(*topic_id),
            MetadataRecord::Partition(p) => self.update_topic(p.topic_id, |topic| {
                if let Ok(index) = usize::try_from(p.partition_id)
                    && index <= topic.partitions.len()
                {
                    match topic.partitions.get_mut(index) {
                        Some(existing) => *existing = p.into(),
                        None => topic.partitions.push(p.into()),
                    }
                }
            }),
            MetadataRecord::PartitionChange(change) => self.update_topic(change.topic_id, |topic| {
                if let Some(p) = usize::try_from(change.partition_id)
                    .ok()
                    .and_then(|i| topic.partitions.get_mut(i))
                {
                    p.apply(change);
                }
            }),
            MetadataRecord::Config {
                resource_type,
                resource_name,
                name,
                value,
            } => {
                self.set_config((*resource_type, resource_name.clone()), name, value.as_deref());
            }
            MetadataRecord::RegisterBroker(r) => {
                let broker = BrokerImage {
                    id: r.broker_id,
                    epoch: r.broker_epoch,
                    incarnation_id: r.incarnation_id,
                    end_points: r.end_points.clone(),
                    rack: r.rack.clone(),
                    fenced: r.fenced,
                    in_controlled_shutdown: r.in_controlled_shutdown,
                    log_dirs: r.log_dirs.clone(),
                    cordoned_log_dirs: r.cordoned_log_dirs.clone(),
                    features: r.features.clone(),
                };
                Arc::make_mut(&mut self.brokers).insert(r.broker_id, broker);
            }
            MetadataRecord::UnregisterBroker { broker_id, .. } => {
                Arc::make_mut(&mut self.brokers).remove(broker_id);
            }
            MetadataRecord::BrokerRegistrationChange(change) => {
                if let Some(broker) = Arc::make_mut(&mut self.brokers).get_mut(&change.broker_id) {
                    match change.fenced {
                        1 => broker.fenced = true,
                        -1 => broker.fenced = false,
                        _ => {}
                    }
                    broker.in_controlled_shutdown |= change.in_controlled_shutdown;
                    if !change.log_dirs.is_empty() {
                        broker.log_dirs.clone_from(&change.log_dirs);
                    }
                    if let Some(cordoned) = &change.cordoned_log_dirs {
                        broker.cordoned_log_dirs.clone_from(cordoned);
                    }
                }
            }
            MetadataRecord::UnregisterController { controller_id } => {
                Arc::make_mut(&mut self.controllers).remove(controller_id);
            }
            MetadataRecord::RegisterController(c) => {
                Arc::make_mut(&mut self.controllers).insert(c.controller_id, c.clone());
            }
            MetadataRecord::FeatureLevel { name, level } => {
                let features = Arc::make_mut(&mut self.features);
                match level {
                    0 => features.remove(name),
                    level => features.insert(name.clone(), *level),
                };
            }
            MetadataRecord::ProducerIds { next_producer_id, .. } => self.next_producer_id = *next_producer_id,
            MetadataRecord::ClientQuota { entity, key, value } => self.set_quota(entity, key, *value),
            MetadataRecord::BeginTransaction { .. }
            | MetadataRecord::EndTransaction
            | MetadataRecord::AbortTransaction
            | MetadataRecord::NoOp => {}
            MetadataRecord::Other(bytes) => Arc::make_mut(&mut self.unused_records).push(bytes.clone()),
            security => self.apply_security(security),
        }
    }

    /// Applies records about credentials, ACLs and delegation tokens.
    fn apply_security(&mut self, record: &MetadataRecord) {
        match record {
            MetadataRecord::UserScramCredential(c) => {
                Arc::make_mut(&mut self.scram).insert((c.name.clone(), c.mechanism), c.clone());
            }
            MetadataRecord::RemoveUserScramCredential { name, mechanism } => {
                Arc::make_mut(&mut self.scram).remove(&(name.clone(), *mechanism));
            }
            MetadataRecord::AccessControlEntry { id, acl } => Arc::make_mut(&mut self.acls).add(*id, acl.clone()),
            MetadataRecord::RemoveAccessControlEntry { id } => Arc::make_mut(&mut self.acls).remove(*id),
            MetadataRecord::DelegationToken(t) => {
                Arc::make_mut(&mut self.tokens).insert(t.token_id.clone(), t.clone());
            }
            MetadataRecord::RemoveDelegationToken { token_id } => {
                Arc::make_mut(&mut self.tokens).remove(token_id);
            }
            _ => {}
        }
    }

    fn add_topic(&mut self, name: &str, id: Uuid) {
        let name: Arc<str> = name.into();
        Arc::make_mut(&mut self.topic_names).insert(id, name.clone());
        let topic = TopicImage {
            name: name.clone(),
            id,
            partitions: Vec::new(),
        };
        Arc::make_mut(&mut self.topics).insert(name, Arc::new(topic));
    }

    /// Removes a topic and its configs.
    fn remove_topic(&mut self, id: Uuid) {
        if let Some(name) = Arc::make_mut(&mut self.topic_names).remove(&id) {
            Arc::make_mut(&mut self.topics).remove(&name);
            Arc::make_mut(&mut self.configs).remove(&(config_resource::TOPIC, name.to_string()));
        }
    }

    fn update_topic(&mut self, id: Uuid, change: impl FnOnce(&mut TopicImage)) {
        if let Some(name) = self.topic_names.get(&id)
            && let Some(topic) = Arc::make_mut(&mut self.topics).get_mut(name)
        {
            change(Arc::make_mut(topic));
        }
    }

    fn set_config(&mut self, resource: (i8, String), name: &str, value: Option<&str>) {
        let configs = Arc::make_mut(&mut self.configs);
        let props = configs.entry(resource.clone()).or_default();
        match value {
            Some(value) => props.insert(name.to_owned(), value.to_owned()),
            None => props.remove(name),
        };
        if props.is_empty() {
            configs.remove(&resource);
        }
    }

    fn set_quota(&mut self, entity: &QuotaEntity, key: &str, value: Option<f64>) {
        let quotas = Arc::make_mut(&mut self.client_quotas);
        let entity = normalized(entity);
        let values = quotas.entry(entity.clone()).or_default();
        match value {
            Some(value) => values.insert(key.to_owned(), value),
            None => values.remove(key),
        };
        if values.is_empty() {
            quotas.remove(&entity);
        }
    }
}

/// Sorts an entity's parts, so that lookups do not depend on their order.
pub fn normalized(entity: &QuotaEntity) -> QuotaEntity {
    let mut entity = entity.clone();
    entity.sort();
    entity
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition(id: i32, topic_id: Uuid) -> MetadataRecord {
        MetadataRecord::Partition(PartitionRecord {
            partition_id: id,
            topic_id,
            replicas: vec![1],
            isr: vec![1],
            leader: 1,
            ..PartitionRecord::default()
        })
    }

    #[test]
    fn removing_a_topic_removes_its_configs() {
        let id = Uuid::from_u128(3);
        let mut image = MetadataImage::default();
        let config = |value: Option<&str>| MetadataRecord::Config {
            resource_type: config_resource::TOPIC,
            resource_name: "t".into(),
            name: "retention.ms".into(),
            value: value.map(str::to_owned),
        };
        image.apply(&MetadataRecord::Topic {
            name: "t".into(),
            topic_id: id,
        });
        image.apply(&partition(0, id));
        image.apply(&partition(1, id));
        image.apply(&config(Some("5")));
        let before = image.clone();
        assert_eq!(image.topic_by_id(id).unwrap().partitions.len(), 2);
        image.apply(&MetadataRecord::RemoveTopic { topic_id: id });
        assert!(image.topic("t").is_none() && image.config(config_resource::TOPIC, "t").is_none());
        assert!(before.topic("t").is_some(), "older images do not change");
    }

    #[test]
    fn a_new_leader_raises_the_leader_epoch() {
        let id = Uuid::from_u128(3);
        let mut image = MetadataImage::default();
        image.apply(&MetadataRecord::Topic {
            name: "t".into(),
            topic_id: id,
        });
        image.apply(&partition(0, id));
        let change = PartitionChange {
            topic_id: id,
            leader: Some(-1),
            isr: Some(vec![1]),
            ..Default::default()
        };
        image.apply(&MetadataRecord::PartitionChange(change));
        let p = image.partition("t", 0).unwrap();
        assert_eq!((p.leader, p.leader_epoch, p.partition_epoch), (-1, 1, 1));
        image.apply(&partition(9, id));
        assert_eq!(image.topic("t").unwrap().partitions.len(), 1, "no gaps");
    }
}
