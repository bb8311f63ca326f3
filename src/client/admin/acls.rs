//! Describes, creates and deletes ACLs (KIP-140, KIP-290).

use kt_formats::boxed;
use kt_formats::wire::messages::create_acls_request::AclCreation;
use kt_formats::wire::messages::delete_acls_request::DeleteAclsFilter;
use kt_formats::wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use kt_formats::wire::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse, DescribeAclsRequest,
    DescribeAclsResponse,
};

use super::versions::NewerFeature;
use super::*;

/// Defines one of Kafka's enums, with the codes it has on the wire.
macro_rules! coded_enum {
    ($(#[$doc:meta])* $name:ident { $($variant:ident = $code:literal $text:literal),* $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
        #[repr(i8)]
        pub enum $name { $(#[serde(rename = $text)] $variant = $code),* }

        impl $name {
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// The name in Kafka's enum.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $text),* }
            }

            /// Finds a value by its code. Unknown codes are `Unknown`.
            pub fn from_code(code: i8) -> Self {
                Self::ALL.iter().copied().find(|v| *v as i8 == code).unwrap_or(Self::Unknown)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

coded_enum! {
    /// What an ACL protects. Kafka: `org.apache.kafka.common.resource.ResourceType`.
    AclResourceType {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Topic = 2 "TOPIC",
        Group = 3 "GROUP",
        Cluster = 4 "CLUSTER",
        TransactionalId = 5 "TRANSACTIONAL_ID",
        DelegationToken = 6 "DELEGATION_TOKEN",
        User = 7 "USER",
    }
}

coded_enum! {
    /// How an ACL's resource name selects resources. `Any` and `Match` are only for filters. Kafka: `PatternType`.
    PatternType {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Match = 2 "MATCH",
        Literal = 3 "LITERAL",
        Prefixed = 4 "PREFIXED",
    }
}

coded_enum! {
    /// Kafka: `AclOperation`.
    AclOperation {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        All = 2 "ALL",
        Read = 3 "READ",
        Write = 4 "WRITE",
        Create = 5 "CREATE",
        Delete = 6 "DELETE",
        Alter = 7 "ALTER",
        Describe = 8 "DESCRIBE",
        ClusterAction = 9 "CLUSTER_ACTION",
        DescribeConfigs = 10 "DESCRIBE_CONFIGS",
        AlterConfigs = 11 "ALTER_CONFIGS",
        IdempotentWrite = 12 "IDEMPOTENT_WRITE",
        CreateTokens = 13 "CREATE_TOKENS",
        DescribeTokens = 14 "DESCRIBE_TOKENS",
        TwoPhaseCommit = 15 "TWO_PHASE_COMMIT",
    }
}

coded_enum! {
    /// Kafka: `AclPermissionType`.
    AclPermission {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Deny = 2 "DENY",
        Allow = 3 "ALLOW",
    }
}

/// The resources that an ACL is for. Kafka: `ResourcePattern`, and `ResourcePatternFilter` in a filter.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ResourcePattern {
    pub resource_type: AclResourceType,
    pub name: String,
    pub pattern_type: PatternType,
}

/// Formats like Java's `toString`.
impl std::fmt::Display for ResourcePattern {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            resource_type,
            name,
            pattern_type,
        } = self;
        write!(
            f,
            "ResourcePattern(resourceType={resource_type}, name={name}, patternType={pattern_type})"
        )
    }
}

/// Who may do what. Kafka: `AccessControlEntry`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AccessControlEntry {
    /// `User:alice`
    pub principal: String,
    /// An address, or `*`.
    pub host: String,
    pub operation: AclOperation,
    pub permission: AclPermission,
}

/// Formats like Java's `toString`.
impl std::fmt::Display for AccessControlEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            principal,
            host,
            operation,
            permission,
        } = self;
        write!(
            f,
            "(principal={principal}, host={host}, operation={operation}, permissionType={permission})"
        )
    }
}

/// An ACL. Kafka: `AclBinding`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AclBinding {
    pub pattern: ResourcePattern,
    pub entry: AccessControlEntry,
}

/// Formats like Java's `toString`.
impl std::fmt::Display for AclBinding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "(pattern={}, entry={})", self.pattern, self.entry)
    }
}

/// Selects ACLs. `None` selects all. Kafka: `AclBindingFilter`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclBindingFilter {
    pub pattern: Option<ResourcePattern>,
    pub entry: Option<AccessControlEntry>,
}

impl Admin {
    /// Kafka: `describeAcls`.
    ///
    /// # Errors
    /// `SECURITY_DISABLED` if the cluster has no authorizer.
    #[boxed]
    pub async fn describe_acls(&self, filter: &AclBindingFilter) -> Result<Vec<AclBinding>, AdminError> {
        self.describe_matching_acls(filter_fields(filter)).await
    }

    /// Returns only the deny rules among the ACLs of a resource type. An [`AclBindingFilter`] cannot express that
    /// filter.
    ///
    /// # Errors
    /// As [`Admin::describe_acls`].
    #[doc(hidden)]
    #[boxed]
    pub async fn describe_deny_acls(&self, resource_type: AclResourceType) -> Result<Vec<AclBinding>, AdminError> {
        let filter = filter_fields(&AclBindingFilter::default())
            .with_resource_type_filter(resource_type as i8)
            .with_permission_type(AclPermission::Deny as i8);

        self.describe_matching_acls(filter).await
    }

    /// Sends DescribeAcls. That request has the same fields as a DeleteAcls filter, so this takes the same type.
    async fn describe_matching_acls(&self, filter: DeleteAclsFilter) -> Result<Vec<AclBinding>, AdminError> {
        let make = |_| {
            let fields = filter.clone();
            DescribeAclsRequest::default()
                .with_resource_type_filter(fields.resource_type_filter)
                .with_resource_name_filter(fields.resource_name_filter)
                .with_pattern_type_filter(fields.pattern_type_filter)
                .with_principal_filter(fields.principal_filter)
                .with_host_filter(fields.host_filter)
                .with_operation(fields.operation)
                .with_permission_type(fields.permission_type)
        };
        let judge = |response: &DescribeAclsResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("describeAcls", self.any_or_controller(), make, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut acls = Vec::new();
        for resource in &response.resources {
            let pattern = ResourcePattern {
                resource_type: AclResourceType::from_code(resource.resource_type),
                name: resource.resource_name.to_string(),
                pattern_type: PatternType::from_code(resource.pattern_type),
            };
            acls.extend(resource.acls.iter().map(|acl| AclBinding {
                pattern: pattern.clone(),
                entry: AccessControlEntry {
                    principal: acl.principal.to_string(),
                    host: acl.host.to_string(),
                    operation: AclOperation::from_code(acl.operation),
                    permission: AclPermission::from_code(acl.permission_type),
                },
            }));
        }
        Ok(acls)
    }

    /// Kafka: `createAcls`.
    #[boxed]
    pub async fn create_acls(&self, acls: &[AclBinding]) -> Result<Items<AclBinding, ()>, AdminError> {
        let creation = |AclBinding { pattern, entry }: &AclBinding| {
            AclCreation::default()
                .with_resource_type(pattern.resource_type as i8)
                .with_resource_name(text(&pattern.name))
                .with_resource_pattern_type(pattern.pattern_type as i8)
                .with_principal(text(&entry.principal))
                .with_host(text(&entry.host))
                .with_operation(entry.operation as i8)
                .with_permission_type(entry.permission as i8)
        };
        let make = |_| CreateAclsRequest::default().with_creations(acls.iter().map(creation).collect());
        let judge = |response: &CreateAclsResponse| {
            retry_if_not_controller(response.results.iter().map(|result| result.error_code))
        };
        let response = self.request("createAcls", self.any_or_controller(), make, judge).await;

        // An old broker rejects a newer kind of ACL as invalid, so the user is told which release it needs.
        let all_created = response
            .as_ref()
            .is_ok_and(|response| response.results.iter().all(|result| result.error_code == 0));
        if !all_created {
            self.note_required_releases(acls.iter().filter_map(newer_feature).collect())
                .await;
        }
        let response = response?;

        // The response has one result per ACL, in request order.
        let missing = "The broker reported no creation result for the given ACL.";
        let outcome = |index: usize| match response.results.get(index) {
            Some(result) => ApiError::check(result.error_code, result.error_message.as_deref()),
            None => Err(ApiError::with_text(ErrorCode::UNKNOWN_SERVER_ERROR, missing)),
        };
        Ok(acls
            .iter()
            .enumerate()
            .map(|(index, acl)| (acl.clone(), outcome(index)))
            .collect())
    }

    /// Kafka: `deleteAcls`. Returns one result per filter: the ACLs it matched, each with its own outcome.
    #[boxed]
    pub async fn delete_acls(
        &self,
        filters: &[AclBindingFilter],
    ) -> Result<Vec<Result<Items<AclBinding, ()>, ApiError>>, AdminError> {
        let make = |_| DeleteAclsRequest::default().with_filters(filters.iter().map(filter_fields).collect());
        let judge = |response: &DeleteAclsResponse| {
            retry_if_not_controller(response.filter_results.iter().map(|result| result.error_code))
        };
        let response = self
            .request("deleteAcls", self.any_or_controller(), make, judge)
            .await?;

        let missing = "The broker reported no deletion result for the given filter.";
        let outcome = |index: usize| match response.filter_results.get(index) {
            Some(result) => deleted_acls(result),
            None => Err(ApiError::with_text(ErrorCode::UNKNOWN_SERVER_ERROR, missing)),
        };
        Ok((0..filters.len()).map(outcome).collect())
    }
}

/// The release that this ACL needs, if older brokers would reject it.
fn newer_feature(acl: &AclBinding) -> Option<NewerFeature> {
    match (acl.pattern.resource_type, acl.entry.operation) {
        (_, AclOperation::TwoPhaseCommit) => Some(NewerFeature {
            release: "4.1",
            description: "the operation TwoPhaseCommit",
        }),
        (AclResourceType::User, _) => Some(NewerFeature {
            release: "3.3",
            description: "ACLs on users",
        }),
        _ => None,
    }
}

/// A filter on the wire. DescribeAcls has the same fields.
fn filter_fields(AclBindingFilter { pattern, entry }: &AclBindingFilter) -> DeleteAclsFilter {
    let pattern = pattern.as_ref();
    let entry = entry.as_ref();

    DeleteAclsFilter::default()
        .with_resource_type_filter(pattern.map_or(AclResourceType::Any, |pattern| pattern.resource_type) as i8)
        .with_resource_name_filter(pattern.map(|pattern| text(&pattern.name)))
        .with_pattern_type_filter(pattern.map_or(PatternType::Any, |pattern| pattern.pattern_type) as i8)
        .with_principal_filter(entry.map(|entry| text(&entry.principal)))
        .with_host_filter(entry.map(|entry| text(&entry.host)))
        .with_operation(entry.map_or(AclOperation::Any, |entry| entry.operation) as i8)
        .with_permission_type(entry.map_or(AclPermission::Any, |entry| entry.permission) as i8)
}

/// The ACLs that one filter has matched, each with the outcome of its deletion.
fn deleted_acls(result: &DeleteAclsFilterResult) -> Result<Items<AclBinding, ()>, ApiError> {
    ApiError::check(result.error_code, result.error_message.as_deref())?;
    let item = |acl: &DeleteAclsMatchingAcl| {
        let binding = AclBinding {
            pattern: ResourcePattern {
                resource_type: AclResourceType::from_code(acl.resource_type),
                name: acl.resource_name.to_string(),
                pattern_type: PatternType::from_code(acl.pattern_type),
            },
            entry: AccessControlEntry {
                principal: acl.principal.to_string(),
                host: acl.host.to_string(),
                operation: AclOperation::from_code(acl.operation),
                permission: AclPermission::from_code(acl.permission_type),
            },
        };
        (binding, ApiError::check(acl.error_code, acl.error_message.as_deref()))
    };
    Ok(result.matching_acls.iter().map(item).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_without_fields_selects_all_acls() {
        let fields = filter_fields(&AclBindingFilter::default());
        assert_eq!((fields.resource_type_filter, fields.pattern_type_filter), (1, 1));
        assert_eq!((fields.operation, fields.permission_type), (1, 1));
        assert!(fields.resource_name_filter.is_none() && fields.principal_filter.is_none());
    }

    #[tokio::test]
    async fn acls_cannot_be_described_without_an_authorizer() {
        let Some(admin) = live::admin().await else { return };
        let e = admin.describe_acls(&AclBindingFilter::default()).await.unwrap_err();
        assert_eq!(e.code, ErrorCode::SECURITY_DISABLED);
    }
}
