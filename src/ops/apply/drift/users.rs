//! How quotas, passwords and ACLs differ from the files.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{
    AclBinding, AclResourceType, PatternType, QuotaAlteration, QuotaEntity, ResourcePattern, ScramAlteration,
    ScramMechanism,
};
use kt_client::wording::{brief, list};

use super::Finder;
use crate::apply::desired_state::QUOTAS;
use crate::apply::guards::user_of;
use crate::apply::or_none;
use crate::plan::acls::{AddAcls, RemoveAcls, all_acls};
use crate::plan::quotas::all_quotas;
use crate::plan::scram::{AlterCredentials, all_credentials};

impl Finder<'_> {
    /// Whether what the files lack of a user is deleted. Notes a user who is spared.
    fn prunes_user(&mut self, user: &str) -> bool {
        let is_in_scope = self.options.prune.has_user(user) && !self.wanted.unmanaged_users.contains(user);
        if is_in_scope && self.guards.spares_user(user) {
            self.spared_users.insert(user.to_owned());
            return false;
        }
        is_in_scope
    }

    pub(super) fn note_spared_users(&mut self) {
        if !self.spared_users.is_empty() {
            self.drift.notes.push(format!(
                "not pruned, because kt itself connects with them: the password or ACLs of {}; --users deletes them only by the exact name",
                list("user", &Vec::from_iter(&self.spared_users))
            ));
        }
    }

    /// What the cluster has of a kind. Where the files only imply that there is none, a refusal leaves that unchecked.
    async fn present<T: Default>(
        &mut self,
        what: &str,
        need: Need,
        read: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        match need {
            Need::Defined => read.await,
            _ if self.options.prune.users.is_some() => or_none(read.await),
            Need::Implied => match or_none(read.await) {
                Err(e) if e.is_authorization() => {
                    self.drift.remains.push(format!(
                        "this user is not allowed to check whether users have {what} that the files lack"
                    ));
                    Ok(T::default())
                }
                answer => answer,
            },
            Need::Nothing => Ok(T::default()),
        }
    }

    pub(super) async fn quotas(&mut self) -> Result<(), ApiError> {
        let (wanted, reach) = (self.wanted, &self.wanted.reach);
        let need = Need::of(!wanted.quotas.is_empty(), !reach.strimzi_users.is_empty());
        let present = self.present("quotas", need, all_quotas(self.admin)).await?;
        let mut changes = Vec::new();
        for (entity, (_, quotas)) in &wanted.quotas {
            let now = |key: &String| Some(present.get(entity)?.iter().find(|(name, _)| name == key)?.1);
            let ops = quotas.iter().filter(|(key, value)| now(key) != **value);
            changes.push(QuotaAlteration {
                entity: entity.clone(),
                ops: ops.map(|(key, value)| (key.clone(), *value)).collect(),
            });
        }
        let is_lacking =
            |entity: &QuotaEntity| !wanted.quotas.contains_key(entity) && !reach.unmanaged_quotas.contains(entity);
        for (entity, mut quotas) in present.into_iter().filter(|(entity, _)| is_lacking(entity)) {
            let Some(user) = entity.name("user").flatten() else {
                continue;
            };
            if entity.0.len() == 1 && reach.strimzi_users.contains(user) {
                quotas.retain(|(key, _)| QUOTAS.iter().any(|(_, known)| known == key));
            } else if !self.prunes_user(user) {
                continue;
            }
            let ops = quotas.into_iter().map(|(key, _)| (key, None)).collect();
            changes.push(QuotaAlteration { entity, ops });
        }
        self.drift
            .plans
            .push(changes.into_iter().filter(|change| !change.ops.is_empty()));
        Ok(())
    }

    pub(super) async fn credentials(&mut self) -> Result<(), ApiError> {
        let wanted = self.wanted;
        let need = Need::of(!wanted.credentials.is_empty(), !wanted.reach.strimzi_users.is_empty());
        let present = self.present("passwords", need, all_credentials(self.admin)).await?;
        // Kafka takes one alteration of a user in a request.
        let change = |alteration: ScramAlteration| AlterCredentials {
            user: alteration.user().to_owned(),
            alterations: vec![alteration],
        };
        let mut changes = Vec::new();
        for ((user, _), (place, credential)) in &wanted.credentials {
            let (mechanism, iterations) = (credential.mechanism, credential.iterations);
            let has_one = present
                .get(user)
                .is_some_and(|all| all.iter().any(|(own, _)| *own == mechanism));
            match credential.password.clone() {
                _ if has_one && !self.options.resets_passwords => {}
                Ok(password) if password.is_empty() => {
                    self.drift
                        .faults
                        .push(place.fault(format!("the password of user {user} is empty")));
                }
                Ok(password) => changes.push(change(ScramAlteration::Upsert {
                    user: user.clone(),
                    mechanism,
                    iterations,
                    password,
                    salt: None,
                })),
                Err(how) if has_one => self
                    .drift
                    .notes
                    .push(format!("{place}: user {user} keeps its password; {how}")),
                Err(how) => self
                    .drift
                    .faults
                    .push(place.fault(format!("user {user} needs a password; {how}"))),
            }
        }
        for (user, all) in &present {
            let mechanisms = all.iter().map(|(mechanism, _)| *mechanism);
            for mechanism in mechanisms.filter(|m| !wanted.credentials.contains_key(&(user.clone(), m.name()))) {
                if self.prunes_user(user) {
                    let user = user.clone();
                    changes.push(change(ScramAlteration::Delete { user, mechanism }));
                } else if mechanism == ScramMechanism::Sha512 && wanted.reach.strimzi_users.contains(user) {
                    let how = "--prune --users REGEX removes it";
                    self.drift
                        .remains
                        .push(format!("user {user} has a password that its file lacks; {how}"));
                }
            }
        }
        self.drift.plans.push(changes);
        Ok(())
    }

    /// The ACLs of the files, with Jikkou's patterns matched against the topics that there will be.
    fn wanted_acls(&mut self, topics: &BTreeSet<&String>) -> BTreeSet<AclBinding> {
        let mut wanted: BTreeSet<AclBinding> = self.wanted.acls.keys().cloned().collect();
        for (place, regex, entry) in &self.wanted.matching_acls {
            for topic in topics {
                let pattern = || ResourcePattern {
                    resource_type: AclResourceType::Topic,
                    name: (*topic).clone(),
                    pattern_type: PatternType::Literal,
                };
                match regex.is_match(topic.as_str()) {
                    Ok(false) => {}
                    Ok(true) => drop(wanted.insert(AclBinding {
                        pattern: pattern(),
                        entry: entry.clone(),
                    })),
                    Err(e) => self.drift.faults.push(place.fault(e)),
                }
            }
        }
        wanted
    }

    pub(super) async fn acls(&mut self, topics: BTreeSet<&String>) -> Result<(), ApiError> {
        let (wanted, whole_users) = (self.wanted_acls(&topics), &self.wanted.reach.whole_users);
        let need = Need::of(!wanted.is_empty(), !whole_users.is_empty());
        let present = self.present("ACLs", need, all_acls(self.admin)).await?;
        let named: BTreeSet<&str> = wanted.iter().map(user_of).collect();
        // By whether the files mean to have all ACLs of the user.
        let mut with_more: BTreeMap<bool, BTreeSet<&str>> = BTreeMap::new();
        let mut pruned = Vec::new();
        for acl in present.difference(&wanted) {
            let user = user_of(acl);
            let is_pruned = self.prunes_user(user);
            if is_pruned && !self.guards.spares_acl(acl) {
                pruned.push(acl.clone());
                continue;
            } else if is_pruned {
                self.spared_users.insert(user.to_owned());
            }
            if whole_users.contains(user) || named.contains(user) {
                with_more.entry(whole_users.contains(user)).or_default().insert(user);
            }
        }
        for (is_whole, users) in with_more {
            let users = brief(&Vec::from_iter(users));
            let sentences = if is_whole {
                &mut self.drift.remains
            } else {
                &mut self.drift.notes
            };
            sentences.push(format!(
                "the files lack some ACLs of {users}; --prune --users REGEX removes them"
            ));
        }
        self.drift
            .plans
            .push(AddAcls::all(wanted.difference(&present).cloned()));
        self.drift.plans.push(RemoveAcls::exactly(pruned));
        Ok(())
    }
}

/// What the files say of a kind.
#[derive(Clone, Copy)]
enum Need {
    Defined,
    /// They have users, and none of it for them.
    Implied,
    Nothing,
}

impl Need {
    fn of(is_defined: bool, is_implied: bool) -> Self {
        match (is_defined, is_implied) {
            (true, _) => Self::Defined,
            (false, true) => Self::Implied,
            (false, false) => Self::Nothing,
        }
    }
}
