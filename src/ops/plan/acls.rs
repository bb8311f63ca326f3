//! Access control lists.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermission, AclResourceType, Admin, Items,
    PatternType, ResourcePattern,
};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, MANY, MAX_RECORDS, Resource, State, by_present, from_all, in_requests, one_by_one};

/// Adds entries to one resource pattern.
#[derive(Clone, Debug)]
pub struct AddAcls {
    pub pattern: ResourcePattern,
    pub entries: Vec<AccessControlEntry>,
}

/// Removes the ACLs that match any of the filters.
#[derive(Clone, Debug)]
pub struct RemoveAcls(pub Vec<AclBindingFilter>);

impl AddAcls {
    fn bindings(&self) -> impl Iterator<Item = AclBinding> {
        self.entries.iter().map(|entry| AclBinding {
            pattern: self.pattern.clone(),
            entry: entry.clone(),
        })
    }

    /// Returns the ACLs that are there already, and the change that adds only the others.
    ///
    /// # Errors
    /// The ACLs cannot be described.
    #[boxed]
    pub async fn without_existing(mut self, admin: &Admin) -> Result<(Vec<AclBinding>, Self), ApiError> {
        let existing = self.existing(admin).await?;
        self.entries
            .retain(|entry| !existing.iter().any(|acl| acl.entry == *entry));
        Ok((existing, self))
    }

    async fn existing(&self, admin: &Admin) -> Result<Vec<AclBinding>, ApiError> {
        let filter = AclBindingFilter {
            pattern: Some(self.pattern.clone()),
            entry: None,
        };
        let all: BTreeSet<AclBinding> = admin.describe_acls(&filter).await?.into_iter().collect();
        Ok(self.bindings().filter(|acl| all.contains(acl)).collect())
    }

    /// The changes that add these ACLs.
    pub fn all(acls: impl IntoIterator<Item = AclBinding>) -> Vec<Self> {
        let sorted = Vec::from_iter(BTreeSet::from_iter(acls));
        let change = |acls: &[AclBinding]| Self {
            pattern: acls[0].pattern.clone(),
            entries: acls.iter().map(|acl| acl.entry.clone()).collect(),
        };
        sorted.chunk_by(|a, b| a.pattern == b.pattern).map(change).collect()
    }
}

impl RemoveAcls {
    /// The changes that remove just these ACLs.
    pub fn exactly(acls: impl IntoIterator<Item = AclBinding>) -> Vec<Self> {
        let filter = |acl: AclBinding| AclBindingFilter {
            pattern: Some(acl.pattern),
            entry: Some(acl.entry),
        };
        let filters: Vec<_> = acls.into_iter().map(filter).collect();
        filters.chunks(MAX_RECORDS).map(|some| Self(some.to_vec())).collect()
    }

    /// The ACLs that the filters name. `None` if any filter may match more than one.
    fn named(&self) -> Option<Vec<AclBinding>> {
        let named = |filter: &AclBindingFilter| {
            let (pattern, entry) = (filter.pattern.clone()?, filter.entry.clone()?);
            let is_exact = matches!(pattern.pattern_type, PatternType::Literal | PatternType::Prefixed)
                && pattern.resource_type != AclResourceType::Any
                && entry.operation != AclOperation::Any
                && entry.permission != AclPermission::Any;
            is_exact.then_some(AclBinding { pattern, entry })
        };
        self.0.iter().map(named).collect()
    }
}

/// All ACLs of a cluster.
///
/// # Errors
/// They cannot be described.
#[boxed]
pub async fn all_acls(admin: &Admin) -> Result<BTreeSet<AclBinding>, ApiError> {
    Ok(BTreeSet::from_iter(
        admin.describe_acls(&AclBindingFilter::default()).await?,
    ))
}

/// Like [`all_acls`], for checks. A cluster without an authorizer has none.
pub(crate) async fn enforced_acls(admin: &Admin) -> Result<BTreeSet<AclBinding>, ApiError> {
    match all_acls(admin).await {
        Err(e) if lacks_authorizer(admin, &e) => Ok(BTreeSet::new()),
        outcome => outcome,
    }
}

/// The names and prefixes that an ACL denies to any user. A request for them tells whether this user is meant.
pub(crate) async fn denied_names(admin: &Admin, resource_type: AclResourceType) -> Result<BTreeSet<String>, ApiError> {
    match admin.describe_deny_acls(resource_type).await {
        Ok(acls) => Ok(acls.into_iter().map(|acl| acl.pattern.name).collect()),
        Err(e) if lacks_authorizer(admin, &e) => Ok(BTreeSet::new()),
        Err(e) => Err(e),
    }
}

fn lacks_authorizer(admin: &Admin, error: &ApiError) -> bool {
    error.code == ErrorCode::SECURITY_DISABLED || admin.tolerates(error)
}

/// Whether the pattern of an ACL includes a resource.
#[doc(hidden)]
pub fn covers(pattern: &ResourcePattern, resource_type: AclResourceType, name: &str) -> bool {
    pattern.resource_type == resource_type
        && match pattern.pattern_type {
            PatternType::Prefixed => name.starts_with(&pattern.name),
            _ => pattern.name == name || pattern.name == "*",
        }
}

fn refused<'a>(items: impl IntoIterator<Item = &'a (AclBinding, Result<(), ApiError>)>) -> Vec<(Resource, ApiError)> {
    let failed = items
        .into_iter()
        .filter_map(|(acl, done)| Some((acl, done.clone().err()?)));
    failed.map(|(acl, e)| (Resource::Acl { acl: acl.clone() }, e)).collect()
}

/// Kafka's `AclEntry.supportedOperations`, and `All`. Kafka prints them in an order that varies between JVMs.
pub fn supported_operations(resource_type: AclResourceType) -> &'static [AclOperation] {
    use AclOperation::*;
    match resource_type {
        AclResourceType::Topic => &[
            Read,
            Write,
            Delete,
            DescribeConfigs,
            All,
            Alter,
            Create,
            AlterConfigs,
            Describe,
        ],
        AclResourceType::Group => &[All, Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType::Cluster => &[
            All,
            Create,
            Alter,
            Describe,
            ClusterAction,
            DescribeConfigs,
            AlterConfigs,
            IdempotentWrite,
        ],
        AclResourceType::TransactionalId => &[All, Write, Describe, TwoPhaseCommit],
        AclResourceType::DelegationToken => &[All, Describe],
        AclResourceType::User => &[All, CreateTokens, DescribeTokens],
        AclResourceType::Unknown | AclResourceType::Any => &[],
    }
}

impl Change for AddAcls {
    /// Those that are there already.
    type Present = Vec<AclBinding>;
    type Done = Items<AclBinding, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        if changes.len() < MANY {
            return one_by_one(changes, |change| change.existing(admin)).await;
        }
        from_all(changes, &all_acls(admin).await, |change, all| {
            change.bindings().filter(|acl| all.contains(acl)).collect()
        })
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        let mut done = Vec::new();
        for request in in_requests(changes, |change| change.entries.len()) {
            let acls: Vec<AclBinding> = request.iter().flat_map(Self::bindings).collect();
            let mut answer = admin.create_acls(&acls).await.map(Vec::into_iter);
            done.extend(request.iter().map(|change| match &mut answer {
                Ok(items) => Ok(items.take(change.entries.len()).collect()),
                Err(e) => Err(e.clone()),
            }));
        }
        done
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<Self::Done> {
        by_present(changes, present, |change, _| {
            Ok(change.bindings().map(|acl| (acl, Ok(()))).collect())
        })
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |acl: AclBinding| {
            let before = present.map(|present| State::there_if(present.contains(&acl)));
            Edit::new(Resource::Acl { acl }, before, State::there_if(true))
        };
        self.bindings().map(edit).collect()
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        refused(done)
    }
}

impl Change for RemoveAcls {
    /// Those that match.
    type Present = BTreeSet<AclBinding>;
    /// For each filter, what it has removed.
    type Done = Each<Items<AclBinding, ()>>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| async {
            if let Some(named) = change.named().filter(|named| named.len() >= MANY) {
                let all = all_acls(admin).await?;
                return Ok(named.into_iter().filter(|acl| all.contains(acl)).collect());
            }
            let mut found = BTreeSet::new();
            for filter in &change.0 {
                found.extend(admin.describe_acls(filter).await?);
            }
            Ok(found)
        })
        .await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |change| admin.delete_acls(&change.0)).await
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<Self::Done> {
        by_present(changes, present, |_, found| {
            Ok(vec![Ok(found.iter().map(|acl| (acl.clone(), Ok(()))).collect())])
        })
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |acl: AclBinding| {
            let before = present.map(|present| State::there_if(present.contains(&acl)));
            Edit::new(Resource::Acl { acl }, before, State::Absent)
        };
        match self.named().or_else(|| Some(present?.iter().cloned().collect())) {
            Some(acls) => acls.into_iter().map(edit).collect(),
            None => vec![Edit::new(Resource::other("acl", "all that match"), None, State::Absent)],
        }
    }

    /// The repeated request does not match what the first one has removed.
    fn credit_lost_request(&self, present: &Self::Present, answer: &mut Result<Self::Done, ApiError>) {
        let Some(filters) = answer.as_mut().ok().filter(|filters| filters.iter().all(Result::is_ok)) else {
            return;
        };

        let mut removed_before = present.clone();
        for (acl, _) in filters.iter().flatten().flatten() {
            removed_before.remove(acl);
        }

        if let Some(Ok(matches)) = filters.first_mut() {
            matches.extend(removed_before.into_iter().map(|acl| (acl, Ok(()))));
        }
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        let mut all = refused(done.iter().flatten().flatten());
        for (edit, done) in self.edits(None).into_iter().zip(done) {
            all.extend(done.as_ref().err().map(|e| (edit.thing, e.clone())));
        }
        all
    }
}
