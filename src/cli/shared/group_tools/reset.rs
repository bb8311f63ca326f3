//! New offsets of a group: commits and prints them.

use std::collections::HashMap;
use std::io::{self, Write};

use serde_json::json;

use super::options::opt;
use super::undo::UndoFile;
use super::{Service, csv, first_error, listing_failed, print_error};
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Parsed, Ui};
use kt_client::ApiError;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_ops::groups;
use kt_ops::plan::Plan;
use kt_ops::plan::groups::SetOffsets;

/// A group's new offsets, in the order Kafka prints them.
#[derive(Debug, Default)]
pub struct NewOffsets {
    pub group: String,
    pub offsets: Vec<(TopicPartition, i64)>,
    /// The previously committed offsets. Fetched only if they are shown or saved.
    pub old: HashMap<TopicPartition, i64>,
    /// Why the group cannot be reset.
    pub error: Option<String>,
}

impl NewOffsets {
    /// No new offsets. Reports the reason, unless it will be in a row.
    ///
    /// # Errors
    /// Stdout cannot be written.
    pub fn refused(ui: &mut Ui, p: &Parsed, group: String, why: String) -> CliResult<Self> {
        if !prints_rows(ui, p) {
            print_error(ui, &why)?;
        }
        Ok(Self {
            group,
            error: Some(why),
            ..Self::default()
        })
    }
}

/// Whether to print rows. Except with JSON, `--export` prints CSV in Kafka's own format.
fn prints_rows(ui: &Ui, p: &Parsed) -> bool {
    match ui.format() {
        Format::Kafka => false,
        Format::Json | Format::Jsonl => true,
        Format::Table | Format::Csv => !p.has(opt::EXPORT),
    }
}

pub static RESET: Shape = Shape {
    action: "--reset-offsets",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("topic", "name of the topic, null if the group cannot be reset"),
        table::number("partition", "number of the partition"),
        table::number("old_offset", "committed offset before the reset"),
        table::number("new_offset", "committed offset after it"),
        table::number("change", "difference between the two"),
        table::boolean(
            "committed",
            "whether the new offset is committed, false without --execute",
        ),
        table::ERROR,
    ],
};

/// The group's committed offsets.
///
/// # Errors
/// They cannot be fetched.
pub async fn old_offsets(service: &Service<'_>, group: &str) -> CliResult<HashMap<TopicPartition, i64>> {
    let committed = groups::committed(&service.admin, service.kind, group).await;
    committed.map_err(|e| listing_failed(service.kind, &e))
}

/// Commits the offsets with `--execute`, after saving the old ones with `--undo-file`.
///
/// # Errors
/// The undo file cannot be written, or an offset cannot be committed.
pub async fn finish(
    ui: &mut Ui,
    service: &Service<'_>,
    new: &mut NewOffsets,
    undo: Option<&mut UndoFile>,
) -> CliResult {
    if undo.is_some() || ui.format() != Format::Kafka {
        new.old = old_offsets(service, &new.group).await?;
    }
    if !service.options.has(opt::EXECUTE) {
        return Ok(());
    }
    if let Some(undo) = undo.filter(|_| !ui.is_rehearsing()) {
        undo.save(ui, new)?;
    }
    if new.offsets.is_empty() {
        return Ok(());
    }
    match commit(service, new).await {
        Err(CliError::Request(e)) if prints_rows(ui, service.options) => {
            new.error = Some(e.text().to_owned());
            Ok(())
        }
        end => end,
    }
}

/// # Errors
/// An offset cannot be committed.
pub(crate) async fn commit(service: &Service<'_>, new: &NewOffsets) -> CliResult {
    let change = SetOffsets {
        kind: service.kind,
        group: new.group.clone(),
        offsets: new.offsets.clone(),
    };
    let plan = Plan::of([change]).as_seen(service.identity.as_ref());
    let items = plan.apply_all(&service.admin).await?.concat();
    match items.iter().any(|(_, r)| r.is_err()) {
        false => Ok(()),
        true => Err(failed_commit(&items).into()),
    }
}

/// Kafka's `AlterConsumerGroupOffsetsResult.all()`: the failed partitions, with the error code of the first.
pub fn failed_commit(items: &[(TopicPartition, Result<(), ApiError>)]) -> ApiError {
    let bad: Vec<String> = items
        .iter()
        .filter(|(_, r)| r.is_err())
        .map(|(tp, _)| tp.to_string())
        .collect();
    let code = first_error(items).map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |e| e.code);
    let text = format!(
        "Failed altering group offsets for the following partitions: [{}]",
        bad.join(", ")
    );
    ApiError::with_text(code, text)
}

/// Prints new offsets as rows, as Kafka's CSV (`--export`), or as Kafka's table (`kafka`).
///
/// # Errors
/// A row has an error.
pub fn print_all(
    ui: &mut Ui,
    service: &Service<'_>,
    all: &[NewOffsets],
    kafka: fn(&mut dyn Write, &[NewOffsets]) -> io::Result<()>,
) -> CliResult {
    if prints_rows(ui, service.options) {
        return sheet(all, service.options.has(opt::EXECUTE)).print_changes(ui);
    }
    if service.options.has(opt::EXPORT) {
        let one_group = service.options.values(opt::GROUP).count() == 1;
        for new in all {
            for (tp, offset) in &new.offsets {
                let group = (!one_group).then_some(new.group.as_str());
                write!(ui.out(), "{}", csv::line(group, tp, *offset))?;
            }
        }
        writeln!(ui.out())?;
        return Ok(());
    }
    Ok(kafka(ui.out(), all)?)
}

fn sheet(all: &[NewOffsets], execute: bool) -> Sheet {
    let mut sheet = Sheet::new(&RESET);
    for new in all {
        let committed = execute && new.error.is_none();
        if new.offsets.is_empty() && new.error.is_some() {
            let null = json!(null);
            let nothing = [null.clone(), null.clone(), null.clone(), null.clone(), null];
            let ends = [json!(committed), json!(new.error)];
            sheet.push([json!(new.group)].into_iter().chain(nothing).chain(ends).collect());
        }
        let mut offsets: Vec<_> = new.offsets.iter().collect();
        offsets.sort();
        for (tp, offset) in offsets {
            let old = new.old.get(tp);
            sheet.push(vec![
                json!(new.group),
                json!(&*tp.topic),
                json!(tp.partition),
                json!(old),
                json!(offset),
                json!(old.map(|o| offset - o)),
                json!(committed),
                json!(new.error),
            ]);
        }
    }
    sheet
}
