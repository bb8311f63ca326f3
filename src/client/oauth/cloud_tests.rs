//! Google, Azure and commands, against stand-ins on loopback.

use serde_json::json;

use super::tests::{JWT, file, part, source_in};
use super::*;
use crate::testing_http::HttpServer;

const HANDLER: &str = "sasl.login.callback.handler.class";
const KEYS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/tls");
const ACCESS: &str = r#"{"access_token": "opaque", "token_type": "Bearer", "expires_in": 3600}"#;

fn token(options: &str, props: &[(&str, &str)], variables: &[(&str, &str)]) -> Result<Token, String> {
    // Equal settings would share a login with another test.
    let options = format!("{options} test=\"{}\"", uuid::Uuid::new_v4());
    source_in(&options, props, variables)
        .and_then(|source| source.token())
        .map_err(|e| e.text().to_owned())
}

/// Returns the account.
fn google(variables: &[(&str, &str)]) -> Result<String, String> {
    let wrapped = token(
        "",
        &[(HANDLER, "com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler")],
        variables,
    )?
    .value;
    assert_eq!(part(&wrapped, 0), json!({"typ": "JWT", "alg": "GOOG_OAUTH2_TOKEN"}));
    assert!(wrapped.ends_with(".b3BhcXVl"));
    let claims = part(&wrapped, 1);
    assert_eq!(claims["scope"], "kafka");
    assert!((3500..=3600).contains(&(claims["exp"].as_i64().unwrap() - claims["iat"].as_i64().unwrap())));
    Ok(claims["sub"].as_str().unwrap().to_owned())
}

#[test]
fn google_takes_a_key_a_user_a_federation_or_the_machine() {
    let (dir, issuer) = (tempfile::tempdir().unwrap(), HttpServer::start(&[(200, ACCESS)]));
    let with = |json: &Value, principal| {
        let path = file(&dir, "adc.json", &json.to_string());
        google(&[
            ("GOOGLE_APPLICATION_CREDENTIALS", &path),
            ("GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL", principal),
        ])
    };
    let key = read_text(&format!("{KEYS}/client-encrypted.key")).unwrap();
    let key = kt_formats::wire::tls::private_key(&key, Some("keysecret")).unwrap();
    let key = base64::engine::general_purpose::STANDARD.encode(key.secret_der());
    let key = format!("-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n");
    let account = json!({"type": "service_account", "client_email": "app@example.com", "private_key": key, "token_uri": issuer.url()});
    assert_eq!(with(&account, "").unwrap(), "app@example.com");
    assert_eq!(
        part(&issuer.requests()[0].form["assertion"], 1)["scope"],
        "https://www.googleapis.com/auth/cloud-platform"
    );

    let federation = json!({
        "type": "external_account", "audience": "pool", "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": issuer.url(), "credential_source": {"file": file(&dir, "jwt", JWT)},
    });
    assert!(
        with(&federation, "")
            .unwrap_err()
            .contains("set GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL")
    );
    assert_eq!(with(&federation, "ci").unwrap(), "ci");

    let id = format!("e30.{}.x", jwt_part(&json!({"email": "me@example.com"})));
    let issuer = HttpServer::start(&[(
        200,
        &json!({"access_token": "opaque", "expires_in": 3600, "id_token": id}).to_string(),
    )]);
    let user = json!({"type": "authorized_user", "client_id": "i", "client_secret": "s", "refresh_token": "r", "token_uri": issuer.url()});
    assert_eq!(with(&user, "").unwrap(), "me@example.com");
    assert_eq!(issuer.requests()[0].form["refresh_token"], "r");

    let machine = HttpServer::start(&[(200, ACCESS), (200, "vm@example.com"), (404, "")]);
    let of_machine = || google(&[("GCE_METADATA_HOST", machine.url().trim_start_matches("http://"))]);
    assert_eq!(of_machine().unwrap(), "vm@example.com");
    assert_eq!(machine.requests()[0].headers["metadata-flavor"], "Google");
    assert!(
        of_machine()
            .unwrap_err()
            .contains("gcloud auth application-default login")
    );
}

/// The server is both the issuer and the machine.
fn azure(server: &HttpServer, options: &str, variables: &[(&str, &str)]) -> Result<Token, String> {
    let class = "com.azure.spring.cloud.service.implementation.kafka.KafkaOAuth2AuthenticateCallbackHandler";
    let url = server.url();
    let places = [
        ("AZURE_AUTHORITY_HOST", url.as_str()),
        ("AZURE_POD_IDENTITY_AUTHORITY_HOST", &url),
        ("PATH", "/nowhere"),
    ];
    token(
        options,
        &[
            (HANDLER, class),
            ("bootstrap.servers", "shop.servicebus.windows.net:9093"),
        ],
        &[&places, variables].concat(),
    )
}

#[test]
fn azure_takes_settings_then_variables_then_the_machine() {
    let (dir, server) = (tempfile::tempdir().unwrap(), HttpServer::start(&[(200, ACCESS)]));
    let ask = |options: &str, variables: &[(&str, &str)]| {
        let options = format!("azure.credential.client-id=app azure.profile.tenant_id=t {options}");
        assert_eq!(azure(&server, &options, variables).unwrap().value, "opaque");
        server.requests().remove(0)
    };
    let secret = [("AZURE_CLIENT_SECRET", "of-variable")];
    let form = ask("azure.credential.client-secret=own", &secret).form;
    assert_eq!(
        [&form["client_secret"], &form["scope"]],
        ["own", "https://shop.servicebus.windows.net/.default"]
    );
    assert_eq!(ask("", &secret).form["client_secret"], "of-variable");
    assert_eq!(
        ask("", &[("AZURE_FEDERATED_TOKEN_FILE", &file(&dir, "jwt", JWT))]).form["client_assertion"],
        JWT
    );
    for (name, password) in [("client-encrypted.pem", "keysecret"), ("client.p12", "secret")] {
        let path = format!("{KEYS}/{name}");
        let form = ask(
            "",
            &[
                ("AZURE_CLIENT_CERTIFICATE_PATH", &path),
                ("AZURE_CLIENT_CERTIFICATE_PASSWORD", password),
            ],
        )
        .form;
        assert_eq!(
            part(&form["client_assertion"], 1)["aud"],
            server.url() + "/t/oauth2/v2.0/token"
        );
    }
    let machine = ask("azure.credential.managed-identity-enabled=true", &secret);
    assert_eq!(
        [&machine.headers["metadata"], &machine.form["client_id"]],
        ["true", "app"]
    );
    assert_eq!(
        ask("", &[("IDENTITY_ENDPOINT", &server.url()), ("IDENTITY_HEADER", "h")]).headers["x-identity-header"],
        "h"
    );
    assert!(azure(&server, "", &secret).unwrap_err().contains("AZURE_CLIENT_ID"));
}

#[cfg(unix)]
#[test]
fn azure_asks_its_command_line_last() {
    let (dir, server) = (tempfile::tempdir().unwrap(), HttpServer::start(&[(400, "")]));
    assert!(azure(&server, "", &[]).unwrap_err().contains("run 'az login'"));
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
    let token = azure(&server, "", &[("PATH", dir.path().to_str().unwrap())]).unwrap();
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
    assert!(run(&format!("echo '{ACCESS}'")).unwrap().expires_ms > now_ms() + 3_000_000);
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
    let server = HttpServer::start(&[(200, ACCESS)]);
    let federated = file(&dir, "jwt", JWT);
    let certificate = format!("{KEYS}/client.p12");

    let ask = |options: &str, selection: &str| {
        let variables = [
            ("AZURE_CLIENT_ID", "app"),
            ("AZURE_TENANT_ID", "t"),
            ("AZURE_FEDERATED_TOKEN_FILE", &federated),
            ("AZURE_CLIENT_CERTIFICATE_PATH", &certificate),
            ("AZURE_CLIENT_CERTIFICATE_PASSWORD", "secret"),
            ("AZURE_CLIENT_SEND_CERTIFICATE_CHAIN", "true"),
            ("AZURE_TOKEN_CREDENTIALS", selection),
        ];
        azure(&server, options, &variables).map(|_| server.requests()[0].form["client_assertion"].clone())
    };

    assert!(
        part(&ask("", "prod").unwrap(), 0)["x5c"][0]
            .as_str()
            .unwrap()
            .starts_with("MII")
    );
    assert_eq!(ask("azure.credential.managed-identity-enabled=true", "").unwrap(), JWT);
    assert_eq!(ask("", "WorkloadIdentityCredential").unwrap(), JWT);
    assert!(ask("", "dev").unwrap_err().contains("cannot run az"));
    assert!(ask("", "staging").unwrap_err().contains("use prod, dev"));
}

#[cfg(unix)]
#[test]
fn google_takes_executable_and_workforce_credentials() {
    let dir = tempfile::tempdir().unwrap();
    let issuer = HttpServer::start(&[(200, ACCESS)]);
    let with = |json: &Value, allows_executables| {
        google(&[
            (
                "GOOGLE_APPLICATION_CREDENTIALS",
                &file(&dir, "adc.json", &json.to_string()),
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
    let executable = json!({
        "type": "external_account", "audience": "pool", "subject_token_type": kind, "token_url": issuer.url(),
        "workforce_pool_user_project": "shop", "credential_source": {"executable": {"command": command}},
    });
    assert!(with(&executable, "").unwrap_err().contains("ALLOW_EXECUTABLES"));

    with(&executable, "1").unwrap();
    let exchange = issuer.requests().remove(0).form;
    assert_eq!(exchange["subject_token"], JWT);
    assert_eq!(exchange["options"], r#"{"userProject":"shop"}"#);

    let user = json!({
        "type": "external_account_authorized_user", "token_url": issuer.url(),
        "client_id": "i", "client_secret": "s", "refresh_token": "r",
    });
    with(&user, "").unwrap();
    let refresh = issuer.requests().remove(0);
    assert_eq!(refresh.form["refresh_token"], "r");
    assert_eq!(refresh.headers["authorization"], "Basic aTpz");
}
