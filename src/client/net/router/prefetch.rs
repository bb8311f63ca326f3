//! Sends what a command will need next together with its first Metadata request, which saves round trips.
//!
//! The errors of the further requests are ignored. Whoever needs their responses then asks as usual, and reports the error.

use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::messages::describe_configs_request::DescribeConfigsResource;
use kt_formats::wire::messages::{
    DescribeConfigsRequest, DescribeConfigsResponse, FindCoordinatorRequest, FindCoordinatorResponse,
    InitProducerIdRequest, MetadataRequest, MetadataResponse,
};
use kt_formats::wire::protocol::Request;

use super::nodes::Nodes;
use crate::admin::ResourceType;
use crate::error::ApiError;
use crate::net::conn::Conn;
use crate::net::metadata::Prefetch;
use crate::net::readings::FirstResponses;
use crate::net::view::View;

/// How long a further request may keep the command from learning that the cluster responds.
const FURTHER_TIMEOUT: Duration = Duration::from_secs(2);
/// The first version of FindCoordinator with several keys.
const FIRST_WITH_SEVERAL_KEYS: i16 = 4;

/// The result of a metadata request.
pub(super) struct Refreshed {
    pub view: View,
    /// Set if the request was that of a [`Prefetch`].
    pub prefetched: Option<Prefetched>,
}

pub(super) struct Prefetched {
    metadata: MetadataResponse,
    configs: Option<DescribeConfigsResponse>,
    coordinators: Option<FindCoordinatorResponse>,
}

/// The request for the id of an idempotent producer without transactions.
pub(crate) fn producer_id_request() -> InitProducerIdRequest {
    InitProducerIdRequest::default()
        .with_transactional_id(None)
        .with_transaction_timeout_ms(i32::MAX)
}

impl Nodes {
    /// Requests the list of nodes, and with it what `prefetch` names. Controllers serve no topics, so a client of the
    /// controllers prefetches nothing.
    pub(super) async fn fetch_view(&self, conn: &Conn, prefetch: Option<&Prefetch>) -> Result<Refreshed, ApiError> {
        let timeout = self.config.request_timeout;
        let prefetch = if self.config.to_controllers { None } else { prefetch };
        let Some(prefetch) = prefetch else {
            let view = View::fetch(conn, self.config.to_controllers, timeout.into()).await?;
            return Ok(Refreshed { view, prefetched: None });
        };

        let version = conn.version_of::<MetadataRequest>()?;
        let request = prefetch.request(version);
        let (metadata, (), configs, coordinators) = tokio::join!(
            biased;
            conn.call(&request, version, timeout),
            self.prefetch_producer_id(conn, prefetch),
            self.prefetch_configs(conn, prefetch),
            self.prefetch_coordinators(conn, prefetch)
        );
        let metadata = metadata?;

        Ok(Refreshed {
            view: View::of(&metadata),
            prefetched: Some(Prefetched {
                metadata,
                configs,
                coordinators,
            }),
        })
    }

    /// Call this only once the responses are known to come from the right cluster.
    pub(super) fn keep(&self, prefetch: &Prefetch, prefetched: Prefetched) {
        let Prefetched {
            metadata,
            configs,
            coordinators,
        } = prefetched;
        let cache = &self.cluster.cache;

        if let Some(coordinators) = &coordinators {
            cache.update_coordinators(coordinators);
        }
        if matches!(prefetch, Prefetch::Named(_)) {
            cache.update(&metadata);
            return self.cluster.readings.set_first(FirstResponses { metadata, configs });
        }

        cache.set_prefetched(prefetch.clone(), metadata);
        if let Some(configs) = configs {
            cache.set_prefetched_configs(configs);
        }
    }

    async fn prefetch_producer_id(&self, conn: &Conn, prefetch: &Prefetch) {
        let (Prefetch::Producer { is_idempotent, .. } | Prefetch::ProducerOfKeys { is_idempotent, .. }) = prefetch
        else {
            return;
        };

        if *is_idempotent && let Ok(version) = conn.version_of::<InitProducerIdRequest>() {
            let request = producer_id_request();
            let response = conn.call(&request, version, self.config.request_timeout).await;

            *self.cluster.prefetched_producer_id.lock() = response.ok();
        }
    }

    async fn prefetch_configs(&self, conn: &Conn, prefetch: &Prefetch) -> Option<DescribeConfigsResponse> {
        let resource = |topic: &Arc<str>| {
            DescribeConfigsResource::default()
                .with_resource_type(ResourceType::Topic as i8)
                .with_resource_name(topic.to_string().into())
                .with_configuration_keys(None)
        };

        let request = match prefetch {
            Prefetch::ProducerOfKeys { topic, .. } => {
                DescribeConfigsRequest::default().with_resources(vec![resource(topic)])
            }
            Prefetch::Named(named) if named.has_configs => DescribeConfigsRequest::default()
                .with_resources(named.topic_names().map(resource).collect())
                .with_include_synonyms(true),
            _ => return None,
        };
        if request.resources.is_empty() {
            return None;
        }

        self.send_further(conn, &request).await
    }

    async fn prefetch_coordinators(&self, conn: &Conn, prefetch: &Prefetch) -> Option<FindCoordinatorResponse> {
        let Prefetch::Named(named) = prefetch else {
            return None;
        };
        if named.groups.is_empty() || conn.version_of::<FindCoordinatorRequest>().ok()? < FIRST_WITH_SEVERAL_KEYS {
            return None;
        }

        let keys = named.groups.iter().map(|group| group.clone().into());
        let request = FindCoordinatorRequest::default().with_coordinator_keys(keys.collect());

        self.send_further(conn, &request).await
    }

    async fn send_further<R: Request>(&self, conn: &Conn, request: &R) -> Option<R::Response> {
        let version = conn.version_of::<R>().ok()?;
        let timeout = self.config.request_timeout.min(FURTHER_TIMEOUT + conn.round_trip());

        conn.call(request, version, timeout).await.ok()
    }
}
