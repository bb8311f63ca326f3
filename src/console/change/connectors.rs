//! Creates, changes, pauses, restarts and deletes connectors.

use kt_ops::connect::secrets::is_secret_key;
use kt_ops::connect::{Restart, Step, Target, Workers};
use maud::html;

use super::{Form, Proposal, Work, pairs};
use crate::command::Command;
use crate::page::Failure;
use crate::parts::form;
use crate::views::connectors::{command, workers};
use crate::visit::Visit;

fn url(visit: &Visit, name: &str) -> String {
    visit.url("connector", &[("connector", &name)])
}

/// A form that comes back with an error has lost its secrets.
pub(super) fn form(visit: &Visit, exists: bool) -> Result<Form, Failure> {
    let lines = Vec::from_iter(
        visit
            .params
            .exact("settings")
            .unwrap_or_default()
            .lines()
            .filter(|line| !line.trim().is_empty()),
    );
    let good = Vec::from_iter(
        lines
            .iter()
            .filter_map(|line| line.split_once('='))
            .map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned())),
    );
    let entered = good.iter().cloned().collect();
    // Without the workers, secrets are known by their names and shapes.
    let mut secrets = workers(visit)?.secrets([&entered]).unwrap_or_default();
    secrets.add(&entered, []);
    let shown = secrets.shown_config(&entered);
    let open = good
        .iter()
        .filter(|(key, value)| shown.get(key) == Some(value) && !is_secret_key(key));
    let text = String::from_iter(open.map(|(key, value)| format!("{key}={value}\n")));
    let secrets = if text.lines().count() < lines.len() {
        " Enter the secrets again, and any line without =."
    } else {
        ""
    };
    if exists {
        let name = visit.params.required("connector")?;
        let hint =
            format!("One NAME=VALUE in each line. An empty value removes a setting, and the others stay.{secrets}");
        let fields =
            html! { (form::hidden(visit, &["connector"])) (form::area("settings", "Settings", &hint, Some(&text))) };
        return Ok(Form {
            title: format!("Change connector {name}"),
            fields,
            back: url(visit, name),
        });
    }
    let hint = format!("One NAME=VALUE in each line, such as connector.class=FileStreamSink.{secrets}");
    let fields =
        html! { (form::text(visit, "connector", "Name", "")) (form::area("settings", "Settings", &hint, Some(&text))) };
    Ok(Form {
        title: "Create a connector".to_owned(),
        fields,
        back: visit.url("connectors", &[]),
    })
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

pub(super) fn define(visit: &Visit, exists: bool) -> Result<Proposal, Failure> {
    let name = visit
        .params
        .get("connector")
        .ok_or_else(|| Failure::invalid("A connector needs a name."))?;
    let workers = workers(visit)?;
    let before = if exists {
        Some(workers.existing(name)?)
    } else {
        workers.definition(name)?
    };
    if before.is_some() && !exists {
        return Err(Failure::invalid(format!("There is a connector '{name}' already.")));
    }
    let mut after = before.clone().unwrap_or_default();
    for (key, value) in pairs(visit, "settings")?.into_iter().filter(|(key, _)| key != "name") {
        match value.is_empty() {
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
    .option("name", name);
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
