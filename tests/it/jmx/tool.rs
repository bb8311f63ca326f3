//! The script and `kt jmx` against one JVM.

use std::sync::atomic::Ordering::SeqCst;

use kt_formats::wire::tls::{self, ClientAuth, Identity};
use rustls::pki_types::PrivateKeyDer;
use serde_json::json;

use super::mock::{BYTES_IN, Jvm, Options};
use super::{once, user_with_script};
use crate::support::user::{LIMIT, User};
use crate::support::{free_ports, tests_dir, wait_until};

#[test]
fn the_script_has_kafkas_formats_and_ends_its_sessions() {
    let jvm = Jvm::start(Options::default());
    let user = user_with_script();
    let script = format!("./kafka-jmx.sh {} --object-name", once(jvm.port));

    let cases = [
        ("", "\"time\",\"M:A\",\"M:B\"\nnow,1.0E7\n"),
        ("--report-format properties", "time=now\nM:A=null\nM:B=1.0E7\n"),
        ("--report-format CSV --attributes B", "time,\"now\"\nM:B,\"1.0E7\"\n"),
        ("--report-format tsv --attributes B --wait", "time\tnow\nM:B\t1.0E7\n"),
        ("--attributes B,Missing", ""),
        (
            "--attributes B,Missing --object-name 'test:*'",
            "\"time\",\"M:B\"\nnow,1.0E7\n",
        ),
    ];
    for (options, expected) in cases {
        let printed = user.succeed(&format!("{script} test:type=Simple {options}"));
        assert_eq!(printed.replace("test:type=Simple", "M"), expected, "{options}");
    }
    wait_until(LIMIT, "the sessions end", || {
        jvm.state.logouts.load(SeqCst) == cases.len()
    });

    user.fail(
        &format!("{script} a:b=c"),
        "No matched attributes for the queried objects [a:b=c].",
    );
    user.fail(
        &format!("{script} a"),
        "MalformedObjectNameException: Key properties cannot be empty",
    );
}

#[test]
fn kt_jmx_prints_rows_and_reports_what_is_missing() {
    let jvm = Jvm::start(Options::default());
    let user = User::of("");
    let jmx = format!("kt jmx --jmx-url 127.0.0.1:{}", jvm.port);

    let rows = user.rows(&format!("{jmx} java.lang:type=Memory"));
    assert_eq!(rows[0]["value"], json!({"max": 4096.0, "used": 1024.0}));
    assert_eq!(
        user.succeed(&format!("{jmx} --list 'test:*'")),
        "MBEAN\ntest:type=Odd\ntest:type=Simple\n"
    );

    user.fail(&format!("{jmx} {BYTES_IN} a:b=c"), "nothing was found for a:b=c");
    user.fail(
        &format!("{jmx} {BYTES_IN} --attributes RateUnit,Cuont"),
        "readable attribute Cuont",
    );
    user.fail(
        &format!("{jmx} --object-name {BYTES_IN} --attributes Cuont"),
        "not every MBean",
    );
}

#[test]
fn an_undecodable_attribute_is_named_and_hides_no_other() {
    let jvm = Jvm::start(Options::default());
    let user = user_with_script();

    for line in [
        format!("./kafka-jmx.sh {} --object-name test:type=Odd", once(jvm.port)),
        format!("kt jmx test:type=Odd --jmx-url 127.0.0.1:{}", jvm.port),
    ] {
        let outcome = user.run(&line);
        let errors = outcome.err();

        assert!(outcome.exit == 1 && outcome.out().contains("yes"), "{errors}");
        assert!(
            errors.contains("Custom of test:type=Odd: kt cannot decode the Java class a.Custom"),
            "{errors}"
        );
        assert!(
            errors.contains("Plain of test:type=Odd: the JVM could not send"),
            "{errors}"
        );
    }
}

#[test]
fn the_address_in_the_stub_is_mapped_too() {
    let closed = free_ports(1)[0];
    let jvm = Jvm::start(Options {
        stub_port: Some(closed),
        ..Options::default()
    });
    let user = User::of("");
    let jmx = format!("kt jmx {BYTES_IN} --jmx-url 127.0.0.1:{}", jvm.port);

    user.fail(&jmx, "The JMX port redirects to this address");
    assert_eq!(
        user.rows(&format!("{jmx} --map 127.0.0.1:{closed}=127.0.0.1:{}", jvm.port))
            .len(),
        2
    );
}

#[test]
fn a_watch_outlives_its_session() {
    let jvm = Jvm::start(Options::default());
    let user = User::of("");
    let mut watch = user.start(&format!(
        "kt jmx {BYTES_IN} --jmx-url 127.0.0.1:{} --watch 20ms -o jsonl",
        jvm.port
    ));
    watch.wait_for("SECONDS");

    jvm.state.is_session_expired.store(true, SeqCst);
    wait_until(LIMIT, "a new session", || jvm.state.logins.load(SeqCst) == 2);

    watch.signal(libc::SIGTERM);
    let (_, output) = watch.finish();
    assert!(!output.contains("gone"), "{output}");
}

#[test]
fn a_password_goes_only_where_it_belongs() {
    let jvm = Jvm::start(Options {
        password: Some("hunter=2"),
        ..Options::default()
    });
    let user = User::of("");
    let jmx = format!("kt jmx {BYTES_IN} --jmx-url 127.0.0.1:{}", jvm.port);

    user.succeed("kt context add a --bootstrap-server a.invalid:1 -X kt.jmx.username=al -X kt.jmx.password=hunter=2");
    user.succeed("kt context use a");
    assert!(!user.succeed("kt context show").contains("hunter"));

    user.fail(&format!("{jmx} --context a -X kt.jmx.ssl=true"), "TLS is required");
    assert_eq!(jvm.state.logins.load(SeqCst), 0);

    user.fail(&jmx, "Authentication failed!; check kt.jmx.username");
    user.succeed(&format!("{jmx} --context a"));
    user.succeed(&format!("{jmx} --jmx-auth-prop al=hunter=2"));
}

#[test]
fn tls_checks_the_certificate_and_in_kt_jmx_the_host_name() {
    let made = rcgen::generate_simple_self_signed(["other.invalid".to_owned()]).unwrap();
    let identity = Identity {
        chain: vec![made.cert.der().clone()],
        key: PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into()),
    };
    let jvm = Jvm::start(Options {
        tls: Some(tls::server_config(identity, &ClientAuth::None).unwrap()),
        ..Options::default()
    });

    let user = user_with_script();
    user.write("ca.pem", made.cert.pem());
    let options = format!("{} --object-name {BYTES_IN} --jmx-ssl-enable true", once(jvm.port));
    let trust = "-X kt.jmx.ssl.truststore.type=PEM -X kt.jmx.ssl.truststore.location=ca.pem";
    let any_host = "-X kt.jmx.ssl.endpoint.identification.algorithm=none";

    user.fail(&format!("kt jmx {options} {any_host}"), "TLS handshake");
    user.fail(&format!("kt jmx {options} {trust}"), "TLS handshake");
    user.succeed(&format!("kt jmx {options} {trust} {any_host}"));
    user.succeed(&format!(
        "KAFKA_OPTS='-Djavax.net.ssl.trustStore=ca.pem -Djavax.net.ssl.trustStoreType=PEM' ./kafka-jmx.sh {options}"
    ));
}

#[test]
fn a_watch_remembers_which_attributes_an_mbean_has() {
    let jvm = Jvm::start(Options::default());
    let user = User::of("");
    let mut watch = user.start(&format!(
        "kt jmx {BYTES_IN} --attributes RateUnit --jmx-url 127.0.0.1:{} --watch 5ms -o jsonl",
        jvm.port
    ));

    let rounds = 10;
    for _ in 0..rounds {
        watch.wait_for("SECONDS");
    }
    assert!(jvm.state.info_calls.load(SeqCst) < rounds);
}

/// `reports.txt` is the output of Kafka 4.3.1's tool for `JmxValues.java`, whose `test:type=Simple` the mock has, too.
#[test]
fn the_script_prints_what_was_recorded_from_kafkas_tool() {
    let jvm = Jvm::start(Options::default());
    let user = user_with_script();
    let recorded = std::fs::read_to_string(tests_dir("it/jmx").join("reports.txt")).unwrap();

    let mut printed = String::new();
    for options in recorded.lines().filter_map(|line| line.strip_prefix("$ ")) {
        let outcome = user.run(&format!("./kafka-jmx.sh {} {options}", once(jvm.port)));
        printed += &format!(
            "$ {options}\n{}[stderr]\n{}[exit {}]\n",
            outcome.out(),
            outcome.err(),
            outcome.exit
        );
    }
    assert_eq!(printed.replace(&jvm.port.to_string(), "PORT"), recorded);
}
