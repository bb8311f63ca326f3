//! Passwords that are rejected, and programs that wait for a person.

use kt_formats::wire::api::ApiKey::SaslAuthenticate;

use crate::support::network::Network;
use crate::support::user::User;
use kt_test_env::HttpServer;

#[test]
fn a_rejected_sasl_password_is_not_repeated() {
    let (user, _broker) = User::with_broker("--sasl plain:ann:secret");
    user.write(
        "client",
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=ann\nsasl.password=old\n",
    );
    let network = Network::to(&user.servers);

    user.fail(
        &format!("kt topics list --command-config client --map {}", network.map),
        "check sasl.mechanism",
    );

    assert_eq!(network.count(SaslAuthenticate), 1);
}

#[test]
fn a_rejected_proxy_password_is_not_repeated() {
    let proxy = HttpServer::always(407, "");

    let user = User::of("127.0.0.1:1,127.0.0.1:2,127.0.0.1:3");
    user.fail(
        &format!("kt topics list --via http://ann:old@{}", proxy.address),
        "user name or password (407 X)",
    );

    assert_eq!(proxy.requests().len(), 1);
}

#[test]
fn prompts_of_ssh_and_token_commands_are_shown_while_they_wait() {
    let user = User::of("127.0.0.1:1");
    user.write(
        "ssh",
        "#!/bin/sh\n[ \"$1\" = -G ] && exit\nprintf 'enter the code A1B2: ' >&2\nread -r line < answer\nexit 1\n",
    );
    user.write(
        "client",
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nkt.token.command=sh ssh\n",
    );
    user.succeed("install -D -t bin ssh && mkfifo answer");

    for options in ["--via ssh://bastion", "--command-config client"] {
        let mut command = user.start(&format!("kt topics list {options}"));
        command.wait_for("enter the code A1B2");

        user.succeed("echo > answer");
        assert_eq!(command.finish().0, 1);
    }
}

#[test]
fn googles_registry_gets_the_plain_access_token() {
    let custom =
        "CUSTOM\nbearer.auth.custom.provider.class=com.google.cloud.hosted.kafka.auth.GcpBearerAuthCredentialProvider";

    for source in ["GCP", custom] {
        let issuer = HttpServer::always(200, r#"{"access_token":"ya29.abc","expires_in":3600}"#);
        let registry = HttpServer::always(200, "[]");
        let credentials = serde_json::json!({
            "type": "authorized_user",
            "token_uri": issuer.url,
            "client_id": "id",
            "client_secret": "secret",
            "refresh_token": "refresh",
        });

        let user = User::of("127.0.0.1:1");
        user.write("google.json", credentials.to_string());
        user.write("client", format!("bearer.auth.credentials.source={source}\n"));
        user.succeed(&format!(
            "GOOGLE_APPLICATION_CREDENTIALS=google.json kt schema list --schema-registry {} --command-config client",
            registry.url
        ));

        let requests = registry.requests();
        assert_eq!(requests[0].header("authorization"), Some("Bearer ya29.abc"));
    }
}
