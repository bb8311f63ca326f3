//! Prints what was deleted, or would be.

use kt_changes::delete_records::PartitionOutcome;
use kt_client::ApiError;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

pub(crate) static DELETED: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("low_watermark", "first offset that is left"),
        table::number("records", "how many records go, counted by their offsets"),
        table::ERROR,
    ],
};

pub(super) struct Outcome {
    /// In the order in which Kafka prints them.
    pub partitions: Vec<PartitionOutcome>,
    pub is_dry_run: bool,
}

/// Kafka's texts for these errors do not say what is wrong.
fn hint(outcome: &PartitionOutcome) -> Option<&'static str> {
    match outcome.low_watermark.as_ref().err()?.code {
        ErrorCode::POLICY_VIOLATION => Some("Kafka deletes records only if cleanup.policy includes delete."),
        ErrorCode::OFFSET_OUT_OF_RANGE => {
            Some("Each partition has its own offsets, and that one is past the end; see 'kt topics describe'.")
        }
        _ => None,
    }
}

impl Outcome {
    /// Fails if any partition failed.
    pub fn print(&self, ui: &mut Ui) -> CliResult {
        let end = match ui.format() {
            Format::Kafka => self.print_as_kafka(ui),
            _ => self.sheet().print_changes(ui),
        };

        ui.add_hints(self.partitions.iter().filter_map(hint).map(str::to_owned));

        if let Some(summary) = self.summary() {
            ui.note(&summary)?;
        }
        end
    }

    fn print_as_kafka(&self, ui: &mut Ui) -> CliResult {
        if !self.is_dry_run {
            writeln!(ui.out(), "Records delete operation completed:")?;
        }

        for outcome in &self.partitions {
            let partition = &outcome.partition;
            match &outcome.low_watermark {
                Ok(offset) => writeln!(ui.out(), "partition: {partition}\tlow_watermark: {offset}")?,
                Err(e) => ui.print_problem(&format!("partition: {partition}\terror: {e}"))?,
            }
        }

        if self.partitions.iter().any(|outcome| outcome.low_watermark.is_err()) {
            return Err(CliError::reported_with_exit_zero());
        }
        Ok(())
    }

    fn sheet(&self) -> Sheet {
        let mut sorted = Vec::from_iter(&self.partitions);
        sorted.sort_by_key(|outcome| &outcome.partition);

        let mut sheet = Sheet::new(&DELETED);
        for outcome in sorted {
            sheet.push(vec![
                json!(&*outcome.partition.topic),
                json!(outcome.partition.partition),
                json!(outcome.low_watermark.as_ref().ok()),
                json!(outcome.deleted_records()),
                json!(outcome.low_watermark.as_ref().err().map(ApiError::text)),
            ]);
        }
        sheet
    }

    /// `None` if every partition failed, or the number of records is not known.
    fn summary(&self) -> Option<String> {
        let succeeded = Vec::from_iter(self.partitions.iter().filter(|outcome| outcome.low_watermark.is_ok()));
        if succeeded.is_empty() && !self.partitions.is_empty() {
            return None;
        }

        let deleted = succeeded.iter().map(|outcome| outcome.deleted_records());
        let deleted = deleted.sum::<Option<usize>>()?;
        let amount = format!(
            "{} from {}",
            count(deleted, "record"),
            count(succeeded.len(), "partition")
        );

        // A partition whose request timed out may still have lost records.
        let has_changed_nothing = deleted == 0 && succeeded.len() == self.partitions.len();

        Some(if self.is_dry_run {
            format!("would delete {amount}")
        } else if has_changed_nothing {
            format!("deleted {amount}, so nothing was changed")
        } else {
            format!("deleted {amount}")
        })
    }
}
