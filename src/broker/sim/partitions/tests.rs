//! The simulated partitions in `cargo test`.

use super::{MAX_RECOVERY_MS, Simulation, TOPIC, schedule};
use crate::sim::disk::Failure;
use crate::sim::{SMOKE, explore, must_find};
use crate::tasks::planted::Bug;
use kt_formats::TopicPartition;

#[test]
fn replicas_never_lose_or_double_what_was_acknowledged() {
    explore(schedule, SMOKE);
}

#[test]
fn bugs_planted_in_leaders_show() {
    for bug in [
        Bug::CountUnacknowledged,
        Bug::IgnoreProposedIsr,
        Bug::ForgetUncertainIsr,
        Bug::CommitBelowMinIsr,
    ] {
        must_find(bug, schedule);
    }
}

#[test]
fn bugs_planted_in_followers_and_elections_show() {
    for bug in [Bug::SkipTruncation, Bug::LeadWithStaleMetadata, Bug::ElectOutOfSync] {
        must_find(bug, schedule);
    }
}

#[test]
fn bugs_planted_in_the_use_of_disks_show() {
    for bug in [Bug::AcceptFailedWrite, Bug::IgnoreFailedFlush, Bug::LeadWithoutDisk] {
        must_find(bug, schedule);
    }
}

#[test]
fn a_partition_whose_leader_cannot_create_its_files_gets_another_leader() {
    for seed in 0..4 {
        let mut cluster = Simulation::start(seed, &[(TOPIC, 1)]).unwrap();
        cluster.network.heal();
        cluster.is_healed = true;
        cluster.disks.fail(cluster.brokers[&1].dir(), Failure::Once, 0);
        cluster.control.create_topic("new", 1, &[]).unwrap();
        let tp = TopicPartition::new("new", 0);
        assert_eq!(cluster.control.partition(&tp).leader, 1);
        while [1, -1].contains(&cluster.control.partition(&tp).leader) {
            let event = cluster.timeline.next().unwrap();
            cluster.handle(event).unwrap();
            assert!(cluster.timeline.now_ms() < MAX_RECOVERY_MS, "seed {seed}");
        }
    }
}
