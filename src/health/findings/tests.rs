//! Tests which findings a cluster's status leads to, and how they are nested.

use std::sync::Arc;

use kt_client::admin::NodeInfo;
use kt_common::survey::Member;
use kt_records::commit_log::Generation;

use super::*;
use crate::lag::{Commit, PartitionLag, Verdict};
use crate::status::evidence::{Degraded, TopicFacts};
use crate::status::report::unchecked;

const NOW_MS: i64 = 10_000_000;

/// The ids of the findings, as in `broker-down > under-replicated, disk-full`. A comma separates root causes, and `>`
/// precedes each consequence.
fn ids(status: &Status, ignored: &Ignored) -> String {
    let snapshot = Snapshot {
        now_ms: NOW_MS,
        ..Snapshot::of(status)
    };
    let describe = |finding: &StatusFinding| {
        let ids: Vec<&str> = finding.with_consequences().map(|finding| finding.id.name()).collect();
        ids.join(" > ")
    };

    find(snapshot, ignored)
        .iter()
        .map(describe)
        .collect::<Vec<_>>()
        .join(", ")
}

/// A cluster whose partition t-0 has three replicas, and needs two. The replicas on the brokers `lagging` are out of
/// sync, and `missing_brokers` are down.
fn with_lagging(lagging: &[i32], missing_brokers: &[i32]) -> Status {
    let partition = TopicPartition::new("t", 0);
    let mut status = Status {
        under_replicated: vec![partition.clone()],
        missing_brokers: missing_brokers.to_vec(),
        ..Status::default()
    };

    let topic = TopicFacts {
        partitions: 1,
        replicas: 3,
        min_isr: Some(2),
        has_partition_in_one_rack: false,
    };
    status.evidence.topics.insert("t".to_owned(), topic);
    status.evidence.degraded.push(Degraded {
        partition,
        has_leader: true,
        replicas: 3,
        in_sync: 3 - lagging.len(),
        lagging: lagging.to_vec(),
    });
    status
}

#[test]
fn a_consequence_is_below_its_cause_only_if_that_explains_all_of_it() {
    for (lagging, missing, expected) in [
        (&[3][..], &[3][..], "broker-down > under-replicated"),
        (&[2, 3], &[2, 3], "broker-down > below-min-isr > under-replicated"),
        (&[2, 3], &[3], "below-min-isr, broker-down, under-replicated"),
        (&[2], &[], "under-replicated"),
    ] {
        assert_eq!(ids(&with_lagging(lagging, missing), &Ignored::default()), expected);
    }
}

#[test]
fn ignoring_a_cause_keeps_its_consequences() {
    let ignored = Ignored {
        ids: vec![Id::BrokerDown],
        ..Ignored::default()
    };

    assert_eq!(ids(&with_lagging(&[3], &[3]), &ignored), "under-replicated");
}

#[test]
fn brokers_must_not_share_an_address() {
    let broker = |id| NodeInfo {
        id,
        host: "localhost".to_owned(),
        port: 9092,
        rack: None,
        is_fenced: false,
    };
    let status = Status {
        brokers: vec![broker(1), broker(2)],
        controller: Some(1),
        silent_brokers: vec![(broker(2), "that address leads to another broker".to_owned())],
        ..Status::default()
    };

    assert_eq!(ids(&status, &Ignored::default()), "shared-address");
}

/// A cluster with one group, which has lag in t-0. Its offset last advanced `advanced` seconds ago. Each of
/// `generations` is a rebalance, as `(seconds ago, members afterwards)`.
fn with_generations(advanced: i64, generations: &[(i64, usize)]) -> Status {
    let commit = |offset, seconds: i64| Commit {
        offset,
        time_ms: NOW_MS - seconds * 1000,
        lag: None,
    };
    let mut group = Group {
        name: "g".to_owned(),
        state: Some("Stable"),
        members: vec![Member {
            host: String::new(),
            client_id: String::new(),
            rack: None,
            assignment: Vec::new(),
        }],
        partitions: vec![PartitionLag {
            lag: Some(50),
            lag_ms: Some(5_000_000),
            verdict: Verdict::Ok,
            commits: Arc::new(vec![commit(1, advanced + 5), commit(2, advanced)]),
            ..PartitionLag::unknown(TopicPartition::new("t", 0), 2)
        }],
        ..Group::default()
    };

    for &(seconds, members) in generations {
        group.findings.generations.push(Generation {
            time_ms: NOW_MS - seconds * 1000,
            members,
            max_poll_interval_ms: Some(300_000),
            is_first: false,
        });
    }
    Status {
        lags: vec![group],
        ..Status::default()
    }
}

#[test]
fn rebalances_are_a_loop_only_without_progress() {
    let evictions = [(1210, 1), (910, 0), (905, 1), (605, 0), (600, 1), (300, 0), (295, 1)];

    for (advanced, generations, expected) in [
        (2000, &evictions[..], "rebalancing"),
        (10, &evictions, ""),
        // A scale-in, a scale-out, a single restart, and a loop that has ended.
        (2000, &[(90, 4), (60, 3), (30, 2), (10, 1)], ""),
        (2000, &[(90, 1), (60, 2), (30, 3), (10, 4)], ""),
        (2000, &[(90, 1), (60, 0), (30, 1)], ""),
        (9000, &[(8000, 1), (7900, 1), (7800, 1), (7700, 1)], ""),
    ] {
        let status = with_generations(advanced, generations);
        assert_eq!(
            ids(&status, &Ignored::default()),
            expected,
            "{advanced} {generations:?}"
        );
    }
}

#[test]
fn a_quiet_partition_or_a_transaction_does_not_make_restarts_a_loop() {
    let restarts = [(90, 1), (60, 1), (30, 1), (10, 1)];

    let mut status = with_generations(1, &restarts);
    let quiet = TopicPartition::new("t", 1);
    status.lags[0].partitions.push(PartitionLag::unknown(quiet.clone(), -1));
    status.lags[0]
        .findings
        .causes
        .insert(quiet, crate::lag::Cause::NeverCommitted);
    assert_eq!(ids(&status, &Ignored::default()), "");

    let mut status = with_generations(100, &restarts);
    status.evidence.stable_ends.insert(TopicPartition::new("t", 0), 2);
    assert_eq!(ids(&status, &Ignored::default()), "");
}

#[test]
fn a_leftover_offset_does_not_make_restarts_a_loop() {
    let mut status = with_generations(2000, &[(90, 1), (60, 1), (30, 1), (10, 1)]);
    assert_eq!(ids(&status, &Ignored::default()), "rebalancing");

    status.lags[0].findings.subscribed.insert("other".to_owned());
    assert_eq!(ids(&status, &Ignored::default()), "");
}

#[test]
fn a_stuck_group_is_below_what_holds_it_up() {
    let mut status = with_generations(2000, &[]);
    status.lags[0].partitions[0].verdict = Verdict::Stop;
    status.lags[0].partitions[0].member = Some(0);

    let partition = TopicPartition::new("t", 0);
    status.evidence.stable_ends.insert(partition.clone(), 40);
    assert_eq!(ids(&status, &Ignored::default()), "stuck-group");

    status.evidence.stable_ends.insert(partition, 2);
    assert_eq!(ids(&status, &Ignored::default()), "open-transaction");

    let age_ms = status.lags[0].partitions[0].lag_ms.replace(120_000);
    assert_eq!(ids(&status, &Ignored::default()), "long-transaction");
    status.lags[0].partitions[0].lag_ms = age_ms;

    status.hanging.push("payments".to_owned());
    assert_eq!(
        ids(&status, &Ignored::default()),
        "hanging-transaction > open-transaction"
    );

    let mut refusing = with_lagging(&[2, 3], &[2, 3]);
    let evidence = &mut refusing.evidence;
    evidence
        .topics
        .insert("__consumer_offsets".to_owned(), evidence.topics["t"]);
    evidence.degraded[0].partition = TopicPartition::new("__consumer_offsets", 0);
    refusing.under_replicated.clear();
    refusing.lags = status.lags;
    assert_eq!(
        ids(&refusing, &Ignored::default()),
        "broker-down > below-min-isr > stuck-group"
    );
}

#[test]
fn a_group_that_commits_every_ten_minutes_may_pause_as_long() {
    for (minutes_ago, expected) in [
        ([29, 19, 9], ""),
        ([11, 10, 9], "stuck-group"),
        ([41, 31, 21], "stuck-group"),
    ] {
        let commits = minutes_ago.map(|minutes| Commit {
            offset: 100 - minutes,
            time_ms: NOW_MS - minutes * 60_000,
            lag: None,
        });

        let mut status = with_generations(0, &[]);
        let row = &mut status.lags[0].partitions[0];
        row.member = Some(0);
        row.commits = Arc::new(commits.into());

        assert_eq!(ids(&status, &Ignored::default()), expected, "{minutes_ago:?}");
    }
}

#[test]
fn lag_is_unchecked_without_the_history_of_commits() {
    let mut status = with_generations(10, &[]);
    assert!(unchecked(&status).is_empty());

    status.evidence.lacks_commit_history = true;
    assert!(unchecked(&status)[0].contains("Read on __consumer_offsets"));
}

#[test]
fn a_partition_may_wait_while_its_consumer_works_on_another_backlog() {
    for (other_lag, other_member, rebalanced, expected) in [
        (5000, 0, 60, ""),
        (1, 0, 6, "stuck-group"),
        // The backlog has just moved to another member, or has been there for a while.
        (5000, 1, 6, ""),
        (5000, 1, 60, "stuck-group"),
    ] {
        let mut status = with_generations(1, &[(rebalanced, 2)]);
        let rows = &mut status.lags[0].partitions;
        rows[0].member = Some(0);
        rows.push(PartitionLag {
            partition: TopicPartition::new("t", 1),
            lag: Some(other_lag),
            member: Some(other_member),
            ..rows[0].clone()
        });
        rows[0].verdict = Verdict::Stall;

        let repeated = rows[1].commits[1];
        Arc::make_mut(&mut rows[1].commits).push(repeated);

        assert_eq!(ids(&status, &Ignored::default()), expected);
    }
}

#[test]
fn a_new_partition_is_reported_once_consumers_should_have_noticed_it() {
    for (minutes_ago, expected) in [(4, ""), (7, "unassigned-partition")] {
        let mut status = with_generations(1, &[]);
        let group = &mut status.lags[0];
        group.partitions[0].member = Some(0);
        group.members[0].assignment.push(TopicPartition::new("t", 0));

        let new = TopicPartition::new("t", 1);
        group.partitions.push(PartitionLag::unknown(new.clone(), -1));
        group
            .findings
            .first_record_times_ms
            .insert(new, NOW_MS - minutes_ago * 60_000);

        assert_eq!(ids(&status, &Ignored::default()), expected);
    }
}

#[test]
fn a_restarted_group_has_the_time_for_its_first_commit() {
    for (started, expected) in [(20, ""), (200, ""), (400, "stuck-group")] {
        let commits = [0, 1, 2].map(|offset| Commit {
            offset,
            time_ms: offset * 30_000,
            lag: None,
        });

        let mut status = with_generations(0, &[(10_000, 1), (2000, 0), (started, 1)]);
        let row = &mut status.lags[0].partitions[0];
        row.member = Some(0);
        row.verdict = Verdict::Stop;
        row.commits = Arc::new(commits.into());

        assert_eq!(ids(&status, &Ignored::default()), expected);
    }
}

#[test]
fn a_new_group_or_a_share_group_with_old_records_is_not_known_to_be_stuck() {
    for (protocol, verdict, joined, expected) in [
        ("consumer", Verdict::Stop, 50, ""),
        ("consumer", Verdict::Stop, 21, "stuck-group"),
        ("share", Verdict::Ok, 21, ""),
    ] {
        let mut status = with_generations(20, &[(joined, 1)]);
        status.evidence.groups_time_ms = NOW_MS;
        status.lags[0].protocol_type = protocol.to_owned();

        let row = &mut status.lags[0].partitions[0];
        row.member = Some(0);
        row.verdict = verdict;
        Arc::make_mut(&mut row.commits).remove(0);

        assert_eq!(ids(&status, &Ignored::default()), expected);
        assert_eq!(unchecked(&status).len(), usize::from(expected.is_empty()));
    }
}

#[test]
fn a_group_that_has_recovered_from_such_a_stall_is_not_known_to_be_stuck() {
    let mut status = with_generations(1, &[]);
    let group = &mut status.lags[0];
    group.partitions[0].member = Some(0);
    group.partitions[0].verdict = Verdict::Stall;
    group
        .findings
        .earlier_standstills_ms
        .insert(TopicPartition::new("t", 0), 120_000);

    assert_eq!(ids(&status, &Ignored::default()), "");
    assert!(unchecked(&status)[0].contains("whether group g is stuck"));
}

#[test]
fn no_transaction_is_aborted_while_its_log_is_offline() {
    let status = Status {
        offline: vec![TopicPartition::new("__transaction_state", 0)],
        hanging: vec!["payments".to_owned()],
        ..Status::default()
    };

    let roots = find(Snapshot::of(&status), &Ignored::default());
    assert_eq!(roots.len(), 1);
    assert_eq!(
        roots[0].consequences[0].command.as_deref(),
        Some("kt transactions list")
    );
}

#[test]
fn a_consumer_that_the_first_member_has_locked_out_is_found() {
    for (joined, is_first, expected) in [
        (198, true, "unassigned-partition"),
        // The members have changed their subscription, or have replaced a consumer that was stopped earlier.
        (198, false, ""),
        (100, true, ""),
    ] {
        let mut status = with_generations(200, &[(joined, 1)]);
        let group = &mut status.lags[0];
        group.findings.generations[0].is_first = is_first;
        group.findings.subscribed.insert("other".to_owned());

        let commits = Arc::make_mut(&mut group.partitions[0].commits);
        let earliest = Commit {
            offset: 0,
            time_ms: NOW_MS - 210_000,
            lag: None,
        };
        commits.insert(0, earliest);

        assert_eq!(ids(&status, &Ignored::default()), expected, "{joined} {is_first}");
    }
}
