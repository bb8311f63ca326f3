//! Tells webhooks of changed verdicts and of new losses, each in the form that it takes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chrono::{DateTime, SecondsFormat, TimeDelta, Utc};
use kt_formats::{TopicPartition, printable};
use kt_health::lag::{Cause, Group, Report, Verdict};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::Webhook;

/// Alertmanager ends an alert that is not repeated, and forgets all when it restarts.
const REPEAT_AFTER: Duration = Duration::from_secs(60);
/// How many alerts go to Alertmanager in one request.
const MAX_AT_ONCE: usize = 500;
/// The status of a group that has been deleted.
const NOT_FOUND: &str = "NOTFOUND";

/// Where alerts go.
#[derive(Clone, Debug, Default)]
pub struct Receivers {
    /// Gets `kt`'s own JSON.
    pub webhook: Option<Webhook>,
    /// An incoming webhook of Slack.
    pub slack: Option<Webhook>,
    /// `/api/v2/alerts` of Prometheus's Alertmanager.
    pub alertmanager: Option<Webhook>,
}

/// What the receivers have last been told of a group, or of the cluster.
#[derive(Clone, Debug)]
struct Told {
    verdict: Verdict,
    reason: Option<String>,
    since: DateTime<Utc>,
}

impl Told {
    fn now(verdict: Verdict, reason: Option<String>) -> Self {
        Self {
            verdict,
            reason,
            since: Utc::now(),
        }
    }
}

/// The alerts of one cluster.
#[derive(Debug)]
pub(crate) struct Alerts {
    cluster: String,
    receivers: Receivers,
    interval: Duration,
    groups: BTreeMap<String, Told>,
    /// What the plain webhook has last been told. For it, each group of a cluster that is away is UNKNOWN.
    posted: BTreeMap<String, Verdict>,
    /// By group, the offsets up to which losses have been reported.
    reported_losses: BTreeMap<String, BTreeMap<TopicPartition, i64>>,
    /// The groups that have lost more records in this round.
    with_new_losses: BTreeSet<String>,
    /// Since when the members of a group have had records, but no commit.
    uncommitted_since: BTreeMap<String, Instant>,
    /// While the cluster does not answer.
    away: Option<Told>,
    /// Alertmanager's alerts that have ended in this round.
    ended: Vec<Value>,
    repeated_at: Option<Instant>,
}

fn time(time: DateTime<Utc>) -> String {
    time.to_rfc3339_opts(SecondsFormat::Secs, true)
}

/// Slack takes `<!channel>` for a call to everybody, and `<URL|text>` for a link.
fn as_slack_text(text: &str) -> String {
    printable::line(text)
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

fn sentence(cluster: &str, name: &str, status: &str, group: Option<&Group>) -> String {
    let mut text = format!("Group {name} of cluster {cluster} is {status}");
    if let Some(lag) = group.and_then(Group::lag) {
        text += &format!(", with a lag of {lag}");
    }
    if let Some(lost @ 1..) = group.map(Group::certainly_lost) {
        text += &format!(", and has lost {lost} records");
    }
    if let Some(reason) = group.and_then(Group::reason) {
        text += &format!(". {reason}");
    }
    text
}

impl Alerts {
    pub fn new(cluster: &str, interval: Duration, receivers: Receivers) -> Self {
        Self {
            cluster: cluster.to_owned(),
            receivers,
            interval,
            groups: BTreeMap::new(),
            posted: BTreeMap::new(),
            reported_losses: BTreeMap::new(),
            with_new_losses: BTreeSet::new(),
            uncommitted_since: BTreeMap::new(),
            away: None,
            ended: Vec::new(),
            repeated_at: None,
        }
    }

    /// Posts what differs from the last round. A new group counts as having been OK. `round` may be why the cluster is away.
    pub fn update(&mut self, round: Result<&Report, &str>) {
        match round {
            Ok(report) => self.update_groups(report),
            Err(why) => self.update_away(why),
        }
        self.tell_alertmanager();
        self.tell_webhook(round.ok());
    }

    fn find_new_losses(&mut self, report: &Report) {
        self.with_new_losses.clear();
        self.reported_losses.retain(|name, _| report.group(name).is_some());

        for group in &report.groups {
            for row in &group.partitions {
                let Some(Cause::Lost(records)) = group.findings.causes.get(&row.partition) else {
                    continue;
                };

                let log_start = row.offset + records;
                let reported = self.reported_losses.entry(group.name.clone()).or_default();
                if reported.insert(row.partition.clone(), log_start) != Some(log_start) {
                    self.with_new_losses.insert(group.name.clone());
                }
            }
        }
    }

    fn find_uncommitted(&mut self, report: &Report) {
        let earlier = std::mem::take(&mut self.uncommitted_since);

        for group in report
            .groups
            .iter()
            .filter(|group| group.verdict() == Verdict::Unknown && !group.members.is_empty())
        {
            let causes = &group.findings.causes;
            if !causes.is_empty() && causes.values().all(|cause| *cause == Cause::NeverCommitted) {
                let since = earlier.get(&group.name).copied().unwrap_or_else(Instant::now);
                self.uncommitted_since.insert(group.name.clone(), since);
            }
        }
    }

    /// Every healthy consumer is UNKNOWN between its first record and its first commit.
    fn is_starting(&self, group: &Group) -> bool {
        /// Twice the default of `auto.commit.interval.ms`.
        const GRACE_PERIOD: Duration = Duration::from_secs(10);

        self.uncommitted_since
            .get(&group.name)
            .is_some_and(|since| since.elapsed() < GRACE_PERIOD)
    }

    fn update_groups(&mut self, report: &Report) {
        self.find_uncommitted(report);
        self.find_new_losses(report);

        if let Some(away) = self.away.take() {
            self.ended.push(self.alert(None, &away, Utc::now()));
            self.tell_slack(&format!("Cluster {} responds again", self.cluster));
        }
        let gone = self.groups.keys().filter(|name| report.group(name).is_none());
        for name in Vec::from_iter(gone.cloned()) {
            // An alert must end when its group is deleted.
            if let Some(told) = self.groups.remove(&name).filter(|told| told.verdict != Verdict::Ok) {
                self.announce(&name, &told, NOT_FOUND, None);
            }
        }
        for group in &report.groups {
            if self.is_starting(group) {
                continue;
            }

            let (name, now) = (&group.name, Told::now(group.verdict(), group.reason()));
            let told = self.groups.remove(name).unwrap_or(Told::now(Verdict::Ok, None));
            if told.verdict == now.verdict {
                if self.with_new_losses.contains(name) {
                    self.tell_slack(&sentence(&self.cluster, name, now.verdict.name(), Some(group)));
                    self.repeated_at = None;
                }

                self.groups.insert(
                    name.clone(),
                    Told {
                        since: told.since,
                        ..now
                    },
                );
            } else {
                self.announce(name, &told, now.verdict.name(), Some(group));
                self.groups.insert(name.clone(), now);
            }
        }
    }

    /// People get one message, and the alerts of groups stay as they are.
    fn update_away(&mut self, why: &str) {
        if self.away.is_some() {
            return;
        }
        self.away = Some(Told::now(Verdict::Unknown, Some(why.to_owned())));
        self.repeated_at = None;
        self.tell_slack(&format!("Cluster {} does not respond: {why}", self.cluster));
    }

    fn announce(&mut self, name: &str, previous: &Told, status: &str, group: Option<&Group>) {
        self.tell_slack(&sentence(&self.cluster, name, status, group));
        if previous.verdict != Verdict::Ok {
            self.ended.push(self.alert(Some(name), previous, Utc::now()));
        }
        self.repeated_at = None;
    }

    /// Without a report, the cluster is away.
    fn tell_webhook(&mut self, report: Option<&Report>) {
        let Some(webhook) = &self.receivers.webhook else { return };
        let cluster = &self.cluster;
        let post = |name: &str, previous: Verdict, status: &str, group: Option<&Group>| {
            webhook.post(json!({
                "cluster": cluster,
                "group": name,
                "status": status,
                "previous": previous.name(),
                "lag": group.and_then(Group::lag),
                "lag_ms": group.and_then(Group::lag_ms),
                "lost": group.and_then(Group::lost),
                "partition": group.and_then(Group::worst).map(|p| p.partition.to_string()),
                "partition_status": group.and_then(Group::worst).map(|p| p.verdict.name()),
                "reason": group.and_then(Group::reason),
                "text": as_slack_text(&sentence(cluster, name, status, group)),
                "time": time(Utc::now()),
            }));
        };
        self.posted.retain(|name, previous| match report {
            Some(report) if report.group(name).is_some() => true,
            Some(_) => {
                (*previous != Verdict::Ok).then(|| post(name, *previous, NOT_FOUND, None));
                false
            }
            None => {
                (*previous != Verdict::Unknown).then(|| post(name, *previous, Verdict::Unknown.name(), None));
                *previous = Verdict::Unknown;
                true
            }
        });
        for group in report.iter().flat_map(|report| &report.groups) {
            if self.is_starting(group) {
                continue;
            }

            let previous = self.posted.insert(group.name.clone(), group.verdict());
            let previous = previous.unwrap_or(Verdict::Ok);
            if previous != group.verdict() || self.with_new_losses.contains(&group.name) {
                post(&group.name, previous, group.verdict().name(), Some(group));
            }
        }
    }

    fn tell_slack(&self, text: &str) {
        if let Some(slack) = &self.receivers.slack {
            slack.post(json!({"text": as_slack_text(text), "mrkdwn": false}));
        }
    }

    /// One of Alertmanager's, about a group or else the cluster.
    fn alert(&self, group: Option<&str>, told: &Told, ends_at: DateTime<Utc>) -> Value {
        let (cluster, verdict) = (&self.cluster, told.verdict.name());
        let is_critical = group.is_none() || told.verdict == Verdict::Err;
        let mut labels = json!({
            "alertname": if group.is_some() { "KafkaGroupBehind" } else { "KafkaClusterAway" },
            "cluster": cluster,
            "severity": if is_critical { "critical" } else { "warning" },
        });
        let mut summary = format!("Cluster {cluster} does not respond");
        if let Some(group) = group {
            (labels["consumergroup"], labels["verdict"]) = (group.into(), verdict.into());
            summary = format!("Group {group} of cluster {cluster} is {verdict}");
        }
        json!({
            "labels": labels,
            "annotations": {"summary": summary, "description": told.reason.as_deref().unwrap_or_default()},
            "startsAt": time(told.since),
            "endsAt": time(ends_at),
        })
    }

    fn tell_alertmanager(&mut self) {
        let mut alerts = std::mem::take(&mut self.ended);
        let Some(alertmanager) = &self.receivers.alertmanager else {
            return;
        };
        if self.repeated_at.is_none_or(|at| at.elapsed() >= REPEAT_AFTER) {
            self.repeated_at = Some(Instant::now());
            let life = TimeDelta::from_std(REPEAT_AFTER.max(self.interval) * 4).unwrap_or(TimeDelta::days(4));
            let ends_at = Utc::now() + life;
            let firing = self.groups.iter().filter(|(_, told)| told.verdict != Verdict::Ok);
            alerts.extend(firing.map(|(name, told)| self.alert(Some(name), told, ends_at)));
            alerts.extend(self.away.iter().map(|away| self.alert(None, away, ends_at)));
        }
        alerts
            .chunks(MAX_AT_ONCE)
            .for_each(|some| alertmanager.post(some.into()));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_name_calls_nobody_in_slack() {
        assert_eq!(super::as_slack_text("<!channel> & a"), "&lt;!channel&gt; &amp; a");
    }
}
