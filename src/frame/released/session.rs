//! Releases kept the session inside the `Ui`.

use kt_client::admin::Admin;
use kt_ops::plan::Outcome;
use kt_ops::reassign::mover::{Options, Pace};
use kt_ops::reassign::planner::Move;

use crate::cluster::Access;
use crate::shared::moving;
use crate::{CliResult, Ui};

impl Ui {
    /// The access of a tool whose changes are plans. With `--dry-run`, this begins a dry run: what the tool prints is
    /// discarded, and the changes are printed after it.
    pub fn access(&mut self, is_change: bool, is_dry_run: bool) -> Access {
        self.session().begin_action(self, is_change, is_dry_run)
    }

    /// Whether the command is a dry run.
    pub fn is_rehearsing(&self) -> bool {
        self.session().is_dry_run()
    }
}

/// Prints rows if `-o` asks for them, and otherwise a line for each edit that did not fail.
///
/// # Errors
/// Stdout cannot be written.
pub fn print_edits(ui: &mut Ui, outcomes: &[Outcome]) -> CliResult {
    ui.session().print_edits(ui, outcomes)
}

/// Makes the moves, with progress on stderr. Without any, it still cleans up after a run that has crashed.
///
/// # Errors
/// Not all were made, or not everything was cleaned up. The message says how to go on.
pub async fn run_moves(ui: &mut Ui, admin: &Admin, moves: Vec<Move>, pace: Pace) -> CliResult {
    moving::reach(ui, &ui.session(), admin, moves, &Options::at(pace)).await
}
