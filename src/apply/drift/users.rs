//! Compares the quotas, SCRAM passwords and ACLs of a cluster with the files of `kt apply`.
//!
//! What the files define is added or changed. What they lack is normally deleted only if the user is *pruned*, that is,
//! selected by `--prune --users REGEX`. Even then, `kt` *spares* the password and the ACLs with which it connects
//! itself.
//!
//! The changes go into `drift.plans`. Messages go into `drift.faults` if they stop the apply, into `drift.remains` if
//! the cluster will still differ from the files afterwards, and otherwise into `drift.notes`.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::acls::changes::{AddAcls, RemoveAcls};
use kt_changes::plan::quotas::all_quotas;
use kt_changes::plan::scram::{AlterCredentials, all_credentials};
use kt_client::ApiError;
use kt_client::admin::{
    AclBinding, AclResourceType, PatternType, QuotaAlteration, QuotaEntity, ResourcePattern, ScramAlteration,
    ScramMechanism,
};
use kt_client::wording::{brief, list};
use kt_common::visibility::all_acls;

use super::Finder;
use crate::desired_state::QUOTAS;
use crate::empty_if_unsupported;
use crate::guards::user_of;

/// The mechanisms for which each user has a password in the cluster, each with its number of iterations.
type StoredCredentials = BTreeMap<String, Vec<(ScramMechanism, i32)>>;

impl Finder<'_> {
    /// Whether a user's credentials, quotas and ACLs that the files lack are deleted. If the user is selected for
    /// pruning, but spared because `kt` connects as that user, it is added to `spared_users` for a later note.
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
    async fn read_if_needed<T: Default>(
        &mut self,
        what: &str,
        need: Need,
        read: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let is_pruning = self.options.prune.users.is_some();

        match need {
            Need::Defined => read.await,
            // Pruning has to know what exists, so a missing permission is an error.
            Need::Implied | Need::Nothing if is_pruning => empty_if_unsupported(read.await),
            Need::Implied => match empty_if_unsupported(read.await) {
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

    pub(super) async fn compare_quotas(&mut self) -> Result<(), ApiError> {
        let desired = self.desired;
        let reach = &desired.reach;
        let need = Need::of(!desired.quotas.is_empty(), !reach.strimzi_users.is_empty());
        let in_cluster = self.read_if_needed("quotas", need, all_quotas(self.admin)).await?;

        let mut changes = Vec::new();
        for (entity, (_, quotas)) in &desired.quotas {
            let current_quotas = in_cluster.get(entity).map(Vec::as_slice).unwrap_or_default();

            // A quota that the cluster lacks, or that the files remove, has the value `None`.
            let mut ops = Vec::new();
            for (key, desired_value) in quotas {
                let current = current_quotas.iter().find(|(name, _)| name == key);
                let current_value = current.map(|(_, value)| *value);
                if current_value != *desired_value {
                    ops.push((key.clone(), *desired_value));
                }
            }
            changes.push(QuotaAlteration {
                entity: entity.clone(),
                ops,
            });
        }

        // The remaining quotas are those of entities that the files do not mention.
        let is_lacking =
            |entity: &QuotaEntity| !desired.quotas.contains_key(entity) && !reach.unmanaged_quotas.contains(entity);
        for (entity, mut quotas) in in_cluster.into_iter().filter(|(entity, _)| is_lacking(entity)) {
            // Pruning selects users by name, so the quotas of client ids, IP addresses and the default user stay.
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

    pub(super) async fn compare_credentials(&mut self) -> Result<(), ApiError> {
        let desired = self.desired;
        let need = Need::of(!desired.credentials.is_empty(), !desired.reach.strimzi_users.is_empty());
        let in_cluster = self
            .read_if_needed("passwords", need, all_credentials(self.admin))
            .await?;

        let mut changes = self.passwords_to_set(&in_cluster);
        changes.extend(self.passwords_to_delete(&in_cluster));
        self.drift.plans.push(changes);
        Ok(())
    }

    /// Returns the changes that set the passwords which the files define.
    fn passwords_to_set(&mut self, in_cluster: &StoredCredentials) -> Vec<AlterCredentials> {
        let desired = self.desired;

        let mut changes = Vec::new();
        for ((user, _), (place, credential)) in &desired.credentials {
            let mechanism = credential.mechanism;
            let iterations = credential.iterations;
            let has_password = in_cluster
                .get(user)
                .is_some_and(|stored| stored.iter().any(|(existing, _)| *existing == mechanism));

            // Brokers never reveal a password, so an existing one is assumed to be right.
            if has_password && !self.options.resets_passwords {
                continue;
            }

            // An `Err` means that the password is not available, and holds advice on how to supply it.
            match credential.password.clone() {
                Ok(password) if password.is_empty() => {
                    self.drift
                        .faults
                        .push(place.fault(format!("the password of user {user} is empty")));
                }
                Ok(password) => changes.push(single_alteration(ScramAlteration::Upsert {
                    user: user.clone(),
                    mechanism,
                    iterations,
                    password,
                    salt: None,
                })),
                Err(advice) if has_password => self
                    .drift
                    .notes
                    .push(format!("{place}: user {user} keeps its password; {advice}")),
                Err(advice) => self
                    .drift
                    .faults
                    .push(place.fault(format!("user {user} needs a password; {advice}"))),
            }
        }
        changes
    }

    /// Returns the changes that delete the passwords of pruned users, if the files lack them.
    fn passwords_to_delete(&mut self, in_cluster: &StoredCredentials) -> Vec<AlterCredentials> {
        let desired = self.desired;

        let mut changes = Vec::new();
        for (user, stored) in in_cluster {
            for &(mechanism, _) in stored {
                if desired.credentials.contains_key(&(user.clone(), mechanism.name())) {
                    continue;
                }
                if self.prunes_user(user) {
                    let user = user.clone();
                    changes.push(single_alteration(ScramAlteration::Delete { user, mechanism }));
                } else if mechanism == ScramMechanism::Sha512 && desired.reach.strimzi_users.contains(user) {
                    // A Strimzi file can express this mechanism, so by omitting it, it says that there is no password.
                    let advice = "--prune --users REGEX removes it";
                    self.drift
                        .remains
                        .push(format!("user {user} has a password that its file lacks; {advice}"));
                }
            }
        }
        changes
    }

    /// Returns the ACLs in the files. Jikkou's patterns are expanded against `topics`, the topics that will exist.
    fn desired_acls(&mut self, topics: &BTreeSet<&String>) -> BTreeSet<AclBinding> {
        let mut desired: BTreeSet<AclBinding> = self.desired.acls.keys().cloned().collect();
        for (place, regex, entry) in &self.desired.matching_acls {
            for topic in topics {
                match regex.is_match(topic.as_str()) {
                    Ok(false) => {}
                    Ok(true) => {
                        let pattern = ResourcePattern {
                            resource_type: AclResourceType::Topic,
                            name: (*topic).clone(),
                            pattern_type: PatternType::Literal,
                        };
                        desired.insert(AclBinding {
                            pattern,
                            entry: entry.clone(),
                        });
                    }
                    Err(e) => self.drift.faults.push(place.fault(e)),
                }
            }
        }
        desired
    }

    pub(super) async fn compare_acls(&mut self, topics: BTreeSet<&String>) -> Result<(), ApiError> {
        let desired = self.desired_acls(&topics);
        let users_with_complete_acls = &self.desired.reach.users_with_complete_acls;
        let need = Need::of(!desired.is_empty(), !users_with_complete_acls.is_empty());
        let in_cluster = self.read_if_needed("ACLs", need, all_acls(self.admin)).await?;
        let users_in_files: BTreeSet<&str> = desired.iter().map(user_of).collect();

        let mut pruned = Vec::new();
        // The users who keep ACLs that the files lack, split by whether the files claim to list all their ACLs.
        let mut partly_listed_users = BTreeSet::new();
        let mut fully_listed_users = BTreeSet::new();

        for acl in in_cluster.difference(&desired) {
            let user = user_of(acl);
            if self.prunes_user(user) {
                if !self.guards.spares_acl(acl) {
                    pruned.push(acl.clone());
                    continue;
                }
                self.spared_users.insert(user.to_owned());
            }

            if users_with_complete_acls.contains(user) {
                fully_listed_users.insert(user);
            } else if users_in_files.contains(user) {
                partly_listed_users.insert(user);
            }
        }

        // Unlike a note, an entry in `remains` means that the cluster does not match the files.
        self.drift.notes.extend(describe_extra_acls(partly_listed_users));
        self.drift.remains.extend(describe_extra_acls(fully_listed_users));

        self.drift
            .plans
            .push(AddAcls::all(desired.difference(&in_cluster).cloned()));
        self.drift.plans.push(RemoveAcls::exactly(pruned));
        Ok(())
    }
}

/// Kafka accepts only one alteration per user in a request, so each alteration is a change of its own.
fn single_alteration(alteration: ScramAlteration) -> AlterCredentials {
    AlterCredentials {
        user: alteration.user().to_owned(),
        alterations: vec![alteration],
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
