//! Finds out why a cluster cannot be reached: asks its servers and, if one hangs up, which protocol it expects.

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

/// What the servers said.
#[derive(Clone, Debug)]
pub enum Finding {
    Up(View),
    /// No bootstrap server answered.
    Down(Vec<FailedProbe>),
    /// A bootstrap server answered, but none of the brokers that it named.
    BrokersUnreachable {
        server: Address,
        view: View,
        brokers: Vec<FailedProbe>,
    },
}

/// An address without a usable answer, and why.
#[derive(Clone, Debug)]
pub struct FailedProbe {
    pub address: Address,
    pub refusal: Refusal,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The host name cannot exist.
    InvalidName,
    Unresolved,
    Refused,
    /// Any other failure to connect, such as a missing route.
    Unreachable(String),
    Silent {
        /// Whether the port accepted the connection.
        connected: bool,
    },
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
    /// Whether waiting cannot help.
    pub fn is_final(&self) -> bool {
        matches!(self, Finding::Down(answers) if answers.iter().any(|a| a.refusal.is_final()))
    }

    /// What each server said.
    pub fn lines(&self) -> Vec<String> {
        let lines = |answers: &[FailedProbe]| answers.iter().map(ToString::to_string).collect::<Vec<_>>();
        match self {
            Finding::Up(_) => Vec::new(),
            Finding::Down(answers) => lines(answers),
            Finding::BrokersUnreachable { server, brokers, .. } => {
                let first = format!("{server}: responds, but the brokers that it advertises do not");
                std::iter::once(first).chain(lines(brokers)).collect()
            }
        }
    }
}

impl Refusal {
    /// Whether waiting cannot help.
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

/// How many of the brokers named by a bootstrap server are asked.
const MAX_BROKERS: usize = 10;
/// Servers get at least this long, so that on a busy machine the ones that refuse connections still say so.
const SHORTEST_SURVEY: Duration = Duration::from_millis(200);
/// How long to look for the reason after a server has hung up.
const EXPLAIN_LIMIT: Duration = Duration::from_secs(1);

impl Servers {
    pub fn new(config: &ClientConfig, settings: ConnSettings) -> Self {
        Self {
            addresses: config.bootstrap.clone(),
            are_controllers: config.to_controllers,
            settings,
        }
    }

    /// # Errors
    /// As [`crate::admin::Admin::connect`] for invalid properties.
    pub fn from_connect(connect: &ConnectConfig) -> Result<Self, ApiError> {
        let config = ClientConfig::for_admin(connect)?;
        Ok(Self::new(&config, ConnSettings::deferred(&config)?))
    }

    /// Asks all servers at once, until one answers or the time is up.
    #[boxed]
    pub async fn survey(&self, until: Instant) -> Finding {
        self.survey_by(&Route::default(), until).await
    }

    /// The same through a tunnel, or with other addresses.
    #[doc(hidden)]
    #[boxed]
    pub async fn survey_by(&self, route: &Route, until: Instant) -> Finding {
        let until = until.max(Instant::now() + SHORTEST_SURVEY);
        let (server, view) = match self.first_answer(route, &self.addresses, until).await {
            Ok(found) => found,
            Err(answers) => return Finding::Down(answers),
        };
        let brokers = view.nodes.values().take(MAX_BROKERS).map(NodeInfo::address);
        let brokers: Vec<Address> = brokers.collect();
        if brokers.contains(&server) {
            return Finding::Up(view);
        }
        let until = until.max(Instant::now() + EXPLAIN_LIMIT);
        match self.first_answer(route, &brokers, until).await {
            Ok(_) => Finding::Up(view),
            Err(brokers) => Finding::BrokersUnreachable { server, view, brokers },
        }
    }

    async fn first_answer(
        &self,
        route: &Route,
        addresses: &[Address],
        until: Instant,
    ) -> Result<(Address, View), Vec<FailedProbe>> {
        let probe = |(i, address)| async move { (i, self.probe(route, address, until).await) };
        let mut asked: FuturesUnordered<_> = addresses.iter().enumerate().map(probe).collect();
        let mut refusals = Vec::new();
        while let Some((i, answer)) = asked.next().await {
            match answer {
                Ok(view) => return Ok((addresses[i].clone(), view)),
                Err(refusal) => refusals.push((i, refusal)),
            }
        }
        refusals.sort_by_key(|(i, _)| *i);
        let answer = |(i, refusal): (usize, Refusal)| FailedProbe {
            address: addresses[i].clone(),
            refusal,
        };
        Err(refusals.into_iter().map(answer).collect())
    }

    async fn probe(&self, route: &Route, address: &Address, until: Instant) -> Result<View, Refusal> {
        let silent = |connected| Refusal::Silent { connected };
        let tcp = timeout_at(until, connect(route, address))
            .await
            .map_err(|_| silent(false))??;
        let asking = async {
            let conn = Conn::from_tcp(tcp, address, &self.settings)
                .await
                .map_err(|e| (e, false))?;
            let view = View::fetch(&conn, self.are_controllers, self.settings.request_timeout.into()).await;
            view.map_err(|e| (e, true))
        };
        match timeout_at(until, asking).await {
            Err(_) => Err(silent(true)),
            Ok(Ok(view)) if view.nodes.is_empty() => Err(Refusal::NoBrokers),
            Ok(Ok(view)) => Ok(view),
            Ok(Err((error, is_open))) => Err(self.explain(route, address, &error, is_open).await),
        }
    }

    /// Finds the reason for an error. `is_open`: whether the handshakes had succeeded.
    async fn explain(&self, route: &Route, address: &Address, error: &ApiError, is_open: bool) -> Refusal {
        let security = &self.settings.security;
        let is_tls = security.tls.is_some();
        if error.code == ErrorCode::ILLEGAL_SASL_STATE {
            return Refusal::Expects(SecurityProtocol::new(is_tls, false), Vec::new());
        }
        if error.exception() == "SslAuthenticationException" {
            return Refusal::Tls(error.cause().unwrap_or(error).text().to_owned());
        }
        if error.is_authentication() {
            return Refusal::Login(error.text().to_owned());
        }
        let is_garbled = error.exception() == "KafkaException";
        let gets_token = matches!(security.credentials, Some(Credentials::OauthBearer(_)));
        if (is_garbled && gets_token) || !(is_garbled || error.code == ErrorCode::NETWORK_EXCEPTION) {
            return Refusal::Other(error.text().to_owned());
        }
        let expected = async {
            if is_open {
                let mechanisms = self.mechanisms(route, address, security.tls.clone()).await?;
                (!mechanisms.is_empty()).then_some((is_tls, mechanisms))
            } else if is_tls {
                Some((false, self.mechanisms(route, address, None).await?))
            } else {
                speaks_tls(route, address).await.then(|| (true, Vec::new()))
            }
        };
        match timeout(EXPLAIN_LIMIT, expected).await.ok().flatten() {
            Some((tls, mechanisms)) => Refusal::Expects(SecurityProtocol::new(tls, !mechanisms.is_empty()), mechanisms),
            None if is_garbled => Refusal::NotKafka,
            None => Refusal::HungUp,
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
        let handshake = Handshake::start(tcp, address, &security, self.settings.client_id.clone()).await;
        // No port supports a mechanism without a name. The error response lists those that it does support.
        let answer = handshake
            .ok()?
            .send_request(&SaslHandshakeRequest::default(), 1)
            .await
            .ok()?;
        Some(answer.mechanisms.iter().map(ToString::to_string).collect())
    }
}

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
            // "localhost" often has an IPv6 address that nobody uses.
            Err(_) if last == Refusal::Refused => {}
            Err(e) => {
                let text = e.to_string().to_lowercase();
                last = Refusal::Unreachable(text.split(" (os error").next().unwrap_or_default().to_owned());
            }
        }
    }
    Err(last)
}

/// Whether `host` is an IP address or a name that DNS allows.
fn is_valid_name(host: &str) -> bool {
    let labels = host.strip_suffix('.').unwrap_or(host).split('.');
    host.contains(':') || (host.len() <= 254 && labels.into_iter().all(|l| (1..=63).contains(&l.len())))
}

/// Whether a port answers a TLS handshake. Trusts no certificate, so the handshake fails once the port sends one.
async fn speaks_tls(route: &Route, address: &Address) -> bool {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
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
