//! `--list`: prints group ids, or a table with types and states.

use serde_json::json;

use super::options::opt;
use super::{Service, print};
use crate::shared::group_tools::list;
use crate::shared::group_tools::options::parse_names;
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::admin::{GroupState, GroupType};

pub(super) static GROUPS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("group", "id of the group"),
        table::text("type", "Classic or Consumer"),
        table::text("state", "Stable, Empty and so on"),
        table::text("protocol", "protocol type"),
    ],
};

pub(super) async fn run(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let (with_type, with_state) = (p.has(opt::TYPE), p.has(opt::STATE));
    let listings = if with_type || with_state {
        let types = match p.value(opt::TYPE)? {
            Some(list) => types_from(list)?,
            None => Vec::new(),
        };
        let states = list::states(p.value(opt::STATE)?, &STATES)?;
        let listed = service.list_groups(types, states).await;
        listed.map_err(|e| e.in_execution_exception())?
    } else {
        service.all_groups().await?
    };
    if ui.format() == Format::Kafka {
        return match with_type || with_state {
            true => Ok(print::listings(ui.out(), &listings, with_type, with_state)?),
            false => list::print_ids(ui, &listings),
        };
    }
    let mut sheet = Sheet::new(&GROUPS);
    for g in &listings {
        let (kind, state) = (g.group_type.map(GroupType::name), g.state.map(GroupState::name));
        sheet.push(vec![json!(g.group_id), json!(kind), json!(state), json!(g.protocol)]);
    }
    sheet.print(ui)
}

/// In the order of Kafka's message.
const STATES: [GroupState; 7] = [
    GroupState::Empty,
    GroupState::Assigning,
    GroupState::CompletingRebalance,
    GroupState::Stable,
    GroupState::Dead,
    GroupState::PreparingRebalance,
    GroupState::Reconciling,
];

/// Kafka's `consumerGroupTypesFromString`.
fn types_from(input: &str) -> CliResult<Vec<GroupType>> {
    const VALID: [GroupType; 2] = [GroupType::Classic, GroupType::Consumer];
    parse_names(input, &VALID)
        .map_err(|valid| CliError::usage_with_help(format!("Invalid types list '{input}'. Valid types are: {valid}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message<T: std::fmt::Debug>(r: CliResult<T>) -> String {
        match r.unwrap_err() {
            CliError::Usage { message, .. } => message,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn states_and_types_are_case_insensitive() {
        assert_eq!(
            list::states(Some("stable, EMPTY"), &STATES).unwrap(),
            [GroupState::Stable, GroupState::Empty]
        );
        assert_eq!(types_from("Classic,,").unwrap(), [GroupType::Classic]);
        assert!(list::states(Some(","), &STATES).unwrap().is_empty());
        assert!(
            message(list::states(Some("stable,,empty"), &STATES))
                .starts_with("Invalid state list 'stable,,empty'. Valid states are: ")
        );
        assert_eq!(
            message(types_from("share")),
            "Invalid types list 'share'. Valid types are: Classic, Consumer"
        );
    }
}
