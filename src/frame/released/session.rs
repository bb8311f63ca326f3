//! Releases kept the session inside the `Ui`.

use kt_ops::plan::Outcome;

use crate::cluster::Access;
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
