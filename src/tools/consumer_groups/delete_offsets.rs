//! `--delete-offsets`: runs the deletion of a group's offsets, and prints the result by partition or by topic.

use std::io::{self, Write};

use kt_changes::groups::{DeleteOffsets, DeletedOffsets, NamedPartitions, OffsetDeletion};
use kt_changes::plan::Occasion;
use kt_client::AdminError;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Older;
use serde_json::json;

use super::{Groups, Service, Topics, or_dash, print_error, share, widest};
use crate::front::attend;

pub static DELETED_OFFSETS: Shape = Shape {
    action: "--delete-offsets",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// The result for each partition. Partition -1 means a topic that cannot be described.
type Deleted = Vec<(TopicPartition, Result<(), AdminError>)>;

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, service: &Service, request: DeleteOffsets) -> CliResult {
    run_for_each(ui, service, &Groups::one(&request.group), &request).await
}

/// Makes the request of `template` for each of the groups.
#[boxed(?Send)]
pub(crate) async fn run_for_each(
    ui: &mut Ui,
    service: &Service,
    groups: &Groups,
    template: &DeleteOffsets,
) -> CliResult {
    let admin = &service.admin;
    let for_group = |group| DeleteOffsets {
        kind: service.kind,
        group,
        ..template.clone()
    };
    let requests: Vec<_> = service.groups(ui, groups).await?.into_iter().map(for_group).collect();

    let deletions = attend(ui, admin, async |front| {
        DeleteOffsets::plan_all(&requests, admin, front).await
    })
    .await?;
    if requests.is_empty() {
        ui.note("no group is left, so nothing was changed")?;
    }

    // A pattern may match more groups than the user expects.
    let occasion = if groups.single().is_none() {
        Occasion::Listed
    } else {
        Occasion::Named
    };
    let planned = requests.iter().zip(&deletions);
    let edits: Vec<_> = planned
        .flat_map(|(request, deletion)| deletion.edits(&request.group))
        .collect();
    crate::front::review(ui, admin, &edits, occasion).await?;

    let mut overall = Ok(());
    if requests.len() > 1 {
        ui.hold_sheets();
    }
    for (request, deletion) in requests.iter().zip(deletions) {
        overall = overall.and(execute(ui, service, request, deletion).await);
    }
    ui.print_held_sheets()?;
    overall
}

async fn execute(ui: &mut Ui, service: &Service, request: &DeleteOffsets, deletion: OffsetDeletion) -> CliResult {
    let admin = &service.admin;
    let group = &request.group;

    let is_in_vain = ui.takes_notes() && request.is_in_vain(admin, &deletion).await;

    match (deletion, &request.topics) {
        (OffsetDeletion::OfTopics(topics), _) => {
            share::deleted_offsets::print(ui, group, DeletedOffsets::of_topics(admin, group, topics).await)?;
        }
        (OffsetDeletion::OfPartitions(named), Topics::Named(arguments)) => {
            of_partitions(ui, service, group, arguments, named).await?;
        }
        (OffsetDeletion::OfPartitions(named), _) => of_partitions(ui, service, group, &[], named).await?,
    }

    if is_in_vain {
        ui.note(&format!("group '{group}' had no offsets there, so nothing was changed"))?;
    }
    Ok(())
}

/// Deletes the offsets, and prints the result. `arguments` are the topics as the command line has them.
pub(crate) async fn of_partitions(
    ui: &mut Ui,
    service: &Service,
    group: &str,
    arguments: &[String],
    named: NamedPartitions,
) -> CliResult {
    let change = named.change(group);
    let deleted = DeletedOffsets::of_partitions(&service.admin, group, named).await;
    let top_level = deleted.error.map(|e| e.code);

    let mut rows = deleted.results;
    rows.sort_by_cached_key(|(tp, _)| format!("{}{}", tp.topic, tp.partition));
    if ui.format() != Format::Kafka {
        return sheet(group, &rows, service.session.changes().receipt_of(&change)).print_changes(ui);
    }

    if top_level.is_none() && Older::WideDeletedOffsets.applies() {
        let topics = arguments.join(", ");
        writeln!(
            ui.out(),
            "Request succeed for deleting offsets with topic {topics} group {group}"
        )?;
    } else {
        print_top_level(ui, group, top_level)?;
    }

    let failed = rows.iter().any(|(_, r)| r.is_err());
    print_kafka(ui.out(), &rows)?;
    match failed {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

fn print_top_level(ui: &mut Ui, group: &str, error: Option<ErrorCode>) -> CliResult {
    match error {
        None => Ok(writeln!(
            ui.out(),
            "Request succeeded for deleting offsets from group {group}."
        )?),
        Some(
            code @ (ErrorCode::INVALID_GROUP_ID
            | ErrorCode::GROUP_ID_NOT_FOUND
            | ErrorCode::GROUP_AUTHORIZATION_FAILED
            | ErrorCode::NON_EMPTY_GROUP),
        ) => print_error(ui, code.message()),
        Some(
            ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC
            | ErrorCode::TOPIC_AUTHORIZATION_FAILED
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ) => print_error(ui, "Encountered some partition-level error, see the follow-up details."),
        Some(code) => print_error(ui, &format!("Encountered some unknown error: {code}")),
    }
}

fn sheet(group: &str, rows: &Deleted, receipt: table::Receipt) -> Sheet {
    let mut sheet = Sheet::new(&DELETED_OFFSETS);
    for (tp, result) in rows {
        let partition = Some(tp.partition).filter(|p| *p >= 0);
        let error = result.as_ref().err().map(|e| e.text());
        sheet.push_change(
            vec![json!(group), json!(&*tp.topic), json!(partition), json!(error)],
            receipt,
        );
    }
    sheet
}

fn print_kafka(out: &mut dyn Write, rows: &Deleted) -> io::Result<()> {
    let rows: Vec<_> = rows.iter().map(|(tp, result)| cells(tp, result)).collect();
    if Older::WideDeletedOffsets.applies() {
        return super::consumer::older::deleted_offsets(out, &rows);
    }

    let width = widest(15, rows.iter().map(|[topic, ..]| topic.as_str()));
    let header = ["TOPIC", "PARTITION", "STATUS"].map(str::to_owned);

    for [topic, partition, status] in [&header].into_iter().chain(&rows) {
        write!(out, "\n{topic:width$} {partition:10} {status:15}")?;
    }
    writeln!(out)
}

fn cells(tp: &TopicPartition, result: &Result<(), AdminError>) -> [String; 3] {
    let partition = or_dash(Some(tp.partition).filter(|number| *number >= 0));
    let status = match result {
        Err(e) => format!("Error: {e}"),
        Ok(()) => "Successful".to_owned(),
    };

    [tp.topic.to_string(), partition, status]
}
