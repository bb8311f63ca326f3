//! Tests of connections to a scripted broker: a local server whose `Script` decides the `Reply` to each request.
//!
//! `versions()` is a complete ApiVersions response. `one_broker` replies to the requests with which a client discovers
//! a cluster of one broker, and returns `None` for any other request. A script that advertises its own port reads that
//! port from an atomic, because the port is known only once the server runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::{
    ApiVersionsResponse, DescribeClusterResponse, ListGroupsRequest, ListGroupsResponse, SaslAuthenticateRequest,
    SaslAuthenticateResponse, SaslHandshakeResponse,
};
use kt_formats::wire::protocol::{Decodable, StrBytes};
use parking_lot::Mutex;

use crate::admin::{Admin, DescribeClusterOptions};
use crate::config::Address;
use crate::error::ApiError;
use crate::net::conn::{Conn, ConnSecurity, ConnSettings};
use crate::testing::{Reply, Script, ScriptedRequest, one_broker, serve, versions};
use crate::{Bootstrap, ConnectConfig};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::sasl::{ScramCredential, ScramMechanism, ScramServer};
use kt_formats::wire::tls::{ClientAuth, Identity, server_config};

fn settings(props: &[(&str, &str)]) -> ConnSettings {
    ConnSettings {
        client_id: "test".into(),
        setup_timeout: Duration::from_secs(5),
        request_timeout: Duration::from_secs(5),
        security: ConnSecurity::from_props(&props.iter().copied().collect()).unwrap(),
    }
}

async fn open(host: &str, port: u16, props: &[(&str, &str)]) -> Result<Conn, ApiError> {
    Conn::open(
        &Address {
            host: host.into(),
            port,
        },
        &settings(props),
    )
    .await
}

#[tokio::test]
async fn api_versions_falls_back_to_version_0() {
    let seen: Arc<Mutex<Vec<i16>>> = Arc::default();
    let log = seen.clone();
    let script: Script = Arc::new(move |incoming: &ScriptedRequest| {
        log.lock().push(incoming.version);
        if incoming.version == 0 {
            return incoming.answer(&versions());
        }
        let refusal = ApiVersionsResponse::default().with_error_code(ErrorCode::UNSUPPORTED_VERSION.code());
        // The error response uses version 0, whatever the request version.
        Reply::Bytes(kt_formats::wire::frame::encode_response(&refusal, 0, 0, incoming.correlation_id).unwrap())
    });

    let port = serve(None, script).await;
    let conn = open("127.0.0.1", port, &[]).await.unwrap();
    assert_eq!(*seen.lock(), [3, 0]);
    assert!(conn.versions().contains_key(&(ApiKey::Fetch as i16)));
}

#[tokio::test]
async fn requests_are_pipelined_and_a_timeout_closes_the_connection() {
    let count = AtomicI32::new(0);
    let script: Script = Arc::new(move |incoming: &ScriptedRequest| match incoming.key {
        ApiKey::ApiVersions => incoming.answer(&versions()),
        // Only the first request gets no response.
        _ if count.fetch_add(1, Ordering::Relaxed) == 0 => Reply::Silence,
        _ => incoming.answer(&ListGroupsResponse::default().with_throttle_time_ms(7)),
    });

    let port = serve(None, script).await;
    let conn = open("127.0.0.1", port, &[]).await.unwrap();
    let request = ListGroupsRequest::default();
    let (slow, quick) = tokio::join!(
        conn.call(&request, 4, Duration::from_millis(300)),
        conn.call(&request, 4, Duration::from_secs(5)),
    );
    assert_eq!(quick.unwrap().throttle_time_ms, 7);
    assert_eq!(slow.unwrap_err().exception(), "DisconnectException");
    assert!(conn.is_closed(), "as Kafka does when a request times out");
}

#[tokio::test]
async fn a_lost_connection_is_reopened_until_the_call_succeeds() {
    let advertised_port: Arc<AtomicI32> = Arc::default();
    let port_in_script = advertised_port.clone();
    let tries = AtomicI32::new(0);
    let script: Script = Arc::new(move |incoming: &ScriptedRequest| {
        let port = u16::try_from(port_in_script.load(Ordering::Relaxed)).unwrap();
        one_broker(incoming, "127.0.0.1", port).unwrap_or_else(|| match tries.fetch_add(1, Ordering::Relaxed) {
            0 | 1 => Reply::HangUp,
            _ => incoming.answer(&DescribeClusterResponse::default().with_cluster_id(StrBytes::from_static_str("c"))),
        })
    });

    let port = serve(None, script).await;
    advertised_port.store(i32::from(port), Ordering::Relaxed);
    let bootstrap = Bootstrap::Servers(format!("127.0.0.1:{port}"));
    let admin = Admin::connect(&ConnectConfig {
        bootstrap,
        props: Default::default(),
    })
    .await
    .unwrap();
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await.unwrap();
    assert_eq!(cluster.cluster_id.as_deref(), Some("c"));
}

#[tokio::test]
async fn timeout_messages_match_kafka() {
    // An unused port.
    let free = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .unwrap()
        .local_addr()
        .unwrap()
        .port();
    let props = [("default.api.timeout.ms", "3000"), ("request.timeout.ms", "2000")];
    let connect = |port: u16| ConnectConfig {
        bootstrap: Bootstrap::Servers(format!("127.0.0.1:{port}")),
        props: props.iter().copied().collect(),
    };
    let admin = Admin::connect(&connect(free)).await.unwrap();
    let e = admin.list_topics(true).await.unwrap_err();
    assert_eq!(e.text(), "Timed out waiting for a node assignment. Call: listTopics");

    let advertised_port: Arc<AtomicI32> = Arc::default();
    let port_in_script = advertised_port.clone();
    let script: Script = Arc::new(move |incoming: &ScriptedRequest| {
        let port = u16::try_from(port_in_script.load(Ordering::Relaxed)).unwrap();
        one_broker(incoming, "127.0.0.1", port).unwrap_or(Reply::Silence)
    });

    let port = serve(None, script).await;
    advertised_port.store(i32::from(port), Ordering::Relaxed);
    let admin = Admin::connect(&connect(port)).await.unwrap();
    let e = admin
        .describe_cluster(DescribeClusterOptions::default())
        .await
        .unwrap_err();
    assert!(e.text().starts_with("Call(callName=listNodes, deadlineMs="), "{e}");
    assert!(
        e.text().contains(" timed out at ") && e.text().ends_with(" attempt(s)"),
        "{e}"
    );
    assert_eq!(e.cause().unwrap().exception(), "DisconnectException");
}

fn fixture(name: &str) -> String {
    format!("{}/../../tests/fixtures/tls/{name}", env!("CARGO_MANIFEST_DIR"))
}

/// A TLS server with the fixture certificate `NAME.pem` and its key.
fn tls_server(name: &str) -> Arc<rustls::ServerConfig> {
    use rustls::pki_types::pem::PemObject;
    let chain = rustls::pki_types::CertificateDer::pem_file_iter(fixture(&format!("{name}.pem"))).unwrap();
    let key = rustls::pki_types::PrivateKeyDer::from_pem_file(fixture(&format!("{name}.key"))).unwrap();
    let identity = Identity {
        chain: chain.map(Result::unwrap).collect(),
        key,
    };
    server_config(identity, &ClientAuth::None).unwrap()
}

#[tokio::test]
async fn tls_verification_matches_java() {
    let port = serve(
        Some(tls_server("version1")),
        Arc::new(|incoming: &ScriptedRequest| incoming.answer(&versions())),
    )
    .await;
    let trust = fixture("trust.jks");
    let other = fixture("client.pem");
    let good = [
        ("security.protocol", "SSL"),
        ("ssl.truststore.location", trust.as_str()),
        ("ssl.truststore.password", "secret"),
    ];
    // An X.509 version 1 certificate, with the host only in its common name.
    open("localhost", port, &good).await.unwrap();
    let e = open("127.0.0.1", port, &good).await.unwrap_err();
    assert_eq!(
        (e.text(), e.exception()),
        ("SSL handshake failed", "SslAuthenticationException")
    );
    let unchecked = [&good[..], &[("ssl.endpoint.identification.algorithm", "")]].concat();
    open("127.0.0.1", port, &unchecked).await.unwrap();
    let untrusted = [
        ("security.protocol", "SSL"),
        ("ssl.truststore.type", "PEM"),
        ("ssl.truststore.location", other.as_str()),
    ];
    assert_eq!(
        open("localhost", port, &untrusted).await.unwrap_err().text(),
        "SSL handshake failed"
    );
    assert!(!e.is_retriable());
}

#[tokio::test]
async fn a_login_has_the_newest_version_that_both_sides_know() {
    let props = [
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", "a.PlainLoginModule required username=u password=p;"),
    ];
    let ours = ApiKey::SaslAuthenticate.versions().max;
    for (theirs, expected) in [(0, Some(0)), (1, Some(1)), (99, Some(ours)), (-1, None)] {
        let seen: Arc<Mutex<Option<i16>>> = Arc::default();
        let log = seen.clone();
        let script: Script = Arc::new(move |incoming: &ScriptedRequest| match incoming.key {
            ApiKey::ApiVersions => {
                let mut all = versions();
                let authenticate = all
                    .api_keys
                    .iter_mut()
                    .find(|api| api.api_key == ApiKey::SaslAuthenticate as i16);
                authenticate.unwrap().max_version = theirs;
                incoming.answer(&all)
            }
            ApiKey::SaslHandshake => incoming.answer(&SaslHandshakeResponse::default()),
            _ => {
                *log.lock() = Some(incoming.version);
                incoming.answer(&SaslAuthenticateResponse::default())
            }
        });
        let opened = open("127.0.0.1", serve(None, script).await, &props).await;
        assert_eq!((*seen.lock(), opened.is_ok()), (expected, expected.is_some()));
    }
}

/// A broker that authenticates one user with SCRAM-SHA-512, for a session of `session_ms`.
fn scram_script(session_ms: i64) -> Script {
    let state: Mutex<Option<ScramServer>> = Mutex::default();
    Arc::new(move |incoming: &ScriptedRequest| match incoming.key {
        ApiKey::ApiVersions => incoming.answer(&versions()),
        ApiKey::SaslHandshake => {
            incoming.answer(&SaslHandshakeResponse::default().with_mechanisms(vec![StrBytes::from_static_str("X")]))
        }
        ApiKey::SaslAuthenticate => {
            let request = SaslAuthenticateRequest::decode(&mut incoming.body.clone(), incoming.version).unwrap();
            let mut state = state.lock();
            let answer = SaslAuthenticateResponse::default();
            let answer = match state.take() {
                None => {
                    let mechanism = ScramMechanism::Sha512;
                    let mut server = ScramServer::new(mechanism, &request.auth_bytes).unwrap();
                    let credential = ScramCredential::new(mechanism, "secret", b"salt".to_vec(), 4096);
                    let challenge = server.challenge(credential);
                    *state = Some(server);
                    answer.with_auth_bytes(challenge.into())
                }
                Some(server) => match server.verify(&request.auth_bytes) {
                    Ok(end) => answer.with_auth_bytes(end.into()).with_session_lifetime_ms(session_ms),
                    Err(_) => answer
                        .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.code())
                        .with_error_message(Some(StrBytes::from_static_str("no"))),
                },
            };
            incoming.answer(&answer)
        }
        _ => Reply::HangUp,
    })
}

#[tokio::test]
async fn scram_accepts_only_the_right_password_and_sessions_expire() {
    let login = |password: &str| {
        format!(
            "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"u\" password=\"{password}\";"
        )
    };
    let good = login("secret");
    let bad = login("wrong");
    fn props(jaas: &str) -> [(&str, &str); 3] {
        [
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "SCRAM-SHA-512"),
            ("sasl.jaas.config", jaas),
        ]
    }

    let port = serve(None, scram_script(0)).await;
    let conn = open("127.0.0.1", port, &props(&good)).await.unwrap();
    assert!(!conn.is_stale());
    let e = open("127.0.0.1", port, &props(&bad)).await.unwrap_err();
    assert_eq!(
        e.to_string(),
        "org.apache.kafka.common.errors.SaslAuthenticationException: no"
    );

    let port = serve(None, scram_script(1)).await;
    let conn = open("127.0.0.1", port, &props(&good)).await.unwrap();
    tokio::time::sleep(Duration::from_millis(2)).await;
    assert!(
        conn.is_stale() && !conn.is_closed(),
        "the session of one millisecond has expired"
    );
}
