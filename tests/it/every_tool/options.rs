//! Which cluster a command uses, and what protects it.

use serde_json::Value;

use super::{Home, WITH_ACLS, for_all_lines};
use crate::support::bastion::{Bastion, HOST};
use crate::support::broker::Broker;
use crate::support::free_port_range;
use crate::support::user::User;

fn add_context(home: &Home, name: &str, servers: &str, more: &str) {
    home.succeed(&format!("context add {name} --bootstrap-server {servers} {more}"));
}

fn json(home: &Home, line: &str) -> Value {
    let printed = home.succeed(&format!("{line} -o jsonl"));
    let row = printed.lines().find(|row| row.starts_with('{'));
    serde_json::from_str(row.expect("a row")).expect("JSON")
}

#[test]
fn every_tool_obeys_context_and_wait() {
    let (current, home) = (Broker::start(), Home::new());
    let away = format!("127.0.0.1:{}", free_port_range(1));
    add_context(&home, "current", current.bootstrap(), "");
    add_context(&home, "away", &away, "");
    home.succeed("context use current");
    let _registry = home.prepare(1);
    for_all_lines(|line| {
        let (code, printed) = home.start_with(line.command, "--context away --wait 1500ms").finish();
        let has_waited = printed.contains("after 1s 500ms") || printed.contains("not ready after");
        (!(code == 1 && has_waited && printed.contains(&away))).then_some(printed)
    });
}

#[kt_needs::tunnels]
#[test]
fn every_tool_works_through_a_tunnel() {
    let mut bastion = Bastion::start(&WITH_ACLS.join(" "));
    let mut home = Home::new();
    // Without --wait, `status` gives each broker 3 seconds, and the handshake is part of them.
    let via = format!("--via {} --wait 60s", bastion.ssh());
    home.set("KT_BOOTSTRAP_SERVER", &bastion.user.servers);
    home.set("PATH", &bastion.user.path("bin").display().to_string());
    home.variables.extend(bastion.inside());
    let _registry = home.prepare(3);
    home.variables.retain(|variable| !bastion.inside().contains(variable));
    for_all_lines(|line| {
        let (code, printed) = home.start_with(line.command, &via).finish();
        (!line.is_done(code, &printed)).then_some(printed)
    });
    bastion.wait_until_closed();
    assert!(
        home.run("topics list --wait 1s").1.contains(HOST),
        "it needs the tunnel"
    );
}

#[test]
fn every_change_of_a_protected_cluster_needs_yes() {
    let (current, prod, home) = (Broker::start(), Broker::with_args(&WITH_ACLS), Home::new());
    add_context(&home, "prod", prod.bootstrap(), "");
    home.succeed("context use prod");
    let _registry = home.prepare(1);
    home.succeed("context edit prod --protected");
    add_context(&home, "current", current.bootstrap(), "");
    home.succeed("context use current");
    for_all_lines(|line| {
        let (code, printed) = home.start_with(line.command, "--context prod").finish();
        let is_refused = code == 1 && printed.contains("context 'prod' is protected");
        let is_right = if line.is_change {
            is_refused
        } else {
            line.is_done(code, &printed)
        };
        (!is_right).then_some(printed)
    });
    let offsets = home.succeed("consumer-groups list --context prod");
    assert!(!offsets.contains("reader"), "no refused consumer has joined: {offsets}");
    for_all_lines(|line| {
        let (code, printed) = line
            .is_change
            .then(|| home.start_with(line.command, "--context prod --yes").finish())?;
        (!line.is_done(code, &printed)).then_some(printed)
    });
    assert_eq!(home.succeed("topics list"), "", "the current cluster is untouched");
}

#[cfg(feature = "schemas")]
#[test]
fn a_schema_registry_changes_its_cluster() {
    let (prod, home) = (Broker::start(), Home::new());
    add_context(&home, "prod", prod.bootstrap(), "--protected");
    let (code, printed) = home.run("schema-registry --port 0 --context prod");
    assert!(code == 1 && printed.contains("is protected"), "{printed}");
    let mut registry = home.start("schema-registry --port 0 --context prod --yes");
    registry.wait_for("schema.registry.url=");
}

#[cfg(feature = "schemas")]
#[test]
fn tools_reach_the_broker_of_kt_dev_without_a_warning() {
    let broker = "--tls --sasl plain:alice:secret --schema-registry=0 --topic t";
    let line = format!("dev {broker} -- {} topics list t", crate::support::kt().display());
    assert_eq!(Home::new().succeed(&line), "t");
}

#[test]
fn a_consumers_settings_do_not_stop_the_search_for_protected_clusters() {
    let (prod, test, home) = (Broker::start(), Broker::with_args(&["--topic", "t:1"]), Home::new());
    add_context(&home, "prod", prod.bootstrap(), "--protected");
    add_context(
        &home,
        "test",
        test.bootstrap(),
        "--property default.api.timeout.ms=10000",
    );
    home.succeed("console-producer t --context test < one");
    let printed = home.succeed("console-consumer t --context test --group g --from-beginning --max-messages 1");
    assert!(printed.lines().any(|line| line == "one"), "{printed}");
}

#[tokio::test]
async fn a_client_that_only_reads_refuses_changes() {
    let broker = Broker::with_args(&["--topic", "t"]);
    let connect = kt::client::ConnectConfig {
        bootstrap: kt::client::Bootstrap::Servers(broker.bootstrap().to_owned()),
        ..Default::default()
    };
    let admin = kt::client::admin::Admin::connect(&connect).await.unwrap().read_only();
    let refusal = admin.delete_topics(&["t".to_owned()]).await.remove(0).1.unwrap_err();
    assert!(refusal.text().contains("is read-only"), "{refusal}");
    assert_eq!(admin.list_topics(false).await.unwrap().len(), 1);
}

#[test]
fn status_and_the_list_of_contexts_name_the_cluster_in_use() {
    let (a, b, mut home) = (Broker::start(), Broker::start(), Home::new());
    home.write("b.properties", &format!("bootstrap.servers={}", b.bootstrap()));
    let in_use = |home: &Home| {
        let status = json(home, "status");
        format!("{} {}", status["bootstrap_server"], status["chosen_by"]).replace('"', "")
    };
    home.succeed("context add prod --command-config b.properties");
    home.succeed("context use prod");
    assert_eq!(in_use(&home), format!("{} context 'prod'", b.bootstrap()));
    assert_eq!(json(&home, "context list")["bootstrap_server"], b.bootstrap());

    // As the option wins over the file on a command line.
    home.succeed(&format!("context edit prod --bootstrap-server {}", a.bootstrap()));
    assert_eq!(in_use(&home), format!("{} context 'prod'", a.bootstrap()));
    let listed = json(&home, "context list");
    assert_eq!([&listed["current"], &listed["bootstrap_server"]], ["*", a.bootstrap()]);

    home.set("KT_BOOTSTRAP_SERVER", b.bootstrap());
    assert_eq!(in_use(&home), format!("{} KT_BOOTSTRAP_SERVER", b.bootstrap()));
    assert_eq!(json(&home, "context list")["current"], "");
    let note = format!(
        "KT_BOOTSTRAP_SERVER is set, so commands without --context connect to {}",
        b.bootstrap()
    );
    assert!(home.succeed("context list").contains(&note));
}

#[test]
fn the_file_in_kt_client_config_applies_only_to_its_own_cluster() {
    let mut home = Home::new();
    let file = home.dir.path().join("login.properties").display().to_string();
    let login = ["--tls", "--sasl", "plain:alice:secret", "--client-config", &file];
    let secured = Broker::with_args(&[&login[..], &["--topic", "secured"]].concat());
    let plain = Broker::with_args(&["--topic", "plain"]);
    add_context(&home, "plain", plain.bootstrap(), "");
    home.succeed("context use plain");
    home.set("KT_CLIENT_CONFIG", &file);
    let list = |home: &Home, options: &str| home.succeed(&format!("topics list {options}"));
    assert_eq!(list(&home, ""), "secured");
    assert_eq!(
        list(&home, &format!("--bootstrap-server {}", secured.bootstrap())),
        "secured"
    );
    assert_eq!(
        list(&home, &format!("--bootstrap-server {}", plain.bootstrap())),
        "plain"
    );
    assert_eq!(list(&home, "--context plain"), "plain");
    home.set("KT_BOOTSTRAP_SERVER", secured.bootstrap());
    assert_eq!(list(&home, ""), "secured");
    home.set("KT_CLIENT_CONFIG", "missing.properties");
    let (code, printed) = home.run("topics list");
    assert!(
        code == 1 && printed.contains("KT_CLIENT_CONFIG: cannot read missing.properties: no such file"),
        "{printed}"
    );
}

#[test]
fn kt_context_chooses_the_context_of_one_shell() {
    let (user, a) = User::with_broker("--topic in-a");
    let b = Broker::with_args(&["--topic", "in-b"]);
    user.succeed(&format!(
        "unset KT_BOOTSTRAP_SERVER; kt context add a -b {} && kt context add b -b {} --protected && kt context use a",
        a.bootstrap(),
        b.bootstrap()
    ));
    let in_shell = |line: &str| format!("unset KT_BOOTSTRAP_SERVER; export KT_CONTEXT=b; {line}");

    user.write("login", "client.id=ops");
    for (line, printed) in [
        ("kt topics list", "in-b\n"),
        ("kt topics list --command-config login", "in-b\n"),
        ("kt topics list --context a", "in-a\n"),
        (&format!("kt topics list -b {}", a.bootstrap()), "in-a\n"),
        ("KT_CONTEXT= kt topics list", "in-a\n"),
        ("kt context show --jq '.[0].name'", "b\n"),
        ("kt context list --jq '.[] | select(.current == \"*\").name'", "b\n"),
        ("kt dev --topic own -- kt topics list", "own\n"),
    ] {
        assert_eq!(user.succeed(&in_shell(line)), printed, "{line}");
    }

    user.fail(&in_shell("kt topics delete in-b"), "context 'b' is protected");
    user.fail(&in_shell("kt context use a"), "unset KT_CONTEXT");
    user.fail(
        &in_shell("KT_CONTEXT=c kt topics list"),
        "KT_CONTEXT: context 'c' does not exist",
    );

    // The user's `KT_BOOTSTRAP_SERVER` names the cluster of the context `a`.
    user.fail(
        "KT_CONTEXT=b; export KT_CONTEXT; kt topics list",
        "unset KT_BOOTSTRAP_SERVER",
    );
    assert_eq!(user.succeed("env KT_CONTEXT=a kt topics list"), "in-a\n");

    let script =
        "kt install-links . > /dev/null; KT_CONTEXT=c ./kafka-topics.sh --list --bootstrap-server $KT_BOOTSTRAP_SERVER";
    assert_eq!(user.succeed(script), "in-a\n");
}

#[test]
fn the_log_says_where_each_setting_came_from_without_secrets() {
    let (user, broker) = User::with_broker("");
    user.succeed("kt context add a -b $KT_BOOTSTRAP_SERVER --property client.id=first --property retries=7");
    user.write(
        "app",
        "client.id=second\nrequest.timeout.ms=9000\nssl.key.password=hush\ndb.login=hush",
    );

    let log = user.succeed("env KT_CONTEXT=a kt topics list --command-config app -X client.id=third -v 2>&1");
    for line in [
        &format!("cluster {}, from context 'a' in KT_CONTEXT", broker.bootstrap()),
        "retries=7, from context 'a'",
        "request.timeout.ms=9000, from app",
        "ssl.key.password=",
        "client.id=third, from the command line",
    ] {
        assert!(log.contains(line), "{line}: {log}");
    }
    assert!(
        ["hush", "first", "second"].iter().all(|text| !log.contains(text)),
        "{log}"
    );
}
