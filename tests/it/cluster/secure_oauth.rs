//! OAUTHBEARER: unsecured tokens from Java and librdkafka, and signed ones, with keys from a file and from a server
//! that replaces them.

use std::collections::HashMap;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kt::wire::tls::{ClientAuth, TlsMaterial, server_config};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use super::secure::certificates;
use crate::support::broker::Broker;
use crate::support::process::run_kt;
use crate::support::rdkafka::visible_topics;
use crate::support::tools::Tools;

const LOGIN_MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";

/// Starts a broker with only an OAUTHBEARER listener, where carol may do everything and others nothing.
fn broker(settings: &[(&str, &str)]) -> Broker {
    let all = [
        &[
            ("listeners", "SASL_PLAINTEXT://127.0.0.1:0"),
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            (
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ),
            ("super.users", "User:carol"),
        ],
        settings,
    ];
    Broker::with(&all.concat())
}

#[kt_needs::with_and_without_java]
fn unsecured_tokens_identify_the_user(with_java: bool) {
    let broker = broker(&[]);
    let seen = |principal: &str| {
        let jaas = format!("{LOGIN_MODULE} required unsecuredLoginStringClaim_sub=\"{principal}\";");
        let props = [
            ("bootstrap.servers", broker.bootstrap()),
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "OAUTHBEARER"),
            ("sasl.jaas.config", &jaas),
        ];
        visible_topics(&props.into_iter().collect())
    };
    if with_java {
        let work = tempfile::tempdir().expect("a temp dir");
        let config = work.path().join("carol.properties");
        let jaas = format!("{LOGIN_MODULE} required unsecuredLoginStringClaim_sub=\"carol\";");
        let text = format!("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config={jaas}\n");
        std::fs::write(&config, text).expect("a file");
        let config = config.display().to_string();
        let argv = [
            "--bootstrap-server",
            broker.bootstrap(),
            "--command-config",
            &config,
            "--create",
            "--topic",
            "of-java",
        ];
        let done = Tools::kafka(work.path()).run("kafka-topics.sh", &argv.map(str::to_owned), b"");
        assert_eq!(done.exit, 0, "{}{}", done.out(), done.err());
        assert_eq!(seen("carol"), 1);
    }
    assert_eq!(seen("dave"), 0, "dave can log in but has no rights");
}

/// An issuer of signed tokens.
struct Issuer {
    key: EcdsaKeyPair,
    id: &'static str,
}

impl Issuer {
    fn new(id: &'static str) -> Self {
        let random = SystemRandom::new();
        let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random).expect("a key");
        let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8.as_ref(), &random).expect("a key");
        Self { key, id }
    }

    fn key_set(&self) -> String {
        let point = self.key.public_key().as_ref();
        let (x, y) = (
            URL_SAFE_NO_PAD.encode(&point[1..33]),
            URL_SAFE_NO_PAD.encode(&point[33..]),
        );
        format!(
            r#"{{"keys":[{{"kty":"EC","crv":"P-256","kid":"{}","x":"{x}","y":"{y}"}}]}}"#,
            self.id
        )
    }

    fn token(&self, subject: &str, audience: &str) -> String {
        let now = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .expect("after 1970")
            .as_secs();
        let header = format!(r#"{{"alg":"ES256","kid":"{}"}}"#, self.id);
        let claims = format!(
            r#"{{"sub":"{subject}","aud":"{audience}","iss":"https://issuer","iat":{now},"exp":{}}}"#,
            now + 300
        );
        let signed = format!("{}.{}", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims));
        let signature = self
            .key
            .sign(&SystemRandom::new(), signed.as_bytes())
            .expect("a signature");
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

/// Creates a topic with a token that the client reads from a file.
fn create_topic(broker: &Broker, token: &str, topic: &str) -> (i32, String) {
    let work = tempfile::tempdir().expect("a temp dir");
    let file = work.path().join("token.jwt");
    std::fs::write(&file, token).expect("a file");
    let jaas = format!("{LOGIN_MODULE} required;");
    create_topic_with(broker, &jaas, &format!("file://{}", file.display()), topic)
}

/// Creates a topic with a token that the client gets from `token_url`.
fn create_topic_with(broker: &Broker, jaas: &str, token_url: &str, topic: &str) -> (i32, String) {
    let work = tempfile::tempdir().expect("a temp dir");
    let config = work.path().join("client.properties");
    let lines = [
        format!("bootstrap.servers={}", broker.bootstrap()),
        "security.protocol=SASL_PLAINTEXT".to_owned(),
        "sasl.mechanism=OAUTHBEARER".to_owned(),
        "sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"
            .to_owned(),
        format!("sasl.jaas.config={jaas}"),
        format!("sasl.oauthbearer.token.endpoint.url={token_url}"),
    ];
    std::fs::write(&config, lines.join("\n")).expect("a file");
    let config = config.display().to_string();
    let done = run_kt(
        &["topics", "--command-config", &config, "--create", "--topic", topic],
        b"",
    );
    (done.exit, format!("{}{}", done.out(), done.err()))
}

#[test]
fn signed_tokens_are_checked_against_a_file() {
    let (issuer, stranger) = (Issuer::new("one"), Issuer::new("one"));
    let work = tempfile::tempdir().expect("a temp dir");
    let file = work.path().join("jwks.json");
    std::fs::write(&file, issuer.key_set()).expect("a file");
    let url = format!("file://{}", file.display());
    let broker = broker(&[
        ("sasl.oauthbearer.jwks.endpoint.url", &url),
        ("sasl.oauthbearer.expected.audience", "kafka"),
        ("sasl.oauthbearer.expected.issuer", "https://issuer"),
    ]);
    let (exit, output) = create_topic(&broker, &issuer.token("carol", "kafka"), "signed");
    assert_eq!(exit, 0, "{output}");
    let (exit, output) = create_topic(&broker, &issuer.token("dave", "kafka"), "other");
    assert!(
        exit != 0 && output.contains("uthorization"),
        "dave has no rights: {output}"
    );
    for wrong in [stranger.token("carol", "kafka"), issuer.token("carol", "others")] {
        let (exit, output) = create_topic(&broker, &wrong, "wrong");
        assert!(exit != 0 && output.contains("invalid_token"), "{output}");
    }
}

/// Sends the same response to every request, until the test ends.
fn serve(answer: Arc<Mutex<String>>, tls: Option<Arc<ServerConfig>>) -> u16 {
    let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let port = listener.local_addr().expect("a bound socket").port();
    thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let body = answer.lock().expect("a lock").clone();
            // A client may refuse the certificate.
            let _ = match tls.clone() {
                Some(tls) => respond(
                    StreamOwned::new(ServerConnection::new(tls).expect("TLS"), socket),
                    &body,
                ),
                None => respond(socket, &body),
            };
        }
    });
    port
}

fn respond(mut stream: impl Read + Write, body: &str) -> std::io::Result<()> {
    let _ = stream.read(&mut [0; 4096])?;
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    stream.write_all(format!("{head}{body}").as_bytes())?;
    stream.flush()?;
    // Closing with unread bytes would reset the connection.
    std::io::copy(&mut stream, &mut std::io::sink()).map(drop)
}

#[test]
fn an_issuer_may_have_a_private_ca() {
    let work = tempfile::tempdir().expect("a temp dir");
    let file = |name: &str, content: &str| {
        let path = work.path().join(name);
        std::fs::write(&path, content).expect("a file");
        path.display().to_string()
    };
    let certificates = certificates();
    let keystore = file("issuer.pem", &certificates.server);
    let settings = HashMap::from([("ssl.keystore.type", "PEM"), ("ssl.keystore.location", &keystore)]);
    let material = TlsMaterial::read(&|name| settings.get(name).copied()).expect("a keystore");
    let tls = server_config(material.identity.expect("a key"), &ClientAuth::None).expect("TLS");
    let url_of = |body: String| format!("https://127.0.0.1:{}/", serve(Arc::new(body.into()), Some(tls.clone())));
    let issuer = Issuer::new("one");
    let keys_url = url_of(issuer.key_set());
    let token_url = url_of(format!(r#"{{"access_token":"{}"}}"#, issuer.token("carol", "kafka")));

    let truststore = file("ca.pem", &certificates.authority);
    let trust = format!(r#"ssl.truststore.type="PEM" ssl.truststore.location="{truststore}""#);
    let broker = broker(&[
        ("sasl.oauthbearer.jwks.endpoint.url", &keys_url),
        ("sasl.oauthbearer.expected.audience", "kafka"),
        (
            "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config",
            &format!("{LOGIN_MODULE} required {trust};"),
        ),
    ]);
    let create_topic = |trust: &str| {
        let jaas = format!(r#"{LOGIN_MODULE} required clientId="id" clientSecret="secret" {trust};"#);
        create_topic_with(&broker, &jaas, &token_url, "private")
    };
    let (exit, output) = create_topic("");
    assert!(exit != 0 && output.contains("UnknownIssuer"), "{output}");
    let (exit, output) = create_topic(&trust);
    assert_eq!(exit, 0, "{output}");
}

#[test]
fn changed_keys_are_fetched_again() {
    let (old, new) = (Issuer::new("old"), Issuer::new("new"));
    let served = Arc::new(Mutex::new(old.key_set()));
    let url = format!("http://127.0.0.1:{}/keys", serve(served.clone(), None));
    let broker = broker(&[
        ("sasl.oauthbearer.jwks.endpoint.url", &url),
        ("sasl.oauthbearer.expected.audience", "x"),
    ]);
    let (exit, output) = create_topic(&broker, &old.token("carol", "x"), "first");
    assert_eq!(exit, 0, "{output}");
    *served.lock().expect("a lock") = new.key_set();
    let started = Instant::now();
    // The first attempt shows the broker that there is a new key.
    while create_topic(&broker, &new.token("carol", "x"), "second").0 != 0 {
        assert!(
            started.elapsed() < Duration::from_secs(20),
            "the new key was never fetched"
        );
        thread::sleep(Duration::from_millis(100));
    }
    let (exit, _) = create_topic(&broker, &old.token("carol", "x"), "third");
    assert_ne!(exit, 0, "the old key is gone");
}

#[test]
fn a_broker_without_its_keys_does_not_start() {
    let work = tempfile::tempdir().expect("a temp dir");
    let settings = [
        ("listeners", "SASL_PLAINTEXT://127.0.0.1:0"),
        ("sasl.enabled.mechanisms", "OAUTHBEARER"),
        ("sasl.oauthbearer.jwks.endpoint.url", "file:///no/such/keys"),
    ];
    let output = Broker::on(&work.path().join("data"), &settings)
        .err()
        .unwrap_or_default();
    assert!(output.contains("/no/such/keys"), "{output}");
}
