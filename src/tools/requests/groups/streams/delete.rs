//! Deletes streams groups and their internal topics.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_formats::boxed;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use serde_json::json;

use super::internal_topics;
use crate::requests::groups::{DeleteGroups, Kind, Service, delete_groups, first_error, print_error};

pub(crate) static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[
        table::text("group", "id of the group"),
        table::list("internal_topics", "internal topics deleted with it"),
        table::ERROR,
    ],
};

/// What became of a group.
struct Deleted {
    group: String,
    result: Result<(), ApiError>,
    internal_topics: Vec<String>,
    /// The internal topics that could not be deleted.
    failed_topics: Vec<(String, ApiError)>,
}

/// Deletes groups, and their internal topics with `--delete-all-internal-topics`. If one group cannot be deleted, still
/// deletes the others.
#[boxed]
pub(crate) async fn groups(ui: &mut Ui, service: &Service, request: &DeleteGroups) -> CliResult {
    let groups = service.groups(&request.groups).await?;
    service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;
    let listed = delete_groups::listings(service, request).await?;
    let (ready, refused) = delete_groups::check(Kind::Streams, groups, &listed);

    let mut internal = HashMap::new();
    if request.deletes_internal_topics {
        internal = internal_topics_of(ui, service, &ready).await?;
    }

    let results = refused.into_iter().chain(delete_groups::delete(service, ready).await);
    let mut all = Vec::new();
    for (group, result) in hash_map_order(results.collect(), |(g, _)| g) {
        let internal_topics = match result {
            Ok(()) => internal.remove(&group).unwrap_or_default(),
            Err(_) => Vec::new(),
        };
        let failed_topics = internal_topics::delete_topics(&service.admin, &internal_topics).await;
        all.push(Deleted {
            group,
            result,
            internal_topics,
            failed_topics,
        });
    }

    print(ui, &all)?;
    if all.is_empty() {
        delete_groups::note_no_groups(ui, Kind::Streams)?;
    }
    match all.iter().any(|d| d.result.is_err() || !d.failed_topics.is_empty()) {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

/// Each group's internal topics. If a group cannot be described, prints the error and returns none at all, like Kafka.
async fn internal_topics_of(
    ui: &mut Ui,
    service: &Service,
    groups: &[String],
) -> CliResult<HashMap<String, Vec<String>>> {
    let described = service.admin.describe_streams_groups(groups).await;
    if let Some(e) = first_error(&described) {
        print_error(ui, &format!("Retrieving internal topics failed due to {e}"))?;
        return Ok(HashMap::new());
    }
    let mut all = HashMap::new();
    for (group, described) in described {
        if let Ok(d) = described {
            all.insert(group, internal_topics::internal_topics(ui, &d)?);
        }
    }
    Ok(all)
}

fn print(ui: &mut Ui, all: &[Deleted]) -> CliResult {
    if ui.format() == Format::Kafka {
        return print_kafka(ui, all);
    }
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

fn print_kafka(ui: &mut Ui, all: &[Deleted]) -> CliResult {
    for (topic, _) in all.iter().flat_map(|d| &d.failed_topics) {
        writeln!(ui.out(), "Failed to delete internal topic: {topic}")?;
    }
    let quoted = |groups: Vec<&Deleted>| {
        let names: Vec<&str> = groups.into_iter().map(|d| d.group.as_str()).collect();
        format!("'{}'", names.join("', '"))
    };
    let results = all.iter().map(|d| (d.group.clone(), d.result.clone()));
    delete_groups::print_as_kafka(ui, Kind::Streams, &results.collect())?;
    let with_topics: Vec<&Deleted> = all.iter().filter(|d| !d.internal_topics.is_empty()).collect();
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
