//! Work that a release has begun goes on where it stopped. tests/releases/record-work has begun it: each topic has
//! three records.

use std::process::Command;

use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::{tests_dir, wait_until};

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
fn resume(release: &str, options: &str) -> (User, Running) {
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
fn copies_of_c29ec881_go_on() {
    let (user, _broker) = resume("c29ec881", "");
    user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

    user.succeed(&format!("kt copy --topic orders --to {} --rename copied", user.servers));
    user.succeed("kt copy --topic orders --to ./backup");
    user.succeed("kt copy --from ./backup --rename restored");

    assert_eq!(user.succeed("kt consume copied"), ORDERS);
    assert_eq!(user.succeed("kt consume restored"), ORDERS);
}

#[test]
fn the_journal_and_a_snapshot_of_c29ec881_open() {
    let (user, _broker) = resume("c29ec881", "");
    let configs = || user.succeed("kt configs describe --topic orders");
    assert!(configs().contains("retention.bytes=123456789"));

    user.succeed("kt undo --yes");

    assert!(!configs().contains("retention.bytes"));
    user.succeed("kt reassign-partitions plan --snapshot cluster.json --balance size");
}

#[test]
fn a_connector_of_c29ec881_goes_on() {
    let (user, _broker) = resume("c29ec881", "--connect=0");
    user.succeed("echo 4 >> lines.txt");
    assert_eq!(user.succeed("kt consume lines -F -n 4"), "1\n2\n3\n4\n");
}

#[test]
fn a_mirror_of_c29ec881_goes_on() {
    let (user, _near) = resume("c29ec881", "");
    let (_far, far) = start(&user, "far", "");
    user.succeed(&format!("echo 4 | kt produce events -b {far}"));
    let servers = format!("far.bootstrap.servers={far} near.bootstrap.servers={}", user.servers);
    user.succeed(&format!("printf '%s\\n' {servers} >> flow.properties"));

    let _mirror = user.start("kt mirror flow.properties");

    assert_eq!(user.succeed("kt consume far.events -F -n 4"), "1\n2\n3\n4\n");
}

#[test]
#[cfg(feature = "sql")]
fn a_job_of_c29ec881_goes_on() {
    let (user, _broker) = resume("c29ec881", "");
    user.succeed("kt delete-records --topic orders --partition 0 --before-offset 3 --yes");
    user.succeed(r#"echo '{"n":4}' | kt produce orders"#);

    user.succeed(
        r#"kt sql --stop-at-end "CREATE TABLE sums AS SELECT 'all' AS k, sum(n) AS total FROM orders GROUP BY 1""#,
    );

    let last = user.succeed("kt consume sums -l 1 --isolation-level read_committed");
    assert_eq!(last, "{\"k\":\"all\",\"total\":10}\n");
}
