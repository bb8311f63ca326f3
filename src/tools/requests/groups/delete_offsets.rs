//! `--delete-offsets`: deletes committed offsets of one group and prints the result by partition.

use std::collections::HashSet;
use std::io::{self, Write};

use kt_client::AdminError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use kt_ops::plan;
use serde_json::json;

use super::{DeleteOffsets, Kind, Service, Topics, future_failed, or_dash, partitions, print_error, streams, widest};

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

/// The partitions whose offsets to delete.
#[derive(Debug, Default)]
pub struct Selection {
    /// The topics as the command line has them.
    arguments: Vec<String>,
    partitions: Vec<TopicPartition>,
    /// Topics that cannot be described.
    failed: Deleted,
}

impl From<Vec<TopicPartition>> for Selection {
    fn from(partitions: Vec<TopicPartition>) -> Self {
        Self {
            partitions,
            ..Self::default()
        }
    }
}

impl Selection {
    /// The partitions that topic arguments name: `topic`, or `topic:0,1`.
    ///
    /// # Errors
    /// An argument is invalid.
    pub(crate) async fn of_arguments(admin: &Admin, args: impl Iterator<Item = &str>) -> CliResult<Self> {
        let arguments: Vec<String> = args.map(str::to_owned).collect();

        let mut partitions: Vec<TopicPartition> = Vec::new();
        let mut topics: Vec<String> = Vec::new();
        for topic in &arguments {
            if topic.contains(':') {
                partitions.extend(partitions::topic_with_partitions(topic)?);
            } else if !topics.iter().any(|t| t == topic) {
                topics.push(topic.clone());
            }
        }
        let mut failed = Vec::new();
        for (topic, described) in admin.describe_topics(&topics, false).await {
            match described {
                Ok(d) => partitions.extend(
                    d.partitions
                        .iter()
                        .map(|p| TopicPartition::new(topic.as_str(), p.partition)),
                ),
                Err(e) => failed.push((TopicPartition::new(topic, -1), Err(e))),
            }
        }
        let mut seen = HashSet::new();
        partitions.retain(|tp| seen.insert(tp.clone()));
        Ok(Self {
            arguments,
            partitions: hash_map_order(partitions, |tp| tp),
            failed,
        })
    }
}

/// Deletes offsets of a consumer group or a streams group.
#[boxed(?Send)]
pub(super) async fn run(ui: &mut Ui, service: &Service, request: &DeleteOffsets) -> CliResult {
    let selection = match &request.topics {
        Topics::Named(topics) => Selection::of_arguments(&service.admin, topics.iter().map(String::as_str)).await?,
        Topics::All if service.kind == Kind::Streams => {
            let group = std::slice::from_ref(&request.group);
            let described = service.admin.describe_streams_groups(group).await.remove(0).1;
            let described = described.map_err(|e| future_failed(&e))?;

            streams::reset::committed_inputs(service, &described).await?.into()
        }
        Topics::All | Topics::Unspecified => Selection::default(),
    };

    let selected: HashSet<&TopicPartition> = selection.partitions.iter().collect();
    let is_in_vain = has_no_offsets(ui, service, &request.group, |tp| selected.contains(tp)).await;

    delete_offsets(ui, service, &request.group, selection).await?;
    if is_in_vain {
        note_no_offsets(ui, &request.group)?;
    }
    Ok(())
}

/// Fails if one of several topics or partitions does not exist. A single one needs no check, because its row has the
/// error.
pub(super) async fn check_names(ui: &Ui, admin: &Admin, topics: &Topics) -> CliResult {
    let Topics::Named(topics) = topics else {
        return Ok(());
    };
    if topics.len() == 1 && !topics[0].contains(',') {
        return Ok(());
    }

    let named = partitions::partitions_to_reset(ui, admin, topics).await?;
    partitions::check_existence(admin, &named).await.map(drop)
}

/// Whether the group is known to have no offset in the selected partitions. Brokers confirm such a deletion like any
/// other.
pub(super) async fn has_no_offsets(
    ui: &Ui,
    service: &Service,
    group: &str,
    is_selected: impl Fn(&TopicPartition) -> bool,
) -> bool {
    if !ui.takes_notes() {
        return false;
    }

    let committed = service.committed(group).await;
    committed.is_ok_and(|committed| !committed.keys().any(is_selected))
}

pub(super) fn note_no_offsets(ui: &mut Ui, group: &str) -> CliResult {
    ui.note(&format!("group '{group}' had no offsets there, so nothing was changed"))
}

/// Deletes a group's offsets for the selected partitions.
///
/// # Errors
/// An offset cannot be deleted. The error is printed.
pub(crate) async fn delete_offsets(ui: &mut Ui, service: &Service, group: &str, selection: Selection) -> CliResult {
    let Selection {
        arguments,
        partitions,
        failed,
    } = selection;
    let mut rows = failed;
    let change = plan::groups::DeleteOffsets {
        group: group.to_owned(),
        partitions: partitions.clone(),
    };
    let result = plan::apply(&service.admin, change.clone()).await;
    let top_level = match &result {
        Ok(items) => items.iter().find_map(|(_, r)| r.as_ref().err()).map(|e| e.code),
        Err(e) => Some(e.code),
    };
    match result {
        Ok(items) => rows.extend(items),
        Err(e) => rows.extend(partitions.into_iter().map(|tp| (tp, Err(e.clone())))),
    }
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
