//! The [`DesiredState`] is everything that the files of `kt apply` declare, independent of their format.
//!
//! The readers in `files` fill it in, and `drift` compares it with a cluster. Most definitions come with their
//! [`Place`], which is a file and a line, so that a [`Fault`] (an error in the files) can point to it.
//!
//! A resource that is missing from the files is not necessarily meant to be deleted. `Reach` records how complete the
//! files are: which of them `kt` did not understand, and for which users and topics they list everything.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kt_changes::plan::Resource;
use kt_changes::topics::changes::Definition;
use kt_client::admin::{AccessControlEntry, AclBinding, QuotaEntity, ScramMechanism};

use super::{Fault, Place};
use crate::connect::Spec;

#[derive(Debug, Default)]
pub struct DesiredState {
    /// The `replicas` of a definition are used only when its topic is created.
    pub topics: BTreeMap<String, (Place, Definition)>,
    pub acls: BTreeMap<AclBinding, Place>,
    /// Jikkou's `MATCH` rules. Each gives an ACL to every topic whose name matches.
    pub matching_acls: Vec<(Place, fancy_regex::Regex, AccessControlEntry)>,
    /// A quota without a value is removed. Quotas that a format cannot express stay as they are.
    pub quotas: BTreeMap<QuotaEntity, (Place, Quotas)>,
    /// SCRAM credentials, by user and mechanism.
    pub credentials: BTreeMap<(String, &'static str), (Place, Credential)>,
    pub subjects: BTreeMap<String, (Place, Subject)>,
    pub connectors: BTreeMap<String, (Place, Spec)>,
    /// The topics that the files mark as unmanaged. Like unmanaged users and connectors, they are never changed or
    /// pruned.
    pub unmanaged_topics: BTreeSet<String>,
    pub unmanaged_users: BTreeSet<String>,
    pub unmanaged_connectors: BTreeSet<String>,
    /// The cluster that the files are for.
    pub cluster_id: Option<(Place, String)>,
    /// One sentence for each part of the files that was skipped.
    pub notes: Vec<String>,
    pub reach: Reach,
}

/// The kinds of resources for which `--prune` has a scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Topics,
    /// ACLs, quotas and passwords.
    Users,
    Subjects,
    Connectors,
}

impl Kind {
    pub const ALL: [Self; 4] = [Self::Topics, Self::Users, Self::Subjects, Self::Connectors];

    /// The name of the kind, which is also the name of its command-line option.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Users => "users",
            Self::Subjects => "subjects",
            Self::Connectors => "connectors",
        }
    }

    pub(super) fn of(resource: &Resource) -> Self {
        match resource {
            Resource::Acl { .. } | Resource::Quota { .. } | Resource::Credential { .. } => Self::Users,
            Resource::Connector { .. } => Self::Connectors,
            // Schemas and compatibility levels have no variant of their own, so `kt apply` plans them as `Other`.
            Resource::Other { .. } => Self::Subjects,
            _ => Self::Topics,
        }
    }
}

/// A file or a document that `kt` did not understand, and that may define resources. Resources of these kinds must not
/// be removed.
#[derive(Clone, Debug)]
pub(super) struct UnreadInput {
    pub place: Place,
    pub kinds: BTreeSet<Kind>,
    /// Whether the file certainly defines such resources.
    pub is_certain: bool,
    /// What the problem is, and what the user can do.
    pub advice: String,
}

impl fmt::Display for UnreadInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = self.kinds.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", ");
        let defines = if self.is_certain { "defines" } else { "may define" };
        write!(f, "{}: it {defines} {kinds}, but {}", self.place, self.advice)
    }
}

/// How complete the files are. This decides whether something that they omit is to be removed or left alone.
#[derive(Debug, Default)]
pub struct Reach {
    pub(super) unread_inputs: Vec<UnreadInput>,
    /// The kinds for which there is any Strimzi or Jikkou document, even one that only marks a resource as unmanaged.
    pub(super) kinds: BTreeSet<Kind>,
    /// The users whose ACLs the files list completely.
    pub(super) users_with_complete_acls: BTreeSet<String>,
    /// The users from Strimzi documents. The files list their quotas and passwords completely, too.
    pub(super) strimzi_users: BTreeSet<String>,
    /// The topics that keep the configs which their files omit.
    pub(super) topics_with_partial_configs: BTreeSet<String>,
    pub(super) unmanaged_quotas: BTreeSet<QuotaEntity>,
    pub(super) unmanaged_subjects: BTreeSet<String>,
    /// The numbered versions of schemas, by subject and by the number that references in the files use. The newest of
    /// each subject is also in [`DesiredState::subjects`].
    pub(super) versions: BTreeMap<(String, i64), (Place, Subject)>,
}

/// The name of each quota in the files, and its key in Kafka. Jikkou lacks the last one.
pub(super) const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];

/// The annotation with the version by which other files refer to a schema. Its version in a registry may differ.
pub(super) const VERSION_ANNOTATION: &str = "kt/version";

pub type Quotas = BTreeMap<String, Option<f64>>;

#[derive(Clone)]
pub struct Credential {
    pub mechanism: ScramMechanism,
    pub iterations: i32,
    /// The password, or else advice on how to supply it. A missing password matters only if it has to be set.
    pub password: Result<String, String>,
}

/// Omits the password.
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

/// Adds a definition, and fails if another place has defined the same key. `what` names it in the fault.
pub(super) fn define_once<K: Ord, V>(
    definitions: &mut BTreeMap<K, (Place, V)>,
    what: &str,
    key: K,
    place: Place,
    value: V,
) -> Result<(), Fault> {
    match definitions.entry(key) {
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

    /// Whether nothing in it needs the brokers or a registry. This is also true if it has no connectors either.
    pub fn has_only_connectors(&self) -> bool {
        self.topics.is_empty()
            && self.acls.is_empty()
            && self.matching_acls.is_empty()
            && self.quotas.is_empty()
            && self.reach.users_with_complete_acls.is_empty()
            && self.credentials.is_empty()
            && self.subjects.is_empty()
    }

    /// Whether any file has a document of this kind.
    pub(super) fn has_documents_for(&self, kind: Kind) -> bool {
        let defined = match kind {
            Kind::Topics => self.topics.len(),
            Kind::Users => self.acls.len() + self.matching_acls.len() + self.quotas.len() + self.credentials.len(),
            Kind::Subjects => self.subjects.len(),
            Kind::Connectors => self.connectors.len(),
        };
        defined > 0 || self.reach.kinds.contains(&kind)
    }

    /// The files that define something which `kt` cannot compare with a cluster, in a sentence each.
    pub fn unread(&self) -> Vec<String> {
        let certain = self.reach.unread_inputs.iter().filter(|input| input.is_certain);
        certain
            .map(|input| format!("kt has not understood {}", input.place))
            .collect()
    }

    /// Returns where a resource is defined.
    pub fn place_of(&self, resource: &Resource) -> Option<&Place> {
        match resource {
            Resource::Acl { acl } => self.acls.get(acl),
            Resource::Quota { entity, .. } => self.quotas.get(entity).map(|(place, _)| place),
            Resource::Credential { user, mechanism } => {
                let key = (user.clone(), ScramMechanism::by_name(mechanism)?.name());
                self.credentials.get(&key).map(|(place, _)| place)
            }
            Resource::Topic { topic } => self.topics.get(topic).map(|(place, _)| place),
            resource => self.topics.get(resource.within_topic()?).map(|(place, _)| place),
        }
    }
}
