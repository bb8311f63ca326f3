//! Access control lists.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{AccessControlEntry, AclBinding, AclBindingFilter, Admin, Items, ResourcePattern};

use super::{Change, Each, WayBack, one_by_one};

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
}

impl Change for AddAcls {
    /// Those that are there already.
    type Present = Vec<AclBinding>;
    type Done = Items<AclBinding, ()>;
    type Back = RemoveAcls;

    fn subject(&self) -> String {
        format!("the ACLs of {}", self.pattern)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| change.existing(admin)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |change| async {
            let acls: Vec<AclBinding> = change.bindings().collect();
            admin.create_acls(&acls).await
        })
        .await
    }

    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<RemoveAcls>) {
        let exactly = |acl: AclBinding| AclBindingFilter {
            pattern: Some(acl.pattern),
            entry: Some(acl.entry),
        };
        let new = self.bindings().filter(|acl| !present.contains(acl));
        back.add(RemoveAcls(new.map(exactly).collect()));
    }
}

impl Change for RemoveAcls {
    /// Those that match.
    type Present = BTreeSet<AclBinding>;
    /// For each filter, what it has removed.
    type Done = Each<Items<AclBinding, ()>>;
    type Back = AddAcls;

    fn subject(&self) -> String {
        "the ACLs that match".to_owned()
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| async {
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

    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<AddAcls>) {
        let sorted: Vec<&AclBinding> = present.iter().collect();
        for acls in sorted.chunk_by(|a, b| a.pattern == b.pattern) {
            back.add(AddAcls {
                pattern: acls[0].pattern.clone(),
                entries: acls.iter().map(|acl| acl.entry.clone()).collect(),
            });
        }
    }
}
