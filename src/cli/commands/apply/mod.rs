//! `kt apply`: makes a cluster match files.

mod connectors;
#[cfg_attr(not(feature = "schemas"), path = "no_registry.rs")]
pub(super) mod registry;
pub(super) mod scope;

use std::path::PathBuf;

use kt_client::admin::Admin;
use kt_ops::apply::drift::{self, Drift, Factors};
use kt_ops::apply::files::{self, Reading};
use kt_ops::apply::wanted::Wanted;
use kt_ops::plan::stages::{self, Stage, has_failed};
use kt_ops::plan::{Gate, Outcome};
use kt_ops::reassign::mover::Pace;
use kt_ops::reassign::planner::Move;

use crate::args::opts;
use crate::cluster::{Access, ServerArgs, Source};
use crate::process::shutdown;
use crate::shared::moving;
use crate::ui::{OutputArgs, count, edits};
use crate::{CliError, CliResult, Ui};
use connectors::{ConnectorArgs, Connectors};
use registry::Schemas;
use scope::ScopeArgs;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Files, or directories with .yaml, .yml and .json files in and below them.
    #[arg(required = true, value_name = "PATH", value_hint = clap::ValueHint::AnyPath)]
    paths: Vec<PathBuf>,
    /// Show what would change, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Like --dry-run, but exit with 1 if anything would change.
    #[arg(long)]
    check: bool,
    /// Delete what the files lack, within --topics, --users, --subjects and --connectors.
    #[arg(long)]
    prune: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    /// If the files name several clusters, apply those of this one.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// A directory with a file SECRET/KEY for each password, as Kubernetes mounts secrets.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    secrets: Option<PathBuf>,
    /// Also set the passwords of users that have one. Brokers do not tell whether it is the same.
    #[arg(long, conflicts_with = "check")]
    reset_passwords: bool,
    /// The bytes per second for each broker if a replication factor rises, such as 50MB.
    #[arg(long, value_name = "RATE", value_parser = moving::parse_rate)]
    throttle: Option<i64>,
    /// The schema registry, if not that of the context or of SCHEMA_REGISTRY_URL.
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
    #[command(flatten)]
    connect: ConnectorArgs,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    output: OutputArgs,
}

const NOTHING_APPLIED: &str = "nothing was applied";

fn read(ui: &mut Ui, args: &Args) -> CliResult<Wanted> {
    if args.prune != (args.scope.is_given() || args.connect.connectors.is_some()) {
        return Err(CliError::usage(
            "--prune and a scope go together, as in --prune --topics 'shop-.*' --users 'shop-.*'",
        ));
    }
    let reading = Reading {
        cluster: args.cluster.clone(),
        connect_cluster: args.connect.connect_cluster.clone(),
        secrets: args.secrets.clone(),
    };
    let wanted = files::read(&args.paths, &reading).or_else(|faults| {
        edits::fail_with(faults.into_iter().map(|fault| fault.0).collect(), NOTHING_APPLIED).map(|()| Wanted::default())
    })?;
    wanted.notes.iter().try_for_each(|note| ui.print_err(note))?;
    match wanted.is_empty() && args.prune {
        true => Err(CliError::failed(format!(
            "the files define nothing, so --prune would delete everything; {NOTHING_APPLIED}"
        ))),
        false => Ok(wanted),
    }
}

/// # Errors
/// A file is bad, the cluster refuses a change, or `--check` finds one.
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    args.output.apply(ui)?;
    let options = drift::Options {
        prune: args.scope.scope()?,
        resets_passwords: args.reset_passwords,
    };
    let wanted = read(ui, &args)?;
    let only_looks = args.dry_run || args.check;
    let choice = args.server.choose(ui)?;
    let mut connectors = Connectors::choose(ui, &args.connect, &choice, args.server.is_given(), &wanted)?;
    // Those who look after connectors often cannot reach the brokers.
    let is_clear = |found: &Connectors| found.connect.is_named || *choice.source() == Source::Default;
    let needs_brokers = !wanted.has_only_connectors()
        || args.scope.is_given()
        || wanted.cluster_id.is_some()
        || !connectors.as_ref().is_some_and(is_clear);
    let (mut admin, mut drift) = (None, Drift::default());
    if needs_brokers {
        let target = choice.clone().open(ui, Access::change_if(!only_looks))?;
        let admin = admin.insert(target.admin(ui).await?);
        let found = drift::find(admin, &wanted, &options);
        drift = ui.waiting("comparing the cluster with the files", found).await?;
    } else {
        shutdown::report_progress(|| "nothing was changed".to_owned());
        shutdown::catch_if_interruptible()?;
    }
    let admin = admin.as_ref();
    let schemas = Schemas::find(
        choice.props(),
        args.schema_registry.as_deref(),
        &wanted,
        options.prune.subjects.as_ref(),
    )?;
    let (schemas, schema_faults) = schemas.unzip();
    drift.faults.extend(schema_faults.into_iter().flatten());
    if let Some(connectors) = &mut connectors {
        drift
            .faults
            .extend(connectors.find(&args.connect, admin, &wanted).await?);
    }
    edits::fail_with(drift.faults.drain(..).map(|fault| fault.0).collect(), NOTHING_APPLIED)?;
    let mut planned = match admin {
        Some(admin) => rehearse(admin, &drift, schemas.as_ref()).await?,
        None => Vec::new(),
    };
    planned.extend(edits::planned(connectors.iter().flat_map(Connectors::edits)));
    let refused = planned.iter().filter_map(|Outcome { edit, error }| {
        let place = wanted
            .place_of(&edit.thing)
            .map(|place| format!("{place}: "))
            .unwrap_or_default();
        Some(format!("{place}{}: {}", edit.thing, error.as_ref()?.text()))
    });
    edits::fail_with(refused.collect(), NOTHING_APPLIED)?;
    drift.notes.iter().try_for_each(|note| ui.print_err(note))?;
    if !ui.wants_data() || only_looks || planned.is_empty() {
        ui.announce(|ui| edits::print(ui, &planned))?;
    }
    let changes = count(planned.len(), "change");
    let wait = |ui: &mut Ui| {
        connectors
            .iter()
            .try_for_each(|connectors| connectors.wait(ui, &args.connect, &wanted))
    };
    if planned.is_empty() {
        ui.print_err("the cluster matches the files")?;
        return wait(ui);
    } else if args.check {
        return Err(CliError::failed(format!(
            "the cluster differs from the files by {changes}"
        )));
    } else if only_looks {
        return ui.print_err(&format!("dry run: {changes} not made"));
    }
    if !ui.common.has(opts::YES) {
        schemas.iter().try_for_each(Schemas::check_protection)?;
        connectors
            .iter()
            .try_for_each(|connectors| connectors.check_protection(ui))?;
        let deletes_topics = planned
            .iter()
            .any(|outcome| matches!(outcome.edit.thing, kt_ops::plan::Thing::Records { .. }));
        if deletes_topics && !ui.confirm("This deletes topics with their records. Go on?")? {
            return Err(CliError::failed(NOTHING_APPLIED));
        }
    }
    let pace = Pace {
        throttle: args.throttle,
        ..Pace::default()
    };
    let done = stages::in_order(async |stage| match (stage, admin, &connectors) {
        (Stage::Cluster, Some(admin), _) => change(ui, admin, &drift, schemas.as_ref(), pace).await,
        (_, _, Some(Connectors { connect, steps })) => connect.apply(ui, admin, steps, stage).await,
        _ => Ok(Vec::new()),
    })
    .await?;
    if ui.wants_data() {
        ui.announce(|ui| edits::print(ui, &done))?;
    }
    let made = done.iter().filter(|outcome| outcome.error.is_none()).count();
    edits::fail_with(
        edits::failures(&done),
        &format!("made {made} of {changes}; run the same command again to go on"),
    )?;
    ui.print_err(&format!("made {}", count(made, "change")))?;
    wait(ui)
}

/// Everything that would change, with what the cluster would refuse.
async fn rehearse(admin: &Admin, drift: &Drift, schemas: Option<&Schemas>) -> CliResult<Vec<Outcome>> {
    let factors: Factors = drift.rising.clone().into_iter().chain(drift.falling.clone()).collect();
    let mut planned = drift.plans.rehearse(admin).await;
    planned.extend(edits::planned(
        drift::moves(admin, &factors).await?.iter().map(Move::edit),
    ));
    planned.extend(edits::planned(schemas.into_iter().flat_map(Schemas::edits)));
    Ok(planned)
}

/// Stops after the first kind of change that fails.
async fn change(
    ui: &mut Ui,
    admin: &Admin,
    drift: &Drift,
    schemas: Option<&Schemas>,
    pace: Pace,
) -> CliResult<Vec<Outcome>> {
    let mut done = set_factors(ui, admin, &drift.rising, pace).await?;
    done.extend(ui.waiting("changing the cluster", drift.plans.apply(admin)).await);
    if !has_failed(&done) {
        done.extend(set_factors(ui, admin, &drift.falling, pace).await?);
    }
    if let Some(schemas) = schemas.filter(|_| !has_failed(&done)) {
        let gate = admin.attachment::<Gate>();
        if let Some(gate) = gate {
            gate.identify(admin).await;
        }
        done.extend(schemas.apply(gate));
    }
    Ok(done)
}

async fn set_factors(ui: &mut Ui, admin: &Admin, factors: &Factors, pace: Pace) -> CliResult<Vec<Outcome>> {
    let moves = drift::moves(admin, factors).await?;
    let done = edits::planned(moves.iter().map(Move::edit));
    if !moves.is_empty() {
        moving::run(ui, admin, moves, pace).await?;
    }
    Ok(done)
}
