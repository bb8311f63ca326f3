//! Describes the cluster: its nodes, its controller, and the API versions that they support (KIP-700, KIP-919,
//! KIP-1073).

use kt_formats::boxed;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::{DescribeClusterRequest, MetadataRequest};
use kt_formats::wire::protocol::VersionRange;

use super::*;

/// Kafka: `DescribeClusterResult`.
#[derive(Clone, Debug)]
pub struct ClusterDescription {
    pub cluster_id: Option<String>,
    pub controller: Option<NodeInfo>,
    /// Sorted by id.
    pub nodes: Vec<NodeInfo>,
    /// Bit set of `AclOperation`s; `i32::MIN` if not requested.
    pub authorized_operations: i32,
}

/// Kafka: `DescribeClusterOptions`.
#[derive(Clone, Copy, Debug, Default)]
pub struct DescribeClusterOptions {
    pub include_authorized_operations: bool,
    /// Include brokers that are registered but not serving (KIP-1073).
    pub include_fenced_brokers: bool,
}

impl Admin {
    /// Kafka: `describeCluster`.
    ///
    /// # Errors
    /// `UNSUPPORTED_VERSION` if the broker is too old to list fenced brokers.
    #[boxed]
    pub async fn describe_cluster(&self, options: DescribeClusterOptions) -> Result<ClusterDescription, AdminError> {
        let spec = self.spec("listNodes", self.any_or_controller());

        // Endpoint type 1 lists the brokers, and 2 lists the controllers.
        let endpoint_type: i8 = if self.uses_controllers() { 2 } else { 1 };
        let make = |_| {
            DescribeClusterRequest::default()
                .with_include_cluster_authorized_operations(options.include_authorized_operations)
                .with_endpoint_type(endpoint_type)
                .with_include_fenced_brokers(options.include_fenced_brokers)
        };
        let response = match self
            .router
            .call(spec, make, |response| Verdict::of_code(response.error_code))
            .await
        {
            Ok(response) => response,
            // `tolerates` is true if the broker is too old for DescribeCluster. Metadata can replace that request, but
            // it lists neither fenced brokers nor controllers.
            Err(e) if !options.include_fenced_brokers && !self.uses_controllers() && self.tolerates(&e) => {
                return self.describe_cluster_by_metadata(options).await;
            }
            Err(e) => return Err(e),
        };
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut nodes: Vec<NodeInfo> = response.brokers.iter().map(NodeInfo::from_describe_cluster).collect();
        nodes.sort_by_key(|node| node.id);
        Ok(ClusterDescription {
            cluster_id: Some(response.cluster_id.to_string()),
            controller: nodes.iter().find(|node| node.id == response.controller_id.0).cloned(),
            nodes,
            authorized_operations: response.cluster_authorized_operations,
        })
    }

    /// Falls back to Metadata, for brokers without DescribeCluster.
    async fn describe_cluster_by_metadata(
        &self,
        options: DescribeClusterOptions,
    ) -> Result<ClusterDescription, AdminError> {
        let make = |version| {
            // Only versions 8 to 10 of Metadata have the cluster's authorized operations.
            let operations = options.include_authorized_operations && (8..=10).contains(&version);
            MetadataRequest::default()
                .with_topics(Some(Vec::new()))
                .with_include_cluster_authorized_operations(operations)
        };
        let response = self.request("listNodes", Target::Any, make, |_| Verdict::Done).await?;

        let mut nodes: Vec<NodeInfo> = response.brokers.iter().map(NodeInfo::from_metadata).collect();
        nodes.sort_by_key(|node| node.id);
        Ok(ClusterDescription {
            cluster_id: response.cluster_id.map(|id| id.to_string()),
            controller: nodes.iter().find(|node| node.id == response.controller_id.0).cloned(),
            nodes,
            authorized_operations: response.cluster_authorized_operations,
        })
    }

    /// Returns the API versions that each node supports. API keys are plain numbers, as a node may support
    /// APIs that this build does not know.
    ///
    /// # Errors
    /// The nodes cannot be listed. An unreachable node is a failed item.
    #[boxed]
    pub async fn api_versions(&self) -> Result<Items<NodeInfo, Vec<(i16, VersionRange)>>, AdminError> {
        let spec = self.spec("apiVersions", Target::Any);
        let nodes: Vec<NodeInfo> = self.view(&spec).await?.nodes.values().cloned().collect();
        let versions_of = |node: NodeInfo| async move {
            let spec = CallSpec {
                target: Target::Node(node.id),
                ..spec
            };
            let versions = self.router.connection_to(&spec).await.map(|conn| {
                let mut versions: Vec<_> = conn.versions().iter().map(|(&key, &range)| (key, range)).collect();
                versions.sort_by_key(|(key, _)| *key);
                versions
            });
            (node, versions)
        };
        Ok(join_all(nodes.into_iter().map(versions_of)).await)
    }

    /// Whether an arbitrary broker of the cluster supports an API.
    ///
    /// # Errors
    /// No broker can be reached.
    #[boxed]
    pub async fn supports(&self, key: ApiKey) -> Result<bool, AdminError> {
        let conn = self.any_connection().await?;
        Ok(conn.versions().contains_key(&(key as i16)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_cluster_and_its_api_versions_are_described() {
        let Some(admin) = live::admin().await else { return };
        let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await.unwrap();
        assert!(cluster.cluster_id.is_some() && !cluster.nodes.is_empty());
        let versions = admin.api_versions().await.unwrap();
        assert_eq!(versions.len(), cluster.nodes.len());
        assert!(versions.iter().all(|(_, v)| {
            v.as_ref()
                .is_ok_and(|v| v.iter().any(|(key, _)| *key == ApiKey::ApiVersions as i16))
        }));
    }
}
