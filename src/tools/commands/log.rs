//! `kt log`: the changes that were made from this machine.

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::cluster::changes::{self, JOURNAL_VARIABLE};
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::journal::{Journal, Recorded};
use kt_ops::rows;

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
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, &args)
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
            "done, unconfirmed if the command got no response, undone, or final if nothing can be restored",
        ),
        table::number("changes", "how many things it changed"),
        table::text("summary", "the first of them").below_if_narrow(),
        table::text("user", "who made it: a user of this machine, or of a team's console").above_if_narrow(),
    ],
};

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
pub fn run(ui: &mut Ui, args: &Args) -> CliResult {
    let journal = require(changes::journal()?)?;
    if let Some(id) = args.id {
        return edits::print_recorded(ui, recorded(&journal, id)?.entry.edits);
    }
    let mut damaged = Vec::new();
    let ids = journal.ids()?.into_iter().rev();
    let entries = ids.filter_map(|id| journal.recorded(id).map_err(|e| damaged.push(e.to_string())).ok()?);
    let entries = entries.take(args.last.unwrap_or(usize::MAX));
    Sheet::of(&ENTRIES, entries.map(|entry| rows::recorded(&entry))).print(ui)?;
    edits::fail_with(damaged, "these changes are missing in the list")
}
