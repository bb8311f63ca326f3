//! Kerberos, with MIT's KDC and Apache Kafka. Skipped without them.

use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use super::secure_client::Client;
use crate::support::kafka::Kafka;
use crate::support::process::Process;
use crate::support::{Outcome, free_ports, wait_until};

const MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule required";
const LIMIT: Duration = Duration::from_secs(60);

fn program(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
    dirs.map(|dir| dir.join(name)).find(|file| file.exists())
}

/// The realm `KT.TEST` with the principals `alice` and `kafka/localhost`, and a keytab for each.
struct Realm {
    kdc: Option<Process>,
    dir: tempfile::TempDir,
}

impl Realm {
    fn start() -> Self {
        let mut realm = Self {
            kdc: None,
            dir: tempfile::tempdir().expect("a temp dir"),
        };
        let (address, dir) = (format!("127.0.0.1:{}", free_ports(1)[0]), realm.dir.path().display());
        let config = format!(
            "[libdefaults]\ndefault_realm = KT.TEST\ndns_lookup_kdc = false\ndns_lookup_realm = false\nrdns = false\n\
             dns_canonicalize_hostname = false\nqualify_shortname = \"\"\n\
             [realms]\nKT.TEST = {{\nkdc = {address}\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n\
             database_name = {dir}/principals\nkey_stash_file = {dir}/stash\n}}\n[logging]\nkdc = FILE:{dir}/kdc.log\n"
        );
        std::fs::write(realm.path("krb5.conf"), config).expect("a file");
        realm.succeeds("kdb5_util create -s -P made-up");
        for (principal, keytab) in [("alice", "alice.keytab"), ("kafka/localhost", "kafka.keytab")] {
            realm.succeeds(&format!("kadmin.local addprinc -randkey +requires_preauth {principal}"));
            realm.succeeds(&format!("kadmin.local ktadd -k {keytab} {principal}"));
        }
        realm.kdc = Some(realm.spawn("krb5kdc -n"));
        wait_until(LIMIT, "the KDC listens", || TcpStream::connect(&address).is_ok());
        realm
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).display().to_string()
    }

    fn spawn(&self, line: &str) -> Process {
        let (name, words) = line.split_once(' ').expect("a program and its words");
        let mut command = Command::new(program(name).expect("MIT Kerberos"));
        let config = self.path("krb5.conf");
        command
            .args(words.split(' '))
            .current_dir(&self.dir)
            .env("KRB5_CONFIG", &config)
            .env("KRB5_KDC_PROFILE", &config);
        Process::start(&mut command, b"")
    }

    fn run(&self, line: &str) -> Outcome {
        self.spawn(line).wait(LIMIT)
    }

    fn succeeds(&self, line: &str) {
        let done = self.run(line);
        assert_eq!(done.exit, 0, "{line}: {}{}", done.out(), done.err());
    }
}

/// Returns Kafka and its port. Sessions are short, so that clients must log in again.
fn kerberized_kafka(realm: &Realm) -> (Kafka, u16) {
    let [inner, controller, port] = free_ports(3).try_into().expect("three ports");
    let keytab = realm.path("kafka.keytab");
    let settings = [
        format!("-Djava.security.krb5.conf={}", realm.path("krb5.conf")),
        format!("listeners=PLAINTEXT://127.0.0.1:{inner},KRB://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}"),
        format!("advertised.listeners=PLAINTEXT://127.0.0.1:{inner},KRB://127.0.0.1:{port}"),
        format!("controller.quorum.voters=1@127.0.0.1:{controller}"),
        format!(
            "listener.name.krb.gssapi.sasl.jaas.config={MODULE} useKeyTab=true storeKey=true \
             keyTab=\"{keytab}\" principal=\"kafka/localhost@KT.TEST\";"
        ),
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,KRB:SASL_PLAINTEXT".into(),
        "sasl.kerberos.service.name=kafka".into(),
        "connections.max.reauth.ms=3000".into(),
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer".into(),
        "super.users=User:alice;User:ANONYMOUS".into(),
        "offsets.topic.replication.factor=1".into(),
        "offsets.topic.num.partitions=1".into(),
        "group.initial.rebalance.delay.ms=0".into(),
    ];
    (Kafka::start(1, &settings), port)
}

#[kt_needs::kerberos]
#[test]
fn tickets_come_from_a_keytab_or_a_cache() {
    let mut realm = Realm::start();
    let (_kafka, port) = kerberized_kafka(&realm);
    let kafka_opts = format!("-Djava.security.krb5.conf={}", realm.path("krb5.conf"));
    let client = |service: &str, options: &str| {
        let login = format!("sasl.kerberos.service.name={service}\nsasl.jaas.config={MODULE} {options};");
        let client = Client::new(
            &format!("127.0.0.1:{port}"),
            &format!("security.protocol=SASL_PLAINTEXT\n{login}"),
        );
        client.with("KAFKA_OPTS", &kafka_opts)
    };
    let with_keytab = |file: &str| {
        format!(
            "useKeyTab=true storeKey=true keyTab=\"{}\" principal=alice",
            realm.path(file)
        )
    };
    let keytab = with_keytab("alice.keytab");

    client("kafka", &keytab).does_the_everyday_job("keytab");
    let longer_than_a_session = "perf-test producer --topic keytab --num-records 40 --record-size 1 --throughput 10";
    assert!(
        client("kafka", &keytab)
            .succeeds(longer_than_a_session, "")
            .contains("40 records sent")
    );

    realm.succeeds("kinit -k -t alice.keytab -c valid alice");
    client("kafka", "useTicketCache=true")
        .with("KRB5CCNAME", &realm.path("valid"))
        .does_the_everyday_job("cache");

    realm.succeeds("kinit -k -t alice.keytab -c expired -l 2s alice");
    wait_until(LIMIT, "the ticket expires", || {
        realm.run("klist -s -c expired").exit == 1
    });
    let with_cache = |file: &str| format!("useTicketCache=true ticketCache=\"{}\"", realm.path(file));
    client("kafka", &with_cache("expired")).is_refused(&["expired", "Get one with kinit"]);
    client("kafka", &with_cache("missing")).is_refused(&["no valid ticket in the cache", "Get one with kinit"]);
    client("kafka", &format!("{} {keytab}", with_cache("expired"))).succeeds("topics --list", "");

    client("other", &keytab).is_refused(&[
        "other/localhost",
        "not found in Kerberos database",
        "sasl.kerberos.service.name",
    ]);
    client("kafka", &with_keytab("kafka.keytab")).is_refused(&["login as alice failed", "kafka.keytab", "klist -k"]);
    client("kafka", &with_keytab("missing.keytab")).is_refused(&["missing.keytab: No such file"]);

    let valid = with_cache("valid");
    drop(realm.kdc.take());
    client("kafka", &keytab).is_refused(&["Cannot contact any KDC for realm 'KT.TEST'", "Check that the KDC is up"]);
    assert_eq!(
        client("kafka", &valid).succeeds("topics --list --exclude-internal", ""),
        "cache\nkeytab\n"
    );
}
