//! Prints the deletion of streams groups and their internal topics.

use kt_changes::groups::DeletedGroup;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

use crate::consumer_groups::{Kind, delete_groups};

pub(crate) static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[
        table::text("group", "id of the group"),
        table::list("internal_topics", "internal topics deleted with it"),
        table::ERROR,
    ],
};

/// Fails if a group or a topic was not deleted.
pub(crate) fn print(ui: &mut Ui, all: &[DeletedGroup]) -> CliResult {
    match ui.format() {
        Format::Kafka => print_kafka(ui, all)?,
        _ => print_rows(ui, all)?,
    }

    if all
        .iter()
        .any(|deleted| deleted.result.is_err() || !deleted.failed_topics.is_empty())
    {
        return Err(CliError::reported_with_exit_zero());
    }
    Ok(())
}

fn print_rows(ui: &mut Ui, all: &[DeletedGroup]) -> CliResult {
    let mut sheet = Sheet::new(&DELETED);
    for d in all {
        let failed = |topic: &&String| d.failed_topics.iter().any(|(t, _)| t == *topic);
        let deleted: Vec<&String> = d.internal_topics.iter().filter(|t| !failed(t)).collect();
        let topic_error = d.failed_topics.first().map(|(t, e)| format!("{t}: {}", e.text()));
        let error = d.result.as_ref().err().map(|e| e.text().to_string()).or(topic_error);
        sheet.push(vec![json!(d.group), json!(deleted), json!(error)]);
    }
    sheet.print(ui)
}

fn print_kafka(ui: &mut Ui, all: &[DeletedGroup]) -> CliResult {
    for (topic, _) in all.iter().flat_map(|d| &d.failed_topics) {
        writeln!(ui.out(), "Failed to delete internal topic: {topic}")?;
    }
    let quoted = |groups: Vec<&DeletedGroup>| {
        let names: Vec<&str> = groups.into_iter().map(|d| d.group.as_str()).collect();
        format!("'{}'", names.join("', '"))
    };
    let results = all.iter().map(|d| (d.group.clone(), d.result.clone()));
    delete_groups::print_as_kafka(ui, Kind::Streams, &results.collect())?;
    let with_topics: Vec<&DeletedGroup> = all.iter().filter(|d| !d.internal_topics.is_empty()).collect();
    if with_topics.iter().any(|d| !d.failed_topics.is_empty()) {
        writeln!(ui.out(), "Deletion of some associated internal topics failed:")?;
        for d in with_topics {
            if let Some((_, e)) = d.failed_topics.first() {
                let group = &d.group;
                ui.print_problem(&format!(
                    "* Internal topics of the streams group '{group}' could not be deleted due to: {e}"
                ))?;
            }
        }
    } else if !with_topics.is_empty() {
        let names = quoted(with_topics);
        writeln!(
            ui.out(),
            "Deletion of associated internal topics of the streams groups ({names}) was successful."
        )?;
    }
    Ok(())
}
