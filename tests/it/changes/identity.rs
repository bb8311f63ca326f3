//! A name is not an identity: undo, moves and copies notice other topics and other clusters.

use super::{LIMIT, User};
use crate::support::running::Running;
use crate::support::session::Session;
use crate::support::{free_ports, wait_until};

const RETENTION: &str = "kt configs describe --topic orders --jq '.[].value'";

#[test]
fn an_undo_leaves_a_new_topic_of_the_same_name_alone() {
    let (user, _broker) = User::with_broker("--topic other");
    let recreate = || {
        User::of(&user.servers).succeed("kt topics delete orders && kt topics create orders --config retention.ms=-1")
    };
    user.succeed("kt topics create orders --config retention.ms=60000 && kt configs alter --topic orders --add-config retention.ms=-1");
    recreate();
    for line in ["kt undo", "kt undo 1"] {
        user.fail(line, "topic orders was deleted and created again");
    }
    assert_eq!(user.succeed(RETENTION), "-1\n");
    user.succeed("kt undo --force");
    assert_eq!(user.succeed(RETENTION), "60000\n");

    // A topic that an undo has brought back is the one that was deleted.
    user.succeed("kt configs alter --topic orders --add-config retention.ms=7 && kt topics delete orders");
    user.fail("kt undo", "only a part");
    user.succeed("kt undo");
    assert_eq!(user.succeed(RETENTION), "60000\n");
}

#[test]
fn what_cannot_be_checked_is_said() {
    let (user, _broker) = User::with_broker("--topic orders --as-version 2.7");
    user.succeed("kt configs alter --topic orders --add-config retention.ms=5");
    assert!(
        user.run("kt undo --dry-run")
            .err()
            .contains("reported no id for topic orders")
    );
    // As release c29ec881 wrote it.
    user.succeed(r#"sed -i -E 's/,"seen":\{.*\}$/}/' .local/state/kt/journal/1.jsonl"#);
    let done = user.run("kt undo");
    assert!(
        done.exit == 0 && done.err().contains("cannot check whether topic orders"),
        "{}",
        done.err()
    );
}

/// One with the id that all have which start from Kafka's image.
fn cluster_like_all(user: &User, name: &str) -> (String, Running) {
    let [port, controller] = free_ports(2)[..] else {
        panic!("two ports")
    };
    let (dir, config) = (user.path(name), format!("{name}.properties"));
    let lines = format!(
        "process.roles=broker,controller\nnode.id=1\nlog.dirs={}\ncontroller.listener.names=CONTROLLER\n\
         listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}\n\
         controller.quorum.voters=1@127.0.0.1:{controller}\n",
        dir.display()
    );
    user.write(&config, lines);
    user.succeed(&format!(
        "kt storage format --config {config} --cluster-id 5L6g3nShT-eMCtK--X86sw"
    ));
    let mut broker = user.start(&format!("kt broker --port {port} --data-dir {name}"));
    broker.wait_for("bootstrap.servers");
    (format!("127.0.0.1:{port}"), broker)
}

#[test]
fn clusters_with_the_same_id_are_told_apart() {
    let (user, _source) = User::with_broker("--topic source");
    let clusters = ["prod", "dev"].map(|name| cluster_like_all(&user, name));
    let [prod, dev] = [0, 1].map(|n| format!("--bootstrap-server {}", clusters[n].0));
    user.write("t.yaml", super::apply::topic("planned", ""));
    user.succeed(&format!("kt apply t.yaml --plan plan.json {prod}"));
    user.fail(
        &format!("kt apply --from-plan plan.json {dev}"),
        "has the same id, but its brokers are at",
    );
    for (cluster, rate) in [(&prod, 1), (&dev, 2)] {
        let set = format!("kt configs alter --user u {cluster} --add-config producer_byte_rate");
        user.succeed(&format!("KT_JOURNAL=off {set}={rate} && {set}=9"));
    }
    user.fail(&format!("kt undo 2 {prod}"), "has the same id, but its brokers are at");
    assert_eq!(
        user.succeed(&format!("kt undo {prod}")),
        "~ quota producer_byte_rate of user u: 9 -> 1\n"
    );

    let copy = |n: usize| format!("kt copy --topic source --to {}", clusters[n].0);
    user.succeed(&format!("seq 5 | kt produce source && {} && {}", copy(0), copy(1)));
    user.succeed(&format!("seq 2 | kt produce source && {} && {}", copy(0), copy(1)));
    for cluster in [prod, dev] {
        assert_eq!(
            user.succeed(&format!("kt consume source {cluster}")),
            "1\n2\n3\n4\n5\n1\n2\n"
        );
    }
}

#[test]
fn an_answer_counts_only_for_the_topics_that_the_question_was_about() {
    let (user, _broker) = User::with_broker("--topic shop-a --topic shop-b");
    user.write("t.yaml", super::apply::topic("shop-b", ""));
    for line in [
        "kt topics delete 'shop-.*'",
        "kt apply t.yaml --prune --topics 'shop-.*'",
    ] {
        let mut session = Session::start(user.command(line));
        session.wait_for("[y/N]");
        user.succeed("kt topics delete shop-a && kt topics create shop-a");
        session.press("y\n");
        session.wait_for("topic shop-a was deleted and created again");
        assert_eq!(session.finish(), Some(1));
        assert_eq!(user.succeed("kt topics list"), "shop-a\nshop-b\n");
    }
}

#[test]
fn an_answer_counts_only_for_the_values_that_the_question_was_about() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 9 | kt produce t && kt acls add t --allow-principal User:ann --operation Read");
    let state = || user.succeed("kt configs describe t; kt acls list");

    for (line, meanwhile) in [
        (
            "kt acls remove t",
            "kt acls add t --deny-principal User:bob --operation Read",
        ),
        ("kt configs set t retention.ms=1", "kt configs set t retention.ms=-1"),
        (
            "kt topics alter t --config retention.ms=1",
            "kt configs set t retention.ms=30d",
        ),
    ] {
        let mut session = Session::start(user.command(line));
        session.wait_for("[y/N]");
        user.succeed(meanwhile);
        let before = state();

        session.press("y\n");
        session.wait_for("has changed since the question");
        assert_eq!((session.finish(), state()), (Some(1), before));
    }
}

#[test]
fn consent_to_delete_an_empty_topic_is_none_to_delete_records() {
    for line in [
        "kt undo",
        "kt topics delete 'shop-.*'",
        "kt apply t.yaml --prune --topics 'shop-.*'",
    ] {
        let (user, _broker) = User::with_broker("--topic other");
        user.write("t.yaml", super::apply::topic("other", ""));
        user.succeed("kt topics create shop-a");
        let mut session = Session::start(user.command(line));
        assert!(session.wait_for("[y/N]").contains("topic shop-a loses 0 records"));
        user.succeed("echo late | kt produce shop-a");
        session.press("y\n");
        session.wait_for("topic shop-a was empty, but has records now");
        assert_eq!(session.finish(), Some(1));
        assert_eq!(user.succeed("kt consume shop-a"), "late\n");
    }
}

#[test]
fn a_drain_passes_over_deleted_topics_and_names_new_ones() {
    let (user, _broker) = User::with_broker("--nodes 2");
    for (accident, exit) in [
        ("kt topics delete 'a|b'", 0),
        ("kt topics delete 'a|b' && kt topics create b --replica-assignment 2", 1),
    ] {
        user.run("kt topics delete '[a-c]'");
        user.succeed("for topic in a b c; do kt topics create $topic --replica-assignment 2; done");
        user.succeed("for topic in a b; do kt perf-test producer --topic $topic --num-records 5000 --record-size 1000 --throughput -1; done");
        let mut drain =
            user.start("kt reassign-partitions plan --drain 2 --throttle 10KB --phase-size 1 --execute --wait");
        wait_until(LIMIT, "it moves", || {
            user.succeed("kt reassign-partitions list --jq '.[].topic'")
                .contains(['a', 'b'])
        });
        drain.signal(libc::SIGSTOP);
        user.succeed(accident);
        drain.signal(libc::SIGCONT);
        let (code, text) = drain.finish();
        assert_eq!(code, exit, "{text}");
        assert_eq!(text.contains("so not moved: topic b"), exit == 1, "{text}");
        assert_eq!(user.succeed("kt topics describe c --jq '.[].replicas'"), "[1]\n");
        let configs =
            user.succeed("kt configs describe --entity-type brokers && kt configs describe --entity-type topics");
        assert!(!configs.contains("throttled"), "{configs}");
    }
}
