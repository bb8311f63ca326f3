//! Tests of the planner on small made-up clusters. Racks are written as a string with a letter for each broker: in
//! `"aab"`, brokers 1 and 2 are in rack `a`, and broker 3 is in rack `b`. A `-` is a broker without a rack.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::super::objective::{Objective, Surroundings};
use super::super::snapshot::{Broker, Partition};
use super::racks::Racks;
use super::*;

/// Each partition is its topic, its replicas and its size. The partitions are numbered by their position.
fn cluster(racks: &str, partitions: &[(&str, &[i32], i64)]) -> Snapshot {
    let broker = |(id, rack): (i32, char)| Broker {
        id,
        rack: (rack != '-').then(|| rack.into()),
        capacity_bytes: None,
    };
    let partition = |(partition, (topic, replicas, size_bytes)): (i32, &(&str, &[i32], i64))| Partition {
        topic: (*topic).to_owned(),
        partition,
        replicas: replicas.to_vec(),
        size_bytes: *size_bytes,
    };
    Snapshot {
        version: None,
        cordons: Cordons::default(),
        brokers: (1..).zip(racks.chars()).map(broker).collect(),
        partitions: (0..).zip(partitions).map(partition).collect(),
    }
}

/// A cluster whose partitions have one or two replicas, on brokers with ids up to `used`.
fn random_cluster(rng: &mut StdRng, racks: &str, used: i32, partitions: usize) -> Snapshot {
    let mut generated: Vec<(Vec<i32>, i64)> = Vec::new();
    for _ in 0..partitions {
        let mut ids: Vec<i32> = (1..=used).collect();
        ids.shuffle(rng);
        ids.truncate(rng.random_range(1..=2));
        generated.push((ids, rng.random_range(0..100)));
    }

    let partitions: Vec<_> = generated
        .iter()
        .map(|(ids, size)| ("t", ids.as_slice(), *size))
        .collect();
    cluster(racks, &partitions)
}

fn moves(snapshot: &Snapshot, goal: &Goal) -> Vec<Move> {
    plan(snapshot, goal, &|_| true).unwrap().moves
}

fn after(snapshot: &Snapshot, moves: &[Move]) -> Snapshot {
    let mut after = snapshot.clone();
    for planned in moves {
        after.partitions[planned.partition as usize]
            .replicas
            .clone_from(&planned.to);
    }
    after
}

/// For each broker, the sum of `weight` over its replicas. `weight` gets the partition and the replica's position.
fn sum_by_broker(snapshot: &Snapshot, weight: impl Fn(&Partition, usize) -> i64) -> Vec<i64> {
    let mut sums = vec![0; snapshot.brokers.len()];
    for (sum, broker) in sums.iter_mut().zip(&snapshot.brokers) {
        for partition in &snapshot.partitions {
            if let Some(position) = partition.replicas.iter().position(|id| *id == broker.id) {
                *sum += weight(partition, position);
            }
        }
    }
    sums
}

fn replica_counts(snapshot: &Snapshot) -> Vec<i64> {
    sum_by_broker(snapshot, |_, _| 1)
}

fn bytes_by_broker(snapshot: &Snapshot) -> Vec<i64> {
    sum_by_broker(snapshot, |partition, _| partition.size_bytes)
}

/// Whether replicas are spread evenly over the racks: none could move to a free broker in a rack with at least two
/// fewer.
fn is_spread(racks: &str, usable: &[i32], replicas: &[i32]) -> bool {
    let rack = |id: i32| racks.as_bytes()[id as usize - 1];
    let in_rack_of = |id: i32| replicas.iter().filter(|other| rack(**other) == rack(id)).count();

    let mut free = usable.iter().filter(|id| !replicas.contains(id));
    free.all(|to| replicas.iter().all(|from| in_rack_of(*from) < in_rack_of(*to) + 2))
}

/// Tries all spread placements on four brokers in the racks `aabb`. Returns the fewest bytes to copy for each
/// combination of the brokers' replica counts.
fn least_cost_by_counts(snapshot: &Snapshot) -> BTreeMap<[i64; 4], i64> {
    let placements: [&[i32]; 10] = [
        &[1],
        &[2],
        &[3],
        &[4],
        &[1, 2],
        &[1, 3],
        &[1, 4],
        &[2, 3],
        &[2, 4],
        &[3, 4],
    ];

    let mut least: BTreeMap<[i64; 4], i64> = BTreeMap::from([([0; 4], 0)]);
    for partition in &snapshot.partitions {
        let mut next: BTreeMap<[i64; 4], i64> = BTreeMap::new();

        for to in placements {
            if to.len() != partition.replicas.len() || !is_spread("aabb", &[1, 2, 3, 4], to) {
                continue;
            }
            let copies = to.iter().filter(|id| !partition.replicas.contains(id)).count() as i64;

            for (counts_before, cost_before) in &least {
                let mut counts = *counts_before;
                for id in to {
                    counts[*id as usize - 1] += 1;
                }

                let cost = cost_before + partition.size_bytes * copies;
                let lowest = next.entry(counts).or_insert(cost);
                *lowest = cost.min(*lowest);
            }
        }
        least = next;
    }
    least
}

#[test]
fn every_goal_gives_spread_replicas_and_is_then_met() {
    for (seed, racks) in (0..).zip(["-----", "abcab", "aaaab", "aabbc", "abcde"]) {
        let mut snapshot = random_cluster(&mut StdRng::seed_from_u64(seed), racks, 4, 40);
        let goals = [
            Goal::Drain([2].into()),
            Goal::ReplicationFactor(3),
            Goal::BalanceCount,
            Goal::BalanceLeaders,
            Goal::ReplicationFactor(2),
            Goal::BalanceSize,
        ];
        for goal in goals {
            let planned = moves(&snapshot, &goal);
            let is_drained = |id: &i32| matches!(&goal, Goal::Drain(ids) if ids.contains(id));
            let usable: Vec<i32> = (1..=5).filter(|id| !is_drained(id)).collect();

            for m in &planned {
                assert!(
                    m.to.iter().all(|id| usable.contains(id)) && is_spread(racks, &usable, &m.to),
                    "{racks} {goal:?} {m:?}"
                );
                // The preferred leader stays, unless it loses its replica or the goal is to balance the leaders.
                assert!(
                    m.to[0] == m.from[0] || !m.to.contains(&m.from[0]) || goal == Goal::BalanceLeaders,
                    "{goal:?} {m:?}"
                );
            }

            snapshot = after(&snapshot, &planned);
            snapshot.check().unwrap();
            assert_eq!(moves(&snapshot, &goal), [], "{racks} {goal:?}");
        }
    }
}

#[test]
fn counts_are_balanced_at_the_least_cost_of_all_placements() {
    for seed in 0..20 {
        let snapshot = random_cluster(&mut StdRng::seed_from_u64(seed), "aabb", 3, 6);
        let total: i64 = replica_counts(&snapshot).iter().sum();
        let is_even = |counts: &[i64]| counts.iter().all(|count| (total / 4..=(total + 3) / 4).contains(count));
        let best = least_cost_by_counts(&snapshot)
            .into_iter()
            .filter(|(counts, _)| is_even(counts))
            .map(|(_, cost)| cost)
            .min();

        let planned = moves(&snapshot, &Goal::BalanceCount);
        assert!(is_even(&replica_counts(&after(&snapshot, &planned))), "seed {seed}");
        // The planner adds a byte to the cost of each move, so it may copy slightly more to save a move.
        let excess = planned.iter().map(Move::bytes_to_copy).sum::<i64>() - best.unwrap();
        assert!((0..=2).contains(&excess), "seed {seed}: {excess}");
    }
}

#[test]
fn an_added_broker_gets_its_share_of_everything_and_of_each_topic() {
    let pairs: [&[i32]; 3] = [&[1, 2], &[2, 3], &[3, 1]];
    let mut partitions = Vec::new();
    for topic in ["a", "b"] {
        partitions.extend((0..12).map(|n| (topic, pairs[n % 3], 10)));
    }
    let snapshot = cluster("----", &partitions);
    let planned = moves(&snapshot, &Goal::Add([4].into()));
    assert!(planned.iter().all(|m| m.gaining().eq([4])));

    // Broker 4 has the index 3.
    let done = after(&snapshot, &planned);
    let leaders = sum_by_broker(&done, |_, position| i64::from(position == 0));
    let replicas_of_a = sum_by_broker(&done, |partition, _| i64::from(partition.topic == "a"));
    assert_eq!(bytes_by_broker(&done)[3], 110);
    assert!((5..=7).contains(&leaders[3]));
    assert!((5..=6).contains(&replicas_of_a[3]));

    let mut shuffled = snapshot.clone();
    shuffled.partitions.reverse();
    shuffled.brokers.reverse();
    assert_eq!(moves(&shuffled, &Goal::Add([4].into())), planned);
}

#[test]
fn no_disk_gets_more_than_it_holds() {
    let mut snapshot = cluster(
        "---",
        &[("t", &[1], 50), ("t", &[1], 40), ("t", &[1], 5), ("t", &[1], 5)],
    );
    snapshot.brokers[1].capacity_bytes = Some(10);
    let drain = Goal::Drain([1].into());
    let drained = after(&snapshot, &moves(&snapshot, &drain));
    assert!(bytes_by_broker(&drained)[1] <= 10);

    let balanced = plan(&snapshot, &Goal::BalanceSize, &|_| true).unwrap();
    assert!(
        balanced
            .shortfalls
            .iter()
            .any(|line| line.starts_with("broker 2 ends with 10 B")),
        "{balanced:?}"
    );

    snapshot.brokers[2].capacity_bytes = Some(80);
    assert!(
        plan(&snapshot, &drain, &|_| true)
            .unwrap_err()
            .0
            .contains("its disks have room for")
    );
}

#[test]
fn only_chosen_topics_move() {
    let snapshot = cluster("--", &[("a", &[1], 1), ("a", &[1], 1), ("b", &[1], 1), ("c", &[9], 1)]);
    let chosen = plan(&snapshot, &Goal::BalanceCount, &|topic| topic == "a")
        .unwrap()
        .moves;
    assert_eq!(
        Vec::from_iter(chosen.iter().map(|m| (m.topic.as_str(), m.to.clone()))),
        [("a", vec![2])]
    );
}

#[test]
fn refusals_name_their_cause() {
    let refusal = |racks, replicas: &[i32], goal| {
        plan(&cluster(racks, &[("t", replicas, 1)]), &goal, &|_| true)
            .unwrap_err()
            .0
    };
    assert!(refusal("--", &[1, 2], Goal::Drain([2].into())).contains("replicas of t"));
    assert!(refusal("--", &[1], Goal::ReplicationFactor(3)).contains("factor of 3"));
    assert!(refusal("--", &[1], Goal::Add([7].into())).contains("broker 7 is not running"));
    assert!(refusal("---", &[1, 9], Goal::Drain([1].into())).contains("--drain 1,9"));
    assert!(refusal("a-", &[1], Goal::BalanceSize).contains("broker.rack on 2"));
}

#[test]
fn small_racks_have_larger_shares() {
    let racks = Racks::new(["a", "a", "a", "b", "b", "c"].map(Some));
    // The replicas of each broker, for 60 partitions with this replication factor.
    let shares = |factor: usize| -> Vec<i64> {
        let shares = racks.shares(&[(factor, 60)].into());
        shares.iter().map(|share| share.band(0).low).collect()
    };

    assert_eq!(shares(3), [20, 20, 20, 30, 30, 60]);
    assert_eq!(shares(2), [20; 6]);
}

#[test]
fn a_few_large_partitions_do_not_freeze_the_search() {
    #[rustfmt::skip]
    let partitions: [(i64, &[i32]); 24] = [
        (702, &[3, 1]), (599, &[7, 2]), (850, &[6, 3]), (764, &[3, 5]), (800, &[4, 8]), (820, &[2, 3]),
        (1157, &[3, 1]), (820, &[7, 6]), (509, &[8, 3]), (564, &[3, 5]), (664, &[4, 2]), (818, &[6, 3]),
        (80, &[6]), (313, &[5, 3, 2]), (117, &[3, 6, 4]), (324, &[8, 7, 3]), (255, &[1, 3, 2]), (96, &[3, 6, 5]),
        (104, &[8, 4, 3]), (84, &[7, 6, 3]), (158, &[3, 5, 8]), (3918, &[4]), (4121, &[3]), (4281, &[8]),
    ];
    let snapshot = cluster(
        "abcaabab",
        &partitions.map(|(mib, replicas)| ("t", replicas, mib << 20)),
    );
    assert_eq!(
        plan(&snapshot, &Goal::BalanceSize, &|_| true).unwrap().shortfalls,
        [""; 0]
    );
}

#[test]
fn an_excluded_broker_gets_no_replica() {
    let snapshot = random_cluster(&mut StdRng::seed_from_u64(1), "-----", 4, 12);

    for goal in [
        Goal::Drain([1].into()),
        Goal::ReplicationFactor(3),
        Goal::BalanceCount,
        Goal::BalanceSize,
    ] {
        let proposal = plan_excluding(&snapshot, &goal, &|_| true, &[2, 5].into()).unwrap();
        assert!(
            proposal
                .moves
                .iter()
                .flat_map(Move::gaining)
                .all(|id| id != 2 && id != 5),
            "{goal:?}"
        );
    }
    for goal in [Goal::Add([2].into()), Goal::ReplicationFactor(5)] {
        let refusal = plan_excluding(&snapshot, &goal, &|_| true, &[2].into()).unwrap_err();
        assert!(refusal.0.contains("cordoned or excluded"), "{refusal}");
    }
}

#[test]
fn only_a_new_factor_takes_partitions_off_a_cordoned_broker() {
    let snapshot = cluster("----", &[("t", &[3, 1, 2], 1), ("t", &[1, 3, 2], 1), ("u", &[3, 4], 1)]);
    let plan = |goal, refuses_existing| {
        let cordons = Cordons {
            brokers: [3].into(),
            refuses_existing,
        };
        plan_with_cordons(&snapshot, &goal, &|_| true, &BTreeSet::new(), &cordons)
    };

    let lowered = plan(Goal::ReplicationFactor(2), true).unwrap().moves;
    assert_eq!(lowered.len(), 2);
    assert!(lowered.iter().all(|m| !m.to.contains(&3) && m.bytes_to_copy() == 0));

    let refusal = plan(Goal::Drain([1].into()), true).unwrap_err();
    assert!(refusal.0.contains("cordoned.log.dirs of broker 3"), "{refusal}");
    assert_eq!(plan(Goal::Drain([1].into()), false).unwrap().moves.len(), 2);
}

#[test]
fn the_rack_of_a_dead_broker_is_unknown() {
    let replace = |racks, new| {
        let snapshot = cluster(racks, &[("t", &[9, 2], 1)]);
        let objective = Objective::Replace(direct::Replacement { old: 9, new });

        objective.plan(&snapshot, &Surroundings::default(), &|_| true, &BTreeSet::new())
    };

    assert!(replace("acc", 3).unwrap_err().0.contains("unknown while it is down"));
    assert!(replace("ccc", 3).unwrap().warnings[0].contains("two replicas in one rack"));
    assert!(replace("acc", 1).unwrap().warnings.is_empty());
    assert!(replace("---", 3).unwrap().warnings.is_empty());
}

#[test]
fn the_other_brokers_share_what_an_excluded_one_lacks() {
    let mut partitions = vec![("t", &[1][..], 1); 20];
    partitions.push(("t", &[3], 1));

    let proposal = plan_excluding(
        &cluster("---", &partitions),
        &Goal::BalanceCount,
        &|_| true,
        &[3].into(),
    )
    .unwrap();

    assert_eq!((proposal.moves.len(), proposal.shortfalls.len()), (10, 0));
}

#[test]
fn a_replacement_keeps_the_order_and_the_racks() {
    let snapshot = cluster("abab", &[("t", &[1, 2], 1), ("t", &[2], 1)]);
    let replace = |new| direct::replace(&snapshot, direct::Replacement { old: 1, new }, &|_| true, &[].into());

    assert_eq!(
        Vec::from_iter(replace(3).unwrap().moves.into_iter().map(|m| m.to)),
        [[3, 2]]
    );
    for (new, why) in [(2, "already has"), (4, "fewer racks"), (9, "not running")] {
        assert!(replace(new).unwrap_err().0.contains(why), "{new}");
    }
}

#[test]
fn a_demotion_spreads_the_leaders() {
    let snapshot = cluster("---", &[("t", &[1, 2, 3], 1), ("t", &[1, 2, 3], 1), ("t", &[1], 1)]);

    let proposal = direct::demote(&snapshot, &[1].into(), &|_| true).unwrap();

    assert_eq!(
        Vec::from_iter(proposal.moves.into_iter().map(|m| m.to)),
        [[2, 3, 1], [3, 2, 1]]
    );
    assert_eq!(proposal.shortfalls, ["no other running broker can lead t-2"]);
}
