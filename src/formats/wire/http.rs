//! HTTP clients whose TLS is that of [`super::tls`], so that a registry's or an issuer's certificate is checked as a
//! broker's is. ureq's own TLS would let any trusted certificate issue others.

mod dial;
mod proxy;

use std::io::{self, Read, Write};
use std::sync::{Arc, OnceLock};

use rustls::{ClientConfig, ClientConnection, StreamOwned};
use rustls_pki_types::ServerName;
use ureq::config::{Config, ConfigBuilder};
use ureq::typestate::AgentScope;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, Either, LazyBuffers, NextTimeout, TcpConnector, Transport, TransportAdapter,
};
use ureq::{Agent, Error};

#[doc(hidden)]
pub use self::dial::Dial;
use self::dial::Dialler;
use self::proxy::ProxyConnector;
pub use self::proxy::proxy_for;
use super::system_properties::SystemProperties;
use super::tls::{SettingsError, TlsError, TlsMaterial};

/// Reads the `ssl.*` settings for requests to `url`. Like Kafka, ignores them unless it is an `https:` URL.
/// `-Djavax.net.ssl.*` in `KAFKA_OPTS` names the stores that they lack.
///
/// # Errors
/// Those of [`TlsMaterial::read`].
pub fn tls_for<'v>(url: &str, get: &dyn Fn(&str) -> Option<&'v str>) -> Result<TlsMaterial, SettingsError> {
    match url.split_once(':') {
        Some((scheme, _)) if scheme.eq_ignore_ascii_case("https") => {
            TlsMaterial::read(get)?.or_system_stores(&SystemProperties::from_env())
        }
        _ => Ok(TlsMaterial::default()),
    }
}

/// Begins the configuration of a client for `url`. ureq's own would use the first proxy in the environment for all URLs.
/// A proxy that [`proxy_for`] refuses is left out, as Java's clients leave out the variables.
pub fn config_for(url: &str) -> ConfigBuilder<AgentScope> {
    Config::builder().proxy(proxy_for(url).ok().flatten())
}

/// Creates a client. As Java's does, it always verifies host names.
pub fn agent(config: Config, tls: TlsMaterial) -> Agent {
    let tls = TlsMaterial {
        verify_hostname: true,
        ..tls
    };
    agent_as_configured(config, tls)
}

/// Creates a client that verifies host names only if `tls` says so.
pub fn agent_as_configured(config: Config, tls: TlsMaterial) -> Agent {
    let tls = TlsConnector {
        material: tls,
        config: OnceLock::new(),
    };
    let connector = ().chain(ProxyConnector).chain(TcpConnector::default()).chain(tls);
    Agent::with_parts(config, connector, DefaultResolver::default())
}

/// Like [`agent_as_configured`]. With `dial`, that opens the connections, in place of any proxy.
#[doc(hidden)]
pub fn agent_by(dial: Option<Arc<dyn Dial>>, config: ConfigBuilder<AgentScope>, tls: TlsMaterial) -> Agent {
    let Some(dialler) = dial.map(Dialler) else {
        return agent_as_configured(config.build(), tls);
    };
    let tls = TlsConnector {
        material: tls,
        config: OnceLock::new(),
    };
    Agent::with_parts(
        config.proxy(None).build(),
        ().chain(dialler.clone()).chain(tls),
        dialler,
    )
}

#[derive(Debug)]
struct TlsConnector {
    material: TlsMaterial,
    /// Built on first use, because the system's certificates take milliseconds to load.
    config: OnceLock<Result<Arc<ClientConfig>, TlsError>>,
}

impl TlsConnector {
    fn begin(&self, host: &str) -> io::Result<ClientConnection> {
        let config = self.config.get_or_init(|| self.material.client_config()).clone();
        // URLs have IPv6 addresses in brackets.
        let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned()).map_err(io::Error::other)?;
        ClientConnection::new(config.map_err(io::Error::other)?, name).map_err(io::Error::other)
    }
}

impl<In: Transport> Connector<In> for TlsConnector {
    type Out = Either<In, TlsTransport>;

    fn connect(&self, details: &ConnectionDetails, tcp: Option<In>) -> Result<Option<Self::Out>, Error> {
        let Some(tcp) = tcp else { return Ok(None) };
        if !details.needs_tls() {
            return Ok(Some(Either::A(tcp)));
        }
        let mut connection = self.begin(details.uri.host().unwrap_or_default())?;
        let mut socket = TransportAdapter::new(Box::new(tcp) as Box<dyn Transport>, details.current_time.clone());
        socket.set_timeout(details.timeout);
        connection.complete_io(&mut socket)?;
        Ok(Some(Either::B(TlsTransport {
            stream: StreamOwned::new(connection, socket),
            buffers: LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size()),
        })))
    }
}

struct TlsTransport {
    stream: StreamOwned<ClientConnection, TransportAdapter>,
    buffers: LazyBuffers,
}

impl std::fmt::Debug for TlsTransport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TlsTransport").finish_non_exhaustive()
    }
}

impl Transport for TlsTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, bytes: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.sock.set_timeout(timeout);
        self.stream.write_all(&self.buffers.output()[..bytes])?;
        Ok(self.stream.flush()?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.sock.set_timeout(timeout);
        let bytes = self.stream.read(self.buffers.input_append_buf())?;
        self.buffers.input_appended(bytes);
        Ok(bytes > 0)
    }

    fn is_open(&mut self) -> bool {
        self.stream.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::thread;
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
    use rustls::ServerConnection;
    use rustls_pki_types::CertificateDer;

    use super::*;
    use crate::wire::tls::{ClientAuth, Identity, server_config};

    /// Returns a self-signed certificate, and an identity for `host` that it issued.
    fn issue(is_ca: IsCa, host: &str) -> (CertificateDer<'static>, Identity) {
        let mut issuer = CertificateParams::default();
        issuer.is_ca = is_ca;
        issuer.distinguished_name.push(DnType::CommonName, "issuer");
        let (issuer_key, key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
        let trusted = issuer.self_signed(&issuer_key).unwrap().der().clone();
        let params = CertificateParams::new(vec![host.to_owned()]).unwrap();
        let issued = params.signed_by(&key, &Issuer::new(issuer, issuer_key)).unwrap();
        let identity = Identity {
            chain: vec![issued.der().clone()],
            key: key.into(),
        };
        (trusted, identity)
    }

    fn ca() -> IsCa {
        IsCa::Ca(BasicConstraints::Unconstrained)
    }

    /// Sends one request to a server with this identity. Returns the body of the response.
    fn get(tls: TlsMaterial, server: Identity, client_auth: &ClientAuth) -> Result<String, String> {
        let config = server_config(server, client_auth).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap());
        let server = thread::spawn(move || {
            let mut stream = StreamOwned::new(ServerConnection::new(config).unwrap(), listener.accept()?.0);
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                stream.read_exact(&mut byte)?;
                request.extend(byte);
            }
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")?;
            stream.flush()
        });
        let response = agent(Config::builder().proxy(None).build(), tls).get(url).call();
        let body = response.and_then(|mut response| response.body_mut().read_to_string());
        assert_eq!(server.join().unwrap().is_ok(), body.is_ok());
        body.map_err(|e| e.to_string())
    }

    fn trusting(certificate: CertificateDer<'static>) -> TlsMaterial {
        TlsMaterial {
            trusted: Some(vec![certificate]),
            ..TlsMaterial::default()
        }
    }

    #[test]
    fn only_a_trusted_ca_can_vouch_for_a_server() {
        let (trusted, server) = issue(ca(), "127.0.0.1");
        assert_eq!(get(trusting(trusted), server.clone(), &ClientAuth::None).unwrap(), "ok");
        let error = get(TlsMaterial::default(), server, &ClientAuth::None).unwrap_err();
        assert!(error.contains("UnknownIssuer"), "{error}");
        let (trusted, server) = issue(IsCa::NoCa, "127.0.0.1");
        let error = get(trusting(trusted), server, &ClientAuth::None).unwrap_err();
        assert!(error.contains("UnknownIssuer"), "{error}");
    }

    #[test]
    fn host_names_are_always_verified() {
        let (trusted, server) = issue(ca(), "other.example");
        let tls = TlsMaterial {
            verify_hostname: false,
            ..trusting(trusted)
        };
        let error = get(tls, server, &ClientAuth::None).unwrap_err();
        assert!(error.contains("not valid for name"), "{error}");
    }

    #[test]
    fn a_client_presents_its_certificate() {
        let ((trusted, server), (clients_ca, client)) = (issue(ca(), "127.0.0.1"), issue(ca(), "client"));
        let required = ClientAuth::Required(vec![clients_ca]);
        let anonymous = trusting(trusted);
        assert!(get(anonymous.clone(), server.clone(), &required).is_err());
        let known = TlsMaterial {
            identity: Some(client),
            ..anonymous
        };
        assert_eq!(get(known, server, &required).unwrap(), "ok");
    }

    #[test]
    fn a_handshake_that_gets_no_answer_times_out() {
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let config = Config::builder()
            .proxy(None)
            .timeout_global(Some(Duration::from_millis(100)));
        let agent = agent(config.build(), trusting(issue(ca(), "127.0.0.1").0));
        let error = agent
            .get(format!("https://{}/", silent.local_addr().unwrap()))
            .call()
            .unwrap_err();
        assert!(matches!(error, Error::Timeout(_)), "{error}");
    }
}
