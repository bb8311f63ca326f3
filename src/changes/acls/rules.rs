//! Turns resources, principals and operations into ACLs. Makes no requests.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermission, AclResourceType, PatternType, Principal,
    ResourcePattern,
};
use kt_java::lang::trim;

use super::changes::supported_operations;

pub type Entries = BTreeSet<AccessControlEntry>;

/// ACLs by resource. Kafka's tool uses maps whose order varies from run to run. These are sorted.
pub type Rules = BTreeMap<ResourcePattern, Entries>;

/// Operations on one type of resource.
type Grant = (AclResourceType, &'static [AclOperation]);

const PRODUCER: &[Grant] = &[
    (
        AclResourceType::Topic,
        &[AclOperation::Write, AclOperation::Describe, AclOperation::Create],
    ),
    (
        AclResourceType::TransactionalId,
        &[AclOperation::Write, AclOperation::Describe],
    ),
];
const CONSUMER: &[Grant] = &[
    (AclResourceType::Topic, &[AclOperation::Read, AclOperation::Describe]),
    (AclResourceType::Group, &[AclOperation::Read]),
];

/// The resources that a request names.
#[derive(Clone, Debug)]
pub struct Resources {
    pub named: Vec<(AclResourceType, String)>,
    pub has_cluster: bool,
    pub pattern_type: PatternType,
}

/// Who is allowed, or who is denied.
#[derive(Clone, Debug)]
pub struct Clients {
    pub principals: Vec<Principal>,
    /// Empty means any host.
    pub hosts: Vec<String>,
}

/// Sets of operations that Kafka's tool has names for.
#[derive(Clone, Copy, Debug)]
pub struct Roles {
    pub producer: bool,
    pub consumer: bool,
    pub idempotent: bool,
}

/// The ACLs that a request names: each operation, on each resource, for each principal and host.
#[derive(Clone, Debug)]
pub struct Selection {
    pub resources: Resources,
    pub allowed: Clients,
    pub denied: Clients,
    /// Empty means the operation `All`. With a role, they do not apply.
    pub operations: Vec<AclOperation>,
    pub roles: Roles,
}

/// Why a [`Selection`] names no valid ACLs. Each front has its own words for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvalidSelection {
    NoResource,
    NoPrincipal,
    UnsupportedOperation(AclResourceType),
}

impl Resources {
    pub fn has(&self, resource_type: AclResourceType) -> bool {
        self.named.iter().any(|(other, _)| *other == resource_type)
    }

    /// Kafka's `getResourceFilter`. As there, the cluster counts only among literal names.
    pub fn patterns(&self) -> BTreeSet<ResourcePattern> {
        let mut patterns = BTreeSet::new();

        for (resource_type, name) in &self.named {
            // Kafka's tool trims all names but this one.
            let name = match resource_type {
                AclResourceType::TransactionalId => name,
                _ => trim(name),
            };
            patterns.insert(ResourcePattern {
                resource_type: *resource_type,
                name: name.to_owned(),
                pattern_type: self.pattern_type,
            });
        }

        if self.has_cluster && self.pattern_type == PatternType::Literal {
            patterns.insert(cluster());
        }
        patterns
    }
}

impl Selection {
    /// The ACLs to add (Kafka: `getResourceToAcls`).
    pub fn to_add(&self) -> Result<Rules, InvalidSelection> {
        let rules = self.to_remove()?;

        if rules.values().any(BTreeSet::is_empty) {
            return Err(InvalidSelection::NoPrincipal);
        }
        Ok(rules)
    }

    /// The ACLs to remove. An empty set stands for all ACLs of its resource (Kafka: `getResourceFilterToAcls`).
    pub fn to_remove(&self) -> Result<Rules, InvalidSelection> {
        let rules = if self.roles.producer || self.roles.consumer {
            self.rules_of_roles()
        } else {
            self.rules_of_operations()?
        };

        match unsupported_operation(&rules) {
            Some(resource_type) => Err(InvalidSelection::UnsupportedOperation(resource_type)),
            None => Ok(rules),
        }
    }

    fn rules_of_operations(&self) -> Result<Rules, InvalidSelection> {
        let resources = self.resources.patterns();
        if resources.is_empty() {
            return Err(InvalidSelection::NoResource);
        }

        let entries = match &self.operations[..] {
            [] => self.entries(&[AclOperation::All]),
            operations => self.entries(operations),
        };
        Ok(resources
            .into_iter()
            .map(|resource| (resource, entries.clone()))
            .collect())
    }

    fn rules_of_roles(&self) -> Rules {
        let mut grants = Vec::<&Grant>::new();
        if self.roles.producer {
            grants.extend(PRODUCER);
        }
        if self.roles.consumer {
            grants.extend(CONSUMER);
        }

        let mut rules = Rules::new();
        for resource in self.resources.patterns() {
            for (_, operations) in grants.iter().filter(|(of, _)| *of == resource.resource_type) {
                rules
                    .entry(resource.clone())
                    .or_default()
                    .extend(self.entries(operations));
            }
        }

        if self.roles.idempotent {
            rules.insert(cluster(), self.entries(&[AclOperation::IdempotentWrite]));
        }
        rules
    }

    fn entries(&self, operations: &[AclOperation]) -> Entries {
        let mut entries = self.allowed.entries(AclPermission::Allow, operations);
        entries.extend(self.denied.entries(AclPermission::Deny, operations));
        entries
    }
}

impl Clients {
    fn entries(&self, permission: AclPermission, operations: &[AclOperation]) -> Entries {
        let mut hosts: Vec<_> = self.hosts.iter().map(|host| trim(host)).collect();
        if hosts.is_empty() {
            hosts.push("*");
        }

        let mut entries = Entries::new();
        for principal in &self.principals {
            for host in &hosts {
                entries.extend(operations.iter().map(|operation| AccessControlEntry {
                    principal: principal.to_string(),
                    host: (*host).to_owned(),
                    operation: *operation,
                    permission,
                }));
            }
        }
        entries
    }
}

/// The type of the first resource that lacks one of its operations (Kafka: `validateOperation`).
pub(super) fn unsupported_operation(rules: &Rules) -> Option<AclResourceType> {
    let (resource, _) = rules.iter().find(|(resource, entries)| {
        let supported = supported_operations(resource.resource_type);
        entries.iter().any(|entry| !supported.contains(&entry.operation))
    })?;

    Some(resource.resource_type)
}

pub fn group_by_resource(acls: impl IntoIterator<Item = AclBinding>) -> Rules {
    let mut rules = Rules::new();

    for acl in acls {
        rules.entry(acl.pattern).or_default().insert(acl.entry);
    }
    rules
}

pub fn cluster() -> ResourcePattern {
    ResourcePattern {
        resource_type: AclResourceType::Cluster,
        name: "kafka-cluster".to_string(),
        pattern_type: PatternType::Literal,
    }
}

/// Kafka's `SecurityUtils.operation`: `DescribeConfigs` in any case. With an underscore it is unknown.
pub fn operation(name: &str) -> AclOperation {
    let mut all = AclOperation::ALL.iter().copied();
    let found = all.find(|operation| operation.name().replace('_', "").eq_ignore_ascii_case(trim(name)));

    found.unwrap_or(AclOperation::Unknown)
}

/// The pattern type of this name, in any case.
pub fn pattern_type(name: &str) -> Option<PatternType> {
    let mut known = PatternType::ALL.iter().copied().filter(|t| *t != PatternType::Unknown);

    known.find(|t| t.name().eq_ignore_ascii_case(name))
}
