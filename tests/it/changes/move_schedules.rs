//! Seeded schedules of cordons, crashes, new topics and interrupted moves, against real controllers. The simulation in
//! `kt-changes` plays many more, but only against kt's own idea of a controller.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use serde_json::Value;

use super::moves::SETTINGS;
use super::{LIMIT, User};
use crate::support::nodes::{Kind, Nodes};
use crate::support::wait_until;

const BROKERS: [i32; 4] = [1, 2, 3, 4];
const RECORDS: usize = 100_000;
const STEPS: usize = 6;

struct Schedule {
    nodes: Nodes,
    user: User,
    random: StdRng,
    cordoned: BTreeSet<i32>,
    /// What has happened so far, for the message of a failure.
    story: String,
}

fn ids(list: &Value) -> Vec<i32> {
    serde_json::from_value(list.clone()).unwrap()
}

impl Schedule {
    /// The replicas of each partition, once all brokers agree on them.
    fn replicas(&self) -> BTreeMap<String, Vec<i32>> {
        let read = |server: &str| -> BTreeMap<_, _> {
            let rows = self.user.rows(&format!("kt topics describe -b {server}"));
            let entry = |row: &Value| (format!("{}-{}", row["topic"], row["partition"]), ids(&row["replicas"]));

            rows.iter().map(entry).collect()
        };

        let mut views = Vec::new();
        wait_until(LIMIT, "the brokers agree", || {
            views = self.user.servers.split(',').map(read).collect();
            views.windows(2).all(|pair| pair[0] == pair[1])
        });
        views.remove(0)
    }

    fn broker(&mut self) -> i32 {
        self.random.random_range(1..=4)
    }

    fn run(&mut self, line: &str) {
        self.story += &format!("$ {line}\n");
        self.user.succeed(line);
    }

    /// Does not wait until the controller knows, as a user would not.
    fn toggle_cordon(&mut self, id: i32) {
        if self.cordoned.remove(&id) {
            self.run(&format!("kt configs unset --broker {id} cordoned.log.dirs"));
        } else {
            self.cordoned.insert(id);
            self.run(&format!("kt configs set --broker {id} 'cordoned.log.dirs=*'"));
        }
    }

    fn create_topic(&mut self, name: &str) {
        let mut assignment = Vec::new();
        for _ in 0..4 {
            let mut brokers = BROKERS.map(|id| id.to_string());
            brokers.shuffle(&mut self.random);
            assignment.push(brokers[..2].join(":"));
        }

        let create = format!("kt topics create {name} --replica-assignment {}", assignment.join(","));
        wait_until(LIMIT, "the controller has no cordon", || {
            self.user.run(&create).exit == 0
        });
        self.story += &format!("$ {create}\n");
        self.nodes.wait_until_in_sync(name);
    }

    fn restart(&mut self, id: usize) {
        self.story += &format!("broker {id} crashes and restarts\n");
        self.nodes.kill_node(id);
        self.nodes.start_node(id);

        self.nodes.wait_until_complete();
        self.nodes.wait_until_in_sync("bulk");
    }

    /// Runs a plan, and compares what it says with the cluster.
    fn reassign(&mut self) {
        let broker = self.broker();
        let factor = self.random.random_range(2..=3);
        let goal = match self.random.random_range(0..6) {
            0 | 1 => format!("--drain {}", self.cordoned.first().unwrap_or(&broker)),
            2 => format!("--demote {broker}"),
            3 => format!("--replication-factor {factor}"),
            4 => "--balance leaders".to_owned(),
            _ => "--balance count".to_owned(),
        };
        let is_interrupted = self.random.random_ratio(1, 3);
        let throttle = if is_interrupted { "1k" } else { "50MB" };

        let before = self.replicas();
        let plan = format!("kt reassign-partitions plan {goal}");
        let preview = self.user.run(&plan);
        let mut running = self
            .user
            .start(&format!("{plan} --execute --wait --phase-size 2 --throttle {throttle}"));
        if is_interrupted && preview.exit == 0 && preview.out().contains(" to change") {
            running.wait_for("phase 1 of");
            running.signal(libc::SIGINT);
        }
        let (code, printed) = running.finish();
        self.story += &format!("$ {plan}\n{printed}\nexit code {code}\n");

        let after = self.replicas();
        let story = &self.story;
        assert!(
            !printed.contains("cannot be moved"),
            "Kafka has refused a move:\n{story}"
        );
        assert_eq!(self.user.rows("kt reassign-partitions list").len(), 0, "{story}");
        assert_eq!(self.user.throttles(&BROKERS), "", "{story}");

        let sorted = |replicas: &Vec<i32>| replicas.iter().copied().collect::<BTreeSet<_>>();
        let copied = after
            .iter()
            .filter(|(name, replicas)| sorted(replicas) != sorted(&before[*name]))
            .count();
        if preview.exit != 0 {
            assert!(code == 1 && after == before, "{story}");
        } else if let Some((_, report)) = printed.rsplit_once("\nmoved ").filter(|_report| code != 0) {
            let moved: usize = report.split(' ').next().unwrap().parse().unwrap();
            let changed = after
                .iter()
                .filter(|(name, replicas)| **replicas != before[*name])
                .count();

            assert!((copied..=changed).contains(&moved), "{story}");
        } else if code == 0 {
            let again = self.user.succeed(&plan);
            assert!(again.contains("No partition has to move"), "{again}\n{story}");
        } else {
            assert!(is_interrupted, "a plan has passed its preview, and failed:\n{story}");
        }
    }

    fn play(&mut self, seed: u64) {
        self.random = StdRng::seed_from_u64(seed);
        self.story = format!("seed {seed}\n");
        self.create_topic(&format!("new-{seed}"));

        for _ in 0..STEPS {
            let broker = self.broker();
            match self.random.random_range(0..8) {
                0..=3 => self.toggle_cordon(broker),
                // Node 1 may be the only controller.
                4 if broker > 1 => self.restart(broker as usize),
                _ => {}
            }
            self.reassign();
        }

        for id in self.cordoned.clone() {
            self.toggle_cordon(id);
        }
        self.run(&format!("kt topics delete new-{seed}"));
    }
}

fn play(kind: Kind, usual_seeds: u64) {
    let nodes = Nodes::start(&[kind; 4], SETTINGS);
    let mut schedule = Schedule {
        user: User::of(&nodes.bootstrap()),
        nodes,
        random: StdRng::seed_from_u64(0),
        cordoned: BTreeSet::new(),
        story: String::new(),
    };
    schedule.user.create_bulky("bulk", "1:2,2:3,3:4,4:1");

    let is_nightly = std::env::var_os("KT_NIGHTLY").is_some();
    for seed in 0..usual_seeds * if is_nightly { 10 } else { 1 } {
        schedule.play(seed);
    }
    assert_eq!(schedule.user.succeed("kt consume bulk").lines().count(), RECORDS);
}

#[kt_needs::time]
#[test]
fn schedules_hold_on_kt_broker() {
    play(Kind::Kt, 3);
}

#[kt_needs::java]
#[test]
fn schedules_hold_on_kafka() {
    play(Kind::Kafka, 2);
}
