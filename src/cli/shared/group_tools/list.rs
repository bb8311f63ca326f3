//! `--list`: prints group ids, or a table with states.

use kt_client::admin::{GroupListing, GroupState};
use serde_json::json;

use super::options::{opt, parse_names};
use super::{Service, widest};
use crate::ui::Format;
use crate::ui::table::{Shape, Sheet};
use crate::{CliError, CliResult, Ui};

/// The states in the value of `--state` (Kafka: `groupStatesFromString`).
///
/// # Errors
/// One is not `valid`.
pub fn states(input: Option<&str>, valid: &[GroupState]) -> CliResult<Vec<GroupState>> {
    let input = input.unwrap_or_default();
    parse_names(input, valid)
        .map_err(|valid| CliError::usage_with_help(format!("Invalid state list '{input}'. Valid states are: {valid}")))
}

/// Lists share groups or streams groups. `shape` has their ids and states.
///
/// # Errors
/// The groups cannot be listed.
pub async fn run(ui: &mut Ui, service: &Service<'_>, shape: &'static Shape, valid: &[GroupState]) -> CliResult {
    let with_state = service.options.has(opt::STATE);
    let groups = if with_state {
        let listed = service
            .groups_in_states(states(service.options.value(opt::STATE)?, valid)?)
            .await;
        listed.map_err(|e| e.in_execution_exception())?
    } else {
        service.all_groups().await?
    };
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(shape);
        for g in &groups {
            sheet.push(vec![json!(g.group_id), json!(g.state.map(GroupState::name))]);
        }
        return sheet.print(ui);
    }
    if !with_state {
        return print_ids(ui, &groups);
    }
    let width = widest(15, groups.iter().map(|g| g.group_id.as_str()));
    writeln!(ui.out(), "{:width$} STATE", "GROUP")?;
    for g in &groups {
        writeln!(
            ui.out(),
            "{:width$} {}",
            g.group_id,
            g.state.map_or("Unknown", GroupState::name)
        )?;
    }
    Ok(())
}

pub fn print_ids(ui: &mut Ui, groups: &[GroupListing]) -> CliResult {
    Ok(groups.iter().try_for_each(|g| writeln!(ui.out(), "{}", g.group_id))?)
}
