//! What the files want, whichever format they have.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kt_client::admin::{AccessControlEntry, AclBinding, QuotaEntity, ScramMechanism};

use super::{Fault, Place};
use crate::connect::Spec;
use crate::plan::Resource;
use crate::plan::topics::Definition;

#[derive(Debug, Default)]
pub struct DesiredState {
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
    #[doc(hidden)]
    pub reach: Reach,
}

/// What `--prune` has a scope for.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Topics,
    /// With their ACLs, quotas and passwords.
    Users,
    Subjects,
    Connectors,
}

impl Kind {
    pub const ALL: [Self; 4] = [Self::Topics, Self::Users, Self::Subjects, Self::Connectors];

    /// Also the name of its option.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Users => "users",
            Self::Subjects => "subjects",
            Self::Connectors => "connectors",
        }
    }

    pub(super) fn of(thing: &Resource) -> Self {
        match thing {
            Resource::Acl { .. } | Resource::Quota { .. } | Resource::Credential { .. } => Self::Users,
            Resource::Connector { .. } => Self::Connectors,
            Resource::Other { .. } => Self::Subjects,
            _ => Self::Topics,
        }
    }
}

/// A file that `kt` did not understand, and that may define something.
#[derive(Clone, Debug)]
pub(super) struct Doubt {
    pub place: Place,
    pub kinds: BTreeSet<Kind>,
    /// Whether it certainly does.
    pub is_sure: bool,
    /// What it is, and what to do.
    pub advice: String,
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = Vec::from_iter(self.kinds.iter().map(|kind| kind.name())).join(", ");
        let defines = if self.is_sure { "defines" } else { "may define" };
        write!(f, "{}: it {defines} {kinds}, but {}", self.place, self.advice)
    }
}

/// How far the files speak for a cluster: what their silence means, and where it means nothing.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct Reach {
    pub(super) doubts: Vec<Doubt>,
    /// The kinds that any resource of Strimzi or Jikkou is about, if only to leave something alone.
    pub(super) kinds: BTreeSet<Kind>,
    /// The users of whom the files have all ACLs.
    pub(super) whole_users: BTreeSet<String>,
    /// Strimzi's users, of whom they also have all quotas and passwords.
    pub(super) strimzi_users: BTreeSet<String>,
    /// The topics whose other configs stay as they are.
    pub(super) partial_topics: BTreeSet<String>,
    pub(super) unmanaged_quotas: BTreeSet<QuotaEntity>,
    pub(super) unmanaged_subjects: BTreeSet<String>,
    /// By subject and the number that references in the files use for it. The last is also in [`DesiredState::subjects`].
    pub(super) versions: BTreeMap<(String, i64), (Place, Subject)>,
}

/// The fields of quotas, and Kafka's keys for them. Jikkou lacks the last.
pub(super) const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];

/// The number by which references in the files mean a schema. In a registry it may have another.
pub(super) const VERSION_ANNOTATION: &str = "kt/version";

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

impl DesiredState {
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
        counts == [0; 4] && self.reach.whole_users.is_empty() && self.credentials.is_empty() && self.subjects.is_empty()
    }

    /// Whether any file is about this kind.
    pub(super) fn speaks_of(&self, kind: Kind) -> bool {
        let defined = match kind {
            Kind::Topics => self.topics.len(),
            Kind::Users => self.acls.len() + self.matching_acls.len() + self.quotas.len() + self.credentials.len(),
            Kind::Subjects => self.subjects.len(),
            Kind::Connectors => self.connectors.len(),
        };
        defined > 0 || self.reach.kinds.contains(&kind)
    }

    /// The files that define something which `kt` cannot compare with a cluster, in a sentence each.
    #[doc(hidden)]
    pub fn unread(&self) -> Vec<String> {
        let sure = self.reach.doubts.iter().filter(|doubt| doubt.is_sure);
        sure.map(|doubt| format!("kt has not understood {}", doubt.place))
            .collect()
    }

    /// Where a thing is defined.
    pub fn place_of(&self, thing: &Resource) -> Option<&Place> {
        match thing {
            Resource::Acl { acl } => self.acls.get(acl),
            Resource::Quota { entity, .. } => self.quotas.get(entity).map(|(place, _)| place),
            Resource::Credential { user, mechanism } => {
                let key = (user.clone(), ScramMechanism::by_name(mechanism)?.name());
                self.credentials.get(&key).map(|(place, _)| place)
            }
            Resource::Topic { topic } => self.topics.get(topic).map(|(place, _)| place),
            thing => self.topics.get(thing.within_topic()?).map(|(place, _)| place),
        }
    }
}
