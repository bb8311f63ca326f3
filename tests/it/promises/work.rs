//! Work that a release has begun goes on where it stopped. tests/releases/record-work has begun it: each topic has
//! three records.

use std::process::Command;

use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::{free_ports, tests_dir, wait_until};

const RELEASES: [&str; 7] = [
    "c29ec881", "3639e71f", "6963c1d9", "5bd038be", "1968958a", "316e16aa", "10cb5ab3",
];
pub const SINCE_3639E71F: &[&str] = RELEASES.split_at(1).1;
const SINCE_6963C1D9: &[&str] = RELEASES.split_at(2).1;
const SINCE_5BD038BE: &[&str] = RELEASES.split_at(3).1;
const SINCE_316E16AA: &[&str] = RELEASES.split_at(5).1;

/// Returns the broker and its address.
fn start(user: &User, name: &str, options: &str) -> (Running, String) {
    let broker = user.start(&format!(
        "kt broker --port 0 --data-dir {name} --client-config {name}.properties --override log.retention.ms=-1 \
         --override offsets.retention.minutes=50000000 --override offsets.topic.num.partitions=2 \
         --override transaction.state.log.num.partitions=2 {options}"
    ));
    let mut address = None;
    wait_until(LIMIT, "the broker's properties", || {
        let properties = std::fs::read_to_string(user.path(&format!("{name}.properties"))).unwrap_or_default();
        let mut lines = properties.lines();
        address = lines.find_map(|line| line.strip_prefix("bootstrap.servers=").map(str::to_owned));
        address.is_some()
    });
    (broker, address.expect("an address"))
}

/// A user in the recorded directory, with the cluster `near`.
pub fn resume(release: &str, options: &str) -> (User, Running) {
    let mut user = User::of("");
    let archive = tests_dir("releases").join(release).join("work.tar.gz");
    let mut tar = Command::new("tar");
    tar.arg("-xzf").arg(archive).current_dir(user.path(""));
    assert!(tar.status().expect("tar").success());
    let (broker, address) = start(&user, "near", options);
    user.servers = address;
    (user, broker)
}

const ORDERS: &str = "{\"n\":1}\n{\"n\":2}\n{\"n\":3}\n{\"n\":4}\n";

#[test]
fn copies_go_on() {
    for release in RELEASES {
        let (user, _broker) = resume(release, "");
        user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

        user.succeed(&format!("kt copy --topic orders --to {} --rename copied", user.servers));
        user.succeed("kt copy --topic orders --to ./backup");
        user.succeed("kt copy --from ./backup --rename restored");

        assert_eq!(user.succeed("kt consume copied"), ORDERS);
        assert_eq!(user.succeed("kt consume restored"), ORDERS);
    }
}

#[test]
fn the_journal_and_a_snapshot_open() {
    for release in RELEASES {
        let (user, _broker) = resume(release, "");
        let configs = || user.succeed("kt configs describe --topic orders");
        assert!(configs().contains("retention.bytes=123456789"));

        user.succeed("kt undo --yes");

        assert!(!configs().contains("retention.bytes"));
        user.succeed("kt reassign-partitions plan --snapshot cluster.json --balance size");
    }
}

#[test]
fn a_connector_goes_on() {
    for release in RELEASES {
        let (user, _broker) = resume(release, "--connect=0");
        user.succeed("echo 4 >> lines.txt");
        assert_eq!(user.succeed("kt consume lines -F -n 4"), "1\n2\n3\n4\n");
    }
}

#[test]
fn a_mirror_goes_on() {
    for release in RELEASES {
        let (user, _near) = resume(release, "");
        let (_far, far) = start(&user, "far", "");
        user.succeed(&format!("echo 4 | kt produce events -b {far}"));
        let servers = format!("far.bootstrap.servers={far} near.bootstrap.servers={}", user.servers);
        user.succeed(&format!("printf '%s\\n' {servers} >> flow.properties"));

        let _mirror = user.start("kt mirror flow.properties");

        assert_eq!(user.succeed("kt consume far.events -F -n 4"), "1\n2\n3\n4\n");
    }
}

#[kt_needs::sql]
#[test]
fn a_job_goes_on() {
    for release in RELEASES {
        let (user, _broker) = resume(release, "");
        user.succeed("kt delete-records --topic orders --partition 0 --before-offset 3 --yes");
        user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

        user.succeed(
            r#"kt sql --stop-at-end "CREATE TABLE sums AS SELECT 'all' AS k, sum(n) AS total FROM orders GROUP BY 1""#,
        );

        let last = user.succeed("kt consume sums -l 1 --isolation-level read_committed");
        assert_eq!(last, "{\"k\":\"all\",\"total\":10}\n");
    }
}

#[test]
fn an_encrypted_backup_is_continued_and_restored() {
    for release in SINCE_3639E71F {
        let (user, _broker) = resume(release, "");
        user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

        user.succeed("kt copy --topic orders --to ./encrypted --compress --encrypt-to $(grep -o 'age1.*' key.txt)");
        user.succeed("kt copy --from ./encrypted --identity key.txt --rename restored");

        assert_eq!(user.succeed("kt consume restored"), ORDERS);
    }
}

#[test]
fn a_saved_plan_is_applied() {
    for release in SINCE_3639E71F {
        for plan in ["plan.json", "plan.md"] {
            let (user, _broker) = resume(release, "");

            user.succeed(&format!("kt apply --from-plan {plan}"));

            let configs = user.succeed("kt configs describe --topic payments");
            assert!(configs.contains("max.message.bytes=54321"), "{configs}");
            assert_eq!(
                user.succeed("kt get-offsets --topic planned"),
                "planned:0:0\nplanned:1:0\n"
            );
        }
    }
}

#[test]
fn dead_letters_that_were_replayed_are_not_replayed_again() {
    for release in SINCE_3639E71F {
        let (user, _broker) = resume(release, "");
        user.succeed("echo 4 | kt produce payments.dlq -H dead-letter-topic=payments");

        user.succeed("kt dead-letters resend payments.dlq");

        assert_eq!(user.succeed("kt consume payments"), "1\n2\n3\n4\n");
    }
}

#[test]
fn a_backup_restores_the_metadata_of_offsets() {
    for release in SINCE_6963C1D9 {
        let (user, _broker) = resume(release, "");

        user.succeed("kt copy --from ./with-metadata --rename restored --with groups");

        user.succeed("kt copy --topic restored --to ./again --with groups && grep -rq '\"note\"' again");
    }
}

#[kt_needs::sql]
#[test]
fn a_job_without_aggregates_goes_on() {
    for release in SINCE_6963C1D9 {
        let (user, _broker) = resume(release, "");
        user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

        user.succeed("kt sql --stop-at-end 'CREATE STREAM doubled AS SELECT 2 * n AS n FROM orders'");

        let values = user.succeed("kt consume doubled --isolation-level read_committed");
        assert_eq!(values, "{\"n\":2}\n{\"n\":4}\n{\"n\":6}\n{\"n\":8}\n");
    }
}

#[test]
fn a_cluster_with_the_stand_in_for_zookeeper_starts() {
    for release in SINCE_6963C1D9 {
        let (user, _broker) = resume(release, "");
        let ports = free_ports(2);
        user.succeed(&format!(
            "echo clientPort={0} >> zookeeper.properties && \
         printf '%s\\n' zookeeper.connect=127.0.0.1:{0} listeners=PLAINTEXT://127.0.0.1:{1} >> server.properties",
            ports[0], ports[1]
        ));

        let mut controller = user.start("kt zookeeper-server-start zookeeper.properties");
        controller.wait_for("binding to port");
        let mut broker = user.start("kt server-start server.properties");
        broker.wait_for("Kafka Server started");

        let values = user.succeed(&format!("kt consume lessons -b 127.0.0.1:{}", ports[1]));
        assert_eq!(values, "1\n2\n3\n");
    }
}

#[test]
fn tiered_segments_are_read_and_continued() {
    for release in SINCE_5BD038BE {
        let (mut user, _near) = resume(release, "");
        let (_tiered, address) = start(&user, "tiered", "--override remote.log.storage.system.enable=true");
        user.servers = address;
        assert_eq!(
            user.succeed("kt get-offsets archive --time earliest-local"),
            "archive:0:1000\n"
        );

        user.succeed("seq -f %02999g 1001 1001 | kt produce archive");

        user.succeed("kt consume archive | cmp - <(seq -f %02999g 401 1001)");
    }
}

#[test]
fn a_mark_reveals_that_the_source_of_a_mirror_was_recreated() {
    for release in SINCE_316E16AA {
        let (user, _near) = resume(release, "");
        let (_old, old) = start(&user, "old", "--as-version 2.7");
        user.succeed(&format!(
            "export KT_BOOTSTRAP_SERVER={old} && kt topics delete events && kt topics create events && \
             seq 4 7 | kt produce events"
        ));
        let servers = format!("old.bootstrap.servers={old} near.bootstrap.servers={}", user.servers);
        user.succeed(&format!("printf '%s\\n' {servers} >> old-flow.properties"));

        let _mirror = user.start("kt mirror old-flow.properties");

        assert_eq!(user.succeed("kt consume old.events -F -n 4"), "1\n2\n3\n4\n");
    }
}

#[kt_needs::sql]
#[test]
fn a_job_whose_state_has_parts_goes_on() {
    for release in SINCE_316E16AA {
        let (user, _broker) = resume(release, "");
        user.succeed("kt topics purge views --yes");
        user.succeed(r#"seq -f '{"who":"%0500g"}' 391 410 | kt produce views"#);

        let job = "CREATE TABLE visitors AS SELECT 'all' AS k, count_distinct(who) AS n FROM views GROUP BY 1";
        user.succeed(&format!(r#"kt sql --stop-at-end "{job}""#));

        let last = user.succeed("kt consume visitors -l 1 --isolation-level read_committed");
        assert_eq!(last, "{\"k\":\"all\",\"n\":410}\n");
    }
}
