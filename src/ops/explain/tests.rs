use std::sync::Arc;

use kt_formats::TopicPartition;

use super::Cause;
use super::diagnosis::diagnose;
use super::evidence::{Evidence, Next, Progress, Traffic};
use crate::lag::{Commit, Member, PartitionLag};

/// A group with one member, observed for 10 seconds. Each partition is `[lag before, received, consumed]`.
fn observed(partitions: &[[i64; 3]]) -> Evidence {
    let mut evidence = Evidence {
        now_ms: 100_000,
        observed_ms: 10_000,
        ..Evidence::default()
    };
    evidence.membership.has_had_members = true;
    evidence.group.state = Some("Stable");
    evidence.group.members.push(Member {
        host: "/h".to_owned(),
        client_id: "c".to_owned(),
        assignment: Vec::new(),
    });

    for (index, &[lag, received, consumed]) in (0..).zip(partitions) {
        let partition = TopicPartition::new("t", index);
        let row = |offset, lag| PartitionLag {
            lag: Some(lag),
            member: Some(0),
            ..PartitionLag::unknown(partition.clone(), offset)
        };

        let after = row(10 + consumed, lag + received - consumed);
        evidence.group.partitions.push(after.clone());
        evidence.partitions.push(Progress {
            before: row(10, lag),
            after,
            is_offline: false,
            next: Some(Next::Record(10)),
        });
        evidence.traffic.insert(
            partition,
            Traffic {
                received,
                retained: 10 + lag + received,
            },
        );
    }
    evidence
}

fn causes(evidence: &Evidence) -> String {
    let names: Vec<_> = diagnose(evidence).causes.iter().map(Cause::name).collect();
    names.join(" ")
}

#[test]
fn traffic_tells_skew_from_slowness_and_from_health() {
    for (partitions, expected) in [
        ([[5000, 900, 100], [0, 50, 50]], "hot-partition"),
        ([[5000, 900, 100], [4000, 800, 100]], "too-slow"),
        ([[5, 0, 0], [0, 50, 50]], "stuck-record"),
        // It catches up.
        ([[5000, 100, 900], [4000, 100, 900]], ""),
        // It keeps up with a skewed topic, and its next commit is due.
        ([[10, 9000, 5000], [0, 50, 50]], ""),
    ] {
        assert_eq!(causes(&observed(&partitions)), expected, "{partitions:?}");
    }
}

#[test]
fn a_group_that_commits_rarely_is_stuck_only_once_it_misses_commits() {
    let mut evidence = observed(&[[500, 100, 0]]);
    let commits = [(8, 20_000), (9, 50_000), (10, 80_000)].map(|(offset, time_ms)| Commit {
        offset,
        time_ms,
        lag: None,
    });
    evidence.partitions[0].after.commits = Arc::new(commits.into());
    assert_eq!(causes(&evidence), "");

    evidence.now_ms = 200_000;
    assert_eq!(causes(&evidence), "stuck-record");
}

#[test]
fn replacing_one_consumer_is_no_rebalance_storm() {
    let mut evidence = observed(&[[5, 5, 5]]);
    evidence.membership.rebalances = 2;
    assert_eq!(causes(&evidence), "");

    evidence.membership.rebalances = 3;
    assert_eq!(causes(&evidence), "rebalancing");
}

#[test]
fn a_standalone_consumer_needs_no_members() {
    for (consumed, expected) in [(5, ""), (0, "no-members")] {
        let mut evidence = observed(&[[5, 5, consumed]]);
        evidence.membership.has_had_members = false;
        evidence.group.state = Some("Empty");
        evidence.group.members.clear();
        evidence.partitions[0].after.member = None;

        assert_eq!(causes(&evidence), expected);
    }
}
