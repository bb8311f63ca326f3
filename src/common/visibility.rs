//! Finds out whether ACLs hide topics or groups from the user. Brokers silently omit those from their listings, so an
//! empty list alone proves nothing.

use std::collections::BTreeSet;

use kt_client::admin::{AclBinding, AclBindingFilter, AclOperation, AclResourceType, Admin, DescribeClusterOptions};
use kt_client::wording::brief;
use kt_client::{ApiError, topic_name};
use kt_formats::boxed;
use kt_formats::check::Truth;
use kt_formats::topic_name::CLUSTER_METADATA;
use kt_formats::wire::ErrorCode;

use crate::identity;

/// A name that no real topic or group is likely to have. Only a permission on all topics, or on all groups, covers it.
/// So a request for it shows whether the user has such a permission.
pub const UNLIKELY_NAME: &str = "-.asked.by.kt.-";

/// What ACLs hide from the user. The default is that nothing is hidden.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Visibility {
    /// The user lacks Describe on all topics, so a list of topics or of offsets may be incomplete.
    pub lacks_topics: bool,
    /// The user lacks Describe on the cluster, so a list of groups has only those that the user may describe.
    pub lacks_groups: bool,
}

impl Visibility {
    /// Probes the user's permissions on all topics and on the cluster.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn of(admin: &Admin) -> Result<Self, ApiError> {
        let options = DescribeClusterOptions {
            include_authorized_operations: true,
            ..DescribeClusterOptions::default()
        };
        let unlikely = BTreeSet::from([UNLIKELY_NAME.to_owned()]);
        let (hidden, cluster) = tokio::join!(hidden_topics(admin, &unlikely), admin.describe_cluster(options));

        // Clusters before Kafka 2.3 do not report authorized operations, which leaves the field at `i32::MIN`.
        let reported = cluster.ok().map(|cluster| cluster.authorized_operations);
        let operations = reported.filter(|operations| *operations != i32::MIN);
        Ok(Self {
            lacks_topics: !hidden?.is_empty(),
            lacks_groups: operations.is_some_and(|operations| !allows(operations, AclOperation::Describe)),
        })
    }

    /// Whether brokers list every group for this user. That takes Describe on the cluster, or on all groups.
    #[boxed]
    pub async fn lists_all_groups(admin: &Admin) -> Truth<ApiError> {
        let may_describe_cluster = match Self::of(admin).await {
            Ok(visibility) => !visibility.lacks_groups,
            Err(e) => return Truth::Unknown(e),
        };
        if may_describe_cluster {
            return Truth::Yes;
        }

        // The user lacks Describe on the cluster, so this probes for Describe on all groups.
        let (_, offsets) = admin
            .list_group_offsets(&[(UNLIKELY_NAME.to_owned(), None)], false)
            .await
            .remove(0);
        match offsets {
            Err(e) if e.is_authorization() => Truth::No,
            // A broker checks the permission before it looks for the group.
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Truth::Yes,
            Err(e) => Truth::Unknown(e),
            Ok(_) => Truth::Yes,
        }
    }

    /// Why offsets may be missing from those that brokers list for a group. `None` if ACLs hide no topic.
    #[boxed]
    pub async fn why_offsets_may_be_hidden(admin: &Admin) -> Result<Option<String>, ApiError> {
        let brokers: Vec<i32> = admin.cluster().await?.nodes.keys().copied().collect();
        if let Truth::Unknown(reason) =
            sees_topics_on(admin, &brokers, |name| !kt_formats::topic_name::is_internal(name)).await
        {
            return Ok(Some(reason));
        }

        // Without Describe on the cluster, nothing reveals a topic that a Deny rule hides.
        let lacks_cluster_describe = Self::of(admin).await?.lacks_groups;
        Ok(lacks_cluster_describe.then(|| "ACLs may hide topics from this user".to_owned()))
    }

    /// Like [`Self::why_offsets_may_be_hidden`], but it probes the names in the ACLs, and not all topics on the brokers.
    /// So it is cheap on a large cluster, and may name a topic that does not exist.
    #[boxed]
    pub async fn why_topics_may_be_hidden(admin: &Admin) -> Result<Option<String>, ApiError> {
        let mut names = BTreeSet::from([UNLIKELY_NAME.to_owned()]);
        let mut are_acls_hidden = false;

        match all_acls(admin).await {
            Ok(acls) => {
                let patterns = acls.into_iter().map(|acl| acl.pattern);
                let of_topics = patterns.filter(|pattern| pattern.resource_type == AclResourceType::Topic);
                names.extend(
                    of_topics
                        .map(|pattern| pattern.name)
                        .filter(|name| topic_name::is_legal(name)),
                );
            }
            Err(e) if e.code == ErrorCode::SECURITY_DISABLED => return Ok(None),
            Err(e) if e.is_authorization() => are_acls_hidden = true,
            // A hosted service may have permissions without having ACLs.
            Err(e) => drop(admin.tolerates(&e)),
        }

        let reason = why_hidden(hidden_topics(admin, &names).await?);
        Ok(reason.or_else(|| are_acls_hidden.then(|| "ACLs may hide topics from this user".to_owned())))
    }

    /// What may be missing, in a sentence.
    pub fn caveat(self) -> Option<&'static str> {
        match (self.lacks_topics, self.lacks_groups) {
            (false, false) => None,
            (true, false) => {
                Some("this user is not allowed to describe all topics, so offsets in the others are hidden")
            }
            (false, true) => Some(
                "this user is not allowed to describe the cluster, \
                 so groups without the Describe permission are hidden",
            ),
            (true, true) => Some("only the groups and topics that this user is allowed to describe are shown"),
        }
    }
}

/// Lists all ACLs of a cluster.
///
/// # Errors
/// The cluster does not describe them.
#[boxed]
pub async fn all_acls(admin: &Admin) -> Result<BTreeSet<AclBinding>, ApiError> {
    let acls = admin.describe_acls(&AclBindingFilter::default()).await?;
    Ok(acls.into_iter().collect())
}

/// Returns the topics among `names` that the user is not authorized to describe.
pub async fn hidden_topics(admin: &Admin, names: &BTreeSet<String>) -> Result<BTreeSet<String>, ApiError> {
    if names.is_empty() {
        return Ok(BTreeSet::new());
    }
    let mut topics = identity::metadata(admin, Some(names)).await?.topics;
    topics.retain(|topic| topic.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED.code());
    Ok(topics
        .iter()
        .filter_map(|topic| Some(topic.name.as_ref()?.to_string()))
        .collect())
}

/// Reads the bit field of authorized operations in a response (KIP-430).
pub fn allows(operations: i32, operation: AclOperation) -> bool {
    operations & (1 << operation as i32) != 0
}

/// Whether the user may describe all topics on these brokers for which `matters` is true. The result is never `No`:
/// a hidden topic gives `Unknown` with the reason, because the caller cannot know what it misses.
///
/// Log directories name every topic, so they also reveal one that a Deny rule hides. Managed clusters do not show them.
pub async fn sees_topics_on(admin: &Admin, brokers: &[i32], matters: impl Fn(&str) -> bool) -> Truth {
    let dirs = admin
        .with_timeout(crate::liveness::answer_limit(admin))
        .describe_log_dirs(brokers)
        .await;

    let mut names = BTreeSet::new();
    for (_, dirs) in dirs {
        let dirs = dirs.unwrap_or_default();
        // This broker does not name its topics, so the probe for a permission on all topics stands in for them.
        if dirs.is_empty() {
            names.insert(UNLIKELY_NAME.to_owned());
        }

        let topics = dirs
            .iter()
            .flat_map(|dir| &dir.replicas)
            .map(|(partition, _)| &*partition.topic);
        names.extend(
            topics
                .filter(|name| *name != CLUSTER_METADATA && matters(name))
                .map(str::to_owned),
        );
    }

    match hidden_topics(admin, &names).await {
        Ok(hidden) => why_hidden(hidden).map_or(Truth::Yes, Truth::Unknown),
        Err(e) => Truth::Unknown(format!("cannot check for hidden topics: {}", e.text())),
    }
}

/// Describes the result of a probe. `None` if nothing is hidden.
fn why_hidden(hidden: BTreeSet<String>) -> Option<String> {
    if hidden.contains(UNLIKELY_NAME) {
        return Some("this user is not allowed to describe all topics".to_owned());
    }

    let hidden: Vec<_> = hidden.into_iter().collect();
    (!hidden.is_empty()).then(|| format!("this user is not allowed to describe {}", brief(&hidden)))
}
