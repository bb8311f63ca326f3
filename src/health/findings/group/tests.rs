//! Tests the rules that diagnose a consumer group.
//!
//! Each test builds a `Case`, which is a group that was watched from second 90 to second 100, and checks the names of
//! the causes. Its committed offsets start at 10. All times are in seconds on that clock, so a negative one is long
//! ago.

use std::sync::Arc;

use kt_common::survey::Member;
use kt_formats::TopicPartition;
use kt_records::commit_log::Generation;

use super::schedule::Schedule;
use super::*;
use crate::findings::{Id, Snapshot};
use crate::lag::{Commit, Group, PartitionLag};
use crate::status::Status;

/// A group with one member, observed from second 90 to second 100.
struct Case {
    group: Group,
    samples: Vec<ObservedPartition>,
    next: Next,
    observation: Observation,
    ignored: Ignored,
}

/// A stable group that reads the topic `t`. Each partition is `[lag at the start, records received, records consumed]`.
fn observed(partitions: &[[i64; 3]]) -> Case {
    let mut case = Case {
        group: Group::default(),
        samples: Vec::new(),
        next: Next::Record(10),
        observation: Observation::default(),
        ignored: Ignored::default(),
    };
    case.observation.duration_ms = 10_000;
    case.observation.has_explicit_duration = true;
    case.observation.membership.has_had_members = true;
    case.group.state = Some("Stable");
    case.group.members.push(Member {
        host: "/h".to_owned(),
        client_id: "c".to_owned(),
        rack: None,
        assignment: Vec::new(),
    });

    for (index, &[lag, received, consumed]) in (0..).zip(partitions) {
        let partition = TopicPartition::new("t", index);
        case.group.partitions.push(PartitionLag {
            lag: Some(lag + received - consumed),
            lag_ms: Some(10_000_000),
            member: Some(0),
            ..PartitionLag::unknown(partition.clone(), 10 + consumed)
        });
        case.samples.push(ObservedPartition {
            duration_ms: 10_000,
            first_offset: Some(10),
            first_lag: Some(lag),
            ..ObservedPartition::default()
        });

        let retained = 10 + lag + received;
        case.observation
            .traffic
            .insert(partition, Traffic { received, retained });
    }
    case
}

impl Case {
    /// Sets the commits of the first partition, each as `(offset, second)`.
    fn with_commits(mut self, commits: &[(i64, i64)]) -> Self {
        let commits = commits.iter().map(|&(offset, seconds)| Commit {
            offset,
            time_ms: seconds * 1000,
            lag: None,
        });

        self.group.partitions[0].commits = Arc::new(commits.collect());
        self
    }

    /// The seconds at which the only member has joined and left, in turns.
    fn with_runs(mut self, times: &[i64], max_poll_interval_ms: i64) -> Self {
        for (step, seconds) in times.iter().enumerate() {
            self.group.findings.generations.push(Generation {
                time_ms: seconds * 1000,
                members: 1 - step % 2,
                max_poll_interval_ms: Some(max_poll_interval_ms),
                is_first: step == 0,
            });
        }
        self
    }

    fn without_members(mut self) -> Self {
        self.observation.membership.has_had_members = false;
        self.group.state = Some("Empty");
        self.group.members.clear();
        self.group.partitions[0].member = None;
        self
    }

    fn evidence(&self) -> Evidence<'_> {
        let mut status = Status::default();
        status.evidence.groups_time_ms = 100_000;

        let mut evidence = Evidence::new(Snapshot::of(&status), &self.group, &self.ignored);
        evidence.observation = self.observation.clone();
        for (progress, sample) in evidence.partitions.iter_mut().zip(&self.samples) {
            progress.observed = Some(*sample);
            progress.next = Some(self.next.clone());
        }
        evidence
    }

    fn diagnosis(&self) -> Diagnosis {
        diagnose(&self.evidence(), &self.ignored)
    }

    /// Whether the first remedy is to skip the record at offset 10.
    fn suggests_skip(&self) -> bool {
        self.diagnosis().causes[0]
            .remedy("g")
            .command
            .contains("--to-offset 11")
    }
}

/// The names of the causes, followed by one `unknown` for each doubt. A healthy group has an empty string.
fn causes(case: &Case) -> String {
    let diagnosis = case.diagnosis();
    let mut names: Vec<_> = diagnosis.causes.iter().map(Cause::name).collect();

    names.extend(doubts(&case.evidence(), &diagnosis).iter().map(|_| "unknown"));
    names.join(" ")
}

#[test]
fn traffic_tells_skew_from_slowness_and_from_health() {
    for (partitions, expected) in [
        ([[5000, 900, 100], [0, 50, 50]], "hot-partition"),
        ([[5000, 900, 100], [4000, 800, 100]], "too-slow"),
        ([[5, 0, 0], [0, 50, 50]], "stuck-record"),
        // It catches up.
        ([[2000, 0, 0], [2000, 0, 500]], ""),
        ([[5000, 100, 900], [4000, 100, 900]], ""),
        // It keeps up with a skewed topic, and its next commit is due.
        ([[10, 9000, 5000], [0, 50, 50]], ""),
    ] {
        assert_eq!(causes(&observed(&partitions)), expected, "{partitions:?}");
    }
}

#[test]
fn commits_tell_a_pause_from_a_hang_and_from_a_retry_loop() {
    for (consumed, commits, expected) in [
        (0, [(7, 0), (8, 20), (9, 50), (10, 80)], "unknown"),
        (0, [(7, 10), (8, 20), (9, 30), (10, 40)], "stuck-record"),
        (2, [(9, 89), (10, 90), (11, 91), (12, 92)], "stuck-record"),
        (2, [(9, 84), (10, 89), (11, 94), (12, 99)], ""),
        (2, [(17, 96), (12, 97), (17, 98), (12, 99)], "stuck-record"),
        (2, [(17, 84), (12, 89), (25, 94), (12, 99)], "stuck-record"),
        // A replay after a reset.
        (2, [(99, 84), (10, 89), (11, 94), (12, 99)], ""),
    ] {
        let case = observed(&[[500, 0, consumed]]).with_commits(&commits);
        assert_eq!(causes(&case), expected, "{commits:?}");
    }
}

#[test]
fn replacing_one_consumer_is_no_rebalance_storm() {
    for (rebalances, growth, expected) in [(2, 0, ""), (3, 0, "rebalancing"), (3, 3, "")] {
        let mut case = observed(&[[5, 5, 5]]);
        case.observation.membership.rebalances = rebalances;
        case.observation.membership.growth = growth;

        assert_eq!(causes(&case), expected);
    }
}

#[test]
fn a_standalone_consumer_needs_no_members() {
    for (consumed, expected) in [(5, ""), (0, "no-members")] {
        assert_eq!(causes(&observed(&[[5, 5, consumed]]).without_members()), expected);
    }
}

#[test]
fn no_record_is_skipped_while_another_cause_is_possible() {
    let mut case = observed(&[[5, 0, 0]]);
    assert!(case.suggests_skip());

    case.observation.other_causes.push(OtherCause::NoHistory);
    assert_eq!(causes(&case), "stuck-record unknown");
    assert!(!case.suggests_skip());
}

#[test]
fn a_fault_at_either_end_of_the_observation_prevents_a_skip() {
    let healthy = Status::default();
    let sick = Status {
        offline: vec![TopicPartition::new("results", 0)],
        ..Status::default()
    };

    for (at_start, at_end, is_skipped) in [
        (&healthy, &healthy, true),
        (&healthy, &sick, false),
        (&sick, &healthy, false),
    ] {
        let mut case = observed(&[[5, 0, 0]]);
        let mut evidence = case.evidence();

        other_causes::add_cluster_faults(&mut evidence, at_start, at_end, &case.ignored);
        case.observation = evidence.observation;

        assert_eq!(case.suggests_skip(), is_skipped);
    }
}

#[test]
fn before_kafka_3_7_any_topic_with_an_unknown_min_isr_may_refuse_writes() {
    for is_old in [false, true] {
        let mut status = Status::default();
        status.evidence.unread_min_isrs.push("results".to_owned());
        status.evidence.enforces_any_min_isr = is_old;

        let causes = other_causes::unchecked_writes(&status, status.visibility, &Ignored::default());
        assert_eq!(causes.len(), usize::from(is_old));
    }
}

#[test]
fn an_ignored_cause_leaves_its_symptom_without_a_skip() {
    let mut case = observed(&[[5, 0, 0]]);
    case.observation.pending_offsets = Some(TopicPartition::new("t", 0));
    assert_eq!(causes(&case), "open-transaction");

    case.ignored.ids.push(Id::OpenTransaction);
    assert_eq!(causes(&case), "stuck-record");
    assert!(!case.suggests_skip());

    case.ignored.ids.push(Id::StuckGroup);
    assert_eq!(causes(&case), "");
}

#[test]
fn an_ignored_topic_does_not_hide_that_nobody_reads_another() {
    for topic in ["t", "u"] {
        let mut case = observed(&[[5, 0, 0], [5, 0, 0]]).without_members();
        case.group.partitions[1].partition = TopicPartition::new("u", 0);
        case.ignored.topics = Some(Box::new(move |name| name == topic));

        assert_eq!(causes(&case), "no-members");
        assert_ne!(&*case.diagnosis().causes[0].partition().unwrap().topic, topic);
    }
}

#[test]
fn no_record_is_skipped_until_a_commit_is_known_to_be_overdue() {
    for (commits, is_skipped) in [
        (&[(10, -400)][..], false),
        (&[(10, -2000)], true),
        // It may be in a slow batch, unless that would have taken too long.
        (&[(8, 10), (9, 15), (10, 20)], false),
        (&[(8, -310), (9, -305), (10, -300)], true),
        (&[(10, 80), (10, 85), (10, 90), (10, 95)], false),
    ] {
        let mut case = observed(&[[5, 0, 0]]).with_commits(commits);
        case.observation.has_explicit_duration = false;

        assert_eq!(case.suggests_skip(), is_skipped, "{commits:?}");
    }
}

#[test]
fn a_quota_is_blamed_only_if_it_explains_the_pace() {
    for (consumed, bytes_per_sec, expected) in [
        (100, 10_000, "throttled"),
        (0, 2000, "throttled"),
        (100, 5_000_000, "too-slow"),
    ] {
        let mut case = observed(&[[5000, 900, consumed]]);
        case.observation
            .record_bytes
            .insert(TopicPartition::new("t", 0), 1000.0);
        case.observation.quotas.push(Quota {
            user: None,
            client_id: Some(Some("c".to_owned())),
            bytes_per_sec,
        });

        assert_eq!(causes(&case), expected, "{consumed} {bytes_per_sec}");
    }
}

#[test]
fn a_crash_loop_names_its_record_and_skips_it_only_if_no_batch_was_slow() {
    for (max_poll_interval_ms, is_skipped) in [(300_000, true), (5000, false)] {
        let mut case = observed(&[[5, 0, 0]]).with_runs(&[0, 5, 10, 15, 20, 25], max_poll_interval_ms);
        case.observation.membership.rebalances = 3;

        assert_eq!(
            case.diagnosis().causes[0].record(),
            Some((&TopicPartition::new("t", 0), 10))
        );
        assert_eq!(case.suggests_skip(), is_skipped);
    }
}

#[test]
fn the_next_usual_commit_is_awaited() {
    let member = observed(&[[500, 0, 0]]).with_commits(&[(8, 20), (9, 50), (10, 80)]);
    let standalone = observed(&[[500, 0, 0]])
        .with_commits(&[(9, 50), (10, 80)])
        .without_members();
    let restarted = observed(&[[500, 0, 0]])
        .with_commits(&[(8, -560), (9, -530), (10, -500)])
        .with_runs(&[-900, -500, 80], 300_000);

    for case in [member, standalone, restarted] {
        let time = extra_observation_time(&case.evidence(), &case.diagnosis());
        assert_eq!(time.map(|time| time.as_secs()), Some(13));
    }
}

#[test]
fn a_job_needs_no_members_while_it_keeps_its_schedule() {
    for (runs, age_s, expected) in [
        ([-60, -55, 0, 5, 60, 65], 30, ""),
        // It has left a record, is late, has no rhythm, or is a service that restarts regularly.
        ([-60, -55, 0, 5, 60, 65], 50, "no-members"),
        ([-120, -115, -60, -55, 0, 5], 30, "no-members"),
        ([-600, -595, 0, 5, 60, 65], 30, "no-members"),
        ([-60, -1, 0, 59, 60, 65], 30, "no-members"),
    ] {
        let mut case = observed(&[[5, 0, 0]]).without_members().with_runs(&runs, 300_000);
        case.group.partitions[0].lag_ms = Some(age_s * 1000);

        assert_eq!(causes(&case), expected, "{runs:?} {age_s}");
    }
}

#[test]
fn a_partition_waits_its_turn_only_behind_older_records() {
    for (waiting_s, other_age_s, expected) in [
        (100, 200, ""),
        (100, 20, "stuck-record"),
        (900, 1000, "starved-partition"),
    ] {
        let mut case = observed(&[[5, 0, 0], [2000, 0, 500]]).with_commits(&[(10, 100 - waiting_s)]);
        case.group.partitions[1].lag_ms = Some(other_age_s * 1000);
        case.ignored.ids.push(Id::HotPartition);

        assert_eq!(causes(&case), expected);
    }
}

#[test]
fn a_backlog_beyond_the_download_budget_does_not_excuse_a_stuck_partition() {
    let mut case = observed(&[[5, 0, 0], [2000, 0, 500], [1000, 0, 500]]).with_commits(&[(10, 0)]);
    case.ignored.ids.push(Id::HotPartition);
    case.group.partitions[1].lag_ms = Some(20_000);
    case.group.partitions[2].lag_ms = None;
    case.group.findings.skipped_ages.insert(TopicPartition::new("t", 2));

    assert_eq!(causes(&case), "stuck-record");
}

#[test]
fn nothing_is_skipped_for_a_job_a_new_consumer_or_a_corrupt_batch() {
    let [mut job, mut new, mut corrupt] = std::array::from_fn(|_| observed(&[[5, 0, 0]]));
    job.observation.membership.has_been_empty = true;
    new.samples[0].start_if_never_committed = Some(0);
    corrupt.next = Next::CorruptBatch("bad checksum".to_owned());

    for (case, expected) in [
        (job, "stuck-record"),
        (new, "never-committed"),
        (corrupt, "corrupt-batch"),
    ] {
        assert_eq!(causes(&case), expected);
        assert!(!case.suggests_skip());
    }
}

#[test]
fn a_consumer_that_left_after_its_poll_interval_hangs() {
    for (last_commit, age_s, is_evicted) in [
        (-252, 350, true),
        (-900, 350, true),
        // A static member stays until its session ends.
        (-297, 395, true),
        // It was stopped at work, or with nothing to read.
        (45, 350, false),
        (-252, 40, false),
    ] {
        let mut case = observed(&[[5, 0, 0]])
            .without_members()
            .with_commits(&[(10, last_commit)])
            .with_runs(&[-1000, 50], 300_000);
        case.group.partitions[0].lag_ms = Some(age_s * 1000);

        assert_eq!(causes(&case), "no-members");
        assert_eq!(matches!(case.diagnosis().causes[0], Cause::Evicted { .. }), is_evicted);
    }
}

#[test]
fn a_crash_loop_without_commits_is_no_schedule() {
    let case = observed(&[]).with_runs(&[60, 61, 72, 73, 84, 85], 300_000);

    assert_eq!(Schedule::detect(&case.group, &[], 90_000), None);
    assert!(may_crash_at_start(&case.group, 90_000));
}

#[test]
fn restarts_do_not_hide_pending_offsets() {
    let mut case = observed(&[[5, 0, 0]])
        .without_members()
        .with_runs(&[0, 5, 10, 15, 20, 25], 300_000);
    case.observation.membership.rebalances = 3;
    case.observation.pending_offsets = Some(TopicPartition::new("t", 0));
    case.observation.pending_transaction = Some("pay".to_owned());

    let found = case.diagnosis().causes;
    let commands: Vec<_> = found.iter().map(|cause| cause.remedy("g").command).collect();
    assert_eq!(
        commands,
        [
            "kt transactions describe --transactional-id pay",
            "kt groups describe --group g --members"
        ]
    );
}

#[test]
fn a_low_quota_of_an_unknown_owner_remains_a_possible_cause() {
    let named = Some(Some("app".to_owned()));

    for (user, client_id, bytes_per_sec, is_possible) in [
        (named.clone(), None, 2000, true),
        (None, named.clone(), 2000, true),
        (named, None, 5_000_000, false),
    ] {
        let mut case = observed(&[[5000, 0, 0]]).without_members();
        case.observation
            .record_bytes
            .insert(TopicPartition::new("t", 0), 1000.0);
        case.observation.quotas.push(Quota {
            user,
            client_id,
            bytes_per_sec,
        });

        assert_eq!(possible_quotas(&case.evidence()).len(), usize::from(is_possible));

        case.observation.producer_quotas = std::mem::take(&mut case.observation.quotas);
        assert_eq!(possible_quotas(&case.evidence()).len(), usize::from(is_possible));
    }
}

#[test]
fn the_offset_of_a_consumer_that_members_have_locked_out_is_no_leftover() {
    for (runs, is_leftover) in [(&[24][..], false), (&[80], true), (&[0, 21, 24], true)] {
        let mut case = observed(&[[5, 0, 0]])
            .with_commits(&[(8, 10), (9, 15), (10, 20)])
            .with_runs(runs, 300_000);
        case.group.partitions[0].member = None;

        let command = case.diagnosis().causes[0].remedy("g").command;
        assert_eq!(command.contains("delete-offsets"), is_leftover, "{runs:?}");
    }
}

#[test]
fn large_metadata_is_suspected_only_during_a_rebalance() {
    for (state, members, is_suspected) in [
        ("CompletingRebalance", 200, true),
        ("CompletingRebalance", 20, false),
        ("Stable", 200, false),
    ] {
        let mut group = observed(&[]).group;
        group.state = Some(state);
        group.members = vec![group.members[0].clone(); members];
        group.findings.last_subscribed = (0..100).map(|number| format!("{number:060}")).collect();

        assert_eq!(other_causes::large_metadata(&group).is_some(), is_suspected);
    }
}

/// The verdict of `kt lag` at second 100, for a first partition that Burrow's rules call stalled.
fn revised(mut case: Case, is_sampled: bool, sampling: Sampling) -> &'static str {
    case.group.partitions[0].verdict = crate::lag::Verdict::Stall;
    let mut report = crate::lag::Report {
        time_ms: 100_000,
        groups: vec![case.group],
        is_sampled,
        ..Default::default()
    };

    revise_verdicts(&mut report, &Default::default(), sampling);
    report.groups[0].partitions[0].verdict.name()
}

#[test]
fn lag_calls_a_partition_stalled_only_if_its_consumer_is_not_busy_with_another() {
    for (other_offset, expected) in [(110, "OK"), (10, "STALL")] {
        let mut case = observed(&[[5000, 0, 0]; 2]).with_commits(&[(10, 90), (other_offset, 95)]);
        case.group.partitions[1].commits = case.group.partitions[0].commits.clone();
        let case = case.with_commits(&[(10, 75), (10, 80), (10, 85), (10, 90), (10, 95)]);

        assert_eq!(revised(case, false, Sampling::MayMissCommits), expected);
    }
}

#[test]
fn two_samples_show_a_stall_only_at_the_users_interval() {
    for (age_ms, sampling, expected) in [
        (20_000, Sampling::MayMissCommits, "WARN"),
        (600_000, Sampling::MayMissCommits, "UNKNOWN"),
        (20_000, Sampling::ExceedsCommitInterval, "STALL"),
    ] {
        let mut case = observed(&[[50, 0, 0]]).with_commits(&[(10, 94), (10, 100)]);
        case.group.partitions[0].lag_ms = Some(age_ms);

        assert_eq!(revised(case, true, sampling), expected);
    }
}

/// The verdict and the reason of `kt lag` at second 100, and the findings of `kt status`, for a group that Burrow's
/// rules accept.
fn judged(mut case: Case) -> (String, Vec<Id>) {
    case.group.partitions[0].verdict = crate::lag::Verdict::Ok;
    let mut report = crate::lag::Report {
        time_ms: 100_000,
        groups: vec![case.group],
        ..Default::default()
    };

    let status = Status::default();
    let found = crate::findings::groups::find(Snapshot::of(&status).with_groups(&report), &case.ignored);
    revise_verdicts(&mut report, &Default::default(), Sampling::MayMissCommits);

    let reason = report.groups[0].reason().unwrap_or_else(|| "OK".to_owned());
    (reason, found.iter().map(|finding| finding.id).collect())
}

#[test]
fn the_commit_of_a_tool_is_no_progress() {
    let stopped = ("STOP: commits have stopped in t-0".to_owned(), vec![Id::IdleGroup]);
    let running = ("OK".to_owned(), Vec::new());
    let regular = [(6, 75), (7, 80), (8, 85), (9, 90), (10, 95)];

    for (protocol, runs, commits, expected) in [
        ("consumer", &[50, 61][..], &[(9, 60), (10, 99)][..], &stopped),
        ("consumer", &[50, 96], &regular, &running),
        ("consumer", &[50, 61], &regular, &running),
        ("", &[], &[(9, 60), (10, 99)], &stopped),
        ("", &[], &[(6, 45), (7, 50), (8, 55), (9, 60), (10, 99)], &stopped),
        ("", &[], &regular, &running),
    ] {
        let mut case = observed(&[[50, 0, 0]]).without_members();
        case.group.protocol_type = protocol.to_owned();
        let case = case.with_commits(commits).with_runs(runs, 300_000);

        assert_eq!(&judged(case), expected, "{protocol} {runs:?} {commits:?}");
    }
}

#[test]
fn a_group_in_a_crash_loop_is_in_error() {
    let case = observed(&[[50, 0, 0]])
        .with_commits(&[(5, -900), (10, -200)])
        .with_runs(&[70, 72, 74, 76, 78, 80, 82, 84, 99], 300_000);

    let reason = "ERR: rebalancing again and again without progress";
    assert_eq!(judged(case), (reason.to_owned(), vec![Id::Rebalancing]));
}
