//! `--delete-offsets`: deletes committed offsets of one group and prints the result by partition.

use std::collections::HashSet;
use std::io::{self, Write};

use serde_json::json;

use super::{Service, or_dash, partitions, print_error, widest};
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::AdminError;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;
use kt_ops::plan::{self, groups::DeleteOffsets};

pub static DELETED_OFFSETS: Shape = Shape {
    action: "--delete-offsets",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::ERROR,
    ],
};

/// The result for each partition. Partition -1 means a topic that cannot be described.
type Deleted = Vec<(TopicPartition, Result<(), AdminError>)>;

/// The partitions whose offsets to delete.
#[derive(Debug, Default)]
pub struct Selection {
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
    pub async fn of_topics(service: &Service<'_>, args: impl Iterator<Item = &str>) -> CliResult<Self> {
        let mut partitions: Vec<TopicPartition> = Vec::new();
        let mut topics: Vec<String> = Vec::new();
        for topic in args {
            if topic.contains(':') {
                partitions.extend(partitions::topic_with_partitions(topic)?);
            } else if !topics.iter().any(|t| t == topic) {
                topics.push(topic.to_string());
            }
        }
        let mut failed = Vec::new();
        for (topic, described) in service.admin.describe_topics(&topics, false).await {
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
            partitions: hash_map_order(partitions, |tp| tp),
            failed,
        })
    }
}

/// Deletes a group's offsets for the selected partitions.
///
/// # Errors
/// An offset cannot be deleted. The error is printed.
pub async fn delete_offsets(ui: &mut Ui, service: &Service<'_>, group: &str, selection: Selection) -> CliResult {
    let Selection { partitions, failed } = selection;
    let mut rows = failed;
    let change = DeleteOffsets {
        group: group.to_owned(),
        partitions: partitions.clone(),
    };
    let result = plan::apply(&service.admin, change).await;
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
        return sheet(group, &rows).print_changes(ui);
    }
    print_top_level(ui, group, top_level)?;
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

fn sheet(group: &str, rows: &Deleted) -> Sheet {
    let mut sheet = Sheet::new(&DELETED_OFFSETS);
    for (tp, result) in rows {
        let partition = Some(tp.partition).filter(|p| *p >= 0);
        let error = result.as_ref().err().map(|e| e.text());
        sheet.push(vec![json!(group), json!(&*tp.topic), json!(partition), json!(error)]);
    }
    sheet
}

fn print_kafka(out: &mut dyn Write, rows: &Deleted) -> io::Result<()> {
    let width = widest(15, rows.iter().map(|(tp, _)| &*tp.topic));
    let mut line =
        |topic: &str, partition: &str, status: &str| write!(out, "\n{topic:width$} {partition:10} {status:15}");
    line("TOPIC", "PARTITION", "STATUS")?;
    for (tp, result) in rows {
        let partition = or_dash(Some(tp.partition).filter(|p| *p >= 0));
        let status = match result {
            Err(e) => format!("Error: {e}"),
            Ok(()) => "Successful".to_string(),
        };
        line(&tp.topic, &partition, &status)?;
    }
    writeln!(out)
}
