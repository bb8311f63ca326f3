//! What the files want, whichever format they have.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kt_client::admin::{AccessControlEntry, AclBinding, QuotaEntity, ScramMechanism};

use super::{Fault, Place};
use crate::connect::Spec;
use crate::plan::Thing;
use crate::plan::topics::Definition;

#[derive(Debug, Default)]
pub struct Wanted {
    /// Their `replicas` count only when they are created.
    pub topics: BTreeMap<String, (Place, Definition)>,
    pub acls: BTreeMap<AclBinding, Place>,
    /// Jikkou's: for each topic whose name matches.
    pub matching_acls: Vec<(Place, fancy_regex::Regex, AccessControlEntry)>,
    /// A key without a value is to be removed. Keys that a format does not know stay as they are.
    pub quotas: BTreeMap<QuotaEntity, (Place, Quotas)>,
    /// By user and mechanism.
    pub credentials: BTreeMap<(String, &'static str), (Place, Credential)>,
    pub subjects: BTreeMap<String, (Place, Subject)>,
    pub connectors: BTreeMap<String, (Place, Spec)>,
    /// What the files ask to leave alone. Nothing of it is changed or pruned.
    pub unmanaged_topics: BTreeSet<String>,
    pub unmanaged_users: BTreeSet<String>,
    pub unmanaged_connectors: BTreeSet<String>,
    /// The cluster that the files are for.
    pub cluster_id: Option<(Place, String)>,
    /// What was left out, in a sentence each.
    pub notes: Vec<String>,
}

/// The fields of quotas, and Kafka's keys for them. Jikkou lacks the last.
pub(super) const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];

pub type Quotas = BTreeMap<String, Option<f64>>;

#[derive(Clone)]
pub struct Credential {
    pub mechanism: ScramMechanism,
    pub iterations: i32,
    /// The password, or how to give one. Only a user that lacks it needs it.
    pub password: Result<String, String>,
}

/// Without the secret.
impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credential").finish_non_exhaustive()
    }
}

#[derive(Clone, Debug, Default)]
pub struct Subject {
    /// `AVRO`, `JSON` or `PROTOBUF`
    pub kind: String,
    pub text: String,
    /// Name, subject and version.
    pub references: Vec<(String, String, i64)>,
    pub compatibility: Option<String>,
    pub normalize: bool,
}

/// Adds what no other place has defined.
pub(super) fn define<K: Ord, V>(
    all: &mut BTreeMap<K, (Place, V)>,
    what: &str,
    key: K,
    place: Place,
    value: V,
) -> Result<(), Fault> {
    match all.entry(key) {
        Entry::Occupied(other) => Err(place.fault(format!("{what} is also in {}; keep one of them", other.get().0))),
        Entry::Vacant(entry) => {
            entry.insert((place, value));
            Ok(())
        }
    }
}

impl Wanted {
    pub fn is_empty(&self) -> bool {
        self.connectors.is_empty() && self.has_only_connectors()
    }

    /// Whether nothing in it needs the brokers or a registry.
    pub fn has_only_connectors(&self) -> bool {
        let counts = [
            self.topics.len(),
            self.acls.len(),
            self.matching_acls.len(),
            self.quotas.len(),
        ];
        counts == [0; 4] && self.credentials.is_empty() && self.subjects.is_empty()
    }

    /// Where a thing is defined.
    pub fn place_of(&self, thing: &Thing) -> Option<&Place> {
        match thing {
            Thing::Acl { acl } => self.acls.get(acl),
            Thing::Quota { entity, .. } => self.quotas.get(entity).map(|(place, _)| place),
            Thing::Credential { user, mechanism } => {
                let key = (user.clone(), ScramMechanism::by_name(mechanism)?.name());
                self.credentials.get(&key).map(|(place, _)| place)
            }
            Thing::Topic { topic } => self.topics.get(topic).map(|(place, _)| place),
            thing => self.topics.get(thing.within_topic()?).map(|(place, _)| place),
        }
    }
}
