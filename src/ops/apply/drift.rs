//! How a cluster differs from the files, as plans.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{
    AclBinding, AclResourceType, Admin, ConfigResource, NewPartitions, PatternType, QuotaAlteration, ResourcePattern,
    ResourceType, ScramAlteration,
};
use kt_formats::boxed;

use super::wanted::Wanted;
use super::{Fault, Scope, or_none};
use crate::plan::acls::{AddAcls, RemoveAcls, all_acls};
use crate::plan::configs::{AlterConfigs, mean_the_same};
use crate::plan::quotas::all_quotas;
use crate::plan::scram::{AlterCredentials, all_credentials};
use crate::plan::topics::{AddPartitions, Definition, DeleteTopic, definitions};
use crate::plan::{Plans, throttles};
use crate::reassign::planner::{self, Goal, Move};
use crate::reassign::survey;

#[derive(Debug, Default)]
pub struct Drift {
    /// With their present.
    pub plans: Plans,
    /// The replication factors that rise, by topic. They come before the plans, which may ask for more replicas in sync.
    pub rising: Factors,
    /// Those that fall come after the plans.
    pub falling: Factors,
    /// What the files want, but no cluster can do.
    pub faults: Vec<Fault>,
    pub notes: Vec<String>,
}

pub type Factors = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub struct Options {
    /// Where what the files lack is deleted.
    pub prune: Scope,
    /// Brokers never show a password, so one that is there is otherwise left as it is.
    pub resets_passwords: bool,
}

/// Only reads.
///
/// # Errors
/// The cluster does not answer, or refuses to show what the files are about.
#[boxed]
pub async fn find(admin: &Admin, wanted: &Wanted, options: &Options) -> Result<Drift, ApiError> {
    let mut finder = Finder {
        admin,
        wanted,
        options,
        drift: Drift::default(),
    };
    if let Some((place, id)) = &wanted.cluster_id {
        let own = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
        if own != *id {
            finder
                .drift
                .faults
                .push(place.fault(format!("the files are for cluster {id}, but this is {own}")));
            return Ok(finder.drift);
        }
    }
    let existing: BTreeSet<String> = admin
        .list_topics(true)
        .await?
        .into_iter()
        .map(|topic| topic.name)
        .collect();
    let is_pruned = |name: &&String| {
        options.prune.has_topic(name) && !wanted.topics.contains_key(*name) && !wanted.unmanaged_topics.contains(*name)
    };
    finder.topics(&existing).await?;
    finder.quotas().await?;
    finder
        .drift
        .plans
        .push(existing.iter().filter(is_pruned).cloned().map(DeleteTopic));
    // These come last, because they may take away the right to make the others.
    finder.credentials().await?;
    finder
        .acls(
            existing
                .iter()
                .filter(|name| !is_pruned(name))
                .chain(wanted.topics.keys())
                .collect(),
        )
        .await?;
    finder.drift.plans.read(admin).await;
    Ok(finder.drift)
}

struct Finder<'a> {
    admin: &'a Admin,
    wanted: &'a Wanted,
    options: &'a Options,
    drift: Drift,
}

impl Finder<'_> {
    fn prunes_user(&self, user: &str) -> bool {
        self.options.prune.has_user(user) && !self.wanted.unmanaged_users.contains(user)
    }

    async fn topics(&mut self, existing: &BTreeSet<String>) -> Result<(), ApiError> {
        let names = Vec::from_iter(
            self.wanted
                .topics
                .keys()
                .filter(|name| existing.contains(*name))
                .cloned(),
        );
        let mut present: HashMap<_, _> = names.iter().zip(definitions(self.admin, &names).await).collect();
        let (mut new, mut grown, mut configs) = (Vec::new(), Vec::new(), Vec::new());
        for (name, (place, wanted)) in &self.wanted.topics {
            let Some(now) = present.remove(name).transpose()?.flatten() else {
                new.push(wanted.new_topic(name));
                continue;
            };
            let count = i32::try_from(now.replicas.len()).unwrap_or(i32::MAX);
            match wanted.partitions {
                Some(fewer) if fewer < count => self.drift.faults.push(place.fault(format!(
                    "topic {name} has {count} partitions, and Kafka cannot reduce them to {fewer}; write {count}, or use a new topic"
                ))),
                Some(total_count) if total_count > count => grown.push(AddPartitions {
                    topic: name.clone(),
                    partitions: NewPartitions { total_count, assignments: None },
                }),
                _ => {}
            }
            if let Some(factor) = wanted
                .replication_factor
                .and_then(|factor| usize::try_from(factor).ok())
            {
                if now.replicas.iter().any(|replicas| replicas.len() < factor) {
                    self.drift.rising.insert(name.clone(), factor);
                } else if now.replicas.iter().any(|replicas| replicas.len() > factor) {
                    self.drift.falling.insert(name.clone(), factor);
                }
            }
            configs.extend(config_changes(name, wanted, &now));
        }
        self.drift.plans.push(new);
        self.drift.plans.push(configs);
        self.drift.plans.push(grown);
        Ok(())
    }

    async fn quotas(&mut self) -> Result<(), ApiError> {
        let present = match self.wanted.quotas.is_empty() {
            true if self.options.prune.users.is_none() => return Ok(()),
            true => or_none(all_quotas(self.admin).await)?,
            false => all_quotas(self.admin).await?,
        };
        let mut changes = Vec::new();
        for (entity, (_, quotas)) in &self.wanted.quotas {
            let now = |key: &String| {
                present
                    .get(entity)?
                    .iter()
                    .find(|(name, _)| name == key)
                    .map(|(_, value)| *value)
            };
            let ops = quotas
                .iter()
                .filter(|(key, value)| now(key) != **value)
                .map(|(key, value)| (key.clone(), *value));
            changes.push(QuotaAlteration {
                entity: entity.clone(),
                ops: ops.collect(),
            });
        }
        for (entity, quotas) in present
            .into_iter()
            .filter(|(entity, _)| !self.wanted.quotas.contains_key(entity))
        {
            if entity.name("user").flatten().is_some_and(|user| self.prunes_user(user)) {
                changes.push(QuotaAlteration {
                    entity,
                    ops: quotas.into_iter().map(|(key, _)| (key, None)).collect(),
                });
            }
        }
        self.drift
            .plans
            .push(changes.into_iter().filter(|change| !change.ops.is_empty()));
        Ok(())
    }

    async fn credentials(&mut self) -> Result<(), ApiError> {
        let present = match self.wanted.credentials.is_empty() {
            true if self.options.prune.users.is_none() => return Ok(()),
            true => or_none(all_credentials(self.admin).await)?,
            false => all_credentials(self.admin).await?,
        };
        // Kafka takes one alteration of a user in a request.
        let change = |alteration: ScramAlteration| AlterCredentials {
            user: alteration.user().to_owned(),
            alterations: vec![alteration],
        };
        let mut changes = Vec::new();
        for ((user, _), (place, credential)) in &self.wanted.credentials {
            let (mechanism, iterations) = (credential.mechanism, credential.iterations);
            let has_one = present
                .get(user)
                .is_some_and(|all| all.iter().any(|(own, _)| *own == mechanism));
            match credential.password.clone() {
                _ if has_one && !self.options.resets_passwords => {}
                Ok(password) if password.is_empty() => self
                    .drift
                    .faults
                    .push(place.fault(format!("the password of user {user} is empty"))),
                Ok(password) => changes.push(change(ScramAlteration::Upsert {
                    user: user.clone(),
                    mechanism,
                    iterations,
                    password,
                    salt: None,
                })),
                Err(_) if has_one => {}
                Err(how) => self
                    .drift
                    .faults
                    .push(place.fault(format!("user {user} needs a password; {how}"))),
            }
        }
        for (user, all) in present.iter().filter(|(user, _)| self.prunes_user(user)) {
            let unwanted = all
                .iter()
                .filter(|(m, _)| !self.wanted.credentials.contains_key(&(user.clone(), m.name())));
            changes.extend(unwanted.map(|(mechanism, _)| {
                change(ScramAlteration::Delete {
                    user: user.clone(),
                    mechanism: *mechanism,
                })
            }));
        }
        self.drift.plans.push(changes);
        Ok(())
    }

    async fn acls(&mut self, topics: BTreeSet<&String>) -> Result<(), ApiError> {
        let mut wanted: BTreeSet<AclBinding> = self.wanted.acls.keys().cloned().collect();
        for (place, regex, entry) in &self.wanted.matching_acls {
            for topic in &topics {
                match regex.is_match(topic.as_str()) {
                    Ok(false) => {}
                    Ok(true) => {
                        let (resource_type, pattern_type) = (AclResourceType::Topic, PatternType::Literal);
                        let pattern = ResourcePattern {
                            resource_type,
                            name: (*topic).clone(),
                            pattern_type,
                        };
                        wanted.insert(AclBinding {
                            pattern,
                            entry: entry.clone(),
                        });
                    }
                    Err(e) => self.drift.faults.push(place.fault(e)),
                }
            }
        }
        let present = match wanted.is_empty() {
            true if self.options.prune.users.is_none() => return Ok(()),
            true => or_none(all_acls(self.admin).await)?,
            false => all_acls(self.admin).await?,
        };
        let user = |acl: &AclBinding| {
            acl.entry
                .principal
                .strip_prefix("User:")
                .unwrap_or(&acl.entry.principal)
                .to_owned()
        };
        let (pruned, kept): (Vec<_>, Vec<_>) = present
            .difference(&wanted)
            .partition(|acl| self.prunes_user(&user(acl)));
        let named: BTreeSet<String> = wanted.iter().map(user).collect();
        let with_more: BTreeSet<String> = kept.into_iter().map(user).filter(|user| named.contains(user)).collect();
        if !with_more.is_empty() {
            let users = kt_client::waits::brief(&Vec::from_iter(with_more));
            self.drift.notes.push(format!(
                "the files lack some ACLs of {users}; --prune --users REGEX removes them"
            ));
        }
        self.drift
            .plans
            .push(AddAcls::all(wanted.difference(&present).cloned()));
        self.drift.plans.push(RemoveAcls::exactly(pruned.into_iter().cloned()));
        Ok(())
    }
}

/// A config that the file lacks goes back to its default. Throttles belong to whoever is moving partitions.
fn config_changes(name: &str, wanted: &Definition, now: &Definition) -> Option<AlterConfigs> {
    let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name));
    for (key, value) in &wanted.configs {
        if !now.configs.get(key).is_some_and(|now| mean_the_same(now, value)) {
            change = change.set(key, value);
        }
    }
    let unwanted = now
        .configs
        .keys()
        .filter(|key| !wanted.configs.contains_key(*key) && !throttles::is_mark(key));
    Some(unwanted.fold(change, |change, key| change.delete(key))).filter(|change| !change.ops.is_empty())
}

/// The moves that give topics their replication factors.
///
/// # Errors
/// The cluster does not answer, or the planner refuses.
#[boxed]
pub async fn moves(admin: &Admin, factors: &Factors) -> Result<Vec<Move>, ApiError> {
    if factors.is_empty() {
        return Ok(Vec::new());
    }
    let (mut snapshot, mut moves) = (survey::snapshot(admin, &BTreeSet::new()).await?, Vec::new());
    for factor in BTreeSet::from_iter(factors.values()) {
        let is_chosen = |topic: &str| factors.get(topic) == Some(factor);
        let proposal = planner::plan(&snapshot, &Goal::ReplicationFactor(*factor), &is_chosen).map_err(|refusal| {
            let topics = Vec::from_iter(factors.keys().filter(|topic| is_chosen(topic)));
            ApiError::kafka(format!("{}: {refusal}", kt_client::waits::brief(&topics)))
        })?;
        for m in &proposal.moves {
            if let Ok(n) = snapshot
                .partitions
                .binary_search_by(|p| (&p.topic, p.partition).cmp(&(&m.topic, m.partition)))
            {
                snapshot.partitions[n].replicas.clone_from(&m.to);
            }
        }
        moves.extend(proposal.moves);
    }
    Ok(moves)
}
