//! Finds out why a cluster cannot be reached.
//!
//! [`Servers::survey`] requests metadata from all bootstrap servers, and then from the brokers that they advertise. If
//! a server closes the connection or sends garbage, the probe reconnects to find out which `security.protocol` the port
//! expects.
//!
//! The result is a [`Finding`]. It has a [`Refusal`] for each address that failed, which stands for any reason: from a
//! host name that does not resolve to a wrong password.

use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kt_formats::boxed;
use kt_formats::wire::messages::SaslHandshakeRequest;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout, timeout_at};

use crate::config::{Address, ClientConfig, ConnectConfig};
use crate::diagnostics::notices;
use crate::error::ApiError;
use crate::net::conn::{Conn, ConnSecurity, ConnSettings, Handshake};
use crate::net::route::Route;
use crate::net::view::{NodeInfo, View};
use crate::security::{Credentials, SecurityProtocol};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::login::SendRequest;

/// A client's bootstrap servers, and how it connects to them.
#[derive(Clone, Debug)]
pub struct Servers {
    pub addresses: Vec<Address>,
    pub are_controllers: bool,
    pub settings: ConnSettings,
}

/// The result of probing a cluster.
#[derive(Clone, Debug)]
pub enum Finding {
    Up(View),
    /// No bootstrap server responded.
    Down(Vec<FailedProbe>),
    /// A bootstrap server responded, but none of the brokers that it advertises did.
    BrokersUnreachable {
        server: Address,
        view: View,
        brokers: Vec<FailedProbe>,
    },
}

/// An address that gave no usable response, and the reason.
#[derive(Clone, Debug)]
pub struct FailedProbe {
    pub address: Address,
    pub refusal: Refusal,
}

/// Why a server gave no usable response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The host name cannot exist.
    InvalidName,
    /// DNS does not know the host name.
    Unresolved,
    /// The TCP connection was refused.
    Refused,
    /// Any other failure to connect, such as a missing route.
    Unreachable(String),
    /// The server did not respond in time.
    Silent {
        /// Whether the port accepted the connection.
        connected: bool,
    },
    /// The server closed the connection without a response.
    HungUp,
    /// The node is up, but knows no broker yet.
    NoBrokers,
    /// The port uses another `security.protocol`, with these SASL mechanisms.
    Expects(SecurityProtocol, Vec<String>),
    NotKafka,
    /// TLS failed, for example because of an unknown certificate.
    Tls(String),
    /// Authentication failed.
    Login(String),
    Other(String),
}

impl Finding {
    /// Whether the failure is permanent, so that retrying cannot help.
    pub fn is_final(&self) -> bool {
        matches!(self, Finding::Down(failures) if failures.iter().any(|failure| failure.refusal.is_final()))
    }

    /// Describes the failures for the user, with one line for each server.
    pub fn lines(&self) -> Vec<String> {
        let lines = |failures: &[FailedProbe]| failures.iter().map(ToString::to_string).collect::<Vec<_>>();
        match self {
            Finding::Up(_) => Vec::new(),
            Finding::Down(failures) => lines(failures),
            Finding::BrokersUnreachable { server, brokers, .. } => {
                let first = format!("{server}: responds, but the brokers that it advertises do not");
                std::iter::once(first).chain(lines(brokers)).collect()
            }
        }
    }
}

impl Refusal {
    /// Whether the failure is permanent, so that retrying cannot help.
    pub fn is_final(&self) -> bool {
        use Refusal::{Expects, InvalidName, Login, NotKafka, Tls};
        matches!(self, InvalidName | Expects(..) | NotKafka | Tls(_) | Login(_))
    }
}

impl fmt::Display for FailedProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.address, self.refusal)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Refusal::InvalidName => "not a valid host name",
            Refusal::Unresolved => "the host name does not resolve",
            Refusal::Refused => "connection refused",
            Refusal::Silent { connected: false } => "no response",
            Refusal::Silent { connected: true } => "accepts connections, but does not respond",
            Refusal::HungUp => "closes connections without a response",
            Refusal::NoBrokers => "is starting and does not know any brokers yet",
            Refusal::Expects(SecurityProtocol::Plaintext, _) => "the port expects neither TLS nor SASL",
            Refusal::Expects(SecurityProtocol::Ssl, _) => "the port expects TLS",
            Refusal::Expects(SecurityProtocol::SaslPlaintext, _) => "the port expects SASL without TLS",
            Refusal::Expects(SecurityProtocol::SaslSsl, _) => "the port expects SASL",
            Refusal::NotKafka => "does not speak Kafka's protocol",
            Refusal::Unreachable(why) | Refusal::Tls(why) | Refusal::Login(why) | Refusal::Other(why) => why,
        })
    }
}

/// How many of the advertised brokers are probed.
const MAX_BROKERS: usize = 10;
/// The minimum time for a probe, so that a refused connection is not mistaken for silence on a busy machine.
const MIN_PROBE_TIME: Duration = Duration::from_millis(200);
/// The time for each follow-up: probing the advertised brokers, or finding out why a server has hung up.
const FOLLOW_UP_TIME: Duration = Duration::from_secs(1);

/// The step at which a probe failed, after its TCP connection was established.
#[derive(Clone, Copy)]
enum Stage {
    /// TLS, ApiVersions or SASL.
    Handshake,
    /// The request for the list of nodes.
    Metadata,
}

impl Servers {
    pub fn new(config: &ClientConfig, settings: ConnSettings) -> Self {
        Self {
            addresses: config.bootstrap.clone(),
            are_controllers: config.to_controllers,
            settings,
        }
    }

    /// Reads the servers and their settings without connecting.
    ///
    /// # Errors
    /// The properties are invalid. The errors are those of [`crate::admin::Admin::connect`].
    pub fn from_connect(connect: &ConnectConfig) -> Result<Self, ApiError> {
        let config = ClientConfig::for_admin(connect)?;
        Ok(Self::new(&config, ConnSettings::deferred(&config)?))
    }

    /// Probes all servers concurrently, until a server responds or `until` has passed.
    #[boxed]
    pub async fn survey(&self, until: Instant) -> Finding {
        self.survey_by(&Route::default(), until).await
    }

    /// Like [`Self::survey`], but through the tunnel or address map of `route`.
    #[doc(hidden)]
    #[boxed]
    pub async fn survey_by(&self, route: &Route, until: Instant) -> Finding {
        let until = until.max(Instant::now() + MIN_PROBE_TIME);
        let (server, view) = match self.probe_all(route, &self.addresses, until).await {
            Ok(found) => found,
            Err(failures) => return Finding::Down(failures),
        };

        let brokers = view.nodes.values().take(MAX_BROKERS).map(NodeInfo::address);
        let brokers: Vec<Address> = brokers.collect();

        // The server that has responded is itself one of the advertised brokers.
        if brokers.contains(&server) {
            return Finding::Up(view);
        }

        let until = until.max(Instant::now() + FOLLOW_UP_TIME);
        match self.probe_all(route, &brokers, until).await {
            Ok(_) => Finding::Up(view),
            Err(brokers) => Finding::BrokersUnreachable { server, view, brokers },
        }
    }

    /// Probes the addresses concurrently. Returns the first that responds, or else all failures in the order of
    /// `addresses`.
    async fn probe_all(
        &self,
        route: &Route,
        addresses: &[Address],
        until: Instant,
    ) -> Result<(Address, View), Vec<FailedProbe>> {
        let probe = |(index, address)| async move { (index, self.probe(route, address, until).await) };
        let mut in_flight: FuturesUnordered<_> = addresses.iter().enumerate().map(probe).collect();

        let mut failures = Vec::new();
        while let Some((index, result)) = in_flight.next().await {
            let address = addresses[index].clone();
            match result {
                Ok(view) => return Ok((address, view)),
                Err(refusal) => failures.push((index, FailedProbe { address, refusal })),
            }
        }

        failures.sort_by_key(|(index, _)| *index);
        Err(failures.into_iter().map(|(_, failure)| failure).collect())
    }

    /// Connects to one address and requests the list of nodes.
    async fn probe(&self, route: &Route, address: &Address, until: Instant) -> Result<View, Refusal> {
        let Ok(connected) = timeout_at(until, connect(route, address)).await else {
            return Err(Refusal::Silent { connected: false });
        };
        let tcp = connected?;

        let fetch_view = async {
            let opened = Conn::from_tcp(tcp, address, &self.settings).await;
            let conn = opened.map_err(|e| (e, Stage::Handshake))?;

            let view = View::fetch(&conn, self.are_controllers, self.settings.request_timeout.into()).await;
            view.map_err(|e| (e, Stage::Metadata))
        };

        match timeout_at(until, fetch_view).await {
            Err(_) => Err(self.explain_silence(route, address).await),
            Ok(Ok(view)) if view.nodes.is_empty() => Err(Refusal::NoBrokers),
            Ok(Ok(view)) => Ok(view),
            Ok(Err((error, stage))) => Err(self.explain(route, address, &error, stage).await),
        }
    }

    /// Tells a slow login from a node that does not respond at all.
    async fn explain_silence(&self, route: &Route, address: &Address) -> Refusal {
        let silent = Refusal::Silent { connected: true };
        let security = &self.settings.security;
        let awaited = match security.credentials {
            None => return silent,
            Some(Credentials::OauthBearer(_)) => "the login or its token endpoint",
            Some(_) => "the login",
        };

        let api_versions = async {
            let tcp = connect(route, address).await.ok()?;
            let handshake = Handshake::start(tcp, address, security, self.settings.client_id.clone()).await;
            handshake.ok()?.api_versions().await.ok()
        };
        match timeout(FOLLOW_UP_TIME, api_versions).await {
            Ok(Some(_)) => Refusal::Other(format!("responds, but {awaited} is slow")),
            _ => silent,
        }
    }

    /// Finds the reason for an error that a probe got at `stage`.
    async fn explain(&self, route: &Route, address: &Address, error: &ApiError, stage: Stage) -> Refusal {
        let security = &self.settings.security;

        if error.code == ErrorCode::ILLEGAL_SASL_STATE {
            // The client has started SASL on a port that does not use it.
            let uses_sasl = false;
            return Refusal::Expects(SecurityProtocol::new(security.tls.is_some(), uses_sasl), Vec::new());
        }
        if error.is_tls() {
            return Refusal::Tls(notices::cause_at(address, error).to_owned());
        }
        if error.is_authentication() {
            return Refusal::Login(error.text().to_owned());
        }
        if let Some(cause) = error.cause().filter(|cause| cause.is_authentication()) {
            return Refusal::Other(cause.text().to_owned());
        }

        // A port with another `security.protocol` either hangs up, or sends a response that cannot be decoded, which is
        // a plain `KafkaException`.
        let is_garbled = error.exception() == "KafkaException";
        let may_be_wrong_protocol = if is_garbled {
            // With OAuth, that exception may also come from fetching the token, so it says nothing about the port.
            !matches!(security.credentials, Some(Credentials::OauthBearer(_)))
        } else {
            error.code == ErrorCode::NETWORK_EXCEPTION
        };
        if !may_be_wrong_protocol {
            return Refusal::Other(error.text().to_owned());
        }

        // If the follow-up finds no other protocol in time, only the symptom is reported.
        let configured = SecurityProtocol::new(security.tls.is_some(), security.credentials.is_some());
        match timeout(FOLLOW_UP_TIME, self.detect_protocol(route, address, stage)).await {
            Ok(Some(Refusal::Expects(protocol, _))) if protocol == configured => Refusal::HungUp,
            Ok(Some(expects)) => expects,
            _ if is_garbled => Refusal::NotKafka,
            _ => Refusal::HungUp,
        }
    }

    /// Reconnects to find out whether the port expects another `security.protocol`, and returns
    /// [`Refusal::Expects`] if it does.
    async fn detect_protocol(&self, route: &Route, address: &Address, stage: Stage) -> Option<Refusal> {
        let tls = &self.settings.security.tls;

        match stage {
            // The handshake has succeeded, so the TLS setting is right, but the port may require SASL.
            Stage::Metadata => {
                let mechanisms = self.mechanisms(route, address, tls.clone()).await?;
                if mechanisms.is_empty() {
                    return None;
                }
                Some(expects_protocol(tls.is_some(), mechanisms))
            }
            // The handshake has failed with TLS, so try without it.
            Stage::Handshake if tls.is_some() => {
                let mechanisms = self.mechanisms(route, address, None).await?;
                let uses_tls = false;
                Some(expects_protocol(uses_tls, mechanisms))
            }
            // The handshake has failed without TLS, so try with it.
            Stage::Handshake => {
                if !speaks_tls(route, address).await {
                    return None;
                }
                let uses_tls = true;
                Some(expects_protocol(uses_tls, Vec::new()))
            }
        }
    }

    /// Returns the SASL mechanisms of a port: an empty list if it does not use SASL, `None` if it does not speak
    /// Kafka's protocol (over TLS if `tls` is given).
    async fn mechanisms(
        &self,
        route: &Route,
        address: &Address,
        tls: Option<Arc<rustls::ClientConfig>>,
    ) -> Option<Vec<String>> {
        let security = ConnSecurity { tls, credentials: None };
        let tcp = connect(route, address).await.ok()?;
        let client_id = self.settings.client_id.clone();
        let mut handshake = Handshake::start(tcp, address, &security, client_id).await.ok()?;

        // The request names no mechanism, so the port rejects it and lists the mechanisms that it supports.
        let response = handshake.send_request(&SaslHandshakeRequest::default(), 1).await.ok()?;
        Some(response.mechanisms.iter().map(ToString::to_string).collect())
    }
}

/// Describes a port that uses TLS or not, and offers these SASL mechanisms.
fn expects_protocol(uses_tls: bool, mechanisms: Vec<String>) -> Refusal {
    let uses_sasl = !mechanisms.is_empty();

    Refusal::Expects(SecurityProtocol::new(uses_tls, uses_sasl), mechanisms)
}

/// Opens a TCP connection, and classifies a failure.
async fn connect(route: &Route, address: &Address) -> Result<TcpStream, Refusal> {
    if !is_valid_name(&address.host) {
        return Err(Refusal::InvalidName);
    }
    if route.diverts(address) {
        return route
            .connect(address)
            .await
            .map_err(|e| Refusal::Unreachable(e.to_string()));
    }

    let found = tokio::net::lookup_host((address.host.as_str(), address.port)).await;
    let mut last = Refusal::Unresolved;
    for socket in found.map_err(|_| Refusal::Unresolved)? {
        match TcpStream::connect(socket).await {
            Ok(tcp) => return Ok(tcp),
            Err(e) if e.kind() == io::ErrorKind::ConnectionRefused => last = Refusal::Refused,
            // "Connection refused" is the more useful reason: "localhost" often also has an IPv6 address that nobody
            // uses.
            Err(_) if last == Refusal::Refused => {}
            Err(e) => {
                // Rust appends the number of a system error to its description.
                let text = e.to_string().to_lowercase();
                last = Refusal::Unreachable(text.split(" (os error").next().unwrap_or_default().to_owned());
            }
        }
    }
    Err(last)
}

/// Whether `host` is an IP address or a name that DNS allows.
fn is_valid_name(host: &str) -> bool {
    let is_ipv6 = host.contains(':');

    let mut labels = host.strip_suffix('.').unwrap_or(host).split('.');
    let is_dns_name = host.len() <= 254 && labels.all(|label| (1..=63).contains(&label.len()));

    is_ipv6 || is_dns_name
}

/// Whether a port responds to a TLS handshake. The probe trusts no certificate, so a rejected certificate or a TLS
/// alert counts as a response.
async fn speaks_tls(route: &Route, address: &Address) -> bool {
    let provider = Arc::new(kt_formats::wire::tls::ring_provider());
    let versions = rustls::ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let (Ok(builder), Ok(tcp)) = (versions, connect(route, address).await) else {
        return false;
    };

    let config = builder.with_root_certificates(rustls::RootCertStore::empty());
    let name = rustls::pki_types::ServerName::try_from(address.host.clone());
    let name = name.unwrap_or(rustls::pki_types::ServerName::IpAddress(
        std::net::Ipv4Addr::LOCALHOST.into(),
    ));
    let connector = tokio_rustls::TlsConnector::from(Arc::new(config.with_no_client_auth()));

    match connector.connect(name, tcp).await {
        Ok(_) => true,
        Err(e) => matches!(
            e.get_ref().and_then(|e| e.downcast_ref()),
            Some(rustls::Error::InvalidCertificate(_) | rustls::Error::AlertReceived(_))
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Bootstrap;
    use crate::props::Properties;
    use crate::testing::{Reply, Script, one_broker, serve, versions};
    use kt_formats::wire::api::ApiKey;
    use kt_formats::wire::messages::SaslHandshakeResponse;
    use kt_formats::wire::protocol::StrBytes;

    async fn survey(servers: &str) -> Finding {
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers(servers.to_owned()),
            props: Properties::new(),
        };
        let servers = Servers::from_connect(&connect).unwrap();
        servers.survey(Instant::now() + Duration::from_millis(300)).await
    }

    /// A port that nobody listens on.
    async fn closed_port() -> u16 {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        listener.local_addr().unwrap().port()
    }

    #[tokio::test]
    async fn every_server_that_does_not_answer_is_listed() {
        let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = silent.local_addr().unwrap();
        let closed = closed_port().await;
        let finding = survey(&format!("{address},127.0.0.1:{closed},a..b:1")).await;
        let expected = [
            format!("{address}: accepts connections, but does not respond"),
            format!("127.0.0.1:{closed}: connection refused"),
            "a..b:1: not a valid host name".to_owned(),
        ];
        assert_eq!(finding.lines(), expected);
        assert!(finding.is_final());
    }

    #[tokio::test]
    async fn a_port_with_sasl_lists_its_mechanisms() {
        let script: Script = Arc::new(|asked| match asked.key {
            ApiKey::ApiVersions => asked.answer(&versions()),
            ApiKey::SaslHandshake => {
                let plain = StrBytes::from_static_str("PLAIN");
                asked.answer(&SaslHandshakeResponse::default().with_mechanisms(vec![plain]))
            }
            _ => Reply::HangUp,
        });
        let port = serve(None, script).await;
        let Finding::Down(answers) = survey(&format!("127.0.0.1:{port}")).await else {
            panic!("it answers no metadata request");
        };
        let expected = Refusal::Expects(SecurityProtocol::SaslPlaintext, vec!["PLAIN".to_owned()]);
        assert_eq!(answers[0].refusal, expected);
    }

    #[tokio::test]
    async fn brokers_with_a_wrong_address_are_reported() {
        let closed = closed_port().await;
        let script: Script = Arc::new(move |asked| one_broker(asked, "127.0.0.1", closed).unwrap_or(Reply::HangUp));
        let port = serve(None, script).await;
        let finding = survey(&format!("127.0.0.1:{port}")).await;
        let expected = [
            format!("127.0.0.1:{port}: responds, but the brokers that it advertises do not"),
            format!("127.0.0.1:{closed}: connection refused"),
        ];
        assert_eq!(finding.lines(), expected);
        assert!(!finding.is_final());
    }
}
