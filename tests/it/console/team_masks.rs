//! Plants a marker in records and in the texts that quote them, and looks for it on every route as every role.

use std::collections::BTreeSet;
use std::io::Write;
use std::net::TcpStream;

use serde_json::json;

use super::plan;
use super::team::Team;
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const MARKER: &str = "zq7marker";
const MASKS: &str = "orders = ['value.card.number', 'key'], pay = ['value.pin', 'value.limits.daily']";

/// The name, which is also the user's, and the role's names, rights and masks.
const ROLES: [(&str, &str, &str, &str); 6] = [
    ("admin", "'*'", "'read', 'write', 'change'", ""),
    ("owner", "'orders', 'sink'", "'read'", ""),
    ("masked", "'*'", "'read', 'write', 'change'", MASKS),
    ("look", "'*'", "'look'", ""),
    ("operator", "'*'", "'write', 'change'", ""),
    ("auditor", "'audit', 'sink', 'connect-*'", "'read'", ""),
];

struct Shop {
    team: Team,
    _broker: Running,
    user: User,
    workers: String,
}

impl Shop {
    fn start() -> Self {
        let mut user = User::of("");
        let mut broker = user
            .start("kt broker --port 0 --data-dir data --topic orders:1 --topic pay:1 --schema-registry=0 --connect=0");
        user.servers = broker.value_of("bootstrap.servers");
        let registry = broker.value_of("schema.registry.url");
        let workers = broker.value_of("connect.url");
        user.write(
            "client",
            format!("schema.registry.url={registry}\nconnect.url={workers}\n"),
        );

        Self {
            team: start_console(&user),
            _broker: broker,
            user,
            workers,
        }
    }

    fn plant_marker(&self) {
        let Self {
            user, team, workers, ..
        } = self;

        let value = json!({
            "card.number": MARKER,
            "payer_card_number": MARKER,
            "card[0].number": MARKER,
            "order.card": {"number.last4": MARKER},
            "card": {"number": MARKER},
            "card_type": "visa",
        });
        let headers = json!([
            {"key": "__connect.errors.topic", "value": "orders"},
            {"key": "__connect.errors.exception.message", "value": MARKER},
            {"key": "kafka_dlt-exception-stacktrace", "value": MARKER},
        ]);
        user.write(
            "record",
            json!({"key": MARKER, "value": value.to_string(), "headers": headers}).to_string(),
        );
        user.succeed("kt produce orders --input-format jsonl < record");

        // The journal and the audit log record these two requests.
        let (_, proposal) = team.ask(
            "admin",
            "POST",
            "a/records/produce",
            &format!("topic=orders&key={MARKER}&value={value}"),
        );
        assert_eq!(team.ask("admin", "POST", "a/records/produce", &plan(&proposal)).0, 200);
        team.page(
            "admin",
            &format!("records/export?topic=orders&filter={MARKER}&key={MARKER}&where=key={MARKER}&sql={MARKER}"),
        );

        // The command's exit code depends on how soon the task fails.
        user.run(&format!(
            "kt connect create --connect-url {workers} --name sink --config connector.class=FileStreamSink \
             --config topics=orders --config file=out --config key.converter=StringConverter \
             --config value.converter=JsonConverter --config value.converter.schemas.enable=false \
             --config transforms=t --config 'transforms.t.type=org.apache.kafka.connect.transforms.Cast$Value' \
             --config transforms.t.spec=payer_card_number:int64"
        ));
        wait_until(LIMIT, "the overview shows the failure", || {
            team.page("admin", "overview").contains(MARKER)
        });
    }

    /// Starts a consumer that never commits, and waits until its group's page shows the record that it is stuck at.
    fn block_group(&self) -> Running {
        self.user
            .succeed("kt consumer-groups reset-offsets stuck --topic orders --to-earliest --execute");
        let consumer = self
            .user
            .start("kt console-consumer --topic orders --group stuck -X enable.auto.commit=false");
        self.user.succeed("kt broker-ctl wait stable stuck");

        wait_until(LIMIT, "the diagnosis shows the record", || {
            self.team
                .ask("admin", "GET", "a/group?group=stuck", "")
                .1
                .contains(MARKER)
        });
        consumer
    }

    /// Returns each page and topic that shows the marker to a user.
    fn crawl(&self, who: &str) -> BTreeSet<(&'static str, &'static str)> {
        let mut found = BTreeSet::new();

        for page in kt_console::pages() {
            let reads_topic = page.starts_with("record") || page == "query";
            let topics: &[&str] = if reads_topic {
                &["orders", "audit", "connect-status"]
            } else {
                &["orders"]
            };

            for &topic in topics {
                let form = format!(
                    "connector=sink&verb=restart&group=stuck&subject=pay-value&id=1&partition=0&offset=0\
                     &sql=select+*+from+%22{topic}%22{}",
                    if page.starts_with("connector") || page == "overview" {
                        String::new()
                    } else {
                        format!("&topic={topic}")
                    }
                );
                let responses = [
                    self.team.ask(who, "GET", &format!("a/{page}?{form}"), ""),
                    self.team.ask(who, "GET", &format!("a/{page}?{form}&format=json"), ""),
                    self.team.ask(who, "POST", &format!("a/{page}"), &form),
                ];

                if responses.iter().any(|(_, body)| body.contains(MARKER)) {
                    found.insert((page, topic));
                }
            }
        }
        found
    }
}

fn start_console(user: &User) -> Team {
    let mut config = format!(
        "listen = '127.0.0.1:0'\nbase_path = '/kafka'\naudit.topic = 'audit'\n\
         [proxy]\ntrusted = ['127.0.0.1']\nuser_header = 'X-User'\n\
         [[cluster]]\nname = 'a'\nbootstrap_servers = '{}'\ncommand_config = 'client'\n",
        user.servers
    );

    for (name, names, rights, masks) in ROLES {
        config += &format!(
            "[[role]]\nname = '{name}'\nusers = ['{name}']\nclusters = ['a']\n\
             names = [{names}]\nrights = [{rights}]\nmask = {{ {masks} }}\n"
        );
    }
    Team::with_config(user, &config)
}

#[kt_needs::time]
#[test]
fn no_route_shows_the_marker_to_a_restricted_role() {
    let shop = Shop::start();
    shop.plant_marker();

    let _consumer = shop.block_group();
    for (who, text) in [("masked", "visa"), ("look", "None of your roles may read this record")] {
        wait_until(LIMIT, text, || {
            let page = shop.team.page(who, "group?group=stuck");
            assert!(!page.contains(MARKER), "{who}: {page}");

            // With a single commit, nothing shows that the next one is overdue.
            assert!(!page.contains("--to-offset"), "{who}: {page}");
            page.contains(text) && page.contains("--group stuck --members")
        });
    }
    let readers = shop.user.succeed("kt consume audit --filter value.page=record");
    assert!(readers.contains(r#""user":"masked""#), "{readers}");

    let planted = shop.crawl("admin");
    for page in [
        "connectors",
        "connector",
        "record",
        "record/download",
        "topic/dead-letters",
    ] {
        assert!(planted.contains(&(page, "orders")), "{page}: {planted:?}");
    }
    for topic in ["orders", "audit", "connect-status"] {
        assert!(planted.contains(&("records/export", topic)), "{topic}: {planted:?}");
    }

    for who in ["masked", "look", "operator", "auditor", "stranger"] {
        assert_eq!(shop.crawl(who), BTreeSet::new(), "{who}");
    }

    for probe in ["cause=zq7", "topic_header=kafka_dlt-exception-stacktrace"] {
        let page = format!("a/topic/dead-letters?topic=orders&{probe}");
        assert_eq!(shop.team.ask("masked", "GET", &page, "").0, 403, "{probe}");
    }
    assert!(shop.team.page("owner", "connector?connector=sink").contains(MARKER));
    assert!(shop.team.page("masked", "records/export?topic=orders").contains("visa"));
}

#[cfg(feature = "sql")]
#[test]
fn sql_keeps_the_types_of_unmasked_fields() {
    let protobuf = r#"syntax = "proto3"; import "google/protobuf/timestamp.proto"; message P {
        int64 pin = 1; int64 cents = 2; google.protobuf.Timestamp paid = 3; map<string, int64> limits = 4; bytes tag = 5; }"#;
    let avro = r#"{"type": "record", "name": "P", "fields": [
        {"name": "pin", "type": "long"},
        {"name": "cents", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
        {"name": "paid", "type": {"type": "long", "logicalType": "timestamp-millis"}},
        {"name": "limits", "type": {"type": "map", "values": "long"}},
        {"name": "tag", "type": "bytes"}]}"#;

    for (schema, option) in [(protobuf, "--proto"), (avro, "--avro-json readable --avsc")] {
        let shop = Shop::start();
        let limits = json!({"daily": 7, "weekly": 8});
        let record =
            |cents| json!({"pin": 1, "cents": cents, "paid": "2026-01-02T03:04:05Z", "limits": limits, "tag": "YWJj"});
        shop.user.write("schema", schema);
        shop.user.write(
            "records",
            [50, 900, 10000].map(|cents| format!("{}\n", record(cents))).concat(),
        );
        shop.user.succeed(&format!(
            "kt produce pay --command-config client {option} schema < records"
        ));

        let address = |sql: &str| format!("query?sql={}", sql.replace(' ', "+"));
        let rows = |who, sql: &str| shop.team.page(who, &(address(sql) + "&format=json"));
        for sql in [
            "select max(cents), sum(cents) from pay",
            "select paid - interval '1 day' earlier, limits['weekly'], tag from pay",
        ] {
            assert_eq!(rows("masked", sql), rows("admin", sql), "{sql}");
        }

        let hidden = "select distinct pin, limits['daily'] is null gone from pay";
        assert_eq!(rows("masked", hidden), r#"[{"pin":"[masked]","gone":true}]"#);
        assert!(
            shop.team
                .page("masked", &address(hidden))
                .contains("column pin of pay has masked values")
        );

        let (status, page) = shop.team.ask(
            "masked",
            "GET",
            &format!("a/{}", address("select * from latest(orders)")),
            "",
        );
        assert!(status == 400 && page.contains("which are masked"), "{page}");
    }
}

#[test]
fn an_export_over_http_1_0_has_a_length_or_fails() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    // The broker does not speak HTTP, so it serves as a registry that fails.
    user.write("client", format!("schema.registry.url=http://{}", user.servers));
    let team = start_console(&user);

    let request = || {
        let address = team.url.trim_start_matches("http://");
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(LIMIT)).unwrap();

        write!(
            stream,
            "GET /c/a/records/export?topic=orders HTTP/1.0\r\nHost: {address}\r\nX-User: admin\r\n\r\n"
        )
        .unwrap();
        std::io::read_to_string(stream).unwrap()
    };
    // A busy machine can make the cluster seem away.
    let export = || {
        (0..30)
            .map(|_| request())
            .find(|response| !response.contains("does not respond"))
            .unwrap()
    };

    user.succeed("seq 3 | kt produce orders");
    let response = export();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    assert_eq!(body.lines().count(), 3, "{response}");
    assert!(
        head.to_lowercase().contains(&format!("content-length: {}", body.len())),
        "{head}"
    );

    user.succeed(r"printf '\0\0\0\0\1\2a\n' | kt produce orders");
    let response = export();
    assert!(
        response.starts_with("HTTP/1.0 503") && response.contains("cannot be decoded"),
        "{response}"
    );
}

#[test]
fn a_diagnosis_names_an_acl_only_to_those_who_may_see_acls() {
    let (user, _broker) = User::with_broker("--topic t --acls");
    user.succeed(
        "seq 3 | kt produce t && kt groups reset g --topic t --to-offset 1 --execute && \
         kt acls add --allow-principal User:payroll --operation Read --group g",
    );

    let config = format!(
        "listen = '127.0.0.1:0'\nbase_path = '/kafka'\n\
         [proxy]\ntrusted = ['127.0.0.1']\nuser_header = 'X-User'\n\
         [[cluster]]\nname = 'a'\nbootstrap_servers = '{}'\n\
         [[role]]\nname = 'all'\nusers = ['all']\nclusters = ['a']\nnames = ['*']\nrights = ['look']\n\
         [[role]]\nname = 'few'\nusers = ['few']\nclusters = ['a']\nnames = ['g', 't']\nrights = ['look']\n",
        user.servers
    );
    let team = Team::with_config(&user, &config);

    wait_until(LIMIT, "the ACL is named", || {
        team.page("all", "group?group=g").contains("User:payroll")
    });

    let page = team.page("few", "group?group=g");
    assert!(page.contains("may see ACLs") && !page.contains("payroll"), "{page}");
}
