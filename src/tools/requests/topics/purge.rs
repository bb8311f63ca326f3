//! Deletes all records of topics, and keeps the topics.

use kt_client::admin::{Admin, ConfigResource, IsolationLevel, OffsetSpec, ResourceType};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::topic_name::is_internal;
use kt_frame::cluster::Session;
use kt_frame::ui::edits;
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::plan::records::DeleteRecords;
use kt_ops::plan::{Plans, losses};
use kt_ops::storage;

use super::selection::Selection;
use crate::shared::nouns;

pub(crate) struct PurgeTopics {
    pub selection: Selection,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

/// Deletes the records that the topics have now. Those that arrive during the question stay.
#[boxed]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &PurgeTopics) -> CliResult {
    let names = request.selection.existing(ui, admin).await?;
    if let Some(internal) = names
        .iter()
        .find(|name| is_internal(name) || *name == kt_formats::topic_name::SCHEMAS)
    {
        return Err(CliError::failed(format!(
            "the internal topic {internal} cannot be purged; nothing was changed"
        )));
    }

    let mut partitions = Vec::new();
    for (name, topic) in admin.describe_topics(&names, false).await {
        partitions.extend(
            topic?
                .partitions
                .iter()
                .map(|state| TopicPartition::new(name.as_str(), state.partition)),
        );
    }
    refuse_compacted(admin, &names).await?;
    let ends = storage::offsets(
        admin,
        partitions.clone(),
        OffsetSpec::Latest,
        IsolationLevel::ReadUncommitted,
    )
    .await?;

    let mut plans = Plans::default();
    plans.push(partitions.into_iter().map(|partition| DeleteRecords {
        before: ends[&partition],
        partition,
    }));
    plans.read(admin).await;

    let deletes_records = !session.is_dry_run() && !plans.edits().is_empty();
    if deletes_records {
        edits::print_losses(ui, &losses::of(admin, &plans.edits()).await)?;
        nouns::confirm(ui, edits::LOSS_QUESTION)?;
    }
    nouns::apply(ui, session, admin, &plans).await?;

    // Whoever was asked has been told already.
    let was_asked = ui.can_ask() && !ui.has_yes();
    if deletes_records && ui.out_is_for_people() && !was_asked {
        ui.note("the records were deleted; this cannot be undone")?;
    }
    Ok(())
}

/// The broker would refuse them only after the other topics have been purged.
async fn refuse_compacted(admin: &Admin, names: &[String]) -> CliResult {
    let resources: Vec<_> = names
        .iter()
        .map(|name| ConfigResource::new(ResourceType::Topic, name))
        .collect();

    for (topic, configs) in admin.describe_configs(&resources, Default::default()).await {
        let policy = configs
            .into_iter()
            .flatten()
            .find(|entry| entry.name == "cleanup.policy");
        if policy.and_then(|entry| entry.value).as_deref() == Some("compact") {
            return Err(CliError::failed(format!(
                "Kafka does not delete records from the compacted topic {}; its cleanup.policy would have to include \
                 delete. Nothing was changed.",
                topic.name
            )));
        }
    }
    Ok(())
}
