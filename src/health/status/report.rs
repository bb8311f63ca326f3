//! Summarizes a status: its problems, what could not be checked, and its JSON form.
//!
//! A *finding* is something that the rules in `findings` have noticed, and a *problem* is a finding that makes the
//! cluster unhealthy. Something is *unchecked* if kt could not look at it, for example for lack of a permission. A
//! cluster without problems counts as healthy only if nothing is unchecked.

use std::collections::BTreeMap;

use kt_apply::connect::status::Connector;
use kt_client::ApiError;
use kt_client::wording::list;
use kt_common::words::error_text;
use kt_formats::check::Truth;
use kt_formats::{TopicPartition, printable};
use serde_json::json;

use super::Status;
use super::disks::Disk;
use crate::findings::{self, Ignored, Snapshot, StatusFinding};
use crate::lag::Group;

/// Something to look at, and the command that shows more or fixes it.
#[derive(Debug, PartialEq, Eq)]
pub struct Problem {
    pub what: String,
    pub next: String,
}

/// Returns what is wrong, the worst first.
pub fn problems(status: &Status) -> Vec<Problem> {
    problems_among(&findings::find(Snapshot::of(status), &Ignored::default()))
}

/// The findings that fail a check, each followed by its consequences.
pub fn problems_among(findings: &[StatusFinding]) -> Vec<Problem> {
    let findings_with_consequences = findings
        .iter()
        .filter(|finding| finding.is_problem())
        .flat_map(StatusFinding::with_consequences);

    let problems = findings_with_consequences.map(|finding| Problem {
        what: finding.evidence(),
        next: finding.command.clone().unwrap_or_else(|| finding.advice.clone()),
    });
    problems.collect()
}

/// Whether a healthy cluster can give this error too, so that it counts as unchecked and not as a problem. `part` names
/// what could not be read, as in `Status::unknown`.
pub(crate) fn is_harmless(part: &str, e: &ApiError) -> bool {
    part == super::load::PART || e.is_authorization() || e.is_not_offered()
}

/// Whether the cluster is healthy. That is unknown if there are no problems but something is [`unchecked`].
pub fn is_healthy(status: &Status, problems: &[Problem]) -> Truth<Vec<String>> {
    let reasons = unchecked(status);
    if problems.is_empty() && !reasons.is_empty() {
        return Truth::Unknown(reasons);
    }
    Truth::known(problems.is_empty())
}

/// One sentence for each thing that could not be checked for a reason that is not a fault of the cluster.
pub fn unchecked(status: &Status) -> Vec<String> {
    unchecked_in(Snapshot::of(status))
}

/// Like [`unchecked`], for a caller that tracks the groups itself.
pub fn unchecked_in(snapshot: Snapshot<'_>) -> Vec<String> {
    let status = snapshot.status;
    let refused = status.unknown.iter().filter(|(part, e)| is_harmless(part, e));
    let mut sentences: Vec<String> = refused
        .map(|(part, e)| format!("{part}: {}", refusal_text(e)))
        .collect();
    sentences.extend(snapshot.visibility.caveat().map(str::to_owned));

    let ignored = &status.evidence.ignored_groups;
    let groups = snapshot.groups.iter().filter(|group| !ignored.contains(&group.name));

    let behind: Vec<&Group> = groups.clone().filter(|group| is_known_to_lag(group)).collect();
    if snapshot.lacks_commit_history {
        sentences.extend(missing_commit_history(&behind));
    } else {
        sentences.extend(unknown_progress(&behind));
    }

    for group in groups.clone().filter(|group| findings::may_be_stuck(snapshot, group)) {
        let text = format!(
            "whether group {} is stuck: it makes no progress, which may be harmless; see kt groups explain",
            group.name
        );
        sentences.push(printable::line(&text).into_owned());
    }

    for group in groups.filter(|group| group.lag().is_none()) {
        let text = format!("the lag of group {}: {}", group.name, why_lag_is_unknown(group));
        sentences.push(printable::line(&text).into_owned());
    }
    sentences
}

fn is_known_to_lag(group: &Group) -> bool {
    group.lag().is_some_and(|lag| lag > 0)
}

/// Says that stuck groups cannot be recognized without their commits. `None` if none of the groups that are behind has
/// members.
fn missing_commit_history(behind: &[&Group]) -> Option<String> {
    let has_members = behind.iter().any(|group| !group.members.is_empty());
    let text = "whether the groups with lag are stuck: that needs Read on __consumer_offsets, or kt lag --interval 1m";

    has_members.then(|| text.to_owned())
}

/// The cause that concerns the whole group, or else that of the first partition whose lag is unknown.
fn why_lag_is_unknown(group: &Group) -> String {
    if let Some(cause) = &group.findings.of_group {
        return cause.to_string();
    }

    match group.findings.causes.iter().find(|(_, cause)| cause.hides_lag()) {
        Some((partition, cause)) => format!("{cause} in {partition}"),
        None => String::new(),
    }
}

/// The text of a refusal. For an API that the cluster does not offer, the default text is replaced, because it blames
/// the client.
fn refusal_text(error: &ApiError) -> &str {
    if error.is_not_offered() && error.text() == error.code.message() {
        return "this cluster does not offer that";
    }
    error_text(error)
}

/// The checks that a status leaves out even if nothing is [`unchecked`], in a phrase each.
pub fn skipped_checks(status: &Status) -> Vec<String> {
    let mut skipped = Vec::new();

    if status.evidence.loads.is_empty() {
        skipped.push("refused requests and broker load, which need a JMX port".to_owned());
    }
    if status.disks.all.iter().all(|disk| disk.percent_full().is_none()) {
        skipped.push("disk usage, which the cluster does not report to this user".to_owned());
    }
    if status.quorum == kt_common::liveness::Quorum::Unknown {
        skipped.push("the controller quorum, which the cluster does not describe to this user".to_owned());
    }

    skipped.extend(crate::lag::skipped_ages(&status.lags));
    skipped
}

/// Names the groups that may be stuck unnoticed, in one sentence for each reason.
fn unknown_progress(groups: &[&Group]) -> Vec<String> {
    let mut by_reason = BTreeMap::<&str, Vec<&str>>::new();

    for group in groups {
        let reason = if group.findings.has_unread_commits {
            "reading __consumer_offsets timed out; kt status --wait 1m allows more time"
        } else if group.findings.lacks_next_record {
            "the next record could not be read; that needs Read on its topic, and --wait on a slow link"
        } else {
            continue;
        };
        by_reason.entry(reason).or_default().push(&group.name);
    }

    let sentences = by_reason.into_iter().map(|(reason, names)| {
        let text = format!("the progress of {}: {reason}", list("group", &names));
        printable::line(&text).into_owned()
    });
    sentences.collect()
}

pub fn connectors(status: &Status) -> impl Iterator<Item = &Connector> {
    status.connect.iter().flat_map(|connect| &connect.connectors).flatten()
}

/// Describes a log directory, as in `broker 1, /var/lib/kafka: 43% full, 80.00 GiB free`.
pub fn disk_text(disk: &Disk) -> String {
    let state = match (disk.percent_full(), disk.usable_bytes) {
        _ if disk.is_offline => "offline".to_owned(),
        (Some(percent), Some(free)) => format!("{percent}% full, {:.2} free", bytesize::ByteSize(free.unsigned_abs())),
        _ => "only Kafka 3.3 and later report disk usage".to_owned(),
    };
    format!("broker {}, {}: {state}", disk.broker, disk.log_dir)
}

/// Like [`as_json`], with the findings.
pub fn as_json_with(status: &Status, findings: &[StatusFinding]) -> serde_json::Value {
    let mut json = as_json(status, &problems_among(findings));

    json["findings"] = findings.iter().map(StatusFinding::as_json).collect();
    json
}

/// The status as JSON, as `kt status` prints it.
pub fn as_json(status: &Status, problems: &[Problem]) -> serde_json::Value {
    let names = |partitions: &[TopicPartition]| partitions.iter().map(ToString::to_string).collect::<Vec<_>>();

    let problems_json = problems
        .iter()
        .map(|problem| json!({"what": problem.what, "next": problem.next}));
    let brokers = status
        .brokers
        .iter()
        .map(|node| json!({"id": node.id, "host": node.host, "port": node.port, "rack": node.rack}));
    let throttles = status
        .throttles
        .iter()
        .map(|(id, name)| json!({"broker": id, "name": name}));
    let topic_sizes = status
        .disks
        .topic_sizes
        .iter()
        .map(|(topic, bytes)| json!({"topic": topic, "bytes": bytes}));

    json!({
        "ok": problems.is_empty(),
        "problems": problems_json.collect::<Vec<_>>(),
        "cluster_id": status.cluster_id,
        "controller": status.controller,
        "brokers": brokers.collect::<Vec<_>>(),
        "missing_brokers": status.missing_brokers,
        "topics": status.topics,
        "partitions": status.partitions,
        "offline_partitions": names(&status.offline),
        "under_replicated_partitions": names(&status.under_replicated),
        "moving_partitions": names(&status.moving),
        "throttles": throttles.collect::<Vec<_>>(),
        "groups": status.lags.iter().map(group_json).collect::<Vec<_>>(),
        "topic_sizes": topic_sizes.collect::<Vec<_>>(),
        "hanging_transactions": status.hanging,
        "bootstrap_server": status.servers,
        "chosen_by": status.chosen_by,
        "silent_brokers": status.silent_brokers.iter().map(|(node, _)| node.id).collect::<Vec<_>>(),
        "disks": status.disks.all.iter().map(disk_json).collect::<Vec<_>>(),
        "connect_url": status.connect.as_ref().map(|connect| &connect.urls),
        "failed_tasks": failed_tasks_json(status),
        "unchecked": unchecked(status),
    })
}

fn group_json(group: &Group) -> serde_json::Value {
    let lag = group.lag();
    let lag_ms = if lag > Some(0) { group.lag_ms() } else { None };

    json!({"group": group.name, "state": group.state, "lag": lag, "lag_ms": lag_ms, "lost": group.lost()})
}

fn disk_json(disk: &Disk) -> serde_json::Value {
    json!({
        "broker": disk.broker,
        "log_dir": disk.log_dir,
        "offline": disk.is_offline,
        "total_bytes": disk.total_bytes,
        "usable_bytes": disk.usable_bytes,
    })
}

/// The failures in Kafka Connect. `None` unless the connectors could be read.
fn failed_tasks_json(status: &Status) -> Option<Vec<serde_json::Value>> {
    let connectors = status.connect.as_ref()?.connectors.as_ref().ok()?;

    let mut tasks = Vec::new();
    for connector in connectors {
        for failed in connector.status.failed() {
            tasks.push(json!({
                "connector": connector.name,
                "task": failed.task,
                "worker": failed.worker,
                "cause": failed.cause(),
            }));
        }
    }
    Some(tasks)
}

#[cfg(test)]
mod tests {
    use kt_formats::TopicPartition;

    use super::*;

    #[test]
    fn a_healthy_cluster_has_no_problems() {
        assert_eq!(problems(&Status::default()), []);
    }

    #[test]
    fn the_worst_problem_comes_first_and_long_lists_are_short() {
        let status = Status {
            offline: (0..7).map(|p| TopicPartition::new("t", p)).collect(),
            missing_brokers: vec![3],
            ..Status::default()
        };
        let what: Vec<String> = problems(&status).into_iter().map(|p| p.what).collect();
        assert_eq!(
            what,
            [
                "7 partitions without a leader: t-0, t-1, t-2, t-3, t-4 and 2 more",
                "1 broker down: 3"
            ]
        );
    }

    #[test]
    fn throttles_matter_only_if_nothing_moves() {
        let mut status = Status {
            throttles: vec![("1".into(), "leader.replication.throttled.rate".into())],
            ..Status::default()
        };
        assert_eq!(problems(&status).len(), 1);
        status.moving = vec![TopicPartition::new("t", 0)];
        assert_eq!(problems(&status), []);
    }
}
