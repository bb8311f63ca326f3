//! `--delete` and `--delete-offsets`.

use serde_json::json;

use super::options::opt;
use crate::shared::group_tools::deletion::{Selection, delete_offsets};
use crate::shared::group_tools::{Service, print_error};
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::AdminError;
use kt_java::hash::hash_map_order;

pub(super) static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[table::text("group", "id of the group"), table::ERROR],
};

/// Deletes groups. If one cannot be deleted, still deletes the others.
pub(super) async fn delete_groups(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let groups = service.groups().await?;
    service.wait_until_inactive(ui, &groups).await?;
    let items = hash_map_order(service.admin.delete_groups(&groups).await, |(g, _)| g);
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&DELETED);
        for (group, result) in &items {
            sheet.push(vec![json!(group), json!(result.as_ref().err().map(|e| e.text()))]);
        }
        return sheet.print_changes(ui);
    }
    print_deleted(ui, &items)?;
    match items.iter().any(|(_, r)| r.is_err()) {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

fn print_deleted(ui: &mut Ui, items: &[(String, Result<(), AdminError>)]) -> CliResult {
    let deleted: Vec<String> = items
        .iter()
        .filter(|(_, r)| r.is_ok())
        .map(|(g, _)| format!("'{g}'"))
        .collect();
    let deleted = deleted.join(", ");
    if items.iter().all(|(_, r)| r.is_ok()) {
        writeln!(
            ui.out(),
            "Deletion of requested consumer groups ({deleted}) was successful."
        )?;
        return Ok(());
    }
    print_error(ui, "Deletion of some consumer groups failed:")?;
    for (group, result) in items {
        if let Err(e) = result {
            writeln!(ui.out(), "* Group '{group}' could not be deleted due to: {e}")?;
        }
    }
    if !deleted.is_empty() {
        writeln!(ui.out(), "\nThese consumer groups were deleted successfully: {deleted}")?;
    }
    Ok(())
}

/// Deletes committed offsets of one group.
pub(super) async fn offsets(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let group = p.value(opt::GROUP)?.unwrap_or_default().to_string();
    service.wait_until_inactive(ui, std::slice::from_ref(&group)).await?;
    let selection = Selection::of_topics(service, p.values(opt::TOPIC)).await?;
    delete_offsets(ui, service, &group, selection).await
}
