//! `kt broker --tls --sasl --acls`: Java's clients and ours can connect with the files that it writes.

use std::fs;
use std::path::Path;
use std::process::Command;

use kt::client::props::Properties;

use crate::support::broker::Broker;
use crate::support::process::run_kt;
use crate::support::rdkafka::visible_topics;
use crate::support::tools::Tools;

const SECRET: &str = "al ice\\s:\"secret\"";

fn client_config(broker: &Broker) -> String {
    broker.data_dir().join("client.properties").display().to_string()
}

fn topics(tools: &Tools, config: &str, bootstrap: &str, words: &[&str]) -> (i32, String) {
    let argv = [
        &["--bootstrap-server", bootstrap, "--command-config", config][..],
        words,
    ]
    .concat();
    let argv: Vec<String> = argv.iter().map(|w| w.to_string()).collect();
    let done = tools.run("kafka-topics.sh", &argv, b"");
    (done.exit, format!("{}{}", done.out(), done.err()))
}

/// Creates a topic with the generated client.properties, using our tools and Kafka's.
fn assert_works(broker: &Broker, with_java: bool) {
    let config = client_config(broker);
    let work = tempfile::tempdir().expect("a temp dir");
    let mut all = vec![("by-kt", Tools::kt(work.path()))];
    if with_java {
        all.push(("by-java", Tools::kafka(work.path())));
    }
    for (topic, tools) in all {
        let (exit, output) = topics(&tools, &config, broker.bootstrap(), &["--create", "--topic", topic]);
        assert_eq!(exit, 0, "{topic}: {output}");
    }
}

/// Returns how many topics a consumer sees with the generated client.properties and other settings.
fn consumer_sees(broker: &Broker, settings: &[(&str, &str)]) -> usize {
    let mut props = Properties::load(client_config(broker)).expect("the written file");
    for (key, value) in settings {
        props.set(*key, *value);
    }
    visible_topics(&props)
}

#[test]
fn several_nodes_are_as_secure_as_one() {
    for flags in [
        &["--tls", "--acls"][..],
        &["--tls", "--sasl", "scram-sha-256:alice:secret", "--acls"],
        &["--acls"],
    ] {
        let words = [
            &["--nodes", "3", "--topic", "orders:1:3", "--client-config"][..],
            &["FILE"],
            flags,
        ]
        .concat();
        let home = tempfile::tempdir().expect("a temp dir");
        let file = home.path().join("client.properties").display().to_string();
        let words: Vec<&str> = words
            .iter()
            .map(|w| if *w == "FILE" { file.as_str() } else { w })
            .collect();
        let broker = Broker::with_args(&words);
        let client = ["--bootstrap-server", broker.bootstrap(), "--command-config", &file];
        let run = |words: &[&str], stdin: &[u8]| {
            let done = run_kt(&[words, &client].concat(), stdin);
            assert_eq!(done.exit, 0, "{flags:?} {words:?}: {}", done.err());
        };
        let produce = [
            "console-producer",
            "--topic",
            "orders",
            "--command-property",
            "acks=all",
        ];
        run(&produce, b"apples\n");
        run(&["broker-ctl", "wait", "in-sync", "orders"], b"");
    }
}

#[kt_needs::with_and_without_java]
fn clients_connect_with_generated_certificates(with_java: bool) {
    let broker = Broker::with_args(&["--tls", "--acls"]);
    assert_works(&broker, with_java);
    let seen = consumer_sees(&broker, &[]);
    assert!(seen > 0, "a client without a certificate is the super user");

    // With its certificate, the client is another user, who has no rights.
    let config = client_config(&broker);
    let text = fs::read_to_string(&config).expect("the written file");
    let named = Path::new(&config).with_file_name("named.properties");
    let uncommented = text.replace("# ssl.", "ssl.");
    fs::write(&named, uncommented).expect("a file");
    let named = named.display().to_string();
    let listed = |config: &str| run_kt(&["topics", "--command-config", config, "--list"], b"").out();
    assert!(listed(&config).contains("by-kt") && !listed(&named).contains("by-kt"));
    let acls = ["--topic", "by-kt"];
    let made = run_kt(
        &[&["topics", "--command-config", &named, "--delete"][..], &acls].concat(),
        b"",
    );
    assert_ne!(made.exit, 0, "{}", made.out());
}

#[kt_needs::with_and_without_java]
fn users_from_the_command_line_can_log_in(with_java: bool) {
    let alice = format!("scram-sha-512:alice:{SECRET}");
    let broker = Broker::with_args(&["--tls", "--sasl", &alice, "--sasl", "plain:bob:bob-secret", "--acls"]);
    assert_works(&broker, with_java);
    assert!(consumer_sees(&broker, &[]) > 0);
    let jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required username=bob password=\"bob-secret\";";
    let bob = consumer_sees(&broker, &[("sasl.mechanism", "PLAIN"), ("sasl.jaas.config", jaas)]);
    assert_eq!(bob, 0, "bob can log in but has no rights");
}

/// A list of processes shows no passwords.
#[test]
#[cfg(target_os = "linux")]
fn the_process_title_has_no_passwords() {
    let broker = Broker::with_args(&[
        "--sasl",
        "plain:alice:hunter2",
        "--override",
        "ssl.key.password=hunter3",
    ]);
    let title = fs::read_to_string(format!("/proc/{}/cmdline", broker.pid())).expect("a process");
    assert!(
        title.contains("plain:alice:*******") && title.contains("ssl.key.password=*******"),
        "{title}"
    );
    assert!(!title.contains("hunter"), "{title}");
    let config = client_config(&broker);
    assert!(
        !Path::new(&config).exists(),
        "without certificates, the file is only written on request"
    );
}

/// Logins expire after a second and a half. Longer-lived clients log in again on the same connection (KIP-368) and lose
/// nothing.
#[kt_needs::with_and_without_java]
fn clients_log_in_again(with_java: bool) {
    // On a busy machine, a request may arrive after its login has expired.
    assert!(
        (0..5).any(|_| log_in_again_in_time(with_java)),
        "logins expire every time"
    );
}

/// Runs clients for longer than their logins last. Returns false if the broker saw an expired login.
fn log_in_again_in_time(with_java: bool) -> bool {
    let work = tempfile::tempdir().expect("a temp dir");
    let config = work.path().join("client.properties").display().to_string();
    let words = [
        "--sasl",
        "scram-sha-256:alice:alice-secret",
        "--override",
        "connections.max.reauth.ms=1500",
        "--client-config",
        &config,
    ];
    let broker = Broker::with_args(&words);
    let perf = [
        "--topic",
        "again",
        "--num-records",
        "45",
        "--throughput",
        "10",
        "--record-size",
        "10",
    ];
    let argv: Vec<String> = [
        &perf[..],
        &["--command-config", &config, "--bootstrap-server", broker.bootstrap()],
    ]
    .concat()
    .iter()
    .map(|w| w.to_string())
    .collect();
    let mut all = vec![Tools::kt(work.path())];
    if with_java {
        all.push(Tools::kafka(work.path()));
    }
    for tools in all {
        let done = tools.run("kafka-producer-perf-test.sh", &argv, b"");
        let output = format!("{}{}", done.out(), done.err());
        assert_eq!(done.exit, 0, "{output}");
        assert!(
            output.contains("45 records sent") && !output.contains("ERROR"),
            "{output}"
        );
    }
    !broker.stop_and_read_stderr().contains("has expired")
}

/// A broker can use the Java keystores that `--tls` writes, and mapping rules turn certificate names into users.
#[test]
fn java_keystores_and_principal_mapping_rules_work() {
    let made = Broker::with_args(&["--tls"]);
    let path = |name: &str| made.data_dir().join(name).display().to_string();
    let settings = [
        ("listeners", "SSL://127.0.0.1:0".to_owned()),
        ("ssl.keystore.type", "PKCS12".to_owned()),
        ("ssl.keystore.location", path("tls-server.p12")),
        ("ssl.keystore.password", "changeit".to_owned()),
        ("ssl.truststore.type", "PKCS12".to_owned()),
        ("ssl.truststore.location", path("tls-ca.p12")),
        ("ssl.truststore.password", "changeit".to_owned()),
        ("ssl.client.auth", "required".to_owned()),
        ("ssl.principal.mapping.rules", "RULE:^CN=(.*)$/the-$1/U".to_owned()),
        (
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer".to_owned(),
        ),
        ("super.users", "User:THE-CLIENT".to_owned()),
    ];
    let settings: Vec<(&str, &str)> = settings.iter().map(|(k, v)| (*k, v.as_str())).collect();
    let broker = Broker::with(&settings);
    let text = fs::read_to_string(client_config(&made)).expect("the written file");
    let named = made.data_dir().join("named.properties");
    fs::write(&named, text.replace("# ssl.", "ssl.")).expect("a file");
    let work = tempfile::tempdir().expect("a temp dir");
    let config = named.display().to_string();
    let (exit, output) = topics(
        &Tools::kt(work.path()),
        &config,
        broker.bootstrap(),
        &["--create", "--topic", "mine"],
    );
    assert_eq!(exit, 0, "{output}");

    let mut wrong = settings.clone();
    wrong.retain(|(key, _)| *key != "ssl.keystore.password");
    wrong.push(("ssl.keystore.password", "guess"));
    let refused = Broker::on(&work.path().join("data"), &wrong).err().unwrap_or_default();
    assert!(
        refused.contains("tls-server.p12") && !refused.contains("guess"),
        "{refused}"
    );
}

/// keytool reads the PKCS12 stores that `--tls` writes.
#[kt_needs::java]
#[test]
fn keytool_lists_the_written_stores() {
    let made = Broker::with_args(&["--tls"]);
    for (store, entry) in [
        ("tls-ca.p12", "trustedCertEntry"),
        ("tls-server.p12", "PrivateKeyEntry"),
        ("tls-client.p12", "PrivateKeyEntry"),
    ] {
        let listed = Command::new("keytool")
            .args(["-list", "-storetype", "PKCS12", "-storepass", "changeit", "-keystore"])
            .arg(made.data_dir().join(store))
            .output()
            .expect("keytool is part of Java");
        let text = String::from_utf8_lossy(&listed.stdout);
        assert!(listed.status.success() && text.contains(entry), "{store}: {text}");
    }
}
