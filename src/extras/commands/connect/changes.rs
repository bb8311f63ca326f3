//! The commands that change connectors. Each plans all its steps before it makes the first, and prints their edits.

use kt_apply::connect::offsets::Offset;
use kt_apply::connect::{Error, Restart, Spec, Step, TargetState, Workers};
use kt_frame::cluster::Session;
use kt_frame::cluster::workers::Connect;
use kt_frame::process::shutdown;
use kt_frame::ui::edits;
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};

#[derive(Debug, clap::Args)]
pub struct Chosen {
    /// Names of the connectors.
    #[arg(required_unless_present = "all", value_name = "NAME")]
    names: Vec<String>,
    /// All connectors.
    #[arg(long, conflicts_with = "names")]
    all: bool,
}

impl Chosen {
    fn names(self, workers: &Workers) -> CliResult<Vec<String>> {
        Ok(if self.all { workers.names()? } else { self.names })
    }
}

fn plan(names: Vec<String>, step: impl Fn(&str) -> Result<Step, Error>) -> CliResult<Vec<Step>> {
    let distinct = indexmap::IndexSet::<_>::from_iter(names);
    Ok(distinct.iter().map(|name| step(name)).collect::<Result<_, _>>()?)
}

/// Returns the names of the connectors. `idle` is said if nothing changes.
fn make(ui: &mut Ui, session: &Session, connect: &Connect, steps: &[Step], idle: &str) -> CliResult<Vec<String>> {
    let (workers, mut objections) = (&connect.workers, Vec::new());
    for step in steps {
        objections.extend(
            step.objections(workers)?
                .iter()
                .map(|why| format!("connector {}: {why}", step.name)),
        );
    }
    edits::fail_with(objections, "nothing was changed")?;
    let gate = connect.gate(ui, session)?;
    shutdown::report_progress(|| "some changes may have been made".to_owned());
    let (mut done, mut failures) = (Vec::new(), Vec::new());
    let spinner = ui.progress(Work::Waiting("changing the connectors"));
    for (n, step) in steps.iter().enumerate() {
        let end = step.apply(workers, gate.as_deref());
        done.extend(step.outcomes(&end));
        let Err(e) = end else { continue };
        failures.push(format!("connector {}: {e}", step.name));
        if e.is_general() {
            failures.extend(
                steps[n + 1..]
                    .iter()
                    .map(|step| format!("connector {}: not tried", step.name)),
            );
            break;
        }
    }
    drop(spinner);
    ui.announce(|ui| session.print_edits(ui, &done))?;
    if !failures.is_empty() {
        return Err(CliError::failed(failures.join("\n")));
    }
    if done.is_empty() && !session.is_dry_run() {
        ui.print_err(idle)?;
    }
    Ok(steps.iter().map(|step| step.name.clone()).collect())
}

pub fn create(ui: &mut Ui, session: &Session, connect: &Connect, name: &str, spec: &Spec, replace: bool) -> CliResult {
    let before = connect.workers.definition(name)?;
    if before.is_some() && !replace {
        return Err(CliError::failed(format!(
            "connector '{name}' already exists; --replace gives it this config"
        )));
    }
    let after = spec.over(before.as_ref());
    let step = Step::define(&connect.workers, name, before, Some(after))?;
    make(ui, session, connect, &[step], "the connector already has this config").map(drop)
}

pub fn delete(ui: &mut Ui, session: &Session, connect: &Connect, names: Vec<String>) -> CliResult {
    let steps = plan(names, |name| Step::delete(&connect.workers, name))?;
    make(ui, session, connect, &steps, "nothing to delete").map(drop)
}

pub fn aim(
    ui: &mut Ui,
    session: &Session,
    connect: &Connect,
    chosen: Chosen,
    target: TargetState,
) -> CliResult<Vec<String>> {
    let steps = plan(chosen.names(&connect.workers)?, |name| {
        Step::aim(&connect.workers, name, target)
    })?;
    let idle = match (steps.is_empty(), target) {
        (true, _) => "there are no connectors".to_owned(),
        (_, TargetState::Running) => "nothing is paused or stopped".to_owned(),
        _ => format!("{} already", target.name()),
    };
    make(ui, session, connect, &steps, &idle)
}

pub fn restart(
    ui: &mut Ui,
    session: &Session,
    connect: &Connect,
    chosen: Chosen,
    failed: bool,
    task: Option<u32>,
) -> CliResult<Vec<String>> {
    let (which, idle) = match failed {
        true => (Restart::Failed, "nothing has failed"),
        false => (task.map_or(Restart::All, Restart::Task), "there are no connectors"),
    };
    let names = if chosen.all && failed {
        let mut all = connect.workers.connectors()?;
        super::show::retain_failed(ui, &mut all)?;
        all.into_iter().map(|one| one.name).collect()
    } else {
        chosen.names(&connect.workers)?
    };
    let steps = plan(names, |name| Step::restart(&connect.workers, name, which))?;
    make(ui, session, connect, &steps, idle)
}

pub fn offsets(
    ui: &mut Ui,
    session: &Session,
    connect: &Connect,
    name: &str,
    wanted: Option<Vec<Offset>>,
) -> CliResult {
    let step = Step::offsets(&connect.workers, name, wanted)?;
    make(ui, session, connect, &[step], "the connector already has these offsets").map(drop)
}
