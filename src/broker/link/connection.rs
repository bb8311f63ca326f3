//! A connection to another node. It carries one request at a time.

use std::collections::HashMap;
use std::io;
use std::time::Instant;

use bytes::Bytes;
use kt_formats::wire::frame::{AnyRequest, MAX_RESPONSE_BYTES, correlation_id, decode_response, read_frame};
use kt_formats::wire::login::SendRequest;
use kt_formats::wire::messages::{ApiVersionsRequest, ApiVersionsResponse};
use kt_formats::wire::protocol::{Request, StrBytes};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::security::Security;
use super::{LinkError, Peer};
use crate::config::{BrokerConfig, SecurityProtocol, key};

/// Any byte stream: TCP, or TLS on top of it.
pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A version of ApiVersions that all releases with KRaft know.
const API_VERSIONS: i16 = 3;

/// Large enough to read an ordinary response with one system call.
const READ_BUFFER_BYTES: usize = 64 * 1024;

/// Opens connections.
#[derive(Debug, Default)]
pub struct Dialer {
    client_id: String,
    /// The settings of each listener, or why it cannot be used.
    security: HashMap<String, Result<Security, String>>,
}

impl Dialer {
    /// `client_id` names this node in requests.
    pub fn new(client_id: impl Into<String>) -> Self {
        Self {
            client_id: client_id.into(),
            security: HashMap::new(),
        }
    }

    /// Takes the settings for TLS and SASL of the listeners that nodes use among themselves. Invalid ones matter only
    /// once there is another node.
    pub fn with_security(mut self, config: &BrokerConfig) -> Self {
        let brokers = config.inter_broker_listener().to_uppercase();
        let listeners = [
            (Some(brokers), key!("sasl.mechanism.inter.broker.protocol")),
            (config.controller_listener(), key!("sasl.mechanism.controller.protocol")),
        ];
        for (listener, mechanism) in listeners {
            let Some(listener) = listener else { continue };
            let mechanism = config.str(mechanism).unwrap_or_default();
            let security = Security::new(config, &listener, mechanism).map_err(|e| e.to_string());
            self.security.insert(listener, security);
        }
        self
    }

    async fn open(&self, to: &Peer) -> Result<Connection, LinkError> {
        let stream = TcpStream::connect((to.host.as_str(), to.port)).await?;
        stream.set_nodelay(true)?;
        if to.protocol == SecurityProtocol::Plaintext {
            return Ok(self.connection(Box::new(stream)));
        }
        let missing = format!("there are no settings for listener {}", to.listener);
        let security = self.security.get(&to.listener).map_or(Err(&missing), Result::as_ref);
        let security = security.map_err(|why| io::Error::new(io::ErrorKind::InvalidInput, why.clone()))?;
        let mut connection = self.connection(security.secure(stream, &to.host).await?);
        connection.expires = security.log_in(&mut connection).await?;
        Ok(connection)
    }

    fn connection(&self, stream: Box<dyn Stream>) -> Connection {
        Connection {
            stream: BufReader::with_capacity(READ_BUFFER_BYTES, stream),
            client_id: self.client_id.clone(),
            correlation_id: 0,
            versions: HashMap::new(),
            expires: None,
        }
    }

    /// Connects, and asks the other node which versions it supports.
    pub(super) async fn dial(&self, to: &Peer) -> Result<Connection, LinkError> {
        let mut connection = self.open(to).await?;
        let request = ApiVersionsRequest::default()
            .with_client_software_name(StrBytes::from_static_str("kt"))
            .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")));
        let answer: ApiVersionsResponse = connection.send_request(&request, API_VERSIONS).await?;
        connection.versions = answer
            .api_keys
            .iter()
            .map(|api| (api.api_key, (api.min_version, api.max_version)))
            .collect();
        Ok(connection)
    }
}

pub(super) struct Connection {
    stream: BufReader<Box<dyn Stream>>,
    client_id: String,
    correlation_id: i32,
    /// What the other node supports, by API key.
    versions: HashMap<i16, (i16, i16)>,
    /// When this node would have to log in again.
    expires: Option<Instant>,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection").finish_non_exhaustive()
    }
}

impl SendRequest for Connection {
    type Error = LinkError;

    async fn send_request<R: Request>(&mut self, request: &R, version: i16) -> Result<R::Response, LinkError> {
        let response = self.send(AnyRequest::of(request), version).await?;
        Ok(decode_response::<R>(response, version)?)
    }
}

impl Connection {
    pub(super) fn is_expired(&self) -> bool {
        self.expires.is_some_and(|at| at <= Instant::now())
    }

    /// Sends a request in the newest version that both nodes know. Returns the response and that version.
    pub(super) async fn call(&mut self, request: AnyRequest<'_>) -> Result<(Bytes, i16), LinkError> {
        let ours = request.versions;
        let unsupported = || LinkError::Unsupported(request.name());
        let (min, max) = *self.versions.get(&request.key).ok_or_else(unsupported)?;
        let version = ours.max.min(max);
        if version < ours.min.max(min) {
            return Err(unsupported());
        }
        Ok((self.send(request, version).await?, version))
    }

    async fn send(&mut self, request: AnyRequest<'_>, version: i16) -> Result<Bytes, LinkError> {
        self.correlation_id = self.correlation_id.wrapping_add(1);
        let frame = request.encode(version, self.correlation_id, Some(&self.client_id))?;
        self.stream.write_all(&frame).await?;
        self.stream.flush().await?;
        let frame = read_frame(&mut self.stream, MAX_RESPONSE_BYTES)
            .await?
            .ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof))?;
        if correlation_id(&frame) != Some(self.correlation_id) {
            let text = format!("the response to {} has the wrong correlation id", request.name());
            return Err(io::Error::new(io::ErrorKind::InvalidData, text).into());
        }
        Ok(frame)
    }
}
