//! Evaluates what the ACLs allow each user, by the rules of Kafka's `StandardAuthorizer`. Brokers do not reveal their
//! super users, so a user may be allowed more than this module concludes.
//!
//! A "grant" is an Allow rule, and a "denial" is a Deny rule. [`Authorizer`] has all ACLs, [`Users`] views them from
//! one client host, and a [`User`] is one principal on that host.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::acls::changes::covers;
use kt_client::admin::{AclBinding, AclOperation, AclPermission, AclResourceType};

const EVERYONE: &str = "User:*";
pub(super) const ANY_HOST: &str = "*";

#[derive(Clone, Copy)]
pub(super) struct Resource<'a> {
    resource_type: AclResourceType,
    pub name: &'a str,
}

impl<'a> Resource<'a> {
    pub fn new(resource_type: AclResourceType, name: &'a str) -> Self {
        Self { resource_type, name }
    }

    /// The resource that an ACL names. A prefix is treated as the resource of exactly that name.
    fn of(acl: &'a AclBinding) -> Self {
        Self::new(acl.pattern.resource_type, &acl.pattern.name)
    }

    pub fn is_covered_by(self, acl: &AclBinding) -> bool {
        covers(&acl.pattern, self.resource_type, self.name)
    }
}

/// All ACLs of a cluster, by principal.
#[derive(Clone, Debug, Default)]
pub struct Authorizer {
    by_principal: BTreeMap<String, Vec<AclBinding>>,
    /// The ACLs of `User:*`, which apply to every user. They are not in `by_principal`.
    of_everyone: Vec<AclBinding>,
    /// Whether `allow.everyone.if.no.acl.found` is known to be off.
    pub denies_by_default: bool,
}

impl Authorizer {
    pub fn new(acls: BTreeSet<AclBinding>) -> Self {
        let mut by_principal = BTreeMap::<String, Vec<_>>::new();
        for acl in acls {
            by_principal.entry(acl.entry.principal.clone()).or_default().push(acl);
        }

        Self {
            of_everyone: by_principal.remove(EVERYONE).unwrap_or_default(),
            by_principal,
            denies_by_default: false,
        }
    }

    pub fn has_acls(&self) -> bool {
        self.acls().next().is_some()
    }

    fn acls(&self) -> impl Iterator<Item = &AclBinding> {
        self.by_principal.values().flatten().chain(&self.of_everyone)
    }

    /// Whether only super users can use the resource without a grant.
    pub(super) fn protects(&self, resource: Resource<'_>) -> bool {
        self.denies_by_default || self.acls().any(|acl| resource.is_covered_by(acl))
    }

    /// The users as they connect from `host`. Without a host, the ACLs of all hosts apply.
    pub(super) fn users<'a>(&'a self, host: Option<&'a str>) -> Users<'a> {
        Users { authorizer: self, host }
    }
}

/// All users that have an ACL, as they connect from one host.
pub(super) struct Users<'a> {
    authorizer: &'a Authorizer,
    host: Option<&'a str>,
}

impl Users<'_> {
    /// Stands for a user that no ACL names.
    pub fn everyone(&self) -> User<'_> {
        User {
            principal: EVERYONE,
            personal: &[],
            of_everyone: &self.authorizer.of_everyone,
            host: self.host,
        }
    }

    pub fn all(&self) -> impl Iterator<Item = User<'_>> {
        let named = self.authorizer.by_principal.iter().map(|(principal, personal)| User {
            principal,
            personal,
            ..self.everyone()
        });

        named.chain([self.everyone()])
    }

    /// The users that are granted Read on the resource by its name or a prefix.
    pub fn named_readers(&self, resource: Resource<'_>) -> Vec<User<'_>> {
        self.with_read_grant(|acl| resource.is_covered_by(acl) && !is_wildcard(acl))
    }

    /// The users that most likely read the resource. Tools often have access to all groups or all topics, so a wildcard
    /// counts only if no ACL names the resource.
    pub fn readers(&self, resource: Resource<'_>) -> Vec<User<'_>> {
        let named = self.named_readers(resource);
        if !named.is_empty() {
            return named;
        }

        self.with_read_grant(|acl| resource.is_covered_by(acl))
    }

    /// The users that have a relevant Read grant of their own. A grant to `User:*` does not count.
    fn with_read_grant(&self, is_relevant: impl Fn(&AclBinding) -> bool) -> Vec<User<'_>> {
        let found = self.all().filter(|user| {
            user.grants(AclOperation::Read)
                .any(|acl| acl.entry.principal != EVERYONE && is_relevant(acl))
        });

        found.collect()
    }
}

#[derive(Clone, Copy)]
pub(super) struct User<'a> {
    pub principal: &'a str,
    personal: &'a [AclBinding],
    of_everyone: &'a [AclBinding],
    host: Option<&'a str>,
}

impl<'a> User<'a> {
    pub fn on_any_host(self) -> Self {
        Self { host: None, ..self }
    }

    /// Whether an allow rule covers the operation. A deny rule can still override it.
    pub fn is_granted(self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.grants(operation).any(|acl| resource.is_covered_by(acl))
    }

    pub fn may_read(self, resource: Resource<'_>) -> bool {
        self.is_granted(AclOperation::Read, resource) && self.read_denial(resource).is_none()
    }

    pub fn is_producer(self) -> bool {
        self.grants(AclOperation::Write).any(is_about_output)
    }

    pub fn read_denial(self, resource: Resource<'_>) -> Option<&'a AclBinding> {
        self.denials(AclOperation::Read).find(|acl| resource.is_covered_by(acl))
    }

    pub fn write_denials(self) -> impl Iterator<Item = &'a AclBinding> {
        self.denials(AclOperation::Write).filter(|acl| is_about_output(acl))
    }

    /// The grants which suggest that the user is meant to write to a resource, although it has no Write grant for it on
    /// this host. Examples are Create on the topic `results` without Write on it, and Write from another host only.
    pub fn grants_without_write(self) -> impl Iterator<Item = &'a AclBinding> {
        use AclOperation::{Create, Describe, Write};

        // A producer typically has these grants on its output.
        let producer_grants = [Write, Create, Describe].map(|operation| self.on_any_host().grants(operation));

        producer_grants
            .into_iter()
            .flatten()
            .filter(|acl| is_about_output(acl) && !is_wildcard(acl) && acl.entry.principal != EVERYONE)
            .filter(move |acl| !self.is_for_reading(acl) && !self.has_overlapping_grant(Write, acl))
    }

    /// Whether a grant is only the Describe that goes with a Read grant. A Create grant never is, because Kafka Streams
    /// both reads and writes the topics that it creates.
    fn is_for_reading(self, acl: &AclBinding) -> bool {
        acl.entry.operation == AclOperation::Describe
            && self.on_any_host().has_overlapping_grant(AclOperation::Read, acl)
    }

    /// Whether the user is granted the operation on any resource that `acl` is about.
    fn has_overlapping_grant(self, operation: AclOperation, acl: &AclBinding) -> bool {
        self.grants(operation).any(|grant| overlap(acl, grant))
    }

    fn grants(self, operation: AclOperation) -> impl Iterator<Item = &'a AclBinding> {
        self.acls(AclPermission::Allow)
            .filter(move |acl| [operation, AclOperation::All].contains(&acl.entry.operation))
    }

    /// The deny rules that block an operation. These include Describe, without which a client cannot find the leader or
    /// the coordinator.
    fn denials(self, operation: AclOperation) -> impl Iterator<Item = &'a AclBinding> {
        self.acls(AclPermission::Deny)
            .filter(move |acl| [operation, AclOperation::Describe, AclOperation::All].contains(&acl.entry.operation))
    }

    fn acls(self, permission: AclPermission) -> impl Iterator<Item = &'a AclBinding> {
        self.personal
            .iter()
            .chain(self.of_everyone)
            .filter(move |acl| acl.entry.permission == permission)
            .filter(move |acl| acl.entry.host == ANY_HOST || self.host.is_none_or(|host| acl.entry.host == host))
    }
}

fn overlap(first: &AclBinding, second: &AclBinding) -> bool {
    Resource::of(first).is_covered_by(second) || Resource::of(second).is_covered_by(first)
}

fn is_wildcard(acl: &AclBinding) -> bool {
    acl.pattern.name == "*"
}

/// Whether an ACL is on a kind of resource that a producer needs.
fn is_about_output(acl: &AclBinding) -> bool {
    matches!(
        acl.pattern.resource_type,
        AclResourceType::Topic | AclResourceType::TransactionalId
    )
}
