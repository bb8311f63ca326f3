//! Reads the ACLs of a cluster, and finds out who can use a topic that has none.

use std::collections::BTreeSet;

use kt_changes::acls::changes::covers;
use kt_client::ApiError;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclResourceType, Admin, DescribeClusterOptions, PatternType,
    ResourcePattern,
};
use kt_common::visibility::all_acls;

use super::configs::broker_configs;
use crate::error::Result;
use crate::inventory::{Access, Topic, TopicDetails};

pub(crate) const EVERYBODY: &str = "User:*";
pub(super) const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";
/// No ACL is expected to name this resource.
const UNLIKELY_NAME: &str = "-.asked.by.kt.-";

/// What a cluster tells of its ACLs.
pub(crate) enum Acls {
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
    pub fn require(&self) -> Result {
        match self {
            Self::NoAuthorizer(e) | Self::Hidden(e) => Err(e.clone().into()),
            Self::Known(_) => Ok(()),
        }
    }

    /// The known ACLs that apply to a topic, also through a prefix or the wildcard.
    pub fn of_topic(&self, name: &str) -> Vec<&AclBinding> {
        let Self::Known(acls) = self else { return Vec::new() };

        let applies = |acl: &&AclBinding| covers(&acl.pattern, AclResourceType::Topic, name);
        acls.iter().filter(applies).collect()
    }

    pub fn entries(&self, name: &str) -> Vec<AccessControlEntry> {
        let entries: BTreeSet<_> = self.of_topic(name).into_iter().map(|acl| acl.entry.clone()).collect();

        entries.into_iter().collect()
    }

    pub fn into_known(self) -> Option<BTreeSet<AclBinding>> {
        match self {
            Self::Known(acls) => Some(acls),
            Self::NoAuthorizer(_) | Self::Hidden(_) => None,
        }
    }

    /// Whether the user can both see and add ACLs.
    pub(super) async fn may_add(&self, admin: &Admin) -> Result<bool> {
        if !matches!(self, Self::Known(_)) {
            return Ok(false);
        }

        Ok(is_permitted(cluster_operations(admin).await?, AclOperation::Alter))
    }

    /// Finds out who can use a topic that has no ACL.
    pub(super) async fn default_access(&self, admin: &Admin) -> Result<DefaultAccess> {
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
pub(super) enum DefaultAccess {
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
pub(crate) async fn brokers_checksum(admin: &Admin) -> Result<u32> {
    let cluster = admin.cluster().await?;
    let addresses: BTreeSet<_> = cluster.nodes.values().map(|node| node.address().to_string()).collect();

    let mut words = Vec::from_iter(cluster.cluster_id.clone());
    words.extend(addresses);
    Ok(crc32c::crc32c(words.join(" ").as_bytes()))
}

pub(super) fn is_denied<T>(responses: &[(String, Result<T, ApiError>)]) -> bool {
    responses
        .iter()
        .any(|(_, response)| response.as_ref().is_err_and(ApiError::is_authorization))
}

/// Reads the ACLs of the source's topics, and who can use them. Unless they `are_required`, a topic just has none if
/// the user cannot read them.
pub(crate) async fn read(
    admin: &Admin,
    topics: &mut [Topic],
    details: &mut [TopicDetails],
    are_required: bool,
) -> Result<Acls> {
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
    Ok(acls)
}

pub(crate) fn literal_acl(topic: &str, entry: AccessControlEntry) -> AclBinding {
    let pattern = ResourcePattern {
        resource_type: AclResourceType::Topic,
        name: topic.to_owned(),
        pattern_type: PatternType::Literal,
    };

    AclBinding { pattern, entry }
}
