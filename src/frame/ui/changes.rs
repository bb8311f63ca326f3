//! Makes a change, and prints its outcomes.

use std::time::Duration;

use kt_changes::plan::{Outcome, Plans};
use kt_client::admin::Admin;

use crate::cluster::Session;
use crate::ui::edits;
use crate::{CliError, CliResult, Ui};

/// How long a table waits for details that it can do without.
pub const DETAILS_TIMEOUT: Duration = Duration::from_secs(5);

/// Makes the changes, and prints them as `kt apply` does.
pub async fn apply(ui: &mut Ui, session: &Session, admin: &Admin, plans: &Plans) -> CliResult {
    let outcomes = plans.apply(admin).await;

    print_outcomes(ui, session, &outcomes)
}

/// Fails if a change has.
pub fn print_outcomes(ui: &mut Ui, session: &Session, outcomes: &[Outcome]) -> CliResult {
    ui.announce(|ui| session.print_edits(ui, outcomes))?;
    if outcomes.is_empty() && !session.is_dry_run() {
        ui.print_err("nothing had to be changed")?;
    }

    let consequence = if outcomes.iter().all(Outcome::is_refused) {
        "nothing was changed"
    } else {
        "not all changes were made"
    };
    edits::fail_with(edits::failures(outcomes), consequence)
}

/// Takes the result for one of several names. A failure is printed at once, so that it hides none of the others.
pub fn report_failure(ui: &mut Ui, result: CliResult, overall: &mut CliResult) -> CliResult {
    match result {
        Ok(()) => return Ok(()),
        Err(CliError::Reported { .. }) => {}
        Err(CliError::Request(e)) => ui.print_err(&format!("error: {}", e.text()))?,
        Err(other) => return Err(other),
    }

    *overall = Err(CliError::reported());
    Ok(())
}
