//! Deletes topics.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, edits};
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::identity::Identity;
use kt_ops::plan::topics::DeleteTopic;
use kt_ops::plan::{Plan, losses};
use serde_json::json;

use super::selection::{Selection, Topics};
use super::{all_ok, error_cell, internal, note_partial_failure};
use crate::requests::groups::of_topics;

pub(crate) static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[
        table::text("topic", "name of the topic"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// The search for running consumers only leads to a warning, so it must not hold up the deletion.
const CONSUMERS_LIMIT: Duration = Duration::from_secs(1);

pub(crate) struct DeleteTopics {
    pub selection: Selection,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

#[boxed]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &DeleteTopics) -> CliResult {
    let selection = &request.selection;
    let mut names = selection.existing(ui, admin).await?;
    internal::skip_unnamed(ui, selection, &mut names)?;
    let refused = internal::stop_as_with_zookeeper(ui, &mut names);

    delete(ui, session, admin, selection, names).await?;

    match refused {
        Some(topic) => Err(CliError::exception(
            "kafka.admin.AdminOperationException",
            format!("Topic {topic} is a kafka internal topic and is not allowed to be marked for deletion."),
        )),
        None => Ok(()),
    }
}

async fn delete(ui: &mut Ui, session: &Session, admin: &Admin, selection: &Selection, names: Vec<String>) -> CliResult {
    let mut plan = Plan::of(names.iter().cloned().map(DeleteTopic));

    // A regular expression may match more topics than the user expects. Kafka's script does not care.
    let may_surprise = !matches!(selection.topics, Topics::KafkaPattern(_)) && !selection.is_exactly(&names);
    if names.is_empty() {
        ui.note("nothing was deleted")?;
    } else if may_surprise && !session.is_dry_run() {
        if ui.can_ask() && !ui.has_yes() {
            // The ids are read before the question, so that its answer counts only for these very topics.
            let identity = Identity::read(admin, names.iter().cloned().collect()).await?;
            plan = plan.as_seen(Some(&identity));
            confirm(ui, admin, &plan, &names).await?;
        }

        // Kafka's text does not name them.
        if ui.format() == Format::Kafka {
            ui.print_err(&format!("deleting {}", names.join(", ")))?;
        }
    }

    if ui.dialect().has_safeguards() && !names.is_empty() {
        warn_of_consumers(ui, admin, &names).await?;
    }

    let mut deleted = plan.apply(admin).await;
    selection.skip_vanished(ui, &mut deleted, |topic| &topic.0)?;

    if ui.format() == Format::Kafka {
        let results = deleted.iter().map(|(topic, result)| (topic.0.as_str(), result));
        note_partial_failure(ui, "deleted", results)?;

        if ui.prints_as_with_zookeeper() {
            for (DeleteTopic(name), _) in deleted.iter().filter(|(_, result)| result.is_ok()) {
                writeln!(ui.out(), "Topic {name} is marked for deletion.")?;
                writeln!(
                    ui.out(),
                    "Note: This will have no impact if delete.topic.enable is not set to true."
                )?;
            }
        }
        return all_ok(deleted);
    }

    let mut sheet = Sheet::new(&DELETED);
    for (topic, result) in &deleted {
        sheet.push_change(
            vec![json!(topic.0), error_cell(result)],
            session.changes().receipt_of(topic),
        );
    }
    sheet.print_and_end(ui, all_ok(deleted))
}

/// They can bring a topic back seconds after its deletion was confirmed.
async fn warn_of_consumers(ui: &mut Ui, admin: &Admin, names: &[String]) -> CliResult {
    let groups = tokio::time::timeout(CONSUMERS_LIMIT, of_topics::active_readers(admin, names))
        .await
        .unwrap_or_default();
    if groups.is_empty() {
        return Ok(());
    }

    ui.print_err(&format!(
        "warning: consumers of {} are running, and can create a deleted topic again if auto.create.topics.enable is true",
        list("group", &groups)
    ))
}

async fn confirm(ui: &mut Ui, admin: &Admin, plan: &Plan<DeleteTopic>, names: &[String]) -> CliResult {
    let shown_losses = losses::of(admin, &plan.edits()).await;
    edits::print_losses(ui, &shown_losses)?;

    let question = format!("{}\nDelete these {} topics?", names.join("\n"), names.len());
    if !ui.confirm(&question)? {
        return Err(CliError::failed("nothing was deleted"));
    }

    let grown = losses::grown_since(admin, &plan.edits(), &shown_losses).await;
    edits::fail_with(grown, "that has changed since the question, so nothing was deleted")
}
