//! The connectors of a Connect cluster. Their secrets are hidden before anything is rendered.

use kt_apply::connect::status::{Connector, State};
use kt_apply::connect::{self, Workers};
use kt_common::command::Command;
use maud::{Html, html};

use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, Tone, form, known, section};
use crate::team::quotes::redact_connector;
use crate::team::rights::Right;
use crate::visit::Visit;

pub fn command(visit: &Visit, workers: &Workers, command: Command) -> Command {
    command.at_service(&visit.cluster.given.origin, "connect-url", &workers.urls())
}

pub fn workers(visit: &Visit) -> Result<Workers, Failure> {
    visit
        .cluster
        .workers()?
        .ok_or_else(|| Failure::missing("This cluster has no Connect workers."))
}

pub fn state(state: &State) -> Html {
    let tone = match state {
        State::Running => Tone::Good,
        State::Failed => Tone::Bad,
        State::Paused | State::Stopped => Tone::Plain,
        _ => Tone::Warn,
    };
    parts::badge(tone, state.to_string())
}

pub fn list(visit: &Visit) -> Result<Page, Failure> {
    let Some(workers) = visit.cluster.workers()? else {
        let advice = html! { "Name them with the property " code { "connect.url" } ", or start " code { "kt broker --connect" } "." };
        return Ok(Page::new(
            "Connectors",
            parts::empty("This cluster has no Connect workers", advice),
        ));
    };
    let (mut all, matches) = (workers.connectors()?, list::matcher(visit));
    all.retain(|one| visit.rights.allow(Right::Look, &one.name));
    for connector in &mut all {
        redact_connector(&visit.rights, &workers, connector);
    }

    let columns: [Column<&Connector>; 5] = [
        ("Name", Some(|a, b| a.name.cmp(&b.name))),
        ("State", Some(|a, b| b.problem().is_some().cmp(&a.problem().is_some()))),
        ("Type", Some(|a, b| a.kind.cmp(&b.kind))),
        ("#Running tasks", None),
        ("Cause", None),
    ];
    let cells = |one: &&Connector| {
        let status = &one.status;
        html! {
            th.wrap scope="row" { a href=(visit.url("connector", &[("connector", &one.name)])) { (one.name) } }
            td { (state(one.overall_state())) }
            td { (known(one.kind.as_ref())) }
            td.number { (status.tasks.iter().filter(|task| task.state == State::Running).count()) " of " (one.task_count) }
            td.wrap.long { (one.problem().unwrap_or_default()) }
        }
    };
    let nothing = parts::empty(
        "No connectors yet",
        format!("The workers at {} have nothing to do.", workers.urls()),
    );
    let shown = all.iter().filter(|one| matches(&one.name)).collect();
    let body = html! {
        (list::filter(visit, "Filter connectors", html! {}))
        (list::table(visit, ("Connectors", nothing), &columns, shown, cells))
    };
    Ok(Page::new("Connectors", body)
        .actions(form::link(
            visit,
            visit.url("connectors/create", &[]),
            "primary",
            "Create a connector",
        ))
        .command(command(visit, &workers, Command::new("connect list")))
        .json(visit, || all.iter().map(connect::rows::connector).collect())
        .live())
}

pub fn one(visit: &Visit) -> Result<Page, Failure> {
    let (workers, name) = (workers(visit)?, visit.params.required("connector")?);
    let (mut one, config, topics) = (
        workers.connector(name)?,
        workers.existing(name)?.config,
        workers.topics(name),
    );
    redact_connector(&visit.rights, &workers, &mut one);

    let config = workers.secrets([&config])?.shown_config(&config);
    let tasks = html! {
        @for instance in one.status.instances() {
            tr {
                th scope="row" { (instance.name()) }
                td { (state(&instance.state)) }
                td { code { (known(instance.worker.as_ref())) } }
                td.wrap.long {
                    @if let Some((cause, trace)) = instance.cause().zip(instance.trace.as_ref()) {
                        details { summary { (cause) } pre.trace { (trace) } }
                    }
                }
            }
        }
    };
    let settings = html! { @for (key, value) in &config { tr { th.wrap scope="row" { code { (key) } } td.wrap { code { (value) } } } } };
    let body = html! {
        p.lead {
            "A " (one.kind.as_deref().unwrap_or_default()) " connector"
            @for (n, topic) in topics.iter().flatten().enumerate() {
                @if n == 0 { " that has used " } @else { ", " }
                a href=(visit.topic_url(topic)) { (topic) }
            }
        }
        @if let Some(problem) = one.problem() { (parts::note(problem)) }
        (section("Tasks", parts::table("Tasks", &["Part", "State", "Worker", "Cause"], tasks)))
        (section("Config", parts::table("Config", &["Name", "Value"], settings)))
    };
    let button = |verb: &str, class, text: &str| {
        form::button(
            visit,
            "connector/act",
            &[("connector", &name), ("verb", &verb)],
            class,
            html! { (text) },
        )
    };
    let own = &one.status.connector.state;
    let actions = html! {
        @if matches!(own, State::Paused | State::Stopped) { (button("resume", "", "Resume")) } @else { (button("pause", "", "Pause")) }
        @if *own != State::Stopped { (button("stop", "", "Stop")) (button("restart", "", "Restart")) }
        (form::link(visit, visit.url("connector/change", &[("connector", &name)]), "", "Change"))
        (button("delete", "danger", "Delete"))
    };
    Ok(Page::new(name, body)
        .below("Connectors", visit.url("connectors", &[]))
        .actions(actions)
        .command(command(visit, &workers, Command::new("connect describe").word(name)))
        .json(visit, || {
            vec![connect::rows::described_connector(&one, topics.as_deref(), &config)].into()
        })
        .live())
}
