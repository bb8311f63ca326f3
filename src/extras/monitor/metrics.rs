//! The table of metrics. Names and labels are those of kafka_exporter, kminion and Burrow; `kt`'s own begin with `kt_`.

use std::collections::BTreeMap;
use std::sync::Arc;

use kt_common::liveness::Quorum;
use kt_common::survey::{Partition, Topic};
use kt_health::broker_load::Load;
use kt_health::findings::{Id, StatusFinding};
use kt_health::lag::{Group, PartitionLag, Report, Rules, Verdict};
use kt_health::status;
use kt_http::exposition::Family;
use kt_http::exposition::Label::{Number, Text};

use crate::api::burrow_status;
use crate::watched::{Latest, Slow, Watched};

/// What a program calls a group, a topic and a partition.
type Labels = [&'static str; 3];
const EXPORTER: Labels = ["consumergroup", "topic", "partition"];
const KMINION: Labels = ["group_id", "topic_name", "partition_id"];
const BURROW: Labels = ["consumer_group", "topic", "partition"];

/// Where the samples of a metric come from.
#[derive(Clone, Copy)]
enum Source {
    Topics(fn(&Topic) -> Option<i64>),
    Partitions(fn(&Partition) -> Option<i64>),
    Groups(fn(&Group) -> Option<i64>),
    /// A group's partitions of one topic.
    GroupTopics(fn(&Group, &[PartitionLag]) -> Option<i64>),
    GroupPartitions(fn(&PartitionLag, &Rules) -> Option<i64>),
    /// As kafka_exporter has it: with -1 for the other partitions of the group's topics.
    GroupPartitionsOrMinusOne(fn(&PartitionLag) -> Option<i64>),
    Report(fn(&Report, Option<&Slow>, &mut Family<'_>)),
    Slow(fn(&Slow, &mut Family<'_>)),
    Latest(fn(&Latest, &mut Family<'_>)),
    /// Each broker whose JMX port responds.
    Load(fn(&Load) -> Option<f64>),
}

fn number(count: usize) -> Option<i64> {
    i64::try_from(count).ok()
}

fn lag_sum(_: &Group, partitions: &[PartitionLag]) -> Option<i64> {
    partitions.iter().map(|p| p.lag).sum()
}

fn offset_sum(_: &Group, partitions: &[PartitionLag]) -> Option<i64> {
    Some(
        partitions
            .iter()
            .filter_map(PartitionLag::committed)
            .fold(0, i64::saturating_add),
    )
}

fn members(group: &Group) -> Option<i64> {
    group.state.and(number(group.members.len()))
}

/// For each member, how many partitions it has of the topic of these.
fn assigned(group: &Group, partitions: &[PartitionLag]) -> impl Iterator<Item = usize> {
    let of_topic = |tp: &&kt_formats::TopicPartition| tp.topic == partitions[0].partition.topic;
    group
        .members
        .iter()
        .map(move |member| member.assignment.iter().filter(of_topic).count())
}

#[rustfmt::skip] // one per line
static METRICS: &[(&str, &str, Source)] = &[
    ("kt_cluster_up", "Whether the last poll succeeded", Source::Latest(|l, f| f.add(&[], i64::from(l.report.is_some())))),
    ("kt_round_age_seconds", "Time since the last successful poll", Source::Latest(|l, f| f.add_seconds(&[], l.round.and_then(|(at, _)| at.elapsed().as_millis().try_into().ok())))),
    ("kt_round_duration_seconds", "Duration of the last successful poll", Source::Latest(|l, f| f.add_seconds(&[], l.round.and_then(|(_, time)| time.as_millis().try_into().ok())))),
    ("kt_problems", "What kt status finds, by kind", Source::Latest(problems)),
    ("kt_findings", "How many findings of kt status there are, by id", Source::Latest(findings)),
    ("kt_consumergroup_lag_seconds", "Age of the oldest unread record", Source::Report(lag_seconds)),
    ("kt_consumergroup_unknown", "Whether a part of the lag is not known", Source::Groups(|g| Some((g.lag().is_none() || g.verdict() == Verdict::Unknown).into()))),
    ("kt_consumergroup_lost_records", "Unread records that have been deleted", Source::GroupTopics(|g, ps| ps.iter().map(|p| g.lost_in(p)).sum())),
    ("kt_consumergroup_verdict", "1 for the verdict that a group has, and 0 for the others", Source::Report(verdicts)),

    ("kt_broker_jmx_up", "Whether the broker's JMX port could be read", Source::Latest(|l, f| l.loads.iter().for_each(|b| f.add(&[("broker", Number(b.broker.into()))], i64::from(b.load.is_ok()))))),
    ("kt_broker_in_bytes_per_second", "Bytes from producers, averaged over a minute", Source::Load(|l| l.bytes_in_per_sec)),
    ("kt_broker_out_bytes_per_second", "Bytes to consumers, averaged over a minute", Source::Load(|l| l.bytes_out_per_sec)),
    ("kt_broker_produce_p99_seconds", "99th percentile of the time of Produce requests", Source::Load(|l| Some(l.produce_p99_ms? / 1000.0))),
    ("kt_broker_fetch_p99_seconds", "99th percentile of the time of consumers' Fetch requests", Source::Load(|l| Some(l.fetch_p99_ms? / 1000.0))),
    ("kt_broker_request_handler_idle_ratio", "Idle share of the request handler threads", Source::Load(|l| l.handler_idle)),
    ("kt_broker_network_idle_ratio", "Idle share of the network threads", Source::Load(|l| l.network_idle)),
    ("kt_broker_isr_shrinks_total", "ISR shrinks since the broker started", Source::Load(|l| Some(l.isr_shrinks? as f64))),
    ("kt_broker_heap_used_bytes", "Used heap of the JVM", Source::Load(|l| Some(l.heap_used_bytes? as f64))),
    ("kt_broker_heap_max_bytes", "Maximum heap of the JVM", Source::Load(|l| Some(l.heap_max_bytes? as f64))),

    ("kafka_brokers", "Brokers that are running", Source::Report(|r, _, f| f.add(&[], number(r.survey.brokers.len())))),
    ("kafka_broker_info", "Address of a broker", Source::Report(|r, _, f| r.survey.brokers.iter().for_each(|b| f.add(&[("address", Text(&b.address().to_string())), ("id", Number(b.id.into()))], 1)))),
    ("kafka_topic_partitions", "Partitions of a topic", Source::Topics(|t| number(t.partitions.len()))),
    ("kafka_topic_partition_current_offset", "End offset", Source::Partitions(|p| p.end)),
    ("kafka_topic_partition_oldest_offset", "Start offset", Source::Partitions(|p| p.start)),
    ("kafka_topic_partition_replicas", "Replicas", Source::Partitions(|p| number(p.replicas))),
    ("kafka_topic_partition_in_sync_replica", "Replicas that are in sync", Source::Partitions(|p| number(p.in_sync))),
    ("kafka_topic_partition_leader", "Id of the leader, or -1", Source::Partitions(|p| Some(p.leader.unwrap_or(-1).into()))),
    ("kafka_topic_partition_leader_is_preferred", "Whether the first replica leads", Source::Partitions(|p| Some(p.is_led_by_preferred.into()))),
    ("kafka_topic_partition_under_replicated_partition", "Whether a replica is not in sync", Source::Partitions(|p| Some((p.in_sync < p.replicas).into()))),
    ("kafka_consumergroup_current_offset", "Committed offset", Source::GroupPartitionsOrMinusOne(|p| Some(p.offset))),
    ("kafka_consumergroup_current_offset_sum", "Sum of the committed offsets", Source::GroupTopics(offset_sum)),
    ("kafka_consumergroup_lag", "Unread records", Source::GroupPartitionsOrMinusOne(|p| p.lag)),
    ("kafka_consumergroup_lag_sum", "Unread records of a topic", Source::GroupTopics(lag_sum)),
    ("kafka_consumergroup_members", "Members", Source::Groups(members)),

    ("kminion_kafka_cluster_info", "The cluster", Source::Report(cluster_info)),
    ("kminion_kafka_broker_info", "A broker", Source::Report(|r, slow, f| brokers(r, f, controller(r, slow).or(Some(-1)), |_| Some(1)))),
    ("kminion_kafka_broker_log_dir_size_total_bytes", "Size of a broker's replicas", Source::Report(broker_sizes)),
    ("kminion_kafka_topic_info", "A topic", Source::Report(topic_info)),
    ("kminion_kafka_topic_log_dir_size_total_bytes", "Size of a topic's replicas", Source::Slow(|s, f| s.status.disks.topic_sizes.iter().for_each(|(topic, bytes)| f.add(&[("topic_name", Text(topic))], *bytes)))),
    ("kminion_kafka_topic_partition_high_water_mark", "End offset", Source::Partitions(|p| p.end)),
    ("kminion_kafka_topic_partition_low_water_mark", "Start offset", Source::Partitions(|p| p.start)),
    ("kminion_kafka_topic_high_water_mark_sum", "Sum of the end offsets", Source::Topics(|t| t.partitions.iter().map(|p| p.end).sum())),
    ("kminion_kafka_topic_low_water_mark_sum", "Sum of the start offsets", Source::Topics(|t| t.partitions.iter().map(|p| p.start).sum())),
    ("kminion_kafka_consumer_group_info", "A group: 1 if it is stable", Source::Report(group_info)),
    ("kminion_kafka_consumer_group_members", "Members", Source::Groups(members)),
    ("kminion_kafka_consumer_group_empty_members", "Members without partitions", Source::Groups(|g| g.state.and(number(g.members.iter().filter(|m| m.assignment.is_empty()).count())))),
    ("kminion_kafka_consumer_group_offset_commits_total", "Commits that were seen", Source::Groups(|g| g.commits.try_into().ok())),
    ("kminion_kafka_consumer_group_topic_members", "Members that read a topic", Source::GroupTopics(|g, ps| number(assigned(g, ps).filter(|n| *n > 0).count()))),
    ("kminion_kafka_consumer_group_topic_assigned_partitions", "Partitions that are assigned", Source::GroupTopics(|g, ps| number(assigned(g, ps).sum()))),
    ("kminion_kafka_consumer_group_topic_offset_sum", "Sum of the committed offsets", Source::GroupTopics(offset_sum)),
    ("kminion_kafka_consumer_group_topic_lag", "Unread records of a topic", Source::GroupTopics(lag_sum)),
    ("kminion_kafka_consumer_group_topic_partition_lag", "Unread records", Source::GroupPartitions(|p, _| p.lag)),

    ("burrow_kafka_consumer_lag_total", "Unread records", Source::Groups(Group::lag)),
    ("burrow_kafka_consumer_status", "1 OK, 2 WARN, 3 ERR", Source::Groups(|g| Some(burrow_status(g.verdict()).1))),
    ("burrow_kafka_consumer_partition_lag", "Unread records", Source::GroupPartitions(|p, _| p.lag)),
    ("burrow_kafka_consumer_current_offset", "Committed offset, once the window is full", Source::GroupPartitions(|p, rules| (p.commits.len() >= rules.window).then_some(p.offset))),
    ("burrow_kafka_topic_partition_status", "1 OK, 2 WARN, 4 STOP, 5 STALL, 6 REWIND, once the window is full", Source::GroupPartitions(|p, rules| (p.commits.len() >= rules.window).then(|| burrow_status(p.verdict).1))),
    ("burrow_kafka_topic_partition_offset", "End offset", Source::Partitions(|p| p.end)),
];

/// The text of each family. All come from the same rounds.
pub fn families(all: &[Arc<Watched>]) -> impl Iterator<Item = String> + Send + use<> {
    let all = Vec::from_iter(all.iter().map(|watched| (watched.clone(), watched.latest())));
    let has_loads = all.iter().any(|(_, latest)| !latest.loads.is_empty());
    let metrics = METRICS
        .iter()
        .filter(move |(name, ..)| has_loads || !name.starts_with("kt_broker_"));

    metrics.map(move |(name, help, source)| {
        let labels = match name.split('_').next() {
            Some("kminion") => KMINION,
            Some("burrow") => BURROW,
            _ => EXPORTER,
        };
        let mut family = Family::new(name, help);
        for (watched, latest) in &all {
            family.cluster = (all.len() > 1 || labels == BURROW).then_some(&watched.name);
            add(*source, labels, latest, &watched.rules, &mut family);
        }
        family.into_text()
    })
}

fn add(source: Source, [group, topic, partition]: Labels, latest: &Latest, rules: &Rules, family: &mut Family<'_>) {
    let (report, slow) = match (source, &latest.report) {
        (Source::Latest(add), _) => return add(latest, family),
        (Source::Load(value), _) => return loads(latest, family, value),
        (_, None) => return,
        (_, Some(report)) => (report, latest.slow.as_deref()),
    };
    let by_topic = || {
        let groups = report.groups.iter();
        groups.flat_map(|g| {
            g.partitions
                .chunk_by(|a, b| a.partition.topic == b.partition.topic)
                .map(move |ps| (g, ps))
        })
    };
    match source {
        Source::Topics(value) => report
            .survey
            .topics
            .iter()
            .for_each(|t| family.add(&[(topic, Text(&t.name))], value(t))),
        Source::Partitions(value) => {
            for (t, (n, p)) in report
                .survey
                .topics
                .iter()
                .flat_map(|t| (0..).zip(&t.partitions).map(move |p| (t, p)))
            {
                family.add(&[(topic, Text(&t.name)), (partition, Number(n))], value(p));
            }
        }
        Source::Groups(value) => report
            .groups
            .iter()
            .for_each(|g| family.add(&[(group, Text(&g.name))], value(g))),
        Source::GroupTopics(value) => {
            by_topic().for_each(|(g, ps)| {
                family.add(
                    &[(group, Text(&g.name)), (topic, Text(&ps[0].partition.topic))],
                    value(g, ps),
                )
            });
        }
        Source::GroupPartitions(value) => {
            for (g, p) in report
                .groups
                .iter()
                .flat_map(|g| g.partitions.iter().map(move |p| (g, p)))
            {
                let (name, n) = (&p.partition.topic, p.partition.partition.into());
                family.add(
                    &[(group, Text(&g.name)), (topic, Text(name)), (partition, Number(n))],
                    value(p, rules),
                );
            }
        }
        Source::GroupPartitionsOrMinusOne(value) => {
            for (g, ps) in by_topic() {
                let (name, mut committed) = (&ps[0].partition.topic, ps.iter().peekable());
                for n in (0..).take(report.topic(name).map_or(0, |t| t.partitions.len())) {
                    let value = committed
                        .next_if(|p| p.partition.partition == n)
                        .filter(|p| p.committed().is_some())
                        .map_or(Some(-1), value);
                    family.add(
                        &[
                            (group, Text(&g.name)),
                            (topic, Text(name)),
                            (partition, Number(n.into())),
                        ],
                        value,
                    );
                }
            }
        }
        Source::Report(add) => add(report, slow, family),
        Source::Slow(add) => slow.into_iter().for_each(|slow| add(slow, family)),
        Source::Latest(_) | Source::Load(_) => {}
    }
}

fn loads(latest: &Latest, family: &mut Family<'_>, value: fn(&Load) -> Option<f64>) {
    for entry in latest.loads.iter() {
        let labels = [("broker", Number(entry.broker.into()))];
        family.add_float(&labels, entry.load.as_ref().ok().and_then(value));
    }
}

fn lag_seconds(report: &Report, _: Option<&Slow>, family: &mut Family<'_>) {
    for (g, p) in report
        .groups
        .iter()
        .flat_map(|g| g.partitions.iter().map(move |p| (g, p)))
    {
        let (topic, partition) = (Text(&p.partition.topic), Number(p.partition.partition.into()));
        family.add_seconds(
            &[
                ("consumergroup", Text(&g.name)),
                ("topic", topic),
                ("partition", partition),
            ],
            p.lag_ms,
        );
    }
}

fn verdicts(report: &Report, _: Option<&Slow>, family: &mut Family<'_>) {
    for group in &report.groups {
        let own = group.verdict();
        for verdict in [Verdict::Ok, Verdict::Warn, Verdict::Unknown, Verdict::Err] {
            let labels = [("consumergroup", Text(&group.name)), ("verdict", Text(verdict.name()))];
            family.add(&labels, i64::from(verdict == own));
        }
    }
}

/// Parts of a status that a monitor with only the Describe permission cannot read. That must not raise an alert.
const OPTIONAL_PARTS: [&str; 2] = [status::BROKER_CONFIGS, status::MIN_ISR];

fn findings(latest: &Latest, family: &mut Family<'_>) {
    let Some(roots) = latest.findings() else { return };

    for id in Id::ALL.iter().filter(|id| !id.needs_observation()) {
        let found = roots
            .iter()
            .flat_map(StatusFinding::with_consequences)
            .filter(|finding| finding.id == *id);
        let labels = [("id", Text(id.name())), ("severity", Text(id.severity().name()))];
        family.add(&labels, number(found.count()));
    }
}

fn problems(latest: &Latest, family: &mut Family<'_>) {
    let mut add = |kind: &str, count: usize| family.add(&[("kind", Text(kind))], number(count));

    let loads: Vec<&Load> = latest.loads.iter().flat_map(|entry| &entry.load).collect();
    if !loads.is_empty() {
        add(
            "saturated_brokers",
            loads.iter().filter(|load| !load.saturation().is_empty()).count(),
        );
    }

    let Some(report) = &latest.report else { return };
    let partitions = || report.survey.topics.iter().flat_map(|topic| &topic.partitions);
    add(
        "offline_partitions",
        partitions().filter(|p| p.leader.is_none()).count(),
    );

    // Only the status knows which replicas a reassignment is still adding.
    let slow_status = latest.slow.as_ref().map(|slow| &slow.status);
    let only_moving = slow_status.iter().flat_map(|status| {
        let moving = status
            .moving
            .iter()
            .filter(|partition| !status.under_replicated.contains(partition));
        moving.filter_map(|partition| report.partition(partition))
    });
    let is_behind = |p: &&kt_common::survey::Partition| p.leader.is_some() && p.in_sync < p.replicas;
    add(
        "under_replicated_partitions",
        partitions().filter(is_behind).count() - only_moving.filter(is_behind).count(),
    );

    let Some(status) = slow_status else {
        return;
    };
    add("missing_brokers", status.missing_brokers.len());
    add("silent_brokers", status.silent_brokers.len());
    add("lost_quorum", usize::from(status.quorum == Quorum::Lost));
    add(
        "silent_controllers",
        if let Quorum::Led { silent, .. } = &status.quorum {
            silent.len()
        } else {
            0
        },
    );
    add(
        "offline_disks",
        status.disks.all.iter().filter(|disk| disk.is_offline).count(),
    );
    add(
        "nearly_full_disks",
        status.disks.all.iter().filter(|disk| disk.is_nearly_full()).count(),
    );
    add("hanging_transactions", status.hanging.len());
    add(
        "idle_throttles",
        if status.moving.is_empty() {
            status.throttles.len()
        } else {
            0
        },
    );
    add(
        "unanswered_questions",
        status
            .unknown
            .iter()
            .filter(|(part, _)| !OPTIONAL_PARTS.contains(part))
            .count(),
    );
}

/// With KRaft, the metadata names any broker as the controller.
fn controller(report: &Report, slow: Option<&Slow>) -> Option<i32> {
    slow.map_or(report.survey.controller, |slow| slow.status.controller)
}

fn cluster_info(report: &Report, slow: Option<&Slow>, family: &mut Family<'_>) {
    let labels = [
        ("cluster_version", Text("unknown")),
        ("broker_count", Number(report.survey.brokers.len() as i64)),
        ("controller_id", Number(controller(report, slow).unwrap_or(-1).into())),
        (
            "cluster_id",
            Text(report.survey.cluster_id.as_deref().unwrap_or_default()),
        ),
    ];
    family.add(&labels, 1);
}

/// With `controller`, there is a label that says which one it is.
fn brokers(report: &Report, family: &mut Family<'_>, controller: Option<i32>, value: impl Fn(i32) -> Option<i64>) {
    for broker in &report.survey.brokers {
        let labels = [
            ("broker_id", Number(broker.id.into())),
            ("address", Text(&broker.host)),
            ("port", Number(broker.port.into())),
            ("rack_id", Text(broker.rack.as_deref().unwrap_or_default())),
            (
                "is_controller",
                Text(if controller == Some(broker.id) { "true" } else { "false" }),
            ),
        ];
        family.add(&labels[..4 + usize::from(controller.is_some())], value(broker.id));
    }
}

fn broker_sizes(report: &Report, slow: Option<&Slow>, family: &mut Family<'_>) {
    let mut sizes: BTreeMap<i32, i64> = BTreeMap::new();
    slow.iter()
        .flat_map(|slow| &slow.status.disks.all)
        .for_each(|disk| *sizes.entry(disk.broker).or_default() += disk.used_bytes);
    brokers(report, family, None, |id| sizes.get(&id).copied());
}

fn topic_info(report: &Report, slow: Option<&Slow>, family: &mut Family<'_>) {
    for topic in &report.survey.topics {
        let policy = slow.and_then(|slow| slow.cleanup_policies.get(&*topic.name));
        let labels = [
            ("topic_name", Text(&topic.name)),
            ("partition_count", Number(topic.partitions.len() as i64)),
            (
                "replication_factor",
                Number(topic.partitions.first().map_or(0, |p| p.replicas as i64)),
            ),
            ("cleanup_policy", Text(policy.map_or("N/A", String::as_str))),
        ];
        family.add(&labels, 1);
    }
}

fn group_info(report: &Report, _: Option<&Slow>, family: &mut Family<'_>) {
    for (group, state) in report.groups.iter().filter_map(|group| Some((group, group.state?))) {
        let labels = [
            ("group_id", Text(&group.name)),
            ("protocol", Text(&group.assignor)),
            ("protocol_type", Text(&group.protocol_type)),
            ("state", Text(state)),
            ("coordinator_id", Number(group.coordinator.unwrap_or(-1).into())),
        ];
        family.add(&labels, i64::from(state == "Stable"));
    }
}
