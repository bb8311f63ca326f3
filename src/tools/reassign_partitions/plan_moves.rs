//! Plans the moves for a goal, such as a drain or a balance, and carries them out.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use kt_changes::reassign::mover::{self, Options, Pace};
use kt_changes::reassign::objective::{self, Objective, Outline, Surroundings};
use kt_changes::reassign::planner::{Move, Refusal, direct};
use kt_changes::reassign::snapshot::Snapshot;
use kt_changes::reassign::summary::{self, Holdings};
use kt_changes::reassign::{harms, survey};
use kt_changes::topics::TopicFilter;
use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_formats::boxed;
use kt_frame::args::output;
use kt_frame::cluster::Session;
use kt_frame::process::files::write_atomically;
use kt_frame::ui::layout::{Field, Table};
use kt_frame::ui::table::{self, Place, Shape, Sheet};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

use super::args::check_wait_limit;
use super::moving::{self, size};

pub static MOVES: Shape = Shape {
    action: "rows; JSON is Kafka's file instead",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "brokers that have a replica"),
        table::list("new_replicas", "brokers that the plan chooses"),
        table::number("bytes_to_copy", "its size for each broker that it gains"),
    ],
};

/// The rate for the estimate of a plan without a throttle.
const EXAMPLE_RATE: i64 = 100 << 20;

#[derive(Debug)]
pub(crate) struct PlanMoves {
    /// `None` only saves the snapshot.
    pub goal: Option<Objective>,
    /// Brokers that get no new replicas.
    pub excluded: BTreeSet<i32>,
    /// `None` means all topics.
    pub topics: Option<TopicFilter>,
    pub is_rack_aware: bool,
    pub save_snapshot: Option<String>,
    pub pace: Pace,
    pub time_limit: Option<Duration>,
}

impl PlanMoves {
    /// The brokers that the goal drains or demotes.
    fn relieved_brokers(&self) -> BTreeSet<i32> {
        let mut options = Options::default();
        if let Some(goal) = &self.goal {
            goal.demand(&mut options);
        }

        &options.drained | &options.demoted
    }
}

/// What happens to a plan after it is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Execution {
    None,
    /// All moves start at once, and the command ends.
    AtOnce,
    /// The command makes the moves in phases, and waits for their end.
    InPhases,
}

/// Plans for a live cluster.
#[boxed]
pub(crate) async fn run(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    request: &PlanMoves,
    execution: Execution,
    is_dry_run: bool,
) -> CliResult {
    let covers = |topic: &str| {
        request
            .topics
            .as_ref()
            .is_none_or(|filter| filter.try_allows(topic, false) != Ok(false))
    };
    let mut options = Options::at(request.pace);
    options.topics = Some(&covers);
    options.time_limit = request.time_limit;
    if let Some(goal) = &request.goal {
        goal.demand(&mut options);
    }

    let (mut snapshot, surroundings) = ui
        .waiting("asking the brokers", objective::survey(admin, &options))
        .await?;
    if let Some(path) = &request.save_snapshot {
        save_snapshot(ui, path, &snapshot)?;
    }

    let relieved = request.relieved_brokers();
    let running: BTreeSet<_> = snapshot.brokers.iter().map(|broker| broker.id).collect();
    let Some(outline) = find_moves(ui, &mut snapshot, request, &surroundings)? else {
        return Ok(());
    };
    harms::check_min_isr(admin, &outline.moves, ui.consent()).await?;
    if request.is_rack_aware {
        harms::check_racks(admin, &outline.moves, ui.consent()).await?;
    }
    if execution == Execution::AtOnce && !outline.moves.is_empty() {
        check_wait_limit(ui, session)?;
    }

    announce(ui, &snapshot, &outline, request)?;
    let Outline { moves, elections, .. } = outline;

    let mut hidden = survey::hidden_on(admin, &(&relieved & &running)).await?;
    hidden.retain(|topic| covers(topic));
    if !hidden.is_empty() {
        let topics = list("topic", &Vec::from_iter(&hidden));
        ui.print_err(&format!(
            "warning: the plan leaves out {topics}, which this user is not authorized to describe"
        ))?;
    }

    match execution {
        Execution::InPhases if !is_dry_run => moving::reach(ui, session, admin, moves, &options).await?,
        Execution::AtOnce if !is_dry_run => start(ui, admin, &moves).await?,
        _ if moves.is_empty() && !elections.is_empty() => {
            ui.print_err("nothing was changed; --execute holds the elections")?;
        }
        _ => preview(ui, admin, &moves, execution).await?,
    }

    if hidden.is_empty() {
        return Ok(());
    }
    Err(CliError::failed(
        "some topics were left out; run the same command as a user who may describe them",
    ))
}

async fn start(ui: &mut Ui, admin: &Admin, moves: &[Move]) -> CliResult {
    if moves.is_empty() {
        return Ok(());
    }

    moving::start_at_once(admin, moves).await?;

    let list = ui.suggestion("reassign-partitions list");
    ui.print_err(&format!("the moves have started; '{list}' shows their progress"))
}

/// A dry run of an `execution` fails where that would. A mere plan may be meant for later.
async fn preview(ui: &mut Ui, admin: &Admin, moves: &[Move], execution: Execution) -> CliResult {
    if moves.is_empty() {
        return Ok(());
    }

    if let Err(obstacle) = mover::check(admin, moves).await {
        if execution != Execution::None {
            return Err(CliError::failed(obstacle.to_string()));
        }
        ui.print_err(&format!("warning: {obstacle}"))?;
    }

    if !ui.wants_data() {
        ui.print_err("nothing was changed; --execute --wait runs the plan, and -o table lists the moves")?;
    }
    Ok(())
}

fn save_snapshot(ui: &mut Ui, path: &str, snapshot: &Snapshot) -> CliResult {
    let text = serde_json::to_string(snapshot).map_err(std::io::Error::from)? + "\n";
    if output::is_stdout(path) {
        return output::print(ui, &text);
    }

    Ok(write_atomically(Path::new(path), &text).with_context(|| path.to_owned())?)
}

/// Plans without a cluster, and prints the moves.
pub(crate) fn propose(ui: &mut Ui, mut snapshot: Snapshot, request: &PlanMoves) -> CliResult {
    let Some(outline) = find_moves(ui, &mut snapshot, request, &Surroundings::default())? else {
        return Ok(());
    };
    harms::check_racks_in(&snapshot, &outline.moves, &ui.consent())?;

    announce(ui, &snapshot, &outline, request)
}

/// Finds the moves that reach the goal. Returns `None` if there is no goal.
fn find_moves(
    ui: &Ui,
    snapshot: &mut Snapshot,
    request: &PlanMoves,
    surroundings: &Surroundings,
) -> CliResult<Option<Outline>> {
    let Some(goal) = &request.goal else {
        return Ok(None);
    };
    if !request.is_rack_aware {
        snapshot.brokers.iter_mut().for_each(|broker| broker.rack = None);
    }

    let chosen = request
        .topics
        .as_ref()
        .map(|filter| select_topics(snapshot, filter))
        .transpose()?;
    let is_chosen = |topic: &str| chosen.as_ref().is_none_or(|chosen| chosen.contains(topic));

    let refused = |refusal: Refusal| CliError::failed(refusal.0);
    for id in &request.excluded {
        direct::check_known(snapshot, *id).map_err(refused)?;
    }

    let outline = goal
        .plan(snapshot, surroundings, &is_chosen, &request.excluded)
        .map_err(refused)?;

    // A printed plan is refused, too, because whoever executes its file has named every topic in it.
    let is_named = |topic: &str| request.topics.as_ref().is_some_and(|filter| filter.names(topic));
    harms::check_lowered(&outline.moves, &is_named, &ui.consent())?;

    Ok(Some(outline))
}

fn announce(ui: &mut Ui, snapshot: &Snapshot, outline: &Outline, request: &PlanMoves) -> CliResult {
    ui.announce(|ui| print(ui, snapshot, outline, &request.pace))?;

    for id in &snapshot.cordons.brokers - &request.relieved_brokers() {
        ui.print_err(&format!("broker {id} is cordoned, and gets no new replicas"))?;
    }

    if !outline.elections.is_empty() {
        let partitions = count(outline.elections.len(), "partition");
        ui.print_err(&format!("an election gives {partitions} back to the preferred leaders"))?;
    }
    for shortfall in &outline.shortfalls {
        ui.print_err(&format!("not quite balanced: {shortfall}"))?;
    }
    for warning in &outline.warnings {
        ui.print_err(&format!("warning: {warning}"))?;
    }
    Ok(())
}

fn select_topics(snapshot: &Snapshot, filter: &TopicFilter) -> CliResult<BTreeSet<String>> {
    let all = BTreeSet::from_iter(snapshot.partitions.iter().map(|partition| &partition.topic));
    let chosen = filter
        .select(all.into_iter().cloned(), false)
        .map_err(CliError::failed)?;

    if chosen.is_empty() {
        return Err(CliError::failed(
            "no topic matches --topics, which has to match a whole name",
        ));
    }
    Ok(chosen.into_iter().collect())
}

pub(crate) fn read_snapshot(path: &str) -> CliResult<Snapshot> {
    let text = kt_formats::text::read_file(path)?;
    let snapshot: Snapshot = kt_formats::text::json::parse_as(&text).with_context(|| path.to_owned())?;
    snapshot
        .check()
        .map_err(|why| CliError::failed(format!("{path}: {why}")))?;
    Ok(snapshot)
}

fn print(ui: &mut Ui, snapshot: &Snapshot, outline: &Outline, pace: &Pace) -> CliResult {
    let moves = &outline.moves;

    if ui.format() == Format::Json {
        return Ok(writeln!(ui.out(), "{}", kt_changes::rows::plan_file(moves))?);
    }
    if ui.wants_data() {
        let mut sheet = Sheet::new(&MOVES);
        for m in moves {
            sheet.push(vec![
                json!(m.topic),
                json!(m.partition),
                json!(m.from),
                json!(m.to),
                json!(m.bytes_to_copy()),
            ]);
        }
        return sheet.print(ui);
    }
    let table = brokers(snapshot, outline).text(ui.screen_width(), ui.out_has_colour());
    ui.write_styled(&table)?;
    if moves.is_empty() {
        return Ok(writeln!(ui.out(), "\nNo partition has to move.")?);
    }
    let bytes: i64 = moves.iter().map(Move::bytes_to_copy).sum();
    write!(
        ui.out(),
        "\n{} to change, {} to copy",
        count(moves.len(), "partition"),
        size(bytes)
    )?;
    if bytes > 0 {
        let rate = pace.throttle.unwrap_or(EXAMPLE_RATE);
        let time = summary::duration(moves, pace, rate);
        let which = pace.throttle.map_or("a", |_| "the");
        write!(
            ui.out(),
            ": at least {} at {which} throttle of {}/s",
            moving::time(time),
            size(rate)
        )?;
    }
    Ok(writeln!(ui.out(), ".")?)
}

/// Each broker before and after.
fn brokers(snapshot: &Snapshot, outline: &Outline) -> Table {
    let field = |heading: &str| Field {
        heading: heading.to_owned(),
        place: Place::Row,
        is_number: false,
    };
    let row = |(id, broker): (i32, summary::BrokerChange)| {
        let both = |text: &dyn Fn(Holdings) -> String| match (text(broker.before), text(broker.after)) {
            (before, after) if before == after => Some(before),
            (before, after) => Some(format!("{before} -> {after}")),
        };
        let is_down = !snapshot.brokers.iter().any(|listed| listed.id == id);
        vec![
            Some(if is_down {
                format!("{id} (down)")
            } else {
                id.to_string()
            }),
            broker
                .rack
                .as_deref()
                .map(|rack| kt_formats::printable::line(rack).into_owned()),
            both(&|holdings| holdings.replicas.to_string()),
            both(&|holdings| holdings.leaders.to_string()),
            both(&|holdings| size(holdings.bytes)),
            Some(size(broker.incoming_bytes)),
        ]
    };
    Table {
        fields: ["BROKER", "RACK", "REPLICAS", "LEADERS", "SIZE", "RECEIVES"]
            .map(field)
            .into(),
        rows: outline.brokers.clone().into_iter().map(row).collect(),
    }
}
