//! Adds and removes ACLs.

pub mod changes;
pub mod flaws;
mod revocation;
pub mod rules;
mod wording;

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclPermission, Admin, Items, PatternType, ResourcePattern,
};
use kt_common::command::Command;
use kt_formats::boxed;

use self::changes::{AddAcls, RemoveAcls};
use self::rules::{Entries, Rules};
pub use self::wording::{entry_in_words, resource_in_words, type_in_words};
use crate::operations::{Error, Front, Operation, Warning};
use crate::plan::{self, Plan, Plans};

#[derive(Clone, Debug)]
pub struct AddRules {
    pub rules: Rules,
    /// Whether the ACLs that exist are left out of the requests. Kafka's earlier scripts sent them again.
    pub skips_existing: bool,
}

/// The new ACLs of one resource.
#[derive(Debug)]
pub struct Addition {
    pub existing: Vec<AclBinding>,
    pub change: AddAcls,
}

#[derive(Clone, Debug)]
pub struct RemoveRules {
    /// No entries mean all ACLs of their resource.
    pub rules: Rules,
    /// False if the entries have the operation `All` only because the user has named none.
    pub names_operations: bool,
}

#[derive(Debug)]
pub struct Removal {
    pub change: RemoveAcls,
    /// The resource that the request has named, if it may have no matching ACL.
    named: Option<ResourcePattern>,
}

/// Removes all ACLs of principals. Kafka's tool removes only those whose resource and operation it is given.
#[derive(Clone, Debug)]
pub struct RemoveOfPrincipals {
    pub principals: Vec<String>,
    /// Empty means all.
    pub resources: BTreeSet<ResourcePattern>,
}

impl AddRules {
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<Vec<Addition>, Error> {
        if let Some(resource_type) = rules::unsupported_operation(&self.rules) {
            return Err(Error::UnsupportedOperation(resource_type));
        }
        flaws::check(admin, &self.rules, front.consent()).await?;

        let mut additions = Vec::new();
        for (pattern, entries) in &self.rules {
            let all = AddAcls {
                pattern: pattern.clone(),
                entries: entries.iter().cloned().collect(),
            };
            let (existing, change) = if self.skips_existing {
                all.without_existing(admin).await?
            } else {
                (Vec::new(), all)
            };
            additions.push(Addition { existing, change });
        }
        Ok(additions)
    }
}

impl Addition {
    #[boxed]
    pub async fn execute(&self, admin: &Admin) -> Result<Items<AclBinding, ()>, ApiError> {
        plan::apply(admin, self.change.clone()).await
    }
}

impl Operation for AddRules {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let additions = self.plan(admin, front).await?;

        Ok(Plan::of(additions.into_iter().map(|addition| addition.change)).into())
    }

    fn commands(&self) -> Vec<Command> {
        wording::commands("add", &self.rules)
    }
}

impl RemoveRules {
    /// One removal for each resource, in the order of the rules.
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<Vec<Removal>, Error> {
        revocation::check(admin, &self.rules, self.names_operations, front.consent()).await?;

        let removal = |(pattern, entries): (&ResourcePattern, &Entries)| {
            let mut filters: Vec<_> = entries.iter().map(|entry| filter(pattern, Some(entry))).collect();
            if filters.is_empty() {
                filters.push(filter(pattern, None));
            }

            Removal {
                change: RemoveAcls(filters),
                named: Some(pattern.clone()),
            }
        };

        Ok(self.rules.iter().map(removal).collect())
    }
}

impl Operation for RemoveRules {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let removals = self.plan(admin, front).await?;

        Ok(Plan::of(removals.into_iter().map(|removal| removal.change)).into())
    }

    fn commands(&self) -> Vec<Command> {
        wording::commands("remove", &self.rules)
    }
}

impl RemoveOfPrincipals {
    /// Returns the removals of just the ACLs that the principals have now.
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<Vec<Removal>, Error> {
        let (acls, inherited) = tokio::try_join!(describe(admin, &self.resources), inherited(admin, &self.resources))?;

        let is_theirs = |acl: &AclBinding| self.principals.contains(&acl.entry.principal);
        let (theirs, others): (BTreeSet<_>, BTreeSet<_>) = acls.into_iter().partition(is_theirs);

        let remaining: Vec<_> = inherited
            .into_iter()
            .filter(|acl| is_theirs(acl) && acl.entry.permission == AclPermission::Allow)
            .collect();

        revocation::check_denies(&theirs, &front.consent())?;
        revocation::check_remaining(&remaining, &front.consent())?;

        for principal in &self.principals {
            if theirs.iter().all(|acl| acl.entry.principal != *principal) {
                front.warn(Warning::NoAclOfPrincipal(principal.clone()));
            }
        }
        if let Some(warning) = of_everyone(&others) {
            front.warn(warning);
        }

        let changes = RemoveAcls::exactly(theirs).into_iter();
        Ok(changes.map(|change| Removal { change, named: None }).collect())
    }
}

impl Removal {
    #[boxed]
    pub async fn execute(&self, admin: &Admin, front: &mut dyn Front) -> Result<Items<AclBinding, ()>, ApiError> {
        let mut removed = Vec::new();
        for matches in plan::apply(admin, self.change.clone()).await? {
            removed.extend(matches?);
        }

        if let Some(pattern) = &self.named
            && removed.is_empty()
        {
            front.warn(Warning::NoAclRemoved(pattern.clone()));
        }
        Ok(removed)
    }
}

/// The ACLs of these resources, or all if there are none.
#[boxed]
pub async fn describe(admin: &Admin, resources: &BTreeSet<ResourcePattern>) -> Result<BTreeSet<AclBinding>, ApiError> {
    let mut filters: Vec<_> = resources.iter().map(|resource| filter(resource, None)).collect();
    if filters.is_empty() {
        filters.push(AclBindingFilter::default());
    }

    let mut found = BTreeSet::new();
    for filter in &filters {
        found.extend(admin.describe_acls(filter).await?);
    }
    Ok(found)
}

/// The ACLs that apply to literal resources through a prefix or through `*`.
#[boxed]
pub async fn inherited(admin: &Admin, resources: &BTreeSet<ResourcePattern>) -> Result<BTreeSet<AclBinding>, ApiError> {
    let mut matching = BTreeSet::new();
    for resource in resources
        .iter()
        .filter(|resource| resource.pattern_type == PatternType::Literal)
    {
        matching.insert(ResourcePattern {
            pattern_type: PatternType::Match,
            ..resource.clone()
        });
    }
    if matching.is_empty() {
        return Ok(BTreeSet::new());
    }

    let mut acls = describe(admin, &matching).await?;
    acls.retain(|acl| !resources.contains(&acl.pattern));
    Ok(acls)
}

/// The warning that some of these ACLs apply to every user, if any do.
pub fn of_everyone(acls: &BTreeSet<AclBinding>) -> Option<Warning> {
    let count = acls.iter().filter(|acl| acl.entry.principal == "User:*").count();

    (count > 0).then_some(Warning::AclsOfEveryone(count))
}

fn filter(pattern: &ResourcePattern, entry: Option<&AccessControlEntry>) -> AclBindingFilter {
    AclBindingFilter {
        pattern: Some(pattern.clone()),
        entry: entry.cloned(),
    }
}
