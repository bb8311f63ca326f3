//! Creates, changes, pauses, restarts and deletes connectors.

use kt_ops::connect::secrets::HIDDEN;
use kt_ops::connect::{Definition, Restart, Step, Target, Workers};

use super::{Proposal, Work, connector_form, connector_json, pairs};
use crate::command::Command;
use crate::page::Failure;
use crate::views::connectors::{command, workers};
use crate::visit::Visit;

pub(super) fn url(visit: &Visit, name: &str) -> String {
    visit.url("connector", &[("connector", &name)])
}

fn proposal(
    visit: &Visit,
    (title, name): (&str, &'static str),
    words: Command,
    workers: Workers,
    step: Step,
) -> Proposal {
    let (own, list) = (url(visit, &step.name), visit.url("connectors", &[]));
    Proposal {
        title: format!("{title} connector {}", step.name),
        command: command(visit, &workers, words),
        name,
        back: if title == "Create" { list.clone() } else { own.clone() },
        onward: Some(if step.is_deletion() { list } else { own }),
        work: Work {
            connectors: Some((workers, vec![step])),
            ..Work::default()
        },
        ..Proposal::default()
    }
}

/// Returns the connector's name and the settings from the form. The text box overrides the fields.
fn entered(visit: &Visit, exists: bool) -> Result<(String, Definition), Failure> {
    let text = visit.params.exact("settings").unwrap_or_default();
    let (pasted_name, mut definition) = if connector_json::is_json(text) {
        connector_json::parse(text)?
    } else {
        let settings = pairs(visit, "settings")?
            .into_iter()
            .filter(|(_, value)| exists || !value.is_empty());
        (
            None,
            Definition {
                config: settings.collect(),
                ..Definition::default()
            },
        )
    };

    for (key, value) in connector_form::edited(visit) {
        definition.config.entry(key).or_insert(value);
    }
    definition.config.remove("name");

    if let Some((key, _)) = definition.config.iter().find(|(_, value)| value.contains(HIDDEN)) {
        return Err(Failure::invalid(format!(
            "{key} has {HIDDEN} in place of a secret. Enter the whole value."
        )));
    }

    match (visit.params.get("connector"), pasted_name.as_deref()) {
        (Some(name), Some(other)) if exists && name != other => Err(Failure::invalid(format!(
            "The JSON is for connector '{other}', not '{name}'."
        ))),
        (Some(name), _) | (None, Some(name)) => Ok((name.to_owned(), definition)),
        (None, None) => Err(Failure::invalid("A connector needs a name.")),
    }
}

pub(super) fn define(visit: &Visit, exists: bool) -> Result<Proposal, Failure> {
    let (name, entered) = entered(visit, exists)?;
    let name = name.as_str();

    let workers = workers(visit)?;
    let before = if exists {
        Some(workers.existing(name)?)
    } else {
        workers.definition(name)?
    };
    if before.is_some() && !exists {
        return Err(Failure::invalid(format!("There is a connector '{name}' already.")));
    }

    let mut after = before.clone().unwrap_or_else(|| entered.clone());
    for (key, value) in entered.config {
        match exists && value.is_empty() {
            true => after.config.remove(&key),
            false => after.config.insert(key, value),
        };
    }
    let shown = workers.secrets([&after.config])?.shown_config(&after.config);
    let words = Command::new(if exists {
        "connect create --replace"
    } else {
        "connect create"
    })
    .option("name", name)
    .options(
        "state",
        (!exists && after.target != Target::Running).then(|| after.target.name()),
    );
    let words = words.options("config", shown.iter().map(|(key, value)| format!("{key}={value}")));
    let step = Step::define(&workers, name, before, Some(after))?;
    Ok(proposal(
        visit,
        (if exists { "Change" } else { "Create" }, "connect create"),
        words,
        workers,
        step,
    ))
}

pub(super) fn act(visit: &Visit) -> Result<Proposal, Failure> {
    let (workers, name) = (workers(visit)?, visit.params.required("connector")?);
    let (names, step) = match visit.params.required("verb")? {
        "pause" => (("Pause", "connect pause"), Step::aim(&workers, name, Target::Paused)?),
        "resume" => (
            ("Resume", "connect resume"),
            Step::aim(&workers, name, Target::Running)?,
        ),
        "stop" => (("Stop", "connect stop"), Step::aim(&workers, name, Target::Stopped)?),
        "restart" => (
            ("Restart", "connect restart"),
            Step::restart(&workers, name, Restart::All)?,
        ),
        "delete" => (("Delete", "connect delete"), Step::delete(&workers, name)?),
        other => return Err(Failure::invalid(format!("A connector cannot be told to {other}."))),
    };
    Ok(proposal(visit, names, Command::new(names.1).word(name), workers, step))
}
