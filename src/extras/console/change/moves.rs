//! Reassignments. They run in the console after the page has answered, one for each cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::response::{IntoResponse, Redirect, Response};
use kt_changes::reassign::course::Course;
use kt_changes::reassign::mover::{self, Event, Pace, Progress};
use kt_changes::reassign::objective::{self, Objective, Outline};
use kt_changes::reassign::planner::{Goal, Move};
use kt_changes::reassign::{control, harms};
use kt_client::admin::Admin;
use kt_common::command::Command;
use kt_common::harm::Refused;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::Proposal;
use super::operation::failure;
use super::refusal::without_options;
use super::work::{Ending, Work};
use crate::page::Failure;
use crate::views::reassignments::before_and_after;
use crate::visit::Visit;

pub const GOALS: &[(&str, &str)] = &[
    ("size", "Balance the sizes"),
    ("count", "Balance the replicas"),
    ("leaders", "Balance the leaders"),
    ("drain", "Drain brokers"),
    ("add", "Give new brokers their share"),
    ("factor", "Change the replication factor"),
];

#[derive(Debug)]
pub struct Planned {
    pub outline: Outline,
    pub command: Command,
    terms: Terms,
}

/// How the moves are made, and what must hold after them.
#[derive(Clone, Debug, Default)]
pub struct Terms {
    pace: Pace,
    /// `None` for moves that are an end in themselves, as in an undo.
    objective: Option<Objective>,
    /// `None` means all topics.
    topic: Option<String>,
}

fn goal(visit: &Visit) -> Result<(Goal, Command), Failure> {
    let (params, command) = (&visit.params, Command::new("reassign-partitions plan"));
    let brokers = |option: &str| {
        let ids: Option<BTreeSet<i32>> = params
            .get("brokers")
            .unwrap_or_default()
            .split(',')
            .map(|id| id.trim().parse().ok())
            .collect();
        let ids = ids.ok_or_else(|| Failure::invalid("This goal needs the ids of brokers, such as 3,4."))?;
        let list = Vec::from_iter(ids.iter().map(i32::to_string)).join(",");
        Ok::<_, Failure>((ids, command.clone().option(option, list)))
    };
    let balance = |goal, what| Ok((goal, command.clone().option("balance", what)));
    match params.get("goal").unwrap_or_default() {
        "size" => balance(Goal::BalanceSize, "size"),
        "count" => balance(Goal::BalanceCount, "count"),
        "leaders" => balance(Goal::BalanceLeaders, "leaders"),
        "drain" => brokers("drain").map(|(ids, command)| (Goal::Drain(ids), command)),
        "add" => brokers("add").map(|(ids, command)| (Goal::Add(ids), command)),
        "factor" => {
            let factor = params
                .number("factor")?
                .ok_or_else(|| Failure::invalid("This goal needs a replication factor."))?;
            Ok((
                Goal::ReplicationFactor(factor),
                command.option("replication-factor", factor),
            ))
        }
        other => Err(Failure::invalid(format!("'{other}' is not a goal."))),
    }
}

pub async fn plan(visit: &Visit) -> Result<Planned, Failure> {
    let ((goal, command), topic) = (goal(visit)?, visit.params.get("topic"));
    let throttle = visit
        .params
        .get("throttle")
        .map(kt_common::words::parse_rate)
        .transpose()
        .map_err(Failure::invalid)?;

    let objective = Objective::Search(goal);
    let mut options = mover::Options::default();
    objective.demand(&mut options);

    let admin = visit.cluster.admin().await?;
    let (snapshot, surroundings) = objective::survey(&admin, &options).await?;
    if let Some(topic) = topic.filter(|topic| snapshot.partitions.iter().all(|p| p.topic != *topic)) {
        return Err(Failure::missing(format!("There is no topic '{topic}'.")));
    }

    let is_chosen = |name: &str| topic.is_none_or(|topic| topic == name);
    let outline = objective
        .plan(&snapshot, &surroundings, &is_chosen, &BTreeSet::new())
        .map_err(|refusal| Failure::invalid(without_options(&refusal.0)))?;

    let command = command
        .options("topics", topic.map(|topic| topic.replace('.', "[.]")))
        .options("throttle", visit.params.get("throttle"));
    Ok(Planned {
        outline,
        command: visit.here(command),
        terms: Terms {
            pace: Pace {
                throttle,
                ..Pace::default()
            },
            objective: Some(objective),
            topic: topic.map(str::to_owned),
        },
    })
}

pub(super) async fn propose(visit: &Visit) -> Result<Proposal, Failure> {
    let planned = plan(visit).await?;
    let admin = visit.cluster.admin().await?;

    let moves = &planned.outline.moves;
    let refused = |refusal: Refused| failure(visit, refusal.into());
    harms::check_lowered(moves, &|_| planned.terms.topic.is_some(), &visit.consent()).map_err(refused)?;
    harms::check_min_isr(&admin, moves, visit.consent())
        .await
        .map_err(refused)?;
    harms::check_racks(&admin, moves, visit.consent())
        .await
        .map_err(refused)?;

    Ok(Proposal {
        title: "Move partitions".to_owned(),
        name: "reassign-partitions plan",
        details: before_and_after(&planned),
        command: planned.command.flag("execute").flag("wait"),
        work: Work {
            course: Course::of(&admin, planned.outline.moves)
                .await?
                .with_elections(planned.outline.elections),
            terms: planned.terms,
            ..Work::default()
        },
        back: visit.url("reassignments/plan", &[]) + &visit.params.query(),
        onward: None,
        ..Proposal::default()
    })
}

/// Stops the moves that something other than this console has started.
pub(super) async fn propose_cancellation(visit: &Visit) -> Result<Proposal, Failure> {
    let admin = visit.cluster.admin().await?;
    let (moves_back, throttles) = control::cancellation_of_all(&admin).await?;

    Ok(Proposal {
        title: "Stop the running moves".to_owned(),
        name: "reassign-partitions cancel",
        command: visit.here(Command::new("reassign-partitions cancel").flag("all")),
        work: Work {
            cancellations: Course::of(&admin, moves_back).await?,
            plans: Some(throttles),
            ..Work::default()
        },
        back: visit.url("reassignments", &[]),
        ..Proposal::default()
    })
}

#[derive(Debug, Default)]
pub struct Run {
    pub state: Mutex<RunState>,
    stop: Notify,
}

#[derive(Debug, Default)]
pub struct RunState {
    pub progress: Progress,
    pub notes: Vec<String>,
    /// Why it has ended early, and what it has left behind.
    pub troubles: Vec<String>,
    pub has_ended: bool,
}

/// The right to move the partitions of a cluster. It ends when this is dropped.
#[derive(Debug)]
pub(super) struct Turn(Arc<Run>);

impl Turn {
    pub fn take(visit: &Visit, partitions: usize) -> Result<Self, Failure> {
        let mut last = visit.cluster.run.lock();
        if last.as_ref().is_some_and(|run| !run.state.lock().has_ended) {
            return Err(Failure::invalid(
                "Another reassignment is running, so nothing was changed. Wait for it, or stop it.",
            ));
        }
        let run = Arc::new(Run::default());
        run.state.lock().progress.partitions = partitions;
        Ok(Self(last.insert(run).clone()))
    }

    pub fn note_cancelled(&self, moves: usize) {
        if moves > 0 {
            self.0
                .state
                .lock()
                .notes
                .push(format!("Cancelled {}.", kt_common::words::count(moves, "running move")));
        }
    }

    pub fn start(self, visit: &Visit, admin: Admin, moves: Vec<Move>, terms: Terms, ending: Ending) {
        let (stopping, journal) = (visit.shared.jobs.stopping(), visit.shared.journal.clone());
        visit.shared.jobs.spawn_to_the_end(async move || {
            let (turn, dir) = (self, journal.as_ref().map(|journal| journal.dir()));
            let run = &turn.0;
            let tell = |event| match event {
                Event::Progress(progress) => run.state.lock().progress = progress,
                Event::Note(note) => run.state.lock().notes.push(note),
            };
            let stop = async {
                tokio::select! {
                    () = stopping => {}
                    () = run.stop.notified() => {}
                }
            };

            let covers = |name: &str| terms.topic.as_ref().is_none_or(|topic| topic == name);
            let mut options = mover::Options::at(terms.pace);
            options.topics = Some(&covers);
            if let Some(objective) = &terms.objective {
                objective.demand(&mut options);
            }

            let report = mover::reach(&admin, moves, &options, dir, &tell, stop).await;
            let (_, warnings) = ending.end(report.stop.is_none());
            let mut state = run.state.lock();
            state.notes.extend(warnings);
            state.troubles = report.troubles().iter().map(|text| without_options(text)).collect();
            state.progress = report.progress;
        });
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.has_ended = true;
        if state.troubles.is_empty()
            && state.notes.is_empty()
            && state.progress.phases == 0
            && state.progress.partitions_done == 0
        {
            state.troubles.push("The moves were not started.".to_owned());
        }
    }
}

/// Partitions that have not arrived go back, and the throttles are as before.
pub fn stop(visit: &Visit) -> Response {
    visit.cluster.run.lock().iter().for_each(|run| run.stop.notify_one());
    Redirect::to(&visit.url("reassignments", &[])).into_response()
}
