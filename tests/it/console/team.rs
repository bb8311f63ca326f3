//! `kt ui --config`: roles, masks and the audit log. People log in by a proxy's headers.

use serde_json::{Value, json};

use super::{plan, text};
use crate::support::http::ask_with;
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const CARD: &str = "4111222233334444";

pub(super) struct Team {
    _process: Running,
    pub url: String,
}

impl Team {
    /// Each right is also a user who has it for `shop.*`. `admin` has all for everything.
    pub fn start(user: &User, trusted: &str, audit: &str) -> Self {
        let mut config = format!(
            "listen = '127.0.0.1:0'\nbase_path = '/kafka'\n[audit]\n{audit}\n\
             [proxy]\ntrusted = ['{trusted}']\nuser_header = 'X-User'\n\
             [[cluster]]\nname = 'a'\nbootstrap_servers = '{0}'\n\
             [[cluster]]\nname = 'b'\nbootstrap_servers = '{0}'\n\
             [[role]]\nname = 'admin'\nusers = ['admin']\nclusters = ['*']\nnames = ['*']\nrights = ['read', 'write', 'change']\n",
            user.servers
        );
        for right in ["look", "read", "write", "change"] {
            config += &format!(
                "[[role]]\nname = '{right}'\nusers = ['{right}']\nclusters = ['a']\nnames = ['shop.*']\nrights = ['{right}']\n\
                 mask = {{ 'shop.*' = ['value.card', 'header.pin'] }}\n"
            );
        }
        Self::with_config(user, &config)
    }

    pub fn with_config(user: &User, config: &str) -> Self {
        user.write("team.toml", config);
        let mut process = user.start("kt ui --config team.toml");
        Self {
            url: format!("http://127.0.0.1:{}", process.value_of("ui.port")),
            _process: process,
        }
    }

    /// `page` begins with the cluster.
    pub fn ask(&self, who: &str, method: &str, page: &str, form: &str) -> (u16, String) {
        let (request, login) = (format!("{method} /kafka/c/{page}"), format!("X-User: {who}\r\n"));
        let mut tries = (0..30).map(|_| ask_with(&self.url, &request, &login, form).expect("an answer"));
        // A busy machine can make the cluster seem away.
        let answer = tries.find(|answer| answer.status != 503 || text(answer).contains("audit log"));
        let answer = answer.unwrap_or_else(|| panic!("{request}: the cluster is away"));
        (answer.status, text(&answer))
    }

    #[track_caller]
    pub fn page(&self, who: &str, page: &str) -> String {
        let (status, body) = self.ask(who, "GET", &format!("a/{page}"), "");
        assert_eq!(status, 200, "{who} {page}: {body}");
        body
    }
}

pub(super) fn shop() -> (User, impl Sized) {
    let (user, broker) = User::with_broker("--topic shop.own:1 --topic payroll:1");
    let values = [
        json!({"item": "teapot", "card": CARD}),
        json!({"item": "cup", "payer": [{"CARD": CARD}]}),
    ];
    let line =
        |value: &Value| json!({"key": "k", "value": value.to_string(), "headers": [{"key": "pin", "value": CARD}]});
    user.write("own", format!("{}\n{}\n", line(&values[0]), line(&values[1])));
    user.succeed(
        r#"kt produce shop.own --input-format jsonl < own && echo 'k:{"bonus":"yacht"}' | kt produce payroll -K :"#,
    );
    for name in ["shop.own", "payroll"] {
        user.succeed(&format!(
            "kt consumer-groups reset-offsets {name} --topic {name} --to-earliest --execute"
        ));
    }
    (user, broker)
}

/// Written apart from the console's own table, so a new page is the admin's alone until it is named here.
fn may_open(who: &str, page: &str) -> bool {
    let for_all = "overview brokers broker topics topic topic/partitions topic/configs topic/clients \
         records/histogram records/export/outcome groups group schemas subject connectors connector";
    let own = match who {
        "admin" => return true,
        "stranger" => return false,
        "read" => "records records/events records/export record record/history topic/analysis query",
        "write" => "records/produce",
        "change" => {
            "topics/create topic/change topic/purge topic/delete group/reset group/delete group/delete-offsets \
             schemas/register connector/act"
        }
        _ => "",
    };
    for_all.split(' ').chain(own.split(' ')).any(|own| own == page)
}

#[kt_needs::time]
#[test]
fn every_route_as_every_role() {
    let (user, _broker) = shop();
    let team = Team::start(&user, "127.0.0.1", "file = 'audit'");
    for page in kt_console::pages() {
        for who in ["stranger", "look", "read", "write", "change", "admin"] {
            for (cluster, name) in [("a", "shop.own"), ("a", "payroll"), ("b", "shop.own")] {
                let names = ["topic", "group", "subject", "connector"].map(|field| format!("{field}={name}"));
                let form = names.join("&") + "&id=1&partition=0&offset=0&part=value&sql=select+*+from+%22shop.own%22";
                let is_own = (cluster, name) == ("a", "shop.own");
                if who == "admin" && !is_own {
                    continue;
                }
                for (method, query, body) in [
                    ("GET", format!("?{form}"), ""),
                    ("GET", format!("?{form}&format=json"), ""),
                    ("POST", String::new(), &form),
                ] {
                    let (status, shown) = team.ask(who, method, &format!("{cluster}/{page}{query}"), body);
                    let what = format!("{who}: {method} {cluster}/{page}{query}: {status} {shown}");
                    // It is the masks that refuse these.
                    let needs_bytes = ["record/download", "topic/dead-letters", "topic/resend"].contains(&page);
                    // That of `kt status`, which is about all names.
                    let is_status = page == "overview" && query.ends_with("json") && who != "admin";
                    match who == "read" && is_own && needs_bytes {
                        true => assert!(status >= 400, "{what}"),
                        false => assert_eq!(status != 403, is_own && may_open(who, page) && !is_status, "{what}"),
                    }
                    if who != "admin" {
                        assert!(!shown.contains(CARD) && !shown.contains("yacht"), "{what}");
                        assert!(!is_own || !shown.contains("payroll"), "{what}");
                        assert!(who == "read" || !shown.contains("teapot"), "{what}");
                    }
                }
            }
        }
    }
}

#[test]
fn the_overview_reports_lost_records_of_the_groups_that_a_role_covers() {
    let (user, _broker) = shop();
    user.succeed("seq 3 | kt produce payroll && kt topics purge payroll --yes && kt topics purge shop.own --yes");
    let team = Team::start(&user, "127.0.0.1", "file = 'audit'");

    wait_until(LIMIT, "the overview reports both groups", || {
        team.page("admin", "overview").contains("2 groups without consumers")
    });

    let limited = team.page("look", "overview");
    assert!(limited.contains("1 group without consumers"), "{limited}");
    assert!(!limited.contains("payroll"), "{limited}");
}

#[test]
fn a_masked_field_cannot_be_found() {
    let (user, _broker) = shop();
    let team = Team::start(&user, "127.0.0.1", "file = 'audit'");
    for search in [
        "filter=41112",
        "filter=value.card~^4",
        "where=value.payer[].CARD~^4",
        "filter=header.pin~^4",
        "value_as=text&filter=41112",
        "value_as=hex&filter=34+31+31",
    ] {
        let found = |who| {
            team.page(who, &format!("records/export?topic=shop.own&{search}"))
                .matches("\"offset\"")
                .count()
        };
        assert!(found("admin") > 0 && found("read") == 0, "{search}");
    }
    let shown = team.page("read", "records/events?topic=shop.own&column=value.card");
    assert!(
        shown.contains("teapot") && shown.contains("[masked]") && !shown.contains(CARD),
        "{shown}"
    );
    if cfg!(feature = "sql") {
        let query = |sql: &str| format!("query?format=json&sql={}", sql.replace(' ', "+"));
        for sql in [
            "shop.own where card ~ '^4'",
            "raw(shop.own) where _value ~ '41112'",
            "shop.own where _headers['pin'] ~ '^4'",
        ] {
            let finds = |who| {
                team.page(who, &query(&format!("select _offset from {sql}")))
                    .contains("_offset")
            };
            assert!(finds("admin") && !finds("read"), "{sql}");
        }
        for sql in [
            "select * from payroll",
            "select * from raw(PAYROLL)",
            "describe payroll",
            "select (select max(bonus) from latest(payroll))",
        ] {
            assert_eq!(
                team.ask("read", "GET", &format!("a/{}", query(sql)), "").0,
                400,
                "{sql}"
            );
        }
        assert!(!team.page("read", &query("show all topics")).contains("payroll"));
    }
    user.succeed(&format!("echo 'card={CARD}' | kt produce shop.own"));
    assert!(!team.page("read", "records/export?topic=shop.own").contains(CARD));
}

#[test]
fn the_journal_and_the_audit_log_say_who() {
    for (audit, reading) in [
        ("file = 'audit'", "cat audit"),
        ("topic = 'shop.audit'", "kt consume shop.audit"),
    ] {
        let (user, _broker) = shop();
        let team = Team::start(&user, "127.0.0.0/8", audit);
        let form = plan(&team.ask("change", "POST", "a/topics/create", "topic=shop.new").1);
        // A plan is its maker's.
        assert_ne!(team.ask("admin", "POST", "a/topics/create", &form).0, 200);
        assert_eq!(team.ask("change", "POST", "a/topics/create", &form).0, 200);
        team.page("read", "records/export?topic=shop.own");
        assert_eq!(team.ask("read", "GET", "a/records/export?topic=payroll", "").0, 403);

        let journal: Value = serde_json::from_str(&team.page("admin", "journal?format=json")).unwrap();
        assert_eq!(journal[0]["user"], "change", "{journal}");
        let log = user.succeed(reading);
        let events = Vec::from_iter(log.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()));
        for (event, who, about) in [
            ("login", "read", "127.0.0.1"),
            ("change", "change", "shop.new"),
            ("read", "read", "shop.own"),
            ("refusal", "read", "payroll"),
        ] {
            assert!(
                events
                    .iter()
                    .any(|line| line["event"] == event && line["user"] == who && line.to_string().contains(about)),
                "{event}: {log}"
            );
        }
    }
}

#[test]
fn nothing_is_read_without_the_audit_log() {
    let (user, _broker) = shop();
    let team = Team::start(&user, "127.0.0.1", "file = 'audit'");
    user.succeed("rm audit && mkdir audit");
    let (status, shown) = team.ask("admin", "GET", "a/records/export?topic=shop.own", "");
    assert!(status == 503 && !shown.contains("teapot"), "{shown}");
}

#[test]
fn headers_count_only_from_the_proxy() {
    let (user, _broker) = User::with_broker("");
    let team = Team::start(&user, "127.0.0.2", "file = 'audit'");
    assert_eq!(
        team.ask("admin\r\nX-Forwarded-For: 127.0.0.2", "GET", "a/topics", "").0,
        401
    );
    assert_eq!(ask_with(&team.url, "GET /kafka/health", "", "").unwrap().status, 200);
}

#[test]
fn a_group_change_does_not_reach_forbidden_topics() {
    let (user, _broker) = shop();
    let team = Team::start(&user, "127.0.0.1", "file = 'audit'");
    let status = |page: &str, topic: &str| {
        team.ask("change", "POST", page, &format!("group=shop.own&to=latest{topic}"))
            .0
    };
    assert_eq!(status("a/group/reset", "&topic="), 200);
    assert_eq!(status("a/group/delete", ""), 200);

    user.succeed("kt consumer-groups reset-offsets shop.own --topic payroll --to-earliest --execute");

    for topic in ["", "&topic=", "&topic=+", "&topic=payroll"] {
        assert_eq!(status("a/group/reset", topic), 403, "{topic}");
    }
    assert_eq!(status("a/group/delete", ""), 403);
    assert_eq!(status("a/group/reset", "&topic=shop.own"), 200);
    assert_eq!(status("a/group/delete-offsets", "&topic=payroll"), 403);

    // Neither a copy nor the current offsets show another team's group or topic.
    for source in ["payroll", "shop.own"] {
        let form = format!("group=shop.new&to=group&source={source}");
        assert_eq!(team.ask("change", "POST", "a/group/reset", &form).0, 403, "{source}");
    }
    let form = team.page("change", "group/reset?group=shop.own");
    assert_eq!(super::same::rows(&form, "Current offsets"), [["shop.own", "0", "0"]]);
}

#[test]
fn the_audit_log_has_the_address_that_a_trusted_proxy_reports() {
    let (user, _broker) = User::with_broker("");

    for (trusted, forwarded, expected) in [
        ("127.0.0.1", "192.0.2.1, 192.0.2.2:4711, 127.0.0.1", "192.0.2.2"),
        (
            "127.0.0.1",
            "192.0.2.1\r\nX-Forwarded-For: [2001:db8::1]:80",
            "2001:db8::1",
        ),
        ("127.0.0.1", "192.0.2.1, unknown", "127.0.0.1"),
        ("127.0.0.2", "192.0.2.1", "127.0.0.1"),
    ] {
        let team = Team::start(&user, trusted, "file = 'audit'");
        team.ask(
            &format!("admin\r\nX-Forwarded-For: {forwarded}"),
            "GET",
            "a/connectors",
            "",
        );

        let event: Value = serde_json::from_str(&user.succeed("tail -1 audit")).unwrap();
        assert_eq!(event["address"], expected, "{forwarded}");
    }
}
