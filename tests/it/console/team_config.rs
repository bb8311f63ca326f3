//! What a configuration may say, and the TLS and logins that the services share.

use crate::support::http::HttpsClient;
use crate::support::user::User;

#[test]
fn a_wrong_file_stops_the_start_and_names_its_line() {
    let user = User::of("127.0.0.1:1");
    let role = "[[role]]\nname = 'r'\nusers = ['a']\nnames = ['*']\n";
    let whole_role = format!("{role}rights = ['read']\nclusters = ['a']\n");
    for (text, line, advice) in [
        ("listen = '0.0.0.0:0'".to_owned(), 2, "needs authentication"),
        (
            "public_url = 'https://kafka.example.com'".to_owned(),
            2,
            "needs authentication",
        ),
        ("lisen = 'x'".to_owned(), 2, "lisen"),
        ("version = 2".to_owned(), 2, "version 1"),
        (
            "[tls]\ncertificate = 'none.pem'\nkey = 'none.pem'".to_owned(),
            3,
            "none.pem",
        ),
        (format!("{role}clusters = ['a']\nrights = ['all']"), 7, "look"),
        (format!("{role}rights = ['read']\nclusters = ['b']"), 7, "no such"),
        (whole_role.clone(), 3, "roles need authentication"),
        (format!("{whole_role}mask = {{ '.*' = ['value.a'] }}"), 8, "any text"),
        (
            format!("{whole_role}[proxy]\nuser_header = 'X-User'\ntrusted = ['0.0.0.0/0']"),
            10,
            "any user",
        ),
    ] {
        let file =
            format!("\u{feff}# Saved by Windows\n{text}\n[[cluster]]\nname = 'a'\nbootstrap_servers = '127.0.0.1:1'\n");
        user.write("team.toml", file.replace('\n', "\r\n"));
        let said = user.fail("kt ui --config team.toml", advice);
        assert!(said.contains(&format!("team.toml: line {line}:")), "{said}");
    }
}

#[test]
fn the_services_have_tls_and_a_login() {
    let (user, _broker) = User::with_broker("");
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    user.write("cert.pem", own.cert.pem());
    user.write("key.pem", own.signing_key.serialize_pem());
    user.write("both.pem", own.signing_key.serialize_pem() + &own.cert.pem());
    let client = HttpsClient::trusting(&user.path("cert.pem"));
    let status = |url: &str, credentials| client.send("GET", url, credentials, "").0;

    user.write(
        "http",
        "ssl.keystore.type=PEM\nssl.keystore.location=both.pem\nbasic.auth.user.info=ann:secret\n",
    );
    for (service, key, path) in [("monitor", "metrics", ""), ("rest-proxy", "rest.proxy.url", "/topics")] {
        let mut process = user.start(&format!("kt {service} --port 0 --http-config http"));
        let url = process.value_of(key) + path;
        assert!(url.starts_with("https://"), "{url}");
        assert_eq!(
            [None, Some("ann:guess"), Some("ann:secret")].map(|login| status(&url, login)),
            [401, 401, 200]
        );
    }

    user.write("team.toml", format!("listen = '127.0.0.1:0'\n[tls]\ncertificate = 'cert.pem'\nkey = 'key.pem'\n[[cluster]]\nname = 'a'\nbootstrap_servers = '{}'", user.servers));
    let mut console = user.start("kt ui --config team.toml");
    let url = format!("https://127.0.0.1:{}", console.value_of("ui.port"));
    assert_eq!(
        ["/health", "/c/a/topics"].map(|path| status(&format!("{url}{path}"), None)),
        [200, 401]
    );
}
