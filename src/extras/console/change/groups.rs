//! Resets the offsets of a group, or deletes it.

use kt_ops::groups::reset::{Missed, ResetError, To, new_offsets};
use kt_ops::groups::{Committed, Kind, committed};
use kt_ops::plan::groups::{DeleteGroup, SetOffsets};
use maud::html;

use super::{Form, Proposal, Work};
use crate::command::Command;
use crate::page::Failure;
use crate::parts::{self, Tone, form};
use crate::team::rights::Right;
use crate::visit::Visit;

pub(super) fn reset_form(visit: &Visit) -> Result<Form, Failure> {
    let group = visit.params.required("group")?;
    let targets = [
        ("earliest", "The first record"),
        ("latest", "The end"),
        ("time", "A time"),
        ("offset", "An offset"),
        ("shift", "Its offsets plus a number"),
    ];
    let fields = html! {
        (form::hidden(visit, &["group"]))
        (form::select(visit, "to", "Reset to", &targets))
        (form::text(visit, "at", "Time, offset or number", "Such as 2h ago, 2026-11-21T09:00:00Z, 1500 or -100."))
        (form::text(visit, "topic", "Topic", "Empty for all in which the group has offsets."))
        (form::text(visit, "partition", "Partition", "Empty for all of the topic."))
    };
    Ok(Form {
        title: format!("Reset the offsets of {group}"),
        fields,
        back: visit.group_url(group),
    })
}

/// A change to all of a group's offsets needs the same permission as naming each of its topics.
fn need_all_topics(visit: &Visit, offsets: &Committed) -> Result<(), Failure> {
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

pub(super) async fn reset(visit: &Visit) -> Result<Proposal, Failure> {
    let (params, admin) = (&visit.params, visit.cluster.admin().await?);
    let group = params.required("group")?;
    let old = committed(&admin, Kind::Consumer, group).await?;
    let command = Command::new("consumer-groups reset-offsets").option("group", group);
    let (mut partitions, command) = match (params.get("topic"), params.number::<i32>("partition")?) {
        (None, Some(_)) => return Err(Failure::invalid("A partition needs its topic.")),
        (None, None) => {
            need_all_topics(visit, &old)?;
            (old.keys().cloned().collect(), command.flag("all-topics"))
        }
        (Some(topic), only) => {
            let mut chosen = kt_ops::topics::partitions(&admin, topic).await?;
            chosen.retain(|tp| only.is_none_or(|only| only == tp.partition));
            let named = only.map_or(topic.to_owned(), |n| format!("{topic}:{n}"));
            (chosen, command.option("topic", named))
        }
    };
    if partitions.is_empty() {
        return Err(Failure::invalid(
            "That names no partition. If the group has no offsets, name a topic.",
        ));
    }
    partitions.sort();
    let needed =
        |value: Option<i64>| value.ok_or_else(|| Failure::invalid("This choice needs a time, an offset or a number."));
    let at = params.get("at").unwrap_or_default();
    let (to, command) = match params.get("to").unwrap_or_default() {
        "earliest" => (To::Earliest, command.flag("to-earliest")),
        "latest" => (To::Latest, command.flag("to-latest")),
        "time" => (
            To::Time(needed(params.time_ms("at")?)?),
            command.option("to-datetime", at),
        ),
        "offset" => (
            To::Offset(needed(params.number("at")?)?),
            command.option("to-offset", at),
        ),
        "shift" => (
            To::Shifted(&old, needed(params.number("at")?)?),
            command.option("shift-by", at),
        ),
        other => return Err(Failure::invalid(format!("Offsets cannot be reset to '{other}'."))),
    };
    if !at.is_empty() && matches!(to, To::Earliest | To::Latest) {
        return Err(Failure::invalid(format!(
            "Choose what '{at}' is: a time, an offset or a number to add."
        )));
    }
    let new = new_offsets(&admin, &partitions, to).await.map_err(|e| match e {
        ResetError::Request(e) => e.into(),
        ResetError::NothingCommitted(tp) => Failure::invalid(format!("The group has no offset in {tp} to add to.")),
    })?;
    let missed = new.iter().filter_map(|new| {
        Some(match new.instead_of? {
            Missed::Offset(offset) => format!("{} has no offset {offset}, so it gets {}.", new.partition, new.offset),
            Missed::Time => format!("{} has no record that new, so it goes to its end.", new.partition),
        })
    });
    let details = html! { @for text in missed.take(10) { (parts::notice(Tone::Warn, text)) } };
    let mut offsets = Vec::from_iter(new.into_iter().map(|new| (new.partition, new.offset)));
    offsets.sort();
    Ok(Proposal {
        title: format!("Reset the offsets of {group}"),
        command: visit.here(command.flag("execute")),
        name: "consumer-groups reset-offsets",
        details,
        work: Work::of(SetOffsets {
            kind: Kind::Consumer,
            group: group.to_owned(),
            offsets,
        }),
        back: visit.group_url(group),
        onward: None,
    })
}

pub(super) async fn delete(visit: &Visit) -> Result<Proposal, Failure> {
    let group = visit.params.required("group")?;

    if !visit.rights.allow_everywhere(Right::Look) {
        let admin = visit.cluster.admin().await?;
        need_all_topics(visit, &committed(&admin, Kind::Consumer, group).await?)?;
    }

    Ok(Proposal {
        title: format!("Delete group {group}"),
        command: visit.here(Command::new("consumer-groups delete").option("group", group)),
        name: "consumer-groups delete",
        work: Work::of(DeleteGroup {
            kind: Kind::Consumer,
            group: group.to_owned(),
        }),
        back: visit.group_url(group),
        onward: Some(visit.url("groups", &[])),
        ..Proposal::default()
    })
}
