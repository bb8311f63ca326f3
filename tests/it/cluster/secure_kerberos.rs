//! Kerberos, with MIT's KDC and Apache Kafka. Skipped without them.

use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use super::secure_client::Client;
use crate::support::kafka::{self, Kafka};
use crate::support::process::Process;
use crate::support::user::User;
use crate::support::{Outcome, free_ports, wait_until};

const MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule required";
const LIMIT: Duration = Duration::from_secs(60);
/// The host of the broker whose principal is in the second realm.
const DATA_HOST: &str = "kafka.data.test";

fn program(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
    dirs.map(|dir| dir.join(name)).find(|file| file.exists())
}

/// The default realm `KT.TEST` with the principals `alice` and `kafka/localhost`, and the realm `DATA.TEST`, which trusts
/// it, with `dora` and `kafka/kafka.data.test`. Each principal has a keytab.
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
        let mut config = format!(
            "[libdefaults]\ndefault_realm = KT.TEST\ndns_lookup_kdc = false\ndns_lookup_realm = false\nrdns = false\n\
             dns_canonicalize_hostname = false\nqualify_shortname = \"\"\n[domain_realm]\n.data.test = DATA.TEST\n\
             [logging]\nkdc = FILE:{dir}/kdc.log\n[realms]\n"
        );
        for name in ["KT.TEST", "DATA.TEST"] {
            config += &format!(
                "{name} = {{\nkdc = {address}\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n\
                 database_name = {dir}/{name}.db\nkey_stash_file = {dir}/{name}.stash\n}}\n"
            );
        }
        std::fs::write(realm.path("krb5.conf"), config).expect("a file");

        for name in ["KT.TEST", "DATA.TEST"] {
            realm.succeeds(&format!("kdb5_util -r {name} create -s -P made-up"));
            realm.succeeds(&format!(
                "kadmin.local -r {name} addprinc -pw made-up krbtgt/DATA.TEST@KT.TEST"
            ));
        }
        for (name, principal, keytab) in [
            ("KT.TEST", "alice", "alice.keytab"),
            ("KT.TEST", "kafka/localhost", "kafka.keytab"),
            ("DATA.TEST", "dora", "dora.keytab"),
            ("DATA.TEST", "kafka/kafka.data.test", "data.keytab"),
        ] {
            realm.succeeds(&format!(
                "kadmin.local -r {name} addprinc -randkey +requires_preauth {principal}"
            ));
            realm.succeeds(&format!("kadmin.local -r {name} ktadd -k {keytab} {principal}"));
        }

        realm.kdc = Some(realm.spawn("krb5kdc -n -r KT.TEST -r DATA.TEST"));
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
fn kerberized_kafka(realm: &Realm, host: &str, principal: &str, keytab: &str) -> (Kafka, u16) {
    let [inner, controller, port] = free_ports(3).try_into().expect("three ports");
    let keytab = realm.path(keytab);
    let settings = [
        format!("-Djava.security.krb5.conf={}", realm.path("krb5.conf")),
        format!("listeners=PLAINTEXT://127.0.0.1:{inner},KRB://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}"),
        format!("advertised.listeners=PLAINTEXT://127.0.0.1:{inner},KRB://{host}:{port}"),
        format!("controller.quorum.voters=1@127.0.0.1:{controller}"),
        format!(
            "listener.name.krb.gssapi.sasl.jaas.config={MODULE} useKeyTab=true storeKey=true \
             keyTab=\"{keytab}\" principal=\"{principal}\";"
        ),
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,KRB:SASL_PLAINTEXT".into(),
        "sasl.kerberos.service.name=kafka".into(),
        "connections.max.reauth.ms=3000".into(),
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer".into(),
        "sasl.kerberos.principal.to.local.rules=RULE:[1:$1],DEFAULT".into(),
        "super.users=User:alice;User:dora;User:ANONYMOUS".into(),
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
    let (_kafka, port) = kerberized_kafka(&realm, "127.0.0.1", "kafka/localhost@KT.TEST", "kafka.keytab");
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
    let longer_than_a_session =
        "perf-test producer keytab -n 40 --record-size 1 --throughput 10 --accept test-on-live-data";
    assert!(
        client("kafka", &keytab)
            .succeeds(longer_than_a_session, "")
            .contains("40 records sent")
    );

    realm.succeeds("kinit -k -t alice.keytab -c valid alice");
    client("kafka", "useTicketCache=true")
        .with("KRB5CCNAME", &realm.path("valid"))
        .does_the_everyday_job("cache");

    // kcat needs nothing but the mechanism.
    Client::new(
        &format!("127.0.0.1:{port}"),
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=GSSAPI",
    )
    .with("KRB5_CONFIG", &realm.path("krb5.conf"))
    .with("KRB5CCNAME", &realm.path("valid"))
    .succeeds("topics list", "");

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

/// A user of the broker in `DATA.TEST`, who has Java's tools and kt.
struct DataUser {
    user: User,
    _kafka: Kafka,
}

impl DataUser {
    fn new(realm: &Realm) -> Self {
        let principal = format!("kafka/{DATA_HOST}@DATA.TEST");
        let (kafka, port) = kerberized_kafka(realm, DATA_HOST, &principal, "data.keytab");

        let user = User::of(&format!("{DATA_HOST}:{port}"));
        user.write("hosts", format!("127.0.0.1 {DATA_HOST} localhost\n"));
        user.write(
            "client",
            "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n",
        );
        user.succeed(&format!("cp {}*.keytab .", realm.path("")));
        Self { user, _kafka: kafka }
    }

    /// Each module is a flag and options.
    fn set_up(&self, config: &str, modules: &[&str]) {
        let class = MODULE.trim_end_matches(" required");
        let lines: Vec<_> = modules.iter().map(|module| format!("{class} {module};")).collect();

        self.user
            .write("jaas", format!("KafkaClient {{\n{}\n}};", lines.join("\n")));
        self.user.write("krb5.conf", config);
    }

    fn options(&self) -> [String; 3] {
        [
            ("java.security.krb5.conf", "krb5.conf"),
            ("java.security.auth.login.config", "jaas"),
            ("jdk.net.hosts.file", "hosts"),
        ]
        .map(|(property, file)| format!("-D{property}={}", self.user.path(file).display()))
    }

    /// Returns the command line that runs kt with these words.
    fn kt(&self, words: &str) -> String {
        let options = self.options().join(" ");
        format!("KAFKA_OPTS='{options}' exec kt {words} --command-config client --map {DATA_HOST}=127.0.0.1")
    }

    fn list_with_java(&self) -> Outcome {
        let mut command = kafka::command();
        command.current_dir(self.user.path("")).arg("run").args(self.options());
        command.args([
            "org.apache.kafka.tools.TopicCommand",
            "--list",
            "--command-config",
            "client",
        ]);
        command.args(["--bootstrap-server", &self.user.servers]);

        Process::start(&mut command, b"").wait(2 * LIMIT)
    }
}

const ALICE: &str = "required useKeyTab=true keyTab=\"alice.keytab\" principal=alice";

#[kt_needs::kerberos]
#[test]
fn kt_connects_where_java_does() {
    const DORA: &str = "required useKeyTab=true keyTab=\"dora.keytab\" principal=\"dora@DATA.TEST\"";
    const NO_CACHE: &str = "useTicketCache=true ticketCache=\"missing\" doNotPrompt=true";

    let realm = Realm::start();
    let data = DataUser::new(&realm);

    // The broker was once in the default realm, and cannot read a ticket for that principal.
    realm.succeeds(&format!("kadmin.local addprinc -randkey kafka/{DATA_HOST}"));

    let plain = std::fs::read_to_string(realm.path("krb5.conf")).unwrap();
    let indented: String = plain.lines().flat_map(|line| ["  ", line, "\n"]).collect();
    let with_keytab = plain.replace("rdns", "default_keytab_name = FILE:alice.keytab\nrdns");
    let unmapped = plain.replace(".data.test = DATA.TEST", "");

    let closed_port = free_ports(1)[0];
    let kdc = plain.lines().find(|line| line.starts_with("kdc = 127")).unwrap();
    let without_default_kdc = plain.replacen(kdc, &format!("kdc = 127.0.0.1:{closed_port}"), 1);

    data.user.write("conf.d/realms.conf", &indented);
    let including = format!("includedir {}\n", data.user.path("conf.d").display());

    let sufficient_cache = format!("sufficient {NO_CACHE}");
    let required_cache = format!("required {NO_CACHE}");
    let default_keytab = "required useKeyTab=true principal=alice";

    for (setup, config, modules, connects) in [
        ("an old principal in the default realm", &plain, &[ALICE][..], true),
        ("no KDC for the default realm", &without_default_kdc, &[DORA], true),
        ("an indented file", &indented, &[ALICE], true),
        ("an indented file in a directory", &including, &[ALICE], true),
        ("default_keytab_name", &with_keytab, &[default_keytab], true),
        ("a second module", &plain, &[&sufficient_cache, ALICE], true),
        ("a required module fails", &plain, &[&required_cache, ALICE], false),
        ("no domain_realm", &unmapped, &[ALICE], false),
    ] {
        data.set_up(config, modules);

        let java = data.list_with_java();
        assert_eq!(java.exit == 0, connects, "Java, {setup}: {}{}", java.out(), java.err());

        let kt = data.user.run(&data.kt("topics list"));
        assert_eq!(kt.exit, i32::from(!connects), "kt, {setup}: {}", kt.err());
    }

    data.set_up(
        "[libdefaults]\ndns_lookup_kdc = false\ndns_lookup_realm = false\n",
        &[ALICE],
    );
    data.user
        .fail(&data.kt("topics list"), "Check default_realm and [realms] in krb5.conf");
}

#[kt_needs::kerberos]
#[test]
fn an_old_key_is_sent_once_and_a_new_keytab_is_used_at_once() {
    let realm = Realm::start();
    let data = DataUser::new(&realm);
    data.set_up(&std::fs::read_to_string(realm.path("krb5.conf")).unwrap(), &[ALICE]);
    data.user.succeed(&data.kt("topics create t"));

    let count_in_log = |text: &str| {
        std::fs::read_to_string(realm.path("kdc.log"))
            .unwrap()
            .matches(text)
            .count()
    };
    let write = |line: &str| data.user.succeed(&format!("echo {line} | ({})", data.kt("produce t")));

    realm.succeeds("kadmin.local modprinc -maxlife 20s alice");
    let mut reader = data.user.start(&data.kt("consume t -F --from-beginning"));
    write("first");
    reader.wait_for("first");

    // The renewal fails while the ticket is still valid, and the new keytab arrives in time.
    realm.succeeds("kadmin.local ktadd -k new.keytab alice");
    wait_until(LIMIT, "a login fails", || count_in_log("PREAUTH_FAILED") > 0);
    let failures_of_one_login = count_in_log("PREAUTH_FAILED");
    let tickets = count_in_log("for krbtgt/KT.TEST@KT.TEST\n");

    data.user
        .succeed(&format!("cp {} new && mv new alice.keytab", realm.path("new.keytab")));
    wait_until(LIMIT, "the ticket is renewed", || {
        count_in_log("for krbtgt/KT.TEST@KT.TEST\n") > tickets
    });
    write("second");
    reader.wait_for("second");

    // This time, no keytab arrives.
    realm.succeeds("kadmin.local ktadd -k newer.keytab alice");
    reader.wait_for("as after a key change");
    assert_eq!(count_in_log("PREAUTH_FAILED"), 2 * failures_of_one_login);
}
