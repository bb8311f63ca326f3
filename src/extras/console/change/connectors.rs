//! Creates, changes, pauses, restarts and deletes connectors.

use std::collections::BTreeMap;

use kt_apply::connect::{Definition, Restart, Step, TargetState, Workers};
use kt_common::command::Command;
use kt_common::words::HIDDEN;

use super::{Proposal, Work, connector_form, connector_json, properties};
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

pub(super) enum Setting {
    Value(String),
    /// An empty field or property. It removes the setting, unless that is empty already.
    Blank,
    Removed,
}

impl From<String> for Setting {
    fn from(text: String) -> Self {
        if text.is_empty() {
            Self::Blank
        } else {
            Self::Value(text)
        }
    }
}

pub(super) struct Entered {
    /// The name in the pasted text.
    pub name: Option<String>,
    /// The initial state of a new connector.
    pub target: TargetState,
    pub settings: BTreeMap<String, Setting>,
}

impl Entered {
    fn of_properties(visit: &Visit) -> Result<Self, Failure> {
        let mut config: BTreeMap<_, _> = properties(visit, "settings")?.into_iter().collect();

        Ok(Self {
            name: config.remove("name").filter(|name| !name.is_empty()),
            target: TargetState::default(),
            settings: config.into_iter().map(|(key, text)| (key, text.into())).collect(),
        })
    }

    fn applied_to(self, current: Option<Definition>) -> Definition {
        let mut definition = current.unwrap_or_else(|| Definition {
            target: self.target,
            ..Definition::default()
        });

        for (key, setting) in self.settings {
            match setting {
                Setting::Value(value) => definition.config.insert(key, value),
                Setting::Blank if definition.config.get(&key).is_some_and(String::is_empty) => continue,
                Setting::Blank | Setting::Removed => definition.config.remove(&key),
            };
        }
        definition
    }
}

/// Returns the connector's name and the settings from the form. The text box overrides the fields.
fn entered(visit: &Visit, exists: bool) -> Result<(String, Entered), Failure> {
    let text = visit.params.exact("settings").unwrap_or_default();
    let mut entered = if connector_json::is_json(text) {
        connector_json::parse(text)?
    } else {
        Entered::of_properties(visit)?
    };

    for (key, value) in connector_form::edited(visit) {
        entered.settings.entry(key).or_insert(value.into());
    }
    entered.settings.remove("name");

    let is_redacted = |setting: &Setting| matches!(setting, Setting::Value(value) if value.contains(HIDDEN));
    if let Some((key, _)) = entered.settings.iter().find(|(_, setting)| is_redacted(setting)) {
        return Err(Failure::invalid(format!(
            "{key} has {HIDDEN} in place of a secret. Enter the whole value."
        )));
    }

    match (visit.params.get("connector"), entered.name.as_deref()) {
        (Some(name), Some(other)) if exists && name != other => Err(Failure::invalid(format!(
            "The settings are for connector '{other}', not '{name}'."
        ))),
        (Some(name), _) | (None, Some(name)) => Ok((name.to_owned(), entered)),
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

    let after = entered.applied_to(before.clone());
    let shown = workers.secrets([&after.config])?.shown_config(&after.config);
    let words = Command::new(if exists {
        "connect create --replace"
    } else {
        "connect create"
    })
    .option("name", name)
    .options(
        "state",
        (!exists && after.target != TargetState::Running).then(|| after.target.name()),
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
        "pause" => (
            ("Pause", "connect pause"),
            Step::aim(&workers, name, TargetState::Paused)?,
        ),
        "resume" => (
            ("Resume", "connect resume"),
            Step::aim(&workers, name, TargetState::Running)?,
        ),
        "stop" => (
            ("Stop", "connect stop"),
            Step::aim(&workers, name, TargetState::Stopped)?,
        ),
        "restart" => (
            ("Restart", "connect restart"),
            Step::restart(&workers, name, Restart::All)?,
        ),
        "delete" => (("Delete", "connect delete"), Step::delete(&workers, name)?),
        other => return Err(Failure::invalid(format!("'{other}' is not an action for a connector."))),
    };
    Ok(proposal(visit, names, Command::new(names.1).word(name), workers, step))
}
