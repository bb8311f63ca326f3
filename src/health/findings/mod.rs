//! Finds out what is wrong with a cluster from the point of view of its clients. `kt status`, `kt groups explain`, the
//! monitor and the console all list these findings.
//!
//! [`crate::status`] gathers the evidence about a cluster, and [`crate::explain`] more about one group. The rules here
//! are pure functions, so the same evidence gives the same findings everywhere.
//!
//! [`find`] applies all rules, and nests each finding under its root cause. `id` lists the kinds of findings. The rules
//! are in `brokers`, `partitions`, `refusals` (from JMX), `risks` (for the next failure) and `groups`, which applies
//! the rules in the folder `group` to every consumer group.

mod brokers;
pub(crate) mod group;
mod groups;
mod id;
mod partitions;
pub(crate) mod refusals;
mod risks;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use group::Cause;
pub use group::{Sampling, revise_verdicts};
pub(crate) use groups::{may_be_stuck, state_of_group};
pub use id::{Id, UnknownId};
use kt_client::wording::brief;
use kt_common::Names;
use kt_common::visibility::Visibility;
use kt_formats::{TopicPartition, printable};
pub(crate) use partitions::coordinator_fault;
use serde_json::{Value, json};

use crate::broker_load::BrokerLoad;
use crate::lag::{Group, Report};
use crate::status::Status;

/// The evidence that the rules work on.
#[derive(Clone, Copy, Debug)]
pub struct Snapshot<'a> {
    pub status: &'a Status,
    pub groups: &'a [Group],
    /// When the groups were read.
    pub now_ms: i64,
    pub visibility: Visibility,
    /// Whether `__consumer_offsets` could not be read.
    pub lacks_commit_history: bool,
    pub loads: &'a [BrokerLoad],
}

impl<'a> Snapshot<'a> {
    pub fn of(status: &'a Status) -> Self {
        Snapshot {
            status,
            groups: &status.lags,
            now_ms: status.evidence.groups_time_ms,
            visibility: status.visibility,
            lacks_commit_history: status.evidence.lacks_commit_history,
            loads: &status.evidence.loads,
        }
    }

    /// Uses the groups of a lag report, for a caller that tracks the groups itself.
    #[must_use]
    pub fn with_groups(self, report: &'a Report) -> Self {
        Snapshot {
            groups: &report.groups,
            now_ms: report.time_ms,
            visibility: report.survey.visibility,
            lacks_commit_history: report.is_sampled,
            ..self
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Severity {
    /// Clients work, and the next failure would stop them. It does not fail a check.
    Risk,
    /// Clients work, but the cluster has less redundancy or capacity than it should.
    Warning,
    /// Clients fail now.
    Error,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Self::Risk => "risk",
            Self::Warning => "warning",
            Self::Error => "error",
        }
    }
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StatusFinding {
    pub id: Id,
    pub severity: Severity,
    /// What was seen. If there are several topics, partitions or groups, this text names none of them, because a user
    /// of the console may not be allowed to see them all. [`StatusFinding::evidence`] adds their names.
    pub what: String,
    pub subjects: Subjects,
    /// What clients notice.
    pub effect: &'static str,
    pub advice: String,
    /// A command for the first of the subjects, quoted for a shell, and without the options that choose the cluster.
    pub command: Option<String>,
    /// The findings that follow from this one.
    pub consequences: Vec<StatusFinding>,
    /// The brokers whose failure would explain it.
    suspected_brokers: BTreeSet<i32>,
    /// The id of the finding that explains this one, if such a finding is present.
    explained_by: Option<Id>,
}

/// What a finding is about.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Subjects {
    Cluster,
    /// Brokers or controllers. `what` names them.
    Nodes(Vec<i32>),
    Topics(Vec<String>),
    Partitions(Vec<TopicPartition>),
    Groups(Vec<String>),
    Transactions(Vec<String>),
    /// `what` names it.
    Connector(String),
}

impl Subjects {
    pub(crate) fn topics(&self) -> Vec<&str> {
        match self {
            Self::Partitions(partitions) => partitions.iter().map(|partition| &*partition.topic).collect(),
            Self::Topics(names) => names.iter().map(String::as_str).collect(),
            _ => Vec::new(),
        }
    }
}

/// The findings, topics and groups that the user has chosen to ignore.
#[derive(Default)]
pub struct Ignored {
    pub ids: Vec<Id>,
    pub topics: Option<Names>,
    pub groups: Option<Names>,
}

impl std::fmt::Debug for Ignored {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ignored")
            .field("ids", &self.ids)
            .finish_non_exhaustive()
    }
}

impl Ignored {
    /// Whether the user ignores the group, or every topic in which it may lag. Its lag then need not be known.
    pub fn covers(&self, group: &Group) -> bool {
        // A partition whose lag is unknown (`None`) may be behind, too.
        let mut behind = group.partitions.iter().filter(|row| row.lag != Some(0));

        // Without rows, or with a cause that concerns the whole group, the rows do not tell where the group lags.
        let is_lag_located = !group.partitions.is_empty() && group.findings.of_group.is_none();

        self.has_group(&group.name) || (is_lag_located && behind.all(|row| self.has_topic(&row.partition.topic)))
    }

    fn has_cause(&self, cause: &Cause) -> bool {
        self.ids.contains(&cause.id()) || self.ids.contains(&cause.id_in_status())
    }

    fn has_topic(&self, name: &str) -> bool {
        self.topics.as_ref().is_some_and(|is_ignored| is_ignored(name))
    }

    fn has_group(&self, name: &str) -> bool {
        self.groups.as_ref().is_some_and(|is_ignored| is_ignored(name))
    }
}

impl StatusFinding {
    fn new(id: Id, what: impl Into<String>, subjects: Subjects) -> Self {
        StatusFinding {
            id,
            severity: id.severity(),
            what: what.into(),
            subjects,
            effect: id.effect(),
            advice: String::new(),
            command: None,
            consequences: Vec::new(),
            suspected_brokers: BTreeSet::new(),
            explained_by: None,
        }
    }

    /// The finding for what the observation of a group has shown.
    pub fn of_cause(cause: &Cause, group: &str) -> Self {
        let subjects = match cause.partition() {
            Some(partition) => Subjects::Partitions(vec![partition.clone()]),
            None => Subjects::Groups(vec![group.to_owned()]),
        };
        let remedy = cause.remedy(group);

        StatusFinding {
            command: Some(remedy.command),
            ..StatusFinding::new(cause.id(), cause.to_string(), subjects).with_advice(remedy.advice)
        }
    }

    fn with_advice(mut self, advice: impl Into<String>) -> Self {
        self.advice = advice.into();
        self
    }

    /// Sets the suggested command. `command` is given without the leading `kt`.
    fn with_command(mut self, command: impl AsRef<str>) -> Self {
        self.command = Some(format!("kt {}", command.as_ref()));
        self
    }

    fn caused_by(mut self, brokers: impl IntoIterator<Item = i32>) -> Self {
        self.suspected_brokers.extend(brokers);
        self
    }

    /// What was seen, with the names of the first subjects.
    pub fn evidence(&self) -> String {
        let names = match &self.subjects {
            Subjects::Partitions(partitions) => brief(partitions),
            Subjects::Topics(names) | Subjects::Groups(names) | Subjects::Transactions(names) => brief(names),
            Subjects::Cluster | Subjects::Nodes(_) | Subjects::Connector(_) => return self.what.clone(),
        };

        printable::line(&format!("{}: {names}", self.what)).into_owned()
    }

    /// Whether this finding fails a health check.
    pub fn is_problem(&self) -> bool {
        self.severity > Severity::Risk
    }

    /// Whether its consequences say more precisely what clients notice.
    pub fn is_effect_implied(&self) -> bool {
        self.consequences
            .iter()
            .any(|consequence| consequence.id != Id::CheckFailed)
    }

    /// This finding, and then its consequences.
    pub fn with_consequences(&self) -> impl Iterator<Item = &StatusFinding> {
        std::iter::once(self).chain(&self.consequences)
    }

    pub fn as_json(&self) -> Value {
        let subjects: Vec<String> = match &self.subjects {
            Subjects::Cluster => Vec::new(),
            Subjects::Nodes(ids) => ids.iter().map(ToString::to_string).collect(),
            Subjects::Partitions(partitions) => partitions.iter().map(ToString::to_string).collect(),
            Subjects::Topics(names) | Subjects::Groups(names) | Subjects::Transactions(names) => names.clone(),
            Subjects::Connector(name) => vec![name.clone()],
        };

        json!({
            "id": self.id.name(),
            "severity": self.severity.name(),
            "evidence": self.evidence(),
            "subjects": subjects,
            "effect": self.effect,
            "advice": self.advice,
            "command": self.command,
            "consequences": self.consequences.iter().map(StatusFinding::as_json).collect::<Value>(),
        })
    }
}

/// Returns the root causes, the most severe first.
pub fn find(snapshot: Snapshot<'_>, ignored: &Ignored) -> Vec<StatusFinding> {
    let mut findings = brokers::find(snapshot);
    findings.extend(partitions::find(snapshot.status, ignored));
    findings.extend(groups::find(snapshot, ignored));
    findings.extend(refusals::find(snapshot.loads));
    findings.extend(risks::find(snapshot.status, ignored));
    findings.extend(brokers::failed_checks(snapshot.status));
    findings.retain(|finding| !ignored.ids.contains(&finding.id));

    let mut roots = nest(findings);
    roots.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    roots
}

/// Moves each finding below the finding that explains it. In `findings`, causes must come before their consequences.
fn nest(findings: Vec<StatusFinding>) -> Vec<StatusFinding> {
    let mut roots: Vec<StatusFinding> = Vec::new();

    for finding in findings {
        match roots.iter_mut().find(|root| explains(root, &finding)) {
            Some(root) => {
                root.severity = root.severity.max(finding.severity);
                root.consequences.push(finding);
            }
            None => roots.push(finding),
        }
    }
    roots
}

/// Whether `root` is the root cause of `finding`. For example, "broker 3 is down" explains a partition whose only
/// lagging replica is on broker 3.
fn explains(root: &StatusFinding, finding: &StatusFinding) -> bool {
    let failed_brokers = failed_brokers_of(root);

    // A check that could not be made is blamed on a lost quorum, or on any failed broker.
    if finding.id == Id::CheckFailed {
        return root.id == Id::NoQuorum || !failed_brokers.is_empty();
    }

    // The finding names the id of its cause. That cause may be the root, or already be nested below it.
    if let Some(cause_id) = finding.explained_by {
        return root.with_consequences().any(|other| other.id == cause_id);
    }

    // One root must cover all suspected brokers. A problem that several separate failures cause together is blamed on
    // none of them.
    let suspects = &finding.suspected_brokers;
    !suspects.is_empty() && suspects.iter().all(|id| failed_brokers.contains(id))
}

/// The brokers that a finding reports as failed. Empty for any other kind of finding.
fn failed_brokers_of(finding: &StatusFinding) -> &[i32] {
    match (&finding.subjects, finding.id) {
        (Subjects::Nodes(ids), Id::BrokerDown | Id::BrokerUnreachable | Id::SharedAddress | Id::LogDirOffline) => ids,
        _ => &[],
    }
}
