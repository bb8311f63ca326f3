//! Forwards requests that only the active controller can answer, with the client's own identity (Kafka:
//! `ForwardingManager`, `EnvelopeUtils`; KIP-590).

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use kt_formats::internal_topic::keyed::read_value;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::frame::{FrameError, decode_response, encode};
use kt_formats::wire::messages::{DefaultPrincipalData, EnvelopeRequest, RequestHeader};
use kt_formats::wire::protocol::{Request, StrBytes};
use tokio::time::Instant;

use crate::api::Dispatch;
use crate::api::request::RequestContext;
use crate::net::response::Response;
use kt_formats::Backoff;
use kt_formats::wire::ErrorCode;

/// How long to look for an active controller before the client has to try again.
const TIMEOUT: Duration = Duration::from_secs(30);

const RETRY: Duration = Duration::from_millis(50);

/// The requests to forward as they are. Handlers forward parts of others with [`forward_request`].
pub(crate) fn is_for_controller(key: ApiKey) -> bool {
    use ApiKey as K;
    matches!(
        key,
        K::CreateTopics
            | K::DeleteTopics
            | K::CreatePartitions
            | K::CreateAcls
            | K::DeleteAcls
            | K::AlterClientQuotas
            | K::AlterUserScramCredentials
            | K::CreateDelegationToken
            | K::RenewDelegationToken
            | K::ExpireDelegationToken
            | K::AlterPartitionReassignments
            | K::ListPartitionReassignments
            | K::ElectLeaders
            | K::UpdateFeatures
            | K::UnregisterBroker
            | K::UnregisterController
            | K::AllocateProducerIds
            | K::DescribeQuorum
            | K::AddRaftVoter
            | K::RemoveRaftVoter
    )
}

/// Whether an envelope may contain such a request (Kafka: `ApiKeys.forwardable`).
pub(crate) fn is_forwardable(key: ApiKey) -> bool {
    is_for_controller(key) || matches!(key, ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs)
}

/// Whether only another node, the active controller, can do what the client asks.
pub(crate) fn must_forward(cx: &RequestContext) -> bool {
    !cx.connection.is_controller && !cx.is_refused() && !cx.node.quorum().is_ready()
}

/// Sends a part of a client's request to the active controller. Without a response, the client must try again.
pub(crate) async fn forward_request<R: Request>(cx: &RequestContext, request: &R) -> Option<R::Response> {
    let mut body = BytesMut::new();
    encode(request, &mut body, cx.api_version, "request").ok()?;
    let Ok(Dispatch::Response(response)) = forward(cx, body.freeze()).await else {
        return None;
    };
    decode_response::<R>(response.into_bytes().ok()?.slice(4..), cx.api_version).ok()
}

/// Sends a client's request to the active controller and returns its response.
pub(crate) async fn forward(cx: &RequestContext, body: Bytes) -> Result<Dispatch, FrameError> {
    let header = RequestHeader::default()
        .with_request_api_key(cx.api_key as i16)
        .with_request_api_version(cx.api_version)
        .with_correlation_id(cx.correlation_id)
        .with_client_id(cx.client_id.clone());
    let mut data = BytesMut::new();
    let header_version = cx.api_key.request_header_version(cx.api_version);
    encode(&header, &mut data, header_version, "request header")?;
    data.put_slice(&body);
    let principal = principal_to_bytes(cx.principal(), cx.connection.token_authenticated)?;
    let envelope = EnvelopeRequest::default()
        .with_request_data(data.freeze())
        .with_request_principal(Some(principal))
        .with_client_host_address(address_to_bytes(cx.connection.peer.ip()));
    let deadline = Instant::now() + TIMEOUT;
    let mut backoff = Backoff::up_to(RETRY);
    loop {
        match cx.node.call_controller(&envelope).await {
            Ok(response) if response.error_code == 0 => {
                let data = response.response_data.unwrap_or_default();
                let mut frame = BytesMut::with_capacity(data.len() + 4);
                frame.put_u32(u32::try_from(data.len()).unwrap_or(u32::MAX));
                frame.put_slice(&data);
                return Ok(Dispatch::Response(Response::from(frame.freeze())));
            }
            Ok(response) if response.error_code == ErrorCode::UNSUPPORTED_VERSION.code() => {
                return Ok(Dispatch::Unsupported);
            }
            Ok(response) => cx.node.debug(|| {
                format!(
                    "{:?} was not forwarded: {}",
                    cx.api_key,
                    ErrorCode::from(response.error_code).message()
                )
            }),
            Err(e) => cx
                .node
                .debug(|| format!("{:?} was not forwarded: {}", cx.api_key, e.text())),
        }
        if Instant::now() >= deadline {
            // Without a response, the client tries again elsewhere.
            cx.close_connection();
            return Ok(Dispatch::NoResponse);
        }
        backoff.pause().await;
    }
}

/// Encodes a principal as Kafka's `DefaultKafkaPrincipalBuilder` does.
fn principal_to_bytes(principal: &str, token_authenticated: bool) -> Result<Bytes, FrameError> {
    let (kind, name) = principal.split_once(':').unwrap_or(("User", principal));
    let principal = DefaultPrincipalData::default()
        .with_type(StrBytes::copy_from(kind))
        .with_name(StrBytes::copy_from(name))
        .with_token_authenticated(token_authenticated);
    let mut out = BytesMut::new();
    out.put_i16(0);
    encode(&principal, &mut out, 0, "principal")?;
    Ok(out.freeze())
}

/// Decodes a principal, `TYPE:NAME`, and whether the client used a delegation token.
pub(crate) fn principal_from_bytes(bytes: &[u8]) -> Option<(String, bool)> {
    let principal: DefaultPrincipalData = read_value(bytes).ok()?;
    let name = format!("{}:{}", principal._type, principal.name);
    Some((name, principal.token_authenticated))
}

fn address_to_bytes(address: IpAddr) -> Bytes {
    match address {
        IpAddr::V4(v4) => Bytes::copy_from_slice(&v4.octets()),
        IpAddr::V6(v6) => Bytes::copy_from_slice(&v6.octets()),
    }
}

/// Decodes a client's address. Its port is unknown.
pub(crate) fn address_from_bytes(bytes: &[u8]) -> Option<SocketAddr> {
    let ip = match bytes.len() {
        4 => IpAddr::from(<[u8; 4]>::try_from(bytes).ok()?),
        16 => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
        _ => return None,
    };
    Some(SocketAddr::new(ip, 0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::call_locally;
    use crate::cluster::Cluster;
    use kt_formats::wire::frame::encode_request;
    use kt_formats::wire::messages::DescribeQuorumRequest;
    use kt_formats::wire::protocol::Request;

    fn envelope<R: Request>(request: &R) -> EnvelopeRequest {
        let frame = encode_request(request, R::VERSIONS.max, 0, None).unwrap().freeze();
        EnvelopeRequest::default()
            .with_request_data(frame.slice(4..))
            .with_request_principal(Some(principal_to_bytes("User:alice", false).unwrap()))
            .with_client_host_address(Bytes::from_static(&[127, 0, 0, 1]))
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_envelope_cannot_contain_another() {
        let cluster = Cluster::builder().start().await.unwrap();
        let inner = envelope(&DescribeQuorumRequest::default());
        for (request, error) in [
            (&inner, ErrorCode::NONE),
            (&envelope(&inner), ErrorCode::INVALID_REQUEST),
        ] {
            let response = call_locally(&cluster.node(), request).await.unwrap();
            assert_eq!(ErrorCode::from(response.error_code), error);
        }
        cluster.stop().await;
    }

    #[test]
    fn principals_survive_the_way_to_the_controller() {
        for (principal, token_authenticated) in [("User:alice", true), ("Group:a:b", false), ("User:", false)] {
            let bytes = principal_to_bytes(principal, token_authenticated).unwrap();
            assert_eq!(
                principal_from_bytes(&bytes),
                Some((principal.to_owned(), token_authenticated))
            );
            for cut in 0..bytes.len() {
                assert_eq!(principal_from_bytes(&bytes[..cut]), None);
            }
        }
    }
}
