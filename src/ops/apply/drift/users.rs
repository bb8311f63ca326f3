//! Compares the quotas, SCRAM passwords and ACLs of a cluster with the files.

use std::collections::BTreeSet;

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
    /// Whether a user's credentials, quotas and ACLs that the files lack are deleted. Records a user whom a guard
    /// spares.
    fn prunes_user(&mut self, user: &str) -> bool {
        let is_in_scope = self.options.prune.has_user(user) && !self.desired.unmanaged_users.contains(user);
        if is_in_scope && self.guards.spares_user(user) {
            self.spared_users.insert(user.to_owned());
            return false;
        }
        is_in_scope
    }

    pub(super) fn note_spared_users(&mut self) {
        if !self.spared_users.is_empty() {
            self.drift.notes.push(format!(
                "not pruned, because kt itself connects with them: the password or ACLs of {}; \
                 --users deletes them only by the exact name",
                list("user", &self.spared_users.iter().collect::<Vec<_>>())
            ));
        }
    }

    /// Reads the cluster's quotas, passwords or ACLs with `read`, if the files or the prune scope need them. If the
    /// files only imply that there are none, a missing permission is reported instead of failing.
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
                response => response,
            },
            Need::Nothing => Ok(T::default()),
        }
    }

    pub(super) async fn quotas(&mut self) -> Result<(), ApiError> {
        let desired = self.desired;
        let reach = &desired.reach;
        let need = Need::of(!desired.quotas.is_empty(), !reach.strimzi_users.is_empty());
        let present = self.present("quotas", need, all_quotas(self.admin)).await?;

        let mut changes = Vec::new();
        for (entity, (_, quotas)) in &desired.quotas {
            // A quota that the cluster lacks, or that the files remove, has the value `None`.
            let current = |key: &String| Some(present.get(entity)?.iter().find(|(name, _)| name == key)?.1);
            let ops = quotas.iter().filter(|(key, value)| current(key) != **value);
            changes.push(QuotaAlteration {
                entity: entity.clone(),
                ops: ops.map(|(key, value)| (key.clone(), *value)).collect(),
            });
        }

        // The remaining quotas are those of entities that the files do not mention.
        let is_lacking =
            |entity: &QuotaEntity| !desired.quotas.contains_key(entity) && !reach.unmanaged_quotas.contains(entity);
        for (entity, mut quotas) in present.into_iter().filter(|(entity, _)| is_lacking(entity)) {
            let Some(user) = entity.name("user").flatten() else {
                continue;
            };

            // A Strimzi user whose file has no quotas loses those that Strimzi can express, even without `--prune`.
            // Strimzi has no quotas for a user together with a client id.
            let names_only_user = entity.0.len() == 1;
            if names_only_user && reach.strimzi_users.contains(user) {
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
        let desired = self.desired;
        let need = Need::of(!desired.credentials.is_empty(), !desired.reach.strimzi_users.is_empty());
        let present = self.present("passwords", need, all_credentials(self.admin)).await?;

        // Kafka accepts only one alteration per user in a request, so each alteration is a change of its own.
        let change = |alteration: ScramAlteration| AlterCredentials {
            user: alteration.user().to_owned(),
            alterations: vec![alteration],
        };
        let mut changes = Vec::new();
        for ((user, _), (place, credential)) in &desired.credentials {
            let mechanism = credential.mechanism;
            let iterations = credential.iterations;
            let has_password = present
                .get(user)
                .is_some_and(|stored| stored.iter().any(|(existing, _)| *existing == mechanism));
            match credential.password.clone() {
                // Brokers never reveal a password, so an existing one is assumed to be right.
                _ if has_password && !self.options.resets_passwords => {}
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
                Err(how) if has_password => self
                    .drift
                    .notes
                    .push(format!("{place}: user {user} keeps its password; {how}")),
                Err(how) => self
                    .drift
                    .faults
                    .push(place.fault(format!("user {user} needs a password; {how}"))),
            }
        }

        for (user, stored) in &present {
            for &(mechanism, _) in stored {
                if desired.credentials.contains_key(&(user.clone(), mechanism.name())) {
                    continue;
                }
                if self.prunes_user(user) {
                    let user = user.clone();
                    changes.push(change(ScramAlteration::Delete { user, mechanism }));
                } else if mechanism == ScramMechanism::Sha512 && desired.reach.strimzi_users.contains(user) {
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

    /// Returns the ACLs in the files. Jikkou's patterns are expanded against `topics`, the topics that will exist.
    fn desired_acls(&mut self, topics: &BTreeSet<&String>) -> BTreeSet<AclBinding> {
        let mut desired: BTreeSet<AclBinding> = self.desired.acls.keys().cloned().collect();
        for (place, regex, entry) in &self.desired.matching_acls {
            for topic in topics {
                let pattern = || ResourcePattern {
                    resource_type: AclResourceType::Topic,
                    name: (*topic).clone(),
                    pattern_type: PatternType::Literal,
                };
                match regex.is_match(topic.as_str()) {
                    Ok(false) => {}
                    Ok(true) => {
                        desired.insert(AclBinding {
                            pattern: pattern(),
                            entry: entry.clone(),
                        });
                    }
                    Err(e) => self.drift.faults.push(place.fault(e)),
                }
            }
        }
        desired
    }

    pub(super) async fn acls(&mut self, topics: BTreeSet<&String>) -> Result<(), ApiError> {
        let desired = self.desired_acls(&topics);
        // These are the users whose ACLs the files list completely.
        let whole_users = &self.desired.reach.whole_users;
        let need = Need::of(!desired.is_empty(), !whole_users.is_empty());
        let present = self.present("ACLs", need, all_acls(self.admin)).await?;
        let named: BTreeSet<&str> = desired.iter().map(user_of).collect();

        let mut pruned = Vec::new();
        // The users who keep ACLs that the files lack, split by whether the files claim to list all their ACLs.
        let mut partly_listed_users = BTreeSet::new();
        let mut fully_listed_users = BTreeSet::new();

        for acl in present.difference(&desired) {
            let user = user_of(acl);
            if self.prunes_user(user) {
                if !self.guards.spares_acl(acl) {
                    pruned.push(acl.clone());
                    continue;
                }
                self.spared_users.insert(user.to_owned());
            }

            if whole_users.contains(user) {
                fully_listed_users.insert(user);
            } else if named.contains(user) {
                partly_listed_users.insert(user);
            }
        }

        // Unlike a note, an entry in `remains` means that the cluster does not match the files.
        self.drift.notes.extend(describe_extra_acls(partly_listed_users));
        self.drift.remains.extend(describe_extra_acls(fully_listed_users));

        self.drift
            .plans
            .push(AddAcls::all(desired.difference(&present).cloned()));
        self.drift.plans.push(RemoveAcls::exactly(pruned));
        Ok(())
    }
}

fn describe_extra_acls(users: BTreeSet<&str>) -> Option<String> {
    if users.is_empty() {
        return None;
    }

    let users = brief(&users.into_iter().collect::<Vec<_>>());
    Some(format!(
        "the files lack some ACLs of {users}; --prune --users REGEX removes them"
    ))
}

/// Why the cluster's quotas, passwords or ACLs have to be read.
#[derive(Clone, Copy)]
enum Need {
    /// The files define some.
    Defined,
    /// The files define users without any, which implies that these users have none.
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
