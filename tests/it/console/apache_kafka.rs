//! The console's changes and its export against Apache Kafka.

use super::same::rows;
use super::{Console, plan};
use crate::support::kafka::Kafka;
use crate::support::user::{LIMIT, User};
use crate::support::{is_nightly, wait_until};

#[kt_needs::java]
#[test]
fn changes_and_exports_work_on_apache_kafka() {
    if !is_nightly() {
        return;
    }

    let settings = [
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users=User:ANONYMOUS",
        "offsets.topic.replication.factor=1",
        "offsets.topic.num.partitions=1",
        "group.initial.rebalance.delay.ms=0",
    ];
    let kafka = Kafka::start(2, &settings.map(str::to_owned));
    let user = User::of(&kafka.brokers.join(","));
    user.succeed("kt ready --timeout 120s && kt topics create t -p 1 -r 1 && seq 30 | kt produce t");
    let console = Console::of(&user, "");

    reset(&user, &console);
    add_and_remove_acl(&user, &console);
    export(&user, &console);
    purge(&user, &console);
    move_with_throttle(&user, &console);
}

fn reset(user: &User, console: &Console) {
    user.succeed("kt consume t -g billing --from-beginning -n 5");
    console.change("group/reset", "group=billing&to=shift&at=2");

    let lag = user.run("kt lag billing --partitions --jq '.[] | [.offset, .verdict]'");
    assert_eq!(lag.out(), "[7,\"STOP\"]\n");

    let (_, planned) = console.post("group/reset", "group=billing&to=earliest");
    let mut member = user.start("kt console-consumer t -g billing -X enable.auto.commit=false");
    member.wait_for("30");
    let (status, page) = console.post("group/reset", &plan(&planned));
    assert!(status >= 400 && page.contains("Stop its consumers"), "{page}");
}

fn add_and_remove_acl(user: &User, console: &Console) {
    console.change(
        "acls/add",
        "principal=User:alice&permission=ALLOW&operation=READ&type=TOPIC&name=t",
    );
    assert_eq!(user.rows("kt acls list")[0]["principal"], "User:alice");

    let shown = super::all(r#"name="acl" value="([^"]*)""#, &console.page("acls")).remove(0);
    console.change("acls/remove", &format!("acl={}", shown.replace("&quot;", "%22")));
    assert!(user.rows("kt acls list").is_empty());
}

fn export(user: &User, console: &Console) {
    let chunked = console.page("records/export?topic=t");
    let exported: Vec<_> = chunked.lines().filter(|line| line.starts_with('{')).collect();

    assert_eq!(exported.len(), 30);
    assert_eq!(exported.join("\n"), user.succeed("kt consume t -o jsonl").trim());
}

fn purge(user: &User, console: &Console) {
    let planned = console.change("topic/purge", "topic=t");

    assert!(planned.contains("deletes 30"), "{planned}");
    assert_eq!(user.succeed("kt consume t"), "");
}

fn move_with_throttle(user: &User, console: &Console) {
    let moves = || user.rows("kt reassign-partitions list");
    let status = || rows(&console.page("journal"), "Changes")[0][4].clone();
    let has_throttle = || user.succeed("kt configs describe --topic t").contains("throttled");
    user.succeed("head -c 15000000 /dev/urandom | base64 -w 100000 | kt produce t");

    console.change("reassignments/start", "goal=factor&factor=2&topic=t&throttle=100kB");
    wait_until(LIMIT, "the move runs", || status() == "running");
    assert!(has_throttle());

    console.post("reassignments/stop", "");
    wait_until(LIMIT, "the move is stopped", || {
        console.page("reassignments").contains("Ended early")
    });
    assert_eq!((status().as_str(), moves().len(), has_throttle()), ("undone", 0, false));

    console.change("reassignments/start", "goal=factor&factor=2&topic=t&throttle=50MB");
    wait_until(LIMIT, "the move is done", || {
        console.page("reassignments").contains("Done: 1 of 1")
    });
    assert_eq!((status().as_str(), has_throttle()), ("done", false));
    assert_eq!(user.succeed("kt topics describe t --jq '.[].replicas | length'"), "2\n");
}
