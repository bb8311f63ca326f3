//! Finds what it takes to make a cluster match the files.

use kt_apply::desired_state::{DesiredState, Kind};
use kt_apply::drift::{self, Drift};
use kt_apply::guards::{self, Guards};
use kt_apply::work::Work;
use kt_client::admin::Admin;
use kt_frame::args::names;
use kt_frame::cluster::{Access, Choice, Session, Source};
use kt_frame::{CliError, CliResult, Ui};

use super::connectors::Connectors;
use super::proposal::Proposal;
use super::registry::Schemas;
use super::{Args, NOTHING_APPLIED, refuse};
use crate::reassign_partitions::moving;

fn read(ui: &mut Ui, args: &Args) -> CliResult<DesiredState> {
    if args.prune != (args.scope.is_given() || args.connect.connectors.is_some()) {
        return Err(CliError::usage(
            "--prune and a scope must be used together, as in --prune --topics 'shop-.*' --users 'shop-.*'",
        ));
    }
    let wanted = super::read(args.sources())?;
    wanted.notes.iter().try_for_each(|note| ui.print_err(note))?;
    match wanted.is_empty() && args.prune {
        true => Err(CliError::failed(format!(
            "the files define nothing, so --prune would delete everything; {NOTHING_APPLIED}"
        ))),
        false => Ok(wanted),
    }
}

fn guards(args: &Args, choice: &Choice) -> CliResult<Guards> {
    let mut guards = Guards::default();
    let of_connectors = (Kind::Connectors, args.connect.connectors.clone());
    for (kind, regex) in args.scope.by_kind().into_iter().chain([of_connectors]) {
        if let Some(regex) = regex {
            guards.add_scope(kind, &regex);
        }
    }
    let kept = Vec::from_iter(args.keep_config.iter().map(|regex| format!("(?:{regex})"))).join("|");
    guards.kept_configs = names::matching("keep-config", Some(kept.as_str()).filter(|kept| !kept.is_empty()))?;
    guards.login = guards::login_of(choice.props());
    Ok(guards)
}

/// Takes over the moves of a run that was killed, and puts its throttles back. Returns what a dry run leaves of that.
async fn clean_up(ui: &mut Ui, session: &Session, args: &Args, admin: &Admin) -> CliResult<Option<String>> {
    if !moving::has_left_overs(admin).await? {
        return Ok(None);
    }
    let what = "an earlier run was stopped while it moved partitions";
    if args.only_looks() {
        return Ok(Some(format!(
            "{what}, and may have left throttles; the next kt apply cleans up"
        )));
    }
    ui.print_err(&format!("{what}; cleaning up after it"))?;
    moving::run(ui, session, admin, Vec::new(), args.pace())
        .await
        .map(|()| None)
}

pub async fn propose(ui: &mut Ui, session: &Session, args: &Args) -> CliResult<Proposal> {
    let options = drift::Options {
        prune: args.scope.scope()?,
        resets_passwords: args.reset_passwords,
    };
    let wanted = read(ui, args)?;
    let choice = session.choose(ui)?;
    let guards = guards(args, &choice)?;
    let has_connectors = !wanted.connectors.is_empty() || args.connect.connectors.is_some();
    let connectors =
        has_connectors.then(|| Connectors::choose(ui, &args.connect, &choice, session.options().is_given()));
    let mut connectors = connectors.transpose()?;
    // Those who look after connectors often cannot reach the brokers.
    let is_clear = |found: &Connectors| found.connect.is_named || *choice.source() == Source::Default;
    let needs_brokers = !wanted.has_only_connectors()
        || args.scope.is_given()
        || wanted.cluster_id.is_some()
        || !connectors.as_ref().is_some_and(is_clear);
    let mut proposal = Proposal::open(
        ui,
        session,
        &choice,
        needs_brokers.then(|| Access::change_if(!args.only_looks())),
    )
    .await?;
    let mut drift = Drift::default();
    if let Some(admin) = &proposal.admin {
        proposal.remains.extend(clean_up(ui, session, args, admin).await?);
        let found = drift::find_guarded(admin, &wanted, &options, &guards);
        drift = ui.waiting("comparing the cluster with the files", found).await?;
    }
    let (url, subjects) = (args.schema_registry.as_deref(), options.prune.subjects.as_ref());
    if let Some((schemas, faults)) = Schemas::find(choice.props(), url, &wanted, subjects)? {
        drift.faults.extend(faults);
        drift.faults.extend(guards.objections(&wanted, &schemas.edits()));
        proposal.remains.extend(schemas.remains(&wanted)?);
        proposal.schemas = Some(schemas);
    }
    if let Some(connectors) = &mut connectors {
        drift
            .faults
            .extend(connectors.find(&args.connect, proposal.admin.as_ref(), &wanted).await?);
        drift.faults.extend(guards.objections(&wanted, &connectors.edits()));
    }
    refuse(std::mem::take(&mut drift.faults))?;
    if let Some(admin) = &proposal.admin {
        proposal.work = Work::of_drift(admin, &mut drift).await?;
    }
    proposal
        .remains
        .extend(drift.remains.into_iter().chain(wanted.unread()));
    (proposal.connectors, proposal.notes, proposal.wanted) = (connectors, drift.notes, wanted);
    proposal.dry_run().await?;
    Ok(proposal)
}
