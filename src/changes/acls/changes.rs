//! The changes that add and remove ACLs, and helpers that list the ACLs of a cluster.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.
//!
//! A few ACLs are read with one request each. From `MANY` on, one listing of all ACLs is faster.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermission, AclResourceType, Admin, Items,
    PatternType, ResourcePattern,
};
use kt_common::visibility::all_acls;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use crate::plan::{
    Change, Each, Edit, MANY, MAX_RECORDS, Resource, State, one_by_one, pick_from_listing, predict_from_present,
    split_into_requests,
};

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

    /// Returns the ACLs that already exist, and the change that adds only the others.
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
        let existing: BTreeSet<AclBinding> = admin.describe_acls(&filter).await?.into_iter().collect();
        Ok(self.bindings().filter(|acl| existing.contains(acl)).collect())
    }

    /// Returns the changes that add these ACLs, one for each resource pattern.
    pub fn all(acls: impl IntoIterator<Item = AclBinding>) -> Vec<Self> {
        let distinct: BTreeSet<_> = acls.into_iter().collect();
        let sorted: Vec<_> = distinct.into_iter().collect();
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
        filters.chunks(MAX_RECORDS).map(|chunk| Self(chunk.to_vec())).collect()
    }

    /// Returns the one ACL that each filter spells out. `None` if any filter can match several ACLs.
    fn exact_acls(&self) -> Option<Vec<AclBinding>> {
        self.0.iter().map(exact_acl).collect()
    }
}

/// Returns the ACL that a filter spells out. `None` if the filter can match several ACLs.
fn exact_acl(filter: &AclBindingFilter) -> Option<AclBinding> {
    let pattern = filter.pattern.clone()?;
    let entry = filter.entry.clone()?;

    let is_exact = matches!(pattern.pattern_type, PatternType::Literal | PatternType::Prefixed)
        && pattern.resource_type != AclResourceType::Any
        && entry.operation != AclOperation::Any
        && entry.permission != AclPermission::Any;
    is_exact.then_some(AclBinding { pattern, entry })
}

/// Like [`all_acls`], but a cluster without an authorizer has no ACLs instead of an error.
pub async fn enforced_acls(admin: &Admin) -> Result<BTreeSet<AclBinding>, ApiError> {
    match all_acls(admin).await {
        Err(e) if lacks_authorizer(admin, &e) => Ok(BTreeSet::new()),
        outcome => outcome,
    }
}

/// Returns the names and prefixes in all Deny ACLs, whatever their principal. The caller can send a request for each
/// name to find out whether the ACL applies to the current user.
pub async fn denied_names(admin: &Admin, resource_type: AclResourceType) -> Result<BTreeSet<String>, ApiError> {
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
pub fn covers(pattern: &ResourcePattern, resource_type: AclResourceType, name: &str) -> bool {
    pattern.resource_type == resource_type
        && match pattern.pattern_type {
            PatternType::Prefixed => name.starts_with(&pattern.name),
            _ => pattern.name == name || pattern.name == "*",
        }
}

/// Picks the ACLs for which a response has an error.
fn failed_acls<'a>(
    items: impl IntoIterator<Item = &'a (AclBinding, Result<(), ApiError>)>,
) -> Vec<(Resource, ApiError)> {
    let mut failed = Vec::new();
    for (acl, result) in items {
        if let Err(e) = result {
            failed.push((Resource::Acl { acl: acl.clone() }, e.clone()));
        }
    }
    failed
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
    /// The requested ACLs that already exist.
    type Present = Vec<AclBinding>;
    type Done = Items<AclBinding, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        if changes.len() < MANY {
            return one_by_one(changes, |change| change.existing(admin)).await;
        }
        pick_from_listing(changes, &all_acls(admin).await, |change, existing| {
            change.bindings().filter(|acl| existing.contains(acl)).collect()
        })
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        let mut done = Vec::new();
        for request in split_into_requests(changes, |change| change.entries.len()) {
            let acls: Vec<AclBinding> = request.iter().flat_map(Self::bindings).collect();
            let mut response = admin.create_acls(&acls).await.map(Vec::into_iter);
            // The response has one item per ACL, in order, so each change takes as many items as it has entries.
            done.extend(request.iter().map(|change| match &mut response {
                Ok(items) => Ok(items.take(change.entries.len()).collect()),
                Err(e) => Err(e.clone()),
            }));
        }
        done
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<Self::Done> {
        predict_from_present(changes, present, |change, _| {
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
        failed_acls(done)
    }
}

impl Change for RemoveAcls {
    /// The ACLs that match the filters.
    type Present = BTreeSet<AclBinding>;
    /// For each filter, the ACLs that it has removed.
    type Done = Each<Items<AclBinding, ()>>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| async {
            if let Some(exact_acls) = change.exact_acls().filter(|exact_acls| exact_acls.len() >= MANY) {
                let existing = all_acls(admin).await?;
                return Ok(exact_acls.into_iter().filter(|acl| existing.contains(acl)).collect());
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
        predict_from_present(changes, present, |_, found| {
            Ok(vec![Ok(found.iter().map(|acl| (acl.clone(), Ok(()))).collect())])
        })
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |acl: AclBinding| {
            let before = present.map(|present| State::there_if(present.contains(&acl)));
            Edit::new(Resource::Acl { acl }, before, State::Absent)
        };
        match (self.exact_acls(), present) {
            (Some(acls), _) => acls.into_iter().map(edit).collect(),
            (None, Some(matching)) => matching.iter().cloned().map(edit).collect(),
            (None, None) => vec![Edit::new(Resource::other("acl", "all that match"), None, State::Absent)],
        }
    }

    /// Completes the response of a request that was retried because its first response was lost. The retry no longer
    /// matches the ACLs that the first attempt has removed, so they are added here.
    fn credit_lost_request(&self, present: &Self::Present, response: &mut Result<Self::Done, ApiError>) {
        let Ok(filters) = response else { return };
        if filters.iter().any(Result::is_err) {
            return;
        }

        let mut removed_by_first_attempt = present.clone();
        // The two `flatten`s yield the removed ACLs of every filter.
        for (acl, _) in filters.iter().flatten().flatten() {
            removed_by_first_attempt.remove(acl);
        }

        if let Some(Ok(matches)) = filters.first_mut() {
            matches.extend(removed_by_first_attempt.into_iter().map(|acl| (acl, Ok(()))));
        }
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        self.refusals_of_edits(None, done)
    }

    fn refusals_of_edits(&self, present: Option<&Self::Present>, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        let matches = || done.iter().flatten().flatten();
        let mut refusals = failed_acls(matches());

        // A filter can also fail as a whole, for example without the permission.
        let Some(first_error) = done.iter().find_map(|filter| filter.as_ref().err()) else {
            return refusals;
        };
        let edits = self.edits(present);

        if self.exact_acls().is_some() {
            // Each filter is one ACL, and so has one edit.
            for (edit, filter) in edits.into_iter().zip(done) {
                if let Err(e) = filter {
                    refusals.push((edit.thing, e.clone()));
                }
            }
            return refusals;
        }

        // The response does not name the ACLs of a failed filter. They are those that no other filter has matched.
        let matched: BTreeSet<&AclBinding> = matches().map(|(acl, _)| acl).collect();
        for edit in edits {
            if !matches!(&edit.thing, Resource::Acl { acl } if matched.contains(acl)) {
                refusals.push((edit.thing, first_error.clone()));
            }
        }
        refusals
    }
}
