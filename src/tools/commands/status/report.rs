//! What `kt status` says about a cluster.

use std::io::{self, Write};

use kt_client::admin::GroupState;
use kt_client::wording::{self, brief};
use kt_common::time::rough_duration;
use kt_formats::check::Truth;
use kt_formats::printable;
use kt_frame::ui::table::{self, Shape};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::findings::StatusFinding;
use kt_health::lag::Group;
use kt_health::status::Status;
use kt_health::status::report::{as_json_with, connectors, disk_text, is_healthy, problems_among, unchecked};

/// How many groups, disks and topics the text shows.
const MAX_ITEMS: usize = 5;

pub fn print(ui: &mut Ui, status: &Status, findings: &[StatusFinding]) -> CliResult {
    match ui.format() {
        Format::Json => {
            let document = as_json_with(status, findings);
            serde_json::to_writer_pretty(&mut *ui.out(), &document).map_err(|e| CliError::Io(e.into()))?;
            Ok(writeln!(ui.out())?)
        }
        Format::Jsonl => Ok(writeln!(ui.out(), "{}", as_json_with(status, findings))?),
        _ => Ok(write_text(ui.out(), status, findings)?),
    }
}

pub fn write_text(out: &mut dyn Write, s: &Status, findings: &[StatusFinding]) -> io::Result<()> {
    let cluster = s.cluster_id.as_deref().unwrap_or("unknown");
    writeln!(
        out,
        "Cluster {cluster}: {}, {}, {}, {}",
        count(s.brokers.len(), "broker"),
        count(s.topics, "topic"),
        count(s.partitions, "partition"),
        count(s.lags.len(), "consumer group"),
    )?;
    writeln!(out, "Servers {}, from {}", s.servers, s.chosen_by)?;
    if let Some(connect) = s.connect.as_ref().filter(|connect| connect.connectors.is_ok()) {
        writeln!(
            out,
            "Connect {}: {}",
            connect.urls,
            count(connectors(s).count(), "connector")
        )?;
    }
    if !s.moving.is_empty() {
        writeln!(
            out,
            "{} moving: {}",
            count(s.moving.len(), "partition"),
            brief(&s.moving)
        )?;
    }
    if !s.throttles.is_empty() {
        writeln!(out, "{} set", count(s.throttles.len(), "replication throttle rate"))?;
    }
    for broker in &s.evidence.cordoned_brokers {
        writeln!(out, "Broker {broker} is cordoned, so it gets no new replicas")?;
        writeln!(out, "  To lift that, unset its config cordoned.log.dirs")?;
    }

    let unchecked = unchecked(s);
    match is_healthy(s, &problems_among(findings)) {
        Truth::Yes => writeln!(out, "\nAll is well.")?,
        Truth::Unknown(_) => writeln!(out, "\nNo problems found, but some checks could not run.")?,
        Truth::No => {}
    }
    if !findings.iter().any(StatusFinding::is_problem) {
        for check in kt_health::status::report::skipped_checks(s) {
            writeln!(out, "  not checked: {check}")?;
        }
        for option in &s.evidence.ignore_options {
            writeln!(out, "  ignored: {}", printable::line(option))?;
        }
    }

    for finding in findings {
        write_finding(out, finding)?;
    }
    if !unchecked.is_empty() {
        writeln!(out, "\nNot known")?;
    }
    for line in unchecked.iter().take(MAX_ITEMS) {
        writeln!(out, "  {line}")?;
    }
    if unchecked.len() > MAX_ITEMS {
        writeln!(out, "  and {} more; see -o json", unchecked.len() - MAX_ITEMS)?;
    }
    let behind: Vec<_> = s.lags.iter().filter(|g| g.lag() > Some(0)).take(MAX_ITEMS).collect();
    if !behind.is_empty() {
        writeln!(out, "\nGroups furthest behind")?;
    }
    for g in behind {
        let (name, state) = (printable::line(&g.name), g.state.unwrap_or_default());
        write!(
            out,
            "  {name} ({state}): {} unread",
            count_records(g.lag().unwrap_or_default())
        )?;
        if let Some(lost) = g.lost().filter(|lost| *lost > 0) {
            write!(out, ", {lost} of them lost")?;
        }
        if let Some(ms) = g.lag_ms() {
            write!(out, ", oldest from {} ago", rough_duration(ms))?;
        }
        writeln!(out)?;
    }
    writeln!(out, "\nFullest disks")?;
    for disk in s.disks.all.iter().take(MAX_ITEMS) {
        writeln!(out, "  {}", disk_text(disk))?;
    }
    if let Some(e) = &s.disks.error {
        writeln!(out, "  not known: {}", wording::obstacle(e))?;
    }
    if !s.disks.topic_sizes.is_empty() {
        writeln!(out, "\nLargest topics")?;
    }
    for (topic, bytes) in s.disks.topic_sizes.iter().take(MAX_ITEMS) {
        writeln!(out, "  {topic}: {}", indicatif::BinaryBytes(bytes.unsigned_abs()))?;
    }
    Ok(())
}

/// Explains why `kt lag` fails while the cluster is healthy.
pub(super) fn stopped_groups(status: &Status, lag_command: &str) -> Option<String> {
    let is_stopped = |group: &&Group| group.state == Some(GroupState::Empty.name()) && group.lag() > Some(0);
    let names: Vec<_> = status
        .lags
        .iter()
        .filter(is_stopped)
        .map(|group| printable::line(&group.name))
        .collect();

    (!names.is_empty()).then(|| {
        format!(
            "\nStopped with unread records: {}\nThat is no fault of the cluster; '{lag_command}' checks the consumers.",
            brief(&names)
        )
    })
}

fn write_finding(out: &mut dyn Write, finding: &StatusFinding) -> io::Result<()> {
    let mark = if finding.is_problem() { "!" } else { "Risk:" };
    writeln!(out, "\n{mark} {} [{}]", finding.evidence(), finding.id.name())?;

    if !finding.is_effect_implied() {
        writeln!(out, "  {}", finding.effect)?;
    }
    for consequence in &finding.consequences {
        writeln!(out, "  - {} [{}]", consequence.evidence(), consequence.id.name())?;
        writeln!(out, "    {}", consequence.effect)?;
    }

    writeln!(out, "  {}", finding.advice)?;
    match &finding.command {
        Some(command) => writeln!(out, "    {}", printable::line(command)),
        None => Ok(()),
    }
}

fn count_records(n: i64) -> String {
    count(usize::try_from(n).unwrap_or(0), "record")
}

/// One object, not an array.
pub static STATUS: Shape = Shape {
    action: "",
    columns: &[
        table::boolean("ok", "whether there are no problems"),
        table::list(
            "problems",
            "for each problem, what is wrong and which command comes next",
        ),
        table::text("cluster_id", "id of the cluster"),
        table::number("controller", "id of the active controller"),
        table::list("brokers", "id, host, port and rack of each broker"),
        table::list(
            "missing_brokers",
            "ids of brokers that should have replicas but are down",
        ),
        table::number("topics", "number of topics"),
        table::number("partitions", "number of partitions"),
        table::list("offline_partitions", "partitions without a leader"),
        table::list(
            "under_replicated_partitions",
            "partitions with replicas that are not in sync",
        ),
        table::list("moving_partitions", "partitions that are being reassigned"),
        table::list("throttles", "broker and name of each replication throttle"),
        table::list(
            "groups",
            "group, state, lag, lag_ms and lost of each group, null where not known",
        ),
        table::list("topic_sizes", "topic and bytes, the largest first"),
        table::list(
            "hanging_transactions",
            "transactions that do not end, by transactional id, or by producer and partition",
        ),
        table::text("bootstrap_server", "the servers that were asked"),
        table::text(
            "chosen_by",
            "what named them: the command line, a context, a variable or the default",
        ),
        table::list(
            "silent_brokers",
            "ids of brokers that are registered as live but do not respond",
        ),
        table::list(
            "disks",
            "broker, log_dir, offline, total_bytes and usable_bytes of each log directory",
        ),
        table::text("connect_url", "the Connect workers that were asked, if any"),
        table::list(
            "failed_tasks",
            "connector, task (null for the connector itself), worker and cause of each failure; null if not known",
        ),
        table::list(
            "unchecked",
            "what is not known, though it is not a problem with the cluster, and why",
        ),
        table::list(
            "findings",
            "id, severity (error, warning or risk), evidence, subjects, effect, advice, command and consequences of each \
             root cause",
        ),
    ],
};

#[test]
fn the_json_has_its_shape() {
    assert_eq!(STATUS.check(&as_json_with(&Status::default(), &[])), Ok(()));
}
