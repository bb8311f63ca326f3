//! Describes and changes the KRaft metadata quorum and the cluster's feature levels, and unregisters nodes (KIP-595,
//! KIP-836, KIP-853, KIP-584).

use kt_formats::boxed;
use kt_formats::wire::messages::add_raft_voter_request::Listener;
use kt_formats::wire::messages::describe_quorum_request::{PartitionData, TopicData};
use kt_formats::wire::messages::describe_quorum_response::{Listener as WireListener, ReplicaState as WireReplica};
use kt_formats::wire::messages::update_features_request::FeatureUpdateKey;
use kt_formats::wire::messages::{
    AddRaftVoterRequest, AddRaftVoterResponse, ApiVersionsRequest, ApiVersionsResponse, DescribeQuorumRequest,
    DescribeQuorumResponse, RemoveRaftVoterRequest, RemoveRaftVoterResponse, UnregisterBrokerRequest,
    UnregisterBrokerResponse, UnregisterControllerRequest, UnregisterControllerResponse, UpdateFeaturesRequest,
    UpdateFeaturesResponse,
};
use uuid::Uuid;

use super::*;

/// Kafka: `QuorumInfo`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumInfo {
    pub leader_id: i32,
    pub leader_epoch: i32,
    pub high_watermark: i64,
    pub voters: Vec<ReplicaState>,
    pub observers: Vec<ReplicaState>,
    /// The voters and their endpoints. Empty before KIP-853.
    pub nodes: Vec<QuorumNode>,
}

/// Kafka: `QuorumInfo.ReplicaState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaState {
    pub replica_id: i32,
    /// All zeros if unknown.
    pub directory_id: Uuid,
    pub log_end_offset: i64,
    /// Milliseconds since 1970; `None` if it never fetched.
    pub last_fetch_timestamp: Option<i64>,
    /// Milliseconds since 1970; `None` if it never caught up.
    pub last_caught_up_timestamp: Option<i64>,
}

/// Kafka: `QuorumInfo.Node`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumNode {
    pub node_id: i32,
    pub endpoints: Vec<RaftVoterEndpoint>,
}

/// Kafka: `RaftVoterEndpoint`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftVoterEndpoint {
    /// The listener's name.
    pub name: String,
    pub host: String,
    pub port: u16,
}

/// Kafka: `FeatureMetadata`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeatureMetadata {
    /// Feature name and finalized level.
    pub finalized: Vec<(String, i16)>,
    /// `None` if unknown.
    pub finalized_epoch: Option<i64>,
    /// Feature name, and the lowest and highest level this node supports.
    pub supported: Vec<(String, i16, i16)>,
}

/// Kafka: `FeatureUpdate.UpgradeType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum UpgradeType {
    Upgrade = 1,
    SafeDowngrade = 2,
    UnsafeDowngrade = 3,
}

impl Admin {
    /// Kafka: `describeMetadataQuorum`.
    #[boxed]
    pub async fn describe_metadata_quorum(&self) -> Result<QuorumInfo, AdminError> {
        let build_request = |_| {
            let partition = PartitionData::default().with_partition_index(0);
            let topic = TopicData::default()
                .with_topic_name(topic_name("__cluster_metadata"))
                .with_partitions(vec![partition]);
            DescribeQuorumRequest::default().with_topics(vec![topic])
        };
        let judge = |response: &DescribeQuorumResponse| Verdict::of_code(response.error_code);
        let response = self
            .request("describeMetadataQuorum", self.any_or_controller(), build_request, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let partition = response.topics.first().and_then(|topic| topic.partitions.first());
        let missing = || ApiError::kafka("The DescribeQuorum response lacks the metadata partition");
        let partition = partition.ok_or_else(missing)?;
        ApiError::check(partition.error_code, partition.error_message.as_deref())?;

        let endpoint = |listener: &WireListener| RaftVoterEndpoint {
            name: listener.name.to_string(),
            host: listener.host.to_string(),
            port: listener.port,
        };
        let nodes = response.nodes.iter();
        Ok(QuorumInfo {
            leader_id: partition.leader_id.0,
            leader_epoch: partition.leader_epoch,
            high_watermark: partition.high_watermark,
            voters: partition.current_voters.iter().map(replica_state).collect(),
            observers: partition.observers.iter().map(replica_state).collect(),
            nodes: nodes
                .map(|node| QuorumNode {
                    node_id: node.node_id.0,
                    endpoints: node.listeners.iter().map(endpoint).collect(),
                })
                .collect(),
        })
    }

    /// Kafka: `addRaftVoter`.
    #[boxed]
    pub async fn add_raft_voter(
        &self,
        voter_id: i32,
        directory_id: Uuid,
        endpoints: &[RaftVoterEndpoint],
    ) -> Result<(), AdminError> {
        let build_request = |_| {
            let listener = |endpoint: &RaftVoterEndpoint| {
                Listener::default()
                    .with_name(text(&endpoint.name))
                    .with_host(text(&endpoint.host))
                    .with_port(endpoint.port)
            };
            AddRaftVoterRequest::default()
                .with_cluster_id(None)
                .with_timeout_ms(self.timeout_ms())
                .with_voter_id(voter_id)
                .with_voter_directory_id(directory_id)
                .with_listeners(endpoints.iter().map(listener).collect())
        };
        let judge = |response: &AddRaftVoterResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("addRaftVoter", self.any_or_controller(), build_request, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())
    }

    /// Kafka: `removeRaftVoter`.
    #[boxed]
    pub async fn remove_raft_voter(&self, voter_id: i32, directory_id: Uuid) -> Result<(), AdminError> {
        let build_request = |_| {
            RemoveRaftVoterRequest::default()
                .with_cluster_id(None)
                .with_voter_id(voter_id)
                .with_voter_directory_id(directory_id)
        };
        let judge = |response: &RemoveRaftVoterResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("removeRaftVoter", self.any_or_controller(), build_request, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())
    }

    /// Kafka: `describeFeatures`, as reported by the given node, or by any node for `None`.
    #[boxed]
    pub async fn describe_features(&self, node: Option<i32>) -> Result<FeatureMetadata, AdminError> {
        let build_request = |version: i16| {
            let request = ApiVersionsRequest::default();
            // Only version 3 and later have fields for the client's software (KIP-511).
            let name = if version >= 3 { "kt" } else { "" };
            let number = if version >= 3 { env!("CARGO_PKG_VERSION") } else { "" };
            request
                .with_client_software_name(text(name))
                .with_client_software_version(text(number))
        };
        let target = node.map_or(self.any_or_controller(), Target::Node);
        let judge = |response: &ApiVersionsResponse| Verdict::of_code(response.error_code);
        let response = self.request("describeFeatures", target, build_request, judge).await?;
        ApiError::check(response.error_code, None)?;

        let finalized = response.finalized_features.iter();
        let supported = response.supported_features.iter();
        Ok(FeatureMetadata {
            finalized: finalized
                .map(|feature| (feature.name.to_string(), feature.max_version_level))
                .collect(),
            finalized_epoch: Some(response.finalized_features_epoch).filter(|&e| e >= 0),
            supported: supported
                .map(|feature| (feature.name.to_string(), feature.min_version, feature.max_version))
                .collect(),
        })
    }

    /// Kafka: `updateFeatures`. Sets new levels by feature name; level 0 removes the feature. If the broker rejects the
    /// whole request, every feature gets its error.
    #[boxed]
    pub async fn update_features(
        &self,
        updates: &[(String, i16, UpgradeType)],
        validate_only: bool,
    ) -> Result<Items<String, ()>, AdminError> {
        let build_request = |_| {
            let key = |(name, level, upgrade): &(String, i16, UpgradeType)| {
                FeatureUpdateKey::default()
                    .with_feature(text(name))
                    .with_max_version_level(*level)
                    .with_upgrade_type(*upgrade as i8)
            };
            UpdateFeaturesRequest::default()
                .with_timeout_ms(self.timeout_ms())
                .with_feature_updates(updates.iter().map(key).collect())
                .with_validate_only(validate_only)
        };
        let judge = |response: &UpdateFeaturesResponse| retry_if_not_controller([response.error_code]);
        let admin = self.validating_if(validate_only);
        let response = admin
            .request("updateFeatures", Target::Controller, build_request, judge)
            .await?;

        let request_result = ApiError::check(response.error_code, response.error_message.as_deref());
        let outcome = |name: &String| {
            request_result.clone()?;
            // Since version 2 a successful response lists no features.
            match response
                .results
                .iter()
                .find(|result| *result.feature.as_str() == **name)
            {
                Some(result) => ApiError::check(result.error_code, result.error_message.as_deref()),
                None => Ok(()),
            }
        };
        Ok(updates.iter().map(|(name, ..)| (name.clone(), outcome(name))).collect())
    }

    /// Kafka: `unregisterBroker`.
    #[boxed]
    pub async fn unregister_broker(&self, broker_id: i32) -> Result<(), AdminError> {
        let build_request = |_| UnregisterBrokerRequest::default().with_broker_id(BrokerId(broker_id));
        let judge = |response: &UnregisterBrokerResponse| judge_unregistration(response.error_code);
        let response = self
            .request("unregisterBroker", self.any_or_controller(), build_request, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())
            .map_err(|e| not_unregistered(e, "broker", broker_id))
    }

    /// Kafka: `unregisterController`.
    #[boxed]
    pub async fn unregister_controller(&self, controller_id: i32) -> Result<(), AdminError> {
        let build_request = |_| UnregisterControllerRequest::default().with_controller_id(controller_id);
        let judge = |response: &UnregisterControllerResponse| judge_unregistration(response.error_code);
        let response = self
            .request("unregisterController", self.any_or_controller(), build_request, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())
            .map_err(|e| not_unregistered(e, "controller", controller_id))
    }
}

/// Retries an unregistration that has timed out, or has reached a node that is not the controller.
fn judge_unregistration(code: i16) -> Verdict {
    match ErrorCode::from(code) {
        code @ ErrorCode::REQUEST_TIMED_OUT => Verdict::Retry(code.into()),
        _ => retry_if_not_controller([code]),
    }
}

/// Attaches the line that Kafka's client logs for a failed unregistration.
fn not_unregistered(e: ApiError, role: &str, id: i32) -> ApiError {
    let text = format!("Unregister {role} request for {role} ID {id} failed: {}", e.text());
    e.logged_by("org.apache.kafka.clients.admin.KafkaAdminClient", text)
}

fn replica_state(replica: &WireReplica) -> ReplicaState {
    ReplicaState {
        replica_id: replica.replica_id.0,
        directory_id: replica.replica_directory_id,
        log_end_offset: replica.log_end_offset,
        last_fetch_timestamp: Some(replica.last_fetch_timestamp).filter(|&ms| ms >= 0),
        last_caught_up_timestamp: Some(replica.last_caught_up_timestamp).filter(|&ms| ms >= 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn quorum_and_features_are_described() {
        let Some(admin) = live::admin().await else { return };
        let quorum = admin.describe_metadata_quorum().await.unwrap();
        assert!(quorum.voters.iter().any(|v| v.replica_id == quorum.leader_id));
        let features = admin.describe_features(None).await.unwrap();
        assert!(
            features
                .finalized
                .iter()
                .any(|(name, level)| name == "metadata.version" && *level > 0)
        );
        let updates = [("no.such.feature".to_string(), 1, UpgradeType::Upgrade)];
        let items = admin.update_features(&updates, true).await.unwrap();
        assert!(items[0].1.is_err());
        assert_eq!(
            admin.unregister_broker(4711).await.unwrap_err().code,
            ErrorCode::BROKER_ID_NOT_REGISTERED
        );
    }
}
