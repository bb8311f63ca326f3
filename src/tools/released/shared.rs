//! `shared::moving::run` and `shared::plan_file::read_json`

use kt_client::admin::Admin;
use kt_frame::{CliError, CliResult, Rules, Ui};
use kt_ops::reassign::mover::{Options, Pace};
use kt_ops::reassign::planner::Move;
use serde::de::DeserializeOwned;

use crate::shared::{moving, plan_file};

/// Makes the moves, with progress on stderr. Without any, it still cleans up after a run that has crashed.
///
/// # Errors
/// Not all were made, or not everything was cleaned up. The message says how to go on.
pub async fn run_moves(ui: &mut Ui, admin: &Admin, moves: Vec<Move>, pace: Pace) -> CliResult {
    moving::reach(ui, &ui.session(), admin, moves, &Options::at(pace)).await
}

/// Returns the text of a JSON file. Unless it is read as in Java, it must be one document with the fields of `Layout`.
///
/// # Errors
/// The file cannot be read, is not JSON, or has another layout.
pub fn read_json<Layout: DeserializeOwned>(
    rules: &Rules,
    path: &str,
    unreadable: impl FnOnce(String) -> CliError,
) -> CliResult<String> {
    plan_file::read_plan::<Layout>(rules.of_files(), path, unreadable)
}
