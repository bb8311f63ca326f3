//! The rule that a copy is never more open than its source. Restores, copies and mirrors all ask [`TargetRules`].
//!
//! Brokers hide the value of `allow.everyone.if.no.acl.found`, and a super user cannot test it. That default applies only
//! to a topic without any ACL. So if it is unknown, a new copy gets a *placeholder*: an ACL that names nobody. That
//! closes the topic if the default is `true`, and changes nothing if it is `false`.

use std::collections::BTreeSet;

use kt_changes::acls::changes::AddAcls;
use kt_changes::plan::{Edit, Gate, Plans};
use kt_client::admin::{AccessControlEntry, AclBindingFilter, AclOperation, AclPermission, Admin, PatternType};
use kt_client::wording;
use kt_common::harm::{Consent, Harm, HarmId};

use super::acls::{ALLOW_EVERYONE, Acls, DefaultAccess, EVERYBODY, is_denied, literal_acl};
use super::prepare::fail_on_rejection;
use crate::error::Result;
use crate::inventory::Access;

const PLACEHOLDER_PRINCIPAL: &str = "User:kt-placeholder";

/// How the source protects a topic.
pub(crate) struct Protection {
    /// `None` if the ACLs are unknown.
    pub entries: Option<Vec<AccessControlEntry>>,
    is_restricted: bool,
    /// Whether nothing protects the source but the default of the target's own brokers.
    has_target_default: bool,
}

impl Protection {
    pub fn new(entries: Option<Vec<AccessControlEntry>>, access: Option<Access>, target_default: Access) -> Self {
        let has_entries = entries.as_ref().is_some_and(|entries| !entries.is_empty());

        Self {
            is_restricted: has_entries || access.is_some_and(|access| access != Access::Open),
            has_target_default: !has_entries && access == Some(target_default),
            entries,
        }
    }
}

/// A topic of the target that is about to get its first records from a source.
pub(crate) struct NewCopy<'a> {
    pub name: &'a str,
    pub source: &'a Protection,
    /// The ACLs that it is going to get.
    pub added: &'a [AccessControlEntry],
    pub exists: bool,
    /// Whether it has had records, so that a first ACL could lock out its clients.
    pub is_in_use: bool,
    /// Whether a principal means the same user on both sides.
    pub has_same_users: bool,
}

/// Who could use a copy, but not its source.
pub(crate) enum Exposure {
    Nobody,
    /// Nobody, once the topic has a [placeholder](Placeholders).
    NeedsPlaceholder,
    /// The topic has no ACL, and the brokers may allow everybody then. See [`TargetRules::open_topics`].
    Everybody,
    /// An ACL of the target adds a reader.
    Reader(Harm),
}

/// What decides who can use a topic of the target.
pub(crate) struct TargetRules<'a> {
    acls: &'a Acls,
    default_access: DefaultAccess,
    pub may_add_acls: bool,
}

impl<'a> TargetRules<'a> {
    pub async fn read(admin: &Admin, acls: &'a Acls) -> Result<Self> {
        let (default_access, may_add_acls) = tokio::try_join!(acls.default_access(admin), acls.may_add(admin))?;

        Ok(Self {
            acls,
            default_access,
            may_add_acls,
        })
    }

    pub fn judge(&self, copy: &NewCopy<'_>) -> Exposure {
        if !copy.source.is_restricted {
            return Exposure::Nobody;
        }
        if let Some(harm) = self.added_reader(copy) {
            return Exposure::Reader(harm);
        }

        let has_acls = !copy.added.is_empty() || !self.acls.of_topic(copy.name).is_empty();
        let may_have_hidden_acls = matches!(self.acls, Acls::Hidden(_)) && copy.exists;
        if has_acls || may_have_hidden_acls || copy.source.has_target_default {
            return Exposure::Nobody;
        }

        match self.default_access {
            DefaultAccess::Closed => Exposure::Nobody,
            DefaultAccess::Unknown if self.may_add_acls && !copy.is_in_use => Exposure::NeedsPlaceholder,
            DefaultAccess::Unknown | DefaultAccess::Open => Exposure::Everybody,
        }
    }

    /// Finds a user who cannot read the source, and to whom a prefixed or wildcard ACL of the target would show the copy.
    fn added_reader(&self, copy: &NewCopy<'_>) -> Option<Harm> {
        let name = copy.name;
        let existing = self.acls.of_topic(name);
        let in_source = copy.source.entries.as_deref().unwrap_or_default();

        let mut in_target = self.acls.entries(name);
        in_target.extend_from_slice(copy.added);

        let compares_users = copy.source.entries.is_some() && copy.has_same_users;
        let principals: BTreeSet<_> = in_target
            .iter()
            .chain(in_source)
            .map(|entry| &entry.principal)
            .collect();

        for principal in principals {
            // A user who can also write may be the one who runs this copy.
            let is_writer = has_entry(&in_target, AclPermission::Allow, AclOperation::Write, principal);
            if principal != EVERYBODY && (!compares_users || is_writer) {
                continue;
            }

            // An ACL for this very name was made for this topic on purpose.
            let is_intended = existing.iter().any(|acl| {
                acl.pattern.pattern_type == PatternType::Literal
                    && acl.pattern.name == name
                    && acl.entry.principal == *principal
            });
            if !is_intended && may_read(&in_target, principal) && !may_read(in_source, principal) {
                return Some(Harm::new(
                    HarmId::OPEN_TOPIC,
                    format!("the target's ACLs let {principal} read topic {name}, which the source's do not"),
                    "give the copy a name that those ACLs do not cover, or add an ACL for that very name there",
                ));
            }
        }
        None
    }

    /// The harm of [`Exposure::Everybody`]. `other_way` is a remedy that only this kind of copy has.
    pub fn open_topics(&self, names: &[String], other_way: Option<&str>) -> Harm {
        open_topics(names, self.default_access, other_way)
    }
}

fn open_topics(names: &[String], default_access: DefaultAccess, other_way: Option<&str>) -> Harm {
    let topics = wording::list("topic", names);
    let effect = if default_access == DefaultAccess::Open {
        format!(
            "the target has {ALLOW_EVERYONE}=true, and no ACL for {topics}, so every user would get access that the \
             source may restrict"
        )
    } else {
        format!(
            "the target has no ACL for {topics}, and its brokers hide the value of {ALLOW_EVERYONE}. Unless that is \
             false, every user would get access that the source may restrict"
        )
    };

    let mut safe_way =
        "first add an ACL for each of them in the target, which allows at least you to create and write it".to_owned();
    if let Some(other_way) = other_way {
        safe_way = format!("{other_way}, or {safe_way}");
    }
    Harm::new(HarmId::OPEN_TOPIC, effect, safe_way)
}

pub(crate) fn is_placeholder(entry: &AccessControlEntry) -> bool {
    *entry == placeholder()
}

fn placeholder() -> AccessControlEntry {
    AccessControlEntry {
        principal: PLACEHOLDER_PRINCIPAL.to_owned(),
        host: "*".to_owned(),
        operation: AclOperation::All,
        permission: AclPermission::Deny,
    }
}

/// The plan to give topics a placeholder.
#[derive(Debug, Default)]
pub(crate) struct Placeholders {
    topics: Vec<String>,
    plans: Plans,
}

impl Placeholders {
    pub async fn plan(admin: &Admin, topics: Vec<String>, notify: &dyn Fn(&str)) -> Self {
        if topics.is_empty() {
            return Self::default();
        }

        notify(&format!(
            "the target hides the value of {ALLOW_EVERYONE}, so an ACL for {PLACEHOLDER_PRINCIPAL} keeps {} closed; \
             remove that ACL from a topic that is meant for everybody",
            wording::list("topic", &topics)
        ));

        let acls: Vec<_> = topics.iter().map(|name| literal_acl(name, placeholder())).collect();
        let mut plans = Plans::default();
        plans.push(AddAcls::all(acls));
        plans.read(admin).await;

        Self { topics, plans }
    }

    pub fn edits(&self) -> Vec<Edit> {
        self.plans.edits()
    }

    /// Call this before the topics are created.
    pub async fn add(&self, admin: &Admin) -> Result {
        if self.topics.is_empty() {
            return Ok(());
        }

        fail_on_rejection(&self.plans.apply(admin).await)?;
        if !is_denied(&admin.describe_topics(&self.topics, false).await) {
            return Ok(());
        }

        // The user is no super user after all, so it was the default that let them in.
        let filters = self.topics.iter().map(|name| AclBindingFilter {
            pattern: Some(literal_acl(name, placeholder()).pattern),
            entry: Some(placeholder()),
        });
        Gate::bypass(admin).delete_acls(&filters.collect::<Vec<_>>()).await?;

        Ok(Consent::default().permit(open_topics(&self.topics, DefaultAccess::Open, None))?)
    }
}

/// Whether an entry names this principal itself, for any host.
fn has_entry(
    entries: &[AccessControlEntry],
    permission: AclPermission,
    operation: AclOperation,
    principal: &str,
) -> bool {
    entries.iter().any(|entry| {
        let has_operation = entry.operation == operation || entry.operation == AclOperation::All;
        has_operation && entry.permission == permission && entry.principal == principal
    })
}

fn may_read(entries: &[AccessControlEntry], principal: &str) -> bool {
    let has = |permission| {
        let mut names = [principal, EVERYBODY].into_iter();
        names.any(|name| has_entry(entries, permission, AclOperation::Read, name))
    };

    has(AclPermission::Allow) && !has(AclPermission::Deny)
}
