//! Puts the proxy's ports in the place of brokers' addresses, and offers only the versions in which it can do that.

use std::sync::Arc;

use bytes::Bytes;
use kt_client::config::Address;
use kt_formats::wire::{ErrorCode, frame};
use kt_messages::api::api_versions_response::ApiVersion;
use kt_messages::api::produce_response::NodeEndpoint;
use kt_messages::api::{
    ApiVersionsResponse, DescribeClusterResponse, FetchResponse, FindCoordinatorResponse, MetadataResponse,
    ProduceResponse, ShareAcknowledgeResponse, ShareFetchResponse,
};
use kt_messages::{ApiKey, Decodable, Encodable, StrBytes};

use crate::frames::Call;
use crate::{Fault, Proxy, Result};

pub struct Rewriter<'a> {
    pub proxy: &'a Arc<Proxy>,
    pub host: &'a StrBytes,
    pub call: &'a Call,
    /// That in which the broker has answered.
    pub version: i16,
    pub fault: Option<Fault>,
}

impl Rewriter<'_> {
    pub fn rewrite(&self, frame: Bytes) -> Result<Bytes> {
        let body = self.call.body_of(&frame)?;
        let rewritten = match (self.call.api, self.version) {
            // With an error, it is in version 0.
            (ApiKey::ApiVersions, _) if body.starts_with(&[0, 0]) => Some(self.api_versions(self.decode(body)?)?),
            (ApiKey::Metadata, _) => Some(self.metadata(self.decode(body)?)?),
            (ApiKey::FindCoordinator, _) => Some(self.coordinators(self.decode(body)?)?),
            (ApiKey::DescribeCluster, _) => Some(self.cluster(self.decode(body)?)?),
            (ApiKey::Produce, 10..) => {
                self.new_leaders(body, |answer: &mut ProduceResponse| &mut answer.node_endpoints)?
            }
            (ApiKey::Fetch, 16..) => self.new_leaders(body, |answer: &mut FetchResponse| &mut answer.node_endpoints)?,
            (ApiKey::ShareFetch, _) => {
                self.new_leaders(body, |answer: &mut ShareFetchResponse| &mut answer.node_endpoints)?
            }
            (ApiKey::ShareAcknowledge, _) => {
                self.new_leaders(body, |answer: &mut ShareAcknowledgeResponse| &mut answer.node_endpoints)?
            }
            _ => None,
        };
        Ok(rewritten.unwrap_or(frame))
    }

    fn decode<T: Decodable>(&self, mut body: Bytes) -> Result<T> {
        Ok(frame::decode(&mut body, self.version, "response")?)
    }

    fn redirect(&self, id: impl Into<i32>, host: &mut StrBytes, port: &mut i32) -> Result {
        // Beside an error, they name no broker.
        if let Ok(own @ 1..) = u16::try_from(*port) {
            let address = Address {
                host: host.to_string(),
                port: own,
            };
            (*host, *port) = (self.host.clone(), self.proxy.port_of(id.into(), address)?.into());
        }
        Ok(())
    }

    fn api_versions(&self, mut answer: ApiVersionsResponse) -> Result<Bytes> {
        answer.api_keys.retain_mut(|offered| {
            let newest = ApiKey::try_from(offered.api_key).map_or(-1, |api| api.versions().max);
            offered.max_version = offered.max_version.min(newest);
            offered.min_version <= offered.max_version
        });
        self.call.answer(&answer)
    }

    fn metadata(&self, mut answer: MetadataResponse) -> Result<Bytes> {
        for broker in &mut answer.brokers {
            self.redirect(broker.node_id, &mut broker.host, &mut broker.port)?;
        }
        if let Some(Fault::Fail(code)) = self.fault {
            for topic in &mut answer.topics {
                (topic.error_code, topic.partitions) = (code.code(), Vec::new());
            }
        }
        self.call.answer(&answer)
    }

    fn coordinators(&self, mut answer: FindCoordinatorResponse) -> Result<Bytes> {
        self.redirect(answer.node_id, &mut answer.host, &mut answer.port)?;
        for broker in &mut answer.coordinators {
            self.redirect(broker.node_id, &mut broker.host, &mut broker.port)?;
        }
        self.call.answer(&answer)
    }

    fn cluster(&self, mut answer: DescribeClusterResponse) -> Result<Bytes> {
        for broker in &mut answer.brokers {
            self.redirect(broker.broker_id, &mut broker.host, &mut broker.port)?;
        }
        self.call.answer(&answer)
    }

    /// These answers name brokers only after a change of leader (KIP-951). Otherwise, their records are not copied again.
    fn new_leaders<T: Decodable + Encodable>(
        &self,
        body: Bytes,
        brokers: fn(&mut T) -> &mut Vec<NodeEndpoint>,
    ) -> Result<Option<Bytes>> {
        let mut answer = self.decode(body)?;
        if brokers(&mut answer).is_empty() {
            return Ok(None);
        }
        for broker in brokers(&mut answer) {
            self.redirect(broker.node_id, &mut broker.host, &mut broker.port)?;
        }
        self.call.answer(&answer).map(Some)
    }
}

/// The answer to a client that is newer than kt (KIP-511).
pub fn ask_for_older_version(call: &Call) -> Result<Bytes> {
    let known = ApiVersion::default()
        .with_api_key(call.api as i16)
        .with_max_version(call.api.versions().max);
    let answer = ApiVersionsResponse::default().with_error_code(ErrorCode::UNSUPPORTED_VERSION.code());
    Call {
        version: 0,
        ..call.clone()
    }
    .answer(&answer.with_api_keys(vec![known]))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A release of Kafka that adds such a field needs a line in `rewrite`.
    #[test]
    fn no_other_answer_names_a_broker() {
        let has_port = |api: &ApiKey| format!("{:?}", api.schemas()[1]).contains("name: \"port\"");
        let found = (0..1000)
            .flat_map(ApiKey::try_from)
            .filter(has_port)
            .map(|api| format!("{api:?}"));
        let rewritten = "Produce Fetch Metadata FindCoordinator DescribeCluster ShareFetch ShareAcknowledge";
        let of_controllers = "Vote BeginQuorumEpoch EndQuorumEpoch DescribeQuorum FetchSnapshot UpdateRaftVoter";
        let of_applications = "StreamsGroupHeartbeat StreamsGroupDescribe";
        let known = [rewritten, of_controllers, of_applications]
            .into_iter()
            .flat_map(|list| list.split(' '));
        assert_eq!(
            std::collections::BTreeSet::from_iter(found),
            known.map(str::to_owned).collect()
        );
    }
}
