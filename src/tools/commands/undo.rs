//! `kt undo`: takes a change in the journal back.

use kt_apply::connect;
use kt_apply::stages::{self, Stage};
use kt_changes::journal::{Entry, Journal, Recorded, Status};
use kt_changes::plan::undo::Undo;
use kt_changes::plan::{Edit, Occasion, Outcome, Resource, harms, losses};
use kt_changes::reassign::course::Course;
use kt_changes::reassign::harms::check_min_isr;
use kt_changes::reassign::mover::{self, Pace};
use kt_changes::reassign::survey;
use kt_client::admin::Admin;
use kt_client::rest;
use kt_client::wording::brief;
use kt_common::identity::{Identity, Kinship};
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::workers::{self, Connect};
use kt_frame::cluster::{Access, Choice, ServerArgs, Session, Source};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::{count, edits};
use kt_frame::{CliError, CliResult, Ui};

use super::log;
use crate::reassign_partitions::moving;

pub(crate) static COMMAND: Command = Command {
    name: "undo",
    about: "Revert a change\n\n\
        It restores configs, offsets, quotas, ACLs, assignments and connectors. It shows its plan first, reports \
        what cannot be restored, and refuses if the same resource has changed since.",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt undo --dry-run", "Show how the last change would be reverted"),
        ("kt undo NUMBER", "Revert an earlier change"),
    ],
    shapes: &[&kt_frame::ui::edits::EDITS],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The number in 'kt log'. By default the latest change that is not undone yet.
    id: Option<u64>,
    /// Show the plan, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Also overwrite what has changed since, and delete new topics that have records.
    #[arg(long)]
    force: bool,
    /// Replication throttle in bytes per second per broker if partitions move back, such as 50MB.
    #[arg(long, value_name = "RATE", value_parser = moving::parse_rate)]
    throttle: Option<i64>,
    /// The Connect workers, if they are no longer at the URL of the change, or if that URL contained the credentials.
    #[arg(long, value_name = "URL")]
    connect_url: Option<String>,
    /// Those of the command line, or else those of the entry.
    #[arg(skip)]
    server: ServerArgs,
}

/// The latest entry that is neither an undo nor undone, and fits.
fn latest(journal: &Journal, fits: impl Fn(&Recorded) -> bool) -> CliResult<Recorded> {
    let is_open = |Recorded { entry, .. }: &Recorded| {
        entry.origin.undoes.is_none() && matches!(entry.status, Status::Done | Status::Unconfirmed)
    };
    for id in journal.ids()?.into_iter().rev() {
        let recorded = journal.recorded(id).map_err(|e| CliError::failed(e.to_string()))?;
        if let Some(recorded) = recorded.filter(is_open).filter(&fits) {
            return Ok(recorded);
        }
    }
    Err(CliError::failed("there is nothing to undo; see 'kt log'"))
}

/// In `kt configs set ... || kt undo`, the user means the command that has failed, and not the change before it.
fn check_last_command(journal: &Journal, is_dry_run: bool) -> CliResult {
    let entry = latest(journal, |_| true)?.entry;

    let doubt = if journal.has_attempt_after(entry.id) {
        "the last command failed, changed nothing, or was not recorded"
    } else if !is_dry_run && journal.probe().is_err() {
        "the journal cannot be written, and may lack the last command"
    } else {
        return Ok(());
    };

    Err(CliError::failed(format!(
        "{doubt}, so nothing was undone\nto revert {}, run 'kt undo {}'",
        describe(&entry),
        entry.id
    )))
}

/// A change to take back, and the cluster in which that happens.
struct Found {
    recorded: Recorded,
    choice: Choice,
    /// `None` if only connectors have changed, which needs no brokers.
    reader: Option<Admin>,
}

/// Finds the entry and its cluster. Where nothing names a cluster, the entry does.
async fn find(
    ui: &mut Ui,
    session: &Session,
    journal: &Journal,
    args: &mut Args,
    mut choice: Choice,
) -> CliResult<Found> {
    let mut named = args.id.map(|id| log::recorded(journal, id)).transpose()?;

    // Workers may run on another cluster than that of their context.
    let chosen_workers = choice.props().get(connect::URL).map(str::to_owned);
    let chosen_workers = chosen_workers.as_deref();
    let is_of_chosen_workers = |entry: &Entry| {
        has_only_connectors(entry) && chosen_workers.is_some_and(|url| rest::share_a_server(url, &entry.origin.servers))
    };

    if named.is_none() && *choice.source() == Source::Default {
        named = Some(latest(journal, |Recorded { entry, .. }| {
            chosen_workers.is_none()
                || is_of_chosen_workers(entry)
                || entry.origin.servers == choice.bootstrap_servers()
        })?);
    }

    if let Some(recorded) = &named {
        let entry = &recorded.entry;
        let needs_no_brokers = is_of_chosen_workers(entry) || (has_only_connectors(entry) && !args.server.is_given());

        check_open(ui, journal, entry, args)?;
        choice = follow_origin(ui, session, args, entry, choice)?;
        if needs_no_brokers {
            return Ok(Found {
                recorded: recorded.clone(),
                choice,
                reader: None,
            });
        }
    }

    let reader = choice.clone().open(ui, session, Access::Read)?.admin(ui).await?;
    let now = read_identity(&reader, journal, named.as_ref()).await?;

    let recorded = match named {
        Some(recorded) => recorded,
        None => {
            // A change of a schema has no cluster, and must not be passed over in silence.
            let is_here = |recorded: &Recorded| {
                let entry = &recorded.entry;
                entry.origin.cluster_id.is_none()
                    || !recorded.kinship(&now).is_elsewhere()
                    || is_of_chosen_workers(entry)
            };
            let here = latest(journal, is_here);
            check_newer_elsewhere(ui, journal, args, here.as_ref().ok())?;

            let here = here?;
            check_open(ui, journal, &here.entry, args)?;

            // Copies of one data directory have the same id, so the id does not prove that this is that context's cluster.
            let origin = &here.entry.origin;
            if !args.server.is_given() && origin.context.is_some() && origin.servers != choice.bootstrap_servers() {
                args.id = Some(here.entry.id);
                return Box::pin(find(ui, session, journal, args, choice)).await;
            }
            here
        }
    };

    let entry = &recorded.entry;
    if matches!(recorded.kinship(&now), Kinship::Other(_)) && !is_of_chosen_workers(entry) {
        return Err(CliError::failed(format!(
            "change {} was made to cluster {} at {}, but this is cluster {}",
            entry.id,
            entry.origin.cluster_id.as_deref().unwrap_or("unknown"),
            entry.origin.servers,
            now.cluster_id.as_deref().unwrap_or("unknown"),
        )));
    }

    let mut reader = Some(reader);
    if has_only_connectors(entry) {
        choice = follow_origin(ui, session, args, entry, choice)?;
        reader = None;
    }
    Ok(Found {
        recorded,
        choice,
        reader,
    })
}

/// Reads all topics only if the newest change was made elsewhere, because any older one may then be meant.
async fn read_identity(admin: &Admin, journal: &Journal, named: Option<&Recorded>) -> CliResult<Identity> {
    if let Some(named) = named {
        return Ok(named.read_identity(admin).await?);
    }

    let newest = latest(journal, |_| true)?;
    let now = newest.read_identity(admin).await?;
    if newest.kinship(&now).is_elsewhere() {
        return Ok(Identity::read_all(admin).await?);
    }
    Ok(now)
}

/// Connects as the change did, unless the command line names a cluster.
fn follow_origin(ui: &mut Ui, session: &Session, args: &mut Args, entry: &Entry, chosen: Choice) -> CliResult<Choice> {
    if args.server.is_given() {
        return Ok(chosen);
    }

    args.server.default_to(&entry.origin);
    args.server.choose(ui, session)
}

/// Somebody who has just changed another cluster means that change, and not an older one on the default cluster.
fn check_newer_elsewhere(ui: &mut Ui, journal: &Journal, args: &Args, here: Option<&Recorded>) -> CliResult {
    let newest = latest(journal, |_| true)?.entry;
    let here = here.map(|recorded| &recorded.entry);
    if here.is_some_and(|entry| entry.id == newest.id) {
        return Ok(());
    }

    let elsewhere = format!("the latest change is on another cluster: {}", describe(&newest));
    if args.server.is_given() {
        return ui.print_err(&format!("note: {elsewhere}"));
    }

    let mut text = format!("{elsewhere}\nto revert it, run 'kt undo {}'", newest.id);
    match here {
        Some(entry) => text += &format!("\nto revert {}, run 'kt undo {}'", describe(entry), entry.id),
        None => text += "\nthere is nothing to undo on this cluster",
    }
    Err(CliError::failed(text))
}

fn describe(entry: &Entry) -> String {
    let origin = &entry.origin;
    let cluster = match &origin.context {
        Some(context) => format!("context '{context}' ({})", origin.servers),
        None => origin.servers.clone(),
    };

    format!(
        "change {} ({}) of {} on {cluster}",
        entry.id,
        origin.command,
        entry.local_time()
    )
}

fn has_only_connectors(entry: &Entry) -> bool {
    entry
        .edits
        .iter()
        .all(|edit| matches!(edit.thing, Resource::Connector { .. }))
}

/// The way back for each Connect cluster in the entry. `is_given` says whether the user has named a cluster.
fn plan_connectors(
    ui: &mut Ui,
    Found { recorded, choice, .. }: &Found,
    args: &Args,
    is_given: bool,
) -> CliResult<Vec<(Connect, connect::undo::Undo)>> {
    let entry = &recorded.entry;
    let places = connect::undo::places(&entry.edits);
    if places.len() > 1 && args.connect_url.is_some() {
        return Err(CliError::usage(
            "the change was made to several Connect clusters, so --connect-url cannot be used",
        ));
    }

    let mut all = Vec::new();
    for place in places {
        // It may have the login, which the journal lacks.
        let known = workers::known_url(choice).filter(|known| rest::share_a_server(known, place));
        let url = args.connect_url.as_deref().or(known.as_deref()).unwrap_or(place);
        // The entry of a cluster does not tell whether the workers got its login.
        let had_login = entry.origin.servers == place && args.server.is_given();
        let connect = Connect::choose(ui, choice, Some(url), is_given || had_login)?;
        if let Some(theirs) = entry
            .origin
            .cluster_id
            .as_ref()
            .filter(|_| entry.origin.servers == place)
            && let Some(ours) = connect.workers.cluster_id()?.filter(|ours| ours != theirs)
        {
            return Err(CliError::failed(format!(
                "change {} was made to workers of cluster {theirs}, but those at {} run on cluster {ours}",
                entry.id,
                connect.workers.urls()
            )));
        }
        let undo = connect::undo::Undo::plan(&connect.workers, place, &entry.edits)?;
        all.push((connect, undo));
    }
    Ok(all)
}

/// Refuses an entry in which there is nothing to take back.
fn check_open(ui: &Ui, journal: &Journal, entry: &Entry, args: &Args) -> CliResult {
    let (id, command) = (entry.id, &entry.origin.command);
    if entry.status == Status::Undone {
        return Err(CliError::failed(format!("change {id} has already been undone")));
    }
    let Some(lost) = entry.edits.iter().map(Edit::loss).collect::<Option<Vec<_>>>() else {
        return Ok(());
    };
    let is_passed = !args.dry_run && journal.mark(id, Status::Final).is_ok();
    let next = if is_passed {
        format!("\nthe next '{}' takes the change before it", ui.suggestion("undo"))
    } else {
        String::new()
    };
    Err(CliError::failed(format!(
        "change {id} ({command}) cannot be undone: kt cannot restore {}{next}",
        brief(&lost)
    )))
}

/// # Errors
/// There is nothing to undo, somebody has changed the same things since, or the cluster refuses.
pub async fn run(ui: &mut Ui, session: &Session, mut args: Args) -> CliResult {
    args.server = session.options().clone();
    session.begin_change_with_rows(ui, args.dry_run);

    let choice = args.server.choose(ui, session)?;
    let journal = log::require(kt_frame::cluster::changes::journal_of([choice.bootstrap_servers()])?)?;
    let is_given = args.server.is_given();

    if args.id.is_none() {
        check_last_command(&journal, args.dry_run)?;
    }

    let found = find(ui, session, &journal, &mut args, choice).await?;
    let mut connectors = plan_connectors(ui, &found, &args, is_given)?;
    let Found {
        recorded,
        choice,
        reader,
    } = found;
    let entry = &recorded.entry;

    let (mut unchecked, mut course) = (Vec::new(), Course::default());
    let (mut undo, mut planned, mut objections) = (Undo::default(), Vec::new(), Vec::new());
    for (_, back) in &mut connectors {
        planned.extend(edits::planned(back.steps.iter().flat_map(|step| step.edits.clone())));
        objections.append(&mut back.objections);
    }
    if let Some(reader) = &reader {
        (undo, unchecked) = ui
            .waiting("reading the current state", Undo::of(reader, &journal, &recorded))
            .await?;
        planned.extend(undo.plans.dry_run(reader).await);
        course = Course::of(reader, survey::moves_to(reader, &undo.moves).await?).await?;
        undo.lost.extend(course.loss());
    } else {
        undo.lost = entry.edits.iter().filter_map(Edit::loss).collect();
    }
    undo.conflicts
        .extend(connectors.iter_mut().flat_map(|(_, back)| back.conflicts.drain(..)));
    planned.extend(edits::planned(undo.move_edits.iter().cloned()));

    ui.print_err(&format!("undoing {}", describe(entry)))?;
    if reader.is_some() && choice.bootstrap_servers() != entry.origin.servers {
        ui.print_err(&format!("connected to that cluster at {}", choice.bootstrap_servers()))?;
    }
    if !ui.wants_data() || args.dry_run {
        ui.announce(|ui| session.print_edits(ui, &planned))?;
    }
    if !undo.lost.is_empty() {
        ui.print_err(&format!("this cannot restore {}", brief(&undo.lost)))?;
    }
    if !undo.kept_throttles.is_empty() {
        ui.print_err(&format!("this does not restore {}", brief(&undo.kept_throttles)))?;
    }
    let shown_losses = match &reader {
        Some(reader) => losses::of(reader, &undo.plans.edits()).await,
        None => Vec::new(),
    };
    edits::print_losses(ui, &shown_losses)?;

    unchecked.iter().try_for_each(|note| ui.print_err(note))?;
    if !args.force {
        edits::fail_with(undo.conflicts, "nothing was undone; --force overwrites that")?;
    }
    edits::fail_with([objections, edits::failures(&planned)].concat(), "nothing was undone")?;

    // An undo that restores min.insync.replicas is judged by that value, when its moves begin.
    let is_min_isr = |edit: &Edit| edit.thing.key().is_some_and(|key| key == "min.insync.replicas");
    if let Some(reader) = reader.as_ref().filter(|_| !entry.edits.iter().any(is_min_isr)) {
        check_min_isr(reader, course.moves(), ui.consent()).await?;
    }

    if args.dry_run {
        for harm in harms::of(&undo.plans.edits(), &shown_losses, Occasion::Undo) {
            ui.consent().permit(harm)?;
        }
        return check_whole(entry, &undo.lost);
    }
    session.changes().mark_as_undo_of(entry.id);
    session.set_only_plans(true);
    connectors
        .iter()
        .try_for_each(|(connect, _)| connect.check_protection(ui, session))?;
    let admin = match reader {
        Some(_) => Some(choice.open(ui, session, Access::Change)?.admin(ui).await?),
        None => None,
    };
    if planned.is_empty() {
        ui.print_err("everything that can be restored is already in its previous state")?;
    } else if let Some(admin) = &admin {
        let edits: Vec<_> = planned.iter().map(|outcome| outcome.edit.clone()).collect();
        crate::front::review(ui, admin, &edits, Occasion::Undo).await?;
    } else if !args.server.has_yes() && !ui.confirm("Undo it?")? {
        return Err(CliError::failed("nothing was undone"));
    }
    // The question may have been open for long.
    let mut differences = Vec::new();
    if let Some(admin) = &admin {
        differences.extend(undo.plans.differences(admin).await);
        differences.extend(course.differences(admin).await?);
        differences.extend(losses::grown_since(admin, &undo.plans.edits(), &shown_losses).await);
    }
    for (connect, back) in &connectors {
        differences.extend(connect::Step::differences_of_all(&back.steps, &connect.workers)?);
    }
    edits::fail_with(
        differences,
        "that has changed since the plan was shown, so nothing was undone",
    )?;

    // A running move must be cancelled before it loses its throttle.
    if let Some(admin) = &admin {
        let cancelled = course.cancel_running(admin).await?;
        if cancelled > 0 {
            ui.print_err(&format!("cancelled {}", count(cancelled, "running move")))?;
        }
        if cancelled > 0 && !course.is_empty() {
            ui.waiting(
                "waiting for the cancelled command to end",
                mover::await_other_mover(admin, journal.dir()),
            )
            .await?;
        }
    }

    let mut done = stages::in_order(async |stage| -> CliResult<Vec<Outcome>> {
        let mut done = match (stage, &admin) {
            (Stage::Cluster, Some(admin)) => undo.plans.apply(admin).await,
            _ => Vec::new(),
        };
        for (connect, back) in &connectors {
            if !kt_changes::plan::has_failed(&done) {
                done.extend(connect.apply(ui, session, admin.as_ref(), &back.steps, stage).await?);
            }
        }
        Ok(done)
    })
    .await?;
    let end = edits::fail_with(
        edits::failures(&done),
        "the rest was not undone; run the same command again to continue",
    );
    if let Some(admin) = admin.as_ref().filter(|_| end.is_ok() && !undo.moves.is_empty()) {
        let pace = Pace {
            throttle: args.throttle,
            ..Pace::default()
        };
        if !course.is_empty() || mover::is_abandoned(admin, journal.dir()).await? {
            moving::run(ui, session, admin, course.into_moves(), pace).await?;
        }
        done.extend(edits::planned(undo.move_edits));
    }
    if end.is_ok() {
        mark(ui, &journal, entry)?;
    }
    if ui.wants_data() {
        ui.announce(|ui| session.print_edits(ui, &done))?;
    }
    end.and_then(|()| check_whole(entry, &undo.lost))
}

/// Exit code 0 says that everything is as it was before the change.
fn check_whole(entry: &Entry, lost: &[String]) -> CliResult {
    if lost.is_empty() {
        return Ok(());
    }

    Err(CliError::failed(format!(
        "only a part of change {} can be undone",
        entry.id
    )))
}

fn mark(ui: &mut Ui, journal: &Journal, entry: &Entry) -> CliResult {
    match journal.mark_undone(entry) {
        Ok(()) => Ok(()),
        Err(e) => ui.print_err(&format!("warning: the journal cannot record that this is undone: {e}")),
    }
}
