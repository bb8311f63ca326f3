//! A minimal broker for the client's tests, with real sockets and scripted responses.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::api_versions_response::ApiVersion;
use kt_formats::wire::messages::metadata_response::MetadataResponseBroker;
use kt_formats::wire::messages::{ApiVersionsResponse, BrokerId, MetadataResponse};
use kt_formats::wire::protocol::{Encodable, StrBytes};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::net::conn::Stream;
use kt_formats::wire::frame;

/// A script's reaction to a request.
pub(crate) enum Reply {
    Bytes(BytesMut),
    /// Never responds.
    Silence,
    /// Closes the connection.
    HangUp,
}

/// The request a script sees.
pub(crate) struct ScriptedRequest {
    pub key: ApiKey,
    pub version: i16,
    pub body: Bytes,
    pub correlation_id: i32,
}

impl ScriptedRequest {
    pub(crate) fn answer(&self, response: &impl Encodable) -> Reply {
        let header = self.key.response_header_version(self.version);
        Reply::Bytes(frame::encode_response(response, self.version, header, self.correlation_id).unwrap())
    }
}

pub(crate) type Script = Arc<dyn Fn(&ScriptedRequest) -> Reply + Send + Sync>;

/// Serves `script` on a free port until the test's runtime ends. Returns the port.
pub(crate) async fn serve(tls: Option<Arc<rustls::ServerConfig>>, script: Script) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((tcp, _)) = listener.accept().await {
            let (tls, script) = (tls.clone(), script.clone());
            tokio::spawn(async move {
                let stream: Box<dyn Stream> = match tls {
                    None => Box::new(tcp),
                    Some(tls) => match tokio_rustls::TlsAcceptor::from(tls).accept(tcp).await {
                        Ok(stream) => Box::new(stream),
                        Err(_) => return,
                    },
                };
                handle_requests(stream, script).await;
            });
        }
    });
    port
}

async fn handle_requests(mut stream: impl AsyncRead + AsyncWrite + Unpin, script: Script) {
    while let Ok(Some(mut body)) = frame::read_frame(&mut stream, 1 << 20).await {
        let Ok((key, header)) = frame::decode_request_header(&mut body) else {
            return;
        };
        let request = ScriptedRequest {
            key,
            version: header.request_api_version,
            body,
            correlation_id: header.correlation_id,
        };
        match script(&request) {
            Reply::Bytes(out) => stream.write_all(&out).await.unwrap(),
            Reply::Silence => {}
            Reply::HangUp => return,
        }
    }
}

/// Answers ApiVersions with all APIs of this build, and Metadata with one broker at `host:port`. Returns `None` for
/// any other request, which the script then answers itself.
pub(crate) fn one_broker(request: &ScriptedRequest, host: &str, port: u16) -> Option<Reply> {
    match request.key {
        ApiKey::ApiVersions => Some(request.answer(&versions())),
        ApiKey::Metadata => {
            let broker = MetadataResponseBroker::default()
                .with_node_id(BrokerId(1))
                .with_host(StrBytes::from_string(host.to_string()))
                .with_port(i32::from(port));
            Some(
                request.answer(
                    &MetadataResponse::default()
                        .with_brokers(vec![broker])
                        .with_controller_id(BrokerId(1)),
                ),
            )
        }
        _ => None,
    }
}

/// An ApiVersions response that offers every API and version of this build.
pub(crate) fn versions() -> ApiVersionsResponse {
    let keys = (0..100).filter_map(|key| ApiKey::try_from(key).ok()).map(|key| {
        let range = key.versions();
        ApiVersion::default()
            .with_api_key(key as i16)
            .with_min_version(range.min)
            .with_max_version(range.max)
    });
    ApiVersionsResponse::default().with_api_keys(keys.collect())
}
