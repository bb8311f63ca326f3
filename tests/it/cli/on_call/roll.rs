//! `kt brokers roll`

use std::fs;
use std::time::Duration;

use serde_json::Value;

use super::STEADY;
use crate::support::nodes::Nodes;
use crate::support::running::Event;
use crate::support::user::{LIMIT, User};
use crate::support::{free_ports, is_nightly, kafka, wait_until};

/// Notes the node and whether all partitions were in sync, and restarts it.
const RESTART: &str = "sh -c 'echo $KT_NODE_ID $KT_NODE_ROLES $(kt topics --describe --under-replicated-partitions) >> order; \
                       kt broker-ctl stop $KT_NODE_ID && kt broker-ctl restart $KT_NODE_ID'";

#[test]
fn nodes_restart_in_sync_with_the_active_controller_last() {
    let (user, _broker) = User::with_broker(&format!("--nodes 3 --topic t:6:3 {STEADY}"));
    let leaders = "kt broker-ctl wait in-sync && kt topics describe t --jq '[.[].leader]'";
    let (before, active) = (user.succeed(leaders), user.succeed("kt status --jq .controller"));

    let planned = user.rows("kt brokers roll --dry-run");
    assert!(planned.iter().all(|row| row["result"] == "safe"), "{planned:?}");
    assert_eq!(planned[2]["node"].to_string(), active.trim());

    assert_eq!(
        user.succeed(&format!("kt brokers roll -- {RESTART}")),
        "restarted 3 nodes\n"
    );
    let line = |row: &Value| format!("{} broker,controller\n", row["node"]);
    assert_eq!(user.succeed("cat order"), planned.iter().map(line).collect::<String>());
    assert_eq!(user.succeed(leaders), before);
}

#[test]
fn the_order_is_rack_by_rack() {
    let nodes = Nodes::in_racks(&["a", "b", "a", "b"]);

    let racks = User::of(&nodes.bootstrap()).succeed("kt brokers roll --dry-run --wait 1m --jq 'map(.rack) | add'");
    assert!(["aabb", "bbaa"].contains(&racks.trim()), "{racks}");
}

#[test]
fn it_stops_at_a_node_that_does_not_return_and_resumes() {
    let (user, _broker) = User::with_broker(&format!("--nodes 3 --topic t:3:3 {STEADY}"));
    let command =
        "sh -c 'echo $KT_NODE_ID >> order; kt broker-ctl stop $KT_NODE_ID; [ ! -e fixed ] || kt broker-ctl restart'";

    let err = user.fail(
        &format!("kt brokers roll --wait 2s -- {command}"),
        "is not back in time",
    );
    assert_eq!(user.succeed("cat order").lines().count(), 1);

    user.fail("kt brokers roll --dry-run >&2", "it is not running");
    user.fail("kt brokers roll -- false", "nothing was restarted");

    user.succeed("touch fixed && kt broker-ctl restart");
    let resume = err.lines().find_map(|line| line.split_once("resume with: ")).unwrap().1;
    user.succeed(&resume.replace("--wait=2s", "--wait=1m"));
    assert_eq!(user.succeed("sort order"), "1\n2\n3\n");
}

#[test]
fn nothing_passes_for_a_restart_that_is_none() {
    let (user, _broker) = User::with_broker(&format!("--nodes 3 --topic t:3:3 {STEADY}"));
    user.fail("kt brokers roll --wait 1s -- true", "old process is still running");
    user.fail(
        "kt brokers roll --wait 1s -- sh -c 'exec >&- 2>&-; while kill -0 $PPID; do sleep 0.1; done'",
        "has not ended within --wait",
    );
    user.fail("kt brokers roll -- false", "ended with exit code 1");

    user.succeed("kt topics create single --replica-assignment 3");
    user.fail("kt brokers roll -- touch ran", "nothing was restarted");
    assert!(!user.path("ran").exists());
}

#[test]
fn the_loop_of_the_manual_waits_also_with_one_replica_in_sync() {
    let (user, _broker) = User::with_broker(&format!("--nodes 3 --topic t:3:3 {STEADY}"));
    user.succeed("kt broker-ctl stop 1");

    user.fail(
        "kt brokers can-restart 2 --ignore-quorum --wait 1s",
        "lacks a replica already",
    );
    user.succeed("kt brokers can-restart 2 --ignore-quorum --wait 1s --allow-under-replicated");
}

/// Stops the nodes when it is dropped.
struct Cluster {
    user: User,
}

impl Cluster {
    /// Three brokers, and three dedicated controllers with the ids from 4 on.
    fn start() -> Self {
        let ports = free_ports(6);
        let address = |id: usize| format!("127.0.0.1:{}", ports[id - 1]);
        let voters: Vec<String> = (4..=6).map(|id| format!("{id}@{}", address(id))).collect();
        let user = User::of(&[1, 2, 3].map(address).join(","));

        for id in 1..=6 {
            let (role, listener) = if id < 4 {
                ("broker", "PLAINTEXT")
            } else {
                ("controller", "CONTROLLER")
            };
            let settings = [
                format!("node.id={id}"),
                format!("process.roles={role}"),
                format!("listeners={listener}://{}", address(id)),
                format!("controller.quorum.voters={}", voters.join(",")),
                format!("log.dirs={}", user.path(&format!("data/{id}")).display()),
                "controller.listener.names=CONTROLLER".to_owned(),
                "offsets.topic.num.partitions=3".to_owned(),
            ];
            user.write(&format!("node-{id}.properties"), settings.join("\n"));
        }

        let cluster = Cluster { user };
        for id in ["1", "2", "3", "4", "5", "6"] {
            cluster.script("launch", &[id]);
        }
        cluster
    }

    fn script(&self, action: &str, args: &[&str]) {
        let status = kafka::command().arg(action).arg(self.user.path("")).args(args).status();
        assert!(status.unwrap().success());
    }

    fn pids(&self) -> Vec<String> {
        let read = |id| fs::read_to_string(self.user.path(&format!("node-{id}.pid"))).unwrap();
        (1..=6).map(read).collect()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.script("stop", &["*", "KILL"]);
    }
}

/// Six JVMs start twice, so this is for the nightly run.
#[kt_needs::java]
#[test]
fn kafka_with_dedicated_controllers_loses_no_record() {
    if !is_nightly() {
        return;
    }

    let cluster = Cluster::start();
    let user = &cluster.user;
    user.succeed("kt ready --brokers 3 --wait 2m");
    let old_pids = cluster.pids();

    let options = "--partitions 6 --replication-factor 3 --rate 200 --warmup 0 --duration 150s";
    let mut workload = user.start(&format!("kt perf-test run {options}"));
    wait_until(LIMIT, "the workload runs", || {
        !user.succeed("kt groups list --state Stable -o jsonl").is_empty()
    });

    // The script finds Kafka's jars in the cache of the real user.
    let script = kafka::command().get_program().to_string_lossy().into_owned();
    let cache = std::env::vars().filter(|(name, _)| name == "HOME" || name == "KT_TEST_CACHE");
    let restart = format!("{script} stop . $KT_NODE_ID && {script} launch . $KT_NODE_ID");
    let mut roll = user.command(&format!("kt brokers roll -- sh -c '{restart}'"));
    assert!(roll.envs(cache).env("KT_JOURNAL", "off").status().unwrap().success());

    assert!(old_pids.iter().zip(cluster.pids()).all(|(old, new)| *old != new));
    let (event, _) = workload.until(Duration::from_millis(10), |_| false);
    assert_eq!(event, Event::Timeout, "the workload has ended before the last restart");

    let (event, lines) = workload.until(Duration::from_secs(300), |_| false);
    let report = lines.join("\n");
    println!("{report}");
    assert!(event == Event::Exit(0) && report.contains(": 0 lost"));
}
