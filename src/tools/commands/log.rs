//! `kt log`: the changes that were made from this machine.

use std::collections::HashMap;
use std::path::PathBuf;
use std::time::Duration;

use futures_util::future::join_all;
use kt_changes::journal::{Entry, Journal, Recorded, RunningMoves};
use kt_changes::rows;
use kt_client::net::route::Route;
use kt_client::probe::Finding;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::changes::{self, JOURNAL_VARIABLE};
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "log",
    about: "List the changes that were made from this machine\n\n\
        The journal is in $KT_JOURNAL, or else in kt/journal in $XDG_STATE_HOME or ~/.local/state.",
    purpose: Purpose::Cluster,
    examples: &[("kt log", "List the changes")],
    shapes: &[&ENTRIES],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, &args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Show everything that this change did.
    id: Option<u64>,
    /// List only this many of the latest changes.
    #[arg(long, short = 'n', value_name = "N", conflicts_with = "id")]
    last: Option<usize>,
}

pub static ENTRIES: Shape = Shape {
    action: "",
    columns: &[
        table::number("id", "number of the change, the latest first"),
        table::text("time", "when it began, in the local zone"),
        table::text("cluster", "its context, or else its servers").above_if_narrow(),
        table::text("cluster_id", "id of the cluster, null for a schema registry").above(),
        table::text("command", "the command, without its options"),
        table::text(
            "status",
            "done, running while its partitions move, unconfirmed if the command got no response, undone, or final if nothing can be restored",
        ),
        table::number("changes", "how many things it changed"),
        table::text("summary", "the first of them").below_if_narrow(),
        table::text("user", "who made it: a user of this machine, or of a team's console").above_if_narrow(),
    ],
};

/// How long a cluster has to list its running moves. It may be gone, and the journal must still be readable.
const ASKING_LIMIT: Duration = Duration::from_secs(5);
/// An older reassignment counts as ended, so that the clusters of the past are not contacted for ever.
const MAX_MOVE_AGE_MS: i64 = 30 * 86_400_000;

/// # Errors
/// It is off.
pub(super) fn require(journal: Option<Journal>) -> CliResult<Journal> {
    journal.ok_or_else(|| CliError::failed(format!("there is no journal, because {JOURNAL_VARIABLE} is off")))
}

/// # Errors
/// There is none, or it cannot be read.
pub(super) fn recorded(journal: &Journal, id: u64) -> CliResult<Recorded> {
    let entry = journal.recorded(id).map_err(|e| CliError::failed(e.to_string()))?;
    entry.ok_or_else(|| CliError::failed(format!("the journal has no change {id}; see 'kt log'")))
}

/// # Errors
/// The journal cannot be read, or has no such entry.
pub async fn run(ui: &mut Ui, session: &Session, args: &Args) -> CliResult {
    let journal = require(changes::journal()?)?;
    if let Some(id) = args.id {
        return edits::print_recorded(ui, recorded(&journal, id)?.entry.edits);
    }
    let mut damaged = Vec::new();
    let ids = journal.ids()?.into_iter().rev();
    let entries = ids.filter_map(|id| journal.recorded(id).map_err(|e| damaged.push(e.to_string())).ok()?);

    // A row is small, and an entry may be large. So only the entries whose rows depend on a cluster are kept.
    let mut rows = Vec::new();
    let mut reassignments: HashMap<Connection, Vec<(usize, Recorded)>> = HashMap::new();
    let oldest_ms = chrono::Utc::now().timestamp_millis() - MAX_MOVE_AGE_MS;
    for recorded in entries.take(args.last.unwrap_or(usize::MAX)) {
        let position = rows.len();
        rows.push(rows::recorded(&recorded, &RunningMoves::default()));

        if recorded.entry.may_be_running() && recorded.entry.time_ms > oldest_ms {
            let of_cluster = reassignments.entry(Connection::of(&recorded.entry)).or_default();
            of_cluster.push((position, recorded));
        }
    }

    let requests = reassignments
        .keys()
        .map(|connection| connection.running_moves(ui, session));
    let responses = join_all(requests).await;

    let mut notes = Vec::new();
    for ((connection, entries), response) in reassignments.iter().zip(responses) {
        let Some(running) = response else {
            let ids = Vec::from_iter(entries.iter().map(|(_, recorded)| recorded.entry.id.to_string()));
            notes.push(format!(
                "note: cannot ask {} whether the partitions of {} are still moving",
                connection.servers,
                kt_client::wording::list("change", &ids)
            ));
            continue;
        };

        for (position, recorded) in entries {
            rows[*position] = rows::recorded(recorded, &running);
        }
    }

    Sheet::of(&ENTRIES, rows).print(ui)?;
    notes.iter().try_for_each(|note| ui.warn(note))?;
    edits::fail_with(damaged, "these changes are missing in the list")
}

/// How a command has reached its cluster.
#[derive(PartialEq, Eq, Hash)]
struct Connection {
    servers: String,
    context: Option<String>,
    command_config: Option<PathBuf>,
}

impl Connection {
    fn of(entry: &Entry) -> Self {
        Self {
            servers: entry.origin.servers.clone(),
            context: entry.origin.context.clone(),
            command_config: entry.origin.command_config.clone(),
        }
    }

    /// `None` if the cluster does not list them in time.
    async fn running_moves(&self, ui: &Ui, session: &Session) -> Option<RunningMoves> {
        let given = ConnectionOptions {
            servers: Some(&self.servers),
            config_file: self.command_config.as_ref().and_then(|path| path.to_str()),
            ..ConnectionOptions::default()
        };
        let choice = Choice::find(ui.dialect(), self.context.as_deref(), given).ok()?;
        let deadline = tokio::time::Instant::now() + ASKING_LIMIT;

        // A client would retry a refused connection until the deadline.
        let route = Route::of(choice.props()).ok()?;
        let Finding::Up(_) = choice.servers().ok()?.survey_by(&route, deadline).await else {
            return None;
        };

        let target = choice
            .waiting_by_itself()
            .open_for_admin(ui, session, Access::Read)
            .ok()?;
        let read = async {
            RunningMoves::read(&target.admin_without_warnings().await.ok()?)
                .await
                .ok()
        };
        tokio::time::timeout_at(deadline, read).await.ok()?
    }
}
