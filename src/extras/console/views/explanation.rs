//! Why a group is stuck, as `kt groups explain` reports it.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Instant;

use kt_common::command::Command;
use kt_formats::TopicPartition;
use kt_health::explain::{self, Cause, DEFAULT_OBSERVATION, Explanation};
use kt_health::findings::{Id, Ignored, StatusFinding};
use kt_health::lag::Group;
use maud::{Html, html};
use tokio::sync::{Mutex, Semaphore};

use super::record;
use crate::cluster::Opened;
use crate::page::Failure;
use crate::parts::{self, Tone, bytes};
use crate::team::Person;
use crate::team::rights::Right;
use crate::visit::{Params, Visit};

/// How many causes of one kind are shown after the first.
const MAX_SIMILAR: usize = 20;

/// Each observation holds its own copy of a cluster's metadata.
static OBSERVATIONS: Semaphore = Semaphore::const_new(2);

#[derive(Debug)]
pub struct Observation {
    explanation: Explanation,
    ended: Instant,
    /// The blocking records as each user may see them. Without this, every refresh would add a read to the audit log.
    previews: Mutex<Vec<(PreviewKey, Html)>>,
}

#[derive(Debug, PartialEq)]
struct PreviewKey {
    person: Option<Person>,
    partition: TopicPartition,
    offset: i64,
}

async fn observe(cluster: &Opened, group: &str) -> Result<Observation, Failure> {
    let _permit = OBSERVATIONS.acquire().await;
    let admin = cluster.admin().await?;
    let explanation = explain::explain_with(&admin, &cluster.given.connect, group, None, &Ignored::default()).await?;

    Ok(Observation {
        explanation: explanation.ok_or_else(|| Failure::missing("the group no longer exists."))?,
        ended: Instant::now(),
        previews: Mutex::default(),
    })
}

impl Observation {
    /// Whether the group has since got past a record that the observation blames.
    fn is_outdated(&self, group: &Group) -> bool {
        let mut blamed = self.explanation.causes.iter().filter_map(Cause::record);

        blamed.any(|(partition, offset)| {
            let row = group.partitions.iter().find(|row| row.partition == *partition);
            row.is_some_and(|row| row.offset > offset)
        })
    }
}

/// Only a reset changes the offsets of a group without consumers. They are a part of its key, so that an observation
/// which began before the reset is not shown after it.
fn cache_key(group: &Group) -> String {
    let mut offsets = DefaultHasher::new();

    if group.members.is_empty() && !group.findings.has_standalone_consumer {
        for row in &group.partitions {
            row.offset.hash(&mut offsets);
        }
    }
    format!("{:x} {}", offsets.finish(), group.name)
}

pub async fn section(visit: &Visit, group: &Group) -> Html {
    let has_caught_up =
        group.lag() == Some(0) && group.lost() == Some(0) && matches!(group.state, Some("Stable" | "Empty"));

    let body = if has_caught_up {
        parts::note("The group has caught up.")
    } else {
        let name = group.name.clone();
        let load = async move |cluster: &Opened, _: &str| observe(cluster, &name).await;

        match visit
            .cluster
            .observations
            .peek(visit, &cache_key(group), load)
            .as_deref()
        {
            Some(Ok(observation)) if !observation.is_outdated(group) => findings(visit, &group.name, observation).await,
            Some(Err(failure)) => html! { (by_commits(group)) (parts::note(format!("Unavailable: {}", failure.text))) },
            Some(Ok(_)) | None => html! {
                (by_commits(group))
                p.note.waiting { "Watching the group for " (DEFAULT_OBSERVATION.as_secs()) " seconds" }
            },
        }
    };
    parts::section("Diagnosis", body)
}

/// The verdict of `kt lag`, which stands in until there is an observation.
fn by_commits(group: &Group) -> Html {
    let reason = group.reason().unwrap_or_default();
    let label = format!("{}: ", group.verdict().name());

    html! { p { (parts::verdict(group.verdict())) " " (reason.strip_prefix(&label).unwrap_or(&reason)) } }
}

async fn findings(visit: &Visit, group: &str, observation: &Observation) -> Html {
    let Explanation {
        summary,
        causes,
        unknown,
        ..
    } = &observation.explanation;
    if causes.is_empty() && unknown.is_empty() {
        return parts::note(format!("The group is not stuck: {summary}."));
    }

    let has_problem = causes.iter().any(Cause::is_problem);
    let age_s = observation.ended.elapsed().as_secs();

    html! {
        div.health.diagnosis.sick[has_problem].advising[!has_problem] {
            @for (cause, similar) in causes.chunk_by(|a, b| a.id() == b.id()).filter_map(<[Cause]>::split_first) {
                div {
                    (cause_and_remedy(visit, group, cause.clone()))
                    @if let Some((partition, offset)) = cause.record() {
                        (preview(visit, observation, partition, offset).await)
                    }
                    @if !similar.is_empty() {
                        details.fold {
                            summary { "The same in " (kt_common::words::count(similar.len(), "more partition")) }
                            @for cause in similar.iter().take(MAX_SIMILAR) { (cause_and_remedy(visit, group, cause.clone())) }
                        }
                    }
                }
            }
            // These texts can name other groups and topics.
            @if visit.rights.allow_everywhere(Right::Look) {
                @for why in unknown { p { "Not checked: " (why) "." } }
            } @else if !unknown.is_empty() {
                p { "Some causes could not be checked." }
            }
            p.hint {
                "Checked " (age_s) "s ago. On the command line: " code { (visit.here(Command::new("groups explain").word(group))) }
            }
        }
    }
}

/// Removes a transactional id that the user may not see, and returns the advice for that case. Such an id often contains
/// the name of its application's group.
fn hide_transactional_id(id: &mut Option<String>, is_visible: impl Fn(&str) -> bool) -> Option<&'static str> {
    id.take_if(|id| !is_visible(id))?;

    Some(
        "Its transactional id is hidden, because none of your roles covers it. Let the producer finish, or wait for \
         its transaction.timeout.ms. This checks whether the transaction is hanging:",
    )
}

fn cause_and_remedy(visit: &Visit, group: &str, mut cause: Cause) -> Html {
    if cause.id() == Id::NotAuthorized && !visit.may_open("acls") {
        return html! {
            p.title { "The ACLs keep the consumers from reading." }
            p.dim { "None of your roles may see ACLs. Ask an administrator of the cluster." }
        };
    }

    if let Cause::PendingTransaction {
        partition,
        transactional_id,
        ..
    } = &cause
        && !visit.rights.allow(Right::Look, transactional_id)
    {
        cause = Cause::PendingOffsets {
            partition: partition.clone(),
        };
    }

    let advice = match &mut cause {
        Cause::OpenTransaction { transactional_id, .. } | Cause::YoungTransaction { transactional_id, .. } => {
            hide_transactional_id(transactional_id, |id| visit.rights.allow(Right::Look, id))
        }
        _ => None,
    };

    let finding = StatusFinding::of_cause(&cause, group);
    html! {
        p.title { (finding.what) }
        p.dim { (finding.effect) " " (advice.unwrap_or(&finding.advice)) }
        @if let Some(command) = &finding.command {
            div.command {
                code { (visit.here(Command::of(command.clone()))) }
                button.quiet type="button" data-copy { "Copy" }
            }
        }
    }
}

async fn preview(visit: &Visit, observation: &Observation, partition: &TopicPartition, offset: i64) -> Html {
    if !visit.rights.allow(Right::Read, &partition.topic) {
        return html! { p.hint { "None of your roles may read this record." } };
    }

    let key = PreviewKey {
        person: visit.caller.person.clone(),
        partition: partition.clone(),
        offset,
    };
    let mut previews = observation.previews.lock().await;
    if let Some((_, preview)) = previews.iter().find(|(known, _)| *known == key) {
        return preview.clone();
    }

    let params = Params::default()
        .with("topic", &partition.topic)
        .with("partition", partition.partition)
        .with("offset", offset);
    let preview = read(&visit.asking(params))
        .await
        .unwrap_or_else(|failure| parts::notice(Tone::Warn, failure.text));

    previews.push((key, preview.clone()));
    preview
}

/// Reads the record as its own page does: with the same authorization, audit event and masks.
async fn read(visit: &Visit) -> Result<Html, Failure> {
    visit.enter("record").await?;

    let (preview, warnings) = record::read(visit, |raw, masked| {
        html! {
            p {
                (record::marks(raw))
                a href=(record::address(visit, "record", raw)) { "The record at offset " (masked.offset) }
                " has the key " code { (bytes::brief(masked.key)) }
            }
            @if let Some(value) = masked.value { (bytes::whole("Value", value)) }
        }
    })
    .await?;

    Ok(html! { (preview) @for warning in &warnings { (parts::notice(Tone::Warn, warning)) } })
}

#[test]
fn only_a_hidden_transactional_id_is_blamed_on_roles() {
    let mut id = Some("payroll".to_owned());

    assert_eq!(hide_transactional_id(&mut id, |_| true), None);
    assert!(hide_transactional_id(&mut id, |_| false).is_some_and(|advice| advice.contains("your roles")));
    assert_eq!(id, None);
    assert_eq!(hide_transactional_id(&mut id, |_| false), None);
}
