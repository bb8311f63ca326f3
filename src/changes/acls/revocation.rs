//! Finds the removals of ACLs that do less or more than they seem to.
//!
//! Kafka removes only exact matches. `All` is an operation like any other, and the default of a removal. So a request that
//! was meant to revoke all access of a principal can succeed without doing that. And a removal of everything also takes the
//! Deny rules, so it can grant access.

use kt_client::ApiError;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermission, Admin, PatternType, ResourcePattern,
};
use kt_client::wording::brief;
use kt_common::harm::{Consent, Harm, HarmId, Refused};

use super::rules::{Entries, Rules};
use super::{entry_in_words, filter, resource_in_words};
use crate::operations::Error;
use crate::plan::concurrently;

/// `names_operations` is false if the entries have the operation `All` only because the user has named none.
pub(super) async fn check(admin: &Admin, rules: &Rules, names_operations: bool, consent: Consent) -> Result<(), Error> {
    if !consent.checks(HarmId::UNNAMED_DENY) && !consent.checks(HarmId::REMAINING_ACLS) {
        return Ok(());
    }
    let patterns: Vec<_> = rules.keys().cloned().collect();
    let found = concurrently(&patterns, |pattern| related_acls(admin, pattern)).await;

    let mut unnamed = Vec::new();
    let mut remaining = Vec::new();
    for ((pattern, entries), acls) in rules.iter().zip(found) {
        let (removed, mut kept): (Vec<_>, Vec<_>) = acls?.into_iter().partition(|acl| removes(pattern, entries, acl));

        // The ACL may belong to another resource of the request, such as the wildcard.
        kept.retain(|acl| {
            !rules
                .get(&acl.pattern)
                .is_some_and(|named| removes(&acl.pattern, named, acl))
        });

        for entry in entries {
            let revocation = Revocation {
                pattern,
                entry,
                names_operations,
                has_match: removed.iter().any(|acl| acl.entry == *entry),
            };
            remaining.extend(kept.iter().filter(|acl| revocation.is_undone_by(acl)).cloned());
        }
        if entries.is_empty() {
            unnamed.extend(removed);
        }
    }

    check_denies(&unnamed, &consent)?;
    Ok(check_remaining(&remaining, &consent)?)
}

/// `removed` are ACLs that the request does not spell out.
pub(super) fn check_denies<'a>(
    removed: impl IntoIterator<Item = &'a AclBinding>,
    consent: &Consent,
) -> Result<(), Refused> {
    let denies: Vec<_> = removed
        .into_iter()
        .filter(|acl| acl.entry.permission == AclPermission::Deny)
        .collect();
    if denies.is_empty() {
        return Ok(());
    }

    consent.permit(Harm::new(
        HarmId::UNNAMED_DENY,
        format!("this would also remove {}, which can widen access", in_words(denies)),
        "remove the Allows by their principals and operations, or first remove each Deny by name",
    ))
}

pub(super) fn check_remaining(remaining: &[AclBinding], consent: &Consent) -> Result<(), Refused> {
    if remaining.is_empty() {
        return Ok(());
    }

    consent.permit(Harm::new(
        HarmId::REMAINING_ACLS,
        format!(
            "Kafka removes only exact matches, so {} would remain",
            in_words(remaining)
        ),
        "name the operation, the host and the resource pattern of each ACL to remove",
    ))
}

/// The ACLs that a removal from this pattern can match, and those that it may be mistaken for.
async fn related_acls(admin: &Admin, pattern: &ResourcePattern) -> Result<Vec<AclBinding>, ApiError> {
    let pattern_type = match pattern.pattern_type {
        PatternType::Literal | PatternType::Match => PatternType::Match,
        _ => PatternType::Any,
    };
    let wider = ResourcePattern {
        pattern_type,
        ..pattern.clone()
    };

    match admin.describe_acls(&filter(&wider, None)).await {
        Err(e) if e.is_authorization() || e.is_not_offered() => Ok(Vec::new()),
        acls => acls,
    }
}

/// `acl` is one of the [`related_acls`].
fn removes(pattern: &ResourcePattern, entries: &Entries, acl: &AclBinding) -> bool {
    let is_filter = matches!(pattern.pattern_type, PatternType::Any | PatternType::Match);

    (is_filter || acl.pattern == *pattern) && (entries.is_empty() || entries.contains(&acl.entry))
}

/// One entry of a removal.
struct Revocation<'a> {
    pattern: &'a ResourcePattern,
    entry: &'a AccessControlEntry,
    names_operations: bool,
    /// Whether it removes an ACL.
    has_match: bool,
}

impl Revocation<'_> {
    /// Whether an ACL that stays still allows, or denies, what this one is about.
    fn is_undone_by(&self, kept: &AclBinding) -> bool {
        let named = self.entry;
        let has_host = named.host == "*" || kept.entry.host == "*" || kept.entry.host == named.host;
        if !self.is_about(&kept.entry.principal) || kept.entry.permission != named.permission || !has_host {
            return false;
        }
        if !self.names_operations {
            return true;
        }

        let has_all_operations = kept.entry.operation == AclOperation::All;
        if self.has_match {
            // The user knows the ACL, and may have just replaced it with a narrower one, or with one for a prefix.
            return has_all_operations && kept.pattern == *self.pattern && kept.entry.host == named.host;
        }

        let has_operation = named.operation == AclOperation::All || kept.entry.operation == named.operation;
        kept.pattern.name == self.pattern.name && (has_operation || has_all_operations)
    }

    /// `user:alice` is taken for `User:alice`, unless it has an ACL of its own.
    fn is_about(&self, principal: &str) -> bool {
        match (self.entry.principal.split_once(':'), principal.split_once(':')) {
            (Some((named_type, named)), Some((kind, name))) if !self.has_match => {
                named_type.eq_ignore_ascii_case(kind) && named == name
            }
            _ => self.entry.principal == principal,
        }
    }
}

fn in_words<'a>(acls: impl IntoIterator<Item = &'a AclBinding>) -> String {
    let words = |acl: &AclBinding| format!("{} on {}", entry_in_words(&acl.entry), resource_in_words(&acl.pattern));

    let mut all: Vec<_> = acls.into_iter().map(words).collect();
    all.sort();
    all.dedup();
    brief(&all)
}
