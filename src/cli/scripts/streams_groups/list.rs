//! `--list`: prints group ids, or a table with states.

use serde_json::json;

use super::options::opt;
use super::print;
use crate::shared::group_tools::Service;
use crate::shared::group_tools::options::parse_names;
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::admin::GroupState;

pub(super) static GROUPS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("group", "id of the group"),
        table::text("state", "Stable, Empty and so on"),
    ],
};

pub(super) async fn run(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let with_state = p.has(opt::STATE);
    let listings = if with_state {
        let states = match p.value(opt::STATE)?.filter(|list| !list.is_empty()) {
            Some(list) => states_from(list)?,
            None => Vec::new(),
        };
        let listed = service.groups_in_states(states).await;
        listed.map_err(|e| e.in_execution_exception())?
    } else {
        service.all_groups().await?
    };
    if ui.format() == Format::Kafka {
        if with_state {
            return Ok(print::listings(ui.out(), &listings)?);
        }
        for g in &listings {
            writeln!(ui.out(), "{}", g.group_id)?;
        }
        return Ok(());
    }
    let mut sheet = Sheet::new(&GROUPS);
    for g in &listings {
        sheet.push(vec![json!(g.group_id), json!(g.state.map(GroupState::name))]);
    }
    sheet.print(ui)
}

/// Kafka's `groupStatesFromString`.
fn states_from(input: &str) -> CliResult<Vec<GroupState>> {
    const VALID: [GroupState; 6] = [
        GroupState::Stable,
        GroupState::Empty,
        GroupState::Dead,
        GroupState::Assigning,
        GroupState::Reconciling,
        GroupState::NotReady,
    ];
    parse_names(input, &VALID)
        .map_err(|valid| CliError::usage_with_help(format!("Invalid state list '{input}'. Valid states are: {valid}")))
}
