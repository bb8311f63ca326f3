//! Tests of unsecured tokens, the token cache, and Kafka's and Strimzi's handlers. The token endpoint, or *issuer*, is
//! an `HttpServer` on loopback that returns scripted responses and records the requests.

use std::collections::HashMap;

use base64::engine::general_purpose::STANDARD;
use ring::signature::{self, KeyPair as _, UnparsedPublicKey};
use serde_json::json;

use super::*;
use kt_test_env::{HttpServer, Request as HttpRequest};

const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
const SECRET: &str = "clientId=id clientSecret=secret";
/// For the subject `svc`, until the year 5138.
pub(super) const JWT: &str = "e30.eyJzdWIiOiJzdmMiLCJleHAiOjk5OTk5OTk5OTk5fQ.sig";
const BEARER: (&str, &str) = (
    "sasl.oauthbearer.jwt.retriever.class",
    "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever",
);

/// Creates a token source from JAAS options, client properties and environment variables.
pub(super) fn source_in(
    options: &str,
    props: &[(&str, &str)],
    variables: &[(&str, &str)],
) -> Result<TokenSource, ApiError> {
    let entry = JaasEntry::parse(&format!("{MODULE} {options};")).unwrap();
    TokenSource::shared(&entry, &props.iter().copied().collect(), &Environment::of(variables))
}

fn source(options: &str, props: &[(&str, &str)]) -> Result<TokenSource, ApiError> {
    source_in(options, props, &[])
}

/// An issuer that first fails with each of these statuses.
fn issuer(failures: &[u16]) -> HttpServer {
    let token = json!({"access_token": JWT}).to_string();
    let failures = failures
        .iter()
        .map(|status| (*status, r#"{"error":"no","hidden":"x"}"#));
    HttpServer::in_turn(&failures.chain([(200, token.as_str())]).collect::<Vec<_>>())
}

/// Gets a token from `issuer` with Kafka's handler.
fn token_of(issuer: &HttpServer, options: &str, props: &[(&str, &str)]) -> Result<Token, ApiError> {
    source(options, &[props, &[(kafka::ENDPOINT_URL, &issuer.url)]].concat())?.token()
}

/// Returns the one request that these settings cause.
fn only_request(options: &str, props: &[(&str, &str)]) -> HttpRequest {
    let issuer = issuer(&[]);
    assert_eq!(token_of(&issuer, options, props).unwrap().principal, "svc");
    let [request] = issuer.requests().try_into().unwrap();
    request
}

fn parse_form(encoded: &str) -> HashMap<String, String> {
    form_urlencoded::parse(encoded.as_bytes()).into_owned().collect()
}

/// Returns the `ID:SECRET` of a request's Basic authentication.
fn basic_auth_of(request: &HttpRequest) -> Option<String> {
    let encoded = request.headers.get("authorization")?.strip_prefix("Basic ").unwrap();
    String::from_utf8(STANDARD.decode(encoded).unwrap()).ok()
}

/// Decodes the header (index 0) or the claims (index 1) of a JWT.
pub(super) fn decode_jwt_part(jwt: &str, index: usize) -> Value {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(jwt.split('.').nth(index).unwrap()).unwrap()).unwrap()
}

/// Writes a file with a byte order mark and CRLF, as an editor on Windows might. Returns its path.
pub(super) fn write_file(dir: &tempfile::TempDir, name: &str, text: &str) -> String {
    let path = dir.path().join(name);
    std::fs::write(&path, format!("\u{feff}{text}\n").replace('\n', "\r\n")).unwrap();
    path.display().to_string()
}

#[test]
fn an_unsecured_token_has_the_configured_claims() {
    let options = "unsecuredLoginStringClaim_sub=\"admin\" unsecuredLoginListClaim_scope=\",a,b\" \
                   unsecuredLoginNumberClaim_n=\"1.5\" unsecuredLoginExtension_trace=\"x\"";
    let source = source(options, &[]).unwrap();
    let token = source.token().unwrap();
    assert_eq!((token.principal.as_str(), source.extensions().len()), ("admin", 1));
    assert_eq!(token.value.split('.').skip(2).collect::<Vec<_>>(), [""]);
    let claims = decode_jwt_part(&token.value, 1);
    assert_eq!(
        (&claims["sub"], &claims["scope"], &claims["n"]),
        (&json!("admin"), &json!(["a", "b"]), &json!(1.5))
    );
    assert!(parse_jwt(&token.value).unwrap().expires_ms > now_ms() + 3_500_000);
    assert_eq!(source.token().unwrap().value, token.value, "cached while valid");
}

#[test]
fn a_token_needs_a_principal_and_an_endpoint_needs_credentials() {
    let e = source("unsecuredLoginStringClaim_x=\"y\"", &[])
        .unwrap()
        .token()
        .unwrap_err();
    assert_eq!(e.text(), "No principal name in JWT claim: sub");
    let e = token_of(&issuer(&[]), "", &[]).unwrap_err();
    assert_eq!(
        e.text(),
        "The OAuth configuration option clientId value must be non-null"
    );
}

#[test]
fn a_token_is_fetched_with_client_credentials() {
    let sent = only_request("clientId=id clientSecret=\"s/t\" scope=\"a b%3Ac\"", &[]);
    assert_eq!(sent.form, parse_form("grant_type=client_credentials&scope=a+b:c"));
    assert_eq!(basic_auth_of(&sent).unwrap(), "id:s/t");

    let sent = only_request(
        "clientId=id clientSecret=\"s/t\" scope=\"a&b\"",
        &[("sasl.oauthbearer.header.urlencode", "true")],
    );
    assert_eq!(
        (sent.form["scope"].as_str(), basic_auth_of(&sent).unwrap()),
        ("a&b", "id:s%2Ft".into())
    );
}

#[test]
fn clients_with_the_same_settings_share_a_token() {
    let issuer = issuer(&[]);
    let client = |options: &str| source(options, &[(kafka::ENDPOINT_URL, &issuer.url)]).unwrap();
    let clients = [SECRET, SECRET, "clientId=other clientSecret=secret extension_k=v"].map(client);
    assert!(clients.iter().all(|client| client.token().unwrap().value == JWT));
    assert_eq!(issuer.requests().len(), 2);
    assert_eq!(clients[2].extensions(), [("k".to_string(), "v".to_string())]);
}

#[test]
fn a_token_is_replaced_early_and_outlasts_a_failing_issuer() {
    // The results are taken from the end: a token until 1000 ms, a token until 2000 ms, and then two failures.
    let expiries = Mutex::new(vec![Err("down"), Err("down"), Ok(2000), Ok(1000)]);
    let retrieve = move || {
        Ok(Token {
            value: String::new(),
            principal: String::new(),
            expires_ms: expiries.lock().pop().unwrap()?,
        })
    };
    let source = Source {
        retrieve: Box::new(retrieve),
        iam: None,
        extensions: Vec::new(),
        current: Mutex::default(),
        has_had_token: Default::default(),
    };

    // The first token is replaced after 80% of its lifetime. The second is used until it expires.
    let seen = [0, 799, 800, 1900, 2000].map(|now_ms| source.token(|| now_ms).map(|token| token.expires_ms));
    assert_eq!(seen, [Ok(1000), Ok(1000), Ok(2000), Ok(2000), Err("down".into())]);
}

#[test]
fn a_busy_issuer_is_asked_again_and_one_that_refuses_is_not() {
    let quick = [("sasl.login.retry.backoff.ms", "1")];
    let busy = issuer(&[429, 500, 502, 503, 504, 408]);
    assert_eq!(token_of(&busy, SECRET, &quick).unwrap().value, JWT);
    assert_eq!(busy.requests().len(), 7);

    // A refusal is reported at once, with only the error fields of the body.
    for status in [400, 401, 403, 404, 501] {
        let refusing = issuer(&[status]);
        let e = token_of(&refusing, SECRET, &quick).unwrap_err();
        let expected = format!(
            "{}: The response code {status} and error response {{\"no\" - }} was",
            refusing.url
        );
        assert!(e.text().contains(&expected), "{e}");
        assert_eq!(refusing.requests().len(), 1);
    }

    // The retries end at the limit.
    let down = HttpServer::in_turn(&[(503, "")]);
    let e = token_of(&down, SECRET, &[("sasl.login.retry.backoff.max.ms", "150")]).unwrap_err();
    assert!(
        e.text().contains("The response code 503") && down.requests().len() <= 3,
        "{e}"
    );
}

#[test]
fn an_assertion_in_a_file_is_the_grant_or_replaces_the_secret() {
    let dir = tempfile::tempdir().unwrap();
    let path = write_file(&dir, "assertion", "a.b.c");
    let props = [
        ("sasl.oauthbearer.assertion.file", path.as_str()),
        ("sasl.oauthbearer.scope", "x y"),
    ];

    // With the jwt-bearer retriever, the assertion is the grant.
    let sent = only_request("", &[&props[..], &[BEARER]].concat());
    assert_eq!(
        sent.form,
        parse_form("grant_type=urn:ietf:params:oauth:grant-type:jwt-bearer&assertion=a.b.c&scope=x+y")
    );

    // With client credentials, the assertion replaces the secret.
    let sent = only_request(SECRET, &props);
    let expected = "grant_type=client_credentials&client_id=id&scope=x+y&client_assertion=a.b.c&\
                    client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
    assert_eq!((basic_auth_of(&sent), sent.form), (None, parse_form(expected)));

    // A `file:` URL has the token itself.
    let url = format!("file://{}", write_file(&dir, "a token", JWT).replace(' ', "%20"));
    assert_eq!(
        source("", &[(kafka::ENDPOINT_URL, &url)])
            .unwrap()
            .token()
            .unwrap()
            .value,
        JWT
    );
}

fn assert_signed(jwt: &str, algorithm: &'static dyn signature::VerificationAlgorithm, key: &[u8]) {
    let (signed, signature) = jwt.rsplit_once('.').unwrap();
    let signature = URL_SAFE_NO_PAD.decode(signature).unwrap();
    UnparsedPublicKey::new(algorithm, key)
        .verify(signed.as_bytes(), &signature)
        .unwrap();
}

#[test]
fn an_assertion_is_signed_with_an_encrypted_rsa_key() {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/fixtures/tls/client-encrypted.key"
    );
    let props = [
        ("sasl.oauthbearer.assertion.private.key.file", path),
        ("sasl.oauthbearer.assertion.claim.iss", "me"),
        ("sasl.oauthbearer.assertion.private.key.passphrase", "keysecret"),
    ];
    let jwt = &only_request("", &props).form["client_assertion"];
    let key = kt_formats::wire::tls::private_key(&read_text(path).unwrap(), Some("keysecret")).unwrap();
    let key = signature::RsaKeyPair::from_pkcs8(key.secret_der()).unwrap();
    assert_signed(jwt, &signature::RSA_PKCS1_2048_8192_SHA256, key.public_key().as_ref());
    assert_eq!(decode_jwt_part(jwt, 0), json!({"alg": "RS256", "typ": "JWT"}));
    let now = decode_jwt_part(jwt, 1)["iat"].as_i64().unwrap();
    assert!((now_ms() / 1000 - now).abs() < 60);
    assert_eq!(
        decode_jwt_part(jwt, 1),
        json!({"iss": "me", "iat": now, "exp": now + 300, "nbf": now - 60})
    );

    // Without the passphrase:
    let e = token_of(&issuer(&[]), "", &props[..2]).unwrap_err();
    assert!(
        e.text()
            .ends_with("sasl.oauthbearer.assertion.private.key.passphrase is not set"),
        "{e}"
    );
}

#[test]
fn an_assertion_has_the_claims_of_its_template_and_is_new_in_each_attempt() {
    let dir = tempfile::tempdir().unwrap();
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let key_file = write_file(&dir, "key", &key.serialize_pem());
    let template = r#"{"header": {"kid": "k", "alg": "none"}, "payload": {"aud": ["t"], "exp": 1}}"#;
    let template = write_file(&dir, "template", template);
    let props = [
        BEARER,
        ("sasl.oauthbearer.assertion.private.key.file", &key_file),
        ("sasl.oauthbearer.assertion.template.file", &template),
        ("sasl.oauthbearer.assertion.claim.aud", "overridden"),
        ("sasl.oauthbearer.assertion.claim.sub", "me"),
        ("sasl.oauthbearer.assertion.claim.exp.seconds", "7"),
        ("sasl.oauthbearer.assertion.claim.nbf.seconds", "0"),
        ("sasl.oauthbearer.assertion.claim.jti.include", "true"),
        ("sasl.oauthbearer.assertion.algorithm", "ES256"),
    ];

    // The first attempt fails, so the issuer gets two assertions.
    let issuer = issuer(&[503]);
    token_of(&issuer, "", &props).unwrap();
    let requests = issuer.requests();
    let [first, jwt] = [0, 1].map(|i| &requests[i].form["assertion"]);
    assert_signed(jwt, &signature::ECDSA_P256_SHA256_FIXED, key.public_key_raw());
    assert_eq!(
        decode_jwt_part(jwt, 0),
        json!({"kid": "k", "alg": "ES256", "typ": "JWT"})
    );
    let claims = decode_jwt_part(jwt, 1);
    let now = claims["iat"].as_i64().unwrap();
    assert_eq!(
        claims,
        json!({"aud": ["t"], "sub": "me", "iat": now, "nbf": now, "exp": now + 7, "jti": claims["jti"]})
    );
    assert_ne!(claims["jti"], decode_jwt_part(first, 1)["jti"]);

    // The default algorithm does not fit this elliptic-curve key.
    let e = token_of(&issuer, "", &props[..2]).unwrap_err();
    assert!(
        e.text().ends_with("RS256 needs an RSA key with 2048 to 4096 bits"),
        "{e}"
    );
}

fn strimzi(issuer: &HttpServer, options: &str, variables: &[(&str, &str)]) -> Result<TokenSource, ApiError> {
    let handler = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";
    let options = format!(
        "oauth.token.endpoint.uri=\"{}\" oauth.client.id=id {options}",
        issuer.url
    );
    source_in(&options, &[("sasl.login.callback.handler.class", handler)], variables)
}

#[test]
fn strimzis_options_choose_the_grant() {
    let dir = tempfile::tempdir().unwrap();
    let path = write_file(&dir, "secret", "a.b.c");

    // Each case has the options, and the Basic authentication and the form that they lead to.
    for (options, client, fields) in [
        (
            "oauth.client.secret=s oauth.scope=\"a b\" oauth.audience=kafka",
            Some("id:s"),
            "grant_type=client_credentials&scope=a+b&audience=kafka",
        ),
        (
            "oauth.client.secret=s oauth.client.credentials.grant.type=own",
            Some("id:s"),
            "grant_type=own",
        ),
        (
            "oauth.refresh.token=r",
            None,
            "grant_type=refresh_token&refresh_token=r&client_id=id",
        ),
        (
            &format!("oauth.refresh.token.location=\"{path}\" oauth.client.secret=s"),
            Some("id:s"),
            "grant_type=refresh_token&refresh_token=a.b.c&client_id=id",
        ),
        (
            "oauth.password.grant.username=u oauth.password.grant.password=\"p&q\"",
            Some("id:"),
            "grant_type=password&username=u&password=p%26q",
        ),
        (
            &format!("oauth.client.assertion.location=\"{path}\" oauth.client.assertion.type=t"),
            None,
            "grant_type=client_credentials&client_id=id&client_assertion=a.b.c&client_assertion_type=t",
        ),
    ] {
        let issuer = issuer(&[]);
        assert_eq!(strimzi(&issuer, options, &[]).unwrap().token().unwrap().value, JWT);
        let [sent] = issuer.requests().try_into().unwrap();
        assert_eq!(
            (basic_auth_of(&sent).as_deref(), sent.form),
            (client, parse_form(fields)),
            "{options}"
        );
    }

    let e = strimzi(&issuer(&[]), "", &[]).unwrap_err();
    assert!(
        e.text()
            .starts_with("Strimzi's OAuth authentication needs oauth.client.secret, "),
        "{e}"
    );
}

#[test]
fn strimzis_options_may_come_from_the_environment_and_its_tokens_may_be_opaque() {
    let issuer = HttpServer::in_turn(&[
        (503, ""),
        (503, ""),
        (200, r#"{"access_token":"opaque","expires_in":500}"#),
    ]);

    // By default there is no retry, so the first 503 is an error.
    assert!(strimzi(&issuer, "oauth.client.secret=s", &[]).unwrap().token().is_err());

    // One retry gets past the second 503. A system property overrides a variable, which overrides an option.
    let options = "oauth.http.retries=\"1\" oauth.sasl.extension.k=v oauth.include.accept.header=false";
    let variables = [
        ("OAUTH_CLIENT_ID", "variable"),
        ("OAUTH_CLIENT_SECRET", "variable"),
        ("KAFKA_OPTS", "-Doauth.client.secret=property"),
    ];
    let source = strimzi(&issuer, options, &variables).unwrap();
    let token = source.token().unwrap();
    assert_eq!(token.value, "opaque");
    assert!((440_000..=500_000).contains(&(token.expires_ms - now_ms())));
    assert_eq!(source.extensions(), [("k".to_string(), "v".to_string())]);
    let [first, _, last] = issuer.requests().try_into().unwrap();
    assert_eq!(basic_auth_of(&last).unwrap(), "variable:property");
    assert_eq!(
        [&first.headers["accept"], &last.headers["accept"]],
        ["application/json", "*/*"]
    );

    let given = format!("oauth.access.token=\"{JWT}\" oauth.max.token.expiry.seconds=\"100\"");
    let token = strimzi(&issuer, &given, &[]).unwrap().token().unwrap();
    assert!(token.value == JWT && token.expires_ms <= now_ms() + 100_000 && issuer.requests().is_empty());
}
