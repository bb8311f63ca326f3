//! Resets or deletes the offsets of a group, or deletes the group.

use std::collections::BTreeSet;

use kt_changes::groups::kinds::common_kind;
use kt_changes::groups::reset::{ResetOffsets, Scenario};
use kt_changes::groups::{Committed, DeleteGroups, DeleteOffsets, Groups, Kind, Topics, committed};
use kt_client::topic_name;
use maud::{Html, html};

use super::{Form, Proposal, operation};
use crate::page::Failure;
use crate::parts::{self, Tone, form};
use crate::team::rights::Right;
use crate::visit::Visit;

/// A group may have an offset in each partition of a cluster.
const MAX_ROWS: usize = 200;

pub(super) async fn reset_form(visit: &Visit) -> Result<Form, Failure> {
    let group = visit.params.required("group")?;
    let targets = [
        ("earliest", "The first record"),
        ("latest", "The end"),
        ("time", "A time"),
        ("offset", "An offset"),
        ("shift", "Its offsets plus a number"),
        ("group", "The offsets of another group"),
    ];

    let fields = html! {
        (form::hidden(visit, &["group"]))
        (form::select(visit, "to", "Reset to", &targets))
        (form::text(visit, "at", "Time, offset or number", "Such as 2h ago, 2026-11-21T09:00:00Z, 1500 or -100."))
        (form::text(visit, "source", "Other group", "The group whose offsets are copied. It may be running."))
        (form::text(visit, "topic", "Topic", "Empty for all in which the group has offsets."))
        (form::text(visit, "partition", "Partition", "Empty for all of the topic."))
        (current_offsets(visible_offsets(visit, group).await))
    };
    Ok(Form {
        title: format!("Reset the offsets of {group}"),
        fields,
        back: visit.group_url(group),
    })
}

pub(super) async fn delete_offsets_form(visit: &Visit) -> Result<Form, Failure> {
    let group = visit.params.required("group")?;
    let offsets = visible_offsets(visit, group).await;

    let partitions = offsets.iter().flat_map(Committed::keys);
    let topics: BTreeSet<&str> = partitions.map(|partition| &*partition.topic).collect();
    let choices: Vec<_> = topics.into_iter().map(|topic| (topic, topic)).collect();
    let topic = form::select(visit, "topic", "Topic", &choices);

    Ok(Form {
        title: format!("Delete offsets of {group}"),
        fields: html! { (form::hidden(visit, &["group"])) (topic) (current_offsets(offsets)) },
        back: visit.group_url(group),
    })
}

async fn offsets(visit: &Visit, group: &str) -> Result<Committed, Failure> {
    let admin = visit.cluster.admin().await?;

    Ok(committed(&admin, kind_of(visit, group).await?, group).await?)
}

async fn visible_offsets(visit: &Visit, group: &str) -> Result<Committed, Failure> {
    let mut offsets = offsets(visit, group).await?;

    offsets.retain(|partition, _| visit.rights.allow(Right::Look, &partition.topic));
    Ok(offsets)
}

/// A form also works without them.
fn current_offsets(offsets: Result<Committed, Failure>) -> Html {
    let mut offsets: Vec<_> = match offsets {
        Ok(offsets) if offsets.is_empty() => return html! { p.hint { "The group has no visible offsets." } },
        Ok(offsets) => offsets.into_iter().collect(),
        Err(failure) => {
            return parts::notice(
                Tone::Warn,
                format!("The current offsets are unavailable. {}", failure.text),
            );
        }
    };
    offsets.sort();

    let rows = html! {
        @for (partition, offset) in offsets.iter().take(MAX_ROWS) {
            tr {
                th.wrap scope="row" { (partition.topic) }
                td.number { (partition.partition) }
                td.number { (parts::digits(*offset)) }
            }
        }
    };
    html! {
        (parts::table("Current offsets", &["Topic", "#Partition", "#Current offset"], rows))
        @if offsets.len() > MAX_ROWS { p.hint { "And " (parts::amount(offsets.len() - MAX_ROWS)) " more." } }
    }
}

async fn kind_of(visit: &Visit, group: &str) -> Result<Kind, Failure> {
    let admin = visit.cluster.admin().await?;
    let kind = common_kind(&admin, &Groups::one(group)).await;

    kind.map_err(|e| operation::failure(visit, e))
}

/// A change by all of a group's offsets needs the same permission as naming each of its topics.
async fn need_all_topics(visit: &Visit, group: &str) -> Result<(), Failure> {
    if visit.rights.allow_everywhere(Right::Look) {
        return Ok(());
    }

    let offsets = offsets(visit, group).await?;
    if offsets
        .keys()
        .all(|partition| visit.rights.allow(Right::Look, &partition.topic))
    {
        return Ok(());
    }
    Err(Failure::forbidden(
        "This group also has offsets in topics that none of your roles covers. You can reset it one topic at a time.",
    ))
}

fn topics(visit: &Visit) -> Result<Option<Topics>, Failure> {
    let argument = match (visit.params.get("topic"), visit.params.number::<i32>("partition")?) {
        (None, None) => return Ok(None),
        (None, Some(_)) => return Err(Failure::invalid("A partition needs its topic.")),
        // The roles were checked for this very text, so it must not be read as a topic and its partitions.
        (Some(topic), _) if !topic_name::is_legal(topic) => {
            return Err(Failure::invalid(format!("'{topic:.300}' is not the name of a topic.")));
        }
        (Some(topic), None) => topic.to_owned(),
        (Some(topic), Some(partition)) => format!("{topic}:{partition}"),
    };

    Ok(Some(Topics::Named(vec![argument])))
}

fn scenario(visit: &Visit) -> Result<Scenario, Failure> {
    let params = &visit.params;
    let lacks_value = || Failure::invalid("This choice needs a time, an offset or a number.");

    let choice = params.get("to").unwrap_or_default();
    if choice != "group" && params.get("source").is_some() {
        return Err(Failure::invalid(
            "To copy the other group, choose its offsets under Reset to.",
        ));
    }

    match (choice, params.get("at")) {
        ("earliest" | "latest" | "group", Some(at)) => Err(Failure::invalid(format!(
            "Choose what '{at}' is: a time, an offset or a number to add."
        ))),
        ("earliest", None) => Ok(Scenario::Earliest),
        ("latest", None) => Ok(Scenario::Latest),
        ("time", at) => Ok(Scenario::DateTime(at.ok_or_else(lacks_value)?.to_owned())),
        ("offset", _) => Ok(Scenario::Offset(params.number("at")?.ok_or_else(lacks_value)?)),
        ("shift", _) => Ok(Scenario::ShiftBy(params.number("at")?.ok_or_else(lacks_value)?)),
        ("group", None) => {
            let source = params
                .get("source")
                .ok_or_else(|| Failure::invalid("Name the group whose offsets are copied."))?;
            visit.need(Right::Look, source)?;
            Ok(Scenario::Group(source.to_owned()))
        }
        (other, _) => Err(Failure::invalid(format!("Offsets cannot be reset to '{other}'."))),
    }
}

pub(super) async fn reset(visit: &Visit) -> Result<Proposal, Failure> {
    let group = visit.params.required("group")?;
    let named = topics(visit)?;
    let scenario = scenario(visit)?;

    let topics = match (named, &scenario) {
        (Some(named), _) => named,
        (None, Scenario::Group(source)) => {
            need_all_topics(visit, source).await?;
            Topics::Unspecified
        }
        (None, _) => {
            need_all_topics(visit, group).await?;
            Topics::All
        }
    };

    let executes = true;
    let request = ResetOffsets {
        kind: kind_of(visit, group).await?,
        ..ResetOffsets::new(Groups::one(group), topics, scenario, executes)
    };
    Ok(Proposal {
        title: format!("Reset the offsets of {group}"),
        name: "consumer-groups reset-offsets",
        back: visit.group_url(group),
        ..Proposal::of(visit, &request).await?
    })
}

pub(super) async fn delete_offsets(visit: &Visit) -> Result<Proposal, Failure> {
    let group = visit.params.required("group")?;
    let request = DeleteOffsets {
        topics: topics(visit)?.ok_or_else(|| Failure::invalid("Choose the topic whose offsets are deleted."))?,
        kind: kind_of(visit, group).await?,
        group: group.to_owned(),
        wait_inactive: None,
        checks_first: true,
    };

    Ok(Proposal {
        title: format!("Delete offsets of {group}"),
        name: "consumer-groups delete-offsets",
        back: visit.group_url(group),
        // A group without members ends with its last offset.
        onward: Some(visit.url("groups", &[])),
        ..Proposal::of(visit, &request).await?
    })
}

pub(super) async fn delete(visit: &Visit) -> Result<Proposal, Failure> {
    let group = visit.params.required("group")?;
    need_all_topics(visit, group).await?;

    let request = DeleteGroups {
        kind: kind_of(visit, group).await?,
        groups: Groups::one(group),
        deletes_internal_topics: false,
        wait_inactive: None,
        checks_first: true,
        is_dry_run: false,
    };
    Ok(Proposal {
        title: format!("Delete group {group}"),
        name: "consumer-groups delete",
        back: visit.group_url(group),
        onward: Some(visit.url("groups", &[])),
        ..Proposal::of(visit, &request).await?
    })
}
