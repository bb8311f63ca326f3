//! Keeps a topic of the target from being more open than its source.
//!
//! A backup notes who can use each topic. A restore gives a new topic the ACLs of its source, where it can. Any copy is
//! refused if the topic would still be open to users whom the source keeps out.

use std::collections::BTreeSet;

use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermission, AclResourceType, Admin, DescribeClusterOptions,
    PatternType, ResourcePattern,
};
use kt_client::{ApiError, wording};
use kt_ops::acls::changes::{all_acls, covers};
use kt_ops::harm::{Harm, HarmId};
use uuid::Uuid;

use super::configs::broker_configs;
use super::history::History;
use crate::error::Result;
use crate::inventory::{Access, Snapshot, Topic, TopicDetails};
use crate::options::Options;
use crate::transfer::source::{Kind, Source};

const EVERYBODY: &str = "User:*";
const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";
/// No ACL is expected to name this resource.
const UNLIKELY_NAME: &str = "-.asked.by.kt.-";

/// What a cluster tells of its ACLs.
pub(super) enum Acls {
    /// The error says why there are none.
    NoAuthorizer(ApiError),
    Hidden(ApiError),
    Known(BTreeSet<AclBinding>),
}

impl Acls {
    pub async fn read(admin: &Admin) -> Result<Self> {
        match all_acls(admin).await {
            Ok(acls) => Ok(Self::Known(acls)),
            Err(e) if e.is_authorization() => Ok(Self::Hidden(e)),
            Err(e) if admin.tolerates(&e) || !e.is_retriable() => Ok(Self::NoAuthorizer(e)),
            Err(e) => Err(e.into()),
        }
    }

    /// For a user who has asked for ACLs.
    fn require(&self) -> Result {
        match self {
            Self::NoAuthorizer(e) | Self::Hidden(e) => Err(e.clone().into()),
            Self::Known(_) => Ok(()),
        }
    }

    /// The known ACLs that apply to a topic, also through a prefix or the wildcard.
    fn of_topic(&self, name: &str) -> Vec<&AclBinding> {
        let Self::Known(acls) = self else { return Vec::new() };

        let applies = |acl: &&AclBinding| covers(&acl.pattern, AclResourceType::Topic, name);
        acls.iter().filter(applies).collect()
    }

    fn entries(&self, name: &str) -> Vec<AccessControlEntry> {
        let entries: BTreeSet<_> = self.of_topic(name).into_iter().map(|acl| acl.entry.clone()).collect();

        entries.into_iter().collect()
    }

    /// Finds out who can use a topic that has no ACL.
    async fn default_access(&self, admin: &Admin) -> Result<DefaultAccess> {
        // Brokers list an authorizer's configs without their values, so only the absence of one proves anything.
        let configs = broker_configs(admin).await?;
        let is_unset = |name: &str| {
            configs
                .as_ref()
                .is_some_and(|configs| configs.iter().all(|entry| entry.name != name))
        };
        if is_unset(ALLOW_EVERYONE) {
            return Ok(DefaultAccess::Closed);
        }

        // An ACL for all topics means that the default never applies.
        let names = [UNLIKELY_NAME.to_owned()];
        if !self.of_topic(UNLIKELY_NAME).is_empty() || is_denied(&admin.describe_topics(&names, false).await) {
            return Ok(DefaultAccess::Closed);
        }

        // This user can use a topic without ACLs. A hidden ACL for all topics would explain that, too, but few users
        // also have one for all transactional ids.
        let Self::Known(acls) = self else {
            if is_denied(&admin.describe_transactions(&names).await) {
                return Ok(DefaultAccess::Closed);
            }
            return Ok(DefaultAccess::Open);
        };

        // A super user can use it whatever the default is.
        if is_unset("super.users") || lacks_any_permission(admin, acls).await? {
            return Ok(DefaultAccess::Open);
        }
        Ok(DefaultAccess::Unknown)
    }
}

/// Who can use a topic that no ACL covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DefaultAccess {
    Open,
    Closed,
    Unknown,
}

/// Whether the user is denied something on the cluster or on a topic with ACLs, and so is no super user.
async fn lacks_any_permission(admin: &Admin, acls: &BTreeSet<AclBinding>) -> Result<bool> {
    const MAX_PROBED_TOPICS: usize = 100;

    if !is_permitted(cluster_operations(admin).await?, AclOperation::ClusterAction) {
        return Ok(true);
    }

    let patterns = acls.iter().map(|acl| &acl.pattern);
    let of_topics = patterns.filter(|pattern| pattern.resource_type == AclResourceType::Topic);
    let names: BTreeSet<_> = of_topics.map(|pattern| pattern.name.clone()).collect();
    let names: Vec<_> = names.into_iter().take(MAX_PROBED_TOPICS).collect();

    let with_operations = true;
    let topics = admin.describe_topics(&names, with_operations).await;
    let mut described = topics.iter().filter_map(|(_, topic)| topic.as_ref().ok());

    Ok(is_denied(&topics) || described.any(|topic| !is_permitted(topic.authorized_operations, AclOperation::Alter)))
}

async fn cluster_operations(admin: &Admin) -> Result<i32> {
    let options = DescribeClusterOptions {
        include_authorized_operations: true,
        ..DescribeClusterOptions::default()
    };

    Ok(admin.describe_cluster(options).await?.authorized_operations)
}

/// `operations` is `i32::MIN` if the broker does not report them.
fn is_permitted(operations: i32, operation: AclOperation) -> bool {
    operations == i32::MIN || operations & (1 << operation as i8) != 0
}

/// See [`Access::BrokersDefault`]. The cluster id alone is not enough, because a rebuilt cluster often reuses it.
async fn brokers_checksum(admin: &Admin) -> Result<u32> {
    let cluster = admin.cluster().await?;
    let addresses: BTreeSet<_> = cluster.nodes.values().map(|node| node.address().to_string()).collect();

    let mut words = Vec::from_iter(cluster.cluster_id.clone());
    words.extend(addresses);
    Ok(crc32c::crc32c(words.join(" ").as_bytes()))
}

fn is_denied<T>(responses: &[(String, Result<T, ApiError>)]) -> bool {
    responses
        .iter()
        .any(|(_, response)| response.as_ref().is_err_and(ApiError::is_authorization))
}

/// Reads the ACLs of the source's topics, and who can use them. Unless they `are_required`, a topic just has none if
/// the user cannot read them.
pub(super) async fn read(
    admin: &Admin,
    topics: &mut [Topic],
    details: &mut [TopicDetails],
    are_required: bool,
) -> Result {
    let acls = Acls::read(admin).await?;
    if are_required {
        acls.require()?;
    }

    let is_known = matches!(acls, Acls::Known(_));
    for topic in topics.iter_mut() {
        topic.acls = is_known.then(|| acls.entries(&topic.name));
    }

    let has_no_acl = |topic: &Topic| topic.acls.as_ref().is_some_and(Vec::is_empty);
    let without_acl = if topics.iter().any(has_no_acl) && acls.default_access(admin).await? == DefaultAccess::Open {
        Access::Open
    } else {
        Access::BrokersDefault(brokers_checksum(admin).await?)
    };

    for (topic, details) in topics.iter().zip(details) {
        details.access = Some(match acls {
            Acls::NoAuthorizer(_) => Access::Open,
            Acls::Known(_) if has_no_acl(topic) => without_acl,
            Acls::Known(_) | Acls::Hidden(_) => Access::Restricted,
        });
    }
    Ok(())
}

/// How the source protects a topic.
struct Protection {
    /// `None` if the ACLs are unknown.
    entries: Option<Vec<AccessControlEntry>>,
    is_restricted: bool,
    /// Whether nothing protects the source but the default of the target's own brokers.
    has_target_default: bool,
}

impl Protection {
    fn new(entries: Option<Vec<AccessControlEntry>>, access: Option<Access>, target_default: Access) -> Self {
        let has_entries = entries.as_ref().is_some_and(|entries| !entries.is_empty());

        Self {
            is_restricted: has_entries || access.is_some_and(|access| access != Access::Open),
            has_target_default: !has_entries && access == Some(target_default),
            entries,
        }
    }
}

/// The ACLs of a target cluster, and what it takes to judge them.
pub(super) struct TargetAccess<'a> {
    pub admin: &'a Admin,
    pub acls: Acls,
    pub source: &'a Source,
    pub history: &'a History,
    pub options: &'a Options,
}

impl TargetAccess<'_> {
    /// Returns the ACLs that the target needs, and refuses a topic that would be more open than its source.
    pub async fn plan(&self, snapshot: &Snapshot, notify: &dyn Fn(&str)) -> Result<Vec<AclBinding>> {
        let with = self.options.with;
        let topics = &snapshot.inventory.topics;

        // The first run decides. What the target's administrators change afterwards stays.
        let is_pending = |index: &usize| with.acls || !self.history.is_resumed(*index);
        let pending: Vec<_> = (0..topics.len()).filter(is_pending).collect();

        let has_acls = |index: &usize| topics[*index].acls.as_ref().is_some_and(|acls| !acls.is_empty());
        if with.acls && pending.iter().any(has_acls) {
            self.acls.require()?;
        }
        if matches!(self.acls, Acls::NoAuthorizer(_)) || pending.is_empty() {
            if pending.iter().any(has_acls) {
                notify("skipping the ACLs, because the target has no authorizer");
            }
            return Ok(Vec::new());
        }

        let (protections, default_access, may_add) = tokio::try_join!(
            self.protections(snapshot),
            self.acls.default_access(self.admin),
            self.may_add_acls()
        )?;
        if with.all && !with.acls && !may_add && pending.iter().any(has_acls) {
            notify("skipping the ACLs, because you lack Alter on the target cluster");
        }

        let mut new_acls = Vec::new();
        let mut open_topics = Vec::new();
        for index in pending {
            let name = &self.options.names[index];
            let protection = &protections[index];

            let added = if with.acls {
                topics[index].acls.clone().unwrap_or_default()
            } else if may_add {
                self.entries_to_restore(index, protection)
            } else {
                Vec::new()
            };

            if protection.is_restricted && !self.history.is_resumed(index) {
                let is_unprotected = added.is_empty() && self.acls.of_topic(name).is_empty();
                let may_have_hidden_acls = matches!(self.acls, Acls::Hidden(_)) && self.history.exists(index);
                let may_open = default_access != DefaultAccess::Closed && !protection.has_target_default;

                if is_unprotected && may_open && !may_have_hidden_acls {
                    open_topics.push(index);
                }
                self.check_readers(name, protection, &added)?;
            }
            new_acls.extend(added.into_iter().map(|entry| literal_acl(name, entry)));
        }

        if !open_topics.is_empty() {
            self.refuse_open_topics(&open_topics, &protections, default_access)?;
        }
        if let Acls::Known(existing) = &self.acls {
            new_acls.retain(|acl| !existing.contains(acl));
        }
        Ok(new_acls)
    }

    /// Whether the copy adds ACLs that the user has not asked for by name.
    async fn may_add_acls(&self) -> Result<bool> {
        if !self.options.with.all || !matches!(self.acls, Acls::Known(_)) {
            return Ok(false);
        }

        Ok(is_permitted(cluster_operations(self.admin).await?, AclOperation::Alter))
    }

    /// Returns one for each topic.
    async fn protections(&self, snapshot: &Snapshot) -> Result<Vec<Protection>> {
        let mut topics = snapshot.inventory.topics.clone();
        let mut details = snapshot.details.clone();

        match &self.source.0 {
            Kind::Cluster(source) if details.iter().any(|details| details.access.is_none()) => {
                let are_required = false;
                read(&source.admin, &mut topics, &mut details, are_required).await?;
            }
            Kind::Cluster(_) => {}
            Kind::Backup(backup) => {
                for topic in &mut topics {
                    topic.acls = backup.topic(&topic.name)?.acls;
                    if let Some(original) = backup.original_name(&topic.name) {
                        original.clone_into(&mut topic.name);
                    }
                }
            }
        }

        let target_default = Access::BrokersDefault(brokers_checksum(self.admin).await?);
        let ids_in_target = self.ids_in_target(&topics).await;

        let mut protections = Vec::new();
        for (topic, details) in topics.into_iter().zip(details) {
            let current = self.acls.entries(&topic.name);
            let had_acls = topic.acls.as_ref().is_some_and(|acls| !acls.is_empty());

            let (entries, access) = if !ids_in_target.contains(&topic.id) {
                (self.without_revoked(&topic.name, topic.acls), details.access)
            } else if !current.is_empty() {
                // The topic itself is in the target, so its present ACLs count, whatever a backup has stored.
                (Some(current), Some(Access::Restricted))
            } else if had_acls || details.access == Some(Access::Open) {
                (topic.acls, details.access)
            } else {
                (Some(current), Some(target_default))
            };
            protections.push(Protection::new(entries, access, target_default));
        }
        Ok(protections)
    }

    /// The ids that topics of these names have in the target, if that may be the source and shows its ACLs.
    async fn ids_in_target(&self, topics: &[Topic]) -> BTreeSet<Uuid> {
        if !self.history.is_origin || !matches!(self.acls, Acls::Known(_)) {
            return BTreeSet::new();
        }

        let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
        let described = self.admin.describe_topics(&names, false).await;

        let ids = described
            .into_iter()
            .filter_map(|(_, topic)| Some(topic.ok()?.topic_id));
        ids.filter(|id| !id.is_nil()).collect()
    }

    /// A target with the source's cluster id may be the source, where the topic was deleted, or a rebuilt cluster. If it
    /// has ACLs for the topic's name, an Allow that it lacks may have been revoked. A Deny stays in either case.
    fn without_revoked(&self, name: &str, stored: Option<Vec<AccessControlEntry>>) -> Option<Vec<AccessControlEntry>> {
        let current = self.acls.of_topic(name);
        if !self.history.is_origin || current.iter().all(|acl| acl.pattern.name == "*") {
            return stored;
        }

        // If the stored ACLs are unknown, the present ones are the only evidence.
        let Some(stored) = stored else {
            return Some(self.acls.entries(name));
        };

        let mut entries = BTreeSet::new();
        for acl in current {
            if acl.pattern.name == name || stored.contains(&acl.entry) {
                entries.insert(acl.entry.clone());
            }
        }
        entries.extend(
            stored
                .into_iter()
                .filter(|entry| entry.permission == AclPermission::Deny),
        );
        Some(entries.into_iter().collect())
    }

    /// A topic that is in use gets no ACLs, because they could lock out its clients. A name for which the target has
    /// ACLs of its own gets only those that deny.
    fn entries_to_restore(&self, index: usize, protection: &Protection) -> Vec<AccessControlEntry> {
        if !self.history.target_topics[index].is_unused() {
            return Vec::new();
        }

        let existing = self.acls.of_topic(&self.options.names[index]);
        let is_managed = existing.iter().any(|acl| acl.pattern.name != "*");

        let mut entries = protection.entries.clone().unwrap_or_default();
        entries.retain(|entry| existing.iter().all(|acl| acl.entry != *entry));
        entries.retain(|entry| !is_managed || entry.permission == AclPermission::Deny);
        entries
    }

    /// Refuses a topic that a prefixed or wildcard ACL of the target would show to users who cannot read the source.
    fn check_readers(&self, name: &str, protection: &Protection, added: &[AccessControlEntry]) -> Result {
        let existing = self.acls.of_topic(name);
        let in_source = protection.entries.as_deref().unwrap_or_default();

        let mut in_target = self.acls.entries(name);
        in_target.extend_from_slice(added);

        // Another live cluster has other users. A restore is meant to bring back what the source had.
        let compares_users = protection.entries.is_some() && (self.history.is_origin || self.source.admin().is_none());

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
                return self.options.permit(Harm::new(
                    HarmId::OPEN_TOPIC,
                    format!("the target's ACLs let {principal} read topic {name}, which the source's do not"),
                    "choose a name that those ACLs do not cover with --rename, or add a Deny for the topic there",
                ));
            }
        }
        Ok(())
    }

    fn refuse_open_topics(
        &self,
        topics: &[usize],
        protections: &[Protection],
        default_access: DefaultAccess,
    ) -> Result {
        let names: Vec<_> = topics.iter().map(|index| &self.options.names[*index]).collect();

        let has_entries = |index: &usize| protections[*index].entries.iter().flatten().next().is_some();
        let safe_way = if topics.iter().all(has_entries) && matches!(self.acls, Acls::Known(_)) {
            "add '--with acls', or first add an ACL for each of them in the target"
        } else {
            "first add an ACL for each of them in the target, which allows at least you to create and write it"
        };

        let topics = wording::list("topic", &names);
        let effect = if default_access == DefaultAccess::Open {
            format!(
                "the target has {ALLOW_EVERYONE}=true, and no ACL for {topics}, so every user would get access that \
                 the source may restrict"
            )
        } else {
            format!(
                "the target has no ACL for {topics}, and its brokers hide the value of {ALLOW_EVERYONE}. Unless that \
                 is false, every user would get access that the source may restrict"
            )
        };

        self.options.permit(Harm::new(HarmId::OPEN_TOPIC, effect, safe_way))
    }
}

fn literal_acl(topic: &str, entry: AccessControlEntry) -> AclBinding {
    let pattern = ResourcePattern {
        resource_type: AclResourceType::Topic,
        name: topic.to_owned(),
        pattern_type: PatternType::Literal,
    };

    AclBinding { pattern, entry }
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
