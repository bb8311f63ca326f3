//! `--list`: prints group ids, or a table with states.

use serde_json::json;

use super::options::opt;
use super::print;
use crate::shared::group_tools::options::parse_names;
use crate::shared::group_tools::{Service, future_failed};
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::admin::GroupState;

pub(super) static GROUPS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("group", "id of the group"),
        table::text("state", "Stable, Empty or Dead"),
    ],
};

pub(super) async fn run(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let with_state = p.has(opt::STATE);
    let groups = match p.value(opt::STATE)? {
        Some(list) => service.groups_in_states(states_from(list)?).await,
        None => service.groups_in_states(Vec::new()).await,
    };
    let groups = groups.map_err(|e| match with_state {
        true => e.in_execution_exception().into(),
        false => future_failed(&e),
    })?;
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&GROUPS);
        for g in &groups {
            sheet.push(vec![json!(g.group_id), json!(g.state.map(GroupState::name))]);
        }
        return sheet.print(ui);
    }
    if with_state {
        return Ok(print::listings(ui.out(), &groups)?);
    }
    for g in &groups {
        writeln!(ui.out(), "{}", g.group_id)?;
    }
    Ok(())
}

/// Kafka's `groupStatesFromString`.
fn states_from(input: &str) -> CliResult<Vec<GroupState>> {
    const VALID: [GroupState; 3] = [GroupState::Stable, GroupState::Empty, GroupState::Dead];
    parse_names(input, &VALID)
        .map_err(|valid| CliError::usage_with_help(format!("Invalid state list '{input}'. Valid states are: {valid}")))
}
