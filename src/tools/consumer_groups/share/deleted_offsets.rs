//! Prints the deletion of a share group's offsets, which is by topic.

use kt_changes::groups::DeletedOffsets;
use kt_client::ApiError;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

use super::print::deleted_offsets;
use crate::consumer_groups::print_error;

pub(crate) static DELETED_OFFSETS: Shape = Shape {
    action: "--delete-offsets",
    columns: &[
        table::text("group", "id of the group"),
        table::text("topic", "name of the topic"),
        table::ERROR,
    ],
};

/// Fails if an offset was not deleted.
pub(crate) fn print(ui: &mut Ui, group: &str, deleted: DeletedOffsets<String>) -> CliResult {
    if let Some(e) = &deleted.error {
        print_top_level(ui, e)?;
    }

    let rows = deleted.results.into_iter();
    let rows: Vec<_> = rows
        .map(|(topic, result)| (topic, result.err().map(|e| e.text().to_owned())))
        .collect();
    if ui.format() == Format::Kafka {
        deleted_offsets(ui.out(), &rows)?;
    } else {
        let mut sheet = Sheet::new(&DELETED_OFFSETS);
        for (topic, error) in &rows {
            sheet.push(vec![json!(group), json!(topic), json!(error)]);
        }
        sheet.print(ui)?;
    }

    match deleted.error {
        Some(_) => Err(CliError::reported_with_exit_zero()),
        None => Ok(()),
    }
}

/// Prints the group's error. The table shows errors of topics.
fn print_top_level(ui: &mut Ui, e: &ApiError) -> CliResult {
    match e.code {
        ErrorCode::INVALID_GROUP_ID
        | ErrorCode::GROUP_ID_NOT_FOUND
        | ErrorCode::GROUP_AUTHORIZATION_FAILED
        | ErrorCode::NON_EMPTY_GROUP => print_error(ui, e.text()),
        ErrorCode::TOPIC_AUTHORIZATION_FAILED | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok(()),
        _ => print_error(ui, &format!("Encounter some unknown error: {e}")),
    }
}
