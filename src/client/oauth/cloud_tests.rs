//! Tests of the tokens from Google, Azure and `kt.token.command`. Each token endpoint (an *issuer*) and each metadata
//! service is an `HttpServer` on loopback that returns scripted responses and records the requests.

use serde_json::json;

use super::tests::{JWT, decode_jwt_part, source_in, write_file};
use super::*;
use kt_test_env::HttpServer;

const HANDLER: &str = "sasl.login.callback.handler.class";
const KEYS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/tls");
const TOKEN_RESPONSE: &str = r#"{"access_token": "opaque", "token_type": "Bearer", "expires_in": 3600}"#;

/// Gets a token with these JAAS options, client properties and environment variables.
fn token(options: &str, props: &[(&str, &str)], variables: &[(&str, &str)]) -> Result<Token, String> {
    // Clients with equal settings share their tokens, so a random option keeps the tests apart.
    let options = format!("{options} test=\"{}\"", uuid::Uuid::new_v4());
    source_in(&options, props, variables)
        .and_then(|source| source.token())
        .map_err(|e| e.text().to_owned())
}

/// Gets a token from Google, checks how it is wrapped, and returns the account that it names.
fn google_account(variables: &[(&str, &str)]) -> Result<String, String> {
    let wrapped = token(
        "",
        &[(HANDLER, "com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler")],
        variables,
    )?
    .value;
    assert_eq!(
        decode_jwt_part(&wrapped, 0),
        json!({"typ": "JWT", "alg": "GOOG_OAUTH2_TOKEN"})
    );
    // This is the access token "opaque" in Base64, in the place of the signature.
    assert!(wrapped.ends_with(".b3BhcXVl"));
    let claims = decode_jwt_part(&wrapped, 1);
    assert_eq!(claims["scope"], "kafka");
    assert!((3500..=3600).contains(&(claims["exp"].as_i64().unwrap() - claims["iat"].as_i64().unwrap())));
    Ok(claims["sub"].as_str().unwrap().to_owned())
}

/// Returns the RSA key of the fixtures as PEM without a passphrase.
fn unencrypted_key() -> String {
    let encrypted = read_text(&format!("{KEYS}/client-encrypted.key")).unwrap();
    let key = kt_formats::wire::tls::private_key(&encrypted, Some("keysecret")).unwrap();
    let encoded = base64::engine::general_purpose::STANDARD.encode(key.secret_der());
    format!("-----BEGIN PRIVATE KEY-----\n{encoded}\n-----END PRIVATE KEY-----\n")
}

#[test]
fn google_takes_a_key_a_user_a_federation_or_the_machine() {
    let dir = tempfile::tempdir().unwrap();
    let issuer = HttpServer::in_turn(&[(200, TOKEN_RESPONSE)]);
    let account_from_file = |json: &Value, principal| {
        let path = write_file(&dir, "adc.json", &json.to_string());
        google_account(&[
            ("GOOGLE_APPLICATION_CREDENTIALS", &path),
            ("GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL", principal),
        ])
    };

    // A service account signs an assertion with its key.
    let key = unencrypted_key();
    let account = json!({
        "type": "service_account", "client_email": "app@example.com", "private_key": key, "token_uri": issuer.url,
    });
    assert_eq!(account_from_file(&account, "").unwrap(), "app@example.com");
    assert_eq!(
        decode_jwt_part(&issuer.requests()[0].form["assertion"], 1)["scope"],
        "https://www.googleapis.com/auth/cloud-platform"
    );

    // Federated credentials name no account, so the variable has to.
    let federation = json!({
        "type": "external_account", "audience": "pool", "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": issuer.url, "credential_source": {"file": write_file(&dir, "jwt", JWT)},
    });
    assert!(
        account_from_file(&federation, "")
            .unwrap_err()
            .contains("set GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL")
    );
    assert_eq!(account_from_file(&federation, "ci").unwrap(), "ci");

    // A user's account comes from the ID token.
    let id = format!("e30.{}.x", jwt_part(&json!({"email": "me@example.com"})));
    let issuer = HttpServer::in_turn(&[(
        200,
        &json!({"access_token": "opaque", "expires_in": 3600, "id_token": id}).to_string(),
    )]);
    let user = json!({
        "type": "authorized_user", "client_id": "i", "client_secret": "s", "refresh_token": "r",
        "token_uri": issuer.url,
    });
    assert_eq!(account_from_file(&user, "").unwrap(), "me@example.com");
    assert_eq!(issuer.requests()[0].form["refresh_token"], "r");

    // Without a file, the metadata service gives the token and the account. Its third response is an error.
    let machine = HttpServer::in_turn(&[(200, TOKEN_RESPONSE), (200, "vm@example.com"), (404, "")]);
    let of_machine = || google_account(&[("GCE_METADATA_HOST", machine.url.trim_start_matches("http://"))]);
    assert_eq!(of_machine().unwrap(), "vm@example.com");
    assert_eq!(machine.requests()[0].headers["metadata-flavor"], "Google");
    assert!(
        of_machine()
            .unwrap_err()
            .contains("gcloud auth application-default login")
    );
}

/// Gets a token from Azure. `server` is both the issuer and the metadata service, and `az` is not on the path.
fn azure_token(server: &HttpServer, options: &str, variables: &[(&str, &str)]) -> Result<Token, String> {
    let class = "com.azure.spring.cloud.service.implementation.kafka.KafkaOAuth2AuthenticateCallbackHandler";
    let url = &server.url;
    let stand_ins = [
        ("AZURE_AUTHORITY_HOST", url.as_str()),
        ("AZURE_POD_IDENTITY_AUTHORITY_HOST", url),
        ("PATH", "/nowhere"),
    ];
    token(
        options,
        &[
            (HANDLER, class),
            ("bootstrap.servers", "shop.servicebus.windows.net:9093"),
        ],
        &[&stand_ins, variables].concat(),
    )
}

#[test]
fn azure_takes_settings_then_variables_then_the_machine() {
    let dir = tempfile::tempdir().unwrap();
    let server = HttpServer::in_turn(&[(200, TOKEN_RESPONSE)]);
    let sent_with = |options: &str, variables: &[(&str, &str)]| {
        let options = format!("azure.credential.client-id=app azure.profile.tenant_id=t {options}");
        assert_eq!(azure_token(&server, &options, variables).unwrap().value, "opaque");
        server.requests().remove(0)
    };

    // A setting overrides the variable.
    let secret = [("AZURE_CLIENT_SECRET", "of-variable")];
    let form = sent_with("azure.credential.client-secret=own", &secret).form;
    assert_eq!(
        [&form["client_secret"], &form["scope"]],
        ["own", "https://shop.servicebus.windows.net/.default"]
    );
    assert_eq!(sent_with("", &secret).form["client_secret"], "of-variable");

    // A workload identity's token is the client assertion.
    assert_eq!(
        sent_with("", &[("AZURE_FEDERATED_TOKEN_FILE", &write_file(&dir, "jwt", JWT))]).form["client_assertion"],
        JWT
    );

    // A certificate signs an assertion for the token endpoint.
    for (name, password) in [("client-encrypted.pem", "keysecret"), ("client.p12", "secret")] {
        let path = format!("{KEYS}/{name}");
        let form = sent_with(
            "",
            &[
                ("AZURE_CLIENT_CERTIFICATE_PATH", &path),
                ("AZURE_CLIENT_CERTIFICATE_PASSWORD", password),
            ],
        )
        .form;
        assert_eq!(
            decode_jwt_part(&form["client_assertion"], 1)["aud"],
            format!("{}/t/oauth2/v2.0/token", server.url)
        );
    }

    // The managed identity of a virtual machine, and then that of an App Service.
    let machine = sent_with("azure.credential.managed-identity-enabled=true", &secret);
    assert_eq!(
        [&machine.headers["metadata"], &machine.form["client_id"]],
        ["true", "app"]
    );
    assert_eq!(
        sent_with("", &[("IDENTITY_ENDPOINT", &server.url), ("IDENTITY_HEADER", "h")]).headers["x-identity-header"],
        "h"
    );

    // A secret is of no use without a client id.
    assert!(
        azure_token(&server, "", &secret)
            .unwrap_err()
            .contains("AZURE_CLIENT_ID")
    );
}

#[cfg(unix)]
#[test]
fn azure_asks_its_command_line_last() {
    let dir = tempfile::tempdir().unwrap();
    let server = HttpServer::in_turn(&[(400, "")]);
    assert!(azure_token(&server, "", &[]).unwrap_err().contains("run 'az login'"));

    // This stand-in for `az` prints its sixth argument, the resource, as the token.
    std::fs::write(
        dir.path().join("script"),
        "#!/bin/sh\nprintf '{\"accessToken\": \"%s\", \"expires_on\": 9}' \"$6\"",
    )
    .unwrap();
    // A file that this process has written may still be open in a child of another test, and then cannot run.
    assert!(
        crate::tie::shell("install script az")
            .current_dir(&dir)
            .status()
            .unwrap()
            .success()
    );
    let token = azure_token(&server, "", &[("PATH", dir.path().to_str().unwrap())]).unwrap();
    assert_eq!(
        (token.value.as_str(), token.expires_ms),
        ("https://shop.servicebus.windows.net", 9000)
    );
}

#[cfg(unix)]
#[test]
fn a_command_takes_the_place_of_any_handler() {
    let run = |line: &str| token("", &[(TOKEN_COMMAND, line), (HANDLER, "com.example.Own")], &[]);
    assert_eq!(run(&format!("printf '{JWT}\\r\\n'")).unwrap().principal, "svc");
    assert!(run(&format!("echo '{TOKEN_RESPONSE}'")).unwrap().expires_ms > now_ms() + 3_000_000);
    assert_eq!(run("echo 123").unwrap().value, "123");
    assert!(
        run("echo log in first >&2; exit 3")
            .unwrap_err()
            .ends_with("log in first")
    );
    assert!(!run("echo your token is hunter2").unwrap_err().contains("hunter2"));
}

#[test]
fn azure_follows_the_variables_of_its_identity_library() {
    let dir = tempfile::tempdir().unwrap();
    let server = HttpServer::in_turn(&[(200, TOKEN_RESPONSE)]);
    let federated = write_file(&dir, "jwt", JWT);
    let certificate = format!("{KEYS}/client.p12");

    let sent_with = |options: &str, selection: &str| {
        let variables = [
            ("AZURE_CLIENT_ID", "app"),
            ("AZURE_TENANT_ID", "t"),
            ("AZURE_FEDERATED_TOKEN_FILE", &federated),
            ("AZURE_CLIENT_CERTIFICATE_PATH", &certificate),
            ("AZURE_CLIENT_CERTIFICATE_PASSWORD", "secret"),
            ("AZURE_CLIENT_SEND_CERTIFICATE_CHAIN", "true"),
            ("AZURE_TOKEN_CREDENTIALS", selection),
        ];
        azure_token(&server, options, &variables).map(|_| server.requests()[0].form["client_assertion"].clone())
    };

    assert!(
        decode_jwt_part(&sent_with("", "prod").unwrap(), 0)["x5c"][0]
            .as_str()
            .unwrap()
            .starts_with("MII")
    );
    assert_eq!(
        sent_with("azure.credential.managed-identity-enabled=true", "").unwrap(),
        JWT
    );
    assert_eq!(sent_with("", "WorkloadIdentityCredential").unwrap(), JWT);
    assert!(sent_with("", "dev").unwrap_err().contains("cannot run az"));
    assert!(sent_with("", "staging").unwrap_err().contains("use prod, dev"));
}

#[cfg(unix)]
#[test]
fn google_takes_executable_and_workforce_credentials() {
    let dir = tempfile::tempdir().unwrap();
    let issuer = HttpServer::in_turn(&[(200, TOKEN_RESPONSE)]);
    let account_from_file = |json: &Value, allows_executables| {
        google_account(&[
            (
                "GOOGLE_APPLICATION_CREDENTIALS",
                &write_file(&dir, "adc.json", &json.to_string()),
            ),
            ("GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL", "ci"),
            ("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES", allows_executables),
        ])
    };

    let kind = "urn:ietf:params:oauth:token-type:jwt";
    let printed = json!({"version": 1, "success": true, "token_type": kind, "id_token": JWT});
    let output = dir.path().join("printed");
    std::fs::write(&output, printed.to_string()).unwrap();

    let command = format!("cat {}", output.display());
    let pool = "//iam.googleapis.com/locations/global/workforcePools/staff/providers/idp";
    let executable = json!({
        "type": "external_account", "audience": pool, "subject_token_type": kind, "token_url": issuer.url,
        "workforce_pool_user_project": "shop", "credential_source": {"executable": {"command": command}},
    });
    assert!(
        account_from_file(&executable, "")
            .unwrap_err()
            .contains("ALLOW_EXECUTABLES")
    );

    account_from_file(&executable, "1").unwrap();
    let exchange = issuer.requests().remove(0).form;
    assert_eq!(exchange["subject_token"], JWT);
    assert_eq!(exchange["options"], r#"{"userProject":"shop"}"#);

    let user = json!({
        "type": "external_account_authorized_user", "token_url": issuer.url,
        "client_id": "i", "client_secret": "s", "refresh_token": "r",
    });
    account_from_file(&user, "").unwrap();
    let refresh = issuer.requests().remove(0);
    assert_eq!(refresh.form["refresh_token"], "r");
    assert_eq!(refresh.headers["authorization"], "Basic aTpz");
}
