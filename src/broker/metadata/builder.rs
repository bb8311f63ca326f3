//! Builds one image after another, at a cost that depends on the change and not on the size of the cluster.
//!
//! A published image shares its maps with the builder, so the next record must not change them. Instead of copying a map
//! each time, the builder takes back the one that it published before, and copies only the entries that have changed
//! since. It makes a full copy only if somebody still reads that one.

use std::collections::{BTreeMap, HashMap};
use std::hash::Hash;
use std::sync::Arc;

use uuid::Uuid;

use super::delta::Delta;
use super::image::{QuotaEntity, ScramKey, config_resource, normalized};
use super::record::{DelegationTokenRecord, ScramCredentialRecord};
use super::{MetadataImage, MetadataRecord, TopicImage};
use crate::acl::AclsImage;
use crate::config::Props;

/// A map that can take over single entries from another.
trait Entries: Clone {
    type Key;

    /// Makes the entry of `key` what it is in `other`, which may lack it.
    fn copy_entry(&mut self, other: &Self, key: Self::Key);
}

impl<K: Ord + Clone, V: Clone> Entries for BTreeMap<K, V> {
    type Key = K;

    fn copy_entry(&mut self, other: &Self, key: K) {
        match other.get(&key) {
            Some(value) => self.insert(key, value.clone()),
            None => self.remove(&key),
        };
    }
}

impl<K: Eq + Hash + Clone, V: Clone> Entries for HashMap<K, V> {
    type Key = K;

    fn copy_entry(&mut self, other: &Self, key: K) {
        match other.get(&key) {
            Some(value) => self.insert(key, value.clone()),
            None => self.remove(&key),
        };
    }
}

impl Entries for AclsImage {
    type Key = Uuid;

    fn copy_entry(&mut self, other: &Self, id: Uuid) {
        match other.get(id) {
            Some(acl) => self.add(id, acl.clone()),
            None => self.remove(id),
        }
    }
}

/// An earlier version of a map, with the keys whose entries have changed since.
struct Spare<M: Entries>(Option<(Arc<M>, Vec<M::Key>)>);

impl<M: Entries> Default for Spare<M> {
    fn default() -> Self {
        Self(None)
    }
}

impl<M: Entries> Spare<M> {
    /// Makes `current` a map that nobody else reads, because the entry of `key` is about to change.
    fn before_change(&mut self, current: &mut Arc<M>, key: M::Key) {
        if Arc::strong_count(current) > 1 {
            let own = match self.0.take().filter(|(map, _)| Arc::strong_count(map) == 1) {
                Some((mut map, stale)) => {
                    let entries = Arc::make_mut(&mut map);
                    stale.into_iter().for_each(|key| entries.copy_entry(current, key));
                    map
                }
                None => Arc::new(M::clone(current)),
            };
            self.0 = Some((std::mem::replace(current, own), Vec::new()));
        }
        if let Some((_, stale)) = &mut self.0 {
            stale.push(key);
        }
    }
}

/// The next image. There is a spare for each map that grows with the use of the cluster.
#[derive(Default)]
pub(crate) struct ImageBuilder {
    image: MetadataImage,
    /// What has changed since the last [`Self::build`].
    delta: Delta,
    topics: Spare<BTreeMap<Arc<str>, Arc<TopicImage>>>,
    topic_names: Spare<HashMap<Uuid, Arc<str>>>,
    configs: Spare<BTreeMap<(i8, String), Props>>,
    client_quotas: Spare<BTreeMap<QuotaEntity, BTreeMap<String, f64>>>,
    scram: Spare<BTreeMap<ScramKey, ScramCredentialRecord>>,
    acls: Spare<AclsImage>,
    tokens: Spare<BTreeMap<String, DelegationTokenRecord>>,
}

impl ImageBuilder {
    pub(crate) fn new(image: MetadataImage) -> Self {
        Self {
            image,
            ..Self::default()
        }
    }

    pub(crate) fn image(&self) -> &MetadataImage {
        &self.image
    }

    pub(crate) fn set_kraft_version(&mut self, level: i16) {
        self.image.kraft_version = level;
    }

    /// Returns the image, and how it differs from the one that the last call returned.
    pub(crate) fn build(&mut self) -> (Arc<MetadataImage>, Delta) {
        (Arc::new(self.image.clone()), std::mem::take(&mut self.delta))
    }

    pub(crate) fn apply(&mut self, record: &MetadataRecord) {
        self.before(record);
        self.image.apply(record);
    }

    /// Notes every entry that [`MetadataImage::apply`] changes for this record.
    fn before(&mut self, record: &MetadataRecord) {
        let image = &mut self.image;
        match record {
            MetadataRecord::Topic { name, topic_id } => {
                self.topic_names.before_change(&mut image.topic_names, *topic_id);
                self.before_topic(name.as_str().into());
            }
            MetadataRecord::RemoveTopic { topic_id } => {
                let Some(name) = image.topic_names.get(topic_id).cloned() else {
                    return;
                };
                self.topic_names.before_change(&mut image.topic_names, *topic_id);
                self.before_config((config_resource::TOPIC, name.to_string()));
                self.before_topic(name);
            }
            MetadataRecord::Partition(partition) => self.before_partition(partition.topic_id),
            MetadataRecord::PartitionChange(change) => self.before_partition(change.topic_id),
            MetadataRecord::Config {
                resource_type,
                resource_name,
                ..
            } => self.before_config((*resource_type, resource_name.clone())),
            MetadataRecord::ClientQuota { entity, .. } => {
                self.client_quotas
                    .before_change(&mut image.client_quotas, normalized(entity));
            }
            MetadataRecord::UserScramCredential(ScramCredentialRecord { name, mechanism, .. })
            | MetadataRecord::RemoveUserScramCredential { name, mechanism } => {
                self.scram.before_change(&mut image.scram, (name.clone(), *mechanism));
            }
            MetadataRecord::AccessControlEntry { id, .. } | MetadataRecord::RemoveAccessControlEntry { id } => {
                self.acls.before_change(&mut image.acls, *id);
            }
            MetadataRecord::DelegationToken(DelegationTokenRecord { token_id, .. })
            | MetadataRecord::RemoveDelegationToken { token_id } => {
                self.tokens.before_change(&mut image.tokens, token_id.clone());
            }
            MetadataRecord::RegisterBroker(_)
            | MetadataRecord::UnregisterBroker { .. }
            | MetadataRecord::BrokerRegistrationChange(_)
            | MetadataRecord::RegisterController(_)
            | MetadataRecord::UnregisterController { .. }
            | MetadataRecord::FeatureLevel { .. }
            | MetadataRecord::ProducerIds { .. }
            | MetadataRecord::BeginTransaction { .. }
            | MetadataRecord::EndTransaction
            | MetadataRecord::AbortTransaction
            | MetadataRecord::NoOp
            | MetadataRecord::Other(_) => {}
        }
    }

    fn before_partition(&mut self, topic_id: Uuid) {
        if let Some(name) = self.image.topic_names.get(&topic_id).cloned() {
            self.before_topic(name);
        }
    }

    fn before_topic(&mut self, name: Arc<str>) {
        self.topics.before_change(&mut self.image.topics, name.clone());
        self.delta.topics.insert(name);
    }

    fn before_config(&mut self, resource: (i8, String)) {
        if resource.0 == config_resource::TOPIC {
            self.delta.topic_configs.insert(resource.1.as_str().into());
        }
        self.configs.before_change(&mut self.image.configs, resource);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::rc::Rc;

    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::acl::Acl;
    use crate::metadata::record::PartitionRecord;
    use crate::metadata::snapshot;

    /// A value that counts how often it is copied.
    struct Counted(Rc<Cell<usize>>);

    impl Clone for Counted {
        fn clone(&self) -> Self {
            self.0.set(self.0.get() + 1);
            Self(self.0.clone())
        }
    }

    #[test]
    #[expect(clippy::arc_with_non_send_sync, reason = "the maps of an image are in an `Arc`")]
    fn a_change_copies_one_entry_however_many_there_are() {
        let copies = Rc::new(Cell::new(0));
        let (mut spare, mut current) = (Spare::default(), Arc::new(BTreeMap::new()));
        let mut published = current.clone();
        for key in 0..1000 {
            spare.before_change(&mut current, key);
            Arc::make_mut(&mut current).insert(key, Counted(copies.clone()));
            assert_eq!(published.len(), key);
            published = current.clone();
        }
        assert_eq!(copies.get(), 999);
    }

    fn any_record(random: &mut StdRng, image: &MetadataImage, next_id: u128) -> MetadataRecord {
        let n = random.random_range(0..6u8);
        let (name, id) = (format!("n{n}"), Uuid::from_u128(n.into()));
        let topic = image.topic(&name);
        let is_set = random.random_bool(0.7);
        match (random.random_range(0..5), topic) {
            (0 | 1, None) => MetadataRecord::Topic {
                name,
                topic_id: Uuid::from_u128(next_id),
            },
            (0, Some(topic)) => MetadataRecord::RemoveTopic { topic_id: topic.id },
            (1, Some(topic)) => MetadataRecord::Partition(PartitionRecord {
                topic_id: topic.id,
                partition_id: topic.partitions.len() as i32,
                ..PartitionRecord::default()
            }),
            (2, _) => MetadataRecord::Config {
                resource_type: config_resource::TOPIC,
                resource_name: name,
                name: "retention.ms".into(),
                value: is_set.then(|| next_id.to_string()),
            },
            (3, _) => MetadataRecord::ClientQuota {
                entity: vec![("user".into(), Some(name)), ("client-id".into(), None)],
                key: "producer_byte_rate".into(),
                value: is_set.then_some(next_id as f64),
            },
            _ if is_set => MetadataRecord::AccessControlEntry {
                id,
                acl: Acl {
                    resource_type: 2,
                    resource_name: name,
                    pattern_type: 3,
                    principal: format!("User:{next_id}"),
                    host: "*".into(),
                    operation: 3,
                    permission: 3,
                },
            },
            _ => MetadataRecord::RemoveAccessControlEntry { id },
        }
    }

    #[test]
    fn images_equal_those_made_by_copying_and_never_change() {
        let mut random = StdRng::seed_from_u64(1);
        let (mut builder, mut plain) = (ImageBuilder::default(), MetadataImage::default());
        let (mut old, _) = builder.build();
        let mut still_read = Vec::new();
        for round in 1..2000 {
            for n in 0..random.random_range(0..4) {
                let record = any_record(&mut random, &plain, round * 10 + n);
                builder.apply(&record);
                plain.apply(&record);
            }
            let (new, delta) = builder.build();
            assert_eq!(snapshot::records(&new), snapshot::records(&plain), "round {round}");
            assert_eq!(new.topic_names, plain.topic_names, "round {round}");
            let compared = Delta::between(&old, &new);
            assert!(compared.topics.is_subset(&delta.topics), "round {round}");
            assert!(compared.topic_configs.is_subset(&delta.topic_configs), "round {round}");
            if random.random_bool(0.1) {
                still_read.push((new.clone(), snapshot::records(&new)));
            }
            old = new;
        }
        for (image, records) in still_read {
            assert_eq!(snapshot::records(&image), records);
        }
    }
}
