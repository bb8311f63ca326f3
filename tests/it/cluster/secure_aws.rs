//! Logins with AWS's IAM. A proxy in front of a broker checks signatures as MSK would. All keys are made up, and no
//! endpoint of AWS is ever asked.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use kt::wire::api::ApiKey;
use kt::wire::messages::{
    SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest, SaslHandshakeResponse,
};
use kt::wire::{ErrorCode, frame};
use ring::{digest, hmac};

use super::secure_client::Client;
use crate::support::broker::Broker;
use crate::support::free_ports;
use crate::support::wire::text;

const SECRET: &str = "made/up+secret";
const SIGNED: [&str; 7] = [
    "Action",
    "X-Amz-Algorithm",
    "X-Amz-Credential",
    "X-Amz-Date",
    "X-Amz-Expires",
    "X-Amz-Security-Token",
    "X-Amz-SignedHeaders",
];

fn hex(bytes: impl AsRef<[u8]>) -> String {
    bytes.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

/// `fields` are named in lower case.
fn is_signed(fields: &BTreeMap<String, String>) -> bool {
    let encode = |value: &String| value.replace('/', "%2F").replace(':', "%3A");
    let pair = |name: &&str| Some(format!("{name}={}", encode(fields.get(&name.to_lowercase())?)));
    let query = SIGNED.iter().filter_map(pair).collect::<Vec<_>>().join("&");
    let hash = |text: &str| hex(digest::digest(&digest::SHA256, text.as_bytes()));
    let request = format!("GET\n/\n{query}\nhost:{}\n\nhost\n{}", fields["host"], hash(""));
    let time = &fields["x-amz-date"];
    let scope = [&time[..8], "eu-west-1", "kafka-cluster", "aws4_request"];
    let signed = format!("AWS4-HMAC-SHA256\n{time}\n{}\n{}", scope.join("/"), hash(&request));
    let sign = |key: Vec<u8>, text: &str| {
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes())
            .as_ref()
            .to_vec()
    };
    let signature = scope
        .into_iter()
        .chain([signed.as_str()])
        .fold(format!("AWS4{SECRET}").into_bytes(), sign);
    hex(signature) == fields["x-amz-signature"]
}

/// Returns the response to a login, or `None` to refuse it.
fn confirmation(mechanism: &str, message: &[u8]) -> Option<&'static str> {
    if mechanism == "AWS_MSK_IAM" {
        return is_signed(&serde_json::from_slice(message).ok()?)
            .then_some(r#"{"version":"2020_10_22","request-id":"1"}"#);
    }
    let token = str::from_utf8(message)
        .ok()?
        .split_once("auth=Bearer ")?
        .1
        .trim_end_matches('\u{1}');
    let url = String::from_utf8(URL_SAFE_NO_PAD.decode(token).ok()?).ok()?;
    let (host, query) = url.strip_prefix("https://")?.split_once('?')?;
    let pairs = query
        .split('&')
        .filter_map(|pair| pair.split_once('='))
        .chain([("host", host)]);
    is_signed(
        &pairs
            .map(|(name, value)| (name.to_lowercase(), value.to_owned()))
            .collect(),
    )
    .then_some("")
}

fn read_frame(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut frame = length.to_vec();
    frame.resize(4 + u32::from_be_bytes(length) as usize, 0);
    stream.read_exact(&mut frame[4..]).map(|()| frame)
}

/// Lets nothing but ApiVersions through before the login.
fn guard(mut client: TcpStream, broker: &str) -> io::Result<()> {
    let mut broker = TcpStream::connect(broker)?;
    let mut mechanism = String::new();
    loop {
        let request = read_frame(&mut client)?;
        let mut body = Bytes::copy_from_slice(&request[4..]);
        let (key, header) = frame::decode_request_header(&mut body).expect("a request");
        let (version, id) = (header.request_api_version, header.correlation_id);
        let header_version = key.response_header_version(version);
        match key {
            ApiKey::ApiVersions => {
                broker.write_all(&request)?;
                client.write_all(&read_frame(&mut broker)?)?;
            }
            ApiKey::SaslHandshake => {
                let request: SaslHandshakeRequest = frame::decode(&mut body, version, "").expect("a handshake");
                mechanism = request.mechanism.to_string();
                let response = frame::encode_response(&SaslHandshakeResponse::default(), version, header_version, id);
                client.write_all(&response.expect("a response"))?;
            }
            ApiKey::SaslAuthenticate => {
                let request: SaslAuthenticateRequest = frame::decode(&mut body, version, "").expect("a login");
                let (confirmation, response) = (
                    confirmation(&mechanism, &request.auth_bytes),
                    SaslAuthenticateResponse::default(),
                );
                let response = match confirmation {
                    Some(message) => response.with_auth_bytes(message.into()),
                    None => response
                        .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.code())
                        .with_error_message(Some(text("Access denied"))),
                };
                client
                    .write_all(&frame::encode_response(&response, version, header_version, id).expect("a response"))?;
                if confirmation.is_some() {
                    break;
                }
            }
            _ => return Ok(()),
        }
    }
    let (mut from_broker, mut to_client) = (broker.try_clone()?, client.try_clone()?);
    thread::spawn(move || io::copy(&mut from_broker, &mut to_client));
    let copied = io::copy(&mut client, &mut broker);
    broker.shutdown(Shutdown::Both).and(copied.map(drop))
}

/// Returns a broker, and the address of its proxy.
fn msk() -> (Broker, String) {
    let proxy = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = proxy.local_addr().expect("a bound socket").to_string();
    let [inner, behind] = free_ports(2).try_into().expect("two ports");
    let broker = Broker::with(&[
        (
            "listeners",
            &format!("PLAINTEXT://127.0.0.1:{inner},IAM://127.0.0.1:{behind}"),
        ),
        (
            "advertised.listeners",
            &format!("PLAINTEXT://127.0.0.1:{inner},IAM://{address}"),
        ),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,IAM:PLAINTEXT"),
    ]);
    thread::spawn(move || {
        for client in proxy.incoming().flatten() {
            thread::spawn(move || guard(client, &format!("127.0.0.1:{behind}")));
        }
    });
    (broker, address)
}

/// Tests a mechanism with the properties that AWS documents for it, but without TLS.
fn assert_logs_in(properties: &str, module: &str) {
    let (_broker, address) = msk();
    let nowhere = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    let client = |options: &str| {
        let jaas = format!("sasl.jaas.config={module} required awsMaxRetries=\"0\" {options};");
        let client = Client::new(
            &address,
            &format!("security.protocol=SASL_PLAINTEXT\n{properties}\n{jaas}"),
        )
        .with("AWS_EC2_METADATA_DISABLED", "true")
        .with("AWS_REGION", "eu-west-1")
        .with("AWS_ENDPOINT_URL_STS", &nowhere)
        .with("AWS_CONTAINER_CREDENTIALS_FULL_URI", &nowhere);
        let keys = format!("[ops]\naws_access_key_id=OPS\naws_secret_access_key={SECRET}\naws_session_token=a/b\n");
        let file = client.file("credentials", &keys);
        client.with("AWS_SHARED_CREDENTIALS_FILE", &file)
    };
    client("awsProfileName=ops").does_the_everyday_job("iam");
    client("").is_refused(&["Failed to find AWS IAM Credentials", "Set AWS_PROFILE"]);
    let stranger = client("awsProfileName=typo")
        .with("AWS_ACCESS_KEY_ID", "OTHER")
        .with("AWS_SECRET_ACCESS_KEY", "other");
    stranger.is_refused(&["Access denied", "(profile typo: it is not in AWS's files"]);
}

#[test]
fn aws_msk_iam_logs_in() {
    let handler = "sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler";
    assert_logs_in(
        &format!("sasl.mechanism=AWS_MSK_IAM\n{handler}"),
        "software.amazon.msk.auth.iam.IAMLoginModule",
    );
}

#[test]
fn oauthbearer_logs_in_with_iam() {
    let handler = "callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
    assert_logs_in(
        &format!("sasl.mechanism=OAUTHBEARER\nsasl.login.{handler}\nsasl.client.{handler}"),
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
    );
}
